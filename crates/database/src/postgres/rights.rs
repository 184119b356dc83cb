//! What the agent's role may not do, and must be able to. See docs/operate/grants.md.
//!
//! Asked of the catalogues beforehand: a refusal in the middle of a step says the same, but too late, and some rights are missed
//! silently. Without `pg_read_all_stats` the server shows no transactions of others, and nothing seems to be in the way.

use super::connect::{Server, meaning};
use super::provider;
use super::sizes::{self, VERSION};
use crate::error::Error;
use crate::grant::{Grant, Need};
use lockstep_core::in_flight::Obstacle;
use tokio_postgres::Client;
use tokio_postgres::types::Type;

/// Tables of the database, or those asked for, with what the role lacks there. A step may point a foreign key at an [`ignored`] table
/// without owning it, but must own the partitions that it changes.
const TABLES: &str = "
SELECT c.oid::regclass::text, quote_ident(pg_get_userbyid(c.relowner)), pg_has_role(c.relowner, 'USAGE'),
    quote_ident(n.nspname), has_schema_privilege(n.oid, 'CREATE'),
    (SELECT rolsuper FROM pg_roles WHERE oid = c.relowner),
    has_schema_privilege(c.relowner, n.oid, 'CREATE')
FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
WHERE c.relkind IN ('r', 'p') AND n.nspname NOT IN ('pg_catalog', 'information_schema', 'lockstep')
    AND c.relpersistence <> 't' AND ($1::text[] IS NULL OR c.oid = ANY (ARRAY(SELECT to_regclass(target)::oid FROM unnest($1) target)))
    AND (format('%I.%I', n.nspname, c.relname) NOT LIKE ALL ($2) OR (c.relispartition AND pg_has_role(
        (SELECT relowner FROM pg_class WHERE oid = pg_partition_root(c.oid)), 'USAGE')))
    AND NOT (pg_has_role(c.relowner, 'USAGE') AND has_schema_privilege(n.oid, 'CREATE'))
    AND NOT EXISTS (SELECT FROM pg_depend d WHERE d.classid = 'pg_class'::regclass AND d.objid = c.oid AND d.deptype = 'e')
ORDER BY 1";

/// A condition that [`missing`] may find something for the table `id`.
pub(super) const MAY_LACK_ANY: &str = "NOT pg_has_role('pg_read_all_stats', 'USAGE') OR (
    SELECT NOT (pg_has_role(relowner, 'USAGE') AND has_schema_privilege(relnamespace, 'CREATE')) FROM pg_class WHERE oid = id::oid)";

/// The role, whether it can create the ledger, and whether it has nowhere to create a table. Then the database, and whether it is managed.
const FIRST_START: &str = "
SELECT quote_ident(current_user),
    COALESCE(has_schema_privilege(to_regnamespace('lockstep'), 'CREATE'), has_database_privilege(current_database(), 'CREATE')),
    to_regnamespace('lockstep') IS NOT NULL,
    COALESCE(NOT has_schema_privilege(to_regnamespace('public'), 'CREATE'), false) AND NOT EXISTS (
        SELECT FROM pg_tables WHERE schemaname NOT IN ('pg_catalog', 'information_schema', 'lockstep')
            AND format('%I.%I', schemaname, tablename) NOT LIKE ALL ($1)),
    quote_ident(current_database()), EXISTS (SELECT FROM pg_roles WHERE rolname ~ $2)";

/// Other roles that own or write tables, and would have no rights on a table that this role creates; and whether they own one.
const WITHOUT_DEFAULTS: &str = "
SELECT quote_ident(r.rolname), bool_or(r.oid = c.relowner)
FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
    CROSS JOIN aclexplode(COALESCE(c.relacl, acldefault('r', c.relowner))) given JOIN pg_roles r ON r.oid = given.grantee
WHERE c.relkind IN ('r', 'p') AND n.nspname NOT IN ('pg_catalog', 'information_schema', 'lockstep')
    AND c.relpersistence <> 't' AND given.privilege_type = 'INSERT' AND NOT pg_has_role(r.oid, current_user, 'USAGE')
    AND format('%I.%I', n.nspname, c.relname) NOT LIKE ALL ($1)
    AND NOT EXISTS (SELECT FROM pg_depend d WHERE d.classid = 'pg_class'::regclass AND d.objid = c.oid AND d.deptype = 'e')
    AND NOT EXISTS (
        SELECT FROM pg_default_acl d CROSS JOIN aclexplode(d.defaclacl) future
        WHERE pg_get_userbyid(d.defaclrole) = current_user AND d.defaclobjtype = 'r' AND future.grantee = r.oid)
GROUP BY r.rolname ORDER BY 1";

/// The patterns of `drift.ignore`, for `LIKE`.
pub(super) fn ignored(server: &Server) -> Vec<String> {
    let for_like =
        |pattern: &String| pattern.replace('\\', r"\\").replace('%', r"\%").replace('_', r"\_").replace('*', "%");
    server.options.ignored.patterns.iter().map(for_like).collect()
}

/// What is missing before the first agent starts.
pub(super) async fn missing_at_first(server: &Server, client: &Client) -> Result<Vec<Grant>, Error> {
    let failed = |error: tokio_postgres::Error| meaning(&server.place, "looking for rights", &error);
    let mut grants = grants(server, client, None).await?;

    let row = client.query_one(FIRST_START, &[&ignored(server), &provider::ROLES]).await.map_err(failed)?;
    let (role, may_keep_ledger, has_schema): (&str, bool, bool) = (row.get(0), row.get(1), row.get(2));
    let (database, is_managed): (&str, bool) = (row.get(4), row.get(5));
    if !may_keep_ledger {
        let statement = match has_schema {
            true => format!("GRANT ALL ON SCHEMA lockstep TO {role}"),
            // Only a superuser, or a member of the role, can create a schema for it.
            false if is_managed => format!("GRANT CREATE ON DATABASE {database} TO {role}"),
            false => format!("CREATE SCHEMA lockstep AUTHORIZATION {role}"),
        };
        grants.push(Grant::required(format!("role {role} may not create its ledger"), statement));
    }
    if row.get(3) {
        let reason = format!("role {role} may not create in schema public");
        grants.push(Grant::required(reason, format!("GRANT CREATE ON SCHEMA public TO {role}")));
    }

    let version: i32 = client.query_one(VERSION, &[]).await.map_err(failed)?.get(0);
    if version >= 15 && !sizes::may_silence_triggers(client, version.unsigned_abs()).await.map_err(failed)? {
        grants.push(Grant {
            reason: format!("role {role} could not copy a column without firing your triggers"),
            statement: format!("GRANT SET ON PARAMETER session_replication_role TO {role}"),
            need: Need::Preferred,
        });
    }

    for row in client.query(WITHOUT_DEFAULTS, &[&ignored(server)]).await.map_err(failed)? {
        let (other, is_owner): (&str, bool) = (row.get(0), row.get(1));
        let (need, rights) = match is_owner {
            true => (Need::RequiredOfAgent, ["ALL ON TABLES", "ALL ON SEQUENCES"]),
            false => (Need::Advised, ["SELECT, INSERT, UPDATE, DELETE ON TABLES", "USAGE ON SEQUENCES"]),
        };
        let statements =
            rights.map(|rights| format!("ALTER DEFAULT PRIVILEGES FOR ROLE {role} GRANT {rights} TO {other}"));
        let reason = format!("role {other} could not use the tables that role {role} creates");
        grants.push(Grant { reason, statement: statements.join("; "), need });
    }
    Ok(grants)
}

/// What is missing for changes of these tables; of all tables with `None`. One obstacle a grant.
pub(super) async fn missing(
    server: &Server,
    client: &Client,
    tables: Option<&[String]>,
) -> Result<Vec<Obstacle>, Error> {
    Ok(grants(server, client, tables).await?.into_iter().map(Grant::obstacle).collect())
}

pub(super) async fn grants(
    server: &Server,
    client: &Client,
    tables: Option<&[String]>,
) -> Result<Vec<Grant>, Error> {
    let failed = |error: tokio_postgres::Error| meaning(&server.place, "looking for rights", &error);
    let sql = "SELECT quote_ident(current_user), pg_has_role('pg_read_all_stats', 'USAGE')";
    let row = client.query_typed_one(sql, &[]).await.map_err(failed)?;
    let (role, sees_others): (&str, bool) = (row.get(0), row.get(1));
    let mut grants = Vec::new();
    if !sees_others {
        let message = format!("role {role} cannot see which sessions hold locks");
        grants.push(Grant::required(message, format!("GRANT pg_read_all_stats TO {role}")));
    }
    for row in client
        .query_typed(TABLES, &[(&tables, Type::TEXT_ARRAY), (&ignored(server), Type::TEXT_ARRAY)])
        .await
        .map_err(failed)?
    {
        let (table, owner, owns): (&str, &str, bool) = (row.get(0), row.get(1), row.get(2));
        let (schema, may_create, is_superuser): (&str, bool, bool) = (row.get(3), row.get(4), row.get(5));
        // Membership in the owner brings the owner's rights.
        let may_create = may_create || (!owns && row.get::<_, bool>(6));
        let owner_lacks = || Grant {
            reason: format!("table {table} belongs to {owner}, and role {role} is not a member of that role"),
            statement: format!("GRANT {owner} TO {role}"),
            need: if is_superuser { Need::MakesSuperuser } else { Need::Required },
        };
        let schema_lacks = || {
            Grant::required(
                format!("role {role} may not create in schema {schema}"),
                format!("GRANT CREATE ON SCHEMA {schema} TO {role}"),
            )
        };
        for grant in (!owns).then(owner_lacks).into_iter().chain((!may_create).then(schema_lacks)) {
            if grants.iter().all(|known: &Grant| known.statement != grant.statement) {
                grants.push(grant);
            }
        }
    }
    Ok(grants)
}
