//! Files that run as written.

use super::{Stand, execute, forward, one_integer, statements};
use lockstep_core::as_written::Resumption;
use lockstep_core::{Engine, LogIndex};
use lockstep_database::{AsWritten, Control, Database, Error, Job};
use std::assert_matches;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;

const COUNT: &str = "UPDATE users SET touched = touched + 1";
const COUNTED: &str = "SELECT max(touched) FROM users";

/// Its sixth statement fails until there is a table `repaired`. By then, only the session has the names.
const CARRY: [&str; 7] = [
    COUNT,
    "CREATE TEMPORARY TABLE kept AS SELECT id, name FROM users",
    "ALTER TABLE users DROP COLUMN name",
    "ALTER TABLE users ADD COLUMN title text",
    "COMMIT",
    "DELETE FROM repaired",
    "UPDATE users SET title = (SELECT name FROM kept WHERE kept.id = users.id)",
];

fn file(sql: &[&str]) -> Job {
    Job { as_written: Some(AsWritten::default()), ..forward(1, statements(sql)) }
}

fn ordered(job: &Job, statement: usize) -> Job {
    let resumption = Some(Resumption { statement, ordered_at: LogIndex(7) });
    Job { as_written: Some(AsWritten { resumption, is_on_copy: false }), ..job.clone() }
}

async fn attempt(database: &Arc<dyn Database>, job: &Job, control: &Control) -> Result<(), String> {
    database
        .execute(job, &watch::channel(Default::default()).0, control)
        .await
        .map(drop)
        .map_err(|error| error.to_string())
}

pub(crate) async fn a_file_goes_on_at_the_statement_that_failed_and_keeps_its_session(stand: Stand) {
    let (plain, database, control) = (stand.users(2).await, stand.claimed().await, Control::default());
    for _ in 0..2 {
        let error = attempt(&database, &file(&CARRY), &control).await.unwrap_err();
        assert!(error.contains("repaired") && error.contains("statements 1 to 5 of 7 have run"), "{error}");
    }
    plain.batch("CREATE TABLE repaired (id integer)").await.unwrap();
    for _ in 0..2 {
        attempt(&database, &file(&CARRY), &control).await.unwrap();
    }
    assert_eq!(
        one_integer(&plain, "SELECT count(*) FROM users WHERE title LIKE 'Name %' AND touched = 1").await,
        2
    );
}

pub(crate) async fn a_statement_that_needs_a_lost_session_waits_for_a_decision(stand: Stand) {
    let (plain, database, job) = (stand.users(2).await, stand.claimed().await, file(&CARRY));
    execute(&database, &job).await.unwrap_err();
    // A permanent namesake would let the statement succeed with other values.
    plain.batch("CREATE TABLE repaired (id integer); CREATE TABLE kept (id integer, name text)").await.unwrap();
    let error = execute(&database, &job).await.unwrap_err();
    assert!(
        matches!(error, Error::FileStopped { .. }) && error.to_string().contains("statement 7 needs kept"),
        "{error}"
    );

    execute(&database, &ordered(&job, 8)).await.unwrap();
    assert_eq!((database.ledger().await.unwrap().head, one_integer(&plain, COUNTED).await), (job.version, 1));
}

pub(crate) async fn settings_reach_the_rest_of_the_file_and_nothing_else(stand: Stand) {
    let (plain, database) = (stand.users(1).await, stand.claimed().await);
    let (settings, is_set): (&[&str], _) = match stand.engine {
        Engine::Postgres => {
            (&["SET ROLE shop_owner", "SET timezone = 'Asia/Tokyo'"], "current_setting('timezone') = 'Asia/Tokyo'")
        }
        Engine::Sqlite => (&["PRAGMA foreign_keys = ON"], "(SELECT * FROM pragma_foreign_keys) = 1"),
        _ => (
            &["SET autocommit = 0", "LOCK TABLES users WRITE", "SET foreign_key_checks = 0"],
            "@@foreign_key_checks = 0",
        ),
    };
    let count = format!("{COUNT} WHERE {is_set}");
    let job = file(&[settings, &["BEGIN", &count, "COMMIT", "DELETE FROM repaired", &count]].concat());
    execute(&database, &job).await.unwrap_err();
    plain.batch("CREATE TABLE repaired (id integer)").await.unwrap();
    execute(&database, &job).await.unwrap();
    assert_eq!(one_integer(&plain, COUNTED).await, 2, "a new session gets the settings again");
    execute(&database, &forward(2, statements(&[&count]))).await.unwrap();
    assert_eq!(one_integer(&plain, COUNTED).await, 2, "a later step has none of them");
}

pub(crate) async fn a_setting_of_an_older_routine_is_missed_in_a_new_session(stand: Stand) {
    let (plain, database) = (stand.users(1).await, stand.claimed().await);
    let (create, call) = match stand.engine {
        Engine::Postgres => (
            "CREATE FUNCTION tokyo() RETURNS text LANGUAGE sql AS $$ SELECT set_config('timezone', 'Asia/Tokyo', false) $$",
            "SELECT tokyo()",
        ),
        _ => ("CREATE PROCEDURE tokyo() SET time_zone = '+09:00'", "CALL tokyo()"),
    };
    execute(&database, &file(&[create])).await.unwrap();
    let job = Job {
        as_written: Some(AsWritten::default()),
        ..forward(2, statements(&[call, "COMMIT", "DELETE FROM repaired", COUNT]))
    };
    execute(&database, &job).await.unwrap_err();
    plain.batch("CREATE TABLE repaired (id integer)").await.unwrap();
    let error = execute(&database, &job).await.unwrap_err().to_string();
    assert!(error.contains("statement 3 needs the settings that code has made"), "{error}");
    assert_eq!(one_integer(&plain, COUNTED).await, 0);
}

pub(crate) async fn code_that_may_have_committed_is_never_repeated(stand: Stand) {
    let (plain, database) = (stand.users(1).await, stand.claimed().await);
    let body = format!("BEGIN {COUNT}; COMMIT; DELETE FROM repaired; END");
    let create = match stand.engine {
        Engine::Postgres => format!("CREATE PROCEDURE half() LANGUAGE plpgsql AS '{body}'"),
        _ => format!("CREATE PROCEDURE half() {body}"),
    };
    let job = file(&[&create, "CALL half()"]);
    for (job, counted) in [(&job, 1), (&job, 1), (&ordered(&job, 2), 2), (&ordered(&job, 2), 2)] {
        let error = execute(&database, job).await.unwrap_err().to_string();
        assert!(error.contains("statement 1 of 2 has run; statement 2 was cut off"), "{error}");
        assert_eq!(one_integer(&plain, COUNTED).await, counted);
    }
}

pub(crate) async fn a_file_cannot_lift_the_limits_on_locks(stand: Stand) {
    let (holder, database) = (stand.users(1).await, stand.claimed().await);
    holder.batch(stand.hold_users).await.unwrap();
    let lift = if stand.ddl_commits() { "SET lock_wait_timeout = 600" } else { "SET lock_timeout = 0" };
    // Without targets, nothing keeps it from trying.
    let mut job = Job { targets: Vec::new(), ..file(&[lift, "ALTER TABLE users ADD COLUMN email text"]) };
    job.patience.deadline = Duration::from_secs(1);
    let error = execute(&database, &job).await.unwrap_err();
    assert_matches!(error, Error::Busy { .. });
    holder.batch("ROLLBACK").await.unwrap();
    execute(&database, &job).await.unwrap();
}

pub(crate) async fn no_statement_is_parted_from_the_transaction_that_it_needs(stand: Stand) {
    let (plain, database) = (stand.users(2).await, stand.claimed().await);
    let (parted, whole): (&[&str], &[&str]) = match stand.engine {
        // Only the server knows that the first of these files runs one by one.
        Engine::Postgres => (
            &["SET LOCAL timezone = 'Asia/Tokyo'", COUNT, "DO 'BEGIN COMMIT; END'"],
            &[
                "SET LOCAL timezone = 'Asia/Tokyo'",
                "UPDATE users SET touched = 2 WHERE current_setting('timezone') = 'Asia/Tokyo'",
                "REINDEX TABLE users",
                "CLUSTER users USING users_pkey",
            ],
        ),
        Engine::Sqlite => (
            &[COUNT, "COMMIT", "UPDATE users SET touched = changes()"],
            &[COUNT, "UPDATE users SET touched = changes()"],
        ),
        _ => (
            &[&format!("CREATE PROCEDURE touch() {COUNT}"), "CALL touch()", "SET @n = ROW_COUNT()"],
            &[COUNT, "SET @n = ROW_COUNT()", "UPDATE users SET touched = @n"],
        ),
    };
    assert_matches!(execute(&database, &file(parted)).await, Err(Error::InvalidAction { .. }));
    assert_eq!(one_integer(&plain, COUNTED).await, 0);
    execute(&database, &file(whole)).await.unwrap();
    assert_eq!(one_integer(&plain, COUNTED).await, 2);
}
