//! The one verdict on a cluster, and how each gate and node counts in it.

use lockstep_core::blocker::{Blocker, CauseKind, Subject};
use lockstep_core::node::Status;
use lockstep_core::progress::{Activity, Progress};
use lockstep_core::{NodeId, Version};
use lockstep_proto::view::{ClusterStatus, Gate, Health, Member, Warning, count};
use std::collections::BTreeMap;
use std::fmt;

/// Every step waits a moment for its clients. That is no news.
const MOMENT_MS: u64 = 2_000;

/// How something is going; the most alarming first. It displays as its name in lower case.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Tone {
    /// A person must look.
    Bad,
    /// A person should look.
    Care,
    /// It goes on by itself.
    Busy,
    /// Beside the point.
    Faint,
    /// As it should be.
    Good,
}

impl fmt::Display for Tone {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::Bad => "bad",
            Self::Care => "care",
            Self::Busy => "busy",
            Self::Faint => "faint",
            Self::Good => "good",
        })
    }
}

/// The worst that is true of a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    /// How bad it is.
    pub tone: Tone,
    /// E.g. `2 changes are blocked`.
    pub text: String,
}

impl Verdict {
    /// `findings` are warnings beside the cluster's own. `is_current` is false when the answering agent reaches no majority.
    #[must_use]
    pub fn of(status: &ClusterStatus, findings: &[Warning], is_current: bool) -> Self {
        let nodes = Nodes::of(&status.members);
        let gates = |tone: Tone| status.gates.iter().filter(|gate| nodes.tone(gate) == tone).count();
        let troubled = Vec::from_iter(
            status.members.iter().map(|member| condition(member).0).filter(|tone| *tone < Tone::Busy),
        );
        // Agents accept changes without a rehearsal by default.
        let warnings = status.warnings.iter().chain(findings).filter(|warning| warning.kind != "rehearsal");
        let only_keeps =
            |gate: &&Gate| gate.gate.blockers.iter().all(|blocker| blocker.cause == Some(CauseKind::Housekeeping));
        let running = status.gates.len() - status.gates.iter().filter(only_keeps).count();

        let attention = ["needs attention", "need attention"];
        let findings = [
            (Tone::Bad, gates(Tone::Bad), "change", ["is blocked", "are blocked"]),
            (Tone::Care, gates(Tone::Care), "change", ["is waiting", "are waiting"]),
            (troubled.iter().copied().min().unwrap_or(Tone::Care), troubled.len(), "node", attention),
            (Tone::Care, warnings.count(), "warning", attention),
            (Tone::Busy, running, "change", ["is in progress", "are in progress"]),
        ];
        let (tone, text) =
            match findings.into_iter().filter(|(_, number, ..)| *number > 0).min_by_key(|(tone, ..)| *tone) {
                _ if !is_current => (Tone::Bad, "no contact with the cluster".to_owned()),
                Some((tone, number, what, verbs)) => {
                    (tone, format!("{} {}", count(number as u64, what), verbs[usize::from(number > 1)]))
                }
                None => (Tone::Good, "nothing is waiting".to_owned()),
            };
        Self { tone, text }
    }
}

/// The most alarming thing about a node.
#[must_use]
pub fn condition(member: &Member) -> (Tone, &'static str) {
    match (&member.node.status, member.health) {
        _ if member.node.parking.is_some() => (Tone::Care, "parked"),
        (_, Health::Unreachable) => (Tone::Bad, "unreachable"),
        (Status::Quarantined { .. }, _) => (Tone::Bad, "quarantined"),
        _ if member.node.drift.is_some() => (Tone::Care, "drifted"),
        (_, Health::Degraded) => (Tone::Care, "degraded"),
        (_, Health::Unknown) => (Tone::Care, "not heard from"),
        (Status::CatchingUp { .. }, _) => (Tone::Busy, "catching up"),
        (Status::Active, Health::Healthy) => (Tone::Good, "healthy"),
    }
}

/// True when work is throttled, fails, or waits for a lock.
#[must_use]
pub fn is_hindered(work: &Progress) -> bool {
    work.last_error.is_some() || !work.blockers.is_empty() || !work.stop_reasons.is_empty()
}

/// True when work gets on with this version.
#[must_use]
pub fn is_advancing(work: &Progress, version: Option<Version>) -> bool {
    let is_busy = matches!(
        work.activity,
        Activity::Executing | Activity::Reverting | Activity::AwaitingItsTurn | Activity::Soaking
    );
    work.version == version && is_busy && !is_hindered(work)
}

/// True when a change only waits for other changes: those are the cause.
#[must_use]
pub fn is_queued(gate: &Gate) -> bool {
    gate.gate.blockers.iter().all(|blocker| matches!(blocker.subject, Subject::Change(_)))
}

/// A cluster's nodes, which tell whether a wait for them ends by itself.
pub struct Nodes<'a>(BTreeMap<NodeId, &'a Member>);

impl<'a> Nodes<'a> {
    #[must_use]
    pub fn of(members: &'a [Member]) -> Self {
        Self(members.iter().map(|member| (member.node.id, member)).collect())
    }

    /// `Bad` when a gate is overdue, `Care` when somebody should look, and `Busy` otherwise.
    #[must_use]
    pub fn tone(&self, gate: &Gate) -> Tone {
        match gate.is_blocked {
            true => Tone::Bad,
            false if gate.gate.blockers.iter().any(self.troubled(gate)) => Tone::Care,
            false => Tone::Busy,
        }
    }

    /// Tells which waits of a gate do not end by themselves as things are.
    pub fn troubled<'s>(&'s self, gate: &'s Gate) -> impl Fn(&Blocker) -> bool + 's {
        let answering = |blocker: &Blocker| {
            let Subject::Node(id) = blocker.subject else { return None };
            let is_heard = |member: &&Member| matches!(member.health, Health::Healthy | Health::Degraded);
            self.0
                .get(&id)
                .copied()
                .filter(is_heard)
                .filter(|_| blocker.cause != Some(CauseKind::DatabaseUnavailable))
        };
        let works =
            |member: &Member| member.progress.iter().any(|report| is_advancing(&report.work, gate.gate.version));
        let some_node_works = gate.gate.blockers.iter().filter_map(answering).any(works);

        move |blocker| {
            let is_on_its_way = |member: &Member| {
                // A replica cannot have the step before its primary.
                let advances = if member.node.is_primary() { works(member) } else { some_node_works };
                advances || (blocker.is_at_work && !member.progress.iter().any(|report| is_hindered(&report.work)))
            };
            match blocker.subject {
                Subject::Time(_) | Subject::Change(_) => false,
                Subject::Operator(_) => true,
                _ => {
                    gate.now.since_ms(blocker.since) >= MOMENT_MS && !answering(blocker).is_some_and(is_on_its_way)
                }
            }
        }
    }
}
