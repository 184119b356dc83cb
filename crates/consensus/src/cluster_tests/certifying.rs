//! Certificates, and who keeps the key that issues them.

use super::harness::{Agent, Cluster, eventually, header, open_session, remove};
use lockstep_proto::v1::{FindMembersRequest, GetAuthorityRequest, JoinClusterRequest, RenewCertificateRequest};
use lockstep_tls::PrivateKey;
use std::path::Path;
use tonic::Code;

pub(super) fn has_authority(agent: &Agent) -> bool {
    agent.directory.join("secrets/authority.pem").exists()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn voters_keep_the_authority_and_nobody_else() {
    let cluster = Cluster::of(4).await;
    eventually("the voters have the key, and the learner has not", || {
        let status = cluster.agents[0].status();
        cluster
            .agents
            .iter()
            .all(|agent| status.voters.contains(&agent.id().expect("a member")) == has_authority(agent))
    })
    .await;
    let status = cluster.agents[0].status();
    let votes = |agent: &&Agent| status.voters.contains(&agent.id().expect("a member"));
    let learner = cluster.agents.iter().find(|agent| !votes(agent)).expect("a fourth member does not vote");
    let voter = cluster.agents.iter().find(votes).expect("a voter");
    let request = GetAuthorityRequest { header: header(voter.id().expect("a member").0) };
    let refused = learner.calls(&voter.address).get_authority(request).await.expect_err("it has no vote");
    assert_eq!(refused.code(), Code::PermissionDenied, "{refused}");
}

#[tokio::test]
async fn a_removed_member_deletes_the_authority_and_gets_no_new_certificate() {
    let mut cluster = Cluster::of(3).await;
    cluster.active().await;
    eventually("all voters have the key", || cluster.agents.iter().all(has_authority)).await;
    let (leader, leaving) = (cluster.leader().await, cluster.follower().await);
    let renew = async |cluster: &Cluster| {
        let public_key = PrivateKey::generate().expect("a key").public().into();
        let header = header(cluster.agents[leader].id().expect("a member").0);
        let request = RenewCertificateRequest { header, public_key };
        cluster.agents[leaving].calls(&cluster.agents[leader].address).renew_certificate(request).await
    };
    renew(&cluster).await.expect("a member gets one");
    let removal = cluster.agents[leader].propose(remove(&cluster.agents[leaving].name)).await;
    removal.expect("committed").result.expect("accepted");
    let removed = cluster.agents[leaving].consensus().removed();
    eventually("the removed node learns it", || *removed.borrow()).await;
    let refused = renew(&cluster).await.expect_err("no member any more");
    assert!(refused.message().contains("has been removed"), "{refused}");
    cluster.agents[leaving].stop().await;
    assert!(!has_authority(&cluster.agents[leaving]));
}

/// The log tells every member what the others asked when they joined.
#[tokio::test]
async fn nobody_gets_a_certificate_by_repeating_the_request_of_another_node() {
    let cluster = Cluster::of(2).await;
    let leader = &cluster.agents[cluster.leader().await];
    let request = serde_json::json!({
        "candidate": cluster.agents[1].candidate(), "secret": super::harness::SECRET, "replace": false,
    });
    let request = JoinClusterRequest {
        header: header(0),
        payload: request.to_string().into(),
        hops: 0,
        public_key: PrivateKey::generate().expect("a key").public().into(),
    };
    let answer =
        cluster.agents[1].calls(&leader.address).join_cluster(request).await.expect("answered").into_inner();
    let answer = String::from_utf8_lossy(&answer.payload).into_owned();
    assert!(answer.contains("name_taken") && !answer.contains("CERTIFICATE"), "{answer}");
}

/// Switched off for longer than any certificate is valid.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_whose_certificates_have_all_expired_comes_back_by_itself() {
    let mut cluster = Cluster::of(4).await;
    eventually("the voters have the key", || {
        cluster.agents.iter().filter(|agent| has_authority(agent)).count() == 3
    })
    .await;
    let before: Vec<_> = cluster.agents.iter().map(Agent::credentials).collect();
    for agent in &mut cluster.agents {
        agent.stop().await;
    }
    cluster.set_clocks(400);
    for agent in &mut cluster.agents {
        agent.restart().await;
    }
    cluster.settled(4).await;
    let now = || cluster.agents[0].consensus().credentials().now().expect("a time");
    assert!(before.iter().all(|credentials| credentials.valid_for(now()).is_zero()));
    eventually("all have new certificates", || {
        cluster.agents.iter().all(|agent| !agent.credentials().valid_for(now()).is_zero())
    })
    .await;
    for agent in &cluster.agents {
        agent.propose(open_session(&agent.name)).await.expect("it takes part");
    }
    cluster.equal_digests().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_expired_certificate_is_good_for_renewal_alone() {
    let cluster = Cluster::of(2).await;
    let (caller, called) = (&cluster.agents[1], &cluster.agents[0]);
    let expired = caller.credentials();
    cluster.set_clocks(91);
    let now = || called.consensus().credentials().now().expect("a time");
    eventually("the called agent has a new certificate", || !called.credentials().valid_for(now()).is_zero())
        .await;
    let current = std::sync::Arc::new(lockstep_tls::Current::with_time(std::sync::Arc::new(Now(now()))));
    current.replace(expired);
    let connector = lockstep_tls::Connector::to_members(current, super::harness::CLUSTER);
    let mut client = super::harness::call(&called.address, connector);
    let refused = client
        .find_members(FindMembersRequest { header: header(1), peer_address: String::new() })
        .await
        .expect_err("expired");
    assert!(refused.message().contains("has expired"), "{refused}");
    let refused = client.get_authority(GetAuthorityRequest { header: header(1) }).await.expect_err("expired");
    assert!(refused.message().contains("has expired"), "{refused}");
    let public_key = PrivateKey::generate().expect("a key").public().into();
    let request = RenewCertificateRequest { header: header(1), public_key };
    client.renew_certificate(request).await.expect("renewed");
}

#[derive(Debug)]
struct Now(lockstep_tls::UnixTime);

impl lockstep_tls::TimeProvider for Now {
    fn current_time(&self) -> Option<lockstep_tls::UnixTime> {
        Some(self.0)
    }
}

#[tokio::test]
async fn a_certificate_is_renewed_in_time_while_connections_go_on() {
    let cluster = Cluster::of(2).await;
    let leader = cluster.leader().await;
    let term = cluster.agents[leader].status().term;
    let before: Vec<_> = cluster.agents.iter().map(Agent::credentials).collect();
    cluster.set_clocks(61);
    let now = || cluster.agents[0].consensus().credentials().now().expect("a time");
    eventually("both have newer certificates", || {
        let mut pairs = cluster.agents.iter().zip(&before);
        pairs.all(|(agent, before)| agent.credentials().valid_for(now()) > before.valid_for(now()))
    })
    .await;
    for agent in &cluster.agents {
        agent.propose(open_session(&agent.name)).await.expect("committed");
    }
    assert_eq!(cluster.agents[leader].status().term, term, "nobody noticed");
}

/// The secret must not travel with what is copied to every member, or kept for years.
#[tokio::test]
async fn the_key_of_the_authority_is_in_no_log_entry_snapshot_or_soft_state() {
    let config = crate::Config { snapshot_every_entries: 5, ..super::harness::config() };
    let cluster = Cluster::with(2, config).await;
    eventually("both voters have the key", || cluster.agents.iter().all(has_authority)).await;
    for number in 0..20 {
        cluster.agents[0].propose(open_session(&format!("client {number}"))).await.expect("committed");
    }
    eventually("a snapshot was made", || cluster.agents[0].status().snapshot.0 > 0).await;
    for agent in &cluster.agents {
        let text = std::fs::read_to_string(agent.directory.join("secrets/authority.pem")).expect("the key");
        // A line from the middle of the key: its first and last ones are alike in all.
        let secret = text.lines().nth(2).expect("a key of several lines").to_owned();
        let mut found = Vec::new();
        files_with(&agent.directory, secret.as_bytes(), &mut found);
        assert_eq!(found, ["authority.pem"]);
        let soft = format!("{:?}", agent.consensus().soft_state());
        assert!(!soft.contains(&secret));
    }
}

fn files_with(directory: &Path, secret: &[u8], found: &mut Vec<String>) {
    for item in std::fs::read_dir(directory).expect("a directory") {
        let path = item.expect("an item").path();
        if path.is_dir() {
            files_with(&path, secret, found);
        } else if std::fs::read(&path).expect("read").windows(secret.len()).any(|window| window == secret) {
            found.push(path.file_name().expect("a name").to_string_lossy().into_owned());
        }
    }
}
