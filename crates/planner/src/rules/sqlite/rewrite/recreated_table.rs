//! A table that is dropped and created again is emptied and rebuilt instead: its drop would wait for the old release.

use super::rebuilding;
use crate::catalog::Catalog;
use crate::fold::sqlite::lookup::{column_of, keys_to, named};
use crate::name::quote;
use crate::rules::sqlite::table::copy::plain_values;
use crate::rules::sqlite::table::interim;
use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_sql::sqlite;
use lockstep_sql::sqlite::table::{CreateTable, TableBody};
use lockstep_sql::sqlite::text::uses;

pub(super) fn as_rebuilds(mut statements: Vec<ScriptStatement>, catalog: &Catalog) -> Vec<ScriptStatement> {
    let mut at = 0;
    while at < statements.len() {
        if let Some(rebuild) = emptied_and_rebuilt(&statements, at, catalog) {
            statements.splice(at..at + 2, rebuild);
        }
        at += 1;
    }
    statements
}

/// `DROP TABLE` and `CREATE TABLE` of one name at this position, as a DELETE and a rebuild, if the new table takes the old release's rows.
/// AUTOINCREMENT goes on counting, so no id that the old release remembers comes back.
fn emptied_and_rebuilt(
    statements: &[ScriptStatement],
    at: usize,
    catalog: &Catalog,
) -> Option<Vec<ScriptStatement>> {
    let (earlier, [drop, create, later @ ..]) = statements.split_at(at) else { return None };
    let (name, old) = named(&catalog.schema.tables, drop.sqlite()?.dropped_table()?)?;
    let sqlite::Statement::CreateTable(CreateTable { object, body: TableBody::Columns(new), .. }) =
        create.sqlite()?
    else {
        return None;
    };
    interim::between(old, &new.table).filter(|_| object.name == *name && drop.is_of_upgrade())?;

    // Files that save the rows and insert them again do not mean to empty the table.
    let writes = later.iter().filter(|one| matches!(one.sqlite(), Some(sqlite::Statement::WriteRows(_))));
    let is_alone = !earlier.iter().chain(writes).any(|one| uses(&one.sql, name))
        && [drop, create].iter().all(|one| one.directives.is_empty())
        && old.triggers.is_empty()
        && keys_to(catalog, name).next().is_none();
    is_alone.then_some(())?;

    let mut values = plain_values(&new.table);
    values.retain(|value| column_of(old, &value.column).is_some());
    let delete = drop.with_sql(Engine::Sqlite, &format!("DELETE FROM {}", quote(name)));
    Some([vec![delete], rebuilding(create, name, &new.table, Some(&new.text), &values)?].concat())
}
