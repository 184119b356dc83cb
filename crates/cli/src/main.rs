//! The `lockstep` command: what operators type, and the agent itself.
//!
//! Commands fetch (`command`, `observe`, `follow`), what they fetched is plain values (`view`), and those become text in
//! `render`, which does nothing else. Data goes to stdout, talk to stderr; [`exit::Exit`] has the exit codes.

mod arguments;
mod command;
mod context;
mod demo;
mod engine_version;
mod exit;
mod failure;
mod follow;
mod help;
mod history;
mod local_agent;
mod observe;
mod output;
mod prisma;
mod project;
#[cfg(test)]
mod reference;
mod render;
mod view;

use arguments::{Cli, Command};
use clap::FromArgMatches as _;
use clap::parser::ValueSource;
use context::Context;
use exit::Exit;
use failure::Failure;
use lockstep_presentation::wording;
use std::process::ExitCode;
use tracing_subscriber::EnvFilter;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    // The planner needs a larger stack than the main thread has. Only the part that is used takes memory.
    let thread = std::thread::Builder::new().name("main".to_owned());
    let thread = thread.stack_size(lockstep_planner::script::STACK_BYTES).spawn(start);
    thread.expect("a thread can be started").join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

#[tokio::main]
async fn start() -> ExitCode {
    let matches = help::command().get_matches();
    let Cli { mut global, command } = Cli::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    global.has_default_endpoints = matches.value_source("endpoints") == Some(ValueSource::DefaultValue);
    // The agent and the demo say for themselves where their logs go.
    if !matches!(command, Command::Agent(_) | Command::Demo(_) | Command::DemoApp(_)) {
        log_to_stderr(global.verbose);
    }
    let context = Context::new(global);
    let exit = run(command, &context).await.unwrap_or_else(|failure| {
        output::talk(&failure.text());
        failure.exit
    });
    exit.into()
}

async fn run(command: Command, context: &Context) -> Result<Exit, Failure> {
    use command::change::Command::{Check, Plan};
    if context.output.is_markdown() && !matches!(command, Command::Change(Check(_) | Plan(_))) {
        return Err(Failure::usage(wording::MARKDOWN_IS_FOR_PLANS).hint("use --output table, json or yaml"));
    }
    match command {
        Command::Init(arguments) => command::init::run(&arguments, context).await,
        Command::Change(command) => command::change::run(command, context).await,
        Command::Node(command) => command::node::run(command, context).await,
        Command::Release(command) => command::release::run(command, context).await,
        Command::Connection(command) => command::connection::run(command, context).await,
        Command::Session(command) => command::session::run(command, context).await,
        Command::Kept(command) => command::kept::run(command, context).await,
        Command::Token(command) => command::token::run(command, context).await,
        Command::Version(command) => command::version::run(command, context).await,
        Command::Cluster(command) => command::cluster::run(command, context).await,
        Command::Top(arguments) => command::top::run(&arguments, context).await,
        Command::Agent(arguments) => command::agent::run(arguments).await,
        Command::Config(command) => command::config::run(command),
        Command::Demo(arguments) => Ok(demo::run(arguments).await?),
        Command::DemoApp(arguments) => Ok(demo::run_app(arguments).await?),
        Command::Completions(arguments) => command::completions::run(&arguments),
        Command::Manual(arguments) => command::manual::run(&arguments),
    }
}

/// Nothing by default: results and failures say enough.
fn log_to_stderr(verbose: u8) {
    let level = match verbose {
        0 => return,
        1 => "lockstep_client=debug,lockstep_cli=debug",
        _ => "debug",
    };
    let filter = EnvFilter::try_from_default_env().unwrap_or_else(|_| EnvFilter::new(level));
    tracing_subscriber::fmt().with_env_filter(filter).with_writer(std::io::stderr).init();
}
