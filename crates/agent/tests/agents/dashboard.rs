//! Who may do what on the dashboard.

use crate::common::{ADMIN_TOKEN, Node, changes, table_change, until_status};
use crate::management::{ask_with, is_status};
use lockstep_agent::Agent;
use lockstep_client::{Client, Options};
use lockstep_core::command::Role;
use lockstep_proto::v1;

/// A cluster whose change `users` awaits approval.
async fn start(node: &Node) -> (Agent, Client) {
    let agent = node.start().await;
    let mut spec = table_change("users");
    spec.steps[0].needs_approval = true;
    let request = v1::SubmitChangeRequest { request_id: "submit".to_owned(), spec: Some(spec) };
    changes(&agent).await.submit_change(request).await.unwrap();
    let admin = Options::new([agent.client_address().to_string()]).with_token(ADMIN_TOKEN).unwrap();
    (agent, Client::connect(admin).await.unwrap())
}

fn between<'a>(text: &'a str, before: &str, after: char) -> &'a str {
    let (_, rest) = text.split_once(before).unwrap_or_else(|| panic!("`{before}` is missing: {text}"));
    rest.split(after).next().unwrap()
}

/// Somebody who has signed in.
struct Browser<'a> {
    agent: &'a Agent,
    cookie: String,
    form_token: String,
}

impl<'a> Browser<'a> {
    async fn sign_in(agent: &'a Agent, token: &str) -> Self {
        let answer = ask_with(agent, "POST /sign-in", &[], &format!("token={token}")).await;
        assert!(answer.contains("HttpOnly; SameSite=Lax") && !answer.contains(token), "{answer}");
        let cookie = format!("Cookie: {}", between(&answer, "set-cookie: ", ';'));
        let mut browser = Self { agent, cookie, form_token: String::new() };
        browser.form_token = between(&browser.get("/").await, "name=\"form_token\" value=\"", '"').to_owned();
        browser
    }

    async fn get(&self, path: &str) -> String {
        ask_with(self.agent, &format!("GET {path}"), &[&self.cookie], "").await
    }

    async fn post(&self, path: &str, fields: &str) -> String {
        let body = format!("form_token={}&request_id={}&{fields}", self.form_token, uuid::Uuid::new_v4());
        ask_with(self.agent, &format!("POST {path}"), &[&self.cookie, "Sec-Fetch-Site: same-origin"], &body).await
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn forged_requests_are_refused() {
    let node = Node::first();
    let (agent, client) = start(&node).await;
    let admin = Browser::sign_in(&agent, ADMIN_TOKEN).await;
    let viewer = Browser::sign_in(&agent, &client.create_token("eye", Role::Viewer, None).await.unwrap()).await;
    let pause = async |header: &str, form_token: &str| {
        let body = format!("form_token={form_token}&request_id=once&reason=why");
        ask_with(&agent, "POST /actions/pause/users", &[&admin.cookie, header], &body).await
    };
    let foreign =
        ["Sec-Fetch-Site: cross-site", "Sec-Fetch-Site: same-site", "Origin: http://agent:81", "Origin: null"];
    for header in foreign {
        assert!(is_status(&pause(header, &admin.form_token).await, 403), "{header}");
        let sign_in = ask_with(&agent, "POST /sign-in", &[header], &format!("token={ADMIN_TOKEN}")).await;
        assert!(is_status(&sign_in, 403), "{header}");
    }
    for form_token in ["", &viewer.form_token] {
        assert!(is_status(&pause("Origin: http://agent", form_token).await, 403), "{form_token}");
    }
    assert!(is_status(&admin.get("/actions/pause/users?reason=why").await, 200), "a link only shows the form");
    assert!(!client.change("users").await.unwrap().change.is_held());

    assert!(is_status(&pause("Origin: http://agent", &admin.form_token).await, 303));
    assert!(client.change("users").await.unwrap().change.is_held());
    client.release("users", "operator").await.unwrap();
    pause("Origin: http://agent", &admin.form_token).await;
    assert!(!client.change("users").await.unwrap().change.is_held(), "a form that is sent twice counts once");
    agent.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn roles_hold_on_every_action() {
    let node = Node::first();
    let (agent, client) = start(&node).await;
    let token = async |role: Role| client.create_token(role.name(), role, None).await.unwrap();
    let application =
        ask_with(&agent, "POST /sign-in", &[], &format!("token={}", token(Role::Client).await)).await;
    assert!(is_status(&application, 403), "{application}");
    let viewer = Browser::sign_in(&agent, &token(Role::Viewer).await).await;
    let operator = Browser::sign_in(&agent, &token(Role::Operator).await).await;
    assert!(
        !viewer.get("/").await.contains("/actions/") && operator.get("/").await.contains("/actions/approve/users")
    );

    let check_refused = async |browser: &Browser<'_>, path: &str, fields: &str| {
        for answer in [browser.get(path).await, browser.post(path, fields).await] {
            assert!(is_status(&answer, 403) && answer.contains("which may not"), "{path}: {answer}");
        }
    };
    for browser in [&viewer, &operator] {
        check_refused(browser, "/actions/evict/7", "reason=why&confirmation=7").await;
    }
    let fields = "reason=why&confirmation=users&hold=operator&step=create";
    for action in ["pause", "resume", "cancel", "retry", "approve", "rollback"] {
        if action == "rollback" {
            until_status(&agent, |status| status.settled_version == 1).await;
        }
        let path = format!("/actions/{action}/users");
        check_refused(&viewer, &path, fields).await;
        let answer = operator.post(&path, fields).await;
        assert!(is_status(&answer, 303), "{path}: {answer}");
    }
    let audit = viewer.get("/audit?q=operator+roll").await;
    assert!(audit.contains("roll back") && audit.contains("why"), "{audit}");
    agent.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_destroys_has_to_be_typed() {
    let node = Node::first();
    let (agent, _) = start(&node).await;
    let mut spec = table_change("drop");
    (spec.steps[0].needs_approval, spec.steps[0].revert) = (true, None);
    let request = v1::SubmitChangeRequest { request_id: "drop".to_owned(), spec: Some(spec) };
    changes(&agent).await.submit_change(request).await.unwrap();
    let admin = Browser::sign_in(&agent, ADMIN_TOKEN).await;
    for path in ["/actions/cancel/users", "/actions/rollback/users", "/actions/approve/drop"] {
        let answer = admin.post(path, "reason=kept&step=create&confirmation=yes").await;
        assert!(is_status(&answer, 400) && answer.contains("role=\"alert\">Type "), "{path}: {answer}");
    }
    assert!(is_status(&admin.post("/actions/approve/users", "step=create").await, 303), "it can be reverted");
    agent.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cookie_ends_with_signing_out_or_with_its_token() {
    let node = Node::first();
    let (agent, client) = start(&node).await;
    let token = client.create_token("eye", Role::Viewer, None).await.unwrap();
    let (leaves, stays) = (Browser::sign_in(&agent, &token).await, Browser::sign_in(&agent, &token).await);
    assert!(is_status(&leaves.post("/sign-out", "").await, 303));
    assert!(is_status(&leaves.get("/").await, 401) && is_status(&stays.get("/").await, 200));
    // However it is spelled, a token has a limited number of logins.
    let mut newest = leaves;
    for number in 0..50 {
        newest = Browser::sign_in(&agent, &format!("{token}.{number}")).await;
    }
    assert!(is_status(&stays.get("/").await, 401));
    client.revoke_token("eye").await.unwrap();
    assert!(is_status(&newest.get("/").await, 401));
    agent.shutdown().await;
}
