//! How large the tables of a database are.

use lockstep_core::facts::MysqlServer;
use lockstep_core::schema::Size;
use std::collections::BTreeMap;

/// What an engine tells of its tables without reading them, and which version of the engine it is.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sizes {
    /// The engine's major version.
    pub engine_version: u32,
    /// True: the agent's role may keep triggers from firing when a column is copied into another form.
    pub silences_triggers: bool,
    /// True: the agent's role is a member of another role that owns tables.
    pub acts_for_owner: bool,
    /// For each role of PostgreSQL, the users who can log in and use its rights. A role is left out if anybody may use them, through a
    /// view or a `SECURITY DEFINER` routine.
    pub users_of_roles: BTreeMap<String, Vec<String>>,
    /// The default on other engines.
    pub mysql: MysqlServer,
    /// By table, named as in the schema. Tables of which the engine knows nothing are left out.
    pub tables: BTreeMap<String, Size>,
}

impl Sizes {
    /// Takes each table to be at least as large as in another database, and notes the readers of that one's binary log.
    pub fn raise_to(&mut self, other: &Self) {
        for (table, size) in &mut self.tables {
            if let Some(larger) = other.tables.get(table).filter(|other| other.rows > size.rows) {
                *size = *larger;
            }
        }
        self.mysql.has_log_readers |= other.mysql.has_log_readers;
    }
}
