//! What a host reads of all databases of its server, and how a tenant executes.

use super::clients::{self, rows};
use super::template::UNFINISHED;
use super::{APPLICATION_NAME, Postgres, Server, claim, execute, protection, schemas};
use crate::statistics::Statement;
use crate::tenants::{Adapter, ByDatabase, Reach, ServerCensus};
use crate::{Control, DataSource, Database as _, Error, Health, Job, Options, Owner};
use lockstep_core::in_flight::Measurement;
use lockstep_core::progress::Progress;
use lockstep_core::step::Action;
use std::sync::Arc;
use tokio::sync::watch;

const DATABASES: &str =
    "SELECT datname::text, oid FROM pg_database WHERE datname NOT IN ('postgres', 'template0', 'template1')";

const SESSIONS: &str = "
    SELECT d.datname::text, count(*) FILTER (WHERE state = 'active'), count(*) FILTER (WHERE wait_event_type = 'Lock')
    FROM pg_database d LEFT JOIN pg_stat_activity ON datid = d.oid AND backend_type = 'client backend'
        AND application_name <> current_setting('application_name')
    WHERE datallowconn GROUP BY d.datname";

#[async_trait::async_trait]
impl Adapter for Postgres {
    fn name(&self) -> &str {
        self.server.database()
    }

    fn user(&self) -> &str {
        self.server.user()
    }

    async fn census_of_server(&self) -> Result<ServerCensus, Error> {
        clients::census(self, Reach::Server).await
    }

    async fn statements_of_server(&self, words: &[String]) -> Result<ByDatabase<Vec<Statement>>, Error> {
        clients::statements(self, words, Reach::Server).await
    }

    async fn databases(&self) -> Result<ByDatabase<u32>, Error> {
        let sql = schemas::tenants_query(&self.server).unwrap_or_else(|| DATABASES.to_owned());
        let mut databases =
            ByDatabase::from_iter(rows(self, &sql).await?.iter().map(|row| (row.get(0), row.get(1))));
        databases.retain(|name, _| !name.starts_with(UNFINISHED));
        Ok(databases)
    }

    async fn sessions(&self) -> Result<ByDatabase<Health>, Error> {
        let health = |row: &tokio_postgres::Row| {
            let count = |column: usize| u32::try_from(row.get::<_, i64>(column)).ok();
            (
                row.get(0),
                Health { sessions_running: count(1), sessions_waiting_on_locks: count(2), ..Health::default() },
            )
        };
        Ok(rows(self, SESSIONS).await?.iter().map(health).collect())
    }

    fn tenant_database(&self, source: &DataSource, options: &Options) -> Result<Arc<dyn Adapter>, Error> {
        Ok(Arc::new(Self::on(Server::of(source, APPLICATION_NAME, options)?.hosted_by(&self.server))))
    }

    fn tenant_schema(&self, name: &str) -> Option<Arc<dyn Adapter>> {
        Some(Arc::new(Self {
            introspection: self.introspection.pool(),
            surveys: Arc::clone(&self.surveys),
            ..Self::on(self.server.for_tenant(name))
        }))
    }

    fn close_idle(&self) {
        // Connections do not keep a schema from being dropped, and other tenants need them.
        if self.server.tenant.is_some() {
            return;
        }
        self.introspection.take();
        self.server.close_spares();
        self.reader.close_if_unused();
        if let Ok(mut prober) = self.prober.try_lock() {
            *prober = None;
        }
    }

    async fn protect(&self) -> Result<(), Error> {
        let reader = self.ledger_reader().await?;
        let applied = protection::apply(&self.server, reader.client()).await;
        self.release_ledger_reader(reader);
        applied
    }

    /// A new server process costs more than most steps. A single transaction locks its version, and needs no connection for the claim.
    async fn claim_and_execute(
        &self,
        owner: &Owner,
        job: &Job,
        progress: &watch::Sender<Progress>,
        control: &Control,
    ) -> Result<Measurement, Error> {
        if self.server.tenant.is_some() {
            let outcome = schemas::execute(&self.server, job, progress, control).await;
            // A schema that was dropped meanwhile must not have the step reverted everywhere.
            if outcome.is_err()
                && let Err(gone @ Error::Unreachable { .. }) = self.ledger().await
            {
                return Err(gone);
            }
            return outcome;
        }
        let is_atomic = matches!(job.action, Action::Nothing | Action::Statements { transactional: true, .. })
            && !job.runs_as_written();
        if is_atomic && claim::is_free(&self.server, owner).await? {
            return execute::execute(&self.server, job, progress, control).await;
        }
        let reader = self.reader().await?;
        if !claim::take_again(&reader, owner).await {
            claim::claim(self, owner).await?;
        }
        if self.server.host.is_none() {
            self.server.watcher.keep(reader.clone());
        }
        execute::execute(&self.server, job, progress, control).await
    }
}
