use super::harness::{Cluster, config, eventually, open_session};
use crate::{Config, Proposal};
use std::time::{Duration, Instant};

#[tokio::test]
async fn three_nodes_elect_replicate_and_agree() {
    let cluster = Cluster::of(3).await;
    for number in 0..20 {
        let agent = &cluster.agents[number % 3];
        agent
            .propose(open_session(&format!("client-{number}")))
            .await
            .expect("committed")
            .result
            .expect("accepted");
    }
    cluster.equal_digests().await;
    for agent in &cluster.agents {
        assert_eq!(agent.sessions().len(), 20, "{}", agent.name);
    }
}

#[tokio::test]
async fn a_follower_forwards_and_the_answer_tells_the_index() {
    let cluster = Cluster::of(3).await;
    let follower = &cluster.agents[cluster.follower().await];
    let mut events = follower.consensus().events();
    let committed = follower.propose(open_session("client")).await.expect("committed");
    let index = committed.index;
    follower
        .run(move |consensus| async move { consensus.wait_applied(index).await })
        .await
        .expect("applied here too");
    assert_eq!(follower.sessions()["client"], 1);
    assert_eq!(events.recv().await.expect("an event"), (committed.index, committed.events.into()));
}

#[tokio::test]
async fn a_repeat_with_the_same_request_id_gets_the_first_answer() {
    let cluster = Cluster::of(3).await;
    let first = cluster.agents[0].propose(open_session("client")).await.expect("committed");
    let repeat = cluster.agents[1].propose(open_session("client")).await.expect("committed");
    assert_eq!((repeat.index, &repeat.result), (first.index, &first.result));
    assert!(repeat.events.is_empty());
}

#[tokio::test]
async fn all_agents_killed_come_back_with_the_same_digest() {
    let mut cluster = Cluster::of(3).await;
    for number in 0..30 {
        cluster.agents[0].propose(open_session(&format!("client-{number}"))).await.expect("committed");
    }
    let before = cluster.equal_digests().await;
    cluster.agents.iter_mut().for_each(super::harness::Agent::kill);
    for agent in &mut cluster.agents {
        agent.restart().await;
    }
    cluster.settled(3).await;
    cluster.agents[0].read_barrier().await.expect("a quorum");
    assert_eq!(cluster.equal_digests().await, before);
}

#[tokio::test]
async fn a_stopped_agent_replays_by_itself_what_it_had_applied() {
    let mut cluster = Cluster::of(1).await;
    cluster.agents[0].propose(open_session("client")).await.expect("committed");
    let before = cluster.agents[0].state(|state| state.digest());
    cluster.agents[0].stop().await;
    cluster.agents[0].restart().await;
    // Without waiting for an election: the commit point was written down.
    assert_eq!(cluster.agents[0].state(|state| state.digest()), before);
}

/// In place of the dead member stands a listener that counts: each call makes a connection.
#[tokio::test]
async fn a_dead_member_is_called_a_few_times_a_second() {
    const CALLS: u32 = 60;
    let mut cluster = Cluster::of(3).await;
    let dead = cluster.follower().await;
    cluster.agents[dead].kill();
    let listener = cluster.agents[dead].listener().await;
    let leader = cluster.leader().await;
    cluster.agents[leader].propose(open_session("client")).await.expect("two of three agree");
    let started = Instant::now();
    let calls = tokio::task::spawn_blocking(move || {
        for _ in 0..CALLS {
            drop(listener.accept().expect("a call"));
        }
    });
    calls.await.expect("no panic");
    // Heartbeats come ten times a second from the leader.
    let elapsed = started.elapsed();
    assert!(elapsed > Duration::from_secs(2), "{CALLS} calls within {elapsed:?}");
    cluster.agents[dead].restart().await;
    cluster.settled(3).await;
    cluster.equal_digests().await;
}

#[tokio::test]
async fn large_refused_entries_bring_a_snapshot_forward() {
    let cluster = Cluster::with(1, Config { snapshot_every_entries: 100, ..config() }).await;
    let agent = &cluster.agents[0];
    for _ in 0..5 {
        let refused = agent.propose(Proposal { request: None, ..open_session(&"x".repeat(100_000)) }).await;
        assert!(refused.expect("committed").result.is_err());
    }
    eventually("there is a snapshot", || agent.status().snapshot.0 > 0).await;
}

#[tokio::test]
async fn large_refused_entries_do_not_stay_in_the_log() {
    const ENTRY_BYTES: usize = 240_000;
    const KEPT_MAX: u64 = (crate::snapshotting::KEPT_BYTES_MAX / ENTRY_BYTES) as u64;
    let cluster = Cluster::with(1, Config { snapshot_every_entries: 100, ..config() }).await;
    let agent = &cluster.agents[0];
    for _ in 0..2 * KEPT_MAX {
        let refused = agent.propose(Proposal { request: None, ..open_session(&"x".repeat(ENTRY_BYTES)) }).await;
        assert!(refused.expect("committed").result.is_err());
    }
    eventually("all but a few are purged", || {
        let status = agent.status();
        status.purged.0 > 0 && status.last_applied.0 - status.purged.0 <= KEPT_MAX + 2
    })
    .await;
}
