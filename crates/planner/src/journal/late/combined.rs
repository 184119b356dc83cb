//! The late rows of an `INSERT ... SELECT` that combines rows, as with `DISTINCT` or `GROUP BY`. Its query runs again, and a key of the
//! new table pairs each result with the row that the statement wrote.

use super::super::clauses::{Filter, InsertQuery};
use super::super::statement::DataStatement;
use super::super::table::{Field, Images, Journal, ROW, STATE, all, update_from};
use super::super::volatile;
use super::inserted::{Inserted, is_changed_later};
use super::{Repetition, UNKNOWN, UNREPEATABLE, Upgrade, Witness, answers};
use crate::name::joined;
use crate::rules::placeholder;
use lockstep_core::schema::{Column, Table};
use lockstep_sql::kept::is_same;
use std::collections::BTreeSet;

/// Such an INSERT, and the tables that follow it. All have the key of the written table.
struct Combined {
    insert: InsertQuery,
    table: String,
    /// Those that it gives, in its order.
    columns: Vec<Field>,
    /// The rows that it has written, without the values that differ from run to run.
    seen: Journal,
    /// The results of a later run.
    results: Journal,
    list: Journal,
}

/// `None` unless it is the only writer of a table of the upgrade, reads a table in use, and gives a whole key.
pub(super) fn of(upgrade: &Upgrade<'_, '_>) -> Option<Inserted> {
    let (data, engine) = (upgrade.data(), upgrade.data().engine);
    let (destination, _) = data.write()?;
    let is_written_earlier = upgrade.all[..upgrade.position].iter().any(|earlier| earlier.may_insert(destination));
    if !data.new_tables.contains(destination)
        || data.named.len() == data.new_named()
        || data.mentions_of(destination) > 1
        || is_written_earlier
        || upgrade.later().any(|(later, _)| later.may_insert(destination))
        || is_changed_later(upgrade, destination)
    {
        return None;
    }

    let insert = InsertQuery::parse(engine, &data.statement.sql)?;
    let (known, last) = (&data.tables[destination], upgrade.catalogs[1].schema.tables.get(destination)?);
    let columns: Vec<&Column> = match &insert.columns {
        Some(names) => names.iter().map(|name| data.column(known, name)).collect::<Option<_>>()?,
        None => known.columns.iter().collect(),
    };
    // Without a list of columns, the query may give only the first ones.
    let fits = insert.columns.is_some() || insert.items.len() == columns.len();
    (fits && columns.iter().all(|column| upgrade.stays(destination, column))).then_some(())?;
    let stable = stable_columns(data, &insert, &columns)?;
    let key = key_among(data, (destination, last), &stable)?;
    let is_in_key = |column: &Column| key.iter().any(|part| part.column.name == column.name);
    let journal = |purpose: &str, columns: &[&Column]| {
        let values =
            columns.iter().filter(|column| !is_in_key(column)).map(|column| Field::of(engine, last, column));
        Journal::new(
            engine,
            &[destination, &upgrade.origin(), purpose],
            key.clone(),
            values.collect(),
            Images::New,
        )
    };
    let combined = Combined {
        table: data.table_sql(destination),
        columns: columns.iter().map(|column| Field::of(engine, last, column)).collect(),
        seen: journal("seen", &stable),
        results: journal("results", &columns),
        list: journal("late", &[]),
        insert,
    };
    // Of several results with one key, it has kept any.
    let is_ambiguous = combined.insert.skips_conflicts && !combined.seen.values.is_empty();
    (combined.results.fits() && !is_ambiguous).then_some(())?;

    let witness = Witness::of(upgrade, destination);
    let first_run = [vec![witness.insertion(), data.statement.sql.clone()], combined.note()].concat();
    let marks = [witness.marking(&combined.list)].into_iter().chain(placeholders(upgrade, &combined.list));
    let search = combined.search().into_iter().chain(marks).collect();
    // No row is surely the old release's.
    let [[is_due, is_done], _] = answers(&combined.list);
    let done = vec![combined.list.delete(&is_done)];
    let migrate = [[combined.writes(&is_due), done.clone()].concat(), done];
    let covered = BTreeSet::from_iter(data.named.iter().filter(|table| *table != destination).cloned());
    let Combined { seen, results, list, .. } = combined;
    let repetition =
        Repetition { list, search, migrate, covered, is_complete: true, witness: Some(witness), writers: None };
    Some(Inserted { repetition, notes: vec![seen, results], first_run })
}

impl Combined {
    /// Notes the rows that the statement has written.
    fn note(&self) -> Vec<String> {
        let Self { table, seen, .. } = self;
        let (key, values) = (seen.key_of(table), seen.values_of(table));
        vec![
            seen.clear(),
            seen.upsert(&format!("SELECT {key}, 0{values} FROM {table} WHERE {}", Filter::ALL_ROWS), &[]),
        ]
    }

    /// Runs the query, unless its results are there. In a table, they have the types and collations of their columns.
    fn compute(&self) -> String {
        let results = &self.results;
        let key = joined(&results.key, ", ", |part| part.assigned(&part.sql()));
        let values =
            joined(&results.values, "", |field| format!(", {}", field.stored(&field.assigned(&field.sql()))));
        let has_key = all(results.key.iter().map(|part| format!("{} IS NOT NULL", part.of_row("lockstep_query"))));
        let query = format!(
            "WITH lockstep_query ({}) AS ({}\n) SELECT {key}, 0{values} FROM lockstep_query \
             WHERE {has_key} AND NOT EXISTS (SELECT 1 FROM {} AS lockstep_earlier)",
            joined(&self.columns, ", ", Field::sql),
            self.insert.query,
            results.sql()
        );
        results.upsert(&query, &[])
    }

    /// A result's value of a column, as it is stored.
    fn result(&self, field: &Field) -> Option<String> {
        let at = self.results.values.iter().position(|own| own.column.name == field.column.name)?;
        Some(self.results.new_value(at))
    }

    /// The same as the column takes it, also for a part of the key.
    fn loaded(&self, field: &Field) -> String {
        self.result(field).map_or_else(|| field.of_row(&self.results.row()), |value| field.loaded(&value))
    }

    /// Lists the keys whose results are new, changed or gone, and those that the table has lost.
    fn search(&self) -> Vec<String> {
        let Self { seen, results, list, .. } = self;
        let same = |(at, field)| Some(is_same(seen.engine, &seen.new_value(at), &self.result(field)?));
        let is_unchanged = seen.has(&results.row(), &all(seen.values.iter().enumerate().filter_map(same)));
        let is_there = format!("EXISTS (SELECT 1 FROM {} AS {ROW} WHERE {})", self.table, seen.is_of(ROW));
        let listing = |state: u8, journal: &Journal, unless: &str| {
            list.upsert(
                &format!("SELECT {}, {state} FROM {} WHERE NOT {unless}", list.key_list(), journal.sql()),
                &[],
            )
        };
        vec![
            self.compute(),
            listing(UNKNOWN, results, &is_unchanged),
            listing(UNREPEATABLE, seen, &results.has(&seen.row(), Filter::ALL_ROWS)),
            // A late row may need it, and the new release has renamed or deleted it.
            listing(UNREPEATABLE, seen, &is_there),
            // The answer may take hours. Its first batch computes them again.
            results.clear(),
        ]
    }

    /// Writes the results for those listed keys of a batch that meet a condition.
    fn writes(&self, is_due: &str) -> Vec<String> {
        let Self { table, results, .. } = self;
        let (is_listed, is_paired) = (self.list.has(&results.row(), is_due), results.is_of(ROW));
        let sets = Vec::from_iter(self.seen.values.iter().map(|field| (field.sql(), self.loaded(field))));
        let condition = format!("{is_paired} AND {is_listed}");
        let update = update_from(results.engine, (table, ROW), &sets, &results.batch(), &condition);
        let insert = self.insert.with_query(&format!(
            "SELECT {} FROM {} WHERE {is_listed} AND NOT EXISTS (SELECT 1 FROM {table} AS {ROW} WHERE {is_paired})",
            joined(&self.columns, ", ", |field| self.loaded(field)),
            results.batch()
        ));
        [self.compute()].into_iter().chain((!sets.is_empty()).then_some(update)).chain([insert]).collect()
    }
}

/// The statements that mark the listed keys with a value that the new release leaves in a required column which the upgrade drops.
fn placeholders(upgrade: &Upgrade<'_, '_>, list: &Journal) -> Vec<String> {
    let data = upgrade.data();
    let mut values = BTreeSet::new();
    for table in &data.named {
        let is_dropped =
            |column: &&Column| data.names(&column.name) && upgrade.in_the_end(table, column).is_none();
        values.extend(
            data.tables[table].columns.iter().filter(is_dropped).filter_map(|one| placeholder(data.engine, one)),
        );
    }
    let mark = |value: String| {
        let has_it = joined(&list.key, " OR ", |part| is_same(data.engine, &part.sql(), &value));
        format!("UPDATE {} SET {STATE} = {UNREPEATABLE} WHERE {has_it}", list.sql())
    };
    values.into_iter().map(mark).collect()
}

/// The columns that get the same values from a second run. `None` if that may give other rows altogether.
fn stable_columns<'c>(
    data: &DataStatement<'_>,
    insert: &InsertQuery,
    columns: &[&'c Column],
) -> Option<Vec<&'c Column>> {
    if !volatile::is_in(data, &insert.query) {
        return Some(columns.to_vec());
    }
    let stable = columns.iter().zip(&insert.items).filter(|(_, item)| !volatile::is_in(data, item));
    (insert.items.len() == columns.len() && !volatile::is_in(data, &insert.beside_items))
        .then(|| stable.map(|(column, _)| *column).collect())
}

/// A key of the table that has only these columns.
fn key_among(data: &DataStatement<'_>, (name, table): (&str, &Table), columns: &[&Column]) -> Option<Vec<Field>> {
    let is_among = |name: &String| columns.iter().any(|column| column.name.eq_ignore_ascii_case(name));
    let mut reduced = table.clone();
    reduced.constraints.retain(|_, constraint| constraint.columns.iter().all(is_among));
    data.key(name, &reduced).ok().filter(|key| key.iter().all(|part| is_among(&part.column.name)))
}
