//! What the next move waits for: the screen that somebody looks at in the middle of the night. The state says who and why; what
//! agents tell of themselves says what they are doing about it right now.

use super::Surroundings;
use super::member::{LEFT_BEHIND, ONE_WAY, REJOIN, SILENT_AFTER, is_one_way, outage, silence};
use crate::soft::{Absence, NodeReport};
use lockstep_core::advice::{Advice, RemedyCommand, RemedyKind};
use lockstep_core::blocker::{self, Blocker, CauseKind, Subject};
use lockstep_core::limits::Stop;
use lockstep_core::message::Remedy;
use lockstep_core::node::Node;
use lockstep_core::progress::{Activity, LockHolder, Progress};
use lockstep_core::{ChangeId, Engine, NodeId, SessionId, State, Version, advice};
use lockstep_presentation::{is_advancing, is_hindered};
use lockstep_proto::view::{Gate, NodeProgress};
use std::time::Duration;

const NO_ANSWER_REMEDY: &str = "check its database and any proxy in front of it, and restart the one that is down or hangs; the agent reconnects by itself";

const STANDBY_REMEDY: &str = "let the standby catch up (if its replay is paused: SELECT pg_wal_replay_resume()), or stop it; the step then continues";

const PAUSE_REMEDY: &str = "the file is cancelled whenever a request has waited for it longer than locks.queue_wait_max, so it needs a pause: \
    stop the old release, and the file runs by itself";

/// For this long after a node has joined, its agent's newest report may be older than the node.
const JOINING_MS: u64 = 10_000;

/// With fewer nodes, one of them is too large a part of the service to advise parking it.
const FLEET_NODES_MIN: usize = 5;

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
                blocker.cause = Some(CauseKind::AgentUnreachable);
                blocker.advise(REJOIN);
            }
            Subject::Node(node) => explain_node(blocker, state, &state.nodes()[&node], gate.version, around),
            Subject::Session(session) => explain_session(blocker, session, around),
            Subject::Time(change) => explain_time(blocker, change, state, around),
            Subject::Operator(_)
            | Subject::Change(_)
            | Subject::Release
            | Subject::Connection
            | Subject::Cluster => {}
        }
    }
    // Lists are cut short, and hundreds of healthy nodes must not hide the one that keeps them waiting.
    if state.nodes().len() >= FLEET_NODES_MIN {
        gate.blockers.sort_by_cached_key(|blocker| Urgency::of(blocker, state, gate.version, around));
    }
    let release = super::change::release(state, &state.changes()[&gate.change]);
    let mut view = Gate { release, ..Gate::at(gate, around.now) };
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

/// The order of a fleet's blockers.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Urgency {
    Troubled,
    AtWork,
    /// It awaits its turn, or is only compared with a wave.
    Waiting,
}

impl Urgency {
    fn of(blocker: &Blocker, state: &State, version: Option<Version>, around: &Surroundings) -> Self {
        let Subject::Node(node) = blocker.subject else { return Self::Troubled };
        let node = &state.nodes()[&node];
        let work = around.told_of(node).and_then(|told| told.work.iter().find(|work| work.version == version));
        let trial = version.and_then(|version| state.trial(version));
        if outage(node, around).is_some()
            || work.is_some_and(is_hindered)
            || !node.is_active()
            || node.drift.is_some()
        {
            Self::Troubled
        } else if trial.is_some_and(|trial| !trial.includes(node.id))
            || work.is_some_and(|work| work.activity == Activity::AwaitingItsTurn)
        {
            Self::Waiting
        } else if blocker.is_at_work {
            Self::AtWork
        } else {
            Self::Troubled
        }
    }
}

fn is_working(node: &Node, version: Option<Version>, around: &Surroundings) -> bool {
    let goes_on = |work: &Progress| is_advancing(work, version);
    silence(node.agent_id, around).is_some_and(|age| age <= SILENT_AFTER)
        && around
            .told_of(node)
            .is_some_and(|told| told.database_problem.is_none() && told.work.iter().any(goes_on))
}

fn explain_node(
    blocker: &mut Blocker,
    state: &State,
    node: &Node,
    version: Option<Version>,
    around: &Surroundings,
) {
    if let Some(age) = silence(node.agent_id, around).filter(|age| *age > SILENT_AFTER) {
        add(&mut blocker.reason, &format!("agent not heard from for {}", super::spoken(age)));
        blocker.cause = Some(CauseKind::AgentUnreachable);
        blocker.advise(or_remove("start its agent or fix its network", node));
        return;
    }
    if is_one_way(node.agent_id, around) {
        add(&mut blocker.reason, ONE_WAY);
        blocker.cause = Some(CauseKind::AgentUnreachable);
        blocker.advise(
            "let it reach the leader's `advertise.peer`, or restart the leader's agent so that another one leads",
        );
        return;
    }
    if let Some(absence) = around.heard.get(&node.agent_id).and_then(|heard| heard.absence(&node.name)) {
        let is_joining = around.now.0.saturating_sub(node.joined_at.0) < JOINING_MS;
        let absence = if is_joining { Absence::NotListedYet } else { absence };
        add(&mut blocker.reason, &absence.to_string());
        let (cause, advice) = match absence {
            Absence::NotConfigured => {
                (CauseKind::NotConfigured, or_remove("add it there and reload the agent (SIGHUP)", node))
            }
            Absence::NotListedYet => (
                CauseKind::DatabaseUnavailable,
                advice!("wait; if it lasts, see the warnings of ", RemedyKind::ShowStatus.command()),
            ),
        };
        blocker.cause = Some(cause);
        blocker.advise(advice);
        return;
    }
    let Some(told) = around.told_of(node) else { return };
    if let Some(problem) = told.database_problem.as_ref().or(told.join_problem.as_ref()) {
        blocker.cause = Some(CauseKind::DatabaseUnavailable);
        if !blocker.reason.contains(problem) {
            add(&mut blocker.reason, &format!("its database does not answer: {problem}"));
            blocker.advise(NO_ANSWER_REMEDY);
        }
        if state.nodes().len() >= FLEET_NODES_MIN {
            blocker.advise(advice!(
                NO_ANSWER_REMEDY,
                "; to go on without it: ",
                RemedyKind::ParkNode.of(&node.name).with_reason()
            ));
        }
        return;
    }
    // What it does for this step, or else as a whole.
    let own = told.work.iter().find(|work| work.version == version);
    let is_of_node = |work: &&Progress| work.version.is_none() || work.activity == Activity::CatchingUp;
    let work = own.or_else(|| told.work.iter().find(is_of_node));
    if let Some(work) = work {
        let awaits_standby = node.is_primary() && work.activity == Activity::AwaitingReplication;
        let engine = state.cluster().map(|cluster| cluster.engine);
        let advice = work.blockers.first().map(|holder| end_session(holder, engine));
        let advice = advice.or_else(|| awaits_standby.then(|| STANDBY_REMEDY.into()));
        let advice =
            advice.or_else(|| super::job::awaited_by(state, work).map(|job| Remedy::RunJob { job }.advice()));
        let advice = advice.or_else(|| offer_of_pause(state, work));
        if let Some(advice) = advice.or_else(|| remedy_of(&work.stop_reasons).map(Advice::from)) {
            blocker.advise(advice);
        }
    }
    for fact in work.map(|work| facts(blocker, work)).into_iter().flatten().chain(lag(told)) {
        add(&mut blocker.reason, &fact);
    }
}

/// For a file as written that has given way to the application again and again.
fn offer_of_pause(state: &State, work: &Progress) -> Option<Advice> {
    const ATTEMPTS_MIN: u32 = 3;
    let entry = state.entry(work.version?).filter(|_| work.lock_timeouts >= ATTEMPTS_MIN)?;
    state.record_of(entry).step.is_as_written.then(|| PAUSE_REMEDY.into())
}

fn or_remove(first: &str, node: &Node) -> Advice {
    let remove = RemedyKind::RemoveNode.of(&node.name).with_reason().with("--force");
    advice!(first, "; if it is gone for good, an administrator can: ", remove)
}

/// What to do about the holder of a lock.
fn end_session(holder: &LockHolder, engine: Option<Engine>) -> Advice {
    let (process, command) = match (holder.process, engine) {
        (Some(process), Some(Engine::Postgres)) => (process, format!("SELECT pg_terminate_backend({process})")),
        (Some(process), Some(Engine::Mariadb | Engine::Mysql)) => (process, format!("KILL {process}")),
        _ => return holder.remedy.as_str().into(),
    };
    advice!(
        "wait for that transaction, or end it: ",
        RemedyCommand { kind: RemedyKind::EndDatabaseSession, target: process.to_string(), command }
    )
}

/// What to do about readings that are over their limits: one sentence for each sort of them.
fn remedy_of(stops: &[Stop]) -> Option<String> {
    let mut stops: Vec<&Stop> = stops.iter().collect();
    stops.dedup_by_key(|stop| stop.reading);
    let first = stops.first()?;
    let remedies: Vec<String> = stops.iter().map(|stop| stop.remedy()).collect();
    Some(format!(
        "{}; the step then continues. To change the limit: `{}` in [throttle] at its agent, or --throttle of a change (docs/operate/throttle.md)",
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
    // A node that is not ready repeats its preflight.
    let is_repeat = work.activity == Activity::Preflight && blocker.cause == Some(CauseKind::NotReady);
    // The report is from before the soak.
    let is_stale = work.stop_reasons.is_empty() && blocker.cause == Some(CauseKind::Soaking);
    let doing = (is_shown && !is_repeat && !is_stale)
        .then(|| NodeProgress { work: work.clone(), ..NodeProgress::default() });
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

#[cfg(test)]
mod tests {
    use super::{Activity, Blocker, CauseKind, Progress, facts};
    use lockstep_core::Version;

    #[test]
    fn a_soak_does_not_show_the_work_before_it() {
        let executing = crate::view::tests::executing().gates().remove(0).blockers.remove(0);
        let work =
            Progress { version: Some(Version(1)), activity: Activity::AwaitingItsTurn, ..Progress::default() };
        assert_eq!(facts(&executing, &work), ["awaiting its turn"]);
        assert!(facts(&Blocker { cause: Some(CauseKind::Soaking), ..executing }, &work).is_empty());
    }
}
