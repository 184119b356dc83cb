//! Calls for clusters of many nodes: creating, parking and labelling them.

use super::{Client, read, send};
use crate::call::Call;
use crate::{Error, view};
use lockstep_core::LogIndex;
use lockstep_proto::limits::REHEARSAL_TIMEOUT;
use lockstep_proto::v1;

impl Client {
    /// Creates a tenant from a template of the answering agent, and returns its node once that is active; and false if the
    /// database already existed. Repeating the call is safe.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::Denied`] without the role operator; [`crate::Kind::NotNow`] from an agent that has no template for this name.
    pub async fn create_node(&self, name: &str, template: Option<&str>) -> Result<(view::Member, bool), Error> {
        const OPERATION: &str = "create node";
        let call = Call { timeout: REHEARSAL_TIMEOUT, ..self.reading(OPERATION) };
        let message =
            v1::CreateNodeRequest { name: name.to_owned(), template: template.unwrap_or_default().to_owned() };
        let answer = self.call(call, message, send!(cluster, create_node)).await?.message;
        Ok((read(OPERATION, "member", answer.member)?, answer.is_new))
    }

    /// Lets steps go on without a node and its replicas. Returns the log index at which that took effect.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::Denied`] without the role operator; [`crate::Kind::NotNow`] for the last active primary.
    pub async fn park_node(&self, name: &str, reason: &str) -> Result<LogIndex, Error> {
        let request_id = self.next_request_id();
        let call = self.writing("park node", &request_id);
        let message = v1::ParkNodeRequest { request_id, name: name.to_owned(), reason: reason.to_owned() };
        Ok(LogIndex(self.call(call, message, send!(cluster, park_node)).await?.message.revision))
    }

    /// Lets a parked node count again, once it has caught up. Returns the log index at which that took effect.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::Denied`] without the role operator.
    pub async fn unpark_node(&self, name: &str) -> Result<LogIndex, Error> {
        let request_id = self.next_request_id();
        let call = self.writing("unpark node", &request_id);
        let message = v1::UnparkNodeRequest { request_id, name: name.to_owned() };
        Ok(LogIndex(self.call(call, message, send!(cluster, unpark_node)).await?.message.revision))
    }

    /// Adds and removes labels of a node. Returns the log index at which that took effect.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::Denied`] without the role operator.
    pub async fn label_node(&self, name: &str, add: &[String], remove: &[String]) -> Result<LogIndex, Error> {
        let request_id = self.next_request_id();
        let call = self.writing("label node", &request_id);
        let message =
            v1::LabelNodeRequest { request_id, name: name.to_owned(), add: add.to_vec(), remove: remove.to_vec() };
        Ok(LogIndex(self.call(call, message, send!(cluster, label_node)).await?.message.revision))
    }
}
