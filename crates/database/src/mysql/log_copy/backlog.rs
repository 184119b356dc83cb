//! Changed rows that are copied again only when the comparison has read their range.
//!
//! The rows that change during a long fill lie all over the table. Copied at once, each costs a random read in both tables. After the
//! comparison has scanned a range, its pages are in the server's cache.

use super::reader::Position;
use super::scan::Scan;
use crate::batches::Key;
use crate::mysql::key::KeyColumn;
use std::collections::BTreeSet;

/// About 20 MB. Further rows are copied at once.
const KEYS_MAX: usize = 250_000;

/// A key as numbers, which sort as on the server.
type Numbers = Vec<i128>;

/// It is not stored. Instead, the stored position stays before its changes, so the next attempt reads them again.
pub(super) struct Backlog {
    /// Only the server knows the order of other keys.
    has_integer_key: bool,
    keys: BTreeSet<Numbers>,
    since: Position,
}

impl Backlog {
    pub(super) fn new(key: &[KeyColumn]) -> Self {
        let has_integer_key = key.iter().all(KeyColumn::is_integer);
        Self { has_integer_key, keys: BTreeSet::new(), since: Position::default() }
    }

    /// A position before all its changes. `None` if it is empty.
    pub(super) fn since(&self) -> Option<&Position> {
        (!self.keys.is_empty()).then_some(&self.since)
    }

    /// Adds a row that has changed after `position`. False if the row must be copied at once.
    pub(super) fn defer(&mut self, key: &Key, position: &Position, compared: &Scan) -> bool {
        let Some(numbers) = self.numbers(key).filter(|_| self.keys.len() < KEYS_MAX) else { return false };
        let is_ahead = match compared {
            Scan::NotBegun => true,
            Scan::Until(last) => self.numbers(last).is_some_and(|last| numbers > last),
            Scan::EndedAt(_) => false,
        };
        if is_ahead {
            if self.keys.is_empty() {
                self.since = position.clone();
            }
            self.keys.insert(numbers);
        }
        is_ahead
    }

    /// Removes the rows up to and including `last`, or all rows.
    pub(super) fn take_until(&mut self, last: Option<&Key>) -> Vec<Key> {
        let last = last.and_then(|last| self.numbers(last));
        let mut taken = Vec::new();
        while self.keys.first().is_some_and(|first| last.as_ref().is_none_or(|last| first <= last)) {
            taken.extend(self.keys.pop_first().map(|numbers| numbers.iter().map(i128::to_string).collect()));
        }
        taken
    }

    fn numbers(&self, key: &Key) -> Option<Numbers> {
        self.has_integer_key.then(|| key.iter().map(|text| text.parse().ok()).collect())?
    }
}

#[cfg(test)]
mod tests {
    use super::{Backlog, KEYS_MAX, Key, KeyColumn, Position, Scan};
    use std::time::SystemTime;

    fn backlog(types: &[&str]) -> Backlog {
        Backlog::new(&Vec::from_iter(types.iter().map(|name| KeyColumn::new("k", name, name).unwrap())))
    }

    fn key(text: &str) -> Key {
        text.split(' ').map(str::to_owned).collect()
    }

    #[test]
    fn only_rows_ahead_of_the_comparison_wait() {
        let (mut backlog, position) = (backlog(&["int", "bigint"]), Position::default());
        let compared = Scan::Until(key("-5 9"));
        let waits = ["10 1", "-5 10", "9 18446744073709551615", "-5 9", "-10 99"]
            .map(|text| backlog.defer(&key(text), &position, &compared));
        assert_eq!(waits, [true, true, true, false, false]);
        assert!(!backlog.defer(&key("99 1"), &position, &Scan::EndedAt(SystemTime::now())));

        let last = key("9 18446744073709551615");
        assert_eq!(backlog.take_until(Some(&last)), [key("-5 10"), last]);
        assert!(backlog.since().is_some());
        assert_eq!((backlog.take_until(None), backlog.since()), (vec![key("10 1")], None));
    }

    #[test]
    fn texts_and_too_many_rows_do_not_wait() {
        let position = Position::default();
        assert!(!backlog(&["varchar"]).defer(&key("007"), &position, &Scan::NotBegun));

        let mut backlog = backlog(&["int"]);
        let waits = |number: &usize| backlog.defer(&vec![number.to_string()], &position, &Scan::NotBegun);
        assert_eq!((0..=KEYS_MAX).filter(waits).count(), KEYS_MAX);
    }
}
