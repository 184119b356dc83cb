//! A statement that fails on a subscriber stops its subscription. So the subscriber tries each step before the publisher runs it.

use super::Subscription;
use crate::error::Error;
use crate::postgres::Postgres;
use crate::postgres::connect::{describe, is_lost, meaning};
use crate::postgres::logical::effect::Effect;
use crate::postgres::logical::{current_settings, jsonb};
use crate::postgres::preflight::{old_transactions, violation};
use crate::preflight::{Limits, Violation, failed_look};
use crate::statement::literal;
use lockstep_core::in_flight::Obstacle;
use lockstep_core::step::{Action, Assertion};
use lockstep_core::{Engine, Step};
use lockstep_sql::session::Control;
use tokio_postgres::Client;
use tokio_postgres::error::SqlState;
use tokio_postgres::types::Type;

const OF_OTHER_SUBSCRIPTION: &str =
    "SELECT srrelid::regclass::text FROM pg_subscription_rel JOIN pg_subscription ON oid = srsubid
    WHERE subname <> $1 AND srrelid IN (SELECT to_regclass(target) FROM unnest($2) AS target) LIMIT 1";

/// See [`crate::Database::replica_preflight`].
pub(in crate::postgres) async fn obstacles(database: &Postgres, step: &Step, limits: &Limits) -> Vec<Obstacle> {
    let Some(subscription) = Subscription::of(&database.server) else { return Vec::new() };
    let found = subscription.first_obstacle(database, step, limits).await;
    Vec::from_iter(found.unwrap_or_else(|error| Some(failed_look(&error))))
}

impl Subscription<'_> {
    async fn first_obstacle(
        &self,
        database: &Postgres,
        step: &Step,
        limits: &Limits,
    ) -> Result<Option<Obstacle>, Error> {
        if let Some(obstacle) = self.of_stream(&*database.reader().await?, step).await? {
            return Ok(Some(obstacle));
        }
        let client = self.server.connect().await?;
        if let Some(obstacle) = old_transactions(self.server, &client, &step.targets, limits).await?.pop() {
            return Ok(Some(obstacle));
        }
        for assertion in assertions(step) {
            let query = &assertion.violations_query;
            let applies =
                client.query_typed_one("SELECT lockstep.has_objects_of($1)", &[(query, Type::TEXT)]).await;
            if applies.map_err(|error| meaning(&self.server.place, query, &error))?.get(0)
                && let Some(found) = violation(self.server, &client, assertion).await?
            {
                return Ok(Some(Violation::into_obstacle(found)));
            }
        }

        // A step may be prepared for hours, and each trial takes its locks.
        let (mut tried, hash) = (database.tried_step.lock().await, step.content_hash());
        if tried.as_ref() == Some(&hash) {
            return Ok(None);
        }
        let obstacle = self.try_statements(&client, step).await?;
        *tried = obstacle.is_none().then_some(hash);
        Ok(obstacle)
    }

    /// Why the stream cannot carry the step now.
    async fn of_stream(&self, client: &Client, step: &Step) -> Result<Option<Obstacle>, Error> {
        let status = self.status(client).await?;
        if status.is_read_only {
            let remedy = format!(
                "run on the subscriber: ALTER ROLE {} SET default_transaction_read_only = off; then disable and enable the subscription",
                status.owner
            );
            return Ok(Some(self.obstacle("has read-only transactions, which cannot run DDL", remedy)));
        }
        if status.is_parallel {
            // A parallel worker keeps the locks of an open transaction, which cannot end until the DDL before its commit has run.
            let problem = "applies transactions in parallel, which can deadlock with DDL";
            return Ok(Some(self.obstacle(problem, self.end_parallel_streaming())));
        }
        let row = client
            .query_typed_opt(OF_OTHER_SUBSCRIPTION, &[(&self.name, Type::TEXT), (&step.targets, Type::TEXT_ARRAY)])
            .await
            .map_err(|error| meaning(&self.server.place, OF_OTHER_SUBSCRIPTION, &error))?;
        if let Some(row) = row {
            let problem =
                format!("cannot order DDL for {}, whose rows come by another subscription", row.get::<_, &str>(0));
            return Ok(Some(
                self.obstacle(&problem, "receive the table and the ledger by one subscription".to_owned()),
            ));
        }
        self.sync(client, true).await
    }

    /// Runs the step's first transaction for a second at most, and rolls it back. Stops before code, which may have other effects.
    async fn try_statements(&self, client: &Client, step: &Step) -> Result<Option<Obstacle>, Error> {
        let Action::Statements { statements, transactional } = &step.forward else { return Ok(None) };
        let sent = statements.iter().filter(|sql| Control::of(Engine::Postgres, sql).is_none());
        let statements = &Vec::from_iter(sent.cloned());
        let effects = Effect::of_all(statements).into_iter().zip(statements);
        let known = effects.take_while(|(effect, _)| *effect != Effect::Code);
        let items =
            known.filter_map(|(effect, sql)| effect.item(sql)).take(if *transactional { usize::MAX } else { 1 });
        let items = Vec::from_iter(items);
        if items.is_empty() {
            return Ok(None);
        }
        let trial = format!(
            "BEGIN READ WRITE; CALL lockstep.displace_autovacuum({}); SET LOCAL statement_timeout = '1s';
             CALL lockstep.run_message({}, {}); ROLLBACK",
            jsonb(&step.targets),
            jsonb(&items),
            current_settings()
        );
        let outcome = match client.batch_execute(&trial).await {
            Err(error) if error.code() == Some(&SqlState::QUERY_CANCELED) => {
                self.check_targets(client, step).await
            }
            outcome => outcome,
        };
        let Err(error) = outcome else { return Ok(None) };
        match error.code() {
            code if is_lost(&error) || code == Some(&SqlState::LOCK_NOT_AVAILABLE) => {
                Err(meaning(&self.server.place, &step.name, &error))
            }
            _ => {
                let remedy = "fix that on the subscriber; the agent tries again by itself".to_owned();
                Ok(Some(self.obstacle(&format!("would stop at this step: {}", describe(&error)), remedy)))
            }
        }
    }

    /// A trial that timed out has not shown which tables the step changes. Fails if any target has the subscriber's own rows.
    async fn check_targets(&self, client: &Client, step: &Step) -> Result<(), tokio_postgres::Error> {
        if !self.server.options.is_partial_subscriber {
            return Ok(());
        }
        let tables = step.targets.iter().map(|table| format!("pg_catalog.to_regclass({})", literal(table)));
        let tables = format!("ARRAY[{}]::pg_catalog.regclass[]", Vec::from_iter(tables).join(", "));
        client
            .batch_execute(&format!(
                "ROLLBACK; BEGIN READ WRITE; CALL lockstep.refuse_own_rows({tables}); ROLLBACK"
            ))
            .await
    }
}

/// The checks of the catalog, and those of a column's copy: no backfill reaches the rows that only the subscriber has.
fn assertions(step: &Step) -> impl Iterator<Item = &Assertion> {
    let asserted = match &step.forward {
        Action::Assert { assertions } => assertions.as_slice(),
        _ => &[],
    };
    step.preconditions.iter().filter(|assertion| assertion.names_remedies || step.is_scaffolding).chain(asserted)
}
