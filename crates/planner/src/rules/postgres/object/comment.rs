//! COMMENT ON: a remark for people, on which nothing depends.

use crate::rules::postgres::prelude::*;
use crate::rules::postgres::undo_log;

pub(crate) fn plan(rule: &mut Rule<'_>, mut words: Reader<'_>) -> Planned {
    let kind = words.one_of(&["TABLE", "COLUMN", "DATABASE", "ROLE", "TABLESPACE"]);
    let mut name = words.take_until(&["IS"]);
    let table = match kind {
        Some("TABLE") => Some(name.full_name()?),
        Some("COLUMN") => Some(name.take(name.rest.len().saturating_sub(2)).full_name()?),
        _ => None,
    };
    // What belongs to the whole server is not noted in one of its databases.
    let is_shared = kind.is_some() && table.is_none();
    let is_new = table.as_ref().is_some_and(|table| rule.catalog.is_created_here(&table.key()));
    let is_kept = (is_new || is_shared) && rule.statement.directed_revert().is_none();
    let step = if is_kept {
        Draft::traceless("comment", Phase::Expand, together(rule.sql()))
    } else {
        let (forward, revert) = undo_log::comment(rule, &rule.sql());
        step("comment", Phase::Expand, forward, revert)
    };
    let step =
        step.why("A remark for people: it changes nothing else.").can_follow_release().role(Role::Attribute);
    Ok(anywhere(vec![step.holds_all(table, SHARE_UPDATE_EXCLUSIVE)])
        .with_hazards((is_kept && is_shared).then_some(Hazard::RollbackKeepsComment)))
}
