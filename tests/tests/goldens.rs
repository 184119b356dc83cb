//! Every golden of the planner that plans is run on the real engine. See `lockstep_tests::golden`.
//! `cargo xtask compatibility` runs them on each release of the servers.

use lockstep_cases::Kind;
use lockstep_core::step::Action;
use lockstep_core::{Engine, Step};
use lockstep_database::Limits;
use lockstep_database::plain::{Connection, Value};
use lockstep_planner::Target;
use lockstep_rehearsal::local_mysql::chosen;
use lockstep_tests::golden::{Golden, Ground};
use lockstep_tests::suite::check_all;

#[tokio::test(flavor = "multi_thread")]
async fn postgres() {
    check_all(Kind::Golden, Target { engine: Engine::Postgres, version: 15 }).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn sqlite() {
    check_all(Kind::Golden, Target { engine: Engine::Sqlite, version: 3 }).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn mariadb_or_mysql() {
    check_all(Kind::Golden, Target { engine: chosen(), version: 0 }).await;
}

/// A statement that stands in no transaction of the ledger may have been done when an agent comes back, and is said once more.
#[tokio::test(flavor = "multi_thread")]
async fn a_key_that_was_handed_over_is_not_handed_over_again() {
    let target = Target { engine: Engine::Postgres, version: 15 };
    let ground = tokio::task::spawn_blocking(move || Ground::start(target)).await.unwrap();
    let golden = Golden::named(target.engine, "alter_type_primary_key").unwrap();
    let (mut stand, plan) = golden.stand(&ground, "handed_over").await.unwrap();
    let agent = stand.agent().await.unwrap();
    let is_exchange = |step: &Step| step.name.starts_with("swap the columns of");
    let exchange = plan.change.steps.iter().position(is_exchange).unwrap();
    for step in &plan.change.steps[..exchange] {
        stand.execute(&step.name, &step.forward).await.unwrap();
    }
    let step = &plan.change.steps[exchange];
    let first = |action: &Action| match action {
        Action::Statements { statements, transactional: false } => statements[0].clone(),
        other => panic!("{other:?}"),
    };
    for statement in [first(&step.forward), first(step.revert.as_ref().unwrap())] {
        agent.execute(&statement, &[]).await.unwrap();
        let once = names(&agent).await;
        agent.execute(&statement, &[]).await.unwrap();
        assert_eq!(names(&agent).await, once);
    }
    // What is left of going back, and once more all of it.
    stand.execute(&step.name, step.revert.as_ref().unwrap()).await.unwrap();
    stand.execute(&step.name, &step.forward).await.unwrap();
}

/// Constraints and columns, as the server prints them.
async fn names(client: &Connection) -> Vec<Vec<Value>> {
    let sql = "SELECT conrelid::regclass::text, conname::text, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid <> 0
               UNION ALL SELECT attrelid::regclass::text, attname::text, format_type(atttypid, atttypmod) FROM pg_attribute
               WHERE attrelid = 'public.users'::regclass AND attnum > 0 ORDER BY 1, 2, 3";
    client.query(sql, &[]).await.unwrap()
}

/// With `BYPASSRLS` for the agent, nothing of the agent's may begin to act as its owner.
#[tokio::test(flavor = "multi_thread")]
async fn views_and_routines_do_not_bypass_row_security() {
    const BEFORE: &str = "CREATE TABLE users (id int PRIMARY KEY); ALTER TABLE users ENABLE ROW LEVEL SECURITY;
        CREATE FUNCTION own() RETURNS int LANGUAGE sql AS 'SELECT 1'; CREATE FUNCTION other() RETURNS int LANGUAGE sql AS 'SELECT 1';
        CREATE PROCEDURE job() LANGUAGE sql AS 'SELECT 1'; CREATE VIEW ids AS SELECT id FROM users;";
    let target = Target { engine: Engine::Postgres, version: 15 };
    let ground = tokio::task::spawn_blocking(move || Ground::start(target)).await.unwrap();
    let has_invoker = ground.newest().await.unwrap().version >= 15;
    let opaque = |sql: &str| format!("-- lockstep: opaque\n-- lockstep: irreversible\n{sql}");
    let changes = [
        ("CREATE VIEW new AS SELECT id FROM users;", true),
        ("DROP VIEW ids; ALTER TABLE users ALTER id TYPE bigint; CREATE VIEW ids AS SELECT id FROM users;", true),
        ("CREATE VIEW new AS SELECT id FROM users; ALTER VIEW new OWNER TO shop_owner;", false),
        ("CREATE FUNCTION new() RETURNS int LANGUAGE sql SECURITY DEFINER AS 'SELECT 1';", true),
        ("CREATE OR REPLACE FUNCTION own() RETURNS int LANGUAGE sql SECURITY DEFINER AS 'SELECT 2';", true),
        (&opaque("ALTER FUNCTION own() SECURITY DEFINER;"), true),
        (&opaque("ALTER FUNCTION other() SECURITY DEFINER;"), false),
        (&opaque("ALTER ROUTINE job SECURITY DEFINER;"), true),
        ("CREATE OR REPLACE VIEW ids AS SELECT id FROM users;", has_invoker),
        ("-- lockstep: irreversible\nALTER VIEW ids RESET (security_invoker);", has_invoker),
        ("-- lockstep: irreversible\nALTER VIEW ids SET (security_invoker = true);", false),
    ];
    for (number, (change, is_blocked)) in changes.into_iter().enumerate() {
        let database = format!("definer_{number}");
        let (stand, plan) = Golden::of("change", BEFORE, change).stand(&ground, &database).await.unwrap();
        let administrator = ground.administrator(&database).await.unwrap();
        let hand_over = "ALTER FUNCTION own OWNER TO lockstep; ALTER PROCEDURE job OWNER TO lockstep; ALTER VIEW ids OWNER TO lockstep";
        administrator.batch(hand_over).await.unwrap();
        if has_invoker {
            administrator.batch("ALTER VIEW ids SET (security_invoker)").await.unwrap();
        }
        for (right, is_blocked) in [("NOBYPASSRLS", false), ("BYPASSRLS", is_blocked)] {
            administrator.batch(&format!("ALTER ROLE lockstep {right}")).await.unwrap();
            let obstacles = stand.database().preflight(&plan.change.steps[0], &Limits::default()).await;
            let expected = Vec::from_iter(is_blocked.then_some(true));
            let found = Vec::from_iter(obstacles.iter().map(|one| one.message.contains("bypasses row policies")));
            assert_eq!(found, expected, "{change} with {right}: {obstacles:?}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_agent_that_owns_all_tables_may_own_a_view_unless_row_security_is_forced() {
    const TABLE: &str = "CREATE TABLE users (id int PRIMARY KEY); ALTER TABLE users ENABLE ROW LEVEL SECURITY;";
    const VIEW: &str = "CREATE VIEW ids AS SELECT id FROM users;";
    const FORCE: &str = "ALTER TABLE users FORCE ROW LEVEL SECURITY;";
    let target = Target { engine: Engine::Postgres, version: 15 };
    let ground = tokio::task::spawn_blocking(move || Ground::start(target)).await.unwrap();
    for (database, before, change, count) in [
        ("plain", "", [VIEW, ""], 0),
        ("forced", FORCE, [VIEW, ""], 1),
        ("later", "", [VIEW, FORCE], 1),
        ("earlier", "", [FORCE, VIEW], 1),
    ] {
        let change = change.join("\n");
        let (stand, plan) =
            Golden::of("change", &format!("{TABLE}{before}"), &change).stand(&ground, database).await.unwrap();
        let administrator = ground.administrator(database).await.unwrap();
        administrator
            .batch("ALTER ROLE lockstep BYPASSRLS; REASSIGN OWNED BY shop_owner TO lockstep")
            .await
            .unwrap();
        let step = plan.change.steps.iter().find(|step| step.name.contains("ids")).unwrap();
        let obstacles = stand.database().preflight(step, &Limits::default()).await;
        assert_eq!(obstacles.len(), count, "{database}: {obstacles:?}");
    }
}
