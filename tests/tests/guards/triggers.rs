//! Lockstep's own copies and fills have no effect through the application's triggers. Where the engine has no way, the plan asks.

use super::{execute, ground, revert};
use lockstep_core::Engine;
use lockstep_database::plain::{Connection, Value};
use lockstep_planner::{Catalog, Plan};
use lockstep_rehearsal::local_mysql::chosen;
use lockstep_tests::golden::Golden;

const NOTES: &str = "CREATE TABLE notes (id int PRIMARY KEY, body varchar(20), points int);
    CREATE TABLE audit (note int); INSERT INTO notes VALUES (1, 'a', 1), (2, 'b', 2);";

const AUDIT_FUNCTION: &str = "CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql
    AS $$ BEGIN INSERT INTO audit VALUES (NEW.id); RETURN NEW; END $$;";

const RENAME: &str = "ALTER TABLE notes RENAME COLUMN body TO text";
const FILL: &str = "-- lockstep: backfill title = body\nALTER TABLE notes ADD COLUMN title varchar(20) DEFAULT ''";
const UPDATE: &str = "UPDATE notes SET points = 7";

/// The hazards about triggers.
fn questions(plan: &Plan) -> Vec<String> {
    let hazards = plan.statements.iter().flat_map(|statement| &statement.hazards);
    hazards
        .map(|hazard| format!("{}: {hazard}", hazard.code()))
        .filter(|text| text.contains("fires_trigger"))
        .collect()
}

fn assert_asks(plan: &Plan, ways: &[&str]) {
    let [question] = &questions(plan)[..] else { panic!("{:?}", questions(plan)) };
    assert!(
        question.starts_with("copy_fires_trigger") && ways.iter().all(|way| question.contains(way)),
        "{question}"
    );
}

async fn audit_rows(connection: &Connection) -> Vec<Value> {
    connection.query("SELECT count(*) FROM audit", &[]).await.unwrap().concat()
}

#[tokio::test(flavor = "multi_thread")]
async fn sqlite() {
    let ground = ground(Engine::Sqlite).await;
    let before = format!(
        "{NOTES} CREATE TRIGGER audits AFTER UPDATE ON notes BEGIN INSERT INTO audit VALUES (NEW.id); END;"
    );
    for (name, change, rows) in [("fill", FILL, 0), ("update", UPDATE, 2)] {
        let (mut stand, plan) = Golden::of(name, &before, change).stand(&ground, name).await.unwrap();
        execute(&mut stand, &plan.change.steps).await;
        let application = stand.application().await.unwrap();
        assert_eq!(audit_rows(&application).await, [Value::Integer(rows)], "{change}");
        assert_eq!(questions(&plan).is_empty(), rows == 0, "{change}");
        application.batch("UPDATE notes SET points = 0 WHERE id = 1").await.unwrap();
        assert_eq!(audit_rows(&application).await, [Value::Integer(rows + 1)], "{change}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn postgres() {
    let ground = ground(Engine::Postgres).await;
    let trigger =
        |table| format!("CREATE TRIGGER audits AFTER UPDATE ON {table} FOR EACH ROW EXECUTE FUNCTION audit();");
    let plain = format!("{NOTES} {AUDIT_FUNCTION} {}", trigger("notes"));
    let partitioned = format!(
        "CREATE TABLE notes (id int PRIMARY KEY, body text) PARTITION BY RANGE (id); CREATE TABLE audit (note int);
         CREATE TABLE all_notes PARTITION OF notes DEFAULT; {AUDIT_FUNCTION} {}",
        trigger("all_notes")
    );
    for (name, before) in [("plain", &plain), ("partitioned", &partitioned)] {
        let (_, plan) = Golden::of(name, before, RENAME).stand(&ground, name).await.unwrap();
        assert_asks(&plan, &["the agent's role", "as-written"]);
    }
    if ground.target.version < 15 {
        return;
    }

    let retype = "ALTER TABLE notes ALTER points TYPE bigint";
    for (name, change) in [("rename", RENAME), ("retype", retype), ("fill", FILL)] {
        let (mut stand, _) = Golden::of(name, &plain, change).stand(&ground, name).await.unwrap();
        let administrator = ground.administrator(name).await.unwrap();
        for grant in stand.database().missing_grants().await.unwrap() {
            administrator.batch(&grant.statement).await.unwrap();
        }
        let (schema, facts) = stand.database().schema_with_facts().await.unwrap();
        let mut catalog = Catalog::of(schema, Default::default()).with_facts(facts);
        catalog.silences_triggers = stand.database().sizes(None).await.unwrap().silences_triggers;
        let plan = lockstep_planner::plan(ground.target, "change.sql", name, change, &mut catalog).unwrap();
        assert_eq!(questions(&plan), [""; 0], "{change}");
        execute(&mut stand, &plan.change.steps).await;
        revert(&mut stand, &plan.change.steps).await;
        assert_eq!(audit_rows(&administrator).await, [Value::Integer(0)], "{change}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn mariadb_or_mysql() {
    let ground = ground(chosen()).await;
    let before = format!(
        "{NOTES} CREATE TRIGGER audits AFTER UPDATE ON notes FOR EACH ROW INSERT INTO audit VALUES (NEW.id);"
    );
    let retype = "ALTER TABLE notes MODIFY points bigint";
    for (name, change) in [("rename", RENAME), ("retype", retype), ("fill", FILL)] {
        let (_, plan) = Golden::of(name, &before, change).stand(&ground, name).await.unwrap();
        assert_asks(&plan, &["Allow this only if", "as-written"]);
    }
}
