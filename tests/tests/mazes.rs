//! No state is a maze: whatever an operator has tried on a release that cannot be prepared, the hints lead to its corrected file.

use crate::first_release::{project_with, texts};
use crate::project::Shop;
use lockstep_core::Engine::{self, Postgres, Sqlite};
use lockstep_rehearsal::local_mysql::chosen;
use lockstep_tests::wait;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use std::ops::Range;
use std::process::Stdio;

const NODES: [&str; 2] = ["eu", "us"];
const FILE: &str = "migrations/0001_state.sql";
const PREPARE: &str = "release prepare 2 --kept-data leave \
    --allow prepared_select_all,more_columns,update_of_column_in_use,irreversible,duplicates_fail";
const ADD: &str = "ALTER TABLE users ADD note text;\n";
const CORRECTED: &str = "UPDATE users SET name = 'done' WHERE id = 1;\n";

/// Each follows [`ADD`], and stops on one node.
const FAULTS: [&str; 4] = [
    "UPDATE users SET name = NULLIF(name, 'void');",
    "-- lockstep: irreversible\nUPDATE users SET name = NULLIF(name, 'void');",
    "UPDATE users SET name = 'done' WHERE id = 1;\nCREATE UNIQUE INDEX by_rank ON users (place);",
    "-- lockstep: irreversible\nUPDATE users SET name = 'done' WHERE id = 1;\nCREATE UNIQUE INDEX by_rank ON users (place);",
];

/// What an operator may try, in any order. Most are refused in most states.
const ATTEMPTS: [&str; 8] = [
    "release rollback 2 --reason test --yes --timeout 3s",
    "change rollback upgrade-0001_state --reason test",
    "change rollback upgrade-0001_state --force --reason test",
    "change cancel upgrade-0001_state --reason test",
    "change accept upgrade-0001_state --reason test",
    "change pause upgrade-0001_state --reason test",
    "change resume upgrade-0001_state",
    "change retry upgrade-0001_state",
];

/// Runs a command, and adds it and its output to the story. True if it has succeeded.
fn tell(shop: &Shop, line: &str, story: &mut Vec<String>) -> bool {
    let output = shop.command().args(line.split(' ')).output().unwrap();
    story
        .push(format!("$ lockstep {line}\n{}", String::from_utf8_lossy(&[output.stdout, output.stderr].concat())));
    output.status.success()
}

/// The last command that a text offers, ready to run.
fn remedy(text: &str) -> Option<String> {
    let (_, command) = text.rsplit_once("lockstep change ")?;
    let words = command.lines().next()?.split(' ').take_while(|word| !word.starts_with('('));
    Some(format!("change {}", Vec::from_iter(words).join(" ").replace("...", "test")))
}

async fn stop_half_way(shop: &Shop, fault: &str) {
    shop.write(FILE, &format!("{ADD}{fault}"));
    let mut prepare = shop.command().args(PREPARE.split(' ')).stdout(Stdio::null()).spawn().unwrap();
    let has_stopped = async || {
        let said = shop.command().args(["change", "show", "upgrade-0001_state"]).output().unwrap().stdout;
        let said = String::from_utf8(said).unwrap();
        ["failed", "cannot execute"].iter().any(|word| said.contains(word)).then_some(()).ok_or(said)
    };
    wait::until("a step fails", has_stopped).await;
    prepare.kill().and_then(|()| prepare.wait()).unwrap();
}

async fn the_hints_lead_out(engine: Engine, seed: u64) {
    let (shop, mut random) = (project_with(engine, &NODES).await, StdRng::seed_from_u64(seed));
    shop.sql(&NODES, "ALTER TABLE users ADD place int").await;
    shop.sql(&["us"], "UPDATE users SET name = 'void', place = 1 WHERE id > 1").await;
    shop.init(&["--release", "1"], 0, "");
    for user in ["postgres", "root"] {
        shop.run(&format!("connection ignore --user {user} --reason tests"), 0, "");
    }
    let fault = FAULTS[seed as usize % FAULTS.len()];
    stop_half_way(&shop, fault).await;
    let mut story = vec![format!("LOCKSTEP_SEED={seed}\n{fault}")];
    for _ in 0..random.random_range(0..4) {
        tell(&shop, ATTEMPTS.choose(&mut random).unwrap(), &mut story);
    }

    shop.write(FILE, &format!("{ADD}{CORRECTED}"));
    while !tell(&shop, PREPARE, &mut story) {
        let said = story.last().unwrap().clone();
        let hint = said.lines().find(|line| line.contains("to correct a file")).filter(|_| story.len() < 20);
        let hint = hint.unwrap_or_else(|| panic!("no way on:\n{}", story.join("\n")));
        let Some(command) = remedy(hint) else {
            assert!(hint.contains("new names"), "{}", story.join("\n"));
            std::fs::remove_file(shop.root.join(FILE)).unwrap();
            let rest =
                if hint.contains("users.note") { CORRECTED.to_owned() } else { format!("{ADD}{CORRECTED}") };
            shop.write("migrations/0002_state.sql", &rest);
            continue;
        };
        // A refusal has a remedy of its own.
        if !tell(&shop, &command, &mut story) {
            remedy(story.last().unwrap()).map(|command| tell(&shop, &command, &mut story));
        }
    }

    shop.run("release deployed 2", 0, "");
    assert!(tell(&shop, "release finish 2 --old-release-stopped", &mut story), "{}", story.join("\n"));
    for node in NODES {
        assert_eq!(texts(&shop, node, "SELECT coalesce(note, name) FROM users WHERE id = 1").await, ["done"]);
    }
}

/// `LOCKSTEP_SEED` is the only seed instead.
async fn with_seeds(engine: Engine, seeds: Range<u64>) {
    let chosen = std::env::var("LOCKSTEP_SEED").ok().map(|seed| seed.parse().unwrap());
    for seed in chosen.map_or(seeds, |seed| seed..seed + 1) {
        the_hints_lead_out(engine, seed).await;
    }
}

#[tokio::test]
async fn on_sqlite() {
    with_seeds(Sqlite, 0..12).await;
}

#[tokio::test]
async fn more_on_sqlite() {
    with_seeds(Sqlite, 12..32).await;
}

#[tokio::test]
async fn on_postgres() {
    with_seeds(Postgres, 32..40).await;
}

#[tokio::test]
async fn on_mariadb_or_mysql() {
    with_seeds(chosen(), 40..44).await;
}
