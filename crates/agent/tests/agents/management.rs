//! The management port, as monitoring, supervisors and browsers use it.

use crate::common::{ADMIN_TOKEN, Node, changes, table_change, until_status};
use lockstep_agent::Agent;
use lockstep_client::{Client, Options};
use lockstep_core::command::Role;
use lockstep_proto::v1;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

/// The whole answer, status line first.
pub(crate) async fn ask_with(agent: &Agent, request: &str, headers: &[&str], body: &str) -> String {
    let mut stream = TcpStream::connect(agent.management_address()).await.unwrap();
    let (length, headers) = (body.len(), headers.iter().flat_map(|line| [*line, "\r\n"]).collect::<String>());
    let text = format!(
        "{request} HTTP/1.1\r\nHost: agent\r\nConnection: close\r\nContent-Length: {length}\r\n{headers}\r\n{body}"
    );
    stream.write_all(text.as_bytes()).await.unwrap();
    let mut answer = String::new();
    stream.read_to_string(&mut answer).await.unwrap();
    answer
}

async fn ask(agent: &Agent, request: &str, token: Option<&str>, body: &str) -> String {
    let header = token.map(|token| format!("Authorization: Bearer {token}"));
    ask_with(agent, request, header.as_deref().as_slice(), body).await
}

async fn get(agent: &Agent, path: &str, token: Option<&str>) -> String {
    ask(agent, &format!("GET {path}"), token, "").await
}

pub(crate) fn is_status(answer: &str, status: u16) -> bool {
    answer.starts_with(&format!("HTTP/1.1 {status} "))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_stranger_sees_metrics_and_health_and_nothing_else() {
    let node = Node::first();
    let agent = node.start().await;
    until_status(&agent, |status| status.leader_agent_id.is_some()).await;
    let metrics = get(&agent, "/metrics", None).await;
    for line in [
        "lockstep_is_leader 1.0",
        "lockstep_settled_version 0.0",
        "lockstep_nodes{state=\"active\"} 1.0",
        "lockstep_blocked_seconds{by=\"session\"} 0.0",
        "lockstep_database_up 1.0",
        "# EOF",
    ] {
        assert!(metrics.lines().any(|found| found == line), "{line} is missing: {metrics}");
    }
    assert!(!metrics.contains("shard-1"), "names are for viewers: {metrics}");
    assert!(is_status(&get(&agent, "/livez", None).await, 200));
    assert!(is_status(&get(&agent, "/readyz", None).await, 200));
    let pages = "/ /changes /changes/users /nodes /nodes/a /clients /drift /history /audit /actions/pause/users /log-level";
    for (path, token) in pages.split(' ').flat_map(|path| [(path, None), (path, Some("guessed"))]) {
        let answer = get(&agent, path, token).await;
        assert!(is_status(&answer, 401), "{path}: {answer}");
        assert!(!answer.contains("shard-1"), "{answer}");
    }
    assert!(is_status(&get(&agent, "/nothing", None).await, 404));
    agent.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_viewer_sees_the_cluster_and_its_changes() {
    let node = Node::first();
    let agent = node.start().await;
    let markup = "<script>alert(1)</script>";
    let spec = v1::ChangeSpec { description: markup.to_owned(), ..table_change("users") };
    let request = v1::SubmitChangeRequest { request_id: "submit".to_owned(), spec: Some(spec) };
    changes(&agent).await.submit_change(request).await.unwrap();
    until_status(&agent, |status| status.settled_version == 1).await;
    let admin = Options::new([agent.client_address().to_string()]).with_token(ADMIN_TOKEN).unwrap();
    let viewer = Client::connect(admin).await.unwrap().create_token("eye", Role::Viewer, None).await.unwrap();
    let page = get(&agent, "/", Some(&viewer)).await;
    assert!(is_status(&page, 200) && page.contains("shard-1") && page.contains("Nothing is waiting"), "{page}");
    assert!(
        page.contains("&lt;script&gt;alert") && !page.contains(markup),
        "texts of others are no markup: {page}"
    );
    assert!(page.contains("href=\"/changes/users\""), "{page}");
    let change = get(&agent, "/changes/users", Some(&viewer)).await;
    assert!(is_status(&change, 200) && change.contains("CREATE TABLE users"), "{change}");
    assert!(is_status(&get(&agent, "/changes/unknown", Some(&viewer)).await, 404));

    assert!(is_status(&ask(&agent, "PUT /log-level", Some(&viewer), "debug").await, 403));
    assert!(is_status(&ask(&agent, "PUT /log-level", Some(ADMIN_TOKEN), "lockstep=much").await, 400));
    assert!(is_status(&ask(&agent, "PUT /log-level", Some(ADMIN_TOKEN), "warn").await, 200));
    agent.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_stranger_cannot_send_headers_without_end() {
    let node = Node::first();
    let agent = node.start().await;
    let mut stream = TcpStream::connect(agent.management_address()).await.unwrap();
    stream.write_all(b"GET /livez HTTP/1.1\r\nX: ").await.unwrap();
    // Whether the agent still reads or has hung up, it takes no such request.
    let _ = stream.write_all(&vec![b'a'; 32 * 1024]).await;
    let _ = stream.write_all(b"\r\nHost: agent\r\n\r\n").await;
    let mut answer = Vec::new();
    let _ = stream.read_to_end(&mut answer).await;
    assert!(!String::from_utf8_lossy(&answer).contains(" 200 "), "{answer:?}");
    agent.shutdown().await;
}
