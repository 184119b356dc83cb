//! The programs of MariaDB and MySQL, and what each of them wants to be told.

use crate::local_server::{Account, Error, Recipe, Settings};
use lockstep_core::Engine;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The programs of a server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Programs {
    Mariadb {
        mariadbd: PathBuf,
        /// What makes its data directory.
        install: PathBuf,
    },
    Mysql {
        /// The server, which makes its data directory itself.
        mysqld: PathBuf,
    },
}

/// The folder of MySQL's programs.
pub(super) const MYSQL_BINDIR: &str = "MYSQL_BINDIR";

/// The server programs on this machine, of MariaDB or MySQL.
#[must_use]
pub fn find_programs(engine: Engine) -> Option<Programs> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let variable = if engine == Engine::Mysql { MYSQL_BINDIR } else { "MARIADB_BINDIR" };
    let folders: Vec<PathBuf> = match std::env::var_os(variable) {
        Some(folder) => vec![folder.into()],
        // Servers are in sbin, which is on the path of administrators only.
        None => std::env::split_paths(&path).chain(["/usr/sbin".into(), "/usr/bin".into()]).collect(),
    };
    find_in(engine, &folders)
}

fn find_in(engine: Engine, folders: &[PathBuf]) -> Option<Programs> {
    let all =
        |name: &'static str| folders.iter().map(move |folder| folder.join(name)).filter(|file| file.is_file());
    if engine == Engine::Mysql {
        return Some(Programs::Mysql { mysqld: all("mysqld").find(|mysqld| is_mysql(mysqld))? });
    }
    Some(Programs::Mariadb { mariadbd: all("mariadbd").next()?, install: all("mariadb-install-db").next()? })
}

/// MariaDB installs a `mysqld` too.
fn is_mysql(mysqld: &Path) -> bool {
    let version = Command::new(mysqld).args(["--no-defaults", "--version"]).output();
    version.is_ok_and(|version| {
        version.status.success() && !String::from_utf8_lossy(&version.stdout).contains("MariaDB")
    })
}

pub(super) fn programs(engine: Engine) -> Result<Programs, Error> {
    find_programs(engine).ok_or(match engine {
        Engine::Mysql => Error::NotFound {
            server: "MySQL",
            looked_at: "looked for mysqld in MYSQL_BINDIR, PATH, /usr/sbin and /usr/bin",
            remedy: "install MySQL's server, or set MYSQL_BINDIR to the directory of its mysqld",
        },
        _ => Error::NotFound {
            server: "MariaDB",
            looked_at: "looked for mariadbd and mariadb-install-db in MARIADB_BINDIR, PATH, /usr/sbin and /usr/bin",
            remedy: "install MariaDB, e.g. `apt-get install mariadb-server`, or set MARIADB_BINDIR to their directory",
        },
    })
}

impl Programs {
    /// What the server is called.
    pub(super) fn name(&self) -> &'static str {
        match self {
            Self::Mariadb { .. } => "MariaDB",
            Self::Mysql { .. } => "MySQL",
        }
    }

    pub(super) fn server(&self) -> &Path {
        match self {
            Self::Mariadb { mariadbd, .. } => mariadbd,
            Self::Mysql { mysqld } => mysqld,
        }
    }

    /// Makes the data directory.
    pub(super) fn install(&self, account: &Account, directory: &Path) -> Result<(), Error> {
        let (program, options): (_, &[&str]) = match self {
            Self::Mariadb { install, .. } => {
                (install, &["--auth-root-authentication-method=normal", "--skip-test-db", "--skip-name-resolve"])
            }
            Self::Mysql { mysqld } => (mysqld, &["--initialize-insecure", "--secure-file-priv=NULL"]),
        };
        let options = [options, &[self.redo_log()]].concat();
        Recipe { server: self.server(), options: &options }.make(account, directory, || {
            let mut command = account.command(program);
            // It comes first, or it is not understood.
            command.arg("--no-defaults").arg(option("datadir", directory.join("data"))).args(&options);
            command.arg("--innodb-flush-method=nosync").args(self.unsynced_definitions()).env("TMPDIR", directory);
            account.run(command, &program.file_name().unwrap_or_default().to_string_lossy(), directory)
        })
    }

    fn redo_log(&self) -> &'static str {
        match self {
            Self::Mariadb { .. } => "--innodb-log-file-size=32M",
            Self::Mysql { .. } => "--innodb-redo-log-capacity=64M",
        }
    }

    /// What the server runs at each start, before it answers anybody: `more` comes last.
    pub(super) fn write_init_file(
        account: &Account,
        directory: &Path,
        password: Option<&str>,
        more: &[&str],
    ) -> Result<(), Error> {
        let user = "root@'127.0.0.1'";
        let mut text =
            format!("CREATE USER IF NOT EXISTS {user};\nGRANT ALL ON *.* TO {user} WITH GRANT OPTION;\n");
        if let Some(password) = password {
            for user in [user, "root@'localhost'"] {
                text.push_str(&format!("ALTER USER {user} IDENTIFIED BY '{password}';\n"));
            }
        }
        text.extend(more.iter().map(|statement| format!("{statement};\n")));
        account.write(&init_file(directory), &text)
    }

    /// The server's options.
    pub(super) fn arguments(&self, directory: &Path, port: u16, settings: &Settings) -> Vec<OsString> {
        let mut arguments = vec![
            "--no-defaults".into(),
            option("datadir", directory.join("data")),
            option("pid-file", directory.join("pid")),
            option("init-file", init_file(directory)),
            option("tmpdir", directory),
            option("port", port.to_string()),
            option("max-connections", settings.connections_max.to_string()),
            self.redo_log().into(),
        ];
        arguments.extend(ALWAYS.iter().chain(self.own()).map(OsString::from));
        if !settings.fsync {
            arguments.extend(UNSAFE_BUT_FAST.into_iter().chain(self.unsynced_definitions()).map(OsString::from));
        }
        if matches!(self, Self::Mysql { .. })
            && !settings.more.iter().any(|setting| setting.starts_with("log-bin="))
        {
            // There it is on by default.
            arguments.push("--skip-log-bin".into());
        }
        arguments.extend(settings.more.iter().map(|setting| OsString::from(format!("--{setting}"))));
        arguments
    }

    /// MariaDB keeps definitions outside of InnoDB, and syncs them several times in each DDL statement.
    fn unsynced_definitions(&self) -> Option<&'static str> {
        matches!(self, Self::Mariadb { .. }).then_some("--debug-no-sync")
    }

    fn own(&self) -> &'static [&'static str] {
        match self {
            Self::Mariadb { .. } => &[
                "--collation-server=utf8mb4_general_ci",
                // Otherwise DATA DIRECTORY lets a rehearsed statement create files anywhere.
                "--skip-symbolic-links",
                // The default ends recursive queries silently after a thousand rounds.
                "--max-recursive-iterations=100000000",
            ],
            Self::Mysql { .. } => &[
                // The default refuses recursive queries after a thousand rounds.
                "--cte-max-recursion-depth=100000000",
                // It listens on a port of its own, which another server may have.
                "--mysqlx=OFF",
                // Packages name a directory of theirs, without which the server does not start.
                "--secure-file-priv=NULL",
            ],
        }
    }
}

const ALWAYS: [&str; 5] = [
    "--bind-address=127.0.0.1",
    "--socket=",
    "--skip-name-resolve",
    "--character-set-server=utf8mb4",
    "--innodb-buffer-pool-size=64M",
];

/// Not 0: a killed server would lose the last second but keep its definitions, and a replica begins at the older position: it would meet
/// each `ALTER TABLE` of that second again, and stop.
const UNSAFE_BUT_FAST: [&str; 4] = [
    "--innodb-flush-method=nosync",
    "--innodb-flush-log-at-trx-commit=2",
    "--innodb-doublewrite=0",
    // MySQL's default is 1.
    "--sync-binlog=0",
];

fn init_file(directory: &Path) -> PathBuf {
    directory.join("first.sql")
}

fn option(name: &str, value: impl Into<OsString>) -> OsString {
    let mut text = OsString::from(format!("--{name}="));
    text.push(value.into());
    text
}

#[cfg(test)]
mod tests {
    use super::{Programs, find_in};
    use lockstep_core::Engine;
    use std::os::unix::fs::PermissionsExt as _;

    #[test]
    fn the_mysqld_of_mariadb_is_passed_over() {
        let root = tempfile::tempdir().unwrap();
        let folders = ["10.11.14-MariaDB-0+deb12u2", "8.4.6"].map(|version| {
            let folder = root.path().join(version);
            std::fs::create_dir(&folder).unwrap();
            std::fs::write(folder.join("mysqld"), format!("#!/bin/sh\necho 'mysqld  Ver {version} for Linux'\n"))
                .unwrap();
            std::fs::set_permissions(folder.join("mysqld"), std::fs::Permissions::from_mode(0o755)).unwrap();
            folder
        });
        assert_eq!(find_in(Engine::Mysql, &folders), Some(Programs::Mysql { mysqld: folders[1].join("mysqld") }));
        assert_eq!(find_in(Engine::Mysql, &folders[..1]), None);
    }
}
