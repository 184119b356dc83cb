//! Reduces the operations on one identity to their net effect, unless an operation in between may tell the difference.
//!
//! Each module looks for a pair of operations on one identity. It then leaves out one or both, joins them, or brings them together.

pub(super) mod attributes;
pub(super) mod checks;
pub(super) mod copies;
pub(super) mod keys;
pub(super) mod names;
pub(super) mod objects;
mod statements;

use crate::net::operation::Operation;

/// Moves the operations at `first` and `second` right behind the one at `place`, which may be the first itself. Returns the new position
/// of the first.
fn bring_together(operations: &mut [Operation], [first, second]: [usize; 2], place: usize) -> usize {
    operations[first..=place].rotate_left(1);
    operations[place + 1..=second].rotate_right(1);
    place
}
