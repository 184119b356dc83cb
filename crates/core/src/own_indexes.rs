//! Indexes that one node has beyond the expected schema, such as a customer's own.
//!
//! The cluster knows only the hash of a table, so they are found by leaving out indexes until the hash fits. They are known by name alone,
//! which survives a rename or a copy of their table. Deliberately absent: unique indexes, which change what statements do.

use crate::node::Fingerprint;
use crate::objects::Objects;
use crate::schema::{Index, Schema};
use std::collections::BTreeSet;

/// Of one table. The search takes as many times longer with each one as the table has indexes.
const OWN_INDEXES_MAX: usize = 3;

/// How the name of an own index's twin begins. A type change builds it on the other column.
pub const TWIN_PREFIX: &str = "lockstep_own_";

impl Schema {
    /// Removes the indexes with these names, and all [twins](TWIN_PREFIX).
    pub fn remove_indexes(&mut self, names: &BTreeSet<String>) {
        for table in self.tables.values_mut() {
            table.indexes.retain(|name, _| !names.contains(name) && !name.starts_with(TWIN_PREFIX));
        }
    }

    /// The indexes without which a table is as expected. `None` if it differs otherwise.
    #[must_use]
    pub fn extra_indexes(&self, table: &str, expected: &Objects) -> Option<BTreeSet<String>> {
        let (found, expected) = (self.tables.get(table)?, expected.0.get(table)?);
        let can_be_own = |(name, index): &(&String, &Index)| {
            let namesakes = self.tables.values().filter(|other| other.indexes.contains_key(*name)).count();
            index.valid
                && !index.unique
                && namesakes == 1
                && !name.contains("lockstep_")
                && !name.contains(crate::text::is_hidden)
        };
        let candidates = Vec::from_iter(found.indexes.iter().filter(can_be_own).map(|(name, _)| name));
        let alone = Self { tables: [(table.to_owned(), found.clone())].into(), ..Self::default() };
        (0..=OWN_INDEXES_MAX).find_map(|count| alone.fits_without(count, &candidates, expected))
    }

    /// So many of the candidates, without which its only table has this hash.
    fn fits_without(
        &self,
        count: usize,
        candidates: &[&String],
        expected: &Fingerprint,
    ) -> Option<BTreeSet<String>> {
        if count == 0 {
            return self.hashed().0.values().eq([expected]).then(BTreeSet::new);
        }
        candidates.iter().enumerate().find_map(|(at, name)| {
            let (mut smaller, mut names) = (self.clone(), BTreeSet::from([(*name).clone()]));
            smaller.remove_indexes(&names);
            names.extend(smaller.fits_without(count - 1, &candidates[at + 1..], expected)?);
            Some(names)
        })
    }
}
