//! A statement that a directive accepts as written.

use crate::draft::{Drafts, Role};
use crate::rules::dialect::Dialect;
use crate::rules::rule::{Planned, RuleContext, anywhere};
use crate::wording::{Hazard, Refused};
use lockstep_core::step::Phase;

/// One step that runs it. No other statement overtakes it.
pub(crate) fn plan<D: Dialect>(rule: &RuleContext<'_, D>) -> Planned {
    let reverts = rule.statement.revert_or(Refused::UnknownRevert)?;
    let why = "A directive accepts the statement as written: its locks and its effect are not known.";
    Ok(as_written(rule, reverts, why))
}

/// The same, with any revert or none.
pub(crate) fn as_written<D: Dialect>(
    rule: &RuleContext<'_, D>,
    reverts: Option<Vec<String>>,
    why: &str,
) -> Drafts {
    let step = D::ddl("run a statement as written", Phase::Expand, rule.statement.sql.clone(), reverts);
    anywhere(vec![step.unmerged().role(Role::Opaque).why(why)]).with_hazard(Hazard::Opaque)
}
