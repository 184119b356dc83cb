//! Work that waits while a shard is under strain, and a step that is undone because of one.
//!
//! The probe sleeps for as long as the comment on the shard's database says: strain that touches no schema.

use lockstep_client::view::ClusterStatus;
use lockstep_core::Engine;
use lockstep_core::change::{Spec, Status, StepStatus};
use lockstep_tests::cluster::{Cluster, node};
use lockstep_tests::plan::{ALL_PHASES, all_phases};
use lockstep_tests::traffic::Release;

const PROBE: &str = "SELECT pg_sleep(coalesce(shobj_description(oid, 'pg_database'), '0')::float)
    FROM pg_database WHERE datname = current_database()";

async fn cluster(rows: u32, limits: &str) -> Cluster {
    let tables = format!("[probe]\nsql = \"\"\"{PROBE}\"\"\"\n{limits}");
    let tables = tables.parse().expect("the tables are TOML");
    Cluster::start_configured(Engine::Postgres, 3, rows, tables).await
}

/// From now on a probe takes so many seconds on this shard.
async fn strain(cluster: &Cluster, name: &str, seconds: &str) {
    let connection = cluster.shards.connect(name).await;
    let comment = format!(
        "DO $$ BEGIN EXECUTE format('COMMENT ON DATABASE %I IS ''{seconds}''', current_database()); END $$"
    );
    connection.batch(&comment).await.unwrap_or_else(|error| panic!("shard {name}: {error}"));
}

pub(crate) async fn one_shard_under_strain_reverts_the_step_on_all() {
    let mut cluster = cluster(200_000, "[thresholds]\nprobe_p99 = \"200ms\"\n").await;
    let before = cluster.wait_status("a schema", |_| true).await.members[0].node.fingerprint.clone();
    let traffic = cluster.traffic("new", Release::New);
    cluster.submit(all_phases(Engine::Postgres, 20)).await;
    cluster.wait_stage(ALL_PHASES, "fill email", "executing").await;
    strain(&cluster, &node(2), "0.5").await;

    let view = cluster.wait_for(ALL_PHASES, Status::Reverted).await;
    let reason = view.change.steps.iter().find_map(|record| match &record.status {
        StepStatus::Reverted { reason, .. } => Some(reason.to_string()),
        _ => None,
    });
    let reason = reason.expect("a step was reverted");
    assert!(reason.starts_with("on shard-2, probe_p99 was 5"), "{reason}");
    assert!(reason.ends_with(" ms, over its threshold of 200 ms"), "{reason}");

    strain(&cluster, &node(2), "0").await;
    cluster.client().await.rollback(ALL_PHASES, "and all of it", false).await.expect("an operator may roll back");
    cluster
        .wait_status("the schemas are what they were", |status| {
            status.gates.is_empty() && status.members.iter().all(|member| member.node.fingerprint == before)
        })
        .await;
    traffic.finish();
    cluster.finish().await;
}

pub(crate) async fn one_shard_under_strain_stops_its_backfill_until_it_is_over() {
    // Far above what a busy machine causes by itself.
    let mut cluster = cluster(2_000, "[throttle]\nprobe_p99 = \"600ms\"\n").await;
    let traffic = cluster.traffic("new", Release::New);
    let mut change = Spec { block_deadline_ms: 1_000, ..all_phases(Engine::Postgres, 100) };
    change.steps[1].needs_approval = true;
    cluster.submit(change).await;
    cluster.wait_for(ALL_PHASES, Status::AwaitingApproval).await;
    // A locked row keeps the backfill from ending before the strain shows.
    let lock = async || {
        let holder = cluster.shards.connect(&node(2)).await;
        holder.batch("BEGIN; SELECT FROM users WHERE id = 1000 FOR SHARE").await.expect("the row exists");
        holder
    };
    let mut holder = lock().await;
    cluster.client().await.approve(ALL_PHASES).await.expect("an operator may approve");
    let mut executing = Box::pin(cluster.wait_stage(ALL_PHASES, "fill email", "executing"));
    // An old transaction would block the preflight.
    while tokio::time::timeout(std::time::Duration::from_secs(2), &mut executing).await.is_err() {
        holder = lock().await;
    }
    drop(executing);
    // Probes end at their time limit.
    strain(&cluster, &node(2), "2").await;
    let status = cluster
        .wait_status("shard-2 says why its work waits", |status| {
            let of_node = status.members.iter().filter(|member| member.node.name == node(2));
            let stops = of_node
                .filter_map(|member| member.progress.first())
                .flat_map(|progress| &progress.work.stop_reasons);
            stops.map(ToString::to_string).any(|stop| stop.starts_with("probe_p99 is"))
        })
        .await;
    holder.batch("COMMIT").await.expect("it holds a lock only");
    let gate = status.gates.first().expect("the step waits");
    let said =
        gate.gate.blockers.iter().find(|blocker| blocker.name == node(2)).map(|blocker| blocker.reason.clone());
    assert!(said.as_ref().is_some_and(|reason| reason.contains("waits: probe_p99 is")), "{said:?}");
    assert!(said.as_ref().is_some_and(|reason| reason.contains("(limit 600 ms)")), "{said:?}");
    let is_blocked = |status: &ClusterStatus| status.gates.iter().any(|gate| gate.is_blocked);
    cluster.wait_status("that is shown as blocked", is_blocked).await;
    let (exit, why) = cluster.program(&["cluster", "why"]).await;
    assert_eq!(exit, Some(4), "{why}");
    for wanted in
        ["BLOCKED", "node shard-2", "waits: probe_p99 is", "(limit 600 ms)", "see what makes the probe slow"]
    {
        assert!(why.contains(wanted), "{wanted} is missing: {why}");
    }

    strain(&cluster, &node(2), "0").await;
    cluster.wait_for(ALL_PHASES, Status::AwaitingApproval).await;
    cluster.client().await.approve(ALL_PHASES).await.expect("an operator may approve");
    cluster.wait_for(ALL_PHASES, Status::Settled).await;
    traffic.finish();
    cluster.finish().await;
}
