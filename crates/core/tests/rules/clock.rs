//! Repairing the cluster's time.

use crate::make;
use crate::table::check;
use lockstep_core::command::{Command, Role, Stamped};
use lockstep_core::{LogIndex, Reply, State, Timestamp};
use serde_json::Value;

const NOW: u64 = 1_000_000;
const AHEAD_MS: u64 = 25 * 3_600_000;

#[test]
fn a_repair_takes_an_operator_and_a_reason_and_what_is_kept_is_kept_from_then_on() {
    check(
        r#"
        cluster 1                                               | shard-1 v0
        submit users expand switch_reads contract retention 600 | ok; v1 -> preparing
        wait 90000                                              | 
        pass v1                                                 | ok; v1 -> settling; clients are told v1; v1 -> settled; v2 -> preparing
        pass v2                                                 | ok; v2 -> settling; clients are told v2; v2 -> settled
        token t2                                                | ok
        back 90000                                              | 
        repair-clock no-reason                                  | no: to repair the cluster's clock, give a reason: it goes into the audit log
        repair-clock                                            | ok
        repair-clock                                            | no: cannot repair the cluster's clock: it is not ahead of the clocks of most agents
        join shard-2 token t2                                   | no: node `shard-2` may not join: the cluster has not issued its join token; get a new one with `lockstep cluster join-token`
        wait 590                                                | 
        wake                                                    | no: no timer is due
        wait 10                                                 | 
        wake                                                    | ok; v3 -> preparing
        "#,
    );
}

/// Every stamp of the state, whatever it is called, but those of the audit log and of notices: a notice's time is part of its event id.
fn stamps<'a>(value: &'a mut Value, found: &mut Vec<&'a mut Value>) {
    const NAMES: [&str; 8] =
        ["at", "since", "clock", "created_at", "joined_at", "opened_at", "submitted_at", "used_at"];
    match value {
        Value::Object(fields) => {
            for (name, value) in
                fields.iter_mut().filter(|(name, _)| !["audit", "outboxes"].contains(&name.as_str()))
            {
                if value.is_u64() && NAMES.contains(&name.as_str()) {
                    found.push(value);
                } else {
                    stamps(value, found);
                }
            }
        }
        Value::Array(items) => items.iter_mut().for_each(|item| stamps(item, found)),
        _ => {}
    }
}

#[test]
fn no_stamp_stays_in_the_future() {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/golden");
    let mut states = 0;
    for file in std::fs::read_dir(folder).expect("the golden files").map(|file| file.expect("a file").path()) {
        if !file.file_name().is_some_and(|name| name.to_string_lossy().starts_with("state-")) {
            continue;
        }
        let text = std::fs::read_to_string(&file).expect("readable");
        let mut stored: Value = serde_json::from_str(&text).expect("JSON");
        let mut found = Vec::new();
        stamps(&mut stored, &mut found);
        assert!(found.len() > 10, "{}", file.display());
        for stamp in found {
            *stamp = (stamp.as_u64().expect("a number") + NOW + AHEAD_MS).into();
        }
        let mut state: State = serde_json::from_value(stored).expect("a state");
        let command = Command::RepairClock { reason: "a wrong clock".to_owned() };
        let actor = make::actor(Role::Admin);
        let repair = Stamped { at: Timestamp(NOW), actor, request: None, command };
        let applied = state.apply(LogIndex(state.applied().0 + 1), &repair);
        assert_eq!(applied.result, Ok(Reply::Done));
        assert_eq!(state.clock(), Timestamp(NOW));
        let mut after = serde_json::to_value(&state).expect("it serialises");
        let mut found = Vec::new();
        stamps(&mut after, &mut found);
        let late = found.iter().filter(|stamp| stamp.as_u64() > Some(NOW)).count();
        assert_eq!(late, 0, "{}: {state:#?}", file.display());
        states += 1;
    }
    assert!(states >= 6);
}
