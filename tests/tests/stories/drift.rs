//! Schemas that somebody changes by hand.

use lockstep_client::Kind;
use lockstep_client::view::{ClusterStatus, Warning};
use lockstep_core::Engine;
use lockstep_core::change::Status;
use lockstep_core::objects::Delta;
use lockstep_tests::cluster::{Cluster, node};
use lockstep_tests::plan::add_column;

const BY_HAND: &str = "ALTER TABLE users ADD COLUMN by_hand integer";

pub(crate) async fn drift_is_named_and_accepted_once_every_node_has_it(engine: Engine) {
    let mut cluster = Cluster::start_with(engine, 2, 100, Default::default()).await;
    cluster.submit(add_column("0001_phone", engine, "phone")).await;
    cluster.wait_for("0001_phone", Status::Settled).await;
    // What the schema should be, it must know after a restart, too.
    cluster.kill(&node(2));
    cluster.shards.connect(&node(2)).await.batch(BY_HAND).await.expect("anybody may");
    cluster.start_agent(&node(2), &[]);

    cluster.submit(add_column("0002_fax", engine, "fax")).await;
    cluster
        .wait_change("0002_fax", "it waits for the changed node, and names the column", |view| {
            let gate = view.gate.as_ref().map(|gate| &gate.gate);
            let is_it =
                |name: &str, reason: &str| name == node(2) && reason.contains("users.by_hand is not expected");
            gate.is_some_and(|gate| gate.blockers.iter().any(|blocker| is_it(&blocker.name, &blocker.reason)))
        })
        .await;
    let client = cluster.client().await;
    let refused = client.accept_node(&node(2), "a hotfix").await.expect_err("the other one differs");
    assert_eq!(refused.kind(), Kind::NotNow, "{refused}");
    assert!(refused.to_string().contains(&format!("is not the same on {}", node(1))), "{refused}");

    cluster.shards.connect(&node(1)).await.batch(BY_HAND).await.expect("anybody may");
    client.retry("0002_fax").await.expect("the agents look at once");
    cluster
        .wait_status("both are known to have the same", |status| {
            let found = [found(status, &node(1)), found(status, &node(2))];
            let is_named = |name: &str| {
                let is_it = |warning: &Warning| warning.kind == "drift" && warning.message.contains(name);
                status.warnings.iter().any(is_it)
            };
            found[0].is_some() && found[0] == found[1] && is_named(&node(1)) && is_named(&node(2))
        })
        .await;
    client.accept_node(&node(2), "a hotfix").await.expect("they agree");
    cluster.wait_for("0002_fax", Status::Settled).await;
    cluster.finish().await;
}

/// The objects of a node that differ.
fn found(status: &ClusterStatus, name: &str) -> Option<Delta> {
    let member = status.members.iter().find(|member| member.node.name == name)?;
    Some(member.node.drift.as_ref()?.objects.clone())
}
