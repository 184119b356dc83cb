//! A folder of plain SQL, handed in with the command that people use.

use lockstep_client::session::{Acknowledge, SessionOptions};
use lockstep_client::{Kind, Session, view};
use lockstep_core::Engine;
use lockstep_core::change::Status;
use lockstep_core::footprint::{Footprint, Object};
use lockstep_core::session::Compatibility;
use lockstep_database::plain::Value;
use lockstep_tests::agent::{ADMIN_TOKEN, program};
use lockstep_tests::cluster::{Cluster, node};
use lockstep_tests::plan::{ALL_PHASES, add_column, all_phases};
use lockstep_tests::traffic::Release;
use lockstep_tests::wait;
use std::path::Path;
use std::process::{Output, Stdio};

const EMAIL: &str = "ALTER TABLE users ADD COLUMN email varchar(200);
UPDATE users SET email = lower(mail);
CREATE INDEX users_by_email ON users (email);";

const ORDERS: &str = "CREATE TABLE orders (id integer PRIMARY KEY, note text NOT NULL);
INSERT INTO orders (id, note) VALUES (1, 'first'), (2, 'second');";

const RENAME: &str = "ALTER TABLE orders RENAME COLUMN note TO remark;";

/// Nobody but the server can say that this does not work.
const FAILS: &str = "-- lockstep: opaque
-- lockstep: revert SELECT 1
ALTER TABLE nobody ADD COLUMN phone text;";

const BREAKS_OFF: &str = "-- lockstep: opaque
-- lockstep: revert SELECT 1
SELECT pg_terminate_backend(pg_backend_pid());";

pub(crate) async fn a_folder_of_plain_sql_is_applied_in_order_and_once(engine: Engine) {
    let cluster = Cluster::start(engine, 3).await;
    let folder = tempfile::tempdir().expect("there is room for temporary files");
    for (name, sql) in [("0001_email", EMAIL), ("0002_orders", ORDERS), ("0003_remark", RENAME)] {
        std::fs::write(folder.path().join(format!("{name}.sql")), sql).expect("the folder is ours");
    }
    let applying = apply(&cluster, folder.path());
    let (applied, ()) = tokio::join!(applying, async {
        for earlier in ["0001_email", "0002_orders"] {
            cluster.wait_for(earlier, Status::Settled).await;
        }
        cluster.wait_for("0003_remark", Status::AwaitingApproval).await;
        cluster.client().await.approve("0003_remark").await.expect("an operator may approve");
    });
    assert_ok(&applied);
    for number in 1..=3 {
        let shard = cluster.shards.connect(&node(number)).await;
        let orders = shard.query("SELECT remark FROM orders ORDER BY id", &[]).await.expect("it has its new name");
        assert_eq!(orders, [[Value::from("first")], [Value::from("second")]]);
        let unfilled = "SELECT count(*) FROM users WHERE email IS NULL OR email <> lower(mail)";
        assert_eq!(shard.query(unfilled, &[]).await.expect("it is there"), [[Value::from(0)]]);
    }

    let again = apply(&cluster, folder.path()).await;
    assert_ok(&again);
    assert!(stderr(&again).contains("nothing is left to submit"), "{}", stderr(&again));

    std::fs::write(folder.path().join("0002_orders.sql"), format!("{ORDERS}\n-- and more")).expect("it is ours");
    let changed = apply(&cluster, folder.path()).await;
    assert!(!changed.status.success());
    assert!(stderr(&changed).contains("0002_orders.sql"), "{}", stderr(&changed));

    let path = folder.path().to_str().expect("a plain path");
    let (exit, told) = cluster.program(&["release", "add", "shop", "1", "--migrations", path]).await;
    assert!(exit == Some(7) && told.contains("0002_orders with another text"), "{exit:?}: {told}");

    let renumbered = folder.path().join("0009_email.sql");
    std::fs::write(&renumbered, EMAIL).expect("the folder is ours");
    let twice = apply(&cluster, &renumbered).await;
    assert!(stderr(&twice).contains("has the same text as change 0001_email"), "{}", stderr(&twice));
    std::fs::remove_file(renumbered).expect("the folder is ours");

    let fails = folder.path().join("0004_fails.sql");
    if engine == Engine::Postgres {
        std::fs::write(&fails, BREAKS_OFF).expect("the folder is ours");
        let refused = apply(&cluster, &fails).await;
        let is_interrupted = stderr(&refused).contains("the rehearsal was interrupted");
        assert!(refused.status.code() == Some(1) && is_interrupted, "{}", stderr(&refused));
    }
    std::fs::write(&fails, FAILS).expect("the folder is ours");
    let refused = apply(&cluster, &fails).await;
    assert!(!refused.status.success());
    assert!(stderr(&refused).contains("0004_fails fails on an empty copy of the schema"), "{}", stderr(&refused));
    let submitted = cluster.client().await.change("0004_fails").await;
    assert_eq!(submitted.expect_err("nothing was submitted").kind(), Kind::NotFound);
    cluster.finish().await;
}

/// MariaDB and MySQL: the index of a renamed column loses its comment. The new name that `as` asks for is no difference, and excuses none.
pub(crate) async fn another_schema_than_the_statements_give_is_not_submitted(engine: Engine) {
    const TABLE: &str = "CREATE TABLE notes (id int PRIMARY KEY, amount decimal(10,2), body varchar(50), KEY (body) COMMENT 'as typed');";
    const CENTS: &str =
        "-- lockstep: as cents using amount * 100 back cents / 100\nALTER TABLE notes MODIFY amount bigint;";
    let cluster = Cluster::start(engine, 1).await;
    let file = |name: &str, sql: &str| {
        let path = cluster.shards.directory().join(name);
        std::fs::write(&path, sql).expect("the folder is ours");
        path.to_str().expect("a plain path").to_owned()
    };
    assert_ok(&apply(&cluster, Path::new(&file("1_notes.sql", TABLE))).await);

    let (exit, told) = cluster.program(&["change", "plan", "--rehearse", &file("2_cents.sql", CENTS)]).await;
    assert!(exit == Some(0) && !told.contains("will differ"), "{exit:?}: {told}");

    let both = file("2_both.sql", &format!("{CENTS}\nALTER TABLE notes RENAME COLUMN body TO words;"));
    for command in [["change", "plan", "--rehearse", &both], ["change", "apply", "--yes", &both]] {
        let (exit, told) = cluster.program(&command).await;
        assert!(exit == Some(1) && told.contains("ends with another schema"), "{exit:?}: {told}");
    }
    let submitted = cluster.client().await.change("2_both").await;
    assert_eq!(submitted.expect_err("nothing was submitted").kind(), Kind::NotFound);

    let (exit, told) =
        cluster.program(&["change", "apply", "--yes", "--detach", "--accept-differences", &both]).await;
    assert_eq!(exit, Some(0), "{told}");
    cluster.wait_for("2_both", Status::AwaitingApproval).await;
    cluster.finish().await;
}

/// Each plans all files before the other has submitted any.
pub(crate) async fn two_pipelines_apply_one_folder(engine: Engine) {
    let cluster = Cluster::start(engine, 1).await;
    let folder = tempfile::tempdir().expect("there is room for temporary files");
    for (name, sql) in [("0001_email", EMAIL), ("0002_orders", ORDERS)] {
        std::fs::write(folder.path().join(format!("{name}.sql")), sql).expect("the folder is ours");
    }
    let (one, other) = tokio::join!(apply(&cluster, folder.path()), apply(&cluster, folder.path()));
    [one, other].iter().for_each(assert_ok);
    cluster.finish().await;
}

/// The second file copies a table. An index that came while the first one waited must not be lost in the copy.
pub(crate) async fn a_folder_is_planned_again_when_a_colleague_comes_between(engine: Engine) {
    let cluster = Cluster::start(engine, 1).await;
    let (folder, index) =
        (tempfile::tempdir().expect("there is room"), cluster.shards.directory().join("index.sql"));
    for (file, sql) in [
        (folder.path().join("1_drop.sql"), "ALTER TABLE users DROP COLUMN mail;"),
        (folder.path().join("2_rename.sql"), "ALTER TABLE users RENAME COLUMN name TO title;"),
        (index.clone(), "CREATE UNIQUE INDEX users_by_name ON users (name);"),
    ] {
        std::fs::write(file, sql).expect("the folder is ours");
    }
    let (applied, ()) = tokio::join!(apply(&cluster, folder.path()), async {
        cluster.wait_for("1_drop", Status::AwaitingApproval).await;
        assert_ok(&apply(&cluster, &index).await);
        for name in ["1_drop", "2_rename"] {
            cluster.wait_for(name, Status::AwaitingApproval).await;
            assert_eq!(cluster.program(&["change", "approve", name, "--all"]).await.0, Some(0));
        }
    });
    assert_ok(&applied);
    assert!(stderr(&applied).contains("planning again"), "{}", stderr(&applied));
    cluster.finish().await;
}

/// A release that does not know the new name keeps clients from being switched to it, when all copying is done.
pub(crate) async fn a_cancelled_copy_leaves_nothing_behind(engine: Engine) {
    const CHANGE: &str = "0001_full_name";
    let cluster = Cluster::start(engine, 2).await;
    let before = cluster.wait_status("a schema", |_| true).await.members[0].node.fingerprint.clone();
    let client = cluster.client().await;
    let mut release = SessionOptions::new("shop", "old", Compatibility::default());
    // It keeps the change at its second step.
    release.acknowledge = Acknowledge::callback(|announced| async move {
        if announced.version.0 > 1 {
            std::future::pending::<()>().await;
        }
        Ok(())
    });
    let release = Session::open(&client, release).await.expect("there is room for a client");
    let folder = tempfile::tempdir().expect("there is room for temporary files");
    let file = folder.path().join(format!("{CHANGE}.sql"));
    std::fs::write(&file, "ALTER TABLE users RENAME COLUMN name TO full_name;").expect("the folder is ours");
    let file = file.to_str().expect("a plain path");
    let (code, said) = cluster.program(&["change", "apply", "--yes", "--detach", file]).await;
    assert_eq!(code, Some(0), "{said}");
    let is_waited_for = |view: &view::Change| {
        let blockers = view.gate.iter().flat_map(|gate| &gate.gate.blockers);
        view.change.is_in_effect() && blockers.into_iter().any(|blocker| blocker.name == "shop/old")
    };
    cluster.wait_change(CHANGE, "it waits for the old release alone", is_waited_for).await;

    client.cancel(CHANGE, "changed our mind").await.expect("an operator may cancel");
    release.close().await.expect("an orderly end");
    let ended = cluster.wait_change(CHANGE, "it ends", |view| view.status.is_final()).await;
    assert!(!ended.change.is_in_effect(), "{ended:#?}");
    let after = cluster.wait_status("nothing is left to do", |status| status.gates.is_empty()).await;
    assert!(after.members.iter().all(|member| member.node.fingerprint == before), "the schema is what it was");

    // What others did meanwhile is no reason not to try again, unless the whole table is copied: the plan does not know the new column.
    cluster.submit(add_column("0002_phone", engine, "phone")).await;
    cluster.wait_for("0002_phone", Status::Settled).await;
    client.retry(CHANGE).await.expect("nothing of it is in effect");
    if engine == Engine::Sqlite {
        let ended = cluster.wait_for(CHANGE, Status::Reverted).await;
        assert!(format!("{ended:?}").contains("another one has altered table users"), "{ended:#?}");
    } else {
        cluster.wait_for(CHANGE, Status::AwaitingApproval).await;
    }
    cluster.finish().await;
}

/// While a renamed column keeps its old name, the files after it change the same table; the rename is rolled back after them.
pub(crate) async fn others_change_a_table_while_its_old_column_is_kept(engine: Engine) {
    let cluster = Cluster::start(engine, 2).await;
    let folder = tempfile::tempdir().expect("there is room for temporary files");
    let file = |name: &str, sql: &str| std::fs::write(folder.path().join(name), sql).expect("the folder is ours");
    file("0001_rename.sql", "ALTER TABLE users RENAME COLUMN name TO full_name;");
    file("0002_phone.sql", "ALTER TABLE users ADD COLUMN phone text;");
    file("0003_index.sql", "CREATE INDEX users_by_id ON users (id);");
    let (applied, ()) = tokio::join!(apply(&cluster, folder.path()), async {
        cluster.wait_for("0003_index", Status::Settled).await;
        cluster.wait_for("0001_rename", Status::AwaitingApproval).await;
        for number in 1..=2 {
            let shard = cluster.shards.connect(&node(number)).await;
            let written = shard.query("UPDATE users SET phone = '1', full_name = 'Ann' WHERE id = 1", &[]).await;
            written.expect("both columns exist");
        }
        // What has to do with the renamed column cannot be planned yet.
        file("0004_upper.sql", "UPDATE users SET name = upper(name);");
        let path = folder.path().join("0004_upper.sql");
        let path = path.to_str().expect("a plain path");
        let (exit, told) = cluster.program(&["change", "apply", "--yes", path]).await;
        let reason = "change 0001_rename also touches column";
        assert!(exit == Some(4) && told.contains(reason), "{exit:?}: {told}");
        let client = cluster.client().await;
        client.rollback("0001_rename", "changed our mind", false).await.expect("nobody depends on it");
    });
    assert!(!applied.status.success(), "the rename did not settle: {}", stderr(&applied));
    cluster.wait_for("0001_rename", Status::RolledBack).await;
    for number in 1..=2 {
        let shard = cluster.shards.connect(&node(number)).await;
        let rows = shard.query("SELECT name, phone FROM users WHERE id = 1", &[]).await;
        assert_eq!(rows.expect("both columns exist"), [[Value::from("Ann"), Value::from("1")]]);
    }
    cluster.client().await.rollback("0002_phone", "not needed", false).await.expect("nobody depends on it");
    cluster.wait_for("0002_phone", Status::RolledBack).await;
    cluster.finish().await;
}

/// While a backfill is half way, other tables are changed and rolled back, an agent is killed, and a node joins.
pub(crate) async fn others_settle_while_a_table_is_filled(engine: Engine) {
    let mut cluster = Cluster::start_with(engine, 2, 2_000, Default::default()).await;
    let (traffic, client) = (cluster.traffic("new", Release::New), cluster.client().await);
    let mut slow = all_phases(engine, 4);
    let names = ["users", "public.users", "public.users_keep_equal"].map(|name| Object::whole("object", name));
    slow.footprint = Some(Footprint::of(names.into(), [].into()));
    cluster.submit(slow).await;
    cluster.wait_stage(ALL_PHASES, "fill email", "executing").await;
    client.hold(ALL_PHASES, "operator", "however fast this machine is").await.expect("an operator may");

    let folder = tempfile::tempdir().expect("there is room for temporary files");
    let file = |name: &str, sql: &str| std::fs::write(folder.path().join(name), sql).expect("the folder is ours");
    file("0002_orders.sql", "CREATE TABLE orders (id integer PRIMARY KEY);");
    file("0003_total.sql", "ALTER TABLE orders ADD COLUMN total integer;");
    file("0004_index.sql", "CREATE INDEX by_total ON orders (total);");
    let path = folder.path().to_str().expect("a plain path");
    let (exit, told) = cluster
        .program(&["change", "apply", path, "--yes", "--no-rehearsal", "--canary", "--canary-soak", "1ms"])
        .await;
    assert_eq!(exit, Some(0), "{told}");
    cluster.kill(&node(2));
    cluster.start_agent(&node(2), &[]);
    cluster.join(&node(3)).await;
    let is_past_it =
        |member: &view::Member| member.node.is_active() && member.node.position.to_string() == "1, 3-5";
    cluster
        .wait_status("all hold what has passed the backfill", |status| {
            status.members.len() == 3 && status.members.iter().all(is_past_it)
        })
        .await;

    client.release(ALL_PHASES, "operator").await.expect("an operator may");
    let (exit, told) =
        cluster.program(&["change", "rollback", "0003_total", "--cascade", "--yes", "--reason", "unused"]).await;
    assert_eq!(exit, Some(0), "{told}");
    cluster.wait_for("0003_total", Status::RolledBack).await;
    // Its own validation has seen every row.
    cluster.wait_for(ALL_PHASES, Status::AwaitingApproval).await;
    let (exit, told) = cluster.program(&["change", "apply", path, "--yes"]).await;
    assert!(exit == Some(7) && told.contains("--skip 0003_total"), "{told}");
    let (exit, told) =
        cluster.program(&["change", "apply", path, "--yes", "--skip", "0003_total", "--skip", "0004_index"]).await;
    assert_eq!(exit, Some(0), "{told}");
    traffic.finish();
    cluster.finish().await;
}

async fn apply(cluster: &Cluster, folder: &Path) -> Output {
    let mut command = tokio::process::Command::new(program().unwrap_or_else(|error| panic!("{error:#}")));
    for agent in cluster.agents.values() {
        command.args(["--endpoint", &agent.client_address.to_string()]);
    }
    command
        .env("LOCKSTEP_TOKEN", ADMIN_TOKEN)
        .args(["change", "apply", "--yes"])
        .arg(folder)
        .stdin(Stdio::null())
        .kill_on_drop(true);
    command.output().await.expect("the program starts")
}

fn assert_ok(output: &Output) {
    assert!(output.status.success(), "{}", stderr(output));
}

fn stderr(output: &Output) -> String {
    String::from_utf8_lossy(&output.stderr).into_owned()
}

/// Another tool made what is there: Lockstep marks it, and runs what is new.
pub(crate) async fn migrations_of_another_tool_are_marked_and_not_run(engine: Engine) {
    let cluster = Cluster::start(engine, 2).await;
    let folder = tempfile::tempdir().expect("there is room for temporary files");
    let file = |name: &str, sql: &str| std::fs::write(folder.path().join(name), sql).expect("the folder is ours");
    file("0001_users.sql", "CREATE TABLE users (id bigint PRIMARY KEY, name text NOT NULL, mail text);");
    file("0002_email.sql", "ALTER TABLE users ADD COLUMN email text;");
    let path = folder.path().to_str().expect("a plain path");
    let (exit, told) = cluster.program(&["change", "baseline", path]).await;
    assert!(exit == Some(7) && told.contains("has no column") && told.contains("--to"), "{exit:?}: {told}");
    let (exit, told) = cluster.program(&["change", "baseline", path, "--to", "0001_users"]).await;
    assert_eq!(exit, Some(0), "{told}");
    assert_ok(&apply(&cluster, folder.path()).await);
    for number in 1..=2 {
        let shard = cluster.shards.connect(&node(number)).await;
        shard.query("SELECT email FROM users LIMIT 1", &[]).await.expect("what was new was run");
    }
    let (exit, told) = cluster.program(&["change", "baseline", path]).await;
    assert_eq!((exit, told.contains("nothing is left to mark")), (Some(0), true), "{told}");
    file("0003_index.sql", "CREATE INDEX by_id ON users (id);");
    let (exit, told) = cluster.program(&["change", "baseline", path]).await;
    assert!(exit == Some(7) && told.contains("has no index by_id"), "{exit:?}: {told}");
    cluster.finish().await;
}

/// The figures of a rehearsal travel with the change, and a canary gives the other node its time.
pub(crate) async fn a_sampled_change_shows_predicted_beside_observed(engine: Engine) {
    let cluster = Cluster::start(engine, 2).await;
    let folder = tempfile::tempdir().expect("there is room for temporary files");
    let file = folder.path().join("0001_email.sql");
    let sql = "ALTER TABLE users ADD COLUMN email text; UPDATE users SET email = lower(mail);";
    std::fs::write(&file, sql).expect("the folder is ours");
    let file = file.to_str().expect("a plain path");
    let run = async |arguments: &[&str]| {
        let (exit, told) = cluster.program(arguments).await;
        assert_eq!(exit, Some(0), "{told}");
        told
    };
    let rehearsed = run(&["change", "plan", file, "--rehearse"]).await;
    assert!(rehearsed.contains("every step works") && !rehearsed.contains("will take"), "{rehearsed}");
    let sampled = run(&["change", "plan", file, "--sample", "50"]).await;
    assert!(sampled.contains("locks  ") && sampled.contains("will take"), "{sampled}");

    run(&["change", "apply", file, "--sample", "50", "--yes"]).await;
    let shown = run(&["change", "show", "0001_email", "-v"]).await;
    let lines: Vec<&str> = shown.lines().collect();
    let is_pair =
        |pair: &[&str]| pair[0].contains("predicted: 2,000 rows") && pair[1].contains("observed: 2,000 rows");
    assert!(lines.windows(2).any(is_pair), "{shown}");

    let file = folder.path().join("0002_index.sql");
    std::fs::write(&file, "CREATE INDEX by_email ON users (email);").expect("the folder is ours");
    let (file, canary) = (file.to_str().expect("a plain path"), node(1));
    run(&["change", "apply", file, "--canary", &canary, "--canary-soak", "1h", "--yes", "--detach"]).await;
    wait::until("the other node has an expected time", async || {
        let shown = run(&["change", "show", "0002_index", "-v"]).await;
        if shown.contains(&format!("{}, expected: ", node(2))) { Ok(()) } else { Err(shown) }
    })
    .await;
    run(&["change", "cancel", "0002_index", "--reason", "seen enough"]).await;
    cluster.finish().await;
}
