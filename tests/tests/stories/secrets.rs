//! Secrets planted where they belong must not turn up anywhere else.

use lockstep_core::Engine;
use lockstep_core::change::Status;
use lockstep_core::command::Role;
use lockstep_core::step::{Action, Phase};
use lockstep_tests::cluster::{Cluster, node};
use lockstep_tests::plan::{change, statements, step};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

const PASSWORD: &str = "CanaryOfTheDataSourceName";
const ROW: &str = "CanaryOfARow";

/// What operators can ask for, all of it as data.
const QUESTIONS: [&[&str]; 12] = [
    &["cluster", "status"],
    &["cluster", "why"],
    &["cluster", "audit"],
    &["change", "list"],
    &["change", "show", "0001_unique", "-v"],
    &["change", "show", "0002_number", "-v"],
    &["node", "list"],
    &["node", "show", "shard-1"],
    &["session", "list"],
    &["token", "list"],
    &["version", "list"],
    &["version", "show", "1"],
];

pub(crate) async fn secrets_stay_where_they_belong(engine: Engine) {
    let log = [("format", "json"), ("level", "debug")].map(|(key, value)| (key.to_owned(), value.into()));
    let log = toml::Table::from_iter([("log".to_owned(), toml::Table::from_iter(log).into())]);
    let mut cluster = Cluster::start_configured(engine, 2, 10, log).await;
    let mut secrets = vec![PASSWORD.to_owned(), ROW.to_owned(), lockstep_tests::agent::ADMIN_TOKEN.to_owned()];

    let client = cluster.client().await;
    let token = client
        .create_token("ci", Role::Viewer, Some(Duration::from_secs(600)))
        .await
        .expect("an administrator may");
    let join = client.issue_join_token(Duration::from_secs(600)).await.expect("an administrator may");
    // The other parts name the cluster and its authority.
    secrets.extend(token.split('.').next().map(ToOwned::to_owned));
    secrets.extend(join.join_token.split('.').nth(1).map(ToOwned::to_owned));

    for name in [node(1), node(2)] {
        cluster
            .shards
            .connect(&name)
            .await
            .batch(&format!("UPDATE users SET mail = '{ROW}'"))
            .await
            .expect("it is writable");
        cluster.kill(&name);
        // The test's servers ask nobody for a password, and take any.
        let file = cluster.agent(&name).configuration();
        let settings = std::fs::read_to_string(&file).expect("it is there");
        std::fs::write(&file, settings.replace("user=lockstep", &format!("user=lockstep password={PASSWORD}")))
            .expect("writable");
        cluster.start_agent(&name, &[]);
        secrets.extend(keys(&cluster.agent(&name).data_directory().join("secrets")));
    }
    for (name, sql) in failing(engine) {
        let forward = statements(&[sql]);
        cluster
            .submit(change(name, engine, vec![step("fails", Phase::Expand, forward, Some(Action::Nothing))]))
            .await;
        let view = cluster.wait_for(name, Status::Reverted).await;
        assert!(format!("{view:?}").contains("mail"), "names are kept: {view:?}");
    }

    let mut shown = Vec::new();
    for question in QUESTIONS {
        shown.push((question.join(" "), cluster.program(&[question, &["--output", "json"]].concat()).await.1));
    }
    shown.push(("catalog".to_owned(), format!("{:?}", client.catalog().await)));
    for agent in cluster.agents.values() {
        let file = agent.configuration().display().to_string();
        shown.push(("config print".to_owned(), cluster.program(&["config", "print", "--config", &file]).await.1));
        shown.push((format!("the log of {}", agent.name), agent.log()));
        for file in files(&agent.data_directory()) {
            let mode = std::fs::metadata(&file).expect("it is there").permissions().mode();
            let is_secret =
                file.ends_with("admin-token") || file.parent().is_some_and(|parent| parent.ends_with("secrets"));
            assert!(!is_secret || mode & 0o077 == 0, "{} can be read by others", file.display());
            if !is_secret {
                let content = std::fs::read(&file).expect("it is readable");
                shown.push((file.display().to_string(), String::from_utf8_lossy(&content).into_owned()));
            }
        }
        let mode = std::fs::metadata(agent.data_directory()).expect("it is there").permissions().mode();
        assert_eq!(mode & 0o077, 0, "others can look into the data directory");
    }
    assert!(secrets.len() >= 7 && secrets.iter().all(|secret| secret.len() >= 12), "{}", secrets.len());
    for (place, text) in shown {
        assert!(!text.is_empty() || place.contains('/'), "{place} is empty");
        let found = secrets.iter().position(|secret| text.contains(secret.as_str()));
        assert_eq!(found, None, "a secret is in {place}");
    }
    cluster.finish().await;
}

/// Statements that fail because of what is in a row.
fn failing(engine: Engine) -> Vec<(&'static str, &'static str)> {
    let (unique, number) = match engine {
        Engine::Sqlite => (
            "CREATE UNIQUE INDEX by_mail ON users (mail)",
            "CREATE UNIQUE INDEX by_mail_and_name ON users (mail, length(name))",
        ),
        Engine::Postgres => (
            "CREATE UNIQUE INDEX by_mail ON users (mail)",
            "ALTER TABLE users ALTER COLUMN mail TYPE integer USING mail::integer",
        ),
        _ => ("CREATE UNIQUE INDEX by_mail ON users (mail(50))", "ALTER TABLE users MODIFY mail int"),
    };
    vec![("0001_unique", unique), ("0002_number", number)]
}

/// A line out of the middle of each private key.
fn keys(directory: &Path) -> Vec<String> {
    let texts = files(directory).into_iter().map(|file| std::fs::read_to_string(file).expect("it is a text"));
    let line = |text: String| text.split_once("PRIVATE KEY-----")?.1.lines().nth(1).map(ToOwned::to_owned);
    texts.filter_map(line).collect()
}

fn files(directory: &Path) -> Vec<PathBuf> {
    let items = std::fs::read_dir(directory).expect("a directory").map(|item| item.expect("an item").path());
    items.flat_map(|path| if path.is_dir() { files(&path) } else { vec![path] }).collect()
}
