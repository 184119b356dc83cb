//! The status page of a real cluster, calm and blocked, as a browser shows it.
//!
//! `LOCKSTEP_WRITE_SCREENSHOTS=1` writes the pictures that the README shows.

use lockstep_core::Engine;
use lockstep_core::blocker::{Blocker, Gate, Subject};
use lockstep_core::change::Status;
use lockstep_tests::agent::ADMIN_TOKEN;
use lockstep_tests::cluster::{Cluster, node};
use lockstep_tests::plan::{ALL_PHASES, all_phases};
use lockstep_tests::traffic::Release;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::process::Stdio;
use tokio::process::Command;

/// What a browser has on its page after some seconds of its own time.
async fn browse(address: &str, arguments: &[&str]) -> String {
    let profile = tempfile::tempdir().expect("a directory");
    let mut command = Command::new("chromium");
    command.args(["--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-sync"]);
    command.args(["--disable-background-networking", "--hide-scrollbars", "--virtual-time-budget=5000"]);
    // Chromium refuses to start as root with its sandbox.
    if std::fs::metadata("/proc/self").is_ok_and(|own| own.uid() == 0) {
        command.arg("--no-sandbox");
    }
    command.arg(format!("--user-data-dir={}", profile.path().display())).args(arguments);
    command.arg(format!("http://viewer:{ADMIN_TOKEN}@{address}/")).stderr(Stdio::null()).kill_on_drop(true);
    let output = command.output().await.expect("chromium is installed by `cargo xtask test`");
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).expect("text")
}

async fn look(address: &str, picture: &str, expected: &[&str]) {
    let page = browse(address, &["--dump-dom"]).await;
    // The script of the page has said so: it has renewed the page.
    for text in expected.iter().chain(&[">live<"]) {
        assert!(page.contains(text), "`{text}` is missing: {page}");
    }
    if std::env::var_os("LOCKSTEP_WRITE_SCREENSHOTS").is_some() {
        let file = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("../docs/images/status-{picture}.png"));
        browse(address, &[&format!("--screenshot={}", file.display()), "--window-size=1100,780"]).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_browser_shows_who_blocks_a_change() {
    let mut cluster = Cluster::start(Engine::Sqlite, 3).await;
    let [new, old] =
        [("new", Release::New), ("old", Release::Old)].map(|(name, release)| cluster.traffic(name, release));
    cluster.submit(all_phases(Engine::Sqlite, 500)).await;
    cluster.client().await.approve(ALL_PHASES).await.expect("an operator may approve");
    cluster
        .wait_change(ALL_PHASES, "it waits for the old release", |view| {
            let gate = view.gate.as_ref().map(|gate| &gate.gate);
            let is_last = |gate: &&Gate| gate.step + 1 == view.change.steps.len();
            gate.filter(is_last)
                .is_some_and(|gate| matches!(gate.blockers[..], [Blocker { subject: Subject::Session(_), .. }]))
        })
        .await;
    let address = cluster.agent(&node(1)).management_address.to_string();
    look(&address, "blocked", &["Blocked by", "/old)", "lockstep session evict"]).await;
    old.finish();
    cluster.wait_for(ALL_PHASES, Status::Settled).await;
    look(&address, "calm", &["Nothing is waiting"]).await;
    new.finish();
    cluster.finish().await;
}
