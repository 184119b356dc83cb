//! Stands in front of all services of the client port: nobody gets past who may not call the method.

use super::caller::{self, Caller};
use super::intake::Sender;
use super::{Context, rights};
use lockstep_proto::{limits, metadata, status};
use lockstep_tls::ConnectInfo;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::{Service, http};
use tower::Layer;

/// They start servers and run whole changes.
const REHEARSALS: [&str; 2] =
    ["/lockstep.v1.ChangeService/RehearseChanges", "/lockstep.v1.ChangeService/RecordCode"];

/// It copies a database.
const CREATE_NODE: &str = "/lockstep.v1.ClusterService/CreateNode";

/// They read the whole schema.
const SCHEMA_READS: [&str; 2] =
    ["/lockstep.v1.ClusterService/GetCatalog", "/lockstep.v1.ChangeService/ListToolHistories"];

/// They get this much more time for each object of the schema, and for each node, which may be a schema in the same catalog.
const READ_TIME_EACH: Duration = Duration::from_millis(5);

/// Its requests carry whole folders, which it plans and rehearses.
pub(super) const UPGRADE_SERVICE: &str = "/lockstep.v1.UpgradeService/";

/// Puts a [`Guard`] in front of services.
#[derive(Clone)]
pub(super) struct Guarding {
    pub(super) context: Arc<Context>,
    /// For an answer, or the first message of a stream.
    pub(super) call_timeout: Duration,
}

#[derive(Clone)]
pub(super) struct Guard<Inner> {
    context: Arc<Context>,
    call_timeout: Duration,
    inner: Inner,
}

impl<Inner> Layer<Inner> for Guarding {
    type Service = Guard<Inner>;

    fn layer(&self, inner: Inner) -> Guard<Inner> {
        Guard { context: Arc::clone(&self.context), call_timeout: self.call_timeout, inner }
    }
}

impl<Inner> Service<http::Request<Body>> for Guard<Inner>
where
    Inner: Service<http::Request<Body>, Response = http::Response<Body>> + Clone + Send + 'static,
    Inner::Future: Send,
{
    type Response = Inner::Response;
    type Error = Inner::Error;
    type Future = Pin<Box<dyn Future<Output = Result<Self::Response, Self::Error>> + Send>>;

    fn poll_ready(&mut self, task: &mut std::task::Context<'_>) -> Poll<Result<(), Self::Error>> {
        self.inner.poll_ready(task)
    }

    fn call(&mut self, mut request: http::Request<Body>) -> Self::Future {
        // The clone has not been polled; the one that is ready takes the call.
        let clone = self.inner.clone();
        let mut inner = std::mem::replace(&mut self.inner, clone);
        let context = Arc::clone(&self.context);
        let path = request.uri().path().to_owned();
        let header = request.headers().get(metadata::AUTHORIZATION).cloned();
        let catalog_size =
            || context.consensus.with_state(|state| (state.objects().0.len() + state.nodes().len()) as u32);
        let call_timeout = time_limit(&path, self.call_timeout, catalog_size);
        let answer = async move {
            let header = header.as_ref().and_then(|value| value.to_str().ok());
            let connection = request.extensions().get::<ConnectInfo>();
            let address = connection.map(|info| info.remote_address);
            let caller = match admit(&context, &path, header, connection).await {
                Ok(caller) => caller,
                Err(status) => return Ok(status.into_http()),
            };
            let token_hash = caller.as_ref().map(|caller| caller.token_hash.clone());
            if let Some(caller) = caller {
                request.extensions_mut().insert(caller);
            }
            let sender = token_hash.clone().map_or(Sender::Stranger(address), Sender::Token);
            let answer = match context.intake.meter(request, sender) {
                Ok(request) => inner.call(request).await?,
                Err(status) => return Ok(status.into_http()),
            };
            Ok(match token_hash {
                Some(token_hash) => answer.map(|answer| context.shown.limit(answer, &token_hash)),
                None => answer,
            })
        };
        Box::pin(async move {
            let late = || Status::cancelled(format!("the agent had no answer within {call_timeout:?}"));
            tokio::time::timeout(call_timeout, answer).await.unwrap_or_else(|_| Ok(late().into_http()))
        })
    }
}

/// How long a method may take, where others may take `call_timeout`.
fn time_limit(path: &str, call_timeout: Duration, catalog_size: impl Fn() -> u32) -> Duration {
    match path {
        _ if REHEARSALS.contains(&path) || path == CREATE_NODE => limits::REHEARSAL_TIMEOUT + call_timeout,
        _ if SCHEMA_READS.contains(&path) => {
            (call_timeout + READ_TIME_EACH * catalog_size()).min(limits::PLANNING_TIMEOUT)
        }
        _ if path.starts_with(UPGRADE_SERVICE) => limits::PLANNING_TIMEOUT,
        _ => call_timeout,
    }
}

async fn admit(
    context: &Arc<Context>,
    path: &str,
    header: Option<&str>,
    connection: Option<&ConnectInfo>,
) -> Result<Option<Caller>, Status> {
    let Some(right) = rights::right(path) else {
        return Err(status::denied(&format!("there is no method {path} that anybody may call")));
    };
    if right.admits(None) {
        return Ok(None);
    }
    let caller = caller::authenticate(context, header, connection.map(|info| &info.certificate))
        .await?
        .ok_or_else(caller::stranger)?;
    // Whoever has a token is no stranger any more, also to the port.
    connection.into_iter().for_each(ConnectInfo::recognise);
    if !right.admits(Some(caller.actor.role)) {
        let lockstep_core::command::Actor { name, role } = &caller.actor;
        return Err(status::denied(&format!("{name} has the role {role}, which may not call {path}")));
    }
    Ok(Some(caller))
}

#[cfg(test)]
mod tests {
    use super::{REHEARSALS, SCHEMA_READS, limits, rights, time_limit};
    use std::time::Duration;

    #[test]
    fn the_time_to_read_a_schema_grows_with_its_size() {
        for path in SCHEMA_READS {
            assert!(rights::right(path).is_some(), "{path} exists");
            let seconds =
                [10, 10_000, 100_000].map(|size| time_limit(path, Duration::from_secs(9), || size).as_secs());
            assert_eq!(seconds, [9, 59, 300]);
        }
    }

    #[test]
    fn a_rehearsal_may_take_longer_than_other_calls() {
        let call_timeout = Duration::from_secs(9);
        assert!(REHEARSALS.iter().all(|path| rights::right(path).is_some()), "there are such methods");
        assert!(time_limit(REHEARSALS[0], call_timeout, || 1) > limits::REHEARSAL_TIMEOUT);
        assert_eq!(time_limit("/lockstep.v1.ChangeService/GetChange", call_timeout, || 1), call_timeout);
    }
}
