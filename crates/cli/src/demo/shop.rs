//! A release of the demo's application. It uses plain connections, and knows nothing of Lockstep.

use super::app::{Columns, Report, Worker};
use anyhow::Result;
use lockstep_database::plain::Connection;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Barrier, watch};
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

/// Between two requests to a shard.
const INTERVAL: Duration = Duration::from_millis(10);

/// What a version of the application does.
#[derive(Clone, Copy, Debug)]
pub(super) struct ShopRelease {
    pub(super) version: &'static str,
    /// Its database user.
    pub(super) user: &'static str,
    /// The columns of `users` that it writes. It reads the first.
    pub(super) columns: &'static [&'static str],
    /// The row that it writes on each shard.
    pub(super) row: i64,
}

/// A release that runs.
pub(super) struct Shop {
    workers: JoinSet<Report>,
    stop: CancellationToken,
}

impl Shop {
    /// Returns once it has sent a request to every shard.
    pub(super) async fn start(
        release: ShopRelease,
        shards: Vec<Connection>,
        label: &watch::Sender<String>,
    ) -> Self {
        let (begun, stop) = (Arc::new(Barrier::new(shards.len() + 1)), CancellationToken::new());
        let mut workers = JoinSet::new();
        for connection in shards {
            let (columns, label) = (Columns::Always(release.columns), label.subscribe());
            let worker =
                Worker { session: None, connection, columns, row: release.row, interval: INTERVAL, label };
            workers.spawn(worker.run(stop.clone(), Arc::clone(&begun)));
        }
        begun.wait().await;
        Self { workers, stop }
    }

    /// Closes its connections, and returns what it has counted.
    pub(super) async fn stop(mut self) -> Result<Report> {
        self.stop.cancel();
        let mut report = Report::default();
        while let Some(counted) = self.workers.join_next().await {
            report.add(counted?);
        }
        Ok(report)
    }
}
