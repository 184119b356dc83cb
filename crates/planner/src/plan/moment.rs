//! Statements that wait for the deployment: by `-- lockstep: run after`, and a CHECK that counts on an UPDATE.

use crate::draft::{Draft, Drafts, Role, switch};
use crate::journal::DataStatement;
use crate::rules::outline::Outline;
use crate::script::{Moment, ScriptStatement};
use crate::wording::{Hazard, Refused};
use lockstep_core::Engine;
use lockstep_core::step::{ClientRequirement, Phase};
use lockstep_sql::Write;
use lockstep_sql::token::plain_words;

/// `statements` are those that one rule has taken together, and `earlier` the data statements before them.
pub(super) fn apply(
    engine: Engine,
    statements: &[ScriptStatement],
    earlier: &[DataStatement<'_>],
    mut drafts: Drafts,
) -> Result<Drafts, Refused> {
    let Some(moment) = statements.iter().find_map(ScriptStatement::moment) else {
        return Ok(match is_check_of_updated_column(engine, statements, earlier, &drafts) {
            true => behind(switch(Phase::SwitchWrites, "wait until all clients write the new values"), drafts),
            false => drafts,
        });
    };
    let [statement] = statements else { return Err(Refused::MisplacedRun) };
    let writes = Outline::of(engine, statement).writes;
    // No DELETE is ever repeated.
    let writes_rows = writes.iter().any(|one| moment != Moment::BeforeAndAfter || one.write != Write::Delete);
    let builds_index = |draft: &Draft| draft.index.as_ref().is_some_and(|work| !work.is_unique && !work.is_drop);
    // The index of a new table is built with it.
    let is_index = drafts.steps.iter().all(builds_index)
        || plain_words(engine, &statement.sql).starts_with(&["create", "index"].map(String::from));
    let is_job = statement.job().is_some() && moment != Moment::BeforeAndAfter;
    if !(writes_rows || is_job || (moment == Moment::After && is_index)) {
        return Err(Refused::MisplacedRun);
    }

    if moment != Moment::BeforeAndAfter {
        drafts.hazards.retain(|hazard| !misses_writes(hazard));
    }
    // A change by itself has no deployment.
    if moment != Moment::After || drafts.steps.is_empty() || !statement.is_of_upgrade() {
        return Ok(drafts);
    }
    // Nothing has to be kept filled for the old release.
    drafts
        .steps
        .retain(|draft| draft.finish.is_none() && !draft.step.is_scaffolding && !super::arrange::is_switch(draft));
    drafts.hazards.retain(|one| {
        !matches!(
            one,
            Hazard::FollowsUpdate { .. } | Hazard::NullUntilRefilled { .. } | Hazard::UpdateOfColumnInUse { .. }
        )
    });
    let mut wait = switch(Phase::SwitchWrites, "wait for the deployment")
        .awaits_approval("`lockstep release deployed` approves it")
        .why("The directive `run after` puts the next steps behind the release.");
    wait.step.follows_deployment = true;
    Ok(behind(wait, drafts))
}

fn behind(wait: Draft, mut drafts: Drafts) -> Drafts {
    drafts.steps.insert(0, wait);
    drafts.can_follow_release_if(true)
}

fn misses_writes(hazard: &Hazard) -> bool {
    matches!(
        hazard,
        Hazard::BatchesMissWrites
            | Hazard::InsertMissesWrites
            | Hazard::OldRowsKeepDefault { .. }
            | Hazard::UpdateMissesWrites
            | Hazard::UpdatesNotFollowed { .. }
    )
}

/// The old release still writes the values that the UPDATE has replaced, and the check would reject them.
fn is_check_of_updated_column(
    engine: Engine,
    statements: &[ScriptStatement],
    earlier: &[DataStatement<'_>],
    drafts: &Drafts,
) -> bool {
    let ([statement], Some(table)) = (statements, drafts.subject()) else { return false };
    let is_early =
        |draft: &Draft| draft.step.requires == ClientRequirement::Nothing && draft.role != Some(Role::TableCopy);
    if earlier.is_empty()
        || !drafts.steps.iter().all(is_early)
        || !drafts.hazards.iter().any(|one| matches!(one, Hazard::ViolationsFail { .. }))
    {
        return false;
    }
    let words = plain_words(engine, &statement.sql);
    let says = |word: &str| words.iter().filter(|said| *said == word).count();
    says("check") == 1
        && says("add") == 1
        && ["column", "references", "drop"].iter().all(|word| says(word) == 0)
        && earlier.iter().any(|data| words.iter().any(|word| data.updates(table, word)))
}
