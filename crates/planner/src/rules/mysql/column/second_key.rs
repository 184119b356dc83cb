//! The unique index that a second column gets beside that of the first.
//!
//! It rejects no value: every write checks the two indexes in the same order, so racing upserts meet in the first. But InnoDB locks
//! each index by itself. A `REPLACE`, or a statement that finds its row by the later index, takes locks in another order, and can
//! deadlock where one index would only make it wait. No order of the indexes prevents that, so an operator decides when it is built.

use crate::rules::mysql::column::shadow::Keys;
use crate::rules::strategy::shadow_column::ShadowColumn;
use crate::wording::{Hazard, hazard};
use lockstep_sql::mysql::key::Key;

/// The hazard, if one of the `keys` on the column `shown` is unique.
pub(crate) fn deadlocks(keys: &Keys, shown: &str) -> Option<Hazard> {
    keys.indexes.iter().any(Key::is_unique).then(|| hazard!(UniqueTwinDeadlocks { column: shown }))
}

/// Makes the step that builds the first unique one of the `keys` wait for approval.
pub(crate) fn await_decision(built: &mut ShadowColumn, keys: &Keys, shown: &str) {
    if let Some((first, hazard)) = keys.indexes.iter().position(Key::is_unique).zip(deadlocks(keys, shown)) {
        let draft = built.attach.get_mut(first).unwrap_or(&mut built.add);
        *draft = draft.clone().awaits_decision(hazard);
    }
}
