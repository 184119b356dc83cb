//! Developer chores. `cargo xtask --help` lists them.

mod book;
mod chore;
mod compatibility;
mod deploy;
mod earlier;
mod lint;
mod mutants;
mod plans;
mod release;
mod rule;
mod servers;
mod test;
mod timing;
mod tools;
mod update;

use clap::{Parser, Subcommand};
use std::path::PathBuf;
use test::Selection;

#[derive(Parser)]
#[command(name = "cargo xtask", about = "Developer chores")]
struct Arguments {
    #[command(subcommand)]
    chore: Chore,
}

#[derive(Subcommand)]
enum Chore {
    /// The one read-only gate: `check`, then `test`
    Verify,
    /// Checks format, lints, types, docs, licences and the files of deploy/
    Check,
    /// The one chore that rewrites: format, what lints can fix, the generated pages of the reference, and additions to interfaces
    Fix,
    /// Runs the tests that need no servers and no processes: for every save
    Quick,
    /// Sets up what the tests need, and runs those of the gate
    Test {
        /// Runs every test on every engine
        #[arg(long, conflicts_with = "name")]
        all: bool,
        /// Runs the tests whose names contain this, or those of a package such as `lockstep-planner`
        name: Option<String>,
        /// Passed on to `cargo nextest run`, e.g. `--no-capture` or `--stress-count 200`
        #[arg(last = true)]
        rest: Vec<String>,
    },
    /// Runs the goldens and upgrade cases whose plans have changed on real servers, and writes the snapshots of those that pass
    Plans {
        /// Takes the cases whose names contain this, changed or not
        name: Option<String>,
    },
    /// Builds docs/ as a book, in target/book
    Book,
    /// Checks the files of deploy/ with the linters of what reads them
    Deploy,
    /// Fetches releases of PostgreSQL, or MySQL, and runs on each what depends on the release
    Compatibility {
        /// Which, e.g. `13 18`, `mysql` (8.4), `mysql-9` or `mariadb-11`; without, all
        releases: Vec<String>,
    },
    /// Checks the invariants in every history of a bounded cluster, and in 10,000 random ones with more faults
    Model,
    /// Removes guards of the core one at a time, and checks that a test fails for each
    Mutants,
    /// Runs random changes, clients and faults on real processes, and checks all the time that nothing is lost
    Soak {
        /// How long
        #[arg(long, default_value_t = 30)]
        minutes: u64,
        /// Which events, in which order; without, a fresh one
        #[arg(long)]
        seed: Option<u64>,
        /// Of the databases: sqlite, postgres or mariadb
        #[arg(long, default_value = "sqlite")]
        engine: String,
    },
    /// Updates a live cluster from an earlier commit, one agent at a time, under traffic and in the middle of a change
    #[command(alias = "upgrade")]
    Update {
        /// The earlier commit; it is built once, in target/earlier
        #[arg(default_value = update::OLDEST_COMMIT)]
        commit: String,
        /// An earlier `lockstep` program that is already built, instead of a commit
        #[arg(long, conflicts_with = "commit")]
        program: Option<PathBuf>,
        /// Of the databases
        #[arg(long, default_value = "sqlite", value_parser = ["sqlite", "postgres", "mariadb"])]
        engine: String,
    },
    /// Runs a real Debezium on MySQL through changes and their rollbacks
    Debezium,
    /// Upgrades real applications on three PostgreSQL databases under traffic, and rolls them back
    Applications {
        /// Without a name, all
        #[arg(value_parser = ["mlflow", "wagtail", "redmine"])]
        names: Vec<String>,
    },
    /// Runs a benchmark and prints its figures
    Bench {
        /// Which
        #[arg(value_parser = ["coordination", "backfill", "everyday", "fleet", "journal", "rehearsal", "watching"])]
        name: String,
        /// For `everyday`: an earlier commit, whose program is built and measured beside this one
        #[arg(long, value_name = "COMMIT")]
        against: Option<String>,
        /// Passed on to the benchmark
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        rest: Vec<String>,
    },
    /// Creates the files of a new rule of the planner
    Rule {
        /// Of which databases
        #[arg(value_parser = ["postgres", "mysql", "sqlite"])]
        engine: String,
        /// What it is about
        #[arg(value_parser = ["table", "column", "index", "constraint", "object"])]
        about: String,
        /// Of the rule, e.g. `rename_policy`
        name: String,
    },
    /// Builds a release with its checksums, and tags it
    Release {
        /// Also with uncommitted changes; no tag
        #[arg(long)]
        dry_run: bool,
        /// How to build, e.g. `dev` to try this out quickly
        #[arg(long, default_value = "release")]
        profile: String,
    },
}

fn main() -> anyhow::Result<()> {
    let outcome = run(Arguments::parse().chore);
    timing::print_summary();
    outcome
}

fn run(chore: Chore) -> anyhow::Result<()> {
    match chore {
        Chore::Verify => chore::verify(),
        Chore::Check => chore::check(),
        Chore::Fix => chore::fix(),
        Chore::Quick => chore::quick(),
        Chore::Test { name: Some(name), rest, .. } => test::test(&Selection::Named(name), &rest),
        Chore::Test { all: true, rest, .. } => test::test(&Selection::All, &rest),
        Chore::Test { rest, .. } => test::test(&Selection::Gate, &rest),
        Chore::Plans { name } => plans::update(name.as_deref()),
        Chore::Book => book::build(),
        Chore::Deploy => deploy::check(),
        Chore::Compatibility { releases } => compatibility::compatibility(&releases),
        Chore::Model => chore::model(),
        Chore::Mutants => mutants::check(),
        Chore::Soak { minutes, seed, engine } => chore::soak(minutes, seed, &engine),
        Chore::Update { commit, program, engine } => update::update(&commit, program.as_deref(), &engine),
        Chore::Debezium => test::debezium(),
        Chore::Applications { names } => test::applications(&names),
        Chore::Bench { name, against, rest } => chore::bench(&name, against.as_deref(), &rest),
        Chore::Rule { engine, about, name } => rule::create(release::root(), &engine, &about, &name),
        Chore::Release { dry_run, profile } => release::release(&profile, dry_run),
    }
}
