//! Which late rows of an UPDATE need no answer, and for which no answer can repeat it.

use super::Search;
use crate::journal::clauses::Filter;
use crate::journal::late::{SURE, UNREPEATABLE, WriterNotes};
use crate::journal::table::{BATCH, Field, Journal, ROW, STATE, all, new};
use crate::journal::update::{CARRIED_OVER, Update};
use crate::name::{has_word, joined};
use crate::rules::outline::check_condition;
use lockstep_core::schema::Column;
use lockstep_sql::kept::is_same;
use lockstep_sql::quote;

impl Search<'_, '_> {
    /// Marks the rows that would lose values from a table of the upgrade, although no source of their own is NULL. Only the new release
    /// writes that table, and may just have renamed the row that they refer to.
    pub(super) fn erased(&self) -> Option<String> {
        let (Self { list, update, .. }, data) = (self, self.upgrade.data());
        let is_erased = |at: usize| {
            let next = list.new_value(at);
            format!("({next} IS NULL OR {})", is_same(self.engine(), &next, &update.journal.old(at)))
        };
        let is_source = |column: &&&Column| {
            column.nullable && data.names(&column.name) && !data.is_new_column(&update.table, &column.name)
        };
        let sources = self.columns.iter().filter(is_source);
        let has_sources =
            joined(sources, "", |column| format!(" AND {ROW}.{} IS NOT NULL", quote(self.engine(), &column.name)));
        let is_lost = update.journal.has(&list.row(), &all((0..update.assigned).map(is_erased)));
        let has_sources = format!("SELECT 1 FROM {} AS {ROW} WHERE {}{has_sources}", self.table, list.is_of(ROW));
        (data.new_named() > 0).then(|| list.mark(UNREPEATABLE, &format!("{is_lost} AND EXISTS ({has_sources})")))
    }

    /// Marks the rows whose new columns had the statement's values, and have lost them. Either the new release has reset them, or the
    /// old one has inserted a row with a used key: no single answer is right for both.
    pub(super) fn reset(&self) -> Option<String> {
        let (Update { journal, table, assigned, .. }, upgrade) = (self.update, self.upgrade);
        let is_own = |Field { column, .. }: &Field| {
            let mut earlier = upgrade.all[..upgrade.position].iter();
            upgrade.data().is_new_column(table, &column.name)
                && !earlier.any(|other| other.may_assign(table, &column.name))
        };
        let has_own =
            all((0..*assigned).map(|at| is_same(self.engine(), &self.list.old(at), &journal.new_value(at))));
        let is_reset = journal.has(&self.list.row(), &format!("NOT ({has_own})"));
        (self.list.values.iter().all(is_own) && !self.is_tally).then(|| self.list.mark(UNREPEATABLE, &is_reset))
    }

    /// Marks the rows that break a rule of the new schema. The new release cannot mean that.
    pub(super) fn sure(&self) -> Option<String> {
        let (table, table_sql) = (&self.update.table, &self.update.table_sql);
        let last = self.upgrade.catalogs[1].schema.tables.get(table)?;
        let is_required =
            |field: &&Field| self.upgrade.in_the_end(table, &field.column).is_some_and(|column| !column.nullable);
        let mut broken = Vec::from_iter(
            self.list.values.iter().filter(is_required).map(|field| format!("{} IS NULL", field.sql())),
        );
        for check in last.constraints.values().filter_map(|one| check_condition(self.engine(), one)) {
            let mut used = last.columns.iter().filter(|column| has_word(&check, &column.name));
            let is_assigned =
                |column: &Column| self.list.values.iter().any(|field| field.column.name == column.name);
            if used.clone().any(is_assigned)
                && used.all(|column| self.columns.iter().any(|own| own.name == column.name))
            {
                broken.push(format!("NOT ({check})"));
            }
        }
        let is_broken = format!(
            "SELECT 1 FROM {table_sql} AS {ROW} WHERE {} AND ({})",
            self.list.is_of(ROW),
            broken.join(" OR ")
        );
        (!broken.is_empty()).then(|| self.list.mark(SURE, &format!("EXISTS ({is_broken})")))
    }

    /// Marks the rows whose value a client may have derived from the statement's own, unless a second run would change nothing.
    /// That cannot be tried for a statement that `reads_own_writes`.
    pub(super) fn unrepeatable(&self, reads_own_writes: bool) -> String {
        let (journal, assigned) = (&self.update.journal, self.update.assigned);
        let is_changed = format!(
            "{}.{STATE} <> {CARRIED_OVER} AND NOT ({})",
            journal.row(),
            journal.is_intact(ROW, 0..assigned)
        );
        let is_rewritten = journal.has(ROW, &is_changed);
        if reads_own_writes {
            return self.unrepeatable_where(&is_rewritten);
        }
        let query = self.changed_again(UNREPEATABLE.into(), &is_rewritten);
        self.list.only_keys().upsert(&query, &[(STATE.to_owned(), UNREPEATABLE.to_string())])
    }

    /// A query for the key and a `state` of each listed row that meets a condition on [`ROW`], and that a second run would change again.
    fn changed_again(&self, state: u16, condition: &str) -> String {
        let (row, rows) = (&self.change.target.row, self.rows_with(&self.list, Journal::new_value, condition));
        let differs = self.differs(&Vec::from_iter(0..self.update.assigned), |at| format!("{row}.{}", new(at)));
        self.found(&format!("DISTINCT {}, {state}", self.list.key_of(row)), &rows, &differs)
    }

    /// Marks the rows that still have a part of a later conversion's values. The search has taken those for a client's.
    pub(super) fn partly_rewound(&self) -> impl Iterator<Item = String> {
        self.later
            .conversions()
            .map(|other| self.unrepeatable_where(&other.journal.has(ROW, &other.has_some_values())))
    }

    /// Marks the listed rows that meet a condition on [`ROW`].
    fn unrepeatable_where(&self, condition: &str) -> String {
        let row = format!("SELECT 1 FROM {} AS {ROW} WHERE {} AND {condition}", self.table, self.list.is_of(ROW));
        self.list.mark(UNREPEATABLE, &format!("EXISTS ({row})"))
    }

    /// Lists the rows of which a client has written some assigned columns, but not all, as ones that cannot be repeated.
    pub(super) fn partly_written(&self) -> String {
        let (journal, is_partly) = (&self.update.journal, self.update.has_some_values());
        let rows = self.rows([journal.has_in_batch(ROW, &is_partly)].into_iter().chain(self.may_be_late()));
        let query = format!(
            "SELECT {}, {UNREPEATABLE} FROM ({rows}) AS {ROW} WHERE {}",
            self.list.key_of(ROW),
            Filter::ALL_ROWS
        );
        self.list.only_keys().upsert(&query, &[(STATE.to_owned(), UNREPEATABLE.to_string())])
    }

    /// For a rollback: the statements that note a batch's late rows in the journal, and the table that they need. The new release may have
    /// written values that are converted already, so the next attempt must ask about them.
    pub(super) fn carry_over(
        &self,
        is_stable: bool,
        reads_own_writes: bool,
        writers: Option<&WriterNotes>,
    ) -> (Journal, Vec<String>) {
        let Journal { engine, key, values, images, .. } = self.list.clone();
        let list =
            Journal::new(engine, &[&self.update.table, &self.upgrade.origin(), "rollback"], key, values, images);
        let search = Search { list, ..self.clone() };
        let may_be_new = |row: &str| all(writers.map(|writers| format!("NOT {}", writers.is_by_old_release(row))));
        let Search { list, .. } = &search;
        let query = match reads_own_writes {
            true => format!("SELECT {}, {CARRIED_OVER} FROM {} WHERE {BATCH}", list.key_list(), list.sql()),
            false => search.changed_again(CARRIED_OVER, &may_be_new(ROW)),
        };
        let statements = vec![
            search.missed(is_stable),
            self.update.journal.only_keys().upsert(&query, &[]),
            list.delete(&all([])),
        ];
        (search.list, statements)
    }
}
