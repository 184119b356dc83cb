//! A second connection that watches who waits behind an execution: it counts them, and says when the execution must give way.

use super::connect::{Server, meaning, still_answers};
use super::liveness;
use crate::error::Error;
use crate::job::Job;
use crate::queue::Queue;
use crate::spare::Spare;
use crate::tenants::Recent;
use futures_util::TryFutureExt as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio_postgres::{Client, Row};

/// Somebody who waits is seen after one such pause at the latest, and the watched statement cancelled after one more than
/// [`crate::Patience::queue_wait_max`].
const RHYTHM: Duration = Duration::from_millis(20);

/// Who waits behind whom, and whether it is for what applications do: other schema changes and vacuums can wait. Asks the one
/// view that every role may read whole.
const SQL: &str = "
SELECT pid, pg_blocking_pids(pid), mode IN ('AccessShareLock', 'RowShareLock', 'RowExclusiveLock') OR locktype IN ('transactionid', 'tuple')
FROM pg_locks WHERE NOT granted AND pid IS NOT NULL";

/// The newest answer to [`SQL`], which covers the whole server.
pub(super) type Waiters = Recent<(), Vec<Row>>;

/// Watches until it is dropped.
pub(super) struct Watchdog {
    blocked_sessions_max: Arc<AtomicU32>,
    /// Changes each time that the execution must give way.
    alarm: watch::Receiver<()>,
    /// True while something runs that can be in the way.
    is_running: Arc<watch::Sender<bool>>,
    watching: JoinHandle<()>,
    client: Arc<Client>,
    spare: Spare<Arc<Client>>,
    pid: i32,
}

impl Watchdog {
    pub(super) async fn start(server: &Server, watched: &Client, job: &Job) -> Result<Self, Error> {
        let spare = server.watcher.clone();
        let connect = async {
            match spare.take() {
                Some(client) if still_answers(&client).await => Ok(client),
                _ => server.host.as_deref().unwrap_or(server).connect_for_own().await.map(Arc::new),
            }
        };
        let (pid, client) = tokio::try_join!(liveness::mark(&server.place, watched, job.version), connect)?;
        let blocked_sessions_max = Arc::new(AtomicU32::new(0));
        let (ring, alarm) = watch::channel(());
        let (is_running, running) = watch::channel(false);
        let watched = Watched {
            client: Arc::clone(&client),
            waiters: Arc::clone(&server.waiters),
            pid,
            running,
            blocked_sessions_max: Arc::clone(&blocked_sessions_max),
        };
        let watching = tokio::spawn(watch(watched, Queue::new(&job.patience), ring));
        Ok(Self { blocked_sessions_max, alarm, is_running: Arc::new(is_running), watching, client, spare, pid })
    }

    /// The connection that watches, and the server process that it watches.
    pub(super) fn watching(&self) -> (Arc<Client>, i32) {
        (Arc::clone(&self.client), self.pid)
    }

    pub(super) fn blocked_sessions_max(&self) -> u32 {
        self.blocked_sessions_max.load(Ordering::Relaxed)
    }

    /// Watches what begins now, until the value is dropped.
    pub(super) fn begin(&self) -> Alarm {
        let mut ringing = self.alarm.clone();
        ringing.mark_unchanged();
        self.is_running.send_replace(true);
        Alarm { ringing, is_running: Arc::clone(&self.is_running) }
    }
}

/// Rings when what is watched must give way.
pub(super) struct Alarm {
    ringing: watch::Receiver<()>,
    is_running: Arc<watch::Sender<bool>>,
}

impl Alarm {
    /// Returns once it rings.
    pub(super) async fn rings(&mut self) {
        if self.ringing.changed().await.is_err() {
            // Nobody watches any more.
            std::future::pending::<()>().await;
        }
    }
}

impl Drop for Alarm {
    fn drop(&mut self) {
        self.is_running.send_replace(false);
    }
}

struct Watched {
    client: Arc<Client>,
    waiters: Arc<Waiters>,
    pid: i32,
    running: watch::Receiver<bool>,
    blocked_sessions_max: Arc<AtomicU32>,
}

impl Watched {
    /// The shared reading, unless that is late: another watchdog's connection may have gone silent.
    async fn read_waiters(&self) -> Result<Arc<Vec<Row>>, Error> {
        let read =
            || self.client.query_typed(SQL, &[]).map_err(|error| meaning("the watched server", SQL, &error));
        match tokio::time::timeout(RHYTHM * 2, self.waiters.get((), RHYTHM / 2, read())).await {
            Ok(shared) => shared,
            Err(_) => read().await.map(Arc::new),
        }
    }
}

async fn watch(mut watched: Watched, mut queue: Queue<i32>, ring: watch::Sender<()>) {
    // Most executions end before anybody can have waited for long.
    tokio::time::sleep(RHYTHM).await;
    while watched.running.wait_for(|running| *running).await.is_ok() && !watched.client.is_closed() {
        // Without readings the lock timeout still holds: the execution does not depend on them.
        let all = watched.read_waiters().await.unwrap_or_default();
        let is_behind =
            |row: &&Row| row.get::<_, i32>(0) != watched.pid && row.get::<_, Vec<i32>>(1).contains(&watched.pid);
        let rows = Vec::from_iter(all.iter().filter(is_behind));
        let blocked = u32::try_from(rows.len()).unwrap_or(u32::MAX);
        watched.blocked_sessions_max.fetch_max(blocked, Ordering::Relaxed);
        let clients: Vec<i32> = rows.iter().filter(|row| row.get(2)).map(|row| row.get(0)).collect();
        if queue.is_too_long(&clients, Instant::now()) {
            tracing::info!(sessions = clients.len(), "gives way to those who wait behind the statement");
            ring.send_replace(());
        }
        tokio::time::sleep(RHYTHM).await;
    }
}

impl Drop for Watchdog {
    fn drop(&mut self) {
        self.watching.abort();
        self.spare.keep(Arc::clone(&self.client));
    }
}
