//! Scrapes of an agent that has every metric. `docs/reference/metrics.md` is generated from one.

use super::of_status;
use crate::soft::NodeReport;
use crate::view::{self, tests as sample};
use lockstep_core::blocker::Subject;
use lockstep_core::limits::{Kind, Stop};
use lockstep_core::progress::Progress;
use lockstep_core::{AgentId, ChangeId, NodeId, SessionId};
use std::collections::{BTreeMap, BTreeSet};

const INTRODUCTION: &str = "\
# Metrics

<!-- Generated from crates/agent/src/web/metrics.rs by `cargo xtask fix`. Do not edit. -->

Every agent serves `/metrics` on its management port (7402), in the OpenMetrics text format, without a token. No label contains a name that you
have chosen. For figures about the whole cluster, use the agent with `lockstep_is_leader` 1. An agent with several databases reports the worst
value. `lockstep_replication_lag_seconds` exists only for replicas, and `lockstep_throttled` only while work is paused.

[Alerts](../operate/alerts.md) describes the rules in `deploy/prometheus/alerts.yml`. A Grafana dashboard is in `deploy/grafana/lockstep.json`.

| metric | type | meaning | label |
|---|---|---|---|
";

/// The metrics of a throttled replica, whose step has waited for `subject` for one second.
fn scrape(subject: Subject) -> String {
    let stop = |reading| Stop { reading, of: String::new(), value: None, limit: 0, note: String::new() };
    let stop_reasons = Kind::ALL.into_iter().filter(|kind| kind.throttles()).map(stop).collect();
    let work = vec![Progress { stop_reasons, ..Progress::default() }];
    let around = sample::around(0, NodeReport { work, replication_lag_ms: Some(1), ..NodeReport::default() });
    let mut status = view::cluster::status(&sample::executing(), &around).unwrap();
    status.this_agent = AgentId(1);
    status.gates[0].gate.blockers[0].subject = subject;
    of_status(Some(&status), &around, 0)
}

#[test]
fn every_kind_of_blocker_counts_in_blocked_seconds_and_is_zero_otherwise() {
    let kinds = [
        (Subject::Node(NodeId(1)), "node"),
        (Subject::Session(SessionId(1)), "session"),
        (Subject::Release, "release"),
        (Subject::Connection, "connection"),
        (Subject::Operator(ChangeId(1)), "operator"),
        (Subject::Time(ChangeId(1)), "time"),
        (Subject::Change(ChangeId(1)), "change"),
        (Subject::Cluster, "cluster"),
    ];
    for (subject, blocking) in kinds {
        let metrics = scrape(subject);
        for (_, by) in kinds {
            let line = format!("lockstep_blocked_seconds{{by=\"{by}\"}} {}.0", u8::from(by == blocking));
            assert!(metrics.lines().any(|found| found == line), "{line} is missing: {metrics}");
        }
    }
}

/// The row of one metric, from what follows `# HELP ` in a scrape.
fn row(family: &str) -> String {
    let (_, help) = family.lines().next().unwrap().split_once(' ').unwrap();
    let kind = family.lines().find(|line| line.starts_with("# TYPE ")).unwrap().rsplit(' ').next().unwrap();
    let samples: Vec<&str> = family.lines().skip(1).filter(|line| !line.starts_with('#')).collect();
    let name = samples[0].split(['{', ' ']).next().unwrap();
    let mut labels: BTreeMap<&str, BTreeSet<String>> = BTreeMap::new();
    for (label, rest) in samples.iter().filter_map(|sample| sample.split_once('{')?.1.split_once("=\"")) {
        labels.entry(label).or_default().insert(format!("`{}`", rest.split('"').next().unwrap()));
    }
    let labels = labels.into_iter().map(|(label, values)| match kind {
        // Its value is another in each release.
        "info" => format!("`{label}`"),
        _ => format!("`{label}`: {}", Vec::from_iter(values).join(", ")),
    });
    format!("| `{name}` | {kind} | {help} | {} |\n", labels.collect::<String>())
}

#[test]
fn the_reference_page_is_up_to_date() {
    let rows: BTreeSet<String> = scrape(Subject::Cluster).split("# HELP ").skip(1).map(row).collect();
    crate::reference::check("reference/metrics.md", &(INTRODUCTION.to_owned() + &String::from_iter(rows)));
}
