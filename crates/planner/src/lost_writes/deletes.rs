//! A DELETE may count on an earlier statement to have saved some rows, by changing them or by copying them. That statement misses the rows
//! that clients write afterwards. The DELETE waits while it would remove such a row, also by a cascade, and skips one that is written while it runs.

use super::{Copies, Source};
use crate::catalog::Catalog;
use crate::draft::{Draft, Drafted, Role, assertion};
use crate::name::joined;
use crate::rules::copied_rows::CopiedRows;
use crate::rules::outline::{KeyOutline, Outline, is_table};
use crate::script::{Line, ScriptStatement};
use lockstep_core::Engine;
use lockstep_core::schema::{Column, Constraint, ConstraintKind, Table};
use lockstep_core::step::{Action, Backfill, Phase, RowWrite};
use lockstep_sql::token::{Reader, plain_words, tokens};
use lockstep_sql::{Write, quote};
use std::collections::BTreeMap;

/// A DELETE that can remove rows of a [`Source`].
pub(super) struct Deletion {
    /// The position of the DELETE.
    at: usize,
    /// Index of the source.
    source: usize,
    /// The source's name, and [`Source::renamed`], at the DELETE.
    name: String,
    renamed: BTreeMap<String, String>,
    /// The columns that are compared.
    columns: Vec<Column>,
    /// The columns of the foreign key by which it reaches the source, each with that of the parent. Empty: it deletes from the source.
    cascade: Vec<(String, String)>,
    /// False when the statement also writes otherwise, or shares its step with others.
    is_plain: bool,
}

impl Copies {
    /// Notes which earlier statements the DELETEs among these may count on.
    pub(crate) fn note_deletes(&mut self, (at, statements): (usize, &[ScriptStatement]), catalog: &Catalog) {
        if self.sources.is_empty() {
            return;
        }
        let engine = self.engine;
        let writes = Vec::from_iter(statements.iter().flat_map(|statement| Outline::of(engine, statement).writes));
        for delete in writes.iter().filter(|written| written.write == Write::Delete) {
            let mut tables = catalog.schema.tables.iter();
            let Some(target) = tables.find(|(name, _)| delete.is_of(engine, name)) else { continue };
            let words = Vec::from_iter(statements.iter().flat_map(|one| plain_words(engine, &one.sql)));
            for (index, source) in self.sources.iter().enumerate().filter(|(_, source)| !source.is_repeated) {
                let Some(present) = catalog.schema.tables.get(&source.names[1]) else { continue };
                for cascade in source.ways_from(engine, target, present, &words) {
                    let deletion = Deletion {
                        at,
                        source: index,
                        name: source.names[1].clone(),
                        renamed: source.renamed.clone(),
                        columns: source.compared(catalog, present, &words, &cascade),
                        cascade,
                        is_plain: statements.len() == 1 && writes.len() == 1,
                    };
                    self.deletions.push(deletion);
                }
            }
        }
    }

    /// The line of the first statement that the DELETE at this position may count on.
    pub(super) fn line_saving_rows_of(&self, at: usize) -> Option<&Line> {
        self.deletions
            .iter()
            .find(|deletion| deletion.at == at)
            .map(|deletion| &self.sources[deletion.source].line)
    }

    /// Puts the steps that note the rows before each earlier statement, and has the DELETE compare them.
    pub(super) fn guard_deletes(&self, drafted: &mut Drafted<'_>) {
        // As written: one DELETE may get several conditions.
        let steps =
            Vec::from_iter(self.deletions.iter().map(|deletion| drafted[deletion.at].1.steps.first().cloned()));
        let postponed = Vec::from_iter(self.postponed.iter().map(|delete| drafted[delete.at].1.steps[0].clone()));
        let mut notes = Vec::new();
        for (number, (deletion, original)) in self.deletions.iter().zip(steps).enumerate() {
            let (source, Some(original)) = (&self.sources[deletion.source], original) else { continue };
            let rows = CopiedRows {
                filled: Vec::new(),
                engine: self.engine,
                number: self.sources.len() + number + 1,
                names: [&source.names[0], &deletion.name],
                destination: None,
                // The key is among the columns, as far as it still exists.
                table: &Table::default(),
                renamed: &deletion.renamed,
                columns: deletion.columns.iter().collect(),
                is_whole_table: false,
                misses_inserts: true,
                has_own_deletes: true,
            };
            let steps = &mut drafted[deletion.at].1.steps;
            let claim = |last: &str| {
                format!(
                    "line {} has seen every row of {} that the DELETE would remove (first stop the clients that write such rows; repeat that line for them; then {last})",
                    source.line, deletion.name
                )
            };
            let is_written = |row: &str| deletion.removes_written_row(&rows, row);
            let written = deletion.is_plain.then(|| restrict(self.engine, &original, &mut steps[0], is_written));
            let check = match written.flatten() {
                Some(written) => assertion(claim("delete the unwanted rows by hand"), written),
                // If the DELETE cannot take another condition, as in a block, every written row counts.
                None => {
                    let table = rows.table_sql(&deletion.name);
                    let accept = format!("as the agent's user: DELETE FROM {}", rows.helper());
                    assertion(claim(&accept), format!("SELECT * FROM {table} WHERE {}", rows.was_written(&table)))
                }
            };
            steps[0].require([check]);
            steps.push(rows.discard(original.step.phase).role(Role::RowWrite));
            let phase = drafted[source.copy].1.steps[0].step.phase;
            notes.push((source.copy, source.note(&rows, phase)));
        }
        self.postpone(drafted, postponed);
        for (copy, note) in notes {
            drafted[copy].1.steps.splice(0..0, note);
        }
    }
}

impl Source {
    /// The steps that note the rows as the statement will leave them. If that is unknown, no row is noted, and so each counts as written.
    fn note(&self, rows: &CopiedRows<'_>, phase: Phase) -> [Draft; 2] {
        let is_assigned = |column: &&Column| self.assigned.contains(&column.name.to_lowercase());
        match &self.update {
            Some(update) => rows.note_by(phase, update.fill(rows)),
            None if rows.columns.iter().any(is_assigned) => {
                rows.note_by(phase, rows.fill_with("''", "(SELECT 1) AS lockstep_none"))
            }
            None => rows.note(phase),
        }
    }

    pub(super) fn present_name<'a>(&'a self, column: &'a Column) -> &'a String {
        self.renamed.get(&column.name).unwrap_or(&column.name)
    }

    /// Each [way](Deletion::cascade) in which a DELETE from `target` with these words reaches rows that the statement may have saved.
    fn ways_from(
        &self,
        engine: Engine,
        (target, parent): (&String, &Table),
        present: &Table,
        words: &[String],
    ) -> Vec<Vec<(String, String)>> {
        let is_copied = self.destination.as_ref() != Some(&self.names[0]);
        let is_assigned = |name: &String| {
            let mut assigned =
                self.table.columns.iter().filter(|column| self.assigned.contains(&column.name.to_lowercase()));
            assigned.any(|column| self.present_name(column).eq_ignore_ascii_case(name))
        };
        if self.names[1] == *target {
            return Vec::from_iter((is_copied || words.iter().any(is_assigned)).then(Vec::new));
        }
        let cascades = present.constraints.values().filter_map(|constraint| {
            let pairs = cascade(engine, constraint, (target, parent))?;
            (is_copied || constraint.columns.iter().any(is_assigned)).then_some(pairs)
        });
        cascades.collect()
    }

    /// The key, and the columns that clients write and one of the two statements reads.
    fn compared(
        &self,
        catalog: &Catalog,
        present: &Table,
        words: &[String],
        cascade: &[(String, String)],
    ) -> Vec<Column> {
        let key = primary_key(&self.table);
        let is_compared = |column: &&Column| {
            let name = self.present_name(column);
            let is_read = self.columns.contains(&column.name)
                || words.contains(&name.to_lowercase())
                || cascade.iter().any(|(own, _)| own == name);
            (is_read || key.is_empty() || key.contains(&column.name))
                && present.columns.iter().any(|now| now.name == *name && now.data_type == column.data_type)
                && !catalog.is_column_created_here(&self.names[1], name)
        };
        self.table.columns.iter().filter(is_compared).cloned().collect()
    }
}

/// The columns of a foreign key that passes on the deletes of this parent, each with the parent's column.
pub(super) fn cascade(
    engine: Engine,
    key: &Constraint,
    (name, parent): (&String, &Table),
) -> Option<Vec<(String, String)>> {
    let outline =
        KeyOutline::of(engine, key).filter(|key| key.follows_deletes && is_table(engine, &key.parent, name))?;
    let referenced =
        if outline.parent_columns.is_empty() { primary_key(parent).to_vec() } else { outline.parent_columns };
    Some(key.columns.iter().cloned().zip(referenced).collect())
}

/// The condition that joins the rows `child` and `parent` by a [`cascade`].
pub(super) fn refers(engine: Engine, key: &[(String, String)], child: &str, parent: &str) -> String {
    joined(key, " AND ", |(own, other)| {
        format!("{child}.{} = {parent}.{}", quote(engine, own), quote(engine, other))
    })
}

fn primary_key(table: &Table) -> &[String] {
    let key = table.constraints.values().find(|known| known.kind == ConstraintKind::PrimaryKey);
    key.map_or(&[], |key| &key.columns)
}

/// Has the step skip the rows that were written, and returns a query for them. `is_written` gets the name or alias of the table.
/// `None`: the step is no plain DELETE.
pub(super) fn restrict(
    engine: Engine,
    original: &Draft,
    draft: &mut Draft,
    is_written: impl FnOnce(&str) -> String,
) -> Option<String> {
    let (original, present) =
        (Clauses::of(engine, &original.step.forward)?, Clauses::of(engine, &draft.step.forward)?);
    let is_written = is_written(&original.row);
    let condition = format!("({}) AND NOT ({is_written})", present.condition);
    match &mut draft.step.forward {
        Action::Backfill(batches) => batches.only_where = Some(condition),
        Action::Statements { statements, .. } => {
            statements[0] = format!("{} WHERE {condition} {}", present.before_condition, present.after_condition)
                .trim()
                .to_owned();
        }
        Action::Nothing | Action::Assert { .. } => {}
    }
    Some(format!("{} AND {is_written}", original.select(&format!("{}.*", original.row))))
}

impl Deletion {
    fn removes_written_row(&self, rows: &CopiedRows<'_>, row: &str) -> String {
        const CHILD: &str = "lockstep_child";
        if self.cascade.is_empty() {
            return rows.was_written(row);
        }
        let refers = refers(rows.engine, &self.cascade, CHILD, row);
        format!(
            "EXISTS (SELECT 1 FROM {} AS {CHILD} WHERE {refers} AND {})",
            rows.table_sql(&self.name),
            rows.was_written(CHILD)
        )
    }
}

/// The SQL of a step that deletes from one table.
#[derive(Default)]
pub(crate) struct Clauses {
    with: String,
    /// The name or alias of that table.
    pub(super) row: String,
    /// That table, and those behind USING.
    from: String,
    before_condition: String,
    pub(crate) condition: String,
    after_condition: String,
}

impl Clauses {
    const ALL_ROWS: &str = "1 = 1";

    pub(crate) fn of(engine: Engine, action: &Action) -> Option<Self> {
        match action {
            Action::Backfill(Backfill { table, write: RowWrite::Delete, only_where, .. }) => Some(Self {
                row: table.clone(),
                from: table.clone(),
                condition: only_where.as_deref().unwrap_or(Self::ALL_ROWS).to_owned(),
                ..Self::default()
            }),
            Action::Statements { statements, .. } if statements.len() == 1 => Self::parse(engine, &statements[0]),
            _ => None,
        }
    }

    /// A query over the rows that would be deleted.
    pub(super) fn select(&self, list: &str) -> String {
        let Self { with, from, condition, .. } = self;
        format!("{with} SELECT {list} FROM {from} WHERE ({condition})").trim().to_owned()
    }

    fn parse(engine: Engine, sql: &str) -> Option<Self> {
        let tokens = tokens(engine, sql);
        let mut rest = Reader::new(&tokens);
        let mut filtered = rest.take_until(&["returning", "order by", "limit"]);
        let mut head = filtered.take_until(&["where"]);
        let (before_condition, with) = (head.text(), head.take_until(&["delete from"]).text());
        let mut head = head.after("delete from")?;
        let target = head.take_until(&["using"]);
        let from = match head.after("using") {
            // There, USING names the target again.
            Some(_) if engine != Engine::Postgres => return None,
            Some(others) => format!("{}, {}", target.text(), others.text()),
            None => target.text(),
        };
        Some(Self {
            with,
            row: target.rest.last().filter(|token| token.is_name())?.text.clone(),
            from,
            before_condition,
            condition: filtered.after("where").map_or_else(|| Self::ALL_ROWS.to_owned(), Reader::text),
            after_condition: rest.text(),
        })
    }
}
