//! Who may call what, tried on a running agent: every method without an identity and with each role, and tokens in their life.

use crate::common::{Node, access, channel, cluster, sessions};
use lockstep_agent::Agent;
use lockstep_consensus::{Clock as _, SystemClock};
use lockstep_core::command::Role;
use lockstep_proto::metadata::Caller;
use lockstep_proto::v1;
use prost::Message;
use prost_types::FileDescriptorSet;
use std::fmt::Write as _;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tonic::client::Grpc;
use tonic::{Code, Request, Status};

const WRITE: &str = "LOCKSTEP_WRITE_RIGHTS";
const BEGIN: &str = "<!-- rights: begin -->\n";
const END: &str = "<!-- rights: end -->\n";

/// Paths of all methods that the client port serves.
fn methods() -> Vec<String> {
    let sets = [
        tonic_health::pb::FILE_DESCRIPTOR_SET,
        tonic_reflection::pb::v1::FILE_DESCRIPTOR_SET,
        lockstep_proto::FILE_DESCRIPTOR_SET,
    ];
    let mut methods = Vec::new();
    for file in sets.into_iter().flat_map(|set| FileDescriptorSet::decode(set).unwrap().file) {
        for service in file.service.iter().filter(|service| service.name() != "PeerService") {
            let path = |method: &str| format!("/{}.{}/{method}", file.package(), service.name());
            methods.extend(service.method.iter().map(|method| path(method.name())));
        }
    }
    methods
}

/// Calls a method with an empty message; the code of its first answer.
async fn call(agent: &Agent, path: &str, secret: Option<&str>) -> Code {
    let mut client = Grpc::new(channel(agent).await);
    client.ready().await.unwrap();
    let mut request = Request::new(());
    if let Some(secret) = secret {
        Caller::new(secret).unwrap().attach(request.metadata_mut());
    }
    let codec = tonic_prost::ProstCodec::<(), ()>::default();
    let answer = async {
        let mut answers = client.server_streaming(request, path.parse().unwrap(), codec).await?.into_inner();
        answers.message().await.map(|_| ())
    };
    // A stream that has nothing to tell yet has let the caller in.
    let answer = tokio::time::timeout(Duration::from_secs(5), answer).await.unwrap_or(Ok(()));
    answer.map_or_else(|status: Status| status.code(), |()| Code::Ok)
}

async fn create_token(agent: &Agent, name: &str, role: Role, expires_at_ms: Option<u64>) -> String {
    let request = v1::CreateTokenRequest {
        request_id: format!("token-{name}"),
        name: name.to_owned(),
        role: v1::Role::from(role).into(),
        secret: format!("lockstep_secret_of_the_test_for_{name}"),
        expires_at_ms,
    };
    access(agent).await.create_token(request).await.unwrap().into_inner().token
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_method_is_closed_to_who_may_not_call_it() {
    let agent = Node::first().start().await;
    let mut holders = Vec::new();
    for role in Role::OF_TOKENS {
        holders.push((role, create_token(&agent, &format!("some-{role}"), role, None).await));
    }
    let mut table = "| method | may be called by |\n|---|---|\n".to_owned();
    for path in methods() {
        let may = match call(&agent, &path, None).await {
            Code::Unauthenticated => {
                assert_eq!(call(&agent, &path, Some("lockstep_guessed")).await, Code::Unauthenticated, "{path}");
                let mut roles = Vec::new();
                for (role, secret) in &holders {
                    if call(&agent, &path, Some(secret)).await != Code::PermissionDenied {
                        roles.push(role.name());
                    }
                }
                roles.join(", ")
            }
            _ => "everybody".to_owned(),
        };
        let _ = writeln!(table, "| `{}` | {may} |", path.trim_start_matches('/'));
    }
    assert_eq!(call(&agent, "/lockstep.v1.PeerService/ForwardProposals", None).await, Code::PermissionDenied);
    agent.shutdown().await;
    check_docs(&table);
}

/// docs/operate/security.md shows the table that this test produces.
fn check_docs(table: &str) {
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../docs/operate/security.md");
    let text = std::fs::read_to_string(&path).unwrap();
    let (before, rest) = text.split_once(BEGIN).expect("docs/operate/security.md has the table's beginning");
    let (written, after) = rest.split_once(END).expect("docs/operate/security.md has the table's end");
    if std::env::var_os(WRITE).is_some() {
        std::fs::write(&path, format!("{before}{BEGIN}{table}{END}{after}")).unwrap();
        return;
    }
    assert!(written == table, "docs/operate/security.md differs; {WRITE}=1 writes it. Found:\n{table}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_token_is_worthless_once_it_has_expired_or_was_revoked() {
    let agent = Node::first().start().await;
    let status = "/lockstep.v1.ClusterService/GetStatus";
    let old = create_token(&agent, "old", Role::Viewer, Some(1)).await;
    let ci = create_token(&agent, "ci", Role::Viewer, None).await;
    assert_eq!(call(&agent, status, Some(&old)).await, Code::Unauthenticated);
    assert_eq!(call(&agent, status, Some(&ci)).await, Code::Ok);
    let request = v1::RevokeTokenRequest { request_id: "revoke".to_owned(), name: "ci".to_owned() };
    access(&agent).await.revoke_token(request).await.unwrap();
    assert_eq!(call(&agent, status, Some(&ci)).await, Code::Unauthenticated);
    let audit = cluster(&agent).await.list_audit(v1::ListAuditRequest::default()).await.unwrap().into_inner();
    assert_eq!((&audit.records[0].actor[..], &audit.records[0].action[..]), ("admin", "revoke token ci"));
    agent.shutdown().await;
}

/// The machine's clock, which can be set forward.
#[derive(Default)]
struct Clock {
    machine: SystemClock,
    ahead_ms: AtomicU64,
}

impl lockstep_consensus::Clock for Clock {
    fn wall_ms(&self) -> u64 {
        self.machine.wall_ms() + self.ahead_ms.load(Ordering::SeqCst)
    }

    fn monotonic(&self) -> Duration {
        self.machine.monotonic()
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_watch_ends_with_its_token() {
    const HOUR_MS: u64 = 60 * 60 * 1_000;
    let clock = Arc::new(Clock::default());
    let agent = Agent::start_with_clock(Node::first().config, Arc::<Clock>::clone(&clock)).await.unwrap();
    let mut watches = Vec::new();
    for (name, expires_at_ms) in [("revoked", None), ("expiring", Some(clock.wall_ms() + HOUR_MS))] {
        let token = create_token(&agent, name, Role::Viewer, expires_at_ms).await;
        let mut request = Request::new(v1::WatchStatusRequest::default());
        Caller::new(&token).unwrap().attach(request.metadata_mut());
        let mut client = v1::cluster_service_client::ClusterServiceClient::new(channel(&agent).await);
        let mut watch = client.watch_status(request).await.unwrap().into_inner();
        watch.message().await.unwrap().expect("a first status");
        watches.push(watch);
    }
    let request = v1::RevokeTokenRequest { request_id: "revoke".to_owned(), name: "revoked".to_owned() };
    access(&agent).await.revoke_token(request).await.unwrap();
    for mut watch in watches {
        let ended = loop {
            match watch.message().await {
                Ok(message) => assert!(message.is_some(), "it says why it ends"),
                Err(status) => break status,
            }
        };
        assert_eq!(ended.code(), Code::Unauthenticated, "{ended}");
        clock.ahead_ms.store(2 * HOUR_MS, Ordering::SeqCst);
    }
    agent.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_session_is_out_of_reach_of_other_clients() {
    let agent = Node::first().start().await;
    let request = v1::OpenSessionRequest {
        request_id: "open".to_owned(),
        app: "shop".to_owned(),
        instance: "a".to_owned(),
        compatibility: Some(v1::Compatibility::default()),
        ttl_ms: 60_000,
        carries_on: false,
        release: String::new(),
    };
    let session_id = sessions(&agent).await.open_session(request.clone()).await.unwrap().into_inner().session_id;
    let other = create_token(&agent, "other", Role::Client, None).await;
    let mut client = v1::session_service_client::SessionServiceClient::new(channel(&agent).await);
    client.open_session(with_token(&other, request)).await.expect_err("the request id is somebody else's");
    let renewed = client.renew(with_token(&other, v1::RenewRequest { session_id, failures: 0 })).await;
    assert_eq!(renewed.unwrap_err().code(), Code::PermissionDenied);
    let request = with_token(&other, v1::CloseSessionRequest { request_id: "close".to_owned(), session_id });
    assert_eq!(client.close_session(request).await.unwrap_err().code(), Code::PermissionDenied);
    agent.shutdown().await;
}

fn with_token<T>(token: &str, message: T) -> Request<T> {
    let mut request = Request::new(message);
    Caller::new(token).unwrap().attach(request.metadata_mut());
    request
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_operator_who_needs_a_second_person_samples_no_rows() {
    let node = Node::first();
    let agent = node.start().await;
    let operator = create_token(&agent, "operator", Role::Operator, None).await;
    let mut client = v1::change_service_client::ChangeServiceClient::new(channel(&agent).await);
    let rehearsal =
        |sample_rows| with_token(&operator, v1::RehearseChangesRequest { changes: Vec::new(), sample_rows });
    client.rehearse_changes(rehearsal(10)).await.unwrap();
    let request = v1::RequireSecondPersonRequest { request_id: "on".to_owned(), required: true };
    access(&agent).await.require_second_person(request).await.unwrap();
    assert_eq!(client.rehearse_changes(rehearsal(10)).await.unwrap_err().code(), Code::PermissionDenied);
    client.rehearse_changes(rehearsal(0)).await.unwrap();
    agent.shutdown().await;
}

/// A token that is made through one agent is known at all of them at once.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_token_is_known_at_every_agent() {
    let first = Node::first().start().await;
    let second = Node::new("shard-2").join_through(&first).await.start().await;
    for number in 0..10 {
        let token = create_token(&first, &format!("t{number}"), Role::Viewer, None).await;
        assert_eq!(call(&second, "/lockstep.v1.ClusterService/GetStatus", Some(&token)).await, Code::Ok);
    }
    second.shutdown().await;
    first.shutdown().await;
}
