//! The workflows of `deploy/ci` against a real cluster, with the roles that the guide recommends: from a pull request to a settled rename.

mod forge;
mod runner;

use lockstep_core::Engine;
use lockstep_core::command::Role;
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

    assert_eq!(runner.run("deploy").await, Outcome::Passed);
    let deployments = fs::read_to_string(runner.path("deployments")).unwrap();
    assert_eq!(deployments, "deployed\ndeployed\n", "not after a refusal, and without Lockstep's token");
    review(&runner, rename, Outcome::Passed, "No schema changes").await;

    runner.timeout = Some("500ms");
    assert_eq!(runner.run("settled").await, Outcome::Failed(3));
    for order in [
        &["release", "retire", "shop", &old, "--reason", "the new one is stable"][..],
        &["change", "approve", "0002_email", "--all", "--now", "--reason", "nobody will roll back"],
    ] {
        let (code, said) = cluster.program(order).await;
        assert_eq!(code, Some(0), "{said}");
    }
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
