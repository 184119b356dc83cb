//! One database with many tables.

use crate::summary::Rounds;
use crate::{ANALYZE_CATALOG, ROUNDS};
use lockstep_core::Engine;
use lockstep_tests::cluster::Cluster;
use std::time::Instant;

/// A transaction has room for few locks.
const TABLES_PER_SCRIPT: usize = 100;

pub(crate) async fn run(engine: Engine, tables: usize) {
    let tables = Vec::from_iter(
        (0..tables).map(|number| format!("CREATE TABLE table_{number} (id bigint PRIMARY KEY, amount int);")),
    );
    let scripts = tables.chunks(TABLES_PER_SCRIPT).map(<[String]>::concat);
    let scripts = match engine {
        Engine::Postgres => {
            scripts.map(|sql| format!("SET ROLE shop_owner; {sql}")).chain([ANALYZE_CATALOG.to_owned()]).collect()
        }
        _ => scripts.collect(),
    };
    let cluster = Cluster::start_on_schema(engine, scripts).await;
    let mut times = Rounds::default();
    for round in 1..=ROUNDS {
        let begun = Instant::now();
        cluster
            .apply(&format!("{round}_column"), &format!("ALTER TABLE users ADD COLUMN extra_{round} int"), &[])
            .await;
        times.push(begun.elapsed().as_secs_f64());
    }
    println!("  ADD COLUMN, s: {times}");
}
