//! The commands of the rendered hooks, in their order, against a real cluster. A folder stands for each image.

mod helm;

use super::succeeds;
use crate::project::Shop;
use helm::Operation::{self, ArgoRollback, ArgoSync, HelmInstall, HelmRollback, HelmUpgrade};
use helm::{Charts, items};
use lockstep_core::Engine;
use lockstep_database::plain::{self, Connection};
use lockstep_tests::agent::program;
use lockstep_tests::wait;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::process::{Command, Stdio};

const NODES: [&str; 2] = ["eu", "us"];

/// The hazards of a rename, on PostgreSQL and on SQLite.
const ALLOW: [&str; 2] = [
    "--allow=two_forms,insert_of_both_names,prepared_select_all",
    "--allow=stale_returning,conflict_clauses_differ,two_forms_break_insert",
];

/// An application whose release 2 renames `mail` to `email`. Both releases have the same database user.
struct Namespace {
    shop: Shop,
    charts: Charts,
    /// Tokens by the names of their Secrets.
    secrets: BTreeMap<String, String>,
    pool: Connection,
    /// The version whose pods run.
    running: &'static str,
}

impl Namespace {
    async fn new(engine: Engine) -> Self {
        let shop = Shop::new(engine, &NODES).await;
        let pool = plain::connect(engine, &shop.shards.application_dsn("eu")).await.unwrap();
        shop.init(&[], 0, "");
        // The agent may see the connections of `check_columns`, which would then block a finish.
        shop.run("connection ignore --user postgres --reason checks", 0, "");
        for version in ["1", "2"] {
            let project = "[project]\napp = 'shop'\nfolder = 'migrations'\nusers = ['shop_app']";
            shop.write(&format!("shop:{version}/lockstep.toml"), project);
            shop.write(
                &format!("shop:{version}/migrations/0001_notes.sql"),
                "CREATE TABLE notes (id integer PRIMARY KEY);",
            );
        }
        shop.write("shop:2/migrations/0002_email.sql", "ALTER TABLE users RENAME COLUMN mail TO email;");
        let secrets = ["operator", "client"].map(|role| {
            let token = succeeds(shop.command().args(["token", "create", "--name", role, "--role", role]));
            (format!("lockstep-{role}"), token.unwrap().trim().to_owned())
        });
        Self { shop, charts: Charts::new(), secrets: secrets.into(), pool, running: "1" }
    }

    fn render(&self, version: &str, mut lockstep: Value) -> Vec<Value> {
        lockstep["endpoints"] = self.shop.addresses[0].to_string().into();
        if lockstep["timeout"].is_null() {
            lockstep["timeout"] = "2m".into();
        }
        let values = json!({"image": {"repository": "shop", "tag": version}, "lockstep": lockstep});
        self.charts.render("web", &values).unwrap()
    }

    /// Stops at the first container that fails, and returns its name and exit code. The running release must work throughout.
    async fn deploy(
        &mut self,
        operation: Operation,
        version: &'static str,
        lockstep: Value,
    ) -> Result<(), String> {
        for container in operation.containers(&self.render(version, lockstep)) {
            if name(container) == "web" {
                self.running = version;
            } else {
                self.run(container)?;
            }
            let column = if self.running == "1" { "mail" } else { "email" };
            self.pool
                .batch(&format!("UPDATE users SET {column} = 'by {0}' WHERE id = {0}", self.running))
                .await
                .unwrap();
        }
        Ok(())
    }

    fn run(&self, container: &Value) -> Result<(), String> {
        let mut words = items(&container["command"]).chain(items(&container["args"])).map(text);
        let mut command = Command::new(words.next().unwrap());
        command.args(words).current_dir(self.shop.root.join(text(&container["image"]))).stdin(Stdio::null());
        command.env_clear().env("PATH", format!("{}:/bin", program().unwrap().parent().unwrap().display()));
        for variable in items(&container["env"]) {
            let secret = || self.secrets[text(&variable["valueFrom"]["secretKeyRef"]["name"])].as_str();
            command.env(text(&variable["name"]), variable["value"].as_str().unwrap_or_else(secret));
        }
        let output = command.output().unwrap();
        println!("{}:\n{}", name(container), String::from_utf8_lossy(&[output.stderr, output.stdout].concat()));
        match output.status.code().unwrap() {
            0 => Ok(()),
            code => Err(format!("{} {code}", name(container))),
        }
    }

    /// Every node has only the column `kept`, and no write of either release is lost.
    async fn check_columns(&self, kept: &str, gone: &str) {
        for node in NODES {
            let connection = self.shop.shards.connect(node).await;
            connection.query(&format!("SELECT {kept} FROM users"), &[]).await.unwrap();
            assert!(
                connection.query(&format!("SELECT {gone} FROM users"), &[]).await.is_err(),
                "{node} has {gone}"
            );
        }
        let written = self.pool.query(&format!("SELECT id FROM users WHERE {kept} = 'by ' || id"), &[]).await;
        assert_eq!(written.unwrap().len(), 2);
    }
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}

fn name(container: &Value) -> &str {
    text(&container["name"]).trim_start_matches("lockstep-")
}

fn allowed() -> Value {
    json!({"prepare": {"args": ALLOW}})
}

fn rollback(stopped: bool) -> Value {
    json!({"rollback": {"from": "2", "to": "1", "reason": "it's \"slow\"; exit 9", "stopped": stopped}})
}

fn finish_now() -> Value {
    json!({"finish": {"version": "2", "args": ["--old-release-stopped", "--now", "--reason=done"]}})
}

#[tokio::test]
async fn helm_rolls_a_rename_back_before_and_after_its_finish_on_sqlite() {
    let mut namespace = Namespace::new(Engine::Sqlite).await;
    namespace.deploy(HelmInstall, "1", json!({})).await.unwrap();
    assert_eq!(namespace.deploy(HelmUpgrade, "2", json!({})).await.unwrap_err(), "prepare 8");
    namespace.deploy(HelmUpgrade, "2", allowed()).await.unwrap();

    namespace.deploy(HelmRollback, "1", json!({})).await.unwrap();
    namespace.deploy(HelmUpgrade, "1", rollback(false)).await.unwrap();
    namespace.check_columns("mail", "email").await;

    namespace.deploy(HelmUpgrade, "2", allowed()).await.unwrap();
    namespace.deploy(HelmUpgrade, "2", finish_now()).await.unwrap();
    namespace.check_columns("email", "mail").await;

    // The old column is gone, so the old release starts only after a rollback of the schema.
    assert_eq!(namespace.deploy(HelmRollback, "1", json!({})).await.unwrap_err(), "prepare 4");
    let old = namespace.render("1", json!({"timeout": "3s"}));
    let check = HelmUpgrade.containers(&old).into_iter().find(|container| name(container) == "check");
    assert_eq!(namespace.run(check.unwrap()).unwrap_err(), "check 4");
    let unknown = json!({"rollback": {"from": "9", "to": "1", "reason": "slow"}});
    assert_eq!(namespace.deploy(HelmUpgrade, "1", unknown).await.unwrap_err(), "restore 1");
    namespace.deploy(HelmUpgrade, "1", rollback(false)).await.unwrap();
    namespace.check_columns("mail", "email").await;
}

#[tokio::test]
async fn argo_cd_rolls_a_rename_back_during_its_retention_on_postgres() {
    let mut namespace = Namespace::new(Engine::Postgres).await;
    namespace.deploy(ArgoSync, "1", json!({})).await.unwrap();
    namespace.deploy(ArgoSync, "2", allowed()).await.unwrap();
    namespace
        .deploy(ArgoSync, "2", json!({"finish": {"version": "2", "args": ["--old-release-stopped"]}}))
        .await
        .unwrap();

    namespace.deploy(ArgoSync, "1", rollback(false)).await.unwrap();
    namespace.pool.query("SELECT email FROM users", &[]).await.expect("pods of release 2 may still run");
    for _ in 0..2 {
        namespace.deploy(ArgoSync, "1", rollback(true)).await.unwrap();
        namespace.check_columns("mail", "email").await;
    }

    namespace.deploy(ArgoSync, "2", allowed()).await.unwrap();
    for _ in 0..2 {
        namespace.deploy(ArgoSync, "2", finish_now()).await.unwrap();
        namespace.check_columns("email", "mail").await;
    }
}

#[tokio::test]
async fn a_rollback_without_hooks_starts_only_a_protected_release() {
    let mut namespace = Namespace::new(Engine::Sqlite).await;
    namespace.deploy(ArgoSync, "1", json!({})).await.unwrap();
    namespace.deploy(ArgoSync, "2", allowed()).await.unwrap();
    namespace.deploy(ArgoRollback, "1", json!({})).await.unwrap();

    let finish = json!({"finish": {"version": "2", "args": ["--old-release-stopped"]}});
    namespace.deploy(ArgoSync, "2", finish).await.unwrap();
    namespace.deploy(ArgoRollback, "2", json!({})).await.unwrap();
    assert_eq!(namespace.deploy(ArgoRollback, "1", json!({"timeout": "3s"})).await.unwrap_err(), "check 4");
    namespace.shop.run("release check shop 1", 0, "lockstep release deployed shop 1");

    namespace.shop.run("release deployed shop 1", 0, "");
    namespace.deploy(ArgoRollback, "1", json!({})).await.unwrap();
    namespace.shop.run("change approve 0002_email --all --now --reason test", 0, "");
    let why = async || {
        let said = succeeds(namespace.shop.command().args(["cluster", "why"])).unwrap_or_else(|said| said);
        if said.contains("shop 1") { Ok(()) } else { Err(said) }
    };
    wait::until("the drop waits for the old release", why).await;
    namespace.pool.query("SELECT mail FROM users", &[]).await.unwrap();
}

#[test]
fn rendered_jobs_run_only_on_demand_and_in_one_order() {
    const USUAL: &str = "prepare check web deployed";
    let charts = Charts::new();
    for (version, lockstep, expected) in [
        ("2", json!({"rollback": null}), USUAL),
        ("2", finish_now(), "prepare check web deployed finish"),
        ("3", finish_now(), USUAL),
        ("1", rollback(true), "restore prepare check web deployed retire rollback"),
    ] {
        let resources = charts.render("web", &json!({"image": {"tag": version}, "lockstep": lockstep})).unwrap();
        for (operation, expected) in [(HelmUpgrade, expected), (ArgoSync, expected), (HelmRollback, USUAL)] {
            let names = Vec::from_iter(operation.containers(&resources).into_iter().map(name));
            assert_eq!(names.join(" "), expected, "{operation:?} of {version} with {lockstep}");
        }
        let deployment = resources.iter().find(|resource| resource["kind"] == "Deployment").unwrap();
        assert!(!deployment.to_string().contains("lockstep-operator"), "{deployment}");
    }
}

#[test]
fn rendering_refuses_values_that_cannot_work() {
    let charts = Charts::new();
    let back = |from: &str, to: &str| json!({"from": from, "to": to, "reason": "slow"});
    for (lockstep, expected) in [
        (json!({"operatorSecret": ""}), "set lockstep.operatorSecret"),
        (json!({"finish": {"verison": "1.43"}}), "lockstep.finish.verison is unknown"),
        (json!({"finish": {"version": 1.4}}), "lockstep.finish.version must be a string"),
        (json!({"rollback": {"stopped": "false"}}), "must be true or false"),
        (json!({"rollback": {"from": "1.44", "to": "1.43"}}), "needs `from`, `to` and `reason`"),
        (json!({"rollback": back("1.42", "1.41")}), "goes back to 1.41, but this deploys 1.43"),
        (json!({"rollback": back("1.43", "1.43")}), "name the release to roll back"),
        (json!({"rollback": back("1.44", "1.43"), "finish": {"version": "1.44"}}), "remove lockstep.finish"),
    ] {
        let error = charts.render("web", &json!({"lockstep": lockstep})).err().unwrap_or_default();
        assert!(error.contains(expected), "{lockstep}: {error}");
    }
}

#[test]
fn rendering_with_existing_secrets_gives_the_same_agents_each_time() {
    let charts = Charts::new();
    let secrets = |resources: &[Value]| resources.iter().filter(|resource| resource["kind"] == "Secret").count();
    assert_eq!(secrets(&charts.render("lockstep", &json!({})).unwrap()), 2);

    let values = json!({"adminSecret": "own-admin", "postgres": {"dsnSecret": "own-dsn"}});
    let resources = charts.render("lockstep", &values).unwrap();
    assert_eq!(secrets(&resources), 0);
    assert_eq!(resources, charts.render("lockstep", &values).unwrap());
    let volumes = resources.iter().flat_map(|resource| items(&resource["spec"]["template"]["spec"]["volumes"]));
    assert_eq!(
        Vec::from_iter(volumes.filter_map(|volume| volume["secret"]["secretName"].as_str())),
        ["own-admin", "own-dsn"]
    );
}
