//! Members, the status of the cluster and the audit log.

use super::{Error, enumeration, list, optional, present, required, same_variants};
use crate::{v1, view};
use lockstep_core::node::{Addresses, Agent, Fingerprint, Node, Role, Status, Subscriber};
use lockstep_core::parking::Parking;
use lockstep_core::tenant_schema::TenantSchema;
use lockstep_core::{AgentId, Difference, Drift, LogIndex, NodeId, Position, Timestamp, Version};

same_variants!(v1::NodeRole, Role, Primary, Replica);
same_variants!(v1::Health, view::Health, Healthy, Degraded, Unreachable, Unknown);
same_variants!(v1::RaftRole, view::RaftRole, Voter, Learner);

fn position(version: u64, beyond: Vec<u64>) -> Position {
    Position { version: Version(version), beyond: beyond.into_iter().map(Version).collect() }
}

impl From<Agent> for v1::Agent {
    fn from(Agent { id, name, addresses }: Agent) -> Self {
        Self { id: id.0, name, peer_address: addresses.peer, client_address: addresses.client }
    }
}

impl From<v1::Agent> for Agent {
    fn from(v1::Agent { id, name, peer_address: peer, client_address: client }: v1::Agent) -> Self {
        Self { id: AgentId(id), name, addresses: Addresses { peer, client } }
    }
}

impl From<Node> for v1::Node {
    fn from(node: Node) -> Self {
        let holds_gates = matches!(node.status, Status::CatchingUp { holds_gates: true, .. });
        let (state, reason, since) = match node.status {
            Status::CatchingUp { since, .. } => (v1::NodeState::CatchingUp, String::new(), Some(since)),
            Status::Active => (v1::NodeState::Active, String::new(), None),
            Status::Quarantined { reason, since } => (v1::NodeState::Quarantined, reason, Some(since)),
        };
        Self {
            id: node.id.0,
            name: node.name,
            role: v1::NodeRole::from(node.role).into(),
            agent_id: node.agent_id.0,
            database_id: node.database_id,
            state: state.into(),
            state_reason: reason,
            state_since_ms: since.map(|at| at.0),
            version: node.position.version.0,
            fingerprint: node.fingerprint.0,
            joined_at_ms: node.joined_at.0,
            holds_gates,
            drift: node.drift.map(Into::into),
            parking: node.parking.map(Into::into),
            labels: node.labels.into_iter().collect(),
            own_indexes: node.own_indexes.into_iter().collect(),
            tenant_schema: node
                .tenant_schema
                .map(|TenantSchema { host, template }| v1::TenantSchema { host, template }),
            subscriber: node.subscriber.map(|kind| v1::Subscriber { is_partial: kind == Subscriber::Partial }),
            versions_beyond: node.position.beyond.iter().map(|version| version.0).collect(),
        }
    }
}

impl TryFrom<v1::Node> for Node {
    type Error = Error;

    fn try_from(node: v1::Node) -> Result<Self, Error> {
        let since = || present("state_since_ms", node.state_since_ms).map(Timestamp);
        let status = match node.state() {
            v1::NodeState::Unspecified => return Err(Error::new("state", "is not set")),
            v1::NodeState::CatchingUp => Status::CatchingUp { since: since()?, holds_gates: node.holds_gates },
            v1::NodeState::Active => Status::Active,
            v1::NodeState::Quarantined => Status::Quarantined { since: since()?, reason: node.state_reason },
        };
        Ok(Self {
            id: NodeId(node.id),
            name: node.name,
            role: enumeration::<v1::NodeRole, _>("role", node.role)?,
            agent_id: AgentId(node.agent_id),
            database_id: node.database_id,
            status,
            position: position(node.version, node.versions_beyond),
            drift: optional("drift", node.drift)?,
            fingerprint: Fingerprint(node.fingerprint),
            joined_at: Timestamp(node.joined_at_ms),
            parking: node.parking.map(Into::into),
            labels: node.labels.into_iter().collect(),
            own_indexes: node.own_indexes.into_iter().collect(),
            tenant_schema: node
                .tenant_schema
                .map(|v1::TenantSchema { host, template }| TenantSchema { host, template }),
            subscriber: node
                .subscriber
                .map(|kind| if kind.is_partial { Subscriber::Partial } else { Subscriber::Full }),
        })
    }
}

impl From<Parking> for v1::Parking {
    fn from(Parking { by, reason, since, is_automatic }: Parking) -> Self {
        Self { by, reason, since_ms: since.0, is_automatic }
    }
}

impl From<v1::Parking> for Parking {
    fn from(v1::Parking { by, reason, since_ms, is_automatic }: v1::Parking) -> Self {
        Self { by, reason, since: Timestamp(since_ms), is_automatic }
    }
}

impl From<Drift> for v1::SchemaDrift {
    fn from(drift: Drift) -> Self {
        Self {
            objects: drift.objects.into_iter().map(|(name, hash)| (name, hash.unwrap_or_default().0)).collect(),
            since_ms: drift.since.0,
            adoptable: drift.adoptable.into_iter().collect(),
            differences: drift.differences.into_iter().map(Into::into).collect(),
            differences_left_out: drift.left_out,
        }
    }
}

impl TryFrom<v1::SchemaDrift> for Drift {
    type Error = Error;

    fn try_from(drift: v1::SchemaDrift) -> Result<Self, Error> {
        let found = |(name, hash): (String, String)| (name, (!hash.is_empty()).then_some(Fingerprint(hash)));
        Ok(Self {
            objects: drift.objects.into_iter().map(found).collect(),
            since: Timestamp(drift.since_ms),
            adoptable: drift.adoptable.into_iter().collect(),
            differences: list("differences", drift.differences)?,
            left_out: drift.differences_left_out,
        })
    }
}

impl From<Difference> for v1::SchemaDifference {
    fn from(difference: Difference) -> Self {
        let Difference { owner, object, found, expected } = difference;
        Self { owner, object, found, expected }
    }
}

impl TryFrom<v1::SchemaDifference> for Difference {
    type Error = Error;

    fn try_from(difference: v1::SchemaDifference) -> Result<Self, Error> {
        let v1::SchemaDifference { owner, object, found, expected } = difference;
        Ok(Self { owner, object, found, expected })
    }
}

impl From<view::Member> for v1::Member {
    fn from(member: view::Member) -> Self {
        let raft_role = member.raft_role.map_or(v1::RaftRole::Unspecified, v1::RaftRole::from);
        Self {
            node: Some(member.node.into()),
            agent: Some(member.agent.into()),
            raft_role: raft_role.into(),
            is_leader: member.is_leader,
            health: v1::Health::from(member.health).into(),
            health_message: member.health_message,
            last_seen_age_ms: member.last_seen_age_ms,
            matched_index: member.matched_index.map(|index| index.0),
            progress: member.progress.into_iter().map(Into::into).collect(),
            replication_lag_ms: member.replication_lag_ms,
        }
    }
}

impl TryFrom<v1::Member> for view::Member {
    type Error = Error;

    fn try_from(member: v1::Member) -> Result<Self, Error> {
        let raft_role = match member.raft_role() {
            v1::RaftRole::Unspecified => None,
            role => Some(view::RaftRole::try_from(role)?),
        };
        Ok(Self {
            node: required("node", member.node)?,
            agent: present("agent", member.agent)?.into(),
            raft_role,
            is_leader: member.is_leader,
            health: enumeration::<v1::Health, _>("health", member.health)?,
            health_message: member.health_message,
            last_seen_age_ms: member.last_seen_age_ms,
            matched_index: member.matched_index.map(LogIndex),
            progress: list("progress", member.progress)?,
            replication_lag_ms: member.replication_lag_ms,
        })
    }
}

impl From<view::ClusterStatus> for v1::ClusterStatus {
    fn from(status: view::ClusterStatus) -> Self {
        Self {
            cluster_id: status.cluster_id,
            engine: v1::Engine::from(status.engine).into(),
            leader_agent_id: status.leader.map(|id| id.0),
            term: status.term,
            this_agent_id: status.this_agent.0,
            this_program_version: status.this_program_version,
            members: status.members.into_iter().map(Into::into).collect(),
            settled_version: status.settled.version.0,
            settled_beyond: status.settled.beyond.iter().map(|version| version.0).collect(),
            announced_version: status.announced_version.0,
            history_digest: status.history_digest,
            revision: status.revision.0,
            sessions: status.sessions,
            version_spread: status.version_spread,
            gates: status.gates.into_iter().map(Into::into).collect(),
            warnings: status.warnings.into_iter().map(Into::into).collect(),
            format: status.format.map(Into::into),
        }
    }
}

impl TryFrom<v1::ClusterStatus> for view::ClusterStatus {
    type Error = Error;

    fn try_from(status: v1::ClusterStatus) -> Result<Self, Error> {
        Ok(Self {
            cluster_id: status.cluster_id,
            engine: enumeration::<v1::Engine, _>("engine", status.engine)?,
            leader: status.leader_agent_id.map(AgentId),
            term: status.term,
            this_agent: AgentId(status.this_agent_id),
            this_program_version: status.this_program_version,
            members: list("members", status.members)?,
            settled: position(status.settled_version, status.settled_beyond),
            announced_version: Version(status.announced_version),
            history_digest: status.history_digest,
            revision: LogIndex(status.revision),
            sessions: status.sessions,
            version_spread: status.version_spread,
            gates: list("gates", status.gates)?,
            warnings: list("warnings", status.warnings)?,
            format: status.format.map(Into::into),
        })
    }
}

impl From<view::ClusterFormat> for v1::ClusterFormat {
    fn from(view::ClusterFormat { current, newest, blocked_by }: view::ClusterFormat) -> Self {
        Self { current, newest, blocked_by }
    }
}

impl From<v1::ClusterFormat> for view::ClusterFormat {
    fn from(v1::ClusterFormat { current, newest, blocked_by }: v1::ClusterFormat) -> Self {
        Self { current, newest, blocked_by }
    }
}

impl From<view::Warning> for v1::Warning {
    fn from(warning: view::Warning) -> Self {
        let remedies = warning.remedies.into_iter().map(Into::into).collect();
        Self { kind: warning.kind, message: warning.message, remedy: warning.remedy, remedies }
    }
}

impl TryFrom<v1::Warning> for view::Warning {
    type Error = Error;

    fn try_from(warning: v1::Warning) -> Result<Self, Error> {
        let remedies = super::gate::remedies(warning.remedies);
        Ok(Self { kind: warning.kind, message: warning.message, remedy: warning.remedy, remedies })
    }
}

impl From<view::AuditRecord> for v1::AuditRecord {
    fn from(record: view::AuditRecord) -> Self {
        Self {
            index: record.index.0,
            at_ms: record.at.0,
            actor: record.actor,
            action: record.action,
            reason: record.reason,
            overridden: record.overridden,
        }
    }
}

impl TryFrom<v1::AuditRecord> for view::AuditRecord {
    type Error = Error;

    fn try_from(record: v1::AuditRecord) -> Result<Self, Error> {
        Ok(Self {
            index: LogIndex(record.index),
            at: Timestamp(record.at_ms),
            actor: record.actor,
            action: record.action,
            reason: record.reason,
            overridden: record.overridden,
        })
    }
}
