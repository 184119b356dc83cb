//! `lockstep connection ...`

use super::release::Name;
use super::took_effect;
use crate::context::{Context, now};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::render;
use lockstep_core::connection::{Assignment, Login};

/// What can be done with the connections that agents see.
#[derive(clap::Subcommand, Debug)]
pub(crate) enum Command {
    /// List who has been connected to the databases lately, and to which release that belongs
    List,
    /// Map connections to a release
    Map {
        #[command(flatten)]
        name: Name,
        #[command(flatten)]
        pattern: Pattern,
    },
    /// Let steps ignore connections, such as those of backups and monitoring
    Ignore {
        #[command(flatten)]
        pattern: Pattern,
        /// Reason, for the audit log
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
    /// Undo `map` or `ignore`
    Unmap(Pattern),
    /// Let one change pass the current unknown connections
    Override {
        /// Name of the change
        #[arg(value_name = "CHANGE")]
        change: String,
        /// Also let it pass statements that still name what it removes
        #[arg(long)]
        statements: bool,
        /// Reason, for the audit log
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
}

#[derive(clap::Args, Debug)]
#[group(required = true, multiple = true)]
pub(crate) struct Pattern {
    /// Their database user; * stands for any text
    #[arg(long, value_name = "USER")]
    user: Option<String>,
    /// Their application_name (PostgreSQL) or program_name (MariaDB, MySQL); * stands for any text
    #[arg(long, value_name = "NAME")]
    application: Option<String>,
}

/// Runs one of them.
pub(crate) async fn run(command: Command, context: &Context) -> Result<Exit, Failure> {
    let client = context.client().await?;
    let (pattern, to, reason, done) = match command {
        Command::List => {
            let list = client.connections().await?;
            context.output.print(&list, |look| render::connections(&list, look, now()))?;
            return Ok(Exit::Ok);
        }
        Command::Override { change, statements, reason } => {
            let revision = client.override_connections(&change, statements, &reason).await?;
            return took_effect(context, "may pass", change, revision, "new unknown connections block it again");
        }
        Command::Map { name, pattern } => {
            (pattern, Assignment::Release(name.release(context)?), String::new(), "mapped")
        }
        Command::Ignore { pattern, reason } => (pattern, Assignment::Ignored, reason, "ignored"),
        Command::Unmap(pattern) => (pattern, Assignment::Nobody, String::new(), "unmapped"),
    };
    let [user, application] =
        [pattern.user, pattern.application].map(|part| part.unwrap_or(Login::ANY.to_owned()));
    let pattern = Login { user, application };
    let revision = client.assign_connections(pattern.clone(), to, &reason).await?;
    took_effect(context, done, format!("connections of {pattern}"), revision, "")
}
