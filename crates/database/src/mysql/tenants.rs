//! What a host reads of all databases of its server, and how a tenant executes.

use super::template::UNFINISHED;
use super::{Mysql, claim, clients, execute, open_transactions};
use crate::Database as _;
use crate::statistics::Statement;
use crate::tenants::{Adapter, ByDatabase, Reach, ServerCensus};
use crate::{Control, Error, Health, Job, Owner};
use lockstep_core::in_flight::Measurement;
use lockstep_core::progress::Progress;
use tokio::sync::watch;

const DATABASES: &str = "SELECT SCHEMA_NAME FROM information_schema.SCHEMATA
    WHERE SCHEMA_NAME NOT IN ('information_schema', 'mysql', 'performance_schema', 'sys')";

/// Those that run a statement, and those that wait for a table or a row.
const SESSIONS: &str = "
    SELECT DB, SUM(COMMAND <> 'Sleep'), COALESCE(SUM(STATE LIKE 'Waiting for%lock%'), 0) + COUNT(trx_id)
    FROM information_schema.PROCESSLIST LEFT JOIN information_schema.INNODB_TRX ON trx_mysql_thread_id = ID AND trx_state = 'LOCK WAIT'
    WHERE USER <> SUBSTRING_INDEX(USER(), '@', 1) AND COMMAND NOT IN ('Binlog Dump', 'Binlog Dump GTID') GROUP BY DB";

#[async_trait::async_trait]
impl Adapter for Mysql {
    fn name(&self) -> &str {
        self.server.database()
    }

    fn user(&self) -> &str {
        self.server.user()
    }

    async fn census_of_server(&self) -> Result<ServerCensus, Error> {
        clients::census(self).await
    }

    async fn statements_of_server(&self, words: &[String]) -> Result<ByDatabase<Vec<Statement>>, Error> {
        clients::statements(self, words, Reach::Server).await
    }

    async fn databases(&self) -> Result<ByDatabase<u32>, Error> {
        let unfinished =
            format!("SELECT TABLE_SCHEMA FROM information_schema.TABLES WHERE TABLE_NAME = '{UNFINISHED}'");
        let mut databases = self.text_rows(DATABASES).await?;
        let unfinished = self.text_rows(&unfinished).await?;
        databases.retain(|database| !unfinished.contains(database));
        Ok(databases.into_iter().flatten().flatten().map(|name| (name, 0)).collect())
    }

    async fn sessions(&self) -> Result<ByDatabase<Health>, Error> {
        let health = |sessions_running, sessions_waiting_on_locks| Health {
            sessions_running,
            sessions_waiting_on_locks,
            ..Health::default()
        };
        let mut sessions = ByDatabase::from_iter(
            self.text_rows(DATABASES)
                .await?
                .into_iter()
                .flatten()
                .flatten()
                .map(|name| (name, health(Some(0), Some(0)))),
        );
        for row in open_transactions::read(self.text_rows(SESSIONS)).await? {
            if let [Some(name), Some(running), Some(waiting)] = &row[..] {
                sessions
                    .entry(name.clone())
                    .and_modify(|known| *known = health(running.parse().ok(), waiting.parse().ok()));
            }
        }
        Ok(sessions)
    }

    async fn claim_and_execute(
        &self,
        owner: &Owner,
        job: &Job,
        progress: &watch::Sender<Progress>,
        control: &Control,
    ) -> Result<Measurement, Error> {
        claim::claim(self, owner).await?;
        execute::execute(&self.server, job, progress, control).await
    }
}
