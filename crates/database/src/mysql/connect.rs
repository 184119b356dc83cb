//! Opening connections, and what the driver's errors mean.

use super::clients::KnownUsers;
use super::tls;
use crate::dsn::{DataSource, Failure, Logins, Parsed, decoded, take_from_url};
use crate::error::{Error, beginning};
use crate::options::Options;
use crate::row_values::without_mysql_values;
use crate::tls::{Mode, Settings};
use lockstep_core::Engine;
use mysql_async::prelude::Queryable as _;
use mysql_async::{Conn, DriverError, Opts, OptsBuilder, UrlError};
use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// What the agent's connections are called in `performance_schema.session_connect_attrs`.
const PROGRAM_NAME: &str = "lockstep";

/// An agent has fewer connections at once.
const OWN_MAX: usize = 64;

/// Where a database is, and how to get in. Prints nothing secret.
#[derive(Clone)]
pub(crate) struct Server {
    pub(crate) engine: Engine,
    logins: Arc<Logins<Dsn>>,
    pub(super) options: Options,
    /// The server has no TLS, and need not have it.
    does_without_tls: Arc<AtomicBool>,
    /// Host, port and database name.
    pub(crate) place: String,
    database: String,
    user: String,
    /// The largest packet that the driver accepts. `None`: the data source name's or the server's `max_allowed_packet`.
    packet_bytes_max: Option<usize>,
    /// The last reading found the table of statement digests full.
    pub(super) lacks_digests: Arc<AtomicBool>,
    /// Left by the previous census.
    pub(super) known_users: Arc<Mutex<KnownUsers>>,
    /// The newest connections of the agent, by the server's ids.
    own: Arc<Mutex<VecDeque<u32>>>,
    /// When preflight last looked for the database's oldest transaction, and how old that was.
    pub(super) oldest_transaction: Arc<tokio::sync::Mutex<Option<(Instant, Duration)>>>,
}

impl std::fmt::Debug for Server {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Server").field("place", &self.place).finish_non_exhaustive()
    }
}

/// What a server says it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Release {
    pub(crate) engine: Engine,
    /// `major * 100 + minor`: 1011 is MariaDB 10.11, 804 is MySQL 8.4.
    pub(crate) version: u32,
}

impl Release {
    /// Reads what `VERSION()` gives: `10.11.6-MariaDB-log`, `8.0.36`.
    fn parse(text: &str) -> Option<Self> {
        let engine = if text.to_lowercase().contains("mariadb") { Engine::Mariadb } else { Engine::Mysql };
        let mut numbers = text.split(|character: char| !character.is_ascii_digit());
        let major: u32 = numbers.next()?.parse().ok()?;
        let minor: u32 = numbers.next()?.parse().ok()?;
        Some(Self { engine, version: major * 100 + minor })
    }
}

/// A data source name, as the driver needs it.
struct Dsn {
    driver: Opts,
    tls: Settings,
    database: String,
}

impl Parsed for Dsn {
    fn parse(text: &str) -> Result<Self, String> {
        let form = "it must be a URL: mysql://user:password@host:port/database";
        let rest = text.strip_prefix("mysql://").or_else(|| text.strip_prefix("mariadb://")).ok_or(form)?;
        // The driver would replace such bytes in the password.
        decoded(rest)?;
        let (url, taken) = take_from_url(&format!("mysql://{rest}"), &tls::NAMES.all())?;
        // The parser's own error may repeat a part of the text. With an `@` behind it, a key may be a part of the password.
        let has_safe_keys = url.split_once('?').is_some_and(|(_, query)| !query.contains('@'));
        let driver = Opts::from_url(&url).map_err(|error| match error {
            UrlError::UnknownParameter { param } if has_safe_keys => {
                format!("there is no connection key `{param}`")
            }
            UrlError::InvalidParamValue { param, .. } => format!("`{param}` has an invalid value"),
            _ => form.to_owned(),
        })?;
        if driver.ssl_opts().is_some() {
            return Err("require_ssl is the driver's own setting; use ssl-mode=REQUIRED".to_owned());
        }
        let tls = Settings::read(&taken, &tls::NAMES)?;
        let database = driver.db_name().filter(|name| !name.is_empty()).ok_or("it names no database")?.to_owned();
        // Without it, the agent would wait for ever for a server whose machine is gone.
        let keepalive = driver.tcp_keepalive().or(Some(Duration::from_secs(10)));
        // IAM, LDAP and PAM need the password itself. MySQL's default plugin sends it over TLS too.
        let may_send_password = driver.enable_cleartext_plugin() || tls.mode >= Mode::Required;
        let driver = OptsBuilder::from_opts(driver)
            .enable_cleartext_plugin(may_send_password)
            .tcp_keepalive(keepalive)
            .prefer_socket(false)
            // Rows that a statement finds, not those that it leaves otherwise than they were: as on other engines.
            .client_found_rows(true)
            .connect_attribute("program_name", PROGRAM_NAME);
        Ok(Self { driver: driver.into(), tls, database })
    }

    fn place(&self) -> String {
        format!("{}:{}/{}", self.driver.ip_or_hostname(), self.driver.tcp_port(), self.database)
    }

    fn user(&self) -> Option<&str> {
        self.driver.user()
    }
}

impl Server {
    /// With a data source name that never changes.
    pub(crate) fn new(engine: Engine, dsn: &str) -> Result<Self, Error> {
        Self::of(engine, &DataSource::fixed(dsn), &Options::default())
    }

    pub(super) fn of(engine: Engine, source: &DataSource, options: &Options) -> Result<Self, Error> {
        let logins = Logins::<Dsn>::new(source).map_err(|reason| Error::InvalidDsn { engine, reason })?;
        let dsn = logins.current();
        Ok(Self {
            engine,
            logins: Arc::new(logins),
            options: options.clone(),
            does_without_tls: Arc::default(),
            place: dsn.place(),
            database: dsn.database.clone(),
            user: dsn.user().unwrap_or("the agent's user").to_owned(),
            packet_bytes_max: None,
            lacks_digests: Arc::default(),
            known_users: Arc::default(),
            own: Arc::default(),
            oldest_transaction: Arc::default(),
        })
    }

    /// The same server, for connections that receive packets of this size.
    pub(super) fn with_packets_of(&self, bytes_max: usize) -> Self {
        Self { packet_bytes_max: Some(bytes_max), ..self.clone() }
    }

    /// The agent's own connections, as a list of SQL: some that are gone among them, and one that never is.
    pub(super) fn own_connections(&self) -> String {
        let own = self.own.lock().unwrap_or_else(PoisonError::into_inner);
        own.iter().fold("0".to_owned(), |list, id| format!("{list}, {id}"))
    }

    fn remember(&self, id: u32) {
        let mut own = self.own.lock().unwrap_or_else(PoisonError::into_inner);
        own.push_front(id);
        own.truncate(OWN_MAX);
    }

    /// True when the server is reached at this machine's own loopback.
    pub(super) fn is_local(&self) -> bool {
        let dsn = self.logins.current();
        let host = dsn.driver.ip_or_hostname();
        host == "localhost" || host.parse::<std::net::IpAddr>().is_ok_and(|address| address.is_loopback())
    }

    /// The user that the agent is.
    pub(super) fn user(&self) -> &str {
        &self.user
    }

    /// The database's name.
    pub(crate) fn database(&self) -> &str {
        &self.database
    }

    /// A connection with an agent's settings.
    pub(super) async fn connect(&self) -> Result<(Conn, Release), Error> {
        let mut connection = self.connect_plain().await?;
        self.remember(connection.id());
        let release = self.release(&mut connection).await?;
        let settings = settings(release.engine);
        connection.query_drop(&settings).await.map_err(|error| meaning(&self.place, "SET", &error))?;
        Ok((connection, release))
    }

    /// A connection as the server gives it.
    pub(crate) async fn connect_plain(&self) -> Result<Conn, Error> {
        let open_in_time = |dsn| async move {
            tokio::time::timeout(CONNECT_TIMEOUT, self.open(dsn)).await.unwrap_or_else(|_| {
                let reason = format!("no answer within {} s", CONNECT_TIMEOUT.as_secs());
                Err(Error::Unreachable { database: self.place.clone(), reason }.into())
            })
        };
        self.logins.log_in(open_in_time).await
    }

    /// Why new connections fail.
    pub(super) async fn login_problem(&self) -> Option<String> {
        let fresh_login = async {
            if let Ok(connection) = self.connect_plain().await {
                let _ = connection.disconnect().await;
            }
        };
        self.logins.problem(fresh_login).await
    }

    async fn open(&self, dsn: Arc<Dsn>) -> Result<Conn, Failure> {
        let packet_bytes_max = self.packet_bytes_max.or(dsn.driver.max_allowed_packet());
        let driver = || OptsBuilder::from_opts(dsn.driver.clone()).max_allowed_packet(packet_bytes_max);
        let without_tls = || async { Conn::new(driver()).await.map_err(|error| self.failure(&error)) };
        let prefers_tls = dsn.tls.mode == Mode::Preferred;
        if prefers_tls && self.does_without_tls.load(Ordering::Relaxed) {
            return without_tls().await;
        }
        let failed = |reason| Error::InvalidDsn { engine: self.engine, reason };
        let tls = tls::options(&dsn.tls).map_err(failed)?;
        match Conn::new(driver().ssl_opts(tls)).await {
            Err(error) if prefers_tls && is_of_tls(&error) => {
                self.does_without_tls.store(true, Ordering::Relaxed);
                without_tls().await
            }
            connected => connected.map_err(|error| self.failure(&error)),
        }
    }

    /// Refuses a server of the other kind: they differ in what DDL does.
    pub(crate) async fn release(&self, connection: &mut Conn) -> Result<Release, Error> {
        let sql = "SELECT VERSION()";
        let text: Option<String> =
            connection.query_first(sql).await.map_err(|error| meaning(&self.place, sql, &error))?;
        let text = text.unwrap_or_default();
        let release = Release::parse(&text).ok_or_else(|| Error::Engine {
            database: self.place.clone(),
            reason: format!("the server's version `{text}` is not readable"),
        })?;
        if release.engine != self.engine {
            return Err(Error::InvalidDsn {
                engine: self.engine,
                reason: format!(
                    "the server at {} is {} ({text}); set the engine to `{}`, or point the agent at another server",
                    self.place, release.engine, release.engine
                ),
            });
        }
        Ok(release)
    }

    fn failure(&self, error: &mysql_async::Error) -> Failure {
        // Too many connections: of the server, of each user, of this user.
        Failure { error: self.refusal(error), is_server_full: matches!(code(error), Some(1040 | 1203 | 1226)) }
    }

    fn refusal(&self, error: &mysql_async::Error) -> Error {
        let (database, reason) = (self.place.clone(), describe(error));
        if is_of_tls(error) {
            let remedy = "check the host's name, ssl-mode and ssl-ca in the agent's data source name";
            return Error::Insecure { database, reason, remedy };
        }
        match error {
            mysql_async::Error::Driver(DriverError::CleartextPluginDisabled) => {
                let reason = "the server asks for the password in clear text, as for an IAM token".to_owned();
                let remedy = "set ssl-mode=VERIFY_IDENTITY and ssl-ca in the agent's data source name";
                return Error::Insecure { database, reason, remedy };
            }
            mysql_async::Error::Driver(DriverError::UnknownAuthPlugin { .. }) => {
                return Error::Refused { database, reason };
            }
            _ => {}
        }
        match code(error) {
            // Access denied, host not allowed, unknown authentication plugin, unknown database.
            Some(1044 | 1045 | 1130 | 1251 | 1524 | 1698) => Error::Refused { database, reason },
            _ => Error::Unreachable { database, reason },
        }
    }
}

/// The server has no TLS, or what it shows is not trusted.
fn is_of_tls(error: &mysql_async::Error) -> bool {
    match error {
        mysql_async::Error::Io(mysql_async::IoError::Tls(_))
        | mysql_async::Error::Driver(DriverError::NoClientSslFlagFromServer) => true,
        mysql_async::Error::Io(mysql_async::IoError::Io(error)) => {
            error.get_ref().is_some_and(|cause| cause.is::<rustls::Error>())
        }
        _ => false,
    }
}

/// What makes DDL predictable, whatever the server's or the role's defaults are. `sql_mode` is the engine's own default, so
/// that routines and triggers that a step makes mean the same as those that an operator makes by hand. The time zone stays the server's own: what a
/// person wrote of times means what it would mean without an agent.
fn settings(engine: Engine) -> String {
    let own = match engine {
        Engine::Mariadb => "max_statement_time = 0, innodb_strict_mode = 1",
        // There the strict mode is a right of administrators, and on unless one of them has turned it off.
        // A generated primary key that the catalogue hides would get other values in a copy.
        _ => "max_execution_time = 0 /*!80030 , show_gipk_in_create_table_and_information_schema = ON */",
    };
    format!(
        "SET NAMES utf8mb4;
         SET SESSION sql_mode = '{}', autocommit = 1, foreign_key_checks = 1, unique_checks = 1,
             sql_safe_updates = 0, group_concat_max_len = 1048576, wait_timeout = 31536000, {own}",
        default_sql_mode(engine)
    )
}

/// The mode that the engine has when nobody configured another.
pub(super) fn default_sql_mode(engine: Engine) -> &'static str {
    match engine {
        Engine::Mariadb => {
            "STRICT_TRANS_TABLES,ERROR_FOR_DIVISION_BY_ZERO,NO_AUTO_CREATE_USER,NO_ENGINE_SUBSTITUTION"
        }
        _ => {
            "ONLY_FULL_GROUP_BY,STRICT_TRANS_TABLES,NO_ZERO_IN_DATE,NO_ZERO_DATE,ERROR_FOR_DIVISION_BY_ZERO,NO_ENGINE_SUBSTITUTION"
        }
    }
}

/// What an error of COMMIT means: when the server did not answer, or was interrupted, nobody but the ledger knows.
pub(super) fn commit_meaning(place: &str, what: &str, error: &mysql_async::Error) -> Error {
    match meaning(place, what, error) {
        Error::ConnectionLost { database, what, reason } => Error::Unknown { database, what, reason },
        Error::Cancelled { database, what } => Error::Unknown { database, what, reason: describe(error) },
        other => other,
    }
}

/// The server's error number.
pub(crate) fn code(error: &mysql_async::Error) -> Option<u16> {
    match error {
        mysql_async::Error::Server(error) => Some(error.code),
        _ => None,
    }
}

/// The message of an error, without the driver's decoration and without values of rows.
pub(super) fn describe(error: &mysql_async::Error) -> String {
    match error {
        mysql_async::Error::Server(error) => {
            format!("{} (error {})", without_mysql_values(error.code, &error.message), error.code)
        }
        mysql_async::Error::Io(mysql_async::IoError::Io(error)) => error.to_string(),
        other => other.to_string(),
    }
}

/// MySQL 9 fails every read of `PROCESSLIST` and `INNODB_TRX` with this error while some session's statement contains an emoji.
pub(super) const CANNOT_CONVERT: u16 = 3854;

/// True when the connection is gone.
pub(crate) fn is_lost(error: &mysql_async::Error) -> bool {
    use mysql_async::DriverError::{ConnectionClosed, PacketOutOfOrder, UnexpectedPacket};
    match error {
        // MySQL has closed an idle connection. MariaDB uses the same number for a missing trigger.
        mysql_async::Error::Server(error) if error.code == 4031 => error.message.contains("wait_timeout"),
        // Server shutdown in progress, connection killed, net read and write errors.
        mysql_async::Error::Server(error) => matches!(error.code, 1053 | 1077 | 1158..=1161 | 1184 | 1927 | 3169),
        mysql_async::Error::Driver(ConnectionClosed | PacketOutOfOrder | UnexpectedPacket { .. })
        | mysql_async::Error::Io(_) => true,
        _ => false,
    }
}

/// What a driver's error means for the caller.
pub(crate) fn meaning(place: &str, statement: &str, error: &mysql_async::Error) -> Error {
    let (database, reason, what) = (place.to_owned(), describe(error), beginning(statement));
    if is_lost(error) {
        return Error::ConnectionLost { database, what, reason };
    }
    match code(error) {
        // Lock wait timeout, deadlock, NOWAIT, record changed since it was read.
        Some(1205 | 1213 | 3572 | 1020) => Error::Busy { database, what, attempts: 1, waited_ms: 0 },
        Some(CANNOT_CONVERT) if statement.contains("information_schema.PROCESSLIST") => {
            Error::Busy { database, what, attempts: 1, waited_ms: 0 }
        }
        // Query interrupted.
        Some(1317) => Error::Cancelled { database, what },
        Some(code @ (1044 | 1045 | 1142 | 1143 | 1227 | 1370 | 1419)) => Error::NoPermission {
            database,
            reason: format!("{reason}; statement: {what}"),
            remedy: format!(
                "grant the agent's user the right {} (docs/operate/grants.md)",
                if code == 1227 { "ON *.*" } else { "on the whole database" }
            ),
        },
        // No space left on the device, table full.
        Some(1021 | 1114) => Error::DiskFull { database, statement: what, reason },
        // --read-only, --super-read-only, read-only transactions.
        Some(1290 | 1792 | 1836) => Error::ReadOnly {
            database,
            reason,
            remedy: "point the agent at the primary, or turn read_only off".to_owned(),
        },
        Some(1451 | 1452) => Error::ForeignKey { database, statement: what, message: reason },
        _ => Error::Statement { database, statement: what, message: reason },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn error_4031_is_a_lost_connection_only_on_mysql() {
        let error = |message: &str| {
            let (message, state) = (message.to_owned(), "HY000".to_owned());
            mysql_async::Error::Server(mysql_async::ServerError { code: 4031, message, state })
        };
        assert!(is_lost(&error("The client was disconnected because of inactivity. See wait_timeout")));
        assert!(!is_lost(&error("Referenced trigger 'audit' does not exist")));
    }

    #[test]
    fn releases_are_read() {
        let release = |engine, version| Some(Release { engine, version });
        for (text, wanted) in [
            ("10.11.19-MariaDB-0+deb12u1", release(Engine::Mariadb, 1011)),
            ("11.4.2-MariaDB-log", release(Engine::Mariadb, 1104)),
            ("8.0.36", release(Engine::Mysql, 800)),
            ("8.4.0-commercial", release(Engine::Mysql, 804)),
            ("unknown", None),
        ] {
            assert_eq!(Release::parse(text), wanted, "{text}");
        }
    }

    #[test]
    fn unusable_names_are_refused_without_repeating_them() {
        for (dsn, reason) in [
            ("secret", "must be a URL"),
            ("postgres://u:secret@h/d", "must be a URL"),
            ("mysql://u:secret@h:3306", "names no database"),
            ("mysql://u:secret@h:port/d", "must be a URL"),
            ("mysql://u:secret@h/d?charset=utf8", "no connection key `charset`"),
            ("mysql://u:1?secret=word@h/d", "must be a URL"),
            ("mysql://u:secret@h/d?require_ssl=true", "ssl-mode=REQUIRED"),
            ("mysql://u:secret@h/d?ssl-mode=secret", "must be one of DISABLED"),
        ] {
            let error = Server::new(Engine::Mariadb, dsn).expect_err(dsn).to_string();
            assert!(error.contains(reason) && !error.contains("secret"), "{dsn}: {error}");
        }
        let server = Server::new(Engine::Mysql, "mariadb://u:secret@h:3307/shop").expect("usable");
        assert_eq!((server.place.as_str(), server.database(), server.user()), ("h:3307/shop", "shop", "u"));
    }
}
