//! Plans that only add objects. They depend only on the tables that they name, so they can be made on a
//! [kept catalog](crate::driver::Host::kept_catalog).

use crate::Plan;
use lockstep_core::footprint::{Claim, Seen};
use lockstep_core::step::Action;
use lockstep_planner::Catalog;

/// The kinds of objects that such a plan may create. `name` is the name that an index takes in its schema.
const ADDED_KINDS: [&str; 6] = ["table", "column", "index", "constraint", "sequence", "name"];

/// True when a plan on a kept catalog needs nothing that was not read for it.
pub(crate) fn is_certain(plan: &Plan, kept: &Catalog) -> bool {
    let change = &plan.planned.change;
    let Some((footprint, analysis)) = change.footprint.as_ref().zip(plan.analysis()) else { return false };
    // No node checks that an ignored name is still free.
    let is_read = |name: &str| {
        !kept.ignored.has(name) && (kept.sizes.contains_key(name) || !kept.schema.tables.contains_key(name))
    };
    let is_new = |claim: &Claim| claim.seen == Some(Seen::Absent) && ADDED_KINDS.contains(&&*claim.object.kind);

    footprint.claims.iter().all(|claim| is_read(claim.object.owner()) && (!claim.writes || is_new(claim)))
        && change.steps.iter().all(|step| !matches!(step.forward, Action::Backfill(_)))
        // `IF EXISTS` skips a statement because of an object that may belong to any table.
        && analysis.statements.iter().all(|statement| statement.notices.is_empty())
}
