//! Foreign keys with `CASCADE` or `SET NULL` on a table that is copied by triggers.
//!
//! Their writes fire no trigger. So the copy has them before its first row, the table keeps them until the swap, and the server writes both.

use crate::draft::Draft;
use crate::fold::mysql::schema;
use crate::name::{joined, own};
use crate::rules::mysql::constraint;
use crate::rules::mysql::dialect::{RuleContext, TableInfo};
use crate::rules::mysql::lock::{Algorithm, EXCLUSIVE};
use crate::wording::{Refused, refusal};
use lockstep_core::step::Phase;
use lockstep_sql::mysql::key::ForeignKey;
use std::collections::BTreeSet;

/// A cascade that comes back to the table would change rows in the middle of the triggers' work.
pub(super) fn refuse_cycle(rule: &RuleContext<'_>, found: &TableInfo) -> Result<(), Refused> {
    for key in schema::foreign_keys(&found.table).filter(ForeignKey::cascades) {
        let (mut parents, mut seen) = (vec![key.target], BTreeSet::new());
        while let Some(parent) = parents.pop() {
            if parent == found.name {
                return Err(refusal!(CopyWithCascade { name: found.name, key: key.name }));
            }
            let table = rule.catalog.schema.tables.get(&parent).filter(|_| seen.insert(parent));
            let keys = table.into_iter().flat_map(schema::foreign_keys);
            parents.extend(keys.filter(ForeignKey::cascades).map(|key| key.target));
        }
    }
    Ok(())
}

/// `RENAME TABLE` would change a name that the server made up.
fn set_aside(found: &TableInfo, key: &ForeignKey) -> ForeignKey {
    key.named(&own("old_key", &[&found.name, &key.name]))
}

/// The step that gives a key the name by which [`dropping`] finds it after the swap.
pub(super) fn renamed(rule: &RuleContext<'_>, found: &TableInfo, key: &ForeignKey) -> Draft {
    let aside = set_aside(found, key);
    let [forward, revert] = [(key, &aside), (&aside, key)].map(|(from, to)| {
        let clauses = format!("{}, {}", from.dropping(), constraint::adding_again(&found.table, to));
        constraint::unchecked(rule, &found.name, &clauses)
    });
    found
        .ddl(format!("rename constraint {} of {found}", key.name), Phase::Contract, forward, revert)
        .holds(&key.target, EXCLUSIVE)
        .why("The key cascades until the swap, and is then dropped from the old table by this name.")
        .restored_at_once()
        .unmerged()
}

/// The statement that drops them all, once the table is called `old`.
pub(super) fn dropping(rule: &RuleContext<'_>, found: &TableInfo, old: &str) -> Option<String> {
    let keys = schema::foreign_keys(&found.table).filter(ForeignKey::cascades);
    let clauses = joined(keys, ", ", |key| set_aside(found, &key).dropping());
    (!clauses.is_empty()).then(|| rule.alter(old, clauses, Algorithm::NoCopy))
}
