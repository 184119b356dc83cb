//! A table of MariaDB or MySQL is copied as a whole while clients write it as fast as they can: as far as there is a way back, back, and
//! through. No statement fails, no row is lost, doubled or altered.

use anyhow::{Context as _, Result, ensure};
use lockstep_core::Engine;
use lockstep_core::step::Action;
use lockstep_database::Limits;
use lockstep_database::plain::{Connection, Value};
use lockstep_planner::Target;
use lockstep_rehearsal::local_mysql::chosen;
use lockstep_tests::golden::{Golden, Ground, Stand};
use lockstep_tests::solo::Solo;
use lockstep_tests::wait::until;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

const WRITERS: u64 = 3;

/// Each writer has numbers of its own: more than this many times its own number.
const ROOM: u64 = 1_000;

/// Writes that must have been made between two steps.
const WRITES_BETWEEN_STEPS: u64 = 40;

/// A row as its writer knows it: name and mail.
type Row = (String, Option<String>);

struct Writer {
    connection: Connection,
    number: u64,
    rows: BTreeMap<u64, Row>,
    random: u64,
}

impl Writer {
    fn below(&mut self, end: u64) -> u64 {
        self.random = self.random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.random >> 33) % end
    }

    fn any_id(&mut self) -> u64 {
        self.number * ROOM + self.below(60)
    }

    fn any_row(&mut self, id: u64) -> Row {
        let mail = self.below(3);
        let mail = (mail > 0).then(|| format!("{id}.{mail}@example.org"));
        (format!("n{}", self.below(100)), mail)
    }

    async fn run(&mut self, sql: &str) -> Result<()> {
        self.connection.execute(sql, &[]).await.map(drop).with_context(|| sql.to_owned())
    }

    /// One statement of any kind.
    async fn write(&mut self) -> Result<()> {
        let id = self.any_id();
        let (name, mail) = self.any_row(id);
        let text = mail.as_ref().map_or_else(|| "NULL".to_owned(), |mail| format!("'{mail}'"));
        let is_there = self.rows.contains_key(&id);
        match self.below(7) {
            0 => {
                self.run(&format!("DELETE FROM users WHERE id = {id}")).await?;
                self.rows.remove(&id);
                return Ok(());
            }
            1 => self.run(&format!("REPLACE INTO users (id, name, mail) VALUES ({id}, '{name}', {text})")).await?,
            2 if is_there => {
                // Its key moves.
                let to = self.any_id();
                if self.rows.contains_key(&to) {
                    return Ok(());
                }
                let sql = format!("UPDATE users SET id = {to}, name = '{name}', mail = NULL WHERE id = {id}");
                self.run(&sql).await?;
                self.rows.remove(&id);
                self.rows.insert(to, (name, None));
                return Ok(());
            }
            3 if is_there => {
                let sql = format!("UPDATE users SET name = '{name}', mail = {text} WHERE id = {id}");
                self.run(&sql).await?;
            }
            5 if is_there => {
                // The second changes nothing, so the server leaves `seen` as it is.
                self.run(&format!("UPDATE users SET seen = '2020-01-01 00:00:00' WHERE id = {id}")).await?;
                self.run(&format!("UPDATE users SET name = name WHERE id = {id}")).await?;
                return Ok(());
            }
            4 if !is_there => {
                self.run(&format!("INSERT INTO users (id, name, mail) VALUES ({id}, '{name}', {text})")).await?;
            }
            _ => {
                let sql = format!(
                    "INSERT INTO users (id, name, mail) VALUES ({id}, '{name}', {text}) ON DUPLICATE KEY UPDATE name = '{name}', \
                     mail = {text}"
                );
                self.run(&sql).await?;
            }
        }
        self.rows.insert(id, (name, mail));
        Ok(())
    }
}

/// What all writers know is what the table holds.
async fn compare(connection: &Connection, writers: &[Writer]) -> Result<()> {
    let sql = format!("SELECT id, name, mail FROM users WHERE id >= {ROOM} ORDER BY id");
    let found = connection.query(&sql, &[]).await?;
    let mut rows = BTreeMap::new();
    for row in found {
        let id = u64::try_from(row[0].as_integer().context("a number")?)?;
        let text = |value: &Value| value.as_text().map(str::to_owned);
        ensure!(
            rows.insert(id, (text(&row[1]).unwrap_or_default(), text(&row[2]))).is_none(),
            "{id} is there twice"
        );
    }
    let known: BTreeMap<u64, Row> = writers.iter().flat_map(|writer| writer.rows.clone()).collect();
    let lost: Vec<_> = known.iter().filter(|(id, row)| rows.get(id) != Some(row)).collect();
    let unknown: Vec<_> = rows.iter().filter(|(id, _)| !known.contains_key(id)).collect();
    ensure!(
        lost.is_empty() && unknown.is_empty(),
        "lost or altered: {lost:?}\nnot written by anybody: {unknown:?}"
    );
    Ok(())
}

/// Runs an action while the writers write, and until each has written some more.
async fn among_writes(
    stand: &mut Stand,
    writers: Vec<Writer>,
    name: &str,
    action: &Action,
) -> Result<Vec<Writer>> {
    let (stop, written) = (Arc::new(AtomicBool::new(false)), Arc::new(AtomicU64::new(0)));
    let at_work = writers.into_iter().map(|mut writer| {
        let (stop, written) = (Arc::clone(&stop), Arc::clone(&written));
        tokio::spawn(async move {
            while !stop.load(Ordering::SeqCst) || written.load(Ordering::SeqCst) < WRITES_BETWEEN_STEPS {
                writer.write().await?;
                written.fetch_add(1, Ordering::SeqCst);
            }
            Ok::<Writer, anyhow::Error>(writer)
        })
    });
    let at_work: Vec<_> = at_work.collect();
    let executed = stand.execute(name, action).await;
    stop.store(true, Ordering::SeqCst);
    let mut writers = Vec::new();
    for task in at_work {
        writers.push(task.await?.with_context(|| format!("a client, while `{name}` ran"))?);
    }
    executed.with_context(|| name.to_owned())?;
    Ok(writers)
}

async fn play(ground: &Ground, golden: &str) -> Result<()> {
    // MySQL's own of this name is about another table.
    let golden = Golden::named(Engine::Mariadb, golden)?;
    let database = format!("{}_writes", golden.name);
    let (mut stand, mut plan) = golden.stand(ground, &database).await?;
    for step in &mut plan.change.steps {
        for action in [Some(&mut step.forward), step.revert.as_mut()].into_iter().flatten() {
            if let Action::Backfill(backfill) = action {
                backfill.batch_rows_max = 3;
            }
        }
    }
    let mut writers = Vec::new();
    for number in 1..=WRITERS {
        let connection = stand.application().await?;
        writers.push(Writer { connection, number, rows: BTreeMap::new(), random: number });
    }
    let reader = stand.application().await?;
    let steps = plan.change.steps;
    let back_until = steps.iter().position(|step| step.revert.is_none()).unwrap_or(steps.len());
    let forward = |until: usize| steps[..until].iter().map(|step| (&step.name, step.forward.clone()));
    let back =
        steps[..back_until].iter().rev().map(|step| (&step.name, step.revert.clone().unwrap_or(Action::Nothing)));
    for (name, action) in forward(back_until).chain(back).chain(forward(steps.len())) {
        writers = among_writes(&mut stand, writers, name, &action).await?;
        compare(&reader, &writers).await.with_context(|| format!("after `{name}`"))?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_gets_another_type() {
    let target = Target { engine: chosen(), version: 0 };
    let ground = tokio::task::spawn_blocking(move || Ground::start(target)).await.expect("the server starts");
    let ground = ground.of_own_version().await.expect("the server says its version");
    play(&ground, "copy_key_bigint").await.unwrap_or_else(|error| panic!("{error:?}"));
}

/// A transaction with a snapshot of the empty copy would see none of its rows, wherever its session is.
#[tokio::test(flavor = "multi_thread")]
async fn the_swap_waits_for_old_transactions_of_any_database() {
    let target = Target { engine: chosen(), version: 0 };
    let ground = tokio::task::spawn_blocking(move || Ground::start(target)).await.expect("the server starts");
    let ground = ground.of_own_version().await.expect("the server says its version");
    let golden = Golden::named(Engine::Mariadb, "copy_key_bigint").expect("the golden exists");
    for (database, enter) in [
        ("same", "DO 0"),
        ("another", "USE information_schema"),
        ("none", "CREATE DATABASE gone; USE gone; DROP DATABASE gone"),
    ] {
        let (mut stand, plan) = golden.stand(&ground, database).await.expect("there is a plan");
        let steps = &plan.change.steps;
        let swap = steps.iter().position(|step| step.is_point_of_no_return).expect("there is a swap");
        stand.execute(&steps[0].name, &steps[0].forward).await.expect("the copy is made");
        // Only an administrator can leave a session without a default database.
        let client = ground.administrator(database).await.expect("it gets in");
        client.batch(&format!("{enter}; START TRANSACTION WITH CONSISTENT SNAPSHOT")).await.expect("it begins");
        let id = client.query("SELECT CONNECTION_ID()", &[]).await.expect("it has one")[0][0].as_integer();
        let remedy = format!("KILL {}", id.expect("it is a number"));
        for step in &steps[1..swap] {
            stand.execute(&step.name, &step.forward).await.expect("the step works");
        }
        let obstacles =
            async || format!("{:?}", stand.database().preflight(&steps[swap], &Limits::default()).await);
        let found = obstacles().await;
        assert!(found.contains(&remedy), "{database}: {found}");
        client.batch("COMMIT").await.expect("it ends");
        until("the swap is free", || async {
            Some(obstacles().await).filter(|found| found != "[]").map_or(Ok(()), Err)
        })
        .await;
    }
}

/// A batch meets a row that a client holds, and the client then inserts: it needs the copy's AUTO-INC lock.
#[tokio::test(flavor = "multi_thread")]
async fn a_batch_does_not_deadlock_a_client() {
    let target = Target { engine: chosen(), version: 0 };
    let ground = tokio::task::spawn_blocking(move || Ground::start(target)).await.expect("the server starts");
    let ground = ground.of_own_version().await.expect("the server says its version");
    let rows = vec!["(0)"; 400].join(", ");
    let before =
        format!("CREATE TABLE t (id int AUTO_INCREMENT PRIMARY KEY, v int); INSERT INTO t (v) VALUES {rows};");
    let golden = Golden::of("counting", &before, "ALTER TABLE t MODIFY id bigint NOT NULL AUTO_INCREMENT;");
    let (stand, plan) = golden.stand(&ground, "counting").await.expect("there is a plan");
    let client = stand.application().await.expect("clients get in");
    let node = Solo::start(stand.shared()).await.expect("the node starts");
    let is_done = AtomicBool::new(false);
    let change = async {
        let applied = node.desk().apply_up_to_contract(plan.change).await;
        is_done.store(true, Ordering::SeqCst);
        applied
    };
    let writes = async {
        for id in (300..400).cycle().take_while(|_| !is_done.load(Ordering::SeqCst)) {
            let update = format!("UPDATE t SET v = v + 1 WHERE id = {id}");
            for sql in ["BEGIN", &update, "DO SLEEP(0.02)", "INSERT INTO t (v) VALUES (1)", "COMMIT"] {
                client.batch(sql).await.expect("no statement of a client fails");
            }
        }
    };
    tokio::join!(change, writes).0.expect("the copy is whole");
}

/// Writes in transactions whose snapshots are older than several writes of others.
struct LateWriters {
    connections: Vec<Connection>,
    written: i64,
}

impl LateWriters {
    const BEGIN: &str = "START TRANSACTION WITH CONSISTENT SNAPSHOT";

    /// Writes until `is_done`; then each connection writes once more.
    async fn write_until(&mut self, is_done: &AtomicBool) -> Result<()> {
        let mut is_last = false;
        while !is_last {
            is_last = is_done.load(Ordering::SeqCst);
            for connection in &self.connections {
                let id = self.written + 1;
                let write = format!(
                    "INSERT INTO t VALUES ({id}, ''); UPDATE t SET trail = concat(trail, '-') WHERE id = {id}; COMMIT"
                );
                match connection.batch(&write).await {
                    Ok(()) => self.written = id,
                    // As docs/engines/mariadb.md demands of applications.
                    Err(error) if error.to_string().contains("1213") => connection.batch("ROLLBACK").await?,
                    Err(error) => return Err(error.into()),
                }
                if !is_last {
                    connection.batch(Self::BEGIN).await?;
                }
            }
        }
        Ok(())
    }
}

/// Up to the step that gives the triggers their names, that step back, and through.
#[tokio::test(flavor = "multi_thread")]
async fn triggers_fire_once_and_in_order_for_older_transactions() -> Result<()> {
    const BEFORE: &str = "CREATE TABLE audit (id int, trail varchar(20));
        CREATE TABLE t (id int PRIMARY KEY, trail varchar(20));
        CREATE TRIGGER z BEFORE INSERT ON t FOR EACH ROW SET NEW.trail = concat(NEW.trail, '1');
        CREATE TRIGGER a BEFORE INSERT ON t FOR EACH ROW SET NEW.trail = concat(NEW.trail, '2');
        CREATE TRIGGER note AFTER UPDATE ON t FOR EACH ROW INSERT INTO audit VALUES (NEW.id, NEW.trail);";
    const COUNTS: &str =
        "SELECT (SELECT count(*) FROM t WHERE trail = '12-'), count(*), count(DISTINCT id) FROM audit";
    let target = Target { engine: chosen(), version: 0 };
    let ground = tokio::task::spawn_blocking(move || Ground::start(target)).await?.of_own_version().await?;
    let golden = Golden::of("firing", BEFORE, "ALTER TABLE t MODIFY id bigint NOT NULL;");
    let (mut stand, plan) = golden.stand(&ground, "firing").await?;
    let mut writers = LateWriters { connections: Vec::new(), written: 0 };
    for _ in 0..4 {
        writers.connections.push(stand.application().await?);
    }
    let mut actions = Vec::new();
    for step in &plan.change.steps {
        actions.push((step.name.clone(), &step.forward));
        if step.name == "rename the triggers of t" {
            actions.push((format!("revert {}", step.name), step.revert.as_ref().context("a revert")?));
            actions.push((format!("{} again", step.name), &step.forward));
        }
    }
    ensure!(actions.len() > plan.change.steps.len(), "no step exchanges the triggers");
    for (name, action) in actions {
        for connection in &writers.connections {
            // What a statement leaves behind when it is killed in one of Lockstep's triggers.
            connection.batch("SET @lockstep_copies = UTC_TIMESTAMP(6) + 0").await?;
            connection.batch(LateWriters::BEGIN).await?;
        }
        // The batches of a stand have one row each, and would never catch up with the writers.
        let is_done = AtomicBool::new(matches!(action, Action::Backfill(_)));
        let execute = async {
            let executed = stand.execute(&name, action).await;
            is_done.store(true, Ordering::SeqCst);
            executed
        };
        let (executed, written) = tokio::join!(execute, writers.write_until(&is_done));
        executed.and(written).with_context(|| name.clone())?;
        let counts = writers.connections[0].query(COUNTS, &[]).await?.remove(0);
        assert_eq!(counts, vec![Value::Integer(writers.written); 3], "after `{name}`");
    }
    Ok(())
}

/// A new column follows what it is made of, as long as releases that do not know it write that.
#[tokio::test(flavor = "multi_thread")]
async fn an_update_of_the_old_column_reaches_the_new_one() {
    let target = Target { engine: Engine::Postgres, version: 15 };
    let ground = tokio::task::spawn_blocking(move || Ground::start(target)).await.expect("the server starts");
    let golden = Golden::of(
        "following",
        "CREATE TABLE payments (id integer PRIMARY KEY, cents integer NOT NULL); INSERT INTO payments VALUES (1, 3553), (2, 5);",
        "-- lockstep: backfill amount = cents / 100.0\nALTER TABLE payments ADD COLUMN amount numeric(12,2) NOT NULL;",
    );
    let (mut stand, plan) = golden.stand(&ground, "following").await.expect("there is a plan");
    let client = stand.application().await.expect("clients get in");
    let (last, steps) = plan.change.steps.split_last().expect("there are steps");
    assert!(last.name.starts_with("drop the fill trigger"), "{}", last.name);
    for step in steps {
        stand.execute(&step.name, &step.forward).await.expect("the step works");
        client
            .execute("UPDATE payments SET cents = cents + 1 WHERE id = 1", &[])
            .await
            .expect("it is an old release");
    }
    // Who knows the column has the last word.
    client
        .execute("UPDATE payments SET cents = 7, amount = 1 WHERE id = 2", &[])
        .await
        .expect("it is a new release");
    client.execute("UPDATE payments SET cents = 8 WHERE id = 2", &[]).await.expect("it is an old release");
    let wrong = "SELECT count(*) FROM payments WHERE amount <> CASE id WHEN 1 THEN cents / 100.0 ELSE 1 END";
    let rows = client.query(wrong, &[]).await.expect("the table is there");
    assert_eq!(rows[0][0], Value::Integer(0));
}

/// The trigger of a backfill accepts a row that its expression has no value for.
#[tokio::test(flavor = "multi_thread")]
async fn a_failing_backfill_expression_refuses_no_write_on_mariadb() {
    let target = Target { engine: lockstep_rehearsal::local_mysql::chosen(), version: 0 };
    let ground = tokio::task::spawn_blocking(move || Ground::start(target)).await.expect("the server starts");
    let ground = ground.of_own_version().await.expect("the server says its version");
    let golden = Golden::of(
        "failing",
        "CREATE TABLE orders (id int PRIMARY KEY, zip varchar(20));",
        "-- lockstep: backfill area = zip\nALTER TABLE orders ADD COLUMN area smallint NOT NULL;",
    );
    let (mut stand, plan) = golden.stand(&ground, "failing").await.expect("there is a plan");
    let client = stand.application().await.expect("clients get in");
    for step in plan.change.steps.iter().take_while(|step| !step.name.starts_with("wait until all clients write "))
    {
        stand.execute(&step.name, &step.forward).await.expect("the step works");
    }
    let insert =
        "INSERT INTO orders (id, zip) VALUES (1, '12'), (2, NULL), (3, 'SW1A'), (4, '12 B'), (5, '99999')";
    client.execute(insert, &[]).await.expect("it is an old release");
    let rows = client.query("SELECT area FROM orders WHERE area IS NOT NULL", &[]).await.expect("it is there");
    assert_eq!((rows.len(), &rows[0][0]), (1, &Value::Integer(12)));
}
