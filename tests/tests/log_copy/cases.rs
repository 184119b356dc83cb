//! Which changes are copied, and what happens to a copy between two steps.

use super::scene::{PRIMARY, Scene, is_swap};
use lockstep_core::change::Spec;
use lockstep_core::{ChangeId, Engine, Step};
use lockstep_database::{Error, Limits};
use lockstep_planner::kept_data::Rollback;
use lockstep_planner::{Catalog, Target};
use lockstep_rehearsal::local_mysql::chosen;

const TABLE: &str = "DROP TABLE IF EXISTS t;
    CREATE TABLE t (id int AUTO_INCREMENT PRIMARY KEY, a int, b decimal(5, 1), mail varchar(50) UNIQUE, note text) CHARSET = utf8mb3;
    INSERT INTO t (id, a, mail) VALUES (1, 1, 'a'), (2, 2, 'b'), (3, 3, 'c')";
const ROWS: &str = "SELECT id, a, mail FROM t ORDER BY id";

#[tokio::test(flavor = "multi_thread")]
async fn one_copy_takes_all_that_goes_through_the_rows_on_mariadb_or_mysql() {
    let mut scene = Scene::start().await;
    for (before, change, copies) in [
        ("", "ALTER TABLE t ADD INDEX (a)", 0),
        ("", "ALTER TABLE t ADD INDEX (a), ALGORITHM = COPY", 1),
        ("", "-- lockstep: copy\nALTER TABLE t ENGINE = InnoDB", 1),
        (
            "",
            "ALTER TABLE t MODIFY id bigint NOT NULL AUTO_INCREMENT, MODIFY a bigint, ADD INDEX (a), ADD UNIQUE (b), ADD n int",
            1,
        ),
        ("", "ALTER TABLE t MODIFY a bigint; CREATE INDEX i ON t (a); ALTER TABLE t MODIFY b decimal(9, 2)", 1),
        ("", "ALTER TABLE t CONVERT TO CHARACTER SET utf8mb4 COLLATE utf8mb4_unicode_ci", 1),
        ("ADD FULLTEXT (note)", "ALTER TABLE t ADD n int; ALTER TABLE t ADD m int", 2),
        ("ROW_FORMAT = COMPRESSED", "ALTER TABLE t ADD n int", 1),
    ] {
        scene.sql(&format!("{TABLE}; ALTER TABLE t {before}")).await;
        let (schema, rows) = (scene.database.schema().await.unwrap(), scene.rows(ROWS).await);
        let steps = scene.plan(change).await;
        let names = Vec::from_iter(steps.iter().map(|step| &step.name));
        assert_eq!(steps.iter().filter(|step| is_swap(step)).count(), copies, "{change}: {names:?}");
        assert!(names.len() <= 10, "{names:?}");
        if !change.contains("UNIQUE") {
            assert_eq!(Spec::new("a", chosen(), steps.clone()).step_between_releases(), None, "{names:?}");
        }

        let reversible = &steps[..steps.len() - copies];
        scene.forward(reversible).await;
        scene.back(reversible).await;
        assert_eq!(scene.database.schema().await.unwrap().diff(&schema), [""; 0], "{change}");
        scene.forward(&steps).await;
        assert_eq!(scene.rows(ROWS).await, rows);
        let planned = scene.database.schema().await.unwrap();
        scene.sql(&format!("{TABLE}; ALTER TABLE t {before}; {change}")).await;
        assert_eq!(planned.diff(&scene.database.schema().await.unwrap()), [""; 0], "{change}");
    }

    scene.sql("CREATE TABLE no_rows (id int PRIMARY KEY, a int)").await;
    assert!(scene.plan("-- lockstep: copy\nALTER TABLE no_rows MODIFY a bigint").await.iter().any(is_swap));

    scene.sql(TABLE).await;
    let followed = scene.plan("ALTER TABLE t MODIFY a bigint; ALTER TABLE t ADD n int").await;
    assert_eq!(Spec::new("a", chosen(), followed).step_between_releases(), None);
    for (has_replicas, rows, is_copied) in
        [(true, 1_000_000, true), (true, 1_000, false), (false, 1_000_000, false)]
    {
        let edit = |catalog: &mut Catalog| {
            (catalog.mysql.has_log_readers, catalog.sizes.get_mut("t").unwrap().rows) = (has_replicas, rows)
        };
        assert_eq!(scene.plan_with("CREATE INDEX i ON t (a)", edit).await.iter().any(is_swap), is_copied);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn writes_that_the_log_hides_are_not_lost_on_mariadb_or_mysql() {
    let mut scene = Scene::start().await;
    // Before the comparison, and between it and the swap.
    for (early, late) in [
        ("SET sql_log_bin = 0; UPDATE t SET a = 7; SET sql_log_bin = 1", "DO 0"),
        ("DO 0", "TRUNCATE t; INSERT INTO t (a) VALUES (7)"),
        (
            "CREATE VIEW v AS SELECT a FROM t",
            "SET binlog_format = STATEMENT; UPDATE v SET a = 7; SET binlog_format = ROW; DROP VIEW v",
        ),
        ("XA START 'x'; UPDATE t SET a = 7; XA END 'x'; XA PREPARE 'x'", "XA COMMIT 'x'"),
        ("DO 0", "UPDATE t SET a = 7; FLUSH BINARY LOGS; DO SLEEP(1); PURGE BINARY LOGS BEFORE '2037-01-01'"),
        (
            "FLUSH BINARY LOGS",
            "UPDATE t SET mail = CONCAT(mail, id); FLUSH BINARY LOGS; UPDATE t SET mail = ELT(id, 'b', 'c', 'a')",
        ),
    ] {
        scene.sql(TABLE).await;
        let steps = scene.plan("-- lockstep: copy\nALTER TABLE t FORCE").await;
        scene.forward(&steps[..2]).await;
        scene.sql(early).await;
        scene.forward(&steps[2..3]).await;
        scene.sql(&format!("{late}; INSERT INTO t (id) VALUES (900); DELETE FROM t WHERE id = 900")).await;
        let rows = scene.rows(ROWS).await;
        scene.forward(&steps[3..]).await;
        assert_eq!(scene.rows(ROWS).await, rows, "{early}; {late}");
        scene.sql("INSERT INTO t () VALUES ()").await;
        assert!(scene.rows("SELECT max(id) FROM t").await.contains("901"));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_swap_waits_instead_of_losing_something_on_mariadb_or_mysql() {
    let mut scene = Scene::start().await;
    scene.sql(TABLE).await;
    let steps = scene.plan("ALTER TABLE t MODIFY a bigint, MODIFY b decimal(9, 3), ADD UNIQUE (a)").await;
    let at = steps.iter().position(is_swap).unwrap();
    scene.forward(&steps[..at]).await;
    let client = scene.shards.connect(PRIMARY).await;
    let forward = [
        ("UPDATE t SET a = 1 WHERE id = 3", "the row with id = 3", "UPDATE t SET a = id"),
        ("ALTER TABLE t ADD stray int", "column stray", "ALTER TABLE t DROP stray"),
        ("CREATE INDEX stray ON t (b)", "index stray", "DROP INDEX stray ON t"),
        ("BEGIN; SELECT count(*) INTO @seen FROM users", "would see outdated rows", "COMMIT"),
    ];
    let back = [
        ("UPDATE t SET a = 1 << 40 WHERE id = 2", "the row with id = 2", "UPDATE t SET a = id"),
        ("UPDATE t SET b = 1.234 WHERE id = 1", "would change a value", "UPDATE t SET b = 1.2"),
    ];
    for (action, troubles) in [(&steps[at].forward, &forward[..]), (steps[at].revert.as_ref().unwrap(), &back[..])]
    {
        let job = scene.job(&steps[at], action);
        for (trouble, expected, repair) in troubles {
            client.batch(trouble).await.unwrap();
            let outcome = scene.execute(&job).await;
            assert!(
                matches!(&outcome, Err(Error::Blocked { problem, .. }) if problem.contains(expected)),
                "{trouble}: {outcome:?}"
            );
            client.batch(repair).await.unwrap();
        }
        let rows = scene.rows(ROWS).await;
        scene.execute(&job).await.unwrap();
        assert_eq!(scene.rows(ROWS).await, rows);
    }

    let rename = scene.plan("ALTER TABLE t RENAME COLUMN note TO remark").await;
    scene.sql("REVOKE REPLICATION SLAVE ON *.* FROM lockstep@'127.0.0.1'").await;
    for (step, remedy) in [(&steps[0], "GRANT REPLICATION SLAVE"), (&rename[0], "log_bin_trust_function_creators")]
    {
        let obstacles = format!("{:?}", scene.database.preflight(step, &Limits::default()).await);
        assert!(obstacles.contains(remedy), "{obstacles}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn settings_of_mariadb_or_mysql() {
    let mut scene = Scene::start().await;
    scene.sql(&format!("{TABLE}; SET GLOBAL log_bin_trust_function_creators = 1")).await;
    scene
        .sql(match chosen() {
            Engine::Mysql => "SET GLOBAL sql_require_primary_key = 1",
            _ => "SET GLOBAL innodb_force_primary_key = 1",
        })
        .await;
    for (by_log, data_type) in [(true, "bigint"), (false, "bigint COMMENT 'again'")] {
        let change =
            format!("-- lockstep: copy\nALTER TABLE t MODIFY id {data_type} NOT NULL AUTO_INCREMENT, FORCE");
        let steps = scene.plan_with(&change, |catalog| catalog.mysql.copies_by_log = by_log).await;
        scene.forward(&steps).await;
    }

    if chosen() == Engine::Mariadb {
        scene.sql("INSTALL SONAME 'auth_ed25519'; ALTER USER lockstep@'127.0.0.1' IDENTIFIED VIA ed25519 USING PASSWORD('secret')").await;
        let dsn = scene.shards.dsn(PRIMARY).replace("//root@", "//lockstep:secret@");
        lockstep_database::connect(chosen(), &dsn).unwrap().ledger().await.unwrap();
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rollback_changes_no_value_and_leaves_a_usable_counter_on_mariadb_or_mysql() {
    let mut scene = Scene::start().await;
    for (old, new, fit, misfit) in [
        ("datetime", "datetime(6)", "'2020-01-02 03:04:05'", "'2020-12-31 23:59:59.7'"),
        ("date", "datetime", "'2020-01-02'", "'2020-01-02 03:04:05'"),
        ("float", "double", "0.1", "123456789.123"),
        ("binary(3)", "varbinary(9)", "'a'", "'a'"),
    ] {
        scene
            .sql(&format!(
                "CREATE TABLE t (id int AUTO_INCREMENT PRIMARY KEY, x {old}); INSERT INTO t VALUES (1, {fit})"
            ))
            .await;
        let steps =
            scene.plan(&format!("ALTER TABLE t MODIFY id bigint NOT NULL AUTO_INCREMENT, MODIFY x {new}")).await;
        let at = steps.iter().position(is_swap).unwrap();
        scene.forward(&steps[..=at]).await;
        scene
            .sql(&format!("INSERT INTO t VALUES (2, {misfit}), (1 << 40, NULL); DELETE FROM t WHERE id > 2"))
            .await;
        let job = scene.job(&steps[at], steps[at].revert.as_ref().unwrap());
        let outcome = scene.execute(&job).await;
        assert!(
            matches!(&outcome, Err(Error::Blocked { problem, .. }) if problem.contains("id = 2")),
            "{new}: {outcome:?}"
        );

        scene.sql("DELETE FROM t WHERE id = 2").await;
        scene.execute(&job).await.unwrap();
        scene.back(&steps[..at]).await;
        scene.sql("INSERT INTO t () VALUES (); DROP TABLE t").await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn transactions_on_different_rows_do_not_wait_during_a_copy_on_mariadb_or_mysql() {
    let mut scene = Scene::start().await;
    scene.sql("CREATE TABLE t (id int PRIMARY KEY, k int UNIQUE, v int); INSERT INTO t VALUES (1, 1, 0), (2, 2, 0), (3, 3, 0)").await;
    let steps = scene.plan("ALTER TABLE t MODIFY id bigint NOT NULL").await;
    scene.forward(&steps[..1]).await;

    let other = scene.shards.connect(PRIMARY).await;
    other.batch("SET innodb_lock_wait_timeout = 1; BEGIN; UPDATE t SET v = 1 WHERE id = 1").await.unwrap();
    scene.sql("BEGIN; DELETE FROM t WHERE id = 2; INSERT INTO t VALUES (4, 2, 0)").await;
    other.batch("UPDATE t SET v = 1 WHERE id = 3; COMMIT").await.unwrap();
    scene.sql("UPDATE t SET v = 2 WHERE id = 1; COMMIT").await;
    let rows = scene.rows("SELECT * FROM t").await;
    scene.forward(&steps[1..]).await;
    assert_eq!(scene.rows("SELECT * FROM t").await, rows);
}

#[test]
fn the_patch_level_decides_whether_a_drop_is_instant() {
    for (version, patch, expected) in [
        (800, 28, "DROP COLUMN `n`, ALGORITHM=INPLACE"),
        (800, 29, "DROP COLUMN `n`, ALGORITHM=INSTANT"),
        (901, 0, "> 247"),
    ] {
        let (target, mut catalog) = (Target { engine: Engine::Mysql, version }, Catalog::unknown());
        catalog.mysql.patch = patch;
        let plan = lockstep_planner::plan(target, "a.sql", "a", "ALTER TABLE t ADD n int", &mut catalog).unwrap();
        assert!(format!("{:?}", plan.change.steps).contains(expected), "{expected}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_table_of_myisam_is_refused_by_its_engine_on_mariadb_or_mysql() {
    let scene = Scene::start().await;
    scene.sql("CREATE TABLE t (id int NOT NULL, a int) ENGINE = MyISAM").await;
    let catalog = Catalog::of(scene.database.schema().await.unwrap(), Default::default());
    let target = Target { engine: chosen(), version: scene.database.sizes(None).await.unwrap().engine_version };
    for change in [
        "ALTER TABLE t ADD PRIMARY KEY (id)",
        "ALTER TABLE t ADD n int",
        "ALTER TABLE t DROP a",
        "ALTER TABLE t MODIFY a bigint",
        "CREATE INDEX i ON t (a)",
    ] {
        let refusal =
            lockstep_planner::plan(target, "a.sql", "a", change, &mut catalog.clone()).expect_err(change);
        assert!(refusal.to_string().contains("is not an InnoDB table"), "{change}: {refusal}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_swap_back_keeps_the_new_column_on_mariadb_or_mysql() {
    let mut scene = Scene::start().await;
    scene.sql(&format!("{TABLE}; ALTER TABLE t ROW_FORMAT = COMPRESSED")).await;
    let steps = scene.plan("ALTER TABLE t ADD n int").await;
    let reversible = &steps[..steps.len() - 1];
    scene.forward(reversible).await;
    scene.sql("UPDATE t SET n = 7 WHERE id = 2").await;

    let mut reverts = Rollback::of(chosen(), ChangeId(1), reversible).reverts;
    let keeping = |step: &Step| Step {
        revert: reverts.remove(&step.name).map(|one| one.action).or(step.revert.clone()),
        ..step.clone()
    };
    scene.back(&Vec::from_iter(reversible.iter().map(keeping))).await;
    let kept = scene.rows("SHOW TABLES LIKE 'lockstep_kept%'").await;
    let kept = kept
        .split(|letter: char| !letter.is_alphanumeric() && letter != '_')
        .find(|word| word.starts_with("lockstep_kept"));
    let expected = scene.rows("SELECT id, id + 5 FROM t WHERE id = 2").await;
    assert_eq!(scene.rows(&format!("SELECT id, n + 0 FROM {}", kept.unwrap())).await, expected);
}
