//! Webhooks and traces, with receivers that fail and leaders that die.

use super::receiver::{REJECTED, Receiver, Request, SECRET_PATH};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hmac::{Hmac, KeyInit as _, Mac as _};
use lockstep_core::Engine;
use lockstep_core::change::{Spec, Status};
use lockstep_tests::cluster::{Cluster, node};
use lockstep_tests::plan::add_column;
use lockstep_tests::wait;
use serde_json::Value;
use std::collections::BTreeSet;

const KEY: &[u8] = b"the key of the webhook of tests";

pub(crate) async fn webhooks_arrive_once_and_are_retried_across_a_killed_leader(engine: Engine) {
    let receiver = Receiver::start().await;
    let (url, secret) = (receiver.url.clone(), format!("whsec_{}", STANDARD.encode(KEY)));
    let tables = toml::toml! {
        [webhook]
        url = url
        secret = secret
        headers = "Authorization=Bearer abc"
    };
    let mut cluster = Cluster::start_configured(engine, 3, 10, tables).await;
    let first_term = cluster.wait_status("a term", |_| true).await.term;
    cluster.submit(add_column("first", engine, "phone")).await;
    receiver.wait(200, &["change.settled"]).await;

    // The cluster goes on without the receiver, and says so.
    receiver.answer(500);
    let mut second = add_column("second", engine, "fax");
    second.steps[0].needs_approval = true;
    cluster.submit(second).await;
    receiver.wait(500, &["change.needs_approval", "lockstep change approve second"]).await;
    cluster.client().await.approve("second").await.expect("an operator may approve");
    cluster.wait_for("second", Status::Settled).await;
    let problem = "`webhook.url`: the receiver answered 500 Internal Server Error (events pending: 2, dropped: 0)";
    cluster
        .wait_status("a warning", |status| {
            status.warnings.iter().any(|warning| warning.message.ends_with(problem))
        })
        .await;

    let leader = cluster.leader().await;
    cluster.kill(&leader);
    receiver.answer(200);
    receiver.wait(200, &["change.settled", "second"]).await;
    cluster.submit(Spec { block_deadline_ms: 1, ..add_column("third", engine, "telex") }).await;
    receiver.wait(200, &["change.blocked", &format!("node {leader}")]).await;
    cluster.client().await.cancel("third", "no use").await.expect("an operator may cancel");
    receiver.wait(200, &["change.reverted", "no use"]).await;
    cluster.wait_back().await;
    cluster.client().await.rollback("second", "nobody has a fax", false).await.expect("an operator may roll back");
    let requests = receiver.wait(200, &["change.rolled_back", "nobody has a fax"]).await;
    let is_calm = |warning: &lockstep_proto::view::Warning| warning.kind != "delivery";
    let status = cluster.wait_status("no warning", |status| status.warnings.iter().all(is_calm)).await;

    let mut arrived: Vec<String> = requests.iter().filter(|request| request.status == 200).map(title).collect();
    let deliveries = arrived.len();
    arrived.dedup();
    let expected = [
        "first settled",
        "second needs_approval",
        "second settled",
        "third blocked",
        "third reverted",
        "second rolled_back",
    ];
    assert_eq!(arrived, expected);
    // On a busy machine there may be more elections than the story's own; each may repeat the event in flight.
    assert!(((deliveries - expected.len()) as u64) < status.term - first_term, "{requests:#?}");
    let ids: BTreeSet<&String> = requests.iter().map(|request| &request.headers["webhook-id"]).collect();
    assert_eq!(ids.len(), expected.len(), "all attempts of an event have one id");
    requests.iter().for_each(check_headers);
    let logs: String = (1..=3).map(|number| cluster.agent(&node(number)).log()).collect();
    assert!(logs.contains("cannot deliver") && !logs.contains(SECRET_PATH), "{logs}");
    cluster.finish().await;
}

fn title(request: &Request) -> String {
    let data = &request.json()["data"];
    format!("{} {}", data["change"].as_str().unwrap(), data["event"].as_str().unwrap())
}

fn check_headers(Request { headers, body, .. }: &Request) {
    let mut mac = Hmac::<sha2::Sha256>::new_from_slice(KEY).unwrap();
    mac.update(format!("{}.{}.{body}", headers["webhook-id"], headers["webhook-timestamp"]).as_bytes());
    let signature = STANDARD.decode(headers["webhook-signature"].strip_prefix("v1,").unwrap()).unwrap();
    mac.verify_slice(&signature).expect("the signature is right");
    assert_eq!((&*headers["authorization"], &*headers["content-type"]), ("Bearer abc", "application/json"));
}

pub(crate) async fn a_change_and_its_rollback_are_one_trace(engine: Engine) {
    let collector = Receiver::start().await;
    let url = collector.url.clone();
    let tables = toml::toml! {
        [traces]
        url = url
    };
    let mut cluster = Cluster::start_configured(engine, 1, 10, tables).await;

    // What a receiver rejects does not hold up what follows.
    cluster.submit(add_column(REJECTED, engine, "fax")).await;
    cluster.submit(add_column("phone", engine, "phone")).await;
    cluster.wait_for("phone", Status::Settled).await;
    cluster.client().await.rollback("phone", "wrong table", false).await.expect("an operator may roll back");
    let requests = collector.wait(200, &["rollback of phone"]).await;

    let spans_of = |request: &Request| request.json()["resourceSpans"][0]["scopeSpans"][0]["spans"].take();
    let accepted = requests.iter().filter(|request| request.status == 200).map(spans_of);
    let spans: Vec<Value> = accepted.flat_map(|spans| spans.as_array().unwrap().clone()).collect();
    let tree = [
        "change phone",
        "change phone > add phone",
        "change phone > add phone > on shard-1",
        "change phone > rollback of phone",
        "change phone > rollback of phone > undo add phone",
        "change phone > rollback of phone > undo add phone > on shard-1",
    ];
    assert_eq!(Vec::from_iter(spans.iter().map(|span| path(span, &spans))), tree);
    assert_ne!(spans_of(&requests[0])[0]["traceId"], spans[0]["traceId"], "each change has its own trace");
    for span in &spans {
        let text = |field: &str| span[field].as_str().unwrap();
        assert_eq!((text("traceId"), text("spanId").len()), (spans[0]["traceId"].as_str().unwrap(), 16));
        assert_eq!(text("traceId").len(), 32);
        let time = |field| text(field).parse::<u64>().expect("nanoseconds");
        assert!(time("startTimeUnixNano") <= time("endTimeUnixNano"), "{span}");
    }

    let proxy = Receiver::start().await;
    cluster.kill(&node(1));
    cluster.start_agent(&node(1), &[("HTTP_PROXY", &proxy.url), ("NO_PROXY", "")]);
    cluster.wait_back().await;
    cluster.submit(add_column("telex", engine, "telex")).await;
    proxy.wait(200, &["change telex"]).await;

    // Without a receiver on any agent, the cluster stops keeping events.
    let file = cluster.agent(&node(1)).configuration();
    let mut settings: toml::Table = std::fs::read_to_string(&file).unwrap().parse().unwrap();
    settings.remove("traces");
    std::fs::write(file, settings.to_string()).unwrap();
    cluster.kill(&node(1));
    cluster.wait_back().await;
    let agent = &*cluster.agent(&node(1));
    wait::until("the outbox is dropped", async || {
        if agent.log().contains("no agent has this receiver any more") { Ok(()) } else { Err(agent.log()) }
    })
    .await;
    cluster.finish().await;
}

/// The names of a span and its ancestors, the root first.
fn path(span: &Value, all: &[Value]) -> String {
    let name = span["name"].as_str().unwrap();
    match all.iter().find(|parent| parent["spanId"] == span["parentSpanId"]) {
        Some(parent) => format!("{} > {name}", path(parent, all)),
        None => name.to_owned(),
    }
}
