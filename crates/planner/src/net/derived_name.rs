//! The server derives the name of an unnamed key from its columns. Once the statement says that name, it can run before their rename.

use crate::catalog::Catalog;
use crate::fold;
use crate::script::ScriptStatement;
use crate::target::Target;
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::postgres::{Constraint, TableAction};
use lockstep_sql::token::{Reader, tokens};
use lockstep_sql::{mysql, postgres, quote};

/// The statement with the name that the server would give its key. `None` unless it adds one unnamed key to `table`.
pub(super) fn spelled_out(
    target: Target,
    statement: &ScriptStatement,
    table: &str,
    before: &Catalog,
) -> Option<ScriptStatement> {
    let mut after = before.clone();
    fold::apply(target, statement, &mut after).ok()?;
    // Each partition would derive a name of its own.
    let (old, new) =
        (before.schema.tables.get(table).filter(|old| !old.is_partitioned())?, after.schema.tables.get(table)?);
    let is_added = |name: &&String| !old.indexes.contains_key(*name) && !old.constraints.contains_key(*name);
    let [name] = Vec::from_iter(new.indexes.keys().chain(new.constraints.keys()).filter(is_added))[..] else {
        return None;
    };

    let (engine, tokens) = (target.engine, tokens(target.engine, &statement.sql));
    let before_phrase = |phrases: &[&str], words: String| {
        let mut rest = Reader::new(&tokens);
        format!("{} {words} {}", rest.take_until(phrases).text(), rest.text())
    };
    let sql = match (statement.parsed(), statement.mysql()) {
        (Some(postgres::Statement::CreateIndex(create)), _) if create.name.is_none() => {
            before_phrase(&["on"], quote(engine, name))
        }
        (Some(postgres::Statement::AlterTable(alter)), _)
            if let [TableAction::AddConstraint(Constraint { name: None, .. })] = &alter.actions[..] =>
        {
            let kinds = ["check", "exclude", "foreign key", "primary key", "unique"];
            before_phrase(&kinds, format!("CONSTRAINT {}", quote(engine, name)))
        }
        (_, Some(mysql::Statement::AlterTable(alter)))
            if let [Clause::AddKey(key)] = &alter.clauses[..]
                && key.name.is_empty() =>
        {
            format!("ALTER TABLE {} {}", quote(engine, table), key.named(name).adding())
        }
        _ => return None,
    };
    Some(statement.with_sql(engine, &sql))
}
