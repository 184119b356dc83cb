//! What is proposed, and what comes of it.

use lockstep_core::command::{Actor, Command, Role};
use lockstep_core::{AgentId, Event, LogIndex, Refusal, Reply, RequestId, State};
use serde::{Deserialize, Serialize};

/// A command on its way to the leader, who adds the time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Proposal {
    /// Makes the command take effect at most once, and therefore safe to repeat.
    pub request: Option<RequestId>,
    /// Who asks, as the agent that was asked has authenticated it.
    pub actor: Actor,
    /// What the leader sees for itself that by, when another agent forwards the proposal.
    #[serde(default)]
    pub proof: Proof,
    pub command: Command,
}

/// What a caller showed to the agent that it called. It travels between agents and is never logged.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Proof {
    #[default]
    None,
    /// The secret of a token: no agent can act for a person who did not ask it to.
    Secret(String),
    /// The hash of a certificate's public key. That the caller has the private key, the leader cannot see: it believes voters, who could
    /// lead and act for anybody themselves.
    Certificate(String),
}

impl Proof {
    /// Whether it proves to the leader that `actor` asks. `by_voter`: whether a voter has forwarded it.
    #[must_use]
    pub fn proves(&self, actor: &Actor, state: &State, by_voter: bool) -> bool {
        let token = match self {
            Self::Secret(secret) => state.token(&lockstep_core::token::hash(secret)),
            Self::Certificate(hash) if by_voter => state.token(hash),
            Self::None | Self::Certificate(_) => None,
        };
        token.is_some_and(|token| {
            token.name == actor.name && token.role == actor.role && !token.has_expired(state.clock())
        })
    }
}

impl std::fmt::Debug for Proof {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("(secret)")
    }
}

impl Proposal {
    /// What an agent of the cluster asks by itself.
    #[must_use]
    pub fn of_agent(agent_name: &str, command: Command) -> Self {
        let actor = Actor { name: format!("agent {agent_name}"), role: Role::Agent };
        Self { request: None, actor, proof: Proof::default(), command }
    }

    /// Why node `sender` may not forward it; `None` if it may.
    pub(crate) fn objection(&self, state: &State, sender: AgentId, is_voter: bool) -> Option<String> {
        let Actor { name, role } = &self.actor;
        if *role == Role::Agent {
            let is_own = state.agents().get(&sender).is_none_or(|agent| *name == format!("agent {}", agent.name));
            let is_own = is_own && Self::is_report_of(&self.command, state, sender);
            return (!is_own).then(|| format!("node {sender} does not speak for {name}"));
        }
        (!self.proof.proves(&self.actor, state, is_voter))
            .then(|| format!("{name} has not proved the role {role} to the leader"))
    }
}

/// A command that stands in the log for good.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Committed {
    /// Where it took effect: for a repeat of a request, the place of the first one.
    pub index: LogIndex,
    /// What the state answered.
    pub result: Result<Reply, Refusal>,
    /// What changed. Empty for a refusal and for a repeat.
    pub events: Vec<Event>,
}

impl Proposal {
    /// Whether an agent may propose this for its own nodes through another agent. All else that agents propose, they propose as leaders.
    fn is_report_of(command: &Command, state: &State, sender: AgentId) -> bool {
        match command {
            Command::ReportBatch { reports } => {
                reports.iter().all(|report| Self::is_report_of(report, state, sender))
            }
            Command::MoveAgent { agent, .. }
            | Command::AddNode { agent, .. }
            | Command::AddSchema { agent, .. } => *agent == sender,
            Command::ReportCaughtUp { node, .. }
            | Command::ReportDrift { node, .. }
            | Command::ReportLedgerMismatch { node, .. }
            | Command::ReportObservation { node, .. }
            | Command::ReportPreparation { node, .. }
            | Command::ReportExecuted { node, .. }
            | Command::ReportExecuteFailed { node, .. }
            | Command::ReportReverted { node, .. }
            | Command::ReportRevertFailed { node, .. }
            | Command::ReportDropped { node }
            | Command::ReportPromoted { node }
            | Command::ReportOwnIndexes { node, .. }
            | Command::ReportConnections { node, .. }
            | Command::ReportBreach { node, .. } => match state.nodes().get(node) {
                Some(node) => node.agent_id == sender,
                // A new leader may not have read its state yet. An agent's first node has the agent's id.
                None => node.0 == sender.0,
            },
            // Every agent sees callers of its own.
            Command::RecordTokenUse { .. } => true,
            // Of an agent that led a moment ago. The state knows by itself whether the time has come.
            Command::Wake {} => true,
            // Repeated by the first agent, which may not have read its state yet. A cluster is made once.
            Command::Bootstrap { .. } => true,
            _ => false,
        }
    }

    /// True when applying the command a second time does no harm, so that a lost answer may be followed by a repeat.
    pub(crate) fn repeatable(&self) -> bool {
        self.request.is_some()
            || matches!(
                self.command,
                Command::MoveAgent { .. }
                    | Command::ReportCaughtUp { .. }
                    | Command::ReportDrift { .. }
                    | Command::ReportConnections { .. }
                    | Command::ReportPreparation { .. }
                    | Command::ReportExecuted { .. }
                    | Command::ReportExecuteFailed { .. }
                    | Command::ReportReverted { .. }
                    | Command::ReportRevertFailed { .. }
                    | Command::Acknowledge { .. }
                    | Command::CloseSession { .. }
                    | Command::ResumeSession { .. }
                    | Command::ExpireSession { .. }
            )
    }
}
