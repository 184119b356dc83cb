//! What the lanes of one node have in common.

use super::early_preflight::EarlyPreflight;
use crate::duty::Lane;
use crate::ledger_view::LedgerView;
use crate::monitor::{Doing, Stops, Traffic};
use crate::surroundings::{Definitions, ProgressSink};
use lockstep_core::canary::Observation;
use lockstep_core::progress::Progress;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::sync::{RwLock, Semaphore, watch};

/// A hundred changes must not open a hundred connections. Preflights have permits of their own: some read whole tables.
const INTROSPECTIONS_MAX: usize = 4;
const PREFLIGHTS_MAX: usize = 8;

pub(crate) struct Shared {
    /// What is being executed, for the monitor. Boxed for the same reason as `progress`.
    pub(crate) doing: watch::Sender<BTreeMap<Lane, Box<Doing>>>,
    /// Why forward work waits.
    pub(crate) stops: watch::Sender<Stops>,
    pub(crate) traffic: watch::Sender<Traffic>,
    /// The newest readings, and the probes that have failed so far.
    pub(crate) observed: watch::Sender<Observation>,
    /// [`lockstep_database::Database::reconnections`] at the newest reading.
    pub(crate) reconnections: watch::Sender<u64>,
    /// How many lanes need the readings of a tenant's probe.
    pub(crate) probing: watch::Sender<usize>,
    /// A tenant's ledger as any lane last read it. It only tells whether a lane must connect.
    ledger: Mutex<Option<LedgerView>>,
    early_preflight: Mutex<Option<EarlyPreflight>>,
    pub(super) is_claimed: tokio::sync::Mutex<bool>,
    /// Jobs of steps share it. Catching up has it alone: a job that is still being cancelled may be about the same version.
    pub(super) jobs: RwLock<()>,
    pub(super) introspections: Semaphore,
    pub(super) preflights: Semaphore,
    definitions: Arc<Mutex<Definitions>>,
    /// Boxed, because even a small map has room for eleven values.
    progress: Mutex<BTreeMap<Lane, Box<Progress>>>,
}

impl Shared {
    pub(super) fn new(stops: Stops, definitions: Arc<Mutex<Definitions>>) -> Self {
        Self {
            doing: watch::Sender::default(),
            stops: watch::Sender::new(stops),
            traffic: watch::Sender::default(),
            observed: watch::Sender::default(),
            reconnections: watch::Sender::default(),
            probing: watch::Sender::default(),
            ledger: Mutex::default(),
            early_preflight: Mutex::default(),
            is_claimed: false.into(),
            jobs: RwLock::default(),
            introspections: Semaphore::new(INTROSPECTIONS_MAX),
            preflights: Semaphore::new(PREFLIGHTS_MAX),
            definitions,
            progress: Mutex::default(),
        }
    }

    pub(super) fn ledger(&self) -> MutexGuard<'_, Option<LedgerView>> {
        self.ledger.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn early_preflight(&self) -> MutexGuard<'_, Option<EarlyPreflight>> {
        self.early_preflight.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn definitions(&self) -> MutexGuard<'_, Definitions> {
        self.definitions.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Shows the progress of all lanes that have something to show.
    pub(super) fn show(&self, sink: &dyn ProgressSink, lane: Lane, progress: &Progress) {
        let mut all = self.progress.lock().unwrap_or_else(PoisonError::into_inner);
        match progress.activity.is_idle() && progress.last_error.is_none() {
            true => all.remove(&lane),
            false => all.insert(lane, progress.clone().into()),
        };
        let mut shown = Vec::with_capacity(all.len());
        shown.extend(all.values().map(|progress| Progress::clone(progress)));
        sink.progress(shown);
    }
}
