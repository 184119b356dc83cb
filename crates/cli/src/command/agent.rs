//! `lockstep agent`

use super::settings::Settings;
use crate::exit::Exit;
use crate::failure::Failure;
use lockstep_agent::{Class, Error};

/// The agent of one database node. It runs until SIGTERM or SIGINT, and then stops in order. On SIGHUP, it reloads its list of databases.
#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    #[command(flatten)]
    settings: Settings,
}

pub(crate) async fn run(arguments: Arguments) -> Result<Exit, Failure> {
    let load = move || arguments.settings.clone().load();
    lockstep_agent::run(load()?, move || load().map_err(|failure| failure.message))
        .await
        .map_err(Failure::from)?;
    Ok(Exit::Ok)
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        Self::new(error.class().into(), error.to_string())
    }
}

impl From<Class> for Exit {
    fn from(class: Class) -> Self {
        match class {
            Class::Usage => Self::Usage,
            Class::NoQuorum => Self::NoQuorum,
            Class::Denied => Self::Denied,
            Class::Conflict => Self::Conflict,
            Class::Failed => Self::Failed,
        }
    }
}
