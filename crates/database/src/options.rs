//! What an operator says of a database's surroundings, because its server does not tell.

/// Settings of an adapter, beside its data source name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Options {
    /// Standbys of PostgreSQL that do not count: application names, addresses or replication slots. `*` stands for any text.
    pub ignored_standbys: Vec<String>,
    /// True: a step may stop all commits of a Galera cluster or a replication group while it rebuilds a table.
    pub allows_cluster_stall: bool,
}
