//! How far a replica is behind, by the time that a write takes to arrive there.

use crate::ground::Place;
use anyhow::Result;
use lockstep_database::plain::{Connection, connect};
use std::time::{Duration, Instant};

const POLL_INTERVAL: Duration = Duration::from_millis(20);
const WRITE_INTERVAL: Duration = Duration::from_millis(200);

/// A connection to each of the two servers.
pub(crate) struct Lag {
    primary: Connection,
    replica: Connection,
}

impl Lag {
    /// Returns once the replica has caught up. `None` without one.
    pub(crate) async fn of(place: &Place) -> Result<Option<Self>> {
        let Some(dsn) = &place.replica_dsn else { return Ok(None) };
        let lag =
            Self { primary: connect(place.engine, &place.dsn).await?, replica: connect(place.engine, dsn).await? };
        lag.primary.batch("CREATE DATABASE IF NOT EXISTS beats; CREATE TABLE IF NOT EXISTS beats.beats (id bigint unsigned PRIMARY KEY)").await?;
        lag.measure().await?;
        Ok(Some(lag))
    }

    async fn measure(&self) -> Result<Duration> {
        let id: u64 = rand::random();
        self.primary.batch(&format!("INSERT INTO beats.beats VALUES ({id})")).await?;
        let (written, query) = (Instant::now(), format!("SELECT 1 FROM beats.beats WHERE id = {id}"));
        while !self.replica.query(&query, &[]).await.is_ok_and(|rows| !rows.is_empty()) {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        Ok(written.elapsed())
    }

    /// The longest lag until the work is done.
    pub(crate) async fn worst(&self, is_done: impl Fn() -> bool) -> Result<Duration> {
        let mut worst = Duration::ZERO;
        while !is_done() {
            tokio::time::sleep(WRITE_INTERVAL).await;
            worst = worst.max(self.measure().await?);
        }
        Ok(worst)
    }
}
