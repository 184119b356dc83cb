//! The late rows of an UPDATE.
//!
//! The search notes the values that a row has, and those that the statement would give it. The migration writes them only if the row
//! still has the former, so a later write of the new release wins.

mod marks;

use super::super::clauses::{Change, Filter};
use super::super::table::{BATCH, Field, Images, Journal, ROW, STATE, all, fence, new, typed_like, update_from};
use super::super::update::{self, Update};
use super::super::{Writer, volatile};
use super::later_writes::{LaterWrites, Reliance};
use super::{Repetition, UNKNOWN, Upgrade, Witness, WriterNotes, answers, earlier_rows};
use crate::draft::Drafts;
use crate::name::joined;
use crate::rules::copied_rows::constant_default;
use crate::rules::mysql::column::blob_placeholder;
use crate::rules::{placeholder, usage};
use crate::wording::Hazard;
use lockstep_core::Engine;
use lockstep_core::schema::Column;
use lockstep_sql::kept::is_same;
use lockstep_sql::{is_mysql, quote};
use std::collections::BTreeSet;

/// An UPDATE that can be repeated for single rows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Updated {
    pub(super) repetition: Repetition,
    /// True when it sets only new columns, from other columns.
    pub(super) only_fills: bool,
    /// True when a batch of the search costs no more than its rows.
    pub(super) is_row_by_row: bool,
    pub(super) reliance: Reliance,
    /// Set if a second run on a row gives another result: a table, and the statements of [`Search::carry_over`].
    pub(super) carrying: Option<(Journal, Vec<String>)>,
}

#[derive(Clone)]
struct Search<'a, 'b> {
    upgrade: &'a Upgrade<'a, 'b>,
    update: &'a Update,
    change: &'a Change,
    /// The table, as the statement's queries can name it.
    table: String,
    /// What is assigned to each column, as the journal stores it.
    values: Vec<String>,
    list: Journal,
    /// The columns of the table that exist while both releases can run.
    columns: Vec<&'a Column>,
    later: &'a LaterWrites<'a>,
    /// True when it counts or adds up other rows. The new release then builds on a value that lacks the old release's rows.
    is_tally: bool,
    /// True when a trigger fills later rows from their sources. No journal has those values, and the sources may change afterwards.
    has_fill_trigger: bool,
    /// True when a row of which a client has written only some assigned columns is judged with the others' old values.
    is_by_column: bool,
}

impl Updated {
    /// `None` if a row's result may depend on what the upgrade itself has written.
    pub(super) fn of(upgrade: &Upgrade<'_, '_>, update: &Update, change: &Change) -> Option<Self> {
        let (data, journal) = (upgrade.data(), &update.journal);
        let fields = journal.values[..update.assigned].to_vec();
        let value = |(field, at): (&Field, usize)| {
            Some(field.stored(&field.assigned(change.assignments.get(at)?.value.as_ref()?)))
        };
        let values: Vec<String> = fields.iter().zip(0..).map(value).collect::<Option<_>>()?;
        if change.assignments.len() != update.assigned || !can_be_queried(upgrade, change) {
            return None;
        }

        let is_assigned = |name: &String| fields.iter().any(|field| field.column.name.eq_ignore_ascii_case(name));
        let known = &data.tables[&update.table];
        let reads_other_columns = data.named.len() > 1
            || data.reads_whole_rows()
            || known.columns.iter().any(|column| data.names(&column.name) && !is_assigned(&column.name))
            || data.tokens.iter().filter(|token| token.names(&lockstep_sql::unquoted(&change.target.row))).count()
                > 1;
        let stable = update::stable(data, change);
        let is_stable = stable.len() == update.assigned;

        let later = LaterWrites::of(upgrade, update, reads_other_columns || update.assigned > 1)?;
        let tallies = |text: &str| usage::call(&usage::code(data.engine, text), "count sum").is_some();
        let is_tally = (values.iter().any(|value| tallies(value))
            || (change.has_other_sources() && tallies(&data.statement.sql)))
            && is_stable
            && !update::builds_on_old_values(data.engine, change);
        let columns = Vec::from_iter(known.columns.iter().filter(|column| upgrade.stays(&update.table, column)));
        let reads_own_writes = earlier_rows::are_read(upgrade, update, change);
        let (repeated, table) = match reads_own_writes {
            true => earlier_rows::shown_to(upgrade, update, change, &columns)?,
            false => (change.clone(), update.table_sql.clone()),
        };
        let can_compare = journal.images == Images::Both && !volatile::is_in(data, &change.filter.condition);
        let builds_on_itself = reads_own_writes || update::builds_on_old_values(data.engine, change);
        let finds_all = change.filter.condition == Filter::ALL_ROWS && !change.has_other_sources();
        // Its condition may be all that keeps it from a converted value, on which it would fail or go wrong.
        let is_guarded = builds_on_itself && !finds_all;
        let is_by_column = can_compare && update.assigned > 1 && is_stable && !is_guarded;
        let search = Search {
            upgrade,
            update,
            change: &repeated,
            table,
            values,
            list: Journal::new(
                data.engine,
                &[&update.table, &upgrade.origin(), "late"],
                journal.key.clone(),
                fields,
                Images::Both,
            ),
            columns,
            later: &later,
            is_tally,
            has_fill_trigger: reads_other_columns && is_stable && has_fill_trigger(upgrade, update),
            is_by_column,
        };
        let mut statements = vec![search.missed(is_stable)];
        let reads_other_columns = reads_other_columns || reads_own_writes;
        if (reads_other_columns && can_compare) || is_by_column {
            statements.extend(search.outdated(&stable, finds_all));
            statements.extend(search.erased());
        }
        statements.push(search.list.delete(&all((0..update.assigned).map(|at| search.is_unchanged(at)))));
        statements.extend(search.reset());
        statements.extend(search.sure());
        let witness = builds_on_itself.then(|| Witness::of(upgrade, &update.table));
        statements.extend(
            witness
                .iter()
                .flat_map(|witness| [witness.marking(&search.list), search.unrepeatable(reads_own_writes)]),
        );
        statements.extend((is_guarded && update.assigned > 1).then(|| search.partly_written()));
        statements.extend(search.partly_rewound());
        let only_fills = witness.is_none()
            && change.assignments.iter().all(|one| data.is_new_column(&update.table, &one.column));

        let is_complete = !reads_other_columns || (can_compare && is_stable && later.excluded.is_empty());
        // A client may have computed its value from the one that the other release left.
        let decisive = if witness.is_some() { &[] } else { &search.list.values[..] };
        let writers = WriterNotes::of(upgrade, &update.table, &search.list, decisive);
        let carrying = (update.skips_noted && upgrade.journaled[upgrade.position].restores())
            .then(|| search.carry_over(is_stable, reads_own_writes, writers.as_ref()));
        let repetition = Repetition {
            writers,
            migrate: answers(&search.list).map(|[is_due, is_done]| search.migration(&is_due, &is_done)),
            search: statements,
            covered: if is_complete { data.named.clone() } else { BTreeSet::new() },
            is_complete,
            list: search.list,
            witness,
        };
        let is_computed_once = upgrade.drafted[data.at].1.steps[0].impact.scans;
        Some(Self { repetition, only_fills, is_row_by_row: !is_computed_once, reliance: later.reliance, carrying })
    }
}

/// True when a trigger gives the statement's column its value where that is NULL, and does not follow later writes.
fn has_fill_trigger(upgrade: &Upgrade<'_, '_>, update: &Update) -> bool {
    let Drafts { steps, hazards, .. } = &upgrade.drafted[upgrade.data().at].1;
    let is_own = steps.iter().any(|draft| draft.step.is_scaffolding)
        && !hazards.iter().any(|hazard| matches!(hazard, Hazard::FollowsUpdate { .. }));
    let is_assigned = |name: &str| upgrade.data().may_assign(&update.table, &lockstep_sql::unquoted(name));
    let mut later = upgrade.drafted[upgrade.data().at..].iter();
    is_own
        || later.any(|(statement, drafts)| {
            drafts.touches.contains(&update.table) && statement.backfill_where(is_assigned).is_some()
        })
}

/// False when the statement cannot be read with a query in its table's place.
fn can_be_queried(upgrade: &Upgrade<'_, '_>, change: &Change) -> bool {
    let data = upgrade.data();
    let times = |name: &str| {
        data.tokens.iter().filter(|token| token.is_name() && token.value.eq_ignore_ascii_case(name)).count()
    };
    // There, an assignment sees the results of those before it.
    let builds_on_earlier = is_mysql(data.engine)
        && change.assignments.iter().enumerate().any(|(at, one)| {
            let reads = |earlier: &super::super::clauses::Assignment| {
                update::reads(data.engine, change, one.value.as_deref().unwrap_or_default(), &earlier.column)
            };
            change.assignments[..at].iter().any(reads)
        });
    let has_long_name = data.tokens.windows(3).any(|three| three[0].is_symbol(".") && three[2].is_symbol("."));
    let has_system_column = ["ctid", "rowid", "_rowid_", "tableoid", "xmin"].iter().any(|name| times(name) > 0);
    !(builds_on_earlier || has_long_name || has_system_column || change.ignores_errors)
}

impl Search<'_, '_> {
    fn engine(&self) -> Engine {
        self.list.engine
    }

    fn is_unchanged(&self, at: usize) -> String {
        is_same(self.engine(), &self.list.old(at), &self.list.new_value(at))
    }

    /// A query for the rows of a batch that meet conditions on [`ROW`].
    fn rows(&self, conditions: impl IntoIterator<Item = String>) -> String {
        // The server must not compute the statement's values for other rows, where that may fail.
        let fence = fence(self.engine());
        let columns = joined(&self.columns, ", ", |column| quote(self.engine(), &column.name));
        let conditions = all([BATCH.to_owned()].into_iter().chain(conditions));
        format!(
            "SELECT {columns} FROM {} AS {ROW} WHERE {conditions}{fence}",
            self.later.rewound_rows(&self.table, &self.columns)
        )
    }

    /// A query for the rows of a batch that `journal` has. Their assigned columns have `values`, and `lockstep_new_N` are the journal's.
    fn rows_with(&self, journal: &Journal, values: fn(&Journal, usize) -> String, condition: &str) -> String {
        let column =
            |column: &&Column| match self.list.values.iter().position(|field| field.column.name == column.name) {
                Some(at) => format!(
                    "{} AS {}",
                    self.list.values[at].loaded(&values(journal, at)),
                    self.list.values[at].sql()
                ),
                None => format!("{ROW}.{}", quote(self.engine(), &column.name)),
            };
        let news = joined(0..self.update.assigned, "", |at| format!(", {}", journal.new_value(at)));
        let (rows, is_of) = (self.rows(self.later.excluded.clone()), journal.is_of(ROW));
        format!(
            "SELECT {}{news} FROM ({rows}) AS {ROW}, {} WHERE {is_of} AND {condition}",
            joined(&self.columns, ", ", column),
            journal.batch()
        )
    }

    /// A query for the rows of a batch that the statement has written, as they would be without that. `lockstep_new_N` are their present values.
    fn rows_before(&self) -> String {
        let (journal, fields) = (&self.update.journal, &self.list.values);
        if !self.is_by_column {
            return self.rows_with(journal, Journal::old, &self.has_its_values());
        }
        let before = |column: &&Column| {
            let sql = quote(self.engine(), &column.name);
            let Some(at) = fields.iter().position(|field| field.sql() == sql) else {
                return format!("{ROW}.{sql}");
            };
            format!("{} AS {sql}", self.update.rewound(at))
        };
        let query = format!(
            "SELECT {}{} FROM ({}) AS {ROW}, {} WHERE {} AND {}",
            joined(&self.columns, ", ", before),
            joined(0..fields.len(), "", |at| format!(
                ", {} AS {}",
                fields[at].stored(&fields[at].of_row(ROW)),
                new(at)
            )),
            self.rows(self.may_be_late()),
            journal.batch(),
            journal.is_of(ROW),
            self.has_its_values()
        );
        let presents = (0..fields.len()).map(|at| format!("{} AS {}", fields[at].sql(), new(at)));
        let names =
            Vec::from_iter(self.columns.iter().map(|column| quote(self.engine(), &column.name)).chain(presents));
        typed_like(self.engine(), &self.table, &names, query)
    }

    /// A condition that [`ROW`] still has the values that the journal's row says the statement gave it: all, or [any](Self::is_by_column).
    fn has_its_values(&self) -> String {
        let Update { journal, assigned, .. } = self.update;
        match self.is_by_column {
            true => self.update.has_any_value(),
            false => journal.is_intact(ROW, 0..*assigned),
        }
    }

    /// Conditions that [`ROW`] has no values of the new release, nor of a later statement.
    fn may_be_late(&self) -> impl Iterator<Item = String> {
        let new_columns = (0..self.update.assigned).filter_map(|at| self.is_left_to_old_release(at));
        new_columns.chain(self.later.excluded.clone())
    }

    /// A query over those of these `rows` that the statement finds, and for which `differs` holds.
    fn found(&self, list: &str, rows: &str, differs: &str) -> String {
        let condition = &self.change.filter.condition;
        let condition = format!("({condition}) AND CASE WHEN ({condition}) THEN {differs} END");
        self.change.filter.select_from(list, &self.change.with_query(rows), &condition)
    }

    /// A condition that the statement gives one of these columns another value than `present` has for it.
    fn differs(&self, positions: &[usize], present: impl Fn(usize) -> String) -> String {
        format!(
            "NOT ({})",
            all(positions.iter().map(|at| is_same(self.engine(), &self.values[*at], &present(*at))))
        )
    }

    /// Lists the rows that the statement finds, and to which it has not given their present values.
    fn missed(&self, is_stable: bool) -> String {
        let (journal, row) = (&self.update.journal, &self.change.target.row);
        let is_missed = format!("NOT {}", journal.has_in_batch(ROW, &self.has_its_values()));
        let rows = self.rows([is_missed].into_iter().chain(self.may_be_late()));
        let present = |at: usize| self.list.values[at].stored(&self.list.values[at].of_row(row));
        let differs = if is_stable {
            self.differs(&Vec::from_iter(0..self.values.len()), present)
        } else {
            "1 = 1".to_owned()
        };
        self.list.upsert(&self.found(&self.entry(), &rows, &differs), &[])
    }

    /// A row of the list, for one that the statement finds.
    fn entry(&self) -> String {
        let row = &self.change.target.row;
        format!("{}, {UNKNOWN}{}, {}", self.list.key_of(row), self.list.values_of(row), self.values.join(", "))
    }

    /// For a new column, a condition that [`ROW`] has a value which the old release or the upgrade has left there. Any other is the new
    /// release's. `None`: every value may be the old release's.
    fn is_left_to_old_release(&self, at: usize) -> Option<String> {
        let (field, table, data) = (&self.list.values[at], &self.update.table, self.upgrade.data());
        (data.is_new_column(table, &field.column.name) && !self.is_tally).then_some(())?;
        let mut defaults = Vec::new();
        for column in [&field.column, self.upgrade.in_the_end(table, &field.column)?] {
            defaults.extend(match &column.default {
                Some(default) if !default.eq_ignore_ascii_case("null") => {
                    Some(constant_default(column)?.to_owned())
                }
                _ if self.engine() == Engine::Mysql
                    && !column.nullable
                    && let Some(text) = blob_placeholder(&column.data_type) =>
                {
                    Some(text.to_owned())
                }
                _ => placeholder(self.engine(), column),
            });
        }
        defaults.dedup();
        let value = field.of_row(ROW);
        let is_default = |default: &String| match self.engine() {
            Engine::Postgres => is_same(self.engine(), &value, &field.assigned(default)),
            // With `=`, the text would be a string of JSON.
            Engine::Mysql if field.column.data_type == "json" => is_same(self.engine(), &value, default),
            _ => format!("{value} = {default}"),
        };
        let mut ways =
            Vec::from_iter([format!("{value} IS NULL")].into_iter().chain(defaults.iter().map(is_default)));

        let earlier = self.upgrade.all.iter().zip(self.upgrade.journaled).take(self.upgrade.position + 1);
        for (other, journaled) in earlier.filter(|(other, _)| other.may_assign(table, &field.column.name)) {
            let has_journal = other.at == data.at || journaled.needs_journal();
            let Some(Writer::Update(Update { journal, .. }, _)) =
                journaled.writer.as_ref().filter(|_| has_journal)
            else {
                return None;
            };
            let own = journal.values.iter().position(|one| one.column.name == field.column.name)?;
            ways.push(journal.has_in_batch(ROW, &journal.is_intact(ROW, [own])));
        }
        ways.extend(
            self.has_fill_trigger
                .then(|| format!("NOT {}", self.update.journal.has_in_batch(ROW, Filter::ALL_ROWS))),
        );
        Some(format!("({})", ways.join(" OR ")))
    }

    /// Lists the rows that still have the statement's values, but would get others now, or none. `stable` columns can be compared.
    fn outdated(&self, stable: &[usize], finds_all: bool) -> Vec<String> {
        let (rows, row, assigned) = (self.rows_before(), &self.change.target.row, self.update.assigned);
        let present = |at: usize| format!("{row}.{}", new(at));
        let next = |at: usize| if stable.contains(&at) { self.values[at].clone() } else { present(at) };
        let head = format!("{}, {UNKNOWN}, {}", self.list.key_of(row), joined(0..assigned, ", ", present));
        let changed = self.found(
            &format!("{head}, {}", joined(0..assigned, ", ", next)),
            &rows,
            &self.differs(stable, present),
        );

        let filter = &self.change.filter;
        let keys = joined(self.list.key.iter().zip(1..), ", ", |(field, number)| {
            format!("{} AS lockstep_key_{number}", field.of_row(row))
        });
        let found = filter.select_from(&keys, &self.change.with_query(&rows), &filter.condition);
        let is_found = all(self
            .list
            .key
            .iter()
            .zip(1..)
            .map(|(field, number)| format!("lockstep_key_{number} = {}", field.of_row(row))));
        let lost = format!(
            "SELECT {head}{} FROM ({rows}) AS {row} LEFT JOIN ({found}) AS lockstep_found ON {is_found} WHERE lockstep_key_1 IS NULL",
            self.list.values_of(row)
        );
        let queries = [(!stable.is_empty()).then_some(changed), (!finds_all).then_some(lost)];
        queries.into_iter().flatten().map(|query| self.list.upsert(&query, &[])).collect()
    }

    /// The statements that write the rows of a batch that are due, and take those off the list that are done.
    fn migration(&self, is_due: &str, is_done: &str) -> Vec<String> {
        let Self { list, update, .. } = self;
        let rewind = self.later.rewind(list, is_due);
        // Clients have counted on while the question was open.
        let recount = (self.is_tally && !self.change.has_other_sources()).then(|| {
            let rows = self.rows([list.has(ROW, is_due)]);
            let values = Vec::from_iter(list.replacing().into_iter().filter(|(column, _)| column != STATE));
            list.upsert(&self.found(&self.entry(), &rows, "1 = 1"), &values)
        });
        let has_old = all(
            (0..update.assigned).map(|at| is_same(self.engine(), &list.values[at].of_row(ROW), &list.old(at)))
        );
        let is_due = format!("{is_due} AND {has_old}");
        let sets = Vec::from_iter(
            list.values.iter().enumerate().map(|(at, field)| (field.sql(), field.loaded(&list.new_value(at)))),
        );
        let write = update_from(
            self.engine(),
            (&update.table_sql, ROW),
            &sets,
            &list.batch(),
            &format!("{} AND {is_due}", list.is_of(ROW)),
        );
        let listed = format!("({}) IN (SELECT {0} FROM {} WHERE {BATCH})", list.key_list(), list.sql());
        let [note, seal] = update.around(&list.has(ROW, &is_due)).map(|sql| sql.replace(BATCH, &listed));
        let rewind = rewind.into_iter().map(|sql| sql.replace(BATCH, &listed));
        recount.into_iter().chain(rewind).chain([note, write, seal, list.delete(is_done)]).collect()
    }
}
