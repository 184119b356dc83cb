//! What is printed, from fixed views. Snapshots are the documentation of the screens: read them when they change.

use super::*;
use crate::view::sample::{self, NOW, ago, change_view, reverted_view};
use lockstep_core::change::{Hold, Status, StepStatus};
use lockstep_core::node::Fingerprint;
use lockstep_core::session::{Compatibility, Eviction};
use lockstep_core::step::{Action, Assertion, Backfill, RowWrite};
use lockstep_core::version::{Entry, Outcome};
use lockstep_core::{ChangeId, Difference, Drift, LogIndex, SessionId, Version, node as core_node};
use lockstep_proto::view;
use std::collections::BTreeSet;

/// As on a terminal of this width, without colour.
fn wide(width: u16) -> Look {
    Look { has_colour: false, width: Some(width) }
}

#[test]
fn plans() {
    insta::assert_snapshot!("plan", plan(&sample::plan(), Detail::Statements, Look::PLAIN));
    insta::assert_snapshot!("plan_on_a_terminal", plan(&sample::plan(), Detail::Statements, wide(110)));
    let explained = sample::explained_plan();
    insta::assert_snapshot!("plan_in_short", plan(&explained, Detail::Short, wide(100)));
    insta::assert_snapshot!("plan_explained", plan(&explained, Detail::Statements, Look::PLAIN));
    insta::assert_snapshot!("plan_explained_on_a_terminal", plan(&explained, Detail::Statements, wide(80)));
    let offline = crate::view::Plan { cluster: None, ..sample::plan() };
    assert!(plan(&offline, Detail::Short, Look::PLAIN).contains("checked without a cluster"));
}

#[test]
fn a_change_under_way() {
    insta::assert_snapshot!("change_in_short", change(&change_view(), Detail::Short, wide(100), NOW));
    insta::assert_snapshot!("change_under_way", change(&change_view(), Detail::Statements, Look::PLAIN, NOW));
}

#[test]
fn a_change_that_failed() {
    insta::assert_snapshot!("change_reverted", change(&reverted_view(), Detail::Statements, Look::PLAIN, NOW));
}

#[test]
fn a_failed_rollback_has_a_status_of_its_own() {
    let view = view::Change { has_failed_rollback: true, ..reverted_view() };
    let text = change(&view, Detail::Statements, Look::PLAIN, NOW);
    let status = text.lines().find(|line| line.starts_with("status")).unwrap();
    assert!(status.ends_with(" rollback failed"), "{text}");

    let summary =
        view::ChangeSummary { has_failed_rollback: true, ..view::ChangeSummary::of(&view.change, false) };
    let list = changes(&[super::ListedChange { summary, is_approved: false }], Look::PLAIN, NOW);
    assert!(list.contains("rollback failed") && !list.contains("reverted"), "{list}");
}

#[test]
fn only_orders_that_would_be_taken_are_suggested() {
    let built_upon = Some("change 0009_phone is built on top of it".to_owned());
    let mut view = reverted_view();
    assert!(change(&view, Detail::Statements, Look::PLAIN, NOW).contains("lockstep change retry"));
    view.retry_problem = built_upon.clone();
    view.rollback_problem = built_upon;
    let text = change(&view, Detail::Statements, Look::PLAIN, NOW);
    assert!(!text.contains("lockstep change") && text.contains("0009_phone"), "{text}");
}

/// The cluster's clock is three days ahead of this machine's.
#[test]
fn ages_and_deadlines_are_told_by_the_clusters_time() {
    let ahead = |time: &mut lockstep_core::Timestamp| time.0 += 3 * 86_400_000;
    let mut status = sample::waiting();
    let expected = why(&status, Detail::Short, Look::PLAIN);
    let waiting = status.status.gates.first_mut().unwrap();
    ahead(&mut waiting.now);
    ahead(&mut waiting.gate.since);
    ahead(&mut waiting.gate.blocked_at);
    waiting.gate.blockers.iter_mut().for_each(|blocker| ahead(&mut blocker.since));
    assert_eq!(why(&status, Detail::Short, Look::PLAIN), expected);
}

#[test]
fn a_change_that_is_paused() {
    let mut view = change_view();
    let hold = Hold { reason: "sale until noon".into(), by: "kim".to_owned(), at: ago(60) };
    view.change.holds.insert("operator".to_owned(), hold);
    let text = change(&view, Detail::Statements, Look::PLAIN, NOW);
    assert!(text.contains("running, PAUSED"), "{text}");
    assert!(text.contains("by kim (operator), 1m ago: sale until noon"), "{text}");
}

#[test]
fn whoever_approves_sees_all_that_runs_and_what_undoes_it() {
    let mut view = change_view();
    view.status = Status::AwaitingApproval;
    let hidden = format!("DO $$ BEGIN /* {} */ UPDATE users SET admin = true; END $$", "a".repeat(600));
    let statements = |sql: &str| Action::Statements { statements: vec![sql.to_owned()], transactional: true };
    let record = view.change.steps.last_mut().expect("a change has steps");
    record.status = StepStatus::Queued;
    record.step.forward = statements(&format!("-- left out:\n{hidden}"));
    record.step.revert = Some(statements("GRANT ALL ON users TO somebody"));
    record.step.preconditions = vec![Assertion {
        name: "all is well".to_owned(),
        violations_query: "SELECT secret FROM users".to_owned(),
        names_remedies: false,
    }];
    let text = change(&view, Detail::Statements, Look::PLAIN, NOW);
    let record = view.change.steps.last_mut().expect("a change has steps");
    (record.step.needs_approval, record.approval) = (true, None);
    record.step.revert = None;
    record.step.forward = Action::Backfill(Backfill {
        table: "users".to_owned(),
        key: vec!["id".to_owned()],
        write: RowWrite::Set("a = 1 -- only this\n, admin = true".to_owned()),
        only_where: None,
        batch_rows_max: 1,
        script: None,
    });
    view.status = Status::Queued;
    let in_advance = change(&view, Detail::Statements, Look::PLAIN, NOW);
    assert!(in_advance.contains("IRREVERSIBLE") && in_advance.contains("\n      , admin = true"), "{in_advance}");
    for sql in ["-- left out:\n      DO $$", &hidden, "GRANT ALL ON users TO somebody", "SELECT secret FROM users"]
    {
        assert!(text.contains(sql), "{sql} is missing in:\n{text}");
    }
}

#[test]
fn a_list_of_changes() {
    let views = [change_view(), reverted_view()].map(|view| view::ChangeSummary::of(&view.change, false));
    let mut views =
        Vec::from_iter(views.into_iter().map(|summary| super::ListedChange { summary, is_approved: false }));
    insta::assert_snapshot!("changes", changes(&views, Look::PLAIN, NOW));
    views[0].is_approved = true;
    assert!(changes(&views, Look::PLAIN, NOW).contains("approved"));
    assert_eq!(changes(&[], Look::PLAIN, NOW), "no changes");
}

#[test]
fn why_nothing_waits() {
    insta::assert_snapshot!("why_quiet", why(&sample::quiet(), Detail::Short, Look::PLAIN));
}

#[test]
fn why_a_step_waits() {
    insta::assert_snapshot!("why_waiting", why(&sample::waiting(), Detail::Short, Look::PLAIN));
}

#[test]
fn why_a_step_is_blocked() {
    insta::assert_snapshot!("why_blocked", why(&sample::blocked(), Detail::Short, Look::PLAIN));
}

#[test]
fn why_without_a_quorum() {
    insta::assert_snapshot!("why_stale", why(&sample::stale(), Detail::Short, Look::PLAIN));
}

#[test]
fn why_keeps_the_log_index_for_verbose_output() {
    for (detail, has_index) in [(Detail::Short, false), (Detail::Statements, true)] {
        let text = why(&sample::waiting(), detail, Look::PLAIN);
        assert_eq!(text.contains("log index"), has_index, "{text}");
    }
}

#[test]
fn why_stays_on_one_screen() {
    let mut status = sample::waiting();
    let gate = status.status.gates.first_mut().unwrap();
    let session = gate.gate.blockers[1].clone();
    gate.gate.blockers.extend((100..300).map(|id| lockstep_core::blocker::Blocker {
        subject: lockstep_core::blocker::Subject::Session(SessionId(id)),
        ..session.clone()
    }));
    let text = why(&status, Detail::Short, Look::PLAIN);
    assert!(text.lines().count() < 50, "{text}");
    assert!(text.contains("... and 182 more: lockstep cluster why -o json"), "{text}");
}

#[test]
fn status_of_a_quiet_cluster() {
    insta::assert_snapshot!("status_quiet", status(&sample::quiet(), Look::PLAIN));
}

#[test]
fn status_of_a_blocked_cluster() {
    insta::assert_snapshot!("status_blocked", status(&sample::blocked(), Look::PLAIN));
}

#[test]
fn status_without_a_quorum() {
    insta::assert_snapshot!("status_stale", status(&sample::stale(), Look::PLAIN));
}

#[test]
fn how_far_a_replica_is_behind_is_shown() {
    let mut members = sample::members(7);
    members[1].node.role = core_node::Role::Replica;
    for (lag_ms, shown) in
        [(Some(12_300), "12s behind its primary"), (None, "does not report its replication lag")]
    {
        members[1].replication_lag_ms = lag_ms;
        let lines = members_lines(&members);
        assert!(lines[2].contains(shown) && !lines[1].contains("behind"), "{lines:?}");
        assert!(super::node(&members[1], Look::PLAIN, sample::NOW).contains(shown));
    }
}

#[test]
fn a_long_story_does_not_push_the_table_off_the_screen() {
    let mut members = sample::members(7);
    members[0].health_message = "it cannot ".repeat(40);
    assert!(members_lines(&members).iter().all(|line| line.len() < 150), "{:?}", members_lines(&members));
}

fn members_lines(members: &[view::Member]) -> Vec<String> {
    super::members(members, Look::PLAIN).lines().map(str::to_owned).collect()
}

#[test]
fn status_on_a_terminal_is_coloured() {
    let text = status(&sample::blocked(), Look { has_colour: true, width: Some(140) });
    assert!(text.contains("\u{1b}["), "{text}");
}

fn drift() -> Option<Drift> {
    let difference = |object: &str, found: Option<&str>, expected: Option<&str>| Difference {
        owner: "users".to_owned(),
        object: object.to_owned(),
        found: found.map(str::to_owned),
        expected: expected.map(str::to_owned),
    };
    let differences = vec![
        difference("column users.fax", Some("column text"), None),
        difference("column users.id", Some("column bigint"), Some("column integer not null")),
        difference("index by_mail of users", None, Some("CREATE INDEX by_mail ON users (mail)")),
        difference("trigger audit of users", Some("CREATE TRIGGER audit ..."), None),
    ];
    Some(Drift { differences, left_out: 2, since: ago(90), ..Drift::default() })
}

#[test]
fn a_node_is_repaired_object_by_object() {
    let mut node = sample::members(7).remove(1).node;
    assert_eq!(
        super::repair(&node, &[]),
        "shard-b had no drift when its agent last compared it; a recent manual change may not show yet"
    );
    node.drift = drift();
    insta::assert_snapshot!("repair", super::repair(&node, &[]));
    node.status = core_node::Status::Quarantined { reason: "it was restored".to_owned(), since: ago(9) };
    node.drift = None;
    assert_eq!(super::repair(&node, &[]), "shard-b is quarantined: it was restored");
}

#[test]
fn a_node() {
    let mut member = sample::members(7).remove(1);
    member.progress = vec![sample::progress()];
    member.node.drift = drift();
    insta::assert_snapshot!("node", node(&member, Look::PLAIN, NOW));
}

fn session_view() -> view::Session {
    view::Session {
        session: lockstep_core::session::Session {
            release: None,
            owner: "shop".to_owned(),
            id: SessionId(17),
            app: "shop".to_owned(),
            instance: "web-1".to_owned(),
            compatibility: Compatibility {
                needs: ["0006_orders".to_owned()].into(),
                knows_up_to: Some("0005".to_owned()),
                understands: BTreeSet::from(["0042_users_email".to_owned()]),
            },
            acknowledged: Version(6),
            ttl_ms: 10_000,
            opened_at: ago(3_600),
            carries_on: false,
            renew_counter: 4,
            eviction: None,
        },
        remaining_ms: Some(7_300),
        owed_version: Some(Version(7)),
        silent_since: None,
    }
}

#[test]
fn a_list_of_sessions() {
    let mut old = session_view();
    old.session.id = SessionId(18);
    old.session.compatibility.needs.clear();
    old.session.eviction = Some(Eviction { reason: "stuck".to_owned(), by: "kim".to_owned(), at: ago(3) });
    insta::assert_snapshot!("sessions", sessions(&[session_view(), old.clone()], Look::PLAIN, NOW));
    insta::assert_snapshot!("session", session(&old, Look::PLAIN, NOW));
    old.session.carries_on = true;
    old.silent_since = Some(ago(90));
    for text in [sessions(&[old.clone()], Look::PLAIN, NOW), session(&old, Look::PLAIN, NOW)] {
        assert!(text.contains("expired 90s ago") || text.contains("expired 1m"), "{text}");
    }
    assert_eq!(sessions(&[], Look::PLAIN, NOW), "no live sessions");
}

fn version_view(version: u64, outcome: Outcome) -> view::Version {
    view::Version {
        entry: Entry {
            version: Version(version),
            base: Version(version - 1),
            change: ChangeId(900),
            step: 0,
            step_hash: "aa".repeat(32),
            previous_hash: "bb".repeat(32),
            hash: "cc".repeat(32),
            at: ago(250),
            outcome,
        },
        change_name: "0042_users_email".to_owned(),
        step_name: "add email".to_owned(),
        phase: lockstep_core::step::Phase::Expand,
    }
}

#[test]
fn a_list_of_versions() {
    let settled = Outcome::Settled {
        at: ago(210),
        confirm: LogIndex(1_100),
        fingerprint: Fingerprint("4be1c0ffee1234567890".to_owned()),
    };
    let views = [
        version_view(9, Outcome::InFlight),
        version_view(8, Outcome::Reverted { at: ago(100) }),
        version_view(7, settled),
    ];
    insta::assert_snapshot!("versions", versions(&views, Look::PLAIN, NOW));
    insta::assert_snapshot!("version", version(&views[2], Look::PLAIN, NOW));
    assert!(versions(&[], Look::PLAIN, NOW).contains("baseline"));
}

#[test]
fn an_audit_trail() {
    let records = [
        lockstep_proto::view::AuditRecord {
            index: LogIndex(1_200),
            at: ago(20),
            actor: "kim".to_owned(),
            action: "remove node shard-d".to_owned(),
            reason: "its machine burnt".to_owned(),
            overridden: vec!["shard-d".to_owned()],
        },
        lockstep_proto::view::AuditRecord {
            index: LogIndex(1_000),
            at: ago(300),
            actor: "dana".to_owned(),
            action: "submit change 0042_users_email".to_owned(),
            reason: String::new(),
            overridden: Vec::new(),
        },
    ];
    insta::assert_snapshot!("audit", audit(&records, Look::PLAIN));
}

#[test]
fn a_failed_change_starts_with_its_cause_and_fits_a_terminal() {
    let text = change(&reverted_view(), Detail::Statements, Look { has_colour: false, width: Some(100) }, NOW);
    assert_eq!(text.lines().nth(3), Some("cause      step 2 (fill email): failed on shard-b: disk full"));
    let (_, steps) = text.split_once("\n\n").unwrap();
    assert!(steps.lines().all(|line| line.chars().count() <= 100), "{text}");
    assert!(steps.contains("ALTER TABLE users ADD COLUMN email TEXT"), "{text}");
}

#[test]
fn a_plan_that_cannot_be_submitted_says_so_first() {
    let mut blocked = sample::safe_plan();
    blocked.cluster.as_mut().unwrap().conflict = Some(sample::conflict());
    let text = plan(&blocked, Detail::Short, Look::PLAIN);
    assert!(text.lines().nth(1).unwrap().starts_with("cannot be submitted yet"), "{text}");
}
