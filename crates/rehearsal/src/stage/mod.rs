//! Empty copies of a database, to try out what would happen: on a server of their own that ends with them, or on one that is configured for it.
//!
//! What is tried may be anybody's SQL, and definitions come from another server. So nothing there is done as a superuser but what this
//! module writes itself, nobody gets in without a password that only this process knows, and the agent's user has the rights that it has on the
//! original, or fewer.

mod mysql;
mod postgres;
mod recorder;
mod shadow;

pub(crate) use recorder::Recorder;

use crate::local_postgres::{LocalPostgres, find_programs_of};
use crate::local_server::{self, LocalServer, Settings};
use crate::{Impossible, Options};
use lockstep_core::{Engine, Step};
use lockstep_database::Database;
use lockstep_database::Error;
use lockstep_database::blueprint::{Blueprint, Object};
use lockstep_database::plain::{self, Connection};
use lockstep_database::redirected;
use lockstep_sql::is_mysql;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, OnceLock};

/// The cluster under whose name a copy is claimed. A ledger of any other is a node's.
pub(crate) const CLUSTER_ID: &str = "rehearsal";

/// Applications on this machine come first. Tests keep all cores busy, and would starve the server.
const NICENESS: u8 = if cfg!(feature = "normal-priority") { 0 } else { 10 };

/// A directory that may be removed when nobody holds it any more: a server that is just being set up must find it.
pub(crate) type Directory = Arc<dyn AsRef<Path> + Send + Sync>;

/// Where copies are. See the module.
pub(crate) struct Stage {
    engine: Engine,
    blueprint: Blueprint,
    directory: Directory,
    /// `None` for SQLite.
    server: Option<Server>,
    /// Of the copies' users.
    password: String,
    /// The words of the SQL that will run on the copies, in lower case.
    words_of_changes: BTreeSet<String>,
    /// See [`Options::prelude`].
    pub(crate) prelude: Vec<Step>,
    /// Copies made so far.
    made: AtomicU32,
    /// Names of what the copies lack, because it cannot be made here.
    left_out: OnceLock<Vec<String>>,
    /// On MariaDB and MySQL, the tables of the first copy that a later one may keep.
    new_tables: OnceLock<mysql::Definitions>,
}

#[derive(Debug)]
enum Server {
    /// Ends with the stage.
    Own(LocalServer),
    /// Configured for rehearsals.
    Shadow {
        /// Of its administrator.
        dsn: String,
        /// Keeps other rehearsals out.
        lock: Connection,
    },
}

/// Rows that a copy is to have.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Sample<'a> {
    pub(crate) original: &'a dyn Database,
    /// Of which tables, named as in the schema. What their rows point at comes along.
    pub(crate) tables: &'a [String],
    /// Of each table, at most.
    pub(crate) rows_max: u64,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Copy {
    /// The data source name for its agent.
    pub(crate) dsn: String,
    /// The number of rows that each table was given.
    pub(crate) rows: BTreeMap<String, u64>,
}

/// Why there is no copy.
#[derive(Debug, thiserror::Error)]
pub enum Refusal {
    /// No server to make it on.
    #[error("{0}; or set shadow.dsn to a server that is for rehearsals only")]
    Server(#[from] local_server::Error),
    /// The configured server is none for rehearsals.
    #[error("the server in shadow.dsn cannot be used: {0}")]
    Shadow(String),
    /// It refuses what is needed.
    #[error(transparent)]
    Database(#[from] Error),
}

impl Stage {
    /// Reads the original's definitions. Meanwhile it starts what the engine needs in `directory`, which is ours alone and empty; or takes
    /// the server `shadow`, the data source name of its administrator.
    pub(crate) async fn start(
        original: &dyn Database,
        words_of_changes: BTreeSet<String>,
        directory: Directory,
        &Options { shadow, prelude, .. }: &Options<'_>,
    ) -> Result<Self, Impossible> {
        let engine = original.engine();
        let server = async {
            Ok::<_, Impossible>(match (engine, shadow) {
                (Engine::Sqlite, _) => None,
                (_, Some(dsn)) => {
                    Some(Server::Shadow { dsn: dsn.to_owned(), lock: shadow::enter(engine, dsn).await? })
                }
                (_, None) => {
                    let release = original.sizes(Some(&[])).await.map_err(Impossible::of_original)?.engine_version;
                    Some(Server::Own(start_own(engine, release, Arc::clone(&directory)).await?))
                }
            })
        };
        let (blueprint, server) = tokio::join!(original.blueprint(), server);
        let stage = Self {
            engine,
            blueprint: blueprint.map_err(Impossible::of_original)?,
            server: server?,
            directory,
            password: random(),
            words_of_changes,
            prelude: prelude.to_vec(),
            made: AtomicU32::new(0),
            left_out: OnceLock::new(),
            new_tables: OnceLock::new(),
        };
        if engine == Engine::Postgres {
            let _ = stage.left_out.set(postgres::prepare(&stage).await?);
        }
        Ok(stage)
    }

    /// False when each copy replaces the one before.
    pub(crate) fn holds_several_copies(&self) -> bool {
        !is_mysql(self.engine)
    }

    /// The next copy; empty without a sample.
    ///
    /// # Errors
    ///
    /// As the server says.
    pub(crate) async fn copy(&self, sample: Option<Sample<'_>>) -> Result<Copy, Error> {
        let number = self.made.fetch_add(1, Ordering::Relaxed) + 1;
        let (dsn, kept) = match self.engine {
            Engine::Postgres => {
                let name = postgres::copy(self, number).await?;
                // Checks and indexes run the original's functions for each row.
                let rows = fill(sample, &self.dsn(&name, Some(lockstep_database::blueprint::LOADER))).await?;
                return Ok(Copy { dsn: self.dsn(&name, Some(&self.blueprint.user)), rows });
            }
            Engine::Sqlite => {
                let file = (*self.directory).as_ref().join(format!("{number}.sqlite"));
                (file.display().to_string(), BTreeSet::new())
            }
            Engine::Mariadb | Engine::Mysql => mysql::prepare(self).await?,
        };
        let loader = plain::connect_confined(self.engine, &dsn).await?;
        if is_mysql(self.engine) {
            // References may come before what they point at.
            loader.batch("SET SESSION foreign_key_checks = 0").await?;
        }
        let missing = self.blueprint.objects.iter().filter(|one| one.kind != "TABLE" || !kept.contains(&one.name));
        // Nothing fires for the rows.
        let (triggers, others): (Vec<&Object>, Vec<&Object>) =
            missing.partition(|object| object.kind.eq_ignore_ascii_case("trigger"));
        let mut left_out = make(&loader, &others).await;
        if is_mysql(self.engine) {
            mysql::note_new_tables(self, &dsn).await?;
        }
        let rows = fill(sample, &dsn).await?;
        left_out.extend(make(&loader, &triggers).await);
        let _ = self.left_out.set(left_out);
        Ok(Copy { dsn, rows })
    }

    /// What was written so far is in its place: on PostgreSQL, what is written next makes as much log as in a database that is in use.
    ///
    /// # Errors
    ///
    /// As the server says.
    pub(crate) async fn settle(&self) -> Result<(), Error> {
        if self.engine == Engine::Postgres {
            self.administrator("postgres").await?.batch("CHECKPOINT").await?;
        }
        Ok(())
    }

    pub(crate) fn engine(&self) -> Engine {
        self.engine
    }

    /// Names of what the copies lack, because it cannot be made here.
    pub(crate) fn left_out(&self) -> &[String] {
        self.left_out.get().map_or(&[], Vec::as_slice)
    }

    /// The data source name of a database; for the administrator, or for a user of the copies.
    fn dsn(&self, database: &str, user: Option<&str>) -> String {
        let login = user.map(|user| (user, self.password.as_str()));
        match self.server.as_ref().expect("the engine has a server") {
            Server::Own(server) => redirected(&server.dsn("any"), database, login),
            Server::Shadow { dsn, .. } => redirected(dsn, database, login),
        }
    }

    /// A connection of the administrator.
    async fn administrator(&self, database: &str) -> Result<Connection, Error> {
        plain::connect(self.engine, &self.dsn(database, None)).await
    }
}

impl Drop for Stage {
    /// Ending takes a moment, for which no other task should wait.
    fn drop(&mut self) {
        let (engine, server, directory) = (self.engine, self.server.take(), Arc::clone(&self.directory));
        match (tokio::runtime::Handle::try_current(), server) {
            (Ok(runtime), Some(Server::Own(server))) => drop(runtime.spawn_blocking(move || {
                drop(server);
                drop(directory);
            })),
            (Ok(runtime), Some(Server::Shadow { lock, .. })) => {
                drop(runtime.spawn(async move {
                    if let Err(error) = shadow::sweep(engine, &lock).await {
                        tracing::warn!(%error, "the next rehearsal empties the shadow server");
                    }
                }));
            }
            _ => {}
        }
    }
}

fn random() -> String {
    uuid::Uuid::new_v4().simple().to_string()
}

async fn start_own(engine: Engine, release: u32, directory: Directory) -> Result<LocalServer, Refusal> {
    // The users' password stands in statements that others may see; the administrator's does not.
    let settings = settings(engine, random());
    let start = move || {
        let place = (*directory).as_ref().join("server");
        match (engine, find_programs_of(release)) {
            (Engine::Postgres, Some(programs)) => LocalPostgres::start_with(&programs, &place, &settings)
                .map(|server| Some(LocalServer::Postgres(server))),
            _ => LocalServer::start(engine, &place, &settings),
        }
    };
    let started = tokio::task::spawn_blocking(start).await;
    let failed = |reason: String| Error::Engine { database: "a copy".to_owned(), reason };
    let server = started.map_err(|error| failed(error.to_string()))??;
    Ok(server.ok_or_else(|| failed("the engine has no server".to_owned()))?)
}

/// A small server: others work on this machine.
fn settings(engine: Engine, password: String) -> Settings {
    let more: &[&str] = match engine {
        Engine::Postgres => &[
            "shared_buffers=16MB",
            "autovacuum=off",
            "jit=off",
            "wal_level=logical",
            "max_worker_processes=2",
            "full_page_writes=on",
            "wal_init_zero=off",
        ],
        Engine::Sqlite => &[],
        Engine::Mariadb | Engine::Mysql => &["event-scheduler=OFF", "log-bin-trust-function-creators=ON"],
    };
    Settings {
        fsync: false,
        connections_max: 50,
        temporary: true,
        niceness: NICENESS,
        password: Some(password),
        more: more.iter().map(|&setting| setting.to_owned()).collect(),
    }
}

async fn fill(sample: Option<Sample<'_>>, to: &str) -> Result<BTreeMap<String, u64>, Error> {
    match sample {
        None => Ok(BTreeMap::new()),
        Some(sample) => sample.original.copy_rows(sample.tables, sample.rows_max, to).await,
    }
}

/// Makes objects as far as it goes; the names of the others. What needs another one is tried again once that is there.
async fn make(connection: &Connection, objects: &[&Object]) -> Vec<String> {
    let mut waiting = objects.to_vec();
    loop {
        let mut refused = Vec::new();
        for object in &waiting {
            if !make_one(connection, object).await {
                refused.push(*object);
            }
        }
        if refused.is_empty() || refused.len() == waiting.len() {
            return refused.iter().map(ToString::to_string).collect();
        }
        waiting = refused;
    }
}

async fn make_one(connection: &Connection, object: &Object) -> bool {
    for statement in &object.statements {
        if let Err(error) = connection.batch(statement).await {
            tracing::debug!(%object, %error, "not made in the copy");
            return false;
        }
    }
    true
}
