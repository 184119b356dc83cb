//! Real servers of MariaDB and MySQL on loopback, for rehearsals, captures, the demo and tests.
//!
//! A server lives in a directory of its own, lets `root` in from 127.0.0.1 and nobody else, without a password unless it has one, and is stopped
//! when its value is dropped or the process that started it ends, however it ends. It knows nothing of the machine's own
//! configuration. Where we are root it runs as user `mysql`, who must be able to reach the directory.

mod programs;
#[cfg(feature = "testing")]
mod testing;

pub use self::programs::{Programs, find_programs};
#[cfg(feature = "testing")]
pub use self::testing::{chosen, replicated};
use crate::local_server::{Account, Launch, Running, free_port};
pub use crate::local_server::{Error, Settings};
use lockstep_core::Engine;
use std::io::Read as _;
use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::path::Path;
use std::time::Duration;

/// How long a server that is up takes to greet, at most.
const GREETING_MAX: Duration = Duration::from_secs(2);

/// Whom it runs as where we are root.
const USER: &str = "mysql";

/// A running server. Stopped when dropped.
#[derive(Debug)]
#[cfg_attr(
    not(feature = "testing"),
    expect(dead_code, reason = "only tests use its programs and its process after the start")
)]
pub struct LocalMysql {
    engine: Engine,
    programs: Programs,
    settings: Settings,
    port: u16,
    running: Running,
}

impl LocalMysql {
    /// Makes a server of MariaDB or MySQL in `directory`, which must be empty or not exist, and starts it. Blocks until it answers.
    ///
    /// # Errors
    ///
    /// See [`Error`]; none is retryable without a change of the machine.
    pub fn start(engine: Engine, directory: &Path, settings: &Settings) -> Result<Self, Error> {
        let programs = programs::programs(engine)?;
        make(&programs, directory, settings, &[])?;
        Self::run(engine, programs, directory, free_port()?, settings)
    }

    fn run(
        engine: Engine,
        programs: Programs,
        directory: &Path,
        port: u16,
        settings: &Settings,
    ) -> Result<Self, Error> {
        let account = Account::of(programs.name(), USER, settings)?;
        let mut running = launch(&programs, &account, directory, port, settings)?;
        running.wait_until(|| greets(port))?;
        Ok(Self { engine, programs, settings: settings.clone(), port, running })
    }

    /// Which of the two it is.
    #[must_use]
    pub fn engine(&self) -> Engine {
        self.engine
    }

    /// The port on 127.0.0.1.
    #[must_use]
    pub fn port(&self) -> u16 {
        self.port
    }

    /// The data source name of a database on it, as a user who may do anything.
    #[must_use]
    pub fn dsn(&self, database: &str) -> String {
        let password = self.settings.password.as_ref().map(|password| format!(":{password}"));
        format!("mysql://root{}@127.0.0.1:{}/{database}", password.unwrap_or_default(), self.port)
    }

    /// Makes a database.
    ///
    /// # Errors
    ///
    /// As [`lockstep_database::plain::Connection::execute`].
    pub async fn create_database(&self, name: &str) -> Result<(), lockstep_database::Error> {
        let connection = lockstep_database::plain::connect(self.engine, &self.dsn("mysql")).await?;
        connection.batch(&format!("CREATE DATABASE {}", lockstep_sql::quote(self.engine, name))).await
    }
}

/// True when the server sends a greeting, and not an error.
fn greets(port: u16) -> bool {
    const PROTOCOL_VERSION: u8 = 10;
    let address = SocketAddr::from((Ipv4Addr::LOCALHOST, port));
    let Ok(mut stream) = TcpStream::connect_timeout(&address, GREETING_MAX) else { return false };
    let mut greeting = [0; 5];
    stream.set_read_timeout(Some(GREETING_MAX)).is_ok()
        && stream.read_exact(&mut greeting).is_ok()
        && greeting[4] == PROTOCOL_VERSION
}

/// Makes the directory of a server, with what the server runs at each start.
fn make(programs: &Programs, directory: &Path, settings: &Settings, at_start: &[&str]) -> Result<(), Error> {
    let account = Account::of(programs.name(), USER, settings)?;
    account.make(directory)?;
    programs.install(&account, directory)?;
    Programs::write_init_file(&account, directory, settings.password.as_deref(), at_start)
}

fn launch(
    programs: &Programs,
    account: &Account,
    directory: &Path,
    port: u16,
    settings: &Settings,
) -> Result<Running, Error> {
    // An orderly shutdown takes seconds.
    let signal = if settings.temporary { "KILL" } else { "TERM" };
    let (server, pid_file) = (programs.name(), directory.join("pid"));
    let (program, arguments) = (programs.server().to_owned(), programs.arguments(directory, port, settings));
    Launch { server, account, directory, settings, signal, program, arguments, pid_file }.start()
}
