//! Plans that run on a node with other partitions than the planning node's.

use crate::log_copy::scene::Scene;
use crate::project::Shop;
use lockstep_core::Engine;
use lockstep_database::Limits;
use lockstep_database::plain::Value;
use lockstep_tests::wait;

const TABLES: &str = "
    CREATE TABLE kinds (id int PRIMARY KEY); INSERT INTO kinds VALUES (1);
    CREATE TABLE events (id int, day int, kind int REFERENCES kinds, other int, code int, PRIMARY KEY (id, day), UNIQUE (code, day))
        PARTITION BY LIST (day);
    CREATE INDEX by_code ON events (code) WHERE other % 2 = 1";

/// Columns, indexes and constraints, without the names of the last two.
const SHAPE: &str = "SELECT relname || ' ' || fact FROM pg_class c, LATERAL (
        SELECT attname || ' ' || atttypid::regtype FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped
        UNION ALL SELECT indisvalid || split_part(pg_get_indexdef(indexrelid), 'USING', 2) FROM pg_index WHERE indrelid = c.oid
        UNION ALL SELECT pg_get_constraintdef(oid) || (conparentid = 0) FROM pg_constraint WHERE conrelid = c.oid) facts (fact)
    WHERE relname ~ '^(events|kinds)' AND relkind IN ('r', 'p') ORDER BY 1";

const NEWEST_INDEX: &str = "SELECT max(oid::bigint) FROM pg_class WHERE relkind = 'i' AND relispartition";

fn partition(day: usize) -> String {
    format!(
        "CREATE TABLE events_{day} PARTITION OF events FOR VALUES IN ({day});
         INSERT INTO events (id, day, kind, other) VALUES (1, {day}, 1, 1);"
    )
}

async fn reset(scene: &Scene, days: &[usize]) {
    let partitions = String::from_iter(days.iter().copied().map(partition));
    scene.sql(&format!("SET ROLE shop_owner; DROP TABLE IF EXISTS events, kinds; {TABLES}; {partitions}")).await;
}

/// Plans with the partitions `planned`, and runs forward and back with those of `days`. If there are any, a job adds more meanwhile.
async fn check(scene: &mut Scene, change: &str, planned: &[usize], days: &[usize]) {
    println!("{change}: {planned:?}, {days:?}");
    reset(scene, planned).await;
    let steps = scene
        .plan_with(change, |catalog| {
            catalog.ignored.patterns = vec!["public.events_*".to_owned()];
            catalog.sizes.clear();
        })
        .await;
    let mut days = days.to_vec();
    reset(scene, &days).await;
    for (number, step) in steps.iter().enumerate() {
        if !days.is_empty() && step.name.starts_with("let clients read ") {
            days.push(100 + number);
            scene.sql(&partition(100 + number)).await;
        }
        assert_eq!(scene.database.preflight(step, &Limits::default()).await, [], "{}", step.name);
        let newest = scene.administrator.query("SELECT max(oid::bigint) FROM pg_class", &[]).await.unwrap();
        scene.forward(std::slice::from_ref(step)).await;
        if step.name.starts_with("swap ") {
            let built = scene.administrator.query(NEWEST_INDEX, &[]).await.unwrap();
            assert!(built[0][0].as_integer() <= newest[0][0].as_integer(), "an index was built under the lock");
        }
    }
    let changed = scene.rows(SHAPE).await;
    scene.back(&steps).await;
    let reverted = scene.rows(SHAPE).await;

    reset(scene, &days).await;
    assert_eq!(reverted, scene.rows(SHAPE).await);
    scene.sql(change).await;
    assert_eq!(changed, scene.rows(SHAPE).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn keys_and_types_change_on_the_partitions_that_a_node_has() {
    let mut scene = Scene::on(Engine::Postgres).await;
    for change in [
        "ALTER TABLE events ADD UNIQUE (other, day)",
        "ALTER TABLE events ADD FOREIGN KEY (other) REFERENCES kinds",
        "ALTER TABLE events DROP CONSTRAINT events_pkey, ADD PRIMARY KEY (other, day)",
        "ALTER TABLE events RENAME code TO number",
        "ALTER TABLE events ALTER code TYPE bigint",
        "ALTER TABLE events ALTER kind TYPE bigint",
        "ALTER TABLE events ALTER id TYPE bigint",
        "ALTER TABLE kinds ALTER id TYPE bigint",
    ] {
        check(&mut scene, change, &[1, 2], &[2, 3]).await;
    }
    check(&mut scene, "ALTER TABLE events ALTER id TYPE bigint", &[], &[3]).await;
    check(&mut scene, "ALTER TABLE events ALTER id TYPE bigint", &[1], &[]).await;
}

#[tokio::test]
async fn tenant_schemas_keep_their_partitions_through_a_release() {
    let shop = Shop::new(Engine::Postgres, &["eu"]).await;
    for (schema, day) in [("model_0", 1), ("acme", 2)] {
        let create = format!(
            "CREATE SCHEMA {schema} AUTHORIZATION shop_owner; SET ROLE shop_owner; SET search_path = {schema}"
        );
        shop.sql(&["eu"], &format!("{create}; {TABLES}; {}", partition(day))).await;
    }
    shop.init(&["--template-schema", "model_0", "--ignore", "model_0.events_*"], 0, "the agent runs on");
    shop.run("connection ignore --user postgres --reason test", 0, "");
    let are_active = async || {
        Some(shop.run("node list", 0, ""))
            .filter(|nodes| nodes.matches(" active ").count() != 2)
            .map_or(Ok(()), Err)
    };
    wait::until("the tenant is active", are_active).await;

    shop.write("migrations/1_a.sql", "ALTER TABLE events ADD model_0 int");
    shop.run("change plan migrations", 2, "is called model_0");
    shop.write(
        "migrations/1_a.sql",
        "ALTER TABLE events ADD UNIQUE (other, day); ALTER TABLE events ALTER id TYPE bigint",
    );
    let said = shop.run("release prepare 2 --no-rehearsal", 8, "--allow");
    let (_, flags) = said.lines().find_map(|line| line.split_once("to accept it, add: ")).expect(&said);
    shop.run(&format!("release prepare 2 {flags}"), 0, "may start");
    shop.run("release deployed 2", 0, "");
    shop.run("release finish 2 --old-release-stopped --now --reason test", 0, "");
    shop.run("change wait 1_a", 0, "");
    let query = "SELECT pg_typeof(id)::text FROM acme.events_2";
    assert_eq!(shop.shards.connect("eu").await.query(query, &[]).await.unwrap(), [[Value::from("bigint")]]);
}
