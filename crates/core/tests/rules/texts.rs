//! Texts from outside, in every field that a command has: a field that is added later is looked at, too.

use crate::make;
use crate::stored_format::{every_command, every_state};
use lockstep_core::command::{Command, Role, Stamped};
use lockstep_core::{LogIndex, Refusal, State, Timestamp};
use serde_json::Value;

/// Moves the cursor, and begins another line.
const HOSTILE: &str = "x\u{1b}[2K\nx";

/// Where the texts of a value are, as JSON pointers.
fn places(value: &Value, place: &str, found: &mut Vec<String>) {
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

/// The command with this text in one place after the other; without places where only certain words can be.
fn with_text(command: &Command, text: &str) -> Vec<(String, Command)> {
    let value = serde_json::to_value(command).expect("a command serialises");
    let mut found = Vec::new();
    places(&value, "", &mut found);
    let changed = |place: String| {
        let mut changed = value.clone();
        *changed.pointer_mut(&place)? = text.into();
        Some((place, serde_json::from_value(changed).ok()?))
    };
    found.into_iter().filter_map(changed).collect()
}

fn apply(state: &mut State, role: Role, command: Command) -> Result<(), Refusal> {
    let index = LogIndex(state.applied().0 + 1);
    let stamped = Stamped { at: Timestamp(1), actor: make::actor(role), request: None, command };
    state.apply(index, &stamped).result.map(|_| ())
}

fn is_report(command: &Command) -> bool {
    let value = serde_json::to_value(command).expect("a command serialises");
    value["kind"].as_str().is_some_and(|kind| kind.starts_with("report_"))
}

#[test]
fn callers_give_no_control_characters_and_nothing_endless() {
    let endless = "x".repeat(200_000);
    let mut fields = 0;
    for command in every_command().iter().filter(|command| !is_report(command)) {
        for text in [HOSTILE, &endless] {
            for (place, command) in with_text(command, text) {
                let is_sql = ["/statements/", "/set", "/only_where", "/violations_query"];
                if text == endless && is_sql.iter().any(|field| place.contains(field)) {
                    continue;
                }
                let refusal = apply(&mut State::default(), Role::Admin, command.clone()).unwrap_err();
                let is_of_text = match refusal {
                    Refusal::InvalidText { .. } => true,
                    // Their own rules have limits on length. Without a cluster, those are not reached.
                    _ => {
                        text == endless
                            && ["reason", "now", "app", "instance", "understands", "needs"]
                                .iter()
                                .any(|field| place.contains(field))
                    }
                };
                assert!(is_of_text, "{place} of {command:?}: {refusal}");
                assert!(refusal.to_string().len() < 500 && !refusal.to_string().contains(char::is_control));
                fields += 1;
            }
        }
    }
    assert!(fields > 100, "{fields}");
}

#[test]
fn what_databases_say_is_escaped_before_it_is_kept() {
    let mut accepted = 0;
    for state in every_state() {
        let version = state.flights().next().map_or(state.version(), |flight| flight.version);
        for command in every_command().iter().filter(|command| is_report(command)) {
            for (_, hostile) in with_text(command, HOSTILE) {
                for node in state.nodes().keys() {
                    let mut value = serde_json::to_value(&hostile).expect("a command serialises");
                    value["node"] = node.0.into();
                    if value.get("version").is_some() {
                        value["version"] = version.0.into();
                    }
                    let mut state = state.clone();
                    let command = serde_json::from_value(value).expect("a command");
                    accepted += usize::from(apply(&mut state, Role::Agent, command).is_ok());
                    let kept = serde_json::to_string(&state).expect("a state serialises");
                    assert!(!kept.contains("\\u001b") && !kept.contains("K\\nx"), "{hostile:?}");
                }
            }
        }
    }
    assert!(accepted > 20, "{accepted}");
}

#[test]
fn sql_and_descriptions_have_lines() {
    let mut spec = make::spec("users", vec![make::step("expand")]);
    spec.description = "one\n\ttwo".to_owned();
    spec.steps[0].forward = lockstep_core::step::Action::Statements {
        statements: vec!["CREATE TABLE a (\r\n\tid int\r\n) -- עברית \u{200f}".to_owned()],
        transactional: true,
    };
    assert_eq!(spec.problem(), None);
    spec.description = "one\u{1b}".to_owned();
    assert!(
        spec.problem()
            .is_some_and(|problem| problem.to_string().contains("`description` has the control character U+001B"))
    );
}

#[test]
fn a_node_has_a_plain_name() {
    for (name, is_plain) in
        [("shard-1.eu_a", true), ("", false), ("a b", false), (&"x".repeat(64), false), ("größe", false)]
    {
        let bootstrap = Command::Bootstrap {
            cluster_id: "c".to_owned(),
            node: lockstep_core::NodeId(1),
            candidate: make::candidate(name),
            admin_token_hash: make::ADMIN.to_owned(),
        };
        let mut state = State::default();
        assert_eq!(apply(&mut state, Role::Agent, bootstrap).is_ok(), is_plain, "{name}");
        let mut state = every_state().remove(0);
        let token_hash = make::TOKEN.to_owned();
        let token = Command::IssueJoinToken { token_hash: token_hash.clone(), expires_at: Timestamp(u64::MAX) };
        apply(&mut state, Role::Admin, token).expect("an administrator may");
        let join = Command::JoinNode { candidate: make::candidate(name), token_hash, replace: false };
        let joined = apply(&mut state, Role::Agent, join);
        let is_of_name = matches!(
            &joined,
            Err(Refusal::JoinRefused { problem: lockstep_core::message::JoinProblem::BadName, .. })
        );
        assert_eq!(is_of_name, !is_plain, "{name}: {joined:?}");
    }
}
