//! Runs PostgreSQL's goldens on a publisher. After each step and each revert, its subscriber must equal it.

use crate::golden::{Golden, Ground, Stand};
use crate::suite::each_golden;
use crate::wait;
use anyhow::{Context as _, Result, anyhow, ensure};
use lockstep_core::{Engine, Step, Version};
use lockstep_database::{DataSource, Limits, Options, Owner, Subscribers};
use lockstep_planner::{Plan, Target};

const TARGET: Target = Target { engine: Engine::Postgres, version: 15 };

/// The application's tables, in the order of their creation.
const TABLES: &str = "SELECT oid::regclass::text FROM pg_class WHERE relkind IN ('r', 'p') AND NOT relispartition
    AND oid >= 16384 AND relnamespace <> 'lockstep'::regnamespace ORDER BY pg_class.oid";

/// A published table rejects UPDATE unless it has a replica identity.
const IDENTIFY_ROWS: &str = "DO $$ DECLARE one regclass; BEGIN
    FOR one IN SELECT oid FROM pg_class WHERE relkind = 'r' AND oid >= 16384 AND relreplident = 'd'
        AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = oid AND indisprimary AND indimmediate)
    LOOP EXECUTE format('ALTER TABLE %s REPLICA IDENTITY FULL', one); END LOOP; END $$";

/// Sends every row again, unchanged, where the publisher allows that.
const TOUCH_ROWS: &str = "SET session_replication_role = replica; DO $$ DECLARE one record; BEGIN
    FOR one IN SELECT DISTINCT ON (attrelid) attrelid::regclass, attname FROM pg_attribute JOIN pg_class ON oid = attrelid
        WHERE relkind = 'r' AND oid >= 16384 AND relnamespace <> 'lockstep'::regnamespace
            AND attnum > 0 AND NOT attisdropped AND attgenerated = '' AND attidentity = ''
    LOOP BEGIN
        EXECUTE format('UPDATE ONLY %s SET %2$I = %2$I', one.attrelid, one.attname);
    EXCEPTION WHEN object_not_in_prerequisite_state OR check_violation THEN NULL;
    END; END LOOP; END $$";

/// Runs all goldens that have a plan.
///
/// # Panics
///
/// When one does not hold; all that do not are named.
pub async fn run_all() {
    let subscribers = Ground::ready(TARGET).await;
    each_golden(
        TARGET,
        |_, _| true,
        async |golden, publishers| run_tidily(golden, publishers, &subscribers, None).await,
    )
    .await;
}

/// Runs the goldens that have a foreign key. The subscriber has only the first table, and then only the second.
///
/// # Panics
///
/// As [`run_all`].
pub async fn run_partial() {
    let subscribers = Ground::ready(TARGET).await;
    let has_foreign_key = |golden: &Golden, _: &Plan| golden.before.contains("REFERENCES");
    each_golden(TARGET, has_foreign_key, async |golden, publishers| {
        run_tidily(golden, publishers, &subscribers, Some(0)).await.context("the first table")?;
        run_tidily(golden, publishers, &subscribers, Some(1)).await.context("the second table")
    })
    .await;
}

async fn run_tidily(golden: &Golden, publishers: &Ground, subscribers: &Ground, only: Option<u32>) -> Result<()> {
    let with_publisher = async |publishers: &Ground| {
        subscribers.tidily(async |subscribers| run_one(golden, publishers, subscribers, only).await).await
    };
    publishers.tidily(with_publisher).await
}

/// `only` is the position of a partial subscriber's table.
async fn run_one(golden: &Golden, publishers: &Ground, subscribers: &Ground, only: Option<u32>) -> Result<()> {
    let prepared = async |ground: &Ground| {
        let stand = ground.stand(&golden.name).await?;
        stand.prepare(&golden.before).await?;
        stand.administer(IDENTIFY_ROWS).await?;
        stand.claim().await.map(|()| stand)
    };
    let publisher = Stand { subscribers: Subscribers::SomeInactive, ..prepared(publishers).await? };
    let plan = golden.plan_with(publishers.target, &mut golden.introspected(&publisher).await?)?;
    let mut pair = Pair::subscribe(&golden.name, publisher, prepared(subscribers).await?, only).await?;

    let reverts = plan.change.steps.iter().rev().map_while(|step| {
        Some(Step::new(format!("revert {}", step.name), step.phase, step.revert.clone()?, None))
    });
    let ran = async {
        for step in plan.change.steps.iter().cloned().chain(reverts) {
            pair.run(&step).await.context(step.name)?;
        }
        Ok(())
    };
    let outcome: Result<()> = ran.await;
    pair.subscriber.administer("DROP SUBSCRIPTION shop").await?;
    outcome.with_context(|| subscribers.replication_errors())
}

struct Pair {
    publisher: Stand,
    subscriber: Stand,
    is_partial: bool,
}

impl Pair {
    async fn subscribe(slot: &str, publisher: Stand, mut subscriber: Stand, only: Option<u32>) -> Result<Self> {
        let published = if only.is_some() { "TABLE lockstep.meta, lockstep.ledger" } else { "ALL TABLES" };
        publisher.administer(&format!("CREATE PUBLICATION shop FOR {published}")).await?;
        for (position, row) in (0..).zip(publisher.connection.query(TABLES, &[]).await?) {
            let table = row[0].as_text().context("a name")?;
            match only.map(|only| only == position) {
                Some(true) => publisher.administer(&format!("ALTER PUBLICATION shop ADD TABLE {table}")).await?,
                Some(false) => subscriber.administer(&format!("DROP TABLE {table} CASCADE")).await?,
                None => {}
            }
        }
        let subscribe = format!(
            "CREATE SUBSCRIPTION shop CONNECTION '{}' PUBLICATION shop WITH (copy_data = false, disable_on_error, slot_name = '{slot}')",
            publisher.administrator_dsn
        );
        subscriber.administer(&subscribe).await?;
        let options = Options {
            subscription: Some("shop".to_owned()),
            is_partial_subscriber: only.is_some(),
            ..Options::default()
        };
        subscriber.database =
            lockstep_database::connect_with(Engine::Postgres, &DataSource::fixed(&subscriber.dsn), &options)?;
        let owner = Owner { cluster_id: "solo".to_owned(), node_id: None, node_name: "subscriber".to_owned() };
        wait::until("the subscriber is followed", || subscriber.database.follow(&owner)).await;

        let pair = Self { publisher, subscriber, is_partial: only.is_some() };
        pair.await_subscriber().await?;
        Ok(pair)
    }

    async fn run(&mut self, step: &Step) -> Result<()> {
        let obstacles = self.subscriber.database.replica_preflight(step, &Limits::default()).await;
        ensure!(obstacles.is_empty(), "{obstacles:?}");
        self.publisher.administer(TOUCH_ROWS).await?;
        self.publisher.execute(&step.name, &step.forward).await?;
        self.await_subscriber().await?;

        let ((schema, rows), (wanted_schema, mut wanted_rows)) =
            tokio::try_join!(self.subscriber.look(), self.publisher.look())?;
        if self.is_partial {
            let published =
                "SELECT format('%I.%I', schemaname, tablename) FROM pg_publication_tables WHERE pubname = 'shop'";
            let published = self.publisher.connection.query(published, &[]).await?;
            wanted_rows.retain(|table, _| published.iter().any(|row| row[0].as_text() == Some(table)));
        }
        ensure!(self.is_partial || schema.diff(&wanted_schema).is_empty(), "{:#?}", schema.diff(&wanted_schema));
        for (table, wanted) in wanted_rows {
            ensure!(
                rows[&table] == wanted,
                "{table}: {:#?}",
                rows[&table].symmetric_difference(&wanted).collect::<Vec<_>>()
            );
        }
        Ok(())
    }

    /// Refreshes the subscription whenever the adapter asks its owner to.
    async fn await_subscriber(&self) -> Result<()> {
        let database = &self.subscriber.database;
        wait::until("the subscriber has the step", async || {
            let has_step = database.ledger().await?.head == Version(self.publisher.version);
            match database.sync_subscription(has_step).await? {
                None if has_step => return Ok(Ok(())),
                Some(obstacle) if obstacle.message.contains("is disabled") => {
                    return Ok(Err(anyhow!("it has failed")));
                }
                Some(obstacle) if obstacle.remedy.contains("REFRESH") => {
                    self.subscriber.administer("ALTER SUBSCRIPTION shop REFRESH PUBLICATION").await?;
                }
                other => return Err(anyhow!("{other:?}")),
            }
            Err(anyhow!("it was refreshed"))
        })
        .await
    }
}
