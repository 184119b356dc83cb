//! A connection is its user's, also while it runs a routine or a trigger of somebody else.

use crate::conformance::grants::{APPLICATION, as_user};
use crate::conformance::{Stand, one_integer};
use lockstep_core::usage::{Finding, Question, Topic};
use lockstep_database::{Database, plain, usage};
use lockstep_rehearsal::local_mysql::{LocalMysql, Settings, chosen};
use std::collections::BTreeSet;
use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;
use std::sync::Arc;

async fn users(database: &Arc<dyn Database>) -> Vec<String> {
    let logins = database.census().await.unwrap().logins;
    logins.into_iter().map(|login| login.user).filter(|user| user != "root").collect()
}

/// With `is_seen_idle`, the agent looks once before the connection does anything.
async fn check(stand: Stand, is_seen_idle: bool) {
    let (administrator, database) = (stand.administrator().await, stand.database());
    let name = stand.dsn.rsplit('/').next().unwrap();
    let (definer, wait) =
        ("DEFINER = shop_owner@'127.0.0.1'", format!("DO GET_LOCK('{name}', 600), RELEASE_LOCK('{name}')"));
    for sql in [
        "CREATE TABLE users (id integer PRIMARY KEY)".to_owned(),
        format!("CREATE {definer} PROCEDURE report() {wait}"),
        format!("CREATE {definer} TRIGGER audit BEFORE INSERT ON users FOR EACH ROW {wait}"),
    ] {
        administrator.batch(&sql).await.unwrap();
    }
    let waiting =
        "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE DB = DATABASE() AND STATE = 'User lock'";
    // The server answers a statement before it shows the connection as idle.
    let until_idle = async |user: &str| {
        let busy = format!(
            "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE USER = '{user}' AND COMMAND <> 'Sleep' AND STATE <> 'User lock'"
        );
        while one_integer(&administrator, &busy).await > 0 {}
    };
    let lock = format!("DO GET_LOCK('{name}', 600)");
    for sql in ["CALL report()", "INSERT INTO users VALUES (1)"] {
        let application = plain::connect(chosen(), &as_user(&stand.administrator_dsn, APPLICATION)).await.unwrap();
        if is_seen_idle {
            until_idle(APPLICATION).await;
            assert_eq!(users(&database).await, [APPLICATION]);
        }
        administrator.batch(&lock).await.unwrap();
        let running = tokio::spawn(async move { application.batch(sql).await });
        while one_integer(&administrator, waiting).await == 0 {}
        assert_eq!(users(&database).await, [APPLICATION], "{sql}");
        administrator.batch(&format!("DO RELEASE_LOCK('{name}')")).await.unwrap();
        running.await.unwrap().unwrap();
    }

    administrator.batch(&lock).await.unwrap();
    let event = format!("CREATE {definer} EVENT tidy ON SCHEDULE AT NOW() DO {wait}");
    administrator.batch(&format!("SET GLOBAL event_scheduler = ON; {event}")).await.unwrap();
    while one_integer(&administrator, waiting).await == 0 {}
    assert!(!users(&database).await.contains(&"shop_owner".to_owned()), "an event is no connection");
    let _owner = stand.plain().await;
    until_idle("shop_owner").await;
    assert!(users(&database).await.contains(&"shop_owner".to_owned()));
}

/// A new server with these settings, whose performance schema the agent may read.
async fn stand_with(settings: &[&str]) -> (LocalMysql, Stand) {
    let directory = tempfile::Builder::new().prefix("lockstep-mysql-").tempdir().unwrap().keep();
    let more = settings.iter().map(ToString::to_string).collect();
    let settings = Settings { fsync: false, temporary: true, more, ..Settings::default() };
    let server = LocalMysql::start(chosen(), &directory, &settings).unwrap();
    let stand = super::stand_on(&server, "shop").await;
    let grant = "GRANT SELECT ON performance_schema.* TO lockstep@'127.0.0.1'";
    stand.administrator().await.batch(grant).await.unwrap();
    (server, stand)
}

#[tokio::test]
async fn a_definer_is_no_client() {
    for (has_threads, setting) in [(true, "performance-schema=ON"), (false, "performance-schema=OFF")] {
        let (_server, stand) = stand_with(&[setting]).await;
        check(stand, !has_threads).await;
    }
}

/// With MariaDB 10.11 and MySQL 8.4, also when the table of digests is full.
#[tokio::test]
async fn executions_of_a_prepared_statement_are_counted() {
    let (_server, stand) = stand_with(&[
        "performance-schema=ON",
        "performance-schema-digests-size=2",
        "performance-schema-consumer-events-statements-current=ON",
    ])
    .await;
    stand.administrator().await.batch("CREATE TABLE t (id int, fax text)").await.unwrap();

    let application = plain::connect(chosen(), &as_user(&stand.administrator_dsn, APPLICATION)).await.unwrap();
    for calls in 1..=2 {
        application.query("SELECT fax FROM t WHERE id = $1", &[plain::Value::Integer(1)]).await.unwrap();
        // The server answers a statement before it counts it.
        application.batch("DO 0").await.unwrap();
        let found = stand.database().statements(&["fax".to_owned()]).await.unwrap();
        assert_eq!(Vec::from_iter(found.iter().map(|statement| statement.calls)), [calls]);
    }
}

#[tokio::test]
async fn reading_the_catalog_takes_no_digest_per_table() {
    let (_server, stand) = stand_with(&["performance-schema=ON"]).await;
    let (administrator, database) = (stand.administrator().await, stand.database());
    administrator.batch("CREATE TABLE `faxes :sent?` (id int PRIMARY KEY COMMENT 'größe')").await.unwrap();
    let read = async || {
        database.schema_with_facts().await.unwrap();
        assert_eq!(database.sizes(None).await.unwrap().tables["faxes :sent?"].rows, 0);
        database.blueprint().await.unwrap().objects.remove(0).statements
    };

    let definition = read().await;
    let digests = "SELECT COUNT(*) FROM performance_schema.events_statements_summary_by_digest
        WHERE DIGEST_TEXT LIKE '%faxes%'";
    assert_eq!(one_integer(&administrator, digests).await, 1, "only that of CREATE TABLE");

    administrator.batch("SET GLOBAL max_prepared_stmt_count = 0").await.unwrap();
    assert_eq!(read().await, definition);
}

#[tokio::test]
async fn every_way_to_insert_by_position_is_found() {
    let (_server, stand) = stand_with(&["performance-schema=ON", "secure-file-priv="]).await;
    let administrator = stand.administrator().await;
    administrator.batch("GRANT FILE ON *.* TO shop_app@'127.0.0.1'").await.unwrap();
    let application = plain::connect(chosen(), &as_user(&stand.administrator_dsn, APPLICATION)).await.unwrap();
    let rows = tempfile::Builder::new().permissions(Permissions::from_mode(0o644)).tempfile().unwrap();
    let load = format!("LOAD DATA INFILE '{}' INTO TABLE", rows.path().display());

    for (table, verb, rest, is_found) in [
        ("loaded", load.as_str(), "CHARACTER SET utf8mb4 FIELDS TERMINATED BY ','", true),
        ("listed", load.as_str(), "CHARACTER SET utf8mb4 (id, price)", false),
        ("ignoring", "INSERT IGNORE", "VALUE (1, 2)", true),
        ("assigned", "INSERT INTO", "SET price = 2", false),
    ] {
        administrator.batch(&format!("CREATE TABLE {table} (id int, price int)")).await.unwrap();
        for _ in 0..5 {
            application.batch(&format!("{verb} {table} {rest}")).await.unwrap();
        }
        // The server answers a statement before it counts it.
        application.batch("DO 0").await.unwrap();
        let questions = [Question { topic: Topic::InsertByPosition, table: table.to_owned() }];
        let findings = usage::look_up(&*stand.database(), &questions, &BTreeSet::new(), 0).await.unwrap();
        assert_eq!(matches!(findings[0], Finding::Present { .. }), is_found, "{table}: {findings:?}");
    }
}
