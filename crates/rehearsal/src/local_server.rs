//! Real servers of any engine on loopback, and what they have in common: whom their programs run as, who stops them, how a
//! start fails.

mod kept;
mod ports;
#[cfg(feature = "testing")]
mod testing;

pub(crate) use self::kept::Recipe;
pub use self::ports::free_port;
use crate::local_mysql::LocalMysql;
use crate::local_postgres::LocalPostgres;
use lockstep_core::Engine;
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

/// How long a server may take to answer.
const START_MAX: Duration = Duration::from_secs(60);
const POLL_RHYTHM: Duration = Duration::from_millis(5);
const STOP_MAX: Duration = Duration::from_secs(10);

/// Why a server could not be started.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// Its programs are not on this machine.
    #[error("no {server} server programs found ({looked_at}); {remedy}")]
    NotFound {
        server: &'static str,
        /// Where they were looked for.
        looked_at: &'static str,
        remedy: &'static str,
    },
    /// We are root and there is no user to run it as.
    #[error("{server} does not run as root, and there is no user `{user}` here; make one, or run as another user")]
    NoUser {
        server: &'static str,
        /// The missing user.
        user: &'static str,
    },
    /// A program of the server failed.
    #[error("{program} failed in {}: {output}", directory.display())]
    Program {
        program: String,
        /// The server's directory.
        directory: PathBuf,
        output: String,
    },
    /// The system refused something.
    #[error("cannot {what}: {source}")]
    System { what: String, source: std::io::Error },
    /// It started and never answered.
    #[error("the {server} server in {} does not answer after {} s; its log says: {log}", directory.display(), START_MAX.as_secs())]
    Silent {
        server: &'static str,
        /// The server's directory.
        directory: PathBuf,
        /// The end of its log.
        log: String,
    },
}

/// How a server is set up.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    /// False: faster, and a crash of the machine (not of the server) loses data. For tests.
    pub fsync: bool,
    /// Connections at most.
    pub connections_max: u32,
    /// True: the server is stopped without saving anything, and its directory is removed.
    pub temporary: bool,
    /// How far its programs give way to others: 0, not at all, to 19.
    pub niceness: u8,
    /// The administrator's password, of letters and digits. `None`: everybody on this machine is let in.
    pub password: Option<String>,
    /// Further settings, each `name=value`.
    pub more: Vec<String>,
}

impl Default for Settings {
    fn default() -> Self {
        Self { fsync: true, connections_max: 100, temporary: false, niceness: 0, password: None, more: Vec::new() }
    }
}

/// A running server of an engine that has servers. Stopped when dropped.
#[derive(Debug)]
pub enum LocalServer {
    /// See [`LocalPostgres`].
    Postgres(LocalPostgres),
    /// See [`LocalMysql`].
    Mysql(LocalMysql),
}

impl LocalServer {
    /// Makes a server in `directory`, which must be empty or not exist, and starts it. Blocks until it answers. `None` for SQLite,
    /// which needs none.
    ///
    /// # Errors
    ///
    /// See [`Error`].
    pub fn start(engine: Engine, directory: &Path, settings: &Settings) -> Result<Option<Self>, Error> {
        Ok(Some(match engine {
            Engine::Sqlite => return Ok(None),
            Engine::Postgres => Self::Postgres(LocalPostgres::start(directory, settings)?),
            Engine::Mariadb | Engine::Mysql => Self::Mysql(LocalMysql::start(engine, directory, settings)?),
        }))
    }

    /// The data source name of a database on it, as a user who may do anything.
    #[must_use]
    pub fn dsn(&self, database: &str) -> String {
        match self {
            Self::Postgres(server) => server.dsn(database),
            Self::Mysql(server) => server.dsn(database),
        }
    }

    /// Makes a database.
    ///
    /// # Errors
    ///
    /// As [`lockstep_database::plain::Connection::execute`].
    pub async fn create_database(&self, name: &str) -> Result<(), lockstep_database::Error> {
        match self {
            Self::Postgres(server) => server.create_database(name).await,
            Self::Mysql(server) => server.create_database(name).await,
        }
    }
}

/// A server and what ends it. Stopped when dropped.
#[derive(Debug)]
pub(crate) struct Running {
    server: &'static str,
    directory: PathBuf,
    /// See [`KEEPER`].
    keeper: Child,
    /// Where the server writes its process id, in the first line.
    pid_file: PathBuf,
}

/// Runs the server and stops it when its standard input ends, which it does when whoever started it drops it or dies. What
/// comes first is the directory to remove, if any, and the signal that makes the server end its sessions and stop. A server that
/// is paused or still starting misses that signal, so it is repeated; after ten seconds the server is killed.
const KEEPER: &str = r#"temporary=$1; signal=$2; shift 2; "$@" & server=$!
    (while read -r _; do :; done
     for _ in 1 2 3 4 5 6 7 8 9 10; do kill "-$signal" "$server" || exit; kill -CONT "$server"; sleep 1; done
     kill -KILL "$server") <&3 3<&- >/dev/null 2>&1 &
    exec 3<&-; wait "$server"; [ -z "$temporary" ] || rm -rf -- "$temporary""#;

/// How a server is launched.
pub(crate) struct Launch<'a> {
    pub(crate) server: &'static str,
    pub(crate) account: &'a Account,
    pub(crate) directory: &'a Path,
    pub(crate) settings: &'a Settings,
    /// What makes it end its sessions and stop.
    pub(crate) signal: &'static str,
    pub(crate) program: PathBuf,
    pub(crate) arguments: Vec<std::ffi::OsString>,
    pub(crate) pid_file: PathBuf,
}

impl Launch<'_> {
    pub(crate) fn start(self) -> Result<Running, Error> {
        let log_path = self.directory.join("log");
        let log = std::fs::File::create(&log_path).map_err(|source| system("write", &log_path, source))?;
        let errors = log.try_clone().map_err(|source| system("write", &log_path, source))?;
        let temporary =
            if self.settings.temporary { self.directory.as_os_str() } else { std::ffi::OsStr::new("") };
        let mut shell = self.account.command(Path::new("/bin/sh"));
        shell.arg("-c").arg(format!("exec 3<&0 </dev/null; {KEEPER}")).arg("keeper").arg(temporary);
        shell.arg(self.signal).arg(self.program).args(self.arguments);
        let spawned = shell.stdin(Stdio::piped()).stdout(log).stderr(errors).spawn();
        let keeper = spawned.map_err(|source| system("start the server in", self.directory, source))?;
        let directory = self.directory.to_owned();
        Ok(Running { server: self.server, directory, keeper, pid_file: self.pid_file })
    }
}

impl Running {
    /// Waits until `is_ready`, or says why it is not.
    pub(crate) fn wait_until(&mut self, is_ready: impl Fn() -> bool) -> Result<(), Error> {
        let started = Instant::now();
        loop {
            // In this order: one that ended because its port was taken must not be mistaken for whoever took it.
            let ended = self.keeper.try_wait().ok().flatten().is_some();
            if !ended && is_ready() {
                return Ok(());
            }
            if ended || started.elapsed() > START_MAX {
                let (server, directory) = (self.server, self.directory.clone());
                return Err(Error::Silent { server, directory, log: self.log_end() });
            }
            std::thread::sleep(POLL_RHYTHM);
        }
    }

    pub(crate) fn process_id(&self) -> Option<u32> {
        let file = std::fs::read_to_string(&self.pid_file).ok()?;
        file.lines().next()?.trim().parse().ok()
    }

    pub(crate) fn directory(&self) -> &Path {
        &self.directory
    }

    fn log_end(&self) -> String {
        let mut log = String::new();
        if let Ok(mut file) = std::fs::File::open(self.directory.join("log")) {
            let _ = file.read_to_string(&mut log);
        }
        let lines: Vec<&str> = log.lines().collect();
        lines[lines.len().saturating_sub(5)..].join(" | ")
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.stop();
    }
}

impl Running {
    /// Ends it if it still runs, and waits for its end.
    pub(crate) fn stop(&mut self) {
        drop(self.keeper.stdin.take());
        let started = Instant::now();
        while started.elapsed() < STOP_MAX {
            if self.keeper.try_wait().ok().flatten().is_some() {
                return;
            }
            std::thread::sleep(POLL_RHYTHM);
        }
        if let Some(process_id) = self.process_id() {
            let _ = Command::new("kill").args(["-KILL", &process_id.to_string()]).status();
        }
        let _ = self.keeper.wait();
    }
}

/// Whom the server's programs run as.
pub(crate) struct Account {
    user: &'static str,
    /// `None`: as we do.
    ids: Option<(u32, u32)>,
    niceness: u8,
}

impl Account {
    /// We ourselves, or the server's user when we are root.
    pub(crate) fn of(server: &'static str, user: &'static str, settings: &Settings) -> Result<Self, Error> {
        let niceness = settings.niceness;
        if own_user_id() != 0 {
            return Ok(Self { user, ids: None, niceness });
        }
        let accounts = std::fs::read_to_string("/etc/passwd").unwrap_or_default();
        let fields = accounts.lines().map(|line| line.split(':').collect::<Vec<_>>());
        let ids = fields
            .filter(|fields| fields.first() == Some(&user))
            .find_map(|fields| Some((fields.get(2)?.parse().ok()?, fields.get(3)?.parse().ok()?)));
        ids.map(|ids| Self { user, ids: Some(ids), niceness }).ok_or(Error::NoUser { server, user })
    }

    pub(crate) fn command(&self, program: &Path) -> Command {
        use std::os::unix::process::CommandExt as _;
        let mut command = Command::new("nice");
        command.args(["-n", &self.niceness.to_string()]).arg(program);
        // The server's language must not depend on ours, and its working directory must be one that it may enter. A Ctrl-C at
        // our terminal is for us to answer: the server stays until it is dropped.
        command.env("LC_ALL", "C.UTF-8").current_dir("/").stdin(Stdio::null()).process_group(0);
        if let Some((user, group)) = self.ids {
            command.uid(user).gid(group);
        }
        command
    }

    /// Writes a file that the account alone can read.
    pub(crate) fn write(&self, path: &Path, text: &str) -> Result<(), Error> {
        use std::io::Write as _;
        use std::os::unix::fs::OpenOptionsExt as _;
        let write = || {
            let _ = std::fs::remove_file(path);
            let mut file = std::fs::OpenOptions::new().write(true).create_new(true).mode(0o600).open(path)?;
            file.write_all(text.as_bytes())?;
            self.ids.map_or(Ok(()), |(user, group)| std::os::unix::fs::chown(path, Some(user), Some(group)))
        };
        write().map_err(|source| system("write", path, source))
    }

    /// Makes the directory, and gives it to the account alone: a server's log can hold values of rows.
    pub(crate) fn make(&self, directory: &Path) -> Result<(), Error> {
        let private = std::os::unix::fs::PermissionsExt::from_mode(0o700);
        std::fs::create_dir_all(directory)
            .and_then(|()| std::fs::set_permissions(directory, private))
            .map_err(|source| system("make", directory, source))?;
        match self.ids {
            None => Ok(()),
            Some((user, group)) => std::os::unix::fs::chown(directory, Some(user), Some(group))
                .map_err(|source| system(&format!("give to user {}", self.user), directory, source)),
        }
    }

    /// Runs a program to its end.
    pub(crate) fn run(&self, mut command: Command, name: &str, directory: &Path) -> Result<(), Error> {
        let output = command.output().map_err(|source| system(&format!("run {name} in"), directory, source))?;
        if output.status.success() {
            return Ok(());
        }
        Err(Error::Program {
            program: name.to_owned(),
            directory: directory.to_owned(),
            output: format!(
                "{} {} (every directory above it must let user {} in)",
                String::from_utf8_lossy(&output.stdout).trim(),
                String::from_utf8_lossy(&output.stderr).trim(),
                self.user
            )
            .trim_start()
            .to_owned(),
        })
    }
}

fn own_user_id() -> u32 {
    rustix::process::geteuid().as_raw()
}

pub(crate) fn system(what: &str, path: &Path, source: std::io::Error) -> Error {
    Error::System { what: format!("{what} {}", path.display()), source }
}

#[cfg(test)]
mod tests {
    use super::{Account, Launch, Settings};

    /// True when a server that runs `script` ends once its owner is gone, without any help of the owner.
    fn ends_without_its_owner(script: &str) -> bool {
        let directory = tempfile::tempdir().unwrap();
        let (pid_file, ended) = (directory.path().join("pid"), directory.path().join("ended"));
        let launch = Launch {
            server: "test",
            account: &Account { user: "nobody", ids: None, niceness: 0 },
            directory: directory.path(),
            settings: &Settings::default(),
            signal: "TERM",
            program: "/bin/sh".into(),
            arguments: vec!["-c".into(), script.into(), pid_file.clone().into(), ended.clone().into()],
            pid_file: pid_file.clone(),
        };
        let mut running = launch.start().unwrap();
        running.wait_until(|| pid_file.exists()).unwrap();
        drop(running.keeper.stdin.take());
        running.wait_until(|| ended.exists()).is_ok() || ended.exists()
    }

    #[test]
    fn a_server_that_misses_the_first_signal_does_not_outlive_its_owner() {
        let on_second = r#"trap 'trap ": > $1; exit" TERM' TERM; echo $$ > "$0"; while :; do sleep 0.1; done"#;
        assert!(ends_without_its_owner(on_second));
        let paused = r#"trap ': > "$1"; exit' TERM; (sleep 0.1; echo $$ > "$0") & kill -STOP $$; while :; do sleep 0.1; done"#;
        assert!(ends_without_its_owner(paused));
    }
}
