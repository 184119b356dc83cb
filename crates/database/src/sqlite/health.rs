//! What there is to read of a file's health.

use super::{Sqlite, sizes};
use crate::health::{Health, Volume};
use std::time::Instant;

pub(super) async fn read(database: &Sqlite) -> Health {
    let started = Instant::now();
    match database.read(sizes::volume).await {
        Ok(size) => Health {
            reachable: true,
            latency_us: u64::try_from(started.elapsed().as_micros()).unwrap_or(u64::MAX),
            size_bytes: Some(size.disk),
            volume: Volume::of(&database.file),
            ..Health::default()
        },
        Err(error) => Health { problem: Some(error.to_string()), ..Health::default() },
    }
}
