//! A statement that a directive accepts as written.

use crate::rules::dialect::Dialect;
use crate::rules::prelude::*;
use crate::rules::rule::Rule;

/// One step that runs it. No other statement overtakes it.
pub(crate) fn plan<D: Dialect>(rule: &Rule<'_, D>) -> Planned {
    let reverts = rule.statement.revert_or(Refused::UnknownRevert)?;
    let step = D::ddl("run a statement as written", Phase::Expand, rule.statement.sql.clone(), reverts)
        .unmerged()
        .why("A directive accepts the statement as written: its locks and its effect are not known.");
    Ok(anywhere(vec![step]).with_hazard(Hazard::Opaque))
}
