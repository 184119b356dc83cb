//! Agents that cannot reach each other.

use lockstep_client::view::ClusterStatus;
use lockstep_core::change::Status;
use lockstep_core::{Engine, LogIndex};
use lockstep_tests::agent::quick_elections;
use lockstep_tests::cluster::Cluster;
use lockstep_tests::plan::add_column;
use lockstep_tests::traffic::Release;
use lockstep_tests::wait;
use std::time::Duration;

/// Everything waits for the node that was the leader, because all nodes must confirm; nothing is lost, and it says whom it waits for.
pub(crate) async fn partitioned_leader_steps_back_and_the_change_goes_on(engine: Engine) {
    let mut cluster = Cluster::start_with(engine, 3, 2_000, quick_elections()).await;
    let traffic = cluster.traffic("new", Release::New);
    let leader = cluster.leader().await;
    let other = cluster.follower().await;
    cluster.network.isolate(&leader);
    // The isolated one goes on to tell what it knew, so another one is asked.
    let other = cluster.client_at(&other).await;
    let elected = wait::until("another node leads", async || match other.status().await {
        Ok(status) if leads_another(&status, &leader) => Ok(status),
        Ok(status) => Err(format!("{status:#?}")),
        Err(error) => Err(error.to_string()),
    })
    .await;
    assert!(elected.term > 1, "a new term began");
    // People reach all three agents.
    wait::until("the status names the agent that is cut off, and the quorum of the others", async || {
        let (_, status) = cluster.program(&["cluster", "status"]).await;
        let is_told = status.contains(&format!("continues without it: {leader}")) && !status.contains("NO QUORUM");
        if is_told { Ok(()) } else { Err(status) }
    })
    .await;
    cluster.submit(add_column("0001_phone", engine, "phone")).await;
    cluster
        .wait_change("0001_phone", "it waits for the isolated node alone", |view| {
            view.gate.as_ref().is_some_and(|gate| gate.gate.blockers.iter().all(|blocker| blocker.name == leader))
        })
        .await;
    cluster.network.heal();
    cluster.wait_for("0001_phone", Status::Settled).await;
    traffic.finish();
    cluster.finish().await;
}

/// A watch does not show the same for ever when its agent is cut off.
pub(crate) async fn a_watch_ends_when_its_agent_is_cut_off(engine: Engine) {
    let cluster = Cluster::start_with(engine, 3, 2_000, quick_elections()).await;
    let mut change = add_column("0001_phone", engine, "phone");
    change.steps[0].needs_approval = true;
    cluster.submit(change).await;
    let follower = cluster.follower().await;
    let mut watch = cluster.client_at(&follower).await.watch_change("0001_phone", LogIndex(0));
    watch.next().await.expect("it has not ended").expect("the agent reaches a majority");
    cluster.network.isolate(&follower);
    let ended =
        tokio::time::timeout(Duration::from_secs(300), async { while let Some(Ok(_)) = watch.next().await {} });
    ended.await.expect("the watch ends");
    cluster.network.heal();
    cluster.client().await.approve("0001_phone").await.expect("an operator may");
    cluster.wait_for("0001_phone", Status::Settled).await;
    cluster.finish().await;
}

fn leads_another(status: &ClusterStatus, name: &str) -> bool {
    status.members.iter().any(|member| member.is_leader && member.node.name != name)
}
