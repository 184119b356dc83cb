//! SQLite has no ALTER COLUMN, so people copy a column into a new one that gets its name.

use crate::rules::rewrite::edit::{ColumnEdit, Edit};
use crate::rules::sqlite::table::definition::is_constant;
use crate::script::ScriptStatement;
use lockstep_sql::sqlite::dml::{Update, Write, WriteRows};
use lockstep_sql::sqlite::object::{Object, ObjectKind};
use lockstep_sql::sqlite::{self, text};
use lockstep_sql::token::Reader;

/// Statements that keep the values of a column, and change its definition.
pub(super) struct Swap<'a> {
    pub(super) count: usize,
    pub(super) column: &'a str,
    pub(super) nulls: Nulls,
}

/// What becomes of the column's NULLs.
pub(super) enum Nulls {
    Stay,
    GetDefault,
    Get(String),
}

/// The swap that begins with the first statement.
pub(super) fn read<'a>(table: &str, statements: &'a [ScriptStatement]) -> Option<Swap<'a>> {
    use ColumnEdit::{Add, Drop, Rename};
    let drops_index = |statement: &ScriptStatement| {
        statement.directives.is_empty()
            && matches!(statement.sqlite(), Some(sqlite::Statement::Drop(Object { kind: ObjectKind::Index, .. })))
    };
    let parts = Vec::from_iter(statements.iter().enumerate().filter(|(_, one)| !drops_index(one)).take(4));
    let [(_, first), (_, second), (_, third), (last, fourth)] = parts[..] else { return None };
    let edit = |statement| Some(Edit::of(statement).filter(|edit| edit.table.eq_ignore_ascii_case(table))?.change);
    let (column, nulls) = match [first, second, third, fourth].map(edit) {
        [Some(Add(new)), None, Some(Drop(old)), Some(Rename { from, to })] if (from, to) == (new, old) => {
            (old, copy(second, table, old, new)?)
        }
        [Some(Rename { from, to }), Some(Add(new)), None, Some(Drop(old))] if (from, to) == (new, old) => {
            (new, copy(third, table, old, new)?)
        }
        _ => return None,
    };
    Some(Swap { count: last + 1, column, nulls })
}

/// Reads `UPDATE table SET to = from [WHERE from IS NOT NULL]` or `UPDATE table SET to = coalesce(from, constant)`.
fn copy(statement: &ScriptStatement, table: &str, from: &str, to: &str) -> Option<Nulls> {
    let sqlite::Statement::WriteRows(WriteRows { table: written, action, .. }) = statement.sqlite()? else {
        return None;
    };
    let Write::Update(Some(Update { assignments, condition, .. })) = action else { return None };
    let [column, _, value @ ..] = &text::tokens(assignments)[..] else { return None };
    (statement.directives.is_empty() && written.eq_ignore_ascii_case(table) && column.names(to)).then_some(())?;

    match (value, &text::tokens(condition.as_deref().unwrap_or_default())[..]) {
        ([source], []) => source.names(from).then_some(Nulls::Stay),
        ([source], [tested, test @ ..]) => {
            let skips_nulls = tested.names(from) && Reader::new(test).after("is not null")?.is_empty();
            (source.names(from) && skips_nulls).then_some(Nulls::GetDefault)
        }
        (call, []) => {
            let mut call = Reader::new(call);
            call.one_of(&["coalesce", "ifnull"])?;
            let [source, instead] = call.group()?.items()[..] else { return None };
            (call.is_empty() && text::is_column(&source.text(), from) && is_constant(&instead.text()))
                .then(|| Nulls::Get(instead.text()))
        }
        _ => None,
    }
}
