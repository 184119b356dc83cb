//! What the tests run beside the agents: database servers, which they start themselves, so only the programs must be there, frameworks, a browser, and what
//! gives a process a wrong clock.

use crate::chore::run;
use anyhow::{Result, bail};
use std::path::{Path, PathBuf};
use std::process::Command;

/// A server whose programs the tests need, or a library.
struct Server {
    name: &'static str,
    /// Debian's packages, with spaces between them.
    packages: &'static str,
    /// What to do where it cannot be installed.
    remedy: &'static str,
    is_there: fn() -> bool,
}

const PYTHON: Server = Server {
    name: "Python",
    packages: "python3 python3-venv ca-certificates",
    remedy: "install Python 3.10 or later, with venv and pip",
    is_there: || succeeds("python3", ["-c", "import ensurepip, ssl, venv"]),
};

const LARAVEL: Server = Server {
    name: "Laravel",
    packages: "php-cli php-laravel-framework php-mysql php-pgsql",
    remedy: "install PHP with its drivers for PostgreSQL and MySQL, and Laravel's components on its include path",
    is_there: || {
        succeeds(
            "php",
            ["-r", "require 'Illuminate/Database/autoload.php'; exit((int) !extension_loaded('pdo_pgsql'));"],
        )
    },
};

const SERVERS: [Server; 10] = [
    Server {
        name: "PostgreSQL",
        packages: "postgresql",
        remedy: "install PostgreSQL 13 or later, or set PG_BINDIR to where initdb is",
        is_there: has_postgres,
    },
    Server {
        name: "MariaDB",
        packages: "mariadb-server",
        remedy: "install MariaDB 10.5 or later, or set MARIADB_BINDIR to where mariadbd and mariadb-install-db are",
        is_there: has_mariadb,
    },
    Server {
        name: "SQLite's shell",
        packages: "sqlite3",
        remedy: "install it, so that `sqlite3` is on the PATH",
        is_there: || succeeds("sqlite3", [":memory:", "SELECT 1"]),
    },
    Server {
        name: "curl, jq, kill or script",
        packages: "curl jq procps bsdutils",
        remedy: "install curl, jq, `kill` of procps, and `script` of util-linux",
        is_there: || {
            let programs = ["curl", "jq", "kill", "script"];
            programs.iter().all(|program| Command::new(program).arg("--version").output().is_ok())
        },
    },
    Server {
        name: "PgBouncer",
        packages: "pgbouncer",
        remedy: "install PgBouncer, or set PGBOUNCER_BINDIR to where pgbouncer is",
        is_there: has_pgbouncer,
    },
    Server {
        name: "Chromium",
        packages: "chromium",
        remedy: "install Chromium, so that `chromium` is on the PATH",
        is_there: has_chromium,
    },
    Server {
        name: "libfaketime",
        packages: "faketime",
        remedy: "install libfaketime, so that it is at /usr/$LIB/faketime as on Debian",
        is_there: has_faketime,
    },
    Server {
        name: "Django",
        packages: "python3-django python3-psycopg python3-psycopg2",
        remedy: "install Django, psycopg and psycopg2 for /usr/bin/python3",
        is_there: || succeeds("/usr/bin/python3", ["-c", "import django, psycopg, psycopg2"]),
    },
    PYTHON,
    Server {
        name: "Rails",
        packages: "ruby ruby-activerecord ruby-railties ruby-pg ruby-mysql2",
        remedy: "install the gems activerecord, railties, pg and mysql2 for /usr/bin/ruby",
        is_there: || {
            succeeds("/usr/bin/ruby", ["-e", "require 'active_record/railtie'; require 'pg'; require 'mysql2'"])
        },
    },
];

/// Installs the server programs that are missing and can be installed; says what to do where not.
pub(crate) fn set_up() -> Result<()> {
    set_up_missing(&SERVERS)
}

/// As [`set_up`], but only what installs packages from PyPI.
pub(crate) fn set_up_python() -> Result<()> {
    set_up_missing(&[PYTHON])
}

/// The same for Laravel.
pub(crate) fn set_up_laravel() -> Result<()> {
    set_up_missing(&[LARAVEL])
}

fn set_up_missing(needed: &[Server]) -> Result<()> {
    let missing: Vec<&Server> = needed.iter().filter(|server| !(server.is_there)()).collect();
    let Some(first) = missing.first() else { return Ok(()) };
    if !Path::new("/usr/bin/apt-get").exists() {
        bail!("no {} found: {}", first.name, first.remedy);
    }
    install(&missing.iter().flat_map(|server| server.packages.split(' ')).collect::<Vec<_>>())?;
    match missing.iter().find(|server| !(server.is_there)()) {
        None => Ok(()),
        Some(server) => bail!("{} was installed, but is not found: {}", server.name, server.remedy),
    }
}

/// Installs packages of Debian.
pub(crate) fn install(packages: &[&str]) -> Result<()> {
    apt_get(&["update", "--quiet"])?;
    apt_get(&[&["install", "--quiet", "--yes", "--no-install-recommends"], packages].concat())
}

/// Runs it as root.
pub(crate) fn apt_get(arguments: &[&str]) -> Result<()> {
    let mut apt_get = Command::new(if is_root() { "env" } else { "sudo" });
    run(apt_get.args(["DEBIAN_FRONTEND=noninteractive", "apt-get"]).args(arguments))
}

pub(crate) fn is_root() -> bool {
    rustix::process::geteuid().is_root()
}

fn succeeds(program: &str, arguments: [&str; 2]) -> bool {
    Command::new(program).args(arguments).output().is_ok_and(|output| output.status.success())
}

fn has_postgres() -> bool {
    let packaged = std::fs::read_dir("/usr/lib/postgresql").into_iter().flatten().flatten();
    let mut folders = folders("PG_BINDIR").into_iter().chain(packaged.map(|version| version.path().join("bin")));
    folders.any(|folder| folder.join("initdb").exists())
}

fn has_chromium() -> bool {
    Command::new("chromium").arg("--version").output().is_ok()
}

fn has_mariadb() -> bool {
    let folders = folders("MARIADB_BINDIR");
    let has = |name: &str| {
        let usual = [PathBuf::from("/usr/sbin"), PathBuf::from("/usr/bin")];
        folders.iter().chain(&usual).any(|folder| folder.join(name).exists())
    };
    has("mariadbd") && has("mariadb-install-db")
}

fn has_pgbouncer() -> bool {
    let mut folders = folders("PGBOUNCER_BINDIR").into_iter().chain([PathBuf::from("/usr/sbin")]);
    folders.any(|folder| folder.join("pgbouncer").exists())
}

fn has_faketime() -> bool {
    let of_architectures = std::fs::read_dir("/usr/lib").into_iter().flatten().flatten().map(|entry| entry.path());
    let mut folders = of_architectures.chain([PathBuf::from("/usr/lib"), PathBuf::from("/usr/lib64")]);
    folders.any(|folder| folder.join("faketime/libfaketimeMT.so.1").exists())
}

/// The folder that somebody chose, and those on the path.
fn folders(variable: &str) -> Vec<PathBuf> {
    let chosen = std::env::var_os(variable).map(PathBuf::from);
    let path = std::env::var_os("PATH").unwrap_or_default();
    chosen.into_iter().chain(std::env::split_paths(&path)).collect()
}
