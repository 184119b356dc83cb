//! Three agents ship a release, roll it back under traffic, and ship its correction.

use super::{numbered, rows};
use lockstep_core::Engine;
use lockstep_database::plain;
use lockstep_tests::cluster::{Cluster, node};
use lockstep_tests::wait;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering::SeqCst};

const RISKS: &str = "prepared_select_all,more_columns,approval";

struct Scene {
    cluster: Cluster,
    folder: tempfile::TempDir,
}

impl Scene {
    async fn start(engine: Engine, nodes: usize) -> Self {
        let scene = Self {
            cluster: Cluster::start_with(engine, nodes, 20, toml::Table::new()).await,
            folder: tempfile::tempdir().unwrap(),
        };
        scene.run("release add shop 1", 0, "").await;
        scene.run("release deployed shop 1", 0, "").await;
        scene
    }

    async fn run(&self, line: &str, code: i32, expected: &str) -> String {
        let output =
            self.cluster.program_output(&Vec::from_iter(line.split(' ').chain(["--timeout", "100s"]))).await;
        let said = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert!(
            output.status.code() == Some(code) && said.contains(expected),
            "{line}: {}\n{said}",
            output.status
        );
        said
    }

    async fn prepare(&self, version: u32, sql: &str, flags: &str, code: i32, expected: &str) -> String {
        std::fs::write(self.folder.path().join("0001_orders.sql"), sql).unwrap();
        let folder = self.folder.path().display();
        self.run(
            &format!("release prepare shop {version} {folder} --no-rehearsal --yes --allow {RISKS}{flags}"),
            code,
            expected,
        )
        .await
    }

    async fn application(&self, number: usize) -> plain::Connection {
        let shards = &self.cluster.shards;
        plain::connect(shards.engine, &shards.application_dsn(&node(number))).await.unwrap()
    }
}

fn migration(engine: Engine, note_length: u32) -> String {
    format!(
        "CREATE TABLE teams (id int PRIMARY KEY, title varchar(50) NOT NULL);
         CREATE TABLE orders (id {}, user_id bigint NOT NULL, FOREIGN KEY (user_id) REFERENCES users (id) ON DELETE CASCADE);
         INSERT INTO teams (id, title) VALUES (1, 'seed');
         ALTER TABLE orders ADD note varchar({note_length});
         ALTER TABLE users ADD nick varchar(20);
         ALTER TABLE users ADD plan varchar(10) NOT NULL DEFAULT 'free';",
        numbered(engine)
    )
}

/// Runs `statement(1)`, `statement(2)`, ... until it is stopped, or one fails. Counts those that succeed.
fn client(
    connection: plain::Connection,
    stop: &Arc<AtomicBool>,
    statement: fn(u32) -> String,
) -> (Arc<AtomicU32>, tokio::task::JoinHandle<Result<(), lockstep_database::Error>>) {
    let (stop, done) = (Arc::clone(stop), Arc::new(AtomicU32::new(0)));
    let counted = Arc::clone(&done);
    let task = tokio::spawn(async move {
        while !stop.load(SeqCst) {
            match connection.batch(&statement(counted.load(SeqCst) + 1)).await {
                Err(lockstep_database::Error::Busy { .. }) => {}
                result => _ = result.map(|()| counted.fetch_add(1, SeqCst))?,
            }
            tokio::time::sleep(std::time::Duration::from_millis(2)).await;
        }
        Ok(())
    });
    (done, task)
}

async fn every_value_comes_back(engine: Engine) {
    let mut scene = Scene::start(engine, 3).await;
    scene.prepare(2, &migration(engine, 20), "", 0, "may start").await;
    scene.run("release deployed shop 2", 0, "").await;
    let writes =
        "INSERT INTO teams VALUES (2, 'red'); INSERT INTO orders (user_id, note) VALUES (1, 'first'), (2, NULL);
        UPDATE users SET nick = 'ann' WHERE id = 1";
    scene.application(1).await.batch(writes).await.unwrap();

    // Nobody has stopped two processes of the new release.
    let stop = Arc::new(AtomicBool::new(false));
    let order = |number| format!("INSERT INTO orders (user_id, note) VALUES (1, 'late {number}')");
    let (orders, ordering) = client(scene.application(2).await, &stop, order);
    let (nicks, naming) = client(scene.application(2).await, &stop, |number| {
        format!("UPDATE users SET nick = 'n{number}' WHERE id = 3")
    });
    let old_request = |number| {
        format!(
            "INSERT INTO users (id, name) VALUES (100 + {number}, 'x'); DELETE FROM users WHERE id = 100 + {number}"
        )
    };
    let (requests, old_release) = client(scene.application(2).await, &stop, old_request);
    let have_begun =
        async || [&orders, &nicks, &requests].iter().all(|done| done.load(SeqCst) > 0).ok_or("not yet");
    wait::until("all clients write", have_begun).await;

    scene.run("release deployed shop 1", 0, "").await;
    scene.cluster.kill(&node(2));
    scene.cluster.start_agent(&node(2), &[("LOCKSTEP_FAILPOINT", "after_execute_before_report")]);
    scene.run("change rollback upgrade-0001_orders --reason slow", 0, "lockstep kept list").await;
    scene.run("release retire shop 2 --reason slow", 0, "").await;
    scene.cluster.wait_end(&node(2)).await;
    scene.cluster.wait_back().await;
    scene.run("release rollback shop 2 --reason slow", 0, "are rolled back").await;
    assert!(ordering.await.unwrap().is_err() && naming.await.unwrap().is_err());
    stop.store(true, SeqCst);
    old_release.await.unwrap().unwrap();

    let list = scene.run("release list", 0, "lockstep kept restore upgrade-0001_orders").await;
    assert!(list.contains("users.nick") && list.contains("orders") && !list.contains("users.plan"), "{list}");
    scene.cluster.join("shard-4").await;

    let corrected = migration(engine, 40);
    scene.prepare(3, &corrected, "", 8, "--kept-data restore").await;
    scene.prepare(3, &corrected, " --kept-data restore", 0, "restored: ").await;
    scene.run("kept list", 0, "no data is kept").await;

    let (first, second) = (scene.application(1).await, scene.application(2).await);
    first.batch("INSERT INTO orders (user_id, note) VALUES (3, 'next')").await.unwrap();
    assert_eq!(rows(&first, "SELECT * FROM teams ORDER BY id").await, "1 seed, 2 red");
    assert_eq!(
        rows(&first, "SELECT id, user_id, note FROM orders ORDER BY id").await,
        "1 1 first, 2 2 null, 3 3 next"
    );
    assert_eq!(rows(&first, "SELECT id, nick, plan FROM users WHERE nick IS NOT NULL").await, "1 ann free");
    let (orders, nicks) = (orders.load(SeqCst), nicks.load(SeqCst));
    assert_eq!(
        rows(&second, "SELECT count(*), count(DISTINCT note) FROM orders").await,
        format!("{orders} {orders}")
    );
    assert_eq!(rows(&second, "SELECT nick FROM users WHERE id = 3").await, format!("n{nicks}"));
    scene.cluster.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn every_value_comes_back_on_postgres() {
    every_value_comes_back(Engine::Postgres).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn every_value_comes_back_on_mariadb_or_mysql() {
    every_value_comes_back(lockstep_rehearsal::local_mysql::chosen()).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn every_value_comes_back_on_sqlite() {
    every_value_comes_back(Engine::Sqlite).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn each_rollback_keeps_a_copy_until_a_person_ends_it() {
    let (scene, sql) = (Scene::start(Engine::Sqlite, 1).await, &migration(Engine::Sqlite, 20));
    let application = scene.application(1).await;
    for (version, user) in [(2, 1), (3, 2)] {
        scene.prepare(version, sql, " --kept-data leave", 0, "may start").await;
        assert_eq!(rows(&application, "SELECT count(*) FROM orders").await, "0");
        application
            .batch(&format!("INSERT INTO orders (id, user_id) VALUES ({version}0, {user}), ({version}1, 5)"))
            .await
            .unwrap();
        scene
            .run(&format!("release rollback shop {version} --reason slow --yes"), 0, "lockstep kept discard")
            .await;
    }

    application.batch("DELETE FROM users WHERE id = 5").await.unwrap();
    let said = scene.prepare(4, sql, " --kept-data restore", 8, "--kept-data leave").await;
    assert!(said.contains("a foreign key points at rows that are gone"), "{said}");
    scene.prepare(4, sql, " --kept-data leave", 0, "may start").await;
    scene.run("release deployed shop 4", 0, "").await;
    scene.prepare(4, sql, "", 0, "may start").await;
    assert_eq!(rows(&application, "SELECT id FROM orders").await, "30");

    scene.run("kept restore upgrade-0001_orders", 4, "restored: orders (1 row)").await;
    assert_eq!(rows(&application, "SELECT id FROM orders ORDER BY id").await, "20, 30");
    scene.run("kept discard users --reason old", 1, "no node has kept data of users").await;
    scene.run("kept discard upgrade-0001_orders upgrade-0001_orders-2 --reason old", 0, "discarded: ").await;
    assert_eq!(rows(&application, "SELECT name FROM sqlite_schema WHERE name LIKE 'lockstep_kept%'").await, "");
    scene.cluster.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rollback_that_cannot_keep_data_needs_a_decision() {
    let scene = Scene::start(Engine::Postgres, 1).await;
    let sql = "-- lockstep: opaque\n-- lockstep: revert DO $$ BEGIN DROP TABLE public.notes; END $$\nCREATE TABLE notes (id int);";
    scene.prepare(2, sql, ",opaque,revert_by_hand", 0, "may start").await;
    scene.run("release rollback shop 2 --reason slow --yes", 8, "drops notes; to accept").await;
    assert_eq!(rows(&scene.application(1).await, "SELECT count(*) FROM notes").await, "0");
    scene.run("release rollback shop 2 --reason slow --allow loses_data", 0, "are rolled back").await;
}

async fn more_precision_stays(engine: Engine, retype: &str) {
    const PRICE: &str = "SELECT concat(price, '') FROM items WHERE id = 1";
    let scene = Scene::start(engine, 2).await;
    let create = "CREATE TABLE items (id int PRIMARY KEY, price decimal(10, 2) NOT NULL, CONSTRAINT positive CHECK (id > 0));";
    std::fs::write(scene.folder.path().join("0000_items.sql"), create).unwrap();
    let folder = scene.folder.path().display();
    scene.run(&format!("change apply {folder} --no-rehearsal --yes"), 0, "").await;
    scene.run(&format!("release add shop 1 --migrations {folder}"), 0, "").await;

    let sql = &format!(
        "ALTER TABLE items DROP CONSTRAINT positive; ALTER TABLE items ADD a int; ALTER TABLE items {retype};
        CREATE INDEX by_price ON items (price); ALTER TABLE items ADD b int;"
    );
    let risks = ",widens_early,prepared_result_type,two_forms_move_column,violations_block_rollback,rollback_copies_checked";
    std::fs::write(scene.folder.path().join("0001_orders.sql"), sql).unwrap();
    scene
        .run(&format!("release prepare shop 2 {folder} --yes -v --allow {RISKS}{risks}"), 0, "a rollback leaves")
        .await;
    let application = scene.application(1).await;
    application.batch("INSERT INTO items (id, price, a) VALUES (1, 0.0049, 1), (2, 1, 2)").await.unwrap();
    scene.run("release rollback shop 2 --reason slow --yes", 0, "are rolled back").await;
    assert_eq!(rows(&application, PRICE).await, "0.0049");
    application.batch("SELECT a FROM items").await.expect_err("the column is rolled back");

    application.batch("DELETE FROM items WHERE id = 2").await.unwrap();
    scene.prepare(3, sql, &format!("{risks} --kept-data restore"), 0, "rows have been deleted since").await;
    assert_eq!(rows(&application, "SELECT a FROM items").await, "1");
    assert_eq!(rows(&application, PRICE).await, "0.0049");
    scene.cluster.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn more_precision_stays_on_postgres() {
    more_precision_stays(Engine::Postgres, "ALTER price TYPE decimal(12, 4)").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn more_precision_stays_on_mariadb_or_mysql() {
    more_precision_stays(lockstep_rehearsal::local_mysql::chosen(), "MODIFY price decimal(12, 4) NOT NULL").await;
}

#[tokio::test]
async fn a_restore_leaves_later_rows_filled_from_another_table() {
    a_restore_leaves_later_rows_filled("UPDATE t SET v = p.v FROM p WHERE p.id = t.p_id").await;
}

#[tokio::test]
async fn a_restore_leaves_later_rows_filled_by_a_volatile_function() {
    a_restore_leaves_later_rows_filled("UPDATE t SET v = 'filled' || left(random()::text, 0)").await;
}

async fn a_restore_leaves_later_rows_filled(update: &str) {
    let shop = crate::project::Shop::new(Engine::Postgres, &["eu"]).await;
    shop.sql(&["eu"], "SET ROLE shop_owner; CREATE TABLE p (id int PRIMARY KEY, v text); CREATE TABLE t (id int PRIMARY KEY, p_id int);
        INSERT INTO p VALUES (1, 'filled'); INSERT INTO t VALUES (1, 1), (2, 1)").await;
    shop.init(&["--release", "1"], 0, "");
    shop.write("migrations/0001_v.sql", &format!("ALTER TABLE t ADD v text; {update};"));
    shop.accepting("release prepare 2", 0);
    shop.sql(&["eu"], "UPDATE t SET v = NULL WHERE id = 2; INSERT INTO t VALUES (3, 1, 'own'); INSERT INTO t (id, p_id) VALUES (4, 1)").await;
    shop.run("release rollback 2 --reason test", 0, "");
    shop.accepting("release prepare 2 --kept-data restore", 0);
    let values = rows(&shop.shards.connect("eu").await, "SELECT id, v FROM t ORDER BY id").await;
    assert_eq!(values, "1 filled, 2 null, 3 own, 4 filled");
}

#[tokio::test]
async fn a_restore_brings_back_no_value_that_a_trigger_has_computed() {
    let shop = crate::project::Shop::new(Engine::Postgres, &["eu"]).await;
    let setup = "SET ROLE shop_owner; CREATE TABLE t (id int PRIMARY KEY, tag text);
        INSERT INTO t VALUES (1, 'a'), (2, 'a'), (3, 'a'), (4, 'a')";
    shop.sql(&["eu"], setup).await;
    shop.init(&["--release", "1"], 0, "");
    shop.write(
        "migrations/0001_tags.sql",
        "ALTER TABLE t ADD tags text; UPDATE t SET tags = '[' || t.tag || ']' WHERE tag <> ''; ALTER TABLE t DROP tag;",
    );
    shop.accepting("release prepare 2", 0);
    let old_release =
        "UPDATE t SET tag = 'b' WHERE id = 1; UPDATE t SET tag = '' WHERE id = 2; INSERT INTO t VALUES (5, 'b')";
    let new_release = "UPDATE t SET tags = 'own' WHERE id = 3; UPDATE t SET tags = NULL WHERE id = 4";
    shop.sql(&["eu"], &format!("{old_release}; {new_release}")).await;
    shop.run("release rollback 2 --reason test", 0, "");

    shop.sql(&["eu"], "UPDATE t SET tag = 'c' WHERE id IN (1, 2, 5)").await;
    shop.accepting("release prepare 2 --kept-data restore", 0);
    let values = rows(&shop.shards.connect("eu").await, "SELECT id, tags FROM t ORDER BY id").await;
    assert_eq!(values, "1 [c], 2 [c], 3 own, 4 null, 5 [c]");
}

async fn a_kept_default_replaces_no_value_of_a_job(engine: Engine) {
    const VALUES: &str = "SELECT id, nick FROM users WHERE id IN (1, 2, 900) ORDER BY id";
    let scene = Scene::start(engine, 1).await;
    let application = scene.application(1).await;
    let sql = "ALTER TABLE users ADD nick varchar(20);\n-- lockstep: job nicks touches users\n";
    let prepare_and_fill = async |version: u32| {
        scene.prepare(version, sql, ",job --kept-data leave", 4, "change job").await;
        application.batch("UPDATE users SET nick = 'filled'").await.unwrap();
        scene.run("change job nicks -- true", 0, "").await;
        scene.prepare(version, sql, ",job --kept-data leave", 0, "may start").await;
    };
    prepare_and_fill(2).await;
    let writes = "UPDATE users SET nick = 'own' WHERE id = 1; UPDATE users SET nick = NULL WHERE id = 2;
        INSERT INTO users (id, name) VALUES (900, 'late')";
    application.batch(writes).await.unwrap();
    scene.run("release rollback shop 2 --reason slow --yes", 0, "are rolled back").await;

    prepare_and_fill(3).await;
    scene.prepare(3, sql, ",job --kept-data restore", 8, "other values").await;
    assert_eq!(rows(&application, VALUES).await, "1 own, 2 filled, 900 filled");
    scene.run("kept restore upgrade-0001_orders --overwrite", 0, "(2 rows)").await;
    assert_eq!(rows(&application, VALUES).await, "1 own, 2 null, 900 null");
    scene.cluster.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_kept_default_replaces_no_value_of_a_job_on_postgres() {
    a_kept_default_replaces_no_value_of_a_job(Engine::Postgres).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_kept_default_replaces_no_value_of_a_job_on_mariadb_or_mysql() {
    a_kept_default_replaces_no_value_of_a_job(lockstep_rehearsal::local_mysql::chosen()).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_kept_default_replaces_no_value_of_a_job_on_sqlite() {
    a_kept_default_replaces_no_value_of_a_job(Engine::Sqlite).await;
}
