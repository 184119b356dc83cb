//! Small charts of the cluster's readings over time.

use super::text;
use crate::CHARTED;
use crate::Scene;
use crate::samples::Series;
use lockstep_core::Timestamp;
use lockstep_core::limits::Kind;
use lockstep_proto::view::count;
use maud::{Markup, html};

const POINTS_MAX: u64 = 150;
/// Of the drawing, in its own units.
const WIDTH: usize = 600;
const HEIGHT: u64 = 100;

pub(crate) fn title(kind: Kind) -> &'static str {
    match kind {
        Kind::LockWaiters => "Sessions waiting for locks",
        Kind::ReplicationLag => "Replication lag",
        Kind::ProbeP99 => "Probe latency, p99",
        other => other.name(),
    }
}

/// One for each series.
pub(crate) fn charts(scene: &Scene<'_>, from: Timestamp, to: Timestamp) -> Markup {
    let Some((from, to)) = scene.samples.covered(from, to) else {
        return html! { p.empty { "No readings for this period. An agent takes one every two seconds, and keeps them for a day or until it restarts." } };
    };
    html! {
        div.charts {
            @for series in [Series::RowsPerSecond].into_iter().chain(CHARTED.map(Series::Reading)) {
                (chart(series, &scene.samples.peaks(series, from, to, POINTS_MAX)))
            }
        }
        p.faint { (text::point(from)) " to " (text::point(to)) " UTC. Rows of all nodes together; otherwise the worst node." }
    }
}

fn chart(series: Series, points: &[Option<u64>]) -> Markup {
    let (name, missing) = match series {
        Series::RowsPerSecond => ("Rows written", ""),
        Series::Reading(kind @ Kind::ProbeP99) => (title(kind), "Runs during steps, if probe.sql is set."),
        Series::Reading(kind) => (title(kind), "No node reports it."),
    };
    let show = |value| match series {
        Series::RowsPerSecond => format!("{}/s", count(value, "row")),
        Series::Reading(kind) => kind.show(value),
    };
    html! {
        figure {
            @if let Some(peak) = points.iter().flatten().copied().max() {
                figcaption { (name) strong { (show(peak)) span.faint { " at most" } } }
                svg viewBox={ "0 0 " (WIDTH) " " (HEIGHT) } preserveAspectRatio="none" aria-hidden="true" {
                    @for (left, line) in lines(points, peak) {
                        path.area d={ "M" (left) " " (HEIGHT) "L" (line) "V" (HEIGHT) "Z" } {}
                        path.line d={ "M" (line) } {}
                    }
                }
            } @else {
                figcaption { (name) }
                p.faint { (missing) }
            }
        }
    }
}

/// Each stretch without a gap: where it begins, and its corners. A point is as wide as the time that it stands for.
fn lines(points: &[Option<u64>], peak: u64) -> Vec<(usize, String)> {
    let x = |index: usize| index * WIDTH / points.len();
    let y = |value: u64| u128::from(HEIGHT) - u128::from(value) * u128::from(HEIGHT) / u128::from(peak.max(1));
    let known: Vec<(usize, u64)> =
        (0..).zip(points).filter_map(|(index, value)| Some((index, (*value)?))).collect();
    let line = |stretch: &[(usize, u64)]| {
        let ((first, first_value), (last, _)) = (stretch[0], stretch[stretch.len() - 1]);
        let corners =
            stretch.iter().map(|(index, value)| format!(" {} {}", (x(*index) + x(index + 1)) / 2, y(*value)));
        (x(first), format!("{} {}{}H{}", x(first), y(first_value), corners.collect::<String>(), x(last + 1)))
    };
    known.chunk_by(|one, next| one.0 + 1 == next.0).map(line).collect()
}
