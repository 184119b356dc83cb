//! The old release writes after a data step has run. The captured migrations are in `tests/capture/required/`.

use crate::concurrent_jobs::Framework::{self, Alembic, Django, Rails};
use crate::concurrent_jobs::capture;
use crate::first_release::{prepare_with_all_accepted, project_with, texts};
use crate::project::check;
use lockstep_core::Engine::{self, Postgres, Sqlite};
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
    run_case("returning", "release finish 2 --old-release-stopped --now --reason done", " is finished");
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

#[tokio::test]
async fn an_update_of_an_old_column_is_named_after_the_deployment() {
    let shop = project_with(Postgres, &["eu"]).await;
    shop.init(&["--release", "1"], 0, "");
    shop.write("migrations/0001_nick.sql", "ALTER TABLE users ADD nick text; UPDATE users SET nick = name;");
    prepare_with_all_accepted(&shop, 0, "shop 2 may start");
    assert!(!shop.run("release deployed 2", 0, "").contains("repeat the statement"));

    shop.write("migrations/0002_lower.sql", "UPDATE users SET mail = lower(mail);");
    shop.run("release prepare 3 --allow update_of_column_in_use,irreversible", 0, "shop 3 may start");
    for line in ["release deployed 3", "release finish 3 --old-release-stopped"] {
        shop.run(line, 0, "repeat the statement in a new migration:\n  UPDATE \"public\".\"users\" SET ");
    }
}
