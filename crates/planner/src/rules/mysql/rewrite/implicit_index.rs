//! The server drops an index that it made for a foreign key as soon as another key serves as well. The steps of a column's rename would
//! then miss that index. The catalog cannot tell who made an index, but renaming it, even to its own name, makes the server keep it.

use super::alteration;
use crate::catalog::Catalog;
use crate::fold::mysql::names::renamed;
use crate::fold::mysql::schema;
use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::mysql::key::{Key, KeyKind};
use lockstep_sql::mysql::text::{includes, quote, same};

/// The statements, after one for each index that a new key could replace before the rename of its column has finished.
pub(super) fn kept(engine: Engine, statements: Vec<ScriptStatement>, catalog: &Catalog) -> Vec<ScriptStatement> {
    let mut all: Vec<ScriptStatement> = Vec::new();
    for statement in statements.iter().filter(|statement| statement.directives.is_empty()) {
        let Some((table, clauses)) = alteration(statement) else { continue };
        for (from, to) in clauses.iter().filter_map(renamed) {
            let indexes = catalog.schema.tables.get(table).into_iter().flat_map(schema::keys);
            for index in indexes.filter(|index| index.kind == KeyKind::Plain && includes(&index.columns(), from)) {
                let sql = format!("ALTER TABLE {} RENAME INDEX {1} TO {1}", quote(table), quote(&index.name));
                if may_be_replaced(&statements, table, &index, [from, to]) && !all.iter().any(|one| one.sql == sql)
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
fn may_be_replaced(statements: &[ScriptStatement], table: &str, index: &Key, [from, to]: [&str; 2]) -> bool {
    let indexed = index.columns();
    let begins_alike = |columns: &[String]| {
        let is_same = |(old, new): (&String, &String)| same(old, new) || (same(old, from) && same(new, to));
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
