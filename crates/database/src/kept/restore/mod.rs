//! Moves kept values back into the application's tables, in batches.
//!
//! A kept row goes only once its table has it with the same values. Each other row stays, and gets its [`Cause`].

mod held;
mod statements;

use super::definition::{self, Column, Definition, ForeignKey, Write};
use super::spelling::unpublished;
use super::{CAUSE, ROW, Session, UNCERTAIN, attempt, discard, has_rows, last_row, number};
use crate::Error;
use held::{Held, is_same_table};
use lockstep_core::Engine;
use lockstep_core::kept::{Cause, RestoreMode};
use lockstep_sql::kept::{Object, Restore};
use lockstep_sql::name::{is_same, joined};

/// Clients may wait for the rows of one batch.
const BATCH_ROWS: u64 = 500;

const SILENCE_TRIGGERS: &str = "SET LOCAL session_replication_role = replica";

pub(super) async fn run(session: &mut impl Session, all: &[Restore]) -> Result<(), Error> {
    let (mut moves, mut staying) = (Vec::new(), Vec::new());
    for restore in all {
        let kept = session.table(&restore.kept);
        let Some(definition) = Definition::read(session, &kept).await? else { continue };
        if let Some(mode) = restore.mode {
            match Move::prepare(session, (restore, mode), &definition, all).await? {
                Ok(one) => {
                    moves.push(one);
                    continue;
                }
                Err(cause) => label(session, &kept, None, &name(cause)).await?,
            }
        }
        staying.push(Held::of(restore, &definition, kept));
    }

    // A row waits for its parent, which may be in a later table or batch.
    let mut has_moved = !moves.is_empty();
    while has_moved {
        has_moved = false;
        let contested = moves.iter().filter_map(|one| one.contested.clone());
        let held = Vec::from_iter(staying.iter().cloned().chain(contested));
        for one in &mut moves {
            one.held.clone_from(&held);
            has_moved |= one.pass(session).await? | one.release_overwritten(session).await?;
        }
    }
    for one in &moves {
        if attempt(one.finish(session).await)?.is_none() {
            label(session, &one.kept, None, &name(Cause::DefinitionDiffers)).await?;
        }
    }
    Ok(())
}

fn name(cause: Cause) -> String {
    format!("'{}'", cause.name())
}

/// Deletes the rows that are `restored`, and gives each other one its cause.
async fn label(session: &mut impl Session, kept: &str, restored: Option<&str>, cause: &str) -> Result<(), Error> {
    let delete = restored.map(|restored| format!("DELETE FROM {kept} WHERE {restored}"));
    let statements = delete.into_iter().chain([format!("UPDATE {kept} SET {CAUSE} = {cause}")]).collect();
    let statements = unpublished(session.engine(), kept, statements);
    session.write(&statements).await.map(|_| ())
}

/// A column that both tables have.
struct Pair {
    kept: Column,
    target: Column,
}

/// The way of one table of kept data into its target.
struct Move<'a> {
    engine: Engine,
    restore: &'a Restore,
    /// True: a kept value replaces any other.
    replaces: bool,
    /// True: the defaults that are marked as [`UNCERTAIN`] replace nothing.
    doubts_defaults: bool,
    /// As SQL.
    kept: String,
    /// Empty if the target has no primary key, or one that was not kept.
    key: Vec<Pair>,
    /// The kept column, or all columns of a kept table, its key too.
    values: Vec<Pair>,
    /// The kept columns that the target lacks.
    homeless: Vec<String>,
    /// The target's columns that an UPDATE would change by itself.
    touched: Vec<String>,
    foreign_keys: Vec<ForeignKey>,
    silences_triggers: bool,
    /// Its rows whose keys the target has with other values. They have a cause while they do.
    contested: Option<Held>,
    /// Those of all tables.
    held: Vec<Held>,
    /// Any kept rows after this one may belong to deleted rows, whose keys others have got.
    last_certain_row: u64,
}

impl<'a> Move<'a> {
    /// The inner error is the reason why no row can move.
    async fn prepare(
        session: &mut impl Session,
        (restore, mode): (&'a Restore, RestoreMode),
        kept: &Definition,
        all: &[Restore],
    ) -> Result<Result<Self, Cause>, Error> {
        let (engine, object) = (session.engine(), &restore.object);
        let Some(target) = Definition::read(session, &object.table).await? else {
            return Ok(Err(Cause::DefinitionDiffers));
        };
        let pair =
            |name: &str| Some(Pair { kept: kept.column(name)?.clone(), target: target.column(name)?.clone() });
        let key: Option<Vec<Pair>> = target.key().iter().map(|column| pair(&column.name)).collect();
        let names = match &object.column {
            Some(column) => vec![column.as_str()],
            None => Vec::from_iter(
                kept.columns.iter().map(|column| &*column.name).filter(|name| ![ROW, CAUSE].contains(name)),
            ),
        };
        let values = Vec::from_iter(names.iter().filter_map(|name| pair(name)));
        let lacks_value = |column: &Column| column.is_required && kept.column(&column.name).is_none();
        if values.is_empty() || object.column.is_none() && target.columns.iter().any(lacks_value) {
            return Ok(Err(Cause::DefinitionDiffers));
        }
        let key = key.unwrap_or_default();
        if object.column.is_some() && key.is_empty() {
            return Ok(Err(Cause::NoKey));
        }

        let (definition, kept) = (kept, session.table(&restore.kept));
        let last_row = last_row(session, &kept).await?;
        let is_untouched = |column: &&Column| column.is_touched_by_updates && !names.contains(&&*column.name);
        let mut one = Self {
            engine,
            restore,
            replaces: mode == RestoreMode::Overwrite || mode == RestoreMode::Columns && object.column.is_some(),
            doubts_defaults: mode != RestoreMode::Overwrite && definition.column(UNCERTAIN).is_some(),
            kept,
            key,
            values,
            homeless: names.iter().filter(|name| target.column(name).is_none()).map(ToString::to_string).collect(),
            touched: target.columns.iter().filter(is_untouched).map(|column| column.name.clone()).collect(),
            foreign_keys: definition::foreign_keys(session, &object.table).await?,
            silences_triggers: false,
            contested: None,
            held: Vec::new(),
            last_certain_row: last_row,
        };

        let mut triggers = definition::triggers(session, &object.table).await?;
        triggers.retain(|trigger| one.statements(0, 0).iter().any(|(write, _)| *write == trigger.event));
        if !triggers.is_empty() && triggers.iter().all(|trigger| trigger.can_be_silenced) {
            one.silences_triggers = match session.write(&[SILENCE_TRIGGERS.to_owned()]).await {
                Err(Error::NoPermission { .. }) => false,
                result => result.map(|_| true)?,
            };
        }
        if !triggers.is_empty() && !one.silences_triggers && !restore.fires_triggers {
            return Ok(Err(Cause::Triggers));
        }
        // Without rows, only types can fail.
        if one.write(session, 0, 0).await?.is_none() {
            return Ok(Err(Cause::DefinitionDiffers));
        }
        for sql in one.advance_sequences() {
            attempt(session.write(&[sql]).await)?;
        }
        if object.column.is_none() {
            one.mark_contested(session, definition).await?;
        } else if target.reuses_keys && mode != RestoreMode::Overwrite {
            let is_new = |name: &str| {
                let is_named =
                    |other: &Object| other.column.as_ref().is_some_and(|new| is_same(engine, new, name));
                all.iter().any(|other| {
                    is_same_table(engine, &other.object.table, &object.table) && is_named(&other.object)
                })
            };
            let old = target.columns.iter().filter(|column| !is_new(&column.name));
            one.find_last_certain_row(session, &Vec::from_iter(old.filter_map(|column| pair(&column.name))))
                .await?;
        }
        Ok(Ok(one))
    }

    async fn mark_contested(&mut self, session: &mut impl Session, kept: &Definition) -> Result<(), Error> {
        let is_contested = format!("{} AND NOT {}", self.has_row(), self.is_in_target());
        if attempt(has_rows(session, &format!("{} WHERE {is_contested}", self.kept)).await)? == Some(true) {
            let cause = format!("CASE WHEN {is_contested} THEN {} END", name(Cause::OtherValues));
            label(session, &self.kept, None, &cause).await?;
            self.contested =
                Some(Held::of(self.restore, kept, format!("{} WHERE {CAUSE} IS NOT NULL", self.kept)));
        }
        Ok(())
    }

    /// True if contested rows have replaced the target's.
    async fn release_overwritten(&mut self, session: &mut impl Session) -> Result<bool, Error> {
        let Some(Held { rows, .. }) = self.contested.as_ref().filter(|_| self.replaces) else { return Ok(false) };
        let release = format!(
            "UPDATE {} SET {CAUSE} = NULL WHERE {CAUSE} IS NOT NULL AND {}",
            self.kept,
            self.is_in_target()
        );
        let released = session.write(&unpublished(self.engine, &self.kept, vec![release])).await?;
        if !has_rows(session, rows).await? {
            self.contested = None;
        }
        Ok(released > 0)
    }

    /// A key is only given again once all later rows are gone, and kept rows are in the order of their keys. So each row up to the last
    /// unchanged one is still the same. `old` are the columns that the rollback has left.
    async fn find_last_certain_row(&mut self, session: &mut impl Session, old: &[Pair]) -> Result<(), Error> {
        let (row, is_unchanged) = (self.kept_column(ROW), self.has_same(old));
        let query = format!(
            "SELECT max({row}) FROM {} WHERE EXISTS (SELECT 1 FROM {} WHERE {} AND {is_unchanged})",
            self.kept,
            self.target(),
            self.has_same_key()
        );
        self.last_certain_row = session.rows(&query).await?.concat().first().map_or(0, number);
        Ok(())
    }

    /// Goes through all rows once. True if that has given a table new rows.
    async fn pass(&self, session: &mut impl Session) -> Result<bool, Error> {
        // Without a key, equal rows must move together.
        let end = self.last_certain_row;
        let size = if self.key.is_empty() { end.max(1) } else { BATCH_ROWS };
        let batches = (0..end.div_ceil(size)).rev();
        let mut ranges = Vec::from_iter(batches.map(|batch| (batch * size + 1, end.min((batch + 1) * size))));
        let mut has_inserted = false;
        while let Some((first, last)) = ranges.pop() {
            match self.write(session, first, last).await? {
                Some(inserted) => has_inserted |= inserted > 0,
                None if first == last || self.key.is_empty() => {}
                None => {
                    let middle = first.midpoint(last);
                    ranges.extend([(middle + 1, last), (first, middle)]);
                }
            }
        }
        Ok(has_inserted)
    }

    /// Returns the number of inserted rows, or `None` if the server rejects one.
    async fn write(&self, session: &mut impl Session, first: u64, last: u64) -> Result<Option<u64>, Error> {
        let mut inserted = 0;
        for (write, sql) in self.statements(first, last) {
            let statements = Vec::from_iter(
                self.silences_triggers.then(|| SILENCE_TRIGGERS.to_owned()).into_iter().chain([sql]),
            );
            let Some(rows) = attempt(session.write(&statements).await)? else { return Ok(None) };
            inserted += if write == Write::Insert { rows } else { 0 };
        }
        Ok(Some(inserted))
    }

    async fn finish(&self, session: &mut impl Session) -> Result<(), Error> {
        let is_null = |column: &String| format!(" AND {} IS NULL", self.kept_column(column));
        let restored = format!("{}{}", self.is_in_target(), joined(&self.homeless, "", is_null));
        if !has_rows(session, &format!("{} WHERE NOT ({restored})", self.kept)).await? {
            return discard(session, &self.restore.kept).await;
        }
        label(session, &self.kept, Some(&restored), &self.cause()).await
    }
}
