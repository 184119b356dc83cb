//! Agents whose disks are full.

use lockstep_core::Engine;
use lockstep_core::change::Status;
use lockstep_tests::cluster::Cluster;
use lockstep_tests::plan::{add_column, large};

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

    cluster.agent(&full).disk().expect("it has one").fill().expect("there is space");
    cluster.submit(large(add_column("0001_phone", engine, "phone"))).await;
    cluster.wait_end(&full).await;
    cluster.agent(&full).disk().expect("it has one").free().expect("it is full");
    cluster.wait_back().await;
    cluster.wait_for("0001_phone", Status::Settled).await;
    cluster.finish().await;
}
