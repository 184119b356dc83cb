//! Soft state: what an agent tells the others about itself without agreement. Lost with the process, and that is all right.

use lockstep_consensus::Consensus;
use lockstep_core::NodeId;
use lockstep_database::Health;
use lockstep_executor::Progress;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

/// What one agent tells. Every field may be missing: the sender may run another release.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Told {
    pub(crate) program_version: String,
    pub(crate) work: Vec<Progress>,
    /// Why its database does not answer; `None` when it does.
    pub(crate) database_problem: Option<String>,
    pub(crate) replication_lag_ms: Option<u64>,
    /// Why there is no lag, where it should follow another database.
    pub(crate) replication_problem: Option<String>,
    pub(crate) clock_warning: Option<String>,
    /// Whether its clients on other machines may do without encryption.
    pub(crate) accepts_plaintext: bool,
}

/// What was told, and how long ago it arrived here.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Heard {
    pub(crate) age: Duration,
    pub(crate) told: Told,
}

/// The newest that each member told.
pub(crate) fn heard(consensus: &Consensus) -> BTreeMap<NodeId, Heard> {
    let known = consensus.soft_state().into_iter();
    known
        .map(|(node, (at, value))| {
            // What another release tells and this one cannot read counts as a sign of life all the same.
            let told = serde_json::from_value(value).unwrap_or_default();
            (node, Heard { age: at.elapsed(), told })
        })
        .collect()
}

/// Gathers what this agent tells.
pub(crate) struct Teller {
    consensus: Consensus,
    told: Mutex<Told>,
}

impl Teller {
    pub(crate) fn new(consensus: Consensus) -> Self {
        let told = Told { program_version: crate::PROGRAM_VERSION.to_owned(), ..Told::default() };
        Self { consensus, told: Mutex::new(told) }
    }

    /// Tells something new.
    pub(crate) fn tell(&self, change: impl FnOnce(&mut Told)) {
        let mut told = self.told.lock().unwrap_or_else(PoisonError::into_inner);
        change(&mut told);
        told.clock_warning = self.consensus.clock_warning();
        let value = serde_json::to_value(&*told);
        drop(told);
        self.consensus.publish_soft(value.expect("texts and numbers always serialise"));
    }
}

impl lockstep_executor::ProgressSink for Teller {
    fn progress(&self, progress: Vec<Progress>) {
        self.tell(|told| told.work = progress);
    }

    fn health(&self, health: &Health) {
        self.tell(|told| {
            let problem = || health.problem.clone().unwrap_or_else(|| "it does not answer".to_owned());
            told.database_problem = (!health.reachable).then(problem);
            told.replication_lag_ms = health.replication_lag_ms;
            told.replication_problem.clone_from(&health.replication_problem);
        });
    }
}
