//! Commands: everything that can change the replicated state, one file a family.

mod accept_step;
mod breach;
mod change;
mod clock;
mod cluster;
mod connection;
mod drift;
mod format;
mod hold;
mod job;
mod late_rows;
mod node;
mod notice;
mod parking;
mod promotion;
mod recover;
mod release;
mod report;
mod resumption;
mod retention;
mod retry;
mod rollback;
mod session;
mod token;
mod upgrade;

pub(crate) use breach::judge_canary;
pub(crate) use drift::{adopt_leftovers, adopt_where_allowed, note_repaired, review_drift};
pub use format::{
    AHEAD_FORMAT, AS_WRITTEN_FORMAT, DEFERRED_INDEXES_FORMAT, FLEETS_FORMAT, FORMAT, FORWARD_ROLLBACKS_FORMAT,
    KEPT_DATA_FORMAT, LARGE_FLEETS_FORMAT, MERGED_STEPS_FORMAT, OLDEST_FORMAT, PLAIN_SCHEMAS_FORMAT,
    STAYING_STEPS_FORMAT,
};
pub(crate) use recover::note_proved;

use crate::canary::Observation;
use crate::change::{Defaults, Spec};
use crate::connection::{Assignment, Login, Presence};
use crate::drift::Drift;
use crate::ids::{AgentId, ChangeId, LogIndex, NodeId, RequestId, SessionId, Timestamp, Version};
use crate::in_flight::{Execution, Preparation};
use crate::kept::KeepingRevert;
use crate::limits::Breach;
use crate::message::{Refusal, Situation};
use crate::node::{Addresses, Candidate};
use crate::notice::{Channel, Occasion};
use crate::objects::Delta;
use crate::plain_schema::PlainSchemas;
use crate::position::Position;
use crate::release::{Declaration, Mark, ReleaseName};
pub use crate::role::Role;
use crate::session::Compatibility;
use crate::state::{Context, State};
use crate::tenant_schema::TenantSchema;
use crate::text;
use crate::upgrade::UpgradeFile;
pub use clock::CLOCKS_DISAGREE_MS;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use std::collections::{BTreeMap, BTreeSet};

/// A command with what the proposing leader added. A field that this program does not know is an error: to overlook it would
/// let the state of this agent go apart from that of newer ones.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Stamped {
    /// The leader's time. Apply takes the larger of this and the newest one before.
    pub at: Timestamp,
    pub actor: Actor,
    /// Makes the command take effect at most once. `None` for commands that are idempotent by themselves (reports, renewals).
    #[serde(default)]
    pub request: Option<RequestId>,
    pub command: Command,
}

/// Who asks for a command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Actor {
    /// For the audit log, e.g. `deploy-bot` or `agent shard-1`.
    pub name: String,
    /// What it may do.
    pub role: Role,
}

/// Everything that can change the replicated state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case", deny_unknown_fields)]
pub enum Command {
    /// Makes the cluster, with its first node. Applied once.
    Bootstrap {
        /// Random and unique.
        cluster_id: String,
        /// The id under which the first agent initialised Raft: no log index can be known before the log is.
        node: NodeId,
        /// The first node.
        candidate: Candidate,
        /// Hash of the first administrator's token; see [`crate::token::hash`].
        admin_token_hash: String,
    },
    /// The leader raises the cluster's format. Void unless the format is newer than the cluster's.
    RaiseFormat {
        /// The new format.
        format: u32,
        /// The agents that have prepared for it. Refused if the cluster has another one.
        agents: BTreeSet<AgentId>,
    },
    /// Makes a token with which somebody proves who they are.
    CreateToken {
        /// Unique; the name of whoever shows it, in the audit log.
        name: String,
        /// What its holder may do.
        role: Role,
        /// See [`crate::token::hash`].
        token_hash: String,
        /// Not accepted later; `None`: until it is revoked.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        expires_at: Option<Timestamp>,
    },
    /// Makes a token worthless.
    RevokeToken { name: String },
    /// A token was shown; recorded once an hour at most.
    RecordTokenUse { name: String },
    /// Sets whether whoever submitted a change may approve it.
    RequireSecondPerson {
        /// True: somebody else must approve it, and every change waits for an approval.
        required: bool,
    },
    /// Lets nodes join that show a secret with this hash.
    IssueJoinToken {
        /// Lower-case hex SHA-256 of the secret.
        token_hash: String,
        /// Not accepted later.
        expires_at: Timestamp,
    },
    /// A new agent with its first node. The id of both is the log index.
    JoinNode {
        /// What it tells of itself.
        candidate: Candidate,
        /// Of the secret that it showed.
        token_hash: String,
        /// True: takes over all nodes of the agent with the same name, whose data directory is lost. The database must be one of them.
        replace: bool,
    },
    /// An agent looks after one more database. The node's id is the log index.
    AddNode { agent: AgentId, candidate: Candidate },
    /// More of the first schema than fitted into [`Command::Bootstrap`].
    ExtendBaseline {
        /// One of its [parts](crate::Objects::parts).
        objects: crate::Objects,
    },
    /// As [`Command::AddNode`], for a tenant's schema.
    AddSchema {
        agent: AgentId,
        /// The schema, with the shared objects as they are expected.
        candidate: Candidate,
        schema: TenantSchema,
    },
    /// An agent leaves the cluster for good, with all its nodes.
    RemoveAgent {
        /// Name of the agent.
        agent: String,
        reason: String,
        /// True: even when a gate waits for one of its nodes.
        force: bool,
    },
    /// An agent came back at other addresses.
    MoveAgent {
        agent: AgentId,
        /// Where it listens now.
        addresses: Addresses,
    },
    /// A node leaves the cluster for good.
    RemoveNode {
        /// Name of the node.
        node: String,
        reason: String,
        /// True: even when a gate waits for it.
        force: bool,
    },
    /// Takes a node and its replicas out of the gates; see [`crate::parking`].
    ParkNode {
        /// Name of the node.
        node: String,
        reason: String,
        /// Set by the policy: refused if a larger share of all nodes would be parked.
        percent_max: Option<u32>,
    },
    /// An operator lets a parked node count again, once it has caught up.
    UnparkNode {
        /// Name of the node.
        node: String,
    },
    /// An operator changes the labels of a node.
    LabelNode {
        /// Name of the node.
        node: String,
        /// Labels that it gets.
        add: BTreeSet<String>,
        /// Labels that it loses.
        remove: BTreeSet<String>,
    },
    /// Reports of several nodes of one agent. Each is accepted or refused by itself.
    ReportBatch {
        /// In order.
        reports: Vec<Command>,
    },
    /// The database of a tenant no longer exists: its node leaves the cluster.
    ReportDropped {
        /// Id of the node.
        node: NodeId,
    },
    /// A replica takes writes, and its primary does not: the two nodes exchange their roles.
    ReportPromoted {
        /// Id of the replica.
        node: NodeId,
    },
    /// Sets [`crate::node::Node::own_indexes`].
    ReportOwnIndexes {
        /// Id of the node.
        node: NodeId,
        indexes: BTreeSet<String>,
    },
    /// The cluster goes on from one agent, because the majority was lost or from a backup. Never proposed: it is applied to a state that
    /// no agent serves, and begins another history.
    RecoverCluster {
        /// Name of the agent.
        agent: String,
        reason: String,
        /// Hash of the administrator's token on that node's machine; see [`crate::token::hash`].
        admin_token_hash: String,
    },
    /// An operator adopts the objects that were changed by hand on every node alike.
    AcceptNode {
        /// Name of one of the nodes.
        node: String,
        reason: String,
    },
    /// Sets back the time of a cluster that wrong clocks moved ahead, and the stamps that were made since. The stamp of this command
    /// is the correct time.
    RepairClock { reason: String },
    /// A node that was catching up, or quarantined, holds what active nodes hold.
    ReportCaughtUp {
        node: NodeId,
        /// The executed versions in its ledger.
        position: Position,
        /// Its objects that differ from the expected schema.
        drift: Drift,
    },
    /// Which objects of a node differ from the expected schema; replaces the report before.
    ReportDrift {
        node: NodeId,
        /// Without objects when none differs any more.
        drift: Drift,
    },
    /// A node's ledger lacks versions that it had reported, or contradicts the log.
    ReportLedgerMismatch { node: NodeId, reason: String },
    /// What a node observed while a step soaked on its canary.
    ReportObservation {
        node: NodeId,
        /// Of the step in flight.
        version: Version,
        observation: Observation,
    },
    /// A node's answer to preflight.
    ReportPreparation {
        node: NodeId,
        /// Of the step in flight.
        version: Version,
        preparation: Preparation,
    },
    /// A node executed the step in flight.
    ReportExecuted {
        node: NodeId,
        /// Of the step in flight.
        version: Version,
        /// What came of it.
        execution: Execution,
    },
    /// A node could not execute the step in flight, and has left no trace of it.
    ReportExecuteFailed {
        node: NodeId,
        /// Of the step in flight.
        version: Version,
        /// What failed, with names.
        message: String,
    },
    /// A node's database does not hold the version (any more).
    ReportReverted {
        node: NodeId,
        /// Of the step in flight.
        version: Version,
        /// The objects of the step that are not what they were before it.
        changed: Delta,
    },
    /// A node could not revert; it keeps trying.
    ReportRevertFailed {
        node: NodeId,
        /// Of the step in flight.
        version: Version,
        /// What failed, with names.
        message: String,
    },
    /// A reading of a node was beyond its threshold for long enough: the step in flight is to be undone.
    ReportBreach {
        node: NodeId,
        /// Of the step in flight.
        version: Version,
        breach: Breach,
    },
    /// A person hands in a change.
    SubmitChange {
        spec: Spec,
        /// For what the spec does not set.
        #[serde(default)]
        defaults: Defaults,
    },
    /// A person submits one change whose steps were planned for several files together.
    SubmitUpgrade {
        /// The upgrade's own name, and its steps.
        spec: Spec,
        /// In their order. At least one.
        files: Vec<UpgradeFile>,
        /// True: the submitter approves every step up to the last one that the new release needs. Void while a second person is required.
        #[serde(default, skip_serializing_if = "crate::change::is_false")]
        approves_preparation: bool,
        /// For what the spec does not set.
        #[serde(default)]
        defaults: Defaults,
        /// From the receiving agent's own rehearsal, never from the submitter. Needs format 18.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        plain_schemas: Option<PlainSchemas>,
    },
    /// An operator says what becomes of the late rows that either release may have written.
    AnswerLateRows {
        /// Name of the change.
        change: String,
        /// Name of the step that [asks](crate::Step::question).
        step: String,
        /// For all nodes.
        answer: crate::late_rows::Answer,
    },
    /// An operator consents to a step of a change.
    ApproveStep {
        /// Name of the change.
        change: String,
        /// Name of the step. `None`: the next one that needs consent, see [`crate::change::Change::next_consent`].
        #[serde(default, skip_serializing_if = "Option::is_none")]
        step: Option<String>,
        /// Set: why it is to run before the old form has been kept for as long as the change says.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        now: Option<String>,
    },
    /// An operator pauses a change.
    HoldChange {
        /// Name of the change.
        change: String,
        /// Name of the hold, e.g. `operator`.
        hold: String,
        reason: String,
    },
    /// An operator resumes a change.
    ReleaseChange {
        /// Name of the change.
        change: String,
        /// Name of the hold.
        hold: String,
    },
    /// An operator stops a change: the step in flight is reverted, later ones never start. Settled ones are undone, unless clients have
    /// been told to use what they made.
    CancelChange {
        /// Name of the change.
        change: String,
        reason: String,
    },
    /// An operator ends a step that can be neither executed nor reverted; every database stays as it is.
    AcceptChange {
        /// Name of the change.
        change: String,
        reason: String,
    },
    /// An operator has the settled steps of a change undone, by reverting steps that are versions of their own.
    RollbackChange {
        /// Name of the change.
        change: String,
        reason: String,
        /// Also if other changes are built on top of it, or some of its steps have no revert: those stay. Takes an administrator.
        #[serde(default, skip_serializing_if = "crate::change::is_false")]
        force: bool,
        /// The names of the steps whose reverts drop stored data. Undoing one only goes forward, because reverting that would
        /// bring the table or column back empty. The agent fills this in. Needs format 17.
        #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
        drops_data: BTreeSet<String>,
        /// By the name of a step, what runs instead of its revert. It only goes forward too. The agent fills this in. Needs format 19.
        #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
        keeps: BTreeMap<String, KeepingRevert>,
    },
    /// An operator says where a node goes on in a file that runs as written, and has stopped there. Needs format 18.
    RetryFrom {
        /// Name of the change.
        change: String,
        /// Name of the node.
        node: String,
        /// See [`crate::as_written::Resumption::statement`].
        statement: usize,
    },
    /// An operator retries what failed: at once if it is in flight, as versions of their own if it is over.
    RetryChange {
        /// Name of the change.
        change: String,
    },
    /// An operator's command has carried out a [job](crate::job) on one database.
    RecordJob {
        /// Name of the job.
        job: String,
        /// Name of the node.
        node: String,
        /// The version of the job's step. After a rollback, the job runs again under another version.
        version: Version,
    },
    /// A time has come that the state waits for: its stamp says so, and the command is void when it does not.
    Wake {},
    /// The leader says what a receiver of notices wants to know of.
    Subscribe {
        channel: Channel,
        /// Empty: there is no such receiver any more, and its outbox is dropped.
        occasions: BTreeSet<Occasion>,
    },
    /// The leader found a change blocked. Void unless the change is past its deadline, and once it is recorded for its present stage.
    RecordBlocked { change: ChangeId },
    /// The leader is done with a notice, and all before it.
    RecordDelivery {
        channel: Channel,
        /// See [`crate::notice::Notice::number`].
        number: u64,
    },
    /// A client asks for a lease; the session's id is the log index.
    OpenSession {
        app: String,
        instance: String,
        /// The version of the application's release. Its first session declares it; one that names no changes takes those of the release.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        release: Option<String>,
        /// What it can run on.
        compatibility: Compatibility,
        /// How long the lease lasts after a renewal, in milliseconds.
        ttl_ms: u64,
        /// True: the client goes on when it cannot renew its lease, and the cluster waits for it.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        carries_on: bool,
    },
    /// A client follows an announcement, and all before it.
    Acknowledge {
        session: SessionId,
        /// The number of the announcement; see [`State::announced_at`].
        revision: LogIndex,
    },
    /// A client is done.
    CloseSession { session: SessionId },
    /// The leader heard again of a session that carried on after its lease had run out.
    ResumeSession { session: SessionId },
    /// The leader's lease keeper saw a lease run out.
    ExpireSession {
        session: SessionId,
        /// The counter that the lease keeper saw; the command is void when it has moved.
        renew_counter: u64,
    },
    /// An operator lets a session go: it is not renewed, and gone once its lease has run out.
    EvictSession {
        session: SessionId,
        /// Why; the client is told.
        reason: String,
        /// True: gone at once. The operator answers for it that the client does not run any more.
        force: bool,
    },
    /// A pipeline says what a release knows, and how to recognise it.
    AddRelease { release: ReleaseName, declaration: Declaration },
    /// A pipeline or an operator records that a release runs, or is gone.
    MarkRelease {
        release: ReleaseName,
        /// What it is from now on.
        mark: Mark,
        /// Why; needed to retire it.
        reason: String,
    },
    /// A release is about to start: no step may break it until it gets a mark. Refused unless it could start now.
    ReserveRelease {
        release: ReleaseName,
        /// For how long at most, in milliseconds.
        for_ms: u64,
    },
    /// What has changed about who is connected to a node.
    ReportConnections {
        node: NodeId,
        /// Only the logins of which the state says something else.
        news: Vec<(Login, Presence)>,
    },
    /// An operator says whose connections match a pattern.
    AssignConnections {
        pattern: Login,
        to: Assignment,
        /// Why; needed to ignore them.
        reason: String,
    },
    /// An operator lets one change pass the current unknown connections.
    OverrideConnections {
        /// Name of the change.
        change: String,
        /// True: also the statements that still name what it removes.
        statements: bool,
        reason: String,
    },
}

/// The answer to an accepted command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Reply {
    /// Done; nothing to tell.
    Done,
    /// Nothing to do: it is so already.
    Unchanged {
        /// How it is, and by whom if somebody made it so.
        state: Box<Situation>,
        /// Since when, if that is known.
        since: Option<Timestamp>,
    },
    /// A batch of reports was applied.
    Reported {
        /// The refused ones, with their positions in the batch.
        refusals: Vec<(usize, Refusal)>,
    },
    Joined {
        node: NodeId,
        /// The cluster that it joined.
        cluster_id: String,
    },
    /// A change was accepted.
    Submitted { change: ChangeId },
    /// A session was opened.
    Opened {
        session: SessionId,
        /// The version that the client uses from now on.
        version: Version,
    },
}

impl Reply {
    pub(crate) fn unchanged(state: impl Into<Situation>, since: Option<Timestamp>) -> Self {
        Self::Unchanged { state: Box::new(state.into()), since }
    }
}

impl Command {
    /// Lower-case hex SHA-256 of what the caller asked, without what the agent that took it in has added: a repeat may come in through
    /// another one.
    ///
    /// # Panics
    ///
    /// Never: a command holds only text, numbers and lists, which always serialise.
    #[must_use]
    pub fn content_hash(&self, actor: &Actor) -> String {
        let asked = match self {
            Self::SubmitChange { spec, .. } => serde_json::to_vec(spec),
            Self::SubmitUpgrade { spec, files, approves_preparation, .. } => {
                serde_json::to_vec(&(spec, files, approves_preparation))
            }
            _ => serde_json::to_vec(self),
        };
        let bytes = asked.expect("a command always serialises");
        // Nobody gets another caller's answer. A join may be repeated through any agent.
        let caller = if actor.role == Role::Agent { "" } else { &actor.name };
        crate::version::hex(&Sha256::new_with_prefix(bytes).chain_update(caller).finalize())
    }

    /// Checks the command against the state, then carries it out; a refusal leaves the state as it was.
    pub(crate) fn apply(&self, state: &mut State, context: &mut Context<'_>) -> Result<Reply, Refusal> {
        if matches!(self, Self::ReportBatch { .. }) {
            return self.carry_out(state, context);
        }
        if self.is_report() {
            // What a database says cannot be refused: the cluster would not learn of it.
            let escaped = text::escaped(self).expect("a command is read back from what it serialises to");
            return escaped.as_ref().unwrap_or(self).carry_out(state, context);
        }
        if let Some(text::Problem { field, problem }) = text::problem(self) {
            return Err(Refusal::InvalidText { field, problem });
        }
        self.carry_out(state, context)
    }

    /// True for what an agent found in its database.
    fn is_report(&self) -> bool {
        matches!(
            self,
            Self::ReportCaughtUp { .. }
                | Self::ReportDrift { .. }
                | Self::ReportLedgerMismatch { .. }
                | Self::ReportObservation { .. }
                | Self::ReportPreparation { .. }
                | Self::ReportExecuted { .. }
                | Self::ReportExecuteFailed { .. }
                | Self::ReportReverted { .. }
                | Self::ReportRevertFailed { .. }
                | Self::ReportBreach { .. }
                | Self::ReportConnections { .. }
                | Self::ReportDropped { .. }
                | Self::ReportPromoted { .. }
                | Self::ReportOwnIndexes { .. }
        )
    }

    fn carry_out(&self, state: &mut State, context: &mut Context<'_>) -> Result<Reply, Refusal> {
        if !matches!(self, Self::Bootstrap { .. }) {
            state.require_cluster()?;
        }
        match self {
            Self::Bootstrap { cluster_id, node, candidate, admin_token_hash } => {
                cluster::bootstrap(state, context, cluster_id, *node, candidate, admin_token_hash)
            }
            Self::RaiseFormat { format, agents } => format::raise(state, context, *format, agents),
            Self::CreateToken { name, role, token_hash, expires_at } => {
                token::create(state, context, name, *role, token_hash, *expires_at)
            }
            Self::RevokeToken { name } => token::revoke(state, context, name),
            Self::RecordTokenUse { name } => token::record_use(state, context, name),
            Self::RequireSecondPerson { required } => change::require_second_person(state, context, *required),
            Self::IssueJoinToken { token_hash, expires_at } => {
                cluster::issue_join_token(state, context, token_hash, *expires_at)
            }
            Self::JoinNode { candidate, token_hash, replace } => {
                cluster::join(state, context, candidate, token_hash, *replace)
            }
            Self::AddSchema { agent, candidate, schema } => {
                cluster::add_schema(state, context, *agent, candidate, schema)
            }
            Self::ExtendBaseline { objects } => cluster::extend_baseline(state, context, objects),
            Self::AddNode { agent, candidate } => cluster::add_node(state, context, *agent, candidate),
            Self::MoveAgent { agent, addresses } => node::move_agent(state, context, *agent, addresses),
            Self::RemoveAgent { agent, reason, force } => {
                node::remove_agent(state, context, agent, reason, *force)
            }
            Self::RemoveNode { node, reason, force } => node::remove(state, context, node, reason, *force),
            Self::ParkNode { node, reason, percent_max } => {
                parking::park(state, context, node, reason, *percent_max)
            }
            Self::UnparkNode { node } => parking::unpark(state, context, node),
            Self::LabelNode { node, add, remove } => node::label(state, context, node, add, remove),
            Self::ReportBatch { reports } => report::batch(state, context, reports),
            Self::ReportPromoted { node } => promotion::report(state, context, *node),
            Self::ReportDropped { node } => node::report_dropped(state, context, *node),
            Self::ReportOwnIndexes { node, indexes } => node::report_own_indexes(state, context, *node, indexes),
            Self::RecoverCluster { agent, reason, admin_token_hash } => {
                recover::recover(state, context, agent, reason, admin_token_hash)
            }
            Self::ReportCaughtUp { node, position, drift } => {
                node::report_caught_up(state, context, *node, position, drift)
            }
            Self::ReportDrift { node, drift } => drift::report(state, context, *node, drift),
            Self::ReportLedgerMismatch { node, reason } => node::quarantine(state, context, *node, reason),
            Self::ReportObservation { node, version, observation } => {
                breach::observe(state, context, *node, *version, observation)
            }
            Self::AcceptNode { node, reason } => drift::accept(state, context, node, reason),
            Self::RepairClock { reason } => clock::repair(state, context, reason),
            Self::ReportPreparation { node, version, preparation } => {
                report::preparation(state, context, *node, *version, preparation)
            }
            Self::ReportExecuted { node, version, execution } => {
                report::executed(state, context, *node, *version, execution)
            }
            Self::ReportExecuteFailed { node, version, message } => {
                report::execute_failed(state, context, *node, *version, message)
            }
            Self::ReportReverted { node, version, changed } => {
                report::reverted(state, context, *node, *version, changed)
            }
            Self::ReportRevertFailed { node, version, message } => {
                report::revert_failed(state, context, *node, *version, message)
            }
            Self::ReportBreach { node, version, breach } => {
                breach::report(state, context, *node, *version, breach)
            }
            Self::SubmitChange { spec, defaults } => change::submit(state, context, spec, defaults),
            Self::SubmitUpgrade { spec, files, approves_preparation, defaults, plain_schemas } => upgrade::submit(
                state,
                context,
                spec,
                (files, plain_schemas.as_ref()),
                *approves_preparation,
                defaults,
            ),
            Self::ApproveStep { change, step, now } => {
                change::approve(state, context, change, step.as_deref(), now.as_deref())
            }
            Self::AnswerLateRows { change, step, answer } => {
                late_rows::answer(state, context, change, step, *answer)
            }
            Self::HoldChange { change, hold, reason } => hold::place(state, context, change, hold, reason),
            Self::ReleaseChange { change, hold } => hold::release(state, context, change, hold),
            Self::CancelChange { change, reason } => change::cancel(state, context, change, reason),
            Self::AcceptChange { change, reason } => accept_step::accept(state, context, change, reason),
            Self::RollbackChange { change, reason, force, drops_data, keeps } => {
                rollback::rollback(state, context, change, reason, *force, drops_data, keeps)
            }
            Self::RetryChange { change } => retry::retry(state, context, change),
            Self::RetryFrom { change, node, statement } => {
                resumption::order(state, context, change, node, *statement)
            }
            Self::RecordJob { job, node, version } => job::record(state, context, job, node, *version),
            Self::Wake {} => retention::wake(state, context),
            Self::Subscribe { channel, occasions } => notice::subscribe(state, context, *channel, occasions),
            Self::RecordBlocked { change } => notice::record_blocked(state, context, *change),
            Self::RecordDelivery { channel, number } => notice::record_delivery(state, context, *channel, *number),
            Self::OpenSession { app, instance, release, compatibility, ttl_ms, carries_on } => {
                session::open(state, context, (app, instance, release), compatibility, *ttl_ms, *carries_on)
            }
            Self::Acknowledge { session, revision } => session::acknowledge(state, context, *session, *revision),
            Self::CloseSession { session } => session::close(state, context, *session),
            Self::ResumeSession { session } => session::resume(state, context, *session),
            Self::ExpireSession { session, renew_counter } => {
                session::expire(state, context, *session, *renew_counter)
            }
            Self::EvictSession { session, reason, force } => {
                session::evict(state, context, *session, reason, *force)
            }
            Self::AddRelease { release, declaration } => release::add(state, context, release, declaration),
            Self::MarkRelease { release, mark, reason } => release::mark(state, context, release, *mark, reason),
            Self::ReserveRelease { release, for_ms } => release::reserve(state, context, release, *for_ms),
            Self::ReportConnections { node, news } => connection::report(state, context, *node, news),
            Self::AssignConnections { pattern, to, reason } => {
                connection::assign(state, context, pattern, to, reason)
            }
            Self::OverrideConnections { change, statements, reason } => {
                connection::pass(state, context, change, *statements, reason)
            }
        }
    }
}
