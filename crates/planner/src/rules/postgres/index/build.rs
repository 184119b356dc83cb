//! Statements that build an index, and the one of a name.

use crate::rules::postgres::prelude::*;
use crate::rules::postgres::table_name::quoted;
use sqlparser::ast::CreateIndex;

/// One concurrent build.
pub(crate) fn build(table: &Name, forward: String, index: &Name) -> Draft {
    let revert = format!("DROP INDEX CONCURRENTLY {}", index.sql());
    Draft::autocommit(format!("index {index}"), Phase::Expand, forward, revert)
        .holds(table, SHARE_UPDATE_EXCLUSIVE)
}

/// Groups of rows that are equal by these expressions.
pub(crate) fn duplicates_of(
    table: &Name,
    keys: &[String],
    condition: Option<String>,
    nulls_distinct: bool,
) -> Option<String> {
    let not_null = keys.iter().filter(|_| nulls_distinct).map(|key| format!("({key}) IS NOT NULL"));
    let conditions = joined(condition.into_iter().chain(not_null), " AND ", String::from);
    let rows = table.sql() + &clause("WHERE", Some(conditions).filter(|conditions| !conditions.is_empty()));
    // By their places: a constant, which holds a table to one row, cannot stand in GROUP BY itself.
    let places = joined(1..=keys.len(), ", ", |place| place.to_string());
    let query =
        format!("SELECT {}, count(*) AS rows FROM {rows} GROUP BY {places} HAVING count(*) > 1", keys.join(", "));
    (!keys.is_empty()).then_some(query)
}

/// The same CREATE INDEX, with this name and on this table.
pub(crate) fn named(create: &CreateIndex, index: &Name, table: &Name) -> CreateIndex {
    let name = Some(quoted(&index.name).into());
    CreateIndex { name, table_name: table.object(), if_not_exists: false, ..create.clone() }
}

/// An index's definition as a statement that builds it concurrently.
pub(crate) fn concurrently(definition: &str) -> String {
    definition.replacen("INDEX ", "INDEX CONCURRENTLY ", 1)
}

/// The index of this name, and its table.
pub(crate) fn find(rule: &Rule<'_>, index: &Name) -> Option<(Name, Index)> {
    rule.catalog.schema.tables.iter().find_map(|(key, table)| {
        let name = Name::from_key(key).filter(|name| name.schema == index.schema)?;
        table.indexes.get(&index.name).map(|found| (name, found.clone()))
    })
}
