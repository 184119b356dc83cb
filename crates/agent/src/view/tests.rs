//! What an operator reads, from a state and from what agents tell of themselves.

use super::Surroundings;
use crate::soft::{AgentReport, Heard, NodeReport};
use lockstep_core::change::{Spec, Status};
use lockstep_core::command::{Actor, FORMAT, Role, Stamped};
use lockstep_core::in_flight::{Execution, Preparation};
use lockstep_core::limits::{Kind, Stop};
use lockstep_core::node::{Addresses, Candidate};
use lockstep_core::notice::{Channel, Occasion};
use lockstep_core::progress::{Activity, Progress};
use lockstep_core::release::{Declaration, ReleaseName};
use lockstep_core::session::Compatibility;
use lockstep_core::upgrade::UpgradeFile;
use lockstep_core::{AgentId, Command, Engine, LogIndex, NodeId, Source, State, Timestamp, Version};
use lockstep_proto::view::Health;
use std::collections::BTreeMap;
use std::time::Duration;

const NODE: NodeId = NodeId(1);

fn candidate(name: &str) -> Candidate {
    Candidate {
        agent: "shard-1".to_owned(),
        name: name.to_owned(),
        engine: Engine::Sqlite,
        role: Default::default(),
        addresses: Addresses { peer: "p:1".to_owned(), client: "c:1".to_owned() },
        database_id: name.to_owned(),
        version: Version::BASELINE,
        version_hash: String::new(),
        gaps: [].into(),
        claimed: Vec::new(),
        objects: Default::default(),
        command_format: 1,
        subscriber: None,
    }
}

/// A cluster of one node whose first step is confirmed and not executed.
pub(crate) fn executing() -> State {
    executing_with(
        &serde_json::json!({"kind": "statements", "statements": ["DROP TABLE t"], "transactional": true}),
    )
}

/// The same, with this revert of the first step.
fn executing_with(revert: &serde_json::Value) -> State {
    let mut state = State::default();
    let candidate = candidate("shard-1");
    let step = serde_json::json!({
        "name": "create", "phase": "expand",
        "forward": {"kind": "statements", "statements": ["CREATE TABLE t (id INT)"], "transactional": true},
        "revert": revert,
    });
    let later = serde_json::json!({
        "name": "later", "phase": "expand", "forward": {"kind": "nothing"}, "revert": {"kind": "nothing"}, "needs_approval": true,
    });
    let spec = serde_json::json!({"name": "0001", "engine": "sqlite", "steps": [step, later]});
    let spec: Spec = serde_json::from_value(spec).unwrap();
    let ready = Preparation::Ready;
    let commands = [
        Command::Bootstrap { cluster_id: "c".to_owned(), node: NODE, candidate, admin_token_hash: "a".to_owned() },
        Command::SubmitChange { spec, defaults: Default::default() },
        Command::ReportPreparation { node: NODE, version: Version(1), preparation: ready },
    ];
    commands.into_iter().for_each(|command| apply(&mut state, command));
    state
}

/// Release `shop 2` is prepared. The drop of its upgrade `up` waits for an approval and the retention time, and a webhook is pending.
pub(crate) fn prepared() -> State {
    let mut state = State::default();
    let candidate = Candidate { command_format: FORMAT, ..candidate("shard-1") };
    let nothing = serde_json::json!({"kind": "nothing"});
    let steps = serde_json::json!([
        {"name": "switch", "phase": "switch_reads", "forward": nothing, "revert": nothing},
        {"name": "drop", "phase": "contract", "forward": nothing, "revert": nothing, "needs_approval": true},
    ]);
    let spec = serde_json::json!({"name": "up", "engine": "sqlite", "steps": steps, "retention_ms": 3_600_000});
    let release = ReleaseName { app: "shop".to_owned(), version: "2".to_owned() };
    let compatibility = Compatibility { needs: ["0001".to_owned()].into(), ..Compatibility::default() };
    let execution = Execution { changed: [].into(), measurement: Default::default() };
    let commands = [
        Command::Bootstrap { cluster_id: "c".to_owned(), node: NODE, candidate, admin_token_hash: "a".to_owned() },
        Command::Subscribe { channel: Channel::Webhook, occasions: [Occasion::NeedsApproval].into() },
        Command::AddRelease { release, declaration: Declaration::new(compatibility) },
        Command::SubmitUpgrade {
            plain_schemas: None,
            spec: serde_json::from_value(spec).unwrap(),
            files: vec![UpgradeFile::new("0001", Source::of("0001.sql", b""))],
            approves_preparation: false,
            defaults: Default::default(),
        },
        Command::ReportPreparation { node: NODE, version: Version(1), preparation: Preparation::Ready },
        Command::ReportExecuted { node: NODE, version: Version(1), execution },
    ];
    commands.into_iter().for_each(|command| apply(&mut state, command));
    state
}

pub(crate) fn apply(state: &mut State, command: Command) {
    let role = match command {
        Command::IssueJoinToken { .. } => Role::Admin,
        Command::SubmitChange { .. }
        | Command::SubmitUpgrade { .. }
        | Command::AddRelease { .. }
        | Command::ApproveStep { .. }
        | Command::AnswerLateRows { .. }
        | Command::CancelChange { .. }
        | Command::RollbackChange { .. }
        | Command::RetryChange { .. } => Role::Operator,
        _ => Role::Agent,
    };
    let actor = Actor { name: "test".to_owned(), role };
    let index = LogIndex(state.applied().0 + 1);
    state.apply(index, &Stamped { at: Timestamp(1_000), actor, request: None, command }).result.unwrap();
}

/// Cancels the change after its first step, and returns the remedy of the warning.
fn remedy_after_cancel(state: &mut State) -> String {
    let execution = Execution { changed: [].into(), measurement: Default::default() };
    apply(state, Command::ReportExecuted { node: NODE, version: Version(1), execution });
    apply(state, Command::CancelChange { change: "0001".to_owned(), reason: "enough".to_owned() });
    let status = super::cluster::status(state, &around(0, NodeReport::default())).unwrap();
    let left = status.warnings.iter().find(|warning| warning.kind == "left_behind").unwrap();
    assert_eq!(left.message, "change 0001 has ended after 1 of 2 steps, which are still in effect");
    left.remedy.clone()
}

#[test]
fn what_a_cancelled_change_left_behind_is_a_warning() {
    let remedy = remedy_after_cancel(&mut executing());
    assert!(remedy.contains("lockstep change rollback 0001"), "{remedy}");
}

#[test]
fn a_cancelled_change_that_cannot_go_back_is_to_be_finished() {
    let mut state = executing_with(&serde_json::Value::Null);
    let remedy = remedy_after_cancel(&mut state);
    assert_eq!(remedy, "one of them cannot be reverted, so finish it: lockstep change retry 0001");
    assert!(state.retry_problem(state.change_named("0001").unwrap()).is_none());
}

/// The first step has settled, and the step that undoes it is confirmed.
pub(crate) fn rolling_back() -> State {
    let mut state = executing();
    let execution = Execution { changed: [].into(), measurement: Default::default() };
    apply(&mut state, Command::ReportExecuted { node: NODE, version: Version(1), execution });
    apply(
        &mut state,
        Command::RollbackChange {
            change: "0001".to_owned(),
            reason: "no".to_owned(),
            force: false,
            drops_data: [].into(),
            keeps: [].into(),
        },
    );
    apply(
        &mut state,
        Command::ReportPreparation { node: NODE, version: Version(2), preparation: Preparation::Ready },
    );
    state
}

/// Fails the step in flight of [`rolling_back`].
pub(crate) fn fail_rollback(state: &mut State) {
    apply(
        state,
        Command::ReportExecuteFailed { node: NODE, version: Version(2), message: "disk full".to_owned() },
    );
}

pub(crate) fn finish_reverting(state: &mut State) {
    let version = state.flights().next().unwrap().version;
    apply(state, Command::ReportReverted { node: NODE, version, changed: [].into() });
}

#[track_caller]
fn check_status(state: &State, status: Status, has_failed_rollback: bool) {
    let view = super::change::change(state, "0001", &around(0, NodeReport::default())).unwrap();
    assert_eq!((view.status, view.has_failed_rollback), (status, has_failed_rollback));
}

#[test]
fn a_failed_rollback_shows_beside_the_status_until_it_is_retried() {
    let mut state = rolling_back();
    check_status(&state, Status::Reverting, false);
    fail_rollback(&mut state);
    check_status(&state, Status::Reverting, true);
    finish_reverting(&mut state);
    check_status(&state, Status::Reverted, true);

    let warnings = super::cluster::status(&state, &around(0, NodeReport::default())).unwrap().warnings;
    let said = |kind| warnings.iter().find(|warning| warning.kind == kind).unwrap().message.as_str();
    assert_eq!(
        said("reverted"),
        "the rollback of change 0001 failed at step undo create: failed on shard-1: disk full"
    );
    assert_eq!(said("left_behind"), "change 0001 has 1 of 2 steps still in effect: its rollback failed");

    apply(&mut state, Command::RetryChange { change: "0001".to_owned() });
    check_status(&state, Status::Reverting, false);
}

#[test]
fn a_failed_step_is_no_failed_rollback() {
    let mut state = executing();
    apply(&mut state, Command::ReportExecuteFailed { node: NODE, version: Version(1), message: "no".to_owned() });
    check_status(&state, Status::Reverting, false);
    finish_reverting(&mut state);
    check_status(&state, Status::Reverted, false);
}

#[test]
fn a_silent_database_and_a_standby_that_is_behind_have_remedies() {
    let remedy =
        |told| super::gate::gates(&executing(), &around(1, told)).remove(0).gate.blockers.remove(0).remedy;
    let silent = NodeReport { database_problem: Some("no answer".to_owned()), ..NodeReport::default() };
    assert!(remedy(silent).starts_with("check its database and any proxy"));
    let work =
        Progress { version: Some(Version(1)), activity: Activity::AwaitingReplication, ..Progress::default() };
    assert!(
        remedy(NodeReport { work: vec![work], ..NodeReport::default() }).starts_with("let the standby catch up")
    );
}

#[test]
fn a_fleet_names_troubled_nodes_first_and_waiting_ones_last() {
    let mut state = executing();
    let queued =
        Progress { version: Some(Version(1)), activity: Activity::AwaitingItsTurn, ..Progress::default() };
    let queued = NodeReport { work: vec![queued], ..NodeReport::default() };
    let mut told =
        AgentReport { nodes: [("shard-1".to_owned(), queued.clone())].into(), ..AgentReport::default() };
    for (name, report) in [
        ("queued", queued.clone()),
        ("working", working(Progress::default())),
        ("locked", working(Progress { blockers: vec![Default::default()], ..Progress::default() })),
        ("down", NodeReport { database_problem: Some("no answer".to_owned()), ..queued }),
    ] {
        apply(&mut state, Command::AddNode { agent: AgentId(1), candidate: candidate(name) });
        let node = state.node_named(name).unwrap().id;
        apply(
            &mut state,
            Command::ReportCaughtUp { node, position: Default::default(), drift: Default::default() },
        );
        told.nodes.insert(name.to_owned(), report);
    }
    let blockers = super::gate::gates(&state, &around_agent(1, told)).remove(0).gate.blockers;
    assert_eq!(
        Vec::from_iter(blockers.iter().map(|blocker| &blocker.name)),
        ["locked", "down", "working", "shard-1", "queued"]
    );
}

pub(crate) fn around(age_s: u64, told: NodeReport) -> Surroundings {
    around_agent(age_s, AgentReport { nodes: [("shard-1".to_owned(), told)].into(), ..AgentReport::default() })
}

fn around_agent(age_s: u64, told: AgentReport) -> Surroundings {
    Surroundings {
        now: Timestamp(2_000),
        status: None,
        heard: BTreeMap::from([(AgentId(1), Heard { age: Duration::from_secs(age_s), told: told.into() })]),
        clock_warning: None,
        leases: None,
    }
}

pub(crate) fn working(work: Progress) -> NodeReport {
    NodeReport {
        work: vec![
            // What it does for another step is not shown.
            Progress { version: Some(Version(9)), activity: Activity::Reverting, ..Progress::default() },
            Progress { version: Some(Version(1)), activity: Activity::Executing, ..work },
        ],
        ..NodeReport::default()
    }
}

#[track_caller]
fn check_reason(age_s: u64, told: NodeReport, wanted: &str) {
    let gate = super::gate::gates(&executing(), &around(age_s, told)).remove(0);
    let reasons: Vec<&str> = gate.gate.blockers.iter().map(|blocker| blocker.reason.as_str()).collect();
    assert_eq!(reasons, [wanted]);
}

#[test]
fn the_gate_says_what_each_node_is_doing_about_it() {
    check_reason(1, NodeReport::default(), "has not executed yet");
    check_reason(42, NodeReport::default(), "has not executed yet: agent not heard from for 42 s");
    check_reason(400, working(Progress::default()), "has not executed yet: agent not heard from for 6 min");
    let down = NodeReport { database_problem: Some("connection refused".to_owned()), ..NodeReport::default() };
    check_reason(1, down, "has not executed yet: its database does not answer: connection refused");
    let work = Progress {
        rows_done: 400,
        rows_total: Some(1_000),
        helpers: 2,
        rows_per_second: 100,
        attempts: 1,
        ..Progress::default()
    };
    check_reason(
        1,
        working(work),
        "has not executed yet: executing, 40% (400 of 1000 rows), 100 rows/s, 3 sessions, 6s left",
    );
    let work =
        Progress { attempts: 3, last_error: Some("lock timeout on users".to_owned()), ..Progress::default() };
    check_reason(
        1,
        working(work),
        "has not executed yet: executing, attempt 3: last error: lock timeout on users",
    );
}

#[test]
fn whoever_holds_what_a_step_needs_is_named_with_what_ends_it() {
    let blocker = lockstep_core::progress::LockHolder {
        process: Some(7),
        user: "app".to_owned(),
        age_ms: Some(9_000),
        query: "SELECT 1".to_owned(),
        holds: "users".to_owned(),
        is_certain: true,
        remedy: "SELECT pg_terminate_backend(7)".to_owned(),
        ..Default::default()
    };
    let told = working(Progress { attempts: 1, blockers: vec![blocker], ..Progress::default() });
    let gate = super::gate::gates(&executing(), &around(1, told)).remove(0);
    let blocker = &gate.gate.blockers[0];
    assert_eq!(
        (blocker.reason.as_str(), blocker.remedy.as_str()),
        (
            "has not executed yet: executing, waits: process 7 (user app) holds users for 9 s, last statement: SELECT 1",
            "SELECT pg_terminate_backend(7)"
        )
    );
}

#[test]
fn a_reading_over_its_limit_is_named_with_value_limit_and_what_to_do_also_when_blocked() {
    let stop =
        |reading, of: &str, value, limit| Stop { reading, of: of.to_owned(), value, limit, note: String::new() };
    let stop_reasons = vec![
        stop(Kind::ReplicationLag, "standby a", Some(12_300_000), 5_000_000),
        stop(Kind::ReplicationLag, "standby b", Some(6_000_000), 5_000_000),
        stop(Kind::SessionsRunning, "", Some(500), 100),
    ];
    let told = working(Progress { attempts: 1, stop_reasons, ..Progress::default() });
    let late = Surroundings { now: Timestamp(1_000 + Spec::BLOCK_DEADLINE_DEFAULT_MS), ..around(1, told) };
    let gate = super::gate::gates(&executing(), &late).remove(0);
    assert!(gate.is_blocked);
    let blocker = &gate.gate.blockers[0];
    assert_eq!(
        blocker.reason,
        "has not executed yet: executing, waits: replication_lag of standby a is 12.3 s (limit 5 s); \
         replication_lag of standby b is 6 s (limit 5 s); sessions_running is 500 (limit 100)"
    );
    assert_eq!(
        blocker.remedy,
        "check why standby a lags (paused replay, stopped replication, a long query, or load); \
         check the active queries in its database, and end any that are not needed; the step then continues. To change the limit: \
         `replication_lag` in [throttle] at its agent, or --throttle of a change (docs/operate/throttle.md)"
    );
}

#[test]
fn what_is_said_already_is_not_said_again_with_another_age() {
    let told = working(Progress { last_error: Some("has not executed yet".to_owned()), ..Progress::default() });
    check_reason(1, told, "has not executed yet: executing");
}

#[test]
fn nobody_is_advised_to_remove_a_node_that_is_joining() {
    let told =
        AgentReport { nodes: [("other".to_owned(), NodeReport::default())].into(), ..AgentReport::default() };
    for (now, advises_removal) in [(2_000, false), (60_000, true)] {
        let around = Surroundings { now: Timestamp(now), ..around_agent(0, told.clone()) };
        let remedy = super::gate::gates(&executing(), &around).remove(0).gate.blockers.remove(0).remedy;
        assert_eq!(remedy.contains("node remove"), advises_removal, "{remedy}");
    }
}

#[test]
fn the_remedy_for_a_silent_agent_begins_with_the_agent() {
    let gate = super::gate::gates(&executing(), &around(42, NodeReport::default())).remove(0);
    let remedy = &gate.gate.blockers[0].remedy;
    assert!(remedy.starts_with("start its agent or fix its network; "), "{remedy}");
}

#[track_caller]
fn check_health(age_s: u64, told: NodeReport, wanted: (Health, &str)) {
    let member = super::member::member(&executing(), &executing().nodes()[&NODE], &around(age_s, told));
    assert_eq!((member.health, member.health_message.as_str()), wanted);
}

#[test]
fn a_member_is_as_healthy_as_it_is_heard() {
    check_health(1, NodeReport::default(), (Health::Healthy, ""));
    check_health(13, NodeReport::default(), (Health::Unreachable, "its agent has not been heard from for 13 s"));
    let mut ahead = around(1, NodeReport::default());
    ahead.heard.values_mut().for_each(|heard| {
        std::sync::Arc::make_mut(&mut heard.told).clock_warning = Some("an hour ahead".to_owned())
    });
    let member = super::member::member(&executing(), &executing().nodes()[&NODE], &ahead);
    assert_eq!((member.health, member.health_message.as_str()), (Health::Degraded, "an hour ahead"));
    let unknown = Surroundings { heard: BTreeMap::new(), ..around(0, NodeReport::default()) };
    let member = super::member::member(&executing(), &executing().nodes()[&NODE], &unknown);
    assert_eq!(member.health, Health::Unknown);
}

#[test]
fn a_member_that_answers_but_is_not_heard_is_degraded() {
    let peer = lockstep_consensus::PeerStatus {
        node: AgentId(1),
        peer_address: String::new(),
        last_contact: Some(Duration::from_secs(1)),
        matched: LogIndex(0),
        lag_entries: 0,
        stands_still_for: Duration::ZERO,
    };
    let status = lockstep_consensus::Status {
        me: AgentId(2),
        cluster_id: String::new(),
        leader: Some(AgentId(2)),
        term: 1,
        last_log: LogIndex(0),
        last_applied: LogIndex(0),
        snapshot: LogIndex(0),
        purged: LogIndex(0),
        voters: [AgentId(1), AgentId(2)].into(),
        settled_voters: [AgentId(1), AgentId(2)].into(),
        learners: [].into(),
        changing: false,
        peers: vec![peer],
        formats: BTreeMap::new(),
        stopped: None,
    };
    let around = Surroundings { status: Some(status), ..around(42, NodeReport::default()) };
    let member = super::member::member(&executing(), &executing().nodes()[&NODE], &around);
    assert_eq!((member.health, member.health_message.as_str()), (Health::Degraded, super::member::ONE_WAY));
}

#[test]
fn the_format_names_the_agents_that_block_its_raise() {
    let mut state = executing();
    let invitation = Command::IssueJoinToken { token_hash: "t".to_owned(), expires_at: Timestamp(9_000) };
    let candidate = Candidate { agent: "shard-2".to_owned(), ..candidate("shard-2") };
    apply(&mut state, invitation);
    apply(&mut state, Command::JoinNode { candidate, token_hash: "t".to_owned(), replace: false });
    let (first, second) = (AgentId(1), AgentId(state.applied().0));
    let shown = |reported: &[(AgentId, u32)]| {
        let format = super::cluster::cluster_format(&state, &reported.iter().copied().collect());
        (format.current, format.newest, format.blocked_by.join(", "))
    };
    assert_eq!(shown(&[(first, 10)]), (10, 10, String::new()));
    assert_eq!(shown(&[(first, 11)]), (10, 11, "shard-2".to_owned()));
    assert_eq!(shown(&[(first, 10), (second, 11)]), (10, 11, "shard-1".to_owned()));
    assert_eq!(shown(&[(first, 11), (second, 11)]), (10, 11, String::new()));
}

fn warnings(around: &Surroundings) -> Vec<String> {
    let status = super::cluster::status(&executing(), around).unwrap();
    status.warnings.into_iter().map(|warning| warning.kind).collect()
}

#[test]
fn a_clock_that_jumped_is_a_warning() {
    let mut around = around(1, NodeReport::default());
    assert_eq!(warnings(&around), Vec::<String>::new());
    around.clock_warning = Some("jumped".to_owned());
    assert_eq!(warnings(&around), ["clock"]);
}

#[test]
fn an_agent_that_accepts_plain_text_from_everywhere_is_a_warning() {
    assert_eq!(
        warnings(&around_agent(1, AgentReport { accepts_plaintext: true, ..AgentReport::default() })),
        ["plaintext"]
    );
}

#[test]
fn a_node_that_fails_to_catch_up_is_a_warning() {
    let mut state = executing();
    apply(&mut state, Command::ReportLedgerMismatch { node: NODE, reason: "restored".to_owned() });
    let mut told = working(Progress { last_error: Some("two rows are equal".to_owned()), ..Progress::default() });
    told.work[1].activity = Activity::CatchingUp;
    let status = super::cluster::status(&state, &around(0, told)).unwrap();
    let stuck = status.warnings.iter().find(|warning| warning.kind == "catching_up").unwrap();
    assert_eq!(stuck.message, "shard-1 cannot run version 1: two rows are equal");
}

#[test]
fn a_long_step_is_blocked_only_while_it_does_not_advance() {
    let is_blocked = |age_s, work| {
        let late = Surroundings { now: Timestamp(86_400_000), ..around(age_s, working(work)) };
        super::gate::gates(&executing(), &late)[0].is_blocked
    };
    assert!(!is_blocked(0, Progress::default()));
    assert!(is_blocked(0, Progress { last_error: Some("no space".to_owned()), ..Progress::default() }));
    assert!(is_blocked(60, Progress::default()), "its agent is silent");
}

#[test]
fn a_release_check_names_the_databases_that_it_does_not_cover() {
    let mut state = executing();
    let messages = |state: &State, configured: &[&str]| {
        let nodes = configured.iter().map(|name| ((*name).to_owned(), NodeReport::default())).collect();
        let around = around_agent(0, AgentReport { nodes, ..AgentReport::default() });
        Vec::from_iter(super::cluster::uncovered(state, &around).into_iter().map(|warning| warning.message))
    };
    assert_eq!(messages(&state, &["shard-1"]), [""; 0]);
    assert_eq!(
        messages(&state, &["shard-1", "odd"]),
        ["this answer does not cover databases that have not joined, and get no changes: odd"]
    );
    apply(&mut state, Command::AddNode { agent: AgentId(1), candidate: candidate("odd") });
    assert_eq!(
        messages(&state, &["shard-1", "odd"]),
        ["this answer does not cover databases that are still catching up: odd"]
    );
    apply(&mut state, Command::ReportLedgerMismatch { node: NODE, reason: "restored".to_owned() });
    assert_eq!(messages(&state, &[])[1], "this answer does not cover databases that are quarantined: shard-1");
}
