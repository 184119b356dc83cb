//! Rebuilds as people write them, in the form in which they are recognised.

use crate::catalog::Catalog;
use crate::name::quote;
use crate::rules::sqlite::table::rebuild_script::Rebuild;
use crate::script::Statement;
use lockstep_core::Engine;
use lockstep_sql::sqlite::object::CreateIndex;
use lockstep_sql::sqlite::{self, text};
use lockstep_sql::token::{Reader, verbatim};

/// CREATE TABLE, INSERT, DROP TABLE and the rename.
const REBUILD_STATEMENTS: usize = 4;

/// The rebuild that begins with the first statement, with its indexes last and without an alias of its table. It keeps its length.
pub(super) fn of(statements: &[Statement], catalog: &Catalog) -> Option<Vec<Statement>> {
    let (mut rebuild, mut indexes, mut new_table) = (Vec::new(), Vec::new(), None);
    let mut rest = statements.iter();
    while rebuild.len() < REBUILD_STATEMENTS {
        let statement = rest.next().filter(|one| one.directives.is_empty())?;
        match statement.sqlite()? {
            // IF NOT EXISTS may find an index of the old table.
            sqlite::Statement::CreateIndex(index)
                if Some(&index.table) == new_table && !index.object.is_conditional =>
            {
                indexes.push((statement, index))
            }
            sqlite::Statement::CreateTable(create) => {
                new_table = Some(&create.object.name);
                rebuild.push(statement.clone());
            }
            sqlite::Statement::WriteRows(_) if new_table.is_some() => {
                rebuild.push(without_alias(statement).unwrap_or_else(|| statement.clone()))
            }
            sqlite::Statement::AlterTable(_) | sqlite::Statement::Drop(_) => rebuild.push(statement.clone()),
            _ => return None,
        }
    }
    let table = Rebuild::read(&rebuild, catalog)?.table;
    for (statement, CreateIndex { object, is_unique, key, .. }) in indexes {
        let kind = if *is_unique { "UNIQUE INDEX" } else { "INDEX" };
        rebuild.push(statement.with_sql(
            Engine::Sqlite,
            &format!(
                "CREATE {kind} {} ON {}{}",
                quote(&object.name),
                quote(&table),
                text::for_table(&key.text, &table)
            ),
        ));
    }
    Some(rebuild)
}

/// `None` unless it ends in `FROM table [AS] alias`, and has no subquery.
fn without_alias(insert: &Statement) -> Option<Statement> {
    let tokens = text::tokens(&insert.sql);
    let mut rest = Reader::new(&tokens);
    let mut kept = [rest.take_until(&["from"]).rest, rest.take(2).rest].concat();
    rest.word("as");
    let alias = rest.name().filter(|_| rest.is_empty())?;
    while let Some(at) = kept.windows(3).position(|near| near[0].names(&alias) && near[1].is_symbol(".")) {
        kept.drain(at..at + 2);
        kept[at].gap.push(' ');
    }
    let queries = tokens.iter().filter(|token| token.is_word("select")).count();
    (queries == 1).then(|| insert.with_sql(Engine::Sqlite, &verbatim(&kept)))
}
