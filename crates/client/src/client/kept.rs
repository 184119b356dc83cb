//! Calls about the data that rollbacks have kept.

use super::{Client, read, send};
use crate::call::Call;
use crate::{Error, view};
use lockstep_core::kept::RestoreMode;
use lockstep_proto::v1;
use std::time::Duration;

/// The agent waits for every node.
const LISTING_TIMEOUT: Duration = Duration::from_secs(20);

impl Client {
    /// What the nodes have kept.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::Denied`] without the role viewer.
    pub async fn kept_data(&self) -> Result<view::KeptList, Error> {
        const OPERATION: &str = "list kept data";
        let call = Call { timeout: LISTING_TIMEOUT, ..self.reading(OPERATION) };
        let answer = self.call(call, v1::ListKeptDataRequest {}, send!(releases, list_kept_data)).await?;
        read(OPERATION, "answer", Some(answer.message))
    }

    /// Submits a change that moves kept data back, and returns its name. Rows that cannot move stay kept.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::NotFound`] for an unknown id.
    pub async fn restore_kept_data(
        &self,
        ids: Vec<String>,
        mode: RestoreMode,
        fires_triggers: bool,
    ) -> Result<String, Error> {
        let request_id = self.next_request_id();
        let call = self.writing("restore kept data", &request_id);
        let mode = v1::RestoreMode::from(mode).into();
        let message = v1::RestoreKeptDataRequest { request_id, ids, mode, fires_triggers };
        Ok(self.call(call, message, send!(releases, restore_kept_data)).await?.message.change_name)
    }

    /// Submits a change that destroys kept data, and returns its name.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::NotFound`] for an unknown id.
    pub async fn discard_kept_data(&self, ids: Vec<String>, reason: &str) -> Result<String, Error> {
        let request_id = self.next_request_id();
        let call = self.writing("discard kept data", &request_id);
        let message = v1::DiscardKeptDataRequest { request_id, ids, reason: reason.to_owned() };
        Ok(self.call(call, message, send!(releases, discard_kept_data)).await?.message.change_name)
    }
}
