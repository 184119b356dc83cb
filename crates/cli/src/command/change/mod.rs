//! `lockstep change ...`

mod accept;
mod agent;
mod apply;
pub(super) mod approve;
pub(super) mod attempt;
pub(super) mod baseline;
mod cancel;
mod capture;
pub(crate) mod capture_base;
pub(super) mod capture_record;
mod check;
pub(super) mod cluster;
pub(super) mod files;
pub(super) mod flags;
pub(super) mod housekeeping;
pub(crate) mod job;
pub(super) mod known;
mod list;
pub(super) mod missing;
mod pause;
mod plan;
pub(super) mod probe;
mod renumbering;
mod resume;
mod retry;
pub(super) mod rollback;
mod show;
mod wait;
mod watch;

use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use lockstep_rollout::Grouping;
use std::io::{BufRead as _, IsTerminal as _};

/// What can be done with changes.
#[derive(clap::Subcommand, Debug)]
pub(crate) enum Command {
    /// Write the SQL of a framework's pending migrations to files. Runs its command on a throwaway database
    Capture(capture::Arguments),
    /// Plan and rehearse the files that a branch adds, as `release prepare` will. Needs no cluster and no token
    Check(check::Arguments),
    /// Show which steps SQL or plan files would become, and why. Submits nothing
    Plan(plan::Arguments),
    /// Submit SQL or plan files as changes, one after the other, and follow each
    Apply(apply::Arguments),
    /// Mark migrations that are already applied, without running them
    Baseline(baseline::Arguments),
    /// List changes, newest first
    List(super::ListArguments),
    /// Show a change with its steps and what it waits for
    Show(show::Arguments),
    /// Follow a change to its end. Ctrl-C does not stop the change
    Watch(watch::Arguments),
    /// Wait until a change has reached a state
    Wait(wait::Arguments),
    /// Approve the next step of a change
    Approve(approve::Arguments),
    /// Run your own command on each database that waits for a job
    Job(job::Arguments),
    /// Pause a change. A revert in progress continues
    Pause(pause::Arguments),
    /// Resume a paused change, or give up a rollback that failed
    Resume(resume::Arguments),
    /// Cancel a change. Its current step is reverted, settled steps stay
    Cancel(cancel::Arguments),
    /// End a step that can be neither executed nor reverted. Every database stays as it is
    Accept(accept::Arguments),
    /// Revert the settled steps of a change
    Rollback(rollback::Arguments),
    /// Run failed steps again, or a pending retry at once
    Retry(retry::Arguments),
}

/// Runs one of them.
pub(crate) async fn run(command: Command, context: &Context) -> Result<Exit, Failure> {
    match command {
        Command::Capture(arguments) => capture::run(&arguments, context).await,
        Command::Check(arguments) => check::run(&arguments, context).await,
        Command::Plan(arguments) => plan::run(&arguments, context).await,
        Command::Apply(arguments) => apply::run(&arguments, context).await,
        Command::Baseline(arguments) => baseline::run(&arguments, context).await,
        Command::List(arguments) => list::run(&arguments, context).await,
        Command::Show(arguments) => show::run(&arguments, context).await,
        Command::Watch(arguments) => watch::run(&arguments, context).await,
        Command::Wait(arguments) => wait::run(&arguments, context).await,
        Command::Approve(arguments) => approve::run(&arguments, context).await,
        Command::Job(arguments) => job::run(&arguments, context).await,
        Command::Pause(arguments) => pause::run(&arguments, context).await,
        Command::Resume(arguments) => resume::run(&arguments, context).await,
        Command::Cancel(arguments) => cancel::run(&arguments, context).await,
        Command::Accept(arguments) => accept::run(&arguments, context).await,
        Command::Rollback(arguments) => rollback::run(&arguments, context).await,
        Command::Retry(arguments) => retry::run(&arguments, context).await,
    }
}

/// What the flags `--as-upgrade` and `--until-usable` ask for.
fn grouping(as_upgrade: bool, until_usable: bool) -> Grouping {
    match (as_upgrade, until_usable) {
        (true, _) => Grouping::Upgrade,
        (false, true) => Grouping::UpgradeIfNeeded,
        (false, false) => Grouping::ByFile,
    }
}

/// True when a person can answer a question.
pub(super) fn is_interactive() -> bool {
    std::io::stdin().is_terminal() && std::io::stderr().is_terminal()
}

/// Asks people, and no programs, before something is submitted. `what` is an order, e.g. `submit 0001_mail`.
pub(super) fn confirm(is_confirmed: bool, what: &str) -> Result<(), Failure> {
    if is_confirmed || ask(what) != Some(false) {
        return Ok(());
    }
    Err(Failure::new(Exit::Failed, "nothing was submitted"))
}

/// The answer of a person to a question without its question mark: no, unless they say yes. `None` if nobody is there.
pub(super) fn ask(question: &str) -> Option<bool> {
    Some(matches!(prompt(&format!("{question}? [y/N]"))?.as_str(), "y" | "Y" | "yes"))
}

/// The line that a person types. `None` if nobody is there.
pub(super) fn prompt(text: &str) -> Option<String> {
    is_interactive().then(|| {
        eprint!("{} ", crate::output::harmless(text));
        std::io::stdin().lock().lines().next().and_then(Result::ok).unwrap_or_default().trim().to_owned()
    })
}
