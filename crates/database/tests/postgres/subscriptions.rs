//! A logical subscriber's adapter. `tests/tests/stories/subscribers.rs` has whole clusters.

use super::{give_rights, stand_on};
use crate::conformance::locks::step;
use crate::conformance::{Stand, execute, forward, one_integer, owner, statements};
use lockstep_core::{Engine, Version};
use lockstep_database::{DataSource, Database, Job, Limits, Options, Subscribers};
use lockstep_rehearsal::local_postgres::{LocalPostgres, Settings};
use std::sync::Arc;
use std::time::Duration;

/// Later releases than PostgreSQL 13 grant this to everybody.
const READ_SUBSCRIPTIONS: &str = "GRANT SELECT (oid) ON pg_subscription TO lockstep";

/// Two databases of one server, each with a table of users.
pub(super) struct Pair {
    pub(super) publisher: Stand,
    pub(super) subscriber: Stand,
    primary: Arc<dyn Database>,
    _server: LocalPostgres,
}

impl Pair {
    /// The subscription is created `with` these further options, and then altered by an administrator's statements.
    pub(super) async fn start(with: &str, altered: &str) -> Self {
        let directory = tempfile::Builder::new().prefix("lockstep-postgres-").tempdir().unwrap().keep();
        let more = ["wal_level=logical", "wal_retrieve_retry_interval=200ms"].map(str::to_owned).into();
        let settings = Settings { fsync: false, temporary: true, more, ..Settings::default() };
        let server = LocalPostgres::start(&directory, &settings).unwrap_or_else(|error| panic!("{error}"));
        let (publisher, subscriber) = (stand_on(&server, "shard").await, stand_on(&server, "copy").await);
        for stand in [&publisher, &subscriber] {
            give_rights(stand).await;
            stand.users(1).await;
        }
        let primary = publisher.claimed().await;
        drop(subscriber.claimed().await);

        let administrator = publisher.administrator().await;
        administrator
            .batch("CREATE PUBLICATION shop FOR TABLE users, lockstep.meta, lockstep.ledger")
            .await
            .unwrap();
        administrator.batch("SELECT pg_create_logical_replication_slot('shop', 'pgoutput')").await.unwrap();
        let subscribe = format!(
            "TRUNCATE users, lockstep.meta; {READ_SUBSCRIPTIONS};
             CREATE SUBSCRIPTION shop CONNECTION '{}' PUBLICATION shop WITH (create_slot = false, enabled = false {with});
             {altered}; ALTER SUBSCRIPTION shop ENABLE",
            publisher.administrator_dsn
        );
        subscriber.administrator().await.batch(&subscribe).await.unwrap();
        Self { publisher, subscriber, primary, _server: server }
    }

    pub(super) fn adapter(&self) -> Arc<dyn Database> {
        let options = Options { subscription: Some("shop".to_owned()), ..Options::default() };
        lockstep_database::connect_with(Engine::Postgres, &DataSource::fixed(&self.subscriber.dsn), &options)
            .unwrap()
    }

    /// Starts the subscriber's agent.
    pub(super) async fn followed(&self) -> Arc<dyn Database> {
        let (database, administrator) = (self.adapter(), self.subscriber.administrator().await);
        let copying = "SELECT count(*) FROM pg_subscription_rel WHERE srsubstate <> 'r'";
        until("the tables are copied", async || one_integer(&administrator, copying).await == 0).await;
        database.follow(&owner("copy")).await.unwrap();
        database
    }

    /// Runs the first step on the publisher, and waits until the subscriber has it.
    pub(super) async fn replicate(&self, subscriber: &Arc<dyn Database>, sql: &str) {
        let job = Job { subscribers: Subscribers::AllActive, ..forward(1, statements(&[sql])) };
        execute(&self.primary, &job).await.unwrap();
        until("the subscriber has the step", async || subscriber.ledger().await.unwrap().head == Version(1)).await;
    }
}

async fn until(what: &str, holds: impl AsyncFn() -> bool) {
    let seen = async {
        let mut pace = tokio::time::interval(Duration::from_millis(50));
        while !holds().await {
            pace.tick().await;
        }
    };
    tokio::time::timeout(Duration::from_secs(60), seen).await.expect(what);
}

/// The owner is an ordinary role, so the publisher must ask for its password, unless the subscription says otherwise.
#[tokio::test]
#[ignore = "needs PostgreSQL 16: cargo xtask compatibility"]
async fn since_16_an_owner_that_cannot_write_the_ledger_is_told_its_grants() {
    let of_its_own = "CREATE ROLE follower LOGIN IN ROLE shop_owner; ALTER SUBSCRIPTION shop OWNER TO follower";
    let cases: [(&str, &str, &[&str]); 3] = [
        ("", of_its_own, &["GRANT lockstep TO follower"]),
        ("", "ALTER SUBSCRIPTION shop OWNER TO shop_owner", &["ALTER SUBSCRIPTION shop OWNER TO lockstep"]),
        (", run_as_owner", of_its_own, &["GRANT USAGE ON SCHEMA", "GRANT SELECT, INSERT"]),
    ];
    for (with, altered, remedies) in cases {
        let pair = Pair::start(&format!(", password_required = false {with}"), altered).await;
        let (database, administrator) = (pair.adapter(), pair.subscriber.administrator().await);
        for expected in remedies {
            let refusal = database.follow(&owner("copy")).await.unwrap_err().to_string();
            let (_, statement) = refusal.split_once("let an administrator run ").expect(&refusal);
            assert!(statement.starts_with(expected), "{refusal}");
            administrator.batch(statement).await.unwrap();
        }
        drop(database);
        pair.replicate(&pair.followed().await, "ALTER TABLE users ADD email text").await;
        administrator.batch("SELECT email FROM users").await.unwrap();
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL 16: cargo xtask compatibility"]
async fn since_16_parallel_streaming_blocks_a_step() {
    let pair = Pair::start(", streaming = parallel", "").await;
    let (database, step) = (pair.followed().await, step(Vec::new()));
    let obstacles = async || database.replica_preflight(&step, &Limits::default()).await;
    until("it streams", async || database.health().await.replication_lag_ms.is_some()).await;

    let found = obstacles().await;
    assert!(found.len() == 1 && found[0].message.contains("in parallel"), "{found:?}");
    let (_, statement) = found[0].remedy.split_once("run on the subscriber: ").unwrap();
    pair.subscriber.administrator().await.batch(statement).await.unwrap();
    until("the step may run", async || obstacles().await.is_empty()).await;
}
