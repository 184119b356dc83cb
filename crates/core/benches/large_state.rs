//! What commands and looks cost on a large state: `cargo bench -p lockstep-core --bench large_state [sessions] [versions]`.
//!
//! An agent does all of this under the lock of its state, so nothing else is answered meanwhile.

use lockstep_core::change::Spec;
use lockstep_core::command::{Actor, FORMAT, Role, Stamped};
use lockstep_core::in_flight::{Execution, Measurement, Preparation};
use lockstep_core::node::{Addresses, Candidate, Fingerprint};
use lockstep_core::session::Compatibility;
use lockstep_core::step::{Action, ClientRequirement, Phase, Step};
use lockstep_core::{Command, Engine, LogIndex, NodeId, Reply, State, Timestamp, Version};
use std::time::{Duration, Instant};

/// Sessions that one owner may have is limited: so many owners share them.
const SESSIONS_PER_OWNER: usize = 1_000;
/// What a release knows: the newest changes.
const UNDERSTOOD: usize = 50;
const NODE: NodeId = NodeId(1);

#[derive(Default)]
struct World {
    state: State,
    index: u64,
}

impl World {
    fn apply(&mut self, owner: &str, role: Role, command: Command) -> Reply {
        self.index += 1;
        let actor = Actor { name: owner.to_owned(), role };
        let stamped = Stamped { at: Timestamp(self.index), actor, request: None, command };
        self.state.apply(LogIndex(self.index), &stamped).result.expect("accepted")
    }

    fn bootstrap() -> Self {
        let mut world = Self::default();
        let candidate = Candidate {
            agent: "shard-1".to_owned(),
            name: "shard-1".to_owned(),
            engine: Engine::Sqlite,
            role: lockstep_core::node::Role::Primary,
            addresses: Addresses { peer: "shard-1:1".to_owned(), client: "shard-1:2".to_owned() },
            database_id: "database".to_owned(),
            version: Version::BASELINE,
            version_hash: String::new(),
            gaps: [].into(),
            claimed: Vec::new(),
            objects: Default::default(),
            command_format: FORMAT,
            subscriber: None,
        };
        let admin_token_hash = "hash".to_owned();
        let command =
            Command::Bootstrap { cluster_id: "cluster".to_owned(), node: NODE, candidate, admin_token_hash };
        world.apply("shard-1", Role::Agent, command);
        world
    }

    fn submit(&mut self, number: usize) {
        self.apply(
            "ci",
            Role::Operator,
            Command::SubmitChange { spec: change(number), defaults: Default::default() },
        );
    }

    fn node_is_ready(&mut self) {
        let version = self.state.flights().next().expect("a step").version;
        let preparation = Preparation::Ready;
        self.apply("shard-1", Role::Agent, Command::ReportPreparation { node: NODE, version, preparation });
    }

    fn node_has_executed(&mut self) {
        let version = self.state.flights().next().expect("a step").version;
        let execution = Execution {
            changed: [("users".to_owned(), Some(schema()))].into(),
            measurement: Measurement::default(),
        };
        self.apply("shard-1", Role::Agent, Command::ReportExecuted { node: NODE, version, execution });
    }

    fn open_session(&mut self, number: usize, changes: usize) {
        let oldest = changes.saturating_sub(UNDERSTOOD);
        let understands = (oldest..=changes).map(name).collect();
        let compatibility = Compatibility { needs: [].into(), knows_up_to: Some(name(oldest)), understands };
        let command = Command::OpenSession {
            app: "shop".to_owned(),
            instance: format!("process-{number}"),
            compatibility,
            ttl_ms: 30_000,
            carries_on: false,
            release: None,
        };
        self.apply(&format!("shop-{}", number / SESSIONS_PER_OWNER), Role::Client, command);
    }
}

fn schema() -> Fingerprint {
    Fingerprint("schema".to_owned())
}

fn name(number: usize) -> String {
    format!("{number:05}_add_a_column")
}

fn change(number: usize) -> Spec {
    let sql = |text: String| Action::Statements { statements: vec![text], transactional: true };
    let step = Step {
        name: "add column".to_owned(),
        phase: Phase::Expand,
        forward: sql(format!("ALTER TABLE users ADD COLUMN column_{number} text")),
        revert: Some(sql(format!("ALTER TABLE users DROP COLUMN column_{number}"))),
        preconditions: Vec::new(),
        targets: vec!["users".to_owned()],
        requires: if number.is_multiple_of(10) {
            ClientRequirement::Understands
        } else {
            ClientRequirement::Nothing
        },
        needs_approval: false,
        approval_reason: String::new(),
        is_scaffolding: false,
        restores_at_once: false,
        skips_retention: false,
        is_point_of_no_return: false,
        substeps: Vec::new(),
        stays_after_rollback: false,
        is_as_written: false,
        ahead: None,
        follows_deployment: false,
        question: None,
        drops_journals: false,
        writers: None,
        only_adds_columns: false,
        history: None,
        part: None,
        job: None,
        can_follow_release: false,
        is_housekeeping: false,
        is_heavy: false,
        prediction: None,
    };
    Spec {
        name: name(number),
        engine: Engine::Sqlite,
        description: String::new(),
        steps: vec![step],
        block_deadline_ms: Spec::BLOCK_DEADLINE_DEFAULT_MS,
        retention_ms: None,
        source: None,
        limits: Default::default(),
        footprint: None,
        is_urgent: false,
        canary: None,
        waves: Vec::new(),
    }
}

fn timed<Value>(what: &str, act: impl FnOnce() -> Value) -> Value {
    let begun = Instant::now();
    let value = act();
    print(what, begun.elapsed());
    value
}

fn print(what: &str, took: Duration) {
    println!("{what:<45} {:>10.3} ms", took.as_secs_f64() * 1e3);
}

fn main() {
    let numbers: Vec<usize> = std::env::args().filter_map(|argument| argument.parse().ok()).collect();
    let (sessions, versions) =
        (numbers.first().copied().unwrap_or(100_000), numbers.get(1).copied().unwrap_or(40_000));
    println!("{sessions} sessions, {versions} versions");
    let mut world = World::bootstrap();
    let begun = Instant::now();
    for number in 0..versions {
        world.submit(number);
        world.node_is_ready();
        world.node_has_executed();
    }
    print("a version without sessions, on average", begun.elapsed() / u32::try_from(versions).unwrap_or(u32::MAX));
    let begun = Instant::now();
    for number in 0..sessions {
        world.open_session(number, versions);
    }
    print("open a session, on average", begun.elapsed() / u32::try_from(sessions).unwrap_or(u32::MAX));
    timed("submit a change: its step is prepared", || world.submit(versions));
    timed("the node is ready: the step is confirmed", || world.node_is_ready());
    timed("the node has executed: sessions are told", || world.node_has_executed());
    let state = &world.state;
    timed("find a change by its name", || state.change_named(&name(versions)).expect("it is there").id);
    timed("the phases that one session is told", || {
        let session = state.sessions().values().next().expect("a session");
        session.compatibility.understands.iter().filter(|name| state.announced_phase(name).is_some()).count()
    });
    timed("what the gate waits for", || state.gates().pop().map(|gate| gate.blockers.len()));
    timed("the spread of versions", || state.spread());
    timed("the digest", || state.digest());
    let stored = timed("a snapshot is written", || serde_json::to_vec(state).expect("a state serialises"));
    println!("{:<45} {:>10} MB", "the snapshot has", stored.len() / 1_000_000);
    timed("and read", || serde_json::from_slice::<State>(&stored).expect("a state"));
}
