//! Has the rehearsal try both releases of every upgrade case, and of every golden as an upgrade of one file.

use super::{Upgrade, outline};
use crate::golden::Ground;
use crate::suite::{each, picked};
use anyhow::{Context as _, Result};
use lockstep_cases::{Case, Kind};
use lockstep_core::Engine;
use lockstep_planner::Target;

/// Begins the name of a golden. Some of those are known to end with another schema.
pub(super) const GOLDEN: &str = "golden_";

async fn run(case: &Case, ground: &Ground) -> Result<()> {
    let upgrade = Upgrade(case.clone());
    let stand = upgrade.stand(ground, "rehearsed").await?;
    let plan = case.plan(&upgrade.reading(ground, &stand).await?)?;
    upgrade.rehearse(ground, &stand, &plan).await.with_context(|| outline(&plan))
}

/// `LOCKSTEP_GOLDEN` picks those whose name contains it. A server's goldens run only then: `golden_` picks all.
///
/// # Panics
///
/// When a rehearsal finds a difference that its plan does not announce.
pub async fn run_all(target: Target) {
    let ground = Ground::ready(target).await;
    let all = |kind| Case::all(kind, target.engine).unwrap_or_else(|error| panic!("{error:#}"));
    let mut cases = all(Kind::Upgrade);
    cases.retain(|case| case.expected("refused").is_empty() && case.expected("gap").is_empty());
    // On a server, all goldens take ten minutes.
    if target.engine == Engine::Sqlite || picked().is_some() {
        for mut golden in all(Kind::Golden) {
            (golden.kind, golden.home) = (Kind::Upgrade, None);
            golden.name.insert_str(0, GOLDEN);
            let has_meeting_point = golden.plan_from_text(ground.target).is_ok_and(|plan| plan.gaps.is_empty());
            cases.extend((has_meeting_point && golden.expected("blocked").is_empty()).then_some(golden));
        }
    }
    each(&ground, cases, run).await;
}
