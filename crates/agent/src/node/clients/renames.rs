//! Which entries of PostgreSQL's statement statistics have a text that a rename has made wrong. No I/O.
//!
//! Before version 18, the server tells statements apart by the numbers of their tables, and keeps the first text of each. After `RENAME TO`, it counts statements
//! with the new name under the texts with the old one. Statements that still use the old name go through a view, and get entries of their own.

use lockstep_core::change::Change;
use lockstep_core::footprint::Object;
use lockstep_core::step::Action;
use lockstep_core::{ChangeId, Engine, State};
use lockstep_database::statistics::{Naming, Statement};
use std::collections::{BTreeMap, BTreeSet};

/// The tables and views that unfinished changes rename before their Contract steps.
#[derive(Default)]
pub(super) struct Renames(BTreeMap<(ChangeId, Object), Rename>);

#[derive(Default)]
struct Rename {
    /// Whether the rename had settled before the statistics were read.
    is_settled: bool,
    /// Whether the statistics were read since `is_settled` has changed.
    is_read: bool,
    entries: Entries,
}

impl Renames {
    /// Call it before each reading. MariaDB and MySQL tell statements apart by their texts, so nothing is tracked there.
    pub(super) fn update(&mut self, state: &State) {
        if state.cluster().is_none_or(|cluster| cluster.engine != Engine::Postgres) {
            return;
        }
        let mut before = std::mem::take(&mut self.0);
        for change in state.unfinished_changes() {
            for object in change.footprint.iter().flat_map(|footprint| footprint.removed()) {
                let Some(step) = renaming_step(change, object) else { continue };
                let (key, is_settled) = ((change.id, object.clone()), change.settled_version(step).is_some());
                let known = before.remove(&key).unwrap_or_default();
                let is_read = known.is_read && known.is_settled == is_settled;
                self.0.insert(key, Rename { is_settled, is_read, entries: known.entries });
            }
        }
    }

    /// Under their old names.
    pub(super) fn objects(&self) -> impl Iterator<Item = &Object> {
        self.0.keys().map(|(_, object)| object)
    }

    /// False when a rename is new, or has settled since the last reading.
    pub(super) fn are_read(&self) -> bool {
        self.0.values().all(|rename| rename.is_read)
    }

    pub(super) fn observe(&mut self, statements: &[Statement]) {
        for ((_, object), rename) in &mut self.0 {
            let naming = statements
                .iter()
                .filter(|statement| statement.follows_renames && statement.names(object) != Naming::No);
            rename.entries.observe(naming.cloned().collect(), rename.is_settled);
            rename.is_read = true;
        }
    }

    /// True when the statement's calls may be those of a statement with the new name.
    pub(super) fn is_outdated(&self, statement: &Statement) -> bool {
        self.0.values().any(|rename| rename.entries.is_outdated(statement))
    }
}

/// Reads the SQL, because a stored change records only that a name disappears, not whether a step renames or drops it.
fn renaming_step(change: &Change, object: &Object) -> Option<usize> {
    let renames =
        |sql: &String| Statement::new(Engine::Postgres, String::new(), None, 0, sql, false).renames(object);
    change.planned().filter(|index| object.table.is_none() && !change.steps[*index].is_contract()).find(|index| {
        matches!(&change.steps[*index].step.forward, Action::Statements { statements, .. } if statements.iter().any(renames))
    })
}

/// What is known of the entries that name one renamed table.
enum Entries {
    /// Those of the last reading before the rename; none if the agent has started since.
    Before(Vec<Statement>),
    /// The ids of those that may be older than the rename.
    Outdated(BTreeSet<String>),
}

impl Default for Entries {
    fn default() -> Self {
        Self::Before(Vec::new())
    }
}

impl Entries {
    /// Takes a reading of the entries that name the table.
    fn observe(&mut self, statements: Vec<Statement>, is_renamed: bool) {
        match self {
            _ if !is_renamed => *self = Self::Before(statements),
            Self::Before(before) => {
                // A second entry for the same text is that of the view.
                let is_of_view = |statement: &Statement| {
                    before.iter().all(|old| old.id != statement.id)
                        && before.iter().any(|old| old.is_twin_of(statement))
                };
                let outdated = statements.into_iter().filter(|statement| !is_of_view(statement));
                *self = Self::Outdated(outdated.map(|statement| statement.id).collect());
            }
            Self::Outdated(_) => {}
        }
    }

    fn is_outdated(&self, statement: &Statement) -> bool {
        matches!(self, Self::Outdated(ids) if ids.contains(&statement.id))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_entries_that_are_surely_of_the_view_count() {
        let entry = |id: &str, column: &str| {
            Statement::new(Engine::Postgres, id.to_owned(), None, 1, &format!("SELECT {column} FROM users"), false)
        };
        let all = [entry("table", "a"), entry("view", "a"), entry("either", "b"), entry("later", "c")];
        let mut entries = Entries::default();
        entries.observe(all[..1].to_vec(), false);
        entries.observe(all[..3].to_vec(), true);
        entries.observe(all.to_vec(), true);
        assert_eq!(all.map(|entry| entries.is_outdated(&entry)), [true, false, true, false]);
    }
}
