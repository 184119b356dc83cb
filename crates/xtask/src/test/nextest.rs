//! Runs tests with cargo-nextest: each in a process of its own, so that stories that wait overlap with suites that compute.

use super::Programs;
use crate::chore::{command, run};
use crate::release::root;
use crate::{timing, tools};
use anyhow::{Context as _, Result};
use rustix::fs::{StatVfsMountFlags, statvfs};
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;
use tempfile::TempDir;

const NEXTEST: &str = "cargo-nextest=0.9";

/// How many tests run at once.
const THREADS: &str = "NEXTEST_TEST_THREADS";

/// Most tests wait for much of their time.
const THREADS_PER_CORE: usize = 3;

/// A file system in memory.
const MEMORY: &str = "/dev/shm";

/// Enough for the servers of all tests that run at once.
const FREE_MEMORY_BYTES_MIN: u64 = 4 << 30;

/// The runner of some test programs.
pub(crate) struct Nextest<'a> {
    executable: PathBuf,
    programs: &'a Programs,
    memory: Option<TempDir>,
}

impl<'a> Nextest<'a> {
    pub(crate) fn install(programs: &'a Programs) -> Result<Self> {
        let executable = tools::from_conda_forge("nextest", &[NEXTEST])?.join("cargo-nextest");
        Ok(Self { executable, programs, memory: folder_in_memory() })
    }

    /// The command that runs a profile of `tests/nextest.toml`.
    pub(crate) fn command(&self, profile: &str) -> Result<Command> {
        let run = ["nextest", "run", "--config-file", "tests/nextest.toml", "--profile", profile];
        let mut nextest = command(&self.executable, &run, &[]);
        nextest.args(self.programs.nextest_arguments());
        if std::env::var_os(THREADS).is_none() {
            nextest.env(THREADS, (std::thread::available_parallelism()?.get() * THREADS_PER_CORE).to_string());
        }
        nextest.envs(self.memory.as_ref().map(|folder| ("TMPDIR", folder.path())));
        if self.programs.need_servers() {
            tools::add_node(&mut nextest)?;
        }
        Ok(nextest)
    }

    /// Runs a profile, records the time of each test, and returns their number. With `mysql`, that server takes MariaDB's place.
    pub(super) fn run(&self, profile: &str, rest: &[String], mysql: Option<&Path>) -> Result<usize> {
        let report = root().join("target/nextest").join(profile).join("junit.xml");
        if report.exists() {
            fs::remove_file(&report)?;
        }
        let mut nextest = self.command(profile)?;
        nextest.arg("--no-tests=pass").args(rest);
        if let Some(folder) = mysql {
            nextest.arg("--run-ignored=all").env("MYSQL_BINDIR", folder);
        }
        let outcome = run(&mut nextest);
        let count = read_times(&report).map(|times| {
            let place = if mysql.is_some() { " (on MySQL)" } else { "" };
            times.iter().for_each(|(name, time)| timing::record_test(format!("{name}{place}"), *time));
            times.len()
        });
        outcome.and(count)
    }
}

/// The names and times of the tests in a JUnit report.
fn read_times(report: &Path) -> Result<Vec<(String, Duration)>> {
    let text = fs::read_to_string(report).with_context(|| format!("cannot read {}", report.display()))?;
    let document = roxmltree::Document::parse(&text)?;
    let time = |case: roxmltree::Node<'_, '_>| {
        let seconds = case.attribute("time")?.parse().ok()?;
        Some((case.attribute("name")?.to_owned(), Duration::try_from_secs_f64(seconds).ok()?))
    };
    Ok(document.descendants().filter(|node| node.has_tag_name("testcase")).filter_map(time).collect())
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
