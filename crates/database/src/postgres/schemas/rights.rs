//! What an administrator must fix before a tenant's schema joins.

use super::Renaming;
use crate::error::Error;
use crate::grant::Grant;
use crate::postgres::connect::{Server, meaning};
use crate::postgres::rights;
use crate::statement::quote;
use tokio_postgres::Client;

const TABLES: &str = "SELECT ARRAY(SELECT objid::regclass::text FROM pg_depend
    WHERE classid = 'pg_class'::regclass AND refclassid = 'pg_namespace'::regclass AND refobjid = to_regnamespace($1))";

/// Each with its remedy: extensions in schema `$1`, and default privileges that the agent's role gives only in the template `$2`.
const PROBLEMS: &str = "
    WITH defaults AS (
        SELECT defaclnamespace AS place, privilege_type, coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC') AS whom,
            CASE defaclobjtype WHEN 'r' THEN 'TABLES' WHEN 'S' THEN 'SEQUENCES' WHEN 'f' THEN 'FUNCTIONS' ELSE 'TYPES' END AS kind
        FROM pg_default_acl, aclexplode(defaclacl) WHERE pg_get_userbyid(defaclrole) = current_user)
    SELECT format('schema %s holds the extension %I, which all tenants share', $1::text, extname),
        format('ALTER EXTENSION %I SET SCHEMA public', extname)
    FROM pg_extension WHERE extnamespace = to_regnamespace($1)
    UNION ALL SELECT format('role %s could not use the %s that role %I creates', whom, lower(kind), current_user),
        format('ALTER DEFAULT PRIVILEGES FOR ROLE %I IN SCHEMA %s GRANT %s ON %s TO %s', current_user, $1, string_agg(privilege_type, ', '), kind, whom)
    FROM (SELECT privilege_type, whom, kind FROM defaults WHERE place = to_regnamespace($2)
        EXCEPT SELECT privilege_type, whom, kind FROM defaults WHERE place IN (0, to_regnamespace($1)::oid)) lacking
    GROUP BY whom, kind";

pub(in crate::postgres) async fn missing(
    server: &Server,
    client: &Client,
    renaming: Renaming<'_>,
) -> Result<Vec<Grant>, Error> {
    let failed = |error| meaning(&server.place, "looking for rights", &error);
    let schema = quote(renaming.tenant);
    let tables: Vec<String> = client.query_one(TABLES, &[&schema]).await.map_err(failed)?.get(0);
    let mut grants = rights::grants(server, client, Some(&tables)).await?;
    let problems = client.query(PROBLEMS, &[&schema, &renaming.template]).await.map_err(failed)?;
    grants.extend(problems.iter().map(|row| Grant::required(row.get::<_, String>(0), row.get::<_, String>(1))));
    Ok(grants)
}
