//! The questions of `init`, `release prepare`, `release rollback` and `release finish`, answered in a pseudo-terminal.

use crate::project::Shop;
use lockstep_core::Engine;
use lockstep_database::plain;
use lockstep_tests::wait;
use std::process::Stdio;
use tokio::io::AsyncWriteExt as _;
use tokio::process::Command;

/// Types each answer once its question is shown. Returns all output.
pub(crate) async fn converse(shop: &Shop, line: &str, answers: &[(&str, &str)], code: i32) -> String {
    let (lockstep, output) = (shop.command(), tempfile::NamedTempFile::new().unwrap());
    let mut script = Command::new("script");
    script.args(["--quiet", "--flush", "--return", "--command", &format!("\"$PROGRAM\" {line}"), "/dev/null"]);
    script.envs(lockstep.get_envs().filter_map(|(name, value)| Some((name, value?))));
    script.env("PROGRAM", lockstep.get_program()).envs([("SHELL", "/bin/sh"), ("NO_COLOR", "1")]);
    script.current_dir(&shop.root).stdin(Stdio::piped()).stdout(output.reopen().unwrap());
    let mut script = script.kill_on_drop(true).spawn().unwrap();
    let mut keyboard = script.stdin.take().unwrap();

    let screen = || String::from_utf8_lossy(&std::fs::read(&output).unwrap()).into_owned();
    for (question, answer) in answers {
        wait::until(question, async || screen().contains(question).ok_or_else(screen)).await;
        keyboard.write_all(format!("{answer}\n").as_bytes()).await.unwrap();
    }
    let ended = tokio::time::timeout(wait::PATIENCE, script.wait()).await;
    assert_eq!(ended.ok().and_then(|status| status.unwrap().code()), Some(code), "{}", screen());
    screen()
}

#[tokio::test]
async fn a_release_follows_the_answers() {
    let shop = Shop::new(Engine::Postgres, &["eu"]).await;
    let pool = plain::connect(Engine::Postgres, &shop.shards.application_dsn("eu")).await.unwrap();
    let has_column = async |column: &str| pool.query(&format!("SELECT {column} FROM users"), &[]).await.is_ok();

    let answers =
        [("which database user", "shop_app"), ("name its columns", "n"), ("keep prepared statements", "y")];
    converse(&shop, &format!("init '{}' --release 1", shop.urls[0]), &answers, 0).await;
    let project = shop.read("lockstep.toml");
    for line in ["\nnames_columns = false", "\nprepares_statements = true", "\nusers = [\"shop_app\"]"] {
        assert!(project.contains(line), "{project}");
    }
    let is_seen = async || shop.run("release list", 0, "").contains(" eu ").ok_or("no connection");
    wait::until("the release is seen", is_seen).await;

    shop.write("migrations/0001_email.sql", "ALTER TABLE users RENAME COLUMN mail TO email;");
    shop.run("release prepare 2", 8, "needs a decision");
    let said = converse(&shop, "release prepare 2", &[("prepare shop 2? [y/N]", "n")], 1).await;
    assert!(said.contains("SELECT *") && !has_column("email").await, "{said}");
    let said = converse(&shop, "release prepare 2", &[("prepare shop 2? [y/N]", "y")], 0).await;
    assert!(has_column("email").await, "{said}");

    shop.run("release deployed 2", 0, "");
    let answers = [("to return to shop 1? [y/N]", "n")];
    let said = converse(&shop, "release rollback 2 --reason slow", &answers, 1).await;
    assert!(said.contains("nothing was submitted"), "{said}");

    for (answer, keeps_old_column) in [("n", true), ("y", false)] {
        let answers = [("has shop 1 stopped everywhere? [y/N]", answer)];
        let said = converse(&shop, "release finish 2 --now --reason done", &answers, 0).await;
        assert_eq!(has_column("mail").await, keeps_old_column, "{said}");
    }
}

#[tokio::test]
async fn a_release_that_no_node_has_seen_must_be_confirmed_as_stopped() {
    let shop = Shop::new(Engine::Postgres, &["eu"]).await;
    shop.init(&["--release", "1", "--user", "shop_app"], 0, "");
    shop.run("connection ignore --user postgres --reason setup", 0, "");
    shop.write("migrations/0001_email.sql", "ALTER TABLE users RENAME COLUMN mail TO email;");
    converse(&shop, "release prepare 2", &[("prepare shop 2? [y/N]", "y")], 0).await;
    shop.run("release deployed 2", 0, "");

    let finish = "release finish 2 --now --reason done";
    shop.run(finish, 0, "waiting will not help");
    shop.run("release check 1", 0, "");
    let said = converse(&shop, finish, &[("has shop 1 stopped everywhere? [y/N]", "y")], 0).await;
    assert!(said.contains(" is finished"), "{said}");
    shop.run("release check 1", 4, "");
}
