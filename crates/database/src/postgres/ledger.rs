//! The ledger's tables, and every statement that touches them.

use super::connect::{Server, meaning};
use super::here::Here;
use super::{pipeline, protection};
use crate::decision::Found;
use crate::error::Error;
use crate::job::{Job, Kind};
use crate::ledger::{FORMAT, Ledger, Owner, Reached, Row, State, require_readable};
use crate::ledger_update::OpenLedger;
use crate::statement::{literal, quote};
use lockstep_core::{Fence, NodeId, Version};
use tokio_postgres::GenericClient;
use tokio_postgres::error::SqlState;
use tokio_postgres::types::{ToSql, Type};

/// What an operator runs to remove a ledger.
pub(super) const REMEDY: &str = "DROP SCHEMA lockstep CASCADE";
const TENANT_REMEDY: &str = "DROP TABLE lockstep_meta, lockstep_ledger";

/// A second line of defence behind [`write_statement`]. A tenant's schema does without it, so that its dump needs nothing else of Lockstep.
const MAKE_TRIGGER: &str = "
CREATE FUNCTION lockstep.refuse_lower_fence() RETURNS trigger LANGUAGE plpgsql AS $body$
BEGIN
    RAISE EXCEPTION 'lockstep: a fence never goes down (from % to %)', OLD.fence, NEW.fence;
END
$body$;
CREATE TRIGGER fence_never_goes_down BEFORE UPDATE ON lockstep.ledger FOR EACH ROW
    WHEN (NEW.fence < OLD.fence) EXECUTE FUNCTION lockstep.refuse_lower_fence();
";

const MAKE: &str = "
CREATE TABLE {prefix}meta (
    one_row boolean PRIMARY KEY CHECK (one_row),
    format integer NOT NULL,
    database_id text NOT NULL,
    cluster_id text NOT NULL,
    owner_node_id bigint,
    owner_name text NOT NULL,
    incarnation bigint NOT NULL DEFAULT 0
);
CREATE TABLE {prefix}ledger (
    version bigint PRIMARY KEY,
    hash text NOT NULL,
    step_name text NOT NULL,
    state text NOT NULL CHECK (state IN ('claimed', 'executed', 'reverted', 'accepted')),
    kind text NOT NULL CHECK (kind IN ('forward', 'revert', 'accept')),
    fence bigint NOT NULL,
    cursor text,
    rows_done bigint NOT NULL,
    rows_written bigint NOT NULL,
    batches bigint NOT NULL,
    updated_at timestamptz NOT NULL DEFAULT now()
);
CREATE INDEX {index}ledger_fence ON {prefix}ledger (fence);
CREATE INDEX {index}ledger_executed ON {prefix}ledger (version) WHERE state = 'executed';
CREATE INDEX {index}ledger_claimed ON {prefix}ledger (version) WHERE state = 'claimed';
";

const ROW_COLUMNS: &str = "version, hash, step_name, state, kind, fence, cursor, rows_done, rows_written, batches,
    (extract(epoch FROM updated_at) * 1000)::bigint";

/// What stands before `meta` and `ledger`. A tenant's ledger is in its schema, so that the two are dumped, restored and dropped together.
pub(super) fn prefix(server: &Server) -> String {
    server.tenant.as_ref().map_or_else(|| "lockstep.".to_owned(), |schema| format!("{}.lockstep_", quote(schema)))
}

/// Makes the tables when there are none, and writes the owner. Only whoever holds the claim may call it.
pub(super) async fn take(
    server: &Server,
    client: &mut tokio_postgres::Client,
    owner: &Owner,
) -> Result<Ledger, Error> {
    let place = &server.place;
    let transaction = client.transaction().await.map_err(|error| meaning(place, "BEGIN", &error))?;
    if exists(server, &transaction).await? {
        read_of(server, &transaction, owner).await?;
        protection::apply(server, &transaction).await?;
    } else {
        make(server, &transaction, owner).await?;
    }
    let sql = &format!("UPDATE {prefix}meta SET owner_node_id = $1, owner_name = $2", prefix = prefix(server));
    let node_id = owner.node_id.map(|id| signed(id.0));
    transaction.execute(sql, &[&node_id, &owner.node_name]).await.map_err(|error| meaning(place, sql, &error))?;
    let ledger = read(server, &transaction).await?;
    transaction.commit().await.map_err(|error| meaning(place, "COMMIT", &error))?;
    Ok(ledger)
}

pub(super) async fn make(server: &Server, client: &impl GenericClient, owner: &Owner) -> Result<(), Error> {
    let place = &server.place;
    // An administrator may have made the schema, so that the agent's role needs no right on the whole database.
    let sql = "SELECT to_regnamespace('lockstep') IS NOT NULL";
    let has_schema: bool =
        client.query_typed_one(sql, &[]).await.map_err(|error| meaning(place, sql, &error))?.get(0);
    let schema = if has_schema { "" } else { "CREATE SCHEMA lockstep;" };
    let tables = |index: &str| MAKE.replace("{index}", index).replace("{prefix}", &prefix(server));
    let refused = |error| making_refused(server, &error);
    if server.tenant.is_some() {
        client.batch_execute(&tables("lockstep_")).await.map_err(refused)?;
    } else {
        client.batch_execute(&format!("{schema}{}{MAKE_TRIGGER}", tables(""))).await.map_err(refused)?;
    }
    protection::apply(server, client).await?;
    let sql = &format!("INSERT INTO {prefix}meta VALUES (true, $1, $2, $3, NULL, $4, 0)", prefix = prefix(server));
    let (format, id) = (FORMAT.cast_signed(), uuid::Uuid::new_v4().to_string());
    let values: [&(dyn ToSql + Sync); 4] = [&format, &id, &owner.cluster_id, &owner.node_name];
    client.execute(sql, &values).await.map_err(|error| meaning(place, sql, &error))?;
    Ok(())
}

fn making_refused(server: &Server, error: &tokio_postgres::Error) -> Error {
    match meaning(&server.place, "making the ledger", error) {
        Error::NoPermission { database, reason, .. } if server.tenant.is_none() => Error::NoPermission {
            database,
            reason,
            remedy: format!(
                "let an administrator run CREATE SCHEMA lockstep AUTHORIZATION {user} (enough for the ledger), or \
                 GRANT CREATE ON DATABASE {name} TO {user}",
                user = quote(server.user()),
                name = quote(server.database()),
            ),
        },
        other => other,
    }
}

/// As [`read`]; refuses the ledger of another cluster.
pub(super) async fn read_of(server: &Server, client: &impl GenericClient, owner: &Owner) -> Result<Ledger, Error> {
    let place = &server.place;
    let ledger = read(server, client).await?;
    if ledger.owner.cluster_id != owner.cluster_id {
        return Err(Error::ForeignLedger {
            database: place.to_owned(),
            stored: ledger.owner.cluster_id,
            offered: owner.cluster_id.clone(),
            remedy: if server.tenant.is_some() { TENANT_REMEDY } else { REMEDY },
        });
    }
    Ok(ledger)
}

/// Raises the incarnation; returns the ledger as it was before.
pub(super) async fn raise_incarnation(
    server: &Server,
    client: &tokio_postgres::Client,
    owner: &Owner,
    to: u64,
) -> Result<Ledger, Error> {
    let place = &server.place;
    let before = read_of(server, client, owner).await?;
    let sql = &format!("UPDATE {prefix}meta SET incarnation = $1 WHERE incarnation < $1", prefix = prefix(server));
    client.execute(sql, &[&signed(to)]).await.map_err(|error| meaning(place, sql, &error))?;
    Ok(before)
}

pub(super) async fn forget(
    server: &Server,
    client: &tokio_postgres::Client,
    version: Version,
) -> Result<(), Error> {
    let place = &server.place;
    let sql = &format!("DELETE FROM {prefix}ledger WHERE version = $1", prefix = prefix(server));
    client.execute(sql, &[&signed(version.0)]).await.map_err(|error| meaning(place, sql, &error))?;
    Ok(())
}

async fn exists(server: &Server, client: &impl GenericClient) -> Result<bool, Error> {
    let place = &server.place;
    // The catalogue, and not to_regclass: a role without rights on the schema is told so by the first real statement.
    let sql = "SELECT EXISTS (SELECT FROM pg_class WHERE relname = $2 AND relnamespace = to_regnamespace($1)), to_regnamespace($1) IS NULL";
    let (schema, table) =
        server.tenant.as_deref().map_or(("lockstep", "meta"), |schema| (schema, "lockstep_meta"));
    let row = client.query_typed_one(sql, &[(&quote(schema), Type::TEXT), (&table, Type::NAME)]).await;
    let row = row.map_err(|error| meaning(place, sql, &error))?;
    if server.tenant.is_some() && row.get(1) {
        return Err(Error::Unreachable {
            database: place.to_owned(),
            reason: "the schema does not exist".to_owned(),
        });
    }
    Ok(row.get(0))
}

/// Names no column but `format`: a ledger of another format may lack any other.
async fn check_format(server: &Server, client: &impl GenericClient) -> Result<(), Error> {
    let place = &server.place;
    if !exists(server, client).await? {
        return Err(Error::NoLedger { database: place.to_owned() });
    }
    let sql = &format!("SELECT format, * FROM {prefix}meta", prefix = prefix(server));
    let row = client.query_typed_opt(sql, &[]).await.map_err(|error| meaning(place, sql, &error))?;
    let row = row.ok_or_else(|| damaged(place, "lockstep.meta is empty"))?;
    let has_incarnation = row.columns().iter().any(|column| column.name() == "incarnation");
    require_readable(place, row.get::<_, i32>(0).cast_unsigned(), has_incarnation)
}

/// Head, fence and unfinished row, in one snapshot.
pub(super) async fn read(server: &Server, client: &impl GenericClient) -> Result<Ledger, Error> {
    check_format(server, client).await?;
    head(server, client).await
}

/// As [`read`], outside a transaction: the cause of a failure can then be looked for afterwards.
pub(super) async fn read_alone(server: &Server, client: &tokio_postgres::Client) -> Result<Ledger, Error> {
    match head(server, client).await {
        Err(error) if !error.retryable() => read(server, client).await,
        ledger => ledger,
    }
}

async fn head(server: &Server, client: &impl GenericClient) -> Result<Ledger, Error> {
    let place = &server.place;
    let sql = &format!(
        "SELECT m.format, m.database_id, m.cluster_id, m.owner_node_id, m.owner_name,
                   coalesce((SELECT fence FROM {prefix}ledger ORDER BY fence DESC LIMIT 1), 0), h.version, h.hash,
                   (SELECT version FROM {prefix}ledger WHERE state = 'claimed' ORDER BY version LIMIT 1), m.incarnation
               FROM {prefix}meta m LEFT JOIN LATERAL (
                   SELECT version, hash FROM {prefix}ledger WHERE state = 'executed' ORDER BY version DESC LIMIT 1
               ) h ON true",
        prefix = prefix(server)
    );
    let row = client.query_typed_opt(sql, &[]).await.map_err(|error| meaning(place, sql, &error))?;
    let row = row.ok_or_else(|| damaged(place, "lockstep.meta is empty"))?;
    require_readable(place, row.get::<_, i32>(0).cast_unsigned(), true)?;
    let claimed = match row.get::<_, Option<i64>>(8) {
        None => None,
        Some(version) => one_row(server, client, Version(unsigned(version))).await?,
    };
    Ok(Ledger {
        database_id: row.get(1),
        owner: Owner {
            cluster_id: row.get(2),
            node_id: row.get::<_, Option<i64>>(3).map(|id| NodeId(unsigned(id))),
            node_name: row.get(4),
        },
        fence: Fence(unsigned(row.get(5))),
        incarnation: unsigned(row.get(9)),
        head: Version(row.get::<_, Option<i64>>(6).map_or(0, unsigned)),
        head_hash: row.get::<_, Option<String>>(7).unwrap_or_default(),
        claimed: claimed.filter(|row| row.state == State::Claimed),
    })
}

#[async_trait::async_trait]
impl OpenLedger for &Here<'_> {
    fn job(&self) -> (&str, &Job) {
        (&self.server.place, self.job)
    }

    async fn found(&mut self) -> Result<Found, Error> {
        found(self).await
    }

    async fn write(&mut self, state: State, reached: &Reached) -> Result<(), Error> {
        write(self, state, reached).await
    }
}

/// What [`crate::decision::decide`] needs to know. Opens the transaction if necessary, and locks the job's version until the transaction ends.
pub(super) async fn found(here: &Here<'_>) -> Result<Found, Error> {
    let Here { server, client, job, .. } = here;
    let sql = format!("SELECT {}", lock(server, &job.version.0.to_string()));
    let ((), rows) = pipeline::both(here.begin(&sql), rows_of(server, *client, &[job.base, job.version])).await?;
    let of = |version| rows.iter().find(|row| row.version == version).cloned();
    Ok(Found { base: of(job.base), row: of(job.version) })
}

/// Locks a version, given as SQL, which may have no row yet. The first key is `lock` in ASCII, or the id of a tenant's schema.
fn lock(server: &Server, version: &str) -> String {
    let id = |schema: &String| format!("{}::pg_catalog.regnamespace::integer", literal(&quote(schema)));
    let key = server.tenant.as_ref().map_or_else(|| "1819239275".to_owned(), id);
    format!("pg_catalog.pg_advisory_xact_lock({key}, {version}::bigint::integer)")
}

/// Under a lower fence than the row has, it writes NULL and so fails. That also stops the statements that were sent behind it.
fn write_statement(server: &Server) -> String {
    format!(
        "INSERT INTO {prefix}ledger AS ledger
            SELECT $1::bigint, $2::text, $3::text, $4::text, $5::text, $6::bigint, $7::text, $8::bigint, $9::bigint, $10::bigint, now()
            FROM {lock}
        ON CONFLICT (version) DO UPDATE SET state = excluded.state, kind = excluded.kind,
            fence = CASE WHEN ledger.fence <= excluded.fence THEN excluded.fence END,
            cursor = excluded.cursor, rows_done = excluded.rows_done, rows_written = excluded.rows_written,
            batches = excluded.batches, updated_at = excluded.updated_at", prefix = prefix(server), lock = lock(server, "$1")
    )
}

const WRITING: &str = "writing the ledger";

/// For a connection that will [`write()`] often.
pub(super) async fn prepare_write(here: &Here<'_>) -> Result<(), Error> {
    let prepared = here.queries.prepare(here.client, &write_statement(here.server), &[]).await;
    prepared.map_err(|error| here.meaning(WRITING, &error))
}

/// Keeps the statement of [`write()`] prepared while it lives. A connection of tenants must not collect one for each of them.
pub(super) struct PreparedWrite<'h>(&'h Here<'h>);

impl<'h> PreparedWrite<'h> {
    pub(super) async fn for_now(here: &'h Here<'h>) -> Result<Self, Error> {
        prepare_write(here).await.map(|()| Self(here))
    }
}

impl Drop for PreparedWrite<'_> {
    fn drop(&mut self) {
        self.0.queries.forget(&write_statement(self.0.server));
    }
}

/// Ends a job that writes no rows. Its ledger row, its statements and the commit take one round trip.
pub(super) async fn finish_with(here: &Here<'_>, statements: &[String]) -> Result<u64, Error> {
    let no_rows = Reached::default();
    let row = write(here, here.job.kind.done(), &no_rows);
    Ok(here.commit_behind(pipeline::both(row, here.run_together(statements))).await?.1)
}

/// Writes the job's row; refuses when a newer decision has written it. Locks the job's version until the transaction ends.
pub(super) async fn write(here: &Here<'_>, state: State, reached: &Reached) -> Result<(), Error> {
    let job = here.job;
    let fence = signed(job.fence.0);
    let numbers = [job.version.0, reached.rows_done, reached.rows_written, reached.batches].map(signed);
    let values: [(&(dyn ToSql + Sync), Type); 10] = [
        (&numbers[0], Type::INT8),
        (&job.hash, Type::TEXT),
        (&job.step_name, Type::TEXT),
        (&state.name(), Type::TEXT),
        (&job.kind.name(), Type::TEXT),
        (&fence, Type::INT8),
        (&reached.cursor, Type::TEXT),
        (&numbers[1], Type::INT8),
        (&numbers[2], Type::INT8),
        (&numbers[3], Type::INT8),
    ];
    let Err(error) = here.queries.query(here.client, &write_statement(here.server), &values).await else {
        return Ok(());
    };
    if error.code() != Some(&SqlState::NOT_NULL_VIOLATION) {
        return Err(here.meaning(WRITING, &error));
    }
    here.client.batch_execute("ROLLBACK").await.map_err(|error| here.meaning(WRITING, &error))?;
    let stored = one_row(here.server, here.client, job.version).await?.map(|row| row.fence).unwrap_or_default();
    Err(Error::Fenced { database: here.server.place.clone(), stored, offered: job.fence })
}

/// Rows above a version.
pub(super) async fn rows_after(
    server: &Server,
    client: &impl GenericClient,
    after: Version,
    rows_max: u32,
) -> Result<Vec<Row>, Error> {
    let place = &server.place;
    let sql = format!(
        "SELECT {ROW_COLUMNS} FROM {prefix}ledger WHERE version > $1 ORDER BY version LIMIT $2",
        prefix = prefix(server)
    );
    let rows =
        client.query_typed(&sql, &[(&signed(after.0), Type::INT8), (&i64::from(rows_max), Type::INT8)]).await;
    if rows.is_err() && !exists(server, client).await? {
        return Err(Error::NoLedger { database: place.to_owned() });
    }
    rows.map_err(|error| meaning(place, &sql, &error))?.iter().map(|row| parse(place, row)).collect()
}

/// For each ledger: its database id, the rows above a version, and the claimed rows. `None` where [`read`] would fail.
pub(super) async fn tails(
    place: &str,
    client: &tokio_postgres::Client,
    floors: &[(&Server, Version)],
) -> Result<Vec<Option<(String, Vec<Row>)>>, Error> {
    let (mut metas, mut ledgers) = (Vec::new(), Vec::new());
    for (at, (server, Version(floor))) in floors.iter().enumerate() {
        let prefix = prefix(server);
        metas.push(format!("SELECT {at} AS at, format, database_id FROM {prefix}meta"));
        ledgers.push(format!(
            "SELECT {at} AS at, * FROM {prefix}ledger WHERE version > {floor} OR state = 'claimed'"
        ));
    }
    let (metas, ledgers) = (
        metas.join(" UNION ALL "),
        format!("SELECT {ROW_COLUMNS}, at FROM ({}) ledgers", ledgers.join(" UNION ALL ")),
    );
    let answers = pipeline::both(client.query_typed(&metas, &[]), client.query_typed(&ledgers, &[])).await;
    let (metas, rows) = answers.map_err(|error| meaning(place, "reading the ledgers", &error))?;

    let tail = |at: i32| {
        let is_own = |row: &&tokio_postgres::Row| row.get::<_, i32>("at") == at;
        let meta = metas.iter().find(is_own)?;
        require_readable(place, meta.get::<_, i32>("format").cast_unsigned(), true).ok()?;
        let rows: Result<_, _> = rows.iter().filter(is_own).map(|row| parse(place, row)).collect();
        Some((meta.get("database_id"), rows.ok()?))
    };
    Ok((0..).take(floors.len()).map(tail).collect())
}

async fn one_row(server: &Server, client: &impl GenericClient, version: Version) -> Result<Option<Row>, Error> {
    Ok(rows_of(server, client, &[version]).await?.pop())
}

async fn rows_of(server: &Server, client: &impl GenericClient, versions: &[Version]) -> Result<Vec<Row>, Error> {
    let (place, versions) = (&server.place, Vec::from_iter(versions.iter().map(|version| signed(version.0))));
    let sql =
        format!("SELECT {ROW_COLUMNS} FROM {prefix}ledger WHERE version = ANY ($1)", prefix = prefix(server));
    let rows = client.query_typed(&sql, &[(&versions, Type::INT8_ARRAY)]).await;
    rows.map_err(|error| meaning(place, &sql, &error))?.iter().map(|row| parse(place, row)).collect()
}

fn parse(place: &str, row: &tokio_postgres::Row) -> Result<Row, Error> {
    let number = |column: usize| unsigned(row.get::<_, i64>(column));
    let (state, kind): (&str, &str) = (row.get(3), row.get(4));
    let version = Version(number(0));
    let (Some(state), Some(kind)) = (State::from_name(state), Kind::from_name(kind)) else {
        return Err(damaged(place, &format!("version {version} has state `{state}` and kind `{kind}`")));
    };
    Ok(Row {
        version,
        hash: row.get(1),
        step_name: row.get(2),
        state,
        kind,
        fence: Fence(number(5)),
        cursor: row.get(6),
        rows_done: number(7),
        rows_written: number(8),
        batches: number(9),
        updated_at_ms: number(10),
    })
}

fn damaged(place: &str, reason: &str) -> Error {
    Error::DamagedLedger { database: place.to_owned(), reason: reason.to_owned() }
}

/// Log indexes and counts stay far below the largest signed number.
fn signed(number: u64) -> i64 {
    i64::try_from(number).unwrap_or(i64::MAX)
}

fn unsigned(number: i64) -> u64 {
    u64::try_from(number).unwrap_or(0)
}
