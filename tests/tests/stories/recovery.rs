//! Ways back when a majority is gone for good.

use lockstep_client::session::{Acknowledge, SessionOptions};
use lockstep_client::view::ClusterStatus;
use lockstep_client::{PageRequest, Session};
use lockstep_core::change::Status;
use lockstep_core::node;
use lockstep_core::session::Compatibility;
use lockstep_core::{Engine, Version};
use lockstep_tests::agent::program;
use lockstep_tests::cluster::Cluster;
use lockstep_tests::plan::add_column;
use std::path::Path;
use std::process::Command;

const REASON: &str = "two machines have burnt down";

pub(crate) async fn one_survivor_goes_on(engine: Engine) {
    let mut cluster = Cluster::start_with(engine, 3, 100, Default::default()).await;
    settle(&cluster, engine, "0001_phone", "phone").await;
    let survivor = cluster.follower().await;
    let recover = ["recover", "--reason", REASON];
    cluster.kill(&survivor);
    let refusal = lockstep(&mut cluster, &survivor, &recover).expect_err("a majority is there");
    assert!(refusal.contains("still has a leader"), "{refusal}");

    let lost: Vec<String> = cluster.agents.keys().filter(|name| **name != survivor).cloned().collect();
    lost.iter().for_each(|name| cluster.kill(name));
    let refusal = lockstep(&mut cluster, &survivor, &recover).expect_err("they may only be out of reach");
    assert!(refusal.contains("may still have a majority"), "{refusal}");
    let recover = [&recover[..], &["--others-are-lost"]].concat();
    lockstep(&mut cluster, &survivor, &recover).expect("nobody leads");
    cluster.start_agent(&survivor, &[]);
    cluster.wait_status("the survivor leads", |status| status.leader.is_some()).await;

    // Found again after all: its history is another one by now.
    cluster.expect_error("has been removed from cluster");
    cluster.start_agent(&lost[0], &[]);
    cluster.wait_end(&lost[0]).await;
    for name in &lost {
        cluster.replace(name).await;
    }
    cluster.wait_status("all nodes are active", |status| count_active(status) == 3).await;
    settle(&cluster, engine, "0002_fax", "fax").await;
    let audit = cluster.client().await.list_audit(&PageRequest::default()).await.expect("an audit log");
    assert!(audit.items.iter().any(|record| record.reason == REASON), "{audit:?}");
    cluster.finish().await;
}

/// The databases hold a version that the backup does not know.
pub(crate) async fn an_older_backup_goes_on(engine: Engine) {
    let mut cluster = Cluster::start_with(engine, 3, 100, Default::default()).await;
    settle(&cluster, engine, "0001_phone", "phone").await;
    let first = cluster.follower().await;
    let file = back_up(&mut cluster, &first);
    assert_eq!(mode(Path::new(&file)) & 0o777, 0o600);
    settle(&cluster, engine, "0002_fax", "fax").await;

    restore(&mut cluster, &first, &file).await;
    cluster.client().await.accept_node(&first, "it was executed after the backup").await.expect("all agree");
    cluster.wait_status("all nodes are active", |status| count_active(status) == 3).await;
    settle(&cluster, engine, "0003_pager", "pager").await;
    let status = cluster.wait_status("a status", |_| true).await;
    assert_eq!(status.settled.version, Version(2), "the version after the backup's is given again");
    cluster.finish().await;
}

/// The backup is from the middle of a change that the databases went through to its end.
pub(crate) async fn a_change_that_went_on_after_the_backup_is_accepted(engine: Engine) {
    let mut cluster = Cluster::start_with(engine, 3, 100, Default::default()).await;
    let holding = |instance: &str| SessionOptions {
        acknowledge: Acknowledge::callback(|_| std::future::pending()),
        ..SessionOptions::new("shop", instance, Compatibility::default())
    };
    let session = Session::open(&cluster.client().await, holding("one")).await.expect("a session");
    let mut change = add_column("0001_phone", engine, "phone");
    change.steps.extend(add_column("", engine, "fax").steps);
    cluster.submit(change).await;
    cluster.wait_stage("0001_phone", "add phone", "settling").await;
    let first = cluster.follower().await;
    // It has applied what it is asked for.
    cluster.client_at(&first).await.change("0001_phone").await.expect("it is known there");
    let file = back_up(&mut cluster, &first);
    session.close().await.expect("closed");
    cluster.wait_for("0001_phone", Status::Settled).await;

    restore(&mut cluster, &first, &file).await;
    let client = cluster.client().await;
    let refused = Session::open(&client, holding("two")).await.expect_err("it would be told an older schema");
    assert!(refused.to_string().contains("is not what it knows"), "{refused}");
    let refused = client.cancel("0001_phone", "try").await.expect_err("it would drop what is in use");
    assert!(refused.to_string().contains("lockstep change accept 0001_phone"), "{refused}");
    client.accept_change("0001_phone", "it was finished after the backup").await.expect("accepted");
    cluster.wait_for("0001_phone", Status::Accepted).await;
    // All have the same schema, so that is what the cluster expects from now on.
    cluster.wait_status("all nodes are active", |status| count_active(status) == 3).await;
    Session::open(&client, holding("two")).await.expect("the databases are as the cluster knows them");
    cluster.finish().await;
}

/// Takes a backup at one agent, which is stopped for it.
fn back_up(cluster: &mut Cluster, name: &str) -> String {
    let file = cluster.agent(name).directory.join("backup");
    let file = file.to_str().expect("a readable path").to_owned();
    cluster.kill(name);
    lockstep(cluster, name, &["backup", &file]).expect("backed up");
    cluster.start_agent(name, &[]);
    file
}

/// Loses all data directories, and restores the backup at one node; the others join again. All databases are ahead of it.
async fn restore(cluster: &mut Cluster, first: &str, file: &str) {
    let others: Vec<String> = cluster.agents.keys().filter(|name| *name != first).cloned().collect();
    cluster.agents.keys().cloned().collect::<Vec<_>>().iter().for_each(|name| cluster.kill(name));
    let restore = ["restore", file, "--reason", REASON];
    let refusal = lockstep(cluster, first, &restore).expect_err("there is data");
    assert!(refusal.contains("is not empty"), "{refusal}");
    std::fs::remove_dir_all(cluster.agent(first).data_directory()).expect("its data");
    lockstep(cluster, first, &restore).expect("restored");
    cluster.start_agent(first, &[]);
    cluster.wait_status("the restored agent leads", |status| status.leader.is_some()).await;
    for name in &others {
        cluster.replace(name).await;
    }
    let has_drift = |status: &ClusterStatus| {
        let differs = |node: &node::Node| node.is_active() && node.drift.is_some();
        status.members.iter().all(|member| differs(&member.node) && member.agent.id.0 > 1_000_000)
    };
    cluster.wait_status("all nodes name what the cluster does not know", has_drift).await;
}

async fn settle(cluster: &Cluster, engine: Engine, change: &str, column: &str) {
    cluster.submit(add_column(change, engine, column)).await;
    cluster.wait_for(change, Status::Settled).await;
}

fn count_active(status: &ClusterStatus) -> usize {
    status.members.iter().filter(|member| member.node.is_active()).count()
}

/// Runs `lockstep cluster` with an agent's configuration; what it complains of otherwise.
fn lockstep(cluster: &mut Cluster, name: &str, arguments: &[&str]) -> Result<(), String> {
    let configuration = cluster.agent(name).configuration();
    let mut command = Command::new(program().expect("it is built"));
    let output = command.arg("cluster").args(arguments).arg("--config").arg(configuration).output();
    let output = output.expect("it runs");
    if output.status.success() { Ok(()) } else { Err(String::from_utf8_lossy(&output.stderr).into_owned()) }
}

fn mode(file: &Path) -> u32 {
    use std::os::unix::fs::PermissionsExt as _;
    std::fs::metadata(file).expect("it is there").permissions().mode()
}
