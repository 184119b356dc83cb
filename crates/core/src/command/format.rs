//! The cluster's format: which commands its log may hold, and by which rules they are applied.
//!
//! A program reads every format up to its own [`FORMAT`]. A cluster keeps its format until all agents read a newer one, and then
//! raises it by [`Command::RaiseFormat`]. Until that entry, a newer program must write nothing that an older one cannot read, and
//! must reach the same state, answers and events from every command. So:
//!
//! | to | do |
//! |---|---|
//! | add a command | raise [`FORMAT`], and give the command that number in [`Command::format`] |
//! | add a field to a command | the same, for commands that set the field; leave it out of the JSON when it is not set |
//! | change what a command does, or what the state stores | raise [`FORMAT`], add a [`RuleChange`], and keep the old code where [`State::follows`] is false |

use super::{Command, Reply};
use crate::ids::AgentId;
use crate::job::JOBS_FORMAT;
use crate::message::{Action, Refusal};
use crate::notice::Occasion;
use crate::state::{Context, State};
use std::collections::BTreeSet;

/// The newest format that this program reads, and that of the clusters that it bootstraps.
pub const FORMAT: u32 = 19;

/// The first format that has parking, labels, waves, own indexes, tenants' schemas and batches of reports.
pub const FLEETS_FORMAT: u32 = 14;

/// The first format in which an agent has more than 2,500 nodes, and compresses its soft state.
pub const LARGE_FLEETS_FORMAT: u32 = 16;

/// The first format that has [`crate::Step::stays_after_rollback`].
pub const STAYING_STEPS_FORMAT: u32 = 17;

/// The first format that has [`crate::Step::substeps`].
pub const MERGED_STEPS_FORMAT: u32 = 17;

/// The first format whose agents can build the indexes of a table copy after its rows.
pub const DEFERRED_INDEXES_FORMAT: u32 = 17;

/// The first format in which a rollback that drops data only goes forward.
pub const FORWARD_ROLLBACKS_FORMAT: u32 = 17;

/// The first format that has [`crate::Step::is_as_written`].
pub const AS_WRITTEN_FORMAT: u32 = 18;

/// The first format that has [`State::plain_schemas`].
pub const PLAIN_SCHEMAS_FORMAT: u32 = 18;

/// The first format that has [`crate::Step::ahead`].
pub const AHEAD_FORMAT: u32 = 18;

/// The first format whose rollbacks [keep data](crate::kept). Agents submit no change to a cluster with an older one.
pub const KEPT_DATA_FORMAT: u32 = 19;

/// The first format in which a step can run at the finish, without waiting for the retention.
const SKIPPED_RETENTION_FORMAT: u32 = 19;

/// The first format that has [`crate::Step::stays_with_others`].
const STAYING_TOGETHER_FORMAT: u32 = 19;

/// The first format that has journals of data statements, and [late rows](crate::late_rows).
const JOURNALS_FORMAT: u32 = 19;

/// The first format that has [`crate::Step::only_adds_columns`].
const SHARED_TABLES_FORMAT: u32 = 19;

/// The first format that has [`crate::Step::history`].
const DECLARED_HISTORY_FORMAT: u32 = 19;

/// The oldest format that a cluster can be raised from. Its agents do not report what they read.
pub const OLDEST_FORMAT: u32 = 10;

/// A rule that holds from some format on. Commands before the raise to that format are applied without it, also when they are replayed.
#[derive(Clone, Copy, Debug)]
pub(crate) enum RuleChange {
    /// An agent may join with a newer format than the cluster's. Before, it had to name the cluster's.
    NewerAgentsMayJoin,
    /// An agent may have more than 1,000 nodes.
    LargerAgents,
    /// A candidate may send a summary of its objects.
    LargeSchemas,
    /// An agent may have more than 2,500 nodes.
    LargestAgents,
    /// Connections that nodes saw before they were given to a retired release do not bring it back.
    RetirementHolds,
}

impl RuleChange {
    fn format(self) -> u32 {
        match self {
            Self::NewerAgentsMayJoin => 11,
            Self::LargerAgents | Self::LargeSchemas => FLEETS_FORMAT,
            Self::LargestAgents => LARGE_FLEETS_FORMAT,
            Self::RetirementHolds => 17,
        }
    }
}

impl Command {
    /// The format that a program must read to apply this command.
    #[must_use]
    pub fn format(&self) -> u32 {
        match self {
            Self::Bootstrap { candidate, .. } => candidate.command_format.max(OLDEST_FORMAT),
            Self::RaiseFormat { format, .. } => (*format).max(11),
            Self::RollbackChange { keeps, .. } if !keeps.is_empty() => KEPT_DATA_FORMAT,
            Self::AnswerLateRows { .. } => JOURNALS_FORMAT,
            Self::SubmitChange { spec, .. } | Self::SubmitUpgrade { spec, .. }
                if spec.steps.iter().any(crate::Step::needs_journals) =>
            {
                JOURNALS_FORMAT
            }
            Self::SubmitChange { spec, .. } | Self::SubmitUpgrade { spec, .. }
                if spec.steps.iter().any(|step| step.only_adds_columns) =>
            {
                SHARED_TABLES_FORMAT
            }
            Self::SubmitChange { spec, .. } | Self::SubmitUpgrade { spec, .. }
                if spec.steps.iter().any(|step| step.history.is_some()) =>
            {
                DECLARED_HISTORY_FORMAT
            }
            Self::SubmitChange { spec, .. } | Self::SubmitUpgrade { spec, .. }
                if spec.steps.iter().any(|step| step.skips_retention) =>
            {
                SKIPPED_RETENTION_FORMAT
            }
            Self::SubmitChange { spec, .. } | Self::SubmitUpgrade { spec, .. }
                if spec.steps.iter().any(crate::Step::stays_with_others) =>
            {
                STAYING_TOGETHER_FORMAT
            }
            Self::SubmitChange { spec, .. } | Self::SubmitUpgrade { spec, .. } if spec.has_file_as_written() => {
                AS_WRITTEN_FORMAT
            }
            Self::SubmitChange { spec, .. } | Self::SubmitUpgrade { spec, .. } if spec.has_nodes_ahead() => {
                AHEAD_FORMAT
            }
            Self::SubmitUpgrade { plain_schemas: Some(_), .. } => PLAIN_SCHEMAS_FORMAT,
            Self::RetryFrom { .. } => AS_WRITTEN_FORMAT,
            Self::SubmitChange { spec, .. } | Self::SubmitUpgrade { spec, .. }
                if spec.steps.iter().any(|step| step.stays_after_rollback) =>
            {
                STAYING_STEPS_FORMAT
            }
            Self::SubmitChange { spec, .. } | Self::SubmitUpgrade { spec, .. }
                if spec.steps.iter().any(|step| !step.substeps.is_empty()) =>
            {
                MERGED_STEPS_FORMAT
            }
            Self::SubmitChange { spec, .. } | Self::SubmitUpgrade { spec, .. }
                if !spec.waves.is_empty() || spec.steps.iter().any(|step| step.part.is_some()) =>
            {
                FLEETS_FORMAT
            }
            Self::JoinNode { candidate, .. } | Self::AddNode { candidate, .. }
                if candidate.subscriber.is_some() =>
            {
                17
            }
            Self::RollbackChange { drops_data, .. } if !drops_data.is_empty() => FORWARD_ROLLBACKS_FORMAT,
            Self::ReportPromoted { .. } => 15,
            Self::Subscribe { occasions, .. } if occasions.contains(&Occasion::Parked) => FLEETS_FORMAT,
            Self::ExtendBaseline { .. }
            | Self::AddSchema { .. }
            | Self::ParkNode { .. }
            | Self::UnparkNode { .. }
            | Self::LabelNode { .. }
            | Self::ReportBatch { .. }
            | Self::ReportDropped { .. }
            | Self::ReportOwnIndexes { .. } => FLEETS_FORMAT,
            Self::SubmitChange { spec, .. } | Self::SubmitUpgrade { spec, .. } if spec.has_job() => JOBS_FORMAT,
            Self::RecordJob { .. } => JOBS_FORMAT,
            Self::SubmitUpgrade { .. } => 12,
            // This list is complete: a new command gets a new format.
            Self::CreateToken { .. }
            | Self::RevokeToken { .. }
            | Self::RecordTokenUse { .. }
            | Self::RequireSecondPerson { .. }
            | Self::IssueJoinToken { .. }
            | Self::JoinNode { .. }
            | Self::AddNode { .. }
            | Self::RemoveAgent { .. }
            | Self::MoveAgent { .. }
            | Self::RemoveNode { .. }
            | Self::RecoverCluster { .. }
            | Self::AcceptNode { .. }
            | Self::RepairClock { .. }
            | Self::ReportCaughtUp { .. }
            | Self::ReportDrift { .. }
            | Self::ReportLedgerMismatch { .. }
            | Self::ReportObservation { .. }
            | Self::ReportPreparation { .. }
            | Self::ReportExecuted { .. }
            | Self::ReportExecuteFailed { .. }
            | Self::ReportReverted { .. }
            | Self::ReportRevertFailed { .. }
            | Self::ReportBreach { .. }
            | Self::SubmitChange { .. }
            | Self::ApproveStep { .. }
            | Self::HoldChange { .. }
            | Self::ReleaseChange { .. }
            | Self::CancelChange { .. }
            | Self::AcceptChange { .. }
            | Self::RollbackChange { .. }
            | Self::RetryChange { .. }
            | Self::Wake {}
            | Self::Subscribe { .. }
            | Self::RecordBlocked { .. }
            | Self::RecordDelivery { .. }
            | Self::OpenSession { .. }
            | Self::Acknowledge { .. }
            | Self::CloseSession { .. }
            | Self::ResumeSession { .. }
            | Self::ExpireSession { .. }
            | Self::EvictSession { .. }
            | Self::AddRelease { .. }
            | Self::MarkRelease { .. }
            | Self::ReserveRelease { .. }
            | Self::ReportConnections { .. }
            | Self::AssignConnections { .. }
            | Self::OverrideConnections { .. } => OLDEST_FORMAT,
        }
    }
}

pub(super) fn raise(
    state: &mut State,
    context: &mut Context<'_>,
    format: u32,
    prepared: &BTreeSet<AgentId>,
) -> Result<Reply, Refusal> {
    let action = Action::RaiseFormat { from: state.format(), to: format };
    context.require_agent(&action)?;
    if format <= state.format() {
        return Ok(Reply::Done);
    }
    state.check_raise(format, prepared)?;
    state.cluster.as_mut().ok_or(Refusal::NotBootstrapped)?.command_format = format;
    context.record(state, action, "", Vec::new());
    Ok(Reply::Done)
}

impl State {
    /// The cluster's format; [`OLDEST_FORMAT`] before there is a cluster.
    #[must_use]
    pub fn format(&self) -> u32 {
        self.cluster.as_ref().map_or(OLDEST_FORMAT, |cluster| cluster.command_format.max(OLDEST_FORMAT))
    }

    /// Whether the changed rule is in force.
    pub(crate) fn follows(&self, change: RuleChange) -> bool {
        self.format() >= change.format()
    }

    /// Whether every agent can read the command. Any other command must stay out of the log: to refuse it at apply is too late.
    #[must_use]
    pub fn can_log(&self, command: &Command) -> bool {
        let makes_cluster = self.cluster.is_none() && matches!(command, Command::Bootstrap { .. });
        makes_cluster || command.format() <= self.format()
    }

    /// Names of the agents for which `is_upgraded` is false, sorted.
    pub fn agents_to_upgrade(&self, is_upgraded: impl Fn(AgentId) -> bool) -> Vec<String> {
        let behind = self.agents.values().filter(|agent| !is_upgraded(agent.id));
        let mut names: Vec<String> = behind.map(|agent| agent.name.clone()).collect();
        names.sort();
        names
    }

    /// Whether the format may be raised, now that these agents have prepared for it.
    ///
    /// # Errors
    ///
    /// [`Refusal::UpgradeFirst`] with the names of all other agents.
    pub fn check_raise(&self, format: u32, prepared: &BTreeSet<AgentId>) -> Result<(), Refusal> {
        let agents = self.agents_to_upgrade(|agent| prepared.contains(&agent));
        if agents.is_empty() {
            return Ok(());
        }
        Err(Refusal::UpgradeFirst { needed: format, current: self.format(), agents })
    }
}
