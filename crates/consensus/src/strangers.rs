//! A caller without a member's certificate may only ask to join, but its message is buffered before anybody reads that. So only a few such
//! calls are read at a time.

use lockstep_tls::{Certificate, ConnectInfo};
use std::sync::Arc;
use tokio::sync::Semaphore;
use tonic::body::Body;
use tonic::codegen::{BoxFuture, Context, Poll, Service, http};
use tonic::server::NamedService;

const CALLS_MAX: usize = 32;

/// A service at which strangers queue.
#[derive(Clone)]
pub(crate) struct Queue<Inner> {
    inner: Inner,
    room: Arc<Semaphore>,
}

impl<Inner> Queue<Inner> {
    pub(crate) fn before(inner: Inner) -> Self {
        Self { inner, room: Arc::new(Semaphore::new(CALLS_MAX)) }
    }
}

impl<Inner: NamedService> NamedService for Queue<Inner> {
    const NAME: &'static str = Inner::NAME;
}

impl<Inner> Service<http::Request<Body>> for Queue<Inner>
where
    Inner: Service<http::Request<Body>>,
    Inner::Future: Send + 'static,
{
    type Response = Inner::Response;
    type Error = Inner::Error;
    type Future = BoxFuture<Self::Response, Self::Error>;

    fn poll_ready(&mut self, task: &mut Context<'_>) -> Poll<Result<(), Self::Error>> {
        self.inner.poll_ready(task)
    }

    fn call(&mut self, request: http::Request<Body>) -> Self::Future {
        let certificate = request.extensions().get::<ConnectInfo>().map(|info| &info.certificate);
        let is_member = matches!(certificate, Some(Certificate::Valid(_) | Certificate::Expired(_)));
        let (room, answer) = (Arc::clone(&self.room), self.inner.call(request));
        Box::pin(async move {
            let _place = if is_member { None } else { Some(room.acquire().await) };
            answer.await
        })
    }
}
