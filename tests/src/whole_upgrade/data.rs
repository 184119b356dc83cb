//! Upgrades of random data statements, with random writes of both releases.
//!
//! The twin has a maintenance window: the old release's writes, then the files, then the new release's writes. The rows end as the
//! twin's, or the finish waits. A rollback before any write restores every row.

use super::{Upgrade, back, forward, forward_answering, meeting_point, outline};
use crate::golden::{Ground, Stand, run_script};
use crate::suite::{all_hold, run_at_once};
use anyhow::{Context as _, Result, ensure};
use lockstep_cases::{Case, Kind};
use lockstep_core::late_rows::Answer;
use lockstep_core::{Engine, Step};
use lockstep_database::Limits;
use lockstep_planner::{Plan, Target};
use rand::rngs::StdRng;
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};

const BEFORE: &str = "
CREATE TABLE users (id int NOT NULL PRIMARY KEY, name varchar(20), state varchar(9) NOT NULL DEFAULT 'open', n int, flag int NOT NULL DEFAULT 0);
CREATE TABLE orders (id int NOT NULL PRIMARY KEY, user_id int, total int, FOREIGN KEY (user_id) REFERENCES users (id) ON DELETE CASCADE);
CREATE TABLE notes (id int NOT NULL PRIMARY KEY, order_id int, FOREIGN KEY (order_id) REFERENCES orders (id) ON DELETE SET NULL);
INSERT INTO users VALUES (1, 'Ann', 'open', 1, 0), (2, 'Bo', 'open', 2, 1), (3, 'cy', 'done', NULL, 1), (4, NULL, 'open', 4, 0);
INSERT INTO orders VALUES (1, 1, 10), (2, 2, 20), (3, 2, 30), (4, 3, NULL);
INSERT INTO notes VALUES (1, 1), (2, 2), (3, NULL);";

/// Each is one file. No client writes user 2 or its orders.
fn files(engine: Engine) -> Vec<&'static str> {
    vec![
        "UPDATE users SET state = 'pending' WHERE state = 'open';",
        "UPDATE users SET n = n * 100;",
        "UPDATE users SET name = lower(name);",
        "UPDATE users SET n = 0 WHERE n IS NULL;",
        "UPDATE orders SET total = 7 WHERE user_id IN (SELECT id FROM users WHERE flag = 1);",
        "UPDATE users SET n = (SELECT max(total) FROM orders) WHERE flag = 1;",
        "ALTER TABLE users ADD seen int NOT NULL DEFAULT 0; UPDATE users SET seen = 1;",
        "ALTER TABLE users ADD shown varchar(9) NOT NULL DEFAULT 'public'; UPDATE users SET shown = 'private' WHERE flag = 0;",
        "ALTER TABLE users ADD count_of int; UPDATE users SET count_of = (SELECT count(*) FROM orders WHERE orders.user_id = users.id);",
        "CREATE TABLE names (id int NOT NULL PRIMARY KEY, name varchar(20)); INSERT INTO names SELECT id, name FROM users WHERE flag = 0;",
        "CREATE TABLE bills (id int NOT NULL PRIMARY KEY, flag int); INSERT INTO bills SELECT o.id, u.flag FROM orders o JOIN users u ON u.id = o.user_id;",
        "INSERT INTO orders (id, user_id, total) SELECT id + 100, id, 0 FROM users;",
        "INSERT INTO users (id, name) VALUES (50, 'Seed');",
        "-- lockstep: compatible\nDELETE FROM users WHERE id = 2;",
        match engine {
            Engine::Mariadb | Engine::Mysql => {
                "UPDATE orders o JOIN users u ON u.id = o.user_id SET o.total = u.flag + 5;"
            }
            Engine::Postgres | Engine::Sqlite => {
                "UPDATE orders SET total = u.flag + 5 FROM users u WHERE u.id = orders.user_id;"
            }
        },
    ]
}

/// A write that either release can make. `id` is a free key.
fn write(random: &mut StdRng, id: u32) -> String {
    let user = *[1, 3, 4].choose(random).expect("there are users");
    match random.random_range(0..9) {
        0 => format!("INSERT INTO users (id, name) VALUES ({id}, 'New')"),
        1 => format!("INSERT INTO users (id, name, state, n, flag) VALUES ({id}, 'old', 'done', 9, 1)"),
        2 => format!("INSERT INTO orders (id, user_id, total) VALUES ({id}, {user}, {id})"),
        3 => format!("UPDATE users SET state = 'open' WHERE id = {user}"),
        4 => format!("UPDATE users SET flag = 1 - flag WHERE id = {user}"),
        5 => format!("UPDATE users SET name = 'Mixed' WHERE id = {user}"),
        6 => format!(
            "UPDATE users SET n = {} WHERE id = {user}",
            ["3", "NULL"].choose(random).expect("there are values")
        ),
        7 => "UPDATE orders SET total = 41 WHERE id = 1".to_owned(),
        _ => "DELETE FROM orders WHERE id = 4".to_owned(),
    }
}

/// Runs the steps, and answers `repeat`. False if one waits for something else.
async fn finishes(stand: &mut Stand, steps: &[Step]) -> Result<bool> {
    for step in steps {
        let is_unrepeatable = step.question.as_ref().is_some_and(|question| !question.is_repeatable);
        if is_unrepeatable && !stand.database.preflight(&step.answered(None), &Limits::default()).await.is_empty()
        {
            return Ok(false);
        }
        forward_answering(stand, std::slice::from_ref(step), Some(Answer::Repeat)).await?;
    }
    Ok(true)
}

/// True if the rows were compared.
async fn ends_as_twin(
    upgrade: &Upgrade,
    ground: &Ground,
    mut stand: Stand,
    plan: &Plan,
    [old, new]: &[String; 2],
) -> Result<bool> {
    let (prepare, finish) = plan.change.steps.split_at(meeting_point(plan));
    let before = stand.look().await?;
    stand.claim().await?;
    forward(&mut stand, prepare).await?;
    back(&mut stand, prepare).await?;
    let rows = stand.look().await?.1;
    ensure!(rows == before.1, "rows after a rollback: {rows:#?}\nbefore: {:#?}", before.1);

    forward(&mut stand, prepare).await.context("forward again")?;
    run_script(&stand.connection, stand.engine, old).await.context("the old release")?;
    // `repeat` is meant for every row that the searches find, so the new release writes after them.
    let searched =
        finish.iter().rposition(|step| step.name.starts_with("look for late rows")).map_or(0, |last| last + 1);
    if !finishes(&mut stand, &finish[..searched]).await? {
        return Ok(false);
    }
    run_script(&stand.connection, stand.engine, new).await.context("the new release")?;
    if !finishes(&mut stand, &finish[searched..]).await? {
        return Ok(false);
    }

    let twin = upgrade.stand(ground, "twin").await?;
    let keys = if twin.engine == Engine::Sqlite { "PRAGMA foreign_keys = ON" } else { "SELECT 1" };
    twin.connection.batch(keys).await?;
    twin.as_agent().await?;
    for script in [old].into_iter().chain(&upgrade.files).chain([new]) {
        run_script(&twin.connection, twin.engine, script).await.context("the twin")?;
    }
    let (rows, wanted) = (stand.look().await?.1, twin.look().await?.1);
    ensure!(rows == wanted, "rows in the end: {rows:?}\nthe twin's:      {wanted:?}");
    Ok(true)
}

async fn run(ground: &Ground, seed: u64) -> Result<bool> {
    let mut random = StdRng::seed_from_u64(seed);
    let count = random.random_range(1..4);
    let mut files: Vec<String> =
        files(ground.target.engine).sample(&mut random, count).map(|file| format!("{file}\n")).collect();
    // There, a DELETE has no cascades if later statements may count on the orphans.
    files.sort_by_key(|file| ground.target.engine == Engine::Sqlite && file.contains("DELETE"));
    let upgrade = Upgrade(Case::new(Kind::Upgrade, &format!("data_{seed}"), BEFORE, files));
    let old = String::from_iter((20..random.random_range(21..24)).map(|id| write(&mut random, id) + ";\n"));
    let new = "INSERT INTO users (id, name, n) VALUES (30, 'Own', 5);\n".to_owned();

    let stand = upgrade.stand(ground, "planned").await?;
    let plan = upgrade.plan(&upgrade.reading(ground, &stand).await?)?;
    let story = format!("LOCKSTEP_SEED={seed}\n{}old: {old}{}", upgrade.files.concat(), outline(&plan));
    ends_as_twin(&upgrade, ground, stand, &plan, &[old, new]).await.context(story)
}

/// Runs an upgrade for each seed. `LOCKSTEP_SEED` is the first seed instead, and `LOCKSTEP_SEEDS` their number.
///
/// # Panics
///
/// When one does not hold, or when the finish waits in more than half of them.
pub async fn run_all(target: Target, seeds: Range<u64>) {
    let seeds = super::random::chosen(seeds);
    let (ground, compared) = (Ground::ready(target).await, AtomicU64::new(0));
    let one = async |seed| {
        let is_compared = ground.tidily(async |ground| run(ground, seed).await).await?;
        compared.fetch_add(is_compared.into(), Ordering::Relaxed);
        Ok(())
    };
    all_hold(run_at_once(seeds.clone(), one));
    let (compared, count) = (compared.into_inner(), seeds.end - seeds.start);
    println!("{compared} of {count} compared");
    assert!(compared * 2 >= count, "only {compared} of {count} upgrades have finished");
}
