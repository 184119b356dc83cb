//! Bounds the memory that a caller's unfinished requests hold. The limits of calls at once apply only to requests that have arrived in full.

use http_body::{Frame, SizeHint};
use lockstep_proto::{limits, status};
use std::collections::HashMap;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::task::{Poll, ready};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::{Bytes, http};

/// Of the unfinished requests of one token, on all connections: about sixty of the largest, or thousands of usual ones.
const TOKEN_BYTES_MAX: usize = 64 * 1024 * 1024;

/// Of the unfinished requests on a stranger's connection: a dozen health checks.
const STRANGER_BYTES_MAX: usize = 128 * 1024;

/// The buffer that every request gets before its first byte.
const BUFFER_BYTES: usize = 8 * 1024;

/// Before each message: a flag, and its length in four bytes.
const PREFIX_BYTES: usize = 5;

/// Whose budget a request counts against. Strangers share none, so that they cannot keep a load balancer's checks out.
#[derive(PartialEq, Eq, Hash)]
pub(super) enum Sender {
    /// The hash of its token.
    Token(String),
    /// The other end of its connection.
    Stranger(Option<SocketAddr>),
}

/// The bytes that are left to each sender with unfinished requests.
#[derive(Default)]
pub(super) struct Intake(Mutex<HashMap<Sender, Weak<Semaphore>>>);

impl Intake {
    /// The request, which counts against the sender's budget until its body is read, and fails if it exceeds the budget.
    pub(super) fn meter(
        &self,
        request: http::Request<Body>,
        sender: Sender,
    ) -> Result<http::Request<Body>, Status> {
        let headers: usize = request.headers().iter().map(|(name, value)| name.as_str().len() + value.len()).sum();
        let held = take(&self.budget(sender), BUFFER_BYTES + headers)?;
        let has_folder = request.uri().path().starts_with(super::guard::UPGRADE_SERVICE);
        let message_bytes_max = if has_folder { limits::FOLDER_BYTES_MAX } else { limits::REQUEST_BYTES_MAX };
        Ok(request
            .map(|body| Body::new(Metered { body, held, message_bytes_max, prefix: Vec::new(), bytes_left: 0 })))
    }

    fn budget(&self, sender: Sender) -> Arc<Semaphore> {
        let mut budgets = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(budget) = budgets.get(&sender).and_then(Weak::upgrade) {
            return budget;
        }
        budgets.retain(|_, budget| budget.strong_count() > 0);
        let budget = Arc::new(Semaphore::new(match sender {
            Sender::Token(_) => TOKEN_BYTES_MAX,
            Sender::Stranger(_) => STRANGER_BYTES_MAX,
        }));
        budgets.insert(sender, Arc::downgrade(&budget));
        budget
    }
}

fn take(budget: &Arc<Semaphore>, bytes: usize) -> Result<OwnedSemaphorePermit, Status> {
    let permit = Arc::clone(budget).try_acquire_many_owned(u32::try_from(bytes).unwrap_or(u32::MAX));
    permit.map_err(|_| status::overloaded("this caller has too many unfinished requests; try again in a moment"))
}

struct Metered {
    body: Body,
    held: OwnedSemaphorePermit,
    message_bytes_max: usize,
    /// What has arrived of the next message's prefix.
    prefix: Vec<u8>,
    /// Of the current message.
    bytes_left: usize,
}

impl Metered {
    /// A message counts in full once its length is known: that is when its memory is reserved.
    fn count(&mut self, data: &[u8]) -> Result<(), Status> {
        let mut rest = data;
        loop {
            let skipped = self.bytes_left.min(rest.len());
            self.bytes_left -= skipped;
            let Some((byte, after)) = rest[skipped..].split_first() else { return Ok(()) };
            rest = after;
            self.prefix.push(*byte);
            if let Ok([_flag, length @ ..]) = <[u8; PREFIX_BYTES]>::try_from(&self.prefix[..]) {
                self.prefix.clear();
                self.bytes_left = u32::from_be_bytes(length) as usize;
                // The service refuses a larger one, and says why.
                let bytes = PREFIX_BYTES + self.bytes_left.min(self.message_bytes_max);
                let more = take(self.held.semaphore(), bytes)?;
                self.held.merge(more);
            }
        }
    }
}

impl http_body::Body for Metered {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        task: &mut std::task::Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        let frame = ready!(Pin::new(&mut self.body).poll_frame(task));
        if let Some(data) = frame.as_ref().and_then(|frame| frame.as_ref().ok()?.data_ref()) {
            self.count(data)?;
        }
        Poll::Ready(frame)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
