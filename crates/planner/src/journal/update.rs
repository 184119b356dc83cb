//! The journal of an UPDATE: the old and the new values of the columns that it changes.

use super::clauses::{Assignment, Change, Filter};
use super::late::counted;
use super::statement::{Because, DataStatement};
use super::table::{BATCH, Field, Images, Journal, ROW, STATE, all, locking, new, old, update_from};
use super::triggers::Triggers;
use super::{Undo, volatile};
use crate::catalog::Catalog;
use crate::catalog::column::Attributes;
use crate::catalog::trigger::Event;
use crate::draft::assertion;
use crate::name::joined;
use lockstep_core::Engine;
use lockstep_core::step::{Assertion, RowWrite};
use lockstep_sql::is_mysql;
use lockstep_sql::kept::{Fill, Object, is_same};
use lockstep_sql::token::{Token, tokens};
use sha2::{Digest, Sha256};

/// The state of a row between its note and its write.
const PENDING: u8 = 1;

/// The state of a row that was late when a rollback began. It has no values, and is a late row of the next attempt.
pub(super) const CARRIED_OVER: u16 = 32_000;

/// An UPDATE and its journal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Update {
    /// As the catalog names it, and as SQL.
    pub(super) table: String,
    pub(super) table_sql: String,
    /// Its first values are the assigned columns. The others are changed by triggers, or by `ON UPDATE`.
    pub(super) journal: Journal,
    pub(super) assigned: usize,
    /// The positions of the new columns that it assigns.
    filled: Vec<usize>,
    /// Those of them whose values the next attempt computes again.
    recomputed: Vec<usize>,
    /// True when a second run would change a row again, as `n = n * 100` does. Rows that the journal has are then left out.
    pub(super) skips_noted: bool,
    /// The state of a written row. If such rows are left out, it stands for the statement's text.
    written: u16,
    /// True when a query on a row tells which values the statement will store in it. Its journal is then written only once.
    is_predictable: bool,
}

impl Update {
    /// Also returns its revert. `keeps_old` is false for a statement that is to erase values for good.
    pub(super) fn of(
        data: &DataStatement<'_>,
        before: &Catalog,
        origin: &str,
        (change, keeps_old): (&Change, bool),
    ) -> Result<(Self, Result<Undo, Because>), Because> {
        let (engine, table) = (data.engine, &data.write().ok_or_else(Because::new)?.0);
        let known = &data.tables[table];
        let key = data.key(table, known)?;
        let mut names = Vec::from_iter(change.assignments.iter().map(|one| one.column.clone()));
        names.dedup();
        let assigned = names.len();
        let triggers = Triggers::of(data, before, table, (Event::Update, &names));
        let others = triggers.iter().flat_map(|triggers| &triggers.columns);
        let others =
            known.columns.iter().filter(|column| others.clone().any(|other| *other == column.name.to_lowercase()));
        let is_key = |name: &String| key.iter().any(|part| part.column.name.eq_ignore_ascii_case(name));
        let others = others.map(|column| column.name.clone()).filter(|other| !is_key(other));
        crate::draft::add_missing(&mut names, Vec::from_iter(others));
        if let Some(column) = names.iter().find(|name| is_key(name)) {
            return Err(format!("it changes {column}, the key of its rows"));
        }

        let field = |name: &String| Some(Field::of(engine, known, data.column(known, name)?));
        let values = names.iter().map(field).collect::<Option<_>>().ok_or("it sets an unknown column")?;
        let images = if keeps_old { Images::Both } else { Images::New };
        let journal = Journal::new(engine, &[table, origin], key, values, images);
        if !journal.fits() {
            return Err("the rows of its journal would be too large".to_owned());
        }
        // The author's revert leaves the journal as it is.
        let skips_noted = builds_on_old_values(engine, change) && data.statement.reverts().is_empty();
        let update = Self {
            is_predictable: journal.values.len() == assigned && is_predictable(data, change, &journal),
            filled: (0..assigned)
                .filter(|at| data.is_new_column(table, &journal.values[*at].column.name))
                .collect(),
            recomputed: recomputed(data, table, change).into_iter().filter(|at| *at < assigned).collect(),
            table: table.clone(),
            table_sql: data.table_sql(table),
            journal,
            assigned,
            skips_noted,
            written: if skips_noted { state_of(&data.tokens) } else { 0 },
        };
        let undo = triggers.and_then(|triggers| update.undo(data, before, triggers));
        Ok((update, undo))
    }

    pub(super) fn assigned_fields(&self) -> &[Field] {
        &self.journal.values[..self.assigned]
    }

    /// True when both assign one column.
    pub(super) fn overwrites(&self, earlier: &Self) -> bool {
        let is_shared = |field: &Field| earlier.assigned_fields().iter().any(|one| one.sql() == field.sql());
        self.table == earlier.table && self.assigned_fields().iter().any(is_shared)
    }

    /// A condition that the journal's row is that of [`ROW`], which still has its new values: one of them, or all those of a conversion.
    pub(super) fn has_written(&self) -> String {
        let is_whole = self.skips_noted || self.assigned == 1;
        let has_values =
            if is_whole { self.journal.is_intact(ROW, 0..self.assigned) } else { self.has_any_value() };
        format!("{} AND {has_values}", self.journal.is_of(ROW))
    }

    /// An assigned column of a [`ROW`] that it [has written](Self::has_written), as it would be without the statement.
    pub(super) fn rewound(&self, at: usize) -> String {
        if self.assigned == 1 { self.old_value(at) } else { self.old_value_if_intact(at) }
    }

    fn old_value(&self, at: usize) -> String {
        self.journal.values[at].loaded(&self.journal.old(at))
    }

    /// The same, unless a later write has changed that column of [`ROW`].
    fn old_value_if_intact(&self, at: usize) -> String {
        let (is_intact, present) = (self.journal.is_intact(ROW, [at]), self.journal.values[at].of_row(ROW));
        format!("CASE WHEN {is_intact} THEN {} ELSE {present} END", self.old_value(at))
    }

    /// A condition that [`ROW`] has the new value of the journal's row in at least one assigned column.
    pub(super) fn has_any_value(&self) -> String {
        format!("({})", joined(0..self.assigned, " OR ", |at| self.journal.is_intact(ROW, [at])))
    }

    /// The same, but not in all of them.
    pub(super) fn has_some_values(&self) -> String {
        format!("{} AND NOT ({})", self.has_any_value(), self.journal.is_intact(ROW, 0..self.assigned))
    }

    /// A column of [`ROW`] as it was before the statement, after a `LEFT JOIN` of the journal on [`Self::has_written`].
    pub(super) fn earlier_value(&self, column_sql: &str) -> String {
        let (journal, present) = (&self.journal, format!("{ROW}.{column_sql}"));
        let Some(at) = self.assigned_fields().iter().position(|field| field.sql() == column_sql) else {
            return present;
        };
        let (key, old) = (journal.key[0].of_row(&journal.row()), self.rewound(at));
        format!("CASE WHEN {key} IS NOT NULL THEN {old} ELSE {present} END AS {column_sql}")
    }

    /// Its journal, for each new column that it fills.
    pub(super) fn fills(&self) -> impl Iterator<Item = (Fill, Object)> {
        self.filled.iter().map(|at| {
            let column = Some(self.journal.values[*at].column.name.clone());
            (
                Fill {
                    journal: self.journal.name.clone(),
                    values: self.recomputed.contains(at).then(|| new(*at)),
                    expression: None,
                },
                Object { table: self.table_sql.clone(), column },
            )
        })
    }

    /// A check that no row would be left out which an earlier text of the statement has written, and a rollback could not restore.
    pub(super) fn is_unedited(&self) -> Option<Assertion> {
        let Self { journal, written, table, .. } = self;
        let is_other = format!("{STATE} NOT IN ({written}, {CARRIED_OVER})");
        let rows = format!("SELECT {} FROM {} WHERE {is_other}", journal.key_list(), journal.sql());
        let remedy = format!(
            "have given them the values that the edited statement should give. As the agent's user, find them with: {rows}; then run: \
             UPDATE {} SET {STATE} = {written} WHERE {is_other}",
            journal.sql()
        );
        let claim = format!("no row of {table} has kept the values of this statement from before it was edited");
        self.skips_noted.then(|| assertion(claim, counted(journal.engine, &rows, "", &remedy)))
    }

    /// The statements before and after another write to those rows of a batch that meet a condition on [`ROW`].
    pub(super) fn around(&self, condition: &str) -> [String; 2] {
        [self.note(&format!("{} AS {ROW}", self.table_sql), ROW, &format!("{BATCH} AND {condition}")), self.seal()]
    }

    /// The statements of a batch. `set` and `condition` use the table's own name.
    pub(super) fn in_batch(&self, set: &str, condition: &str) -> Vec<String> {
        let Self { table_sql: table, journal, written, .. } = self;
        let rows = format!("{BATCH} AND ({condition}){}", self.unless_noted(""));
        if let Some(statements) = self.predicted(set, condition) {
            return statements;
        }
        if journal.engine != Engine::Postgres {
            let is_pending = journal.has(table, &format!("{STATE} = {PENDING}"));
            let write = format!("UPDATE {table} SET {set} WHERE {BATCH} AND {is_pending}");
            return vec![self.note(table, table, &rows), write, self.seal()];
        }

        // One statement writes each row of the journal only once.
        let keys = || (1..).map(|number| format!("lockstep_key_{number}")).zip(&journal.key);
        let olds = || (0..).map(old).zip(&journal.values).filter(|_| journal.images == Images::Both);
        let locked = format!(
            "SELECT {}{} FROM {table} WHERE {rows}{}",
            joined(keys(), ", ", |(name, field)| format!("{} AS {name}", field.sql())),
            joined(olds(), "", |(name, field)| format!(", {} AS {name}", field.stored(&field.sql()))),
            locking(journal.engine, true)
        );
        let write = format!(
            "UPDATE {table} SET {set} FROM ({locked}) AS lockstep_locked WHERE {BATCH} AND {} RETURNING {}, {written}{}{}",
            joined(keys(), " AND ", |(name, field)| format!("{} = {name}", field.sql())),
            journal.key_list(),
            joined(olds(), "", |(name, _)| format!(", {name}")),
            joined(&journal.values, "", |field| format!(", {}", field.stored(&field.sql())))
        );
        let upsert = journal.upsert("SELECT * FROM lockstep_written", &self.rewriting());
        vec![format!("WITH lockstep_written AS ({write}) {upsert}")]
    }

    /// The statements of a batch that notes the new values together with the old ones, before it writes them.
    fn predicted(&self, set: &str, condition: &str) -> Option<Vec<String>> {
        let Self { table_sql: table, journal, written, .. } = self;
        let (engine, write) = (journal.engine, format!("UPDATE {table} SET {set}"));
        let assignments = Change::parse(engine, &write, &self.table).filter(|_| self.is_predictable)?.assignments;
        let is_alike = |(one, field): (&Assignment, &Field)| one.column.eq_ignore_ascii_case(&field.column.name);
        (assignments.len() == journal.values.len() && assignments.iter().zip(&journal.values).all(is_alike))
            .then_some(())?;
        let values: Vec<String> = assignments.into_iter().map(|one| one.value).collect::<Option<_>>()?;

        let query = format!(
            "SELECT {}, {written}{}, {} FROM {table} WHERE {BATCH} AND ({condition}){}{}",
            journal.key_of(table),
            journal.values_of(table),
            values.join(", "),
            self.unless_noted(""),
            locking(engine, true)
        );
        let mut note = journal.upsert(&query, &self.rewriting());
        if is_mysql(engine) {
            // For a value that does not fit, the UPDATE's error names the application's column.
            note = note.replacen("INSERT", "INSERT IGNORE", 1);
        }

        let has_old = |(at, field): (usize, &Field)| is_same(engine, &field.of_row(table), &journal.old(at));
        let is_noted = match engine {
            _ if self.skips_noted => journal.has(table, &all(journal.values.iter().enumerate().map(has_old))),
            // No other writer can have made a row match since.
            Engine::Sqlite => Filter::ALL_ROWS.to_owned(),
            _ => journal.has(table, Filter::ALL_ROWS),
        };
        Some(vec![note, format!("{write} WHERE {BATCH} AND ({condition}) AND {is_noted}")])
    }

    /// The assignments for a row of the journal that the statement writes again.
    fn rewriting(&self) -> Vec<(String, String)> {
        let news = (0..self.journal.values.len()).map(|at| (new(at), self.journal.offered(&new(at))));
        self.first_olds().chain(news).collect()
    }

    /// The statements for all rows at once.
    pub(super) fn at_once(&self, change: &Change) -> Vec<String> {
        let (journal, row) = (&self.journal, &change.target.row);
        let found = change.filter.select(&journal.key_of(row), "1 = 1");
        let rows = format!("({}) IN ({found}){}", journal.key_of(ROW), self.unless_noted(&format!("{ROW}.")));
        let pending = format!("SELECT {} FROM {} WHERE {STATE} = {PENDING}", journal.key_list(), journal.sql());
        let write = change.filter.restricted(&format!("({}) IN ({pending})", journal.key_of(row)));
        vec![self.note(&format!("{} AS {ROW}", self.table_sql), ROW, &rows), write, self.seal()]
    }

    fn unless_noted(&self, qualifier: &str) -> String {
        let journal = &self.journal;
        let key = joined(&journal.key, ", ", |field| format!("{qualifier}{}", field.sql()));
        match self.skips_noted {
            true => {
                format!(" AND ({key}) NOT IN (SELECT {} FROM {} WHERE {BATCH})", journal.key_list(), journal.sql())
            }
            false => String::new(),
        }
    }

    /// Locks the rows, and notes their old values.
    fn note(&self, from: &str, row: &str, condition: &str) -> String {
        let journal = &self.journal;
        let olds = if journal.images == Images::Both { journal.values_of(row) } else { String::new() };
        let query = format!(
            "SELECT {}, {PENDING}{olds}{} FROM {from} WHERE {condition}{}",
            journal.key_of(row),
            ", NULL".repeat(journal.values.len()),
            locking(journal.engine, true)
        );
        journal.upsert(&query, &Vec::from_iter(self.first_olds().chain([(STATE.to_owned(), PENDING.to_string())])))
    }

    /// For a row that the statement writes again: a value that it gave the row itself is no old one.
    fn first_olds(&self) -> impl Iterator<Item = (String, String)> {
        let journal = &self.journal;
        (0..journal.values.len()).filter(|_| journal.images == Images::Both).map(|at| {
            let offered = journal.offered(&old(at));
            let is_own = is_same(journal.engine, &journal.new_value(at), &offered);
            (old(at), format!("CASE WHEN {is_own} THEN {} ELSE {offered} END", journal.old(at)))
        })
    }

    /// Notes the new values.
    fn seal(&self) -> String {
        let journal = &self.journal;
        let columns = joined(journal.key.iter().chain(&journal.values), ", ", Field::sql);
        let written = format!("(SELECT {columns} FROM {} WHERE {BATCH}) AS {ROW}", self.table_sql);
        let news =
            journal.values.iter().enumerate().map(|(at, field)| (new(at), field.stored(&field.of_row(ROW))));
        let sets = Vec::from_iter(news.chain([(STATE.to_owned(), self.written.to_string())]));
        let condition = format!("{} AND {STATE} = {PENDING}", journal.is_of(ROW));
        update_from(journal.engine, (&journal.sql(), &journal.row()), &sets, &written, &condition)
    }

    /// Restores each row that still has what the statement wrote into its existing and [referring](DataStatement::referring) columns. A rollback drops the others.
    fn undo(&self, data: &DataStatement<'_>, before: &Catalog, triggers: Triggers) -> Result<Undo, Because> {
        let journal = &self.journal;
        let is_restored = |name: &String| {
            !data.is_new_column(&self.table, name) || data.referring.contains(&name.to_lowercase())
        };
        let existing = || (0..journal.values.len()).filter(|at| is_restored(&journal.values[*at].column.name));
        for at in existing() {
            let column = &journal.values[at].column.name;
            let children = data.tables.iter().chain(&before.schema.tables);
            let mut keys =
                children.flat_map(|(_, child)| super::statement::keys_to(data.engine, child, &self.table));
            if keys.any(|(_, key)| key.follows_updates && key.parent_columns.contains(column)) {
                return Err(format!("a foreign key passes the change of {column} on to other rows"));
            }
        }

        let decisive = || existing().filter(|at| *at < self.assigned);
        let restored = |at: usize| {
            let value = if at < self.assigned { self.old_value(at) } else { self.old_value_if_intact(at) };
            (journal.values[at].sql(), value)
        };
        let sets = Vec::from_iter(existing().map(restored));
        let is_intact = format!("{} AND {}", journal.is_of(ROW), journal.is_intact(ROW, decisive()));
        let restore = update_from(data.engine, (&self.table_sql, ROW), &sets, &journal.batch(), &is_intact);

        let has_old =
            all(decisive().map(|at| is_same(data.engine, &journal.values[at].of_row(ROW), &journal.old(at))));
        let differs =
            format!("SELECT 1 FROM {} AS {ROW} WHERE {} AND NOT ({has_old})", self.table_sql, journal.is_of(ROW));
        let was_unchanged = all(decisive()
            .map(|at| is_same(data.engine, &journal.old(at), &journal.new_value(at)))
            .chain(self.skips_noted.then(|| format!("{STATE} <> {CARRIED_OVER}"))));
        let described =
            RowWrite::Set(joined(existing(), ", ", |at| format!("{} = {}", journal.values[at].sql(), old(at))));
        Ok(Undo {
            described,
            writes: vec![restore],
            cleanup: vec![journal.delete(&format!("(({was_unchanged}) OR NOT EXISTS ({differs}))"))],
            triggers,
        })
    }
}

/// See [`Update::is_predictable`]. The values are computed twice, so they must be cheap, and the same both times. PostgreSQL returns
/// them from the UPDATE.
fn is_predictable(data: &DataStatement<'_>, change: &Change, journal: &Journal) -> bool {
    let reads_own_row = !change.has_other_sources()
        && !data.tokens.iter().any(|token| token.is_word("select"))
        && data.named.len() == 1
        && data.objects.is_empty();
    let is_stable =
        stable(data, change).len() == change.assignments.len() && !volatile::is_in(data, &change.filter.condition);
    // There, an assignment sees the results of those before it, and NULL may become a time or a number.
    let is_stored_as_given = !is_mysql(data.engine)
        || ((journal.values.len() == 1 || !builds_on_old_values(data.engine, change))
            && journal.values.iter().all(|Field { column, .. }| {
                !column.data_type.starts_with("timestamp") && !Attributes::of(column).auto_increment
            }));
    data.engine != Engine::Postgres
        && journal.images == Images::Both
        && !change.ignores_errors
        && reads_own_row
        && is_stable
        && is_stored_as_given
}

/// A number above [`PENDING`] for a statement. Comments and spacing do not change it.
fn state_of(tokens: &[Token]) -> u16 {
    let hash = Sha256::digest(joined(tokens, " ", |token| token.text.clone()));
    2 + u16::from_be_bytes([hash[0], hash[1]]) % 30_000
}

/// True when a new value may depend on the old value of an assigned column.
pub(super) fn builds_on_old_values(engine: Engine, change: &Change) -> bool {
    let mut values = change.assignments.iter().map(|assignment| assignment.value.as_deref());
    values.any(|value| {
        value.is_none_or(|value| change.assignments.iter().any(|one| reads(engine, change, value, &one.column)))
    })
}

/// True when an expression may read this column of the written row, and not its namesake in another table.
pub(super) fn reads(engine: Engine, change: &Change, expression: &str, column: &str) -> bool {
    let (tokens, row) = (tokens(engine, expression), lockstep_sql::unquoted(&change.target.row));
    let is_own = |before: &[Token]| match before {
        [.., table, dot] if dot.is_symbol(".") => table.value.eq_ignore_ascii_case(&row),
        _ => true,
    };
    (0..tokens.len()).any(|at| tokens[at].names(column) && is_own(&tokens[..at]))
}

/// The positions of the assigned columns whose values are the same whenever they are computed.
pub(super) fn stable(data: &DataStatement<'_>, change: &Change) -> Vec<usize> {
    let is_stable =
        |at: &usize| change.assignments[*at].value.as_ref().is_some_and(|value| !volatile::is_in(data, value));
    (0..change.assignments.len()).filter(is_stable).collect()
}

/// The positions of the new columns whose values follow from what a rollback leaves. Nothing brings back others, such as random ones.
fn recomputed(data: &DataStatement<'_>, table: &str, change: &Change) -> Vec<usize> {
    let is_assigned = |name: &str| change.assignments.iter().any(|one| one.column.eq_ignore_ascii_case(name));
    let reads_new_column = |other: &String| {
        let mut names = data.tables[other].columns.iter().map(|column| &column.name);
        names.any(|name| {
            data.is_new_column(other, name) && data.names(name) && !(other == table && is_assigned(name))
        })
    };
    if data.reads_random_rows
        || data.named.iter().any(reads_new_column)
        || builds_on_old_values(data.engine, change)
    {
        return Vec::new();
    }
    stable(data, change)
        .into_iter()
        .filter(|at| data.is_new_column(table, &change.assignments[*at].column))
        .collect()
}
