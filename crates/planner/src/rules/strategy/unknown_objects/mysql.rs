//! What depends on a column or table in MariaDB and MySQL, from `information_schema`.

use crate::name::is_of_word;
use lockstep_core::Engine;

/// Indexes, which the server would drop or shorten, and triggers, which would fail every write.
pub(super) fn on_column(table: &str, column: &str) -> String {
    let name: String = column.chars().map(|one| if is_of_word(one) { one } else { '.' }).collect();
    let pattern = literal(&format!("(new|old)`?[.]`?{name}([^[:alnum:]_]|$)"));
    format!(
        "{} AND COLUMN_NAME = {} UNION {} AND CONVERT(ACTION_STATEMENT USING utf8mb4) REGEXP {pattern}",
        indexes(table),
        literal(column),
        triggers(table)
    )
}

/// Indexes and triggers.
pub(super) fn on_table(table: &str) -> String {
    format!("{} UNION {}", indexes(table), triggers(table))
}

/// Indexes that the copy lacks, triggers, and foreign keys of other tables: they all stay with the original.
pub(super) fn left_by_copy(original: &str, copy: &str) -> String {
    format!(
        "{} AND INDEX_NAME NOT IN (SELECT INDEX_NAME FROM information_schema.STATISTICS WHERE TABLE_SCHEMA = DATABASE() \
         AND TABLE_NAME = {}) UNION {} UNION {} FROM information_schema.REFERENTIAL_CONSTRAINTS \
         WHERE CONSTRAINT_SCHEMA = DATABASE() AND UNIQUE_CONSTRAINT_SCHEMA = DATABASE() AND REFERENCED_TABLE_NAME = {}",
        indexes(original),
        literal(copy),
        triggers(original),
        select("foreign key", "CONSTRAINT_NAME"),
        literal(original)
    )
}

fn indexes(table: &str) -> String {
    format!(
        "{} FROM information_schema.STATISTICS WHERE TABLE_SCHEMA = DATABASE() AND TABLE_NAME = {} AND INDEX_NAME <> 'PRIMARY'",
        select("index", "INDEX_NAME"),
        literal(table)
    )
}

fn triggers(table: &str) -> String {
    format!(
        "{} FROM information_schema.TRIGGERS WHERE EVENT_OBJECT_SCHEMA = DATABASE() AND EVENT_OBJECT_TABLE = {}",
        select("trigger", "TRIGGER_NAME"),
        literal(table)
    )
}

/// MySQL has these names in collations that a UNION cannot mix.
fn select(kind: &str, name: &str) -> String {
    let name = format!("CONVERT({name} USING utf8mb4)");
    format!("SELECT {name} AS name, CONCAT('{kind} ', {name}) AS description")
}

fn literal(text: &str) -> String {
    lockstep_sql::literal(Engine::Mysql, text)
}
