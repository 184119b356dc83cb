//! Keeps other roles from executing Lockstep's routines and from writing its tables. See docs/operate/security.md.
//!
//! `protection.sql` runs when an agent starts, and in each transaction that creates such an object. So no plan needs to revoke anything.
//!
//! Deliberately absent: the functions that steps create beside the application's tables. They run with their caller's rights, and a
//! table's owner must be able to execute its triggers' functions to create a partition.

use super::connect::{Server, meaning};
use crate::error::Error;
use crate::statement::{literal, quote};
use lockstep_sql::conditional::dollar_quoted;
use lockstep_sql::kept;
use tokio_postgres::GenericClient;

const OWN_SCHEMA: &str = "lockstep";

/// Migration tools look up every table of the database by name, and fail at a schema that their role may not use.
const SHOW_NAMES_TO_OWNERS: &str = "DO $$ DECLARE other regrole; BEGIN
    FOR other IN SELECT relowner FROM (SELECT DISTINCT relowner FROM pg_catalog.pg_class WHERE relkind IN ('r', 'p') AND oid >= 16384) AS owners
        WHERE pg_catalog.pg_has_role(relowner, 'USAGE') AND NOT pg_catalog.has_schema_privilege(relowner, 'lockstep', 'USAGE')
    LOOP
        EXECUTE 'GRANT USAGE ON SCHEMA lockstep TO ' || other;
    END LOOP;
END $$";

/// Protects the objects beside the node's ledger.
pub(super) async fn apply(server: &Server, client: &impl GenericClient) -> Result<(), Error> {
    let sql =
        server.tenant.as_deref().map_or_else(|| format!("{}; {SHOW_NAMES_TO_OWNERS}", of_own_schema()), block);
    let applied = client.batch_execute(&sql).await;
    applied.map_err(|error| meaning(&server.place, "protecting Lockstep's tables and routines", &error))
}

/// The statement for the schema `lockstep`.
pub(super) fn of_own_schema() -> String {
    block(OWN_SCHEMA)
}

/// Creates `lockstep.protect()`, which a subscriber calls after its publisher's DDL.
pub(super) fn procedure() -> String {
    format!("CREATE OR REPLACE PROCEDURE lockstep.protect() LANGUAGE plpgsql AS {};", body(OWN_SCHEMA))
}

/// The statements that must follow those of a step, in their transaction. The words only spare most steps a query.
pub(super) fn after(server: &Server, statements: &[String]) -> impl Iterator<Item = String> {
    let has = |verb: &str, object: &str| statements.iter().any(|sql| sql.contains(verb) && sql.contains(object));
    let own = has("CREATE ", " lockstep.").then_some(OWN_SCHEMA);
    let reaches_tenant = |_: &&str| {
        has("CREATE ", "lockstep_copied_") || has("CREATE ", kept::PREFIX) || has("GRANT ", "ALL TABLES")
    };
    own.into_iter().chain(server.first_schema.as_deref().filter(reaches_tenant)).map(block)
}

fn block(schema: &str) -> String {
    format!("DO {}", body(schema))
}

fn body(schema: &str) -> String {
    let sql = include_str!("protection.sql").replace("{is_own_schema}", &(schema == OWN_SCHEMA).to_string());
    dollar_quoted(&sql.replace("{schema}", &literal(&quote(schema))))
}
