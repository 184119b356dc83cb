use super::harness::{CLUSTER, Cluster, admin, call, config, header};
use crate::{Config, Error, Proposal};
use lockstep_core::{AgentId, Command};
use lockstep_proto::v1::{
    AskMemberRequest, FindMembersRequest, ForwardProposalsRequest, GetAuthorityRequest, PrepareFormatRequest,
    PushSoftStateRequest, RenewCertificateRequest,
};
use lockstep_tls::{Authority, Connector, Credentials, Current, Identity, PrivateKey, Trust, UnixTime};
use std::sync::Arc;
use std::time::Duration;
use tonic::Code;

#[tokio::test]
async fn calls_for_another_node_are_refused() {
    let cluster = Cluster::of(1).await;
    let mut client = cluster.agents[0].calls(&cluster.agents[0].address);
    let ask = |target| FindMembersRequest { header: header(target), peer_address: String::new() };
    assert_eq!(client.find_members(ask(1)).await.expect("admitted").into_inner().node_id, 1);
    assert_eq!(client.find_members(ask(0)).await.expect("whoever is there").into_inner().node_id, 1);
    let refused = client.find_members(ask(99)).await.expect_err("another node");
    assert_eq!(refused.code(), Code::FailedPrecondition);
    assert!(refused.message().contains("the call is for node 99"), "{refused}");
}

#[tokio::test]
async fn an_agent_without_an_id_answers_no_calls() {
    let mut cluster = Cluster::of(1).await;
    let address = cluster.add_agent().await.address.clone();
    let mut client = cluster.agents[0].calls(&address);
    let refused = client
        .find_members(FindMembersRequest { header: header(2), peer_address: String::new() })
        .await
        .expect_err("not a member");
    assert_eq!(refused.code(), Code::Unavailable, "{refused}");
}

#[tokio::test]
async fn a_stranger_can_ask_to_join_and_nothing_else() {
    let cluster = Cluster::of(1).await;
    let agent = &cluster.agents[0];
    // It knows everything that a join token tells, but has no certificate.
    let trust = Trust::fingerprint(agent.credentials().authority());
    let mut client = call(&agent.address, Connector::to_join(trust, CLUSTER));
    let refusals = [
        client.find_members(FindMembersRequest { header: header(1), peer_address: String::new() }).await.map(drop),
        client.get_authority(GetAuthorityRequest { header: header(1) }).await.map(drop),
        client
            .renew_certificate(RenewCertificateRequest { header: header(1), ..Default::default() })
            .await
            .map(drop),
        client.push_soft_state(PushSoftStateRequest { header: header(1), ..Default::default() }).await.map(drop),
        client
            .forward_proposals(ForwardProposalsRequest { header: header(1), ..Default::default() })
            .await
            .map(drop),
        client.prepare_format(PrepareFormatRequest { header: header(1), ..Default::default() }).await.map(drop),
        client.ask_member(AskMemberRequest { header: header(1), ..Default::default() }).await.map(drop),
        client.append_entries(tokio_stream::empty()).await.map(drop),
        client.install_snapshot(tokio_stream::empty()).await.map(drop),
    ];
    for refused in refusals {
        let refused = refused.expect_err("refused");
        assert_eq!(refused.code(), Code::Unauthenticated, "{refused}");
        assert!(!refused.message().contains(CLUSTER), "{refused}");
    }
}

#[tokio::test]
async fn members_of_another_cluster_do_not_get_through() {
    let cluster = Cluster::of(1).await;
    // Another authority, even for a cluster of the same name.
    let now = UnixTime::now();
    let authority = Authority::create(CLUSTER, now).expect("an authority");
    let key = PrivateKey::generate().expect("a key");
    let certificates =
        authority.issue(&Identity::node(CLUSTER, 1), &[], &key.public(), Duration::from_secs(60), now);
    let credentials = Credentials::from_pem(&certificates.expect("issued"), &key.to_pem()).expect("they fit");
    let current = Arc::new(Current::empty());
    current.replace(credentials);
    let mut client = call(&cluster.agents[0].address, Connector::to_members(current, CLUSTER));
    let refused = client
        .find_members(FindMembersRequest { header: header(1), peer_address: String::new() })
        .await
        .expect_err("no connection");
    assert_eq!(refused.code(), Code::Unavailable, "{refused}");
}

#[tokio::test]
async fn an_agent_reports_for_itself_alone() {
    let cluster = Cluster::of(2).await;
    cluster.active().await;
    let (leader, follower) = (&cluster.agents[cluster.leader().await], &cluster.agents[cluster.follower().await]);
    let forward = async |node: Option<AgentId>| {
        let node = lockstep_core::NodeId(node.expect("a member").0);
        let report = Proposal::of_agent(&follower.name, Command::ReportDrift { node, drift: Default::default() });
        let proposals = vec![serde_json::to_vec(&report).expect("encoded").into()];
        let request = ForwardProposalsRequest { header: header(leader.id().expect("a member").0), proposals };
        let answer = follower.calls(&leader.address).forward_proposals(request).await.expect("answered");
        String::from_utf8_lossy(&answer.into_inner().outcomes[0]).into_owned()
    };
    let outcome = forward(leader.id()).await;
    assert!(outcome.contains("denied"), "for another node: {outcome}");
    let outcome = forward(follower.id()).await;
    assert!(outcome.contains("committed"), "for itself: {outcome}");
}

#[tokio::test]
async fn an_oversized_command_is_refused_with_its_size_and_the_limit() {
    let cluster = Cluster::of(1).await;
    let before = cluster.agents[0].status().last_log;
    let reason = "x".repeat(1000 * 1024);
    let command = Command::CancelChange { change: "change".to_owned(), reason };
    let error = cluster.agents[0].propose(admin(command)).await.expect_err("too large");
    let Error::TooLarge { size_bytes, limit_bytes } = error else { panic!("{error}") };
    assert!(size_bytes > 1000 * 1024);
    assert_eq!(limit_bytes, 960 * 1024);
    assert_eq!(cluster.agents[0].status().last_log, before);
}

#[tokio::test]
async fn a_command_just_below_the_limit_is_replicated() {
    // The three agents share one thread. On a busy machine, encoding the command delays their heartbeats.
    let patient = Config {
        election_timeout_min: Duration::from_secs(10),
        election_timeout_max: Duration::from_secs(20),
        dead_voter_after: Duration::from_secs(60),
        ..config()
    };
    let cluster = Cluster::with(3, patient).await;
    for agent in &cluster.agents {
        let command = Command::CancelChange { change: "change".to_owned(), reason: "x".repeat(959 * 1024) };
        agent.propose(admin(command)).await.expect("it is committed");
    }
}

#[test]
fn settings_that_cannot_work_are_refused() {
    let wrong = [
        Config { voters_target: 4, ..config() },
        Config { heartbeat_interval: config().election_timeout_min, ..config() },
        Config { election_timeout_max: config().election_timeout_min, ..config() },
        Config { command_bytes_max: 10 << 20, ..config() },
        Config { snapshot_every_entries: 0, ..config() },
        Config { format_max: 99, ..config() },
    ];
    for wrong in wrong {
        assert!(matches!(wrong.check(), Err(Error::Config { .. })), "{wrong:?}");
    }
    assert!(Config::default().check().is_ok());
}
