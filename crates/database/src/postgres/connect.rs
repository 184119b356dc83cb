//! Opening connections, and what the driver's errors mean.

mod dsn;
mod keys;
mod libpq;
mod reuse;

pub use self::dsn::ignored_libpq_variables;
use self::dsn::{Dsn, Wanted};
pub(super) use self::reuse::{Reusable, SessionState, still_answers};
use super::clients::KnownEntries;
use super::logical::subscriber::Restarts;
use super::lookout::FreeTables;
use super::tls;
use super::watchdog::Waiters;
use crate::dsn::{DataSource, Failure, Logins, Parsed as _};
use crate::error::{Error, beginning};
use crate::options::Options;
use crate::row_values::{only_said, without_postgres_values};
use crate::spare::Spare;
use crate::tls::{Mode, Settings};
use lockstep_core::Engine;
use rand::seq::SliceRandom as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use tokio_postgres::config::{LoadBalanceHosts, SslMode};
use tokio_postgres::error::SqlState;
use tokio_postgres::{Client, Config, SimpleQueryMessage};

/// What the agent's connections are called in `pg_stat_activity`.
pub(super) const APPLICATION_NAME: &str = "lockstep";

/// Settings of every connection of an agent. A role's defaults may cut long work short, and may make commits that a crash undoes. Where row
/// policies would hide rows from the agent, statements fail. The locks of an agent that hangs, or is cut off, end with its transaction.
///
/// Every name has its schema: the owner of a database chooses the search path, and could have the agent call a function of its own.
const SETTINGS: &str = "
    SET client_min_messages = warning;
    SET statement_timeout = 0;
    SET row_security = off;
    SET standard_conforming_strings = on;
    SET idle_in_transaction_session_timeout = '3s';
    SELECT pg_catalog.set_config('idle_session_timeout', '0', false) WHERE pg_catalog.current_setting('idle_session_timeout', true) IS NOT NULL;
    SELECT pg_catalog.set_config('transaction_timeout', '0', false) WHERE pg_catalog.current_setting('transaction_timeout', true) IS NOT NULL;
    SELECT pg_catalog.set_config('synchronous_commit', 'on', false)
        WHERE pg_catalog.current_setting('synchronous_commit') OPERATOR(pg_catalog.=) 'off'";

const OWN_SCHEMAS: &str = "pg_catalog, pg_temp";

/// Where a database is, and how to get in. Prints nothing secret. Clones share their connections.
#[derive(Clone)]
pub(crate) struct Server {
    logins: Arc<Logins<Dsn>>,
    /// Which of the hosts took the last login.
    last_host: Arc<AtomicUsize>,
    application: String,
    user: String,
    database: String,
    pub(super) options: Options,
    /// Left by the watchdog of the previous execution.
    pub(super) watcher: Spare<Arc<Client>>,
    /// Shared by the watchdogs of a host and its tenants.
    pub(super) waiters: Arc<Waiters>,
    /// Left by the previous survey.
    pub(super) free_tables: Arc<FreeTables>,
    /// Left by the previous preflight or execution.
    released: Spare<Reusable>,
    /// Left by the previous census.
    pub(super) known_entries: Arc<tokio::sync::Mutex<KnownEntries>>,
    /// Of a logical subscriber's worker.
    pub(super) restarts: Arc<Restarts>,
    /// The schema that is the node, if it is a tenant's.
    pub(super) tenant: Option<String>,
    /// Set for a tenant's database. Its watchdogs connect there, where all tenants share them.
    pub(super) host: Option<Arc<Self>>,
    /// The schema that its connections have first in their search path.
    pub(super) first_schema: Option<String>,
    /// Host, port and database name.
    pub(crate) place: String,
}

impl Server {
    /// With a data source name that never changes.
    pub(crate) fn new(dsn: &str, application: &str) -> Result<Self, Error> {
        Self::of(&DataSource::fixed(dsn), application, &Options::default())
    }

    /// Its connections have the name of this application, unless the data source name says otherwise.
    pub(super) fn of(source: &DataSource, application: &str, options: &Options) -> Result<Self, Error> {
        let logins = Logins::<Dsn>::new(source).map_err(unusable)?;
        let dsn = logins.current();
        tls::connector(&dsn.tls).map_err(unusable)?;
        let user = dsn.user().unwrap_or("the agent's user");
        Ok(Self {
            logins: logins.into(),
            last_host: Arc::default(),
            application: application.to_owned(),
            user: user.to_owned(),
            database: dsn.hosts[0].get_dbname().unwrap_or(user).to_owned(),
            options: options.clone(),
            watcher: Spare::default(),
            waiters: Arc::default(),
            free_tables: Arc::default(),
            released: Spare::default(),
            known_entries: Arc::default(),
            restarts: Arc::default(),
            tenant: None,
            host: None,
            first_schema: None,
            place: dsn.place(),
        })
    }

    /// For a tenant's schema. All tenants share their connections.
    pub(super) fn for_tenant(&self, schema: &str) -> Self {
        Self {
            tenant: Some(schema.to_owned()),
            place: format!("{}/{schema}", self.place),
            watcher: self.watcher.pool(),
            free_tables: Arc::default(),
            released: self.released.pool(),
            ..self.searching(schema)
        }
    }

    /// For a tenant's database. A watchdog can cancel only the statements of its own role.
    pub(super) fn hosted_by(self, host: &Self) -> Self {
        if self.user != host.user {
            return self;
        }
        Self {
            watcher: host.watcher.pool(),
            waiters: Arc::clone(&host.waiters),
            host: Some(Arc::new(host.clone())),
            ..self
        }
    }

    /// With a connection of its own instead of the pool's.
    pub(super) fn with_spare(&self, spare: &Spare<Reusable>) -> Self {
        Self { released: spare.clone(), ..self.clone() }
    }

    /// True for one of many schemas or databases that share connections.
    pub(super) fn is_tenant(&self) -> bool {
        self.tenant.is_some() || self.host.is_some()
    }

    /// With this schema first in the search path.
    pub(super) fn searching(&self, schema: &str) -> Self {
        Self { first_schema: Some(schema.to_owned()), ..self.clone() }
    }

    fn set_search_path(&self) -> String {
        lockstep_sql::postgres::set_search_path(self.first_schema.as_deref())
    }

    /// The host and the password of the last login.
    pub(super) fn config(&self) -> Config {
        self.logins.current().hosts[self.last_host.load(Ordering::Relaxed)].clone()
    }

    /// The TLS settings of the last login.
    pub(super) fn tls(&self) -> Settings {
        self.logins.current().tls.clone()
    }

    /// The role that the agent is.
    pub(super) fn user(&self) -> &str {
        &self.user
    }

    /// The database's name.
    pub(crate) fn database(&self) -> &str {
        &self.database
    }

    /// A connection for Lockstep's own queries, which run all the time. Nothing that others made in the application's schemas can take the place
    /// of a function or an operator in them.
    pub(super) async fn connect_for_own(&self) -> Result<Client, Error> {
        self.connect_with(&format!("{SETTINGS}; SET search_path = {OWN_SCHEMAS}; SET jit = off")).await
    }

    /// A connection for steps and what else people wrote, with an agent's settings.
    pub(super) async fn connect(&self) -> Result<Client, Error> {
        self.connect_with(&format!("{SETTINGS}; {}", self.set_search_path())).await
    }

    /// A connection that finds tables where an agent does, and else is as the server gives it.
    pub(crate) async fn connect_confined(&self) -> Result<Client, Error> {
        self.connect_with(&self.set_search_path()).await
    }

    async fn connect_with(&self, settings: &str) -> Result<Client, Error> {
        let client = self.connect_plain().await?;
        client.batch_execute(settings).await.map_err(|error| meaning(&self.place, "SET", &error))?;
        Ok(client)
    }

    /// A connection as the server gives it.
    pub(crate) async fn connect_plain(&self) -> Result<Client, Error> {
        // Boxed: its state is several times larger than that of the calls which seldom need it.
        Box::pin(self.logins.log_in(|dsn| self.open(dsn))).await
    }

    /// Why new connections fail.
    pub(super) async fn login_problem(&self) -> Option<String> {
        self.logins.problem(async { drop(self.connect_plain().await) }).await
    }

    /// A connection to the first host that is of the wanted kind.
    async fn open(&self, dsn: Arc<Dsn>) -> Result<Client, Failure> {
        let mut order: Vec<usize> = (0..dsn.hosts.len()).collect();
        if dsn.hosts[0].get_load_balance_hosts() == LoadBalanceHosts::Random {
            order.shuffle(&mut rand::rng());
        } else {
            // After a fail-over, the hosts before it may cost a timeout each.
            order.rotate_left(self.last_host.load(Ordering::Relaxed) % dsn.hosts.len());
        }
        let (mut found, mut failures) = (None, Vec::new());
        for index in order {
            match self.open_host(&dsn, index).await {
                Ok((client, true)) => {
                    found = Some((index, client));
                    break;
                }
                Ok((client, false)) if dsn.wanted == Wanted::PreferablyStandby => {
                    found.get_or_insert((index, client));
                }
                Ok((_, false)) => {}
                Err(failure) => failures.push(failure),
            }
        }
        if let Some((index, client)) = found {
            self.last_host.store(index, Ordering::Relaxed);
            return Ok(client);
        }
        // A refusal says more than a host that is down.
        let failure = failures.into_iter().max_by_key(|failure| matches!(failure.error, Error::Refused { .. }));
        Err(failure.unwrap_or_else(|| {
            let reason = "no server is of the kind that `target_session_attrs` asks for".to_owned();
            Error::Unreachable { database: self.place.clone(), reason }.into()
        }))
    }

    /// A connection, and whether its server is of the wanted kind.
    async fn open_host(&self, dsn: &Dsn, index: usize) -> Result<(Client, bool), Failure> {
        let (mut config, tls) = (dsn.hosts[index].clone(), tls::connector(&dsn.tls).map_err(unusable)?);
        if config.get_application_name().is_none() {
            config.application_name(&self.application);
        }
        let connected = match config.connect(tls.clone()).await {
            Err(error) if dsn.tls.mode == Mode::Preferred && may_do_without_tls(&error) => {
                config.ssl_mode(SslMode::Disable).connect(tls).await
            }
            connected => connected,
        };
        let (client, connection) = connected.map_err(|error| self.failure(&error))?;
        // It ends with the client; its errors reach whoever waits for an answer.
        tokio::spawn(async move {
            let _ = connection.await;
        });
        if dsn.wanted == Wanted::Any {
            return Ok((client, true));
        }
        let answer = client.simple_query("SELECT pg_catalog.pg_is_in_recovery()").await;
        let is_true = |message: &_| matches!(message, SimpleQueryMessage::Row(row) if row.get(0) == Some("t"));
        let is_standby = answer.map_err(|error| self.failure(&error))?.iter().any(is_true);
        Ok((client, is_standby != (dsn.wanted == Wanted::Primary)))
    }

    fn failure(&self, error: &tokio_postgres::Error) -> Failure {
        let is_server_full = error.code() == Some(&SqlState::TOO_MANY_CONNECTIONS);
        Failure { error: self.refusal(error), is_server_full }
    }

    fn refusal(&self, error: &tokio_postgres::Error) -> Error {
        let (database, reason) = (self.place.clone(), describe(error));
        if is_of_tls(error) {
            let remedy = "check the host's name, sslmode and sslrootcert in the agent's data source name";
            return Error::Insecure { database, reason, remedy };
        }
        match error.code() {
            Some(code) if code.code().starts_with("28") => Error::Refused { database, reason },
            _ => Error::Unreachable { database, reason },
        }
    }
}

fn unusable(reason: String) -> Error {
    Error::InvalidDsn { engine: Engine::Postgres, reason }
}

/// The server has TLS, and it failed or is not wanted there (`hostnossl`).
fn may_do_without_tls(error: &tokio_postgres::Error) -> bool {
    is_of_tls(error) || error.code() == Some(&SqlState::INVALID_AUTHORIZATION_SPECIFICATION)
}

/// The driver tells the kind of an error in its text only.
fn is_of_tls(error: &tokio_postgres::Error) -> bool {
    error.to_string().starts_with("error performing TLS handshake")
}

/// The message of an error with its causes, without values of rows.
pub(super) fn describe(error: &tokio_postgres::Error) -> String {
    if let Some(database_error) = error.as_db_error() {
        let (code, message) = (database_error.code().code(), database_error.message());
        let (message, detail) = without_postgres_values(code, message, database_error.detail());
        let detail = detail.map(|detail| format!(" ({detail})")).unwrap_or_default();
        let hint = database_error.hint().map(|hint| format!("; {hint}")).unwrap_or_default();
        return format!("{message}{detail}{hint}");
    }
    let mut text = error.to_string();
    let mut cause = std::error::Error::source(error);
    while let Some(inner) = cause {
        // The driver's own texts often end with their cause already.
        let inner_text = inner.to_string();
        if !text.contains(&inner_text) {
            text = format!("{text}: {inner_text}");
        }
        cause = inner.source();
    }
    text
}

/// True when the connection is gone.
pub(super) fn is_lost(error: &tokio_postgres::Error) -> bool {
    match error.code() {
        None => {
            error.is_closed() || std::error::Error::source(error).is_some_and(|cause| cause.is::<std::io::Error>())
        }
        Some(code) => {
            code.code().starts_with("08")
                || [SqlState::ADMIN_SHUTDOWN, SqlState::CRASH_SHUTDOWN, SqlState::CANNOT_CONNECT_NOW]
                    .contains(code)
                // Timeouts that end a session: idle in a transaction, of a whole transaction, idle.
                || ["25P03", "25P04", "57P05"].contains(&code.code())
        }
    }
}

/// What a driver's error means for the caller.
pub(crate) fn meaning(place: &str, statement: &str, error: &tokio_postgres::Error) -> Error {
    let (database, mut reason, what) = (place.to_owned(), describe(error), beginning(statement));
    // A name that is missing has a place in the statement, unless it came from a row.
    let is_of_names = |error: &tokio_postgres::error::DbError| {
        error.position().is_none() && ["42", "3F"].contains(&error.code().code().get(..2).unwrap_or_default())
    };
    if error.as_db_error().is_some_and(is_of_names) {
        reason = only_said(&reason, statement);
    }
    if is_lost(error) {
        return Error::ConnectionLost { database, what, reason };
    }
    if let Some(raised) =
        error.as_db_error().filter(|raised| raised.code().code() == lockstep_sql::guard::SQLSTATE)
    {
        let (problem, remedy) = (raised.message().to_owned(), raised.hint().unwrap_or_default().to_owned());
        return Error::Blocked { database, problem, remedy };
    }
    match error.code() {
        Some(&(SqlState::LOCK_NOT_AVAILABLE | SqlState::T_R_DEADLOCK_DETECTED | SqlState::T_R_SERIALIZATION_FAILURE)) => {
            Error::Busy { database, what, attempts: 1, waited_ms: 0 }
        }
        Some(&SqlState::QUERY_CANCELED) => Error::Cancelled { database, what },
        Some(&SqlState::INSUFFICIENT_PRIVILEGE) => Error::NoPermission {
            database,
            reason: format!("{reason}; statement: {what}"),
            remedy: "make the agent's role the owner of the object (ALTER ... OWNER TO, or GRANT the owner's role to it); \
                     if a row policy is in the way: ALTER ROLE ... BYPASSRLS"
                .to_owned(),
        },
        Some(&SqlState::DISK_FULL) => Error::DiskFull { database, statement: what, reason },
        Some(&SqlState::READ_ONLY_SQL_TRANSACTION) => Error::ReadOnly {
            database,
            reason,
            remedy: "point the agent at the primary, or turn default_transaction_read_only off".to_owned(),
        },
        Some(&SqlState::INVALID_TRANSACTION_TERMINATION) => {
            let message = format!("{reason}: {}", super::commits::REMEDY);
            Error::Statement { database, statement: what, message }
        }
        Some(&SqlState::FOREIGN_KEY_VIOLATION) => Error::ForeignKey { database, statement: what, message: reason },
        Some(&SqlState::SYNTAX_ERROR) => Error::Syntax { database, statement: what, message: reason },
        _ => Error::Statement { database, statement: what, message: reason },
    }
}

/// What an error of COMMIT means: when the server did not answer, nobody but the ledger knows.
pub(super) fn commit_meaning(place: &str, what: &str, error: &tokio_postgres::Error) -> Error {
    unanswered(meaning(place, what, error))
}

/// The error of work that was sent together with its COMMIT.
pub(super) fn unanswered(error: Error) -> Error {
    match error {
        Error::ConnectionLost { database, what, reason } => Error::Unknown { database, what, reason },
        other => other,
    }
}
