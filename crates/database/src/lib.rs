//! What an agent does inside its database, one adapter an engine.
//!
//! [`connect`] gives an [`Arc<dyn Database>`](Database); everything above this crate works with that trait alone. An adapter
//! introspects into a neutral [`Schema`](lockstep_core::Schema), keeps the [`ledger`] with its fence, executes and reverts [`Job`]s exactly once, fills
//! tables in keyset batches, finds what stands in the way of a step, and reads the database's health.
//!
//! [`plain`] is for programs that are not agents (applications of a demo, tests).
//!
//! Deliberately absent: any knowledge of the cluster's state (the executor compares versions and fingerprints), replication
//! of data source names (they are read by the agent beside its database, and appear in no error, log or `Debug` text).

mod as_written;
mod batch_size;
mod batches;
pub mod blueprint;
pub mod census;
mod control;
mod copy_support;
mod database;
pub mod decision;
mod dsn;
pub mod dump;
pub mod error;
mod failed_batch;
pub mod first_format;
mod grant;
mod guard;
pub mod health;
mod holders;
pub mod job;
pub mod kept;
pub mod ledger;
mod ledger_update;
mod mysql;
mod options;
pub mod plain;
mod postgres;
pub mod postgres_programs;
mod preflight;
pub mod probe;
mod queue;
mod retry;
mod row_values;
pub mod sizes;
mod span;
mod spare;
mod sqlite;
mod statement;
pub mod statistics;
mod survey;
mod tenants;
mod tls;
pub mod usage;
mod volume;

pub use as_written::KeptSession;
pub use blueprint::Blueprint;
pub use control::{Control, Parallelism};
pub use copy_support::{CopyObstacle, CopyObstacles};
pub use database::{CatalogMark, Database, ReplayPosition, connect, connect_with};
pub use dsn::{DataSource, DsnCommand, database_name, redirected};
pub use error::{Error, Outcome};
pub use grant::{Grant, Need};
pub use health::Health;
pub use job::{AsWritten, Job, Kind, Patience, Subscribers};
pub use ledger::{Ledger, Owner};
pub use options::{HostSchemas, Options};
pub use postgres::provider::provider_schemas_query;
pub use postgres::{Pooler, ignored_libpq_variables};
pub use preflight::Limits;
pub use probe::Probe;
pub use sizes::Sizes;
pub use survey::Survey;
pub use tenants::{Host, Visit};
pub use volume::Volume;

/// The application name of a job that connects to PostgreSQL as the agent's user. It is no client.
pub const JOB_APPLICATION_NAME: &str = "lockstep-job";
