//! Queries that a connection runs for one tenant after another. Planning them costs more than running them.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use tokio_postgres::types::{ToSql, Type};
use tokio_postgres::{Client, Error, Row, Statement};

/// The prepared queries of one connection, by their text. The server plans one again if the search path has changed.
#[derive(Default)]
pub(super) struct PreparedQueries(Mutex<HashMap<String, Statement>>);

impl PreparedQueries {
    fn known(&self) -> MutexGuard<'_, HashMap<String, Statement>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) async fn prepare(&self, client: &Client, sql: &str, types: &[Type]) -> Result<(), Error> {
        if !self.known().contains_key(sql) {
            let statement = client.prepare_typed(sql, types).await?;
            self.known().insert(sql.to_owned(), statement);
        }
        Ok(())
    }

    pub(super) fn forget(&self, sql: &str) {
        self.known().remove(sql);
    }

    /// One round trip, whether or not the query is prepared.
    pub(super) async fn query(
        &self,
        client: &Client,
        sql: &str,
        values: &[(&(dyn ToSql + Sync), Type)],
    ) -> Result<Vec<Row>, Error> {
        let prepared = self.known().get(sql).cloned();
        match &prepared {
            Some(statement) => {
                client.query(statement, &Vec::from_iter(values.iter().map(|(value, _)| *value))).await
            }
            None => client.query_typed(sql, values).await,
        }
    }
}
