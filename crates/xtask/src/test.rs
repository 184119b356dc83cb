//! Sets up what the tests need, and runs them.
//!
//! Tests of clusters mostly wait for elections and leases, and fail when they get no processor in time. Tests of plans compute, and
//! do not mind. So they run side by side in two lanes, and the computing lane has a low priority.
//!
//! Deliberately absent: a second lane of clusters. Unoptimised agents under traffic fill two cores, and then miss their heartbeats.

use crate::chore::{TEST_FEATURES, command, run};
use crate::release::root;
use crate::{servers, tools};
use anyhow::{Context as _, Result, ensure};
use cargo_metadata::MetadataCommand;
use std::collections::BTreeSet;
use std::io::Seek as _;
use std::process::Command;
use std::time::{Duration, Instant};

/// Reads what is planned for PostgreSQL.
const SQUAWK: &str = "squawk-cli==2.70.0";

/// Test programs that compute, and have no deadline.
const COMPUTING: [&str; 12] = [
    "releases",
    "goldens",
    "cases",
    "killed",
    "hostile",
    "cascades",
    "two_clients",
    "rules",
    "plans",
    "squawk",
    "footprint",
    "log_model",
];

/// Runs all tests, or those that `arguments` select for `cargo test`.
pub(crate) fn test(arguments: &[String]) -> Result<()> {
    servers::set_up()?;
    tools::from_pypi("squawk", &[SQUAWK])?;
    // The cluster tests start agents as processes of their own: the program must be there before they run.
    run(&mut command("cargo", &["build", "--workspace", "--bins", "--tests", "--examples"], &TEST_FEATURES))?;
    if !arguments.is_empty() {
        return run(cargo_test(&[])?.args(arguments));
    }

    let lanes = lanes()?;
    let reports: Vec<Report> = std::thread::scope(|scope| {
        let run_lane = |lane: Vec<Job>| scope.spawn(|| Vec::from_iter(lane.into_iter().map(Job::run)));
        let running: Vec<_> = lanes.into_iter().map(run_lane).collect();
        running.into_iter().flat_map(|lane| lane.join().expect("a lane does not panic")).collect()
    });
    for Report { name, duration, outcome } in &reports {
        println!("{:>5} s  {}  {name}", duration.as_secs(), if outcome.is_ok() { "ok    " } else { "FAILED" });
    }
    let failures: Vec<String> = reports
        .into_iter()
        .filter_map(|report| Some(format!("{}: {:#}", report.name, report.outcome.err()?)))
        .collect();
    ensure!(failures.is_empty(), "tests failed:\n{}", failures.join("\n"));
    Ok(())
}

fn lanes() -> Result<[Vec<Job>; 2]> {
    let job = |name: &str, targets: &[&str]| Ok(Job { name: name.to_owned(), command: cargo_test(targets)? });
    let program = |name: &str| job(name, &["--test", name]);

    let computing = COMPUTING.into_iter().map(program).chain([job("examples in docs", &["--doc"])]);
    let computing = computing.map(|job| job.map(Job::with_low_priority)).collect::<Result<_>>()?;

    let programs = test_programs()?;
    let waiting = programs.iter().map(String::as_str).filter(|name| !COMPUTING.contains(name)).map(program);
    let mut waiting = waiting.collect::<Result<Vec<_>>>()?;
    waiting.push(job("unit tests", &["--lib", "--bins"])?);
    waiting.push(Job { name: "clients".to_owned(), command: clients()? });
    Ok([computing, waiting])
}

/// Programs of one name in several crates run together.
fn test_programs() -> Result<BTreeSet<String>> {
    let metadata = MetadataCommand::new().current_dir(root()).no_deps().exec()?;
    let targets = metadata.packages.into_iter().flat_map(|package| package.targets);
    Ok(targets.filter(cargo_metadata::Target::is_test).map(|target| target.name).collect())
}

fn cargo_test(targets: &[&str]) -> Result<Command> {
    let mut cargo = command("cargo", &["test", "--workspace", "--no-fail-fast"], &TEST_FEATURES);
    tools::add_node(cargo.args(targets))?;
    Ok(cargo)
}

/// The packages for other languages, against the program that the tests have built. It lies beside this one.
fn clients() -> Result<Command> {
    let mut check = command("bash", &["clients/check"], &[]);
    tools::add_node(check.env("LOCKSTEP_PROGRAM", std::env::current_exe()?.with_file_name("lockstep")))?;
    Ok(check)
}

struct Job {
    name: String,
    command: Command,
}

struct Report {
    name: String,
    duration: Duration,
    outcome: Result<()>,
}

impl Job {
    fn with_low_priority(self) -> Self {
        let mut nice = command("nice", &["-n", "10"], &[]);
        nice.arg(self.command.get_program()).args(self.command.get_args());
        Self { command: nice, ..self }
    }

    fn run(self) -> Report {
        let began = Instant::now();
        let outcome = run_and_print_at_once(self.command);
        Report { name: self.name, duration: began.elapsed(), outcome }
    }
}

/// Holds the output back until the command has ended, so that lanes do not mix their lines.
fn run_and_print_at_once(mut command: Command) -> Result<()> {
    let mut log = tempfile::tempfile()?;
    let status = command.stdout(log.try_clone()?).stderr(log.try_clone()?).status().context("cannot start")?;
    log.rewind()?;
    std::io::copy(&mut log, &mut std::io::stdout().lock())?;
    ensure!(status.success(), "ended with {status}");
    Ok(())
}
