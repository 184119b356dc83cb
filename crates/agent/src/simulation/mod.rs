//! A deterministic simulation: the real core, reconcilers, lease keepers and client sessions, over virtual clocks and databases in
//! memory, from one seed.
//!
//! Agents and applications crash, pause and are cut off, and their clocks drift; leaders change; databases go down, fail statements and
//! are restored; reports arrive late; operators cancel, retry, roll back, evict and park. Then the faults stop, and every change must end with
//! equal schemas on all nodes.
//!
//! Processes take turns, and all randomness comes from the thread's generator: so every `select!` of the simulated code is `biased`.
//! Raft is not simulated. `LOCKSTEP_SEED` repeats one history; `LOCKSTEP_SEEDS` says how many to run, from `LOCKSTEP_FIRST_SEED` on.

mod agent;
mod application;
#[allow(dead_code, reason = "the executor's tests use the rest")]
#[path = "../../../executor/tests/executor/commands.rs"]
mod commands;
mod database;
mod network;
mod process;

use agent::Agent;
use application::Application;
use database::{Disk, Fake, Server};
use lockstep_client::{Guard, WhenCutOff};
use lockstep_core::canary::Canary;
use lockstep_core::change::Spec;
use lockstep_core::in_flight::Stage;
use lockstep_core::node::Role;
use lockstep_core::step::{Action, Phase};
use lockstep_core::wave::Wave;
use lockstep_core::{Command, SessionId, State};
use lockstep_database::{Owner, ledger};
use network::{Link, Log};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

const TABLES: [&str; 3] = ["users", "orders", "items"];
/// The nodes of each agent.
const AGENTS: [&[&str]; 2] = [&["a"], &["b", "c"]];

/// The node that operators park.
const PARKED: &str = "c";

const CHANGES_MAX: usize = 6;
const TICKS_WITH_FAULTS: usize = 400;
const TICKS_TO_RECOVER_MAX: usize = 6_000;

fn chance(one_in: u32) -> bool {
    fastrand::u32(..one_in) == 0
}

/// Mostly short.
async fn delay() {
    tokio::time::sleep(Duration::from_millis(10 * fastrand::u64(1..if chance(20) { 50 } else { 3 }))).await;
}

struct World {
    log: Arc<Mutex<Log>>,
    agents: Vec<Agent>,
    applications: [Application; 2],
}

impl World {
    fn new() -> Self {
        let (mut state, mut disk) = (State::default(), Disk::default());
        disk.schema.tables.extend(TABLES.map(|table| (table.to_owned(), Default::default())));
        let mut database = |name: &&str| {
            let join = if state.cluster().is_none() { commands::bootstrap } else { commands::join };
            let node = join(&mut state, commands::candidate(name, Role::Primary, disk.schema.hashed()));
            commands::caught_up(&mut state, node);
            let owner =
                Owner { cluster_id: "cluster".to_owned(), node_id: Some(node), node_name: (*name).to_owned() };
            Arc::new(Fake {
                owner,
                server: Server { disk: disk.clone(), backup: disk.clone(), ..Server::default() }.into(),
            })
        };
        let databases = AGENTS.map(|nodes| nodes.iter().map(&mut database).collect());
        let log = Arc::new(Mutex::new(Log { state, ..Log::default() }));
        let agent = |(number, databases)| Agent::new(Link::new(number, &log), databases);
        let agents: Vec<Agent> = databases.into_iter().enumerate().map(agent).collect();
        let links: Vec<_> = agents.iter().map(|agent| Arc::clone(&agent.link)).collect();
        let applications = [WhenCutOff::Stop, WhenCutOff::CarryOn].map(|choice| Application::new(&links, choice));
        Self { log, agents, applications }
    }

    fn log(&self) -> MutexGuard<'_, Log> {
        self.log.lock().unwrap()
    }

    fn databases(&self) -> impl Iterator<Item = &Arc<Fake>> {
        self.agents.iter().flat_map(|agent| &agent.databases)
    }

    /// Those that clients may rely on: not restored, and not parked.
    fn counted_databases(&self, state: &State) -> impl Iterator<Item = &Arc<Fake>> {
        self.databases().filter(|database| {
            !database.server().was_restored && state.nodes()[&database.owner.node_id.unwrap()].counts()
        })
    }

    /// Each process does so with a chance of one in `one_in`.
    fn recover(&mut self, one_in: u32) {
        self.agents.iter_mut().filter(|_| chance(one_in)).for_each(Agent::recover);
        self.applications.iter_mut().filter(|_| chance(one_in)).for_each(Application::recover);
    }

    fn run(&mut self) {
        self.recover(1);
        // Many faults stop all progress, and few hardly ever meet.
        let ticks_between_faults = fastrand::u32(20..150);
        for _ in 0..TICKS_WITH_FAULTS {
            self.agents.iter_mut().filter(|_| chance(ticks_between_faults)).for_each(Agent::fail);
            self.applications.iter_mut().filter(|_| chance(2 * ticks_between_faults)).for_each(Application::fail);
            self.recover(20);
            self.give_an_order();
            self.tick();
        }
        self.recover(1);
        self.log().commit(Command::UnparkNode { node: PARKED.to_owned() }).unwrap();
        for _ in 0..TICKS_TO_RECOVER_MAX {
            self.tick();
            if self.is_at_rest() {
                return;
            }
        }
        let state = self.log().state.clone();
        panic!("it never comes to rest: {:?}\n{:?}", state.gates(), state.nodes());
    }

    /// Now and then. The cluster may refuse it.
    fn give_an_order(&self) {
        let mut log = self.log();
        let changes = log.state.changes().len();
        let change =
            fastrand::choice(log.state.changes().values()).map(|change| change.name.clone()).unwrap_or_default();
        let reason = "simulated".to_owned();
        let order = match (fastrand::u8(..200), fastrand::choice(log.state.sessions().keys())) {
            (0..2, _) if changes < CHANGES_MAX => commands::upgrade(some_change(&format!("c{changes}"))),
            (2..4, _) if changes < CHANGES_MAX => commands::submission(some_change(&format!("c{changes}"))),
            (4, _) => Command::CancelChange { change, reason },
            (5, _) => {
                Command::RollbackChange { change, reason, force: false, drops_data: [].into(), keeps: [].into() }
            }
            (6, _) => Command::RetryChange { change },
            (7, Some(&session)) if chance(4) => Command::EvictSession { session, reason, force: false },
            (8, _) => Command::ParkNode { node: PARKED.to_owned(), reason, percent_max: None },
            (9..11, _) => Command::UnparkNode { node: PARKED.to_owned() },
            _ => return,
        };
        let _ = log.commit(order);
    }

    fn tick(&mut self) {
        self.elect();
        let arriving: Vec<_> = self.log().delayed.extract_if(.., |_| chance(30)).collect();
        arriving.into_iter().for_each(|report| drop(self.log().commit(report)));
        self.agents.iter_mut().for_each(Agent::tick);
        self.applications.iter_mut().for_each(Application::tick);
        self.check_databases();
        for application in &self.applications {
            application.at_work(|session, guard| self.check_unit_of_work(session, guard));
        }
    }

    /// Replaces a leader that is out of reach, after a while. It learns of that when it is back.
    fn elect(&self) {
        let mut log = self.log();
        if !self.agents[log.leader].can_lead()
            && let Some(leader) = self.agents.iter().position(Agent::can_lead).filter(|_| chance(5))
        {
            (log.leader, log.term) = (leader, log.term + 1);
        }
    }

    /// Invariants 8 and 1: the cluster still knows the session, and every database has the columns that the unit of work may write.
    fn check_unit_of_work(&self, session: SessionId, guard: &Guard) {
        let state = &self.log().state;
        assert!(
            state.sessions().contains_key(&session),
            "session {session} is at work, and the cluster forgot it"
        );
        for change in
            state.changes().values().filter(|change| guard.phase(&change.name) == Some(Phase::SwitchWrites))
        {
            let added = change.planned().count() - 1;
            for server in self.counted_databases(state).map(|database| database.server()) {
                let columns = server.disk.schema.tables.values().flat_map(|table| &table.columns);
                let found = columns.filter(|column| column.name.starts_with(&change.name)).count();
                assert_eq!(found, added, "session {session} writes the columns of {}", change.name);
            }
        }
    }

    /// Every database holds what clients may use, and nothing that is unconfirmed or was reverted. Nothing looks like drift.
    fn check_databases(&self) {
        let state = &self.log().state;
        for database in self.counted_databases(state) {
            let (server, node) = (database.server(), &state.nodes()[&database.owner.node_id.unwrap()]);
            assert!(node.is_active() && node.drift.is_none(), "nothing was changed by hand: {node:?}");
            for entry in state.version_log() {
                let found = server.disk.rows.get(&entry.version).map_or(ledger::State::Reverted, |row| row.state);
                let is_held = match state.flight(entry.version).map(|flight| &flight.stage) {
                    None => entry.is_settled(),
                    Some(Stage::Preparing { .. }) => false,
                    Some(Stage::Settling { .. }) => true,
                    Some(Stage::Reverting { owing, .. }) if !owing.is_empty() => true,
                    Some(_) => continue,
                };
                let expected = if is_held { ledger::State::Executed } else { ledger::State::Reverted };
                assert_eq!(found, expected, "version {} on {}", entry.version, node.name);
            }
        }
    }

    fn is_at_rest(&self) -> bool {
        let Log { state, delayed, .. } = &*self.log();
        delayed.is_empty()
            && state.gates().is_empty()
            && state.sessions().len() == self.applications.len()
            && state.nodes().values().all(|node| node.is_active() && node.drift.is_none())
            && self.databases().all(|database| database.server().disk.schema.hashed() == *state.objects())
    }
}

/// One or two new columns of one table, which clients then write. Some changes have no footprint, and run alone. Some run in waves.
fn some_change(name: &str) -> Spec {
    let table = fastrand::choice(TABLES).unwrap();
    let step = |number| {
        let action = |sign| Action::Statements {
            statements: vec![format!("{sign}{table}.{name}_{number}")],
            transactional: chance(2),
        };
        commands::step(&format!("add {number}"), Phase::Expand, action('+'), Some(action('-')))
    };
    let switch = commands::step("write", Phase::SwitchWrites, Action::Nothing, Some(Action::Nothing));
    let steps = (0..fastrand::u8(1..3)).map(step).chain([switch]).collect();
    let spec = if chance(8) { commands::spec(name, steps) } else { commands::spec_on(table, name, steps) };
    let canary = Some(Canary { node: None, soak_ms: 200, pauses: false });
    if chance(4) { Spec { canary, waves: vec![Wave::Percent(30); 2], ..spec } } else { spec }
}

/// The state in the end.
fn simulate(seed: u64) -> State {
    fastrand::seed(seed);
    let mut world = World::new();
    let ended = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| world.run()));
    world.log.clear_poison();
    if ended.is_err() {
        world.log().commands.iter().for_each(|command| println!("{command:?}"));
        panic!("to repeat it: LOCKSTEP_SEED={seed} cargo xtask test simulation::every");
    }
    world.log().state.clone()
}

#[test]
fn every_change_ends_once_the_faults_stop() {
    let number = |name| std::env::var(name).ok().map(|text| text.parse::<u64>().expect("a number"));
    let seeds: Vec<u64> = match number("LOCKSTEP_SEED") {
        Some(seed) => vec![seed],
        None => {
            let first = number("LOCKSTEP_FIRST_SEED").unwrap_or(0);
            (first..first + number("LOCKSTEP_SEEDS").unwrap_or(21)).collect()
        }
    };
    let outcomes =
        |seed: &u64| Vec::from_iter(simulate(*seed).version_log().iter().map(|entry| entry.is_settled()));
    let threads = std::thread::available_parallelism().map_or(1, usize::from);
    let steps: Vec<bool> = std::thread::scope(|scope| {
        let shares = seeds.chunks(seeds.len().div_ceil(threads));
        let running = shares.map(|share| scope.spawn(|| Vec::from_iter(share.iter().flat_map(outcomes))));
        Vec::from_iter(running).into_iter().flat_map(|thread| thread.join().unwrap()).collect()
    });
    let settled = steps.iter().filter(|is_settled| **is_settled).count();
    println!("{} histories: {settled} steps settled, {} were reverted", seeds.len(), steps.len() - settled);
    assert!(seeds.len() == 1 || 0 < settled && settled < steps.len());
}

#[test]
fn a_seed_always_gives_the_same_history() {
    let digests = || [1, 2, 3, 4].map(|seed| simulate(seed).history_digest().to_owned());
    let first = digests();
    assert_eq!(first, digests());
    assert_ne!(first[0], first[1]);
}
