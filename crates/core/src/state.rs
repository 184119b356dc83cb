//! The replicated state and the one door through which it changes.

use crate::as_written::Resumption;
use crate::audit;
use crate::canary::Trial;
use crate::change::{Change, StepRecord};
use crate::command::{Actor, Reply, Role, Stamped};
use crate::connection::{Connections, Login, Override};
use crate::engine::Engine;
use crate::event::Event;
use crate::footprint::Scope;
use crate::gate;
use crate::ids::{AgentId, ChangeId, LogIndex, NodeId, RequestId, SessionId, Timestamp, Version};
use crate::in_flight::{InFlight, Stage};
use crate::message::{Action, Objection, Reason, Refusal, Situation, Verb};
use crate::node::{Agent, Fingerprint, Node};
use crate::nodes::Nodes;
use crate::notice::{self, Channel, Noticed, Outbox};
use crate::objects::{Adoption, Delta, Objects, Patch};
use crate::plain_schema::PlainSchemas;
use crate::release::Release;
use crate::request;
use crate::session::{Session, Usage};
use crate::step::Step;
use crate::token::Token;
use crate::version::{Entry, Outcome};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// Everything that all agents agree on.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct State {
    /// Log index of the newest command that was applied.
    pub(crate) applied: LogIndex,
    /// See [`State::history_digest`].
    pub(crate) history: String,
    /// The newest stamp.
    pub(crate) clock: Timestamp,
    /// Log index at which an operator last set the time back. 0 if nobody has.
    #[serde(default, skip_serializing_if = "LogIndex::is_none")]
    pub(crate) clock_repaired_at: LogIndex,
    pub(crate) cluster: Option<Cluster>,
    /// See [`State::version`].
    pub(crate) version: Version,
    pub(crate) log: Vec<Entry>,
    /// See [`State::objects`].
    pub(crate) objects: Objects,
    /// See [`State::patch`].
    pub(crate) patches: BTreeMap<Version, Patch>,
    /// Versions that ask something of clients: all others need not be looked at to find whether a client can run.
    pub(crate) demanding: BTreeSet<Version>,
    pub(crate) changes: BTreeMap<ChangeId, Change>,
    pub(crate) change_names: BTreeMap<String, ChangeId>,
    /// Changes that have an unfinished step: all others need not be looked at to find whose turn it is.
    pub(crate) open_changes: BTreeSet<ChangeId>,
    pub(crate) agents: BTreeMap<AgentId, Agent>,
    pub(crate) nodes: Nodes,
    pub(crate) sessions: BTreeMap<SessionId, Session>,
    /// By owner; none without sessions.
    pub(crate) session_usage: BTreeMap<String, Usage>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) releases: Vec<Release>,
    /// In the order of their logins.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) connections: Vec<Connections>,
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) ignored_logins: BTreeSet<Login>,
    /// Of unfinished changes only.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) overrides: BTreeMap<ChangeId, Override>,
    pub(crate) flights: BTreeMap<Version, InFlight>,
    /// For each preparing step, the live sessions that block it; kept so that a command need not look at all sessions.
    pub(crate) unready_sessions: BTreeMap<Version, BTreeSet<SessionId>>,
    /// See [`State::trial`].
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) trials: BTreeMap<Version, Trial>,
    /// Recorded runs of [jobs](crate::job) that a node's ledger may not show yet.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) job_runs: BTreeSet<(NodeId, Version)>,
    /// For each file that runs as written, the newest decision for each node on which it has stopped. Needs format 18.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) resumptions: BTreeMap<Version, BTreeMap<NodeId, Resumption>>,
    /// See [`State::plain_schemas`]. Needs format 18.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) plain_schemas: BTreeMap<ChangeId, PlainSchemas>,
    /// See [`State::in_doubt`].
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) versions_in_doubt: BTreeMap<NodeId, BTreeSet<Version>>,
    /// Sessions that carry on although their lease ran out, and when that was.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) silent_sessions: BTreeMap<SessionId, Timestamp>,
    /// Log index at which clients were last told to use another version.
    #[serde(default)]
    pub(crate) announced_at: LogIndex,
    /// Oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) adoptions: Vec<Adoption>,
    /// Accepted versions whose leftovers are neither removed nor adopted yet.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) unrepaired: BTreeSet<Version>,
    /// Log index of an operator's newest order to compare every database's schema at once. 0 if there was none.
    #[serde(default, skip_serializing_if = "LogIndex::is_none")]
    pub(crate) schemas_asked_at: LogIndex,
    /// Log index at which the cluster last went on from a survivor or a backup. 0 if never.
    #[serde(default, skip_serializing_if = "LogIndex::is_none")]
    pub(crate) recovered_at: LogIndex,
    /// True from then on until every database was found to be as the cluster knows it.
    #[serde(default, skip_serializing_if = "crate::change::is_false")]
    pub(crate) is_unproved: bool,
    /// Hashes of join tokens, with their expiry.
    pub(crate) join_tokens: BTreeMap<String, Timestamp>,
    /// By hash.
    #[serde(default)]
    pub(crate) tokens: BTreeMap<String, Token>,
    /// True: whoever submitted a change cannot approve it.
    #[serde(default)]
    pub(crate) requires_second_person: bool,
    pub(crate) requests: BTreeMap<RequestId, request::Record>,
    /// Request ids, oldest first.
    pub(crate) request_order: VecDeque<RequestId>,
    pub(crate) audit: VecDeque<audit::Record>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) outboxes: BTreeMap<Channel, Outbox>,
    /// Of each unfinished change, while there is an outbox.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) noticed: BTreeMap<ChangeId, Noticed>,
}

/// What a cluster is bootstrapped with. Only its format ever changes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cluster {
    /// Random and unique.
    pub id: String,
    /// Of all its databases.
    pub engine: Engine,
    /// The format that its agents must read; see [`State::format`].
    pub command_format: u32,
    /// When it was bootstrapped.
    pub created_at: Timestamp,
}

/// The answer to one command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Applied {
    /// Where the command took effect: for a repeat, the place of the first one.
    pub index: LogIndex,
    /// What the one who asked is told.
    pub result: Result<Reply, Refusal>,
    /// What changed, in order. Empty for a refusal and for a repeat.
    pub events: Vec<Event>,
}

/// What a command knows beside the state while it is applied.
pub(crate) struct Context<'a> {
    pub(crate) index: LogIndex,
    /// The cluster's time.
    pub(crate) at: Timestamp,
    /// The stamp of this very command.
    pub(crate) stamp: Timestamp,
    pub(crate) actor: &'a Actor,
    pub(crate) events: Vec<Event>,
    /// The schemas that this command has hashed, by their difference from the expected one. A fleet's reports share a few.
    pub(crate) fingerprints: BTreeMap<Delta, Fingerprint>,
}

impl State {
    /// Applies the command at `index` and everything that it enables. A refused command changes nothing but the record of its
    /// request id.
    ///
    /// # Panics
    ///
    /// When `index` is not larger than the newest one applied: the log is replayed wrongly, and going on would do harm.
    pub fn apply(&mut self, index: LogIndex, stamped: &Stamped) -> Applied {
        assert!(index > self.applied, "log index {index} applied after {}", self.applied);
        self.applied = index;
        let applied = self.carry_out(index, stamped);
        let outcome = serde_json::to_vec(&(&self.history, index, &applied.result, &applied.events));
        self.history = crate::version::hex(&Sha256::digest(outcome.expect("answers and events always serialise")));
        applied
    }

    fn carry_out(&mut self, index: LogIndex, stamped: &Stamped) -> Applied {
        self.clock = self.clock.max(stamped.at);
        let content_hash = stamped.request.as_ref().map(|_| stamped.command.content_hash(&stamped.actor));
        if let Some(answer) = self.first_answer(index, stamped, content_hash.as_deref()) {
            return answer;
        }
        let (at, stamp) = (self.clock, stamped.at);
        let mut context =
            Context { index, at, stamp, actor: &stamped.actor, events: Vec::new(), fingerprints: BTreeMap::new() };
        let result = stamped.command.apply(self, &mut context);
        if result.is_ok() {
            gate::advance(self, &mut context);
            notice::record(self, &context);
        }
        let events = context.events;
        if let (Some(request), Some(content_hash)) = (&stamped.request, content_hash) {
            self.remember(request, index, content_hash, &result);
        }
        Applied { index, result, events }
    }

    /// True: whoever submitted a change cannot approve it.
    #[must_use]
    pub fn requires_second_person(&self) -> bool {
        self.requires_second_person
    }

    /// Whether a request with this id has been answered; a repeat gets the same answer.
    #[must_use]
    pub fn has_answered(&self, request: &RequestId) -> bool {
        self.requests.contains_key(request)
    }

    fn first_answer(&self, index: LogIndex, stamped: &Stamped, content_hash: Option<&str>) -> Option<Applied> {
        let request = stamped.request.as_ref()?;
        let record = self.requests.get(request)?;
        let (index, result) = if Some(record.content_hash.as_str()) == content_hash {
            (record.index, record.result.clone())
        } else {
            (index, Err(Refusal::RequestReused { request: request.clone() }))
        };
        Some(Applied { index, result, events: Vec::new() })
    }

    fn remember(
        &mut self,
        request: &RequestId,
        index: LogIndex,
        content_hash: String,
        result: &Result<Reply, Refusal>,
    ) {
        let record = request::Record { content_hash, index, at: self.clock, result: result.clone() };
        self.requests.insert(request.clone(), record);
        self.request_order.push_back(request.clone());
        while self.oldest_request_is_over() {
            if let Some(oldest) = self.request_order.pop_front() {
                self.requests.remove(&oldest);
            }
        }
    }

    fn oldest_request_is_over(&self) -> bool {
        let Some(record) = self.request_order.front().and_then(|id| self.requests.get(id)) else {
            return false;
        };
        self.request_order.len() > request::RECORDS_MAX || self.clock.since_ms(record.at) > request::RETENTION_MS
    }

    /// Lower-case hex SHA-256 of what came of every command so far. Equal on all agents at equal log index, and known without
    /// looking at the state.
    #[must_use]
    pub fn history_digest(&self) -> &str {
        &self.history
    }

    /// Lower-case hex SHA-256 of the whole state, which takes long when it is large. Equal on all agents at equal log index.
    ///
    /// # Panics
    ///
    /// Never: the state holds only text, numbers, lists and ordered maps, which always serialise.
    #[must_use]
    pub fn digest(&self) -> String {
        let bytes = serde_json::to_vec(self).expect("the state always serialises");
        crate::version::hex(&Sha256::digest(bytes))
    }
}

impl State {
    /// Log index of the newest command that was applied.
    #[must_use]
    pub fn applied(&self) -> LogIndex {
        self.applied
    }

    /// The newest stamp.
    #[must_use]
    pub fn clock(&self) -> Timestamp {
        self.clock
    }

    /// Log index at which an operator last set [`State::clock`] back. 0 if nobody has.
    #[must_use]
    pub fn clock_repaired_at(&self) -> LogIndex {
        self.clock_repaired_at
    }

    /// The cluster, once bootstrapped.
    #[must_use]
    pub fn cluster(&self) -> Option<&Cluster> {
        self.cluster.as_ref()
    }

    /// The low watermark: the newest settled version below which none is in flight.
    #[must_use]
    pub fn version(&self) -> Version {
        self.version
    }

    /// The version log, in order; entry `i` has version `i + 1`.
    #[must_use]
    pub fn version_log(&self) -> &[Entry] {
        &self.log
    }

    /// All changes, in order of submission.
    #[must_use]
    pub fn changes(&self) -> &BTreeMap<ChangeId, Change> {
        &self.changes
    }

    /// The changes that have more left to do than to [drop their journals](Change::only_keeps_journals), in order of submission.
    pub fn unfinished_changes(&self) -> impl Iterator<Item = &Change> {
        self.open_changes.iter().map(|id| &self.changes[id]).filter(|change| !change.only_keeps_journals())
    }

    /// All agents. Each has at least one node, and each node has one of them.
    #[must_use]
    pub fn agents(&self) -> &BTreeMap<AgentId, Agent> {
        &self.agents
    }

    /// The agent with this name.
    #[must_use]
    pub fn agent_named(&self, name: &str) -> Option<&Agent> {
        self.agents.values().find(|agent| agent.name == name)
    }

    /// The nodes that an agent looks after, oldest first.
    pub fn nodes_of(&self, agent: AgentId) -> impl Iterator<Item = &Node> {
        self.nodes.of_agent(agent)
    }

    /// The primary with this database id and its replicas, oldest first.
    pub fn nodes_of_database<'a>(&'a self, database_id: &str) -> impl Iterator<Item = &'a Node> + use<'a> {
        self.nodes.of_database(database_id)
    }

    #[must_use]
    pub fn nodes(&self) -> &BTreeMap<NodeId, Node> {
        &self.nodes
    }

    /// All live sessions.
    #[must_use]
    pub fn sessions(&self) -> &BTreeMap<SessionId, Session> {
        &self.sessions
    }

    /// What the sessions of each identity take, by its name.
    #[must_use]
    pub fn session_usage(&self) -> &BTreeMap<String, Usage> {
        &self.session_usage
    }

    /// When the lease of a session ran out that carries on all the same; `None` for all others.
    #[must_use]
    pub fn silent_since(&self, session: SessionId) -> Option<Timestamp> {
        self.silent_sessions.get(&session).copied()
    }

    /// The steps in flight, by version.
    pub fn flights(&self) -> impl Iterator<Item = &InFlight> {
        self.flights.values()
    }

    /// The step in flight that makes this version.
    #[must_use]
    pub fn flight(&self, version: Version) -> Option<&InFlight> {
        self.flights.get(&version)
    }

    /// The step in flight of this change.
    #[must_use]
    pub fn flight_of(&self, change: ChangeId) -> Option<&InFlight> {
        self.flights().find(|flight| flight.change == change)
    }

    /// `Some` while only a canary or a wave may execute this version.
    #[must_use]
    pub fn trial(&self, version: Version) -> Option<&Trial> {
        self.trials.get(&version)
    }

    /// Log index of an operator's newest order to compare every database's schema at once. 0 if there was none.
    #[must_use]
    pub fn schemas_asked_at(&self) -> LogIndex {
        self.schemas_asked_at
    }

    /// Log index at which the cluster last went on from a survivor or a backup, with whatever that one knew. 0 if never.
    #[must_use]
    pub fn recovered_at(&self) -> LogIndex {
        self.recovered_at
    }

    /// The audit log, oldest first.
    #[must_use]
    pub fn audit(&self) -> &VecDeque<audit::Record> {
        &self.audit
    }

    /// The newest version that clients are told to use.
    #[must_use]
    pub fn announced(&self) -> Version {
        self.newest(|stage| matches!(stage, Stage::Settling { .. }))
    }

    /// The newest version that has settled, or is in flight at a stage that `counts`.
    pub(crate) fn newest(&self, counts: impl Fn(&Stage) -> bool) -> Version {
        let is_meant = |entry: &&Entry| {
            entry.is_settled() || self.flight(entry.version).is_some_and(|flight| counts(&flight.stage))
        };
        self.entries_after(self.version).iter().rfind(is_meant).map_or(self.version, |entry| entry.version)
    }

    /// The number of the newest announcement to clients: the log index at which it was decided. 0 if there was none.
    #[must_use]
    pub fn announced_at(&self) -> LogIndex {
        self.announced_at
    }

    /// True when `session` was told of a version and has not acknowledged it.
    #[must_use]
    pub fn owes_acknowledgement(&self, session: SessionId) -> bool {
        self.flights().any(|flight| flight.stage.awaits(session))
    }

    /// The change with this name, or the newest upgrade that has a file of this name.
    #[must_use]
    pub fn change_named(&self, name: &str) -> Option<&Change> {
        self.changes.get(self.change_names.get(name)?)
    }

    /// The node with this name.
    #[must_use]
    pub fn node_named(&self, name: &str) -> Option<&Node> {
        self.nodes.named(name)
    }

    /// The version log's entry for `version`; `None` for the baseline and for versions that are not there yet.
    #[must_use]
    pub fn entry(&self, version: Version) -> Option<&Entry> {
        self.log.get(usize::try_from(version.0.checked_sub(1)?).ok()?)
    }

    /// The step that made, or is to make, the version of `entry`.
    ///
    /// # Panics
    ///
    /// Never for an entry of this state: changes and their steps are never deleted.
    #[must_use]
    pub fn record_of(&self, entry: &Entry) -> &StepRecord {
        &self.changes[&entry.change].steps[entry.step]
    }

    /// What a step in flight does.
    ///
    /// # Panics
    ///
    /// Never for a step of this state.
    #[must_use]
    pub fn step_of(&self, flight: &InFlight) -> &Step {
        &self.changes[&flight.change].steps[flight.step].step
    }

    /// The entries of the version log above `version`.
    #[must_use]
    pub fn entries_after(&self, version: Version) -> &[Entry] {
        usize::try_from(version.0).ok().and_then(|first| self.log.get(first..)).unwrap_or_default()
    }

    /// Log index of an entry's confirmation; `None` before it, and once the step is being reverted.
    #[must_use]
    pub fn confirmation(&self, entry: &Entry) -> Option<LogIndex> {
        match (&entry.outcome, self.flight(entry.version).map(|flight| &flight.stage)) {
            (Outcome::Settled { confirm, .. }, _)
            | (_, Some(Stage::Executing { confirm, .. } | Stage::Settling { confirm, .. })) => Some(*confirm),
            _ => None,
        }
    }

    /// By how many steps of one change the active nodes and live sessions are apart, for the change where that is most. Invariant 1: at
    /// most 1.
    #[must_use]
    pub fn spread(&self) -> usize {
        let active = || self.nodes.values().filter(|node| node.is_active());
        let is_uneven = |entry: &&Entry| {
            let holds = |node: &Node| node.position.holds(entry.version);
            let clients_lack_it = self.flight(entry.version).is_some_and(|flight| match &flight.stage {
                Stage::Settling { owing, .. } => !owing.is_empty(),
                _ => !self.sessions.is_empty(),
            });
            entry.is_effective() && active().any(holds) && (clients_lack_it || !active().all(holds))
        };
        let floor = active().map(|node| node.position.version).fold(self.version, Version::min);
        let mut uneven: BTreeMap<ChangeId, usize> = BTreeMap::new();
        self.entries_after(floor)
            .iter()
            .filter(is_uneven)
            .for_each(|entry| *uneven.entry(entry.change).or_default() += 1);
        uneven.into_values().max().unwrap_or(0)
    }
}

/// What several commands do.
impl State {
    pub(crate) fn require_cluster(&self) -> Result<&Cluster, Refusal> {
        self.cluster.as_ref().ok_or(Refusal::NotBootstrapped)
    }

    pub(crate) fn node(&self, id: NodeId) -> Result<&Node, Refusal> {
        self.nodes.get(&id).ok_or_else(|| Refusal::UnknownNode { name: format!("#{id}") })
    }

    pub(crate) fn require_node(&self, name: &str) -> Result<&Node, Refusal> {
        self.node_named(name).ok_or_else(|| Refusal::UnknownNode { name: name.to_owned() })
    }

    pub(crate) fn node_mut(&mut self, id: NodeId) -> Result<&mut Node, Refusal> {
        self.nodes.get_mut(&id).ok_or_else(|| Refusal::UnknownNode { name: format!("#{id}") })
    }

    pub(crate) fn change_id(&self, name: &str) -> Result<ChangeId, Refusal> {
        self.change_named(name)
            .map(|change| change.id)
            .ok_or_else(|| Refusal::UnknownChange { name: name.to_owned() })
    }

    /// As [`State::change_id`], but refuses the name of a file of an upgrade: the order would hit all its other files too.
    pub(crate) fn whole_change_id(&self, name: &str, action: &Action, verb: Verb) -> Result<ChangeId, Refusal> {
        let change = &self.changes[&self.change_id(name)?];
        if change.name != name {
            return Err(action.refused(Situation::PartOfUpgrade { upgrade: change.name.clone(), verb }));
        }
        Ok(change.id)
    }

    /// Appends steps to a change that may have been finished.
    pub(crate) fn add_steps(&mut self, id: ChangeId, steps: Vec<StepRecord>) {
        self.change_mut(id).steps.extend(steps);
        self.open_changes.insert(id);
    }

    pub(crate) fn forget_finished_changes(&mut self) {
        let changes = &self.changes;
        self.open_changes.retain(|id| changes[id].steps.iter().any(StepRecord::is_unfinished));
        self.overrides.retain(|id, _| self.open_changes.contains(id));
    }

    /// The change with an id that the state itself holds.
    pub(crate) fn change_mut(&mut self, id: ChangeId) -> &mut Change {
        self.changes.get_mut(&id).expect("changes are never deleted")
    }

    pub(crate) fn record_mut(&mut self, change: ChangeId, step: usize) -> &mut StepRecord {
        &mut self.change_mut(change).steps[step]
    }

    /// The entry of a version that the state itself holds.
    pub(crate) fn entry_mut(&mut self, version: Version) -> &mut Entry {
        &mut self.log[version.0 as usize - 1]
    }

    pub(crate) fn stage_mut(&mut self, version: Version) -> Option<&mut Stage> {
        self.flights.get_mut(&version).map(|flight| &mut flight.stage)
    }

    /// True when a step in flight can be reverted after its confirmation.
    pub(crate) fn is_reversible(&self, flight: &InFlight) -> bool {
        self.step_of(flight).revert.is_some()
    }

    /// Makes some nodes run the preflight of some steps again.
    pub(crate) fn forget_readiness(&mut self, of_step: impl Fn(&Scope) -> bool, of_node: impl Fn(NodeId) -> bool) {
        for flight in self.flights.values_mut() {
            if let Stage::Preparing { reports } = &mut flight.stage
                && reports.keys().any(|node| of_node(*node))
                && of_step(&Scope::of(self.changes[&flight.change].footprint.as_ref()))
            {
                reports.retain(|node, _| !of_node(*node));
                flight.hurried_at = self.applied;
            }
        }
    }
}

impl Context<'_> {
    /// Refuses unless the actor may submit and steer changes.
    pub(crate) fn require_operator(&self, action: &Action) -> Result<(), Refusal> {
        self.require(Role::Operator, action)
    }

    /// Refuses unless the actor is an agent of the cluster.
    pub(crate) fn require_agent(&self, action: &Action) -> Result<(), Refusal> {
        self.require(Role::Agent, action)
    }

    /// Refuses unless the actor's role includes `role`.
    pub(crate) fn require(&self, role: Role, action: &Action) -> Result<(), Refusal> {
        if self.actor.role.includes(role) {
            return Ok(());
        }
        let actor = self.actor.name.clone();
        Err(Refusal::Denied { actor, action: action.clone(), role: self.actor.role, needed: role })
    }

    /// Writes into the audit log.
    pub(crate) fn record(
        &self,
        state: &mut State,
        action: Action,
        reason: impl Into<Reason>,
        overridden: Vec<Objection>,
    ) {
        state.audit.push_back(audit::Record {
            index: self.index,
            at: self.at,
            actor: self.actor.name.clone(),
            action,
            reason: reason.into(),
            overridden,
        });
        if state.audit.len() > audit::RECORDS_MAX {
            state.audit.pop_front();
        }
    }
}

/// The longest reason, in bytes: thousands of them are kept.
const REASON_BYTES_MAX: usize = 2_000;

/// Refuses a reason that is missing or too long.
pub(crate) fn require_reason(reason: &str, action: &Action) -> Result<(), Refusal> {
    if reason.len() > REASON_BYTES_MAX {
        return Err(Refusal::ReasonTooLong { action: action.clone(), bytes_max: REASON_BYTES_MAX });
    }
    if reason.trim().is_empty() {
        return Err(Refusal::ReasonMissing { action: action.clone() });
    }
    Ok(())
}
