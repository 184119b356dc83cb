//! The stories, by what happens in them.

pub(crate) mod change;
pub(crate) mod client;
pub(crate) mod clock;
pub(crate) mod disk;
pub(crate) mod drift;
mod fleet;
pub(crate) mod housekeeping;
pub(crate) mod jobs;
pub(crate) mod kill;
pub(crate) mod load;
pub(crate) mod locks;
pub(crate) mod membership;
pub(crate) mod migrations;
pub(crate) mod notifications;
pub(crate) mod older_directory;
pub(crate) mod partition;
mod receiver;
pub(crate) mod recovery;
pub(crate) mod rehearsal;
pub(crate) mod replica;
pub(crate) mod restored;
mod schemas;
pub(crate) mod secrets;
mod shop;
mod subscribers;
pub(crate) mod tenants;
pub(crate) mod upgrades;
