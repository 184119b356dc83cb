//! An HTTP server that keeps what is posted to it, and answers as the story says.

use lockstep_tests::wait;
use serde_json::Value;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};

/// In the URL of every receiver: no log and no status may show it.
pub(crate) const SECRET_PATH: &str = "T0KEN-of-the-receiver";

/// A request with this text in its body is always answered with 400.
pub(crate) const REJECTED: &str = "unacceptable";

#[derive(Clone, Debug)]
pub(crate) struct Request {
    pub(crate) headers: BTreeMap<String, String>,
    pub(crate) body: String,
    /// What it was answered.
    pub(crate) status: u16,
}

impl Request {
    pub(crate) fn json(&self) -> Value {
        serde_json::from_str(&self.body).expect("the body is JSON")
    }
}

pub(crate) struct Receiver {
    pub(crate) url: String,
    /// The status that it answers, and all requests so far.
    shared: Arc<Mutex<(u16, Vec<Request>)>>,
}

impl Receiver {
    pub(crate) async fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port is free");
        let url = format!("http://{}/{SECRET_PATH}?a=b", listener.local_addr().expect("it listens"));
        let shared = Arc::new(Mutex::new((200, Vec::new())));
        let receiver = Self { url, shared: Arc::clone(&shared) };
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                // An agent may be killed in the middle of a request.
                let _ = serve(BufReader::new(stream), &shared).await;
            }
        });
        receiver
    }

    pub(crate) fn answer(&self, status: u16) {
        self.shared.lock().unwrap().0 = status;
    }

    /// Waits for a request whose body has all these texts and that was answered with `status`; returns all requests so far.
    pub(crate) async fn wait(&self, status: u16, texts: &[&str]) -> Vec<Request> {
        wait::until(&format!("a request with {texts:?} is answered {status}"), async || {
            let requests = self.shared.lock().unwrap().1.clone();
            let is_it = |request: &Request| {
                request.status == status && texts.iter().all(|text| request.body.contains(text))
            };
            if requests.iter().any(is_it) { Ok(requests) } else { Err(format!("{requests:#?}")) }
        })
        .await
    }
}

async fn serve(mut stream: BufReader<TcpStream>, shared: &Mutex<(u16, Vec<Request>)>) -> Option<()> {
    let mut lines = (&mut stream).lines();
    // A proxy is sent the whole URL.
    let request = lines.next_line().await.ok()??;
    assert!(
        request.starts_with("POST ") && request.ends_with(&format!("/{SECRET_PATH}?a=b HTTP/1.1")),
        "{request}"
    );
    let mut headers = BTreeMap::new();
    while let Some((name, value)) = lines.next_line().await.ok()??.split_once(": ") {
        headers.insert(name.to_owned(), value.to_owned());
    }
    let mut body = vec![0; headers.get("content-length")?.parse().ok()?];
    stream.read_exact(&mut body).await.ok()?;
    let body = String::from_utf8(body).ok()?;
    let status = if body.contains(REJECTED) { 400 } else { shared.lock().unwrap().0 };
    shared.lock().unwrap().1.push(Request { headers, body, status });
    stream.write_all(format!("HTTP/1.1 {status} \r\ncontent-length: 0\r\n\r\n").as_bytes()).await.ok()
}
