use super::{Outage, Picture};
use crate::render::Look;
use crate::view::{Overview, sample};
use lockstep_core::Timestamp;

fn text(overview: &Overview, width: u16) -> String {
    Picture::of(overview, None, Look { has_colour: false, width: Some(width) }).text()
}

#[test]
fn pictures() {
    insta::assert_snapshot!("calm", text(&sample::calm_overview(), 80));
    insta::assert_snapshot!("calm_and_wide", text(&sample::calm_overview(), 120));
    insta::assert_snapshot!("blocked", text(&sample::blocked_overview(), 80));
    insta::assert_snapshot!("thousand_nodes", text(&sample::large_overview(), 80));
    insta::assert_snapshot!("no_quorum", text(&sample::stale_overview(), 80));
}

#[test]
fn every_line_fits_at_any_width_with_any_names() {
    let mut overview = sample::calm_overview();
    overview.status.status.gates[0].gate.change_name = "a".repeat(200);
    overview.status.status.members[0].node.name = "寸法".repeat(40);
    overview.changes[0].progress[0].node_name = "寸法".repeat(40);
    for overview in [overview, sample::blocked_overview()] {
        for width in [1, 20, 79, 80, 200] {
            let text = Picture::of(&overview, None, Look { has_colour: true, width: Some(width) }).text();
            for line in text.lines() {
                assert!(console::measure_text_width(line) <= width.into(), "at {width} columns: {line}");
            }
        }
    }
}

#[test]
fn an_old_picture_says_so_in_the_lines_that_stay_in_view() {
    let outage =
        Outage { reason: "no agent could be reached\n  a:1: refused", now: Timestamp(sample::NOW.0 + 12_000) };
    let picture = Picture::of(&sample::calm_overview(), Some(outage), Look::PLAIN);
    let expected =
        ["STALE: this picture is 12s old; still trying", "       no agent could be reached a:1: refused"];
    assert_eq!(picture.head[2..], expected);
}

#[test]
fn a_picture_that_may_be_out_of_date_neither_reassures_nor_offers_an_order() {
    let outage = Outage { reason: "refused", now: sample::NOW };
    assert!(text(&sample::blocked_overview(), 200).contains("--reason"));
    for (overview, outage) in [
        (sample::calm_overview(), Some(outage)),
        (sample::blocked_overview(), Some(outage)),
        (sample::stale_overview(), None),
    ] {
        let text = Picture::of(&overview, outage, Look::PLAIN).text();
        assert!(text.starts_with("no contact with the cluster") && !text.contains("--reason"), "{text}");
    }
}

#[test]
fn a_failed_rollback_is_flagged_in_its_lane() {
    let mut overview = sample::calm_overview();
    overview.changes[0].has_failed_rollback = true;
    assert!(text(&overview, 120).contains("ROLLBACK FAILED"));
}
