//! Asks PostgreSQL what the application's sessions wait for, whenever one of its transactions is late.

use crate::ground::Place;
use anyhow::Result;
use lockstep_core::Engine;
use lockstep_database::plain::{self, Connection, Value};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep_until};

/// A transaction is sampled each time that it has taken so much longer.
const INTERVAL: Duration = Duration::from_millis(5);

const WAIT_EVENTS: &str = "SELECT coalesce(wait_event_type || ':' || wait_event, 'a core') FROM pg_stat_activity
    WHERE state = 'active' AND query LIKE '%accounts%WHERE id = $1'";

/// The cause of a stall during which the server ran no statement of the application.
const OUTSIDE: &str = "the client or the scheduler";

/// The number of samples for each wait event.
pub(crate) type Waits = BTreeMap<String, u32>;

pub(crate) struct Sampler {
    /// `None` on other engines.
    connection: Option<Connection>,
    samples: Mutex<Vec<(Instant, String)>>,
}

impl Sampler {
    pub(crate) async fn connect(place: &Place) -> Result<Self> {
        let connection = match place.engine {
            Engine::Postgres => Some(plain::connect(place.engine, &place.dsn).await?),
            _ => None,
        };
        Ok(Self { connection, samples: Mutex::default() })
    }

    /// Awaits a transaction that has just begun.
    pub(crate) async fn during<T>(self: &Arc<Self>, transaction: impl Future<Output = T>) -> T {
        let mut transaction = std::pin::pin!(transaction);
        loop {
            tokio::select! {
                outcome = &mut transaction => return outcome,
                () = sleep_until(Instant::now() + INTERVAL) => drop(tokio::spawn(Arc::clone(self).sample())),
            }
        }
    }

    async fn sample(self: Arc<Self>) {
        // The other transactions of the same stall need no sample of their own.
        let (Some(connection), Ok(mut samples)) = (&self.connection, self.samples.try_lock()) else { return };
        let (at, Ok(rows)) = (Instant::now(), connection.query(WAIT_EVENTS, &[]).await) else { return };
        samples.extend(rows.iter().flatten().filter_map(Value::as_text).map(|event| (at, event.to_owned())));
        samples.extend(rows.is_empty().then(|| (at, OUTSIDE.to_owned())));
    }

    pub(crate) async fn within(&self, from: Instant, to: Instant) -> Waits {
        let mut waits = Waits::new();
        for (_, event) in self.samples.lock().await.iter().filter(|(at, _)| (from..to).contains(at)) {
            *waits.entry(event.clone()).or_default() += 1;
        }
        waits
    }
}
