//! Clusters that the program of commit 72faaf5 wrote are migrated, and scripts for that program keep working.

use crate::unmigrated::{Fixture, Ran, files, fixtures};
use lockstep_core::Engine;
use lockstep_database::plain::{self, Value as Cell};
use lockstep_tests::wait;
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::Command;

const USAGE: i32 = 2;
const CONFLICT: i32 = 7;

#[test]
fn the_fixtures_are_unchanged() {
    let checked =
        Ran::of(Command::new("sha256sum").args(["--check", "SHA256SUMS"]).current_dir(fixtures())).succeeds();
    assert_eq!(checked.stdout.lines().count() + 1, files(&fixtures()).len(), "a file is missing in SHA256SUMS");
}

#[tokio::test]
async fn a_cluster_on_sqlite_is_migrated() {
    is_migrated(Fixture::unpack("sqlite", Engine::Sqlite).await).await;
}

#[tokio::test]
async fn a_cluster_on_postgres_is_migrated() {
    is_migrated(Fixture::unpack("postgres", Engine::Postgres).await).await;
}

#[tokio::test]
async fn a_cluster_on_mariadb_is_migrated() {
    let fixture = Fixture::unpack("mariadb", Engine::Mariadb).await;
    // DDL commits by itself here: a conversion was killed half-way.
    fixture.sql("shard-2", "CREATE INDEX by_fence ON lockstep_ledger (fence); DROP TRIGGER lockstep_fence").await;
    is_migrated(fixture).await;
}

async fn is_migrated(mut fixture: Fixture) {
    let ran = fixture.run_at(1, "agent --cluster-bootstrap --data-dir empty");
    ran.fails(
        CONFLICT,
        "has the first format (commit 72faaf5); stop its agent, and convert it with `lockstep cluster migrate`",
    );
    let rows = ledger_rows(&fixture).await;

    let status = fixture.migrate_and_start().await;
    assert!(status.members.iter().all(|member| member.node.drift.is_none()), "{status:#?}");
    assert_eq!(ledger_rows(&fixture).await, rows);
    check_ledger_rules(&fixture).await;
    check_history(&fixture);

    let folder = fixture.path("migrations");
    fs::create_dir(&folder).unwrap();
    for (name, content) in files(&fixture.source.join("migrations")) {
        fs::write(folder.join(name), content).unwrap();
    }
    let applied = fixture.call("change apply migrations --yes").succeeds();
    assert_eq!(applied.stderr.matches("has not changed since").count(), 4, "{applied:#?}");

    fixture.call("change rollback 0008_note --reason unused").succeeds();
    fixture.call("change wait 0008_note --for rolled-back").succeeds();
    fs::write(fixture.path("0009_remark.sql"), "ALTER TABLE orders ADD COLUMN remark varchar(20);").unwrap();
    fixture.call("change apply 0009_remark.sql --yes --no-rehearsal").succeeds();
    for name in ["shard-1", "shard-2"] {
        let database = fixture.shards.connect(name).await;
        database.batch("SELECT remark FROM orders").await.expect("the new change has run");
        database.batch("SELECT note FROM orders").await.expect_err("the old change is rolled back");
    }
}

fn ledger_table(fixture: &Fixture) -> &'static str {
    if fixture.shards.engine == Engine::Postgres { "lockstep.ledger" } else { "lockstep_ledger" }
}

async fn ledger_rows(fixture: &Fixture) -> Vec<Vec<Cell>> {
    let columns = "version, hash, step_name, state, kind, fence, rows_done, rows_written, batches";
    let sql = format!("SELECT {columns} FROM {} ORDER BY version", ledger_table(fixture));
    fixture.shards.connect("shard-2").await.query(&sql, &[]).await.unwrap()
}

/// A converted ledger guards the fence of each row, and takes accepted versions.
async fn check_ledger_rules(fixture: &Fixture) {
    let ledger = ledger_table(fixture);
    let agent = plain::connect(fixture.shards.engine, &fixture.shards.agent_dsn("shard-2")).await.unwrap();
    let accept = format!("BEGIN; UPDATE {ledger} SET state = 'accepted', kind = 'accept'; ROLLBACK");
    agent.batch(&accept).await.unwrap();
    let refused = agent.batch(&format!("UPDATE {ledger} SET fence = 0")).await.unwrap_err();
    assert!(refused.to_string().contains("a fence never goes down"), "{refused}");
}

/// Today's program answers what the old one did.
fn check_history(fixture: &Fixture) {
    let check = |words: &str| assert_kept(&fixture.answer(words), &fixture.call(words).json(), words);
    check("change list");
    check("version list");
    for change in fixture.answer("change list").as_array().unwrap() {
        check(&format!("change show {}", change["name"].as_str().unwrap()));
    }

    let Value::Array(mut audit) = fixture.call("cluster audit").json() else { panic!("the audit log is a list") };
    let migration = audit.iter().position(|record| record["reason"] == "migration from the first format");
    let kept = audit.split_off(migration.expect("the migration is in the audit log") + 1);
    let mut expected = fixture.answer("cluster audit").to_string().replace(" joins as", " as");
    for (old, new) in
        [("\"node ", "\"add node "), ("\"hold change", "\"pause change"), ("\"release ", "\"resume ")]
    {
        expected = expected.replace(&format!("\"action\":{old}"), &format!("\"action\":{new}"));
    }
    assert_kept(&serde_json::from_str(&expected).unwrap(), &kept.into(), "cluster audit");
}

/// Every key of `old` is in `new`, with the same value.
fn assert_kept(old: &Value, new: &Value, path: &str) {
    /// The log has moved on, nodes have new ids, and the steps of rollbacks and retries no longer count.
    const CHANGED: [&str; 4] = ["revision", "node_names", "steps_total", "steps_settled"];
    match (old, new) {
        (Value::Object(old), Value::Object(new)) => {
            for (key, value) in old.iter().filter(|(key, _)| !CHANGED.contains(&key.as_str())) {
                let path = format!("{path} .{key}");
                let found = match (key.as_str(), new.get("write")) {
                    ("set", Some(write)) => write.get("set").or(write.get("copy")),
                    _ => new.get(key),
                };
                assert_kept(value, found.unwrap_or_else(|| panic!("{path} is missing")), &path);
            }
        }
        (Value::Array(old), Value::Array(new)) if old.len() == new.len() => {
            old.iter().zip(new).for_each(|(old, new)| assert_kept(old, new, path));
        }
        _ => assert_eq!(old, new, "{path}"),
    }
}

/// The changes, the version log and the audit log up to the migration, from a backup of a migrated agent.
fn stored_history(fixture: &Fixture, number: usize) -> [Value; 3] {
    let file = format!("{number}.backup");
    fixture.run_at(number, &format!("cluster backup {file}")).succeeds();
    let backup = fs::read_to_string(fixture.path(&file)).unwrap();
    let mut state = serde_json::from_str::<Value>(backup.lines().next().unwrap()).unwrap()["state"].take();
    assert_eq!(state["audit"].as_array_mut().unwrap().pop().unwrap()["action"]["kind"], "recover");
    ["changes", "log", "audit"].map(|key| state[key].take())
}

#[tokio::test]
async fn a_snapshot_with_its_tail_gives_the_history_of_the_whole_log() {
    let fixture = Fixture::unpack("sqlite", Engine::Sqlite).await;
    let histories = [1, 2, 3].map(|number| {
        fixture.run_at(number, "cluster migrate --first").succeeds();
        stored_history(&fixture, number)
    });
    assert_eq!(histories[1], histories[0]);
    assert_eq!(histories[2], histories[0]);
}

#[tokio::test]
async fn a_migration_that_is_killed_is_finished_by_the_next() {
    let mut histories = Vec::new();
    for checkpoint in 1.. {
        let fixture = Fixture::unpack("sqlite", Engine::Sqlite).await;
        let data = fixture.agent(3).data_directory();
        let mut old_files = files(&data);
        old_files.remove(Path::new("LOCK"));

        let mut command = fixture.command_at(3, "cluster migrate --first");
        let was_killed =
            Ran::of(command.env("LOCKSTEP_FAILPOINT", format!("migrate:{checkpoint}"))).code.is_none();
        if was_killed {
            fixture.run_at(3, "cluster backup early").fails(CONFLICT, "run `lockstep cluster migrate`");
        }
        fixture.run_at(3, "cluster migrate --first").succeeds();
        assert!(files(&data.join("format-1")) == old_files, "the old files are not kept at {checkpoint}");
        histories.push(stored_history(&fixture, 3));
        if !was_killed {
            break;
        }
    }
    assert!(histories.len() > 10, "the program has no failpoints");
    assert!(histories.iter().all(|history| *history == histories[0]));
}

#[tokio::test]
async fn commands_name_the_first_format_and_write_nothing() {
    let fixture = Fixture::unpack("sqlite", Engine::Sqlite).await;
    fixture.run_at(2, "cluster migrate --first").succeeds();
    fixture.run_at(2, "cluster backup backup").succeeds();

    let before = files(&fixture.agent(1).data_directory());
    for words in
        ["agent", "cluster backup other", "cluster recover --reason lost", "cluster restore backup --reason lost"]
    {
        fixture.run_at(1, words).fails(CONFLICT, "has the first format (commit 72faaf5)");
    }
    let checked = fixture.run_at(1, "cluster migrate --first --dry-run --output json").succeeds().json();
    assert_eq!(checked["history"]["versions"], fixture.answer("version list").as_array().unwrap().len());
    assert_unchanged(&fixture, &before).await;
}

async fn assert_unchanged(fixture: &Fixture, before: &BTreeMap<PathBuf, Vec<u8>>) {
    assert!(files(&fixture.agent(1).data_directory()) == *before, "the data directory has changed");
    fixture.sql("shard-1", "SELECT fence FROM lockstep_meta").await;
}

#[tokio::test]
async fn running_agents_and_unfinished_changes_are_refused_by_name() {
    let fixture = Fixture::unpack("unfinished", Engine::Sqlite).await;
    let before = files(&fixture.agent(1).data_directory());
    let address = fixture.answer("node list")[1]["addresses"]["peer"].as_str().unwrap().to_owned();
    let port = wait::until("the old address of shard-2 is free", async || TcpListener::bind(&address)).await;

    // The peer port of an old agent accepted plain text, as today's client port does on loopback.
    let running = new_cluster().await;
    for (target, connections, words, refusal) in [
        (running.agent(1).client_address, 1, "cluster migrate --first", "agents are still running: shard-2;"),
        (running.agent(1).peer_address, 2, "cluster migrate --first", "already migrated and running: shard-2;"),
        (running.agent(1).peer_address, 1, "cluster migrate", "not finished: 0001_users_email, 0002_orders;"),
    ] {
        let port = port.try_clone().unwrap();
        std::thread::spawn(move || (0..connections).for_each(|_| drop(forward_one_connection(&port, target))));
        fixture.run_at(1, words).fails(CONFLICT, refusal);
    }
    let lock = File::open(fixture.agent(1).data_directory().join("LOCK")).unwrap();
    lock.lock().unwrap();
    fixture.run_at(1, "cluster migrate").fails(CONFLICT, "agents are still running: shard-1;");
    assert_unchanged(&fixture, &before).await;
}

fn forward_one_connection(port: &TcpListener, target: SocketAddr) -> io::Result<u64> {
    let (caller, agent) = (port.accept()?.0, TcpStream::connect(target)?);
    std::thread::scope(|scope| {
        scope.spawn(|| io::copy(&mut &agent, &mut &caller).and_then(|_| caller.shutdown(Shutdown::Write)));
        io::copy(&mut &caller, &mut &agent)
    })
}

#[tokio::test]
async fn a_forgotten_first_is_named_and_can_be_added() {
    let mut fixture = Fixture::unpack("sqlite", Engine::Sqlite).await;
    fixture.run_at(1, "cluster migrate").succeeds();
    fixture.run_at(1, "agent --cluster-bootstrap").fails(CONFLICT, "run `lockstep cluster migrate --first`");
    fixture.migrate_and_start().await;
    check_history(&fixture);
}

#[tokio::test]
async fn a_database_that_does_not_fit_is_refused() {
    let fixture = Fixture::unpack("sqlite", Engine::Sqlite).await;
    let before = files(&fixture.agent(1).data_directory());

    fixture.run_at(1, "cluster migrate --name shard-2").fails(CONFLICT, "belongs to node shard-1");
    fixture.run_at(1, "cluster migrate --first --data-dir .").fails(USAGE, "holds no cluster of the first format");
    fixture.run_at(1, "cluster migrate --first --database-role replica").fails(USAGE, "node shard-1 is a replica");
    fixture
        .run_at(1, "cluster migrate --database-dsn shard-2.sqlite")
        .fails(CONFLICT, "is not that of node shard-1");

    let claim = File::create(fixture.path("shard-1.sqlite.lockstep-lock")).unwrap();
    claim.lock().unwrap();
    fixture.run_at(1, "cluster migrate").fails(CONFLICT, "shard-1");
    claim.unlock().unwrap();

    let newest = "version = (SELECT max(version) FROM lockstep_ledger)";
    fixture.sql("shard-1", &format!("UPDATE lockstep_ledger SET state = 'claimed' WHERE {newest}")).await;
    fixture.run_at(1, "cluster migrate").fails(CONFLICT, "is half done in the database of node shard-1");
    fixture.sql("shard-1", &format!("DELETE FROM lockstep_ledger WHERE {newest}")).await;
    fixture.run_at(1, "cluster migrate").fails(CONFLICT, "does not match the version log");
    assert_unchanged(&fixture, &before).await;
}

#[tokio::test]
async fn drift_of_the_first_database_is_named_and_needs_consent() {
    let fixture = Fixture::unpack("sqlite", Engine::Sqlite).await;
    let before = files(&fixture.agent(1).data_directory());
    fixture.sql("shard-1", "ALTER TABLE plans ADD COLUMN price integer").await;
    let drift = "the database has drift: column plans.price is not expected (it is column integer); undo it";
    fixture.run_at(1, "cluster migrate --first").fails(CONFLICT, drift);
    assert_unchanged(&fixture, &before).await;

    fixture.run_at(1, "cluster migrate --first --accept-schema --actor on-call").succeeds();
    fixture.run_at(1, "cluster backup backup").succeeds();
    let recorded = r#""actor":"on-call","action":{"kind":"recover","agent":"shard-1"},"reason":"migration from the first format; accepted drift in column plans.price""#;
    assert!(fs::read_to_string(fixture.path("backup")).unwrap().contains(recorded));

    // Without the old definitions, another spelling cannot be told from drift.
    let data = fixture.agent(2).data_directory();
    fs::remove_file(data.join("fitting-schema.json")).unwrap();
    fixture.run_at(2, "cluster migrate --first").fails(CONFLICT, "the database may have drift");
}

#[tokio::test]
async fn drift_of_another_database_shows_when_it_has_joined() {
    let mut fixture = Fixture::unpack("sqlite", Engine::Sqlite).await;
    fixture.sql("shard-2", "CREATE INDEX by_hand ON users (email)").await;
    // The data directory of an agent is lost.
    let lost = fixture.agent(3).data_directory();
    fs::remove_dir_all(&lost).and_then(|()| fs::create_dir(&lost)).unwrap();

    let status = fixture.migrate_and_start().await;
    let drifts: Vec<_> =
        status.members.iter().map(|member| member.node.drift.as_ref().map(ToString::to_string)).collect();
    assert!(matches!(&drifts[..], [None, Some(drift), None] if drift.contains("drift in users")), "{drifts:?}");
}

#[tokio::test]
async fn a_new_node_joins_as_a_copy_and_never_runs_old_steps() {
    let mut fixture = Fixture::unpack("sqlite", Engine::Sqlite).await;
    fixture.run_at(1, "cluster migrate --first").succeeds();
    fixture.start_first(&[]);
    for (copy, sql) in [
        ("shard-4", "DROP TABLE lockstep_ledger; DROP TABLE lockstep_meta"),
        ("shard-5", "UPDATE lockstep_meta SET database_id = 'shard-5'"),
    ] {
        fixture.sql("shard-1", &format!("VACUUM INTO '{}'", fixture.shards.dsn(copy))).await;
        fixture.sql(copy, sql).await;
        fixture.add_agent();
    }
    fixture.wait_active(1).await;

    fixture.join(4).await;
    let refusal = "(a schema from before the migration)";
    wait::until("shard-4 is refused", async || match fixture.agent(4).log() {
        log if log.contains(refusal) => Ok(()),
        log => Err(log),
    })
    .await;
    fixture.join(5).await;
    fixture.wait_active(2).await;
}

/// A new cluster of one agent.
async fn new_cluster() -> Fixture {
    let mut fixture = Fixture::unpack("unfinished", Engine::Sqlite).await;
    fs::remove_dir_all(fixture.agent(1).data_directory()).unwrap();
    fs::remove_file(fixture.shards.dsn("shard-1")).unwrap();
    fixture.shards.create("shard-1", 5).await;
    fixture.start_first(&[("LOCKSTEP_CLUSTER_BOOTSTRAP", "true")]);
    fixture.wait_active(1).await;
    fixture
}
