//! What a step was predicted to cost, what it did cost, and how long it should take where it has yet to run.

use super::text::count;
use super::{impact, time};
use lockstep_core::change::{OTHER_NODES, StepRecord};
use lockstep_core::in_flight::{Measurement, Stage};
use lockstep_core::step::{Action, Backfill, Prediction};
use lockstep_proto::view::Change;

/// The cost of the step at this position, a line for each kind of figure; empty when nothing is known.
pub(super) fn cost(view: &Change, position: usize) -> String {
    let record = &view.change.steps[position];
    let is_executing = view
        .in_flight
        .as_ref()
        .is_some_and(|flight| flight.step == position && matches!(flight.stage, Stage::Executing { .. }));
    let mut lines = Vec::from_iter(measured(record));
    if let Some(Prediction { node, rows, log_bytes, disk_bytes }) = &record.step.prediction {
        lines.push(format!("{node}, predicted: {}", impact::amounts(*rows, *log_bytes, *disk_bytes)));
        // A large cluster keeps only the measurements of its slowest nodes.
        let stand_in = slowest(record).filter(|_| record.measurements.contains_key(OTHER_NODES));
        lines.extend(record.measurements.get_key_value(node).or(stand_in).map(observed));
    }
    if is_executing {
        lines.extend(expected(view, record));
    }
    lines.join("\n")
}

fn slowest(record: &StepRecord) -> Option<(&String, &Measurement)> {
    let single = record.measurements.iter().filter(|(node, _)| *node != OTHER_NODES);
    single.max_by_key(|(_, measured)| measured.duration_ms)
}

/// The slowest node, the longest wait for a lock, and all rows together.
fn measured(record: &StepRecord) -> Option<String> {
    let (node, slowest) = slowest(record)?;
    let all = || record.measurements.values();
    let mut parts = vec![format!("{} on {node}", time::duration(slowest.duration_ms))];
    let wait_ms = all().map(|measured| measured.lock_wait_ms).max().filter(|wait_ms| *wait_ms > 0);
    parts.extend(wait_ms.map(|wait_ms| format!("lock wait {}", time::duration(wait_ms))));
    let rows: u64 = all().map(|measured| measured.rows).sum();
    if rows > 0 {
        parts.push(format!("{rows} rows"));
    }
    Some(parts.join(", "))
}

fn observed((node, measured): (&String, &Measurement)) -> String {
    let amounts = impact::amounts(measured.rows, measured.log_bytes, measured.disk_bytes);
    match measured.blocked_sessions_max {
        0 => format!("{node}, observed: {amounts}"),
        sessions => {
            format!("{node}, observed: {amounts}, {} held up by its locks", count(sessions.into(), "session"))
        }
    }
}

/// Time does not carry over from a rehearsal, so it is taken from a node that has executed the step: the slowest, if there are several.
fn expected(view: &Change, record: &StepRecord) -> Option<String> {
    let (model, measured) = slowest(record)?;
    let to_come = view.node_names.values().filter(|node| !record.measurements.contains_key(*node));
    let duration_ms = |node: &str| match rows_of(view, record, node) {
        Some(rows) if measured.rows > 0 => measured.duration_ms.saturating_mul(rows) / measured.rows,
        _ => measured.duration_ms,
    };
    let durations: Vec<(u64, &String)> = to_come.map(|node| (duration_ms(node), node)).collect();
    let (&(shortest_ms, _), &(longest_ms, node)) = (durations.iter().min()?, durations.iter().max()?);
    let (shortest, longest) = (time::duration(shortest_ms), time::duration(longest_ms));
    let expected = match durations.len() {
        1 => format!("{node}, expected: {longest}"),
        nodes if shortest == longest => format!("{nodes} more nodes, expected: {longest} each"),
        nodes => format!("{nodes} more nodes, expected: {shortest} to {longest} ({node})"),
    };
    Some(format!("{expected}, going by {model}"))
}

/// The rows that a node will report for the step, where that is known beforehand.
fn rows_of(view: &Change, record: &StepRecord, node: &str) -> Option<u64> {
    let predicted = record.step.prediction.as_ref().filter(|prediction| prediction.node == node);
    // A node estimates all rows of the table, and reports only those that it wrote.
    let writes_all = matches!(record.step.forward, Action::Backfill(Backfill { only_where: None, .. }));
    let at_work = view.progress.iter().find(|report| writes_all && report.node_name == node);
    predicted.map(|prediction| prediction.rows).or_else(|| at_work?.work.rows_total)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::view::sample::change_view;
    use lockstep_core::progress::Progress;
    use lockstep_core::{LogIndex, NodeId};
    use lockstep_proto::view::NodeProgress;

    /// The sample's backfill, which `a` has done in 10 s with 1,000 rows.
    fn executing(nodes: &[&str]) -> Change {
        let mut view = change_view();
        let (confirm, executed, failures) = (LogIndex(1), Default::default(), Default::default());
        view.in_flight.as_mut().unwrap().stage = Stage::Executing { confirm, executed, failures };
        view.node_names = (1..).map(NodeId).zip(nodes.iter().map(|&node| node.to_owned())).collect();
        let measured = Measurement { duration_ms: 10_000, rows: 1_000, ..Measurement::default() };
        view.change.steps[1].measurements.insert("a".to_owned(), measured);
        view
    }

    fn predict(view: &mut Change, node: &str, rows: u64) {
        let prediction = Prediction { node: node.to_owned(), rows, ..Prediction::default() };
        view.change.steps[1].step.prediction = Some(prediction);
    }

    #[track_caller]
    fn check(view: &Change, last_line: &str) {
        assert_eq!(cost(view, 1).lines().last(), Some(last_line));
    }

    #[test]
    fn time_is_taken_from_a_node_that_has_executed_and_scaled_by_rows() {
        check(&executing(&["a"]), "10s on a, 1000 rows");
        check(&executing(&["a", "b"]), "b, expected: 10s, going by a");
        let mut view = executing(&["a", "b", "c"]);
        let work = Progress { rows_total: Some(500), ..Progress::default() };
        view.progress.push(NodeProgress { node: NodeId(3), node_name: "c".to_owned(), age_ms: 0, work });
        check(&view, "2 more nodes, expected: 10s each, going by a");
        predict(&mut view, "b", 3_000);
        check(&view, "2 more nodes, expected: 10s to 30s (b), going by a");
        let Action::Backfill(backfill) = &mut view.change.steps[1].step.forward else { panic!("it is one") };
        backfill.only_where = None;
        check(&view, "2 more nodes, expected: 5s to 30s (b), going by a");
        assert!(!cost(&view, 0).contains("expected"), "a settled step has no future");
    }

    #[test]
    fn a_large_cluster_shows_its_slowest_node_beside_the_prediction() {
        let mut view = Change { in_flight: None, ..executing(&[]) };
        predict(&mut view, "b", 900);
        assert!(!cost(&view, 1).contains("observed"));
        let measurements = &mut view.change.steps[1].measurements;
        measurements.insert(OTHER_NODES.to_owned(), Measurement::default());
        measurements.get_mut("a").unwrap().blocked_sessions_max = 2;
        let amounts = impact::amounts(1_000, 0, 0);
        check(&view, &format!("a, observed: {amounts}, 2 sessions held up by its locks"));
    }
}
