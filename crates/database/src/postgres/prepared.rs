//! Queries that a connection runs for one tenant after another. Planning them costs more than running them.

use std::collections::HashMap;
use tokio_postgres::types::{ToSql, Type};
use tokio_postgres::{Client, Error, Row, Statement};

/// The prepared queries of one connection, by their text. The server plans one again if the search path has changed.
#[derive(Default)]
pub(super) struct PreparedQueries(HashMap<String, Statement>);

impl PreparedQueries {
    pub(super) async fn prepare(&mut self, client: &Client, sql: &str, types: &[Type]) -> Result<(), Error> {
        if !self.0.contains_key(sql) {
            self.0.insert(sql.to_owned(), client.prepare_typed(sql, types).await?);
        }
        Ok(())
    }

    /// One round trip, whether or not the query is prepared.
    pub(super) async fn query(
        &self,
        client: &Client,
        sql: &str,
        values: &[(&(dyn ToSql + Sync), Type)],
    ) -> Result<Vec<Row>, Error> {
        match self.0.get(sql) {
            Some(statement) => {
                client.query(statement, &Vec::from_iter(values.iter().map(|(value, _)| *value))).await
            }
            None => client.query_typed(sql, values).await,
        }
    }
}
