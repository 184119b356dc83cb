//! Statements that build an index, and the one of a name.

use crate::draft::Draft;
use crate::rules::postgres::dialect::Rule;
use crate::rules::postgres::lock::SHARE_UPDATE_EXCLUSIVE;
use crate::rules::postgres::table_name::Name;
use lockstep_core::schema::Index;
use lockstep_core::step::Phase;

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
    let conditions: Vec<String> = condition.into_iter().chain(not_null).collect();
    let filter =
        if conditions.is_empty() { String::new() } else { format!(" WHERE {}", conditions.join(" AND ")) };
    // By their places: a constant, which holds a table to one row, cannot stand in GROUP BY itself.
    let places = (1..=keys.len()).map(|place| place.to_string()).collect::<Vec<_>>().join(", ");
    let keys = keys.join(", ");
    (!keys.is_empty()).then(|| {
        format!(
            "SELECT {keys}, count(*) AS rows FROM {}{filter} GROUP BY {places} HAVING count(*) > 1",
            table.sql()
        )
    })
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
