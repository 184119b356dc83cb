//! The server drops an index that it made for a foreign key as soon as another key serves as well. Its drop, or the steps of a column's
//! rename, would then miss that index. The catalog cannot tell who made an index, but renaming it, even to its own name, makes the server keep it.

use super::alteration;
use crate::catalog::Catalog;
use crate::fold::mysql::names::renamed;
use crate::fold::mysql::schema;
use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::mysql::key::{Key, KeyKind};
use lockstep_sql::mysql::text::{includes, quote, same, same_list};

/// The statements, after one for each index that a new key could replace while later steps still name it.
pub(crate) fn kept(engine: Engine, statements: Vec<ScriptStatement>, catalog: &Catalog) -> Vec<ScriptStatement> {
    let mut all: Vec<ScriptStatement> = Vec::new();
    for statement in statements.iter().filter(|statement| statement.directives.is_empty()) {
        let Some((table, clauses)) = alteration(statement) else { continue };
        let Some(known) = catalog.schema.tables.get(table) else { continue };
        for clause in clauses {
            let names_it = |index: &Key| match (clause, renamed(clause)) {
                (_, Some((from, _))) => includes(&index.columns(), from),
                (Clause::DropIndex { name, .. }, _) => {
                    same(name, &index.name)
                        && schema::foreign_keys(known).any(|key| same_list(&key.columns, &index.columns()))
                }
                _ => false,
            };
            for index in schema::keys(known).filter(|index| index.kind == KeyKind::Plain && names_it(index)) {
                let sql = format!("ALTER TABLE {} RENAME INDEX {1} TO {1}", quote(table), quote(&index.name));
                if may_be_replaced(&statements, table, &index, renamed(clause))
                    && !all.iter().any(|one| one.sql == sql)
                {
                    all.push(statement.with_sql(engine, &sql));
                }
            }
        }
    }
    all.extend(statements);
    all
}

/// True when a new key begins with the columns of the index, under either name, before a statement drops the index.
fn may_be_replaced(
    statements: &[ScriptStatement],
    table: &str,
    index: &Key,
    rename: Option<(&String, &String)>,
) -> bool {
    let indexed = index.columns();
    let begins_alike = |columns: &[String]| {
        let is_same = |(old, new): (&String, &String)| {
            same(old, new) || rename.is_some_and(|(from, to)| same(old, from) && same(new, to))
        };
        columns.len() >= indexed.len() && indexed.iter().zip(columns).all(is_same)
    };
    let own = statements.iter().filter_map(alteration).filter(|(name, _)| *name == table);
    own.flat_map(|(_, clauses)| clauses)
        .take_while(|clause| !matches!(clause, Clause::DropIndex { name, .. } if same(name, &index.name)))
        .any(|clause| match clause {
            Clause::AddKey(key) => begins_alike(&key.columns()),
            Clause::AddForeignKey(key) => begins_alike(&key.columns),
            _ => false,
        })
}
