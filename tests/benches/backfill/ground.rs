//! A server, and the table on it.

use crate::change::Change;
use crate::options::Options;
use crate::way::Way;
use anyhow::{Context, Result, bail, ensure};
use lockstep_core::Engine;
use lockstep_database::plain::{self, Connection, Value};
use lockstep_rehearsal::local_mysql::replicated;
use lockstep_rehearsal::local_server::{LocalServer, Settings};
use std::os::unix::fs::PermissionsExt as _;
use std::path::PathBuf;
use tempfile::TempDir;

/// MariaDB's default sizes (servers of tests are smaller), and the binary log that gh-ost needs. Every way runs with that log.
const MARIADB_SETTINGS: [&str; 5] = [
    "innodb-buffer-pool-size=128M",
    "innodb-log-file-size=96M",
    "log-bin=binlog",
    "binlog-format=ROW",
    "server-id=1",
];

/// MySQL's default sizes.
const MYSQL_SIZES: [&str; 2] = ["innodb-buffer-pool-size=128M", "innodb-redo-log-capacity=100M"];

/// A server with its default settings, durable as in production.
pub(crate) struct Ground {
    pub(crate) engine: Engine,
    server: LocalServer,
    /// On MySQL.
    replica: Option<LocalServer>,
    has_indexes: bool,
    places_made: usize,
    // Last: the server must be gone before its files are.
    directory: TempDir,
}

/// A database with the table.
pub(crate) struct Place {
    pub(crate) engine: Engine,
    pub(crate) database: String,
    pub(crate) port: u16,
    pub(crate) dsn: String,
    pub(crate) replica_dsn: Option<String>,
    pub(crate) rows: u64,
    /// For the files of the tool that changes the table.
    pub(crate) folder: PathBuf,
    pub(crate) connection: Connection,
}

impl Ground {
    pub(crate) fn start(engine: Engine, options: &Options) -> Result<Self> {
        let directory = tempfile::Builder::new().prefix("lockstep-bench-").tempdir()?;
        // A server does not run as root, and must be able to walk down to its data.
        std::fs::set_permissions(directory.path(), std::fs::Permissions::from_mode(0o755))?;
        let more = match engine {
            Engine::Mariadb => MARIADB_SETTINGS.map(str::to_owned).to_vec(),
            Engine::Mysql => [replicated(engine), MYSQL_SIZES.map(str::to_owned).to_vec()].concat(),
            _ => Vec::new(),
        };
        let settings = Settings { connections_max: 200, more, ..Settings::default() };
        let server = LocalServer::start(engine, &directory.path().join("server"), &settings)?;
        let server = server.context("the engine has no servers")?;
        // It shares the primary's disk.
        let unsynced = Settings { fsync: false, ..settings };
        let replica = (engine == Engine::Mysql && options.has_replica)
            .then(|| server.start_replica(&directory.path().join("replica"), &unsynced));
        Ok(Self {
            engine,
            server,
            replica: replica.transpose()?,
            has_indexes: options.has_indexes,
            places_made: 0,
            directory,
        })
    }

    pub(crate) async fn version(&self) -> Result<String> {
        let query = if self.engine == Engine::Postgres { "SHOW server_version" } else { "SELECT version()" };
        let rows = self.maintenance().await?.query(query, &[]).await?;
        let version = rows.iter().flatten().find_map(Value::as_text);
        Ok(version.context("the server reports no version")?.to_owned())
    }

    /// One run that does not count: the first to write so much pays for the log files that later runs reuse.
    pub(crate) async fn warm_up(&mut self, rows: u64) -> Result<()> {
        let place = self.place(rows).await?;
        Way::ByHand.prepare(&place).await?.run(Change::FilledColumn, &place).await?;
        self.clear(place).await
    }

    /// A new database with `rows` accounts, about 100 bytes each, ids from 1, all of it on disk.
    pub(crate) async fn place(&mut self, rows: u64) -> Result<Place> {
        self.places_made += 1;
        let database = format!("bench_{}", self.places_made);
        let folder = self.directory.path().join(&database);
        std::fs::create_dir(&folder)?;
        self.server.create_database(&database).await?;
        let dsn = self.server.dsn(&database);
        let connection = plain::connect(self.engine, &dsn).await?;
        connection
            .batch(
                "CREATE TABLE accounts (id bigint PRIMARY KEY, owner varchar(60) NOT NULL, balance bigint NOT NULL, \
                 note varchar(80) NOT NULL)",
            )
            .await?;
        let row = "n, concat('owner ', n), n % 1000, concat(n, ' ', repeat('x', 50))";
        match self.engine {
            Engine::Postgres => {
                let fill =
                    format!("INSERT INTO accounts SELECT {row} FROM generate_series(1, {rows}) AS numbers(n)");
                connection.execute(&fill, &[]).await?;
                connection.execute("VACUUM ANALYZE accounts", &[]).await?;
                connection.execute("CHECKPOINT", &[]).await?;
            }
            Engine::Mariadb => {
                let numbers = format!("SELECT seq AS n FROM seq_1_to_{rows}");
                connection
                    .batch(&format!("INSERT INTO accounts SELECT {row} FROM ({numbers}) AS numbers"))
                    .await?;
                connection.query("ANALYZE TABLE accounts", &[]).await?;
            }
            Engine::Mysql => {
                let numbers = format!(
                    "WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < {rows})"
                );
                connection.batch("ALTER TABLE accounts MODIFY id int NOT NULL").await?;
                connection.batch(&format!("INSERT INTO accounts {numbers} SELECT {row} FROM numbers")).await?;
                connection.query("ANALYZE TABLE accounts", &[]).await?;
            }
            other => bail!("{other} is not measured"),
        }
        for column in ["owner", "balance", "note"].into_iter().filter(|_| self.has_indexes) {
            connection.batch(&format!("CREATE INDEX by_{column} ON accounts ({column})")).await?;
        }
        // What was written and dropped before is not to be flushed while something is measured.
        let sync = std::process::Command::new("sync").status().context("sync")?;
        ensure!(sync.success(), "sync ended with {sync}");
        let port = match &self.server {
            LocalServer::Postgres(server) => server.port(),
            LocalServer::Mysql(server) => server.port(),
        };
        let replica_dsn = self.replica.as_ref().map(|replica| replica.dsn("mysql"));
        Ok(Place { engine: self.engine, database, port, dsn, replica_dsn, rows, folder, connection })
    }

    /// Drops a database, so that the next one finds the server as this one did.
    pub(crate) async fn clear(&self, place: Place) -> Result<()> {
        let statements = match self.engine {
            Engine::Postgres => format!("DROP DATABASE {} WITH (FORCE)", place.database),
            Engine::Mysql => {
                format!("DROP DATABASE {}; FLUSH BINARY LOGS; PURGE BINARY LOGS BEFORE NOW()", place.database)
            }
            _ => format!("DROP DATABASE {}; RESET MASTER", place.database),
        };
        drop(place);
        Ok(self.maintenance().await?.batch(&statements).await?)
    }

    async fn maintenance(&self) -> Result<Connection> {
        let database = if self.engine == Engine::Postgres { "postgres" } else { "mysql" };
        Ok(plain::connect(self.engine, &self.server.dsn(database)).await?)
    }
}
