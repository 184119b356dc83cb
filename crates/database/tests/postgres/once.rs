//! Each statement takes effect once, whatever commits beside it.

use super::{alone, stand};
use crate::conformance::{Running, execute, forward, locks, one_integer, statements};
use lockstep_core::step::Step;
use lockstep_database::Limits;

#[tokio::test]
async fn a_statement_beside_a_concurrent_build_is_noted_in_its_own_transaction() {
    let stand = stand().await;
    let plain = stand.users(1).await;
    let database = stand.claimed().await;
    // As if the agent had died after the statement and before its note.
    let agent = stand.agent().await;
    agent
        .batch(
            "CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE ''not now''; END';
             CREATE TRIGGER refuses BEFORE INSERT OR UPDATE ON lockstep.ledger FOR EACH ROW
                WHEN (NEW.cursor = '1') EXECUTE FUNCTION refuse()",
        )
        .await
        .unwrap();
    let build = "CREATE INDEX CONCURRENTLY users_by_name ON users (name)";
    let job = forward(1, alone(&["UPDATE users SET touched = touched + 1", build]));
    execute(&database, &job).await.unwrap_err();
    agent.batch("DROP TRIGGER refuses ON lockstep.ledger").await.unwrap();
    execute(&database, &job).await.unwrap();
    assert_eq!(one_integer(&plain, "SELECT touched::bigint FROM users").await, 1);
}

#[tokio::test]
async fn what_commits_in_its_middle_is_refused() {
    let stand = stand().await;
    let plain = stand.users(1).await;
    let body = "BEGIN UPDATE users SET touched = touched + 1; COMMIT; PERFORM 1 / 0; END";
    plain
        .batch(&format!(
            "CREATE PROCEDURE p() LANGUAGE plpgsql AS $$ {body} $$;
             CREATE PROCEDURE hidden() LANGUAGE plpgsql AS $$ BEGIN EXECUTE 'CALL p()'; END $$"
        ))
        .await
        .unwrap();
    let database = stand.claimed().await;
    for sql in ["CALL p()", &format!("DO $$ {body} $$"), "CALL hidden()"] {
        for action in [alone(&[sql]), statements(&[sql])] {
            let error = execute(&database, &forward(1, action.clone())).await.expect_err(sql).to_string();
            assert!(error.contains("write the statements out"), "{sql}: {error}");
            let step = Step { forward: action, ..locks::step(Vec::new()) };
            let obstacles = database.preflight(&step, &Limits::default()).await;
            let is_named = obstacles.iter().any(|obstacle| obstacle.message.contains("write the statements out"));
            assert_eq!(is_named, sql != "CALL hidden()", "{sql}: {obstacles:?}");
        }
    }
    assert_eq!(one_integer(&plain, "SELECT touched::bigint FROM users").await, 0);
    assert!(database.ledger().await.unwrap().head.0 == 0);
}

#[tokio::test]
async fn the_duration_of_a_step_covers_all_its_statements() {
    let stand = stand().await;
    let job = forward(1, alone(&["SELECT pg_sleep(0.2)", "SELECT 1"]));
    let running = Running::start(&stand.claimed().await, &job);
    // A lower bound, which no slow machine can break.
    assert!(running.result.await.unwrap().unwrap().duration_ms >= 200);
}

#[tokio::test]
async fn the_server_refuses_a_second_statement() {
    let stand = stand().await;
    let plain = stand.users(1).await;
    let action = statements(&["COMMENT ON TABLE users IS 'people'; DELETE FROM users"]);
    execute(&stand.claimed().await, &forward(1, action)).await.expect_err("these are two statements");
    assert_eq!(one_integer(&plain, "SELECT count(*) FROM users").await, 1);
}
