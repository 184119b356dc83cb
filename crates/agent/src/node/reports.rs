//! Sends the reports of an agent's nodes in batches, each one entry of the log.

use super::duties::Surroundings;
use futures_util::future::join_all;
use lockstep_core::command::FLEETS_FORMAT;
use lockstep_core::{Command, LogIndex, Reply, State};
use lockstep_executor::ReportError;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, oneshot};

/// Between two batches: for each database beyond the first, and in all.
const PAUSE_EACH: Duration = Duration::from_micros(100);
const PAUSE_MAX: Duration = Duration::from_millis(100);

/// A quarter of what an entry may have.
const BATCH_BYTES_MAX: usize = 128 * 1024;

/// A report, and who waits for its log index.
pub(super) struct Pending {
    report: Command,
    answer: oneshot::Sender<Result<LogIndex, ReportError>>,
}

impl Surroundings {
    /// Returns once the report is committed.
    pub(super) async fn send_report(&self, report: Command) -> Result<LogIndex, ReportError> {
        if self.further_databases() == 0 {
            return Ok(self.commit_report(report).await?.0);
        }
        let (answer, answered) = oneshot::channel();
        let _ = self.pending_reports.send(Pending { report, answer });
        answered.await.unwrap_or_else(|_| Err(ReportError::Unavailable("the agent stops".to_owned())))
    }

    /// Runs for as long as the agent.
    pub(super) async fn send_batches(self: Arc<Self>, mut queue: mpsc::UnboundedReceiver<Pending>) {
        let mut waiting = Vec::new();
        while queue.recv_many(&mut waiting, usize::MAX).await > 0 {
            let bytes_max =
                if self.consensus.with_state(State::format) >= FLEETS_FORMAT { BATCH_BYTES_MAX } else { 0 };
            let (mut batches, mut room) = (Vec::<Vec<Pending>>::new(), 0);
            for pending in waiting.drain(..).filter(|pending| !pending.answer.is_closed()) {
                let bytes = serde_json::to_vec(&pending.report).map_or(usize::MAX, |json| json.len());
                if bytes > room {
                    batches.push(Vec::new());
                    room = bytes_max;
                }
                room = room.saturating_sub(bytes);
                batches.last_mut().expect("no report fits into no room").push(pending);
            }
            join_all(batches.into_iter().map(|batch| self.send_batch(batch))).await;
            tokio::time::sleep(PAUSE_MAX.min(PAUSE_EACH * self.further_databases())).await;
        }
    }

    async fn send_batch(&self, batch: Vec<Pending>) {
        let (mut reports, answers): (Vec<_>, Vec<_>) =
            batch.into_iter().map(|pending| (pending.report, pending.answer)).unzip();
        let committed = self
            .commit_report(if reports.len() == 1 { reports.remove(0) } else { Command::ReportBatch { reports } })
            .await;
        for (position, answer) in answers.into_iter().enumerate() {
            let _ = answer.send(match &committed {
                Ok((index, Reply::Reported { refusals })) => {
                    let refusal = refusals.iter().find(|(refused, _)| *refused == position);
                    refusal.map_or(Ok(*index), |(_, refusal)| Err(refusal.clone().into()))
                }
                Ok((index, _)) => Ok(*index),
                Err(error) => Err(error.clone()),
            });
        }
    }

    async fn commit_report(&self, report: Command) -> Result<(LogIndex, Reply), ReportError> {
        let committed = self.propose(report).await.map_err(|error| ReportError::Unavailable(error.to_string()))?;
        Ok((committed.index, committed.result?))
    }
}
