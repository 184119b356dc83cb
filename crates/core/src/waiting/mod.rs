//! Whom each stage waits for. The lists are lazy: a gate asks only whether there is a first one.

mod releases;

use crate::advice::Advice;
use crate::blocker::{Blocker, Gate, Subject};
use crate::canary::Trial;
use crate::change::{Change, StepStatus};
use crate::footprint::Scope;
use crate::ids::{ChangeId, NodeId, SessionId, Timestamp};
use crate::in_flight::{Failure, InFlight, Measurement, Obstacle, Preparation, Stage};
use crate::message::{ApprovalNeed, BeforeAdopting, Cause, Objection, Remedy};
use crate::node::{Node, Role, Status};
use crate::session::{Incompatibility, Session};
use crate::state::State;
use crate::step::{Phase, Step};
use crate::turn::Contention;
use std::collections::{BTreeMap, BTreeSet};

/// A blocker, before it is put into words.
pub(crate) struct Wait<'a> {
    pub(crate) subject: Subject,
    name: String,
    cause: Cause,
    remedy: Remedy<'a>,
    since: Timestamp,
}

impl From<Wait<'_>> for Blocker {
    fn from(Wait { subject, name, cause, remedy, since }: Wait<'_>) -> Self {
        let is_at_work =
            matches!(cause, Cause::NotReported | Cause::NotExecuted | Cause::NotReverted | Cause::NotRecorded);
        let Advice { text: remedy, commands: remedies } = remedy.advice();
        Self {
            subject,
            name,
            is_at_work,
            reason: cause.to_string(),
            remedy,
            since,
            cause: Some(cause.kind()),
            remedies,
        }
    }
}

impl From<Wait<'_>> for Objection {
    fn from(Wait { name, cause, .. }: Wait<'_>) -> Self {
        Self::Blocker { name, cause }
    }
}

type Waits<'a> = Box<dyn Iterator<Item = Wait<'a>> + 'a>;

impl State {
    /// What each unfinished change waits for, those with a step in flight first.
    #[must_use]
    pub fn gates(&self) -> Vec<Gate> {
        self.queue().into_iter().filter_map(|change| self.gate_of(change.id)).collect()
    }

    /// What one change waits for; `None` when nothing of it is left to do.
    #[must_use]
    pub fn gate_of(&self, id: ChangeId) -> Option<Gate> {
        let (gate, waits) = self.waits_of(self.changes.get(&id)?)?;
        Some(Gate { blockers: waits.map(Blocker::from).collect(), ..gate })
    }

    /// What the gates wait for from these nodes, each cause once.
    pub(crate) fn blockers_among(&self, nodes: &BTreeSet<NodeId>) -> Vec<Objection> {
        let waits =
            self.queue().into_iter().filter_map(|change| self.waits_of(change)).flat_map(|(_, waits)| waits);
        let own = waits.filter(|wait| matches!(wait.subject, Subject::Node(id) if nodes.contains(&id)));
        let mut objections = Vec::new();
        for objection in own.map(Objection::from) {
            if !objections.contains(&objection) {
                objections.push(objection);
            }
        }
        objections
    }

    fn waits_of(&self, change: &Change) -> Option<(Gate, Waits<'_>)> {
        let mut gate = self.standing(change)?;
        let waits: Waits<'_> = if let Some(flight) = self.flight_of(change.id) {
            self.flight_blockers(flight)
        } else if let Some(before) = self.blocker_of(change).and_then(|before| self.standing(before)) {
            gate.blocked_at = gate.blocked_at.max(before.blocked_at);
            Box::new(std::iter::once(self.behind(before, None)))
        } else {
            Box::new(self.turn_blockers(change.id, gate.step))
        };
        Some((gate, waits))
    }

    /// Where a change stands: its gate without the blockers.
    pub(crate) fn standing(&self, change: &Change) -> Option<Gate> {
        let flight = self.flight_of(change.id);
        let step = flight.map(|flight| flight.step).or_else(|| change.next_step())?;
        let (stage, since) = match (flight, &change.steps[step].status) {
            (Some(flight), _) => (flight.stage.name(), flight.since),
            (None, StepStatus::AwaitingApproval { since }) => ("awaiting_approval", *since),
            (None, _) => ("queued", change.moved_at()),
        };
        // Nothing is wrong with a step that waits on purpose.
        let kept_until = self.kept_until(change.id).filter(|_| flight.is_none()).unwrap_or(since);
        let soak_ms = change.canary.as_ref().filter(|_| flight.is_some()).map_or(0, |canary| canary.soak_ms);
        Some(Gate {
            change: change.id,
            change_name: change.name.clone(),
            step,
            step_name: change.steps[step].step.name.clone(),
            version: flight.map(|flight| flight.version),
            stage: stage.to_owned(),
            since,
            blocked_at: Timestamp(
                since.max(kept_until).0.saturating_add(soak_ms).saturating_add(change.block_deadline_ms),
            ),
            blockers: Vec::new(),
        })
    }

    /// True when [`State::flight_blockers`] has any. While reports are coming in, their number tells that without a look at each node.
    pub(crate) fn is_blocked(&self, flight: &InFlight) -> bool {
        let reports = match &flight.stage {
            Stage::Preparing { reports } => Some(reports.len()),
            Stage::Executing { executed, .. } if self.trial(flight.version).is_none() => Some(executed.len()),
            Stage::Reverting { reverted, .. } => Some(reverted.len()),
            Stage::Executing { .. } | Stage::Settling { .. } => None,
        };
        let lacks_reports = reports.is_some_and(|count| count + self.nodes.unusual().len() < self.nodes.len());
        let has_blocker = || self.flight_blockers(flight).next().is_some();
        debug_assert!(!lacks_reports || has_blocker());
        lacks_reports || has_blocker()
    }

    /// Whom the present stage of a step in flight waits for.
    pub(crate) fn flight_blockers<'a>(&'a self, flight: &'a InFlight) -> Waits<'a> {
        let (since, change) = (flight.since, &self.changes[&flight.change]);
        match &flight.stage {
            Stage::Preparing { reports } => {
                // Nodes do not prepare a step while it has to wait for another one.
                let contender = self.contender(flight).and_then(|(other, why)| self.contended(other, why));
                let unprepared = contender.is_none().then(|| self.unprepared(change, reports, since));
                let nodes = self.unfit(change).chain(contender).chain(unprepared.into_iter().flatten());
                let releases = std::iter::once(flight).flat_map(|flight| self.unready_releases(flight));
                Box::new(self.held(change).chain(nodes).chain(self.unready(flight)).chain(releases))
            }
            Stage::Executing { executed, failures, .. } => {
                let trial = self.trial(flight.version);
                if let Some(trial) = trial.filter(|trial| trial.is_soaking(executed)) {
                    let held = self
                        .soaking(flight, trial, executed)
                        .next()
                        .map(|_| self.held(change))
                        .into_iter()
                        .flatten();
                    return Box::new(held.chain(self.unfit(change)).chain(self.soaking(flight, trial, executed)));
                }
                let is_due = move |node: &&Node| {
                    !executed.contains_key(&node.id) && trial.is_none_or(|trial| trial.includes(node.id))
                };
                let mut unexecuted = self
                    .fit(change)
                    .filter(is_due)
                    .map(move |node| match self.awaited_job(node, flight.version) {
                        Some(job) => {
                            of_node(node, Cause::Job { job: job.to_owned() }, Remedy::RunJob { job }, since)
                        }
                        None => unexecuted(node, (change, self.step_of(flight)), failures, since),
                    })
                    .peekable();
                // Nodes do not execute while the change is held; what they have executed already is no reason to wait.
                let held = unexecuted.peek().is_some().then(|| self.held(change));
                Box::new(held.into_iter().flatten().chain(self.unfit(change)).chain(unexecuted))
            }
            Stage::Settling { owing, .. } => Box::new(self.unfit(change).chain(self.owing(flight, owing))),
            Stage::Reverting { owing, reverted, failures, .. } => {
                let waiting = move |node: &&Node| node.counts() && !reverted.contains(&node.id);
                let is_accepting = flight.stage.is_accepting();
                Box::new(self.owing(flight, owing).chain(self.nodes.values().filter(waiting).map(move |node| {
                    match is_accepting {
                        true => unaccepted(node, failures, since),
                        false => unreverted(node, change, failures, since),
                    }
                })))
            }
        }
    }

    /// What a step waits for whose turn has come: people, a time, and nodes that are not what they should be.
    pub(crate) fn turn_blockers(&self, id: ChangeId, step: usize) -> impl Iterator<Item = Wait<'_>> {
        let change = &self.changes[&id];
        let approval = change.steps[step].awaits_approval().then(|| Wait {
            subject: Subject::Operator(id),
            name: change.name.clone(),
            cause: self.approval(&change.steps[step].step),
            remedy: Remedy::Approve { change: &change.name },
            since: match change.steps[step].status {
                StepStatus::AwaitingApproval { since } => since,
                _ => self.clock,
            },
        });
        // A time that has come is no answer to what is still waited for.
        let is_alone =
            self.held(change).next().is_none() && approval.is_none() && self.unfit(change).next().is_none();
        let kept = self.retention(id, step).filter(|(_, until)| *until > self.clock || is_alone);
        let kept = kept.map(|(since, _)| Wait {
            subject: Subject::Time(id),
            name: change.name.clone(),
            cause: match change.steps[step].step.is_housekeeping {
                true => Cause::Housekeeping { retention_ms: change.retention_ms },
                false => Cause::Retention { retention_ms: change.retention_ms },
            },
            remedy: Remedy::EndRetention { change: &change.name },
            since,
        });
        self.held(change).chain(approval).chain(kept).chain(self.unfit(change))
    }

    fn approval(&self, step: &Step) -> Cause {
        let need = match step {
            Step { approval_reason: reason, .. } if !reason.is_empty() => {
                ApprovalNeed::Stated { reason: reason.clone() }
            }
            Step { revert: None, .. } => ApprovalNeed::Irreversible,
            Step { phase: Phase::Contract, .. } => ApprovalNeed::Contract,
            _ if self.requires_second_person => ApprovalNeed::SecondPerson,
            _ => ApprovalNeed::Planned,
        };
        let is_unseen = step.phase == Phase::Contract && !self.knows_clients();
        Cause::Approval { step: step.name.clone(), need, is_unseen }
    }

    fn contended(&self, other: &InFlight, contention: Contention) -> Option<Wait<'_>> {
        Some(self.behind(self.standing(&self.changes[&other.change])?, Some(contention)))
    }

    /// Another change that has to move first.
    fn behind(&self, first: Gate, contention: Option<Contention>) -> Wait<'_> {
        let change = &self.changes[&first.change].name;
        Wait {
            subject: Subject::Change(first.change),
            name: first.change_name,
            cause: Cause::Behind { contention, step: first.step_name, stage: first.stage },
            remedy: match contention {
                Some(Contention::HeavyWork) => Remedy::LetPass { change },
                _ => Remedy::ShowChange { change },
            },
            since: first.since,
        }
    }

    fn soaking<'a>(
        &'a self,
        flight: &'a InFlight,
        trial: &'a Trial,
        executed: &'a BTreeMap<NodeId, Measurement>,
    ) -> impl Iterator<Item = Wait<'a>> {
        let (change, since) = (&self.changes[&flight.change], flight.since);
        let (step, soak_ms) =
            (&self.step_of(flight).name, change.canary.as_ref().map_or(0, |canary| canary.soak_ms));
        let observing = self.fit(change).filter(|node| trial.awaits(node, executed));
        observing.map(move |node| {
            let cause = match (trial.wave, trial.includes(node.id)) {
                (None, true) => Cause::Canary { soak_ms },
                (None, false) => Cause::ControlGroup { soak_ms },
                (Some(wave), true) => Cause::InWave { wave, soak_ms },
                (Some(wave), false) => Cause::ComparedWithWave { wave, soak_ms },
            };
            of_node(node, cause, Remedy::EndSoak { change: &change.name, step }, since)
        })
    }

    fn held<'a>(&'a self, change: &'a Change) -> impl Iterator<Item = Wait<'a>> {
        change.holds.iter().map(|(name, hold)| Wait {
            subject: Subject::Operator(change.id),
            name: change.name.clone(),
            cause: Cause::Paused { hold: name.clone(), by: hold.by.clone(), reason: hold.reason.clone() },
            remedy: Remedy::Resume { change: &change.name, hold: name },
            since: hold.at,
        })
    }

    /// What stops every move forward of a change: nobody to move, and nodes that are not what they should be.
    fn unfit<'a>(&'a self, change: &'a Change) -> impl Iterator<Item = Wait<'a>> {
        self.nobody().into_iter().chain(self.nodes.unusual().filter(|node| node.counts()).flat_map(|node| {
            let drift = node.drift.as_ref().filter(|_| self.is_blocked_by_drift(change.id, node));
            inactive(node).into_iter().chain(drift.map(|drift| {
                let cause = Cause::Drifted { drift: drift.within(&self.guarded(change.id)) };
                of_node(node, cause, self.repair(node), drift.since)
            }))
        }))
    }

    /// The active nodes that [`State::unfit`] does not name.
    fn fit<'a>(&'a self, change: &'a Change) -> impl Iterator<Item = &'a Node> + 'a {
        self.nodes.values().filter(|node| node.is_active() && !self.is_blocked_by_drift(change.id, node))
    }

    /// True when a node has drift in an object that this change uses.
    #[must_use]
    pub fn is_blocked_by_drift(&self, change: ChangeId, node: &Node) -> bool {
        let Some(drift) = &node.drift else { return false };
        // The node may have reported it before the change that explains it was submitted.
        let (guarded, ahead) = (self.guarded(change), Vec::from_iter(self.scopes_ahead(node)));
        drift.objects.keys().any(|name| guarded.uses(name) && !ahead.iter().any(|scope| scope.owns(name)))
    }

    /// True when some change waits because of this node's drift.
    #[must_use]
    pub fn drift_blocks_a_change(&self, node: &Node) -> bool {
        self.unfinished_changes().any(|change| self.is_blocked_by_drift(change.id, node))
    }

    /// After a recovery, any drift may be the work of changes that the cluster has forgotten.
    fn guarded(&self, change: ChangeId) -> Scope {
        if self.is_unproved { Scope::default() } else { self.scope_of(change) }
    }

    fn nobody(&self) -> Option<Wait<'_>> {
        (!self.nodes.values().any(Node::is_active)).then(|| Wait {
            subject: Subject::Cluster,
            name: "cluster".to_owned(),
            cause: Cause::NoActiveNode,
            remedy: Remedy::StartAgent,
            since: self.clock,
        })
    }

    /// The ways out of a node's drift.
    #[must_use]
    pub fn repair<'a>(&'a self, node: &'a Node) -> Remedy<'a> {
        let (drift, node) = (node.drift.as_ref(), &node.name);
        if let Some(change) = drift.and_then(|drift| self.copier_of(drift)) {
            return Remedy::RepairAndRepeat { node, change: &change.name };
        }
        let flight = drift.and_then(|drift| self.flight_on(drift));
        let first = match flight.map(|flight| (&self.changes[&flight.change].name, &flight.stage)) {
            None => BeforeAdopting::Nothing,
            Some((change, _)) if self.doubt().is_some() => BeforeAdopting::Accept { change },
            Some((_, Stage::Reverting { .. })) => BeforeAdopting::AwaitRevert,
            Some((change, _)) => BeforeAdopting::Cancel { change },
        };
        Remedy::RepairOrAdopt { node, first }
    }

    fn unprepared<'a>(
        &'a self,
        change: &'a Change,
        reports: &'a BTreeMap<NodeId, Preparation>,
        since: Timestamp,
    ) -> impl Iterator<Item = Wait<'a>> {
        self.fit(change).filter_map(move |node| match reports.get(&node.id) {
            Some(Preparation::Ready) => None,
            Some(Preparation::NotReady { obstacles, since }) => Some(unready_node(node, obstacles, *since)),
            None => Some(of_node(node, Cause::NotReported, see_node(node), since)),
        })
    }

    fn unready<'a>(&'a self, flight: &'a InFlight) -> impl Iterator<Item = Wait<'a>> {
        let unready = self.unready_sessions.get(&flight.version).into_iter().flatten();
        unready.filter_map(|id| self.sessions.get(id)).map(move |session| {
            let problem = self.next_incompatibility(&session.compatibility, flight);
            let change = &self.changes[&flight.change].name;
            let remedy = match problem {
                Some(Incompatibility::Needs { .. }) => Remedy::DeployWithout { change, session: session.id },
                _ => Remedy::DeployWith { change, session: session.id },
            };
            let cause = problem.map_or(Cause::CannotBeNotified, |problem| Cause::Incompatible { problem });
            self.of_session(session, cause, remedy, flight.since)
        })
    }

    fn owing<'a>(
        &'a self,
        flight: &'a InFlight,
        owing: &'a BTreeSet<SessionId>,
    ) -> impl Iterator<Item = Wait<'a>> {
        let (version, since) = (flight.version, flight.since);
        owing.iter().filter_map(move |id| self.sessions.get(id)).map(move |session| {
            let cause = match &session.eviction {
                Some(eviction) => Cause::Evicting { by: eviction.by.clone(), expires: !session.carries_on },
                None if matches!(flight.stage, Stage::Settling { .. }) => Cause::NotAcknowledged { version },
                None => Cause::NotSteppedBack { version },
            };
            self.of_session(session, cause, Remedy::CheckClient { session: session.id }, since)
        })
    }

    /// One that carries on without a lease is waited for until it is heard of again, whatever else is asked of it.
    fn of_session<'a>(&self, session: &Session, cause: Cause, remedy: Remedy<'a>, since: Timestamp) -> Wait<'a> {
        let (subject, name) = (Subject::Session(session.id), session.title());
        let Some(since) = self.silent_since(session.id) else {
            return Wait { subject, name, cause, remedy, since };
        };
        let remedy = Remedy::Reconnect { session: session.id };
        Wait { subject, name, cause: Cause::Silent { cause: cause.into() }, remedy, since }
    }
}

type Failures = BTreeMap<NodeId, Failure>;

fn inactive(node: &Node) -> Option<Wait<'_>> {
    let (cause, since) = match &node.status {
        Status::CatchingUp { since, holds_gates: true } => (Cause::Replacing, since),
        Status::Quarantined { reason, since, .. } => (Cause::Quarantined { reason: reason.clone() }, since),
        _ => return None,
    };
    Some(of_node(node, cause, see_node(node), *since))
}

fn unready_node<'a>(node: &'a Node, obstacles: &[Obstacle], since: Timestamp) -> Wait<'a> {
    let all = |part: fn(&Obstacle) -> &String| {
        let parts: Vec<_> = obstacles.iter().map(part).filter(|part| !part.trim().is_empty()).cloned().collect();
        (!parts.is_empty()).then_some(parts)
    };
    let cause = all(|obstacle| &obstacle.message)
        .map_or(Cause::NotReadyWithoutReason, |obstacles| Cause::NotReady { obstacles });
    let remedy = all(|obstacle| &obstacle.remedy).map_or(see_node(node), |remedies| Remedy::Reported { remedies });
    of_node(node, cause, remedy, since)
}

fn unexecuted<'a>(
    node: &'a Node,
    (change, step): (&'a Change, &Step),
    failures: &Failures,
    since: Timestamp,
) -> Wait<'a> {
    match failures.get(&node.id).cloned() {
        Some(Failure { message: failure, at }) => {
            let remedy = match step.is_as_written {
                true => Remedy::FixOrResume { change: &change.name, node: &node.name },
                false => Remedy::FixOrAccept { change: &change.name },
            };
            of_node(node, Cause::CannotExecute { failure }, remedy, at)
        }
        None if node.role == Role::Replica => {
            of_node(node, Cause::NotReplicated, Remedy::CheckReplication { node: &node.name }, since)
        }
        None => of_node(node, Cause::NotExecuted, see_node(node), since),
    }
}

fn unreverted<'a>(node: &'a Node, change: &'a Change, failures: &Failures, since: Timestamp) -> Wait<'a> {
    match failures.get(&node.id).cloned() {
        Some(Failure { message: failure, at }) => {
            of_node(node, Cause::CannotRevert { failure }, Remedy::FixOrAccept { change: &change.name }, at)
        }
        None if matches!(node.status, Status::CatchingUp { .. }) => {
            of_node(node, Cause::ReplacementNotReverted, see_node(node), since)
        }
        None if node.role == Role::Replica => {
            of_node(node, Cause::RevertNotReplicated, Remedy::CheckReplication { node: &node.name }, since)
        }
        None => of_node(node, Cause::NotReverted, see_node(node), since),
    }
}

/// All that is left to do is to write into the ledger that the step was accepted.
fn unaccepted<'a>(node: &'a Node, failures: &Failures, since: Timestamp) -> Wait<'a> {
    match failures.get(&node.id).cloned() {
        Some(Failure { message: failure, at }) => {
            of_node(node, Cause::CannotRecord { failure }, see_node(node), at)
        }
        None => of_node(node, Cause::NotRecorded, see_node(node), since),
    }
}

/// Nothing drastic: a node that is only at work needs no remedy. Agents add one when they have not heard of it.
fn see_node(node: &Node) -> Remedy<'_> {
    Remedy::ShowNode { node: &node.name }
}

fn of_node<'a>(node: &Node, cause: Cause, remedy: Remedy<'a>, since: Timestamp) -> Wait<'a> {
    Wait { subject: Subject::Node(node.id), name: node.name.clone(), cause, remedy, since }
}
