//! Random changes, clients and faults on real processes, and what must hold whatever happens. The seed gives the events and their
//! order; how long each takes is the machine's business.

use crate::cluster::Cluster;
use crate::plan::{ALL_PHASES, add_column, all_phases, large};
use crate::traffic::{Release, Traffic};
use lockstep_client::{Error, Kind, PageRequest};
use lockstep_core::Engine;
use lockstep_core::change::{Spec, Status};
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use std::fmt;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

/// Agents of the cluster: one may be missing without a loss of the majority.
const NODES: usize = 3;
/// Users on each shard.
const ROWS: u32 = 2_000;
/// A fault lasts shorter than a lease, so that no application may notice it.
const FAULT_MS: std::ops::Range<u64> = 200..4_000;
/// Between two events.
const REST_MS: std::ops::Range<u64> = 0..1_500;

const HOUR_MS: u64 = 3_600_000;
/// By how many hours a clock is wrong.
const WRONG_HOURS: std::ops::Range<u32> = 1..72;

/// Something that happens to the cluster. No fault begins before the agents are back from the one before, so that a minority at most
/// is harmed at once. Only a power cut (`KillAll`) hits all, and takes nothing from their disks.
#[derive(Clone, Copy, Debug)]
enum Event {
    /// An agent is killed and comes back.
    Kill,
    /// All agents are killed at once and come back.
    KillAll,
    /// An agent's process stands still for a while.
    Pause,
    /// An agent can reach no other for a while.
    Isolate,
    /// A machine's clock is wrong for a while: the leader's while it runs, or that of an agent which starts.
    WrongClock,
    /// There is no space for an agent's data directory for a while.
    FullDisk,
    /// An older copy is put in the place of an agent's data directory. The agent refuses it, and an operator does what it says.
    RestoredDirectory,
    /// Somebody submits a change.
    Submit,
    /// Somebody cancels the newest change.
    Cancel,
    /// Somebody rolls the newest change back.
    RollBack,
    /// Somebody has the newest change tried again.
    Retry,
}

const EVENTS: [Event; 15] = [
    Event::Kill,
    Event::Kill,
    Event::KillAll,
    Event::Pause,
    Event::Isolate,
    Event::WrongClock,
    Event::FullDisk,
    Event::RestoredDirectory,
    Event::Submit,
    Event::Submit,
    Event::Submit,
    Event::Submit,
    Event::Cancel,
    Event::RollBack,
    Event::Retry,
];

/// Runs for as long as told, then lets everything settle and checks it all once more.
///
/// # Panics
///
/// When something does not hold; the output names the seed and every event before.
pub async fn run(engine: Engine, seed: u64, length: Duration) {
    let started = Instant::now();
    println!("seed {seed} on {engine}, for {} s", length.as_secs());
    // The disks are small on purpose.
    let throttle = toml::Table::from_iter([("free_disk".to_owned(), "off".into())]);
    let tables = toml::Table::from_iter([
        ("throttle".to_owned(), throttle.into()),
        ("raft".to_owned(), crate::agent::quick_elections().into()),
    ]);
    let mut cluster = Cluster::start_configured(engine, NODES, ROWS, tables).await;
    cluster.expect_error("clocks disagree");
    cluster.expect_error("is an older copy");
    cluster.expect_error("No space left on device");
    prepare_machines(&mut cluster).await;
    let clients: Vec<Traffic> =
        (0..2).map(|number| cluster.traffic(&format!("client-{number}"), Release::New)).collect();
    cluster.submit(all_phases(engine, 50)).await;
    let mut events = StdRng::seed_from_u64(seed);
    let mut soak = Soak { engine, random: StdRng::seed_from_u64(seed), changes: Vec::new(), hashes: Vec::new() };
    while started.elapsed() < length {
        let event = *EVENTS.choose(&mut events).expect("there are events");
        // Its own, so that how one event goes has no influence on the next.
        soak.random = StdRng::seed_from_u64(events.random());
        println!("{:>6.1}s  {event:?}", started.elapsed().as_secs_f64());
        soak.happen(&mut cluster, event).await;
        soak.check(&cluster).await;
        soak.rest(REST_MS).await;
    }
    println!("{:>6.1}s  everything settles", started.elapsed().as_secs_f64());
    cluster.wait_back().await;
    for change in std::iter::once(ALL_PHASES).chain(soak.changes.iter().map(String::as_str)) {
        let ended = cluster.wait_change(change, "it ends, or waits for approval", |view| {
            view.status.is_final() || view.status == Status::AwaitingApproval
        });
        if ended.await.status == Status::AwaitingApproval {
            cluster.client().await.approve(change).await.unwrap_or_else(|error| panic!("{error}"));
            cluster.wait_change(change, "it ends", |view| view.status.is_final()).await;
        }
    }
    clients.into_iter().for_each(Traffic::finish);
    cluster.finish().await;
}

/// Starts every agent once more: on a disk that can be filled, with a clock that can be set, and with a copy of its directory.
async fn prepare_machines(cluster: &mut Cluster) {
    let names: Vec<String> = cluster.agents.keys().cloned().collect();
    names.iter().for_each(|name| cluster.kill(name));
    for name in &names {
        let agent = cluster.agent(name);
        agent.set_clock("+0").expect("it has a clock");
        if let Err(error) = agent.move_to_small_disk() {
            println!("no disk of {name} will be full: {error:#}");
        }
        cluster.start_agent(name, &[]);
    }
    cluster.wait_back().await;
}

struct Soak {
    engine: Engine,
    random: StdRng,
    /// Names of changes whose submission was confirmed.
    changes: Vec<String>,
    /// Of the version log, as far as it has been seen.
    hashes: Vec<String>,
}

impl Soak {
    async fn happen(&mut self, cluster: &mut Cluster, event: Event) {
        let names: Vec<String> = cluster.agents.keys().cloned().collect();
        let one = names.choose(&mut self.random).expect("there are agents").clone();
        if !matches!(event, Event::Submit | Event::Cancel | Event::RollBack | Event::Retry) {
            cluster.wait_back().await;
        }
        match event {
            Event::Kill => self.kill(cluster, &[one]).await,
            Event::KillAll => self.kill(cluster, &names).await,
            Event::Pause => {
                cluster.agent(&one).signal("STOP").expect("it runs");
                self.rest(FAULT_MS).await;
                cluster.agent(&one).signal("CONT").expect("it runs");
            }
            Event::Isolate => {
                cluster.network.isolate(&one);
                self.rest(FAULT_MS).await;
                cluster.network.heal();
            }
            Event::WrongClock => self.wrong_clock(cluster, one).await,
            Event::FullDisk => self.full_disk(cluster, &one).await,
            Event::RestoredDirectory => restored_directory(cluster, &one).await,
            Event::Submit => self.submit(cluster).await,
            Event::Cancel | Event::RollBack | Event::Retry => self.steer(cluster, event).await,
        }
    }

    async fn kill(&mut self, cluster: &mut Cluster, names: &[String]) {
        names.iter().for_each(|name| cluster.kill(name));
        if self.random.random_bool(0.3) {
            names.iter().for_each(|name| cluster.agent(name).back_up().expect("there is room for a copy"));
        }
        self.rest(FAULT_MS).await;
        names.iter().for_each(|name| cluster.start_agent(name, &[]));
    }

    async fn wrong_clock(&mut self, cluster: &mut Cluster, starting: String) {
        let is_leader = self.random.random();
        let sign = if self.random.random() { '+' } else { '-' };
        let by = format!("{sign}{}h", self.random.random_range(WRONG_HOURS));
        let wrong = if is_leader { cluster.leader().await } else { starting };
        if !is_leader {
            cluster.kill(&wrong);
        }
        cluster.agent(&wrong).set_clock(&by).expect("it has a clock");
        if !is_leader {
            cluster.start_agent(&wrong, &[]);
        }
        self.submit(cluster).await;
        cluster
            .wait_status("the wrong clock is named", |status| {
                status.warnings.iter().any(|found| found.kind == "clock")
            })
            .await;
        self.rest(FAULT_MS).await;
        cluster.agent(&wrong).set_clock("+0").expect("it has a clock");
    }

    async fn full_disk(&mut self, cluster: &mut Cluster, name: &str) {
        let Some(disk) = cluster.agent(name).disk() else {
            return println!("         left out: it takes root");
        };
        disk.fill().expect("there is space");
        self.submit_as(cluster, large).await;
        self.rest(FAULT_MS).await;
        cluster.agent(name).disk().expect("it has one").free().expect("it is full");
    }

    async fn submit(&mut self, cluster: &Cluster) {
        self.submit_as(cluster, |spec| spec).await;
    }

    async fn submit_as(&mut self, cluster: &Cluster, finished: fn(Spec) -> Spec) {
        let number = self.random.random_range(0..u32::MAX);
        let name = format!("soak_{number}");
        let submitted = cluster.client().await.submit(finished(add_column(&name, self.engine, &name))).await;
        match submitted {
            Ok(_) => self.changes.push(name),
            Err(error) => excuse(&error),
        }
    }

    async fn steer(&mut self, cluster: &Cluster, event: Event) {
        let Some(name) = self.changes.last() else { return };
        let (client, reason) = (cluster.client().await, "the soak wants it");
        let steered = match event {
            Event::Cancel => client.cancel(name, reason).await,
            Event::RollBack => client.rollback(name, reason, false).await,
            _ => client.retry(name).await,
        };
        if let Err(error) = steered {
            excuse(&error);
        }
    }

    /// What was confirmed is still there, and the version log has only grown.
    async fn check(&mut self, cluster: &Cluster) {
        let client = cluster.client().await;
        for name in &self.changes {
            match client.change(name).await {
                Ok(view) => {
                    assert!(view.change.submitted_at.0 < now_ms() + HOUR_MS, "a wrong clock moved the time")
                }
                Err(error) => {
                    assert!(error.kind() != Kind::NotFound, "change {name} was confirmed, and is lost: {error}");
                    return excuse(&error);
                }
            }
        }
        let versions = match client.list_versions(&PageRequest { size: 1_000, token: None }).await {
            Ok(page) => page.items,
            Err(error) => return excuse(&error),
        };
        let hashes: Vec<String> = versions.into_iter().rev().map(|version| version.entry.hash).collect();
        assert!(hashes.starts_with(&self.hashes), "the version log was rewritten:\n{:?}\n{hashes:?}", self.hashes);
        self.hashes = hashes;
    }

    async fn rest(&mut self, range_ms: std::ops::Range<u64>) {
        tokio::time::sleep(Duration::from_millis(self.random.random_range(range_ms))).await;
    }
}

async fn restored_directory(cluster: &mut Cluster, name: &str) {
    cluster.kill(name);
    let seen = cluster.agent(name).log().len();
    cluster.agent(name).put_back().expect("there is a copy");
    cluster.start_agent(name, &[]);
    cluster.wait_end(name).await;
    let log = cluster.agent(name).log();
    let instructions = ["is an older copy", "move this one away", "`cluster.replace = true`"];
    assert!(instructions.iter().all(|part| log[seen..].contains(part)), "{}", &log[seen..]);
    cluster.replace(name).await;
    cluster.wait_back().await;
    // The copy is that of a node which is gone.
    cluster.kill(name);
    cluster.agent(name).back_up().expect("there is room for a copy");
    cluster.start_agent(name, &[]);
}

fn now_ms() -> u64 {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("after 1970");
    u64::try_from(now.as_millis()).expect("a time of this age")
}

/// Refusals and outages are part of the game; what the client library or an agent could not explain is not.
fn excuse(error: &Error) {
    let is_explained = !matches!(error.kind(), Kind::Internal | Kind::Unsupported | Kind::Invalid | Kind::Denied);
    assert!(is_explained, "{error}");
    println!("         {}", Brief(error));
}

struct Brief<'a>(&'a Error);

impl fmt::Display for Brief<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = self.0.to_string();
        formatter.write_str(text.lines().next().unwrap_or_default())
    }
}
