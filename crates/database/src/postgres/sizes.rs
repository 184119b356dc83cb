//! How large tables are, from what the server has counted already.

use super::connect::{Server, meaning};
use super::introspect;
use super::schemas::Visible;
use crate::error::Error;
use crate::sizes::Sizes;
use crate::statement::literal;
use crate::volume::Volume;
use lockstep_core::schema::Size;
use tokio_postgres::{Client, Row};

/// Rows as the server's own planner estimates them: those a page had when it was last analysed, times the pages of today. Where
/// it never was, what the statistics collector has seen. A table with pages has at least one row, because 0 means empty. What is
/// partitioned or inherited from counts with its parts; with a foreign part, nobody knows.
fn sql(server: &Server, is_asked: &str) -> String {
    format!(
        "WITH RECURSIVE tree AS (
            SELECT c.oid AS root, c.oid AS part FROM {} AND {is_asked}
            UNION SELECT tree.root, i.inhrelid FROM tree JOIN pg_inherits i ON i.inhparent = tree.part
        ), parts AS MATERIALIZED (
            SELECT tree.root, c.relkind, pg_relation_size(c.oid) AS bytes,
                c.relpages, c.reltuples, pg_stat_get_live_tuples(c.oid) AS live
            FROM tree JOIN pg_class c ON c.oid = tree.part
        )
        SELECT root::regclass::text, sum(CASE
                WHEN pages = 0 THEN 0
                WHEN reltuples >= 0 AND relpages > 0 THEN greatest(ceil(reltuples / relpages * pages)::bigint, 1)
                ELSE greatest(live, 1) END)::bigint,
            sum(bytes)::bigint, current_setting('server_version_num')::integer / 10000
        FROM parts, LATERAL (SELECT bytes / current_setting('block_size')::bigint) counted (pages)
        GROUP BY root HAVING bool_and(relkind <> 'f' AND bytes IS NOT NULL)",
        introspect::classes(&Visible::to(server), "")
    )
}

/// Each table of the template `$1` is as large as its largest namesake. No file is looked at, so none is known to be empty.
const OF_LARGEST_TENANT: &str = "
    SELECT template.oid::regclass::text, max(greatest(c.reltuples::bigint, pg_stat_get_live_tuples(c.oid), 1)),
        max(greatest(c.relpages, 1)) * current_setting('block_size')::bigint
    FROM pg_class template JOIN pg_class c USING (relname, relkind)
    WHERE template.relnamespace = $1::text::regnamespace AND relkind IN ('r', 'p', 'm')";

const ACTS_FOR_OWNER: &str = "
    SELECT EXISTS (SELECT FROM pg_class WHERE relkind IN ('r', 'p') AND oid >= 16384
        AND pg_get_userbyid(relowner) <> current_user AND pg_has_role(relowner, 'USAGE'))";

/// See [`Sizes::users_of_roles`].
const USERS_OF_ROLES: &str = "
    WITH RECURSIVE reach (login, role) AS (
        SELECT rolname::text, oid FROM pg_roles WHERE rolcanlogin
        UNION SELECT NULL, relowner FROM pg_class WHERE relkind IN ('v', 'm') AND oid >= 16384
        UNION SELECT NULL, proowner FROM pg_proc WHERE prosecdef
        UNION SELECT login, roleid FROM reach JOIN pg_auth_members ON member = role
    )
    SELECT rolname::text, array_remove(array_agg(login), NULL) FROM pg_roles LEFT JOIN reach ON role = oid
    GROUP BY rolname HAVING count(role) = count(login)";

/// The server's major version.
pub(super) const VERSION: &str = "SELECT current_setting('server_version_num')::integer / 10000";

pub(super) async fn read(server: &Server, tables: Option<&[String]>) -> Result<Sizes, Error> {
    let client = server.connect_for_own().await?;
    let is_asked = |id: &str| {
        let Some(tables) = tables else { return "true".to_owned() };
        let ids = Vec::from_iter(tables.iter().map(|table| format!("to_regclass({})", literal(table))));
        format!("{id} = ANY (ARRAY[{}]::oid[])", ids.join(", "))
    };
    let sql = sql(server, &is_asked("c.oid"));
    let failed = |error: tokio_postgres::Error| meaning(&server.place, "sizes", &error);
    let version: i32 = client.query_one(VERSION, &[]).await.map_err(failed)?.get(0);
    client.batch_execute(introspect::SESSION_SETTINGS).await.map_err(failed)?;
    let mut rows = client.query(&sql, &[]).await.map_err(failed)?;
    if let Some(host) = &server.options.host_schemas {
        let sql = format!("{OF_LARGEST_TENANT} AND {} GROUP BY template.oid", is_asked("template.oid"));
        rows.extend(client.query(&sql, &[&host.template]).await.map_err(failed)?);
    }
    let engine_version = u32::try_from(version).unwrap_or_default();
    let silences_triggers = may_silence_triggers(&client, engine_version).await.map_err(failed)?;
    let acts_for_owner = client.query_one(ACTS_FOR_OWNER, &[]).await.map_err(failed)?.get(0);
    let roles = client.query(USERS_OF_ROLES, &[]).await.map_err(failed)?;
    Ok(Sizes {
        users_of_roles: roles.iter().map(|row| (row.get(0), row.get(1))).collect(),
        engine_version,
        silences_triggers,
        acts_for_owner,
        mysql: Default::default(),
        tables: rows.iter().map(size).collect(),
    })
}

fn size(row: &Row) -> (String, Size) {
    let number = |column: usize| u64::try_from(row.get::<_, i64>(column)).unwrap_or_default();
    (row.get(0), Size { rows: number(1), bytes: Some(number(2)) })
}

pub(super) async fn volume(place: &str, client: &Client) -> Result<Volume, Error> {
    const SQL: &str = "SELECT (pg_current_wal_insert_lsn() - '0/0')::bigint, pg_database_size(current_database())";
    let row = client.query_one(SQL, &[]).await.map_err(|error| meaning(place, SQL, &error))?;
    let number = |column: usize| u64::try_from(row.get::<_, i64>(column)).unwrap_or_default();
    Ok(Volume { log: number(0), disk: number(1) })
}

/// True when the session's role may set `session_replication_role`.
pub(super) async fn may_silence_triggers(client: &Client, version: u32) -> Result<bool, tokio_postgres::Error> {
    // Before 15 there is no right to it.
    let by_right =
        if version < 15 { "" } else { " OR has_parameter_privilege('session_replication_role', 'SET')" };
    Ok(client.query_one(&format!("SELECT current_setting('is_superuser') = 'on'{by_right}"), &[]).await?.get(0))
}
