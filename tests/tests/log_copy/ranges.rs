//! A comparison covers every row in a few ranges, however the keys are spread.

use super::scene::{Scene, is_swap};
use lockstep_database::Control;
use tokio::sync::watch;

const CONTENTS: &str = "SELECT count(*), CAST(sum(crc32(concat(id, ' ', x))) AS char) FROM t";

#[tokio::test(flavor = "multi_thread")]
async fn ranges_leave_out_no_row_and_stay_large_on_mariadb_or_mysql() {
    let mut scene = Scene::start().await;
    scene.sql("CREATE TABLE numbers (n bigint PRIMARY KEY); INSERT INTO numbers VALUES (0)").await;
    for power in 0..16 {
        scene.sql(&format!("INSERT INTO numbers SELECT n + (1 << {power}) FROM numbers")).await;
    }
    for (data_type, key, ranges) in [
        ("int", "n - 40000", 3),
        ("int", "n * 100", 3),
        // The gap ends the second range early.
        ("int", "IF(n < 30000, n, n + 1000000000)", 4),
        ("bigint", "9223372036854775807 - n", 3),
        ("bigint unsigned", "18446744073709551615 - n", 3),
        ("varchar(10)", "n", 3),
    ] {
        scene.sql(&format!("DROP TABLE IF EXISTS t; CREATE TABLE t (id {data_type} PRIMARY KEY, x int)")).await;
        scene.sql(&format!("INSERT INTO t SELECT {key}, n FROM numbers")).await;
        let steps = scene.plan("-- lockstep: copy\nALTER TABLE t FORCE").await;
        let swap = steps.iter().position(is_swap).unwrap();
        scene.forward(&steps[..swap - 1]).await;
        // Only the comparison can find this write.
        scene.sql("SET sql_log_bin = 0; UPDATE t SET x = -x WHERE x = 50001; SET sql_log_bin = 1").await;
        let expected = scene.rows(CONTENTS).await;

        let (compare, progress) =
            (scene.job(&steps[swap - 1], &steps[swap - 1].forward), watch::Sender::default());
        scene.database.execute(&compare, &progress, &Control::default()).await.unwrap();
        assert_eq!(progress.borrow().batches, ranges, "{data_type}: {key}");
        scene.forward(&steps[swap..]).await;
        assert_eq!(scene.rows(CONTENTS).await, expected, "{data_type}: {key}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_range_is_copied_again_if_no_checksum_names_its_differing_row_on_mariadb_or_mysql() {
    let mut scene = Scene::start().await;
    scene.sql("CREATE TABLE t (id int PRIMARY KEY, x decimal(6, 2), word text)").await;
    scene.sql("INSERT INTO t VALUES (1, 1, 'plumless')").await;
    // A conversion makes the comparison check the values, too.
    let steps = scene.plan("-- lockstep: copy\nALTER TABLE t MODIFY x decimal(8, 4)").await;
    scene.forward(&steps[..2]).await;
    // The two words have the same CRC-32.
    scene.sql("SET sql_log_bin = 0; UPDATE t SET word = 'buckeroo'").await;
    let expected = scene.rows("SELECT word FROM t").await;

    scene.forward(&steps[2..]).await;
    assert_eq!(scene.rows("SELECT word FROM t").await, expected);
}
