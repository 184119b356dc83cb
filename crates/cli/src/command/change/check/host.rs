//! A throwaway database as the host of the driver: a cluster of one node, without changes, releases or clients.

use crate::exit::Exit;
use crate::failure::Failure;
use lockstep_core::Version;
use lockstep_core::as_written::Trial;
use lockstep_core::command::FORMAT;
use lockstep_core::rehearsal::{Change, Outcome, Problem, Recording, Script};
use lockstep_core::usage::{Finding, Question, Topic};
use lockstep_database::{Database, Patience};
use lockstep_proto::view;
use lockstep_rehearsal::{Impossible, Options};
use lockstep_rollout::driver::{Host, Submission};
use lockstep_rollout::{Cluster, Plan};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

const NODE: &str = "base";

/// The evidence of a risk that depends on the application's statements.
const ONLY_NODES_KNOW: &str =
    "only your databases see your application's statements, and `release prepare` asks them";

pub(super) struct Standalone<'a> {
    pub(super) database: &'a dyn Database,
    /// Of each rehearsal.
    pub(super) duration_max: Duration,
}

impl Standalone<'_> {
    fn options(&self) -> Options<'_> {
        Options { node: NODE, shadow: None, sample_rows: 0, prelude: &[], duration_max: self.duration_max }
    }
}

fn reason<T>(outcome: Result<T, Impossible>) -> Result<T, String> {
    outcome.map_err(|error| error.to_string())
}

impl Host for Standalone<'_> {
    type Error = Failure;

    async fn change(&self, _name: &str) -> Result<Option<view::Change>, Failure> {
        Ok(None)
    }

    async fn changes(&self) -> Result<Vec<view::ChangeSummary>, Failure> {
        Ok(Vec::new())
    }

    async fn cluster(&self) -> Result<Cluster, Failure> {
        Ok(Cluster {
            id: NODE.to_owned(),
            format: FORMAT,
            engine: self.database.engine(),
            warnings: Vec::new(),
            changes: Vec::new(),
            giving_way: BTreeSet::new(),
            has_own_indexes: false,
            node_count: 1,
            has_subscribers: false,
            releases: Vec::new(),
            connections: Vec::new(),
            catalog: None,
        })
    }

    /// Without sizes: a table that is empty here may have any size on the nodes.
    async fn catalog(&self) -> Result<view::Catalog, Failure> {
        let read = tokio::try_join!(self.database.schema_with_facts(), self.database.sizes(None));
        let ((schema, facts), sizes) = read.map_err(anyhow::Error::from)?;
        Ok(view::Catalog {
            node_name: NODE.to_owned(),
            engine: self.database.engine(),
            engine_version: sizes.engine_version,
            version: Version::default(),
            schema,
            sizes: BTreeMap::new(),
            silences_triggers: sizes.silences_triggers,
            acts_for_owner: sizes.acts_for_owner,
            mysql: sizes.mysql,
            ignored: Vec::new(),
            facts,
            rails_selects_all: Vec::new(),
        })
    }

    async fn log_copy_obstacle(&self) -> Option<String> {
        None
    }

    async fn compute<T: Send + 'static>(&self, work: impl FnOnce() -> T + Send + 'static) -> Result<T, Failure> {
        Ok(work())
    }

    /// Most databases publish nothing, and the plan's basis says that this is assumed.
    async fn look_up(&self, questions: &[Question]) -> Vec<Finding> {
        let finding = |question: &Question| match question.topic {
            Topic::Publication => Finding::Absent,
            Topic::SelectAll | Topic::InsertByPosition => Finding::unknown(ONLY_NODES_KNOW),
        };
        questions.iter().map(finding).collect()
    }

    async fn record(&self, script: &Script) -> Result<Result<Vec<Recording>, String>, Failure> {
        Ok(reason(Box::pin(lockstep_rehearsal::record(self.database, script, self.options())).await))
    }

    async fn rehearse(&self, changes: &[Change], _sample_rows: u64) -> Result<Result<Outcome, String>, Failure> {
        Ok(reason(Box::pin(lockstep_rehearsal::rehearse(self.database, changes, self.options())).await))
    }

    async fn try_file(
        &self,
        change: &Change,
        steps: &[usize],
    ) -> Result<Result<Result<Trial, Problem>, String>, Failure> {
        let tried = Box::pin(lockstep_rehearsal::try_file(self.database, (change, steps), self.options())).await;
        let lock_ms_max = u64::try_from(Patience::default().queue_wait_max.as_millis()).unwrap_or(u64::MAX);
        Ok(reason(tried).map(|tried| tried.map(|trial| Trial { lock_ms_max, ..trial })))
    }

    async fn propose(&self, _plan: &Plan, _approves_preparation: bool) -> Result<Submission, Failure> {
        Err(Failure::new(Exit::Failed, "a check submits nothing"))
    }
}
