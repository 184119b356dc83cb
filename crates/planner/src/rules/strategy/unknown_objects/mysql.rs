//! What depends on a column or table in MariaDB and MySQL, from `information_schema`.

use crate::name::{backquote, is_of_word};
use lockstep_core::Engine;

/// Indexes and checks, which the server would drop or shorten, and triggers and views, which would fail.
pub(super) fn on_column(engine: Engine, table: &str, column: &str) -> String {
    let name: String = column.chars().map(|one| if is_of_word(one) { one } else { '.' }).collect();
    let pattern = literal(&format!("(new|old)`?[.]`?{name}([^[:alnum:]_]|$)"));
    let (table_sql, column_sql) = (backquote(table), backquote(column));
    let in_view = |text: String| contains("VIEW_DEFINITION", &literal(&text));
    // The server prints each column behind its table or an alias. Which table an alias stands for is not looked up.
    let by_name = in_view(format!("{table_sql}.{column_sql}"));
    let (has_alias, by_alias) = (in_view(format!(".{table_sql} `")), in_view(format!(".{column_sql}")));
    [
        format!("{} AND COLUMN_NAME = {}", indexes(table), literal(column)),
        format!("{} AND CONVERT(ACTION_STATEMENT USING utf8mb4) REGEXP {pattern}", triggers(table)),
        format!(
            "{} {} AND {}",
            select_checks(),
            checks(engine, table),
            contains("CHECK_CLAUSE", &literal(&column_sql))
        ),
        format!("{} AND ({by_name} OR ({has_alias} AND {by_alias}))", views(table)),
    ]
    .join(" UNION ")
}

/// Indexes, triggers, checks and views.
pub(super) fn on_table(engine: Engine, table: &str) -> String {
    let checks = format!("{} {}", select_checks(), checks(engine, table));
    [indexes(table), triggers(table), checks, views(table)].join(" UNION ")
}

/// Indexes and checks that the copy lacks, triggers, and foreign keys from and to the table: they all stay with the original.
pub(super) fn left_by_copy(engine: Engine, original: &str, copy: &str) -> String {
    let foreign_keys = format!(
        "{} FROM information_schema.REFERENTIAL_CONSTRAINTS WHERE CONSTRAINT_SCHEMA = DATABASE()",
        select("foreign key", "CONSTRAINT_NAME")
    );
    [
        format!(
            "{} AND INDEX_NAME NOT IN (SELECT INDEX_NAME FROM information_schema.STATISTICS WHERE TABLE_SCHEMA = DATABASE() \
             AND TABLE_NAME = {})",
            indexes(original),
            literal(copy)
        ),
        triggers(original),
        // MySQL gives the checks of a copy other names.
        format!("{} {} AND CHECK_CLAUSE NOT IN (SELECT CHECK_CLAUSE {})", select_checks(), checks(engine, original), checks(engine, copy)),
        format!(
            "{foreign_keys} AND (TABLE_NAME = {0} OR (UNIQUE_CONSTRAINT_SCHEMA = DATABASE() AND REFERENCED_TABLE_NAME = {0}))",
            literal(original)
        ),
    ]
    .join(" UNION ")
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

fn select_checks() -> String {
    select("check", "CONSTRAINT_NAME")
}

/// `FROM` and `WHERE` for a table's checks. On MariaDB, one in a column's definition is a part of that column.
fn checks(engine: Engine, table: &str) -> String {
    let (join, level) = match engine {
        Engine::Mariadb => ("", " AND LEVEL = 'Table'"),
        _ => (
            " JOIN information_schema.TABLE_CONSTRAINTS USING (CONSTRAINT_SCHEMA, CONSTRAINT_NAME)",
            " AND CONSTRAINT_TYPE = 'CHECK'",
        ),
    };
    format!(
        "FROM information_schema.CHECK_CONSTRAINTS{join} WHERE CONSTRAINT_SCHEMA = DATABASE() AND TABLE_NAME = {}{level}",
        literal(table)
    )
}

/// The views of the same database that read the table.
fn views(table: &str) -> String {
    let full_name =
        format!("CONCAT('`', REPLACE(DATABASE(), '`', '``'), {})", literal(&format!("`.{}", backquote(table))));
    format!(
        "{} FROM information_schema.VIEWS WHERE TABLE_SCHEMA = DATABASE() AND {}",
        select("view", "TABLE_NAME"),
        contains("VIEW_DEFINITION", &full_name)
    )
}

/// A condition that a column of the catalog contains a text, in whatever case.
fn contains(column: &str, text_sql: &str) -> String {
    format!("LOCATE({text_sql}, CONVERT({column} USING utf8mb4)) > 0")
}

/// MySQL has these names in collations that a UNION cannot mix.
fn select(kind: &str, name: &str) -> String {
    let name = format!("CONVERT({name} USING utf8mb4)");
    format!("SELECT {name} AS name, CONCAT('{kind} ', {name}) AS description")
}

fn literal(text: &str) -> String {
    lockstep_sql::literal(Engine::Mysql, text)
}
