//! Releases of PostgreSQL and MySQL other than those of this machine. They come from conda-forge, into `target/tools`, and stay there.

use crate::chore::{TEST_FEATURES, command, run};
use crate::tools;
use anyhow::{Result, ensure};
use std::process::Command;

/// A server program, and the tests that depend on its release.
struct Server {
    package: &'static str,
    /// In the package's `bin`.
    program: &'static str,
    /// Tells the tests where that is.
    variable: &'static str,
    suites: &'static [&'static str],
    /// Part of the name of its tests in them.
    test: &'static str,
    /// The suite of its adapter.
    adapter: &'static str,
}

const POSTGRES: Server = Server {
    package: "postgresql",
    program: "postgres",
    variable: "PG_BINDIR",
    suites: &["cases", "goldens", "hostile", "released"],
    test: "postgres",
    adapter: "postgres",
};

const MYSQL: Server = Server {
    package: "mysql-server",
    program: "mysqld",
    variable: "MYSQL_BINDIR",
    suites: &["cases", "goldens", "hostile", "log_copy", "released"],
    test: "mariadb_or_mysql",
    adapter: "mysql",
};

/// Needs ICU, which the packages before PostgreSQL 16 lack.
const ICU: &str = "keys_under_a_collation_that_is_not_by_bytes";

/// No plan has such a backfill before PostgreSQL 14.
const KEYLESS: &str = "a_table_without_a_key_is_gone_through";

/// The name to ask for, the server, its release, and the tests of the adapter that it cannot run.
const RELEASES: [(&str, Server, &str, &[&str]); 9] = [
    ("13", POSTGRES, "13", &[ICU, KEYLESS]),
    ("14", POSTGRES, "14", &[ICU]),
    ("15", POSTGRES, "15", &[ICU]),
    ("16", POSTGRES, "16", &[]),
    ("17", POSTGRES, "17", &[]),
    ("18", POSTGRES, "18", &[]),
    ("mysql-8.0", MYSQL, "8.0", &[]),
    ("mysql", MYSQL, "8.4", &[]),
    ("mysql-9", MYSQL, "9", &[]),
];

/// Runs what depends on the release on each of the named ones, or on all.
pub(crate) fn compatibility(names: &[String]) -> Result<()> {
    let known = RELEASES.map(|(name, ..)| name);
    for name in names {
        ensure!(known.contains(&name.as_str()), "there is no release {name} here: {}", known.join(" "));
    }
    let is_wanted = |name: &str| names.is_empty() || names.iter().any(|wanted| wanted == name);
    let mut failed = Vec::new();
    let memory = crate::test::folder_in_memory();
    for (name, server, release, skipped) in RELEASES.iter().filter(|(name, ..)| is_wanted(name)) {
        let bin = tools::from_conda_forge(&format!("server-{name}"), &[&format!("{}={release}", server.package)])?;
        run(Command::new(bin.join(server.program)).arg("--version"))?;
        let mut shared: Vec<&str> = server.suites.iter().flat_map(|suite| ["--test", suite]).collect();
        shared.extend(["--", server.test]);
        let mut adapter = vec!["--test", server.adapter, "--", "--include-ignored"];
        adapter.extend(skipped.iter().flat_map(|test| ["--skip", test]));
        for suites in [shared, adapter] {
            let mut tests = command("cargo", &["test", "--workspace", "--no-fail-fast"], &TEST_FEATURES);
            tests.envs(memory.as_ref().map(|folder| ("TMPDIR", folder.path())));
            let outcome = run(tests.args(suites).env(server.variable, &bin));
            failed.extend(outcome.err().map(|error| format!("{} {release}: {error}", server.package)));
        }
    }
    ensure!(failed.is_empty(), "{}", failed.join("\n"));
    Ok(())
}
