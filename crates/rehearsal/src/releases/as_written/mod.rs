//! Runs a file statement by statement on a copy with generated rows, and looks at the old release's tables after each one.
//!
//! A comparison of the end cannot see that a table was dropped and created again, or what was locked on the way.

mod others;
mod partitioned;
mod postgres;
pub(crate) mod untried;

use super::answer::{self, Answer};
use super::route::Move;
use super::twin::{self, Record};
use super::{Upgrade, within};
use crate::Impossible;
use crate::copy::Copy;
use crate::stage::Stage;
use lockstep_core::Engine;
use lockstep_core::as_written::{Locked, Loss, Trial};
use lockstep_core::step::Action;
use lockstep_database::Error;
use lockstep_database::plain::Connection;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::Instant;

/// Adds the losses and the locks of a file to its trial. `steps` are the positions of the steps that run it.
pub(crate) async fn inspect(
    stage: &Stage,
    upgrade: &Upgrade<'_>,
    steps: &[usize],
    deadline: Instant,
    trial: &mut Trial,
) -> Result<(), Impossible> {
    let inspected = within(deadline, async {
        let record = twin::record(stage, upgrade).await?.unwrap_or_default();
        let failed = |table| format!("table {table}: the files fail on its generated rows ({})", record.failure);
        let excluded = record.excluded.iter().map(failed);
        trial.comparison.not_tried.extend(excluded);
        let mut outcome = run(stage, upgrade, &record, (steps, true), trial).await?;
        if outcome.is_err() && upgrade.engine == Engine::Postgres {
            outcome = run(stage, upgrade, &record, (steps, false), trial).await?;
        }
        Ok(outcome)
    });
    let reason = inspected.await?.flatten().err();
    trial.comparison.not_tried.extend(reason.map(|reason| format!("the file statement by statement: {reason}")));
    Ok(())
}

/// The inner error says why a step or statement fails. `is_joined`: PostgreSQL runs the file in one transaction.
async fn run(
    stage: &Stage,
    upgrade: &Upgrade<'_>,
    record: &Record,
    (of_file, is_joined): (&[usize], bool),
    trial: &mut Trial,
) -> Result<Result<(), String>, Impossible> {
    let mut copy = record.copy(stage).await?;
    trial.locked_ms = 0;
    for (position, step) in upgrade.change.steps.iter().enumerate().take(of_file.last().map_or(0, |last| last + 1))
    {
        let outcome = match &step.forward {
            Action::Statements { statements, transactional } if of_file.contains(&position) => {
                copy.reconnect().await?;
                let mut watch = Watch::new(&copy, upgrade, trial).await?;
                match upgrade.engine {
                    Engine::Postgres => {
                        postgres::run(&mut watch, step, statements, is_joined && *transactional).await?
                    }
                    _ => others::run(&mut watch, statements).await?,
                }
            }
            _ => Move { step, is_revert: false, position }.execute(&mut copy).await?,
        };
        if outcome.is_err() {
            return Ok(outcome);
        }
    }
    Ok(Ok(()))
}

/// The old release's tables, while one step runs.
struct Watch<'a> {
    engine: Engine,
    connection: &'a Connection,
    /// Those that the upgrade touches, each with the columns that it still has.
    tables: BTreeMap<String, Vec<String>>,
    /// Those of them that have rows.
    filled: BTreeSet<String>,
    untouched: BTreeSet<String>,
    /// Those that the open transaction has renamed, each with its id.
    set_aside: BTreeMap<String, i64>,
    trial: &'a mut Trial,
}

impl<'a> Watch<'a> {
    async fn new(copy: &'a Copy, upgrade: &Upgrade<'_>, trial: &'a mut Trial) -> Result<Self, Error> {
        let (old, present) = (upgrade.old(), copy.database().schema().await?);
        let (tables, filled, set_aside) = Default::default();
        let untouched = old.schema().tables.iter().filter(|(_, table)| !table.is_partition());
        let untouched = untouched.map(|(name, _)| name.clone()).collect();
        let mut watch = Self {
            engine: upgrade.engine,
            connection: copy.connection(),
            tables,
            filled,
            untouched,
            set_aside,
            trial,
        };
        for name in old.touched_tables() {
            watch.untouched.remove(name);
            let Some(now) = present.tables.get(name) else { continue };
            let columns = old.schema().tables[name].columns.iter().map(|column| column.name.clone());
            let columns =
                Vec::from_iter(columns.filter(|name| now.columns.iter().any(|column| column.name == *name)));
            if watch.has_rows(name, &columns).await? == Some(true) {
                watch.filled.insert(name.clone());
            }
            watch.tables.insert(name.clone(), columns);
        }
        Ok(watch)
    }

    /// `None` if the table or one of the columns is missing.
    async fn has_rows(&self, table: &str, columns: &[String]) -> Result<Option<bool>, Error> {
        let query = format!("{} LIMIT 1", answer::select(self.engine, table, columns));
        Ok(match answer::read(self.connection, &query).await? {
            Answer::Rows(rows) => Some(!rows.is_empty()),
            Answer::Rejected(_) | Answer::NotSent => None,
        })
    }

    /// Reads each table as the old release would.
    async fn read_tables(&mut self) -> Result<(), Error> {
        let mut tables = self.tables.clone();
        tables.retain(|table, _| !self.set_aside.contains_key(table));
        for (table, columns) in tables {
            match self.has_rows(&table, &columns).await? {
                Some(false) if self.filled.contains(&table) => self.lose(Loss::Rows(table)),
                Some(_) => {}
                None => {
                    let mut missing = Vec::new();
                    for column in &columns {
                        if self.has_rows(&table, std::slice::from_ref(column)).await?.is_none() {
                            missing.push(Loss::Column(table.clone(), column.clone()));
                        }
                    }
                    let losses = if missing.len() == columns.len() { vec![Loss::Table(table)] } else { missing };
                    losses.into_iter().for_each(|loss| self.lose(loss));
                }
            }
        }
        Ok(())
    }

    /// Notes a loss, and no longer looks for it.
    fn lose(&mut self, loss: Loss) {
        match &loss {
            Loss::Table(table) => drop(self.tables.remove(table)),
            Loss::Column(table, lost) => {
                self.tables.get_mut(table).into_iter().for_each(|columns| columns.retain(|column| column != lost));
                self.tables.retain(|_, columns| !columns.is_empty());
            }
            Loss::Rows(table) => drop(self.filled.remove(table)),
        }
        self.trial.losses.insert(loss);
    }

    fn lock(&mut self, table: &str, how: Locked) {
        let known = self.trial.locked.entry(table.to_owned()).or_insert(how);
        *known = how.max(*known);
    }

    /// A statement has taken this time while requests would have waited.
    fn hold(&mut self, time: Duration) {
        self.trial.locked_ms += u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
    }
}
