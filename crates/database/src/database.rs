//! The trait that every engine's adapter implements.

use crate::blueprint::Blueprint;
use crate::census::Census;
use crate::control::Control;
use crate::copy_support::CopyObstacles;
use crate::dsn::DataSource;
use crate::error::Error;
use crate::grant::Grant;
use crate::health::Health;
use crate::job::Job;
use crate::ledger::{self, Ledger, Owner};
use crate::options::Options;
use crate::preflight::Limits;
use crate::probe::Probe;
use crate::sizes::Sizes;
use crate::statistics::Statement;
use crate::survey::Survey;
use crate::tenants::Visit;
use crate::volume::Volume;
use crate::{mysql, postgres, sqlite};
use lockstep_core::facts::Facts;
use lockstep_core::footprint::Scope;
use lockstep_core::in_flight::{Measurement, Obstacle};
use lockstep_core::progress::Progress;
use lockstep_core::{Engine, Schema, Step, Version};
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;

/// A moment in the history of one database's catalog.
#[derive(Clone, Copy, Debug, Default)]
pub struct CatalogMark(pub(crate) i64);

/// One database, as its agent sees it. Connections are opened when they are needed and opened again when they were lost.
///
/// All futures may be dropped at any time: what was begun either takes effect whole or leaves a claimed ledger row from which
/// the next [`Database::execute`] goes on.
#[async_trait::async_trait]
pub trait Database: Debug + Send + Sync {
    fn engine(&self) -> Engine;

    /// Where it is, as messages name it: a file, or host, port and database name. Never holds a secret.
    fn place(&self) -> &str;

    /// Lets the calls to a [tenant](crate::Host::tenant) share their connections until the value is dropped.
    fn visit(&self) -> Visit {
        Visit::default()
    }

    /// Takes the exclusive right to execute here, and makes the ledger when there is none. Held until this value is dropped;
    /// claiming again with the same value renews the owner's names.
    ///
    /// # Errors
    ///
    /// [`Error::Claimed`] when another agent holds it, [`Error::ForeignLedger`] when the ledger belongs to another cluster,
    /// [`Error::NewerLedger`], [`Error::NoPermission`], [`Error::ReadOnly`], [`Error::Unreachable`] (retryable).
    async fn claim(&self, owner: &Owner) -> Result<Ledger, Error>;

    /// Takes the exclusive right to report for a database that receives its writes by replication. Held until this value is
    /// dropped; asking again with the same value finds out whether it still follows a primary. Writes nothing, except the trigger that a
    /// logical subscriber needs.
    ///
    /// # Errors
    ///
    /// [`Error::NotReplica`] when the database takes writes, [`Error::NoLedger`] until the ledger of its primary has reached it,
    /// [`Error::Claimed`], [`Error::ForeignLedger`], [`Error::NewerLedger`], [`Error::Unreachable`] (retryable).
    async fn follow(&self, owner: &Owner) -> Result<Ledger, Error>;

    /// Raises the count of the owner's data directory to `to` and returns the ledger as it was before. The directory counts first
    /// and the database follows, so that a database that is ahead tells an older copy of the directory. Needs no claim.
    ///
    /// # Errors
    ///
    /// [`Error::NoLedger`], [`Error::ForeignLedger`], [`Error::NewerLedger`], [`Error::Unreachable`] (retryable).
    async fn raise_incarnation(&self, owner: &Owner, to: u64) -> Result<Ledger, Error>;

    /// The ledger's head, fence and unfinished row. Costs the same however long the ledger is.
    ///
    /// # Errors
    ///
    /// [`Error::NoLedger`] before the first [`Database::claim`]; [`Error::Unreachable`] (retryable).
    async fn ledger(&self) -> Result<Ledger, Error>;

    /// Ledger rows above `after`, in order, at most `rows_max`.
    ///
    /// # Errors
    ///
    /// As [`Database::ledger`].
    async fn ledger_rows(&self, after: Version, rows_max: u32) -> Result<Vec<ledger::Row>, Error>;

    /// Removes a version's row from the ledger; the schema stays as it is. For versions that the cluster does not know,
    /// because it went on from an older state.
    ///
    /// # Errors
    ///
    /// [`Error::NotClaimed`], and as [`Database::ledger`].
    async fn forget_version(&self, version: Version) -> Result<(), Error>;

    /// The schema as it is now, without Lockstep's own objects. Takes no lock that an application could wait for.
    ///
    /// # Errors
    ///
    /// [`Error::Unreachable`], [`Error::ConnectionLost`] (both retryable), [`Error::NoPermission`].
    async fn schema(&self) -> Result<Schema, Error>;

    /// A part of the schema that has at least the objects of a scope.
    ///
    /// # Errors
    ///
    /// As [`Database::schema`].
    async fn schema_within(&self, _scope: &Scope) -> Result<Schema, Error> {
        self.schema().await
    }

    /// The present moment, for [`Database::written_since`].
    ///
    /// # Errors
    ///
    /// As [`Database::schema`].
    async fn catalog_mark(&self) -> Result<CatalogMark, Error> {
        Ok(CatalogMark(0))
    }

    /// The relations, types and functions that may have been created or redefined since a mark. Only PostgreSQL can name any.
    /// `None` when the mark is too old.
    ///
    /// # Errors
    ///
    /// As [`Database::schema`].
    async fn written_since(&self, _mark: CatalogMark) -> Result<Option<Vec<String>>, Error> {
        Ok(Some(Vec::new()))
    }

    /// The schema with its facts, from one snapshot. For planning: comparing schemas needs no facts.
    ///
    /// # Errors
    ///
    /// As [`Database::schema`].
    async fn schema_with_facts(&self) -> Result<(Schema, Facts), Error> {
        Ok((self.schema().await?, Facts::default()))
    }

    /// Everything but the rows, without Lockstep's own objects: to make an empty copy of it, and to compare two databases by. Takes no
    /// lock that an application could wait for.
    ///
    /// # Errors
    ///
    /// As [`Database::schema`]; [`Error::Engine`] when a program that it takes is missing, or fails.
    async fn blueprint(&self) -> Result<Blueprint, Error>;

    /// How large the tables are, as the engine estimates without reading them, and the engine's version. `tables` are
    /// named as in the schema; `None` asks for all.
    ///
    /// # Errors
    ///
    /// As [`Database::schema`].
    async fn sizes(&self, tables: Option<&[String]>) -> Result<Sizes, Error>;

    /// How much it writes and takes. Costs a look at its files.
    ///
    /// # Errors
    ///
    /// As [`Database::schema`].
    async fn volume(&self) -> Result<Volume, Error>;

    /// Copies rows into an empty copy of this database, `to`, as whoever administers that: of each table at most `rows_max`, and what they point
    /// at. The number of rows that each table was given.
    ///
    /// # Errors
    ///
    /// As [`Database::schema`].
    async fn copy_rows(&self, tables: &[String], rows_max: u64, to: &str) -> Result<BTreeMap<String, u64>, Error>;

    /// Rights that the agent lacks and steps will need, as far as the engine tells beforehand. Looked at with each preflight too.
    ///
    /// # Errors
    ///
    /// As [`Database::schema`].
    async fn missing_rights(&self) -> Result<Vec<Obstacle>, Error> {
        Ok(Vec::new())
    }

    /// The statements that prepare this database for its first agent: those of [`Database::missing_rights`], and those for the ledger
    /// and for new tables. None on SQLite, which has no roles.
    ///
    /// # Errors
    ///
    /// As [`Database::schema`].
    async fn missing_grants(&self) -> Result<Vec<Grant>, Error> {
        Ok(Vec::new())
    }

    /// The obstacles to a table copy, whatever the agent's settings. Only MariaDB and MySQL have any.
    ///
    /// # Errors
    ///
    /// As [`Database::schema`].
    async fn copy_obstacles(&self) -> Result<CopyObstacles, Error> {
        Ok(CopyObstacles::default())
    }

    /// The rows of one of Lockstep's own short queries, with each value as text. Never for SQL that somebody has submitted.
    ///
    /// # Errors
    ///
    /// As [`Database::schema`], and [`Error::Statement`].
    async fn text_rows(&self, _query: &str) -> Result<Vec<Vec<Option<String>>>, Error> {
        Ok(Vec::new())
    }

    /// What stands in the way of the step's execution here, now. Empty: nothing. An unreachable database is an obstacle, not an
    /// error. Does not look at the ledger or the fingerprint: the caller knows what they should be.
    async fn preflight(&self, step: &Step, limits: &Limits) -> Vec<Obstacle>;

    /// Reads a PostgreSQL tenant's ledger and a scope, and looks for obstacles to a step. The reading begins after the call. The schemas
    /// of one database share their queries and one connection, however many ask at once.
    ///
    /// `None` for other databases, and after any failure or a few seconds of silence. The separate calls then name the cause.
    async fn survey(&self, _floor: Version, _scope: &Scope, _step: Option<&Step>) -> Option<Survey> {
        None
    }

    /// What would keep a replica from replaying the step. Only a logical subscriber has such obstacles.
    async fn replica_preflight(&self, _step: &Step, _limits: &Limits) -> Vec<Obstacle> {
        Vec::new()
    }

    /// Why a logical subscriber is not receiving all published tables. If it `is_caught_up` with its publisher's schema, it
    /// subscribes to new tables first.
    ///
    /// # Errors
    ///
    /// [`Error::Subscription`], and as [`Database::schema`].
    async fn sync_subscription(&self, _is_caught_up: bool) -> Result<Option<Obstacle>, Error> {
        Ok(None)
    }

    /// Executes or reverts one version, exactly once: a version that the ledger already has as wanted is a success at once. Jobs of
    /// different versions may run at the same time.
    ///
    /// Transactional statements, the ledger row and the fence check are one transaction. Other statements and backfills claim a
    /// row first and go on from it after a crash. `progress` receives each finished batch. `control` ends the
    /// job, or makes it wait between attempts and batches.
    ///
    /// # Errors
    ///
    /// See [`Error`]; [`Error::outcome`] tells *failed* (nothing of the failed transaction stayed; a claimed row says how far the
    /// parts before it went) from *unknown* (ask again: the ledger decides).
    async fn execute(
        &self,
        job: &Job,
        progress: &watch::Sender<Progress>,
        control: &Control,
    ) -> Result<Measurement, Error>;

    /// Runs an operator's own statement on a connection that is kept for it, and tells what it took. One that was stopped at its
    /// time limit took as long as that. For one caller at a time.
    ///
    /// # Errors
    ///
    /// [`Error::Statement`] and the like when the statement fails; [`Error::Unreachable`], [`Error::ConnectionLost`] (retryable).
    async fn probe(&self, probe: &Probe) -> Result<Duration, Error>;

    /// Who is connected now. Nobody on SQLite, which cannot tell. Locks no table.
    ///
    /// # Errors
    ///
    /// As [`Database::schema`].
    async fn census(&self) -> Result<Census, Error> {
        Ok(Census::default())
    }

    /// The statements in the server's statistics whose texts contain one of these words. None where it keeps no statistics.
    ///
    /// # Errors
    ///
    /// As [`Database::schema`].
    async fn statements(&self, _words: &[String]) -> Result<Vec<Statement>, Error> {
        Ok(Vec::new())
    }

    /// How the database does. An unreachable database is a reading, not an error.
    async fn health(&self) -> Health;

    /// Asks the server, on another connection, whether it is working for the agent: on the job of `version`, or on another long
    /// statement. This tells a slow call from one that waits on a dead connection. Always true on SQLite.
    ///
    /// # Errors
    ///
    /// As [`Database::schema`].
    async fn is_working(&self, version: Option<Version>) -> Result<bool, Error>;

    /// How often the connection for short reads has been replaced. A new one may lead to another server, which lacks commits.
    fn reconnections(&self) -> u64;

    /// How far the connected standbys have replayed this database's log. Only PostgreSQL tells.
    ///
    /// # Errors
    ///
    /// As [`Database::schema`].
    async fn replay_positions(&self) -> Result<Vec<ReplayPosition>, Error>;
}

/// How far a standby is. Positions are byte offsets in the primary's log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplayPosition {
    /// As [`crate::health::Standby::name`].
    pub standby: String,
    /// Up to where the standby has replayed the log.
    pub replayed: u64,
    /// Up to where the primary has written the log to disk.
    pub written: u64,
}

/// The adapter for an engine. Opens nothing yet: an unreachable database shows in the first call that needs it.
///
/// `dsn` is a file path (SQLite; `sqlite:` before it is allowed; the file must exist, so that a mistyped path makes no empty
/// database), a connection string or URL (PostgreSQL), or a URL `mysql://user:password@host:port/database` (MariaDB, MySQL).
///
/// # Errors
///
/// [`Error::InvalidDsn`] when the text is no data source name of the engine. The error does not repeat it.
pub fn connect(engine: Engine, dsn: &str) -> Result<Arc<dyn Database>, Error> {
    connect_with(engine, &DataSource::fixed(dsn), &Options::default())
}

/// As [`connect`], with a data source name that is read again for each connection to a server.
///
/// # Errors
///
/// As [`connect`].
pub fn connect_with(engine: Engine, source: &DataSource, options: &Options) -> Result<Arc<dyn Database>, Error> {
    match engine {
        Engine::Sqlite => Ok(Arc::new(sqlite::Sqlite::new(source.reveal())?)),
        Engine::Postgres => Ok(Arc::new(postgres::Postgres::new(source, options)?)),
        Engine::Mariadb | Engine::Mysql => Ok(Arc::new(mysql::Mysql::new(engine, source, options)?)),
    }
}
