//! [Surveys](crate::Database::survey) of tenants. A query costs the server little more for thirty schemas than for one, so the requests that
//! arrive during one reading make the next.
//!
//! Deliberately absent: errors. If one tenant fails a batch, each of its tenants is visited alone.

use super::connect::{Reusable, Server, meaning};
use super::introspect::{self, Part};
use super::preflight::glance::{Glances, StepTables};
use super::{Postgres, ledger, pipeline, schemas};
use crate::spare::Spare;
use crate::{Error, Survey};
use futures_util::TryFutureExt as _;
use lockstep_core::footprint::Scope;
use lockstep_core::{Step, Version};
use std::collections::{HashSet, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use tokio::sync::oneshot;
use tokio::time::timeout;

/// Each ledger takes five of the server's locks while it is read.
const BATCH_TENANTS_MAX: usize = 32;

/// A server process caches every ledger that it has read. It is replaced after so many.
const CACHED_TENANTS_MAX: usize = 1_000;

/// A locked tenant must not hold up the others.
pub(super) const SHORT_LOCK_TIMEOUT: &str = "lock_timeout = '100ms'";

const ANSWER_TIMEOUT: Duration = Duration::from_secs(5);

struct Request {
    tenant: Server,
    floor: Version,
    part: Part,
    /// `None` without a step, and for one that always needs a preflight.
    tables: Option<StepTables>,
}

pub(super) async fn read(
    database: &Postgres,
    floor: Version,
    scope: &Scope,
    step: Option<&Step>,
) -> Option<Survey> {
    let (server, part) = (&database.server, Part::of(scope));
    if !server.is_tenant() || part.is_everything() {
        return None;
    }
    let tables = step.and_then(|step| match schemas::own_step(server, step) {
        Some(step) => StepTables::if_sufficient(&step),
        None => Some(StepTables::default()),
    });
    let request = Request { tenant: server.clone(), floor, part, tables };
    match server.tenant {
        Some(_) => database.surveys.push(request).await.ok(),
        None => timeout(ANSWER_TIMEOUT, Box::pin(read_batch(server, &[request]))).await.ok()?.ok()?.pop()?,
    }
}

type Waiting = (Request, oneshot::Sender<Survey>);

/// The requests of one database's schemas, and the connection that answers them.
#[derive(Default)]
pub(super) struct Queue {
    /// In batches. Each has a task that waits for its turn.
    waiting: Mutex<VecDeque<Vec<Waiting>>>,
    connection: Spare<Reusable>,
    /// The tenants that the connection has read. Locked during a reading.
    cached: tokio::sync::Mutex<HashSet<String>>,
}

impl Queue {
    fn waiting(&self) -> MutexGuard<'_, VecDeque<Vec<Waiting>>> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn push(self: &Arc<Self>, request: Request) -> oneshot::Receiver<Survey> {
        let ((sender, answer), mut waiting) = (oneshot::channel(), self.waiting());
        match waiting.back_mut().filter(|batch| batch.len() < BATCH_TENANTS_MAX) {
            Some(batch) => batch.push((request, sender)),
            None => {
                waiting.push_back(vec![(request, sender)]);
                tokio::spawn(Arc::clone(self).answer_oldest_batch());
            }
        }
        answer
    }

    async fn answer_oldest_batch(self: Arc<Self>) {
        let mut cached = self.cached.lock().await;
        let batch = self.waiting().pop_front().into_iter().flatten();
        let (requests, senders): (Vec<_>, Vec<_>) = batch.filter(|(_, sender)| !sender.is_closed()).unzip();
        let Some(first) = requests.first() else { return };
        if cached.len() > CACHED_TENANTS_MAX {
            cached.clear();
            self.connection.take();
        }
        cached.extend(requests.iter().filter_map(|request| request.tenant.tenant.clone()));

        let server = first.tenant.with_spare(&self.connection);
        match timeout(ANSWER_TIMEOUT, read_batch(&server, &requests)).await {
            Ok(Ok(surveys)) => {
                for (survey, sender) in surveys.into_iter().zip(senders) {
                    let _ = survey.map(|survey| sender.send(survey));
                }
            }
            // The other batches would each wait as long.
            Err(_) | Ok(Err(Error::Unreachable { .. })) => self.waiting().clear(),
            Ok(Err(error)) => tracing::debug!(%error, "a survey has failed; its tenants are visited one by one"),
        }
    }
}

/// One answer for each request, usually in one round trip.
async fn read_batch(server: &Server, requests: &[Request]) -> Result<Vec<Option<Survey>>, Error> {
    let (connection, began) = (server.acquire_for_own().await?, Instant::now());
    let tenants = Vec::from_iter(requests.iter().map(|request| &request.tenant));
    let floors = Vec::from_iter(requests.iter().map(|request| (&request.tenant, request.floor)));
    let part = Part::union(requests.iter().map(|request| &request.part));
    let tables = Vec::from_iter(requests.iter().filter_map(|request| request.tables.as_ref()));

    let is_shared = server.tenant.is_some();
    let settings = if is_shared { format!("SET {SHORT_LOCK_TIMEOUT}; SET jit = off") } else { String::new() };
    let set = connection.client.batch_execute(&settings).map_err(|error| meaning(&server.place, "SET", &error));
    let ledgers = pipeline::both(set, ledger::tails(&server.place, &connection.client, &floors));
    let glances = Glances::read(server, &connection, &tables, is_shared);
    let schemas = introspect::of_tenants(server, &connection, &tenants, part);
    let ((((), ledgers), glances), schemas) = pipeline::both(pipeline::both(ledgers, glances), schemas).await?;
    server.release_unchanged(connection);

    let mut surveys = Vec::new();
    for ((request, ledger), schema) in requests.iter().zip(ledgers).zip(schemas) {
        let clear = request.tables.as_ref().filter(|tables| glances.of(tables).is_clear());
        if let Some(tables) = clear {
            request.tenant.free_tables.note(&tables.targets, began);
        }
        let is_ready = clear.is_some();
        surveys.push(ledger.zip(schema).map(|((database_id, rows), schema)| Survey {
            database_id,
            rows,
            schema,
            is_ready,
        }));
    }
    Ok(surveys)
}
