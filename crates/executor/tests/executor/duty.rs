//! What a node owes: every stage, every status of the node, every state of its ledger.
//!
//! Version 1 has settled and version 2 is where the stage says. A ledger is written as its head, `+2f`
//! or `+2r` for a version that is half executed or half reverted, and `@N` for a fence other than that of the head.

use crate::commands::*;
use lockstep_core::in_flight::Stage;
use lockstep_core::node::{Candidate, Role};
use lockstep_core::step::Phase;
use lockstep_core::{Command, Fence, NodeId, SessionId, State, Step, Version};
use lockstep_database::{Job, Kind, ledger};
use lockstep_executor::{Duty, Lane, LedgerView, Record, duty};
use std::collections::BTreeMap;

const TABLE: &str = "
stage               | node        | ledger  | duty
nothing             | active      | 1       | idle
nothing             | active      | 0       | mismatch
nothing             | active      | 0+1f    | mismatch
nothing             | catching up | 0       | catch up forward 1 confirm1
nothing             | catching up | 0+1f    | catch up forward 1 confirm1
nothing             | catching up | 1       | report caught up 1
nothing             | quarantined | 1       | report caught up 1
nothing             | quarantined | 0       | catch up forward 1 confirm1
nothing             | replica     | 0       | await forward 1
nothing             | active      | 9       | stop: ahead of the log
nothing             | active      | 1@999   | stop: ahead of the log
nothing             | active      | 1x      | stop: another cluster's
nothing             | active      | 0+1r    | stop: no log leads there
nothing             | removed     | 1       | removed

preparing           | active      | 1       | preflight 2
preparing           | active      | 0       | mismatch
preparing           | active      | 2       | stop: has not confirmed it
preparing           | active      | 1+2f    | stop: has not confirmed it
preparing           | catching up | 0       | catch up forward 1 confirm1
preparing           | catching up | 1       | report caught up 1
preparing           | quarantined | 1       | report caught up 1
preparing           | replica     | 1       | report caught up 1
preparing           | own replica | 1       | preflight 2
prepared            | active      | 1       | preflight 2

executing           | active      | 1       | execute forward 2 confirm2
executing           | active      | 1+2f    | execute forward 2 confirm2
executing           | active      | 2       | report executed 2
executing           | active      | 0       | mismatch
executing           | catching up | 0       | catch up forward 1 confirm1
executing           | catching up | 1       | report caught up 1
executing           | catching up | 1+2f    | report caught up 1
executing           | catching up | 2       | report caught up 2
executing           | quarantined | 1       | report caught up 1
executing           | quarantined | 2       | report caught up 2
executing           | replica     | 0       | await forward 1
executing           | own replica | 1       | await forward 2
executing           | own replica | 2       | report executed 2
executed            | active      | 2       | idle
executed            | active      | 1       | mismatch
executed            | quarantined | 1       | catch up forward 2 confirm2
executed            | quarantined | 2       | report caught up 2

settling            | active      | 2       | idle
settling            | active      | 1       | mismatch
settling            | catching up | 0       | catch up forward 1 confirm1
settling            | catching up | 1       | catch up forward 2 confirm2
settling            | catching up | 1+2f    | catch up forward 2 confirm2
settling            | catching up | 2       | report caught up 2
settling            | quarantined | 1       | catch up forward 2 confirm2

reverting, owing    | active      | 2       | idle
reverting, owing    | catching up | 2       | idle
reverting, owing    | catching up | 1       | report caught up 1
reverting, back     | active      | 2       | revert back 2 reverting
reverting           | active      | 2       | revert back 2 reverting
reverting           | active      | 1       | revert back 2 reverting
reverting           | active      | 1+2f    | revert back 2 reverting
reverting           | active      | 1+2r    | revert back 2 reverting
reverting           | active      | 1@R     | report reverted 2
reverting           | active      | 1@other | revert back 2 reverting
reverting           | active      | 1+2r@R  | revert back 2 reverting
reverting           | active      | 0       | mismatch
reverting           | quarantined | 2       | catch up back 2 reverting
reverting           | quarantined | 1@R     | report caught up 1
reverting           | quarantined | 0       | catch up forward 1 confirm1
reverting           | catching up | 0       | catch up forward 1 confirm1
reverting           | catching up | 1       | report caught up 1
reverting           | catching up | 1+2f    | catch up back 2 reverting
reverting           | catching up | 2       | catch up back 2 reverting
reverting           | replica     | 2       | await back 2
reverting           | own replica | 2       | await back 2
reverting           | own replica | 1       | await back 2
reverting           | own replica | 1@R     | report reverted 2
reverted here       | active      | 1@R     | idle
reverted here       | quarantined | 1@R     | report caught up 1

reverted            | active      | 1@R     | idle
reverted            | active      | 2       | mismatch
reverted            | active      | 1+2f    | mismatch
reverted            | catching up | 2       | catch up back 2 confirm2
reverted            | catching up | 1+2r@R  | catch up back 2 reverting
reverted            | catching up | 1       | report caught up 1
reverted            | quarantined | 2       | catch up back 2 confirm2
reverted, 3 settled | catching up | 1       | catch up forward 3 confirm3
reverted, 3 settled | catching up | 2       | catch up back 2 confirm2
reverted, 3 settled | catching up | 3       | report caught up 3
reverted, 3 settled | active      | 3       | idle

accepting, owing    | active      | 2       | idle
accepting           | active      | 2       | revert accept 2 accepting
accepting           | active      | 1       | revert accept 2 accepting
accepting           | active      | 1+2r@R  | revert accept 2 accepting
accepting           | active      | 1@R     | revert accept 2 accepting
accepting           | active      | 1@A     | report reverted 2
accepting           | quarantined | 1+2f    | catch up accept 2 accepting
accepting           | catching up | 2       | catch up accept 2 accepting
accepting           | catching up | 1       | report caught up 1
accepting           | own replica | 2       | await accept 2
accepted            | active      | 1@A     | idle
accepted            | catching up | 2       | catch up accept 2 confirm2
accepted            | catching up | 1+2r@R  | catch up accept 2 reverting
accepted            | catching up | 0       | catch up forward 1 confirm1
accepted            | catching up | 1       | report caught up 1

rolling back        | active      | 1       | execute forward 2 confirm2
not joined          | active      | 0       | idle
";

#[test]
fn every_stage_status_and_ledger() {
    let mut wrong = Vec::new();
    for row in TABLE.lines().filter(|line| !line.trim().is_empty()).skip(1) {
        let columns: Vec<&str> = row.split('|').map(str::trim).collect();
        let [stage, node, ledger, wanted] = columns[..] else { panic!("not four columns: {row}") };
        let cluster = Cluster::at(stage, node);
        let found = cluster.describe(&cluster.owed(ledger));
        let fits = match wanted.strip_prefix("stop: ") {
            Some(part) => found.starts_with("stop: ") && found.contains(part),
            None => found == wanted,
        };
        if !fits {
            wrong.push(format!("{row}\n    found: {found}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn rolling_back_executes_the_undoing_actions() {
    let cluster = Cluster::at("rolling back", "active");
    let owed = cluster.owed("1");
    assert_eq!(owed.job().map(|work| work.action.clone()), Some(statements(&["undo one"])));
}

#[test]
fn reverting_runs_the_revert_actions() {
    let cluster = Cluster::at("reverting", "active");
    let owed = cluster.owed("2");
    assert_eq!(owed.job().map(|work| work.action.clone()), Some(statements(&["undo two"])));
}

struct Cluster {
    state: State,
    node: NodeId,
    /// By name: `confirm2`, `reverting`.
    fences: BTreeMap<String, Fence>,
    session: Option<SessionId>,
}

impl Cluster {
    /// In the lane of the step in flight, unless there is nothing to do there.
    fn owed(&self, ledger: &str) -> Duty {
        let of = |lane| duty(&self.state, self.node, lane, &self.ledger(ledger));
        let mut steps = self.state.flights().map(|flight| of(Lane::Step(flight.version)));
        steps.find(|owed| *owed != Duty::Idle).unwrap_or_else(|| of(Lane::Node))
    }
    /// Two active nodes and, if that is another one, the node in question.
    fn at(stage: &str, kind: &str) -> Self {
        let mut cluster =
            Self { state: State::default(), node: NodeId(7), fences: BTreeMap::new(), session: None };
        if stage == "not joined" {
            return cluster;
        }
        let first = bootstrap(&mut cluster.state, newcomer("first", Role::Primary));
        let role = if kind == "own replica" { Role::Replica } else { Role::Primary };
        let second = join(&mut cluster.state, newcomer("second", role));
        caught_up(&mut cluster.state, second);
        cluster.settle("one", 1, [first, second]);
        cluster.bring_to(stage, [first, second]);
        cluster.node = cluster.in_question(kind, second);
        cluster
    }

    fn bring_to(&mut self, stage: &str, both: [NodeId; 2]) {
        let [_, second] = both;
        match stage {
            "nothing" => {}
            "preparing" => submit(&mut self.state, "two", vec![two_way("two")]),
            "prepared" => {
                self.bring_to("preparing", both);
                ready(&mut self.state, second, 2);
            }
            "executing" => {
                self.bring_to("preparing", both);
                self.confirm(2, both);
            }
            "executed" => {
                self.bring_to("executing", both);
                executed(&mut self.state, second, 2);
            }
            "settling" => {
                self.session = Some(open_session(&mut self.state));
                self.bring_to("executing", both);
                both.iter().for_each(|node| executed(&mut self.state, *node, 2));
            }
            "reverting, owing" => {
                self.bring_to("settling", both);
                self.cancel();
            }
            "reverting, back" => {
                self.bring_to("reverting, owing", both);
                let session = self.session.expect("settling opened it");
                acknowledge(&mut self.state, session);
            }
            "reverting" => {
                self.bring_to("executing", both);
                self.cancel();
            }
            "accepting" => {
                self.bring_to("reverting", both);
                self.accept();
            }
            "accepting, owing" => {
                self.bring_to("reverting, owing", both);
                self.accept();
            }
            "accepted" => {
                self.bring_to("accepting", both);
                both.iter().for_each(|node| reverted(&mut self.state, *node, 2));
            }
            "reverted here" => {
                self.bring_to("reverting", both);
                reverted(&mut self.state, second, 2);
            }
            "reverted" => {
                self.bring_to("reverting", both);
                both.iter().for_each(|node| reverted(&mut self.state, *node, 2));
            }
            "reverted, 3 settled" => {
                self.bring_to("reverted", both);
                self.settle("three", 3, both);
            }
            "rolling back" => {
                let rollback = Command::RollbackChange {
                    change: "one".into(),
                    reason: "test".into(),
                    force: false,
                    drops_data: [].into(),
                    keeps: [].into(),
                };
                apply(&mut self.state, rollback).unwrap();
                self.confirm(2, both);
            }
            other => panic!("there is no stage `{other}`"),
        }
    }

    fn in_question(&mut self, kind: &str, second: NodeId) -> NodeId {
        match kind {
            "catching up" => join(&mut self.state, newcomer("third", Role::Primary)),
            "replica" => join(&mut self.state, newcomer("third", Role::Replica)),
            "removed" => {
                let removal = Command::RemoveNode { node: "second".into(), reason: "test".into(), force: true };
                apply(&mut self.state, removal).unwrap();
                second
            }
            "quarantined" => {
                apply(&mut self.state, Command::ReportLedgerMismatch { node: second, reason: "test".into() })
                    .unwrap();
                second
            }
            "active" | "own replica" => second,
            other => panic!("there is no kind of node `{other}`"),
        }
    }

    fn settle(&mut self, name: &str, version: u64, both: [NodeId; 2]) {
        submit(&mut self.state, name, vec![two_way(name)]);
        self.confirm(version, both);
        both.iter().for_each(|node| executed(&mut self.state, *node, version));
        assert_eq!(self.state.version(), Version(version));
    }

    fn confirm(&mut self, version: u64, both: [NodeId; 2]) {
        both.iter().for_each(|node| ready(&mut self.state, *node, version));
        let Some(Stage::Executing { confirm, .. }) = self.stage() else { panic!("not confirmed") };
        self.fences.insert(format!("confirm{version}"), Fence(confirm.0));
    }

    fn cancel(&mut self) {
        cancel(&mut self.state, "two");
        self.note_fence("reverting");
    }

    fn accept(&mut self) {
        apply(&mut self.state, Command::AcceptChange { change: "two".into(), reason: "test".into() }).unwrap();
        self.note_fence("accepting");
    }

    fn note_fence(&mut self, name: &str) {
        let Some(Stage::Reverting { fence, .. }) = self.stage() else { panic!("not reverting") };
        self.fences.insert(name.to_owned(), Fence(fence.0));
    }

    fn stage(&self) -> Option<Stage> {
        self.state.flights().next().map(|flight| flight.stage.clone())
    }

    fn ledger(&self, text: &str) -> LedgerView {
        let (text, fence) = text.split_once('@').map_or((text, None), |(text, fence)| (text, Some(fence)));
        let (head, claimed) = text.split_once('+').map_or((text, None), |(head, rest)| (head, Some(rest)));
        let row = |version: u64, state, kind| {
            let hash = self
                .state
                .entry(Version(version))
                .filter(|_| !head.ends_with('x'))
                .map(|entry| entry.hash.clone());
            let fence = self.fences.get(&format!("confirm{version}")).copied().unwrap_or_default();
            (Version(version), Record { hash: hash.unwrap_or_default(), state, kind, fence })
        };
        let newest = number(head.trim_end_matches('x'));
        let held = [1, newest].into_iter().filter(|version| (1..=newest).contains(version));
        let mut rows: BTreeMap<_, _> =
            held.map(|version| row(version, ledger::State::Executed, Kind::Forward)).collect();
        match (claimed.map(|claimed| claimed.split_at(1)), fence) {
            (Some((version, "f")), _) => {
                rows.extend([row(number(version), ledger::State::Claimed, Kind::Forward)])
            }
            (Some((version, _)), _) => rows.extend([row(number(version), ledger::State::Claimed, Kind::Revert)]),
            (None, Some("R" | "A")) => rows.extend([row(2, ledger::State::Reverted, Kind::Revert)]),
            (None, _) => {}
        }
        if let (Some(fence), Some(newest)) = (fence, rows.values_mut().next_back()) {
            newest.fence = match fence {
                "R" | "other" => self.fences["reverting"],
                "A" => self.fences["accepting"],
                fence => Fence(number(fence)),
            };
        }
        LedgerView { floor: Version::BASELINE, rows }
    }

    fn describe(&self, duty: &Duty) -> String {
        match duty {
            Duty::Preflight { version } => format!("preflight {version}"),
            Duty::Observe { version, .. } => format!("observe {version}"),
            Duty::Execute(work) => format!("execute {}", self.describe_work(work)),
            Duty::Revert(work) => format!("revert {}", self.describe_work(work)),
            Duty::CatchUp(work) => format!("catch up {}", self.describe_work(work)),
            Duty::AwaitJob { version, name } => format!("await job {name} {version}"),
            Duty::AwaitReplication { version, kind } => format!("await {} {version}", direction(*kind)),
            Duty::ReportExecuted { version } => format!("report executed {version}"),
            Duty::ReportReverted { version, .. } => format!("report reverted {version}"),
            Duty::ReportCaughtUp { position } => format!("report caught up {position}"),
            Duty::ReportLedgerMismatch { .. } => "mismatch".to_owned(),
            Duty::ForgetVersions { reason } => format!("forget versions: {reason}"),
            Duty::Stop { reason } => format!("stop: {reason}"),
            Duty::End => "removed".to_owned(),
            Duty::Idle | Duty::CompareSchema(_) => "idle".to_owned(),
        }
    }

    fn describe_work(&self, work: &Job) -> String {
        let is_it = |(_, fence): &(&String, &Fence)| **fence == work.fence;
        let fence = self.fences.iter().find(is_it).map_or_else(|| work.fence.to_string(), |found| found.0.clone());
        format!("{} {} {fence}", direction(work.kind), work.version)
    }
}

fn direction(kind: Kind) -> &'static str {
    match kind {
        Kind::Forward => "forward",
        Kind::Revert => "back",
        Kind::Accept => "accept",
    }
}

fn number(text: &str) -> u64 {
    text.parse().unwrap()
}

fn newcomer(name: &str, role: Role) -> Candidate {
    let candidate = candidate(name, role, Default::default());
    match role {
        Role::Primary => candidate,
        // All replicas follow the first node.
        Role::Replica => Candidate { database_id: "database of first".to_owned(), ..candidate },
    }
}

fn two_way(name: &str) -> Step {
    let revert = Some(statements(&[&format!("undo {name}")]));
    step(name, Phase::Expand, statements(&[name]), revert)
}
