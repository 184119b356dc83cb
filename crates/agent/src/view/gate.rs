//! What the next move waits for: the screen that somebody looks at in the middle of the night. The state says who and why; what
//! agents tell of themselves says what they are doing about it right now.

use super::Surroundings;
use super::member::{LEFT_BEHIND, NOT_CONFIGURED, ONE_WAY, REJOIN, SILENT_AFTER, is_one_way, silence};
use crate::soft::NodeReport;
use lockstep_core::blocker::{self, Blocker, Subject};
use lockstep_core::limits::Stop;
use lockstep_core::node::Node;
use lockstep_core::progress::{Activity, Progress};
use lockstep_core::{ChangeId, NodeId, SessionId, State, Version};
use lockstep_proto::view::{Gate, NodeProgress};
use std::time::Duration;

const NO_ANSWER_REMEDY: &str = "check its database and any proxy in front of it, and restart the one that is down or hangs; the agent reconnects by itself";

const STANDBY_REMEDY: &str = "let the standby catch up (if its replay is paused: SELECT pg_wal_replay_resume()), or stop it; the step then continues";

/// What each unfinished change waits for.
pub(crate) fn gates(state: &State, around: &Surroundings) -> Vec<Gate> {
    state.gates().into_iter().map(|gate| explain(state, gate, around)).collect()
}

/// What one change waits for; `None` when it is over.
pub(crate) fn gate_of(state: &State, change: ChangeId, around: &Surroundings) -> Option<Gate> {
    Some(explain(state, state.gate_of(change)?, around))
}

fn explain(state: &State, mut gate: blocker::Gate, around: &Surroundings) -> Gate {
    for blocker in &mut gate.blockers {
        match blocker.subject {
            Subject::Node(node) if state.is_left_behind(state.nodes()[&node].agent_id) => {
                add(&mut blocker.reason, LEFT_BEHIND);
                REJOIN.clone_into(&mut blocker.remedy);
            }
            Subject::Node(node) => explain_node(blocker, &state.nodes()[&node], gate.version, around),
            Subject::Session(session) => explain_session(blocker, session, around),
            Subject::Time(change) => explain_time(blocker, change, state, around),
            Subject::Operator(_)
            | Subject::Change(_)
            | Subject::Release
            | Subject::Connection
            | Subject::Cluster => {}
        }
    }
    let mut view = Gate::at(gate, around.now);
    // A backfill may take hours without being blocked.
    view.is_blocked = view.is_blocked && {
        let is_advancing = advancing(state, &view.gate, around);
        !view
            .gate
            .blockers
            .iter()
            .all(|blocker| matches!(blocker.subject, Subject::Node(node) if is_advancing(node)))
    };
    view
}

/// Tells whether a node that the gate waits for gets on with the step.
pub(crate) fn advancing<'a>(
    state: &'a State,
    gate: &'a blocker::Gate,
    around: &'a Surroundings,
) -> impl Fn(NodeId) -> bool + 'a {
    let works = |node: NodeId| is_working(&state.nodes()[&node], gate.version, around);
    let some_node_works =
        gate.blockers.iter().any(|blocker| matches!(blocker.subject, Subject::Node(node) if works(node)));
    // A replica cannot have the step before its primary.
    move |node| if state.nodes()[&node].is_primary() { works(node) } else { some_node_works }
}

fn is_working(node: &Node, version: Option<Version>, around: &Surroundings) -> bool {
    let goes_on = |work: &Progress| {
        let is_busy = matches!(
            work.activity,
            Activity::Executing | Activity::Reverting | Activity::AwaitingItsTurn | Activity::Soaking
        );
        work.version == version && is_busy && !is_hindered(work)
    };
    silence(node.agent_id, around).is_some_and(|age| age <= SILENT_AFTER)
        && around
            .told_of(node)
            .is_some_and(|told| told.database_problem.is_none() && told.work.iter().any(goes_on))
}

/// True when work is throttled, fails, or waits for a lock.
pub(crate) fn is_hindered(work: &Progress) -> bool {
    work.last_error.is_some() || !work.blockers.is_empty() || !work.stop_reasons.is_empty()
}

fn explain_node(blocker: &mut Blocker, node: &Node, version: Option<Version>, around: &Surroundings) {
    if let Some(age) = silence(node.agent_id, around).filter(|age| *age > SILENT_AFTER) {
        add(&mut blocker.reason, &format!("agent not heard from for {}", super::spoken(age)));
        blocker.remedy = format!(
            "start its agent or fix its network; if it is gone for good, an administrator can: lockstep node remove {} --reason ... --force",
            blocker.name
        );
        return;
    }
    if is_one_way(node.agent_id, around) {
        add(&mut blocker.reason, ONE_WAY);
        "let it reach the leader's `advertise.peer`, or restart the leader's agent so that another one leads"
            .clone_into(&mut blocker.remedy);
        return;
    }
    if around.heard.get(&node.agent_id).is_some_and(|heard| heard.lacks(&node.name)) {
        add(&mut blocker.reason, NOT_CONFIGURED);
        blocker.remedy = format!(
            "add it there and restart the agent; if it is gone for good, an administrator can: lockstep node remove {} --reason ... --force",
            node.name
        );
        return;
    }
    let Some(told) = around.told_of(node) else { return };
    if let Some(problem) = &told.database_problem {
        if !blocker.reason.contains(problem) {
            add(&mut blocker.reason, &format!("its database does not answer: {problem}"));
            NO_ANSWER_REMEDY.clone_into(&mut blocker.remedy);
        }
        return;
    }
    // What it does for this step, or else as a whole.
    let own = told.work.iter().find(|work| work.version == version);
    let is_of_node = |work: &&Progress| work.version.is_none() || work.activity == Activity::CatchingUp;
    let work = own.or_else(|| told.work.iter().find(is_of_node));
    if let Some(work) = work {
        let awaits_standby = node.is_primary() && work.activity == Activity::AwaitingReplication;
        let remedy = work.blockers.first().map(|blocker| blocker.remedy.clone());
        let remedy = remedy.or_else(|| awaits_standby.then(|| STANDBY_REMEDY.to_owned()));
        blocker.remedy =
            remedy.or_else(|| remedy_of(&work.stop_reasons)).unwrap_or_else(|| blocker.remedy.clone());
    }
    for fact in work.map(|work| facts(blocker, work)).into_iter().flatten().chain(lag(told)) {
        add(&mut blocker.reason, &fact);
    }
}

/// What to do about readings that are over their limits: one sentence for each sort of them.
fn remedy_of(stops: &[Stop]) -> Option<String> {
    let mut stops: Vec<&Stop> = stops.iter().collect();
    stops.dedup_by_key(|stop| stop.reading);
    let first = stops.first()?;
    let remedies: Vec<String> = stops.iter().map(|stop| stop.remedy()).collect();
    Some(format!(
        "{}; it goes on by itself then. Another limit: `{}` in [throttle] at its agent, or --throttle of a change (docs/throttle.md)",
        remedies.join("; "),
        first.reading
    ))
}

/// What the node does, and what went wrong last; nothing that the reason says already.
fn facts(blocker: &Blocker, work: &Progress) -> Vec<String> {
    let said = without_numbers(&blocker.reason);
    let is_new = |text: &String| !said.contains(&without_numbers(text));
    // That it has done its part and says so takes a moment only.
    let is_shown = work.version.is_some() && !matches!(work.activity, Activity::Reporting | Activity::Soaking);
    let doing = is_shown.then(|| NodeProgress { work: work.clone(), ..NodeProgress::default() });
    let doing = doing.map(|progress| progress.to_string()).filter(is_new);
    let failed = work.last_error.clone().filter(is_new).map(|error| format!("last error: {error}"));
    doing.into_iter().chain(failed).collect()
}

/// The same look a moment later finds other ages and counts.
fn without_numbers(text: &str) -> String {
    text.chars().filter(|character| !character.is_ascii_digit()).collect()
}

/// How far its database is behind the one that it follows.
fn lag(told: &NodeReport) -> Option<String> {
    let lag = Duration::from_millis(told.replication_lag_ms?);
    Some(format!("its database is {} behind its primary", super::spoken(lag)))
}

fn explain_session(blocker: &mut Blocker, session: SessionId, around: &Surroundings) {
    let remaining = around.leases.as_ref().and_then(|leases| leases.remaining(session));
    if let Some(remaining) = remaining {
        let fact = format!("its lease lasts for {} more unless it is renewed", super::spoken(remaining));
        add(&mut blocker.reason, &fact);
    }
}

fn explain_time(blocker: &mut Blocker, change: ChangeId, state: &State, around: &Surroundings) {
    let left_ms = state.kept_until(change).map_or(0, |due| due.since_ms(around.now));
    add(&mut blocker.reason, &format!("{} to go", super::spoken(Duration::from_millis(left_ms))));
}

fn add(reason: &mut String, fact: &str) {
    reason.push_str(": ");
    reason.push_str(fact);
}
