//! The pages of a large cluster. `tests/agents/dashboard.rs` tries who may do what, and `tests/browser` what a person sees.

use super::*;
use crate::soft::{AgentReport, Heard, NodeReport};
use axum::Router;
use axum::body::{Body, to_bytes};
use axum::http::Request;
use lockstep_core::command::{Actor, FORMAT, Role, Stamped};
use lockstep_core::footprint::{Footprint, Object};
use lockstep_core::in_flight::Preparation;
use lockstep_core::limits::{Kind, Stop};
use lockstep_core::node::{Addresses, Candidate};
use lockstep_core::progress::{Activity, Progress};
use lockstep_core::{AgentId, Command, Engine, LogIndex, NodeId, Timestamp, Version};
use lockstep_dashboard::Dashboard;
use serde_json::json;
use tokio::sync::Semaphore;
use tower::Service as _;

const NODES: u64 = 1_000;
const CHANGES: usize = 300;
const AGENT: AgentId = AgentId(1);

fn apply(state: &mut State, role: Role, command: Command) {
    let (index, actor) = (LogIndex(state.applied().0 + 1), Actor { name: "test".to_owned(), role });
    state.apply(index, &Stamped { at: Timestamp(1_000), actor, request: None, command }).result.unwrap();
}

fn candidate(number: u64) -> Candidate {
    Candidate {
        agent: "agent".to_owned(),
        name: format!("tenant-{number:04}"),
        engine: Engine::Sqlite,
        role: Default::default(),
        addresses: Addresses { peer: "p:1".to_owned(), client: "c:1".to_owned() },
        database_id: number.to_string(),
        version: Version::BASELINE,
        version_hash: String::new(),
        gaps: [].into(),
        claimed: Vec::new(),
        objects: Default::default(),
        command_format: FORMAT,
        subscriber: None,
    }
}

/// The first change is being executed on every node. All others await approval.
fn large_state() -> State {
    let mut state = State::default();
    let (cluster_id, admin_token_hash) = ("c".to_owned(), "a".to_owned());
    apply(
        &mut state,
        Role::Agent,
        Command::Bootstrap { cluster_id, node: NodeId(1), candidate: candidate(1), admin_token_hash },
    );
    for number in 2..=NODES {
        apply(&mut state, Role::Agent, Command::AddNode { agent: AGENT, candidate: candidate(number) });
        let node = NodeId(state.applied().0);
        apply(
            &mut state,
            Role::Agent,
            Command::ReportCaughtUp { node, position: Default::default(), drift: Default::default() },
        );
    }
    let submit = |state: &mut State, number: usize| {
        let sql = json!({"kind": "statements", "statements": ["SELECT '\u{202e}\r<b>'"], "transactional": true});
        let step = json!({"name": "fill", "phase": "backfill", "forward": sql, "revert": sql, "needs_approval": number > 0});
        let footprint = Footprint::of([Object::whole("table", &format!("t{number}"))].into(), [].into());
        let spec = json!({"name": format!("{number:04}_change"), "engine": "sqlite", "steps": [step], "footprint": footprint});
        apply(
            state,
            Role::Operator,
            Command::SubmitChange { spec: serde_json::from_value(spec).unwrap(), defaults: Default::default() },
        );
    };
    submit(&mut state, 0);
    for node in state.nodes().keys().copied().collect::<Vec<_>>() {
        apply(
            &mut state,
            Role::Agent,
            Command::ReportPreparation { node, version: Version(1), preparation: Preparation::Ready },
        );
    }
    (1..CHANGES).for_each(|number| submit(&mut state, number));
    state
}

/// Node 700 is throttled, and the database of node 900 is down.
fn surroundings() -> Surroundings {
    let report = |number: u64| {
        let stop = Stop {
            reading: Kind::LockWaiters,
            of: String::new(),
            value: Some(77),
            limit: 20,
            note: String::new(),
        };
        let work = Progress {
            version: Some(Version(1)),
            activity: Activity::Executing,
            stop_reasons: (number == 700).then_some(stop).into_iter().collect(),
            rows_per_second: 100,
            rows_done: number * 10,
            rows_total: Some(20_000),
            ..Progress::default()
        };
        let database_problem = (number == 900).then(|| "connection refused".to_owned());
        (candidate(number).name, NodeReport { work: vec![work], database_problem, ..NodeReport::default() })
    };
    let told = AgentReport { nodes: (1..=NODES).map(report).collect(), ..AgentReport::default() };
    let heard = [(AGENT, Heard { age: Duration::ZERO, told: told.into() })].into();
    Surroundings { now: Timestamp(60_000), status: None, heard, clock_warning: None, leases: None }
}

/// An agent whose state stands still, and that takes everybody for an administrator.
struct Frozen {
    state: State,
    is_current: bool,
}

#[async_trait]
impl Host for Frozen {
    async fn admit(&self, _: &Extensions, _: Option<&str>) -> Result<Box<dyn Caller>, Refused> {
        Ok(Box::new(Administrator(Actor { name: "test".to_owned(), role: Role::Admin })))
    }

    fn admit_call(&self) -> Result<OwnedSemaphorePermit, Refused> {
        Ok(Arc::new(Semaphore::new(1)).try_acquire_owned().unwrap())
    }

    async fn catch_up(&self) -> bool {
        self.is_current
    }

    fn look(&self, look: Look<'_>) {
        look(&Moment { state: &self.state, around: &surroundings() });
    }

    fn sample(&self) -> Sample {
        Sample::of(Timestamp(0), &[])
    }
}

struct Administrator(Actor);

#[async_trait]
impl Caller for Administrator {
    fn actor(&self) -> &Actor {
        &self.0
    }

    fn token_hash(&self) -> &str {
        ""
    }

    fn is_encrypted(&self) -> bool {
        true
    }

    fn may_call(&self, _: &str) -> bool {
        true
    }

    async fn propose(&self, _: String, _: Command) -> Result<Reply, Refused> {
        Err(Refused::Unknown)
    }
}

fn site(state: &State) -> Router {
    Dashboard::new(Frozen { state: state.clone(), is_current: true }, 0).routes()
}

async fn get(site: &Router, path: &str) -> String {
    let response = site.clone().call(Request::get(path).body(Body::empty()).unwrap()).await.unwrap();
    assert!(response.status().is_success(), "{path}: {}", response.status());
    String::from_utf8(to_bytes(response.into_body(), usize::MAX).await.unwrap().into()).unwrap()
}

#[tokio::test]
async fn a_thousand_nodes_and_three_hundred_changes_make_small_pages_that_show_the_trouble() {
    let state = large_state();
    let site = site(&state);
    let mut room = 200_000;
    for asset in ["/style.css", "/live.js", "/icon.svg"] {
        room -= get(&site, asset).await.len();
    }
    let check = async |path: &str, expected: &[&str]| {
        let page = get(&site, path).await;
        assert!(page.len() <= room, "{path} takes more than 200 kB");
        for text in expected {
            assert!(page.contains(text), "`{text}` is missing: {page}");
        }
    };
    let trouble = [
        "300 changes are waiting",
        "lock_waiters is 77",
        "connection refused",
        "999 healthy",
        "0 of 1,000 nodes done",
    ];
    check("/", &trouble).await;
    check("/nodes", &["tenant-0900", "1–50 of 1000"]).await;
    check("/nodes?q=TENANT-07&page=2", &["tenant-0799", "51–100 of 100", "?q=TENANT-07&amp;page=1"]).await;
    check("/changes?page=99", &["0000_change", "251–300 of 300"]).await;
    check("/audit?q=0123_", &["0123_change"]).await;
    check("/history", &["in flight"]).await;
    check("/changes/0000_change", &["tenant-0700", "The 50 slowest", "SELECT '\\u{202e}\\u{d}&lt;b&gt;'"]).await;

    let advises = |page: &str| page.contains("class=\"remedy\"") || page.contains("/actions/");
    let cut_off = get(&Dashboard::new(Frozen { state, is_current: false }, 0).routes(), "/").await;
    assert!(
        advises(&get(&site, "/").await) && !advises(&cut_off) && cut_off.contains("No contact with the cluster")
    );
}

#[tokio::test]
async fn a_failed_rollback_has_a_badge_of_its_own() {
    let mut state = view::tests::rolling_back();
    assert!(get(&site(&state), "/changes").await.contains(r#"<span class="badge care">reverting</span>"#));
    view::tests::fail_rollback(&mut state);
    assert!(get(&site(&state), "/changes").await.contains(r#"<span class="badge bad">rollback failed</span>"#));
}

#[tokio::test]
async fn the_overview_shows_an_upgrade_as_its_release_with_three_stretches() {
    let page = get(&site(&view::tests::prepared()), "/").await;
    assert!([">shop 2<", ">Prepare<", ">Deploy<", ">Finish<"].iter().all(|text| page.contains(text)), "{page}");
}

#[tokio::test]
async fn the_history_shows_and_finds_an_upgrade_as_its_release() {
    let page = get(&site(&view::tests::prepared()), "/history?q=shop").await;
    assert!(page.contains(r#"<a href="/changes/up" title="up">shop 2</a>"#), "{page}");
}

#[tokio::test]
async fn an_approved_step_does_not_ask_for_approval_during_its_retention() {
    let mut state = view::tests::prepared();
    let stage = |state: &State| lockstep_presentation::stage_words(&view::gate::gates(state, &surroundings())[0]);
    assert!(get(&site(&state), "/changes/up").await.contains("awaiting approval"));
    assert_eq!(stage(&state), "awaiting approval");

    view::tests::apply(&mut state, Command::ApproveStep { change: "up".to_owned(), step: None, now: None });
    let page = get(&site(&state), "/changes/up").await;
    assert!(page.contains("approved, waiting") && !page.contains("awaiting approval"), "{page}");
    assert_eq!(stage(&state), "approved, waiting");
}
