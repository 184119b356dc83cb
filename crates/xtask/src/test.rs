//! Sets up what the tests need, and runs them.
//!
//! Deliberately absent: running test programs side by side. The agents of one program fill two cores, and miss their heartbeats
//! when they get less.

use crate::chore::{TEST_FEATURES, command, run};
use crate::{servers, tools};
use anyhow::Result;
use rustix::fs::{StatVfsMountFlags, statvfs};
use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use tempfile::TempDir;

/// Reads what is planned for PostgreSQL.
const SQUAWK: &str = "squawk-cli==2.70.0";

/// The frameworks whose migrations are captured, with their drivers.
const PYTHON_FRAMEWORKS: [&str; 7] = [
    "alembic==1.20.1",
    "dj-database-url==3.2.0",
    "Django==5.2.20",
    "django-tenants==4.0.1",
    "psycopg[binary]==3.3.11",
    "PyMySQL==1.2.4",
    "SQLAlchemy==2.1.10",
];
const NODE_FRAMEWORKS: [&str; 2] = ["knex@3.3.0", "pg@8.23.1"];

/// The tests that run again on MySQL: the adapter's, the copies, the cases, and a cluster story.
const ON_MYSQL: [&str; 3] = [
    "--test mysql --test log_copy",
    "--test cases -- --exact mariadb_or_mysql",
    "--test cluster -- a_copy_by_the_log",
];

/// If it is set, the tests fail without MySQL.
const REQUIRE_MYSQL: &str = "LOCKSTEP_REQUIRE_MYSQL";

/// How many tests of one program run at once.
const THREADS: &str = "RUST_TEST_THREADS";

/// A file system in memory.
const MEMORY: &str = "/dev/shm";

/// Enough for the servers of all tests that run at once.
const FREE_MEMORY_BYTES_MIN: u64 = 4 << 30;

/// Runs all tests, or those that `arguments` select for `cargo test`.
pub(crate) fn test(arguments: &[String]) -> Result<()> {
    servers::set_up()?;
    tools::from_pypi("squawk", &[SQUAWK])?;
    tools::from_pypi("python-frameworks", &PYTHON_FRAMEWORKS)?;
    tools::from_npm("node-frameworks", &NODE_FRAMEWORKS)?;
    // The cluster tests start agents as processes of their own: the program must be there before they run.
    let program = build()?;
    let (memory, cores) = (folder_in_memory(), std::thread::available_parallelism()?.get());
    let tests = || {
        let mut tests = command("cargo", &["test", "--workspace", "--no-fail-fast"], &TEST_FEATURES);
        // Most tests wait for part of their time.
        tests.envs(std::env::var_os(THREADS).is_none().then(|| (THREADS, (cores + 1).to_string())));
        tests.envs(memory.as_ref().map(|folder| ("TMPDIR", folder.path())));
        tests
    };
    run(tools::add_node(tests().args(arguments))?)?;
    if !arguments.is_empty() {
        return Ok(());
    }
    clients(&program)?;
    match mysql() {
        Ok(bin) => {
            ON_MYSQL.iter().try_for_each(|suite| run(tests().args(suite.split(' ')).env("MYSQL_BINDIR", &bin)))
        }
        Err(error) if std::env::var_os(REQUIRE_MYSQL).is_some() => Err(error),
        Err(error) => {
            eprintln!("MySQL was left out, because it cannot be installed from conda-forge: {error:#}");
            Ok(())
        }
    }
}

/// Agents sync each write, and goldens create thousands of databases. `None`: `TMPDIR` is set, or the memory does not suit.
pub(crate) fn folder_in_memory() -> Option<TempDir> {
    let memory = statvfs(MEMORY).ok().filter(|_| std::env::var_os("TMPDIR").is_none())?;
    if memory.f_bavail * memory.f_frsize < FREE_MEMORY_BYTES_MIN
        || memory.f_flag.contains(StatVfsMountFlags::NOEXEC)
    {
        return None;
    }
    let folder = tempfile::tempdir_in(MEMORY).ok()?;
    // As /tmp: servers run as other users.
    std::fs::set_permissions(folder.path(), Permissions::from_mode(0o1777)).ok()?;
    Some(folder)
}

/// Runs the stories of these real applications, or of all.
pub(crate) fn applications(names: &[String]) -> Result<()> {
    servers::set_up()?;
    let program = build()?;
    run(command("python3", &["tests/applications/real/run.py"], &[]).args(names).env("LOCKSTEP_PROGRAM", program))
}

pub(crate) fn debezium() -> Result<()> {
    servers::install(&["default-jre-headless"])?;
    let python = tools::from_pypi("debezium", &["pydbzengine==3.6.3.0"])?.join("python");
    let mut test = command("cargo", &["test", "--workspace", "--test", "log_copy"], &TEST_FEATURES);
    run(test.args(["--", "--ignored"]).env("MYSQL_BINDIR", mysql()?).env("LOCKSTEP_DEBEZIUM_PYTHON", python))
}

/// The folder of MySQL's programs.
fn mysql() -> Result<PathBuf> {
    tools::from_conda_forge("server-mysql", &["mysql-server=8.4"])
}

/// Builds the tests and the program, and returns the program's path. Without the tests, the libraries would get other features.
fn build() -> Result<PathBuf> {
    run(&mut command("cargo", &["build", "--workspace", "--bins", "--tests", "--examples"], &TEST_FEATURES))?;
    Ok(std::env::current_exe()?.with_file_name("lockstep"))
}

/// The packages for other languages.
fn clients(program: &Path) -> Result<()> {
    run(tools::add_node(command("bash", &["clients/check"], &[]).env("LOCKSTEP_PROGRAM", program))?)
}
