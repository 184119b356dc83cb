//! The setting `rehearsal.required`.

use lockstep_client::Client;
use lockstep_core::change::{Spec, Status};
use lockstep_core::rehearsal::Change;
use lockstep_core::step::Action;
use lockstep_core::{Engine, RequestId};
use lockstep_tests::cluster::{Cluster, node};
use lockstep_tests::plan::add_column;

async fn rehearse(client: &Client, spec: &Spec) {
    let change =
        Change { name: spec.name.clone(), steps: spec.steps.clone(), statements: Vec::new(), meeting_point: None };
    client.rehearse(vec![change], 0).await.expect("SQLite needs no server");
}

async fn assert_refused(client: &Client, spec: &Spec) {
    let refused = client.submit(spec.clone()).await.expect_err("it has not passed a rehearsal");
    assert_eq!(refused.problem().reason, "NOT_REHEARSED", "{refused}");
}

pub(crate) async fn a_required_rehearsal_cannot_be_left_out(engine: Engine) {
    let tables = toml::toml! {
        [rehearsal]
        required = true
    };
    let mut cluster = Cluster::start_configured(engine, 1, 10, tables).await;
    let client = cluster.client().await;
    assert_eq!(client.status().await.expect("it answers").warnings, []);

    let phone = add_column("phone", engine, "phone");
    assert_refused(&client, &phone).await;
    let mut fails = phone.clone();
    let statements = vec!["DROP TABLE nobody".to_owned()];
    fails.steps[0].revert = Some(Action::Statements { statements, transactional: true });
    rehearse(&client, &fails).await;
    rehearse(&client, &phone).await;
    assert_refused(&client, &fails).await;

    // A repeated request is answered, although the agent has forgotten the rehearsal.
    let repeating = client.clone().with_request_id(RequestId("once".to_owned()));
    let first = repeating.submit(phone.clone()).await.expect("it has passed");
    cluster.wait_for("phone", Status::Settled).await;
    cluster.kill(&node(1));
    cluster.wait_back().await;
    assert_eq!(repeating.submit(phone).await.expect("it is a repetition").change, first.change);

    let folder = tempfile::tempdir().expect("there is room for temporary files");
    let file = |name: &str, sql: &str| std::fs::write(folder.path().join(name), sql).expect("the folder is ours");
    file("1_rename.sql", "ALTER TABLE users RENAME COLUMN mail TO email;");
    file("2_index.sql", "CREATE INDEX by_email ON users (email);");
    let apply = ["change", "apply", "--yes", folder.path().to_str().expect("a plain path")];
    let (exit, told) = cluster.program(&[&apply[..], &["--no-rehearsal"]].concat()).await;
    assert!(exit == Some(1) && told.contains("leave out --no-rehearsal"), "{exit:?}: {told}");

    // The agent restarts between two files: the second one is rehearsed again.
    let mut applying = tokio::process::Command::new(cluster.agent(&node(1)).executable.clone());
    applying.args(apply).args(["--endpoint", &cluster.agent(&node(1)).client_address.to_string()]);
    let applying = applying.env("LOCKSTEP_TOKEN", lockstep_tests::agent::ADMIN_TOKEN).kill_on_drop(true).output();
    let (applied, ()) = tokio::join!(applying, async {
        cluster.wait_for("1_rename", Status::AwaitingApproval).await;
        cluster.kill(&node(1));
        cluster.wait_back().await;
        client.approve("1_rename").await.expect("an operator may approve");
    });
    let applied = applied.expect("the program starts");
    assert!(applied.status.success(), "{}", String::from_utf8_lossy(&applied.stderr));
    cluster.wait_for("2_index", Status::Settled).await;
    cluster.finish().await;
}
