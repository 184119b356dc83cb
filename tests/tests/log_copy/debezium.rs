//! A real Debezium, with the filter of docs/fleets/cdc.md, reads a table through changes and their rollbacks.

use super::scene::{PRIMARY, Scene};
use serde_json::Value;
use std::process::Stdio;
use std::slice;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt as _, BufReader, Lines};
use tokio::process::{ChildStdout, Command};

const CHANGES: [&str; 9] = [
    "ADD n int DEFAULT 1",
    "ADD score int NOT NULL DEFAULT (floor(rand() * 9))",
    "ADD INDEX i (n)",
    "MODIFY email varchar(255)",
    "MODIFY id bigint NOT NULL",
    "CONVERT TO CHARACTER SET utf8mb4",
    "RENAME COLUMN n TO m",
    "MODIFY m int NOT NULL DEFAULT 1",
    "DROP COLUMN m",
];

const PROPERTIES: &str = "name=shop topic.prefix=shop connector.class=io.debezium.connector.mysql.MySqlConnector
    database.hostname=127.0.0.1 database.user=root database.server.id=77 converter.schemas.enable=false poll.interval.ms=20
    offset.storage=org.apache.kafka.connect.storage.MemoryOffsetBackingStore
    schema.history.internal=io.debezium.relational.history.MemorySchemaHistory";

struct Consumer {
    events: Lines<BufReader<ChildStdout>>,
    rows: i64,
}

impl Consumer {
    async fn sees_a_new_row(&mut self, scene: &Scene, after: &str) {
        self.rows += 1;
        scene.sql(&format!("INSERT INTO t (id, email, last) VALUES ({}, 'mail', 7)", self.rows)).await;
        loop {
            let line = tokio::time::timeout(Duration::from_secs(60), self.events.next_line()).await;
            let line = line.expect(after).unwrap().unwrap_or_else(|| panic!("Debezium stopped after {after}"));
            let event: Value = serde_json::from_str(&line).unwrap_or_default();
            let (table, row) = (&event["source"]["table"], &event["after"]);
            assert!(row.is_null() || !format!("{table}{row}").contains("lockstep_"), "{line}");
            if table == "t" && row["id"] == self.rows {
                return assert!(row["email"] == "mail" && row["last"] == 7, "after {after}: {row}");
            }
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Java and MySQL: cargo xtask debezium"]
async fn debezium_follows_every_step() {
    let mut scene = Scene::start().await;
    scene.sql("SET GLOBAL log_bin_trust_function_creators = 1").await;
    scene.sql("CREATE TABLE t (id int PRIMARY KEY, email varchar(50), last int) CHARSET = utf8mb3").await;
    let dsn = scene.shards.dsn(PRIMARY);
    let page = std::fs::read_to_string("../docs/fleets/cdc.md").unwrap();
    let mut debezium = Command::new(std::env::var("LOCKSTEP_DEBEZIUM_PYTHON").unwrap())
        .arg(std::path::absolute("debezium/consume.py").unwrap())
        // It writes its log there.
        .current_dir(scene.shards.directory())
        .args(PROPERTIES.split_whitespace().chain(page.lines().filter(|line| line.contains(".exclude.list="))))
        .arg(format!("database.port={}", dsn.rsplit([':', '/']).nth(1).unwrap()))
        .stdout(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .unwrap();
    let mut consumer = Consumer { events: BufReader::new(debezium.stdout.take().unwrap()).lines(), rows: 0 };
    consumer.sees_a_new_row(&scene, "its start").await;

    let by_triggers = [
        "ALTER TABLE t MODIFY email text",
        "ALTER TABLE t ADD size int NOT NULL DEFAULT 1",
        "ALTER TABLE t MODIFY size bigint NOT NULL DEFAULT 1",
        "ALTER TABLE t MODIFY score bigint NOT NULL DEFAULT 1",
        "-- lockstep: copy\nALTER TABLE t MODIFY last bigint",
    ]
    .map(|change| (change.to_owned(), false));
    for (change, by_log) in
        CHANGES.map(|clause| (format!("ALTER TABLE t {clause}"), true)).into_iter().chain(by_triggers)
    {
        let steps = scene.plan_with(&change, |catalog| catalog.mysql.copies_by_log = by_log).await;
        let reversible = Vec::from_iter(steps.iter().take_while(|step| step.revert.is_some()));
        scene.forward(&steps[..reversible.len()]).await;
        for step in reversible.into_iter().rev() {
            scene.back(slice::from_ref(step)).await;
            consumer.sees_a_new_row(&scene, &format!("the revert of {}", step.name)).await;
        }
        for step in &steps {
            scene.forward(slice::from_ref(step)).await;
            consumer.sees_a_new_row(&scene, &step.name).await;
        }
    }
}
