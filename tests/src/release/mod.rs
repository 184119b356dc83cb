//! Two releases of an application at work while a change is under way, on two nodes of which one is a step ahead. One release
//! knows only the form before the change, one only the form after it; a third uses nothing but what both know. No statement of any
//! fails, and what each wrote is what all read.
//!
//! Clients use the old form until the last of them has followed the switches, and the new one from the moment when the first has.
//! What stays is used all the time. All work between any two statements that others can see the effect of, and while steps run;
//! the change goes forward, back, and forward again.
//!
//! Releases have the application's role. Their tables have triggers, row policies and a publication: see `witness`.

mod check;
mod composite;
mod dialect;
mod form;
mod kind;
mod model;
mod moments;
mod node;
mod part;
mod proof;
mod scene;
mod witness;
mod work;

use crate::golden::{Golden, Ground};
use crate::suite::each_golden;
use anyhow::{Context as _, Result};
use lockstep_core::Engine;
use lockstep_planner::{Plan, Target};
use scene::Scene;
use std::ops::Range;
use tokio::sync::OnceCell;

/// Plays all goldens of an engine with both releases; `LOCKSTEP_GOLDEN` picks those whose name contains it, `LOCKSTEP_SEED` what
/// the releases do.
///
/// # Panics
///
/// When one does not hold; all that do not are named, with their seed.
pub async fn play_all(target: Target, seeds: Range<u64>) {
    let seeds = match std::env::var("LOCKSTEP_SEED") {
        Ok(seed) => {
            let seed = seed.parse().expect("LOCKSTEP_SEED is a number");
            seed..seed + 1
        }
        Err(_) => seeds,
    };
    let has_rights = OnceCell::new();
    // SQLite allows no witness on a virtual table. The cases `full_text_*` write to those.
    let takes_witness = |golden: &Golden, _: &Plan| !golden.before.contains("CREATE VIRTUAL TABLE");
    each_golden(target, takes_witness, async |golden: &Golden, ground: &Ground| {
        has_rights.get_or_try_init(|| allow_silencing(ground)).await?;
        for seed in seeds.clone() {
            let scene = Scene::begin(golden, ground, ground.target, seed).await?;
            scene.play().await.with_context(|| format!("LOCKSTEP_SEED={seed}"))?;
        }
        Ok(())
    })
    .await;
}

/// The right that docs/operate/grants.md recommends where tables have triggers.
async fn allow_silencing(ground: &Ground) -> Result<()> {
    if ground.target.engine == Engine::Postgres && ground.target.version >= 15 {
        let grant = "GRANT SET ON PARAMETER session_replication_role TO lockstep";
        ground.administrator("postgres").await?.batch(grant).await?;
    }
    Ok(())
}
