//! The writes that the releases commit between the steps. The old release touches only rows that it has inserted itself.

use super::ReleaseView;
use super::answer::{Answer, rejection};
use super::definition::{constraints, references, relation_sql, unique_keys};
use super::probe::{Intent, equations};
use super::rows::{Generator, Row};
use super::twin::{Record, Recorded};
use super::value::{LASTING_ROWS_MAX, Values, Variant};
use lockstep_core::schema::{Column, ConstraintKind, Table};
use lockstep_database::Error;
use lockstep_database::plain::Connection;
use std::collections::{BTreeMap, BTreeSet};

/// The rows that a release inserts into a table after one step.
struct Batch {
    /// It stays as it is, except for wider values.
    kept: Option<Row>,
    /// After the next step, it gets the values of `deleted`.
    updated: Option<Row>,
    /// After the next step, it is deleted, together with its parents.
    deleted: Option<Row>,
}

/// Writes for both releases, so that their rows have different values.
pub(super) struct Writer<'a> {
    record: &'a Record,
    /// The number of batches so far.
    count: usize,
    /// The last one of each release and table.
    batches: [BTreeMap<&'a str, Batch>; 2],
    /// The tables whose last batch of the new release has no wider values yet.
    narrow: BTreeSet<&'a str>,
    /// What the copy has accepted of the old release, and of the new one.
    pub(super) committed: [Vec<String>; 2],
}

impl<'a> Writer<'a> {
    pub(super) fn new(record: &'a Record) -> Self {
        let (batches, narrow, committed) = Default::default();
        Self { record, count: 0, batches, narrow, committed }
    }

    /// The new release begins: it writes NULL into its new columns in existing rows, and a batch into each table.
    pub(super) async fn meet(&mut self, connection: &Connection, release: ReleaseView<'_>) -> Result<(), Error> {
        for Recorded { script, .. } in self.record.of(release) {
            for write in &script.nulls {
                self.commit(connection, release, write.clone()).await?;
            }
        }
        self.write(connection, release, |_| true).await
    }

    /// Writes to the tables that use one of the `words` of a step.
    pub(super) async fn after(
        &mut self,
        connection: &Connection,
        release: ReleaseView<'_>,
        words: &BTreeSet<String>,
    ) -> Result<(), Error> {
        self.write(connection, release, |recorded| !recorded.script.uses.is_disjoint(words)).await
    }

    /// Gives the new release's latest rows values that the old types may not hold.
    pub(super) async fn widen(&mut self, connection: &Connection, release: ReleaseView<'_>) -> Result<(), Error> {
        for name in std::mem::take(&mut self.narrow) {
            let table = &release.schema().tables[name];
            let Some(row) = self.batches[release.index()][name].kept.clone() else { continue };
            for column in free_columns(release, name, table) {
                let values = Values { release, table_name: name, table, column };
                for value in values.limits().into_iter().filter(|_| values.is_retyped()) {
                    let assigned = BTreeMap::from([(column.name.clone(), value)]);
                    self.commit_any(connection, release, update(release, name, &row, &assigned)).await?;
                }
            }
        }
        Ok(())
    }

    async fn write(
        &mut self,
        connection: &Connection,
        release: ReleaseView<'_>,
        is_picked: impl Fn(&Recorded) -> bool,
    ) -> Result<(), Error> {
        let is_written = |recorded: &&Recorded| !recorded.script.writes.is_empty() && is_picked(recorded);
        let tables = Vec::from_iter(self.record.of(release).iter().filter(is_written));
        if tables.is_empty() || 3 * (self.count + 1) > LASTING_ROWS_MAX {
            return Ok(());
        }
        let (first, is_sparse) = (3 * self.count, self.batches[release.index()].is_empty() || self.count % 2 == 1);
        self.count += 1;

        let mut generator = Generator::new(release, connection, &self.record.excluded);
        for recorded in tables {
            let name = recorded.script.relation.as_str();
            if let Some(earlier) = self.batches[release.index()].remove(name) {
                self.change(connection, release, recorded, earlier).await?;
            }
            let mut row = async |offset, is_sparse| {
                generator.row(name, Variant::Lasting { number: first + offset, is_sparse }).await
            };
            let batch = Batch {
                kept: row(0, is_sparse).await?,
                updated: row(1, false).await?,
                deleted: row(2, false).await?,
            };
            self.committed[release.index()].append(&mut generator.stored);
            self.batches[release.index()].insert(name, batch);
            self.narrow.extend((!release.is_old()).then_some(name));
        }
        Ok(())
    }

    async fn change(
        &mut self,
        connection: &Connection,
        release: ReleaseView<'_>,
        recorded: &Recorded,
        Batch { updated, deleted, .. }: Batch,
    ) -> Result<(), Error> {
        let (engine, name) = (release.engine(), &recorded.script.relation);
        let (table, Some(deleted)) = (&release.schema().tables[name], deleted) else { return Ok(()) };
        let delete =
            |table: &str, condition| format!("DELETE FROM {} WHERE {condition}", relation_sql(engine, table));

        for key in references(engine, release.schema(), table) {
            let intent = Intent::DeleteParent(key.columns.to_vec());
            let mut probes = recorded.script.writes.iter().zip(&recorded.answers[0].writes);
            let cascades =
                probes.any(|(probe, answer)| probe.intent == intent && matches!(answer, Answer::Rows(_)));
            let value = |(own, of): (&String, &String)| Some((of.clone(), deleted.values.get(own)?.clone()));
            let parent: Option<BTreeMap<_, _>> = key.columns.iter().zip(&key.parent_columns).map(value).collect();
            let write =
                parent.filter(|_| cascades).map(|row| delete(key.parent, equations(engine, &row, " AND ")));
            self.commit_any(connection, release, write).await?;
        }
        self.commit_any(connection, release, condition(release, name, &deleted).map(|row| delete(name, row)))
            .await?;

        let value = |column: &Column| Some((column.name.clone(), deleted.values.get(&column.name)?.clone()));
        let assigned = BTreeMap::from_iter(free_columns(release, name, table).into_iter().filter_map(value));
        self.commit_any(connection, release, updated.and_then(|row| update(release, name, &row, &assigned))).await
    }

    async fn commit_any(
        &mut self,
        connection: &Connection,
        release: ReleaseView<'_>,
        write: Option<String>,
    ) -> Result<(), Error> {
        match write {
            Some(write) => self.commit(connection, release, write).await,
            None => Ok(()),
        }
    }

    async fn commit(
        &mut self,
        connection: &Connection,
        release: ReleaseView<'_>,
        write: String,
    ) -> Result<(), Error> {
        if rejection(connection.batch(&write).await)?.is_ok() {
            self.committed[release.index()].push(write);
        }
        Ok(())
    }
}

/// The columns that belong to no unique or foreign key of either release.
fn free_columns<'t>(release: ReleaseView<'_>, name: &str, table: &'t Table) -> Vec<&'t Column> {
    let tables = || [table].into_iter().chain(release.counterpart(name));
    let unique = tables().flat_map(|table| unique_keys(release.engine(), table)).flatten();
    let foreign = tables().flat_map(|table| constraints(table, ConstraintKind::ForeignKey));
    let bound = BTreeSet::from_iter(unique.chain(foreign.flat_map(|key| key.columns.clone())));
    table.columns.iter().filter(|column| column.generated.is_none() && !bound.contains(&column.name)).collect()
}

/// Finds a row by a key. `None`: the row has given no key its values.
fn condition(release: ReleaseView<'_>, table: &str, row: &Row) -> Option<String> {
    let value = |column: String| row.values.get(&column).map(|value| (column, value.clone()));
    let keys = unique_keys(release.engine(), &release.schema().tables[table]);
    let key: BTreeMap<_, _> = keys.into_iter().find_map(|key| key.into_iter().map(value).collect())?;
    Some(equations(release.engine(), &key, " AND "))
}

fn update(
    release: ReleaseView<'_>,
    table: &str,
    row: &Row,
    assigned: &BTreeMap<String, String>,
) -> Option<String> {
    let (engine, condition) = (release.engine(), condition(release, table, row).filter(|_| !assigned.is_empty())?);
    Some(format!(
        "UPDATE {} SET {} WHERE {condition}",
        relation_sql(engine, table),
        equations(engine, assigned, ", ")
    ))
}
