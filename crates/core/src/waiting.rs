//! Whom each stage waits for. The lists are lazy: a gate asks only whether there is a first one.

use crate::canary::Trial;
use crate::change::{Change, Hold, StepStatus};
use crate::footprint::Scope;
use crate::holdout::{Gate, Holdout, Subject};
use crate::ids::{ChangeId, NodeId, SessionId, Timestamp};
use crate::in_flight::{Failure, InFlight, Obstacle, Preparation, Stage};
use crate::node::{Node, Role, Status};
use crate::session::{Incompatibility, Session};
use crate::state::State;
use crate::step::{Phase, Step};
use crate::turn::{Contention, EXECUTING_MAX};
use std::collections::{BTreeMap, BTreeSet};

type Holdouts<'a> = Box<dyn Iterator<Item = Holdout> + 'a>;

impl State {
    /// What each unfinished change waits for, those with a step in flight first.
    #[must_use]
    pub fn gates(&self) -> Vec<Gate> {
        self.queue().into_iter().filter_map(|change| self.gate_of(change.id)).collect()
    }

    /// What one change waits for; `None` when nothing of it is left to do.
    #[must_use]
    pub fn gate_of(&self, id: ChangeId) -> Option<Gate> {
        let change = self.changes.get(&id)?;
        let mut gate = self.standing(change)?;
        let before = match self.flight_of(id) {
            Some(flight) => {
                gate.holdouts = self.flight_holdouts(flight).collect();
                None
            }
            None => self.blocker_of(change).and_then(|before| self.standing(before)),
        };
        if let Some(before) = before {
            gate.holdouts.push(behind(&before, "is before it"));
            gate.blocked_at = gate.blocked_at.max(before.blocked_at);
        } else if gate.version.is_none() {
            gate.holdouts = self.turn_holdouts(id, gate.step).collect();
        }
        Some(gate)
    }

    /// Where a change stands: its gate without the blockers.
    fn standing(&self, change: &Change) -> Option<Gate> {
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
            holdouts: Vec::new(),
        })
    }

    /// Whom the present stage of a step in flight waits for.
    pub(crate) fn flight_holdouts<'a>(&'a self, flight: &'a InFlight) -> Holdouts<'a> {
        let (since, change) = (flight.since, &self.changes[&flight.change]);
        match &flight.stage {
            Stage::Preparing { reports } => {
                // Nodes do not prepare a step while it has to wait for another one.
                let contender = self.contender(flight).and_then(|(other, why)| self.contended(other, why));
                let unprepared = contender.is_none().then(|| self.unprepared(change, reports, since));
                let nodes = self.unfit(change).chain(contender).chain(unprepared.into_iter().flatten());
                Box::new(self.held(change).chain(nodes).chain(self.unready(flight)))
            }
            Stage::Executing { executed, failures, .. } => {
                let trial = self.trial(flight.version);
                if let Some(trial) = trial.filter(|trial| executed.contains_key(&trial.node)) {
                    let held = self.soaking(flight, trial).next().map(|_| self.held(change)).into_iter().flatten();
                    return Box::new(held.chain(self.unfit(change)).chain(self.soaking(flight, trial)));
                }
                let is_due = move |node: &&Node| {
                    !executed.contains_key(&node.id) && trial.is_none_or(|trial| trial.node == node.id)
                };
                let mut unexecuted = self
                    .fit(change)
                    .filter(is_due)
                    .map(move |node| unexecuted(node, change, failures, since))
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
    pub(crate) fn turn_holdouts(&self, id: ChangeId, step: usize) -> impl Iterator<Item = Holdout> + '_ {
        let change = &self.changes[&id];
        let approval = change.steps[step].awaits_approval().then(|| Holdout {
            subject: Subject::Operator(id),
            name: change.name.clone(),
            reason: self.approval_in_words(&change.steps[step].step),
            remedy: format!("lockstep change approve {}", change.name),
            since: match change.steps[step].status {
                StepStatus::AwaitingApproval { since } => since,
                _ => self.clock,
            },
        });
        // A time that has come is no answer to what is still waited for.
        let is_alone =
            self.held(change).next().is_none() && approval.is_none() && self.unfit(change).next().is_none();
        let kept = self.retention(id, step).filter(|(_, until)| *until > self.clock || is_alone);
        let kept = kept.map(|(since, _)| Holdout {
            subject: Subject::Time(id),
            name: change.name.clone(),
            reason: change.retention_in_words(),
            remedy: format!("wait, or: lockstep change approve {} --now --reason ...", change.name),
            since,
        });
        self.held(change).chain(approval).chain(kept).chain(self.unfit(change))
    }

    fn approval_in_words(&self, step: &Step) -> String {
        let reason = match step {
            Step { approval_reason, .. } if !approval_reason.is_empty() => approval_reason,
            Step { revert: None, .. } => "it cannot be reverted",
            Step { phase: Phase::Contract, .. } => "it takes the old form away",
            _ if self.requires_second_person => "a second person must agree",
            _ => "its plan asks for that",
        };
        let is_unseen = step.phase == Phase::Contract && self.sessions.is_empty();
        let unseen = if is_unseen {
            "; no application has a session, so nobody can say whether one still uses it"
        } else {
            ""
        };
        format!("step {} needs an operator's approval: {reason}{unseen}", step.name)
    }

    fn contended(&self, other: &InFlight, contention: Contention) -> Option<Holdout> {
        let before = self.standing(&self.changes[&other.change])?;
        Some(match contention {
            Contention::Table => behind(&before, "is working on the same table"),
            Contention::Capacity => {
                behind(&before, &format!("is one of the {EXECUTING_MAX} changes that may run at once"))
            }
            Contention::HeavyWork => Holdout {
                remedy: format!(
                    "wait, or let this one pass: lockstep change pause {} --reason ...",
                    before.change_name
                ),
                ..behind(&before, "is doing heavy work, too")
            },
        })
    }

    fn soaking<'a>(&'a self, flight: &'a InFlight, trial: &'a Trial) -> impl Iterator<Item = Holdout> + 'a {
        let (change, since) = (&self.changes[&flight.change], flight.since);
        let step = self.step_of(flight).name.replace('\'', r"'\''");
        let observing =
            self.fit(change).filter(|node| node.is_primary() && !trial.observations.contains_key(&node.id));
        observing.map(move |node| {
            let role = if node.id == trial.node { "is the canary" } else { "is compared with the canary" };
            let soak = crate::command::in_words(change.canary.as_ref().map_or(0, |canary| canary.soak_ms));
            let remedy =
                format!("wait, or: lockstep change approve {} --step '{step}' --now --reason ...", change.name);
            of_node(node, format!("{role}: the step soaks for {soak}"), remedy, since)
        })
    }

    fn held<'a>(&'a self, change: &'a Change) -> impl Iterator<Item = Holdout> + 'a {
        change.holds.iter().map(|(name, hold)| Holdout {
            subject: Subject::Operator(change.id),
            name: change.name.clone(),
            reason: format!("paused by {} ({name}): {}", hold.by, hold.reason),
            remedy: match name.as_str() {
                Hold::NAME_DEFAULT => format!("lockstep change resume {}", change.name),
                _ => format!("lockstep change resume {} --hold {name}", change.name),
            },
            since: hold.at,
        })
    }

    /// What stops every move forward of a change: nobody to move, and nodes that are not what they should be.
    fn unfit<'a>(&'a self, change: &'a Change) -> impl Iterator<Item = Holdout> + 'a {
        let drifted = self.nodes.values().filter(|node| node.counts()).filter_map(|node| {
            let drift = node.drift.as_ref().filter(|_| self.is_blocked_by_drift(change.id, node))?;
            Some(of_node(node, drift.describe(&self.guarded(change.id)), self.repair(node), drift.since))
        });
        self.nobody().into_iter().chain(self.quarantined()).chain(drifted).chain(self.replacing())
    }

    /// The active nodes that [`State::unfit`] does not name.
    fn fit<'a>(&'a self, change: &'a Change) -> impl Iterator<Item = &'a Node> + 'a {
        self.nodes.values().filter(|node| node.is_active() && !self.is_blocked_by_drift(change.id, node))
    }

    /// True when a node has drift in an object that this change uses.
    #[must_use]
    pub fn is_blocked_by_drift(&self, change: ChangeId, node: &Node) -> bool {
        node.drift.as_ref().is_some_and(|drift| drift.touches(&self.guarded(change)))
    }

    /// True when some change waits because of this node's drift.
    #[must_use]
    pub fn drift_blocks_a_change(&self, node: &Node) -> bool {
        self.open_changes.iter().any(|change| self.is_blocked_by_drift(*change, node))
    }

    /// After a recovery, any drift may be the work of changes that the cluster has forgotten.
    fn guarded(&self, change: ChangeId) -> Scope {
        if self.is_unproved { Scope::default() } else { self.scope_of(change) }
    }

    fn nobody(&self) -> Option<Holdout> {
        (!self.nodes.values().any(Node::is_active)).then(|| Holdout {
            subject: Subject::Cluster,
            name: "cluster".to_owned(),
            reason: "it has no active node".to_owned(),
            remedy: "start an agent, or see `lockstep node list` for what keeps those there are from being active"
                .to_owned(),
            since: self.clock,
        })
    }

    fn replacing(&self) -> impl Iterator<Item = Holdout> + '_ {
        self.nodes.values().filter_map(|node| match &node.status {
            Status::CatchingUp { since, holds_gates: true } => {
                Some(of_node(node, "took the place of a node, and catches up".to_owned(), see_node(node), *since))
            }
            _ => None,
        })
    }

    fn quarantined(&self) -> impl Iterator<Item = Holdout> + '_ {
        self.nodes.values().filter_map(|node| match &node.status {
            Status::Quarantined { reason, since, .. } => {
                Some(of_node(node, format!("quarantined: {reason}"), see_node(node), *since))
            }
            _ => None,
        })
    }

    /// The ways out of a node's drift. An object can only be adopted while no step is changing it.
    #[must_use]
    pub fn repair(&self, node: &Node) -> String {
        let undo = format!("undo the change that was made by hand (lockstep node repair {} shows it)", node.name);
        if let Some(change) = node.drift.as_ref().and_then(|drift| self.copier_of(drift)) {
            return format!("{undo}, and repeat it once change {} has ended", change.name);
        }
        let (flight, node) = (node.drift.as_ref().and_then(|drift| self.flight_on(drift)), &node.name);
        let end = match flight.map(|flight| (&self.changes[&flight.change].name, &flight.stage)) {
            None => String::new(),
            Some((name, _)) if self.doubt().is_some() => {
                format!("lockstep change accept {name} --reason ..., then: ")
            }
            Some((_, Stage::Reverting { .. })) => "wait until the step is reverted, then: ".to_owned(),
            Some((name, _)) => {
                format!("lockstep change cancel {name} --reason ..., wait until it is reverted, then: ")
            }
        };
        format!("{undo}; or make it on every node, then: {end}lockstep node accept {node} --reason ...")
    }

    fn unprepared<'a>(
        &'a self,
        change: &'a Change,
        reports: &'a BTreeMap<NodeId, Preparation>,
        since: Timestamp,
    ) -> impl Iterator<Item = Holdout> + 'a {
        self.fit(change).filter_map(move |node| match reports.get(&node.id) {
            Some(Preparation::Ready) => None,
            Some(Preparation::NotReady { obstacles, since }) => Some(unready_node(node, obstacles, *since)),
            None => Some(of_node(node, "has not said whether it is ready".to_owned(), see_node(node), since)),
        })
    }

    fn unready<'a>(&'a self, flight: &'a InFlight) -> impl Iterator<Item = Holdout> + 'a {
        let unready = self.unready_sessions.get(&flight.version).into_iter().flatten();
        unready.filter_map(|id| self.sessions.get(id)).map(move |session| {
            let problem = self.next_incompatibility(&session.compatibility, flight);
            let release = match &problem {
                Some(Incompatibility::Needs { change }) => format!("that does not need {change}"),
                _ => format!("whose session names {} in `understands`", self.changes[&flight.change].name),
            };
            let problem = problem
                .map_or_else(|| "it cannot be told of another version".to_owned(), |problem| problem.to_string());
            let remedy = format!(
                "deploy a release {release}, or an administrator can: lockstep session evict {} --reason ...",
                session.id
            );
            self.of_session(session, format!("cannot go on: {problem}"), remedy, flight.since)
        })
    }

    fn owing<'a>(
        &'a self,
        flight: &'a InFlight,
        owing: &'a BTreeSet<SessionId>,
    ) -> impl Iterator<Item = Holdout> + 'a {
        let (version, since) = (flight.version, flight.since);
        owing.iter().filter_map(move |id| self.sessions.get(id)).map(move |session| {
            let reason = match &session.eviction {
                Some(eviction) if session.carries_on => format!("being evicted by {}", eviction.by),
                Some(eviction) => format!("being evicted by {}; gone when its lease has run out", eviction.by),
                None if matches!(flight.stage, Stage::Settling { .. }) => {
                    format!("has not acknowledged version {version}")
                }
                None => format!("has not stepped back from version {version}"),
            };
            let remedy = format!(
                "see the log of {}; if it will not move, an administrator can: lockstep session evict {} --reason ...",
                session.title(),
                session.id
            );
            self.of_session(session, reason, remedy, since)
        })
    }

    /// One that carries on without a lease is waited for until it is heard of again, whatever else is asked of it.
    fn of_session(&self, session: &Session, reason: String, remedy: String, since: Timestamp) -> Holdout {
        let (subject, name) = (Subject::Session(session.id), session.title());
        let Some(silent_since) = self.silent_since(session.id) else {
            return Holdout { subject, name, reason, remedy, since };
        };
        let reason = format!("{reason}; has not been heard of, and carries on without a lease");
        let remedy = format!(
            "restore the connection of {name}, or start it again under the same name; if it is gone for good, an \
             administrator can: lockstep session evict {} --force --reason ...",
            session.id
        );
        Holdout { subject, name, reason, remedy, since: silent_since }
    }
}

/// Another change that has to move first.
fn behind(first: &Gate, why: &str) -> Holdout {
    Holdout {
        subject: Subject::Change(first.change),
        name: first.change_name.clone(),
        reason: format!("{why}: step {} is {}", first.step_name, first.stage.replace('_', " ")),
        remedy: format!("lockstep change show {}", first.change_name),
        since: first.since,
    }
}

fn unready_node(node: &Node, obstacles: &[Obstacle], since: Timestamp) -> Holdout {
    let join = |part: fn(&Obstacle) -> &str| {
        let parts: Vec<_> = obstacles.iter().map(part).filter(|part| !part.trim().is_empty()).collect();
        (!parts.is_empty()).then(|| parts.join("; "))
    };
    let reason =
        join(|obstacle| &obstacle.message).unwrap_or_else(|| "is not ready, and does not say why".to_owned());
    let remedy = join(|obstacle| &obstacle.remedy).unwrap_or_else(|| see_node(node));
    of_node(node, reason, remedy, since)
}

fn unexecuted(node: &Node, change: &Change, failures: &BTreeMap<NodeId, Failure>, since: Timestamp) -> Holdout {
    match failures.get(&node.id) {
        Some(failure) => of_node(
            node,
            format!("cannot execute, goes on trying: {}", failure.message),
            format!("fix what it names; if it cannot be fixed: {}", accept(change)),
            failure.at,
        ),
        None if node.role == Role::Replica => unreplicated(node, "version", since),
        None => of_node(node, "has not executed yet".to_owned(), see_node(node), since),
    }
}

fn unreverted(node: &Node, change: &Change, failures: &BTreeMap<NodeId, Failure>, since: Timestamp) -> Holdout {
    match failures.get(&node.id) {
        Some(failure) => of_node(
            node,
            format!("cannot revert, goes on trying: {}", failure.message),
            format!("fix what it names; if it cannot be fixed: {}", accept(change)),
            failure.at,
        ),
        None if matches!(node.status, Status::CatchingUp { .. }) => {
            of_node(node, "took the place of a node, and has not reverted yet".to_owned(), see_node(node), since)
        }
        None if node.role == Role::Replica => unreplicated(node, "revert", since),
        None => of_node(node, "has not reverted yet".to_owned(), see_node(node), since),
    }
}

/// All that is left to do is to write into the ledger that the step was accepted.
fn unaccepted(node: &Node, failures: &BTreeMap<NodeId, Failure>, since: Timestamp) -> Holdout {
    let (reason, since) = match failures.get(&node.id) {
        Some(failure) => (format!("cannot write its ledger, goes on trying: {}", failure.message), failure.at),
        None => ("has not written its ledger yet".to_owned(), since),
    };
    of_node(node, reason, see_node(node), since)
}

fn accept(change: &Change) -> String {
    format!(
        "lockstep change accept {} --reason ... (ends the step and leaves every database as it is)",
        change.name
    )
}

/// A replica executes nothing: all that can be wrong is on the way to it.
fn unreplicated(node: &Node, what: &str, since: Timestamp) -> Holdout {
    let reason = format!("the {what} has not reached this replica by replication yet");
    let remedy = format!("see that the replication of its server runs; {}", see_node(node));
    of_node(node, reason, remedy, since)
}

/// Nothing drastic: a node that is only at work needs no remedy. Agents add one when they have not heard of it.
fn see_node(node: &Node) -> String {
    format!("lockstep node show {}", node.name)
}

fn of_node(node: &Node, reason: String, remedy: String, since: Timestamp) -> Holdout {
    Holdout { subject: Subject::Node(node.id), name: node.name.clone(), reason, remedy, since }
}
