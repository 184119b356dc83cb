//! Statements that build an index.

use crate::catalog::postgres::IndexDefinition;
use crate::draft::Draft;
use crate::fold::postgres::index::with_clause;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::syntax::clause;
use crate::name::{joined, quote};
use crate::rules::postgres::dialect::SHARE_UPDATE_EXCLUSIVE;
use lockstep_core::schema::Index;
use lockstep_core::step::Phase;
use lockstep_sql::postgres::{CreateIndex, IndexStorage};

/// One concurrent build.
pub(crate) fn build(table: &Name, forward: String, index: &Name) -> Draft {
    let revert = format!("DROP INDEX CONCURRENTLY {}", index.sql());
    Draft::autocommit(format!("create index {index}"), Phase::Expand, forward, revert)
        .adding(format!("index {index}"))
        .holds(table, SHARE_UPDATE_EXCLUSIVE)
}

/// Groups of rows that are equal by these expressions, among those that meet the condition `only`.
pub(crate) fn duplicates_of(table: &Name, keys: &[String], only: Option<String>, nulls_distinct: bool) -> String {
    let not_null = keys.iter().filter(|_| nulls_distinct).map(|key| format!("({key}) IS NOT NULL"));
    let conditions = joined(only.into_iter().chain(not_null), " AND ", String::from);
    let rows = table.sql() + &clause("WHERE", Some(conditions).filter(|conditions| !conditions.is_empty()));
    // By their places: a constant, which holds a table to one row, cannot stand in GROUP BY itself.
    let places = joined(1..=keys.len(), ", ", |place| place.to_string());
    format!("SELECT {}, count(*) AS rows FROM {rows} GROUP BY {places} HAVING count(*) > 1", keys.join(", "))
}

/// How a CREATE INDEX builds its index.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Manner {
    /// While writes wait.
    Plain,
    Concurrent,
    /// Over a partitioned table, without its partitions.
    Only,
}

/// The statement with this name and on this table.
pub(crate) fn statement(create: &CreateIndex, index: &Name, table: &Name, manner: Manner) -> String {
    let unique = if create.is_unique { "UNIQUE " } else { "" };
    let concurrently = if manner == Manner::Concurrent { "CONCURRENTLY " } else { "" };
    let only = if manner == Manner::Only { "ONLY " } else { "" };
    let gap = if create.method.is_some() { " " } else { "" };
    format!(
        "CREATE {unique}INDEX {concurrently}{} ON {only}{}{gap}{}",
        quote(&index.name),
        table.sql(),
        create.definition
    )
}

/// The WITH clause, and the tablespace behind these keywords.
pub(crate) fn storage_clauses(storage: &IndexStorage, keywords: &str) -> String {
    with_clause(storage) + &clause(keywords, storage.tablespace.as_deref().map(quote))
}

/// An index's definition as a statement that builds it concurrently.
pub(crate) fn concurrently(definition: &str) -> String {
    definition.replacen("INDEX ", "INDEX CONCURRENTLY ", 1)
}

/// The same under another name.
pub(crate) fn again_as(index: &Index, name: &str) -> String {
    concurrently(&IndexDefinition::edited(index, |index| index.name = quote(name)).definition)
}
