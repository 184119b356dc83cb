//! What an operator says of a database's surroundings, because its server does not tell.

use lockstep_core::drift::Ignored;

/// Settings of an adapter, beside its data source name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Options {
    /// Standbys of PostgreSQL that do not count: application names, addresses or replication slots. `*` stands for any text.
    pub ignored_standbys: Vec<String>,
    /// True: a step may stop all commits of a Galera cluster or a replication group while it rebuilds a table.
    pub allows_cluster_stall: bool,
    /// True: plans do not use the binary log.
    pub copies_by_triggers: bool,
    /// True: plans copy a table instead of building an index or rebuilding it in place.
    pub always_copies: bool,
    /// On PostgreSQL, the agent need not own or read these tables.
    pub ignored: Ignored,
    /// Set for a PostgreSQL database with a schema for each tenant.
    pub host_schemas: Option<HostSchemas>,
    /// For a logical subscriber of PostgreSQL, the name of its subscription.
    pub subscription: Option<String>,
    /// True for a subscriber that may have tables of its own.
    pub is_partial_subscriber: bool,
}

/// The schemas that belong to such a database's own node, beside those of extensions. It ignores all others.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HostSchemas {
    /// A name that needs no quotes.
    pub template: String,
    /// Those that all tenants use.
    pub shared: Vec<String>,
}

impl HostSchemas {
    /// True for a name that [`Self::template`] can have.
    #[must_use]
    pub fn is_template_name(name: &str) -> bool {
        lockstep_sql::postgres::template::is_valid(name)
    }
}
