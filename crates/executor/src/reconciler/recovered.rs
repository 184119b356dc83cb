//! A ledger that is ahead of its cluster, because the cluster went on from a backup or from a survivor that lagged.

use super::running::{Next, Running};
use crate::duty::{Duty, mismatch};
use lockstep_core::Version;

impl Running {
    /// Takes versions out of the ledger that the cluster does not know (any more). What they did to the schema stays: it is found as
    /// drift, by object, and an operator accepts or undoes it.
    pub(super) async fn forget_versions(&mut self, duty: &Duty, reason: &str) -> Next {
        let mut foreign = match self.ledger_above(Version::BASELINE).await {
            Ok(ledger) => ledger.rows,
            Err(error) => return self.lost_the_database(&error).await,
        };
        self.look(|state| foreign.retain(|version, row| mismatch::is_foreign(state, *version, &row.hash)));
        if foreign.is_empty() {
            return self.stop(duty, reason).await;
        }
        for version in foreign.into_keys() {
            if let Err(error) = self.liveness.call(self.parts.database.forget_version(version)).await {
                return self.lost_the_database(&error).await;
            }
            tracing::warn!(
                node = %self.parts.owner.node_name, %version,
                "the recovered cluster does not know this version: the ledger no longer lists it, its effect stays in the schema"
            );
        }
        Next::AtOnce
    }
}
