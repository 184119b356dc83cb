//! The comments API of GitHub and of GitLab, as far as `lockstep-comment.sh` uses it.

use serde_json::{Value, json};
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex};

pub(super) const TOKEN: &str = "token-for-comments";

/// Comments of others, before any of the pipeline: more than one page.
const OTHERS: usize = 101;

/// The comments on request 7 of one project.
pub(super) struct Forge {
    pub(super) url: String,
    comments: Arc<Mutex<Vec<Value>>>,
}

impl Forge {
    pub(super) fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        // They look like plans, and must be left alone.
        let forged = |id| json!({"id": id, "user": {"login": "visitor"}, "body": "<!-- lockstep-plan: safe -->"});
        let comments = Arc::new(Mutex::new((0..OTHERS).map(forged).collect::<Vec<_>>()));
        let shared = Arc::clone(&comments);
        std::thread::spawn(move || listener.incoming().for_each(|stream| serve(&stream.unwrap(), &shared)));
        Self { url, comments }
    }

    /// The texts that the pipeline has posted.
    pub(super) fn comments(&self) -> Vec<String> {
        let comments = self.comments.lock().unwrap();
        comments[OTHERS..].iter().map(|comment| comment["body"].as_str().unwrap().to_owned()).collect()
    }
}

fn serve(mut stream: &TcpStream, comments: &Mutex<Vec<Value>>) {
    let mut reader = BufReader::new(stream);
    let head: Vec<String> =
        reader.by_ref().lines().map(Result::unwrap).take_while(|line| !line.is_empty()).collect();
    let header = |name: &str| head.iter().find_map(|line| line.strip_prefix(name)?.strip_prefix(": "));
    let mut body = vec![0; header("Content-Length").map_or(0, |length| length.parse().unwrap())];
    reader.read_exact(&mut body).unwrap();
    let is_json = header("Content-Type") == Some("application/json");
    let body = if is_json { serde_json::from_slice(&body).unwrap() } else { Value::Null };
    let request = head[0].trim_end_matches(" HTTP/1.1");
    let is_allowed = header("Authorization") == Some(&format!("Bearer {TOKEN}"));
    let answer = is_allowed.then(|| answer(request, &body, &mut comments.lock().unwrap())).flatten();
    let (status, answer) =
        answer.map_or(("404 Not Found", String::new()), |answer| ("200 OK", answer.to_string()));
    write!(stream, "HTTP/1.1 {status}\r\nContent-Length: {}\r\nConnection: close\r\n\r\n{answer}", answer.len())
        .unwrap();
}

fn answer(request: &str, body: &Value, comments: &mut Vec<Value>) -> Option<Value> {
    let stem = request.trim_end_matches(|character: char| character.is_ascii_digit());
    let number = request[stem.len()..].parse::<usize>().ok();
    let id = comments.len();
    match stem {
        "GET /user" => return Some(json!({"username": "project_bot"})),
        "GET /repos/team/shop/issues/7/comments?per_page=100&page="
        | "GET /projects/3/merge_requests/7/notes?per_page=100&page=" => {
            return Some(json!(comments.chunks(100).nth(number? - 1).unwrap_or_default()));
        }
        "POST /repos/team/shop/issues/7/comments" => {
            comments.push(json!({"id": id, "user": {"login": "github-actions[bot]"}, "body": body.get("body")?}));
        }
        "POST /projects/3/merge_requests/7/notes" => {
            comments.push(json!({"id": id, "author": {"username": "project_bot"}, "body": body.get("body")?}));
        }
        "PATCH /repos/team/shop/issues/comments/" | "PUT /projects/3/merge_requests/7/notes/" => {
            comments.get_mut(number.filter(|id| *id >= OTHERS)?)?["body"] = body.get("body")?.clone();
        }
        _ => return None,
    }
    Some(json!({}))
}
