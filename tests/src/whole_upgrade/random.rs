//! Upgrades of random statements. There are few names, so that statements meet on the same objects, and names are used again.

use super::{Probes, Upgrade, forward, meeting_point, outline};
use crate::golden::{Ground, Stand, run_script};
use crate::suite::{all_hold, run_at_once};
use anyhow::{Context as _, Result, ensure};
use lockstep_cases::{Case, Kind, ordinary};
use lockstep_core::{Engine, Schema};
use lockstep_planner::{Plan, Target};
use rand::rngs::StdRng;
use rand::seq::{IndexedRandom as _, SliceRandom as _};
use rand::{RngExt as _, SeedableRng as _};
use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};

const BEFORE: &str = "
CREATE TABLE users (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int DEFAULT 7, c int NOT NULL DEFAULT 8);
CREATE UNIQUE INDEX first_key ON users (a);
CREATE TABLE orders (id int NOT NULL PRIMARY KEY, a int, b int NOT NULL, user_id int, FOREIGN KEY (user_id) REFERENCES users (id));
CREATE TABLE limits (id int NOT NULL PRIMARY KEY, a int NOT NULL, CONSTRAINT bounded CHECK (a < 4000));
CREATE VIEW summary AS SELECT id, a AS first FROM limits;
CREATE INDEX second_key ON orders (b);
INSERT INTO users VALUES (1, 11, 21, 31), (2, 12, NULL, 32), (3, 13, 23, 33);
INSERT INTO orders VALUES (1, 41, 51, 1), (2, 42, 52, 1), (3, 43, 53, NULL);";

const TABLES: [&str; 4] = ["users", "orders", "people", "notes"];
const COLUMNS: [&str; 7] = ["a", "b", "c", "d", "e", "f", "g"];
const INDEXES: [&str; 4] = ["first_key", "second_key", "third_key", "fourth_key"];

/// A few statements that may work on the schema.
fn statements(random: &mut StdRng, engine: Engine, schema: &Schema) -> Vec<String> {
    let tables = Vec::from_iter(&schema.tables);
    let Some((table, known)) = tables.choose(random) else { return Vec::new() };
    let existing = Vec::from_iter(known.columns.iter().map(|one| &*one.name).filter(|one| COLUMNS.contains(one)));
    let mut pick = |names: &[&'_ str]| names.choose(random).map_or_else(String::new, |name| (*name).to_owned());
    let (old, other, new) = (pick(&existing), pick(&existing), pick(&COLUMNS));
    let (index, new_table) = (pick(&INDEXES), pick(&TABLES));

    let is_mysql = matches!(engine, Engine::Mariadb | Engine::Mysql);
    let alter = |action: String| format!("ALTER TABLE {table} {action}");
    let column = |name: &str, standard: &str, redefined: &str| {
        alter(if is_mysql {
            format!("MODIFY {name} {redefined}")
        } else {
            format!("ALTER COLUMN {name} {standard}")
        })
    };
    let add = |rest: &str| alter(format!("ADD COLUMN {new} int{rest}"));
    let fill = format!("UPDATE {table} SET {new} = {old} + 100");
    let number = random.random_range(100..800);
    match random.random_range(0..27) {
        // Few builds of SQLite have ALTER COLUMN and ADD CONSTRAINT, and the planner does not read them.
        3 | 10 | 11 | 24 if engine == Engine::Sqlite => Vec::new(),
        0 => vec![add("")],
        1 => vec![add(" NOT NULL DEFAULT 5"), alter(format!("ALTER COLUMN {new} DROP DEFAULT"))],
        2 => vec![add(""), fill],
        3 => vec![add(""), fill, column(&new, "SET NOT NULL", "int NOT NULL")],
        4 | 5 => vec![alter(format!("DROP COLUMN {old}"))],
        6 | 7 => vec![alter(format!("RENAME COLUMN {old} TO {new}"))],
        8 => vec![alter(format!("ALTER COLUMN {old} SET DEFAULT {number}"))],
        9 => vec![alter(format!("ALTER COLUMN {old} DROP DEFAULT"))],
        10 => vec![column(&old, "SET NOT NULL", "int NOT NULL")],
        11 => vec![column(&old, "DROP NOT NULL", "int NULL")],
        12 => vec![format!("CREATE INDEX {index} ON {table} ({old})")],
        13 => vec![format!("CREATE UNIQUE INDEX {index} ON {table} ({old}, id)")],
        14 => vec![format!("DROP INDEX {index}{}", if is_mysql { format!(" ON {table}") } else { String::new() })],
        15 => vec![format!("CREATE TABLE {new_table} (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int)")],
        16 => vec![alter(format!("RENAME TO {new_table}"))],
        17 => vec![format!("DROP TABLE {table}")],
        18 => vec![column(&old, "TYPE bigint", "bigint")],
        19 => vec![format!("UPDATE {table} SET {old} = {other} + {number} WHERE id = 1")],
        20 => vec![format!("DELETE FROM {table} WHERE id = 2")],
        21 => vec![add(" NOT NULL DEFAULT 0"), format!("UPDATE {table} SET {new} = 1")],
        22 => vec![format!("CREATE VIEW summary AS SELECT id, {old} AS first FROM {table}")],
        23 => vec!["DROP VIEW summary".to_owned(), format!("CREATE VIEW summary AS SELECT id FROM {table}")],
        24 if !is_mysql => vec![alter(format!("ADD CONSTRAINT bounded CHECK ({old} < {number}0)"))],
        25 if engine == Engine::Postgres => {
            vec![
                alter("DROP CONSTRAINT bounded".to_owned()),
                alter(format!("ADD CONSTRAINT bounded CHECK ({old} < {number}0)")),
            ]
        }
        _ => vec![format!("INSERT INTO {table} (id, {old}) VALUES ({number}, {number})")],
    }
}

/// MariaDB, MySQL and SQLite let a statement break a view. Such a statement is no ordinary one.
async fn view_fails(twin: &Stand) -> bool {
    twin.connection.query("SELECT id FROM summary", &[]).await.is_err()
}

/// Executes the steps, and lets the releases that may run after each of them send their statements.
async fn with_writes_between_steps(mut stand: Stand, twin: &Stand, plan: &Plan) -> Result<()> {
    let (old, new) = (Probes::of(&[&stand]).await?, Probes::of(&[twin]).await?);
    let deployment = meeting_point(plan);
    stand.claim().await?;
    for (at, step) in plan.change.steps.iter().enumerate() {
        forward(&mut stand, std::slice::from_ref(step)).await?;
        let running = if at < deployment { &old } else { &new };
        running.run(&stand).await.with_context(|| format!("after `{}`", step.name))?;
    }
    Ok(())
}

/// True if the upgrade has a meeting point, and was rehearsed.
async fn run(ground: &Ground, seed: u64) -> Result<bool> {
    let mut random = StdRng::seed_from_u64(seed);
    let mut upgrade = Upgrade(Case::new(Kind::Upgrade, &format!("random_{seed}"), BEFORE, Vec::new()));
    let twin = upgrade.twin(ground).await?;
    let mut breaks_view = false;
    // Long ones seldom have a meeting point.
    for _ in 0..random.random_range(if seed.is_multiple_of(3) { 6..14 } else { 2..6 }) {
        let mut file = String::new();
        for statement in statements(&mut random, twin.engine, &twin.database.schema().await?) {
            if run_script(&twin.connection, twin.engine, &statement).await.is_err() {
                break;
            }
            file += &format!("{statement};\n");
        }
        breaks_view |= view_fails(&twin).await;
        upgrade.0.files.extend(Some(file).filter(|file| !file.is_empty()));
    }
    if twin.engine == Engine::Postgres {
        // A statement that has failed leaves the role set.
        twin.connection.batch("RESET ROLE").await?;
    }

    if upgrade.files.is_empty() {
        return Ok(false);
    }

    let stand = upgrade.stand(ground, "planned").await?;
    let plan = match upgrade.plan(&upgrade.reading(ground, &stand).await?) {
        Err(_) if breaks_view => return Ok(false),
        plan => plan.with_context(|| format!("LOCKSTEP_SEED={seed}\n{}", upgrade.files.concat()))?,
    };
    check(ground, &upgrade, [stand, twin], &plan).await.with_context(|| story(seed, &upgrade, &plan))?;
    Ok(plan.gaps.is_empty())
}

/// Runs the plan on a database that has not run the files, beside one that has.
async fn check(ground: &Ground, upgrade: &Upgrade, [stand, twin]: [Stand; 2], plan: &Plan) -> Result<()> {
    if plan.gaps.is_empty() {
        upgrade.rehearse(ground, &stand, plan).await?;
        with_writes_between_steps(upgrade.stand(ground, "written").await?, &twin, plan).await?;
    }
    upgrade.check(stand, &twin, plan).await
}

fn story(seed: u64, upgrade: &Upgrade, plan: &Plan) -> String {
    format!("LOCKSTEP_SEED={seed}\n{}{}", upgrade.files.concat(), outline(plan))
}

/// Runs four [ordinary] operations for each seed. Both releases must be able to run.
///
/// # Panics
///
/// When one does not hold.
pub async fn run_ordinary(target: Target, seeds: Range<u64>) {
    let ground = Ground::ready(target).await;
    let run = async |ground: &Ground, seed: u64| {
        let mut operations = ordinary::operations(target.engine);
        operations.shuffle(&mut StdRng::seed_from_u64(seed));
        let upgrade = Upgrade(ordinary::upgrade(&format!("ordinary_{seed}"), &operations[..4]));
        let (stand, twin) = (upgrade.stand(ground, "planned").await?, upgrade.twin(ground).await?);
        let plan =
            upgrade.plan(&upgrade.reading(ground, &stand).await?).with_context(|| upgrade.files.concat())?;
        ensure!(plan.gaps.is_empty(), "{}{:?}", story(seed, &upgrade, &plan), plan.gaps);
        check(ground, &upgrade, [stand, twin], &plan).await.with_context(|| story(seed, &upgrade, &plan))
    };
    all_hold(run_at_once(chosen(seeds), async |seed| ground.tidily(async |ground| run(ground, seed).await).await));
}

/// Runs an upgrade for each seed. `LOCKSTEP_SEED` is the first seed instead, and `LOCKSTEP_SEEDS` their number.
///
/// # Panics
///
/// When one does not hold, or when fewer than a third have a meeting point.
pub async fn run_all(target: Target, seeds: Range<u64>) {
    let seeds = chosen(seeds);
    let count = seeds.end - seeds.start;
    let ground = Ground::ready(target).await;
    let rehearsed = AtomicU64::new(0);
    let one = async |seed| {
        let is_rehearsed = ground.tidily(async |ground| run(ground, seed).await).await?;
        rehearsed.fetch_add(is_rehearsed.into(), Ordering::Relaxed);
        Ok(())
    };
    all_hold(run_at_once(seeds, one));
    let rehearsed = rehearsed.into_inner();
    println!("{rehearsed} rehearsed");
    assert!(rehearsed * 3 >= count, "only {rehearsed} of {count} upgrades have a meeting point");
}

/// The seeds that the environment asks for, or else these.
pub(super) fn chosen(seeds: Range<u64>) -> Range<u64> {
    let number = |name| std::env::var(name).ok().map(|text| text.parse::<u64>().expect("a seed is a number"));
    let count = number("LOCKSTEP_SEEDS").or(number("LOCKSTEP_SEED").map(|_| 1)).unwrap_or(seeds.end - seeds.start);
    let first = number("LOCKSTEP_SEED").unwrap_or(seeds.start);
    first..first + count
}
