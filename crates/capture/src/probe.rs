//! A migrate command whose settings ignore the throwaway database would migrate a real one. So a command that does not migrate runs first,
//! and must reach the throwaway database, and only that one.

use crate::framework::Call;
use crate::sandbox::{Ids, Server};
use crate::{Command, Error};
use std::path::Path;

/// What shows that a migrate command uses the throwaway database.
#[derive(Clone, Debug)]
pub struct Probe(Kind);

#[derive(Clone, Debug)]
enum Kind {
    /// For each call of a known framework, its command that only reads.
    OfFramework(Vec<Vec<String>>),
    /// The project's own command that only reads.
    Named(Vec<String>),
    /// The project has stated that its migrate command is safe.
    Waived,
}

impl Probe {
    /// `named` is the project's own probe, and may be empty. `is_safe` is its statement that `migrate` needs none.
    ///
    /// # Errors
    ///
    /// [`Error::NoProbe`], [`Error::ProbeMigrates`].
    pub fn choose(migrate: &[String], named: &[String], is_safe: bool) -> Result<Self, Error> {
        if !named.is_empty() {
            let migrates = named.join(" ").strip_prefix("sh -c ") == Some(&migrate.join(" "))
                || named == migrate
                || Call::all(named).is_some();
            return if migrates { Err(Error::ProbeMigrates) } else { Ok(Self(Kind::Named(named.to_vec()))) };
        }
        if is_safe {
            return Ok(Self(Kind::Waived));
        }
        let calls = Call::all(migrate).ok_or_else(|| Error::NoProbe(migrate.join(" ")))?;
        let mut commands = Vec::from_iter(calls.iter().map(Call::probe));
        commands.dedup();
        Ok(Self(Kind::OfFramework(commands)))
    }

    /// Runs it on a database of its own, since Knex's listing creates tables.
    pub(crate) async fn run(&self, server: &mut Server, directory: &Path) -> Result<(), Error> {
        let (commands, is_of_framework) = match &self.0 {
            Kind::OfFramework(commands) => (&commands[..], true),
            Kind::Named(words) => (std::slice::from_ref(words), false),
            Kind::Waived => return Ok(()),
        };
        let sandbox = server.sandbox(Ids::Usual).await?;
        for words in commands {
            let (mut outcome, probe) = (Ok(()), words.join(" "));
            let run = async {
                outcome = Command { words, directory }.run(&sandbox.address).await.map(drop);
                Ok(())
            };
            let has_connected = !sandbox.log_of(run).await?.is_empty();
            match outcome {
                Err(error @ Error::NotStarted { .. }) => return Err(error),
                // Rails's listing fails on a database without a history, and a real fault also fails the migrate command.
                Err(_) if has_connected && is_of_framework => {}
                Err(error) => return Err(Error::ProbeFailed { probe, source: Box::new(error) }),
                Ok(()) if !has_connected => {
                    return Err(Error::ProbeNotConnected { probe, engine: sandbox.address.engine });
                }
                Ok(()) => {}
            }
            if is_of_framework && !sandbox.was_fenced() {
                return Err(Error::NotFenced(probe));
            }
        }
        Ok(())
    }
}
