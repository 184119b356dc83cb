//! Which user each connection has logged in as.
//!
//! While a connection runs a trigger, a routine or a function in a view, the process list shows its definer as the user. The performance
//! schema knows better. Without it, the agent goes by what it has seen of the connection before.

use std::collections::{BTreeMap, BTreeSet};

/// A row of the process list.
pub(super) struct Process {
    pub(super) id: u64,
    pub(super) user: String,
    /// With or without a port.
    pub(super) host: String,
    pub(super) is_idle: bool,
    /// For how long it has been in its state.
    pub(super) seconds: i64,
}

impl Process {
    /// `definers` are written `user@host`.
    fn may_show_definer(&self, definers: &BTreeSet<String>) -> bool {
        let without_port = self.host.rsplit_once(':').map_or(self.host.as_str(), |(host, _)| host);
        !self.is_idle && definers.contains(&format!("{}@{without_port}", self.user))
    }
}

/// By connection, at the last look: its user, unless it has only been seen under the name of a definer.
#[derive(Default)]
pub(in crate::mysql) struct KnownUsers(BTreeMap<u64, Option<String>>);

impl KnownUsers {
    /// The user of each connection. One that is new, and shows a definer for a moment, is left out like one that no look has seen. If it goes on
    /// like that, it counts under the definer's name: it is somebody's.
    pub(super) fn observe(&mut self, processes: &[Process], definers: &BTreeSet<String>) -> BTreeMap<u64, String> {
        let before = std::mem::take(&mut self.0);
        let mut users = BTreeMap::new();
        for process in processes {
            let earlier = before.get(&process.id);
            let certain = if process.may_show_definer(definers) {
                earlier.cloned().flatten()
            } else {
                Some(process.user.clone())
            };
            let lasts = earlier.is_some() || process.seconds > 1;
            let user = certain.clone().or_else(|| lasts.then(|| process.user.clone()));
            users.extend(user.map(|user| (process.id, user)));
            self.0.insert(process.id, certain);
        }
        users
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_connection_that_only_shows_a_definer_counts_once_that_lasts() {
        let definers = BTreeSet::from(["owner@%".to_owned()]);
        let busy = |id, host: &str, seconds| Process {
            id,
            user: "owner".to_owned(),
            host: host.to_owned(),
            is_idle: false,
            seconds,
        };
        let mut known = KnownUsers::default();
        let look = [busy(1, "%:4711", 0), busy(2, "%:4712", 9), busy(3, "10.0.0.1:4713", 0)];
        assert_eq!(Vec::from_iter(known.observe(&look, &definers).into_keys()), [2, 3]);
        assert_eq!(Vec::from_iter(known.observe(&look, &definers).into_keys()), [1, 2, 3]);
    }
}
