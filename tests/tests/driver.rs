//! Agents plan the files of the command line, and submit the plans that it has accepted.

use lockstep_client::view::{MigrationFile, MigrationPath, Migrations, PlanOptions, RehearsalMode, SeenChanges};
use lockstep_client::{Client, Kind, Options};
use lockstep_core::change::Status;
use lockstep_core::{Engine, RequestId};
use lockstep_tests::cluster::{Cluster, node};
use serde_json::Value;

const NOTES: &str = "CREATE TABLE notes (id integer PRIMARY KEY, body text)";
const PLANNED_HERE: &str = "planned by this program";

async fn start(engine: Engine) -> Cluster {
    Cluster::start_configured(engine, 1, 3, toml::Table::new()).await
}

async fn run(cluster: &Cluster, line: &str) -> String {
    let (code, said) = cluster.program(&Vec::from_iter(line.split(' '))).await;
    assert_eq!(code, Some(0), "{line}: {said}");
    said
}

async fn client_with_role(cluster: &Cluster, role: &str) -> Client {
    let token = run(cluster, &format!("token create -q --name some-{role} --role {role}")).await;
    let options = Options::new([cluster.agents[&node(1)].client_address.to_string()]);
    Client::connect(options.with_token(token.trim()).unwrap()).await.unwrap()
}

fn folder(files: &[(&str, &str)]) -> Migrations {
    let file = |&(name, sql): &(&str, &str)| MigrationFile { path: format!("{name}.sql"), text: sql.to_owned() };
    let path = MigrationPath { shown: "sql".to_owned(), files: files.iter().map(file).collect(), parent: None };
    Migrations { paths: vec![path], ..Migrations::default() }
}

async fn plans(client: &Client, files: &[(&str, &str)]) -> Vec<String> {
    client.plan_files(&folder(files), &PlanOptions::default()).await.unwrap().plans_json
}

#[tokio::test]
async fn a_folder_that_exceeds_a_request_gets_the_same_plan_from_the_command_line() {
    let (cluster, directory) = (start(Engine::Sqlite).await, tempfile::tempdir().unwrap());
    let write = |name: String, sql: &str| std::fs::write(directory.path().join(name), sql).unwrap();
    let write_down_files = |sql: &str| (1..=20).for_each(|number| write(format!("{number}_a.down.sql"), sql));
    (2..=20).for_each(|number| write(format!("{number}_a.up.sql"), &format!("CREATE TABLE t{number} (id int)")));
    write("1_a.up.sql".to_owned(), "ALTER TABLE users ADD COLUMN phone text");
    let change = async |command: &str, is_planned_here: bool| {
        let line = format!("change {command} {} --as-upgrade -v -o json", directory.path().display());
        let output = cluster.program_output(&Vec::from_iter(line.split(' '))).await;
        let said = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success() && said.contains(PLANNED_HERE) == is_planned_here, "{said}");
        String::from_utf8(output.stdout).unwrap()
    };

    write_down_files("SELECT 1");
    let of_agent = change("plan --rehearse", false).await;
    write_down_files(&format!("SELECT 1{}", " ".repeat(900_000)));
    assert_eq!(change("plan --rehearse", true).await, of_agent);
    change("apply", true).await;
    cluster.wait_for("upgrade-20_a", Status::Settled).await;
    cluster.finish().await;
}

#[tokio::test]
async fn a_viewer_gets_a_plan_but_no_rehearsal() {
    let cluster = start(Engine::Sqlite).await;
    let (viewer, files) = (client_with_role(&cluster, "viewer").await, [("1_notes", NOTES)]);
    assert_eq!(plans(&viewer, &files).await.len(), 1);
    let options = PlanOptions { rehearsal: RehearsalMode::Always, ..PlanOptions::default() };
    assert_eq!(viewer.plan_files(&folder(&files), &options).await.unwrap_err().kind(), Kind::Denied);
    cluster.finish().await;
}

/// An older agent denies the call too.
#[tokio::test]
async fn a_denied_plan_is_tried_through_the_older_calls_with_the_same_rights() {
    let (cluster, directory) = (start(Engine::Sqlite).await, tempfile::tempdir().unwrap());
    std::fs::write(directory.path().join("1_notes.sql"), NOTES).unwrap();
    let token = run(&cluster, "token create -q --name reader --role viewer").await;
    let folder = directory.path().to_str().unwrap();
    let (code, said) =
        cluster.program(&["change", "plan", folder, "--rehearse", "-v", "--token", token.trim()]).await;
    assert!(code == Some(6) && said.contains(PLANNED_HERE), "{said}");
    cluster.finish().await;
}

#[tokio::test]
async fn the_code_of_a_viewer_is_not_run() {
    let cluster = start(Engine::Postgres).await;
    let files = folder(&[("1_notes", "DO $$ BEGIN EXECUTE format('CREATE TABLE %I (id int)', 'notes'); END $$")]);
    for (role, is_run) in [("viewer", false), ("operator", true)] {
        let answer = client_with_role(&cluster, role).await.plan_files(&files, &PlanOptions::default()).await;
        let answer = format!("{:?}", answer.unwrap());
        assert_eq!(answer.contains("CREATE TABLE notes"), is_run, "{role}: {answer}");
    }
    cluster.finish().await;
}

#[tokio::test]
async fn an_operator_who_needs_a_second_person_samples_no_rows() {
    let cluster = start(Engine::Sqlite).await;
    let operator = client_with_role(&cluster, "operator").await;
    run(&cluster, "cluster second-person on").await;
    let options = PlanOptions { rehearsal: RehearsalMode::Always, sample_rows: 1, ..PlanOptions::default() };
    let refused = operator.plan_files(&folder(&[("1_notes", NOTES)]), &options).await.unwrap_err();
    assert_eq!(refused.kind(), Kind::Denied);
    cluster.finish().await;
}

#[tokio::test]
async fn a_plan_is_outdated_by_the_change_of_somebody_else_only() {
    let cluster = start(Engine::Sqlite).await;
    let client = cluster.client().await;
    let plans = plans(&client, &[("1_notes", NOTES), ("2_index", "CREATE INDEX by_body ON notes (body)")]).await;
    let mut seen = SeenChanges::default();
    let first = client.submit_reviewed_plan(&plans[0], &seen, false).await.unwrap();
    cluster.wait_for("1_notes", Status::Settled).await;

    let refused = client.submit_reviewed_plan(&plans[1], &seen, false).await.unwrap_err();
    assert_eq!(refused.problem().reason, "PLAN_OUTDATED");
    seen.own.push(first.change);
    client.submit_reviewed_plan(&plans[1], &seen, false).await.unwrap();
    cluster.wait_for("2_index", Status::Settled).await;
    cluster.finish().await;
}

#[tokio::test]
async fn a_repeated_submission_gets_the_first_answer() {
    let cluster = start(Engine::Sqlite).await;
    let client = cluster.client().await.with_request_id(RequestId("once".to_owned()));
    let plans = plans(&client, &[("1_notes", NOTES)]).await;
    let submit = async || client.submit_reviewed_plan(&plans[0], &SeenChanges::default(), false).await.unwrap();
    let first = submit().await;
    cluster.wait_for("1_notes", Status::Settled).await;
    assert_eq!(submit().await, first);
    cluster.finish().await;
}

#[tokio::test]
async fn a_change_is_no_larger_than_other_calls_allow() {
    let cluster = start(Engine::Sqlite).await;
    let client = cluster.client().await;
    let mut plan: Value = serde_json::from_str(&plans(&client, &[("1_notes", NOTES)]).await[0]).unwrap();
    plan["change"]["description"] = "x".repeat(2_000_000).into();
    let refused =
        client.submit_reviewed_plan(&plan.to_string(), &SeenChanges::default(), false).await.unwrap_err();
    assert!(refused.to_string().contains("split its files"), "{refused}");
    cluster.finish().await;
}

#[tokio::test]
async fn the_names_of_files_are_bounded() {
    let cluster = start(Engine::Sqlite).await;
    for (name_bytes, count) in [(5_000, 1), (4_000, 5_000)] {
        let mut files = folder(&vec![("1_notes", NOTES); count]);
        files.paths[0].shown = "x".repeat(name_bytes);
        let refused = cluster.client().await.plan_files(&files, &PlanOptions::default()).await.unwrap_err();
        assert_eq!(refused.kind(), Kind::Invalid);
    }
    cluster.finish().await;
}

/// A cluster whose agent has kept its catalog, and has added `notes` since.
async fn start_large(engine: Engine) -> (Cluster, Client) {
    let cluster = Cluster::start_configured(engine, 1, 3, toml::toml! { drift.ignore = "*ignored*" }).await;
    let views = String::from_iter((0..1_000).map(|number| format!("CREATE VIEW v{number} AS SELECT 1 AS one;")));
    cluster.sql(&node(1), &views).await;
    cluster.accept_schema().await;
    cluster.apply("1_notes", NOTES, &[]).await;
    let client = cluster.client().await;
    (cluster, client)
}

/// Without the parts that depend on the moment. `None` for a refusal.
async fn plan_of(client: &Client, sql: &str) -> Option<[Value; 2]> {
    let plan: Value = serde_json::from_str(&plans(client, &[("9_next", sql)]).await.pop()?).unwrap();
    Some(["change", "notes"].map(|key| plan.get(key).unwrap().clone()))
}

#[tokio::test(flavor = "multi_thread")]
async fn a_kept_catalog_of_postgres_gives_the_plans_of_a_whole_reading() {
    let (cluster, client) = start_large(Engine::Postgres).await;
    let holder = cluster.shards.connect(&node(1)).await;
    holder.batch("BEGIN; LOCK users").await.unwrap();
    assert!(plan_of(&client, "ALTER TABLE notes ADD size int").await.is_some(), "no other table is read");
    holder.batch("COMMIT").await.unwrap();

    for (by_hand, sql) in [
        ("CREATE DOMAIN ignored_size AS int", "ALTER TABLE notes ADD size ignored_size"),
        ("ALTER DOMAIN ignored_size ADD CHECK (VALUE > 0)", "ALTER TABLE notes ADD size ignored_size"),
        (
            "CREATE TABLE ignored (LIKE notes); CREATE INDEX notes_id_idx ON ignored (id)",
            "CREATE INDEX ON notes (id)",
        ),
        ("CREATE INDEX ignored_index ON users (id)", "CREATE INDEX IF NOT EXISTS ignored_index ON notes (id)"),
        ("ALTER TABLE ignored INHERIT notes", "ALTER TABLE notes ADD size int"),
        ("CREATE DOMAIN positive AS int CHECK (VALUE > 0)", "ALTER TABLE users ADD size positive"),
    ] {
        cluster.sql(&node(1), by_hand).await;
        let on_kept = plan_of(&client, sql).await;
        client.catalog().await.unwrap();
        assert_eq!(on_kept, plan_of(&client, sql).await, "{by_hand}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_large_catalog_shows_its_empty_tables_on_mariadb_or_mysql() {
    let bystander = |number| format!("CREATE TABLE t{number} (id int) ENGINE=MEMORY;");
    let scripts = vec![
        (0..1_000).map(bystander).collect(),
        "CREATE TABLE `Old notes` (id int PRIMARY KEY, body text)".to_owned(),
    ];
    let cluster = Cluster::start_on_schema(lockstep_rehearsal::local_mysql::chosen(), scripts).await;
    let client = cluster.client().await;
    let [change, _] = plan_of(&client, "ALTER TABLE `Old notes` ADD FULLTEXT (body)").await.unwrap();
    assert!(change.to_string().contains("Old notes is empty"), "{change}");
    assert_eq!(client.catalog().await.unwrap().sizes["t0"].rows, 0, "released clients plan from it");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_step_finds_the_table_that_a_kept_catalog_of_mariadb_or_mysql_lacks() {
    const CREATE: &str = "CREATE TABLE by_hand (id integer PRIMARY KEY)";
    let (cluster, client) = start_large(lockstep_rehearsal::local_mysql::chosen()).await;
    cluster.sql(&node(1), CREATE).await;
    cluster.apply("2_namesake", CREATE, &["--detach"]).await;
    cluster.wait_status("the step finds the drift", |status| status.members[0].node.drift.is_some()).await;
    run(&cluster, "change cancel 2_namesake --reason drift").await;
    cluster.wait_for("2_namesake", Status::Reverted).await;
    assert_eq!(plan_of(&client, CREATE).await, None, "a drifted node is read whole, and still has the table");
}
