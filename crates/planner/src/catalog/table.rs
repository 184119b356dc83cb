//! What a table's options say.

use crate::name;
use lockstep_core::schema::Table;

// The names of options, as introspection writes them.
pub(crate) const COLLATION: &str = "collation";
pub(crate) const DEFINITION: &str = "definition";
pub(crate) const ENGINE: &str = "engine";
pub(crate) const INHERITS: &str = "inherits";
pub(crate) const PARTITION_BY: &str = "partition by";
pub(crate) const PARTITION_FOR: &str = "partition for";
pub(crate) const REPLICA_IDENTITY: &str = "replica identity";
pub(crate) const ROW_SECURITY: &str = "row security";
/// The [`DEFINITION`] of a foreign table.
pub(crate) const FOREIGN: &str = "foreign";

/// A table beyond its columns, keys and triggers.
pub(crate) struct Options<'a> {
    pub(crate) partitioning: Option<Partitioning<'a>>,
    /// Of a partition: `FOR VALUES ...` or `DEFAULT`.
    pub(crate) bound: Option<&'a str>,
    pub(crate) is_default_partition: bool,
    /// Of a materialized view.
    pub(crate) query: Option<&'a str>,
    pub(crate) is_foreign: bool,
    pub(crate) is_unlogged: bool,
    pub(crate) has_row_security: bool,
    pub(crate) forces_row_security: bool,
    pub(crate) replica_identity: Identity<'a>,
    /// MariaDB and MySQL: the storage engine.
    pub(crate) engine: Option<&'a str>,
    /// MariaDB and MySQL: that of text columns without their own.
    pub(crate) collation: Option<&'a str>,
    /// MariaDB: it keeps a history of its rows.
    pub(crate) is_versioned: bool,
    /// MariaDB and MySQL: `ROW_FORMAT=COMPRESSED`.
    pub(crate) is_compressed: bool,
    /// SQLite.
    pub(crate) is_virtual: bool,
}

/// How rows are spread over partitions.
pub(crate) struct Partitioning<'a> {
    pub(crate) method: Method,
    /// What stands in brackets, where nothing follows them.
    pub(crate) key: Option<&'a str>,
    /// All that follows `PARTITION BY`.
    pub(crate) text: &'a str,
}

/// What decides a row's partition.
#[derive(PartialEq, Eq)]
pub(crate) enum Method {
    Range,
    List,
    Hash,
}

/// By what subscribers tell a table's rows apart.
#[derive(PartialEq, Eq)]
pub(crate) enum Identity<'a> {
    Default,
    Full,
    Nothing,
    Index(&'a str),
}

impl<'a> Options<'a> {
    pub(crate) fn of(table: &'a Table) -> Self {
        let option = |name: &str| table.options.get(name).map(String::as_str);
        Self {
            partitioning: option(PARTITION_BY).map(Partitioning::read),
            bound: option(PARTITION_FOR),
            is_default_partition: option(PARTITION_FOR) == Some("DEFAULT"),
            query: option(DEFINITION).filter(|text| *text != FOREIGN),
            is_foreign: option(DEFINITION) == Some(FOREIGN),
            is_unlogged: option("persistence").is_some(),
            has_row_security: option(ROW_SECURITY).is_some(),
            forces_row_security: matches!(option(ROW_SECURITY), Some("forced" | "forced once enabled")),
            replica_identity: match option(REPLICA_IDENTITY).unwrap_or_default() {
                "full" => Identity::Full,
                "nothing" => Identity::Nothing,
                other => other.strip_prefix("index ").map_or(Identity::Default, Identity::Index),
            },
            engine: option(ENGINE),
            collation: option(COLLATION),
            is_compressed: option("options")
                .is_some_and(|text| text.to_lowercase().contains("row_format=compressed")),
            is_versioned: option("versioning").is_some(),
            is_virtual: option("virtual").is_some(),
        }
    }
}

impl<'a> Partitioning<'a> {
    fn read(text: &'a str) -> Self {
        let method = match name::words_in(&text.to_lowercase()).first() {
            Some(&"range") => Method::Range,
            Some(&"list") => Method::List,
            _ => Method::Hash,
        };
        Self { method, key: text.split_once('(').and_then(|(_, rest)| rest.trim().strip_suffix(')')), text }
    }
}
