//! What the services show, in core's types: the replicated truth with what the answering agent knows beside it. Agents build
//! views and convert them to messages; clients convert them back. They serialise, so that tools print them as JSON.

mod catalog;
mod change;
mod cluster;
mod history;
mod job;
mod kept;
mod numbers;
mod planning;
mod progress;
mod release;
mod session;
mod step;
mod upgrade;

pub use catalog::Catalog;
pub use change::{Change, ChangeSummary, Gate, Unchanged, Version, who};
pub use cluster::{AuditRecord, ClusterFormat, ClusterStatus, Health, Member, RaftRole, Warning};
pub use history::ToolHistory;
pub use job::{Job, JobRun, JobStatus};
pub use kept::{KeptData, KeptList};
pub use numbers::{age, bytes, count, duration, grouped};
pub use planning::{FilePlans, Grouping, MigrationPath, Migrations, PlanOptions, RehearsalMode, SeenChanges};
pub use progress::NodeProgress;
pub use release::{ConnectionList, ConnectionRule, Connections, Release, Start};
pub use session::{Announcement, Session};
pub use step::StepSql;
pub use upgrade::{Driver, Gap, MigrationFile, Occurrence, PlanProblem, Risk, SchemaDump, Upgrade, UpgradePlan};

use crate::convert;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// Anything that is shown.
pub trait View: Serialize + DeserializeOwned {}

impl<T: Serialize + DeserializeOwned> View for T {}

/// The view with all its texts safe to print: see [`lockstep_core::text::escaped`]. Clients do that with whatever they receive, because
/// names and messages come from applications, databases and other agents.
///
/// # Errors
///
/// When the view cannot be read back from what it serialises to.
pub fn printable<T: View>(view: T) -> Result<T, convert::Error> {
    let escaped = lockstep_core::text::escaped(&view);
    let escaped = escaped.map_err(|error| convert::Error::new("answer", error.to_string()))?;
    Ok(escaped.unwrap_or(view))
}

/// One page of a list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Page<T> {
    /// In the order that the list promises.
    pub items: Vec<T>,
    /// What asks for the next page; `None` when this is the last.
    pub next_page_token: Option<String>,
}
