//! The view of a database's schema.

use lockstep_core::facts::{Facts, MysqlServer};
use lockstep_core::schema::{Schema, Size};
use lockstep_core::{Engine, Version};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// One database's schema, engine and sizes. All databases of a cluster at one version have the same schema; sizes differ.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Catalog {
    /// The node whose database it is.
    pub node_name: String,
    /// Engine of the database.
    pub engine: Engine,
    /// The engine's major version there; another node may have an older one.
    pub engine_version: u32,
    /// The newest schema version whose effect the database holds.
    pub version: Version,
    /// Without Lockstep's own objects.
    pub schema: Schema,
    /// By table, as the engine estimates them; tables of which it knows nothing are left out.
    pub sizes: BTreeMap<String, Size>,
    /// True: the agent's role may keep triggers from firing when a column is copied into another form.
    pub silences_triggers: bool,
    /// True: the agent's role is a member of another role that owns tables.
    pub acts_for_owner: bool,
    /// The default on other engines.
    pub mysql: MysqlServer,
    /// The patterns of `drift.ignore`. `schema` includes such objects, but other nodes need not have them.
    pub ignored: Vec<String>,
    /// Read together with `schema`. Empty on other engines than PostgreSQL, from an older agent, and when the response would be
    /// too large with them.
    #[serde(default)]
    pub facts: Facts,
    /// The tables that a Rails application reads with `SELECT "table".*`, by the statistics of the users who are connected.
    /// PostgreSQL only.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub rails_selects_all: Vec<String>,
}

impl Catalog {
    /// The part of the schema that all nodes have in common.
    #[must_use]
    pub fn common_schema(&self) -> Schema {
        lockstep_core::drift::Ignored { patterns: self.ignored.clone() }.strip(self.schema.clone())
    }
}
