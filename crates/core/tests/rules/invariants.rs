//! What must hold after every command, whatever came before: the invariants of docs/internals/guards.md, written down a second time and apart from
//! the code under test.

use lockstep_core::blocker::{Gate, Subject};
use lockstep_core::change::{Change, StepStatus};
use lockstep_core::command::{Command, Role, Stamped};
use lockstep_core::event::Event;
use lockstep_core::footprint::Claim;
use lockstep_core::in_flight::{InFlight, Preparation, Stage};
use lockstep_core::node::{Node, Status};
use lockstep_core::session::{Session, Usage};
use lockstep_core::step::{Phase, Step};
use lockstep_core::version::{Entry, GENESIS_HASH, Outcome};
use lockstep_core::{Applied, LogIndex, NodeId, Refusal, Reply, RequestId, SessionId, State, Version};
use std::collections::{BTreeMap, BTreeSet};

/// What it says when it does not hold: the number of the invariant, and what was found.
pub(crate) type Broken = String;

macro_rules! require {
    ($condition:expr, $($text:tt)+) => {
        if !$condition {
            return Err(format!($($text)+));
        }
    };
}

/// Looks at one command after the other.
#[derive(Default)]
pub(crate) struct Invariants {
    answers: BTreeMap<RequestId, (Stamped, Result<Reply, Refusal>)>,
    node_ids: BTreeSet<NodeId>,
    fences: BTreeMap<Version, LogIndex>,
    /// The newest announcement that each session has acknowledged, or opened with.
    acknowledged: BTreeMap<SessionId, LogIndex>,
    /// When clients were last told of each version.
    told: BTreeMap<Version, LogIndex>,
}

/// One command with the state before and after it.
pub(crate) struct Applying<'a> {
    pub(crate) before: &'a State,
    pub(crate) index: LogIndex,
    pub(crate) stamped: &'a Stamped,
    pub(crate) applied: &'a Applied,
    pub(crate) after: &'a State,
}

impl Invariants {
    pub(crate) fn check(&mut self, applying: &Applying<'_>) -> Result<(), Broken> {
        let state = applying.after;
        clock_and_index(applying)?;
        two_versions(state)?;
        version_log(applying.before, state)?;
        nodes_are_at_the_version_of_the_stage(state)?;
        clients_can_run_at_every_version_in_use(state)?;
        bookkeeping(state)?;
        nothing_waits_silently(state)?;
        refusals_change_nothing(applying)?;
        sessions_leave_by_the_door(applying)?;
        blockers_are_passed_by_force_only(applying)?;
        moves_are_earned(applying)?;
        self.requests_take_effect_once(applying)?;
        self.node_ids_are_new(applying)?;
        flights_are_apart(state)?;
        self.clients_have_followed(applying)?;
        self.fences_rise(state)
    }

    /// 1, 10: a step ends only when every client has acknowledged the newest announcement about it, or a later one.
    fn clients_have_followed(&mut self, applying: &Applying<'_>) -> Result<(), Broken> {
        for event in &applying.applied.events {
            match (event, &applying.stamped.command) {
                (Event::SessionAcknowledged { session, .. }, Command::Acknowledge { revision, .. }) => {
                    let known = self.acknowledged.entry(*session).or_default();
                    *known = (*revision).max(*known);
                }
                (Event::StepMoved { version, to, .. }, _)
                    if to == "settling" || to == "reverting" && self.told.contains_key(version) =>
                {
                    self.told.insert(*version, applying.index);
                }
                (Event::StepMoved { version, .. }, _) if applying.after.flight(*version).is_none() => {
                    for id in applying.after.sessions().keys() {
                        let seen = self.acknowledged.get(id).copied().unwrap_or_default().max(LogIndex(id.0));
                        require!(
                            self.told.get(version) <= Some(&seen),
                            "10: v{version} ended without session {id}"
                        );
                    }
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// 6
    fn requests_take_effect_once(&mut self, applying: &Applying<'_>) -> Result<(), Broken> {
        let Some(request) = &applying.stamped.request else { return Ok(()) };
        let (stamped, result) = (applying.stamped, &applying.applied.result);
        let Some((first, answer)) = self.answers.get(request) else {
            self.answers.insert(request.clone(), (stamped.clone(), result.clone()));
            return Ok(());
        };
        // Only the first caller gets the first answer. Agents count as one caller.
        let both_are_agents = first.actor.role == Role::Agent && stamped.actor.role == Role::Agent;
        if first.command == stamped.command && (both_are_agents || first.actor == stamped.actor) {
            require!(result == answer, "6: request {request} was answered {answer:?}, and then {result:?}");
        } else {
            let reused = Refusal::RequestReused { request: request.clone() };
            require!(*result == Err(reused), "6: request {request} was reused and answered {result:?}");
        }
        require!(applying.applied.events.is_empty(), "6: a repeat of {request} made events");
        require!(is_untouched(applying), "6: a repeat of {request} took effect");
        Ok(())
    }

    /// 13
    fn node_ids_are_new(&mut self, applying: &Applying<'_>) -> Result<(), Broken> {
        for id in applying.after.nodes().keys().filter(|id| !applying.before.nodes().contains_key(id)) {
            require!(self.node_ids.insert(*id), "13: node id {id} is used again");
        }
        Ok(())
    }

    /// 12, as far as the state hands out the fences
    fn fences_rise(&mut self, state: &State) -> Result<(), Broken> {
        for flight in state.flights() {
            let fence = match flight.stage {
                Stage::Executing { confirm, .. } | Stage::Settling { confirm, .. } => confirm,
                Stage::Reverting { fence, .. } => fence,
                Stage::Preparing { .. } => LogIndex(0),
            };
            let before = self.fences.insert(flight.version, fence);
            require!(Some(fence) >= before, "12: fence {fence} after {before:?}");
        }
        Ok(())
    }
}

fn clock_and_index(applying: &Applying<'_>) -> Result<(), Broken> {
    let (before, after) = (applying.before.clock(), applying.after.clock());
    require!(after == before.max(applying.stamped.at), "5: the clock went from {before} to {after}");
    require!(applying.after.applied() == applying.index, "5: applied is {}", applying.after.applied());
    Ok(())
}

/// 1
fn two_versions(state: &State) -> Result<(), Broken> {
    let changes: BTreeSet<_> = state.flights().map(|flight| flight.change).collect();
    require!(changes.len() == state.flights().count(), "1: a change has two steps in flight");
    require!(state.spread() <= 1, "1: the versions in use are {} apart", state.spread());
    Ok(())
}

/// 15
fn flights_are_apart(state: &State) -> Result<(), Broken> {
    let tables = |change: &Change| -> BTreeSet<String> {
        change.footprint.iter().flat_map(|footprint| &footprint.claims).map(owner).collect()
    };
    for one in state.flights() {
        for other in state.flights().filter(|other| other.version < one.version) {
            let (first, second) = (&state.changes()[&one.change], &state.changes()[&other.change]);
            require!(apart(first, second), "15: {} and {} conflict", first.name, second.name);
            let are_confirmed = one.stage.is_confirmed() && other.stage.is_confirmed();
            let (own, others) = (state.step_of(one), state.step_of(other));
            let passes =
                |step: &Step, backfill: &Step| step.only_adds_columns && backfill.phase == Phase::Backfill;
            require!(
                !are_confirmed
                    || passes(own, others)
                    || passes(others, own)
                    || tables(first).is_disjoint(&tables(second)),
                "15: {} and {} share a table",
                first.name,
                second.name
            );
        }
    }
    Ok(())
}

fn owner(claim: &Claim) -> String {
    claim.object.table.clone().unwrap_or_else(|| claim.object.name.clone())
}

fn apart(one: &Change, other: &Change) -> bool {
    let (Some(one), Some(other)) = (&one.footprint, &other.footprint) else { return false };
    !one.claims.iter().any(|claim| {
        let is_part = |claim: &Claim| claim.object.table.is_some();
        let shares = |its: &&Claim| {
            owner(its) == owner(claim) && (its.object == claim.object || !is_part(its) || !is_part(claim))
        };
        other.claims.iter().filter(shares).any(|its| its.writes || claim.writes)
    })
}

/// 4
fn version_log(before: &State, after: &State) -> Result<(), Broken> {
    let (was, is) = (before.version_log(), after.version_log());
    require!(is.len() >= was.len(), "4: the version log became shorter");
    was.iter().zip(is).try_for_each(|(was, is)| only_the_outcome_moves(was, is))?;
    let (mut settled, mut previous) = (Version::BASELINE, GENESIS_HASH);
    for (number, entry) in (1..).zip(is) {
        require!(entry.version == Version(number), "4: entry {number} has version {}", entry.version);
        require!(entry.base <= settled, "4: entry {number} builds on {}, above {settled}", entry.base);
        let is_in_flight = entry.outcome == Outcome::InFlight;
        require!(is_in_flight == after.flight(entry.version).is_some(), "4: entry {number}: {:?}", entry.outcome);
        if number as usize > was.len() {
            chained(after, entry, previous)?;
        }
        if entry.is_settled() && after.flights().all(|flight| flight.version > entry.version) {
            settled = entry.version;
        }
        previous = &entry.hash;
    }
    require!(after.version() == settled, "4: the version is {} and {settled} settled", after.version());
    Ok(())
}

fn chained(state: &State, entry: &Entry, previous: &str) -> Result<(), Broken> {
    let version = entry.version;
    require!(entry.previous_hash == previous, "4: entry {version} does not follow the one before");
    require!(entry.hash == entry.compute_hash(), "4: the hash of entry {version} is wrong");
    let is_its_step = entry.step_hash == state.record_of(entry).step.content_hash();
    require!(is_its_step, "4: the step of entry {version} is another one");
    Ok(())
}

fn only_the_outcome_moves(was: &Entry, is: &Entry) -> Result<(), Broken> {
    if was == is {
        return Ok(());
    }
    let same = Entry { outcome: was.outcome.clone(), ..is.clone() };
    require!(*was == same, "4: entry {} changed", was.version);
    let is_repaired = matches!(
        (&was.outcome, &is.outcome),
        (Outcome::Accepted { in_part: true, .. }, Outcome::Accepted { in_part: false, .. })
    );
    require!(
        was.outcome == Outcome::InFlight || is_repaired,
        "4: the outcome of entry {} changed again",
        was.version
    );
    require!(is.hash == is.compute_hash(), "4: the hash of entry {} does not hold any more", is.version);
    Ok(())
}

fn counts(node: &Node) -> bool {
    !matches!(node.status, Status::CatchingUp { holds_gates: false, .. })
}

fn nodes_are_at_the_version_of_the_stage(state: &State) -> Result<(), Broken> {
    require!(state.cluster().is_none() || state.nodes().values().any(counts), "14: nobody is left to go on");
    for node in state.nodes().values().filter(|node| node.is_active()) {
        for entry in state.version_log().iter().filter(|entry| entry.is_effective()) {
            let holds = node.position.holds(entry.version);
            let is_right = match state.flight(entry.version).map(|flight| &flight.stage) {
                None | Some(Stage::Settling { .. }) => holds,
                Some(Stage::Preparing { .. }) => !holds,
                // While clients step back from a version, every node keeps it.
                Some(Stage::Reverting { owing, .. }) => holds || owing.is_empty(),
                Some(Stage::Executing { .. }) => true,
            };
            require!(is_right, "1, 7: node {} is at {}; see version {}", node.name, node.position, entry.version);
        }
    }
    Ok(())
}

/// 7
fn clients_can_run_at_every_version_in_use(state: &State) -> Result<(), Broken> {
    for session in state.sessions().values() {
        let problem = state.incompatibility(&session.compatibility);
        require!(problem.is_none(), "7: session {}: {problem:?}", session.id);
    }
    Ok(())
}

fn is_unready(state: &State, flight: &InFlight, session: &Session) -> bool {
    let change @ Change { name, steps, files, .. } = &state.changes()[&flight.change];
    let (record, client) = (&steps[flight.step], &session.compatibility);
    let cannot = record.awaits_clients() && !client.knows_all(name, files)
        || change.undoes_needed_step(record) && client.needs_any(name, files);
    cannot || state.silent_since(session.id).is_some()
}

fn bookkeeping(state: &State) -> Result<(), Broken> {
    for flight in state.flights() {
        let blockers = state.gate_of(flight.change).into_iter().flat_map(|gate| gate.blockers);
        let named: BTreeSet<SessionId> = blockers
            .filter_map(|blocker| match blocker.subject {
                Subject::Session(id) => Some(id),
                _ => None,
            })
            .collect();
        let waited_for: BTreeSet<SessionId> = match &flight.stage {
            Stage::Preparing { .. } => state
                .sessions()
                .values()
                .filter(|session| is_unready(state, flight, session))
                .map(|s| s.id)
                .collect(),
            Stage::Executing { .. } => BTreeSet::new(),
            Stage::Settling { owing, .. } | Stage::Reverting { owing, .. } => owing.clone(),
        };
        require!(named == waited_for, "8, 14: sessions {waited_for:?} are waited for, and {named:?} named");
    }
    let mut usage: BTreeMap<String, Usage> = BTreeMap::new();
    for session in state.sessions().values() {
        let owner = usage.entry(session.owner.clone()).or_default();
        *owner = owner.with(session);
    }
    require!(usage == *state.session_usage(), "sessions take {usage:?}, and {:?} is known", state.session_usage());
    require!(state.audit().iter().map(|record| record.index).is_sorted(), "9: the audit log is out of order");
    if state.applied().0.is_multiple_of(16) {
        let stored = serde_json::to_value(state).map_err(|error| error.to_string())?;
        let requests = stored["requests"].as_object().map_or(0, serde_json::Map::len);
        require!(stored["request_order"].as_array().map(Vec::len) == Some(requests), "6: {requests} answers");
    }
    Ok(())
}

/// 14
fn nothing_waits_silently(state: &State) -> Result<(), Broken> {
    let unfinished =
        state.changes().values().filter(|change| change.steps.iter().any(|step| step.is_unfinished())).count();
    let gates = state.gates();
    require!(gates.len() == unfinished, "14: {unfinished} changes are unfinished, and the gates {gates:?}");
    gates.iter().try_for_each(|gate| names_its_blockers(state, gate))
}

fn names_its_blockers(state: &State, gate: &Gate) -> Result<(), Broken> {
    require!(!gate.blockers.is_empty(), "14: {}/{} waits for nobody", gate.change_name, gate.step_name);
    require!(gate.since <= state.clock(), "14: it waits since {}", gate.since);
    for blocker in &gate.blockers {
        let is_named =
            [&blocker.name, &blocker.reason, &blocker.remedy].iter().all(|text| !text.trim().is_empty());
        require!(is_named && blocker.since <= state.clock(), "14: {blocker:?}");
    }
    Ok(())
}

/// Whether nothing differs that a command may change only when it is accepted.
fn is_untouched(applying: &Applying<'_>) -> bool {
    let (before, after) = (applying.before, applying.after);
    before.nodes() == after.nodes()
        && before.sessions() == after.sessions()
        && before.flights().eq(after.flights())
        && before.changes() == after.changes()
        && before.version_log() == after.version_log()
        && before.audit() == after.audit()
        && before.cluster() == after.cluster()
        // The whole state is slow to compare: now and then is often enough.
        && (!applying.index.0.is_multiple_of(8) || essence(before) == essence(after))
}

fn essence(state: &State) -> serde_json::Value {
    let mut stored = serde_json::to_value(state).unwrap_or_default();
    for field in ["applied", "clock", "requests", "request_order"] {
        stored[field] = serde_json::Value::Null;
    }
    stored
}

fn refusals_change_nothing(applying: &Applying<'_>) -> Result<(), Broken> {
    if let Err(refusal) = &applying.applied.result {
        require!(applying.applied.events.is_empty(), "refused ({refusal}) with events");
        require!(is_untouched(applying), "refused ({refusal}) and yet changed");
    }
    Ok(())
}

/// 8
fn sessions_leave_by_the_door(applying: &Applying<'_>) -> Result<(), Broken> {
    for (id, was) in applying.before.sessions() {
        if applying.after.sessions().contains_key(id) {
            continue;
        }
        let role = applying.stamped.actor.role;
        let is_valid = match &applying.stamped.command {
            Command::CloseSession { session } => session == id,
            Command::ExpireSession { session, renew_counter } => {
                session == id && *renew_counter == was.renew_counter && role == Role::Agent
            }
            Command::EvictSession { session, reason, force: true } => {
                session == id && role == Role::Admin && !reason.trim().is_empty()
            }
            Command::OpenSession { app, instance, .. } => {
                let is_silent = applying.before.silent_since(*id).is_some();
                is_silent && (app, instance) == (&was.app, &was.instance)
            }
            _ => false,
        };
        require!(is_valid, "8: session {id} is gone by {:?}", applying.stamped.command);
    }
    Ok(())
}

/// 9
fn blockers_are_passed_by_force_only(applying: &Applying<'_>) -> Result<(), Broken> {
    let (before, after) = (applying.before, applying.after);
    for blocker in before.gates().into_iter().flat_map(|gate| gate.blockers) {
        let (is_gone, by_itself) = match blocker.subject {
            Subject::Node(id) => (!after.nodes().contains_key(&id), is_replacing(applying)),
            Subject::Session(id) => {
                let command = &applying.stamped.command;
                let leaves = matches!(
                    command,
                    Command::CloseSession { .. } | Command::ExpireSession { .. } | Command::OpenSession { .. }
                );
                (!after.sessions().contains_key(&id), leaves)
            }
            _ => (false, true),
        };
        if !is_gone || by_itself {
            continue;
        }
        let record = after.audit().back().filter(|record| record.index == applying.index);
        let names = |objection: &lockstep_core::message::Objection| objection.to_string().contains(&blocker.name);
        let stands =
            record.is_some_and(|r| !r.reason.to_string().trim().is_empty() && r.overridden.iter().any(names));
        let role = applying.stamped.actor.role;
        require!(
            role.includes(Role::Operator) && stands,
            "9: {} was passed by {role:?}, {record:?}",
            blocker.name
        );
    }
    Ok(())
}

/// A node that is replaced is waited for under its new id, and nothing moved.
fn is_replacing(applying: &Applying<'_>) -> bool {
    let (before, after) = (applying.before, applying.after);
    let Command::JoinNode { candidate, replace: true, .. } = &applying.stamped.command else { return false };
    let waits = after.node_named(&candidate.name).is_some_and(counts);
    waits && before.flights().map(|f| f.stage.name()).eq(after.flights().map(|f| f.stage.name()))
}

/// 2, 10, 11: each step's move forward is checked against what all had said by then.
fn moves_are_earned(applying: &Applying<'_>) -> Result<(), Broken> {
    for event in &applying.applied.events {
        if let Event::StepMoved { version, to, change, step } = event {
            let entry = applying.after.entry(*version).ok_or("4: a version without an entry")?;
            require!(entry.change == *change && entry.step == *step, "4: entry {version} is of another step");
            let verdict = match to.as_str() {
                "preparing" => in_turn(applying, entry),
                "executing" => confirmed(applying, entry),
                "settling" | "settled" => executed(applying.after, entry),
                "reverted" => reverted(applying, entry),
                _ => Ok(()),
            };
            verdict.map_err(|broken| format!("v{version} -> {to}: {broken}"))?;
        }
    }
    Ok(())
}

/// A step starts before one of another change that was submitted earlier, or has begun, only if the two have nothing in common.
fn in_turn(applying: &Applying<'_>, entry: &Entry) -> Result<(), Broken> {
    let state = applying.after;
    let change = &state.changes()[&entry.change];
    let has_begun = |change: &Change| {
        let mut done = change.steps.iter().filter(|record| record.rollback_of.is_none());
        done.any(|record| matches!(record.status, StepStatus::Settled { .. }))
    };
    let place = |change: &Change| (!has_begun(change), !change.is_urgent, change.id);
    for other in
        state.changes().values().filter(|other| other.next_step().is_some() && place(other) < place(change))
    {
        require!(apart(other, change), "{} passed {}, and they have something in common", change.name, other.name);
    }
    Ok(())
}

/// A step is confirmed when all nodes are ready, and no operator holds it back.
fn confirmed(applying: &Applying<'_>, entry: &Entry) -> Result<(), Broken> {
    let state = applying.after;
    let reports = match applying.before.flight(entry.version).map(|flight| &flight.stage) {
        Some(Stage::Preparing { reports }) => reports.clone(),
        _ => BTreeMap::new(),
    };
    for node in state.nodes().values().filter(|node| counts(node)) {
        let says_so_now = matches!(&applying.stamped.command, Command::ReportPreparation { node: id, preparation: Preparation::Ready, .. } if *id == node.id);
        let said_so = matches!(reports.get(&node.id), Some(Preparation::Ready));
        require!(node.is_active() && (said_so || says_so_now), "2: node {} is not ready", node.name);
        require!(!has_drift(state, node, entry), "2: node {} has drift", node.name);
    }
    let (change, record) = (&state.changes()[&entry.change], state.record_of(entry));
    require!(!change.is_held(), "change {} is held", change.name);
    require!(
        !record.step.needs_approval || record.approval.is_some(),
        "step {} is not approved",
        record.step.name
    );
    Ok(())
}

fn executed(state: &State, entry: &Entry) -> Result<(), Broken> {
    for node in state.nodes().values().filter(|node| counts(node)) {
        require!(node.is_active(), "1: node {} is {:?}", node.name, node.status);
        require!(node.position.holds(entry.version), "1: node {} is at {}", node.name, node.position);
        require!(!has_drift(state, node, entry), "1: node {} has drift", node.name);
    }
    Ok(())
}

fn has_drift(state: &State, node: &Node, entry: &Entry) -> bool {
    node.drift
        .as_ref()
        .is_some_and(|drift| drift.objects.contains_key(crate::make::table_of(state, entry.version)))
}

/// 11
fn reverted(applying: &Applying<'_>, entry: &Entry) -> Result<(), Broken> {
    let Some(Stage::Reverting { reverted, .. }) =
        applying.before.flight(entry.version).map(|flight| &flight.stage)
    else {
        let was_confirmed =
            applying.before.flight(entry.version).is_some_and(|flight| flight.stage.is_confirmed());
        require!(!was_confirmed, "11: no node has reverted");
        return Ok(());
    };
    for node in applying.after.nodes().values().filter(|node| counts(node)) {
        let says_so_now = match &applying.stamped.command {
            Command::ReportReverted { node: id, changed, .. } => *id == node.id && changed.is_empty(),
            _ => false,
        };
        require!(reverted.contains(&node.id) || says_so_now, "11: node {} has not restored everything", node.name);
    }
    Ok(())
}
