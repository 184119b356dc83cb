//! Agents whose disks are full.

use lockstep_core::Engine;
use lockstep_core::change::Status;
use lockstep_tests::cluster::Cluster;
use lockstep_tests::plan::{LARGE_BYTES, add_column, large};

/// It ends, so that whoever supervises it starts it again, and has everything once there is space.
pub(crate) async fn an_agent_ends_when_its_disk_is_full(engine: Engine) {
    let throttle = toml::Table::from_iter([("free_disk".to_owned(), "off".into())]);
    let tables = toml::Table::from_iter([("throttle".to_owned(), throttle.into())]);
    let mut cluster = Cluster::start_configured(engine, 3, 100, tables).await;
    cluster.expect_error("No space left on device");
    let full = cluster.follower().await;
    cluster.kill(&full);
    cluster.agent(&full).move_to_small_disk().expect("this is root");
    cluster.start_agent(&full, &[]);
    cluster.wait_back().await;

    let used_bytes = cluster.agent(&full).disk().expect("it has one").fill().expect("there is space");
    // The store writes over parts of its file that it no longer needs. Only more than it has on the disk is sure to need space.
    let names: Vec<String> = (0..=used_bytes / LARGE_BYTES).map(|number| format!("phone_{number}")).collect();
    for name in &names {
        cluster.submit(large(add_column(name, engine, name))).await;
    }
    cluster.wait_end(&full).await;
    cluster.agent(&full).disk().expect("it has one").free().expect("it is full");
    cluster.wait_back().await;
    for name in &names {
        cluster.wait_for(name, Status::Settled).await;
    }
    cluster.finish().await;
}
