//! The new name of a table is only a view until the old release has left. Later statements run before the rename, with the old name.

use super::alteration;
use crate::name::has_word;
use crate::rules::rewrite::table_name;
use crate::script::{Directive, ScriptStatement};
use lockstep_core::Engine;
use lockstep_sql::mysql;
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::mysql::table::{Rename, RenameTables};

/// When the first statement renames a table: it comes last, or joins a second rename there.
pub(crate) fn table_renamed_last(engine: Engine, statements: &[ScriptStatement]) -> Option<Vec<ScriptStatement>> {
    let (rename, passed) = statements.split_first()?;
    let (from, to) = names(rename)?;
    let mut moved = Vec::new();
    for (at, statement) in passed.iter().enumerate() {
        moved.push(with_old_name(engine, statement, from, to)?);
        if names(statement).is_some_and(|(second, _)| second == to) {
            return Some([&moved, &passed[at + 1..]].concat());
        }
    }
    moved.push(rename.clone());
    Some(moved)
}

/// The old and the new name, if the statement only renames one table.
fn names(statement: &ScriptStatement) -> Option<(&String, &String)> {
    match (statement.mysql().filter(|_| statement.directives.is_empty())?, alteration(statement)) {
        (mysql::Statement::RenameTables(RenameTables { renames, .. }), _) => match &renames[..] {
            [Rename { from, to }] => Some((from, to)),
            _ => None,
        },
        (_, Some((from, [Clause::RenameTable { to }]))) => Some((from, to)),
        _ => None,
    }
}

fn with_old_name(engine: Engine, statement: &ScriptStatement, old: &str, new: &str) -> Option<ScriptStatement> {
    let is_movable = match statement.mysql()? {
        // The server derives these names from that of the table.
        mysql::Statement::AlterTable(_) => {
            !["_ibfk_", "_chk_"].iter().any(|part| statement.sql.contains(&format!("{new}{part}")))
        }
        mysql::Statement::CreateTable(_)
        | mysql::Statement::RenameTables(_)
        | mysql::Statement::Insert(_)
        | mysql::Statement::ChangeRows(_) => true,
        // A view, trigger or routine would keep the old name.
        _ => !has_word(&statement.sql, new),
    };
    let holds_under_old_name = |directive: &Directive| match directive {
        Directive::Backfill { expression: sql, .. } | Directive::Revert { statement: sql } => !has_word(sql, new),
        other => matches!(other, Directive::Compatible | Directive::Irreversible),
    };
    (is_movable && statement.directives.iter().all(holds_under_old_name)).then_some(())?;
    table_name::replaced(engine, statement, new, old)
}
