//! A rename or type change loses nothing that the plain statement keeps.

use super::{execute, ground, position, revert};
use lockstep_core::Engine;
use lockstep_database::plain::Value;
use lockstep_rehearsal::local_mysql::chosen;
use lockstep_tests::golden::Golden;

const RENAME: &str = "ALTER TABLE users RENAME COLUMN mail TO email";

#[tokio::test(flavor = "multi_thread")]
async fn a_write_that_bypasses_the_trigger_fails_on_postgres() {
    let ground = ground(Engine::Postgres).await;
    for data_type in ["text", "json"] {
        let before = format!(
            "CREATE TABLE users (id int PRIMARY KEY, mail {data_type}); INSERT INTO users VALUES (1, '1');"
        );
        let (mut stand, plan) = Golden::of(data_type, &before, RENAME).stand(&ground, data_type).await.unwrap();
        let (steps, loader) = (&plan.change.steps, stand.agent().await.unwrap());
        let assert_fails = async || {
            for write in ["INSERT INTO users (id, mail) VALUES (2, '2')", "UPDATE users SET email = '3'"] {
                let load = format!("ALTER TABLE users DISABLE TRIGGER USER; {write}");
                let error = loader.batch(&load).await.unwrap_err().to_string();
                assert!(error.contains("lockstep_equal_"), "{error}");
            }
        };
        let hide = position(steps, "hide");
        execute(&mut stand, &steps[..1]).await;
        assert_fails().await;
        execute(&mut stand, &steps[1..hide]).await;
        assert_fails().await;
        execute(&mut stand, &steps[hide..]).await;
        revert(&mut stand, &steps[hide..]).await;
        assert_fails().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_type_change_rejects_such_a_write_too_on_postgres() {
    const RETYPE: &str = "ALTER TABLE users ALTER points TYPE bigint";
    let converted =
        &format!("-- lockstep: as cents using points * 100 back cents / 100\n{RETYPE} USING points * 100");
    let ground = ground(Engine::Postgres).await;
    for (name, column, change, last_step, check) in [
        ("retyped", "int", RETYPE, "swap", "lockstep_equal_"),
        ("deferred", "int UNIQUE DEFERRABLE", RETYPE, "swap", "lockstep_equal_"),
        ("converted", "int", converted, "hide", "lockstep_enabled_"),
        ("jsonb", "json", "ALTER TABLE users ALTER points TYPE jsonb", "swap", "lockstep_enabled_"),
    ] {
        let before = format!(
            "CREATE TABLE users (id int PRIMARY KEY, points {column}); INSERT INTO users VALUES (1, '1');"
        );
        let (mut stand, plan) = Golden::of(name, &before, change).stand(&ground, name).await.unwrap();
        let steps = &plan.change.steps;
        execute(&mut stand, &steps[..position(steps, last_step)]).await;
        stand.application().await.unwrap().batch("UPDATE users SET points = '2'").await.unwrap();
        let load = "ALTER TABLE users DISABLE TRIGGER USER; UPDATE users SET points = '3'";
        let error = stand.agent().await.unwrap().batch(load).await.unwrap_err().to_string();
        assert!(error.contains(check), "{name}: {error}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_comment_stays_on_mariadb_or_mysql() {
    const COMMENTS: &str = "SELECT CONCAT(COLUMN_NAME, ': ', COLUMN_COMMENT) FROM information_schema.COLUMNS
        WHERE TABLE_SCHEMA = DATABASE() AND TABLE_NAME = 'users' AND COLUMN_NAME <> 'id'";
    let ground = ground(chosen()).await;
    let before = "CREATE TABLE users (id int PRIMARY KEY, mail int NOT NULL COMMENT 'it''s \\\\ ä'); INSERT INTO users VALUES (1, 1);";
    for (name, change, after) in [
        ("renamed", RENAME, "email: it's \\ ä"),
        ("retyped", "ALTER TABLE users MODIFY mail bigint NOT NULL COMMENT 'new'", "mail: new"),
        ("optional", "ALTER TABLE users MODIFY mail int", "mail: "),
    ] {
        let (mut stand, plan) = Golden::of(name, before, change).stand(&ground, name).await.unwrap();
        let agent = stand.agent().await.unwrap();
        let comments = async || agent.query(COMMENTS, &[]).await.unwrap().concat();
        execute(&mut stand, &plan.change.steps).await;
        assert_eq!(comments().await, [Value::Text(after.to_owned())], "{change}");
        revert(&mut stand, &plan.change.steps).await;
        assert_eq!(comments().await, [Value::Text("mail: it's \\ ä".to_owned())], "{change}");
    }
}
