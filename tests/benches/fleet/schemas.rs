//! One database with a schema for each tenant, beside a loop in one session.

use crate::summary::Rounds;
use crate::{ANALYZE_CATALOG, CREATE_PLAIN, ROUNDS, await_joins, idle, schema, tenant};
use anyhow::Result;
use lockstep_core::Engine;
use lockstep_tests::cluster::{Cluster, node};
use lockstep_tests::fleet::TEMPLATE;
use std::time::Instant;

pub(crate) async fn run(tenants: usize) -> Result<()> {
    let mut cluster =
        Cluster::start_configured(Engine::Postgres, 1, 1, toml::toml! { drift.ignore = "*plain" }).await;
    let tables = schema() + CREATE_PLAIN;
    cluster.create_schema(TEMPLATE, &tables).await;
    cluster.find_schemas().await;
    cluster.kill(&node(1));
    let create = async |cluster: &Cluster, name: &str| {
        // One session would slow down with each schema.
        let session = cluster.shards.connect(&node(1)).await;
        session.batch(&format!("CREATE SCHEMA {name} AUTHORIZATION shop_owner; SET LOCAL ROLE shop_owner; SET LOCAL search_path = {name}; {tables}")).await
    };
    for name in (0..tenants).map(tenant) {
        create(&cluster, &name).await?;
    }
    let session = cluster.shards.connect(&node(1)).await;
    session.batch(ANALYZE_CATALOG).await?;
    cluster.start_agent(&node(1), &[]);
    await_joins(&cluster, tenants + 1, Instant::now()).await;

    let (mut ours, mut loops) = (Rounds::default(), Rounds::default());
    for round in 1..=ROUNDS {
        let begun = Instant::now();
        for name in (0..tenants).map(tenant) {
            session.batch(&format!("ALTER TABLE {name}.plain ADD COLUMN extra_{round} int")).await?;
        }
        loops.push(begun.elapsed().as_secs_f64());
        let begun = Instant::now();
        cluster
            .apply(&format!("{round}_column"), &format!("ALTER TABLE table_0 ADD COLUMN extra_{round} int"), &[])
            .await;
        ours.push(begun.elapsed().as_secs_f64());
    }
    println!("  ADD COLUMN, s: {ours}; a loop in one session: {loops}");

    idle(&mut cluster).await?;
    let begun = Instant::now();
    create(&cluster, "by_hand").await?;
    let (plain, begun) = (begun.elapsed(), Instant::now());
    cluster.client().await.create_node("tenant_new", None).await?;
    println!("  a new tenant: {:.2?}; by hand: {plain:.2?}", begun.elapsed());
    Ok(())
}
