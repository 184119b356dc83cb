//! Agents whose `format_max` is 10 play the old program. `cargo xtask upgrade` runs the real one.

use super::certifying::has_authority;
use super::harness::{Agent, Cluster, admin, config, eventually, header, open_session, remove};
use crate::{Backup, Config, Error};
use lockstep_core::command::{FORMAT, OLDEST_FORMAT};
use lockstep_core::message::JoinProblem;
use lockstep_core::{AgentId, Command, Refusal, State};
use lockstep_proto::v1::PrepareFormatRequest;
use std::collections::BTreeSet;

fn old() -> Config {
    Config { format_max: OLDEST_FORMAT, ..config() }
}

/// Three upgraded agents would raise the format at once, so the last of these stays old.
async fn cluster_with_one_old_agent(config: Config) -> Cluster {
    let mut cluster = Cluster::with(3, config).await;
    cluster.active().await;
    for agent in &mut cluster.agents[..2] {
        agent.restart_with_format(FORMAT).await;
    }
    cluster.settled(3).await;
    cluster
}

/// The number in the file by which a release decides whether it may open the data directory.
fn directory_format(agent: &Agent) -> u32 {
    let content = std::fs::read_to_string(agent.directory.join("format")).expect("the file exists");
    content.split_whitespace().nth(1).and_then(|number| number.parse().ok()).expect("a format")
}

/// The formats of the agent's data directory, of a backup of it, and of its snapshot, if it has one.
fn stored_formats(agent: &Agent) -> BTreeSet<u32> {
    let store = agent.consensus().store();
    let backup = Backup::read_store(store).and_then(|backup| backup.to_bytes()).expect("a backup");
    let mut records = vec![backup.split(|byte| *byte == b'\n').next().expect("a line").to_vec()];
    if let Some(snapshot) = store.current_snapshot() {
        records.push(snapshot.meta().expect("its description"));
        records.push(snapshot.chunks().flat_map(|chunk| chunk.expect("a chunk")).collect());
    }
    let formats = records.iter().map(|record| crate::format::of_record("record", record).expect("a format"));
    formats.chain([directory_format(agent)]).collect()
}

fn ids(cluster: &Cluster) -> BTreeSet<AgentId> {
    cluster.live().filter_map(Agent::id).collect()
}

/// Lets the leader act on reports that are out of date.
async fn try_raise(cluster: &Cluster, agents: BTreeSet<AgentId>) -> Result<(), Error> {
    let leader = &cluster.agents[cluster.leader().await];
    leader.run(|consensus| async move { consensus.raise(FORMAT, agents).await }).await
}

async fn wait_raised(cluster: &Cluster) {
    eventually("all agents have the new format", || {
        cluster.live().all(|agent| agent.state(State::format) == FORMAT)
    })
    .await;
}

async fn make_snapshots(cluster: &Cluster) {
    let from = cluster.agents[0].status().last_log;
    for number in 0.. {
        if cluster.live().all(|agent| agent.status().purged > from) {
            break;
        }
        assert!(number < 1_000, "no snapshot is made");
        cluster.agents[0].propose(open_session(&format!("client-{from}-{number}"))).await.expect("committed");
    }
}

#[tokio::test]
async fn the_format_is_raised_with_the_last_agent_and_nothing_new_is_stored_before() {
    let mut cluster =
        cluster_with_one_old_agent(Config { snapshot_every_entries: 5, keep_entries: 1, ..old() }).await;
    make_snapshots(&cluster).await;
    for agent in &cluster.agents {
        assert_eq!((agent.state(State::format), stored_formats(agent)), (OLDEST_FORMAT, [1].into()));
    }

    cluster.agents[2].restart_with_format(FORMAT).await;
    wait_raised(&cluster).await;
    make_snapshots(&cluster).await;
    for agent in &cluster.agents {
        assert_eq!(stored_formats(agent), [FORMAT].into());
    }

    let via = cluster.agents[0].address.clone();
    let new = cluster.add_agent().await;
    new.restart_with_format(FORMAT).await;
    new.join(&via).await.expect("a new agent joins");
    cluster.settled(4).await;
    cluster.equal_digests().await;
    assert_eq!(directory_format(&cluster.agents[3]), FORMAT, "it has the raise only in a snapshot");
}

#[tokio::test]
async fn a_new_cluster_has_the_newest_format_and_refuses_an_old_agent() {
    let mut cluster = Cluster::of(2).await;
    cluster.equal_digests().await;
    assert!(cluster.live().all(|agent| directory_format(agent) == FORMAT));
    let via = cluster.agents[0].address.clone();
    let agent = cluster.add_agent().await;
    agent.restart_with_format(OLDEST_FORMAT).await;
    let problem = JoinProblem::OtherFormat { found: OLDEST_FORMAT, expected: FORMAT };
    let refusal = Refusal::JoinRefused { node: "node-3".to_owned(), problem };
    assert_eq!(agent.join(&via).await.expect_err("too old").to_string(), refusal.to_string());
}

#[tokio::test]
async fn a_new_agent_joins_a_cluster_of_the_old_format() {
    let mut cluster = Cluster::with(1, old()).await;
    let via = cluster.agents[0].address.clone();
    let agent = cluster.add_agent().await;
    agent.restart_with_format(FORMAT).await;
    agent.join(&via).await.expect("joined");
    cluster.settled(2).await;
    cluster.equal_digests().await;
    assert_eq!(stored_formats(&cluster.agents[1]), [1].into());
}

#[tokio::test]
async fn a_newer_command_stays_out_of_the_log_and_names_the_agents_to_upgrade() {
    let cluster = cluster_with_one_old_agent(old()).await;
    let (agent, leader) = (&cluster.agents[0], &cluster.agents[cluster.leader().await]);
    for agent in [agent, leader] {
        eventually("all agents have reported", || agent.status().formats.len() == 3).await;
    }
    let (before, term) = (leader.status().last_log, leader.status().term);
    let newer = admin(Command::RaiseFormat { format: FORMAT, agents: ids(&cluster) });
    let proposed = agent.propose(newer.clone()).await;
    let in_term = leader.run(|consensus| async move { consensus.propose_in_term(term, newer).await }).await;
    for refused in [proposed, in_term] {
        let error = refused.expect_err("refused").to_string();
        assert!(error.ends_with("upgrade these agents first: node-3"), "{error}");
    }
    assert_eq!(leader.status().last_log, before);
}

#[tokio::test]
async fn an_agent_that_went_back_or_is_down_stops_the_raise_before_any_directory_is_marked() {
    let mut cluster = cluster_with_one_old_agent(old()).await;
    cluster.agents[2]
        .run(|consensus| async move { consensus.transfer_leadership().await })
        .await
        .expect("it follows");
    cluster.settled(3).await;
    let agents = ids(&cluster);
    let error = try_raise(&cluster, agents.clone()).await.expect_err("it went back").to_string();
    assert!(error.contains("this agent reads formats up to 10"), "{error}");
    cluster.agents[2].kill();
    // A refused connection would end the attempt before the other agent has answered.
    let _silent = cluster.agents[2].listener().await;
    try_raise(&cluster, agents).await.expect_err("it is down");
    assert!(cluster.agents.iter().all(|agent| directory_format(agent) == 1));
}

#[tokio::test]
async fn directories_are_marked_before_the_raise_is_in_the_log() {
    let mut cluster = Cluster::with(3, Config { voters_target: 1, ..old() }).await;
    cluster.agents[1].restart_with_format(FORMAT).await;
    cluster.settled(3).await;
    let without_third = cluster.agents[..2].iter().filter_map(Agent::id).collect();
    let error = try_raise(&cluster, without_third).await.expect_err("refused").to_string();
    assert!(error.ends_with("upgrade these agents first: node-3"), "{error}");
    assert_eq!(cluster.agents.iter().map(directory_format).collect::<Vec<_>>(), [1, FORMAT, 1]);
}

#[tokio::test]
async fn an_old_agent_whose_join_is_not_applied_yet_stops_the_raise() {
    let mut cluster = Cluster::with(2, old()).await;
    let (leader, follower) = (cluster.leader().await, cluster.follower().await);
    let (me, via) = (cluster.agents[leader].id().expect("a member"), cluster.agents[leader].address.clone());
    cluster.add_agent().await;
    let before = cluster.agents[leader].status().last_log;
    cluster.agents[follower].consensus().cut_off(true);
    let _joining = cluster.agents[2].join(&via);
    eventually("the join is in the log", || cluster.agents[leader].status().last_log > before).await;

    let raising =
        cluster.agents[leader].run(|consensus| async move { consensus.raise(FORMAT, [me].into()).await });
    eventually("the raise waits for the log", || cluster.agents[leader].consensus().is_raising()).await;
    cluster.agents[follower].consensus().cut_off(false);
    let error = raising.await.expect_err("refused").to_string();
    assert!(error.ends_with("node-3"), "{error}");
    assert_eq!(directory_format(&cluster.agents[leader]), 1, "the raise is not in the log");
}

#[tokio::test]
async fn a_removed_agent_that_still_votes_stops_the_raise() {
    let cluster = Cluster::with(2, old()).await;
    cluster.active().await;
    let (leader, leaving) = (&cluster.agents[cluster.leader().await], &cluster.agents[cluster.follower().await]);
    eventually("both voters keep the authority", || cluster.live().all(has_authority)).await;
    // Without the key of the authority, the leader leaves the Raft group as it is.
    leader.consensus().forget_authority();
    leaving.consensus().forget_authority();
    leader.propose(remove(&leaving.name)).await.expect("committed").result.expect("removed");
    let error = try_raise(&cluster, leader.id().into_iter().collect()).await.expect_err("refused").to_string();
    assert!(error.contains("has not left yet"), "{error}");
}

#[tokio::test]
async fn only_a_voter_can_have_a_directory_marked() {
    let mut cluster = Cluster::with(2, Config { voters_target: 1, ..old() }).await;
    cluster.agents[1].restart_with_format(FORMAT).await;
    cluster.settled(2).await;
    let (voter, learner) = (&cluster.agents[0], &cluster.agents[1]);
    let mark = |agent: &Agent| PrepareFormatRequest {
        header: header(agent.id().expect("a member").0),
        format: FORMAT,
        mark: true,
    };
    let refused = learner.calls(&voter.address).prepare_format(mark(voter)).await.expect_err("refused");
    assert_eq!(refused.code(), tonic::Code::PermissionDenied, "{refused}");
    voter.calls(&learner.address).prepare_format(mark(learner)).await.expect("marked");
    assert_eq!(directory_format(learner), FORMAT);
}
