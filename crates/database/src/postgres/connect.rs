//! Opening connections, and what the driver's errors mean.

use super::tls;
use crate::dsn::{take_from_pairs, take_from_url};
use crate::error::{Error, beginning};
use crate::row_values::{only_said, without_postgres_values};
use crate::spare::Spare;
use crate::tls::{Mode, Settings};
use lockstep_core::Engine;
use std::sync::Arc;
use std::time::Duration;
use tokio_postgres::config::{Host, SslMode};
use tokio_postgres::error::SqlState;
use tokio_postgres::{Client, Config};
use tokio_postgres_rustls::MakeRustlsConnect;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

const KEEPALIVE: Duration = Duration::from_secs(10);

/// A connection is given up when the server's machine has acknowledged nothing for this long.
const SILENCE_MAX: Duration = Duration::from_secs(60);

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

/// A schema that is called like the agent's role, as the ledger's may be, is not where statements without a schema mean to make their tables.
const SEARCH_PATH: &str = "SELECT pg_catalog.set_config('search_path',
    pg_catalog.regexp_replace(pg_catalog.current_setting('search_path'), '\"[$]user\" *, *', ''), false)";

/// Where a database is, and how to get in. Prints nothing secret.
pub(crate) struct Server {
    config: Config,
    tls: Settings,
    /// Left by the watchdog of the previous execution.
    pub(super) watcher: Spare<Arc<Client>>,
    /// Host, port and database name.
    pub(crate) place: String,
}

impl Server {
    /// Its connections have the name of this application, unless the data source name says otherwise.
    pub(crate) fn new(dsn: &str, application: &str) -> Result<Self, Error> {
        let unusable = |reason: &str| Error::InvalidDsn { engine: Engine::Postgres, reason: reason.to_owned() };
        let is_url = ["postgres://", "postgresql://"].iter().any(|scheme| dsn.starts_with(scheme));
        let take = if is_url { take_from_url } else { take_from_pairs };
        let (dsn, taken) = take(dsn, &tls::NAMES.all());
        // The parser's own error may repeat a part of the text.
        let mut config: Config = dsn.parse().map_err(|_| {
            unusable("it is neither a URL (postgres://user@host:port/database) nor a list of key=value pairs")
        })?;
        if config.get_hosts().is_empty() {
            return Err(unusable("it names no host"));
        }
        let mut tls = Settings::read(&taken, &tls::NAMES).map_err(|reason| unusable(&reason))?;
        if config.get_hosts().iter().all(|host| matches!(host, Host::Unix(_))) {
            tls.mode = Mode::Off;
        }
        tls::connector(&tls).map_err(|reason| unusable(&reason))?;
        config.ssl_mode(tls::driver_mode(tls.mode));
        if config.get_application_name().is_none() {
            config.application_name(application);
        }
        if config.get_connect_timeout().is_none() {
            config.connect_timeout(CONNECT_TIMEOUT);
        }
        if config.get_keepalives_interval().is_none() {
            // The driver would wait two hours before it asks whether a silent server is still there.
            config.keepalives_idle(config.get_keepalives_idle().min(KEEPALIVE)).keepalives_interval(KEEPALIVE);
        }
        if config.get_tcp_user_timeout().is_none() {
            config.tcp_user_timeout(SILENCE_MAX);
        }
        Ok(Self { place: place(&config), config, tls, watcher: Spare::default() })
    }

    /// The data source name, read.
    pub(super) fn config(&self) -> &Config {
        &self.config
    }

    /// What it says of TLS.
    pub(super) fn tls(&self) -> &Settings {
        &self.tls
    }

    /// The role that the agent is.
    pub(super) fn user(&self) -> &str {
        self.config.get_user().unwrap_or("the agent's user")
    }

    /// The database's name.
    pub(crate) fn database(&self) -> &str {
        self.config.get_dbname().unwrap_or_else(|| self.user())
    }

    /// A connection for Lockstep's own queries, which run all the time. Nothing that others made in the application's schemas can take the place
    /// of a function or an operator in them.
    pub(super) async fn connect_for_own(&self) -> Result<Client, Error> {
        let client = self.connect().await?;
        let sql = "SET search_path = pg_catalog, pg_temp";
        client.batch_execute(sql).await.map_err(|error| meaning(&self.place, sql, &error))?;
        Ok(client)
    }

    /// A connection for steps and what else people wrote, with an agent's settings.
    pub(super) async fn connect(&self) -> Result<Client, Error> {
        let client = self.connect_plain().await?;
        let settings = format!("{SETTINGS}; {SEARCH_PATH}");
        client.batch_execute(&settings).await.map_err(|error| meaning(&self.place, "SET", &error))?;
        Ok(client)
    }

    /// A connection that finds tables where an agent does, and else is as the server gives it.
    pub(crate) async fn connect_confined(&self) -> Result<Client, Error> {
        let client = self.connect_plain().await?;
        client.batch_execute(SEARCH_PATH).await.map_err(|error| meaning(&self.place, "SET", &error))?;
        Ok(client)
    }

    /// A connection as the server gives it.
    pub(crate) async fn connect_plain(&self) -> Result<Client, Error> {
        let tls = self.connector()?;
        let connected = match self.config.connect(tls.clone()).await {
            Err(error) if self.tls.mode == Mode::Preferred && may_do_without_tls(&error) => {
                self.config.clone().ssl_mode(SslMode::Disable).connect(tls).await
            }
            connected => connected,
        };
        let (client, connection) = connected.map_err(|error| self.refusal(&error))?;
        // It ends with the client; its errors reach whoever waits for an answer.
        tokio::spawn(async move {
            let _ = connection.await;
        });
        Ok(client)
    }

    /// What makes connections secure, those that cancel statements too.
    pub(super) fn connector(&self) -> Result<MakeRustlsConnect, Error> {
        let failed = |reason| Error::InvalidDsn { engine: Engine::Postgres, reason };
        tls::connector(&self.tls).map_err(failed)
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

/// The server has TLS, and it failed or is not wanted there (`hostnossl`).
fn may_do_without_tls(error: &tokio_postgres::Error) -> bool {
    is_of_tls(error) || error.code() == Some(&SqlState::INVALID_AUTHORIZATION_SPECIFICATION)
}

/// The driver tells the kind of an error in its text only.
fn is_of_tls(error: &tokio_postgres::Error) -> bool {
    error.to_string().starts_with("error performing TLS handshake")
}

fn place(config: &Config) -> String {
    let hosts: Vec<String> = config
        .get_hosts()
        .iter()
        .enumerate()
        .map(|(position, host)| {
            let ports = config.get_ports();
            let port = ports.get(position).or(ports.first()).copied().unwrap_or(5432);
            match host {
                Host::Tcp(name) => format!("{name}:{port}"),
                Host::Unix(path) => format!("{}:{port}", path.display()),
            }
        })
        .collect();
    format!("{}/{}", hosts.join(","), config.get_dbname().or(config.get_user()).unwrap_or_default())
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
    if let Some(raised) = error.as_db_error().filter(|raised| raised.code().code() == crate::guard::SQLSTATE) {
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
            remedy: "point the agent at the primary, or lift default_transaction_read_only".to_owned(),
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
