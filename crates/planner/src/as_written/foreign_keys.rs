//! Whether a file of SQLite runs with foreign keys on. That depends on its tool, and the agent's own session has them off.
//!
//! Deliberately absent: turning them on by a guess. A cascade that the tool would not run deletes rows; an orphan only stops the file.

use crate::catalog::Catalog;
use crate::source::{File, annotations};
use lockstep_sql::session::foreign_keys_setting;

/// The history tables of the tools that turn foreign keys on: sqlx and Prisma.
const TURN_THEM_ON: [&str; 2] = ["_sqlx_migrations", "_prisma_migrations"];

/// The history tables of tools that leave them alone, and put each file into a transaction.
const IN_TRANSACTION: [&str; 3] = ["goose_db_version", "__diesel_schema_migrations", "__drizzle_migrations"];

/// The comments that mark a file of such a tool.
const MARKS: [&str; 3] = ["+goose up", "+migrate up", "migrate:up"];

/// The statements to send for those of a file.
pub(super) fn as_for_its_tool(file: &File, catalog: &Catalog, mut statements: Vec<String>) -> Vec<String> {
    let has_any = |tables: &[&str]| tables.iter().any(|table| catalog.schema.tables.contains_key(*table));
    let is_of_golang_migrate = file.path.ends_with(".up.sql") && has_any(&["schema_migrations"]);
    let is_marked = MARKS.iter().any(|mark| annotations::has_line(file, mark));
    if !is_marked && has_any(&TURN_THEM_ON) {
        statements.insert(0, "PRAGMA foreign_keys = ON".to_owned());
    } else if (is_marked || is_of_golang_migrate || has_any(&IN_TRANSACTION))
        && !annotations::forbids_transaction(file)
    {
        // Within the tool's transaction, SQLite ignores the pragma.
        let settings = statements.iter_mut().filter(|sql| foreign_keys_setting(sql) == Some(true));
        settings.for_each(|sql| "PRAGMA foreign_keys = OFF".clone_into(sql));
    }
    statements
}
