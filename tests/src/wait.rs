//! Waiting for conditions.

use std::fmt::Display;
use std::future::Future;
use std::time::Duration;
use tokio::time::Instant;

/// How long a condition may take to come true before a test fails. Generous: machines are slow and shared, and nothing is measured.
pub const PATIENCE: Duration = Duration::from_secs(120);

/// Between two looks at a condition that nothing announces.
const INTERVAL: Duration = Duration::from_millis(25);

/// The same on a busy machine, where looking would take the time that the work needs.
const INTERVAL_MAX: Duration = Duration::from_millis(200);

/// Looks until `look` gives a value, and returns it.
///
/// # Panics
///
/// When [`PATIENCE`] is over, with `what` and the newest answer.
pub async fn until<T, E: Display, Fut: Future<Output = Result<T, E>>>(what: &str, look: impl FnMut() -> Fut) -> T {
    poll(what, INTERVAL_MAX, look).await
}

/// As [`until`], for a condition that passes: it does not slow down on a busy machine.
pub(crate) async fn until_briefly<T, Fut: Future<Output = Result<T, String>>>(
    what: &str,
    look: impl FnMut() -> Fut,
) -> T {
    poll(what, INTERVAL, look).await
}

async fn poll<T, E, F, Fut>(what: &str, interval_max: Duration, mut look: F) -> T
where
    E: Display,
    F: FnMut() -> Fut,
    Fut: Future<Output = Result<T, E>>,
{
    let deadline = Instant::now() + PATIENCE;
    loop {
        let began = Instant::now();
        match look().await {
            Ok(value) => return value,
            Err(seen) if Instant::now() > deadline => panic!("waited in vain for: {what}\nlast seen: {seen}"),
            Err(_) => tokio::time::sleep((began.elapsed() * 8).clamp(INTERVAL, interval_max)).await,
        }
    }
}
