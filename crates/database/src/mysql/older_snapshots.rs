//! After an `ALTER TABLE` on MySQL, a transaction with an older snapshot fails when it first reads that table (error 1412). It holds
//! no lock yet, so nothing else waits for it.

use super::connect::meaning;
use super::open_transactions::{self, AGE_MS, UNREAD};
use super::transaction::Run;
use crate::error::Error;
use mysql_async::prelude::Queryable as _;
use std::time::{Duration, Instant};

const WAIT_MAX: Duration = Duration::from_secs(3);

impl Run<'_> {
    /// Gives the transactions that have been open for a while a moment to end. Younger ones keep coming, and far older ones will not end.
    pub(super) async fn await_older_snapshots(&mut self) -> Result<(), Error> {
        let sql = format!(
            "SELECT CONCAT(p.ID, ' ', t.trx_started) FROM information_schema.INNODB_TRX t
             JOIN information_schema.PROCESSLIST p ON p.ID = t.trx_mysql_thread_id
             WHERE t.trx_isolation_level = 'REPEATABLE READ' AND p.DB = DATABASE() AND p.ID <> CONNECTION_ID()
                AND {AGE_MS} BETWEEN 1000 AND 60000"
        );
        let (began, place) = (Instant::now(), &self.server.place);
        let older = open_transactions::read(self.connection.query(&sql)).await;
        // Without the right to see transactions, the step runs as the plain statement would.
        let mut older: Vec<String> = older.unwrap_or_default();
        while !older.is_empty() && began.elapsed() < WAIT_MAX {
            tokio::time::sleep(UNREAD).await;
            let open = open_transactions::read(self.connection.query(&sql)).await;
            let open: Vec<String> = open.map_err(|error| meaning(place, &sql, &error))?;
            older.retain(|transaction| open.contains(transaction));
        }
        Ok(())
    }
}
