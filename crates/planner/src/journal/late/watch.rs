//! For a statement that cannot be repeated: a digest of each row of its tables shows whether clients have written since.

use super::super::statement::DataStatement;
use super::super::table::{BATCH, Field, Images, Journal, ROW};
use super::super::{Writer, scripted};
use super::Upgrade;
use crate::bookkeeping::is_of_framework;
use crate::draft::Draft;
use crate::name::joined;
use crate::rules::copied_rows::digest;
use lockstep_core::step::{Backfill, Phase};
use lockstep_sql::{Write, quote};

/// When the rows are noted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Start {
    /// Before the statement. What the upgrade itself writes afterwards must be left out.
    Statement,
    /// After the last step that the new release needs.
    EndOfPrepare,
}

/// One table in use that the statement reads.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Watch {
    pub(super) start: Start,
    pub(super) journal: Journal,
    pub(super) table: String,
    table_sql: String,
    rows: Option<u64>,
    /// Of the watched columns of [`ROW`].
    digest: String,
    /// The journals of the rows that the upgrade itself inserts meanwhile.
    inserted: Vec<Journal>,
    notices_deletes: bool,
}

impl Watch {
    /// None if a later statement drops what it has read: that drop has a guard of its own.
    pub(super) fn all(upgrade: &Upgrade<'_, '_>) -> Vec<Self> {
        let data = upgrade.data();
        if upgrade.drafted.iter().flat_map(|(_, drafts)| &drafts.guarded_copies).any(|(copy, _)| *copy == data.at)
        {
            return Vec::new();
        }
        let is_read = |table: &&String| {
            let mut writes = data.writes.iter().flatten().filter(|(written, _)| written == *table).peekable();
            writes.peek().is_none() || writes.any(|(_, write)| !matches!(write, Write::Insert { .. }))
        };
        let mut watches = Vec::new();
        let is_in_use = |table: &&String| !data.new_tables.contains(*table) && !is_of_framework(table);
        for table in data.named.iter().filter(is_read).filter(is_in_use) {
            let from_statement = Self::of(upgrade, table, Start::Statement);
            let is_written = Self::writers(upgrade).any(|(writer, _)| writer.may_change(table));
            let from_end = is_written.then(|| Self::of(upgrade, table, Start::EndOfPrepare)).flatten();
            watches.extend(from_statement.into_iter().chain(from_end));
        }
        watches
    }

    /// The statement and the later ones.
    fn writers<'a, 'b>(
        upgrade: &Upgrade<'a, 'b>,
    ) -> impl Iterator<Item = (&'a DataStatement<'b>, &'a super::Journaled)> {
        [(upgrade.data(), &upgrade.journaled[upgrade.position])].into_iter().chain(upgrade.later())
    }

    fn of(upgrade: &Upgrade<'_, '_>, table: &String, start: Start) -> Option<Self> {
        let (data, engine) = (upgrade.data(), upgrade.data().engine);
        let known = &data.tables[table];
        let key =
            data.key(table, known).ok().filter(|key| key.iter().all(|part| upgrade.stays(table, &part.column)))?;
        let writers = Vec::from_iter(Self::writers(upgrade).filter(|_| start == Start::Statement));
        let is_assigned = |name: &String| writers.iter().any(|(writer, _)| writer.may_assign(table, name));
        if key.iter().any(|part| is_assigned(&part.column.name)) {
            return None;
        }

        let mut inserted = Vec::new();
        for (_, journaled) in writers.iter().filter(|(writer, _)| writer.may_insert(table)) {
            let Some(Writer::Insert(insert)) = journaled.writer.as_ref().filter(|_| journaled.restores()) else {
                return None;
            };
            inserted.push(insert.journal.clone());
        }
        // Only the new release writes a new column.
        let is_read =
            |name: &String| (data.names(name) || data.reads_whole_rows()) && !data.is_new_column(table, name);
        let columns = known.columns.iter().filter(|column| {
            is_read(&column.name)
                && !is_assigned(&column.name)
                && column.generated.is_none()
                && upgrade.stays(table, column)
        });
        let values = vec![Field::digest(engine, "digest")];
        Some(Self {
            start,
            journal: Journal::new(
                engine,
                &[table, &upgrade.origin(), &format!("{start:?}")],
                key,
                values,
                Images::New,
            ),
            table: table.clone(),
            table_sql: data.table_sql(table),
            rows: data.rows.get(table).copied(),
            digest: digest(engine, columns.map(|column| format!("{ROW}.{}", quote(engine, &column.name)))),
            inserted,
            notices_deletes: !writers.iter().any(|(writer, _)| writer.may_change(table)),
        })
    }

    /// The step that notes the rows.
    pub(super) fn step(&self) -> Draft {
        let Self { table, table_sql, journal, digest, .. } = self;
        let query = format!("SELECT {}, 0, {digest} FROM {table_sql} AS {ROW} WHERE {BATCH}", journal.key_of(ROW));
        let batches = Backfill { table: table_sql.clone(), ..journal.batches(journal.described()) };
        let forward = scripted(batches, &[journal.upsert(&query, &journal.replacing())], false);
        Draft::traceless(format!("checksum the rows of {table} to detect later changes"), Phase::Backfill, forward)
            .goes_through(self.rows)
            .why("A checksum of each row later reveals which rows clients have written since.")
    }

    /// A query for the keys of the rows that were inserted, changed or deleted since.
    pub(super) fn written_rows(&self) -> String {
        let Self { table_sql, journal, digest, inserted, .. } = self;
        let is_own = joined(inserted, "", |journal| format!(" AND NOT {}", journal.has(ROW, "1 = 1")));
        let is_noted = journal.has(ROW, &format!("{} = {digest}", journal.new_value(0)));
        let written =
            format!("SELECT {} FROM {table_sql} AS {ROW} WHERE NOT {is_noted}{is_own}", journal.key_of(ROW));
        let exists = format!("SELECT 1 FROM {table_sql} AS {ROW} WHERE {}", journal.is_of(ROW));
        let deleted =
            format!(" UNION SELECT {} FROM {} WHERE NOT EXISTS ({exists})", journal.key_list(), journal.sql());
        if self.notices_deletes { written + &deleted } else { written }
    }
}
