//! The dashboard of a real cluster in Chromium. This sets the stage; the story is `tests/browser/story.js`.
//!
//! `LOCKSTEP_SCREENSHOTS=FOLDER` keeps a picture of every page in every state. Those of the book are in `docs/images/`.

use lockstep_core::Engine;
use lockstep_core::canary::Canary;
use lockstep_core::change::{Spec, Status};
use lockstep_core::command::Role;
use lockstep_core::footprint::{Footprint, Object};
use lockstep_core::step::{Action, Backfill, Phase, RowWrite};
use lockstep_tests::agent::program;
use lockstep_tests::cluster::{Cluster, node};
use lockstep_tests::plan::{self, ALL_PHASES, statements};
use lockstep_tests::traffic::Release;
use std::path::Path;

fn writing(tables: &[&str]) -> Option<Footprint> {
    let objects = tables.iter().map(|table| Object::whole("table", &format!("public.{table}")));
    Some(Footprint::of(objects.collect(), [].into()))
}

fn change_of(table: &str, name: &str, steps: Vec<(&str, Phase, Action, Action)>) -> Spec {
    let step = |(name, phase, forward, revert)| lockstep_core::Step {
        targets: Vec::new(),
        ..plan::step(name, phase, forward, Some(revert))
    };
    Spec {
        footprint: writing(&[table]),
        ..plan::change(name, Engine::Postgres, steps.into_iter().map(step).collect())
    }
}

fn create(table: &str, name: &str, rows: u32) -> Spec {
    let forward = statements(&[
        &format!("CREATE TABLE {table} (id bigint PRIMARY KEY, cents bigint NOT NULL)"),
        &format!("INSERT INTO {table} SELECT id, id % 9000 FROM generate_series(1, {rows}) AS id"),
        &format!("ANALYZE {table}"),
    ]);
    change_of(
        table,
        name,
        vec![("create the table", Phase::Expand, forward, statements(&[&format!("DROP TABLE {table}")]))],
    )
}

/// The backfill outlasts the story, and leaves the processors to the browser.
fn add_total(table: &str, name: &str) -> Spec {
    let alter = |clause: &str| statements(&[&format!("ALTER TABLE {table} {clause}")]);
    let write = RowWrite::Set("total = cents / 100.0".to_owned());
    let fill = Backfill {
        table: table.to_owned(),
        key: vec!["id".to_owned()],
        write,
        only_where: Some("pg_sleep(0.05) IS NOT NULL".to_owned()),
        batch_rows_max: 1,
        script: None,
    };
    let steps = vec![
        ("add total", Phase::Expand, alter("ADD total numeric"), alter("DROP total")),
        ("fill total", Phase::Backfill, Action::Backfill(fill), Action::Nothing),
        ("require total", Phase::Validate, alter("ALTER total SET NOT NULL"), alter("ALTER total DROP NOT NULL")),
    ];
    change_of(table, name, steps)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_operator_unblocks_a_cluster_in_a_browser() {
    let probe =
        "[probe]\nsql = 'SELECT 1'\ninterval = '300ms'\n[throttle]\nprobe_p99 = 'off'".parse().expect("TOML");
    let mut cluster = Cluster::start_configured(Engine::Postgres, 3, 2_000, probe).await;
    let client = cluster.client().await;
    let [new, old] =
        [("web-1", Release::New), ("web-2", Release::Old)].map(|(name, release)| cluster.traffic(name, release));
    for (table, name, rows) in [("orders", "0000_orders", 100_000), ("invoices", "0000_invoices", 10)] {
        cluster.submit(create(table, name, rows)).await;
        cluster.wait_for(name, Status::Settled).await;
    }
    let email = plan::all_phases(Engine::Postgres, 500);
    cluster
        .submit(Spec { footprint: writing(&["users", "users_keep_equal"]), block_deadline_ms: 1, ..email })
        .await;
    cluster.wait_for(ALL_PHASES, Status::AwaitingApproval).await;
    cluster.submit(add_total("orders", "0002_order_totals")).await;
    let canary = Some(Canary { node: None, soak_ms: 3_600_000, pauses: false });
    cluster.submit(Spec { canary, ..add_total("invoices", "0003_invoice_totals") }).await;

    let mut story = tokio::process::Command::new(Path::new(env!("CARGO_MANIFEST_DIR")).join("browser/run"));
    let agent = &cluster.agents[&node(2)];
    story
        .env("DASHBOARD", format!("http://{}", agent.management_address))
        .env("OLD_SESSION", old.session.to_string());
    story.env("LOCKSTEP_PROGRAM", program().unwrap()).env("LOCKSTEP_ENDPOINTS", agent.client_address.to_string());
    story.env(
        "LOCKSTEP_TOKEN",
        client.create_token("on-call", Role::Admin, None).await.expect("an administrator may"),
    );
    story.env("DATABASE", cluster.shards.dsn(&node(3)));
    assert!(story.kill_on_drop(true).status().await.expect("it starts").success());
    assert!(old.own_end().over.is_some(), "it was evicted");
    new.finish();
    // The story ends by dropping an index that it made by hand.
    cluster
        .wait_status("no node has drift", |status| status.members.iter().all(|member| member.node.drift.is_none()))
        .await;
    cluster.finish().await;
}
