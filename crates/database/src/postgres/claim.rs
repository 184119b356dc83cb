//! The exclusive claim: a session advisory lock on a connection that is kept for nothing else. The claim of a host covers its tenants' schemas.

use super::Postgres;
use super::connect::{Server, meaning};
use super::introspect::Session;
use super::ledger;
use super::logical::subscriber::{self, Subscription};
use super::pooler;
use crate::error::Error;
use crate::ledger::{Ledger, Owner};
use std::time::{Duration, Instant};
use tokio_postgres::Client;
use tokio_postgres::types::Type;

/// `lockstep` in ASCII: the same key for every cluster, since a database has one agent.
const KEY: i64 = 0x6c6f_636b_7374_6570;

const SESSION: &str = "SELECT pid::bigint FROM pg_locks JOIN pg_database ON pg_database.oid = database
    WHERE locktype = 'advisory' AND granted AND pid IS NOT NULL AND datname = current_database()
        AND (classid::bigint << 32) | objid::bigint = $1 LIMIT 1";

/// How long the server may take to notice that an agent before this one is gone.
const PATIENCE: Duration = Duration::from_secs(2);
const POLL_RHYTHM: Duration = Duration::from_millis(100);

/// A held claim.
pub(super) struct Claim {
    client: Client,
    owner: Owner,
}

pub(super) async fn claim(database: &Postgres, owner: &Owner) -> Result<Ledger, Error> {
    if database.server.tenant.is_some() {
        let mut session = Session::acquire(&database.server, &database.introspection).await?;
        let ledger = ledger::take(&database.server, &mut session.client, owner).await?;
        database.introspection.keep(session);
        return Ok(ledger);
    }
    let mut kept = database.claim.lock().await;
    let mut client = locked(database, &mut kept).await?;
    let ledger = ledger::take(&database.server, &mut client, owner).await?;
    subscriber::take_over(&database.server.place, &client).await?;
    *kept = Some(Claim { client, owner: owner.clone() });
    Ok(ledger)
}

/// Takes the lock until this connection ends, if it is free and the ledger is this cluster's. Otherwise [`claim`] names the cause.
pub(super) async fn take_again(client: &Client, owner: &Owner) -> bool {
    let sql = "SELECT pg_try_advisory_lock($1) FROM lockstep.meta WHERE cluster_id = $2";
    matches!(client.query_opt(sql, &[&KEY, &owner.cluster_id]).await, Ok(Some(row)) if row.get(0))
}

/// True when nobody holds the lock, and the ledger is this cluster's.
pub(super) async fn is_free(server: &Server, owner: &Owner) -> Result<bool, Error> {
    let sql = "SELECT pg_try_advisory_xact_lock_shared($1) FROM lockstep.meta WHERE cluster_id = $2";
    let connection = server.acquire_for_own().await?;
    let row = connection.client.query_typed_opt(sql, &[(&KEY, Type::INT8), (&owner.cluster_id, Type::TEXT)]).await;
    server.release_unchanged(connection);
    Ok(matches!(row, Ok(Some(row)) if row.get(0)))
}

/// The same lock on a standby: it is no part of what is replicated, so it stands beside that of the primary's agent.
pub(super) async fn follow(database: &Postgres, owner: &Owner) -> Result<Ledger, Error> {
    let mut kept = database.claim.lock().await;
    let is_first = kept.as_ref().is_none_or(|claim| claim.client.is_closed());
    let client = locked(database, &mut kept).await?;
    let subscription = Subscription::of(&database.server);
    if let Some(subscription) = subscription.as_ref().filter(|_| is_first) {
        subscription.protect(&client).await?;
    }
    match &subscription {
        Some(subscription) => subscription.check(&client).await?,
        None => require_recovery(&database.server.place, &client).await?,
    }
    let ledger = ledger::read_of(&database.server, &client, owner).await?;
    if let Some(subscription) = subscription.filter(|_| is_first) {
        subscription.install(&client).await?;
    }
    *kept = Some(Claim { client, owner: owner.clone() });
    Ok(ledger)
}

async fn require_recovery(place: &str, client: &Client) -> Result<(), Error> {
    let sql = "SELECT pg_is_in_recovery()";
    if client.query_one(sql, &[]).await.map_err(|error| meaning(place, sql, &error))?.get(0) {
        return Ok(());
    }
    let reason = "its server is not in recovery, and `database.subscription` is not set".to_owned();
    Err(Error::NotReplica { database: place.to_owned(), reason })
}

/// The connection that holds the lock.
async fn locked(database: &Postgres, kept: &mut Option<Claim>) -> Result<Client, Error> {
    match kept.take().filter(|claim| !claim.client.is_closed()) {
        Some(claim) => Ok(claim.client),
        None => lock(database).await,
    }
}

/// Refuses to execute without a claim; takes it again when its connection was lost.
pub(super) async fn check(database: &Postgres) -> Result<(), Error> {
    if database.server.tenant.is_some() {
        return Ok(());
    }
    let mut kept = database.claim.lock().await;
    let Some(claim) = kept.as_mut() else {
        return Err(Error::NotClaimed { database: database.server.place.clone() });
    };
    if claim.client.is_closed() {
        claim.client = lock(database).await?;
        // Whoever held it meanwhile may have been another cluster's.
        ledger::take(&database.server, &mut claim.client, &claim.owner).await?;
    }
    Ok(())
}

/// Tries, again and again for a while: a lock that is waited for would be granted to an agent that has given up already.
async fn lock(database: &Postgres) -> Result<Client, Error> {
    let place = &database.server.place;
    pooler::check(&database.server).await?;
    let client = database.server.connect_for_own().await?;
    let sql = "SELECT pg_try_advisory_lock($1)";
    let started = Instant::now();
    loop {
        let row = client.query_one(sql, &[&KEY]).await.map_err(|error| meaning(place, sql, &error))?;
        if row.get(0) {
            return Ok(client);
        }
        if started.elapsed() > PATIENCE {
            let session = client.query_opt(SESSION, &[&KEY]).await.ok().flatten().map(|row| row.get(0));
            return Err(Error::Claimed {
                database: place.clone(),
                holder: holder(&database.server, &client).await,
                session,
            });
        }
        tokio::time::sleep(POLL_RHYTHM).await;
    }
}

async fn holder(server: &Server, client: &Client) -> String {
    match ledger::read(server, client).await {
        Ok(ledger) => ledger.owner.node_name,
        // The lock is held, its holder has not written its name yet (or hides it): the refusal stands all the same.
        Err(_) => "(not known yet)".to_owned(),
    }
}
