//! The subscriber's side: its agent installs `subscriber.sql`, watches the subscription, and refreshes it for new tables.

mod preflight;
mod restarts;

pub(in crate::postgres) use preflight::obstacles;
pub(in crate::postgres) use restarts::Restarts;

use crate::error::Error;
use crate::health::{Health, Writes};
use crate::postgres::connect::{Server, meaning};
use crate::postgres::protection;
use crate::statement::{literal, quote};
use lockstep_core::in_flight::{Obstacle, ObstacleKind};
use tokio_postgres::Client;
use tokio_postgres::types::Type;

const PROCEDURES: &str =
    concat!(include_str!("writes.sql"), include_str!("subscriber/own_tables.sql"), include_str!("subscriber.sql"));

/// An idle worker is not behind, however old its last message is. The worker has the settings of the subscription's owner.
/// Where the catalog lacks `substream`, the name means the outer column.
const STATUS: &str = "
SELECT subenabled, CASE WHEN received_lsn IS NOT NULL THEN pid END AS streaming_pid,
    pg_has_role(subowner, 'USAGE') AS is_owned, subowner::regrole::text AS owner,
    (SELECT (SELECT substream::text = 'p' FROM pg_subscription WHERE oid = s.oid) FROM (SELECT false) AS older (substream)) AS is_parallel,
    CASE WHEN backend_xid IS NOT NULL OR wait_event_type = 'Lock'
        THEN (extract(epoch FROM clock_timestamp() - last_msg_send_time) * 1000)::bigint END AS lag_ms,
    (SELECT count(*) = 2 FROM pg_subscription_rel JOIN pg_class c ON c.oid = srrelid WHERE srsubid = s.oid
        AND relnamespace = to_regnamespace('lockstep') AND relname IN ('meta', 'ledger')) AS has_ledger, cardinality(subpublications) AS publications,
    ARRAY(SELECT srrelid::regclass::text FROM pg_subscription_rel WHERE srsubid = s.oid AND srsubstate <> 'r' ORDER BY 1) AS copying,
    coalesce((SELECT option_value FROM pg_db_role_setting, pg_options_to_table(setconfig)
        WHERE option_name = 'default_transaction_read_only' AND setdatabase IN (0, subdbid) AND setrole IN (0, subowner)
        ORDER BY setrole DESC, setdatabase DESC LIMIT 1), current_setting('default_transaction_read_only'))::boolean AS is_read_only
FROM pg_subscription s JOIN pg_database d ON d.oid = subdbid
    LEFT JOIN pg_stat_subscription worker ON subid = s.oid AND relid IS NULL LEFT JOIN pg_stat_activity USING (pid)
WHERE s.subname = $1 AND d.datname = current_database() ORDER BY received_lsn NULLS LAST LIMIT 1";

/// The subscription's owner, and a statement that lets its worker write the ledger. From PostgreSQL 16 on, the worker switches to each
/// table's owner, unless it has `run_as_owner`. Before that, the catalog lacks the column, and the name means the outer one.
const MISSING_RIGHT: &str = "
SELECT subowner::regrole::text, remedy
FROM pg_subscription s JOIN pg_database d ON d.oid = subdbid, pg_class c,
    LATERAL (SELECT (SELECT subrunasowner FROM pg_subscription WHERE oid = s.oid) FROM (SELECT true) AS older (subrunasowner)) AS mode (keeps_role),
    LATERAL (SELECT CASE
        WHEN CASE WHEN NOT keeps_role THEN NOT pg_has_role(subowner, relowner, 'SET') END THEN CASE
            -- Two roles cannot be members of each other.
            WHEN pg_has_role(relowner, subowner, 'MEMBER') THEN format('ALTER SUBSCRIPTION %I OWNER TO %s', subname, relowner::regrole)
            ELSE format('GRANT %s TO %s WITH SET TRUE', relowner::regrole, subowner::regrole) END
        WHEN NOT has_schema_privilege(subowner, relnamespace, 'USAGE') THEN format('GRANT USAGE ON SCHEMA lockstep TO %s', subowner::regrole)
        WHEN keeps_role AND EXISTS (SELECT FROM unnest('{SELECT,INSERT,UPDATE,DELETE}'::text[]) AS needed
            WHERE NOT has_table_privilege(subowner, c.oid, needed))
        THEN format('GRANT SELECT, INSERT, UPDATE, DELETE, TRUNCATE ON lockstep.meta, lockstep.ledger TO %s', subowner::regrole)
    END) AS missing (remedy)
WHERE subname = $1 AND datname = current_database() AND relnamespace = to_regnamespace('lockstep') AND relname IN ('meta', 'ledger')
    AND remedy IS NOT NULL AND current_setting('server_version_num')::int >= 150000 LIMIT 1";

/// True when the database has the trigger, and no subscription feeds its ledger any more.
const WAS_SWITCHED: &str =
    "SELECT FROM pg_trigger WHERE tgrelid = 'lockstep.ledger'::regclass AND tgname = 'lockstep_replay'
    AND NOT EXISTS (SELECT FROM pg_subscription_rel WHERE srrelid = tgrelid)";

/// A table that has missed rows, and the view that says so.
const MISSED_ROWS: &str = "SELECT srrelid::regclass::text, note.oid::regclass::text FROM pg_subscription_rel
    JOIN pg_class note ON relname = ('missed_rows_' || srrelid)::name AND relnamespace = 'lockstep'::regnamespace LIMIT 1";

/// Subscribers are often read-only by default.
const READ_WRITE: &str = "SET default_transaction_read_only = off";

/// The subscription that a database's settings name.
pub(in crate::postgres) struct Subscription<'a> {
    server: &'a Server,
    name: &'a str,
}

/// A row of [`STATUS`].
struct Status {
    is_enabled: bool,
    is_streaming: bool,
    is_restarting: bool,
    /// True for `streaming = parallel`.
    is_parallel: bool,
    is_owned: bool,
    is_read_only: bool,
    has_ledger: bool,
    publications: i32,
    owner: String,
    lag_ms: u64,
    /// The tables whose first copy has not ended.
    copying: Vec<String>,
}

impl<'a> Subscription<'a> {
    pub(in crate::postgres) fn of(server: &'a Server) -> Option<Self> {
        Some(Self { server, name: server.options.subscription.as_deref()? })
    }

    /// Fails unless the subscription exists, may write the ledger, and has brought the publisher's.
    pub(in crate::postgres) async fn check(&self, client: &Client) -> Result<(), Error> {
        let status = self.status(client).await?;
        if status.publications > 1 {
            // The publisher lists helper columns only in a publication that has the ledger.
            return Err(
                self.unusable("has several publications", "put its tables and the ledger into one publication")
            );
        }
        self.check_rights(client).await?;
        if !status.has_ledger {
            return Err(self.unusable(
                "does not include lockstep.meta and lockstep.ledger",
                "create both here, publish them and refresh the subscription: see docs/fleets/subscribers.md",
            ));
        }
        if status.copying.iter().any(|table| ["lockstep.meta", "lockstep.ledger"].contains(&table.as_str())) {
            return Err(self.unusable("is still copying the ledger", "wait; if this lasts, read the server's log"));
        }
        Ok(())
    }

    async fn check_rights(&self, client: &Client) -> Result<(), Error> {
        let row = client.query_typed_opt(MISSING_RIGHT, &[(&self.name, Type::TEXT)]).await;
        let row = row.map_err(|error| meaning(&self.server.place, "looking for rights", &error))?;
        let Some(row) = row else { return Ok(()) };
        let (owner, statement): (&str, &str) = (row.get(0), row.get(1));
        Err(Error::NoPermission {
            database: self.server.place.clone(),
            reason: format!(
                "subscription {} stops at Lockstep's tables, which its owner {owner} may not write",
                self.name
            ),
            remedy: format!("let an administrator run {statement}"),
        })
    }

    /// An earlier release may have left its routines open to all, also in a database whose subscription fails the check.
    pub(in crate::postgres) async fn protect(&self, client: &Client) -> Result<(), Error> {
        self.execute(client, READ_WRITE).await?;
        protection::apply(self.server, client).await
    }

    pub(in crate::postgres) async fn install(&self, client: &Client) -> Result<(), Error> {
        self.execute(client, READ_WRITE).await?;
        let is_partial = format!(
            "CREATE OR REPLACE FUNCTION lockstep.is_partial() RETURNS boolean LANGUAGE sql AS 'SELECT {}';",
            self.server.options.is_partial_subscriber
        );
        let installed = client.batch_execute(&(is_partial + &protection::procedure() + PROCEDURES)).await;
        installed.map_err(|error| meaning(&self.server.place, "creating the trigger on lockstep.ledger", &error))
    }

    /// A database counts as a replica for as long as it has its subscription.
    pub(in crate::postgres) async fn correct(&self, client: &Client, health: Health) -> Result<Health, Error> {
        let status = match self.status(client).await {
            Err(Error::Subscription { .. }) => return Ok(health),
            status => status?,
        };
        Ok(Health {
            writes: Writes::Refused,
            replication_lag_ms: (status.is_streaming && !status.is_restarting).then_some(status.lag_ms),
            replication_problem: self.stopped(&status).map(|obstacle| obstacle.message),
            ..health
        })
    }

    /// See [`crate::Database::sync_subscription`].
    pub(in crate::postgres) async fn sync(
        &self,
        client: &Client,
        is_caught_up: bool,
    ) -> Result<Option<Obstacle>, Error> {
        let status = self.status(client).await?;
        if let Some(stopped) = self.stopped(&status) {
            // A table cannot be dropped while it is being copied. If the publisher has dropped it, a refresh ends the copy.
            if status.is_enabled && status.is_owned && !status.copying.is_empty() {
                self.refresh(&[]).await?;
            }
            return Ok(Some(stopped));
        }
        if !is_caught_up {
            return Ok(None);
        }

        let missed = client.query_typed_opt(MISSED_ROWS, &[]).await;
        if let Some(row) = missed.map_err(|error| meaning(&self.server.place, MISSED_ROWS, &error))? {
            let (table, note): (&str, &str) = (row.get(0), row.get(1));
            let remedy = format!("copy the table again, then run on the subscriber: DROP VIEW {note}");
            return Ok(Some(
                self.obstacle(&format!("has missed the writes to {table} while it was not published"), remedy),
            ));
        }
        self.copy_new_tables(client, &status).await
    }

    /// Refreshes the subscription if a step has changed its publication.
    async fn copy_new_tables(&self, client: &Client, status: &Status) -> Result<Option<Obstacle>, Error> {
        self.execute(client, READ_WRITE).await?;
        let sql = "SELECT table_name, has_rows FROM lockstep.awaiting_refresh()";
        let rows = client.query_typed(sql, &[]).await.map_err(|error| meaning(&self.server.place, sql, &error))?;
        if let Some(table) = rows.iter().find(|row| row.get(1)).map(|row| row.get::<_, &str>(0)) {
            let remedy = format!("save the rows that you need, then run on the subscriber: TRUNCATE {table}");
            return Ok(Some(self.obstacle(&format!("must copy {table}, which is not empty"), remedy)));
        }
        let awaited = Vec::from_iter(rows.iter().map(|row| row.get::<_, String>(0)));
        if !awaited.is_empty() {
            if !status.is_owned {
                let remedy = format!("let {} run on the subscriber: {}", status.owner, self.refresh_sql());
                return Ok(Some(self.obstacle(&format!("needs a refresh for {}", awaited.join(", ")), remedy)));
            }
            self.refresh(&awaited).await?;
        }

        // Somebody else may have refreshed it just now.
        let copying = self.status(client).await?.copying;
        Ok((!copying.is_empty()).then(|| {
            let remedy = "wait; if this lasts, read the subscriber's server log".to_owned();
            self.obstacle(&format!("is still copying {}", copying.join(", ")), remedy)
        }))
    }

    /// On a connection of its own, because it waits for the publisher.
    async fn refresh(&self, awaited: &[String]) -> Result<(), Error> {
        let client = self.server.connect_for_own().await?;
        self.execute(&client, READ_WRITE).await?;
        self.execute(&client, &self.refresh_sql()).await?;
        for table in awaited {
            self.execute(&client, &format!("CALL lockstep.note_refresh({}, NULL)", literal(table))).await?;
        }
        Ok(())
    }

    fn refresh_sql(&self) -> String {
        format!("ALTER SUBSCRIPTION {} REFRESH PUBLICATION", quote(self.name))
    }

    fn stopped(&self, status: &Status) -> Option<Obstacle> {
        if !status.is_enabled {
            let remedy = format!("run on the subscriber: ALTER SUBSCRIPTION {} ENABLE", quote(self.name));
            return Some(self.obstacle("is disabled", remedy));
        }
        let problem = match status {
            Status { is_restarting: true, .. } => "keeps restarting",
            Status { is_streaming: false, .. } => "is not streaming",
            _ => return None,
        };
        let mut remedy = "read the subscriber's server log".to_owned();
        if status.is_parallel {
            remedy = format!("{remedy}; after a lock timeout or a deadlock, {}", self.end_parallel_streaming());
        }
        Some(self.obstacle(problem, remedy))
    }

    fn end_parallel_streaming(&self) -> String {
        format!("run on the subscriber: ALTER SUBSCRIPTION {} SET (streaming = on)", quote(self.name))
    }

    async fn status(&self, client: &Client) -> Result<Status, Error> {
        let row = client.query_typed_opt(STATUS, &[(&self.name, Type::TEXT)]).await;
        let row = row.map_err(|error| meaning(&self.server.place, "reading the subscription", &error))?;
        let row = row.ok_or_else(|| {
            self.unusable(
                "does not exist",
                "create it, or correct `database.subscription`. After a switch, the node takes over once its publisher is \
                 read-only or unreachable; a partial subscriber never does",
            )
        })?;
        let streaming_pid: Option<i32> = row.get("streaming_pid");
        if let Some(pid) = streaming_pid {
            self.server.restarts.note(pid);
        }
        Ok(Status {
            is_enabled: row.get("subenabled"),
            is_streaming: streaming_pid.is_some(),
            is_restarting: self.server.restarts.are_frequent(),
            is_parallel: row.get("is_parallel"),
            is_owned: row.get("is_owned"),
            is_read_only: row.get("is_read_only"),
            has_ledger: row.get("has_ledger"),
            publications: row.get("publications"),
            owner: row.get("owner"),
            lag_ms: row.get::<_, Option<i64>>("lag_ms").and_then(|ms| ms.try_into().ok()).unwrap_or(0),
            copying: row.get("copying"),
        })
    }

    async fn execute(&self, client: &Client, sql: &str) -> Result<(), Error> {
        client.batch_execute(sql).await.map_err(|error| meaning(&self.server.place, sql, &error))
    }

    fn obstacle(&self, problem: &str, remedy: String) -> Obstacle {
        Obstacle {
            kind: ObstacleKind::Violations,
            message: format!("subscription {} {problem}", self.name),
            remedy,
        }
    }

    fn unusable(&self, problem: &'static str, remedy: &'static str) -> Error {
        Error::Subscription { database: self.server.place.clone(), name: self.name.to_owned(), problem, remedy }
    }
}

/// Gives a former subscriber the triggers of a primary. Does nothing in any other database.
pub(in crate::postgres) async fn take_over(place: &str, client: &Client) -> Result<(), Error> {
    let failed = |error| meaning(place, "taking over from the publisher", &error);
    if client.query_typed_opt(WAS_SWITCHED, &[]).await.map_err(failed)?.is_some() {
        client.batch_execute("CALL lockstep.take_over()").await.map_err(failed)?;
    }
    Ok(())
}
