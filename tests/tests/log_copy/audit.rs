//! Writes that bypass the binary log after their rows were compared.

use super::scene::{Scene, is_swap};
use lockstep_database::{Error, Job};

/// Returns the statement that lets the step go on.
async fn assert_noticed(scene: &Scene, job: &Job, case: &str) -> String {
    match scene.execute(job).await {
        Err(Error::Blocked { problem, remedy, .. }) if problem.contains("has a write that t lacks") => {
            remedy.split_once("run: ").unwrap().1.to_owned()
        }
        other => panic!("{case}: {other:?}"),
    }
}

async fn write_unlogged(scene: &Scene, write: &str) {
    scene.sql(&format!("SET sql_log_bin = 0; {write}; SET sql_log_bin = 1")).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unlogged_write_holds_the_old_table_on_mariadb_or_mysql() {
    let mut scene = Scene::start().await;
    scene.sql("CREATE TABLE t (id int PRIMARY KEY, x int); INSERT INTO t VALUES (1, 1)").await;
    for power in 0..15 {
        scene.sql(&format!("INSERT INTO t SELECT id + (1 << {power}), x FROM t")).await;
    }
    for (write, rolls_back) in [("INSERT INTO t VALUES (0, 0)", false), ("DELETE FROM t WHERE id = 30000", true)] {
        let steps = scene.plan("-- lockstep: copy\nALTER TABLE t FORCE").await;
        let at = steps.iter().position(is_swap).unwrap();
        scene.forward(&steps[..at]).await;
        write_unlogged(&scene, write).await;
        let mut job = scene.job(&steps[at], &steps[at].forward);
        assert_noticed(&scene, &job, write).await;
        if rolls_back {
            job = scene.job(&steps[at], steps[at].revert.as_ref().unwrap());
        }
        let waiver = assert_noticed(&scene, &job, write).await;
        scene.sql(&format!("{write}; {waiver}")).await;
        scene.execute(&job).await.unwrap();

        // Logged writes to several ranges raise no alarm.
        scene.sql("UPDATE t SET x = x + 1 WHERE id % 1000 = 0").await;
        scene.forward(&steps[at..]).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_checksum_covers_every_conversion_on_mariadb_or_mysql() {
    let mut scene = Scene::start().await;
    for (old, new, value, next) in [
        ("bigint", "decimal(30, 2)", "1 << 62", "(1 << 62) + 1"),
        ("decimal(5, 1)", "decimal(9, 3)", "-1.5", "-1.6"),
        ("int(5) zerofill", "bigint", "7", "8"),
        ("year", "smallint", "0", "2001"),
        ("int", "double", "2147483647", "2147483646"),
        ("float", "double", "1.0000001", "1.0000002"),
        ("bit(3)", "bit(30)", "5", "6"),
        ("decimal(5, 2)", "text", "1.5", "NULL"),
        ("date", "datetime(3)", "'2020-01-02'", "'2020-01-03'"),
        ("timestamp NULL", "timestamp(6) NULL", "'2020-01-02 03:04:05'", "'2020-01-02 03:04:06'"),
        ("time(1)", "time(4)", "'-03:04:05.6'", "'-03:04:05.7'"),
        ("char(3) CHARSET latin1", "text CHARSET utf8mb4", "'é'", "'É'"),
        ("enum('a', 'b')", "enum('b', 'a')", "'a'", "'b'"),
        ("set('a', 'b', 'c')", "set('c', 'b', 'a')", "'a,b'", "'a,c'"),
        ("binary(3)", "blob", "0xff", "0xfe"),
    ] {
        scene
            .sql(&format!(
                "CREATE TABLE t (id int PRIMARY KEY, x {old}); INSERT INTO t VALUES (1, {value}), (2, NULL)"
            ))
            .await;
        let steps = scene.plan(&format!("ALTER TABLE t MODIFY id bigint NOT NULL, MODIFY x {new}")).await;
        let at = steps.iter().position(is_swap).unwrap();
        scene.forward(&steps[..at]).await;
        write_unlogged(&scene, &format!("UPDATE t SET x = {next} WHERE id = 1")).await;
        let job = scene.job(&steps[at], &steps[at].forward);
        scene.sql(&assert_noticed(&scene, &job, new).await).await;
        scene.execute(&job).await.unwrap();
        scene.back(&steps[..=at]).await;
        scene.sql("DROP TABLE t").await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rollback_notices_digits_that_only_the_new_type_has_on_mariadb_or_mysql() {
    let mut scene = Scene::start().await;
    for (old, new, value, finer) in [
        ("decimal(5, 1)", "decimal(9, 3)", "1.5", "1.501"),
        ("date", "datetime(3)", "'2020-01-02'", "'2020-01-02 00:00:00.001'"),
    ] {
        scene
            .sql(&format!("CREATE TABLE t (id int PRIMARY KEY, x {old}); INSERT INTO t VALUES (1, {value})"))
            .await;
        let steps = scene.plan(&format!("ALTER TABLE t MODIFY x {new}")).await;
        let at = steps.iter().position(is_swap).unwrap();
        scene.forward(&steps[..=at]).await;

        // An unknown index stops the rollback after its comparison.
        let job = scene.job(&steps[at], steps[at].revert.as_ref().unwrap());
        write_unlogged(&scene, "CREATE INDEX stray ON t (x)").await;
        assert!(scene.execute(&job).await.unwrap_err().to_string().contains("index stray"));
        write_unlogged(&scene, &format!("DROP INDEX stray ON t; UPDATE t SET x = {finer}")).await;
        scene.sql(&assert_noticed(&scene, &job, new).await).await;
        scene.execute(&job).await.unwrap();
        scene.back(&steps[..at]).await;
        scene.sql("DROP TABLE t").await;
    }
}
