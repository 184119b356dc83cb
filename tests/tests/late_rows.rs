//! The old release writes after a data step has run. The captured migrations are in `tests/capture/required/`.

use crate::concurrent_jobs::Framework::{self, Alembic, Django, Rails};
use crate::concurrent_jobs::capture;
use crate::first_release::{prepare_with_all_accepted, project_with, texts};
use crate::project::check;
use lockstep_core::Engine::{self, Postgres, Sqlite};
use lockstep_database::plain;
use lockstep_rehearsal::local_mysql::chosen;

const NODES: [&str; 2] = ["eu", "us"];

async fn late_rows_are_filled(framework: Framework, engine: Engine) {
    let mut shop = project_with(engine, &NODES).await;
    let job = capture(&shop, framework, "required");
    // In production, Rails has several databases by default.
    if framework == Rails {
        shop.shards.create("cache", 1).await;
        shop.variables.push(("CACHE_URL", shop.urls[0].replace("/eu", "/cache")));
    }
    for user in ["postgres", "root"] {
        shop.run(&format!("connection ignore --user {user} --reason tests"), 0, "");
    }
    prepare_with_all_accepted(&shop, 0, "shop 2 may start");
    let column = async |name: &str| texts(&shop, "us", &format!("SELECT {name} FROM users ORDER BY id")).await;
    let run_case = |case: &str, line: &str, expected: &str| {
        check(shop.command().env("CASE", case).args(line.split(' ')), 0, expected)
    };
    shop.sql(&["us"], "INSERT INTO users (id, name) VALUES (4, 'old')").await;
    shop.sql(&["us"], "INSERT INTO users (id, name, token) VALUES (5, 'new', 'own')").await;
    let (names, tokens) = (column("name").await, column("token").await);

    run_case("insert", "release deployed 2", "its code inserts rows");
    assert_eq!(column("token").await, tokens);

    let said = run_case("delete", "release deployed 2", &format!("job {job} on us: filling"));
    assert!(!said.contains("on eu") && !said.contains("hint"), "{said}");
    let mut filled = column("token").await;
    assert!(filled.remove(3).starts_with("old-"));
    assert_eq!((column("name").await, filled), (names, tokens));

    shop.sql(&NODES, "INSERT INTO users (id, name) VALUES (6, 'last')").await;
    // The migration gives `twin` a token that is taken. On SQLite, the key only comes in the finish.
    if engine != Sqlite {
        shop.sql(&["us"], "INSERT INTO users (id, name) VALUES (7, 'twin'), (8, 'next')").await;
        shop.run("release finish 2 --old-release-stopped --now --reason done", 4, "has left NULLs on us");
        assert!(column("token").await[6].starts_with("next-"));
        shop.sql(&["us"], "DELETE FROM users WHERE id = 7").await;
    }

    shop.sql(&["us"], "INSERT INTO users (id, name) VALUES (10, 'returned')").await;
    let finish = "release finish 2 --old-release-stopped --now --reason done --late-rows keep";
    run_case("returning", finish, " is finished");
    assert!(column("token").await[5].starts_with("last-"));
}

#[tokio::test]
async fn django_on_postgres() {
    late_rows_are_filled(Django, Postgres).await;
}

#[tokio::test]
async fn django_on_sqlite() {
    late_rows_are_filled(Django, Sqlite).await;
}

#[tokio::test]
async fn alembic_on_mariadb_or_mysql() {
    late_rows_are_filled(Alembic, chosen()).await;
}

#[tokio::test]
async fn rails_on_postgres() {
    late_rows_are_filled(Rails, Postgres).await;
}

/// On `eu` the old release inserts a private post, and on `us` the new one a public post. The two rows look the same.
async fn a_moved_flag_holds_up_the_finish(engine: Engine) {
    let shop = project_with(engine, &NODES).await;
    let schema = if engine == Postgres { "public." } else { "" };
    let posts = format!(
        "CREATE TABLE {schema}posts (id int PRIMARY KEY, is_public boolean NOT NULL DEFAULT false, draft int);
        INSERT INTO posts (id, is_public) VALUES (1, true), (2, false)"
    );
    let mut agents = Vec::new();
    for node in NODES {
        let agent = plain::connect(engine, &shop.shards.agent_dsn(node)).await.unwrap();
        agent.batch(&posts).await.unwrap();
        agents.push(agent);
    }
    shop.init(&["--release", "1"], 0, "");
    for user in ["postgres", "root"] {
        shop.run(&format!("connection ignore --user {user} --reason tests"), 0, "");
    }
    shop.run("connection ignore --user lockstep --application application --reason tests", 0, "");
    // The first drop waits for the retention, and must not hide the question.
    shop.write(
        "migrations/0001_visibility.sql",
        "ALTER TABLE posts DROP COLUMN draft;
        ALTER TABLE posts ADD visibility varchar(9) NOT NULL DEFAULT 'public';
        UPDATE posts SET visibility = 'private' WHERE NOT is_public;
        ALTER TABLE posts DROP COLUMN is_public;",
    );
    shop.accepting("release prepare 2", 0);
    agents[0].batch("INSERT INTO posts (id, is_public) VALUES (3, false)").await.unwrap();
    agents[1].batch("INSERT INTO posts (id, visibility) VALUES (3, 'public')").await.unwrap();
    shop.run("release deployed 2", 0, "");

    // No single answer is right for both rows.
    let finish = "release finish 2 --old-release-stopped";
    shop.run(finish, 4, "has missed no row that either release may have written");
    agents[0].batch("UPDATE posts SET visibility = 'private' WHERE id = 3").await.unwrap();
    for agent in &agents {
        agent.batch("UPDATE posts SET visibility = 'public' WHERE id = 2").await.unwrap();
    }
    shop.run(&format!("{finish} --late-rows keep"), 0, "");

    // Now that the old release has left, nobody asks about such a row.
    agents[0].batch("INSERT INTO posts (id) VALUES (4)").await.unwrap();
    shop.run(&format!("{finish} --now --reason done"), 0, " is finished");
    let query = "SELECT visibility FROM posts ORDER BY id";
    assert_eq!(texts(&shop, "eu", query).await, ["public", "public", "private", "public"]);
    assert_eq!(texts(&shop, "us", query).await, ["public", "public", "public"]);
}

#[tokio::test]
async fn a_moved_flag_holds_up_the_finish_on_postgres() {
    a_moved_flag_holds_up_the_finish(Postgres).await;
}

#[tokio::test]
async fn a_moved_flag_holds_up_the_finish_on_mariadb_or_mysql() {
    a_moved_flag_holds_up_the_finish(chosen()).await;
}

#[tokio::test]
async fn a_moved_flag_holds_up_the_finish_on_sqlite() {
    a_moved_flag_holds_up_the_finish(Sqlite).await;
}

#[tokio::test]
async fn a_late_write_holds_up_the_finish_and_another_one_the_drop() {
    let shop = project_with(Sqlite, &["eu"]).await;
    shop.init(&["--release", "1"], 0, "");
    shop.write(
        "migrations/0001_notes.sql",
        "CREATE TABLE notes (id integer PRIMARY KEY, mail text); INSERT INTO notes SELECT id, mail FROM users;
        ALTER TABLE users DROP COLUMN mail;",
    );
    shop.accepting("release prepare 2", 0);
    shop.sql(&["eu"], "UPDATE users SET mail = 'late' WHERE id = 1").await;
    shop.run("release deployed 2", 0, "");
    let finish = "release finish 2 --old-release-stopped";
    shop.run(finish, 4, "Lockstep cannot migrate these rows");
    shop.run(&format!("{finish} --late-rows keep"), 0, "");

    shop.sql(&["eu"], "UPDATE users SET mail = 'later' WHERE id = 1").await;
    let finish = format!("{finish} --now --reason done");
    let said = Vec::from_iter(shop.run(&finish, 4, "was written after").split_whitespace()).join(" ");
    let (_, remedy) = said.split_once("by hand, then: ").unwrap();
    shop.sql(&["eu"], remedy.split_once(')').unwrap().0).await;
    shop.run(&finish, 0, "");
}
