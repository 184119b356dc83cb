//! What a file as written costs, and whether the old release can run beside it. Only a complete trial shows that it can.

use crate::catalog::Catalog;
use crate::catalog::postgres::IndexDefinition;
use crate::draft::{Impact, Lock, Stall};
use crate::name::joined;
use crate::wording::{Hazard, hazard};
use lockstep_core::as_written::{Locked, Trial};
use lockstep_core::schema::{Constraint, ConstraintKind, Schema};

/// A rough rate at which a server rewrites a table with its indexes.
const ROWS_PER_MILLISECOND: u64 = 200;

/// A shorter time on a copy says more about the machine's load than about the file.
const MEASURABLE_MS: u64 = 1_000;

pub(super) struct Verdict {
    /// Why the old release must be gone first. Follows "it".
    pub(super) pause: Option<String>,
    /// What is locked and what is dropped, each part as a further sentence.
    pub(super) cost: String,
    pub(super) impact: Impact,
}

impl Verdict {
    /// `catalog` is the one before the file.
    pub(super) fn of(trial: Option<&Trial>, catalog: &Catalog) -> Self {
        let Some(trial) = trial else {
            let cost = ". Its locks and its effect are not known".to_owned();
            return Self { pause: Some("was not rehearsed".to_owned()), cost, impact: Impact::default() };
        };
        let scanned = Vec::from_iter(trial.locked.iter().filter(|(_, locked)| **locked > Locked::Briefly));
        let rows: u64 = scanned.iter().filter_map(|(table, _)| catalog.rows(table)).sum();
        let locked_ms =
            rows / ROWS_PER_MILLISECOND + Some(trial.locked_ms).filter(|ms| *ms >= MEASURABLE_MS).unwrap_or(0);
        let is_long = locked_ms > trial.lock_ms_max;
        let tables = joined(&Vec::from_iter(trial.locked.keys()), ", ", |table| (*table).clone());
        let locks = match is_long {
            true => format!("locks {tables} for about {}", spoken(locked_ms)),
            false => format!("locks {tables} briefly"),
        };

        let losses = || trial.losses.iter().map(ToString::to_string);
        let difference = trial.comparison.differences.first();
        let pause = (losses().next())
            .or_else(|| is_long.then(|| format!("{locks}, longer than locks.queue_wait_max")))
            .or_else(|| difference.map(|difference| format!("fails a test: {difference}")))
            .or_else(|| {
                Some(format!("could not be fully rehearsed. Not tested: {}", trial.comparison.not_tried.first()?))
            });
        let pause = pause.filter(|_| !trial.is_in_pause);
        let costs = (!tables.is_empty())
            .then_some(locks)
            .into_iter()
            .chain(losses().map(|loss| format!("{loss} at once")));
        let lock = |table: &String| Lock {
            table: table.clone(),
            mode: "the file's own",
            blocks: "writes, or reads too",
            stall: if scanned.is_empty() { Stall::Briefly } else { Stall::Throughout },
        };
        let (locks, scans) = (trial.locked.keys().map(lock).collect(), !scanned.is_empty());
        Self {
            pause,
            cost: costs.map(|cost| format!(". The file {cost}")).collect(),
            impact: Impact { locks, scans, rewrites: false, rows_estimate: scans.then_some(rows) },
        }
    }
}

/// The hazards of the keys that a table has no longer once it is partitioned.
pub(super) fn keys_lost_to_partitions(before: &Schema, after: &Schema) -> Vec<Hazard> {
    let mut hazards = Vec::new();
    for (name, old) in before.tables.iter().filter(|(_, old)| !old.is_partitioned()) {
        let Some(new) = after.tables.get(name).filter(|new| new.is_partitioned()) else { continue };
        let is_key = |one: &Constraint| matches!(one.kind, ConstraintKind::PrimaryKey | ConstraintKind::Unique);
        let stays = |columns: &[String]| new.constraints.values().any(|one| is_key(one) && one.columns == columns);
        let keys =
            old.constraints.iter().filter(|(_, one)| is_key(one) && !stays(&one.columns)).map(|(name, _)| name);
        let indexes = old.indexes.iter().filter(|(_, index)| {
            index.unique && !new.indexes.values().any(|other| IndexDefinition::are_alike(index, other))
        });
        hazards.extend(keys.chain(indexes.map(|(name, _)| name)).map(|name| hazard!(OnConflictFails { name })));
    }
    hazards
}

fn spoken(milliseconds: u64) -> String {
    match milliseconds {
        ..1_000 => format!("{milliseconds} ms"),
        1_000..120_000 => format!("{} s", milliseconds / 1_000),
        _ => format!("{} min", milliseconds / 60_000),
    }
}
