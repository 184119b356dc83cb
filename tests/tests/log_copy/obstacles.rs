//! What the binary log of MariaDB 10.11 and MySQL 8.4 leaves out, and what `mysql_async` 0.37 cannot read.

use super::scene::{Scene, is_swap};
use lockstep_core::Engine;
use lockstep_database::plain::{self, Value};
use lockstep_rehearsal::local_mysql::{LocalMysql, Settings, chosen, replicated};
use lockstep_tests::cluster::{Cluster, node};

const WIDEN: &str = "ALTER TABLE t MODIFY id bigint NOT NULL";

#[tokio::test(flavor = "multi_thread")]
async fn a_copy_passes_large_events_and_compressed_columns() {
    let mut scene = Scene::start().await;
    scene.sql("SET GLOBAL max_allowed_packet = 16777216").await;
    // An update logs the row twice. The second event is too large for the agent to hold.
    for blobs in [1, 8] {
        let columns = String::from_iter((0..blobs).map(|number| format!(", b{number} longblob")));
        let values = ", REPEAT('x', 9000000)".repeat(blobs);
        scene
            .sql(&format!(
                "CREATE TABLE files (a int{columns}) ENGINE = MyISAM; INSERT INTO files VALUES (1{values})"
            ))
            .await;
        scene.sql("CREATE TABLE t (id int PRIMARY KEY, a int); INSERT INTO t VALUES (1, 1)").await;
        let steps = scene.plan(WIDEN).await;
        scene.forward(&steps[..3]).await;
        scene.sql("UPDATE files SET a = 2; UPDATE t SET a = 7").await;
        scene.forward(&steps[3..]).await;
        assert!(scene.rows("SELECT a FROM t").await.contains('7'));
        scene.sql("DROP TABLE t, files").await;
    }

    if chosen() == Engine::Mariadb {
        scene.sql("SET GLOBAL log_bin_trust_function_creators = 1").await;
        scene
            .sql("CREATE TABLE t (id int PRIMARY KEY, body text COMPRESSED); INSERT INTO t VALUES (1, 'a')")
            .await;
        let (of_t, of_other) =
            (scene.plan(WIDEN).await, scene.plan("-- lockstep: copy\nALTER TABLE users FORCE").await);
        assert!(!of_t.iter().any(is_swap) && of_other.iter().any(is_swap));
        for step in [of_t, of_other].concat().chunks(1) {
            scene.sql("UPDATE t SET body = CONCAT(body, 'a')").await;
            let rows = scene.rows("SELECT body FROM t").await;
            scene.forward(step).await;
            assert_eq!(scene.rows("SELECT body FROM t").await, rows);
        }
    }
}

/// The adapter runs in this process, which nextest gives to one test.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs MySQL: `cargo xtask test --all` runs it"]
async fn a_copy_does_not_unpack_a_large_compressed_transaction() {
    let mut scene = Scene::on(Engine::Mysql).await;
    scene
        .sql("CREATE TABLE files (a int, body longblob); INSERT INTO files VALUES (0, REPEAT('x', 8000000))")
        .await;
    scene.sql("SET binlog_transaction_compression = ON").await;
    let first_row = async |scene: &Scene, sql: &str| scene.administrator.query(sql, &[]).await.unwrap().remove(0);
    let text =
        |value: &Value| value.as_integer().map_or_else(|| value.as_text().unwrap().to_owned(), |n| n.to_string());

    for resumes_behind_its_announcement in [false, true] {
        scene.sql("CREATE TABLE t (id int PRIMARY KEY, a int); INSERT INTO t VALUES (1, 1)").await;
        let steps = scene.plan(WIDEN).await;
        scene.forward(&steps[..3]).await;
        let end = first_row(&scene, "SHOW BINARY LOG STATUS").await;
        // Each update logs the row twice: 320 MB in all.
        scene
            .sql(&format!("BEGIN; {} UPDATE t SET a = 7; COMMIT", "UPDATE files SET a = a + 1;".repeat(20)))
            .await;
        if resumes_behind_its_announcement {
            let show = format!("SHOW BINLOG EVENTS IN '{}' FROM {} LIMIT 1", text(&end[0]), text(&end[1]));
            let offset = text(&first_row(&scene, &show).await[4]);
            let table = "SELECT TABLE_NAME FROM information_schema.COLUMNS WHERE COLUMN_NAME = 'checkpoint' AND TABLE_SCHEMA = DATABASE()";
            let table = text(&first_row(&scene, table).await[0]);
            let moved = format!("JSON_SET(CONVERT(checkpoint USING utf8mb4), '$.position.offset', {offset})");
            scene.sql(&format!("UPDATE `{table}` SET checkpoint = {moved}")).await;
        }

        let before = peak_memory_kib();
        scene.forward(&steps[3..]).await;
        let growth_kib = peak_memory_kib() - before;
        assert!(growth_kib < 128 * 1024, "{growth_kib} KiB more; resumed: {resumes_behind_its_announcement}");
        assert!(scene.rows("SELECT a FROM t").await.contains('7'));
        scene.sql("DROP TABLE t").await;
    }
}

fn peak_memory_kib() -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap();
    status.split_once("VmHWM:").unwrap().1.split_whitespace().next().unwrap().parse().unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn replicated_writes_must_be_logged() {
    let (setting, start, stop) = match chosen() {
        Engine::Mysql => (
            "log_replica_updates",
            "CHANGE REPLICATION SOURCE TO SOURCE_HOST = '127.0.0.1'; START REPLICA SQL_THREAD",
            "STOP REPLICA",
        ),
        _ => (
            "log_slave_updates",
            "CHANGE MASTER TO MASTER_HOST = '127.0.0.1'; START SLAVE SQL_THREAD",
            "STOP SLAVE",
        ),
    };
    let directory = tempfile::tempdir().unwrap();
    let more = [replicated(chosen()), vec![format!("{setting}=OFF"), "binlog-format=ROW".to_owned()]].concat();
    let server =
        LocalMysql::start(chosen(), directory.path(), &Settings { fsync: false, more, ..Settings::default() })
            .unwrap();
    let administrator = plain::connect(chosen(), &server.dsn("mysql")).await.unwrap();
    let agent =
        "CREATE DATABASE shop; CREATE USER lockstep@'127.0.0.1'; GRANT ALL ON shop.* TO lockstep@'127.0.0.1';
        GRANT PROCESS, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO lockstep@'127.0.0.1'";
    let database =
        lockstep_database::connect(chosen(), &server.dsn("shop").replace("//root@", "//lockstep@")).unwrap();
    // The thread that applies writes connects to no other server.
    for (sql, is_blocked) in [(agent, false), (start, true), (stop, false)] {
        administrator.batch(sql).await.unwrap();
        let is_as_expected = async || match database.copy_obstacles().await.unwrap().by_log {
            Some(obstacle) if is_blocked && obstacle.cause.contains(setting) => Ok(()),
            None if !is_blocked => Ok(()),
            other => Err(format!("{other:?}")),
        };
        lockstep_tests::wait::until(sql, is_as_expected).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_plan_uses_the_log_only_if_the_nodes_of_all_agents_can() {
    let mut cluster = Cluster::start_configured(chosen(), 3, 3, toml::toml! { copy.by_log = true }).await;
    let file = cluster.shards.directory().join("1_copy.sql");
    std::fs::write(&file, "-- lockstep: copy\nALTER TABLE users FORCE").unwrap();
    let plan =
        async |cluster: &Cluster| cluster.program(&["change", "plan", "-v", &file.to_string_lossy()]).await.1;

    cluster.sql(&node(1), "SET GLOBAL binlog_format = ROW").await;
    let said = plan(&cluster).await;
    assert!(said.contains("on shard-1, the agent may not read") && said.contains("CREATE TRIGGER"), "{said}");
    cluster.shards.let_agent_read_log(&node(1)).await;
    let said = plan(&cluster).await;
    assert!(said.contains("lockstep.swap_copy"), "{said}");
    cluster.kill(&node(3));
    let said = plan(&cluster).await;
    assert!(said.contains("binary log: agent shard-3") && said.contains("CREATE TRIGGER"), "{said}");
}
