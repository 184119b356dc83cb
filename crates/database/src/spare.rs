//! A connection that is kept for a moment, because the next step of a change will need one.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::Instant;

/// An idle agent holds no spare connections.
const IDLE_MAX: Duration = Duration::from_secs(5);

/// Spare connections of this process: its databases may all be on one server.
static ROOM: Semaphore = Semaphore::const_new(16);

struct Kept<T> {
    connection: T,
    expiry: Instant,
    _room: SemaphorePermit<'static>,
}

/// At most one unused connection. Clones share it.
#[derive(Clone)]
pub(crate) struct Spare<T>(Arc<Mutex<Option<Kept<T>>>>);

impl<T> Default for Spare<T> {
    fn default() -> Self {
        Self(Arc::default())
    }
}

impl<T: Send + 'static> Spare<T> {
    /// The server may have closed it meanwhile.
    pub(crate) fn take(&self) -> Option<T> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).take().map(|kept| kept.connection)
    }

    pub(crate) fn keep(&self, connection: T) {
        let (Ok(runtime), Ok(_room)) = (tokio::runtime::Handle::try_current(), ROOM.try_acquire()) else { return };
        let (slot, expiry) = (Arc::downgrade(&self.0), Instant::now() + IDLE_MAX);
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = Some(Kept { connection, expiry, _room });
        runtime.spawn(async move {
            tokio::time::sleep_until(expiry).await;
            if let Some(slot) = slot.upgrade() {
                slot.lock().unwrap_or_else(PoisonError::into_inner).take_if(|kept| kept.expiry == expiry);
            }
        });
    }
}
