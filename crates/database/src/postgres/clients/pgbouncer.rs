//! PgBouncer's console: who is connected behind the pooler.

use super::{text, text_rows};
use crate::postgres::connect::{APPLICATION_NAME, Server};
use crate::statement::literal;
use crate::{DataSource, Database, Error, Options};
use lockstep_core::connection::Login;
use std::collections::BTreeSet;
use tokio::sync::Mutex;
use tokio_postgres::{Client, SimpleQueryRow};

/// The console of a PgBouncer in front of a database. The server cannot see the pooler's idle clients.
pub struct Pooler {
    console: Server,
    /// What the server calls the database.
    database: String,
    client: Mutex<Option<Client>>,
    /// Its connections to the server that had no client at the last look: process id, user and time of the last request.
    idle: Mutex<BTreeSet<[String; 3]>>,
}

impl Pooler {
    /// Opens nothing yet. `console` is the data source name of the database `pgbouncer`, `database` that of the node.
    ///
    /// # Errors
    ///
    /// [`Error::InvalidDsn`].
    pub fn new(console: &DataSource, database: &str) -> Result<Self, Error> {
        let database = Server::new(database, APPLICATION_NAME)?.database().to_owned();
        let console = Server::of(console, APPLICATION_NAME, &Options::default())?;
        Ok(Self { console, database, client: Mutex::default(), idle: Mutex::default() })
    }

    /// Adds the clients of all pools that lead to the `database`. Takes out the logins that only idle connections of those pools have.
    ///
    /// # Errors
    ///
    /// [`Error::Unreachable`] (retryable); [`Error::Refused`] unless the user is one of PgBouncer's `stats_users`.
    pub async fn correct(&self, logins: &mut BTreeSet<Login>, database: &dyn Database) -> Result<(), Error> {
        let [servers, clients] = self.connections().await?;
        let unlinked = servers.iter().filter(|row| ["idle", "used"].contains(&&*text(row, "state")));
        let idle = BTreeSet::from_iter(
            unlinked.map(|row| ["remote_pid", "user", "request_time"].map(|column| text(row, column))),
        );
        // A client that connects for each request shows only in the time of the last one.
        let before = std::mem::replace(&mut *self.idle.lock().await, idle.clone());
        let unused = Vec::from_iter(
            idle.intersection(&before).map(|[process, user, _]| literal(&format!("{process} {user}"))),
        );
        if !unused.is_empty() {
            let query = format!(
                "SELECT usename, coalesce(application_name, '') FROM pg_stat_activity WHERE datname = current_database()
                 GROUP BY 1, 2 HAVING bool_and(pid || ' ' || usename IN ({}))",
                unused.join(", ")
            );
            for row in database.text_rows(&query).await? {
                let [user, application] = [0, 1].map(|column| row[column].clone().unwrap_or_default());
                logins.remove(&Login { user, application });
            }
        }
        logins.extend(
            clients
                .iter()
                .map(|row| Login { user: text(row, "user"), application: text(row, "application_name") }),
        );
        Ok(())
    }

    /// Those to the server and those of clients, in the pools that lead to the database.
    async fn connections(&self) -> Result<[Vec<SimpleQueryRow>; 2], Error> {
        let mut kept = self.client.lock().await;
        let client = match kept.take().filter(|client| !client.is_closed()) {
            Some(client) => client,
            None => self.console.connect_plain().await?,
        };
        let show = async |what| text_rows(&self.console, &client, what).await;
        let pools = show("SHOW DATABASES").await?;
        let pools = pools.iter().filter(|pool| text(pool, "database") == self.database);
        let pools: BTreeSet<String> = pools.map(|pool| text(pool, "name")).collect();
        let mut connections = [show("SHOW SERVERS").await?, show("SHOW CLIENTS").await?];
        *kept = Some(client);
        connections.iter_mut().for_each(|rows| rows.retain(|row| pools.contains(&text(row, "database"))));
        Ok(connections)
    }
}
