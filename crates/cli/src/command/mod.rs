//! One file for each command: its arguments, what it fetches, what it prints.

pub(crate) mod agent;
pub(crate) mod change;
pub(crate) mod cluster;
pub(crate) mod completions;
pub(crate) mod config;
pub(crate) mod connection;
pub(crate) mod init;
pub(crate) mod kept;
pub(crate) mod left_out;
mod list;
pub(crate) mod manual;
pub(crate) mod node;
mod ordered;
pub(crate) mod release;
pub(crate) mod session;
mod settings;
pub(crate) mod token;
pub(crate) mod top;
pub(crate) mod version;

pub(crate) use self::list::ListArguments;
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use lockstep_core::LogIndex;
use serde::Serialize;

/// A command that took effect.
#[derive(Serialize)]
struct Effect<'a> {
    done: &'a str,
    subject: String,
    /// Log index at which it took effect.
    revision: LogIndex,
}

/// Prints that a command took effect: as data for programs, as talk for people.
fn took_effect(
    context: &Context,
    done: &str,
    subject: impl ToString,
    revision: LogIndex,
    next: &str,
) -> Result<Exit, Failure> {
    let effect = Effect { done, subject: subject.to_string(), revision };
    if context.output.is_table() {
        let index = if context.is_verbose() { format!(" at log index {revision}") } else { String::new() };
        context.output.say(&format!("{} {}{index}", effect.subject, effect.done));
        if !next.is_empty() {
            context.output.say(&format!("hint: {next}"));
        }
    } else {
        context.output.print(&effect, |_| String::new())?;
    }
    Ok(Exit::Ok)
}
