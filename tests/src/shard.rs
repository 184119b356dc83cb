//! The databases of a cluster: one shard a node, each with a table of users.

use crate::{grants, wait};
use lockstep_core::Engine;
use lockstep_database::plain::{Connection, Value, connect};
use lockstep_rehearsal::local_mysql::replicated;
use lockstep_rehearsal::local_postgres::{LocalPostgres, find_programs};
use lockstep_rehearsal::local_server::{LocalServer, Settings};
use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

/// The databases of a cluster.
#[derive(Debug)]
pub struct Shards {
    pub engine: Engine,
    /// Of a proxy in front of PostgreSQL; see [`Shards::remote_dsn`].
    pub proxy_port: Option<u16>,
    directory: PathBuf,
    /// One server holds the databases of all nodes: they are as independent of each other as the tests need.
    server: Option<LocalServer>,
    /// Servers that follow it, by the replica that stands there, each with the node of its primary.
    replicas: BTreeMap<String, (LocalServer, String)>,
    /// Nodes whose agents are not the owners of what applications use.
    limited: BTreeSet<String>,
    has_statistics: bool,
}

/// Whom the agent of a limited node connects as.
const LIMITED_USER: &str = "limited";

const APPLICATION_RIGHTS: &str = "GRANT SELECT, INSERT, UPDATE, DELETE ON users TO shop_app";

impl Shards {
    /// Starts what the engine needs, below `directory`.
    ///
    /// # Panics
    ///
    /// When a server is needed and not there; the text says what to install.
    #[must_use]
    pub fn start(engine: Engine, directory: &Path) -> Self {
        Self::start_with(engine, directory, false)
    }

    /// With `has_statistics`, the server counts statements and connections, and agents may read that.
    #[must_use]
    pub fn start_with(engine: Engine, directory: &Path, has_statistics: bool) -> Self {
        let mut settings = settings(engine);
        let statistics = match engine {
            Engine::Postgres => "shared_preload_libraries=pg_stat_statements",
            _ => "performance-schema=ON",
        };
        settings.more.extend(has_statistics.then(|| statistics.to_owned()));
        Self::start_on(engine, directory, &settings, has_statistics)
    }

    /// Its server syncs each commit.
    pub(crate) fn start_durable(engine: Engine, directory: &Path) -> Self {
        Self::start_on(engine, directory, &Settings { fsync: true, ..settings(engine) }, false)
    }

    fn start_on(engine: Engine, directory: &Path, settings: &Settings, has_statistics: bool) -> Self {
        // A server does not run as root, and must be able to walk down to its data.
        std::fs::set_permissions(directory, std::fs::Permissions::from_mode(0o755))
            .expect("the directory is ours");
        let server = LocalServer::start(engine, &directory.join("server"), settings)
            .unwrap_or_else(|error| panic!("{error}"));
        let directory = directory.to_owned();
        Self {
            engine,
            proxy_port: None,
            directory,
            server,
            replicas: BTreeMap::new(),
            limited: BTreeSet::new(),
            has_statistics,
        }
    }

    /// Lets the agent of a node that is yet to be made connect as a user who may read what applications use, but does not own
    /// it. PostgreSQL only.
    pub fn limit(&mut self, node: &str) {
        self.limited.insert(node.to_owned());
    }

    /// Makes the user of a limited node the owner of what applications use, and lets it see who else is there.
    ///
    /// # Panics
    ///
    /// When the database refuses.
    pub async fn give_rights(&self, node: &str) {
        let connection = self.connect(node).await;
        let rights =
            format!("ALTER TABLE users OWNER TO {LIMITED_USER}; GRANT pg_read_all_stats TO {LIMITED_USER}");
        connection.batch(&rights).await.expect("a superuser may");
    }

    /// Where everything is kept.
    #[must_use]
    pub fn directory(&self) -> &Path {
        &self.directory
    }

    /// The server, to break it.
    ///
    /// # Panics
    ///
    /// When there is none of PostgreSQL.
    pub fn server(&mut self) -> &mut LocalPostgres {
        match &mut self.server {
            Some(LocalServer::Postgres(server)) => server,
            other => panic!("no server of PostgreSQL: {other:?}"),
        }
    }

    /// Gives the agent of MariaDB or MySQL the rights that docs/operate/grants.md adds for copies without triggers.
    ///
    /// # Panics
    ///
    /// When the server refuses.
    pub async fn let_agent_read_log(&self, node: &str) {
        let grant = "SET GLOBAL binlog_format = ROW; GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO lockstep@'127.0.0.1'";
        self.connect(node).await.batch(grant).await.unwrap_or_else(|error| panic!("{node}: {error}"));
    }

    /// Kills the server of the primaries, if the engine has one.
    pub fn crash(&mut self) {
        self.server.iter_mut().for_each(LocalServer::crash);
    }

    /// How the agent of a node reaches its database.
    #[must_use]
    pub fn agent_dsn(&self, node: &str) -> String {
        let dsn = self.remote_dsn(node);
        if !self.limited.contains(node) {
            return grants::as_user(&dsn, grants::AGENT);
        }
        dsn.replace("user=postgres", &format!("user={LIMITED_USER}"))
    }

    /// As [`Shards::dsn`], through the proxy if there is one.
    #[must_use]
    pub fn remote_dsn(&self, node: &str) -> String {
        match (&self.server, self.proxy_port) {
            (Some(LocalServer::Postgres(server)), Some(port)) => {
                self.dsn(node).replace(&format!("port={}", server.port()), &format!("port={port}"))
            }
            _ => self.dsn(node),
        }
    }

    /// How the application reaches a node's database.
    #[must_use]
    pub fn application_dsn(&self, node: &str) -> String {
        grants::as_user(&self.dsn(node), grants::APPLICATION)
    }

    /// The data source name of a node's database, as a user who may do anything.
    #[must_use]
    pub fn dsn(&self, node: &str) -> String {
        if let Some((server, primary)) = self.replicas.get(node) {
            return server.dsn(&database_name(primary));
        }
        match &self.server {
            Some(server) => server.dsn(&database_name(node)),
            None => self.directory.join(format!("{node}.sqlite")).display().to_string(),
        }
    }

    /// An administrator's connection to a node's database.
    ///
    /// # Panics
    ///
    /// When the database cannot be reached.
    pub async fn connect(&self, node: &str) -> Connection {
        connect(self.engine, &self.dsn(node)).await.unwrap_or_else(|error| panic!("shard {node}: {error}"))
    }

    /// Copies a node's database, to be put back later. Nobody works on it meanwhile. Not on MariaDB, which copies none by itself.
    ///
    /// # Panics
    ///
    /// When it cannot be copied.
    pub async fn back_up(&self, node: &str) {
        match &self.server {
            Some(_) => self.copy(&database_name(node), &backup_name(node)).await,
            None => {
                let sql = format!("VACUUM INTO '{}'", self.backup_file(node).display());
                self.connect(node).await.batch(&sql).await.unwrap_or_else(|error| panic!("{node}: {error}"));
            }
        }
    }

    /// Puts the copy in the place of the database. Nobody works on it meanwhile.
    ///
    /// # Panics
    ///
    /// When it cannot be put back.
    pub async fn put_back(&self, node: &str) {
        self.drop_database(node).await;
        match &self.server {
            Some(_) => self.copy(&backup_name(node), &database_name(node)).await,
            None => {
                std::fs::copy(self.backup_file(node), self.dsn(node)).expect("there is a backup");
            }
        }
    }

    /// Takes a node's database away.
    ///
    /// # Panics
    ///
    /// When it cannot be taken away.
    pub async fn drop_database(&self, node: &str) {
        match &self.server {
            Some(_) => self.administrate(&format!("DROP DATABASE {} WITH (FORCE)", database_name(node))).await,
            None => {
                for suffix in ["", "-wal", "-shm"] {
                    // The log beside it is missing when the last connection was closed properly.
                    let _ = std::fs::remove_file(format!("{}{suffix}", self.dsn(node)));
                }
            }
        }
    }

    fn backup_file(&self, node: &str) -> PathBuf {
        self.directory.join(format!("{node}.backup"))
    }

    /// A copy within a PostgreSQL server.
    async fn copy(&self, from: &str, to: &str) {
        self.administrate(&format!("CREATE DATABASE {to} TEMPLATE {from}")).await;
    }

    /// As the administrator of a PostgreSQL server. A killed agent's connections end a moment after it.
    async fn administrate(&self, sql: &str) {
        let server = self.server.as_ref().expect("there is a server");
        let connection = connect(self.engine, &server.dsn("postgres")).await;
        let connection = connection.unwrap_or_else(|error| panic!("{error}"));
        wait::until(sql, async || connection.batch(sql).await).await;
    }

    /// Starts a server that follows the one of node `primary`, for the agent of `replica`. Returns once the database is there.
    ///
    /// # Panics
    ///
    /// When the engine does not replicate, or the server does not start.
    pub async fn replicate(&mut self, replica: &str, primary: &str) {
        if self.engine != Engine::Postgres {
            let right = if self.engine == Engine::Mysql { "REPLICATION CLIENT" } else { "REPLICA MONITOR" };
            let grant = format!("GRANT {right} ON *.* TO lockstep@'127.0.0.1'");
            self.connect(primary).await.batch(&grant).await.expect("an administrator may");
        }
        let server = self.server.as_ref().expect("the engine replicates");
        let started = server.start_replica(&self.directory.join(replica), &settings(self.engine));
        let started = started.unwrap_or_else(|error| panic!("{error}"));
        self.replicas.insert(replica.to_owned(), (started, primary.to_owned()));
        wait::until(&format!("{replica} holds the ledger of {primary}"), async || {
            let database = connect(self.engine, &self.dsn(replica)).await.map_err(|error| error.to_string())?;
            let meta = if self.engine == Engine::Postgres { "lockstep.meta" } else { "lockstep_meta" };
            let rows = database.query(&format!("SELECT format FROM {meta}"), &[]).await;
            rows.map(drop).map_err(|error| error.to_string())
        })
        .await;
    }

    /// Starts another PostgreSQL server for node `subscriber`, with the roles and the schema of `publisher`.
    ///
    /// # Panics
    ///
    /// When the server does not start, or refuses.
    pub async fn copy_schema(&mut self, subscriber: &str, publisher: &str) {
        let server = LocalPostgres::start(&self.directory.join(subscriber), &settings(self.engine));
        let (server, database) = (server.expect("the server starts"), database_name(publisher));
        server.create_database(&database).await.expect("an administrator may");
        self.replicas.insert(subscriber.to_owned(), (LocalServer::Postgres(server), publisher.to_owned()));
        let connection = self.connect(subscriber).await;
        grants::give(self.engine, &connection, &database).await.expect("the documented grants work");

        let pg_dump = find_programs().expect("a server runs").join("pg_dump");
        let dump = std::process::Command::new(pg_dump).args(["--schema-only", &self.dsn(publisher)]).output();
        let dump = String::from_utf8(dump.expect("it runs").stdout).expect("it is text");
        let is_wanted = |line: &&str| !line.starts_with('\\') && *line != "CREATE SCHEMA lockstep;";
        connection
            .batch(&Vec::from_iter(dump.lines().filter(is_wanted)).join("\n"))
            .await
            .expect("the dump is valid");
    }

    /// Creates a role for subscriptions to a node, and returns its data source name. PostgreSQL 16 demands that it logs in with a password.
    ///
    /// # Panics
    ///
    /// When the role exists already.
    pub async fn replication_dsn(&self, node: &str) -> String {
        let file = self.directory.join("server/data/pg_hba.conf");
        let rules = std::fs::read_to_string(&file).expect("the server is ours");
        std::fs::write(file, format!("host all replicator 127.0.0.1/32 password\n{rules}"))
            .expect("the server is ours");
        let create = "SELECT pg_reload_conf(); CREATE ROLE replicator LOGIN REPLICATION BYPASSRLS PASSWORD 'secret' IN ROLE pg_read_all_data";
        self.connect(node).await.batch(create).await.expect("an administrator may");
        format!("{} password=secret", grants::as_user(&self.dsn(node), "replicator"))
    }

    /// The server of a replica.
    ///
    /// # Panics
    ///
    /// When there is none.
    pub fn replica(&mut self, replica: &str) -> &mut LocalServer {
        &mut self.replicas.get_mut(replica).expect("it is a replica").0
    }

    /// Stops, or lets go on, what a replica does with what it receives.
    ///
    /// # Panics
    ///
    /// When its server refuses.
    pub async fn replay(&self, replica: &str, goes_on: bool) {
        let sql = match (self.engine, goes_on) {
            (Engine::Postgres, false) => "SELECT pg_wal_replay_pause()",
            (Engine::Postgres, true) => "SELECT pg_wal_replay_resume()",
            (_, false) => "STOP REPLICA SQL_THREAD",
            (_, true) => "START REPLICA SQL_THREAD",
        };
        self.connect(replica).await.batch(sql).await.unwrap_or_else(|error| panic!("{replica}: {error}"));
    }

    /// A node's table `database` in the configuration of its agent.
    #[must_use]
    pub fn settings(&self, node: &str) -> toml::Value {
        let pairs = [("name", node), ("engine", self.engine.name()), ("dsn", &self.agent_dsn(node))];
        toml::Value::Table(pairs.into_iter().map(|(key, value)| (key.to_owned(), value.into())).collect())
    }

    /// Makes a node's database with the table and `rows` users: ids from 1, mail `User<id>@Example.org`.
    ///
    /// # Panics
    ///
    /// When it cannot be made.
    pub async fn create(&self, node: &str, rows: u32) {
        if let Some(server) = &self.server {
            server
                .create_database(&database_name(node))
                .await
                .unwrap_or_else(|error| panic!("shard {node}: {error}"));
        }
        let connection = self.connect(node).await;
        let made = async {
            connection.batch("CREATE TABLE users (id bigint PRIMARY KEY, name text NOT NULL, mail text)").await?;
            let seed = "INSERT INTO users (id, name, mail) \
                        WITH RECURSIVE ids(id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM ids WHERE id < $1) \
                        SELECT id, concat('user ', id), concat('User', id, '@Example.org') FROM ids";
            connection.execute(seed, &[Value::Integer(rows.into())]).await
        };
        made.await.unwrap_or_else(|error| panic!("shard {node}: {error}"));
        if self.limited.contains(node) {
            let database = database_name(node);
            let rights = format!(
                "CREATE ROLE {LIMITED_USER} LOGIN; GRANT CREATE ON DATABASE {database} TO {LIMITED_USER}; \
                 GRANT CREATE ON SCHEMA public TO {LIMITED_USER}; GRANT SELECT ON users TO {LIMITED_USER}; {APPLICATION_RIGHTS}"
            );
            connection.batch(&rights).await.unwrap_or_else(|error| panic!("shard {node}: {error}"));
            return;
        }
        grants::give(self.engine, &connection, &database_name(node)).await.expect("the documented grants work");
        if self.engine == Engine::Postgres {
            connection
                .batch(&format!("ALTER TABLE users OWNER TO shop_owner; {APPLICATION_RIGHTS}"))
                .await
                .expect("a superuser may");
        }
        if self.has_statistics {
            let sql = match self.engine {
                Engine::Postgres => "CREATE EXTENSION pg_stat_statements",
                _ => "GRANT SELECT ON performance_schema.* TO lockstep@'127.0.0.1'",
            };
            connection.batch(sql).await.expect("an administrator may");
        }
    }

    /// Creates a database user who may read and write the users of a node; returns its data source name.
    ///
    /// # Panics
    ///
    /// When it exists already.
    pub async fn add_user(&self, node: &str, user: &str) -> String {
        let sql = match self.engine {
            Engine::Postgres => {
                format!("CREATE ROLE {user} LOGIN; GRANT SELECT, INSERT, UPDATE ON users TO {user}")
            }
            _ => format!(
                "CREATE USER {user}@'127.0.0.1'; GRANT SELECT, INSERT, UPDATE ON {}.* TO {user}@'127.0.0.1'",
                database_name(node)
            ),
        };
        self.connect(node).await.batch(&sql).await.expect("an administrator may");
        grants::as_user(&self.dsn(node), user)
    }
}

/// A framework's URL for the database of an agent, as a role that may create tables.
#[must_use]
pub fn url(engine: Engine, dsn: &str) -> String {
    match engine {
        Engine::Sqlite => format!("sqlite:///{dsn}"),
        Engine::Postgres => {
            let pairs = BTreeMap::from_iter(dsn.split(' ').filter_map(|pair| pair.split_once('=')));
            format!("postgresql://shop_owner@{}:{}/{}", pairs["host"], pairs["port"], pairs["dbname"])
        }
        Engine::Mariadb | Engine::Mysql => dsn.to_owned(),
    }
}

fn settings(engine: Engine) -> Settings {
    let more = match engine {
        Engine::Mariadb | Engine::Mysql => {
            [replicated(engine), vec!["log-bin-trust-function-creators=1".to_owned()]].concat()
        }
        Engine::Postgres => logical_replication(),
        Engine::Sqlite => Vec::new(),
    };
    Settings { fsync: false, connections_max: 200, more, ..Settings::default() }
}

/// Settings with which PostgreSQL can publish and subscribe. Its log names the kind of each process.
pub(crate) fn logical_replication() -> Vec<String> {
    let settings = [
        "wal_level=logical",
        "wal_retrieve_retry_interval=200ms",
        "max_worker_processes=20",
        "max_logical_replication_workers=12",
        "max_replication_slots=20",
        "max_wal_senders=20",
        "log_line_prefix=%m %b ",
    ];
    settings.map(str::to_owned).into()
}

/// The errors that the subscriptions of the server in this directory have logged.
///
/// # Panics
///
/// When there is no such server.
#[must_use]
pub fn replication_errors(server: &Path) -> Vec<String> {
    let log = std::fs::read(server.join("log")).expect("the server has a log");
    String::from_utf8_lossy(&log).lines().filter(|line| line.contains("worker ERROR")).map(str::to_owned).collect()
}

fn backup_name(node: &str) -> String {
    format!("{}_backup", database_name(node))
}

fn database_name(node: &str) -> String {
    node.replace('-', "_")
}
