//! The late rows of an `INSERT ... SELECT`: it is repeated for the source rows that it has never seen.

use super::super::Writer;
use super::super::clauses::{Filter, Source, row_by_row_query};
use super::super::statement::{DataStatement, keys_to};
use super::super::table::{BATCH, Field, Images, Journal, all};
use super::{Repetition, SURE, UNKNOWN, UNREPEATABLE, Upgrade, Witness, WriterNotes, answers};
use crate::rules::copied_rows::digest;
use lockstep_sql::{Write, quote};
use std::collections::BTreeSet;

/// An INSERT that can be repeated.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Inserted {
    pub(super) repetition: Repetition,
    /// The tables in which it notes what it has copied.
    pub(super) notes: Vec<Journal>,
    /// The statements that replace its own.
    pub(super) first_run: Vec<String>,
}

/// The tables whose rows it joins, each as the catalog names it.
type Joined<'f> = Vec<(&'f String, &'f Source)>;

impl Inserted {
    /// For one of which each row comes from one row of each of its tables. `None` if none of them is in use, or later statements write what it reads or inserts.
    pub(super) fn of(upgrade: &Upgrade<'_, '_>) -> Option<Self> {
        let (data, engine) = (upgrade.data(), upgrade.data().engine);
        let (destination, _) = data.write()?;
        let filter = row_by_row_query(engine, &data.statement.sql)?;
        let sources = joined_tables(upgrade, &filter)?;
        let is_in_use = |(table, _): &(&String, _)| !data.new_tables.contains(*table);
        if sources.iter().any(|(table, _)| *table == destination)
            || !sources.iter().any(is_in_use)
            || is_changed_later(upgrade, destination)
        {
            return None;
        }

        let (mut key, mut key_values, mut read) = (Vec::new(), Vec::new(), Vec::new());
        for (table, source) in &sources {
            let known = &data.tables[*table];
            for field in data.key(table, known).ok()? {
                upgrade.stays(table, &field.column).then_some(())?;
                key_values.push(field.of_row(&source.row));
                key.push(field.named(format!("lockstep_key_{}", key.len() + 1)));
            }
            let is_read = |name: &String| data.names(name) || data.reads_whole_rows();
            for column in known.columns.iter().filter(|column| is_read(&column.name)) {
                upgrade.stays(table, column).then_some(())?;
                read.push(format!("{}.{}", source.row, quote(engine, &column.name)));
            }
        }
        let journal = |purpose: &str, values: Vec<Field>| {
            Journal::new(engine, &[destination, &upgrade.origin(), purpose], key.clone(), values, Images::New)
        };
        // The keys of the source rows that it has copied, each with a digest of the values that it has read.
        let (seen, list) = (journal("seen", vec![Field::digest(engine, "digest")]), journal("late", Vec::new()));
        let (keys, digest) = (key_values.join(", "), digest(engine, read.into_iter()));
        let is_of = |journal: &Journal| {
            all(journal
                .key
                .iter()
                .zip(&key_values)
                .map(|(field, value)| format!("{} = {value}", field.of_row(&journal.row()))))
        };

        let insert = |condition: &str| {
            let journaled = &upgrade.journaled[upgrade.position];
            match (&journaled.writer, filter.restricted(condition)) {
                (Some(Writer::Insert(insert)), sql) if journaled.restores() => insert.around(&sql),
                (_, sql) => vec![sql],
            }
        };
        let note = |more: &str| seen.upsert(&filter.select(&format!("{keys}, 0, {digest}"), more), &[]);
        // Unlike a join, this leaves the order of the rows as it is, and with it their generated keys.
        let is_seen = format!("(SELECT count(*) FROM {} WHERE {}) > 0", seen.sql(), is_of(&seen));
        let witness = Witness::of(upgrade, destination);
        let first_run =
            [vec![witness.insertion(), seen.clear(), note(Filter::ALL_ROWS)], insert(&is_seen)].concat();

        let is_dropped = |(table, _): &(&String, _)| !upgrade.catalogs[1].schema.tables.contains_key(*table);
        let state = if sources.iter().all(is_dropped) { SURE } else { UNKNOWN };
        let is_unseen = format!("NOT EXISTS (SELECT 1 FROM {} WHERE {})", seen.sql(), is_of(&seen));
        let present = |more: &str| {
            format!("EXISTS ({})", filter.select_from("1", filter.from(), &format!("{} AND {more}", is_of(&seen))))
        };
        let mut is_outdated = format!("NOT {}", present(&format!("{digest} = {}", seen.new_value(0))));
        // A foreign key has seen to the copy of a deleted row.
        let last = upgrade.catalogs[1].schema.tables.get(destination)?;
        if sources.iter().all(|(table, _)| keys_to(engine, last, table).next().is_some()) {
            is_outdated = format!("{is_outdated} AND {}", present(Filter::ALL_ROWS));
        }
        let outdated =
            format!("SELECT {}, {UNREPEATABLE} FROM {} WHERE {is_outdated}", seen.key_list(), seen.sql());
        let unseen = filter.select(&format!("{keys}, {state}"), &is_unseen);
        let search = vec![list.upsert(&unseen, &[]), list.upsert(&outdated, &[]), witness.marking(&list)];

        let migrate = answers(&list).map(|[is_due, is_done]| {
            let is_listed =
                format!("({keys}) IN (SELECT {} FROM {} WHERE {BATCH} AND {is_due})", list.key_list(), list.sql());
            [vec![note(&is_listed)], insert(&is_listed), vec![list.delete(&is_done)]].concat()
        });
        let covered =
            BTreeSet::from_iter(data.named.iter().filter(|table| is_only_joined(data, &sources, table)).cloned());
        let is_complete = data.named.iter().all(|table| covered.contains(table) || table == destination);
        let writers = WriterNotes::of(upgrade, sources[0].0, &list, &[]);
        Some(Self {
            repetition: Repetition {
                list,
                search,
                migrate,
                covered,
                is_complete,
                witness: Some(witness),
                writers,
            },
            notes: vec![seen],
            first_run,
        })
    }
}

/// True when a later statement changes what it reads, or the rows that it inserts.
pub(super) fn is_changed_later(upgrade: &Upgrade<'_, '_>, destination: &str) -> bool {
    upgrade.later().any(|(later, _)| match later.write() {
        Some((table, write)) if table == destination => !matches!(write, Write::Insert { .. }),
        _ => later.affects(upgrade.data()),
    })
}

/// `None` if a query in the FROM or WITH clause may read a table.
fn joined_tables<'f>(upgrade: &'f Upgrade<'_, '_>, filter: &'f Filter) -> Option<Joined<'f>> {
    let data = upgrade.data();
    let inner = filter.sources.iter().filter(|source| !source.is_optional);
    let table_of = |source: &Source| data.named.iter().find(|table| source.is(data.engine, table));
    let joined = Vec::from_iter(inner.clone().filter_map(|source| Some((table_of(source)?, source))));
    let has_query =
        inner.clone().any(|source| source.is_query || (source.table.is_some() && table_of(source).is_none()));
    let is_known =
        filter.has_with() || inner.clone().all(|source| source.table.is_none() || table_of(source).is_some());
    let only_joins = data.named.iter().all(|table| data.may_insert(table) || is_only_joined(data, &joined, table));
    (is_known && (!has_query || only_joins)).then_some(joined)
}

/// True when no subquery reads other rows of a table than the joined ones.
fn is_only_joined(data: &DataStatement<'_>, joined: &Joined<'_>, table: &String) -> bool {
    data.mentions_of(table) == joined.iter().filter(|(own, _)| *own == table).count()
}
