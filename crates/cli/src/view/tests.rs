//! What programs read, and what the comparison of answers finds.

use super::sample::{self, NOW, cluster};
use super::{Answer, Freshness, Observation, Status, Why};
use lockstep_core::{AgentId, LogIndex, NodeId};
use lockstep_proto::view::{ClusterStatus, Health};

/// The format that programs depend on: fields are added, never renamed or taken away.
#[test]
fn json_is_stable() {
    insta::assert_json_snapshot!("status", sample::blocked());
    insta::assert_json_snapshot!("why", Why::of(&sample::stale()));
    insta::assert_json_snapshot!("plan", sample::plan());
    insta::assert_json_snapshot!("plan_explained", sample::explained_plan());
    insta::assert_json_snapshot!("change", sample::change_view());
}

/// What all these answers say together, while there is a quorum.
fn observe(statuses: impl IntoIterator<Item = ClusterStatus>) -> Status {
    observation(statuses, None).status().unwrap()
}

fn observation(statuses: impl IntoIterator<Item = ClusterStatus>, quorum_problem: Option<String>) -> Observation {
    let answer =
        |status: ClusterStatus| Answer { endpoint: format!("agent-{}", status.this_agent), result: Ok(status) };
    Observation { asked_at: NOW, answers: statuses.into_iter().map(answer).collect(), quorum_problem }
}

/// The view of another agent of the sample cluster.
fn seen_by(node: u64, leader: Option<u64>, term: u64, revision: u64) -> ClusterStatus {
    ClusterStatus {
        this_agent: AgentId(node),
        leader: leader.map(AgentId),
        term,
        revision: LogIndex(revision),
        history_digest: format!("digest-of-{revision}"),
        ..cluster()
    }
}

/// The view of a leader that hears so many of the other two.
fn leading(node: u64, term: u64, heard: usize) -> ClusterStatus {
    let mut status = seen_by(node, Some(node), term, 1_000);
    let others = status.members.iter_mut().filter(|member| member.node.id != NodeId(node));
    others.skip(heard).for_each(|member| member.health = Health::Unreachable);
    status
}

#[test]
fn the_most_trustworthy_answer_is_shown() {
    for (statuses, expected_node, expected) in [
        (vec![seen_by(2, Some(1), 3, 1_300), leading(1, 3, 2)], "shard-a", Freshness::Leader),
        (vec![seen_by(2, Some(1), 3, 1_300), seen_by(3, Some(1), 3, 1_200)], "shard-b", Freshness::Follower),
        // During an election: the proof came after the answers.
        (vec![seen_by(2, None, 4, 1_300), seen_by(3, None, 4, 1_400)], "shard-c", Freshness::Follower),
        // Cut off from the others, a leader may not know yet that there is a new one.
        (vec![leading(1, 3, 0), leading(2, 4, 1)], "shard-b", Freshness::Leader),
        (vec![leading(1, 3, 0), seen_by(3, Some(2), 4, 900)], "shard-c", Freshness::Follower),
    ] {
        let status = observe(statuses);
        assert_eq!((status.answered_by_agent(), status.freshness), (expected_node, expected));
    }
}

#[test]
fn without_the_proof_of_a_quorum_every_answer_is_stale() {
    for statuses in [vec![leading(1, 3, 2)], vec![seen_by(2, Some(1), 3, 1_300)], vec![seen_by(2, None, 4, 1_300)]]
    {
        let status = observation(statuses, Some("cut off".to_owned())).status().unwrap();
        assert_eq!((status.freshness, status.quorum_problem.as_deref()), (Freshness::Stale, Some("cut off")));
    }
}

#[test]
fn nobody_answers_nothing() {
    let silent = Answer { endpoint: "a:1".to_owned(), result: Err("refused".to_owned()) };
    let observation = Observation { asked_at: NOW, answers: vec![silent], quorum_problem: None };
    assert_eq!(observation.status(), None);
    assert_eq!(observation.silent().collect::<Vec<_>>(), [("a:1", "refused")]);
}

/// Kinds of the findings about these answers.
fn check(statuses: impl IntoIterator<Item = ClusterStatus>, expected: &[&str]) {
    let status = observe(statuses);
    let kinds: Vec<&str> = status.findings.iter().map(|finding| finding.kind.as_str()).collect();
    assert_eq!(kinds, expected, "{:?}", status.findings);
}

#[test]
fn answers_that_do_not_fit_together_are_found() {
    check([cluster(), seen_by(2, Some(1), 3, 1_234), seen_by(3, Some(1), 3, 1_200)], &[]);
    let split = ClusterStatus { history_digest: "another".to_owned(), ..seen_by(2, Some(1), 3, 1_234) };
    check([cluster(), split], &["state_split"]);
    let foreign = ClusterStatus { cluster_id: "c-other".to_owned(), ..seen_by(2, None, 1, 9) };
    check([cluster(), foreign], &["foreign_cluster"]);
    let old = ClusterStatus { this_program_version: "0.0.9".to_owned(), ..seen_by(2, Some(1), 3, 1_200) };
    check([cluster(), old], &["version_skew"]);
    check([leading(1, 3, 1)], &["quorum_at_risk"]);
    check([leading(1, 3, 0), leading(2, 4, 2)], &["cut_off"]);
    check([seen_by(2, None, 5, 1_200), leading(1, 4, 2)], &["cut_off"]);
    // An election: nobody is left behind.
    check([seen_by(2, None, 4, 1_300), seen_by(3, None, 4, 1_400)], &[]);
}

/// Where the texts of a value are, as JSON pointers.
fn places(value: &serde_json::Value, place: &str, found: &mut Vec<String>) {
    use serde_json::Value;
    match value {
        Value::String(_) => found.push(place.to_owned()),
        Value::Array(items) => {
            items.iter().enumerate().for_each(|(index, item)| places(item, &format!("{place}/{index}"), found));
        }
        Value::Object(fields) => {
            fields.iter().for_each(|(name, value)| places(value, &format!("{place}/{name}"), found));
        }
        _ => {}
    }
}

/// Puts an escape sequence and a forged line into one text after the other, and prints what a client makes of it.
fn check_printed<T: lockstep_proto::view::View>(view: &T, print: impl Fn(&T) -> String) {
    let value = serde_json::to_value(view).unwrap();
    let (mut found, mut tried) = (Vec::new(), 0);
    places(&value, "", &mut found);
    for place in found {
        let mut hostile = value.clone();
        *hostile.pointer_mut(&place).unwrap() = "x\u{1b}[2K\nforged".into();
        // Only certain words can be in some places.
        let Ok(hostile) = serde_json::from_value::<T>(hostile) else { continue };
        let text = print(&lockstep_proto::view::printable(hostile).unwrap());
        assert!(!text.contains('\u{1b}'), "{place}: {text}");
        let has_lines = ["description", "statements", "set", "only_where", "violations_query"];
        if !has_lines.iter().any(|field| place.contains(&format!("/{field}"))) {
            assert!(!text.lines().any(|line| line.trim_start().starts_with("forged")), "{place}: {text}");
        }
        tried += 1;
    }
    assert!(tried > 10, "{tried}");
}

#[test]
fn no_text_of_a_cluster_does_anything_to_a_terminal() {
    use crate::render::{self, Look};
    for status in [sample::blocked().status, sample::waiting().status, cluster()] {
        check_printed(&status, |status| {
            let status = observe([status.clone()]);
            format!(
                "{}\n{}",
                render::status(&status, Look::PLAIN),
                render::why(&status, render::Detail::Short, Look::PLAIN)
            )
        });
    }
    for change in [sample::change_view(), sample::reverted_view()] {
        check_printed(&change, |change| render::change(change, render::Detail::Statements, Look::PLAIN, NOW));
    }
}
