//! Compares two sorted maps in one pass. With thousands of tables, a search for each key costs several times as much.

use std::collections::BTreeMap;

/// The entries of `map` that `other` lacks, or has with another value.
pub(crate) fn difference<'a, K: Ord, V: PartialEq>(
    map: &'a BTreeMap<K, V>,
    other: &'a BTreeMap<K, V>,
) -> impl Iterator<Item = (&'a K, &'a V)> {
    let mut others = other.iter().peekable();
    map.iter().filter(move |entry| {
        while others.next_if(|(key, _)| *key < entry.0).is_some() {}
        others.next_if_eq(entry).is_none()
    })
}

#[cfg(test)]
mod tests {
    use super::{BTreeMap, difference};

    #[test]
    fn finds_the_same_entries_as_a_search_for_each_key() {
        // Each of four keys is absent, or has one of two values.
        let map_of = |number: u32| {
            let entries = (0..4).map(|key| (key, number / 3_u32.pow(key) % 3));
            BTreeMap::from_iter(entries.filter(|(_, value)| *value > 0))
        };
        let maps = Vec::from_iter((0..81).map(map_of));
        for map in &maps {
            for other in &maps {
                let expected = map.iter().filter(|(key, value)| other.get(key) != Some(value));
                assert!(difference(map, other).eq(expected), "{map:?} and {other:?}");
            }
        }
    }
}
