//! To change foreign keys, tools drop them at the top of a file, and add them again at its end. In between, orphans would get in and
//! deletes would not cascade. So the drop and the addition of each key are brought together.

use crate::script::ScriptStatement;

/// The positions of the two statements that replace a key. No statement between them needs the key gone.
pub(crate) struct ReplacedKey {
    pub(crate) drop: usize,
    pub(crate) add: usize,
    /// The last statement in between that must precede the new key, as one that allows NULL precedes `ON DELETE SET NULL`.
    pub(crate) prerequisite: Option<usize>,
    /// True: both keys can exist at once, so the new one comes first. Otherwise the two statements become one step.
    pub(crate) can_overlap: bool,
}

/// `find` gets the statements up to one that may add a key.
pub(crate) fn brought_together(
    mut statements: Vec<ScriptStatement>,
    find: impl Fn(&[ScriptStatement]) -> Option<ReplacedKey>,
) -> Vec<ScriptStatement> {
    for last in 0..statements.len() {
        let Some(ReplacedKey { drop, add, prerequisite, can_overlap }) = find(&statements[..=last]) else {
            continue;
        };
        let place = prerequisite.unwrap_or(drop);
        statements[drop..=place].rotate_left(1);
        statements[place + 1..=add].rotate_right(1);
        if can_overlap {
            statements.swap(place, place + 1);
        }
    }
    statements
}
