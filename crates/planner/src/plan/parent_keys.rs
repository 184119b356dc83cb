//! A file of SQLite that adds a foreign key before the unique index that it points at. In between, each DELETE from the parent would
//! fail with "foreign key mismatch", so the index is built first.

use crate::draft::Drafts;
use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_sql::sqlite::Statement;
use lockstep_sql::sqlite::object::CreateIndex;
use lockstep_sql::sqlite::references::References;
use lockstep_sql::sqlite::table::{AlterTable, Alteration};
use lockstep_sql::token::tokens;
use std::mem::take;

/// Moves each such build before the first key, if the statements in between only add tables, columns and indexes elsewhere.
pub(super) fn build_first(drafted: &mut [(&ScriptStatement, Drafts)]) {
    for at in 0..drafted.len() {
        let (before, [(statement, build), ..]) = drafted.split_at_mut(at) else { continue };
        let Some(Statement::CreateIndex(index @ CreateIndex { is_unique: true, .. })) = statement.sqlite() else {
            continue;
        };
        let passed =
            before.iter_mut().rev().take_while(|(statement, _)| only_adds_beside(statement, &index.table));
        if let Some((_, child)) = passed.filter(|(statement, _)| points_at(statement, index)).last() {
            child.steps.splice(0..0, take(&mut build.steps));
        }
    }
}

fn only_adds_beside(statement: &ScriptStatement, parent: &str) -> bool {
    let table = match statement.sqlite() {
        Some(Statement::CreateTable(create)) => &create.object.name,
        Some(Statement::AlterTable(AlterTable { table, action: Alteration::AddColumn(_) })) => table,
        Some(Statement::CreateIndex(_)) => return true,
        _ => return false,
    };
    !table.eq_ignore_ascii_case(parent)
}

fn points_at(statement: &ScriptStatement, index: &CreateIndex) -> bool {
    let is_indexed =
        |column: &String| index.key.terms.iter().any(|term| term.iter().any(|token| token.names(column)));
    let needs_it = |key: References| {
        key.parent.eq_ignore_ascii_case(&index.table)
            && key.columns.len() == index.key.terms.len()
            && key.columns.iter().all(is_indexed)
    };
    References::all_in(&tokens(Engine::Sqlite, &statement.sql)).any(needs_it)
}
