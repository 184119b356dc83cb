//! A file must drop a view before it rebuilds the view's table. The swap of a copy leaves views alone, so the view stays until it is
//! created again, and the two statements become one exchange.

use crate::rules::sqlite::table::rebuild_script::table_rename;
use crate::script::ScriptStatement;
use lockstep_sql::sqlite;
use lockstep_sql::sqlite::object::{Object, ObjectKind};
use lockstep_sql::sqlite::text::uses;

/// Moves each such drop down to its CREATE VIEW.
pub(super) fn until_replaced(statements: &mut [ScriptStatement]) {
    for at in (0..statements.len()).rev() {
        if let Some(create) = replacement(&statements[at..]) {
            statements[at..at + create].rotate_left(1);
        }
    }
}

fn replacement(statements: &[ScriptStatement]) -> Option<usize> {
    let sqlite::Statement::Drop(Object { kind: ObjectKind::View, name, .. }) = statements[0].sqlite()? else {
        return None;
    };
    let next = 1 + statements[1..].iter().position(|one| uses(&one.sql, name))?;
    let sqlite::Statement::CreateView(create) = statements[next].sqlite()? else { return None };
    let has_rebuild =
        statements[..next].iter().filter_map(ScriptStatement::sqlite).any(|one| table_rename(one).is_some());
    (has_rebuild && create.object.name.eq_ignore_ascii_case(name)).then_some(next)
}
