//! Runs PostgreSQL's goldens on a publisher of all tables. After each step and each revert, its subscriber must equal it.

use crate::golden::{Golden, Ground, Stand};
use crate::suite::{Outcome, each};
use crate::wait;
use anyhow::{Context as _, Result, anyhow, ensure};
use lockstep_core::{Engine, Step, Version};
use lockstep_database::{DataSource, Limits, Options, Owner, Subscribers};
use lockstep_planner::Target;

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
    let target = Target { engine: Engine::Postgres, version: 15 };
    let subscribers = Ground::ready(target).await;
    each(target, async |golden, publishers| match golden.blocked.is_none() {
        true => subscribers.tidily(async |subscribers| run_one(golden, publishers, subscribers).await).await,
        false => Ok(Outcome::Skipped),
    })
    .await;
}

async fn run_one(golden: &Golden, publishers: &Ground, subscribers: &Ground) -> Result<Outcome> {
    let prepared = async |ground: &Ground| {
        let stand = ground.stand(golden.name()).await?;
        stand.prepare(&golden.before).await?;
        stand.administer(IDENTIFY_ROWS).await?;
        stand.claim().await.map(|()| stand)
    };
    let publisher = Stand { subscribers: Subscribers::SomeInactive, ..prepared(publishers).await? };
    let Ok(plan) = golden.plan(publishers.target, &mut golden.introspected(&publisher).await?) else {
        return Ok(Outcome::Skipped);
    };
    let mut pair = Pair::subscribe(golden.name(), publisher, prepared(subscribers).await?).await?;

    let reverts = plan.change.steps.iter().rev().map_while(|step| {
        Some(Step::new(format!("revert {}", step.name), step.phase, step.revert.clone()?, None))
    });
    let ran = async {
        for step in plan.change.steps.iter().cloned().chain(reverts) {
            pair.run(&step).await.context(step.name)?;
        }
        Ok(Outcome::Checked)
    };
    let outcome: Result<Outcome> = ran.await;
    pair.subscriber.administer("DROP SUBSCRIPTION shop").await?;
    outcome.with_context(|| subscribers.errors_in(golden.name()))
}

struct Pair {
    publisher: Stand,
    subscriber: Stand,
}

impl Pair {
    async fn subscribe(slot: &str, publisher: Stand, mut subscriber: Stand) -> Result<Self> {
        publisher.administer("CREATE PUBLICATION all_tables FOR ALL TABLES").await?;
        let subscribe = format!(
            "CREATE SUBSCRIPTION shop CONNECTION '{}' PUBLICATION all_tables WITH (copy_data = false, disable_on_error, slot_name = '{slot}')",
            publisher.administrator_dsn
        );
        subscriber.administer(&subscribe).await?;
        let options = Options { subscription: Some("shop".to_owned()), ..Options::default() };
        subscriber.database =
            lockstep_database::connect_with(Engine::Postgres, &DataSource::fixed(&subscriber.dsn), &options)?;
        let owner = Owner { cluster_id: "solo".to_owned(), node_id: None, node_name: "subscriber".to_owned() };
        wait::until("the subscriber is followed", || subscriber.database.follow(&owner)).await;

        let pair = Self { publisher, subscriber };
        pair.await_subscriber().await?;
        Ok(pair)
    }

    async fn run(&mut self, step: &Step) -> Result<()> {
        let obstacles = self.subscriber.database.replica_preflight(step, &Limits::default()).await;
        ensure!(obstacles.is_empty(), "{obstacles:?}");
        self.publisher.administer(TOUCH_ROWS).await?;
        self.publisher.execute(&step.name, &step.forward).await?;
        self.await_subscriber().await?;

        let ((schema, rows), (wanted_schema, wanted_rows)) =
            tokio::try_join!(self.subscriber.look(), self.publisher.look())?;
        ensure!(schema.diff(&wanted_schema).is_empty(), "{:#?}", schema.diff(&wanted_schema));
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
