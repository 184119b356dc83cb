//! The client: one method for each call, in core's types.

mod access;
mod change;
mod cluster;
mod fleet;
mod kept;
mod release;
mod session;
mod upgrade;

use crate::call::Call;
use crate::endpoints::{Endpoints, Transport};
use crate::{Error, Options, view};
use lockstep_core::{ChangeId, LogIndex, RequestId};
use lockstep_proto::limits::{FOLDER_BYTES_MAX, PLANNING_TIMEOUT, REQUEST_BYTES_MAX, RESPONSE_BYTES_MAX};
use lockstep_proto::metadata::Caller;
use lockstep_proto::v1::access_service_client::AccessServiceClient;
use lockstep_proto::v1::change_service_client::ChangeServiceClient;
use lockstep_proto::v1::cluster_service_client::ClusterServiceClient;
use lockstep_proto::v1::release_service_client::ReleaseServiceClient;
use lockstep_proto::v1::session_service_client::SessionServiceClient;
use lockstep_proto::v1::upgrade_service_client::UpgradeServiceClient;
use lockstep_proto::{convert, view::View};
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use tokio::time::Instant;
use tonic::Request;
use uuid::Uuid;

/// Agents that a call asks before it gives up: five voters have a majority with two of them down.
const AGENTS_ASKED_MIN: usize = 3;

/// Talks to a cluster through any of its agents. Cheap to clone; clones share connections.
#[derive(Clone)]
pub struct Client {
    shared: Arc<Shared>,
    /// For the next mutating call; `None`: a new one each time.
    request_id: Option<RequestId>,
}

struct Shared {
    endpoints: Endpoints,
    caller: Caller,
    options: Options,
}

/// Which page of a list.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PageRequest {
    /// Items at most; 0: what the agent thinks right (100).
    pub size: u32,
    /// [`crate::view::Page::next_page_token`] of the page before; `None` for the first.
    pub token: Option<String>,
}

/// A change that was accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Submitted {
    /// Id of the submitted change.
    pub change: ChangeId,
    /// Log index of the submission.
    pub revision: LogIndex,
}

/// What came of an operator's order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ordered {
    /// Log index at which it took effect.
    pub revision: LogIndex,
    /// Set: nothing was to do, because it is so already.
    pub unchanged: Option<crate::view::Unchanged>,
}

/// Random, from the system's generator: 244 bits in two UUIDs.
pub(crate) fn random_secret() -> String {
    format!("{}{}", Uuid::new_v4().simple(), Uuid::new_v4().simple())
}

/// Now and that much more, as messages have it: milliseconds since the Unix epoch.
pub(crate) fn in_ms(time: Duration) -> u64 {
    let at = (SystemTime::now() + time).duration_since(UNIX_EPOCH).unwrap_or_default();
    u64::try_from(at.as_millis()).unwrap_or(u64::MAX)
}

/// A secret with which an agent may join.
#[derive(Clone, PartialEq, Eq)]
pub struct IssuedJoinToken {
    /// What the new agent's configuration takes. Secret.
    pub join_token: String,
    /// Not accepted later.
    pub expires_at: lockstep_core::Timestamp,
}

impl Client {
    /// A client for the cluster that these endpoints belong to. Connections are made when they are needed.
    ///
    /// # Errors
    ///
    /// When the options cannot be used: no endpoint, an address that is none, a token that cannot be sent. Not retryable.
    pub async fn connect(options: Options) -> Result<Self, Error> {
        Self::connect_over(options, []).await
    }

    /// As [`Client::connect`], but reaches the endpoints over these transports, in the same order: for tests without a network.
    ///
    /// # Errors
    ///
    /// As [`Client::connect`].
    #[allow(clippy::unused_async, reason = "channels must be made within a runtime; being async makes sure of it")]
    pub async fn connect_over(
        options: Options,
        transports: impl IntoIterator<Item = Transport>,
    ) -> Result<Self, Error> {
        let caller = options.token.as_ref().map(|token| Caller::new(&token.secret)).transpose();
        let caller = caller.map_err(|error| Error::options(error.to_string()))?.unwrap_or_default();
        let endpoints = Endpoints::new(options.clone(), transports)?;
        Ok(Self { shared: Arc::new(Shared { endpoints, caller, options }), request_id: None })
    }

    /// The same client, which makes its next mutating call under this request id: to repeat a call whose outcome is unknown, or
    /// to make a call at most once over restarts of the program. Use it for one call only.
    #[must_use]
    pub fn with_request_id(&self, request_id: RequestId) -> Self {
        Self { shared: Arc::clone(&self.shared), request_id: Some(request_id) }
    }

    pub(crate) fn endpoints(&self) -> &Endpoints {
        &self.shared.endpoints
    }

    pub(crate) fn options(&self) -> &Options {
        &self.shared.options
    }

    pub(crate) fn request<Q>(&self, message: Q) -> Request<Q> {
        let mut request = Request::new(message);
        self.shared.caller.attach(request.metadata_mut());
        request
    }

    /// A fresh id, or the one that was asked for. Version 7: ids made one after the other sort that way.
    pub(crate) fn next_request_id(&self) -> String {
        self.request_id.as_ref().map_or_else(|| Uuid::now_v7().to_string(), |id| id.0.clone())
    }

    pub(crate) fn reading(&self, operation: &'static str) -> Call {
        Call {
            operation,
            request_id: None,
            timeout: self.options().call_timeout,
            give_up_at: Instant::now() + self.options().retry_timeout,
            attempts_min: self.endpoints().len().min(AGENTS_ASKED_MIN),
        }
    }

    /// For a call that reads the whole schema. The agent has a limit of its own.
    pub(crate) fn reading_slowly(&self, operation: &'static str) -> Call {
        Call { timeout: PLANNING_TIMEOUT, ..self.reading(operation) }
    }

    pub(crate) fn writing(&self, operation: &'static str, request_id: &str) -> Call {
        Call { request_id: Some(request_id.to_owned()), ..self.reading(operation) }
    }
}

impl PageRequest {
    pub(crate) fn token(&self) -> String {
        self.token.clone().unwrap_or_default()
    }
}

impl std::fmt::Debug for Client {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Client").field("options", self.options()).finish_non_exhaustive()
    }
}

impl std::fmt::Debug for IssuedJoinToken {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("IssuedJoinToken").field("expires_at", &self.expires_at).finish_non_exhaustive()
    }
}

pub(crate) fn access(channel: Transport) -> AccessServiceClient<Transport> {
    AccessServiceClient::new(channel)
        .max_encoding_message_size(REQUEST_BYTES_MAX)
        .max_decoding_message_size(RESPONSE_BYTES_MAX)
}

pub(crate) fn changes(channel: Transport) -> ChangeServiceClient<Transport> {
    ChangeServiceClient::new(channel)
        .max_encoding_message_size(REQUEST_BYTES_MAX)
        .max_decoding_message_size(RESPONSE_BYTES_MAX)
}

pub(crate) fn cluster(channel: Transport) -> ClusterServiceClient<Transport> {
    ClusterServiceClient::new(channel)
        .max_encoding_message_size(REQUEST_BYTES_MAX)
        .max_decoding_message_size(RESPONSE_BYTES_MAX)
}

pub(crate) fn releases(channel: Transport) -> ReleaseServiceClient<Transport> {
    ReleaseServiceClient::new(channel)
        .max_encoding_message_size(REQUEST_BYTES_MAX)
        .max_decoding_message_size(RESPONSE_BYTES_MAX)
}

pub(crate) fn sessions(channel: Transport) -> SessionServiceClient<Transport> {
    SessionServiceClient::new(channel)
        .max_encoding_message_size(REQUEST_BYTES_MAX)
        .max_decoding_message_size(RESPONSE_BYTES_MAX)
}

pub(crate) fn upgrades(channel: Transport) -> UpgradeServiceClient<Transport> {
    UpgradeServiceClient::new(channel)
        .max_encoding_message_size(FOLDER_BYTES_MAX)
        .max_decoding_message_size(RESPONSE_BYTES_MAX)
}

/// Calls a method of a generated client: `send!(changes, get_change)`.
macro_rules! send {
    ($service:ident, $method:ident) => {
        |channel, request| async move { $crate::client::$service(channel).$method(request).await }
    };
}
pub(crate) use send;

/// Reads a message field that an answer must have, for programs: all texts are as they were sent.
pub(crate) fn read_exactly<M, T>(operation: &'static str, field: &str, message: Option<M>) -> Result<T, Error>
where
    T: TryFrom<M, Error = convert::Error>,
{
    convert::required(field, message).map_err(|error| Error::unreadable(operation, &error))
}

/// Reads a message field that an answer must have; its texts are safe to print.
pub(crate) fn read<M, T>(operation: &'static str, field: &str, message: Option<M>) -> Result<T, Error>
where
    T: TryFrom<M, Error = convert::Error> + View,
{
    printable(operation, convert::required(field, message))
}

/// What was read, with all texts safe to print.
pub(crate) fn printable<T: View>(operation: &'static str, read: Result<T, convert::Error>) -> Result<T, Error> {
    read.and_then(view::printable).map_err(|error| Error::unreadable(operation, &error))
}

/// Reads a page; its texts are safe to print.
pub(crate) fn read_page<M, T>(
    operation: &'static str,
    items: Vec<M>,
    next_page_token: String,
) -> Result<crate::view::Page<T>, Error>
where
    T: TryFrom<M, Error = convert::Error> + View,
{
    let items = printable(operation, convert::list("items", items))?;
    Ok(view::Page { items, next_page_token: convert::page_token(next_page_token) })
}

#[cfg(test)]
mod tests {
    use super::{Client, Options};
    use std::time::Duration;

    #[tokio::test]
    async fn reading_the_schema_may_take_longer_than_the_retries() {
        let options = Options { retry_timeout: Duration::from_secs(60), ..Options::new(["127.0.0.1:1"]) };
        let client = Client::connect(options).await.unwrap();
        assert_eq!(client.reading_slowly("get catalog").timeout, Duration::from_secs(300));
    }
}
