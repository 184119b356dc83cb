//! The workflows of `deploy/ci` against a real cluster, with the roles that the guide recommends: from a pull request to a settled rename.

mod forge;
mod runner;

use lockstep_core::Engine;
use lockstep_core::command::Role;
use lockstep_tests::agent::{ADMIN_TOKEN, program};
use lockstep_tests::cluster::{Cluster, node};
use runner::{Outcome, Platform, Runner};
use std::fs;

#[tokio::test(flavor = "multi_thread")]
async fn github_plans_deploys_and_stays_red_until_a_rename_has_settled() {
    story(Platform::GitHub).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn gitlab_plans_deploys_and_stays_red_until_a_rename_has_settled() {
    story(Platform::GitLab).await;
}

#[tokio::test]
async fn a_request_is_checked_without_a_cluster_or_a_secret() {
    for platform in [Platform::GitHub, Platform::GitLab] {
        let runner = Runner::new(platform, [].into());
        runner.write("migrations/0001_users.sql", "CREATE TABLE users (id int PRIMARY KEY, mail text);");
        crate::pull_request::commit_all(&runner.path(""));
        assert_eq!(runner.run("check").await, Outcome::Passed);
        assert_eq!(runner.forge.comments(), [""; 0], "a request without migrations gets no comment");
        for (sql, outcome, text) in [
            ("ALTER TABLE users ADD nick text;", Outcome::Passed, "every step works"),
            ("ALTER TABLE users ADD UNIQUE (mail);", Outcome::Warning, "Needs a decision"),
            ("ALTER TABLE nobody DROP mail;", Outcome::Failed(2), "Refused"),
        ] {
            runner.write(MIGRATION, sql);
            assert_eq!(runner.run("check").await, outcome, "{platform:?}: {sql}");
            let comments = runner.forge.comments();
            assert!(matches!(&comments[..], [only] if only.contains(text)), "{sql}: {comments:#?}");
        }
    }
}

/// One cluster plays both parts.
#[tokio::test(flavor = "multi_thread")]
async fn a_request_is_rehearsed_where_there_is_a_staging_cluster() {
    let mut cluster = Cluster::start(Engine::Sqlite, 1).await;
    let (client, endpoint) = (cluster.client().await, cluster.agent(&node(1)).client_address.to_string());
    let settings = [
        ("LOCKSTEP_ENDPOINTS", endpoint.clone()),
        ("LOCKSTEP_VIEWER_TOKEN", client.create_token("review", Role::Viewer, None).await.unwrap()),
        ("LOCKSTEP_STAGING_ENDPOINTS", endpoint),
        ("LOCKSTEP_STAGING_TOKEN", client.create_token("rehearse", Role::Operator, None).await.unwrap()),
    ];
    let works = "ALTER TABLE users ADD COLUMN email text;";
    let fails = "-- lockstep: opaque\n-- lockstep: revert SELECT 1\nALTER TABLE nobody ADD COLUMN email text;";
    for platform in [Platform::GitHub, Platform::GitLab] {
        let mut runner = Runner::new(platform, settings.clone().into());
        for (sql, has_token, outcome, text) in [
            (works, true, Outcome::Passed, "every step works"),
            (fails, true, Outcome::Failed(1), "no such table"),
            (works, false, Outcome::Passed, "token"),
        ] {
            if !has_token {
                runner.settings.remove("LOCKSTEP_STAGING_TOKEN");
            }
            runner.write(MIGRATION, sql);
            assert_eq!(runner.run("plan").await, outcome, "{platform:?}: {sql}");
            let comments = runner.forge.comments();
            assert!(matches!(&comments[..], [_, staging] if staging.contains(text)), "{sql}: {comments:#?}");
        }
    }
    cluster.finish().await;
}

#[tokio::test]
async fn each_key_has_a_comment_of_its_own() {
    let runner = Runner::new(Platform::GitHub, [].into());
    for (key, text) in [("eu/2", "a"), ("eu", "b"), ("", "c"), ("eu", "d"), ("", "e")] {
        assert_eq!(runner.comment(key, &format!("<!-- lockstep-plan: safe -->\n{text}")).await, 0);
    }
    assert_eq!(runner.comment("a --> @all", "<!-- lockstep-plan: safe -->").await, 2);
    let endings: String = runner.forge.comments().iter().filter_map(|comment| comment.chars().last()).collect();
    assert_eq!(endings, "ade");
}

#[tokio::test(flavor = "multi_thread")]
async fn jobs_pass_over_a_frozen_agent_and_never_take_an_outage_for_a_wait() {
    let mut cluster = Cluster::start(Engine::Sqlite, 3).await;
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("0001_nick.sql");
    fs::write(&file, "ALTER TABLE users ADD COLUMN nick text;").unwrap();
    let file = file.to_str().unwrap();
    let (code, said) = cluster.program(&["change", "apply", file, "--yes", "--no-rehearsal"]).await;
    assert_eq!(code, Some(0), "{said}");

    // Accepts connections and never answers, like a stopped process.
    let frozen = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let endpoints = format!("{},{}", frozen.local_addr().unwrap(), cluster.agent(&node(1)).client_address);
    let run = async |arguments: &[&str]| {
        let mut command = tokio::process::Command::new(program().unwrap());
        command.env("LOCKSTEP_ENDPOINTS", &endpoints).env("LOCKSTEP_TOKEN", ADMIN_TOKEN).args(arguments);
        command.kill_on_drop(true).status().await.unwrap().code()
    };
    let (wait, plan) = (["change", "wait", "0001_nick", "--timeout", "1s"], ["change", "plan", file]);
    let unknown = ["change", "watch", "0002_unknown", "--timeout", "1s"];
    assert_eq!(tokio::join!(run(&wait), run(&plan), run(&unknown)), (Some(0), Some(0), Some(1)));

    (1..=3).for_each(|number| cluster.kill(&node(number)));
    let (code, said) = cluster.program(&wait).await;
    assert_eq!(code, Some(5), "{said}");
}

const MIGRATION: &str = "migrations/0002_email.sql";

async fn story(platform: Platform) {
    let mut cluster = Cluster::start(Engine::Sqlite, 1).await;
    let client = cluster.client().await;
    let settings = [
        ("LOCKSTEP_ENDPOINTS", cluster.agent(&node(1)).client_address.to_string()),
        ("LOCKSTEP_VIEWER_TOKEN", client.create_token("review", Role::Viewer, None).await.unwrap()),
        ("LOCKSTEP_OPERATOR_TOKEN", client.create_token("deploy", Role::Operator, None).await.unwrap()),
    ];
    let mut runner = Runner::new(platform, settings.into());

    runner.write("migrations/0001_nick.sql", "ALTER TABLE users ADD COLUMN nick text;");
    runner.commit = "a".repeat(40);
    assert_eq!(runner.run("deploy").await, Outcome::Passed);
    assert_eq!(runner.run("plan").await, Outcome::Passed);
    assert_eq!(runner.forge.comments(), [""; 0], "a request without migrations gets no comment");

    let old = std::mem::replace(&mut runner.commit, "b".repeat(40));
    review(&runner, "ALTER TABLE users ADD COLUMN email text;", Outcome::Passed, "Safe").await;
    review(&runner, "ALTER TABLE nobody DROP COLUMN mail;", Outcome::Failed(2), "Refused").await;
    assert_eq!(runner.run("deploy").await, Outcome::Failed(2));
    let rename = "ALTER TABLE users RENAME COLUMN mail TO email;";
    review(&runner, rename, Outcome::Warning, &format!("The end of release shop {old}")).await;

    assert_eq!(runner.run("deploy").await, Outcome::Failed(8));
    runner.allow = Some("stale_returning,insert_of_both_names,conflict_clauses_differ,two_forms_break_insert");
    assert_eq!(runner.run("deploy").await, Outcome::Passed);
    let deployments = fs::read_to_string(runner.path("deployments")).unwrap();
    assert_eq!(deployments, "deployed\ndeployed\n", "not after a refusal, and without Lockstep's token");
    review(&runner, rename, Outcome::Passed, "No schema changes").await;

    runner.write("migrations/0003_index.sql", "CREATE INDEX by_email ON users (email);");
    review(&runner, rename, Outcome::Failed(4), "Blocked: this cannot be submitted yet").await;
    for file in ["migrations/0003_index.sql", MIGRATION] {
        fs::remove_file(runner.path(file)).unwrap();
    }
    assert_eq!(runner.run("plan").await, Outcome::Warning, "as after `git revert`");
    assert!(runner.forge.comments()[0].contains("lockstep change rollback upgrade-0002_email"));
    runner.write(MIGRATION, rename);

    runner.timeout = Some("500ms");
    assert_eq!(runner.run("settled").await, Outcome::Failed(3));
    assert_eq!(runner.run("finish").await, Outcome::Passed);
    let (code, said) =
        cluster.program(&["release", "finish", "shop", &runner.commit, "--now", "--reason", "stable"]).await;
    assert_eq!(code, Some(0), "{said}");
    runner.timeout = None;
    assert_eq!(runner.run("settled").await, Outcome::Passed);
    cluster.finish().await;
}

/// Pushes a migration to the pull request, whose only comment must then have this text.
async fn review(runner: &Runner, sql: &str, outcome: Outcome, text: &str) {
    runner.write(MIGRATION, sql);
    assert_eq!(runner.run("plan").await, outcome, "{sql}");
    let comments = runner.forge.comments();
    assert!(matches!(&comments[..], [only] if only.contains(text)), "{sql}: {comments:#?}");
}
