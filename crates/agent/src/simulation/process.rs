//! A process with a virtual clock of its own.

use futures_util::FutureExt as _;
use futures_util::future::LocalBoxFuture;
use std::future::poll_fn;
use std::time::Duration;
use tokio::runtime::{Builder, Runtime};

pub(super) struct Process {
    /// Polled in this order. Empty while the process is down.
    pub(super) tasks: Vec<LocalBoxFuture<'static, ()>>,
    pub(super) is_paused: bool,
    /// What its clock counts in 100 ms. Leases allow for a drift of ten percent.
    tick: Duration,
    pub(super) runtime: Runtime,
}

impl Process {
    pub(super) fn new() -> Self {
        let runtime = Builder::new_current_thread().enable_time().start_paused(true).build().unwrap();
        Self { tasks: Vec::new(), is_paused: false, tick: Duration::from_millis(fastrand::u64(94..=106)), runtime }
    }

    /// Lets 100 ms pass. The clock of a paused process keeps running.
    pub(super) fn tick(&mut self) {
        let _clock = self.runtime.enter();
        if self.is_paused {
            tokio::time::advance(self.tick).now_or_never();
            return;
        }
        let mut end = std::pin::pin!(tokio::time::sleep(self.tick));
        self.runtime.block_on(poll_fn(|context| {
            self.tasks.retain_mut(|task| task.as_mut().poll(context).is_pending());
            end.as_mut().poll(context)
        }));
    }
}
