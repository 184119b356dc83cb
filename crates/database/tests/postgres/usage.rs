//! What `pg_stat_statements` proves about the use of columns by position.

use crate::conformance::grants::{APPLICATION, as_user};
use futures_util::SinkExt as _;
use lockstep_core::Engine;
use lockstep_core::footprint::Object;
use lockstep_core::usage::Topic::{InsertByPosition, SelectAll};
use lockstep_core::usage::{Finding, Question};
use lockstep_database::statistics::Naming;
use lockstep_database::{plain, usage};
use lockstep_rehearsal::local_postgres::{LocalPostgres, Settings};
use tokio_postgres::{Client, NoTls};

async fn send(application: &Client, sql: &str) {
    if sql.ends_with("STDIN") {
        let rows = application.copy_in::<_, bytes::Bytes>(sql).await.unwrap();
        Box::pin(rows).close().await.unwrap();
    } else if sql.ends_with("STDOUT") {
        drop(application.copy_out(sql).await.unwrap());
    } else {
        application.batch_execute(sql).await.unwrap();
    }
    // The server counts a COPY after its last row.
    application.batch_execute("SELECT note FROM items").await.unwrap();
}

#[tokio::test]
async fn only_statements_that_are_understood_rule_out_a_use_by_position() {
    let directory = tempfile::Builder::new().prefix("lockstep-postgres-").tempdir().unwrap().keep();
    let more = vec!["shared_preload_libraries=pg_stat_statements".to_owned()];
    let settings = Settings { fsync: false, temporary: true, more, ..Settings::default() };
    let server = LocalPostgres::start(&directory, &settings).unwrap();
    let stand = super::stand_on(&server, "shop").await;
    super::give_rights(&stand).await;
    let administrator = stand.administrator().await;
    administrator.batch("CREATE EXTENSION pg_stat_statements").await.unwrap();
    stand.plain().await.batch("CREATE TABLE items (id int, price int, note text)").await.unwrap();
    let dsn = as_user(&stand.administrator_dsn, APPLICATION);
    let (application, connection) = tokio_postgres::connect(&dsn, NoTls).await.unwrap();
    tokio::spawn(connection);
    let agent = plain::connect(Engine::Postgres, &as_user(&stand.administrator_dsn, "lockstep")).await.unwrap();

    let look_up = async |topic| {
        let questions = [Question { topic, table: "public.items".to_owned() }];
        let findings = usage::look_up(&*stand.database(), &questions, &[APPLICATION.to_owned()].into(), 0).await;
        match findings.unwrap().remove(0) {
            Finding::Absent => "absent",
            Finding::Unknown { .. } => "unknown",
            Finding::Present { .. } => "present",
        }
    };
    // The last field: whether the statistics show a use of the column `price`.
    for (topic, sql, expected, names_price) in [
        (InsertByPosition, "COPY items FROM STDIN", "present", false),
        (InsertByPosition, "COPY items (id, price, note) FROM STDIN", "absent", true),
        (InsertByPosition, "INSERT INTO items (price, id) VALUES (1, 2)", "absent", true),
        (
            InsertByPosition,
            "INSERT INTO items (id, price, note) VALUES (1, 2, 'a'); INSERT INTO items VALUES (1, 2, 'a')",
            "unknown",
            true,
        ),
        (
            InsertByPosition,
            "INSERT INTO items (id, price) VALUES (1, 2); INSERT INTO items VALUES (1, 2)",
            "unknown",
            true,
        ),
        (
            InsertByPosition,
            "PREPARE p AS INSERT INTO items VALUES (1, 2); EXECUTE p; DEALLOCATE p",
            "present",
            false,
        ),
        (InsertByPosition, "DO $$ BEGIN INSERT INTO items VALUES (1, 2); END $$", "unknown", false),
        (SelectAll, "COPY items TO STDOUT", "present", false),
        (SelectAll, "COPY (SELECT * FROM items) TO STDOUT", "present", false),
        (SelectAll, "BEGIN; DECLARE c CURSOR FOR SELECT * FROM items; COMMIT", "present", false),
        (SelectAll, "BEGIN; DECLARE c CURSOR FOR SELECT price FROM items; COMMIT", "absent", true),
        (SelectAll, "TABLE items", "present", false),
        (SelectAll, "SELECT id, price, note FROM items; SELECT * FROM items", "unknown", true),
    ] {
        administrator.batch("SELECT pg_stat_statements_reset()").await.unwrap();
        agent.batch("DO $$ BEGIN PERFORM FROM items; END $$").await.unwrap();
        for _ in 0..5 {
            send(&application, sql).await;
        }
        assert_eq!(look_up(topic).await, expected, "{sql}");

        let price = Object::part("column", "public.items", "price");
        let statements = stand.database().statements(&["items".to_owned()]).await.unwrap();
        assert_eq!(
            statements.iter().any(|statement| statement.names(&price) == Naming::Yes),
            names_price,
            "{sql}"
        );
    }

    assert_eq!(look_up(InsertByPosition).await, "absent");
    administrator.batch("ALTER DATABASE shop SET pg_stat_statements.track_utility = off").await.unwrap();
    assert_eq!(look_up(InsertByPosition).await, "unknown");
}
