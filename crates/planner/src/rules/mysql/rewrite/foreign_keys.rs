//! Foreign keys that must go sooner than their table.

use super::alteration;
use crate::catalog::Catalog;
use crate::fold::mysql::schema;
use crate::name::has_word;
use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_sql::mysql as syntax;
use lockstep_sql::mysql::key::ForeignKey;
use lockstep_sql::mysql::text::quote;

/// Before a DROP TABLE of an upgrade, drops the keys that would make the new release's deletes fail: that release does not know the
/// table. A table that a statement alters may have other keys by then, and keeps them.
///
/// A key also goes first if a later statement takes its name, which is unique in the whole database.
pub(super) fn dropped_before_tables(
    engine: Engine,
    statements: &[ScriptStatement],
    catalog: &Catalog,
) -> Vec<ScriptStatement> {
    let altered = Vec::from_iter(statements.iter().filter_map(alteration).map(|(table, _)| table));
    let mut all = Vec::new();
    for (at, statement) in statements.iter().enumerate() {
        if statement.is_of_upgrade()
            && statement.directives.is_empty()
            && let Some(syntax::Statement::DropTables(drop)) = statement.mysql()
        {
            for table in &drop.names {
                let goes_first = |key: &ForeignKey| {
                    let is_reused = statements.iter().position(|one| has_word(&one.sql, &key.name)) > Some(at);
                    let rejects = key.on_delete.is_none() && !drop.names.contains(&key.target);
                    is_reused || (rejects && !altered.contains(&table))
                };
                let keys = catalog.schema.tables.get(table).into_iter().flat_map(schema::foreign_keys);
                for key in keys.filter(goes_first) {
                    all.push(
                        statement.with_sql(engine, &format!("ALTER TABLE {} {}", quote(table), key.dropping())),
                    );
                }
            }
        }
        all.push(statement.clone());
    }
    all
}
