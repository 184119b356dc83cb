//! A table with only the newest version of each branch, as Alembic's. An application may refuse to start unless it finds its own there.
//!
//! So a rollback must restore the old versions while the new release still runs. A second step sees to that: the new release does not
//! need it, and it is reverted first.

use super::Entry;

/// What writes do to such a table. The versions are SQL literals.
#[derive(Clone)]
pub(super) struct Heads {
    pub(super) table: String,
    pub(super) column: String,
    pub(super) removed: Vec<String>,
    pub(super) added: Vec<String>,
}

impl Heads {
    /// The net effect of the entries on the first such table. `None` unless they replace a version.
    pub(super) fn replaced_by(entries: &[Entry]) -> Option<Self> {
        let mut writes = entries.iter().filter_map(|entry| entry.heads.as_ref());
        let mut net = writes.next()?.clone();
        for write in writes.filter(|write| write.table == net.table) {
            net.removed.extend(write.removed.iter().filter(|version| !net.added.contains(version)).cloned());
            net.added.retain(|version| !write.removed.contains(version));
            net.added.extend_from_slice(&write.added);
        }
        let returns = net.added.iter().any(|version| net.removed.contains(version));
        (!net.removed.is_empty() && !net.added.is_empty() && !returns).then_some(net)
    }

    pub(super) fn forward(&self) -> Vec<String> {
        self.replace(&self.removed, &self.added)
    }

    pub(super) fn revert(&self) -> Vec<String> {
        self.replace(&self.added, &self.removed)
    }

    /// Does nothing once the `old` versions are gone, so both steps can run it.
    fn replace(&self, old: &[String], new: &[String]) -> Vec<String> {
        let Self { table, column, .. } = self;
        let insert = |version| {
            format!("INSERT INTO {table} ({column}) SELECT {version} FROM {table} WHERE {column} = {}", old[0])
        };
        new.iter()
            .map(insert)
            .chain([format!("DELETE FROM {table} WHERE {column} IN ({})", old.join(", "))])
            .collect()
    }
}
