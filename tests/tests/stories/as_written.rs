//! Files that cannot be planned, and run as they are written.

use super::fleet::wait_blocker;
use super::shop::{BLOCKED, NEEDS_DECISION, Shop};
use lockstep_client::view::Upgrade;
use lockstep_core::Engine;
use lockstep_core::change::Status;
use lockstep_database::plain::{self, Value};
use lockstep_tests::cluster::node;
use lockstep_tests::wait;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

const DIRECTIVE: &str = "-- lockstep: as-written\n";
const PREPARE: &str = "release prepare shop 2 FOLDER --yes";
const USAGE: i32 = 2;

/// No engine's planner takes a savepoint.
const TEAMS: &str = "CREATE TABLE teams (id integer PRIMARY KEY, title varchar(20));
    ALTER TABLE users ADD COLUMN team integer;
    BEGIN; INSERT INTO teams VALUES (1, 'kept'); SAVEPOINT s; INSERT INTO teams VALUES (2, 'undone'); ROLLBACK TO SAVEPOINT s; COMMIT;";

/// The old release reads and writes on every node. No request may fail.
struct OldRelease {
    stop: CancellationToken,
    tasks: Vec<JoinHandle<()>>,
}

impl OldRelease {
    async fn start(shop: &Shop) -> Self {
        let (stop, shards, mut tasks) = (CancellationToken::new(), &shop.cluster.shards, Vec::new());
        for name in (1..=3).map(node) {
            let (connection, stop) =
                (plain::connect(shards.engine, &shards.application_dsn(&name)).await.unwrap(), stop.clone());
            tasks.push(tokio::spawn(async move {
                let mut pace = tokio::time::interval(std::time::Duration::from_millis(20));
                for id in (100..).take_while(|_| !stop.is_cancelled()) {
                    let request = format!(
                        "INSERT INTO users (id, name) VALUES ({id}, 'new'); SELECT mail FROM users WHERE id = {id}"
                    );
                    connection.batch(&request).await.unwrap();
                    pace.tick().await;
                }
            }));
        }
        Self { stop, tasks }
    }

    async fn finish(self) {
        self.stop.cancel();
        for task in self.tasks {
            task.await.expect("no request has failed");
        }
    }
}

async fn on_each_node(shop: &Shop, query: &str) -> [i64; 3] {
    [
        shop.cluster.count(&node(1), query).await,
        shop.cluster.count(&node(2), query).await,
        shop.cluster.count(&node(3), query).await,
    ]
}

/// Submits the folder for a pause, and waits for nothing.
async fn submit_unrehearsed(shop: &Shop) {
    shop.run("release retire shop 1 --reason stopped", 0).await;
    let (client, upgrade) = (shop.cluster.client().await, Upgrade { skips_rehearsal: true, ..shop.upgrade() });
    let plan = client.plan_upgrade(&upgrade).await.unwrap();
    assert_eq!((&*plan.gaps[0].code, &*plan.accepted[0].code), ("file_needs_pause", "as_written"), "{plan:?}");
    client.submit_plan(&upgrade, &plan.id, &[]).await.unwrap();
}

pub(crate) async fn a_file_as_written_runs_beside_the_old_release(engine: Engine) {
    let shop = Shop::start(engine).await;
    shop.write("0001_notes", "CREATE TABLE notes (id integer PRIMARY KEY);");
    shop.write("0002_teams", TEAMS);
    shop.write("0003_index", "CREATE INDEX teams_title ON teams (title);");
    let said = shop.run(PREPARE, USAGE).await;
    assert!(said.trim_end().ends_with("release prepare --as-written"), "{said}");
    let said = shop.run(&format!("{PREPARE} --as-written"), NEEDS_DECISION).await;
    assert!(
        said.contains("in a test with generated rows") && said.contains("add: --allow as_written\n"),
        "{said}"
    );
    shop.assert_untouched().await;

    let requests = OldRelease::start(&shop).await;
    let said = shop.run(&format!("{PREPARE} --as-written --allow as_written"), 0).await;
    assert_eq!(said, "shop 2 may start\n");
    requests.finish().await;
    assert_eq!(on_each_node(&shop, "SELECT sum(id) FROM teams").await, [1; 3]);
    let steps = shop.cluster.wait_for("0002_teams", Status::Settled).await.change.steps;
    assert_eq!(Vec::from_iter(steps.iter().map(|record| record.step.is_as_written)), [false, true, false]);

    let said = shop.run("release rollback shop 2 --reason slow", 1).await;
    assert!(said.contains("nothing was changed"), "{said}");
    shop.cluster.finish().await;
}

pub(crate) async fn a_file_as_written_waits_for_all_nodes_and_goes_on_after_a_repair(engine: Engine) {
    let mut shop = Shop::start(engine).await;
    let carry = "CREATE TEMPORARY TABLE kept AS SELECT id, mail FROM users;
        ALTER TABLE users DROP COLUMN mail; ALTER TABLE users ADD COLUMN email text;
        CREATE TABLE names (name varchar(20) PRIMARY KEY); COMMIT;
        INSERT INTO names SELECT name FROM users;
        UPDATE users SET email = (SELECT mail FROM kept WHERE kept.id = users.id);";
    shop.write("0001_carry", &format!("{DIRECTIVE}{carry}"));
    shop.cluster.sql(&node(2), "UPDATE users SET name = 'twin' WHERE id > 1").await;

    let follower = shop.cluster.follower().await;
    shop.cluster.kill(&follower);
    submit_unrehearsed(&shop).await;
    let waits_for_it_alone = |found: &lockstep_client::view::Change| {
        found.gate.iter().flat_map(|gate| &gate.gate.blockers).map(|blocker| &blocker.name).eq([&follower])
    };
    shop.cluster.wait_change("0001_carry", "waits for the stopped node", waits_for_it_alone).await;
    assert_eq!(on_each_node(&shop, "SELECT count(mail) FROM users").await, [3; 3]);
    shop.cluster.start_agent(&follower, &[]);

    wait_blocker(&shop.cluster, "statements 1 to 5 of 7 have run").await;
    shop.cluster.sql(&node(2), "UPDATE users SET name = 'other' WHERE id = 3").await;
    shop.run("change retry 0001_carry", 0).await;
    shop.cluster.wait_for("0001_carry", Status::Settled).await;
    assert_eq!(on_each_node(&shop, "SELECT count(*) FROM users WHERE email LIKE 'User%'").await, [3; 3]);
    shop.cluster.finish().await;
}

pub(crate) async fn a_file_as_written_runs_once_although_its_agent_is_killed(engine: Engine) {
    let (mut shop, victim) = (Shop::start(engine).await, node(2));
    let (slow, ledger, has_begun) = match engine {
        Engine::Postgres => {
            ("SELECT pg_sleep(5)::text AS a FROM users WHERE name = 'slow'", "lockstep.ledger", "2 0 0")
        }
        Engine::Sqlite => (
            "WITH RECURSIVE n(i) AS (SELECT 1 FROM users WHERE name = 'slow' UNION ALL SELECT i + 1 FROM n) SELECT max(i) FROM n",
            "lockstep_ledger",
            "2 0 0",
        ),
        _ => ("SELECT sleep(5) AS a FROM users WHERE name = 'slow'", "lockstep_ledger", "2 1 0"),
    };
    let count = "UPDATE users SET id = id + 100";
    shop.write("0001_count", &format!("{DIRECTIVE}{count}; COMMIT; CREATE TABLE waited AS {slow}; {count};"));
    shop.cluster.sql(&victim, "UPDATE users SET name = 'slow' WHERE id = 1").await;
    submit_unrehearsed(&shop).await;

    let database = shop.cluster.shards.connect(&victim).await;
    let cursor = if matches!(engine, Engine::Mariadb | Engine::Mysql) { "progress" } else { "cursor" };
    wait::until("the slow statement runs", async || {
        let rows = database.query(&format!("SELECT {cursor} FROM {ledger}"), &[]).await;
        let rows = rows.map_err(|error| error.to_string())?.concat();
        rows.contains(&Value::from(has_begun)).ok_or(format!("{rows:?}"))
    })
    .await;
    shop.cluster.kill(&victim);
    shop.cluster.sql(&victim, "UPDATE users SET name = 'quick' WHERE name = 'slow'").await;
    shop.cluster.start_agent(&victim, &[]);

    if matches!(engine, Engine::Mariadb | Engine::Mysql) {
        wait_blocker(&shop.cluster, "statements 1 to 2 of 4 have run; statement 3 was cut off").await;
        let next = if database.batch("SELECT * FROM waited").await.is_ok() { 4 } else { 3 };
        let retry = format!("change retry upgrade-0001_count --node {victim} --statement");
        let is_offered = async || {
            Some(shop.cluster.program(&["cluster", "why"]).await.1)
                .filter(|said| said.contains(&retry))
                .ok_or("no")
        };
        wait::until("the decision is offered", is_offered).await;
        shop.run(&format!("{retry} {next}"), 0).await;
    }
    shop.cluster.wait_for("0001_count", Status::Settled).await;
    assert_eq!(on_each_node(&shop, "SELECT min(id) FROM users").await, [201; 3]);
    shop.cluster.finish().await;
}

pub(crate) async fn a_file_as_written_that_breaks_the_old_release_needs_a_pause(engine: Engine) {
    let shop = Shop::start(engine).await;
    let copy = "CREATE TABLE twin (id bigint PRIMARY KEY, name text NOT NULL, mail text); INSERT INTO twin SELECT * FROM users";
    let swap = format!("{copy}; DROP TABLE users; ALTER TABLE twin RENAME TO users");
    let hidden_swap = match engine {
        Engine::Postgres => format!("DO $$ BEGIN {swap}; END $$"),
        Engine::Sqlite => format!("{copy}; DELETE FROM users; INSERT INTO users SELECT * FROM twin"),
        _ => format!("{copy}; RENAME TABLE users TO former, twin TO users"),
    };
    let empty = if engine == Engine::Sqlite { "DELETE FROM users" } else { "TRUNCATE users" };
    for (sql, reason) in [
        ("ALTER TABLE users RENAME COLUMN mail TO email", "drops or renames column"),
        (empty, "empties table"),
        (&swap, "drops or renames table"),
        (&hidden_swap, " table "),
        ("UPDATE users SET mail = 'x'", "fails a test: the old release reads"),
        ("ALTER TABLE users DROP COLUMN mail", "drops or renames column"),
    ] {
        shop.write("0001_breaks", &format!("{DIRECTIVE}{sql};"));
        let said = shop.run(PREPARE, BLOCKED).await;
        assert!(said.contains(reason) && said.contains("--with-pause"), "{sql}: {said}");
    }
    shop.assert_untouched().await;

    let said = shop.run(&format!("{PREPARE} --with-pause"), BLOCKED).await;
    let said = Vec::from_iter(said.split_whitespace()).join(" ");
    assert!(said.contains("users.mail at once") && said.contains("lockstep release retire shop"), "{said}");
    assert_eq!(on_each_node(&shop, "SELECT count(mail) FROM users").await, [3; 3]);
    shop.run("release retire shop 1 --reason stopped", 0).await;
    shop.run(&format!("{PREPARE} --with-pause"), 0).await;
    assert_eq!(shop.query("SELECT * FROM users").await[0].len(), 2);
    shop.cluster.finish().await;
}

pub(crate) async fn a_file_as_written_is_no_way_around_other_refusals(engine: Engine) {
    let shop = Shop::start(engine).await;
    let prepare = format!("{PREPARE} --as-written --allow as_written");
    shop.write("0001_teams", "SAVEPOINT a; ALTER TABLE nowhere ADD COLUMN a integer;");
    let said = shop.run(&prepare, 1).await;
    assert!(said.contains("no such table: nowhere") && !said.contains("--as-written"), "{said}");
    shop.write("0001_teams", "-- lockstep: undecided: it ran Python\n");
    assert!(!shop.run(&prepare, USAGE).await.contains("--as-written"));

    // An opaque statement excuses the difference, and proves nothing.
    shop.write("0001_teams", "-- lockstep: opaque\n-- lockstep: irreversible\nDELETE FROM users;");
    let said = shop.run("change plan FOLDER --as-upgrade", 0).await;
    assert!(said.contains("may break the old or the new release") && !said.contains("can both run"), "{said}");

    shop.write("0001_teams", TEAMS);
    let (client, upgrade) = (shop.cluster.client().await, Upgrade { as_written: true, ..shop.upgrade() });
    let refused = client.plan_upgrade(&shop.upgrade()).await.unwrap();
    assert!(refused.problems[0].hints.concat().contains("as-written"), "{refused:?}");
    let plan = client.plan_upgrade(&upgrade).await.unwrap();
    assert!(client.submit_plan(&upgrade, &plan.id, &[]).await.unwrap_err().to_string().contains("as_written"));
    client.submit_plan(&upgrade, &plan.id, &["as_written"]).await.unwrap();
    shop.cluster.wait_for("0001_teams", Status::Settled).await;
    shop.write("0001_teams", &format!("{DIRECTIVE}{TEAMS}"));
    assert!(shop.run(&prepare, 7).await.contains("restore its old text"));

    // The file must find the earlier release complete.
    shop.write("0001_teams", TEAMS);
    shop.write("0002_drop", "DROP TABLE teams;");
    shop.prepare("3").await;
    shop.write("0003_late", &format!("{DIRECTIVE}CREATE TABLE teams (id integer);"));
    let said = shop.run("release prepare shop 4 FOLDER --yes --with-pause", BLOCKED).await;
    assert!(said.contains("upgrade-0002_drop"), "{said}");
    shop.cluster.finish().await;
}

/// Real upgrades have had such files.
#[tokio::test(flavor = "multi_thread")]
async fn files_that_postgresql_cannot_plan_are_shipped() {
    let shop = Shop::start(Engine::Postgres).await;
    shop.run("release retire shop 1 --reason stopped", 0).await;
    let columns =
        |text: &str| Vec::from_iter((0..40).map(|number| text.replace('#', &number.to_string()))).join(", ");
    shop.write(
        "0001_times",
        &format!("CREATE TABLE times (id int PRIMARY KEY, seen timestamp, {})", columns("t# timestamp(3)")),
    );
    shop.prepare("2").await;
    shop.run("release retire shop 2 --reason stopped", 0).await;

    for (number, sql) in (3..).zip([
        format!("ALTER TABLE times {}", columns("ALTER t# TYPE timestamptz(3) USING t# AT TIME ZONE 'UTC'")),
        "ALTER TABLE times ALTER seen TYPE timestamptz; ALTER TABLE users ALTER mail TYPE jsonb USING CASE WHEN mail > '' THEN to_jsonb(mail) END".to_owned(),
        "CREATE TYPE mood AS ENUM ('a'); COMMIT; SAVEPOINT s; ALTER TYPE mood ADD VALUE 'b'; RELEASE s; COMMIT; SELECT 'b'::mood".to_owned(),
        "SET CONSTRAINTS ALL DEFERRED; ALTER TYPE mood ADD VALUE 'c'; ALTER TABLE users ADD mood mood DEFAULT 'c'".to_owned(),
        "ALTER TABLE users ADD search tsvector GENERATED ALWAYS AS (to_tsvector('simple', name)) STORED;
         CREATE INDEX CONCURRENTLY by_search ON users USING gin (search); CREATE VIEW searched AS SELECT search FROM users".to_owned(),
    ]) {
        shop.write(&format!("000{number}_file"), &sql);
        shop.run(&format!("release prepare shop {number} FOLDER --yes --as-written --with-pause --allow as_written"), 0).await;
        shop.run(&format!("release retire shop {number} --reason stopped"), 0).await;
    }
    let rows = "SELECT count(*) FROM users WHERE search @@ 'user' AND mail #>> '{}' LIKE 'User%' AND mood = 'c'";
    assert_eq!(on_each_node(&shop, rows).await, [3; 3]);
    assert_eq!(on_each_node(&shop, "SELECT count(*) FROM pg_views WHERE viewowner = 'shop_owner'").await, [1; 3]);
    shop.cluster.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_long_lock_needs_a_pause_also_if_only_a_node_shows_it() {
    let shop = Shop::start(Engine::Postgres).await;
    for name in (1..=3).map(node) {
        shop.cluster
            .sql(&name, "INSERT INTO users SELECT -id, 'many' FROM generate_series(1, 40000) AS id; ANALYZE users")
            .await;
    }
    shop.write("0001_lock", &format!("{DIRECTIVE}CREATE INDEX by_name ON users (name);"));
    let said = shop.run(PREPARE, BLOCKED).await;
    assert!(said.contains("locks public.users for about 200 ms"), "{said}");

    let slow = "ALTER TABLE users ADD team int; SELECT pg_sleep(1) FROM users WHERE id = -40000;";
    shop.write("0001_lock", &format!("{DIRECTIVE}{slow}"));
    let (client, requests) = (shop.cluster.client().await, OldRelease::start(&shop).await);
    let plan = client.plan_upgrade(&shop.upgrade()).await.unwrap();
    assert_eq!(plan.gaps, []);
    client.submit_plan(&shop.upgrade(), &plan.id, &[]).await.unwrap();
    let offers_pause = |found: &lockstep_client::view::Change| {
        found
            .gate
            .iter()
            .flat_map(|gate| &gate.gate.blockers)
            .any(|blocker| blocker.remedy.contains("it needs a pause"))
    };
    shop.cluster.wait_change("0001_lock", "offers the pause", offers_pause).await;
    requests.finish().await;
    shop.cluster.wait_for("0001_lock", Status::Settled).await;
    shop.cluster.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn what_generated_rows_cannot_try_needs_a_pause() {
    let shop = Shop::start(Engine::Postgres).await;
    let objects = "CREATE SEQUENCE numbers; GRANT USAGE ON SEQUENCE numbers TO PUBLIC;
        CREATE FUNCTION fee(int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT $1 / 10'";
    shop.write("0001_objects", objects);
    shop.prepare("2").await;

    let drop_if = |condition: &str| {
        format!("DO $$ BEGIN IF {condition} THEN ALTER TABLE users DROP COLUMN mail; END IF; END $$")
    };
    let prepare = "release prepare shop 3 FOLDER --yes";
    for (sql, reason) in [
        ("ALTER TABLE users ENABLE ROW LEVEL SECURITY", "policies of public.users"),
        (&drop_if("(SELECT count(*) FROM public.users) > 100"), "may depend on the rows of users"),
        ("REVOKE USAGE ON SEQUENCE numbers FROM PUBLIC", "the right of PUBLIC to USAGE"),
        ("ALTER SEQUENCE numbers RESTART", "a sequence that the file sets"),
        ("DROP SEQUENCE numbers", "sequence public.numbers"),
        ("CREATE OR REPLACE FUNCTION fee(int) RETURNS int LANGUAGE sql AS 'SELECT $1'", "function public.fee"),
    ] {
        shop.write("0002_breaks", &format!("{DIRECTIVE}{sql};"));
        let said = shop.run(prepare, BLOCKED).await;
        assert!(said.contains(reason), "{sql}: {said}");
    }
    // The copy has the same catalog, and so takes the same branch.
    let by_catalog = drop_if("EXISTS (SELECT FROM pg_class WHERE relname = 'former')");
    shop.write("0002_breaks", &format!("{DIRECTIVE}{by_catalog};"));
    shop.run(prepare, 0).await;

    // The planned step has left the function to the agent.
    shop.write("0003_owner", &format!("{DIRECTIVE}COMMENT ON FUNCTION fee IS 'a tenth';"));
    shop.run("release prepare shop 4 FOLDER --yes", 0).await;
    let owned = "SELECT count(*) FROM pg_proc WHERE proname = 'fee' AND proowner = 'shop_owner'::regrole";
    assert_eq!(on_each_node(&shop, owned).await, [1; 3]);
    shop.cluster.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_file_of_postgresql_keeps_its_transaction_and_its_rules() {
    let shop = Shop::start(Engine::Postgres).await;
    shop.run("release retire shop 1 --reason stopped", 0).await;
    let file = "SET LOCAL timezone = 'America/New_York';
        CREATE TABLE events (at timestamptz); INSERT INTO events VALUES ('2020-01-01 00:00');
        CREATE RULE twice AS ON DELETE TO events DO INSTEAD (NOTIFY one; NOTIFY two);";
    let prepare = format!("{PREPARE} --with-pause");
    shop.write("0001_events", &format!("{DIRECTIVE}{file} VACUUM events;"));
    assert!(shop.run(&prepare, USAGE).await.contains("runs one statement at a time"));
    shop.write("0001_events", &format!("{DIRECTIVE}{file} REINDEX TABLE events;"));
    shop.run(&prepare, 0).await;
    assert_eq!(on_each_node(&shop, "SELECT count(*) FROM events WHERE at = '2020-01-01 05:00+00'").await, [1; 3]);
    shop.cluster.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_file_of_sqlite_loses_no_child_rows_and_leaves_no_orphans() {
    let shop = Shop::start(Engine::Sqlite).await;
    let prepare = async |version: u32, code: i32| {
        shop.run(&format!("release retire shop {} --reason stopped", version - 1), 0).await;
        shop.run(&format!("release prepare shop {version} FOLDER --yes --with-pause"), code).await
    };
    let children = async || on_each_node(&shop, "SELECT count(*) FROM members").await;
    let tables = "CREATE TABLE teams (id integer PRIMARY KEY);
        CREATE TABLE members (id integer PRIMARY KEY, team integer REFERENCES teams (id) ON DELETE CASCADE);
        INSERT INTO teams VALUES (1), (2), (3); INSERT INTO members VALUES (1, 1), (2, 2), (3, 3);";
    shop.write("0001_teams", &format!("{DIRECTIVE}{tables}"));
    prepare(2, 0).await;

    shop.write("0002_file", &format!("{DIRECTIVE}PRAGMA journal_mode = DELETE;"));
    assert!(prepare(3, USAGE).await.contains("needs the database for itself"));
    let rebuild = "PRAGMA foreign_keys = ON; CREATE TABLE next (id integer PRIMARY KEY, title text);
        INSERT INTO next (id) SELECT id FROM teams; DROP TABLE teams; ALTER TABLE next RENAME TO teams;";
    shop.write("0002_file", &format!("{DIRECTIVE}{rebuild}"));
    prepare(3, 0).await;
    assert_eq!(children().await, [3; 3]);

    // goose ignores the pragma. No copy has team 3.
    let refill =
        "PRAGMA foreign_keys = ON; DELETE FROM teams WHERE id < 3; INSERT INTO teams (id) VALUES (1), (2);
        DELETE FROM members WHERE id = 3; INSERT INTO members VALUES (3, 3);";
    shop.write("0003_refill", &format!("-- +goose Up\n{DIRECTIVE}{refill}"));
    prepare(4, 0).await;
    assert_eq!(children().await, [3; 3]);

    // Nothing shows that the tool of this file has foreign keys on. An older orphan is none of its business.
    shop.cluster.sql(&node(1), "PRAGMA foreign_keys = OFF; INSERT INTO members VALUES (4, 4)").await;
    let delete = "DELETE FROM teams WHERE id = 1; CREATE TABLE _sqlx_migrations (version integer);";
    shop.write("0004_delete", &format!("{DIRECTIVE}{delete}"));
    shop.run("release retire shop 4 --reason stopped", 0).await;
    let (client, upgrade) = (shop.cluster.client().await, Upgrade { skips_rehearsal: true, ..shop.upgrade() });
    let plan = client.plan_upgrade(&upgrade).await.unwrap();
    client.submit_plan(&upgrade, &plan.id, &[]).await.unwrap();
    wait_blocker(&shop.cluster, "would leave orphans in members: 1 of its rows").await;
    for name in (1..=3).map(node) {
        shop.cluster.sql(&name, "DELETE FROM members WHERE team = 1").await;
    }
    shop.cluster.wait_for("0004_delete", Status::Settled).await;

    // sqlx has them on.
    shop.write(
        "0005_cascade",
        &format!("{DIRECTIVE}DELETE FROM teams WHERE id = 2; INSERT INTO members VALUES (5, 3);"),
    );
    shop.run("release retire shop 2 --reason stopped", 0).await;
    prepare(5, 0).await;
    assert_eq!(children().await, [3, 2, 2]);
    shop.cluster.finish().await;
}
