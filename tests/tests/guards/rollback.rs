//! A rollback that would take along what somebody has created since waits, and names it.

use super::{assert_blocked, execute, ground, position, revert};
use lockstep_core::Engine;
use lockstep_rehearsal::local_mysql::chosen;
use lockstep_tests::golden::Golden;

const USERS: &str = "CREATE TABLE users (id int PRIMARY KEY, badge int); INSERT INTO users VALUES (1, 1);";

const ADD: &str = "ALTER TABLE users ADD COLUMN number int";
const RENAME: &str = "ALTER TABLE users RENAME COLUMN badge TO number";

/// A change runs up to and including the step `last`. Then somebody creates the index `try_it` on `indexed`.
struct Case {
    change: &'static str,
    last: &'static str,
    indexed: &'static str,
    /// The step whose revert waits.
    waiting: &'static str,
}

const ADDED: Case = Case { change: ADD, last: "add", indexed: "users (number)", waiting: "add" };

async fn check(engine: Engine, cases: &[Case]) {
    let ground = ground(engine).await;
    for (number, case) in cases.iter().enumerate() {
        let name = format!("rollback_{number}");
        let (mut stand, plan) = Golden::of(&name, USERS, case.change).stand(&ground, &name).await.unwrap();
        let before = stand.database().schema().await.unwrap();
        let steps = &plan.change.steps[..=position(&plan.change.steps, case.last)];
        execute(&mut stand, steps).await;
        let person = stand.agent().await.unwrap();
        person.batch(&format!("CREATE UNIQUE INDEX try_it ON {}", case.indexed)).await.unwrap();

        let at = position(steps, case.waiting);
        revert(&mut stand, &steps[at + 1..]).await;
        let ended = stand.execute(&steps[at].name, steps[at].revert.as_ref().unwrap()).await;
        assert_blocked(ended, "try_it", case.change);

        let table = if matches!(engine, Engine::Mariadb | Engine::Mysql) { " ON users" } else { "" };
        person.batch(&format!("DROP INDEX try_it{table}")).await.unwrap();
        revert(&mut stand, &steps[..=at]).await;
        assert!(stand.database().schema().await.unwrap().diff(&before).is_empty(), "{}", case.change);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn postgres() {
    const RETYPE: &str = "ALTER TABLE users ALTER COLUMN badge TYPE bigint";
    let renamed = Case { change: RENAME, last: "let clients read", ..ADDED };
    let retyped = Case { change: RETYPE, last: "drop the old column", indexed: "users (badge)", waiting: "add" };
    check(Engine::Postgres, &[ADDED, renamed, retyped]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn mariadb_or_mysql() {
    const RETYPE: &str = "ALTER TABLE users MODIFY badge bigint";
    let renamed = Case { change: RENAME, last: "drop users.badge", ..ADDED };
    let retyped = Case { change: RETYPE, last: "drop the old column", indexed: "users (badge)", waiting: "add" };
    check(chosen(), &[ADDED, renamed, retyped]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn sqlite() {
    const REBUILD: &str = "CREATE TABLE new_users (id int PRIMARY KEY, badge int DEFAULT 0);
        INSERT INTO new_users SELECT * FROM users; DROP TABLE users; ALTER TABLE new_users RENAME TO users;";
    let renamed = Case { change: RENAME, last: "let clients read", waiting: "make a copy", ..ADDED };
    let rebuilt = Case {
        change: REBUILD,
        last: "replace users with",
        indexed: "users (badge)",
        waiting: "replace users with",
    };
    check(Engine::Sqlite, &[ADDED, renamed, rebuilt]).await;
}
