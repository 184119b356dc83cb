//! A new tenant's schema from a dump of the template. It gets the host's ledger as of that dump, and appears whole or not at all.

use super::Renaming;
use crate::error::{Error, beginning};
use crate::postgres::connect::meaning;
use crate::postgres::{Postgres, blueprint, ledger};
use crate::statement::quote;
use crate::tenants::Adapter as _;
use lockstep_sql::postgres::template::mentions;
use tokio_postgres::Client;

/// Two attempts for one name take turns; the first key is `copy` in ASCII.
const TAKE_TURNS: &str = "SELECT pg_advisory_lock(1668247673, hashtext($1))";

const BEGIN_SNAPSHOT: &str =
    "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET LOCAL idle_in_transaction_session_timeout = 0";

const SNAPSHOT: &str = "SELECT pg_export_snapshot(), current_setting('server_version_num')::integer / 10000,
    (SELECT coalesce(json_agg(ledger)::text, '[]') FROM lockstep.ledger), to_regclass('lockstep.changed') IS NOT NULL";

/// Changes when a step begins or ends.
const POSITION: &str = "SELECT concat(count(*), ' ', sum(fence), ' ', count(*) FILTER (WHERE state = 'claimed')) FROM lockstep.ledger";

/// What reverts of the template's steps will need.
const UNDO_LOG: &str = "SELECT said, undo FROM lockstep.changed WHERE strpos(said, $1) > 0 ORDER BY number";

/// A foreign key locks its shared table, and the writes of all tenants queue behind it.
const LOAD_SETTINGS: &str =
    "SET LOCAL lock_timeout = '100ms'; SET LOCAL check_function_bodies = off; SET LOCAL xmloption = content";

/// Takes away the rights that the agent's default privileges gave to relations of schema `$1`, and that those of `$2` lack.
const REVOKE_DEFAULTS: &str = "
    WITH rights AS (
        SELECT nspname, relname, grantee, privilege_type FROM pg_namespace n JOIN pg_class ON relnamespace = n.oid, aclexplode(relacl)
        WHERE nspname IN ($1, $2) AND grantee <> relowner)
    SELECT coalesce(string_agg(format('REVOKE %s ON %I.%I FROM %s;', privilege_type, $1, relname,
        coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC')), ''), '')
    FROM (SELECT relname, grantee, privilege_type FROM rights WHERE nspname = $1
        EXCEPT SELECT relname, grantee, privilege_type FROM rights WHERE nspname = $2) extra";

/// The template at one moment.
struct Snapshot {
    dump: String,
    /// The rows of the host's ledger, as JSON.
    ledger: String,
    undo_log: Vec<(String, Vec<String>)>,
}

impl Postgres {
    /// Does nothing if the tenant exists.
    pub(crate) async fn copy_schema(&self, name: &str, template: &str) -> Result<(), Error> {
        let mut client = self.server.connect_for_own().await?;
        let failed = |error| self.failure_of_copy(&error);
        client.execute(TAKE_TURNS, &[&name]).await.map_err(failed)?;
        if client.execute("SELECT FROM pg_namespace WHERE nspname = $1", &[&name]).await.map_err(failed)? > 0 {
            let reason = format!("schema {name} exists, and is no tenant's");
            return match self.databases().await?.contains_key(name) {
                true => Ok(()),
                false => Err(Error::Engine { database: self.server.place.clone(), reason }),
            };
        }
        let snapshot = self.snapshot(&client, template).await?;
        let owner = ledger::read(&self.server, &client).await?.owner;
        let (tenant, renaming) = (self.server.for_tenant(name), Renaming { template, tenant: name });
        let ambiguous = |string: String| Error::Engine {
            database: self.server.place.clone(),
            reason: format!(
                "cannot copy the template: {template} may or may not mean its schema in {}; \
                 change that text, or give the template a name with `_`, such as tenant_template",
                beginning(&string)
            ),
        };
        let for_tenant = |sql: &str| renaming.dump_to_tenant(sql).map_err(ambiguous);

        let load = client.transaction().await.map_err(failed)?;
        load.batch_execute(LOAD_SETTINGS).await.map_err(failed)?;
        load.batch_execute(&for_tenant(statements(&snapshot.dump))?).await.map_err(failed)?;
        let revoke = load.query_one(REVOKE_DEFAULTS, &[&name, &template]).await.map_err(failed)?;
        load.batch_execute(revoke.get(0)).await.map_err(failed)?;

        ledger::make(&tenant, &load, &owner).await?;
        let fill = format!(
            "INSERT INTO {}ledger SELECT * FROM json_populate_recordset(NULL::lockstep.ledger, $1::text::json)",
            ledger::prefix(&tenant)
        );
        load.execute(&fill, &[&snapshot.ledger]).await.map_err(failed)?;
        for (said, undo) in snapshot.undo_log.iter().filter(|(said, _)| mentions(said, template).next().is_some())
        {
            let undo = undo.iter().map(|sql| for_tenant(sql)).collect::<Result<Vec<_>, _>>()?;
            let insert = "INSERT INTO lockstep.changed (said, undo) VALUES ($1, $2)";
            load.execute(insert, &[&renaming.to_tenant(said), &undo]).await.map_err(failed)?;
        }
        load.commit().await.map_err(failed)
    }

    /// The server prints definitions from its present catalog, so a step that ends meanwhile spoils the dump.
    async fn snapshot(&self, client: &Client, template: &str) -> Result<Snapshot, Error> {
        let failed = |error| self.failure_of_copy(&error);
        let position =
            async || client.query_one(POSITION, &[]).await.map(|row| row.get::<_, String>(0)).map_err(failed);
        client.batch_execute(BEGIN_SNAPSHOT).await.map_err(failed)?;
        let (before, row) = (position().await?, client.query_one(SNAPSHOT, &[]).await.map_err(failed)?);
        let undo_log =
            if row.get(3) { client.query(UNDO_LOG, &[&template]).await.map_err(failed)? } else { Vec::new() };

        let arguments = [
            format!("--snapshot={}", row.get::<_, &str>(0)),
            format!("--schema={template}"),
            "--rows-per-insert=500".to_owned(),
            "--encoding=UTF8".to_owned(),
        ];
        let dump = blueprint::dump(&self.server, row.get::<_, i32>(1).cast_unsigned(), &arguments).await;
        client.batch_execute("ROLLBACK").await.map_err(failed)?;
        if position().await? != before {
            return Err(Error::Busy {
                database: self.server.place.clone(),
                what: "copying the template".to_owned(),
                attempts: 1,
                waited_ms: 0,
            });
        }
        Ok(Snapshot {
            dump: dump?,
            ledger: row.get(2),
            undo_log: undo_log.iter().map(|row| (row.get(0), row.get(1))).collect(),
        })
    }

    fn failure_of_copy(&self, error: &tokio_postgres::Error) -> Error {
        match meaning(&self.server.place, "copying the template", error) {
            Error::NoPermission { database, reason, .. } => {
                let (name, role) = (quote(self.server.database()), quote(self.server.user()));
                let remedy = format!(
                    "the agent's role must be a member of the template's owners, and needs: GRANT CREATE ON DATABASE {name} TO {role}"
                );
                Error::NoPermission { database, reason, remedy }
            }
            other => other,
        }
    }
}

/// A dump without its settings, which may be those of a newer server, and without its commands for psql.
fn statements(dump: &str) -> &str {
    let end = dump.rfind("\n--\n-- PostgreSQL database dump complete").unwrap_or(dump.len());
    &dump[dump.find("\n--\n-- Name: ").unwrap_or(end)..end]
}
