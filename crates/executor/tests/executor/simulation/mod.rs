//! A deterministic simulation: the real core and the real reconcilers, over a virtual clock and databases in memory, from one seed.
//!
//! Agents crash, pause and are cut off; databases go down, fail statements and are restored; reports arrive late; clients lag and
//! expire; operators cancel, retry and roll back. Then the faults stop, and every change must end with equal schemas on all nodes.
//!
//! Everything is polled by one task in a fixed order, and all randomness comes from the thread's generator. Not simulated: Raft, and the
//! lease keeper. `LOCKSTEP_SEED` repeats one history; `LOCKSTEP_SEEDS` says how many to run.

mod database;
mod network;

use crate::commands;
use database::{Disk, Fake, Server};
use futures_util::future::LocalBoxFuture;
use lockstep_core::change::Spec;
use lockstep_core::in_flight::Stage;
use lockstep_core::node::Role;
use lockstep_core::step::{Action, Phase};
use lockstep_core::{Command, LogIndex, State};
use lockstep_database::{Owner, ledger};
use lockstep_executor::{Ended, Reconciler, Settings, Slots};
use network::{Link, Log};
use std::future::poll_fn;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;
use tokio_util::sync::CancellationToken;

const TABLES: [&str; 3] = ["users", "orders", "items"];
/// The nodes of each agent.
const AGENTS: [&[&str]; 2] = [&["a"], &["b", "c"]];

const TICK: Duration = Duration::from_millis(100);
const TICKS_WITH_FAULTS: usize = 400;
const TICKS_TO_RECOVER_MAX: usize = 6_000;

fn chance(one_in: u32) -> bool {
    fastrand::u32(..one_in) == 0
}

/// Mostly short.
async fn delay() {
    tokio::time::sleep(Duration::from_millis(10 * fastrand::u64(1..if chance(20) { 50 } else { 3 }))).await;
}

struct Agent {
    link: Arc<Link>,
    databases: Vec<Arc<Fake>>,
    /// Empty while it is down.
    reconcilers: Vec<LocalBoxFuture<'static, Ended>>,
    is_paused: bool,
}

impl Agent {
    fn recover(&mut self) {
        (self.is_paused, self.link.follower().is_cut_off) = (false, false);
        let slots = Arc::new(Slots::new(1));
        for database in &self.databases[self.reconcilers.len()..] {
            let reconciler = Reconciler {
                node: database.owner.node_id.unwrap(),
                owner: database.owner.clone(),
                database: database.clone(),
                source: self.link.clone(),
                reporter: self.link.clone(),
                neighbours: self.link.clone(),
                sink: self.link.clone(),
                memory: Arc::new(()),
                slots: Arc::clone(&slots),
                settings: Settings::default(),
            };
            self.reconcilers.push(Box::pin(reconciler.run(CancellationToken::new())));
        }
        for mut server in self.databases.iter().map(|database| database.server()) {
            (server.is_down, server.is_flaky) = (false, false);
        }
    }

    fn fail(&mut self) {
        let mut server = fastrand::choice(&self.databases).unwrap().server();
        match fastrand::u8(..12) {
            0..2 => self.reconcilers.clear(),
            2..4 => self.is_paused = true,
            4..6 => self.link.follower().is_cut_off = true,
            6 => server.is_down = true,
            7..9 => server.is_flaky = true,
            9..11 => server.backup = server.disk.clone(),
            _ => {
                self.reconcilers.clear();
                (server.disk, server.was_restored) = (server.backup.clone(), true);
            }
        }
    }
}

struct World {
    log: Arc<Mutex<Log>>,
    agents: Vec<Agent>,
    /// The newest announcement that has reached the clients.
    heard: LogIndex,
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
        commands::open_session(&mut state);
        commands::open_session(&mut state);
        let log = Arc::new(Mutex::new(Log { state, ..Log::default() }));
        let agent = |databases| Agent {
            link: Link::new(&log).into(),
            databases,
            reconcilers: Vec::new(),
            is_paused: false,
        };
        Self { agents: databases.map(agent).into(), log, heard: LogIndex(0) }
    }

    fn log(&self) -> MutexGuard<'_, Log> {
        self.log.lock().unwrap()
    }

    fn databases(&self) -> impl Iterator<Item = &Arc<Fake>> {
        self.agents.iter().flat_map(|agent| &agent.databases)
    }

    async fn run(&mut self) {
        self.agents.iter_mut().for_each(Agent::recover);
        for _ in 0..TICKS_WITH_FAULTS {
            self.agents.iter_mut().filter(|_| chance(25)).for_each(Agent::fail);
            self.agents.iter_mut().filter(|_| chance(15)).for_each(Agent::recover);
            self.give_an_order();
            self.tick().await;
        }
        self.agents.iter_mut().for_each(Agent::recover);
        for _ in 0..TICKS_TO_RECOVER_MAX {
            self.tick().await;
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
        let (change, reason) = (format!("c{}", fastrand::usize(..changes.max(1))), "simulated".to_owned());
        let order = match (fastrand::u8(..200), log.state.sessions().values().next()) {
            (0..4, _) => commands::submission(some_change(&format!("c{changes}"))),
            (4, _) => Command::CancelChange { change, reason },
            (5, _) => Command::RollbackChange { change, reason, force: false },
            (6, _) => Command::RetryChange { change },
            (7, Some(session)) if chance(4) => {
                Command::ExpireSession { session: session.id, renew_counter: session.renew_counter }
            }
            _ => return,
        };
        let _ = log.commit(order);
    }

    async fn tick(&mut self) {
        self.deliver();
        let mut end = std::pin::pin!(tokio::time::sleep(TICK));
        poll_fn(|context| {
            let running = self.agents.iter_mut().filter(|agent| !agent.is_paused);
            for reconciler in running.flat_map(|agent| &mut agent.reconcilers) {
                assert!(reconciler.as_mut().poll(context).is_pending(), "a reconciler has ended");
            }
            end.as_mut().poll(context)
        })
        .await;
        self.check();
    }

    /// Some of the acknowledgements, late reports and log entries that are on their way.
    fn deliver(&mut self) {
        let mut log = self.log.lock().unwrap();
        let owing = log.state.sessions().keys().filter(|id| log.state.owes_acknowledgement(**id) && chance(3));
        let mut arriving: Vec<_> =
            owing.map(|id| Command::Acknowledge { session: *id, revision: self.heard }).collect();
        arriving.extend(log.delayed.extract_if(.., |_| chance(30)));
        self.heard = log.state.announced_at();
        arriving.into_iter().for_each(|command| drop(log.commit(command)));
        drop(log);
        for agent in &self.agents {
            agent.link.replicate(fastrand::usize(..8));
        }
    }

    /// Every database holds what clients may use, and nothing that is unconfirmed or was reverted. Nothing looks like drift.
    fn check(&self) {
        let state = &self.log().state;
        for database in self.databases().filter(|database| !database.server().was_restored) {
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
            && state.nodes().values().all(|node| node.is_active() && node.drift.is_none())
            && self.databases().all(|database| database.server().disk.schema.hashed() == *state.objects())
    }
}

/// Up to three new columns of one table. Some changes have no footprint, and run alone.
fn some_change(name: &str) -> Spec {
    let table = fastrand::choice(TABLES).unwrap();
    let step = |number| {
        let action = |sign| Action::Statements {
            statements: vec![format!("{sign}{table}.{name}_{number}")],
            transactional: chance(2),
        };
        commands::step(&format!("add {number}"), Phase::Expand, action('+'), Some(action('-')))
    };
    let steps = (0..fastrand::u8(1..4)).map(step).collect();
    if chance(8) { commands::spec(name, steps) } else { commands::spec_on(table, name, steps) }
}

/// The state in the end.
fn simulate(seed: u64) -> State {
    fastrand::seed(seed);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build().unwrap();
    let mut world = World::new();
    let ended = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| runtime.block_on(world.run())));
    world.log.clear_poison();
    if ended.is_err() {
        world.log().commands.iter().for_each(|command| println!("{command:?}"));
        panic!(
            "to repeat it: LOCKSTEP_SEED={seed} cargo test -p lockstep-executor --test executor simulation::every"
        );
    }
    world.log().state.clone()
}

#[test]
fn every_change_ends_once_the_faults_stop() {
    let number = |name| std::env::var(name).ok().map(|text| text.parse::<u64>().expect("a number"));
    let seeds: Vec<u64> = match number("LOCKSTEP_SEED") {
        Some(seed) => vec![seed],
        None => (0..number("LOCKSTEP_SEEDS").unwrap_or(20)).chain([rand::random()]).collect(),
    };
    let entries: Vec<_> = seeds.iter().flat_map(|seed| simulate(*seed).version_log().to_vec()).collect();
    let settled = entries.iter().filter(|entry| entry.is_settled()).count();
    println!("{} histories: {settled} steps settled, {} were reverted", seeds.len(), entries.len() - settled);
    assert!(seeds.len() == 1 || 0 < settled && settled < entries.len());
}

#[test]
fn a_seed_always_gives_the_same_history() {
    assert_eq!(simulate(1).history_digest(), simulate(1).history_digest());
    assert_ne!(simulate(1).history_digest(), simulate(2).history_digest());
}
