//! Throwaway databases with the base schema, on a server that ends with the capture.
//!
//! Their owner is no superuser, since the schema may come from another machine. The administrator only creates extensions and roles.

mod fence;
mod mysql;
mod postgres;
mod row_counts;
mod sqlite;

use crate::address::Address;
use crate::draft::terminated;
use crate::effect::Names;
use crate::syntax::Tokens;
use crate::{Base, Error};
use fence::Fence;
use lockstep_core::schema::Table;
use lockstep_core::{Engine, Schema};
use lockstep_database::plain::{self, Connection, Value};
use lockstep_planner::bookkeeping::tables_named;
use lockstep_planner::script;
use lockstep_rehearsal::local_postgres::{LocalPostgres, find_programs_of};
use lockstep_rehearsal::local_server::{LocalServer, Settings};
use lockstep_sql::is_mysql;
use row_counts::Relay;
use std::collections::BTreeSet;
use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;
use std::path::PathBuf;
use tempfile::TempDir;

/// The owner of the databases.
const USER: &str = "lockstep_capture";

/// Characters of a statement that an error quotes.
const QUOTED_CHARS_MAX: usize = 80;

/// One entry of a server's log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Entry {
    pub(crate) session: String,
    pub(crate) event: Event,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Event {
    /// One or more statements, with their parameters filled in. Only PostgreSQL leaves failed ones out.
    Executed(String),
    Failed,
}

/// Which ids a sandbox generates.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Ids {
    Usual,
    /// Other ones, except on SQLite.
    Shifted,
}

pub(crate) struct Server {
    engine: Engine,
    statements: Vec<String>,
    may_be_incomplete: bool,
    template_schema: Option<String>,
    /// `None` for SQLite. It stops before its folder is removed.
    local: Option<LocalServer>,
    folder: TempDir,
    password: String,
    sandboxes: u32,
}

pub(crate) struct Sandbox {
    pub(crate) address: Address,
    /// The statements of the base schema that the server has refused, each with its reason.
    pub(crate) refused: Vec<String>,
    owner: Connection,
    /// On SQLite, a second connection of the owner.
    administrator: Connection,
    /// Unused on MariaDB and MySQL, which log to a table.
    log: PathBuf,
    fence: Fence,
    relay: Option<Relay>,
}

impl Base {
    /// The statements that a throwaway database gets.
    fn statements(&self) -> Result<Vec<script::Text>, Error> {
        let mut statements = Vec::new();
        for text in &self.scripts {
            statements.extend(script::split(self.engine, text).map_err(|error| Error::Schema(error.to_string()))?);
        }
        statements.retain(|text| !is_left_out(&Tokens::of(self.engine, &text.sql)));
        Ok(statements)
    }

    /// Its statements as one file, without owners and rights.
    ///
    /// # Errors
    ///
    /// [`Error::Schema`].
    pub fn script(&self) -> Result<String, Error> {
        Ok(self.statements()?.iter().map(|text| terminated(self.engine, text) + "\n").collect())
    }
}

impl Server {
    pub(crate) async fn start(base: &Base) -> Result<Self, Error> {
        let statements = Vec::from_iter(base.statements()?.into_iter().map(|text| text.sql));
        let folder = tempfile::Builder::new().prefix("lockstep-capture-").tempdir()?;
        // The server may run as a user of its own.
        std::fs::set_permissions(folder.path(), Permissions::from_mode(0o711))?;
        let (engine, version, directory) = (base.engine, base.version, folder.path().join("server"));
        let more = match engine {
            Engine::Postgres => postgres::SETTINGS.as_slice(),
            Engine::Mariadb | Engine::Mysql => &mysql::SETTINGS,
            Engine::Sqlite => &[],
        };
        let more = more.iter().map(ToString::to_string).collect();
        let settings =
            Settings { fsync: false, temporary: true, password: Some(random()), more, ..Settings::default() };
        let start = move || match version.and_then(find_programs_of).filter(|_| engine == Engine::Postgres) {
            Some(programs) => LocalPostgres::start_with(&programs, &directory, &settings)
                .map(|server| Some(LocalServer::Postgres(server))),
            None => LocalServer::start(engine, &directory, &settings),
        };
        let local = tokio::task::spawn_blocking(start).await.map_err(std::io::Error::other)??;

        let may_be_incomplete = base.may_be_incomplete;
        Ok(Self {
            engine,
            statements,
            may_be_incomplete,
            template_schema: base.template_schema.clone(),
            local,
            folder,
            password: random(),
            sandboxes: 0,
        })
    }

    /// A new database with the base schema. Each has another name, so a statement that holds the name differs between runs.
    pub(crate) async fn sandbox(&mut self, ids: Ids) -> Result<Sandbox, Error> {
        self.sandboxes += 1;
        let (name, folder) = (format!("{USER}_{}", self.sandboxes), self.folder.path());
        let mut address = Address {
            host: "127.0.0.1".to_owned(),
            user: USER.to_owned(),
            password: self.password.clone(),
            variables: vec![("PGSSLMODE", "disable".into())],
            ..Address::of(self.engine, &name)
        };
        let own_folder = folder.join(&name);
        match &self.local {
            Some(LocalServer::Postgres(server)) => {
                address.port = server.port();
                postgres::create(server, &address, self.template_schema.as_deref()).await?;
            }
            Some(LocalServer::Mysql(server)) => {
                address.port = server.port();
                mysql::create(server, &address, ids).await?;
            }
            None => address.database = own_folder.join("copy.sqlite").display().to_string(),
        }
        let fence = Fence::create(&own_folder, &mut address)?;
        let log = if self.local.is_some() { folder.join("server/log") } else { sqlite::create_log(&own_folder)? };

        let administrator = self.local.as_ref().map_or_else(|| address.dsn(), |server| server.dsn(&name));
        let mut sandbox = Sandbox {
            owner: connect(&address).await?,
            administrator: plain::connect(self.engine, &administrator).await?,
            refused: Vec::new(),
            address,
            log,
            fence,
            relay: None,
        };
        sandbox.refused = sandbox.load(&self.statements).await?;
        if let Some(refused) = sandbox.refused.first().filter(|_| !self.may_be_incomplete) {
            return Err(Error::Schema(refused.clone()));
        }
        if self.engine == Engine::Postgres {
            postgres::move_sequences(&sandbox, ids).await?;
        }
        Ok(sandbox)
    }
}

async fn connect(address: &Address) -> Result<Connection, Error> {
    let connection = plain::connect_confined(address.engine, &address.dsn()).await?;
    if address.engine == Engine::Sqlite {
        // As in the steps of an agent that rebuild a table.
        connection.batch("PRAGMA foreign_keys = OFF").await?;
    }
    Ok(connection)
}

impl Sandbox {
    /// Runs statements, and returns those that fail. One may need a later one, as views do in MariaDB's order.
    async fn load(&self, statements: &[String]) -> Result<Vec<String>, Error> {
        // A dump changes the settings of its session.
        let loader = self.session().await?;
        match self.address.engine {
            Engine::Postgres => loader.batch("SET check_function_bodies = off").await?,
            Engine::Mariadb | Engine::Mysql => loader.batch("SET foreign_key_checks = 0").await?,
            Engine::Sqlite => {}
        }
        let mut pending = Vec::from_iter(statements);
        loop {
            let mut refused = Vec::new();
            for sql in &pending {
                refused.extend(self.execute(&loader, sql).await.err().map(|reason| (*sql, reason)));
            }
            if refused.is_empty() || refused.len() == pending.len() {
                return Ok(refused.into_iter().map(|(_, reason)| reason).collect());
            }
            pending = refused.into_iter().map(|(sql, _)| sql).collect();
        }
    }

    /// A new connection of the owner.
    pub(crate) async fn session(&self) -> Result<Connection, Error> {
        connect(&self.address).await
    }

    /// Runs a statement in a [session](Self::session), unless it takes the administrator. The error names the statement and the reason.
    pub(crate) async fn execute(&self, session: &Connection, sql: &str) -> Result<(), String> {
        let outcome = match postgres::run_privileged(self, sql).await {
            Some(outcome) => outcome,
            None => session.batch(sql).await,
        };
        outcome.map_err(|error| failure(sql, &error))
    }

    /// Gives the owner the rights that an agent has beyond its database. On PostgreSQL, it also creates these roles.
    pub(crate) async fn grant_as_to_agent(&self, roles: &BTreeSet<String>) -> Result<(), Error> {
        match self.address.engine {
            Engine::Postgres => postgres::grant_as_to_agent(self, roles).await,
            Engine::Mariadb | Engine::Mysql => mysql::grant_as_to_agent(self).await,
            Engine::Sqlite => Ok(()),
        }
    }

    /// Runs a file as its owner. The error names the statement and the reason.
    pub(crate) async fn run(&self, text: &str) -> Result<(), String> {
        for text in script::split(self.address.engine, text).map_err(|error| error.to_string())? {
            self.owner.batch(&text.sql).await.map_err(|error| failure(&text.sql, &error))?;
        }
        Ok(())
    }

    /// From now on, a write that affects no row reports one.
    pub(crate) async fn raise_row_counts(&mut self) -> Result<(), Error> {
        if self.address.engine == Engine::Sqlite {
            self.address.variables.push(("LOCKSTEP_CAPTURE_RAISES_COUNTS", "1".into()));
        } else {
            self.address.port =
                self.relay.insert(Relay::start(self.address.engine, self.address.port).await?).port;
        }
        Ok(())
    }

    /// The outcome of a command's `work`, unless it has tried to use another database.
    pub(crate) async fn fenced<T>(&self, work: impl Future<Output = Result<T, Error>>) -> Result<T, Error> {
        let outcome = work.await;
        self.fence.check().and(outcome)
    }

    /// True when a framework has run behind the fence since the last call.
    pub(crate) fn was_fenced(&self) -> bool {
        self.fence.take_installed()
    }

    /// The statements of the connections that are opened during `work`.
    pub(crate) async fn log_of<T>(
        &self,
        work: impl Future<Output = Result<T, Error>>,
    ) -> Result<Vec<Entry>, Error> {
        // MariaDB and MySQL begin a new log.
        let known = if is_mysql(self.address.engine) { 0 } else { self.read_log().await?.len() };
        self.start_log().await?;
        let outcome = self.fenced(work).await;
        let log = self.read_log().await;
        outcome.and(log).map(|mut log| log.split_off(known))
    }

    async fn start_log(&self) -> Result<(), Error> {
        match self.address.engine {
            Engine::Postgres => postgres::start_log(self).await,
            Engine::Mariadb | Engine::Mysql => mysql::start_log(self).await,
            Engine::Sqlite => Ok(()),
        }
    }

    async fn read_log(&self) -> Result<Vec<Entry>, Error> {
        match self.address.engine {
            Engine::Postgres => postgres::read_log(self),
            Engine::Mariadb | Engine::Mysql => mysql::read_log(self).await,
            Engine::Sqlite => sqlite::read_log(&self.log),
        }
    }

    pub(crate) async fn names(&self) -> Result<Names, Error> {
        let queries = match self.address.engine {
            Engine::Postgres => postgres::NAMES,
            Engine::Mariadb | Engine::Mysql => mysql::NAMES,
            Engine::Sqlite => return Ok(sqlite::names()),
        };
        let names = async |sql| Ok::<_, Error>(self.query(sql).await?.concat().into_iter().collect());
        Ok(Names {
            catalog_tables: names(queries.catalog_tables).await?,
            functions: names(queries.functions).await?,
        })
    }

    pub(crate) async fn schema(&self) -> Result<Schema, Error> {
        Ok(lockstep_database::connect(self.address.engine, &self.address.dsn())?.schema().await?)
    }

    /// These columns of each row, as text. No rows unless `schema` has such a table.
    pub(crate) async fn rows(
        &self,
        schema: &Schema,
        table: &str,
        columns: &[&str],
    ) -> Result<Vec<Vec<String>>, Error> {
        let has_columns =
            |found: &Table| columns.iter().all(|column| found.columns.iter().any(|own| own.name == *column));
        let mut rows = Vec::new();
        for (name, _) in tables_named(schema, table).filter(|(_, found)| has_columns(found)) {
            rows.extend(self.query(&format!("SELECT {} FROM {name}", columns.join(", "))).await?);
        }
        Ok(rows)
    }

    /// The rows, as text.
    pub(crate) async fn query(&self, sql: &str) -> Result<Vec<Vec<String>>, Error> {
        let rows = self.owner.query(sql, &[]).await?;
        Ok(rows.into_iter().map(|row| row.into_iter().map(text).collect()).collect())
    }
}

/// The queries for [`Names`].
struct NameQueries {
    catalog_tables: &'static str,
    functions: &'static str,
}

/// True for a statement of a dump that its loader may not run, or about a table that SQLite creates itself.
fn is_left_out(tokens: &Tokens<'_>) -> bool {
    tokens.is_about_owners_or_rights()
        || (tokens.is(0, &["create"]) && tokens.is(2, &["sqlite_sequence", "sqlite_stat1"]))
}

fn failure(sql: &str, error: &lockstep_database::Error) -> String {
    let beginning =
        String::from_iter(Vec::from_iter(sql.split_whitespace()).join(" ").chars().take(QUOTED_CHARS_MAX));
    match error {
        lockstep_database::Error::Statement { message, .. } => format!("`{beginning}`: {message}"),
        other => format!("`{beginning}`: {other}"),
    }
}

fn text(value: Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::Integer(number) => number.to_string(),
        Value::Real(number) => number.to_string(),
        Value::Text(text) => text,
    }
}

/// Replacing a byte would change the values that a captured file writes.
fn utf8(log: Vec<u8>) -> Result<String, Error> {
    String::from_utf8(log).map_err(|_| Error::NotUtf8)
}

fn random() -> String {
    uuid::Uuid::new_v4().simple().to_string()
}
