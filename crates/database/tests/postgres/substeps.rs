//! A merged step that stops half-way.

use super::{alone, stand};
use crate::conformance::{Running, execute, forward, one_integer, revert};
use lockstep_core::substep::Substep;
use lockstep_database::Job;
use lockstep_database::plain::Connection;

/// Each statement with its revert.
const SUBSTEPS: [[&str; 2]; 4] = [
    ["CREATE TABLE first (id int)", "DROP TABLE first"],
    ["ALTER TABLE users ADD code int", "ALTER TABLE users DROP code"],
    ["CREATE UNIQUE INDEX CONCURRENTLY third ON users (touched)", "DROP INDEX CONCURRENTLY third"],
    ["CREATE TABLE last (id int)", "DROP TABLE last"],
];

/// The job and its revert.
fn jobs() -> [Job; 2] {
    let substeps = vec![Substep { forward: 1, revert: 1, targets: vec![0] }; SUBSTEPS.len()];
    let reverts = Vec::from_iter(SUBSTEPS.iter().rev().map(|[_, revert]| *revert));
    [forward(1, alone(&SUBSTEPS.map(|[sql, _]| sql))), revert(1, alone(&reverts))]
        .map(|job| Job { substeps: substeps.clone(), ..job })
}

async fn objects(plain: &Connection) -> i64 {
    let sql = "SELECT (SELECT count(*) FROM pg_class WHERE relname IN ('first', 'third', 'last'))
        + (SELECT count(*) FROM pg_attribute WHERE attrelid = 'users'::regclass AND attname = 'code')";
    one_integer(plain, sql).await
}

#[tokio::test]
async fn it_resumes_at_the_substep_that_failed() {
    let (stand, [job, revert]) = (stand().await, jobs());
    let (plain, database) = (stand.users(2).await, stand.claimed().await);
    execute(&database, &job).await.expect_err("two rows are equal");
    assert_eq!(objects(&plain).await, 2);

    plain.batch("UPDATE users SET touched = id").await.unwrap();
    for (job, expected) in [(&job, 4), (&job, 4), (&revert, 0), (&revert, 0)] {
        execute(&database, job).await.unwrap();
        assert_eq!(objects(&plain).await, expected);
    }
}

#[tokio::test]
async fn its_revert_spares_a_table_that_it_has_not_made() {
    // With two rows, the index fails. With one, the last table does.
    for rows in [1, 2] {
        let (stand, [job, revert]) = (stand().await, jobs());
        let (plain, database) = (stand.users(rows).await, stand.claimed().await);
        plain.batch("CREATE TABLE last AS SELECT 7::bigint AS id").await.unwrap();
        execute(&database, &job).await.unwrap_err();

        plain.batch("CREATE VIEW v AS SELECT code FROM users").await.unwrap();
        execute(&database, &revert).await.expect_err("the view needs the column");
        plain.batch("DROP VIEW v").await.unwrap();
        execute(&database, &revert).await.unwrap();
        execute(&database, &job).await.expect_err("it is fenced");
        assert_eq!((objects(&plain).await, one_integer(&plain, "SELECT id FROM last").await), (1, 7));
    }
}

#[tokio::test]
async fn a_revert_spares_an_older_index_of_the_same_name() {
    let [build, drop] = SUBSTEPS[2];
    let unmerged = || [forward(1, alone(&[build])), revert(1, alone(&[drop]))];
    let second = [forward(1, alone(&["ANALYZE users", build])), revert(1, alone(&[drop]))];
    for ([job, revert], table) in
        [(jobs(), "users"), (unmerged(), "users"), (unmerged(), "other"), (second, "users")]
    {
        let stand = stand().await;
        let (plain, database) = (stand.users(1).await, stand.claimed().await);
        plain.batch(&format!("CREATE TABLE other (id int); CREATE INDEX third ON {table} (id)")).await.unwrap();
        execute(&database, &job).await.expect_err("the name is taken");
        execute(&database, &job).await.expect_err("the older index is not its own");
        execute(&database, &revert).await.unwrap();
        assert_eq!(objects(&plain).await, 1, "the index of {table}");
    }
}

#[tokio::test]
async fn it_waits_for_a_table_with_the_earlier_substeps_committed() {
    let (stand, [job, _]) = (stand().await, jobs());
    let (plain, holder) = (stand.users(1).await, stand.plain().await);
    holder.batch(stand.hold_users).await.unwrap();
    let mut running = Running::start(&stand.claimed().await, &job);
    running.progress.wait_for(|progress| !progress.blockers.is_empty()).await.unwrap();
    assert_eq!(objects(&plain).await, 1);

    holder.batch("COMMIT").await.unwrap();
    running.result.await.unwrap().unwrap();
    assert_eq!(objects(&plain).await, 4);
}
