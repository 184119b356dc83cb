//! What `lockstep top` shows.

use super::Status;
use lockstep_proto::view::{Change, Release};
use serde::Serialize;

/// The cluster at one moment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Overview {
    /// Nodes, warnings, and what each unfinished change waits for.
    #[serde(flatten)]
    pub(crate) status: Status,
    /// The first few unfinished changes with their steps, those with a step in flight first. Empty without a quorum.
    pub(crate) changes: Vec<Change>,
    /// The releases that steps wait for; `None` without a quorum.
    pub(crate) releases: Option<Vec<Release>>,
}

impl Overview {
    /// Unfinished changes that are shown with their steps.
    pub(crate) const CHANGES_MAX: usize = 12;
}
