//! A value that the new column cannot hold is never lost, whenever it is written.

use super::{assert_blocked, execute, ground, position, revert};
use lockstep_core::Engine;
use lockstep_core::step::Action;
use lockstep_database::plain::{Connection, Value};
use lockstep_rehearsal::local_mysql::chosen;
use lockstep_tests::golden::{Golden, Ground};
use lockstep_tests::solo::{Desk, Solo};
use lockstep_tests::wait::until;

const PARTS: &str =
    "CREATE TABLE parts (id int PRIMARY KEY, size text, note text); INSERT INTO parts VALUES (1, '7', NULL);";

const RENAMED: &str = "-- lockstep: as mm using trim(size)::int back mm::text
    ALTER TABLE parts ALTER COLUMN size TYPE int USING trim(size)::int;";

const SWAPPED: &str = "-- lockstep: as size using trim(size)::int back size::text
    ALTER TABLE parts ALTER COLUMN size TYPE int USING trim(size)::int;";

const MYSQL_PARTS: &str =
    "CREATE TABLE parts (id int PRIMARY KEY, size int, note text); INSERT INTO parts VALUES (1, 7, NULL);";

const MYSQL_RENAMED: &str = "-- lockstep: as mm using size + 0 back mm + 0
    ALTER TABLE parts MODIFY size tinyint;";

async fn number(client: &Connection, query: &str) -> Option<i64> {
    client.query(query, &[]).await.unwrap().first().and_then(|row| row.first()).and_then(Value::as_integer)
}

async fn until_told(desk: &Desk, change: &str, what: &str, is_told: impl Fn(&str) -> bool) {
    until(what, || async { Some(desk.story(change)).filter(|story| !is_told(story)).map_or(Ok(()), Err) }).await;
}

/// A client commits `misfit` while the step `waiting` waits for its lock. The change waits and names the row, until that is corrected.
async fn commit_during_lock_wait(ground: &Ground, golden: Golden, waiting: &str, misfit: &str, column: &str) {
    let (stand, plan) = golden.stand(ground, &golden.name).await.unwrap();
    let (node, client) = (Solo::start(stand.shared()).await.unwrap(), stand.application().await.unwrap());
    let (desk, change) = (node.desk(), &golden.name);
    desk.apply_up_to(plan.change, |step| step.name.starts_with(waiting)).await.unwrap();
    client.batch(&format!("BEGIN; INSERT INTO parts (id, size) VALUES (77, {misfit})")).await.unwrap();

    let commit = async {
        let waits =
            |story: &str| ["LockHolder", "LockHeld", "lock_timeouts: 1"].iter().any(|sign| story.contains(sign));
        until_told(&desk, change, "the step waits for its lock", waits).await;
        client.batch("COMMIT").await.unwrap();
        until_told(&desk, change, "the row is named", |story| story.contains("size of row (id)=(77)")).await;
    };
    tokio::select! {
        ended = desk.settle(change) => panic!("the change does not wait: {ended:?}"),
        () = commit => {}
    }
    assert_eq!(number(&client, &format!("SELECT id FROM parts WHERE size = {misfit}")).await, Some(77));
    let another = client.batch(&format!("INSERT INTO parts (id, size) VALUES (78, {misfit})")).await;
    assert!(another.is_err(), "the old column is not sealed");

    client.batch("UPDATE parts SET size = '52' WHERE id = 77").await.unwrap();
    desk.settle(change).await.unwrap();
    assert_eq!(number(&client, &format!("SELECT {column} FROM parts WHERE id = 77")).await, Some(52));
}

#[tokio::test(flavor = "multi_thread")]
async fn postgres_waits_for_a_misfit_that_is_committed_during_the_lock_wait() {
    let ground = ground(Engine::Postgres).await;
    commit_during_lock_wait(&ground, Golden::of("hide", PARTS, RENAMED), "hide", "'XL'", "mm").await;
    commit_during_lock_wait(&ground, Golden::of("swap", PARTS, SWAPPED), "restrict", "'XL'", "size").await;
}

/// The triggers go after the old column. That they cannot read it any more is no sign of a misfit.
#[tokio::test(flavor = "multi_thread")]
async fn mariadb_or_mysql_keeps_a_default_that_is_written_while_the_old_column_is_dropped() {
    let ground = ground(chosen()).await;
    let golden = Golden::of("default", MYSQL_PARTS, &MYSQL_RENAMED.replace("tinyint", "tinyint DEFAULT 5"));
    let (mut stand, plan) = golden.stand(&ground, &golden.name).await.unwrap();
    execute(&mut stand, &plan.change.steps[..position(&plan.change.steps, "drop")]).await;
    stand.agent().await.unwrap().batch("ALTER TABLE parts DROP COLUMN size").await.unwrap();

    let client = stand.application().await.unwrap();
    client.batch("INSERT INTO parts (id) VALUES (2); INSERT INTO parts (id, mm) VALUES (3, 5)").await.unwrap();
    assert_eq!(number(&client, "SELECT count(*) FROM parts WHERE mm = 5").await, Some(2));
}

#[tokio::test(flavor = "multi_thread")]
async fn mariadb_or_mysql_waits_for_a_misfit_that_is_committed_during_the_lock_wait() {
    let ground = ground(chosen()).await;
    commit_during_lock_wait(&ground, Golden::of("hide", MYSQL_PARTS, MYSQL_RENAMED), "hide", "999", "mm").await;
}

/// Unknown clients can name a hidden column. Each of their writes reaches the new column or fails, after every statement of the drop.
#[tokio::test(flavor = "multi_thread")]
async fn mariadb_or_mysql_loses_no_write_of_a_hidden_column() {
    let ground = ground(chosen()).await;
    let (mut stand, plan) = Golden::of("drop", MYSQL_PARTS, MYSQL_RENAMED).stand(&ground, "drop").await.unwrap();
    let (steps, drop) = (&plan.change.steps, position(&plan.change.steps, "drop parts.size"));
    execute(&mut stand, &steps[..drop]).await;
    let (agent, client) = (stand.agent().await.unwrap(), stand.application().await.unwrap());
    let Action::Statements { statements, .. } = &steps[drop].forward else { panic!("it has statements") };
    let mut accepted = 0;
    for (id, statement) in (10..).zip(statements) {
        agent.execute(statement, &[]).await.unwrap();
        let misfit = client.batch(&format!("INSERT INTO parts (id, size) VALUES (-{id}, 999)")).await;
        assert!(misfit.is_err(), "a misfit is accepted after {statement}");
        if client.batch(&format!("INSERT INTO parts (id, size) VALUES ({id}, 5)")).await.is_ok() {
            assert_eq!(number(&client, &format!("SELECT mm FROM parts WHERE id = {id}")).await, Some(5));
            accepted += 1;
        }
        let new_release =
            format!("INSERT INTO parts (id, mm) VALUES (1{id}, 6); UPDATE parts SET mm = {id} WHERE id = 1");
        client.batch(&new_release).await.unwrap_or_else(|error| panic!("after {statement}: {error}"));
        assert_eq!(number(&client, "SELECT mm FROM parts WHERE id = 1").await, Some(id));
    }
    assert!(accepted > 0);
}

/// No search could tell such a misfit from a NULL that the new release wrote, so its write fails.
async fn misfit_equals_back_of_null(engine: Engine, golden: Golden, misfit: &str) {
    let ground = ground(engine).await;
    let (mut stand, plan) = golden.stand(&ground, &golden.name).await.unwrap();
    execute(&mut stand, &plan.change.steps[..position(&plan.change.steps, "hide")]).await;
    let client = stand.application().await.unwrap();
    for write in ["INSERT INTO parts (id, size) VALUES (2, {})", "UPDATE parts SET size = {} WHERE id = 1"] {
        assert!(client.batch(&write.replace("{}", misfit)).await.is_err(), "{write} is accepted");
    }
    client.batch("UPDATE parts SET mm = NULL; UPDATE parts SET note = 'no size'").await.unwrap();
    assert_eq!(number(&client, &format!("SELECT id FROM parts WHERE size = {misfit}")).await, Some(1));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_misfit_that_looks_like_null_is_rejected() {
    let change = RENAMED.replace("back mm::text", "back coalesce(mm::text, 'XL')");
    misfit_equals_back_of_null(Engine::Postgres, Golden::of("null", PARTS, &change), "'XL'").await;
    let change = MYSQL_RENAMED.replace("back mm + 0", "back coalesce(mm, 999)");
    misfit_equals_back_of_null(chosen(), Golden::of("null", MYSQL_PARTS, &change), "999").await;
}

/// A rollback has compared the two columns, and is about to swap them back. A value that the old one would lose must not get in.
#[tokio::test(flavor = "multi_thread")]
async fn mariadb_or_mysql_loses_no_value_that_is_written_before_the_swap_of_a_rollback() {
    let ground = ground(chosen()).await;
    for (name, wider, misfit) in [("too_large", "bigint", "5000000000"), ("rounded", "decimal(12,2)", "1.5")] {
        let golden = Golden::of(name, MYSQL_PARTS, &format!("ALTER TABLE parts MODIFY size {wider}"));
        let (mut stand, plan) = golden.stand(&ground, name).await.unwrap();
        let (steps, client) = (&plan.change.steps, stand.application().await.unwrap());
        let (before, after) = steps.split_at(position(steps, "swap the columns") + 1);
        execute(&mut stand, steps).await;
        revert(&mut stand, after).await;
        for write in ["INSERT INTO parts (id, size) VALUES (2, {})", "UPDATE parts SET size = {} WHERE id = 1"] {
            assert!(client.batch(&write.replace("{}", misfit)).await.is_err(), "{name}: {write} is accepted");
        }
        client.batch("INSERT INTO parts (id, size) VALUES (3, 8), (4, NULL)").await.unwrap();
        revert(&mut stand, before).await;
        assert_eq!(number(&client, "SELECT size FROM parts WHERE id = 3").await, Some(8));

        execute(&mut stand, &steps[..position(steps, "drop the old column")]).await;
        client.batch(&format!("UPDATE parts SET size = {misfit} WHERE id = 1")).await.unwrap();
    }
}

/// `OR IGNORE` holds in the triggers too, so a row that the new definition rejects is missing from the copy.
#[tokio::test(flavor = "multi_thread")]
async fn sqlite_waits_for_a_row_that_is_missing_from_the_copy() {
    const REBUILD: &str = "CREATE TABLE new_parts (id int PRIMARY KEY, size text NOT NULL, note text);
        INSERT INTO new_parts SELECT * FROM parts; DROP TABLE parts; ALTER TABLE new_parts RENAME TO parts;";
    let ground = ground(Engine::Sqlite).await;
    let (mut stand, plan) = Golden::of("count", PARTS, REBUILD).stand(&ground, "count").await.unwrap();
    let (before, rest) = plan.change.steps.split_at(position(&plan.change.steps, "replace parts with"));
    execute(&mut stand, before).await;
    let client = stand.application().await.unwrap();
    client.batch("INSERT OR IGNORE INTO parts (id) VALUES (77)").await.unwrap();
    assert_blocked(stand.execute(&rest[0].name, &rest[0].forward).await, "different numbers of rows", "swap");

    client.batch("UPDATE parts SET size = '52' WHERE id = 77").await.unwrap();
    execute(&mut stand, rest).await;
    assert_eq!(number(&client, "SELECT id FROM parts WHERE size = '52'").await, Some(77));
}
