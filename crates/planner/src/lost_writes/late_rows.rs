//! A row that is inserted after a copy may leave the source at its default: the new release never writes that column, and the old one
//! need not. No value tells who inserted the row, so the finish waits for an operator if the copy would have changed it.
//!
//! This is checked once, when the old release has left. Every row after that is the new release's.

use super::updated_rows::PlainUpdate;
use super::{Loss, Source};
use crate::catalog::Catalog;
use crate::draft::{Draft, assertion, together};
use crate::rules::copied_rows::{CopiedRows, constant_default};
use crate::rules::placeholder;
use lockstep_core::schema::Column;
use lockstep_core::step::{Action, Phase};

/// The rows of a [`Source`] that either release may have inserted after the copy.
pub(super) struct LateRows<'a> {
    pub(super) source: &'a Source,
    pub(super) loss: &'a Loss,
    pub(super) rows: &'a CopiedRows<'a>,
    /// After the last statement.
    pub(super) after: &'a Catalog,
}

impl LateRows<'_> {
    /// False when the copy has nothing to do for such a row, or there can be none.
    pub(super) fn are_possible(&self) -> bool {
        let Self { source, rows, .. } = self;
        let is_own = |column: &&Column| self.after.is_column_created_here(&source.names[1], &column.name);
        // The old release must write it, and so shows itself.
        let is_required = |column: &&Column| !column.nullable && column.default.is_none();
        let has_default = |column: &&Column| constant_default(column).is_some();

        let loses_values = source.loses_other_table || !rows.columns.iter().all(is_own);
        let shows_writer = self.counts_only_defaults() && rows.columns.iter().any(is_required);
        let matters = match source.is_of_update {
            true => !self.copies_null(),
            false => source.tests_null || rows.columns.iter().any(has_default),
        };
        source.misses_inserts && !rows.is_whole_table && loses_values && !shows_writer && matters
    }

    /// The steps before a copy that a trigger repeats. They note only the rows that could be taken for late ones.
    pub(super) fn note(&self, phase: Phase) -> [Draft; 2] {
        let rows = self.rows.at_copy();
        let from = format!("{} WHERE {}", rows.table_sql(&self.source.names[0]), rows.has_only_defaults());
        rows.note_by(phase, rows.fill_with("''", &from))
    }

    /// The step that waits while there is such a row. `is_last`: no later step needs the helper table.
    pub(super) fn check(&self, is_last: bool) -> Draft {
        let Self { source, loss, rows, .. } = self;
        let (keep, is_kept) = rows.keep_written();
        let (update, unset) = (self.update(), Vec::from_iter(self.assigned().map(|new| self.is_unset(new))));
        let table = rows.table_sql(&loss.name);
        let target = update.map_or_else(|| table.clone(), |update| update.with_alias(&table));

        let mut conditions = Vec::from_iter(unset.iter().flatten().cloned());
        conditions.extend(update.map(|update| update.changes_row(rows.engine, self.assigned())));
        if !rows.columns.is_empty() && (self.counts_only_defaults() || conditions.is_empty()) {
            conditions.push(rows.has_only_defaults());
        }
        conditions.push(rows.is_inserted());
        let condition = conditions.join(" AND ");

        // A column that the old release has may hold the statement's result already.
        let repeat = update.filter(|_| unset.iter().all(Option::is_some)).map(|update| {
            let assignments = update.assignments();
            format!("if the old release inserted all of them: UPDATE {target} SET {assignments} WHERE {condition}; otherwise ")
        });
        let claim = format!(
            "line {} has missed no later row of {} (either release may have inserted such rows. As the agent's user, \
             {}repeat that line for the old release's rows, and keep the rest as they are: {keep})",
            source.line,
            loss.name,
            repeat.unwrap_or_default()
        );
        let revert = if is_last { rows.fill(&loss.name) } else { vec![rows.forget_kept()] };
        let name = format!("look for late rows in {}", loss.name);
        Draft::new(name, Phase::Validate, Action::Nothing, Some(together(revert)))
            .with_precondition(assertion(
                claim,
                format!("SELECT * FROM {target} WHERE {condition} AND NOT {is_kept}"),
            ))
            .why("A row that an older release inserted with default values would keep them, and lose its source.")
    }

    /// True when a trigger or the checksums see to each row with another value. Without a key, equal rows have one checksum.
    fn counts_only_defaults(&self) -> bool {
        self.source.is_repeated || self.rows.has_key()
    }

    fn assigned(&self) -> impl Iterator<Item = &Column> {
        let columns = self.source.table.columns.iter();
        columns.filter(|column| self.source.assigned.contains(&column.name.to_lowercase()))
    }

    /// The column in the end, if it keeps its name and type.
    fn in_the_end(&self, column: &Column) -> Option<&Column> {
        let mut columns = self.after.schema.tables.get(&self.source.names[1])?.columns.iter();
        columns.find(|last| last.name == column.name && last.data_type == column.data_type)
    }

    /// The UPDATE, if it reads only its own row, and its names still mean the same.
    fn update(&self) -> Option<&PlainUpdate> {
        let Self { source, loss, .. } = self;
        let update = source.update.as_ref().filter(|update| update.reads_own_row())?;
        let is_there = |column: &Column| {
            !loss.renamed.contains_key(&column.name)
                && (loss.columns.contains(&column.name) || self.in_the_end(column).is_some())
        };
        let mut named = source.table.columns.iter().filter(|column| update.names(&column.name));
        (source.names[0] == loss.name && named.all(is_there)).then_some(update)
    }

    /// A condition that a new column is as the old release leaves it. `None`: that release may give it any value.
    fn is_unset(&self, column: &Column) -> Option<String> {
        let (engine, table) = (self.rows.engine, &self.source.names[1]);
        let is_new = |name: &String| self.after.is_column_created_here(table, name);
        let mut defaults = Vec::new();
        for one in [column, self.in_the_end(column)?] {
            defaults.extend(match &one.default {
                Some(default) if !default.eq_ignore_ascii_case("null") => Some(constant_default(one)?.to_owned()),
                _ => placeholder(engine, one),
            });
        }
        defaults.dedup();
        [&column.name, &column.name.to_lowercase()]
            .into_iter()
            .any(is_new)
            .then(|| self.rows.is_null_or(column, &defaults))
    }

    /// True for `SET new = old` between columns without defaults.
    fn copies_null(&self) -> bool {
        let is_plain = |column: &Column| column.nullable && column.default.is_none();
        let is_copy = |update: &PlainUpdate, new: &Column| {
            is_plain(new)
                && self.in_the_end(new).is_some_and(is_plain)
                && self.is_unset(new).is_some()
                && self.rows.columns.iter().any(|old| is_plain(old) && update.copies(self.rows.engine, old, new))
        };
        self.counts_only_defaults()
            && self.update().is_some_and(|update| self.assigned().all(|new| is_copy(update, new)))
    }
}
