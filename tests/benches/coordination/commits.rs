//! One commit: Lockstep, the bare disk and etcd side by side, in turns.

use crate::disk;
use crate::etcd::{Etcd, Put};
use crate::fleet::Fleet;
use crate::load::{Outcome, drive};
use crate::machine::load_average;
use crate::markdown::{print_header, print_row};
use crate::options::Options;
use crate::sessions::{ENTRY_BYTES, OpenAndClose};
use crate::summary::Rounds;
use anyhow::Result;
use std::time::Duration;

#[derive(Default)]
struct Cell {
    p50_ms: Rounds,
    p99_ms: Rounds,
    per_second: Rounds,
    failed: usize,
}

impl Cell {
    fn push(&mut self, outcome: &Outcome) {
        self.p50_ms.push(outcome.p50_ms);
        self.p99_ms.push(outcome.p99_ms);
        self.per_second.push(outcome.per_second);
        self.failed += outcome.failed;
    }

    fn print(&self, clients: usize, who: &str) {
        let Self { p50_ms, p99_ms, per_second, failed } = self;
        print_row(&[&clients, &who, per_second, p50_ms, p99_ms, failed]);
    }
}

/// One number of clients.
struct Case {
    clients: usize,
    lockstep: Cell,
    etcd: Cell,
}

pub(crate) async fn run(options: &Options) -> Result<()> {
    let fleet = Fleet::start(3).await?;
    let etcd = Etcd::start().await?;
    let directory = tempfile::tempdir()?;
    let (mut disk_p50_ms, mut disk_p99_ms) = (Rounds::default(), Rounds::default());
    let new = |clients: &usize| Case { clients: *clients, lockstep: Cell::default(), etcd: Cell::default() };
    let mut cases: Vec<Case> = options.clients.iter().map(new).collect();
    for _ in 0..options.rounds {
        let path = directory.path().to_owned();
        let appends = move || disk::appends(&path, ENTRY_BYTES, Duration::from_secs(1));
        let (p50, p99) = tokio::task::spawn_blocking(appends).await??;
        disk_p50_ms.push(p50);
        disk_p99_ms.push(p99);
        for case in &mut cases {
            case.lockstep.push(&lockstep(&fleet, case.clients, options.lasting).await?);
            if let Some(etcd) = &etcd {
                case.etcd.push(&put(etcd, case.clients, options.lasting).await?);
            }
        }
    }
    println!("\ncommits of {ENTRY_BYTES} bytes on 3 nodes; {}", load_average());
    println!("{} rounds of {:?}, min / median / max", options.rounds, options.lasting);
    print_header(&["clients", "", "commits/s", "p50, ms", "p99, ms", "failed"]);
    for case in &cases {
        case.lockstep.print(case.clients, "Lockstep");
        if etcd.is_some() {
            case.etcd.print(case.clients, "etcd");
        }
    }
    print_row(&[&1, &"append and `fdatasync`", &"-", &disk_p50_ms, &disk_p99_ms, &"-"]);
    if etcd.is_none() {
        println!("\n`etcd` is not on the PATH, and was left out");
    }
    Ok(())
}

async fn lockstep(fleet: &Fleet, clients: usize, lasting: Duration) -> Result<Outcome> {
    let leader = fleet.leader().await?;
    let (outcome, clients) = drive(OpenAndClose::many(&leader.address, clients)?, lasting).await?;
    for client in clients {
        client.finish().await?;
    }
    Ok(outcome)
}

async fn put(etcd: &Etcd, clients: usize, lasting: Duration) -> Result<Outcome> {
    let leader = etcd.leader().await?;
    Ok(drive(Put::many(&leader, clients)?, lasting).await?.0)
}
