//! Sample pictures for `lockstep top`.

use super::{ago, backfill, blocked, blocker, change_view, cluster, gate, member, stale, status_of};
use crate::view::Overview;
use lockstep_core::blocker::{Blocker, Subject};
use lockstep_core::in_flight::{Measurement, Stage};
use lockstep_core::progress::Progress;
use lockstep_core::release::{Declaration, Liveness, ReleaseName};
use lockstep_core::{ChangeId, LogIndex, NodeId};
use lockstep_proto::view::{Change, ClusterStatus, Gate, Health, Member, NodeProgress, RaftRole, Release};

fn release(version: &str, liveness: Liveness, blocks: &[&str]) -> Release {
    Release {
        name: ReleaseName { app: "shop".to_owned(), version: version.to_owned() },
        declaration: Declaration::new(Default::default()),
        mark: None,
        liveness: Some(liveness),
        since: ago(7_200),
        nodes: Vec::new(),
        sessions: 6,
        blocks: blocks.iter().map(ToString::to_string).collect(),
        start_revision: None,
    }
}

fn releases() -> Option<Vec<Release>> {
    Some(vec![release("1.43", Liveness::Deployed, &[]), release("1.42", Liveness::Running, &["0042_users_email"])])
}

/// The sample change in its backfill. The first `done` nodes have finished, and the last one is throttled.
fn filling(status: &mut ClusterStatus, done: usize) -> Change {
    let last = status.members.len() as u64;
    let (finished, working) = status.members.split_at_mut(done);
    for Member { node, progress, .. } in working.iter_mut() {
        let work = match node.id.0 {
            id if id == last => backfill(),
            id => Progress { stop_reasons: Vec::new(), rows_done: 20_000 + id * 7_919 % 70_000, ..backfill() },
        };
        *progress = vec![NodeProgress { node: node.id, node_name: node.name.clone(), age_ms: 300, work }];
    }
    let at_work = |member: &Member| Blocker {
        is_at_work: true,
        ..blocker(Subject::Node(member.node.id), &member.node.name, "is executing", "wait", 200)
    };
    let mut gate = gate();
    (gate.gate.stage, gate.gate.blockers) = ("executing".to_owned(), working.iter().map(at_work).collect());
    let mut change = change_view();
    change.progress = working.iter().flat_map(|member| member.progress.clone()).collect();
    change.in_flight.as_mut().unwrap().stage = Stage::Executing {
        confirm: LogIndex(1_200),
        executed: finished.iter().map(|member| (member.node.id, Measurement::default())).collect(),
        failures: [].into(),
    };
    status.gates = vec![gate];
    change
}

/// A backfill runs, and nothing is wrong.
pub(crate) fn calm_overview() -> Overview {
    let mut status = cluster();
    let changes = vec![filling(&mut status, 1)];
    Overview { status: status_of(status, Vec::new()), changes, releases: releases() }
}

/// A step has waited for too long.
pub(crate) fn blocked_overview() -> Overview {
    Overview { status: blocked(), changes: vec![change_view()], releases: releases() }
}

/// There is no quorum.
pub(crate) fn stale_overview() -> Overview {
    Overview { status: stale(), changes: Vec::new(), releases: None }
}

/// 1,000 nodes and 300 changes. Forty nodes are unreachable, and the last change has waited for them for too long.
pub(crate) fn large_overview() -> Overview {
    let mut status = cluster();
    let node = |id: u64| Member {
        raft_role: Some(if id <= 5 { RaftRole::Voter } else { RaftRole::Learner }),
        health: if (701..=740).contains(&id) { Health::Unreachable } else { Health::Healthy },
        ..member(&format!("tenant-{id:04}"), id, 7)
    };
    status.members = (1..=1_000).map(node).collect();
    let changes = vec![filling(&mut status, 412)];
    let queued = |number: u64, blockers: Vec<Blocker>| {
        let mut gate = gate().gate;
        (gate.change, gate.change_name) = (ChangeId(1_000 + number), format!("{number:04}_orders"));
        (gate.step, gate.step_name, gate.version) = (0, "add total".to_owned(), None);
        (gate.stage, gate.blockers) = ("queued".to_owned(), blockers);
        Gate { gate, ..super::gate() }
    };
    let first = blocker(Subject::Change(ChangeId(900)), "0042_users_email", "its turn comes first", "wait", 200);
    status.gates.extend((43..341).map(|number| queued(number, vec![first.clone()])));
    let lost = |id| {
        blocker(
            Subject::Node(NodeId(id)),
            &format!("tenant-{id:04}"),
            "has not reported",
            "start its agent",
            1_000,
        )
    };
    status.gates.push(Gate { is_blocked: true, ..queued(341, (701..=740).map(lost).collect()) });
    Overview { status: status_of(status, Vec::new()), changes, releases: releases() }
}
