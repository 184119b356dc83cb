//! Renames a table whose checks or partial indexes say `table.column`, as Drizzle writes them.
//!
//! A swap renames with `legacy_alter_table`, so that views and foreign keys keep naming the table in use. In that mode SQLite does not
//! update these qualifiers either, and fails. So they are taken out of the stored definitions for the rename, and put back with the
//! new name. That changes no meaning and no page of the table. It follows the procedure in SQLite's manual of ALTER TABLE.

use crate::statement::quote;
use lockstep_core::Engine;
use lockstep_sql::sqlite::table::{AlterTable, Alteration};
use lockstep_sql::sqlite::text::is_qualifier;
use lockstep_sql::sqlite::{Statement, parse};
use lockstep_sql::token::{tokens, verbatim};
use rusqlite::config::DbConfig::SQLITE_DBCONFIG_WRITABLE_SCHEMA;
use rusqlite::{Connection, Params, Result};

/// Stands for a qualifier during the rename.
const MARK: &str = "/* lockstep_qualifier */";

const OF_TABLE: &str = "type IN ('table', 'index') AND tbl_name = ?1 COLLATE NOCASE AND sql IS NOT NULL";

/// Runs the statement, and returns true, if it is such a rename. Call it within a transaction.
pub(super) fn rename(connection: &Connection, statement: &str) -> Result<bool> {
    if !connection.pragma_query_value(None, "legacy_alter_table", |row| row.get::<_, bool>(0))? {
        return Ok(false);
    }
    let Some(Statement::AlterTable(AlterTable { table, action: Alteration::RenameTo(to) })) = parse(statement)
    else {
        return Ok(false);
    };
    let definitions: Vec<(i64, String)> = connection
        .prepare(&format!("SELECT rowid, sql FROM sqlite_schema WHERE {OF_TABLE}"))?
        .query_map([&table], |row| Ok((row.get(0)?, row.get(1)?)))?
        .collect::<Result<_>>()?;
    let marked = Vec::from_iter(definitions.iter().filter_map(|(id, sql)| Some((id, with_marks(sql, &table)?))));
    if marked.is_empty() {
        return Ok(false);
    }

    for definition in marked {
        write_schema(connection, "UPDATE sqlite_schema SET sql = ?2 WHERE rowid = ?1", definition)?;
    }
    connection.execute_batch(statement)?;
    let restore = format!("UPDATE sqlite_schema SET sql = replace(sql, ?2, ?3) WHERE {OF_TABLE}");
    write_schema(connection, &restore, (&to, MARK, format!("{}.", quote(&to))))?;

    // After a change of the version, the next query parses all definitions again. So a faulty one is never committed.
    let version: i64 = connection.pragma_query_value(None, "schema_version", |row| row.get(0))?;
    connection.pragma_update(None, "schema_version", version + 1)?;
    connection.prepare(&format!("SELECT 1 FROM {}", quote(&to)))?.exists(())?;
    Ok(true)
}

/// `None` if the table qualifies no column.
fn with_marks(definition: &str, table: &str) -> Option<String> {
    let mut tokens = tokens(Engine::Sqlite, definition);
    let qualifiers =
        Vec::from_iter((0..tokens.len()).filter(|at| is_qualifier(&tokens, *at) && tokens[*at].names(table)));
    for at in &qualifiers {
        MARK.clone_into(&mut tokens[*at].text);
        tokens[at + 1].text.clear();
    }
    (!qualifiers.is_empty()).then(|| verbatim(&tokens))
}

fn write_schema(connection: &Connection, update: &str, parameters: impl Params) -> Result<()> {
    connection.set_db_config(SQLITE_DBCONFIG_WRITABLE_SCHEMA, true)?;
    let written = connection.execute(update, parameters);
    connection.set_db_config(SQLITE_DBCONFIG_WRITABLE_SCHEMA, false)?;
    written.map(drop)
}
