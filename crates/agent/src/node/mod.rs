//! An agent from its start to its end: what is opened in which order, and closed in which.

mod admin_token;
mod admission;
mod built_tenant;
mod clients;
mod comparison;
mod databases;
mod duties;
mod fleet;
mod identity;
mod incarnation;
mod joining;
mod memory;
mod parking;
mod ports;
mod promotion;
mod reports;
mod running;
mod shutdown;
mod waking;

pub(crate) use admin_token::hash as admin_token_hash;
pub(crate) use fleet::{Fleet, Server};
pub(crate) use identity::{check as check_identity, open as open_member, open_directory};
pub(crate) use incarnation::take_over as take_over_database;
pub use running::Agent;

use crate::{Config, Error, logging};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use std::sync::Arc;

/// Reads the settings again.
type Loader = Arc<dyn Fn() -> Result<Config, String> + Send + Sync>;

/// Runs an agent until it is told to stop (SIGINT or SIGTERM), its node is removed from the cluster, or it cannot go on. A
/// second signal ends the process at once. On SIGHUP, it [takes over](Agent::reload) the databases that `load` gives.
///
/// # Errors
///
/// [`Error`]: cause, names, remedy; [`Error::class`] for the exit code.
pub async fn run(
    config: Config,
    load: impl Fn() -> Result<Config, String> + Send + Sync + 'static,
) -> Result<(), Error> {
    logging::init(&config.log)?;
    raise_file_limit();
    let outcome = shutdown::until_told(config, Arc::new(load)).await;
    if let Err(error) = &outcome {
        tracing::error!(%error, "the agent ends");
    }
    outcome
}

/// Open files that the ports may need: more connections than the usual limit of 1,024 would block each other.
const FILES_WANTED: u64 = 65_536;

/// As far as the system lets this process do it.
fn raise_file_limit() {
    let limit = getrlimit(Resource::Nofile);
    let wanted = limit.maximum.map_or(FILES_WANTED, |maximum| maximum.min(FILES_WANTED));
    if limit.current.is_some_and(|current| current < wanted)
        && let Err(error) = setrlimit(Resource::Nofile, Rlimit { current: Some(wanted), ..limit })
    {
        tracing::warn!(%error, "the limit of open files stays low");
    }
}
