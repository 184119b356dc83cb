//! Other ways to give a table a new definition, written as the plain rebuild that they amount to.

use super::column_swap::{self, Nulls, Swap};
use super::rename::Rename;
use super::{Rewriter, catalog_after, rebuilding, stand_in_for_key};
use crate::catalog::Catalog;
use crate::fold::sqlite::lookup::{column_of, named};
use crate::name::quote;
use crate::rules::rewrite::edit::{ColumnEdit, Edit};
use crate::rules::sqlite::table::copy::plain_values;
use crate::rules::sqlite::table::definition::{Affinity, default_of, has_key, is_mandatory};
use crate::rules::sqlite::table::interim::only_clears;
use crate::rules::sqlite::table::rebuild_script::{Rebuild, rebuilt_table, table_rename};
use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_core::schema::{ConstraintKind, Table};
use lockstep_sql::sqlite::dml::Write;
use lockstep_sql::sqlite::object::{Object, ObjectKind};
use lockstep_sql::sqlite::table::{AlterTable, Alteration};
use lockstep_sql::sqlite::{self, text};
use lockstep_sql::token::{Reader, Token};

/// How many of the first statements are replaced, and by which.
pub(super) fn of(rewriter: &Rewriter, statements: &[ScriptStatement]) -> Option<(usize, Vec<ScriptStatement>)> {
    let (target, catalog) = (rewriter.target, &rewriter.plain);
    let Some(Edit { table, change }) = Edit::of(statements.first()?) else {
        return filter_as_delete(statements, catalog)
            .or_else(|| without_key(statements, catalog))
            .or_else(|| with_next_key(statements, catalog));
    };
    let (name, old) = named(&catalog.schema.tables, table).filter(|(name, _)| !catalog.is_created_here(name))?;
    if let Some(new) = with_required_column(&statements[0], old).filter(|_| catalog.rows(name) == Some(0)) {
        return Some((1, rebuilding(&statements[0], name, &new, None, &plain_values(old))?));
    }
    // A required column gets a default before its drop, which also takes a rebuild.
    let drops_required = |statement| match Edit::of(statement) {
        Some(Edit { table, change: ColumnEdit::Drop(column) }) => {
            table.eq_ignore_ascii_case(name) && column_of(old, column).is_some_and(is_mandatory)
        }
        _ => false,
    };
    let is_rebuilt_at = |at| {
        drops_required(&statements[at])
            || rebuilt_table(&statements[at..]).is_some_and(|table| table.eq_ignore_ascii_case(name))
    };
    // A rename overtakes only the plain drop right before it.
    let holds_up_rename = || {
        let mut later = statements[1..].iter().filter(|one| text::uses(&one.sql, name)).enumerate();
        let is_plain = !drops_required(&statements[0]) && !rewriter.pending.contains_key(name);
        let renames = |(passed, statement)| {
            Some((passed, Rename::of(statement).filter(|one| one.table_before().eq_ignore_ascii_case(name))?))
        };
        later.find_map(renames).is_some_and(|(passed, rename)| {
            let overtakes = is_plain && passed == 0 && matches!(rename, Rename::Column(_));
            !overtakes && !rename.reuses_name(catalog)
        })
    };
    let mut swapped = None;
    let count = match change {
        // The key would reject the new release's writes, or delete its rows.
        ColumnEdit::Drop(column) if has_binding_key(old, column) => 1,
        ColumnEdit::Drop(_) if holds_up_rename() => 1,
        // A rebuild would have to wait for an earlier drop.
        ColumnEdit::Drop(_) => (usize::from(!rewriter.pending.contains_key(name))..statements.len())
            .any(is_rebuilt_at)
            .then_some(1)?,
        // The UPDATE would fire a trigger.
        _ => swapped.insert(column_swap::read(table, statements).filter(|_| old.triggers.is_empty())?).count,
    };

    let after = catalog_after(target, &statements[..count], catalog.clone())?;
    let new = after.schema.tables.get(name)?;
    let keeps_values = new
        .columns
        .iter()
        .all(|column| column_of(old, &column.name).is_some_and(|old| Affinity::of(old) == Affinity::of(column)));
    let drops_own_indexes = catalog
        .schema
        .tables
        .iter()
        .all(|(other, table)| other == name || after.schema.tables[other].indexes == table.indexes);
    (keeps_values && drops_own_indexes).then_some(())?;

    let mut values = plain_values(new);
    if let Some(Swap { column, nulls, .. }) = swapped {
        let instead = match nulls {
            Nulls::Stay => None,
            Nulls::GetDefault => column_of(new, column).filter(|new| new.default.is_some()).map(default_of),
            Nulls::Get(constant) => Some(constant),
        };
        if let Some(instead) = instead {
            let value = values.iter_mut().find(|value| value.column.eq_ignore_ascii_case(column))?;
            value.expression = format!("coalesce({}, {instead})", value.expression);
        }
    }
    Some((count, rebuilding(&statements[0], name, new, None, &values)?))
}

/// The table after a statement of an upgrade that adds a column which SQLite adds only to an empty table.
fn with_required_column(statement: &ScriptStatement, table: &Table) -> Option<Table> {
    let sqlite::Statement::AlterTable(AlterTable { action: Alteration::AddColumn(new), .. }) =
        statement.sqlite()?
    else {
        return None;
    };
    (statement.is_of_upgrade() && is_mandatory(&new.column) && column_of(table, &new.column.name).is_none()).then(
        || {
            let mut table = table.clone();
            table.columns.push(new.column.clone());
            table.constraints.extend(new.constraints.clone());
            table.spelling.extend(&new.spelling);
            table
        },
    )
}

/// A later rebuild would have to wait for the drop of a unique index, so the index goes with the table's last rebuild.
fn without_key(statements: &[ScriptStatement], catalog: &Catalog) -> Option<(usize, Vec<ScriptStatement>)> {
    let (drop, later) = statements.split_first().filter(|(drop, _)| drop.directives.is_empty())?;
    let sqlite::Statement::Drop(Object { kind: ObjectKind::Index, name: index, .. }) = drop.sqlite()? else {
        return None;
    };
    let (name, table) = catalog.schema.tables.iter().find(|(_, table)| table.indexes.contains_key(index))?;
    let mut new = table.clone();
    let key = new.indexes.remove(index).filter(|key| key.unique && !catalog.is_created_here(name))?;

    let needs_it_gone = |statement: &ScriptStatement| match statement.sqlite() {
        Some(sqlite::Statement::WriteRows(write)) if write.table.eq_ignore_ascii_case(name) => match &write.action
        {
            Write::Update(Some(update)) => update.columns.iter().any(|column| text::uses(&key.definition, column)),
            Write::Update(None) | Write::Insert(_) => true,
            Write::Delete(_) => false,
        },
        _ => text::uses(&statement.sql, index),
    };
    let is_rebuilt = (0..later.len())
        .any(|at| rebuilt_table(&later[at..]).is_some_and(|table| table.eq_ignore_ascii_case(name)));
    (is_rebuilt && !later.iter().any(needs_it_gone)).then_some(())?;
    Some((1, rebuilding(drop, name, &new, None, &plain_values(&new))?))
}

/// The new release's upserts need a new primary key at once, so a unique index stands in for it until the rebuild.
fn with_next_key(statements: &[ScriptStatement], catalog: &Catalog) -> Option<(usize, Vec<ScriptStatement>)> {
    let Rebuild { table, values, primary_key: key, .. } = Rebuild::read(statements, catalog)?;
    let is_copied = |column: &String| {
        values
            .iter()
            .any(|value| value.column.eq_ignore_ascii_case(column) && text::is_column(&value.expression, column))
    };
    let is_missing =
        !key.is_empty() && key.iter().all(is_copied) && !has_key(&catalog.schema.tables[&table], &key);
    is_missing
        .then(|| (0, vec![statements[0].with_sql(Engine::Sqlite, &stand_in_for_key(&table, &key).1.definition)]))
}

fn has_binding_key(table: &Table, column: &str) -> bool {
    let mut keys = table.constraints.values().filter(|key| key.kind == ConstraintKind::ForeignKey);
    keys.any(|key| text::includes(&key.columns, column) && !only_clears(key))
}

/// A rebuild that copies only some rows deletes the others first.
fn filter_as_delete(statements: &[ScriptStatement], catalog: &Catalog) -> Option<(usize, Vec<ScriptStatement>)> {
    let mut rebuild = statements.first_chunk::<4>()?.clone();
    // The old table may be renamed first.
    let set_aside = table_rename(rebuild[0].sqlite()?).map(|(_, aside)| aside);
    let at = 1 + usize::from(set_aside.is_some());
    let insert = &statements[at];
    rebuild[at + 1].sqlite()?.dropped_table()?;
    let tokens = text::tokens(&insert.sql);
    let mut rest = Reader::new(&tokens);
    let copy = insert.with_sql(Engine::Sqlite, &rest.take_until(&["where"]).text());
    let other_clauses =
        ["group", "order", "limit", "union", "except", "intersect", "on conflict", "returning", "window"];
    let condition = rest.after("where").filter(|condition| condition.find(&other_clauses).is_none())?;
    // A DELETE has no aliases of the select list, and SQLite takes an unknown name in double quotes for a string.
    let is_used_alias = |near: &[Token]| {
        let ends_item = near[2].is_symbol(",") || near[2].is_word("from");
        near[0].is_word("as") && ends_item && text::mentions(condition.rest, &near[1].value)
    };
    if text::tokens(&copy.sql).windows(3).any(is_used_alias) {
        return None;
    }

    rebuild[at] = copy;
    let table = Rebuild::read(&rebuild, catalog)?.table;
    // Before the rebuild, these two names mean other tables.
    if set_aside.is_some_and(|aside| [&aside, &table].iter().any(|name| text::mentions(condition.rest, name))) {
        return None;
    }
    let is_plain =
        rebuild.iter().all(|one| one.directives.is_empty()) && catalog.schema.tables[&table].triggers.is_empty();
    let delete = format!("DELETE FROM {} WHERE ({}) IS NOT TRUE", quote(&table), text::render(condition.rest));
    is_plain.then(|| (rebuild.len(), [&[insert.with_sql(Engine::Sqlite, &delete)], &rebuild[..]].concat()))
}
