//! Who uses a database.

use lockstep_core::connection::Login;
use std::collections::{BTreeMap, BTreeSet};

/// Who is connected at one moment, apart from the agent.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Census {
    /// Each once, however many connections it has.
    pub logins: BTreeSet<Login>,
    /// Those with another default database on the same server. They may name this one in their statements.
    pub logins_elsewhere: BTreeSet<Login>,
    /// `None` where the server keeps none, or the agent may not read them.
    pub counters: Option<Counters>,
}

/// For each user, a number that changes whenever the user works: it tells of connections that came and went between two looks.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Counters {
    /// Statements on PostgreSQL, connections on MariaDB and MySQL. A user who is missing has done nothing.
    pub by_user: BTreeMap<String, u64>,
    /// For each role that cannot log in: the users who can act as it.
    pub members: BTreeMap<String, BTreeSet<String>>,
    /// The agent's own user, whose counter says nothing about applications.
    pub own_user: String,
    /// True: they also count what users do in other databases of the server.
    pub are_of_server: bool,
}

impl Counters {
    /// The counter of a user; `None` for the agent's own.
    #[must_use]
    pub fn of(&self, user: &str) -> Option<u64> {
        (user != self.own_user).then(|| self.by_user.get(user).copied().unwrap_or(0))
    }
}
