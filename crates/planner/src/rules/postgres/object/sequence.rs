//! ALTER SEQUENCE.

use crate::rules::postgres::object::{self, Object};
use crate::rules::postgres::prelude::*;

/// What a sequence counts by, and to whom it belongs.
pub(crate) fn alter(rule: &mut Rule<'_>, sequence: &Object, change: Reader<'_>) -> Planned {
    let (key, is_restart) = (sequence.key(), change.find(&["RESTART"]).is_some());
    // Where it stands and to whom it belongs is not known.
    let known = rule.catalog.sequence(&key).filter(|_| change.find(&["RESTART", "OWNED", "SET"]).is_none());
    let back = known.map(|was| vec![sequence.alter(format!("AS {} {}", was.data_type, was.options()))]);
    if let Some(after) = known.and_then(|was| was.altered(&change.on_one_line())) {
        object::put(rule, "sequence", &key, after);
    }
    let phase = if is_restart { Phase::Backfill } else { Phase::Expand };
    let step = step(sequence, phase, sequence.alter(change.text()), rule.statement.directed_revert().or(back))
        .why("It counts for the numbers that are given from here on.");
    Ok(anywhere(vec![step])
        .can_follow_release_if(change.is_word("AS") && change.rest.len() == 2)
        .with_hazards(is_restart.then(|| hazard!(SequenceRestarts(key)))))
}

/// True for the sequence of a serial or identity column: inserts use it without naming it.
pub(crate) fn numbers_a_column(rule: &Rule<'_>, sequence: &Name) -> bool {
    rule.catalog.schema.tables.values().flat_map(|table| &table.columns).any(|column| match &column.default {
        Some(default) => default.contains(&format!("nextval('{sequence}'::")),
        None => {
            Attributes::of(column).identity.is_some() && sequence.name.ends_with(&format!("_{}_seq", column.name))
        }
    })
}
