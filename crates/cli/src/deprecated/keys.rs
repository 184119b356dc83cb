//! JSON keys of the first format that repeat what is now under another key. They are added as data is printed, so that neither the
//! replicated state nor the clients' types carry them.

use lockstep_core::progress::{LockHolder, Progress};
use serde::Serialize;
use serde_yaml_ng::{Mapping, Value};

/// A key that is added to one kind of object.
struct Key {
    name: &'static str,
    /// The keys by which that kind of object is recognised.
    beside: &'static [&'static str],
    /// From the object.
    value: fn(&Value) -> Option<Value>,
}

const STATUS: &[&str] = &["this_agent", "history_digest", "gates"];
const ASKED_AGENT: &[&str] = &["endpoint", "history_digest", "program_version"];
const WHY: &[&str] = &["answered_by_agent", "attention", "gates"];

const KEYS: [Key; 13] = [
    Key { name: "this_node", beside: STATUS, value: |status| status.get("this_agent").cloned() },
    Key { name: "settled_version", beside: STATUS, value: |status| status["settled"].get("version").cloned() },
    Key { name: "state_digest", beside: STATUS, value: |status| status.get("history_digest").cloned() },
    Key { name: "gate", beside: STATUS, value: |status| Some(status["gates"][0].clone()) },
    Key { name: "state_digest", beside: ASKED_AGENT, value: |agent| agent.get("history_digest").cloned() },
    Key { name: "answered_by_node", beside: WHY, value: |why| why.get("answered_by_agent").cloned() },
    Key { name: "gate", beside: WHY, value: |why| Some(why["gates"][0].clone()) },
    Key { name: "reverted", beside: WHY, value: reverted },
    Key {
        name: "addresses",
        beside: &["agent", "raft_role"],
        value: |member| member["agent"].get("addresses").cloned(),
    },
    Key { name: "holdouts", beside: &["blockers", "blocked_at"], value: |gate| gate.get("blockers").cloned() },
    Key { name: "set", beside: &["write", "batch_rows_max"], value: assignments },
    Key { name: "remaining_ms", beside: &["rows_total", "rows_per_second", "activity"], value: remaining_ms },
    Key { name: "text", beside: &["process", "holds", "is_certain"], value: lock_holder },
];

/// Each key, and the keys beside which it is added.
#[cfg(test)]
pub(crate) fn first_keys() -> impl Iterator<Item = (&'static str, &'static [&'static str])> {
    KEYS.iter().map(|key| (key.name, key.beside))
}

/// The data with the keys of the first format. Values of the YAML library keep the order of keys; those of the JSON library do not.
pub(crate) fn with_first_keys(data: &impl Serialize) -> Result<Value, serde_json::Error> {
    let mut value = serde_json::from_slice(&serde_json::to_vec(data)?)?;
    add_keys(&mut value);
    Ok(value)
}

fn add_keys(value: &mut Value) {
    match value {
        Value::Sequence(items) => items.iter_mut().for_each(add_keys),
        Value::Mapping(object) => object.values_mut().for_each(add_keys),
        _ => return,
    }
    let is_due =
        |key: &&Key| value.get(key.name).is_none() && key.beside.iter().all(|other| value.get(other).is_some());
    let added: Mapping =
        KEYS.iter().filter(is_due).filter_map(|key| Some((key.name.into(), (key.value)(value)?))).collect();
    if let Value::Mapping(object) = value {
        object.extend(added);
    }
}

fn reverted(why: &Value) -> Option<Value> {
    let warnings = why["attention"].as_sequence()?;
    Some(warnings.iter().find(|warning| warning["kind"] == "reverted").cloned().unwrap_or_default())
}

/// Of a backfill that updates rows.
fn assignments(backfill: &Value) -> Option<Value> {
    backfill["write"].get("set").or_else(|| backfill["write"].get("copy")).cloned()
}

fn remaining_ms(progress: &Value) -> Option<Value> {
    let progress = Progress {
        rows_total: progress["rows_total"].as_u64(),
        rows_done: progress["rows_done"].as_u64()?,
        rows_per_second: progress["rows_per_second"].as_u64()?,
        ..Progress::default()
    };
    Some(progress.remaining_ms().map_or(Value::Null, Value::from))
}

fn lock_holder(holder: &Value) -> Option<Value> {
    serde_yaml_ng::from_value::<LockHolder>(holder.clone()).ok().map(|holder| holder.to_string().into())
}

#[cfg(test)]
mod tests {
    use super::with_first_keys;
    use lockstep_core::progress::{LockHolder, Progress};
    use lockstep_proto::view::NodeProgress;

    #[test]
    fn progress_has_its_first_keys_after_its_own() {
        let holder =
            LockHolder { process: Some(7), holds: "users".to_owned(), is_certain: true, ..LockHolder::default() };
        let work = Progress { rows_total: Some(30), rows_done: 10, rows_per_second: 5, ..Progress::default() };
        let progress =
            NodeProgress { work: Progress { blockers: vec![holder], ..work }, ..NodeProgress::default() };

        let printed = serde_json::to_string(&with_first_keys(&progress).unwrap()).unwrap();
        let own = serde_json::to_string(&progress).unwrap();
        assert_eq!(printed, own.replace("}]}", r#","text":"process 7 holds users"}],"remaining_ms":4000}"#));
    }
}
