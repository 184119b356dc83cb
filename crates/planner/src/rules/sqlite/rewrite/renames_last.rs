//! While a table or column has two names, the table cannot change in any other way. So each rename moves behind the statements that
//! the new release needs of that table, and these use the old name.
//!
//! The [shared order](crate::net) does the same for single statements, but nothing passes a rebuild there. Only here is a rebuild read
//! as a whole, and written again with the old name.

use super::rename::{ColumnRename, Rename};
use super::{catalog_after, computed_columns, normalize};
use crate::catalog::Catalog;
use crate::fold::sqlite::lookup::{column_of, keys_to, named, user_of};
use crate::rules::plan;
use crate::rules::rewrite::edit::{ColumnEdit, Edit};
use crate::rules::sqlite::table::definition::{Affinity, is_mandatory};
use crate::rules::sqlite::table::rebuild_script::{Rebuild, rebuilt_table};
use crate::script::{Directive, ScriptStatement};
use crate::target::Target;
use lockstep_core::Engine;
use lockstep_core::schema::Table;
use lockstep_sql::sqlite::object::{Object, ObjectKind};
use lockstep_sql::sqlite::table::TableBody;
use lockstep_sql::sqlite::{self, text};
use lockstep_sql::token::plain_words;

/// Each rename has the statements planned once more.
const RENAMES_MAX: usize = 64;

/// `None` if a statement is refused.
pub(super) fn of(
    target: Target,
    mut statements: Vec<ScriptStatement>,
    catalog: &Catalog,
) -> Option<Vec<ScriptStatement>> {
    let (mut now, mut at, mut renames) = (catalog.clone(), 0, Vec::new());
    while at < statements.len() {
        normalize(&mut statements, at, &now);
        let rest = &statements[at..];
        if let Some((count, apart)) =
            out_of_rebuild(target, rest, &now).or_else(|| computed_columns::from_dropped(rest, &now))
        {
            statements.splice(at..at + count, apart);
            continue;
        }
        let (taken, planned) = plan(target, &statements[at..], &mut now);
        planned.ok()?;
        if rebuilt_table(&statements[at..]).is_none() {
            let can_move = |rename: &Rename| {
                !now.is_created_here(rename.table_after())
                    && !rename.reuses_name(catalog)
                    && !ends_swap(rename, &statements[..at])
            };
            renames.extend(
                (at..at + taken).filter_map(|at| Some((at, Rename::of(&statements[at]).filter(can_move)?))),
            );
        }
        at += taken;
    }
    for (at, rename) in renames.into_iter().take(RENAMES_MAX).rev() {
        let now = catalog_after(target, &statements[..=at], catalog.clone())?;
        let moved = moved(target, &rename, &statements[at..], catalog, now);
        statements.splice(at.., moved);
    }
    Some(statements)
}

/// True when a column gets the name of one that was just dropped.
fn ends_swap(rename: &Rename, earlier: &[ScriptStatement]) -> bool {
    let Some(Edit { change: ColumnEdit::Drop(dropped), .. }) = earlier.last().and_then(Edit::of) else {
        return false;
    };
    matches!(rename, Rename::Column(ColumnRename { to, .. }) if to.eq_ignore_ascii_case(dropped))
}

/// A rebuild that copies a column to another name becomes one that keeps the name, and a rename. Returns its former length too.
fn out_of_rebuild(
    target: Target,
    statements: &[ScriptStatement],
    catalog: &Catalog,
) -> Option<(usize, Vec<ScriptStatement>)> {
    let rebuild = Rebuild::read(statements, catalog)?;
    let mut after = catalog.clone();
    let (taken, planned) = plan(target, statements, &mut after);
    planned.ok()?;

    let table = &rebuild.table;
    let (old, new) = (&catalog.schema.tables[table], &after.schema.tables[table]);
    let rename = rebuild.values.iter().find_map(|value| {
        let from = old.columns.iter().find(|column| text::is_column(&value.expression, &column.name))?;
        let to = column_of(new, &value.column).filter(|to| Affinity::of(to) == Affinity::of(from))?;
        // Unlike the rebuild, a rename would change these.
        let has_users = user_of(catalog, &[table, &from.name], |_, _| true).is_some()
            || keys_to(catalog, table).any(|(.., key)| text::includes(&key.columns, &from.name));
        (column_of(new, &from.name).is_none() && column_of(old, &to.name).is_none() && !has_users)
            .then(|| ColumnRename { table: table.clone(), from: from.name.clone(), to: to.name.clone() })
    })?;
    let mut apart = rename.undo_in_rebuild(&statements[..taken], &rebuild, new)?;
    apart.push(statements[0].with_sql(Engine::Sqlite, &rename.sql()));
    Some((taken, apart))
}

/// The statements, with the first one as late as it helps. `initial` is the old release's catalog, `now` the one after the rename.
fn moved(
    target: Target,
    rename: &Rename,
    statements: &[ScriptStatement],
    initial: &Catalog,
    mut now: Catalog,
) -> Vec<ScriptStatement> {
    let name = rename.table_after();
    let (mut passed, mut moving, mut rest) = (Vec::new(), statements[..1].to_vec(), &statements[1..]);
    let mut best = statements.to_vec();
    while let (Some(next), Some((_, table))) = (rest.first(), named(&now.schema.tables, name)) {
        let rebuild = Rebuild::read(rest, &now);
        let other = Rename::of(next).filter(|other| rebuilt_table(rest).is_none() && !other.reuses_name(initial));
        if let Some(other) = other.as_ref().filter(|other| other.table_before().eq_ignore_ascii_case(name)) {
            // Neighbouring renames share one copy of the table, if that of the table comes first.
            let (renames, later) = rest.split_at(
                rest.iter()
                    .map_while(Rename::of)
                    .take_while(|one| one.table_after() == other.table_after())
                    .count(),
            );
            let mut renames = renames.to_vec();
            if let (Rename::Column(ColumnRename { from, to, .. }), Rename::Table { to: table, .. }) =
                (rename, other)
            {
                let sql = ColumnRename { table: table.clone(), from: from.clone(), to: to.clone() }.sql();
                renames.insert(1, moving[0].with_sql(Engine::Sqlite, &sql));
            } else {
                renames.insert(0, moving[0].clone());
            }
            return [&passed[..], &renames, &moving[1..], later].concat();
        }

        // The copy of a renamed child must point at the parent itself, and not at the parent's copy.
        let renames_child = other.is_some_and(|other| {
            keys_to(&now, name).any(|(child, ..)| child.eq_ignore_ascii_case(other.table_before()))
        });
        let (can_wait, follows) = (drops_optional_column(next, table), drops_unused_key(rest, name, table));
        let (taken, planned) = plan(target, rest, &mut now);
        let (group, later) = rest.split_at(taken);
        let can_pass = planned.is_ok() && group.iter().all(|one| is_transparent(one, name));
        let Some(undone) = rename.undo_in(group, rebuild, &now).filter(|_| can_pass) else { break };
        if follows { &mut moving } else { &mut passed }.extend(undone);
        rest = later;
        if renames_child || (!can_wait && group.iter().any(|one| text::uses(&one.sql, name))) {
            best = [&passed[..], &moving, rest].concat();
        }
    }
    best
}

fn drops_optional_column(statement: &ScriptStatement, table: &Table) -> bool {
    let Some(Edit { change: ColumnEdit::Drop(column), .. }) = Edit::of(statement) else { return false };
    column_of(table, column).is_some_and(|column| !is_mandatory(column))
}

/// True when the first statement drops a unique index of the table, and no later one depends on that.
fn drops_unused_key(statements: &[ScriptStatement], name: &str, table: &Table) -> bool {
    let Some(sqlite::Statement::Drop(Object { kind: ObjectKind::Index, name: index, .. })) =
        statements[0].sqlite()
    else {
        return false;
    };
    let is_independent = |later: &ScriptStatement| match later.sqlite() {
        _ if text::uses(&later.sql, index) => false,
        Some(sqlite::Statement::CreateIndex(_)) => true,
        Some(sqlite::Statement::WriteRows(_)) => false,
        _ => Rename::of(later).is_some() || !text::uses(&later.sql, name),
    };
    named(&table.indexes, index).is_some_and(|(_, index)| index.unique)
        && statements[1..].iter().all(is_independent)
}

/// False for a statement that may depend on the names of the table in a way that cannot be rewritten.
fn is_transparent(statement: &ScriptStatement, table: &str) -> bool {
    let reads_schema = plain_words(Engine::Sqlite, &statement.sql)
        .iter()
        .any(|word| word.starts_with("sqlite_") || word.starts_with("pragma_"));
    let is_plain = match statement.sqlite() {
        Some(sqlite::Statement::CreateTable(create)) => matches!(create.body, TableBody::Columns(_)),
        Some(sqlite::Statement::CreateTrigger(_) | sqlite::Statement::CreateView(_)) => {
            !text::uses(&statement.sql, table)
        }
        typed => typed.is_some(),
    };
    is_plain && !reads_schema && statement.directives.iter().all(|one| *one == Directive::Irreversible)
}
