//! Data statements through the command: their rollback, their late rows, and those that run behind the release.

use crate::first_release::{project_with, texts};
use crate::project::{Shop, check};
use lockstep_core::Engine::{self, Postgres, Sqlite};
use lockstep_database::plain;
use lockstep_rehearsal::local_mysql::chosen;

const NODES: [&str; 2] = ["eu", "us"];
const FINISH: &str = "release finish 2 --old-release-stopped";
const STATES: &str = "SELECT state FROM orders ORDER BY id";

/// Release 1 has three orders, and release 2 is prepared with this file.
async fn prepared(engine: Engine, file: &str) -> Shop {
    let shop = project_with(engine, &NODES).await;
    let schema = if engine == Postgres { "public." } else { "" };
    let tables = format!(
        "CREATE TABLE {schema}orders (id int PRIMARY KEY, state varchar(9), cents int);
        CREATE TABLE {schema}items (id int PRIMARY KEY, order_id int, FOREIGN KEY (order_id) REFERENCES orders (id) ON DELETE CASCADE);
        INSERT INTO orders VALUES (1, 'open', 1), (2, 'open', 2), (3, 'void', 3);
        INSERT INTO items VALUES (1, 1), (2, 3)"
    );
    for node in NODES {
        plain::connect(engine, &shop.shards.agent_dsn(node)).await.unwrap().batch(&tables).await.unwrap();
    }
    shop.init(&["--release", "1"], 0, "");
    for user in ["postgres", "root"] {
        shop.run(&format!("connection ignore --user {user} --reason tests"), 0, "");
    }
    shop.run("connection ignore --user lockstep --application application --reason tests", 0, "");
    shop.write("migrations/0001_orders.sql", file);
    let said = shop.accepting("release prepare 2", 0).concat();
    assert!(!said.contains("irreversible"), "{said}");
    shop
}

/// Runs the command that the finish has printed for this answer.
fn answer(shop: &Shop, said: &str, answer: &str, code: i32) -> String {
    let (_, rest) = said.split_once(&format!("--late-rows {answer} --step '")).unwrap();
    let step = rest.split_once('\'').unwrap().0;
    check(shop.command().args(FINISH.split(' ')).args(["--late-rows", answer, "--step", step]), code, "")
}

async fn a_rollback_restores_what_no_client_has_written(engine: Engine) {
    let file = "UPDATE orders SET state = 'pending', cents = cents * 100 WHERE state IN ('open', 'pending');
        INSERT INTO orders VALUES (8, 'seed', 0), (9, 'seed', 0);
        -- lockstep: compatible
        DELETE FROM orders WHERE state = 'void';";
    let shop = prepared(engine, file).await;
    assert_eq!(texts(&shop, "eu", STATES).await, ["pending", "pending", "seed", "seed"]);
    shop.sql(&["eu"], "UPDATE orders SET cents = 201 WHERE id = 2; INSERT INTO items VALUES (3, 9)").await;

    let said = shop.run("release rollback 2 --reason test --yes", 0, "are rolled back");
    assert!(said.contains("orders"), "{said}");
    assert_eq!(texts(&shop, "us", STATES).await, ["open", "open", "void"]);
    assert_eq!(texts(&shop, "eu", STATES).await, ["open", "pending", "void", "seed"]);
    let items = "SELECT state FROM items JOIN orders ON orders.id = order_id ORDER BY items.id";
    assert_eq!(texts(&shop, "eu", items).await, ["open", "void", "seed"]);

    // The row that stayed is not converted twice.
    shop.sql(&["eu"], "DELETE FROM orders WHERE id = 9").await;
    shop.accepting("release prepare 2", 0);
    let converted = "SELECT state FROM orders WHERE cents IN (100, 201) ORDER BY id";
    assert_eq!(texts(&shop, "eu", converted).await, ["pending", "pending"]);
}

async fn late_rows_wait_for_an_answer(engine: Engine) {
    let file = "UPDATE orders SET state = 'pending' WHERE state = 'open';
        CREATE TABLE bills (order_id int PRIMARY KEY, state varchar(9));
        INSERT INTO bills SELECT id, 'due' FROM orders;";
    let shop = prepared(engine, file).await;
    shop.sql(&["eu"], "INSERT INTO orders VALUES (4, 'open', 4), (5, 'open', 5)").await;
    shop.run("release deployed 2", 0, "");

    let said = shop.run(FINISH, 4, "UPDATE orders SET state");
    assert!(said.contains("failed: 2 rows"), "{said}");
    // A write after the deployment is the new release's.
    shop.sql(&["eu"], "UPDATE orders SET state = 'own' WHERE id = 5; INSERT INTO orders VALUES (6, 'open', 6)")
        .await;
    let said = answer(&shop, &said, "repeat", 4);
    assert_eq!(texts(&shop, "eu", STATES).await, ["pending", "pending", "void", "pending", "own", "open"]);

    shop.stop_agent().await;
    shop.init(&[], 0, "");
    answer(&shop, &said, "repeat", 0);
    assert_eq!(texts(&shop, "eu", "SELECT state FROM bills").await.len(), 5);
    assert_eq!(texts(&shop, "us", "SELECT state FROM bills").await.len(), 3);
}

#[tokio::test]
async fn a_rollback_restores_on_postgres() {
    a_rollback_restores_what_no_client_has_written(Postgres).await;
}

#[tokio::test]
async fn a_rollback_restores_on_mariadb_or_mysql() {
    a_rollback_restores_what_no_client_has_written(chosen()).await;
}

#[tokio::test]
async fn a_rollback_restores_on_sqlite() {
    a_rollback_restores_what_no_client_has_written(Sqlite).await;
}

#[tokio::test]
async fn late_rows_wait_on_postgres() {
    late_rows_wait_for_an_answer(Postgres).await;
}

#[tokio::test]
async fn late_rows_wait_on_mariadb_or_mysql() {
    late_rows_wait_for_an_answer(chosen()).await;
}

#[tokio::test]
async fn late_rows_wait_on_sqlite() {
    late_rows_wait_for_an_answer(Sqlite).await;
}

async fn rows_from_before_a_rollback_are_asked_about(engine: Engine) {
    let shop = prepared(engine, "UPDATE orders SET cents = cents * 100;").await;
    shop.sql(&["eu"], "INSERT INTO orders VALUES (4, 'converted', 400), (5, 'late', 5), (6, 'free', 0)").await;
    shop.run("release rollback 2 --reason test --yes", 0, "are rolled back");
    shop.run("kept list", 0, "orders");
    shop.sql(&["eu"], "DELETE FROM orders WHERE id = 4").await;

    shop.accepting("release prepare 2", 0);
    shop.run("release deployed 2", 0, "");
    let said = shop.run(FINISH, 4, "failed: 1 row");
    answer(&shop, &said, "repeat", 0);
    let converted = "SELECT state FROM orders WHERE cents = 100 * id ORDER BY id";
    assert_eq!(texts(&shop, "eu", converted).await, ["open", "open", "void", "late"]);
}

#[tokio::test]
async fn rows_from_before_a_rollback_are_asked_about_on_postgres() {
    rows_from_before_a_rollback_are_asked_about(Postgres).await;
}

#[tokio::test]
async fn rows_from_before_a_rollback_are_asked_about_on_mariadb_or_mysql() {
    rows_from_before_a_rollback_are_asked_about(chosen()).await;
}

#[tokio::test]
async fn rows_from_before_a_rollback_are_asked_about_on_sqlite() {
    rows_from_before_a_rollback_are_asked_about(Sqlite).await;
}

#[tokio::test]
async fn a_question_shows_all_rows_that_its_answer_serves() {
    let file = "UPDATE orders SET cents = (SELECT count(*) OVER () FROM items WHERE order_id = orders.id);";
    let shop = prepared(Sqlite, file).await;
    let writes = "UPDATE orders SET cents = 9 WHERE id = 1; INSERT INTO orders VALUES (4, 'late', 4); INSERT INTO items VALUES (3, 2)";
    shop.sql(&["eu"], writes).await;
    shop.run("release deployed 2", 0, "");
    shop.run(FINISH, 4, "1 row of items; 2 rows of orders");
}

#[tokio::test]
async fn a_restore_brings_no_outdated_reference_back() {
    let file = "CREATE TABLE states (id integer PRIMARY KEY, name text NOT NULL UNIQUE);
        INSERT INTO states (name) SELECT DISTINCT state FROM orders ORDER BY state;
        ALTER TABLE orders ADD COLUMN state_id int;
        UPDATE orders SET state_id = (SELECT id FROM states WHERE name = state);";
    let shop = prepared(Sqlite, file).await;
    shop.run("release rollback 2 --reason test --yes", 0, "are rolled back");
    shop.sql(&["eu"], "UPDATE orders SET state = 'void' WHERE id = 2").await;
    shop.accepting("release prepare 2 --kept-data restore", 0);
    let names = "SELECT name FROM orders JOIN states ON states.id = state_id ORDER BY orders.id";
    assert_eq!(texts(&shop, "eu", names).await, ["open", "void", "void"]);
}

#[tokio::test]
async fn a_converted_value_is_never_converted_again() {
    let shop = prepared(Sqlite, "UPDATE orders SET cents = cents * 100;").await;
    shop.sql(
        &["eu"],
        "UPDATE orders SET cents = cents + 1 WHERE id = 1; INSERT INTO orders VALUES (4, 'late', 4)",
    )
    .await;
    shop.run("release deployed 2", 0, "");

    let said = shop.run(&format!("{FINISH} --late-rows repeat"), 4, "Lockstep cannot migrate these rows");
    assert!(!said.contains("--late-rows repeat"), "{said}");
    assert_eq!(
        texts(&shop, "eu", "SELECT CAST(cents AS text) FROM orders ORDER BY id").await,
        ["101", "200", "300", "400"]
    );
    answer(&shop, &said, "keep", 0);
}

#[tokio::test]
async fn an_edited_conversion_waits_for_the_rows_that_a_rollback_has_left() {
    let shop = prepared(Sqlite, "UPDATE orders SET cents = cents * 100;").await;
    shop.sql(&["eu"], "UPDATE orders SET cents = cents + 100 WHERE id = 1").await;
    shop.run("release rollback 2 --reason test --yes", 0, "are rolled back");

    shop.write("migrations/0001_orders.sql", "UPDATE orders SET cents = cents * 1000;");
    let prepare = "release prepare 2 --allow update_of_column_in_use";
    let mut waiting = shop.command().args(prepare.split(' ')).spawn().unwrap();
    let remedy = async || {
        let why = String::from_utf8(shop.command().args(["cluster", "why"]).output().unwrap().stdout).unwrap();
        let remedy = why.split_once("then run: ").and_then(|(_, rest)| rest.lines().next()).map(str::to_owned);
        remedy.ok_or(why)
    };
    let remedy = lockstep_tests::wait::until("the statement waits", remedy).await;
    shop.sql(&["eu"], &format!("UPDATE orders SET cents = 2000 WHERE id = 1; {remedy}")).await;
    assert!(waiting.wait().unwrap().success());
    let cents = "SELECT CAST(cents AS text) FROM orders ORDER BY id";
    assert_eq!(texts(&shop, "eu", cents).await, ["2000", "2000", "3000"]);
}

#[tokio::test]
async fn only_a_second_run_after_the_old_release_answers_for_a_job() {
    let shop = project_with(Sqlite, &NODES).await;
    shop.init(&["--release", "1"], 0, "");
    shop.write("migrations/0001_fill.sql", "-- lockstep: job fill\n");
    shop.run("release prepare 2 --allow job", 4, "waits for job fill");
    shop.run("change job fill -- true {node}", 0, "");
    shop.run("release prepare 2", 0, "may start");
    let again = "change job fill --again -- true {node}";
    shop.run(again, 0, "is done");
    shop.run("release deployed 2", 0, "");

    shop.run(FINISH, 4, "lockstep change job fill --again");
    shop.run("change job fill --again --node eu -- true", 0, "is done");
    shop.run(FINISH, 4, "--late-rows keep");
    shop.run(again, 0, "is done");
    shop.run(FINISH, 0, " is finished");
}

#[tokio::test]
async fn an_old_release_that_returns_holds_up_the_finish() {
    let shop = prepared(Sqlite, "UPDATE orders SET state = 'pending' WHERE state = 'open';").await;
    shop.run("release deployed 2", 0, "");
    shop.run("change watch 0001_orders", 0, "");
    for release in [1, 2] {
        shop.run(&format!("release deployed {release}"), 0, "");
    }
    let said = shop.run(FINISH, 4, "--late-rows keep");
    answer(&shop, &said, "keep", 0);
}

#[tokio::test]
async fn the_journals_go_after_the_finish_and_with_them_the_rollback() {
    let shop =
        prepared(Sqlite, "-- lockstep: run before\nUPDATE orders SET state = 'pending' WHERE state = 'open';")
            .await;
    shop.sql(&["eu"], "INSERT INTO orders VALUES (4, 'open', 4)").await;
    shop.run("release deployed 2", 0, "");
    shop.run(FINISH, 0, " is finished");
    let journals = "SELECT name FROM sqlite_master WHERE name LIKE 'lockstep_kept_journal%'";
    assert_eq!(texts(&shop, "eu", journals).await.len(), 1);

    shop.run(&format!("{FINISH} --now --reason done"), 0, " is finished");
    let are_gone = async || {
        Some(texts(&shop, "eu", journals).await)
            .filter(|left| !left.is_empty())
            .map_or(Ok(()), |left| Err(left.concat()))
    };
    lockstep_tests::wait::until("the journals are gone", are_gone).await;
    assert_eq!(texts(&shop, "eu", STATES).await, ["pending", "pending", "void", "open"]);
    shop.run("release rollback 2 --reason test --yes", 1, "drop the journals");
}

#[tokio::test]
async fn work_behind_the_release_covers_both_releases_rows() {
    let file = "ALTER TABLE orders ADD label text;
        -- lockstep: run after
        UPDATE orders SET label = upper(state) WHERE label IS NULL;
        -- lockstep: run after
        CREATE INDEX by_cents ON orders (cents);";
    let shop = prepared(Postgres, file).await;
    let (labels, index) = (
        "SELECT label FROM orders ORDER BY id",
        "SELECT indexname::text FROM pg_indexes WHERE indexname = 'by_cents'",
    );
    assert!(texts(&shop, "eu", labels).await.is_empty() && texts(&shop, "eu", index).await.is_empty());
    shop.sql(&["eu"], "INSERT INTO orders VALUES (4, 'old', 4, NULL), (5, 'new', 5, 'own')").await;

    shop.run("release deployed 2", 0, "");
    shop.run(FINISH, 0, " is finished");
    assert_eq!(texts(&shop, "eu", labels).await, ["OPEN", "OPEN", "VOID", "OLD", "own"]);
    assert_eq!(texts(&shop, "us", index).await, ["by_cents"]);
}

/// The old release changes a source between the rollback and the next attempt.
async fn only_the_values_of_clients_are_kept(engine: Engine) {
    let shop =
        prepared(engine, "ALTER TABLE orders ADD label varchar(9); UPDATE orders SET label = upper(state);").await;
    shop.sql(&["eu"], "UPDATE orders SET label = 'own' WHERE id = 2; UPDATE orders SET label = NULL WHERE id = 3")
        .await;
    shop.run("release rollback 2 --reason test --yes", 0, "orders.label");
    shop.sql(&NODES, "UPDATE orders SET state = 'paid' WHERE id = 1").await;

    shop.accepting("release prepare 2 --kept-data restore", 0);
    let labels = "SELECT coalesce(label, '-') FROM orders ORDER BY id";
    assert_eq!(texts(&shop, "eu", labels).await, ["PAID", "own", "-"]);
    assert_eq!(texts(&shop, "us", labels).await, ["PAID", "OPEN", "VOID"]);
}

#[tokio::test]
async fn a_restore_brings_no_stale_value_of_the_migration_on_postgres() {
    only_the_values_of_clients_are_kept(Postgres).await;
}

#[tokio::test]
async fn a_restore_brings_no_stale_value_of_the_migration_on_mariadb_or_mysql() {
    only_the_values_of_clients_are_kept(chosen()).await;
}

#[tokio::test]
async fn a_restore_brings_no_stale_value_of_the_migration_on_sqlite() {
    only_the_values_of_clients_are_kept(Sqlite).await;
}

#[tokio::test]
async fn a_rollback_keeps_values_that_cannot_be_computed_again() {
    let file = "ALTER TABLE orders ADD token text; UPDATE orders SET token = hex(randomblob(8));
        ALTER TABLE orders ADD link text; UPDATE orders SET link = '/' || token;";
    let shop = prepared(Sqlite, file).await;
    let values = "SELECT token || link FROM orders ORDER BY id";
    let handed_out = texts(&shop, "eu", values).await;
    assert_eq!(handed_out.len(), 3);

    shop.run("release rollback 2 --reason test --yes", 0, "orders.token");
    shop.accepting("release prepare 2 --kept-data restore", 0);
    assert_eq!(texts(&shop, "eu", values).await, handed_out);
}
