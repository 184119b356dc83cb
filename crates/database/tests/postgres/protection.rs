//! What other roles can do with Lockstep's own tables and routines.

use super::stand;
use super::subscriptions::Pair;
use super::tenants::tenant;
use crate::conformance::grants::{APPLICATION, OWNER, as_user};
use crate::conformance::{Stand, execute, forward, one_integer, owner, statements};
use lockstep_core::Engine;
use lockstep_core::tenant_schema::Part;
use lockstep_database::{DataSource, Host, HostSchemas, Job, Options, plain};
use std::sync::Arc;

const OTHERS: [&str; 5] = ["stranger", "reader", "writer", APPLICATION, OWNER];

/// The worst case: everybody may use the schema. PostgreSQL 13 has no roles for all data.
const CREATE_OTHERS: &str = "CREATE ROLE stranger LOGIN; CREATE ROLE reader LOGIN; CREATE ROLE writer LOGIN;
    GRANT USAGE ON SCHEMA lockstep TO PUBLIC;
    DO $$ BEGIN
        GRANT pg_read_all_data TO reader, writer; GRANT pg_write_all_data TO writer;
    EXCEPTION WHEN undefined_object THEN
        ALTER DEFAULT PRIVILEGES FOR ROLE lockstep GRANT SELECT ON TABLES TO reader;
        GRANT SELECT ON ALL TABLES IN SCHEMA lockstep TO reader;
    END $$";

/// Rights beyond reading that other roles have on Lockstep's objects.
const OPEN_RIGHTS: &str = "SELECT count(*) FROM (
        SELECT relowner, relacl FROM pg_class WHERE relnamespace = 'lockstep'::regnamespace OR relname ~ '^lockstep_'
        UNION ALL SELECT proowner, coalesce(proacl, acldefault('f', proowner)) FROM pg_proc WHERE pronamespace = 'lockstep'::regnamespace
    ) AS objects (owner, rights), aclexplode(rights) WHERE grantee <> owner AND privilege_type <> 'SELECT'";

/// Leaves Lockstep's objects as earlier releases created them.
const UNPROTECT: &str = "GRANT EXECUTE ON ALL ROUTINES IN SCHEMA lockstep TO PUBLIC;
    DO $$ DECLARE one record; BEGIN
        FOR one IN SELECT tgname, tgrelid::regclass FROM pg_trigger WHERE tgname ^@ 'lockstep_agent_only' LOOP
            EXECUTE format('DROP TRIGGER %1$I ON %2$s; GRANT ALL ON %2$s TO shop_app, shop_owner', one.tgname, one.tgrelid);
        END LOOP;
    END $$";

const ATTACH_REPLAY: &str = "CREATE TEMP TABLE own (cursor text);
    CREATE TRIGGER own BEFORE INSERT ON own FOR EACH ROW EXECUTE FUNCTION lockstep.replay()";

async fn connect(stand: &Stand, role: &str) -> plain::Connection {
    plain::connect(Engine::Postgres, &as_user(&stand.administrator_dsn, role)).await.unwrap()
}

async fn assert_denied(connection: &plain::Connection, sql: &str) {
    let refusal = connection.batch(sql).await.expect_err(sql).to_string();
    // The adapter hides the trigger's own words, because they look like a value.
    assert!(refusal.contains("permission denied") || refusal.contains("for type boolean"), "{sql}: {refusal}");
}

async fn assert_protected(stand: &Stand, tables: &[&str]) {
    for role in OTHERS {
        let connection = connect(stand, role).await;
        for table in tables {
            for sql in [
                format!("INSERT INTO {table} SELECT * FROM {table} WHERE false"),
                format!("DELETE FROM {table}"),
                format!("TRUNCATE {table}"),
                format!(
                    "CREATE TRIGGER own BEFORE UPDATE ON {table} EXECUTE FUNCTION suppress_redundant_updates_trigger()"
                ),
            ] {
                assert_denied(&connection, &sql).await;
            }
        }
    }
    assert_eq!(one_integer(&stand.administrator().await, OPEN_RIGHTS).await, 0);
}

#[tokio::test]
async fn others_can_only_read_what_the_agent_and_its_steps_create() {
    let stand = stand().await;
    let administrator = stand.administrator().await;
    administrator.batch(CREATE_OTHERS).await.unwrap();
    let database = stand.claimed().await;
    assert_protected(&stand, &["lockstep.meta", "lockstep.ledger"]).await;

    let undo_log = statements(&[
        "CREATE TABLE IF NOT EXISTS lockstep.changed (number serial, said text)",
        "CREATE OR REPLACE FUNCTION lockstep.restore() RETURNS int LANGUAGE sql AS 'SELECT 1'",
    ]);
    execute(&database, &forward(1, undo_log)).await.unwrap();
    let helper = super::alone(&[r#"CREATE TABLE lockstep."lockstep_copied_users" (lockstep_key text)"#]);
    execute(&database, &forward(2, helper)).await.unwrap();
    assert_protected(&stand, &["lockstep.changed"]).await;

    // A backup reads with row security off. A loader of data switches triggers off.
    let reader = connect(&stand, "reader").await;
    reader.batch("SET row_security = off; TABLE lockstep.ledger; TABLE lockstep.changed").await.unwrap();
    administrator.batch("ALTER ROLE writer SET session_replication_role = replica").await.unwrap();
    assert_denied(&connect(&stand, "writer").await, "UPDATE lockstep.ledger SET state = 'claimed'").await;
    administrator.batch("UPDATE lockstep.meta SET database_id = 'copy'").await.unwrap();
}

#[tokio::test]
async fn a_start_protects_a_database_of_an_earlier_release() {
    let stand = stand().await;
    let administrator = stand.administrator().await;
    administrator.batch(CREATE_OTHERS).await.unwrap();
    drop(stand.claimed().await);

    administrator.batch(UNPROTECT).await.unwrap();
    administrator.batch("GRANT CREATE ON SCHEMA lockstep TO shop_app").await.unwrap();
    drop(stand.claimed().await);
    assert_protected(&stand, &["lockstep.meta", "lockstep.ledger"]).await;
    assert_denied(&connect(&stand, APPLICATION).await, "CREATE TABLE lockstep.changed ()").await;

    administrator.batch(UNPROTECT).await.unwrap();
    tenant(&stand).await;
    assert_protected(&stand, &["lockstep.meta", "lockstep.ledger"]).await;
}

#[tokio::test]
async fn a_tenants_schema_is_protected_and_its_own_tables_are_left_alone() {
    let stand = stand().await;
    let administrator = stand.administrator().await;
    administrator.batch(CREATE_OTHERS).await.unwrap();
    let schema = "CREATE SCHEMA acme; GRANT USAGE ON SCHEMA acme TO PUBLIC; CREATE TABLE acme.ledger ()";
    stand.plain().await.batch(schema).await.unwrap();
    let start = async || {
        let host_schemas = Some(HostSchemas { template: "template".to_owned(), shared: Vec::new() });
        let options = Options { host_schemas, ..Options::default() };
        let host = Arc::new(Host::new(Engine::Postgres, &DataSource::fixed(&stand.dsn), &options).unwrap());
        let tenant = host.tenant_named("acme").unwrap();
        tenant.claim(&owner("acme")).await.unwrap();
        tenant
    };
    let tables = ["acme.lockstep_meta", "acme.lockstep_ledger"];
    start().await;
    assert_protected(&stand, &tables).await;
    administrator.batch(UNPROTECT).await.unwrap();
    let tenant = start().await;
    assert_protected(&stand, &tables).await;

    for (version, sql) in [
        (1, r#"CREATE TABLE lockstep."lockstep_copied_users" (lockstep_key text)"#),
        (2, "GRANT ALL ON ALL TABLES IN SCHEMA template TO shop_app"),
    ] {
        let part = Some(Part::Tenants { template: "template".to_owned() });
        execute(&tenant, &Job { part, ..forward(version, statements(&[sql])) }).await.unwrap();
        assert_protected(&stand, &tables).await;
    }
    connect(&stand, APPLICATION).await.batch("TRUNCATE acme.ledger").await.unwrap();
}

#[tokio::test]
async fn nobody_runs_sql_as_a_subscribers_agent() {
    let pair = Pair::start("", "").await;
    let (stand, administrator) = (&pair.subscriber, pair.subscriber.administrator().await);
    administrator.batch(CREATE_OTHERS).await.unwrap();
    drop(pair.followed().await);

    // A trigger that was attached under an earlier release outlives the right to attach it.
    administrator.batch(UNPROTECT).await.unwrap();
    let early = connect(stand, "reader").await;
    early.batch(ATTACH_REPLAY).await.unwrap();
    let subscriber = pair.followed().await;
    let message = r#"INSERT INTO own VALUES ('{"tables": [], "items": [{"sql": "DROP TABLE public.users"}]}')"#;
    let refusal = early.batch(message).await.unwrap_err().to_string();
    assert!(refusal.contains("serves only lockstep.ledger"), "{refusal}");

    for role in OTHERS {
        assert_denied(&connect(stand, role).await, ATTACH_REPLAY).await;
    }
    pair.replicate(&subscriber, "CREATE TABLE lockstep.changed (number serial, said text)").await;
    assert_protected(stand, &["lockstep.meta", "lockstep.ledger", "lockstep.changed"]).await;
    assert_eq!(one_integer(&pair.publisher.administrator().await, OPEN_RIGHTS).await, 0);
}

#[tokio::test]
async fn a_start_protects_a_subscriber_that_has_lost_its_subscription() {
    let pair = Pair::start("", "").await;
    let administrator = pair.subscriber.administrator().await;
    administrator.batch(CREATE_OTHERS).await.unwrap();
    drop(pair.followed().await);
    administrator.batch(UNPROTECT).await.unwrap();
    administrator.batch("DROP SUBSCRIPTION shop").await.unwrap();

    pair.adapter().follow(&owner("copy")).await.unwrap_err();
    assert_denied(&connect(&pair.subscriber, "reader").await, ATTACH_REPLAY).await;
}
