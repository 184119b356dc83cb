//! COMMENT ON: a remark for people, on which nothing depends.

use crate::draft::{Draft, Role, step, together};
use crate::fold::postgres::name::Name;
use crate::rules::postgres::dialect::{RuleContext, SHARE_UPDATE_EXCLUSIVE};
use crate::rules::postgres::undo_log;
use crate::rules::rule::{Planned, anywhere};
use crate::wording::Hazard;
use lockstep_core::step::Phase;
use lockstep_sql::postgres::CommentTarget;

pub(crate) fn plan(rule: &mut RuleContext<'_>, target: &CommentTarget) -> Planned {
    let table = if let CommentTarget::Table(table) = target { Some(Name::of(table)) } else { None };
    // What belongs to the whole server is not noted in one of its databases.
    let is_shared = *target == CommentTarget::Server;
    let is_new = table.as_ref().is_some_and(|table| rule.catalog.is_created_here(&table.key()));
    let is_kept = (is_new || is_shared) && rule.statement.directed_revert().is_none();
    let step = if is_kept {
        Draft::traceless("set a comment", Phase::Expand, together(rule.sql()))
    } else {
        let (forward, revert) = undo_log::comment(rule, &rule.sql());
        step("set a comment", Phase::Expand, forward, revert)
    };
    let step = step.why("A comment does not affect clients.").can_follow_release().role(Role::Attribute);
    Ok(anywhere(vec![step.holds_all(table, SHARE_UPDATE_EXCLUSIVE)])
        .with_hazards((is_kept && is_shared).then_some(Hazard::RollbackKeepsComment)))
}
