//! A client that still writes while its data is being kept.

use super::rows;
use super::values::{contents, execute, keeps};
use lockstep_core::Engine;
use lockstep_database::Error;
use lockstep_planner::Target;
use lockstep_rehearsal::local_mysql::chosen;
use lockstep_tests::golden::{Golden, Ground};
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};

#[tokio::test(flavor = "multi_thread")]
async fn only_the_old_release_can_write_after_an_interrupted_copy_on_postgres() {
    let ground = Ground::ready(Target { engine: Engine::Postgres, version: 0 }).await;
    let empty = "left(md5(random()::text), 0)";
    for (name, default) in [("constant", "'none'"), ("volatile", "md5(random()::text)"), ("empty", empty)] {
        let before = "CREATE TABLE users (id int PRIMARY KEY); INSERT INTO users VALUES (1);";
        let golden = Golden::of(name, before, &format!("ALTER TABLE users ADD nick text DEFAULT {default}"));
        let (mut stand, plan) = golden.stand(&ground, name).await.unwrap();
        let (steps, agent) = (&plan.change.steps, stand.agent().await.unwrap());
        let client = stand.application().await.unwrap();
        execute(&mut stand, steps).await;
        client.batch("UPDATE users SET nick = 'ann'").await.unwrap();

        let rollback = stand.rollback(steps);
        let keeps = keeps(Engine::Postgres, &rollback);
        let obstacle = format!("lockstep.{}", keeps[0].kept);
        agent.batch(&format!("CREATE TABLE {obstacle} (nick text)")).await.unwrap();
        for step in steps[1..].iter().rev() {
            stand.revert(step, &rollback).await.unwrap();
        }
        stand.revert(&steps[0], &rollback).await.unwrap_err();
        stand.resume_revert(&steps[0], &rollback).await.unwrap_err();
        // The triggers are no drift, because the step has begun.
        assert_eq!(
            rows(&agent, "SELECT state::text FROM lockstep.ledger ORDER BY version DESC LIMIT 1").await,
            "claimed"
        );

        client
            .batch("INSERT INTO users (id) VALUES (2), (3); UPDATE users SET id = 4 WHERE id = 3")
            .await
            .unwrap();
        for write in ["INSERT INTO users VALUES (5, DEFAULT), (6, 'bob')", "UPDATE users SET nick = 'eve'"] {
            let error = client.batch(write).await.unwrap_err().to_string();
            assert!(error.contains("for type boolean"), "{name}: {error}");
        }
        agent.batch(&format!("DROP TABLE {obstacle}")).await.unwrap();
        stand.resume_revert(&steps[0], &rollback).await.unwrap();
        assert_eq!(rows(&agent, &format!("SELECT nick FROM {obstacle} WHERE id = 1")).await, "ann");
    }
}

const EVENTS: &str =
    "CREATE TABLE events (id int PRIMARY KEY) PARTITION BY RANGE (id) (PARTITION old VALUES LESS THAN (0));";

const ADD_PARTITION: &str = "ALTER TABLE events ADD PARTITION (PARTITION new VALUES LESS THAN (1000000))";

#[tokio::test(flavor = "multi_thread")]
async fn each_row_of_a_new_partition_is_kept_or_rejected_on_mariadb_or_mysql() {
    let ground = Ground::ready(Target { engine: chosen(), version: 0 }).await;
    let (mut stand, plan) = Golden::of("busy", EVENTS, ADD_PARTITION).stand(&ground, "busy").await.unwrap();
    let (steps, client) = (&plan.change.steps, stand.application().await.unwrap());
    execute(&mut stand, steps).await;
    client.batch("INSERT INTO events VALUES (0)").await.unwrap();

    let (rollback, has_ended) = (stand.rollback(steps), AtomicBool::new(false));
    let write = async {
        let mut written = 1;
        while written < 300 && !has_ended.load(SeqCst) {
            written += u32::from(client.batch(&format!("INSERT INTO events VALUES ({written})")).await.is_ok());
        }
        written
    };
    let roll_back = async {
        stand.revert(&steps[0], &rollback).await.unwrap();
        has_ended.store(true, SeqCst);
    };
    let (written, ()) = tokio::join!(write, roll_back);
    assert_eq!(contents(&stand, &keeps(chosen(), &rollback)).await, format!("events {written}"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_delete_trigger_keeps_the_rows_in_their_partition_on_mariadb_or_mysql() {
    let ground = Ground::ready(Target { engine: chosen(), version: 0 }).await;
    let (mut stand, plan) = Golden::of("audit", EVENTS, ADD_PARTITION).stand(&ground, "audit").await.unwrap();
    let (steps, agent) = (&plan.change.steps, stand.agent().await.unwrap());
    execute(&mut stand, steps).await;
    agent.batch("CREATE TRIGGER audit AFTER DELETE ON events FOR EACH ROW DO 0").await.unwrap();
    agent.batch("INSERT INTO events VALUES (1)").await.unwrap();

    let rollback = stand.rollback(steps);
    let error = stand.revert(&steps[0], &rollback).await.unwrap_err();
    assert!(matches!(error.downcast_ref(), Some(Error::Blocked { .. })), "{error:#}");
    assert_eq!(rows(&agent, "SELECT id FROM events").await, "1");
    agent.batch("ALTER TABLE events TRUNCATE PARTITION new").await.unwrap();
    stand.resume_revert(&steps[0], &rollback).await.unwrap();
}
