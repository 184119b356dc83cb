//! What a follower is shown, and when it stops.

use super::snapshot::{Snapshot, ending};
use super::{Target, Verdict};
use crate::view::sample::{self, change_view, reverted_view};
use lockstep_core::blocker::{Blocker, CauseKind};
use lockstep_core::change::{Status, StepStatus};
use lockstep_core::in_flight::{Measurement, Stage};
use lockstep_core::progress::{LockHolder, Progress};
use lockstep_core::{LogIndex, NodeId, Version};
use lockstep_proto::view::Change;
use std::collections::BTreeMap;

/// The snapshot of a view, as text.
fn check(view: &Change, expected: &[&str]) {
    let snapshot = Snapshot::of(view, sample::NOW);
    let (done, total) = snapshot.steps;
    let mut lines = vec![format!("[{done}/{total}] {}", snapshot.dated_headline(sample::NOW))];
    lines.extend(snapshot.nodes.iter().map(|node| format!("{} {:?}: {}", node.name, node.share, node.text)));
    lines.extend(snapshot.blockers.iter().flat_map(|blocker| blocker.text.lines()).map(str::to_owned));
    assert_eq!(lines, expected);
}

/// The sample change with its second step executing: done on one node, under way on another.
fn executing() -> Change {
    let mut view = change_view();
    let measurement = Measurement { duration_ms: 1_500, ..Measurement::default() };
    view.in_flight.as_mut().unwrap().stage = Stage::Executing {
        confirm: LogIndex(1_230),
        executed: BTreeMap::from([(NodeId(1), measurement)]),
        failures: BTreeMap::new(),
    };
    view.progress = vec![sample::progress()];
    let gate = view.gate.as_mut().unwrap();
    gate.gate.blockers.truncate(1);
    gate.gate.blockers[0].is_at_work = true;
    view
}

#[test]
fn a_fleet_has_one_line_and_those_of_the_nodes_that_count_rows() {
    let mut view = executing();
    view.node_names.extend((3..=10_000).map(|id| (NodeId(id), format!("tenant_{id}"))));
    let nodes = Snapshot::of(&view, sample::NOW).nodes;
    assert_eq!(Vec::from_iter(nodes.iter().map(|node| &node.name)), ["all nodes", "shard-b"]);
    assert_eq!(nodes[0].text, "1 of 10000 done");

    (view.progress[0].work.rows_done, view.progress[0].work.rows_total) = (1, Some(1));
    assert_eq!(Snapshot::of(&view, sample::NOW).nodes[0].text, "1 of 10000 done", "it has not reported yet");
}

#[test]
fn a_soak_is_one_blocker_until_it_takes_too_long() {
    let keys = |tenants: std::ops::Range<u32>, is_blocked| {
        let mut view = change_view();
        let gate = view.gate.as_mut().unwrap();
        let soaking = Blocker { cause: Some(CauseKind::Soaking), ..gate.gate.blockers[0].clone() };
        gate.gate.blockers =
            tenants.map(|id| Blocker { name: format!("tenant_{id}"), ..soaking.clone() }).collect();
        gate.is_blocked = is_blocked;
        Vec::from_iter(Snapshot::of(&view, sample::NOW).blockers.into_iter().map(|line| line.key))
    };
    assert_eq!(keys(0..100, false).len(), 1);
    assert_eq!(keys(0..100, false), keys(50..100, false));
    assert_eq!(keys(0..3, true).len(), 3);
}

#[test]
fn a_step_that_prepares_shows_each_node_and_its_obstacle() {
    check(
        &change_view(),
        &[
            "[1/6] step 2 of 6: fill email (backfill): preparing, version 8 for 3m 20s",
            "shard-a Some((1, 1)): ready",
            "shard-b None: transaction of process 4711 holds users for 3m 5s",
            "waits for node shard-b: transaction of process 4711 holds users for 3m 5s",
            "  -> end it, or wait",
            "waits for session 17 (shop/web-1): has not acknowledged version 7",
            "  -> see the log of shop/web-1; if it will not move, an administrator can: lockstep session evict 17 --reason ...",
        ],
    );
}

#[test]
fn a_step_that_executes_shows_rows() {
    let mut view = executing();
    view.gate.as_mut().unwrap().gate.blockers[0].since = sample::ago(1);
    check(
        &view,
        &[
            "[1/6] step 2 of 6: fill email (backfill): executing, version 8 for 3m 20s",
            "shard-a Some((1, 1)): executed in 1s",
            "shard-b Some((61000, 100000)): executing, 61% (61000 of 100000 rows), 4200 rows/s, 3 sessions, 9s left, waits: \
             replication_lag of standby walreceiver is 12.3 s (limit 5 s)",
        ],
    );
}

#[test]
fn a_node_is_named_as_a_blocker_when_it_tells_of_no_work() {
    let shown = |view: &Change| Snapshot::of(view, sample::NOW).blockers.len();
    let mut silent = executing();
    silent.progress[0].work.stop_reasons.clear();
    silent.progress[0].age_ms = 60_000;
    assert_eq!(shown(&silent), 1, "for minutes");
    silent.gate.as_mut().unwrap().gate.blockers[0].since = sample::ago(1);
    assert_eq!(shown(&silent), 0, "for a second");
    silent.gate.as_mut().unwrap().is_blocked = true;
    assert_eq!(shown(&silent), 1, "blocked");
}

#[test]
fn a_node_is_named_as_a_blocker_when_its_work_is_hindered() {
    let shown = |work: Progress| {
        let mut view = executing();
        view.progress[0].work = work;
        Snapshot::of(&view, sample::NOW).blockers.len()
    };
    let throttled = sample::progress().work;
    let free = Progress { stop_reasons: Vec::new(), ..throttled.clone() };
    let failing = Progress { last_error: Some("a row does not fit".to_owned()), ..free.clone() };
    let locked = Progress { blockers: vec![LockHolder::default()], ..free.clone() };
    assert_eq!([free, throttled, failing, locked].map(shown), [0, 1, 1, 1]);
}

#[test]
fn a_step_that_awaits_approval_says_so() {
    let mut view = change_view();
    view.change.steps[1].status = StepStatus::AwaitingApproval { since: sample::ago(10) };
    let view = Change { status: Status::AwaitingApproval, in_flight: None, gate: None, ..view };
    check(&view, &["[1/6] step 2 of 6: fill email (backfill): awaiting approval"]);
}

#[test]
fn a_blocked_step_is_flagged() {
    let mut view = executing();
    view.gate.as_mut().unwrap().is_blocked = true;
    assert!(Snapshot::of(&view, sample::NOW).dated_headline(sample::NOW).ends_with("for 3m 20s BLOCKED"));
}

#[test]
fn endings_say_what_became_of_it() {
    let settled = |mut view: Change| {
        for (index, record) in view.change.steps.iter_mut().enumerate() {
            record.status = StepStatus::Settled { version: Version(index as u64 + 7), at: sample::NOW };
        }
        Change { status: Status::Settled, in_flight: None, gate: None, ..view }
    };
    for (view, expected) in [
        (settled(change_view()), "0042_users_email settled: 6 of 6 steps are done on every database"),
        (
            reverted_view(),
            "0042_users_email failed: step fill email was reverted: failed on shard-b: disk full; earlier steps stay \
             in effect (lockstep change rollback 0042_users_email --reason ... reverts them)",
        ),
        (
            Change { status: Status::Cancelled, ..reverted_view() },
            "0042_users_email was cancelled; earlier steps stay in effect (lockstep change rollback 0042_users_email \
             --reason ... reverts them)",
        ),
    ] {
        assert_eq!(ending(&view, Target::Settled, true), expected);
    }
}

#[test]
fn no_rollback_is_offered_after_an_irreversible_step() {
    let mut view = reverted_view();
    view.change.steps[0].step.revert = None;
    let ending = ending(&view, Target::Settled, true);
    assert!(ending.contains("cannot be reverted") && !ending.contains("change rollback"), "{ending}");
}

#[test]
fn a_failed_rollback_ends_as_one() {
    let view = Change { has_failed_rollback: true, ..reverted_view() };
    assert!(ending(&view, Target::RolledBack, true).starts_with("the rollback of 0042_users_email failed"));
}

#[test]
fn an_ending_names_the_state_that_was_waited_for() {
    let mut view = reverted_view();
    view.change.steps[0].status = StepStatus::Cancelled;
    assert_eq!(
        ending(&view, Target::RolledBack, true),
        "0042_users_email has ended, and none of its steps is in effect"
    );
    let mut view = change_view();
    for record in &mut view.change.steps[..5] {
        record.status = StepStatus::Settled { version: Version(7), at: sample::NOW };
    }
    assert!(ending(&view, Target::Usable, true).starts_with("0042_users_email is usable: "));
}

#[test]
fn targets_are_reached_missed_or_open() {
    use Verdict::{Missed, Open, Reached};
    for (target, status, expected) in [
        (Target::Settled, Status::Running, Open),
        (Target::Settled, Status::AwaitingApproval, Open),
        (Target::Settled, Status::Reverting, Open),
        (Target::Settled, Status::Settled, Reached),
        (Target::Settled, Status::Reverted, Missed),
        (Target::Settled, Status::RolledBack, Missed),
        (Target::AwaitingApproval, Status::AwaitingApproval, Reached),
        (Target::AwaitingApproval, Status::Running, Open),
        (Target::AwaitingApproval, Status::Settled, Missed),
        (Target::Reverted, Status::Reverted, Reached),
        (Target::Reverted, Status::Cancelled, Reached),
        (Target::Reverted, Status::Settled, Missed),
        (Target::Done, Status::RolledBack, Reached),
        (Target::Done, Status::Reverted, Missed),
        (Target::Ended, Status::Reverted, Reached),
        (Target::Ended, Status::Running, Open),
    ] {
        let view = Change { status, ..change_view() };
        assert_eq!(target.verdict(&view), expected, "{target:?} at {status:?}");
    }
}

#[test]
fn a_rollback_does_not_claim_to_revert_a_job() {
    let mut view = change_view();
    view.change.steps[1].rollback_of = Some(0);
    let name = view.change.steps[0].step.name.clone();
    assert_eq!(Snapshot::of(&view, sample::NOW).step, format!("step 2 of 6: revert `{name}`"));
    view.change.steps[0].step.job = Some("hash_secrets".to_owned());
    assert_eq!(
        Snapshot::of(&view, sample::NOW).step,
        "step 2 of 6: job hash_secrets is not reverted: its changes stay"
    );
}
