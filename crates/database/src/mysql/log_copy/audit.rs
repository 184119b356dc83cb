//! Proves after a swap that no write stayed behind, such as one with `sql_log_bin = 0` after its row was compared.
//!
//! Until the swap only the agent writes the copy, so it knows the copy's checksum at that moment. From then on nobody writes the retired
//! table, so there is time to compute that table's checksum.

use super::Follower;
use super::checkpoint::{self, Checkpoint};
use super::scan::Scan;
use crate::error::Error;
use crate::mysql::transaction::Run;
use lockstep_sql::log_copy::LogCopy;

/// Finishes the audit of a swap that has happened, unless it has passed or an operator has waived it.
pub(super) async fn finish(run: &mut Run<'_>, spec: &LogCopy, retired: &str) -> Result<(), Error> {
    if !Checkpoint::load(run, spec).await?.compared.has_ended() {
        return Ok(());
    }
    Follower::resume(run, spec).await?.audit(retired).await
}

impl Follower<'_, '_> {
    async fn audit(&mut self, retired: &str) -> Result<(), Error> {
        while !self.checkpoint.audited.has_ended() {
            self.run.go_on().await?;
            self.run.attempts.next_transaction();
            let (first, between) = self.next_range(self.checkpoint.audited.clone(), &[retired]).await?;
            let (second, after) = match between {
                Scan::EndedAt(_) => ("FALSE".to_owned(), between),
                _ => self.next_range(between, &[retired]).await?,
            };
            let checksums = self.two_checksums((retired, &first), (retired, &second)).await?;
            self.checkpoint.checksum -= checksums.0 + checksums.1;
            self.checkpoint.audited = after;
            self.save().await?;
            self.run.progress.send_modify(|progress| progress.batches += 1);
        }
        self.close_second_session().await;
        if self.checkpoint.checksum == 0 {
            self.checkpoint = Checkpoint::default();
            return self.save().await;
        }
        let table = &self.spec.table;
        Err(self.blocked(
            format!("the copy is in use, but {retired} has a write that {table} lacks: it bypassed the binary log (sql_log_bin = 0)"),
            &format!("repeat that write on {table}, then run: {}", checkpoint::deletion(self.spec)),
        ))
    }
}
