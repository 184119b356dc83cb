//! Sets up what the tests need, and runs them.
//!
//! Deliberately absent: running test programs side by side. The agents of one program fill two cores, and miss their heartbeats
//! when they get less.

use crate::chore::{TEST_FEATURES, command, run};
use crate::{servers, tools};
use anyhow::Result;

/// Reads what is planned for PostgreSQL.
const SQUAWK: &str = "squawk-cli==2.70.0";

/// The frameworks whose migrations are captured, with their drivers.
const PYTHON_FRAMEWORKS: [&str; 6] = [
    "alembic==1.20.1",
    "dj-database-url==3.2.0",
    "Django==5.2.20",
    "psycopg[binary]==3.3.11",
    "PyMySQL==1.2.4",
    "SQLAlchemy==2.1.10",
];
const NODE_FRAMEWORKS: [&str; 2] = ["knex@3.3.0", "pg@8.23.1"];

/// How many tests of one program run at once.
const THREADS: &str = "RUST_TEST_THREADS";

/// Runs all tests, or those that `arguments` select for `cargo test`.
pub(crate) fn test(arguments: &[String]) -> Result<()> {
    servers::set_up()?;
    tools::from_pypi("squawk", &[SQUAWK])?;
    tools::from_pypi("python-frameworks", &PYTHON_FRAMEWORKS)?;
    tools::from_npm("node-frameworks", &NODE_FRAMEWORKS)?;
    // The cluster tests start agents as processes of their own: the program must be there before they run.
    run(&mut command("cargo", &["build", "--workspace", "--bins", "--tests", "--examples"], &TEST_FEATURES))?;
    let mut tests = command("cargo", &["test", "--workspace", "--no-fail-fast"], &TEST_FEATURES);
    if std::env::var_os(THREADS).is_none() {
        // Most tests wait for part of their time.
        tests.env(THREADS, (std::thread::available_parallelism()?.get() + 1).to_string());
    }
    run(tools::add_node(tests.args(arguments))?)?;
    if arguments.is_empty() { clients() } else { Ok(()) }
}

/// The packages for other languages, against the program that the tests have built. It lies beside this one.
fn clients() -> Result<()> {
    let program = std::env::current_exe()?.with_file_name("lockstep");
    run(tools::add_node(command("bash", &["clients/check"], &[]).env("LOCKSTEP_PROGRAM", program))?)
}
