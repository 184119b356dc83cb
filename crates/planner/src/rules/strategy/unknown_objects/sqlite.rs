//! What depends on a column or table in SQLite, from `sqlite_master`.

use lockstep_core::Engine;

/// Indexes that have the column as a key. SQLite itself refuses to drop a column that anything else uses.
pub(super) fn on_column(table: &str, column: &str) -> String {
    format!(
        "{} AND EXISTS (SELECT 1 FROM pragma_index_info(one.name) AS part WHERE part.name = {} COLLATE NOCASE)",
        on_table(table),
        literal(column)
    )
}

/// Indexes and triggers. The index of a constraint has no SQL, and is part of the table's definition.
pub(super) fn on_table(table: &str) -> String {
    format!(
        "SELECT name COLLATE NOCASE AS name, type || ' ' || name AS description FROM sqlite_master AS one \
         WHERE type IN ('index', 'trigger') AND sql IS NOT NULL AND tbl_name = {} COLLATE NOCASE",
        literal(table)
    )
}

fn literal(text: &str) -> String {
    lockstep_sql::literal(Engine::Sqlite, text)
}
