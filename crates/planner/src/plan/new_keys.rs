//! A foreign key of a table that the running release does not know. ORMs cascade in code, so that release leaves the new rows behind.

use super::drafting::Drafted;
use crate::catalog::Catalog;
use crate::rules::outline::{KeyOutline, is_table};
use crate::wording::hazard;
use lockstep_core::Engine;

/// Adds a hazard to each statement of an upgrade that creates a table with such a key.
pub(super) fn warn(engine: Engine, drafted: &mut Drafted<'_>, before: &Catalog, after: &Catalog) {
    for (_, drafts) in drafted.iter_mut().filter(|(statement, _)| statement.is_of_upgrade()) {
        let Some(table) = drafts.steps.iter().find_map(|draft| draft.creates.clone()) else { continue };
        let constraints = after.schema.tables.get(&table).into_iter().flat_map(|known| &known.constraints);
        for (name, key) in constraints.filter_map(|(name, known)| Some((name, KeyOutline::of(engine, known)?))) {
            let is_in_use =
                before.schema.tables.keys().any(|old| *old != table && is_table(engine, &key.parent, old));
            if is_in_use && !key.follows_deletes {
                drafts.warn(hazard!(NewKeyBlocksDeletes { name, table, parent: key.parent }));
            }
        }
    }
}
