//! Statements with the same effect as those that were written. The rehearsal compares the two.

mod column_rename;
mod fills;
mod foreign_keys;
mod implicit_index;
mod interim;
mod primary_key;
mod reused_key_name;
mod table_rename;
mod widening;

pub(crate) use table_rename::table_renamed_last;
pub(crate) use widening::can_precede_widening;

use crate::catalog::Catalog;
use crate::rules::rewrite::replaced_key::brought_together;
use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_sql::mysql;
use lockstep_sql::mysql::clause::Clause;

/// See [`crate::rules::rewrite::simplified`].
pub(crate) fn simplified(
    engine: Engine,
    statements: &[ScriptStatement],
    catalog: &Catalog,
) -> Vec<ScriptStatement> {
    let statements = foreign_keys::dropped_before_tables(engine, statements, catalog);
    let statements = primary_key::replaced_at_once(engine, statements);
    let statements = reused_key_name::freed(engine, statements, catalog);
    let statements = column_rename::spelled_out(engine, statements, catalog);
    let statements = column_rename::after_foreign_keys(engine, statements, catalog);
    let statements = fills::as_backfills(engine, &statements);
    let statements =
        brought_together(statements, |statements| foreign_keys::replaced(engine, statements, catalog));
    let statements = interim::loosened_first(engine, statements, catalog);
    implicit_index::kept(engine, statements, catalog)
}

/// The table and the clauses of an ALTER TABLE.
fn alteration(statement: &ScriptStatement) -> Option<(&String, &[Clause])> {
    match statement.mysql()? {
        mysql::Statement::AlterTable(alter) => Some((&alter.name, &alter.clauses)),
        _ => None,
    }
}
