//! COMMENT ON.

use crate::rules::postgres::prelude::*;
use crate::rules::postgres::undo_log;
use sqlparser::ast::CommentObject;

/// COMMENT ON a table, or what the parser knows beside it.
pub(crate) fn plan(rule: &mut Rule<'_>, kind: CommentObject, on: &ObjectName) -> Planned {
    let mut table = on.clone();
    if kind == CommentObject::Column {
        table.0.pop();
    }
    let is_of_table = matches!(kind, CommentObject::Table | CommentObject::Column);
    remark(rule, if is_of_table { Some(Name::of(&table)?) } else { None })
}

/// A remark for people: nothing depends on it.
pub(crate) fn remark(rule: &mut Rule<'_>, table: Option<Name>) -> Planned {
    let sql = rule.statement.sql.clone();
    let kind = sql.split_whitespace().nth(2).unwrap_or_default();
    // What belongs to the whole server is not noted in one of its databases.
    let is_shared = ["database", "role", "tablespace"].iter().any(|shared| kind.eq_ignore_ascii_case(shared));
    let is_new = table.as_ref().is_some_and(|table| rule.catalog.is_created_here(&table.key()));
    let is_kept = (is_new || is_shared) && rule.statement.directed_revert().is_none();
    let step = if is_kept {
        Draft::traceless("comment", Phase::Expand, together(sql))
    } else {
        let (forward, revert) = undo_log::comment(rule, &sql);
        step("comment", Phase::Expand, forward, revert)
    };
    let step = step.why("A remark for people: it changes nothing else.").can_follow_release();
    Ok(anywhere(vec![step.holds_all(table, SHARE_UPDATE_EXCLUSIVE)])
        .with_hazards((is_kept && is_shared).then_some(Hazard::RollbackKeepsComment)))
}
