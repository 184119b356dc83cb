//! The dashboard of many databases and many unfinished changes, beside `GetStatus` of the same agent.

use crate::durations::milliseconds;
use crate::fleet::Fleet;
use crate::options::Options;
use crate::summary::Rounds;
use anyhow::{Result, ensure};
use lockstep_core::Engine;
use lockstep_tests::agent::ADMIN_TOKEN;
use std::net::SocketAddr;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::Instant;

const AGENTS: usize = 5;
const CHANGES: usize = 300;

pub(crate) async fn run(options: &Options) -> Result<()> {
    let databases = options.databases.iter().copied().max().unwrap_or(AGENTS);
    println!(
        "\npages of {databases} databases and {CHANGES} unfinished changes; {} rounds, min/median/max in ms",
        options.rounds
    );
    let fleet = Fleet::start_with(AGENTS, databases.div_ceil(AGENTS)).await?;
    let leader = fleet.leader().await?;
    let client = fleet.client_at(&leader.address).await?;
    for table in 0..CHANGES {
        let mut spec = crate::concurrent::change(
            Engine::Sqlite,
            table,
            "create",
            &format!("CREATE TABLE t{table} (id integer)"),
        );
        spec.steps[0].needs_approval = true;
        client.submit(spec).await?;
    }
    for approved in [0, 10] {
        for table in 0..approved {
            client.approve(&format!("t{table}_create")).await?;
        }
        println!("{approved} changes in flight");
        for path in ["/", "/changes", "/changes/t0_create", "/nodes", "/clients", "/history"] {
            let (mut page_ms, mut status_ms, mut bytes) = (Rounds::default(), Rounds::default(), 0);
            for _ in 0..options.rounds {
                let begin = Instant::now();
                bytes = bytes.max(get(leader.management_address, path).await?);
                page_ms.push(milliseconds(begin.elapsed()));
                let begin = Instant::now();
                client.status().await?;
                status_ms.push(milliseconds(begin.elapsed()));
            }
            let ratio = page_ms.median() / status_ms.median();
            println!("{path:<20} {page_ms:>20} {:>4} kB; {ratio:.2} x GetStatus", bytes / 1_000);
        }
    }
    Ok(())
}

/// Returns the size of the answer.
async fn get(address: SocketAddr, path: &str) -> Result<usize> {
    let mut stream = TcpStream::connect(address).await?;
    let request = format!(
        "GET {path} HTTP/1.1\r\nHost: agent\r\nConnection: close\r\nAuthorization: Bearer {ADMIN_TOKEN}\r\n\r\n"
    );
    stream.write_all(request.as_bytes()).await?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer).await?;
    ensure!(answer.starts_with("HTTP/1.1 200"), "{answer}");
    Ok(answer.len())
}
