//! What callers cannot take away from others.

use crate::common::{ADMIN_TOKEN, Node, changes, channel, cluster, sessions, table_change};
use http_body::Frame;
use lockstep_agent::Agent;
use lockstep_consensus::SystemClock;
use lockstep_proto::v1;
use lockstep_tls::Limits;
use std::collections::HashMap;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tonic::body::Body;
use tonic::codegen::{Bytes, Service, http};
use tonic::{Code, Status};

/// Each reads the schema, one after the other.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn readers_of_the_schema_cannot_keep_leases_from_being_renewed() {
    let node = Node::first();
    let agent = node.start().await;
    let mut client = sessions(&agent).await;
    let open = v1::OpenSessionRequest {
        request_id: "open".to_owned(),
        app: "shop".to_owned(),
        instance: "a".to_owned(),
        compatibility: Some(v1::Compatibility::default()),
        ttl_ms: 60_000,
        ..v1::OpenSessionRequest::default()
    };
    let session_id = client.open_session(open).await.unwrap().into_inner().session_id;
    let mut readers = JoinSet::new();
    for _ in 0..3 {
        let reader = cluster(&agent).await;
        for _ in 0..1_000 {
            let mut reader = reader.clone();
            readers.spawn(async move { reader.get_catalog(v1::GetCatalogRequest {}).await.map(drop) });
        }
    }
    let mut answers = HashMap::<Code, usize>::new();
    while let Some(answer) = readers.join_next().await {
        let answer = answer.unwrap();
        *answers.entry(answer.map_or_else(|status| status.code(), |()| Code::Ok)).or_default() += 1;
        if readers.len().is_multiple_of(100) {
            client.renew(v1::RenewRequest { session_id, failures: 0 }).await.unwrap();
        }
    }
    assert!(answers.contains_key(&Code::Ok) && answers.contains_key(&Code::ResourceExhausted), "{answers:?}");
    agent.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn strangers_at_its_own_address_cannot_push_out_who_has_shown_a_token() {
    // Two for each address.
    let limits = Limits { connections_max: 8, ..Limits::default() };
    let node = Node::first();
    let agent = Agent::start_with(node.config.clone(), Arc::new(SystemClock::default()), limits).await.unwrap();
    let mut watch =
        cluster(&agent).await.watch_status(v1::WatchStatusRequest::default()).await.unwrap().into_inner();
    let first = watch.message().await.unwrap().expect("a first status").status.unwrap().revision;
    let connect = async || {
        let mut stranger = TcpStream::connect(agent.client_address()).await.unwrap();
        stranger.write_all(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n").await.unwrap();
        stranger.read_u8().await.expect("it is served");
        stranger
    };
    let mut oldest = connect().await;
    let _others = [connect().await, connect().await];
    // It had to make room, but not the connection with the watch, which is older.
    let _ = oldest.read_to_end(&mut Vec::new()).await;
    let request = v1::SubmitChangeRequest { request_id: "a".to_owned(), spec: Some(table_change("a")) };
    changes(&agent).await.submit_change(request).await.unwrap();
    while watch.message().await.unwrap().expect("the watch goes on").status.unwrap().revision <= first {}
    agent.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_stranger_cannot_send_a_large_request() {
    let node = Node::first();
    let agent =
        Agent::start_with(node.config.clone(), Arc::new(SystemClock::default()), Limits::default()).await.unwrap();
    let endpoint = tonic::transport::Endpoint::from_shared(format!("http://{}", agent.client_address())).unwrap();
    let mut health = tonic_health::pb::health_client::HealthClient::new(endpoint.connect().await.unwrap());
    let request = tonic_health::pb::HealthCheckRequest { service: "x".repeat(1_000) };
    assert_eq!(health.check(request).await.unwrap_err().code(), Code::OutOfRange);
    agent.shutdown().await;
}

/// A request body that announces a message of some length, and never sends it.
struct Unfinished(Option<u32>);

impl http_body::Body for Unfinished {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(mut self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        let Some(length) = self.0.take() else { return Poll::Pending };
        Poll::Ready(Some(Ok(Frame::data([&[0][..], &length.to_be_bytes()].concat().into()))))
    }
}

/// Without a bound, the first answer to any of them is the time-out.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unfinished_requests_are_shed_and_keep_nobody_else_out() {
    let node = Node::first();
    let agent = node.start().await;
    for (path, token, length) in [
        ("/lockstep.v1.ClusterService/GetStatus", Some(ADMIN_TOKEN), 1_000_000),
        ("/grpc.health.v1.Health/Check", None, 100),
    ] {
        let mut calls = JoinSet::new();
        // A token has one budget on all of its connections.
        for _ in 0..2 {
            let channel = channel(&agent).await;
            for _ in 0..50 {
                let mut request = http::Request::post(path).header("content-type", "application/grpc");
                if let Some(token) = token {
                    request = request.header("authorization", format!("Bearer {token}"));
                }
                let (request, mut channel) = (request.body(Body::new(Unfinished(Some(length)))), channel.clone());
                calls.spawn(async move {
                    std::future::poll_fn(|task| channel.poll_ready(task)).await.unwrap();
                    channel.call(request.unwrap()).await.unwrap()
                });
            }
        }
        let answer = calls.join_next().await.unwrap().unwrap();
        let status = Status::from_header_map(answer.headers()).expect("a refusal");
        assert_eq!(status.code(), Code::ResourceExhausted, "{path}: {status}");
        let mut health = tonic_health::pb::health_client::HealthClient::new(channel(&agent).await);
        health.check(tonic_health::pb::HealthCheckRequest::default()).await.unwrap();
    }
    agent.shutdown().await;
}
