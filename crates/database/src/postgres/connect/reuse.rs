//! Passes a connection on from a preflight to its execution, and on to the next step. A new server process with its empty caches costs
//! more than most steps.

use super::{OWN_SCHEMAS, SETTINGS, Server, meaning};
use crate::error::Error;
use crate::postgres::pipeline;
use crate::postgres::prepared::PreparedQueries;
use crate::statement::literal;
use futures_util::TryFutureExt as _;
use lockstep_sql::postgres::{quote_if_needed, set_search_path};
use std::time::{Duration, Instant};
use tokio::time::timeout;
use tokio_postgres::{Client, SimpleQueryMessage};

/// Tenants pass a connection on hundreds of times a second. They check it again only after so long.
const CHECK_AGE_MAX: Duration = Duration::from_millis(500);

/// A connection that takes longer to answer is closed.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(1);

/// `DISCARD ALL`, except that the driver's own prepared statements stay, with their plans.
const RESET: &str = "CLOSE ALL; SET SESSION AUTHORIZATION DEFAULT; RESET ROLE; RESET ALL; UNLISTEN *;
    SELECT pg_catalog.pg_advisory_unlock_all(); DISCARD TEMP; DISCARD SEQUENCES";

/// The state that [`RESET`] does not refresh: settings of roles and databases, which only a login reads, and statements of `PREPARE`.
const LOGIN_STATE: &str = "
    SELECT pg_catalog.concat(s.setdatabase, ' ', s.setrole, s.setconfig) FROM pg_catalog.pg_db_role_setting s
    WHERE s.setdatabase OPERATOR(pg_catalog.=) 0 OR s.setdatabase OPERATOR(pg_catalog.=)
        (SELECT oid FROM pg_catalog.pg_database WHERE datname OPERATOR(pg_catalog.=) pg_catalog.current_database())
    UNION ALL SELECT name FROM pg_catalog.pg_prepared_statements WHERE from_sql ORDER BY 1";

/// A connection as [`Server::connect`] gives it. Dropping it closes it.
pub(in crate::postgres) struct Reusable {
    pub(in crate::postgres) client: Client,
    pub(in crate::postgres) session: SessionState,
}

/// What is known of a connection's session.
pub(in crate::postgres) struct SessionState {
    login: LoginState,
    checked_at: Instant,
    search_path: String,
    pub(in crate::postgres) queries: PreparedQueries,
}

/// See [`LOGIN_STATE`].
#[derive(PartialEq, Eq)]
struct LoginState {
    search_path: String,
    settings: Vec<String>,
}

/// For a spare connection: the work before may have ended because the server went silent.
pub(in crate::postgres) async fn still_answers(client: &Client) -> bool {
    matches!(timeout(ANSWER_TIMEOUT, client.check_connection()).await, Ok(Ok(())))
}

impl Server {
    /// The connection that was released last if it still equals a new one, or else a new one.
    pub(in crate::postgres) async fn acquire(&self) -> Result<Reusable, Error> {
        self.acquire_with(|session| self.path_of_steps(session)).await
    }

    /// As [`Server::acquire`], with the search path of [`Server::connect_for_own`] until it is acquired for a step again.
    pub(in crate::postgres) async fn acquire_for_own(&self) -> Result<Reusable, Error> {
        self.acquire_with(|_| OWN_SCHEMAS.to_owned()).await
    }

    /// As [`Server::acquire`], with a statement that sets the search path. The caller sends it with its own settings.
    pub(in crate::postgres) async fn acquire_for_job(&self) -> Result<(Reusable, String), Error> {
        let mut connection = self.acquire_with(|session| session.search_path.clone()).await?;
        connection.session.search_path = self.path_of_steps(&connection.session);
        let set_path = path_statement(&connection.session.search_path);
        Ok((connection, set_path))
    }

    async fn acquire_with(&self, path: impl Fn(&SessionState) -> String) -> Result<Reusable, Error> {
        if let Some(mut kept) = self.released.take().filter(|kept| !kept.client.is_closed()) {
            let reuse = async {
                let path = path(&kept.session);
                self.is_like_new(&mut kept).await && self.set_path(&mut kept, path).await.is_ok()
            };
            if timeout(ANSWER_TIMEOUT, reuse).await == Ok(true) {
                return Ok(kept);
            }
        }
        let client = self.connect_plain().await?;
        let settings = client.batch_execute(SETTINGS).map_err(|error| meaning(&self.place, "SET", &error));
        let ((), login) = pipeline::both(settings, self.read_login(&client)).await?;
        let search_path = login.search_path.clone();
        let session =
            SessionState { login, checked_at: Instant::now(), search_path, queries: PreparedQueries::default() };
        let (path, mut connection) = (path(&session), Reusable { client, session });
        self.set_path(&mut connection, path).await?;
        Ok(connection)
    }

    async fn is_like_new(&self, Reusable { client, session }: &mut Reusable) -> bool {
        if self.is_tenant() && session.checked_at.elapsed() < CHECK_AGE_MAX {
            return true;
        }
        (session.checked_at, session.search_path) = (Instant::now(), session.login.search_path.clone());
        self.read_login(client).await.is_ok_and(|login| login == session.login)
    }

    /// Gives a connection from [`Server::acquire_for_own`] the search path of [`Server::acquire`].
    pub(in crate::postgres) async fn set_path_of_steps(&self, connection: &mut Reusable) -> Result<(), Error> {
        self.set_path(connection, self.path_of_steps(&connection.session)).await
    }

    fn path_of_steps(&self, session: &SessionState) -> String {
        let first = self.first_schema.as_ref().map(|schema| format!("{}, ", quote_if_needed(schema)));
        first.unwrap_or_default() + &session.login.search_path
    }

    async fn set_path(&self, Reusable { client, session }: &mut Reusable, path: String) -> Result<(), Error> {
        if session.search_path != path {
            let sql = path_statement(&path);
            client.batch_execute(&sql).await.map_err(|error| meaning(&self.place, &sql, &error))?;
            session.search_path = path;
        }
        Ok(())
    }

    /// Only after work that has succeeded: no statement or transaction may be open.
    pub(in crate::postgres) async fn release(&self, mut connection: Reusable) {
        // The ledger is read next.
        let reset = format!("{RESET}; {SETTINGS}; SET search_path = {OWN_SCHEMAS}");
        OWN_SCHEMAS.clone_into(&mut connection.session.search_path);
        let Reusable { client, session } = &connection;
        // The next tenant may not check it, and the step may have changed what a login reads.
        let is_unchanged = async {
            if !self.is_tenant() {
                return Ok(true);
            } else if self.tenant.is_some() {
                session.queries.prepare(client, LOGIN_STATE, &[]).await?;
            }
            let rows = session.queries.query(client, LOGIN_STATE, &[]).await?;
            Ok(rows.iter().map(|row| row.get::<_, &str>(0)).eq(&session.login.settings))
        };
        if let Ok(Ok(((), true))) =
            timeout(ANSWER_TIMEOUT, pipeline::both(client.batch_execute(&reset), is_unchanged)).await
        {
            self.released.keep(connection);
        }
    }

    /// As [`Server::release`], after work that has set nothing in the session.
    pub(in crate::postgres) fn release_unchanged(&self, connection: Reusable) {
        self.released.keep(connection);
    }

    pub(in crate::postgres) fn close_spares(&self) {
        self.released.take();
        if self.host.is_none() {
            self.watcher.take();
        }
    }

    /// Also restores the search path of the login.
    async fn read_login(&self, client: &Client) -> Result<LoginState, Error> {
        let sql = format!("{}; {LOGIN_STATE}", set_search_path(None));
        let messages =
            client.simple_query(&sql).await.map_err(|error| meaning(&self.place, LOGIN_STATE, &error))?;
        let mut texts = first_column(&messages).into_iter();
        Ok(LoginState { search_path: texts.next().unwrap_or_default(), settings: texts.collect() })
    }
}

fn path_statement(path: &str) -> String {
    format!("SELECT pg_catalog.set_config('search_path', {}, false)", literal(path))
}

fn first_column(messages: &[SimpleQueryMessage]) -> Vec<String> {
    let text = |message: &SimpleQueryMessage| match message {
        SimpleQueryMessage::Row(row) => row.get(0).map(str::to_owned),
        _ => None,
    };
    messages.iter().filter_map(text).collect()
}
