//! Real PostgreSQL servers on loopback, for rehearsals, captures, the demo and tests.
//!
//! A server lives in a directory of its own, takes connections from 127.0.0.1 only, without a password unless it has one, and is stopped when its value is dropped or
//! the process that started it ends, however it ends.
//! PostgreSQL refuses to run as root, so there the server runs as user `postgres`, who must be able to reach the directory.

#[cfg(feature = "testing")]
mod testing;

use crate::local_server::{Account, Launch, Recipe, Running, free_port, system};
pub use crate::local_server::{Error, Settings};
use lockstep_database::blueprint::ADMINISTRATOR;
use lockstep_database::postgres_programs;
use std::net::{Ipv4Addr, TcpStream};
use std::path::{Path, PathBuf};

const SERVER: &str = "PostgreSQL";

/// Whom it runs as where we are root.
const USER: &str = "postgres";

/// A running server. Stopped when dropped.
#[derive(Debug)]
pub struct LocalPostgres {
    #[cfg_attr(not(feature = "testing"), expect(dead_code, reason = "only a restart or a standby needs them"))]
    programs: PathBuf,
    settings: Settings,
    port: u16,
    running: Running,
}

impl LocalPostgres {
    /// Makes a server in `directory`, which must be empty or not exist, and starts it. Blocks until it answers.
    ///
    /// # Errors
    ///
    /// See [`Error`]; none is retryable without a change of the machine.
    pub fn start(directory: &Path, settings: &Settings) -> Result<Self, Error> {
        Self::start_with(&programs()?, directory, settings)
    }

    /// As [`Self::start`], with the programs of one release: the directory of its `initdb` and `postgres`.
    ///
    /// # Errors
    ///
    /// As [`Self::start`].
    pub fn start_with(programs: &Path, directory: &Path, settings: &Settings) -> Result<Self, Error> {
        let account = Account::of(SERVER, USER, settings)?;
        account.make(directory)?;
        initialise(programs, &account, directory, settings)?;
        Self::run(programs.to_owned(), directory, free_port()?, settings)
    }

    fn run(programs: PathBuf, directory: &Path, port: u16, settings: &Settings) -> Result<Self, Error> {
        let account = Account::of(SERVER, USER, settings)?;
        let running = launch(&programs, &account, directory, port, settings)?;
        let mut server = Self { programs, settings: settings.clone(), port, running };
        server.wait_until_it_answers()?;
        Ok(server)
    }

    fn wait_until_it_answers(&mut self) -> Result<(), Error> {
        let (data, port) = (self.running.directory().join("data"), self.port);
        self.running.wait_until(|| answers(&data, port))
    }

    /// The port on 127.0.0.1.
    #[must_use]
    pub fn port(&self) -> u16 {
        self.port
    }

    /// The data source name of a database on it, as the superuser.
    #[must_use]
    pub fn dsn(&self, database: &str) -> String {
        let password = self.settings.password.as_ref().map(|password| format!(" password={password}"));
        let user = administrator(&self.settings);
        format!("host=127.0.0.1 port={} user={user} dbname={database}{}", self.port, password.unwrap_or_default())
    }

    /// Makes a database.
    ///
    /// # Errors
    ///
    /// As [`lockstep_database::plain::Connection::execute`].
    pub async fn create_database(&self, name: &str) -> Result<(), lockstep_database::Error> {
        let connection =
            lockstep_database::plain::connect(lockstep_core::Engine::Postgres, &self.dsn("postgres")).await?;
        connection
            .batch(&format!("CREATE DATABASE {}", lockstep_sql::quote(lockstep_core::Engine::Postgres, name)))
            .await
    }
}

/// The server itself says so, in the eighth line of the file with its process id: written anew before it listens.
fn answers(data: &Path, port: u16) -> bool {
    const STATE: usize = 7;
    if TcpStream::connect((Ipv4Addr::LOCALHOST, port)).is_err() {
        return false;
    }
    let file = std::fs::read_to_string(data.join("postmaster.pid")).unwrap_or_default();
    file.lines().nth(STATE).is_some_and(|state| matches!(state.trim(), "ready" | "standby"))
}

fn programs() -> Result<PathBuf, Error> {
    find_programs().ok_or(Error::NotFound {
        server: SERVER,
        looked_at: "looked at PG_BINDIR, /usr/lib/postgresql/*/bin and PATH",
        remedy: "install PostgreSQL, e.g. `apt-get install postgresql`, or set PG_BINDIR to the directory of `initdb` and `postgres`",
    })
}

/// What makes and runs a server.
const OF_SERVER: [&str; 2] = ["initdb", "postgres"];

/// The directory of the server programs of a major release, or else of the newest ones on this machine.
#[must_use]
pub fn find_programs_of(release: u32) -> Option<PathBuf> {
    postgres_programs::find(Some(release), &OF_SERVER)
}

/// The directory of the newest server programs on this machine.
#[must_use]
pub fn find_programs() -> Option<PathBuf> {
    postgres_programs::find(None, &OF_SERVER)
}

fn administrator(settings: &Settings) -> &'static str {
    if settings.password.is_some() { ADMINISTRATOR } else { "postgres" }
}

fn initialise(programs: &Path, account: &Account, directory: &Path, settings: &Settings) -> Result<(), Error> {
    let (server, data, user) = (programs.join("postgres"), directory.join("data"), administrator(settings));
    // A password does not leave this machine. Proving it without showing it takes a program that is not optimised a second each time.
    let method = if settings.password.is_some() { "--auth-host=password" } else { "--auth-host=trust" };
    let options = ["--encoding=UTF8", "--no-sync", "--username", user, "--auth-local=reject", method];
    Recipe { server: &server, options: &options }.make(account, directory, || {
        let mut initdb = account.command(&programs.join("initdb"));
        initdb.args(options).arg("-D").arg(&data);
        account.run(initdb, "initdb", &data)
    })?;

    let Some(password) = &settings.password else { return Ok(()) };
    let file = directory.join("first.sql");
    account.write(&file, &format!("ALTER ROLE {user} PASSWORD '{password}'\n"))?;
    // In this mode, the server does not listen.
    let mut alone = account.command(&server);
    alone.args(["--single", "-F", "-c", "exit_on_error=on", "-D"]).arg(&data).arg("postgres");
    alone.stdin(std::fs::File::open(&file).map_err(|source| system("read", &file, source))?);
    account.run(alone, "postgres --single", &data)
}

fn launch(
    programs: &Path,
    account: &Account,
    directory: &Path,
    port: u16,
    settings: &Settings,
) -> Result<Running, Error> {
    let data = directory.join("data");
    let switch = |on: bool| if on { "on" } else { "off" };
    let mut arguments = vec!["-D".into(), data.clone().into_os_string(), "-p".into(), port.to_string().into()];
    for setting in [
        "listen_addresses=127.0.0.1".to_owned(),
        "unix_socket_directories=".to_owned(),
        format!("max_connections={}", settings.connections_max),
        format!("fsync={}", switch(settings.fsync)),
        format!("full_page_writes={}", switch(settings.fsync)),
    ]
    .iter()
    .chain(&settings.more)
    {
        arguments.extend(["-c".into(), setting.into()]);
    }
    // An immediate shutdown, or a fast one, after which the directory needs no recovery.
    let signal = if settings.temporary { "QUIT" } else { "INT" };
    let (program, pid_file) = (programs.join("postgres"), data.join("postmaster.pid"));
    Launch { server: SERVER, account, directory, settings, signal, program, arguments, pid_file }.start()
}
