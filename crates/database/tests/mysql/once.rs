//! Statements that could take effect twice, or in part, are refused before anything runs.

use super::stand;
use crate::conformance::backfill::touch;
use crate::conformance::{execute, forward, locks, one_integer, statements};
use lockstep_core::step::{Action, Step};
use lockstep_database::{Database, Limits};
use std::sync::Arc;

/// Checks that preflight and execution refuse the statement, also where it would revert the step, and name the remedy.
async fn is_refused(database: &Arc<dyn Database>, sql: &str, remedy: &str) {
    for transactional in [true, false] {
        let action = Action::Statements { statements: vec![sql.to_owned()], transactional };
        let error = execute(database, &forward(1, action.clone())).await.expect_err(sql).to_string();
        assert!(error.contains(remedy), "{sql}: {error}");
        let forward = Step { forward: action.clone(), ..locks::step(Vec::new()) };
        let revert = Step { revert: Some(action), ..locks::step(Vec::new()) };
        for step in [forward, revert] {
            let obstacles = database.preflight(&step, &Limits::default()).await;
            assert!(obstacles.iter().any(|obstacle| obstacle.message.contains(remedy)), "{sql}: {obstacles:?}");
        }
    }
}

#[tokio::test]
async fn what_may_commit_in_its_middle_is_refused() {
    let stand = stand().await;
    let plain = stand.users(1).await;
    plain.batch("CREATE PROCEDURE p() BEGIN UPDATE users SET touched = touched + 1; COMMIT; END").await.unwrap();
    let database = stand.claimed().await;
    let before = database.schema().await.unwrap();
    for sql in [
        "CALL p()",
        "EXECUTE IMMEDIATE 'CALL p()'",
        "BEGIN NOT ATOMIC ALTER TABLE users ADD one int; ALTER TABLE users ADD two int; END",
    ] {
        is_refused(&database, sql, "write these statements out").await;
    }
    assert_eq!(one_integer(&plain, "SELECT touched FROM users").await, 0);
    assert_eq!(database.schema().await.unwrap(), before);
}

#[tokio::test]
async fn no_statement_hides_behind_the_body_of_a_routine() {
    let stand = stand().await;
    let plain = stand.users(1).await;
    let sql = "CREATE PROCEDURE p() BEGIN DO 0; END; DELETE FROM users; CREATE PROCEDURE q() BEGIN DO 0; END";
    let action = Action::Statements { statements: vec![sql.to_owned()], transactional: false };
    execute(&stand.claimed().await, &forward(1, action)).await.expect_err("these are three statements");
    assert_eq!(one_integer(&plain, "SELECT count(*) FROM users").await, 1);
}

#[tokio::test]
async fn a_write_that_cannot_be_rolled_back_is_refused() {
    let stand = stand().await;
    let plain = stand.users(1).await;
    plain
        .batch(
            "CREATE TABLE counts (n integer) ENGINE = MyISAM; INSERT INTO counts VALUES (0);
             CREATE TABLE more (id integer PRIMARY KEY);
             CREATE TRIGGER counted AFTER INSERT ON more FOR EACH ROW UPDATE counts SET n = n + 1",
        )
        .await
        .unwrap();
    let database = stand.claimed().await;
    for sql in ["UPDATE counts SET n = n + 1", "INSERT INTO more VALUES (1)"] {
        is_refused(&database, sql, "ALTER TABLE `counts` ENGINE = InnoDB").await;
    }
    assert_eq!(one_integer(&plain, "SELECT n FROM counts").await, 0);
    let reads = statements(&["UPDATE users SET touched = (SELECT n + 1 FROM counts)"]);
    execute(&database, &forward(1, reads)).await.unwrap();
    plain.batch("ALTER TABLE counts ENGINE = InnoDB").await.unwrap();
    execute(&database, &forward(2, statements(&["INSERT INTO more VALUES (1)"]))).await.unwrap();
    assert_eq!(one_integer(&plain, "SELECT n FROM counts").await, 1);
}

#[tokio::test]
async fn a_step_goes_on_with_the_settings_of_its_session() {
    let stand = stand().await;
    let plain = stand.users(1).await;
    let database = stand.claimed().await;
    let step = [
        "SET SESSION foreign_key_checks = 0",
        "CREATE TABLE child (id integer PRIMARY KEY, parent integer, FOREIGN KEY (parent) REFERENCES parents (id))",
    ];
    plain.batch("CREATE TABLE child (id integer)").await.unwrap();
    execute(&database, &forward(1, statements(&step))).await.unwrap_err();
    plain.batch("DROP TABLE child").await.unwrap();
    execute(&database, &forward(1, statements(&step))).await.unwrap();
    assert!(database.schema().await.unwrap().tables.contains_key("child"));
}

fn trigger(name: &str, table: &str, place: &str) -> String {
    format!(
        "CREATE TRIGGER {name} BEFORE UPDATE ON {table} FOR EACH ROW {place} SET NEW.touched = NEW.touched + 1"
    )
}

fn exchange(from: &str, to: &str) -> Action {
    statements(&[
        "LOCK TABLES `users` WRITE",
        &trigger("bridge", "users", &format!("FOLLOWS {from}")),
        &format!("DROP TRIGGER {from}"),
        &trigger(to, "users", "FOLLOWS bridge"),
        "DROP TRIGGER bridge",
        "UNLOCK TABLES",
    ])
}

#[tokio::test]
async fn the_server_finishes_an_exchange_before_any_client_writes() {
    const BRIDGES: &str = "SELECT count(*) FROM information_schema.TRIGGERS WHERE TRIGGER_SCHEMA = DATABASE() AND TRIGGER_NAME = 'bridge'";
    let stand = stand().await;
    let plain = stand.users(1).await;
    stand.agent().await.batch(&trigger("t0", "users", "")).await.unwrap();
    let database = stand.claimed().await;
    // Until an execution is abandoned in the middle.
    for version in 1.. {
        let job = forward(version, exchange(&format!("t{}", version - 1), &format!("t{version}")));
        let looking = stand.plain().await;
        tokio::select! {
            biased;
            () = async { while one_integer(&looking, BRIDGES).await == 0 {} } => break,
            executed = execute(&database, &job) => executed.unwrap(),
        }
    }
    plain.batch("UPDATE users SET touched = 0").await.unwrap();
    assert_eq!(one_integer(&plain, "SELECT touched FROM users").await, 1);
}

#[tokio::test]
async fn an_exchange_that_failed_under_its_lock_frees_the_table_and_goes_on() {
    let stand = stand().await;
    let plain = stand.users(1).await;
    plain.batch("CREATE TABLE other LIKE users").await.unwrap();
    for sql in [trigger("one", "users", ""), trigger("two", "other", "")] {
        stand.agent().await.batch(&sql).await.unwrap();
    }
    let (database, step) = (stand.claimed().await, exchange("one", "two"));
    let error = execute(&database, &forward(1, step.clone())).await.unwrap_err().to_string();
    assert!(error.contains("1359"), "{error}");
    plain.batch("UPDATE users SET touched = 0; DROP TRIGGER two").await.unwrap();
    execute(&database, &forward(1, step)).await.unwrap();
    assert_eq!(Vec::from_iter(database.schema().await.unwrap().tables["users"].triggers.keys()), ["two"]);
    // A dump of such a trigger could not be restored.
    let semicolons = "SELECT count(*) FROM information_schema.TRIGGERS
        WHERE TRIGGER_SCHEMA = DATABASE() AND ACTION_STATEMENT LIKE '%;'";
    assert_eq!(one_integer(&plain, semicolons).await, 0);
}

#[tokio::test]
async fn batches_reach_each_row_once_in_the_hour_that_repeats() {
    // A server of its own, whose clocks go back by an hour at 1761440400.
    const ZONE: &str =
        "INSERT INTO mysql.time_zone VALUES (1, 'N'); INSERT INTO mysql.time_zone_name VALUES ('autumn', 1);
        INSERT INTO mysql.time_zone_transition_type VALUES (1, 0, 3600, 0, 'W'), (1, 1, 7200, 1, 'S');
        INSERT INTO mysql.time_zone_transition VALUES (1, 1743296400, 1), (1, 1761440400, 0);
        SET GLOBAL time_zone = 'autumn', SESSION time_zone = '+00:00';
        CREATE TABLE users (id timestamp DEFAULT '2000-01-01' PRIMARY KEY, touched int DEFAULT 0);
        INSERT INTO users (id) WITH RECURSIVE n (i) AS (SELECT -100 UNION ALL SELECT i + 1 FROM n WHERE i < 99)
        SELECT FROM_UNIXTIME(1761440400 + i * 300) FROM n";
    let server = tokio::task::spawn_blocking(|| super::start_server(super::chosen())).await.unwrap();
    let stand = super::stand_on(&server, "shop").await;
    let plain = stand.plain().await;
    stand.administrator().await.batch(ZONE).await.unwrap();
    execute(&stand.claimed().await, &forward(1, Action::Backfill(touch(7)))).await.unwrap();
    assert_eq!(one_integer(&plain, "SELECT count(*) FROM users WHERE touched = 1").await, 200);
}

#[tokio::test]
async fn a_failed_batch_does_not_show_its_keys() {
    let stand = stand().await;
    let rows = "CREATE TABLE users (id varchar(9) PRIMARY KEY, touched tinyint); INSERT INTO users VALUES ('SECRET', 127)";
    stand.plain().await.batch(rows).await.unwrap();
    let error =
        execute(&stand.claimed().await, &forward(1, Action::Backfill(touch(7)))).await.unwrap_err().to_string();
    assert!(error.contains("touched + 1") && !error.contains("SECRET"), "{error}");
}

#[tokio::test]
async fn the_age_of_a_transaction_does_not_depend_on_the_time_zone() {
    let server = tokio::task::spawn_blocking(|| super::start_server(super::chosen())).await.unwrap();
    let stand = super::stand_on(&server, "shop").await;
    let plain = stand.users(1).await;
    plain.batch("BEGIN; UPDATE users SET touched = 1").await.unwrap();
    for zone in ["-11:00", "+12:00"] {
        stand.administrator().await.batch(&format!("SET GLOBAL time_zone = '{zone}'")).await.unwrap();
        let database = stand.claimed().await;
        let age_ms = loop {
            // Until the server lists the transaction.
            if let Some(age_ms) = database.health().await.oldest_transaction_ms {
                break age_ms;
            }
        };
        assert!(age_ms < 3_600_000, "{zone}: {age_ms}");
    }
}
