//! The command line as a whole.

use crate::command;
use crate::demo;
use crate::exit::Exit;
use crate::output::Format;
use std::path::PathBuf;
use std::time::Duration;

/// `cargo xtask release` adds the commit.
const VERSION: &str = match option_env!("LOCKSTEP_VERSION") {
    Some(version) => version,
    None => env!("CARGO_PKG_VERSION"),
};

/// Rolls schema changes out over many databases at once, while your application keeps running.
#[derive(clap::Parser, Debug)]
#[command(name = "lockstep", version = VERSION, after_help = Exit::HELP, subcommand_required = true, max_term_width = 110)]
pub(crate) struct Cli {
    #[command(flatten)]
    pub(crate) global: Global,
    #[command(subcommand)]
    pub(crate) command: Command,
}

/// What every command that talks to a cluster takes.
#[derive(clap::Args, Clone, Debug)]
#[command(next_help_heading = "Global options")]
pub(crate) struct Global {
    /// Addresses of agents, separated by commas. With several, one may be down. Those in lockstep.toml replace the default
    #[arg(
        long = "endpoint",
        value_name = "HOST:PORT",
        env = "LOCKSTEP_ENDPOINTS",
        global = true,
        value_delimiter = ',',
        default_value = "127.0.0.1:7400"
    )]
    pub(crate) endpoints: Vec<String>,
    /// True when neither a flag nor the environment names the endpoints.
    #[arg(skip)]
    pub(crate) has_default_endpoints: bool,
    /// Your token. Other users of this machine can see flags: prefer a file [env: LOCKSTEP_TOKEN]
    #[arg(long, value_name = "TOKEN", global = true)]
    pub(crate) token: Option<String>,
    /// File that contains your token [env: LOCKSTEP_TOKEN_FILE] [default: that of the agent from `lockstep init`,
    /// ~/.config/lockstep/token, or /var/lib/lockstep/admin-token]
    #[arg(long, value_name = "FILE", global = true, conflicts_with = "token")]
    pub(crate) token_file: Option<PathBuf>,
    /// PEM file with your certificate and private key, instead of a token
    #[arg(long, value_name = "FILE", env = "LOCKSTEP_CERTIFICATE_FILE", global = true, requires = "ca_file")]
    pub(crate) certificate_file: Option<PathBuf>,
    /// PEM file with the certificate of the cluster's authority. Not needed with a token
    #[arg(long, value_name = "FILE", env = "LOCKSTEP_CA_FILE", global = true)]
    pub(crate) ca_file: Option<PathBuf>,
    /// Output format
    #[arg(
        short,
        long,
        visible_alias = "format",
        value_name = "FORMAT",
        env = "LOCKSTEP_OUTPUT",
        global = true,
        value_enum,
        default_value_t
    )]
    pub(crate) output: Format,
    /// Time limit, e.g. 30s. Asking up to three agents can take longer [default: 30s; none for `wait`, `watch`, `apply` and other commands that follow changes]
    #[arg(long, value_name = "TIME", env = "LOCKSTEP_TIMEOUT", global = true, value_parser = humantime::parse_duration)]
    pub(crate) timeout: Option<Duration>,
    /// Repeat an earlier request whose outcome is unknown. It takes effect at most once
    #[arg(long, value_name = "ID", global = true)]
    pub(crate) request_id: Option<String>,
    /// Print only errors to stderr
    #[arg(short, long, global = true)]
    pub(crate) quiet: bool,
    /// Print more details; twice for even more
    #[arg(short, long, global = true, action = clap::ArgAction::Count)]
    pub(crate) verbose: u8,
}

/// The nouns.
#[derive(clap::Subcommand, Debug)]
pub(crate) enum Command {
    /// Set up a project and start an agent for its databases. Also checks them, and marks the applied migrations
    Init(Box<command::init::Arguments>),
    /// Plan, submit, follow and control changes
    #[command(subcommand)]
    Change(command::change::Command),
    /// Show, repair and remove database nodes
    #[command(subcommand)]
    Node(command::node::Command),
    /// Declare, check and list the releases of applications
    #[command(subcommand)]
    Release(command::release::Command),
    /// List, restore and discard the data that rollbacks have kept
    #[command(subcommand)]
    Kept(command::kept::Command),
    /// Show who is connected to the databases, and map connections to releases
    #[command(subcommand)]
    Connection(command::connection::Command),
    /// Show and evict the sessions of applications
    #[command(subcommand)]
    Session(command::session::Command),
    /// Show the schema version log
    #[command(subcommand)]
    Version(command::version::Command),
    /// Show and administer the cluster
    #[command(subcommand)]
    Cluster(command::cluster::Command),
    /// Watch the cluster live: blockers, changes, nodes and releases
    Top(command::top::Arguments),
    /// Create and revoke tokens
    #[command(subcommand)]
    Token(command::token::Command),
    /// Run the agent of a database node
    Agent(command::agent::Arguments),
    /// Show the configuration of an agent
    #[command(subcommand)]
    Config(command::config::Command),
    /// Ship a release over three databases on this machine, under live traffic
    Demo(demo::Arguments),
    /// One release of the demo's application
    #[command(hide = true)]
    DemoApp(demo::AppArguments),
    /// Print completions for a shell
    Completions(command::completions::Arguments),
    /// Write a man page for each command into a folder
    Manual(command::manual::Arguments),
}

#[cfg(test)]
mod tests {
    use super::Cli;
    use clap::{CommandFactory, Parser};

    #[test]
    fn the_command_line_is_consistent() {
        Cli::command().debug_assert();
    }

    /// What parsing a line gives, in short: `ok`, or the kind of the error.
    fn check(line: &str, expected: &str) {
        let parsed = Cli::try_parse_from(line.split_whitespace());
        let found = parsed.map_or_else(|error| format!("{:?}", error.kind()), |_| "ok".to_owned());
        assert_eq!(found, expected, "{line}");
    }

    #[test]
    fn lines_that_operators_type() {
        for (line, expected) in [
            ("lockstep", "DisplayHelpOnMissingArgumentOrSubcommand"),
            ("lockstep change plan a.toml b.toml", "ok"),
            ("lockstep change plan a.sql migrations/ --engine postgres --engine-version 14 --schema s.sql", "ok"),
            ("lockstep change plan a.sql --engine oracle", "ValueValidation"),
            ("lockstep change plan a.sql --schema s.sql", "MissingRequiredArgument"),
            ("lockstep change plan", "ok"),
            ("lockstep change plan migrations/ --format markdown --detailed-exit-code", "ok"),
            ("lockstep change apply migrations/", "ok"),
            ("lockstep change apply a.toml --name x --detach --yes", "ok"),
            ("lockstep change cancel x", "MissingRequiredArgument"),
            ("lockstep change cancel x --reason late", "ok"),
            ("lockstep change accept x", "MissingRequiredArgument"),
            ("lockstep change accept x --reason late", "ok"),
            ("lockstep change rollback x --reason late -o json", "ok"),
            ("lockstep change wait x --for settled --timeout 5m", "ok"),
            ("lockstep change wait --migrations migrations/", "ok"),
            ("lockstep change wait x --migrations migrations/", "ArgumentConflict"),
            ("lockstep change wait", "MissingRequiredArgument"),
            ("lockstep change wait x --for lunch", "InvalidValue"),
            ("lockstep change wait x --timeout 5", "ValueValidation"),
            ("lockstep change pause x --reason lunch", "ok"),
            ("lockstep change resume x", "ok"),
            ("lockstep node remove b --reason dead --force", "ok"),
            ("lockstep node remove b --force", "MissingRequiredArgument"),
            ("lockstep node repair b", "ok"),
            ("lockstep node accept b", "MissingRequiredArgument"),
            ("lockstep node accept b --reason hotfix", "ok"),
            ("lockstep session evict 17 --reason stuck", "ok"),
            ("lockstep session evict shop --reason stuck", "ValueValidation"),
            ("lockstep version show 3", "ok"),
            ("lockstep cluster why --endpoint a:1,b:2 --endpoint c:3", "ok"),
            ("lockstep cluster status -o xml", "InvalidValue"),
            ("lockstep cluster join-token --valid-for 10m", "ok"),
            ("lockstep cluster status --token a --token-file b", "ArgumentConflict"),
            ("lockstep cluster second-person on", "ok"),
            ("lockstep token create --name ci --role operator --expires 90d", "ok"),
            ("lockstep token create --name ci --role agent", "ValueValidation"),
            ("lockstep token revoke ci", "ok"),
            ("lockstep agent --config a.toml --listen-client 127.0.0.1:0", "ok"),
            ("lockstep agent --listen-cleint x", "UnknownArgument"),
            ("lockstep config print --config a.toml", "ok"),
            ("lockstep completions bash", "ok"),
            ("lockstep manual man1", "ok"),
            ("lockstep top --once", "ok"),
            ("lockstep demo", "ok"),
        ] {
            check(line, expected);
        }
    }

    #[test]
    fn endpoints_come_from_commas_and_from_repeating() {
        let line = "lockstep --endpoint a:1,b:2 cluster why --endpoint c:3";
        let cli = Cli::try_parse_from(line.split_whitespace()).unwrap();
        assert_eq!(cli.global.endpoints, ["c:3"], "the innermost wins, as for all flags");
        let line = "lockstep cluster why --endpoint a:1,b:2 --endpoint c:3";
        let cli = Cli::try_parse_from(line.split_whitespace()).unwrap();
        assert_eq!(cli.global.endpoints, ["a:1", "b:2", "c:3"]);
    }
}
