//! Where goldens are run: a server of an engine, or a folder for SQLite's files.

use crate::golden::{REHEARSAL, Stand};
use crate::grants::{self, AGENT, OWNER};
use crate::shard::logical_replication;
use anyhow::Result;
use lockstep_core::Engine;
use lockstep_core::rehearsal::{Change, Outcome};
use lockstep_database::plain::{self, Connection};
use lockstep_planner::{Target, name};
use lockstep_rehearsal::Options;
use lockstep_rehearsal::local_server::{LocalServer, Settings};
use std::sync::Arc;
use tokio::sync::{Mutex, OnceCell};

/// On PostgreSQL, a test acts as the owner or as the agent, and checks all rows whatever the policies say.
const INSPECTOR: &str = "inspector";

/// Beside those of [`grants`]: the inspector, and a second owner to hand things over to.
const POSTGRES_ROLES: &str = "CREATE ROLE inspector LOGIN BYPASSRLS IN ROLE lockstep;
    CREATE ROLE shop_second; GRANT shop_second TO shop_owner";

/// Where databases are made.
#[derive(Clone, Debug)]
pub struct Ground {
    /// The engine, and the version that plans are made for.
    pub target: Target,
    // In this order: the server ends before its directory goes.
    server: Option<Arc<LocalServer>>,
    /// For rehearsals, one at a time. It is started for the first one.
    shadow: Arc<Mutex<Option<LocalServer>>>,
    has_roles: Arc<OnceCell<()>>,
    directory: Arc<tempfile::TempDir>,
    created: Arc<Mutex<Vec<String>>>,
}

impl Ground {
    /// Starts what the engine needs.
    ///
    /// # Panics
    ///
    /// When a server is needed and not there; the text says what to install.
    #[must_use]
    pub fn start(target: Target) -> Self {
        let directory = tempfile::Builder::new().prefix("lockstep-goldens-").tempdir();
        let directory = directory.expect("a directory can be made");
        // A server does not run as root, and must be able to walk down to its data.
        std::fs::set_permissions(directory.path(), std::os::unix::fs::PermissionsExt::from_mode(0o755))
            .expect("the directory is ours");
        let more = if target.engine == Engine::Postgres { logical_replication() } else { Vec::new() };
        let settings = Settings { fsync: false, more, ..Settings::default() };
        let server = LocalServer::start(target.engine, &directory.path().join("server"), &settings)
            .unwrap_or_else(|error| panic!("{error}"));
        Self {
            target,
            server: server.map(Arc::new),
            shadow: Arc::default(),
            has_roles: Arc::default(),
            directory: Arc::new(directory),
            created: Arc::default(),
        }
    }

    /// Starts what the engine needs, and plans for the version that runs.
    ///
    /// # Panics
    ///
    /// As [`Self::start`], and when the server does not answer.
    pub async fn ready(target: Target) -> Self {
        let ground = tokio::task::spawn_blocking(move || Self::start(target)).await.expect("the server starts");
        ground.of_own_version().await.expect("the server says its version")
    }

    /// How an administrator reaches a database.
    #[must_use]
    pub fn dsn(&self, name: &str) -> String {
        match &self.server {
            Some(server) => server.dsn(name),
            None => self.directory.path().join(format!("{name}.sqlite")).display().to_string(),
        }
    }

    /// The errors that the server's subscriptions have logged.
    pub(crate) fn replication_errors(&self) -> String {
        crate::shard::replication_errors(&self.directory.path().join("server")).join("\n")
    }

    /// Runs a test, then drops the databases that it created: a server with hundreds of them is slow.
    pub(crate) async fn tidily<T>(&self, test: impl AsyncFnOnce(&Self) -> Result<T>) -> Result<T> {
        let ground = Self { created: Arc::default(), ..self.clone() };
        let outcome = test(&ground).await?;
        let (created, engine) = (ground.created.lock().await, self.target.engine);
        if created.is_empty() {
            return Ok(outcome);
        }
        let is_postgres = engine == Engine::Postgres;
        let connection = plain::connect(engine, &self.dsn(if is_postgres { "postgres" } else { "mysql" })).await?;
        for name in created.iter() {
            let name = if is_postgres { format!("\"{name}\" WITH (FORCE)") } else { format!("`{name}`") };
            // One that something else refers to may stay.
            let _ = connection.batch(&format!("DROP DATABASE {name}")).await;
        }
        Ok(outcome)
    }

    /// The target of the engine that runs here, in its own version.
    ///
    /// # Errors
    ///
    /// When the engine cannot be asked.
    pub async fn newest(&self) -> Result<Target> {
        let stand = self.stand("version").await?;
        Ok(Target { version: stand.database.sizes(None).await?.engine_version, ..self.target })
    }

    /// Plans are made for the version of the server that runs here.
    ///
    /// # Errors
    ///
    /// As [`Self::newest`].
    pub async fn of_own_version(self) -> Result<Self> {
        Ok(Self { target: self.newest().await?, ..self })
    }

    /// An administrator's connection: to set a server up, or to inject a fault.
    ///
    /// # Errors
    ///
    /// When the database cannot be reached.
    pub async fn administrator(&self, database: &str) -> Result<Connection> {
        Ok(plain::connect(self.target.engine, &self.dsn(database)).await?)
    }

    /// Rehearses a change for a database. This spares each rehearsal the start of a server.
    ///
    /// # Errors
    ///
    /// When it cannot be rehearsed.
    pub async fn rehearse(&self, stand: &Stand, change: Change) -> Result<Outcome> {
        let (engine, mut shadow) = (self.target.engine, self.shadow.lock().await);
        if shadow.is_none() {
            let settings = Settings { fsync: false, password: Some("secret".to_owned()), ..Settings::default() };
            let place = self.directory.path().join("shadow");
            *shadow = tokio::task::spawn_blocking(move || LocalServer::start(engine, &place, &settings)).await??;
        }
        let dsn = shadow
            .as_ref()
            .map(|server| server.dsn(if engine == Engine::Postgres { "postgres" } else { "mysql" }));
        let options = Options { shadow: dsn.as_deref(), ..REHEARSAL };
        Ok(lockstep_rehearsal::rehearse(&*stand.database, &[change], options).await?)
    }

    /// An empty database, and an adapter for it. The agent has no other rights than it needs.
    pub(crate) async fn stand(&self, name: &str) -> Result<Stand> {
        if let Some(server) = &self.server {
            server.create_database(name).await?;
            self.created.lock().await.push(name.to_owned());
        }
        let (engine, administrator_dsn) = (self.target.engine, self.dsn(name));
        let administrator = self.administrator(name).await?;
        grants::give(engine, &administrator, name).await?;
        grants::show_routines(engine, &administrator).await?;
        grants::set_definers(engine, &administrator).await?;
        let user = if engine == Engine::Postgres {
            self.has_roles.get_or_try_init(|| administrator.batch(POSTGRES_ROLES)).await?;
            let rights = format!(
                "GRANT CREATE ON DATABASE {} TO shop_owner; GRANT ALL ON SCHEMA public TO shop_owner, shop_second",
                name::quote(name)
            );
            administrator.batch(&rights).await?;
            INSPECTOR
        } else {
            OWNER
        };
        let connection = plain::connect(engine, &grants::as_user(&administrator_dsn, user)).await?;
        if engine == Engine::Postgres {
            connection.batch("SET goldens.owner = 'shop_owner'").await?;
        }
        let dsn = grants::as_user(&administrator_dsn, AGENT);
        let database = lockstep_database::connect(engine, &dsn)?;
        Ok(Stand {
            database,
            connection,
            dsn,
            administrator_dsn,
            engine,
            version: 0,
            subscribers: Default::default(),
        })
    }
}
