//! Members with wrong clocks.

use super::harness::{Cluster, admin, eventually, open_session};
use crate::clock::{Clock, SystemClock};
use futures_util::future;
use lockstep_core::{Command, State};

const DAY_MS: u64 = 24 * 60 * 60 * 1_000;

/// How many days the cluster's time is ahead after one more command.
async fn days_ahead(cluster: &Cluster, client: &str) -> u64 {
    let leader = cluster.leader().await;
    cluster.agents[leader].propose(open_session(client)).await.expect("committed").result.expect("accepted");
    let time_ms = cluster.agents[leader].state(State::clock).0;
    (time_ms + DAY_MS / 2 - SystemClock::default().wall_ms()) / DAY_MS
}

async fn warns(cluster: &Cluster, expected: &str) {
    let is_expected = |warning: String| warning.contains(expected);
    eventually(&format!("an agent warns of a clock: {expected}"), || {
        cluster.agents.iter().any(|agent| agent.consensus().clock_warning().is_some_and(is_expected))
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_whose_clock_is_ahead_does_not_move_the_time() {
    let cluster = Cluster::of(3).await;
    cluster.agents[cluster.leader().await].clock.set(2);
    assert_eq!(days_ahead(&cluster, "client").await, 0);
    warns(&cluster, "s ahead of the cluster's time").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_time_that_a_majority_moved_ahead_is_repaired() {
    let cluster = Cluster::of(3).await;
    cluster.set_clocks(3);
    let soon = SystemClock::default().wall_ms() + DAY_MS;
    eventually("the leader has heard of it", || {
        cluster.agents.iter().any(|agent| agent.consensus().now().0 > soon)
    })
    .await;
    assert_eq!(days_ahead(&cluster, "before").await, 3);

    cluster.set_clocks(0);
    warns(&cluster, "ahead of the clocks of most agents").await;
    let (leader, follower) = (cluster.leader().await, cluster.follower().await);
    let repair =
        || cluster.agents[follower].propose(admin(Command::RepairClock { reason: "NTP was off".to_owned() }));
    let names: Vec<String> = (0..50).map(|number| format!("client {number}")).collect();
    let meanwhile = future::join_all(names.iter().map(|name| cluster.agents[leader].propose(open_session(name))));
    // Refused until the leader has heard that the others' clocks were corrected.
    let repaired = async { while repair().await.expect("committed").result.is_err() {} };
    let ((), sessions) = future::join(repaired, meanwhile).await;
    for session in sessions {
        session.expect("committed").result.expect("accepted");
    }
    assert_eq!(days_ahead(&cluster, "after").await, 0);
    repair().await.expect("committed").result.expect_err("the time is correct");
    cluster.equal_digests().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn followers_know_the_time_without_a_new_command() {
    let cluster = Cluster::of(3).await;
    cluster.active().await;
    cluster.set_clocks(3);
    let soon = SystemClock::default().wall_ms() + DAY_MS;
    eventually("every agent knows that days have passed", || {
        let times: Vec<u64> = cluster.agents.iter().map(|agent| agent.consensus().now().0).collect();
        times.iter().all(|time| *time > soon)
    })
    .await;
    assert!(cluster.agents[0].state(State::clock).0 < soon, "no command has told them");
}
