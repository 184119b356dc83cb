//! Releases with database users of their own: their late rows need no question.

use crate::first_release::{project_with, texts};
use crate::project::Shop;
use lockstep_core::Engine::{self, Postgres};
use lockstep_database::plain;
use lockstep_rehearsal::local_mysql::chosen;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use std::process::Stdio;
use std::time::Duration;

/// Releases take turns.
const USERS: [&str; 2] = ["green", "blue"];

/// Release 1 runs as `blue`. Returns the data source names of the [`USERS`], and that of another application.
async fn started(engine: Engine) -> (Shop, [String; 3]) {
    let shop = project_with(engine, &["eu"]).await;
    shop.shards.create("twin", 3).await;
    let columns = "ALTER TABLE users ADD state varchar(9) NOT NULL DEFAULT 'open', ADD n bigint DEFAULT 1";
    shop.sql(&["eu", "twin"], columns).await;
    let mut sources = Vec::new();
    for user in [USERS[0], USERS[1], "desk"] {
        sources.push(shop.shards.add_user("eu", user).await);
    }
    shop.init(&["--release", "1", "--user", "blue"], 0, "");
    for user in ["postgres", "root", "desk"] {
        shop.run(&format!("connection ignore --user {user} --reason tests"), 0, "");
    }
    (shop, sources.try_into().unwrap())
}

/// On a connection of its own, so that the release can be gone afterwards.
async fn send(shop: &Shop, source: &str, sql: &str) {
    plain::connect(shop.shards.engine, source).await.unwrap().batch(sql).await.unwrap();
}

/// Each row's result depends on that row alone. `#` is the release. The second part reads what the file has added.
const FILES: [(&str, &str); 7] = [
    (
        "ALTER TABLE users ADD team_# int NOT NULL DEFAULT 0;
        UPDATE users SET team_# = 1 WHERE mail LIKE 'a%'; UPDATE users SET team_# = 2 WHERE mail LIKE 'b%';",
        "team_#",
    ),
    ("UPDATE users SET state = 'pending' WHERE state = 'open';", "''"),
    ("UPDATE users SET n = n * 10;", "''"),
    ("UPDATE users SET name = lower(name);", "''"),
    ("ALTER TABLE users ADD seen_# int NOT NULL DEFAULT 0; UPDATE users SET seen_# = 1;", "seen_#"),
    (
        "ALTER TABLE users ADD kind_# int NOT NULL DEFAULT 0; UPDATE users SET kind_# = 1 WHERE mail LIKE 'a%';",
        "kind_#",
    ),
    (
        "CREATE TABLE welcomed_# (id bigint PRIMARY KEY); INSERT INTO welcomed_# SELECT id FROM users;",
        "(SELECT count(*) FROM welcomed_# WHERE welcomed_#.id = users.id)",
    ),
];

/// `id` is a free key, and `known` that of a row which the other release leaves alone.
fn write(random: &mut StdRng, id: u32, known: u32) -> String {
    match random.random_range(0..5) {
        0 | 1 => format!("INSERT INTO users (id, name, mail) VALUES ({id}, 'New', 'a@example.org')"),
        2 => format!("UPDATE users SET state = 'open' WHERE id = {known}"),
        3 => format!("UPDATE users SET name = 'Mixed {id}' WHERE id = {known}"),
        _ => format!("UPDATE users SET mail = '{}' WHERE id = {known}", ["a", "b"].choose(random).unwrap()),
    }
}

/// Starts a command, and kills the agent after a random time.
async fn interrupt(shop: &Shop, random: &mut StdRng, line: &str) {
    let mut command =
        shop.command().args(line.split(' ')).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
    tokio::time::sleep(Duration::from_millis(random.random_range(0..1_500))).await;
    shop.stop_agent().await;
    command.kill().and_then(|()| command.wait()).unwrap();
    shop.init(&[], 0, "");
}

/// The twin has a maintenance window: the old release's writes, then the file, then the new release's writes.
async fn random_releases_end_as_the_twin(engine: Engine) {
    let seed = std::env::var("LOCKSTEP_SEED").map_or(0, |seed| seed.parse().unwrap());
    let (mut random, (shop, sources)) = (StdRng::seed_from_u64(seed), started(engine).await);
    for (release, (file, added)) in (2..).zip(FILES.sample(&mut random, FILES.len())) {
        let [file, added] = [file, added].map(|sql| sql.replace('#', &release.to_string()));
        let (old, new) = (1 - release as usize % 2, release as usize % 2);
        shop.write(&format!("migrations/{release:04}_data.sql"), &file);
        let prepare = format!("release prepare {release} --user {}", USERS[new]);
        interrupt(&shop, &mut random, &format!("{prepare} --allow update_of_column_in_use")).await;
        shop.accepting(&prepare, 0);

        let mut writes = [Vec::new(), Vec::new()];
        for number in 0..16 {
            let user = random.random_range(0..2);
            let sql = write(&mut random, release * 100 + number, if user == old { 1 } else { 2 });
            // `SET state = 'open'` on a row that is open already is no write that anybody could see.
            let is_change = !sql.contains("'open'")
                || texts(&shop, "eu", &format!("SELECT state FROM users{}", &sql[sql.find(" WHERE").unwrap()..]))
                    .await
                    != ["open"];
            if is_change {
                send(&shop, &sources[user], &sql).await;
                writes[user].push(sql);
            }
        }
        shop.run(&format!("release deployed {release}"), 0, "");
        let finish = format!("release finish {release} --old-release-stopped");
        interrupt(&shop, &mut random, &finish).await;
        shop.run(&finish, 0, " is finished");

        let story = [&writes[old][..], &[file], &writes[new]].concat();
        for sql in &story {
            shop.sql(&["twin"], sql).await;
        }
        let rows = format!("SELECT concat_ws(' ', id, name, mail, state, n, {added}) FROM users ORDER BY id");
        assert_eq!(texts(&shop, "eu", &rows).await, texts(&shop, "twin", &rows).await, "seed {seed}: {story:#?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn random_releases_with_a_killed_agent_on_postgres() {
    random_releases_end_as_the_twin(Postgres).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn random_releases_with_a_killed_agent_on_mariadb_or_mysql() {
    random_releases_end_as_the_twin(chosen()).await;
}

const FINISH: &str = "release finish 2 --old-release-stopped";
const STATES: &str = "SELECT state FROM users WHERE id > 3 ORDER BY id";

async fn prepared(engine: Engine) -> (Shop, [String; 3]) {
    let (shop, sources) = started(engine).await;
    shop.write("migrations/0001_state.sql", "UPDATE users SET state = 'pending' WHERE state = 'open' AND n = 1;");
    shop.accepting("release prepare 2 --user green", 0);
    (shop, sources)
}

fn insert(id: u32) -> String {
    format!("INSERT INTO users (id, name) VALUES ({id}, 'late')")
}

async fn only_rows_of_several_or_unknown_writers_are_asked_about(engine: Engine) {
    let (shop, [new, old, other]) = prepared(engine).await;
    for (id, writer) in [(4, &old), (5, &new), (6, &other), (7, &old), (8, &new)] {
        send(&shop, writer, &insert(id)).await;
    }
    send(&shop, &new, "UPDATE users SET n = 2 WHERE id = 7; UPDATE users SET n = 1 WHERE id = 7").await;
    send(
        &shop,
        &old,
        "UPDATE users SET state = 'paid' WHERE id = 8; UPDATE users SET state = 'open' WHERE id = 8",
    )
    .await;
    shop.run("release deployed 2", 0, "");

    shop.run(FINISH, 4, "failed: 2 rows");
    shop.run(&format!("{FINISH} --late-rows keep"), 0, " is finished");
    assert_eq!(texts(&shop, "eu", STATES).await, ["pending", "open", "open", "open", "pending"]);
    let triggers =
        "SELECT concat(trigger_name) FROM information_schema.triggers WHERE event_object_table = 'users'";
    assert_eq!(texts(&shop, "eu", triggers).await, [""; 0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn unknown_writers_on_postgres() {
    only_rows_of_several_or_unknown_writers_are_asked_about(Postgres).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn unknown_writers_on_mariadb_or_mysql() {
    only_rows_of_several_or_unknown_writers_are_asked_about(chosen()).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_later_release_with_the_old_user_brings_the_question_back() {
    let (shop, [_, blue, _]) = prepared(Postgres).await;
    shop.accepting("release prepare 3 --user blue", 0);
    send(&shop, &blue, &insert(4)).await;
    shop.run("release deployed 2", 0, "");

    shop.run(FINISH, 4, "failed: 1 row");
    assert_eq!(texts(&shop, "eu", STATES).await, ["open"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rollback_takes_the_triggers_along() {
    let (shop, [_, old, _]) = prepared(Postgres).await;
    send(&shop, &old, &insert(4)).await;
    shop.run("release rollback 2 --reason test --yes", 0, "rolled back");
    send(&shop, &old, &insert(5)).await;
    let left = "SELECT relname::text FROM pg_class WHERE relname LIKE '%kept_journal%' UNION ALL SELECT tgname::text FROM pg_trigger WHERE tgrelid = 'users'::regclass";
    assert_eq!(texts(&shop, "eu", left).await, [""; 0]);
}
