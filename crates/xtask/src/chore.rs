//! What each chore runs.

use crate::earlier::{self, Profile};
use crate::timing::phase;
use crate::{deploy, lint, servers, test, tools};
use anyhow::{Context, Result, bail};
use std::ffi::OsStr;
use std::hash::{BuildHasher as _, RandomState};
use std::path::Path;
use std::process::Command;

/// Cluster tests stop an agent at exact points of its work; the code for that is in no other build.
pub(crate) const TEST_FEATURES: [&str; 2] = ["--features", "lockstep-cli/failpoints"];

/// Makes the `.crate` files without building them.
pub(crate) const PACKAGE: [&str; 5] = ["package", "--workspace", "--locked", "--no-verify", "--no-metadata"];

const CARGO_DENY: &str = "cargo-deny=0.19";

pub(crate) fn verify() -> Result<()> {
    check()?;
    test::test(&test::Selection::Gate, &[])
}

pub(crate) fn check() -> Result<()> {
    // The other checks mostly wait for downloads.
    side_by_side(check_rust, || {
        phase("check licences", || cargo_deny(&["licenses", "bans", "sources"]))?;
        phase("check scripts", lint::check)?;
        phase("check deploy/", deploy::check)
    })
}

/// Checks the dependencies against these sections of `deny.toml`.
pub(crate) fn cargo_deny(sections: &[&str]) -> Result<()> {
    let deny = tools::from_conda_forge("deny", &[CARGO_DENY])?.join("cargo-deny");
    run(&mut command(deny, &["--locked", "check"], sections))
}

fn check_rust() -> Result<()> {
    phase("check format", || cargo(&["fmt", "--all", "--check"], &[]))?;
    phase("make packages", || cargo(&PACKAGE, &["--allow-dirty", "--quiet"]))?;
    phase("clippy", || cargo(&["clippy", "--workspace", "--all-targets"], &TEST_FEATURES_THEN_DENY))?;
    // With the examples, the libraries have the features that clippy has just checked them with.
    let doc = ["doc", "--workspace", "--no-deps", "--quiet", "--lib", "--bins", "--examples"];
    phase("rustdoc", || run(command("cargo", &doc, &TEST_FEATURES).env("RUSTDOCFLAGS", "-D warnings")))
}

/// Runs both to their end, and returns what the second gives.
pub(crate) fn side_by_side<T: Send>(
    first: impl FnOnce() -> Result<()>,
    second: impl FnOnce() -> Result<T> + Send,
) -> Result<T> {
    std::thread::scope(|scope| {
        let second = scope.spawn(second);
        first().and(second.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
    })
}

const TEST_FEATURES_THEN_DENY: [&str; 5] = [TEST_FEATURES[0], TEST_FEATURES[1], "--", "-D", "warnings"];

pub(crate) fn fix() -> Result<()> {
    let fix = ["clippy", "--workspace", "--all-targets", "--fix", "--allow-dirty", "--allow-staged"];
    cargo(&fix, &TEST_FEATURES)?;
    cargo(&["fmt", "--all"], &[])?;
    for filter in ["the_reference_page_is_up_to_date", "interface_snapshot"] {
        let tests = ["test", "--workspace", "--lib", "--bins", "--test", "interfaces", filter];
        run(tools::add_node(&mut command("cargo", &tests, &TEST_FEATURES))?.env("LOCKSTEP_WRITE_REFERENCE", "1"))?;
    }
    Ok(())
}

pub(crate) fn quick() -> Result<()> {
    // The rules of the core, all plans, what the program prints, and the small parts of everything else.
    let tests = [
        "--lib",
        "--bins",
        "--test",
        "rules",
        "--test",
        "planner",
        "--test",
        "plans",
        "--",
        "--skip=cluster_tests",
        "--skip=simulation",
        "--skip=squawk::",
    ];
    cargo(&["test", "--workspace"], &[&TEST_FEATURES[..], &tests].concat())
}

/// With a fresh seed, unlike the tests.
pub(crate) fn model() -> Result<()> {
    let seed = fresh_seed().to_string();
    eprintln!("LOCKSTEP_FIRST_SEED={seed} PROPTEST_RNG_SEED={seed}");
    let with_seed = |arguments: &[&str], rest: &[&str]| {
        let mut cargo = command("cargo", &[&["test", "--release"], arguments, &["--"]].concat(), rest);
        run(cargo.env("LOCKSTEP_SEEDS", "10000").env("LOCKSTEP_FIRST_SEED", &seed).env("PROPTEST_RNG_SEED", &seed))
    };
    let histories = ["model::", "simulation::", "script::cut::", "--include-ignored", "--nocapture"];
    with_seed(&["--workspace", "--test", "executor", "--lib"], &histories)?;
    with_seed(&["--workspace", "--test", "rules"], &[])?;
    with_seed(&["--workspace", "--test", "storage"], &["log_model::", "kill::"])?;
    with_seed(&["--workspace", "--test", "planner"], &["hostile::"])
}

fn fresh_seed() -> u64 {
    // Small enough to count up from.
    RandomState::new().hash_one(()) >> 16
}

pub(crate) fn soak(minutes: u64, seed: Option<u64>, engine: &str) -> Result<()> {
    servers::set_up()?;
    // `cargo run` takes one package, and would build the libraries again with other features than the tests'.
    cargo(&["build", "--workspace", "--bin", "lockstep", "--example", "soak"], &TEST_FEATURES)?;
    let (minutes, seed) = (minutes.to_string(), seed.unwrap_or_else(fresh_seed).to_string());
    let soak = std::env::current_exe()?.with_file_name("examples").join("soak");
    run(&mut command(soak, &[&minutes, &seed, engine], &[]))
}

pub(crate) fn bench(name: &str, against: Option<&str>, rest: &[String]) -> Result<()> {
    cargo(&["build", "--release", "--package", "lockstep-cli"], &[])?;
    let earlier = against.map(|commit| earlier::program(commit, Profile::Release)).transpose()?;
    let earlier = earlier.map(|program| program.display().to_string());
    let mut rest: Vec<&str> = rest.iter().map(String::as_str).collect();
    rest.extend(earlier.iter().flat_map(|program| ["--earlier", program]));
    // Only the program is optimised. The benchmark's own code uses the libraries that the tests have built.
    let mut bench =
        command("cargo", &["bench", "--profile", "dev", "--workspace", "--bench", name], &TEST_FEATURES);
    let program = std::env::current_exe()?.with_file_name("../release/lockstep").canonicalize()?;
    run(bench.arg("--").args(rest).env("BENCHMARKED_PROGRAM", program))
}

fn cargo(arguments: &[&str], rest: &[&str]) -> Result<()> {
    run(&mut command("cargo", arguments, rest))
}

/// A command in the workspace's folder.
pub(crate) fn command(program: impl AsRef<OsStr>, arguments: &[&str], rest: &[&str]) -> Command {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let mut command = Command::new(program);
    command.args(arguments).args(rest).current_dir(root);
    // Cargo sets these for this program. Some libraries are rebuilt whenever they change.
    let is_of_xtask = |name: &String| name.starts_with("CARGO_PKG_") || name.starts_with("CARGO_MANIFEST_");
    for name in std::env::vars_os().filter_map(|(name, _)| name.into_string().ok()).filter(is_of_xtask) {
        command.env_remove(name);
    }
    command
}

/// Runs a command, telling what it is.
pub(crate) fn run(command: &mut Command) -> Result<()> {
    let words: Vec<_> = std::iter::once(command.get_program())
        .chain(command.get_args())
        .map(|word| word.to_string_lossy())
        .collect();
    let shown = words.join(" ");
    eprintln!("+ {shown}");
    let status = command.status().with_context(|| format!("cannot start {shown}"))?;
    if !status.success() {
        bail!("{shown} ended with {status}");
    }
    Ok(())
}
