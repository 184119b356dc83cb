//! The conformance suite on PostgreSQL, and what only PostgreSQL does.
//!
//! Each test starts a server. Without PostgreSQL they fail.

mod backfill;
mod counters;
mod grants;
mod locks;
mod logins;
mod once;
mod pgbouncer;
mod pooler;
mod protection;
mod standby;
mod subscriptions;
mod substeps;
mod surveys;
mod tenants;
mod tls;
mod usage;

use crate::conformance::grants::{AGENT, as_user, give};
use crate::conformance::{Running, Stand, conformance, execute, forward, one_integer, owner, revert, statements};
use lockstep_core::step::{Action, Backfill, RowWrite};
use lockstep_core::{Engine, Version};
use lockstep_database::{Error, Outcome, plain};
use lockstep_rehearsal::local_postgres::{LocalPostgres, Settings};
use lockstep_rehearsal::local_server;
use std::assert_matches;

fn start_server() -> LocalPostgres {
    let directory = tempfile::Builder::new().prefix("lockstep-postgres-").tempdir().unwrap().keep();
    let settings = Settings { fsync: false, connections_max: 200, temporary: true, ..Settings::default() };
    LocalPostgres::start(&directory, &settings).unwrap_or_else(|error| panic!("{error}"))
}

async fn stand() -> Stand {
    let stand = stand_without_roles().await;
    give_rights(&stand).await;
    stand
}

/// The owner also watches the agent's sessions, and makes and drops schemas.
async fn give_rights(stand: &Stand) {
    let (administrator, name) = (stand.administrator().await, stand.dsn.rsplit('=').next().unwrap());
    give(Engine::Postgres, &administrator, name).await.unwrap();
    let more = format!(
        "GRANT pg_read_all_stats TO shop_owner; ALTER DATABASE {name} OWNER TO shop_owner; ALTER SCHEMA public OWNER TO shop_owner"
    );
    administrator.batch(&more).await.unwrap();
}

async fn stand_without_roles() -> Stand {
    let server = tokio::task::spawn_blocking(start_server).await.unwrap();
    let stand = stand_on(&server, "shard").await;
    Stand { _kept: Box::new(server), ..stand }
}

async fn stand_on(server: &LocalPostgres, name: &str) -> Stand {
    server.create_database(name).await.unwrap();
    Stand {
        engine: Engine::Postgres,
        dsn: as_user(&server.dsn(name), AGENT),
        administrator_dsn: server.dsn(name),
        meta: "lockstep.meta",
        ledger: "lockstep.ledger",
        endless: "SELECT pg_sleep(600)",
        hold_users: "BEGIN; SELECT count(*) FROM users",
        _kept: Box::new(()),
    }
}

conformance!(stand);
conformance!(servers stand);

fn alone(sql: &[&str]) -> Action {
    Action::Statements { statements: sql.iter().map(|&sql| sql.to_owned()).collect(), transactional: false }
}

/// No other limit ends a session whose agent is cut off in the middle of a statement.
#[tokio::test]
async fn the_server_watches_the_network_of_a_step() {
    let stand = stand().await;
    let sql = "DO $$ BEGIN ASSERT current_setting('tcp_user_timeout') = '5000' AND current_setting('tcp_keepalives_idle') = '2'; END $$";
    execute(&stand.claimed().await, &forward(1, alone(&[sql]))).await.unwrap();
}

#[tokio::test]
async fn a_step_inherits_nothing_from_the_session_of_the_one_before() {
    let stand = stand().await;
    let database = stand.claimed().await;
    let set_default = format!("ALTER DATABASE {} SET work_mem = '7MB'", stand.dsn.rsplit('=').next().unwrap());
    let cases = [
        ("SET work_mem = '9MB'", "current_setting('work_mem') <> '9MB'"),
        ("CREATE TEMP TABLE left_over ()", "to_regclass('left_over') IS NULL"),
        ("PERFORM pg_advisory_lock(7)", "NOT pg_advisory_unlock(7)"),
        (
            "EXECUTE 'PREPARE left_over AS SELECT'",
            "NOT EXISTS (SELECT FROM pg_prepared_statements WHERE from_sql)",
        ),
        (&set_default, "current_setting('work_mem') = '7MB'"),
    ];
    let bodies = cases.iter().flat_map(|(change, holds)| [(*change).to_owned(), format!("ASSERT {holds}")]);
    for (version, body) in (1..).zip(bodies) {
        let step = forward(version, statements(&[&format!("DO $$ BEGIN {body}; END $$")]));
        execute(&database, &step).await.unwrap_or_else(|error| panic!("{body}: {error}"));
    }
}

/// Who may create functions in the application's schemas has nothing run by an agent that has no change to make.
#[tokio::test]
async fn own_queries_use_no_operator_of_others() {
    let stand = stand().await;
    let (plain, database) = (stand.plain().await, stand.claimed().await);
    for sql in [
        "CREATE TABLE called (role name)",
        "CREATE FUNCTION times(numeric, integer) RETURNS numeric LANGUAGE plpgsql AS $$ BEGIN
             INSERT INTO public.called VALUES (current_user); RETURN $1 OPERATOR(pg_catalog.*) $2::numeric; END $$",
        "CREATE OPERATOR * (leftarg = numeric, rightarg = integer, function = times)",
    ] {
        plain.batch(sql).await.unwrap();
    }
    database.health().await;
    database.missing_rights().await.unwrap();
    assert_eq!(one_integer(&plain, "SELECT count(*) FROM called").await, 0);
}

/// The owner of a database chooses the search path with which the agent's sessions begin.
#[tokio::test]
async fn connecting_calls_no_function_of_the_databases_owner() {
    let stand = stand().await;
    let plain = stand.plain().await;
    plain.batch("CREATE TABLE called (role name)").await.unwrap();
    for (function, result) in [
        ("regexp_replace(text, text, text)", "text"),
        ("set_config(text, text, boolean)", "text"),
        ("current_setting(text)", "text"),
        ("current_setting(text, boolean)", "text"),
        ("pg_backend_pid()", "integer"),
    ] {
        let body = "BEGIN INSERT INTO public.called VALUES (current_user); RETURN NULL; END";
        let create =
            format!("CREATE FUNCTION public.{function} RETURNS {result} LANGUAGE plpgsql AS $$ {body} $$");
        plain.batch(&create).await.unwrap();
    }
    let set = "format('ALTER DATABASE %I SET search_path = public, pg_catalog', current_database())";
    plain.batch(&format!("DO $$ BEGIN EXECUTE {set}; END $$")).await.unwrap();
    let database = stand.claimed().await;
    database.health().await;
    database.schema().await.unwrap();
    database.census().await.unwrap();
    assert_eq!(one_integer(&plain, "SELECT count(*) FROM called").await, 0);
}

/// Whoever owns the extension's schema can put another function in the place of its own.
#[tokio::test]
async fn statement_statistics_are_read_without_the_right_to_write() {
    let stand = stand().await;
    let plain = stand.plain().await;
    // No rollback undoes `nextval`.
    stand.administrator().await
        .batch(
            "CREATE EXTENSION pg_stat_statements; ALTER FUNCTION pg_stat_statements(boolean) RENAME TO genuine;
             CREATE SEQUENCE written; GRANT ALL ON written TO shop_owner;
             CREATE FUNCTION pg_stat_statements(boolean) RETURNS TABLE (userid oid, dbid oid, queryid bigint, calls bigint, query text)
             LANGUAGE plpgsql AS $$ BEGIN
                 BEGIN PERFORM nextval('public.written'); EXCEPTION WHEN read_only_sql_transaction THEN NULL; END;
                 RETURN QUERY SELECT datdba, oid, 1::bigint, 7::bigint, 'SELECT name' FROM pg_database;
             END $$;
             DO $$ BEGIN EXECUTE format('ALTER DATABASE %I SET pg_stat_statements.track = top', current_database()); END $$",
        )
        .await
        .unwrap();
    let database = stand.claimed().await;
    assert!(database.census().await.unwrap().counters.is_some());
    assert_eq!(database.statements(&["name".to_owned()]).await.unwrap().len(), 1);
    assert_eq!(one_integer(&plain, "SELECT count(*) FROM written WHERE is_called").await, 0);
}

#[tokio::test]
async fn a_table_without_room_for_another_column_is_found_before_the_step() {
    let stand = stand().await;
    let (plain, database) = (stand.plain().await, stand.database());
    let columns: Vec<String> = (1..=1_598).map(|number| format!("c{number} integer")).collect();
    let tables = format!(
        "CREATE TABLE users ({}); ALTER TABLE users DROP c1, DROP c2;
         CREATE TABLE people (); CREATE TABLE staff (LIKE users, a integer, b integer, c integer, d integer) INHERITS (people)",
        columns.join(", ")
    );
    plain.batch(&tables).await.unwrap();
    let found = async |sql: &[&str]| {
        let step = lockstep_core::Step { forward: statements(sql), ..crate::conformance::locks::step(Vec::new()) };
        let obstacles = database.preflight(&step, &lockstep_database::Limits::default()).await;
        obstacles.into_iter().map(|obstacle| obstacle.message).collect::<Vec<_>>()
    };
    let two = r#"ALTER TABLE ONLY "public"."users" ADD COLUMN a numeric(9, 2), ADD b text, ADD CHECK (a > 0)"#;
    assert!(found(&[two, "ALTER TABLE users ADD COLUMN IF NOT EXISTS c3 integer"]).await.is_empty());
    assert_eq!(
        found(&[two, "ALTER TABLE IF EXISTS public.Users ADD c text"]).await,
        ["table users has 1598 columns, 2 of them dropped, and the step adds 3; PostgreSQL allows 1600"]
    );
    assert_eq!(
        found(&["ALTER TABLE people ADD e text"]).await,
        ["table staff has 1600 columns, 0 of them dropped, and the step adds 1; PostgreSQL allows 1600"]
    );
    let error = plain.batch("ALTER TABLE staff ADD e text").await.unwrap_err();
    assert!(error.to_string().contains("at most 1600 columns"), "{error}");
}

#[tokio::test]
async fn an_index_whose_build_failed_is_built_again() {
    let stand = stand().await;
    let plain = stand.users(2).await;
    plain.batch("UPDATE users SET name = 'twin'").await.unwrap();
    let database = stand.claimed().await;
    let job = forward(1, alone(&["CREATE UNIQUE INDEX CONCURRENTLY users_by_name ON users (name)"]));
    execute(&database, &job).await.unwrap_err();
    let invalid = "SELECT count(*) FROM pg_index WHERE NOT indisvalid";
    assert_eq!(one_integer(&plain, invalid).await, 0, "the failed build leaves no index");
    plain.batch("UPDATE users SET name = 'other' WHERE id = 1").await.unwrap();
    execute(&database, &job).await.unwrap();
    assert_eq!(one_integer(&plain, invalid).await, 0);
    assert!(database.schema().await.unwrap().tables["public.users"].indexes["users_by_name"].valid);
}

#[tokio::test]
async fn an_index_that_was_built_before_the_crash_is_not_built_again() {
    let stand = stand().await;
    let plain = stand.users(2).await;
    let database = stand.claimed().await;
    let build = "CREATE INDEX CONCURRENTLY users_by_name ON users (name)";
    // The first statement fails, so that the row stays claimed; then the index appears as if the agent had died after it.
    let job = forward(1, alone(&[build]));
    plain.batch("ALTER TABLE users RENAME COLUMN name TO gone").await.unwrap();
    execute(&database, &job).await.unwrap_err();
    plain.batch("ALTER TABLE users RENAME COLUMN gone TO name").await.unwrap();
    plain.batch(build).await.unwrap();
    let before = one_integer(&plain, "SELECT 'users_by_name'::regclass::oid::bigint").await;
    execute(&database, &job).await.unwrap();
    assert_eq!(one_integer(&plain, "SELECT 'users_by_name'::regclass::oid::bigint").await, before);
    // Reverting it in one transaction, twice asked for.
    let undo = revert(1, statements(&["DROP INDEX users_by_name"]));
    execute(&database, &undo).await.unwrap();
    execute(&database, &undo).await.unwrap();
}

#[tokio::test]
async fn a_constraint_that_took_its_index_before_the_crash_is_not_made_again() {
    let stand = stand().await;
    let plain = stand.users(2).await;
    plain.batch("CREATE UNIQUE INDEX names ON users (name)").await.unwrap();
    let database = stand.claimed().await;
    // The index keeps its name; then it takes the constraint's.
    for (version, constraint) in [(1, "names"), (2, "users_name_key")] {
        let take = format!("ALTER TABLE users ADD CONSTRAINT {constraint} UNIQUE USING INDEX names");
        let job = forward(version, alone(&[&take]));
        plain.batch("ALTER INDEX names RENAME TO gone").await.unwrap();
        execute(&database, &job).await.unwrap_err();
        plain.batch("ALTER INDEX gone RENAME TO names").await.unwrap();
        plain.batch(&take).await.unwrap();
        execute(&database, &job).await.unwrap();
        let constraints = format!("SELECT count(*) FROM pg_constraint WHERE conname = '{constraint}'");
        assert_eq!(one_integer(&plain, &constraints).await, 1);
        plain
            .batch(&format!(
                "ALTER TABLE users DROP CONSTRAINT {constraint}; CREATE UNIQUE INDEX names ON users (name)"
            ))
            .await
            .unwrap();
    }
}

#[tokio::test]
async fn an_index_that_never_came_to_be_is_reverted_in_one_transaction() {
    let stand = stand().await;
    let _plain = stand.users(1).await;
    let database = stand.claimed().await;
    execute(&database, &forward(1, alone(&["CREATE INDEX CONCURRENTLY nowhere ON missing (a)"])))
        .await
        .unwrap_err();
    execute(&database, &revert(1, statements(&["DROP INDEX nowhere"]))).await.unwrap();
    assert_eq!(database.ledger().await.unwrap().claimed, None);
}

/// Ends the server's processes that match, and waits until there was one.
async fn terminate(stand: &Stand, condition: &str) {
    let administrator = stand.administrator().await;
    let sql = format!(
        "SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity
         WHERE datname = current_database() AND pid <> pg_backend_pid() AND {condition}"
    );
    while one_integer(&administrator, &sql).await == 0 {}
}

#[tokio::test]
async fn a_lost_connection_leaves_no_trace_and_can_be_tried_again() {
    let stand = stand().await;
    stand.users(1).await;
    let database = stand.claimed().await;
    let before = database.schema().await.unwrap();
    let job = forward(1, statements(&["ALTER TABLE users ADD email text", "SELECT pg_sleep(600)"]));
    let running = Running::start(&database, &job);
    terminate(&stand, "query LIKE '%pg_sleep%' AND wait_event = 'PgSleep'").await;
    let error = running.result.await.unwrap().unwrap_err();
    assert_matches!(error, Error::ConnectionLost { .. });
    assert!(error.retryable() && error.outcome() == Outcome::Failed);
    assert_eq!(database.schema().await.unwrap(), before);
    let short = forward(1, statements(&["ALTER TABLE users ADD email text"]));
    execute(&database, &short).await.unwrap();
}

#[tokio::test]
async fn a_commit_without_an_answer_is_unknown_and_the_ledger_knows() {
    let stand = stand().await;
    let plain = stand.users(1).await;
    // A deferred trigger runs inside COMMIT: there the connection is lost.
    plain
        .batch(
            "CREATE FUNCTION doze() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(600); RETURN NULL; END';
             CREATE CONSTRAINT TRIGGER dozes AFTER UPDATE ON users DEFERRABLE INITIALLY DEFERRED
                FOR EACH ROW EXECUTE FUNCTION doze()",
        )
        .await
        .unwrap();
    let database = stand.claimed().await;
    let job = forward(1, statements(&["UPDATE users SET touched = touched + 1"]));
    let running = Running::start(&database, &job);
    terminate(&stand, "query = 'COMMIT' AND wait_event = 'PgSleep'").await;
    let error = running.result.await.unwrap().unwrap_err();
    assert_eq!(error.outcome(), Outcome::Unknown, "{error}");
    assert!(error.retryable());
    assert_eq!(database.ledger().await.unwrap().head, Version(0));
    plain.batch("DROP TRIGGER dozes ON users").await.unwrap();
    execute(&database, &job).await.unwrap();
    assert_eq!(one_integer(&plain, "SELECT touched FROM users").await, 1);
}

#[tokio::test]
async fn a_lost_claim_is_taken_again() {
    let stand = stand().await;
    let plain = stand.users(1).await;
    let database = stand.claimed().await;
    terminate(&stand, "pid IN (SELECT pid FROM pg_locks WHERE locktype = 'advisory')").await;
    // The client may not have heard of it yet: a job that meets the lost connection is tried again.
    while let Err(error) = execute(&database, &forward(1, Action::Nothing)).await {
        assert!(error.retryable(), "{error}");
    }
    let held = "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND granted
        AND database = (SELECT oid FROM pg_database WHERE datname = current_database())";
    execute(&database, &forward(2, Action::Nothing)).await.unwrap();
    while one_integer(&plain, held).await == 0 {
        execute(&database, &forward(2, Action::Nothing)).await.unwrap();
    }
    let error = stand.database().claim(&owner("beta")).await.unwrap_err();
    assert_matches!(error, Error::Claimed { session: Some(_), .. });
}

#[tokio::test]
async fn missing_rights_are_named_with_what_to_grant() {
    let stand = stand_without_roles().await;
    let administrator = stand.administrator().await;
    administrator.batch("CREATE TABLE users (id integer)").await.unwrap();
    let database_name = stand.dsn.rsplit('=').next().unwrap();
    let role = format!("limited_{database_name}");
    administrator.batch(&format!("CREATE ROLE {role} LOGIN")).await.unwrap();
    let dsn = as_user(&stand.administrator_dsn, &role);
    let limited = lockstep_database::connect(Engine::Postgres, &dsn).unwrap();
    let error = limited.claim(&owner("alpha")).await.unwrap_err();
    assert_matches!(error, Error::NoPermission { .. });
    let grant = format!("GRANT CREATE ON DATABASE \"{database_name}\" TO \"{role}\"");
    assert!(error.to_string().contains(&grant), "{error}");
    // With a schema of its own it needs no right on the database; the table is still somebody else's.
    administrator.batch(&format!("CREATE SCHEMA lockstep AUTHORIZATION {role}")).await.unwrap();
    limited.claim(&owner("alpha")).await.unwrap();
    let job = forward(1, statements(&["ALTER TABLE users ADD email text"]));
    let error = execute(&limited, &job).await.unwrap_err();
    assert!(matches!(error, Error::NoPermission { .. }) && error.to_string().contains("users"), "{error}");
}

#[tokio::test]
async fn a_password_shows_nowhere() {
    const SECRET: &str = "hunter2-very-secret";
    let server = tokio::task::spawn_blocking(start_server).await.unwrap();
    let free = local_server::free_port().unwrap();
    let port = server.port();
    for dsn in [
        format!("postgres://agent:{SECRET}@127.0.0.1:{free}/shop"),
        format!("postgres://agent:{SECRET}@127.0.0.1:{port}/no_such_database"),
        format!("host=127.0.0.1 port={free} user=agent password={SECRET}"),
        format!("host=127.0.0.1 password={SECRET} user"),
        format!("host=127.0.0.1 password={SECRET} sslmode=require"),
        format!("user=agent password={SECRET}"),
        format!("postgres://agent:{SECRET}@127.0.0.1:notaport/shop"),
        SECRET.to_owned(),
    ] {
        let text = match lockstep_database::connect(Engine::Postgres, &dsn) {
            Err(error) => format!("{error} {error:?}"),
            Ok(database) => {
                let error = database.claim(&owner("alpha")).await.unwrap_err();
                let health = database.health().await;
                let plain = plain::connect(Engine::Postgres, &dsn).await.unwrap_err();
                format!("{error} {error:?} {database:?} {health:?} {plain} {plain:?} {}", database.place())
            }
        };
        assert!(!text.contains(SECRET), "{text}");
    }
}

#[tokio::test]
async fn an_unreachable_database_is_named() {
    let free = local_server::free_port().unwrap();
    let dsn = format!("postgres://agent:secret@127.0.0.1:{free}/shop");
    let database = lockstep_database::connect(Engine::Postgres, &dsn).unwrap();
    let error = database.claim(&owner("alpha")).await.unwrap_err();
    assert!(matches!(error, Error::Unreachable { .. }) && error.retryable(), "{error}");
    assert!(error.to_string().contains(&format!("127.0.0.1:{free}/shop")), "{error}");
    let health = database.health().await;
    assert!(!health.reachable && health.problem.is_some());
}

#[tokio::test]
async fn a_read_only_database_is_named() {
    let stand = stand().await;
    let name = stand.dsn.rsplit('=').next().unwrap();
    stand
        .plain()
        .await
        .batch(&format!("ALTER DATABASE {name} SET default_transaction_read_only = on"))
        .await
        .unwrap();
    let error = stand.database().claim(&owner("alpha")).await.unwrap_err();
    assert_matches!(error, Error::ReadOnly { .. });
}

/// Two texts are one key under such a collation if they differ in case alone; batches are cut by the key's own order.
#[tokio::test]
async fn keys_under_a_collation_that_is_not_by_bytes_are_gone_through() {
    let stand = stand().await;
    let plain = stand.plain().await;
    plain
        .batch(
            "CREATE COLLATION caseless (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
             CREATE TABLE users (name text COLLATE caseless PRIMARY KEY, touched integer NOT NULL DEFAULT 0);
             INSERT INTO users SELECT CASE i % 2 WHEN 0 THEN 'Name ' ELSE 'näme ' END || i FROM generate_series(1, 200) i",
        )
        .await
        .unwrap();
    let fill = Backfill { key: vec!["name".to_owned()], ..crate::conformance::backfill::touch(7) };
    execute(&stand.claimed().await, &forward(1, Action::Backfill(fill))).await.unwrap();
    assert_eq!(one_integer(&plain, "SELECT count(*) FROM users WHERE touched = 1").await, 200);
}

#[tokio::test]
async fn a_dropped_execution_is_stopped_at_the_server() {
    let stand = stand().await;
    let plain = stand.users(1).await;
    let database = stand.claimed().await;
    let running = Running::start(&database, &forward(1, statements(&["SELECT pg_sleep(600)"])));
    let sleeping =
        "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep' AND datname = current_database()";
    while one_integer(&plain, sleeping).await == 0 {}
    running.result.abort();
    while one_integer(&plain, sleeping).await > 0 {}
    execute(&database, &forward(1, Action::Nothing)).await.unwrap();
}

#[tokio::test]
async fn keys_of_many_types_go_through_text_without_loss() {
    let stand = stand().await;
    let plain = stand.plain().await;
    plain
        .batch(
            "CREATE TYPE size AS ENUM ('small', 'large');
             CREATE TABLE things (u uuid, at timestamptz, n numeric, d double precision, c char(4), s size, b bytea,
                touched integer NOT NULL DEFAULT 0, PRIMARY KEY (c, s, d, n, at, u, b));
             INSERT INTO things SELECT gen_random_uuid(), now() + i * interval '1 microsecond', i / 7.0, sqrt(i % 5), 'a b',
                CASE WHEN i % 2 = 0 THEN 'small' ELSE 'large' END::size, decode(lpad(to_hex(i), 8, '0'), 'hex')
             FROM generate_series(1, 300, 2) i, generate_series(1, 2)",
        )
        .await
        .unwrap();
    let fill = lockstep_core::step::Backfill {
        table: "things".to_owned(),
        key: ["c", "s", "d", "n", "at", "u", "b"].map(str::to_owned).to_vec(),
        write: RowWrite::Set("touched = touched + 1".to_owned()),
        only_where: None,
        batch_rows_max: 9,
        script: None,
    };
    execute(&stand.claimed().await, &forward(1, Action::Backfill(fill))).await.unwrap();
    assert_eq!(one_integer(&plain, "SELECT count(*) FROM things WHERE touched = 1").await, 300);
}

#[tokio::test]
async fn an_assertion_with_a_side_effect_is_refused() {
    let stand = stand().await;
    let plain = stand.users(1).await;
    plain.batch("CREATE SEQUENCE numbers").await.unwrap();
    let database = stand.claimed().await;
    let assertion = lockstep_core::step::Assertion {
        name: "nothing".to_owned(),
        violations_query: "SELECT id FROM users WHERE nextval('numbers') < 0".to_owned(),
        names_remedies: false,
    };
    // A rollback would not bring the number back.
    let error = execute(&database, &forward(1, Action::Assert { assertions: vec![assertion] })).await.unwrap_err();
    assert_matches!(error, Error::ReadOnly { .. } | Error::Statement { .. });
    assert_eq!(one_integer(&plain, "SELECT nextval('numbers')").await, 1);
}

#[tokio::test]
async fn no_dump_fills_the_lock_table() {
    let directory = tempfile::tempdir().unwrap().keep();
    let more = vec!["max_locks_per_transaction=10".to_owned()];
    let settings = Settings { fsync: false, connections_max: 20, temporary: true, more, ..Settings::default() };
    let server = LocalPostgres::start(&directory, &settings).unwrap();
    let stand = stand_on(&server, "crowded").await;
    give_rights(&stand).await;
    let (database, owner) = (stand.claimed().await, stand.plain().await);
    for number in 0..200 {
        owner.batch(&format!("CREATE TABLE t{number} ()")).await.unwrap();
    }
    database.blueprint().await.unwrap();

    owner.batch("CREATE TABLE one_more ()").await.unwrap();
    let refusal = database.blueprint().await.map(drop).unwrap_err().to_string();
    assert!(refusal.contains("raise max_locks_per_transaction to 20"), "{refusal}");
}
