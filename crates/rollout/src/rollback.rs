//! Which changes the rollback of a release reverts, and whether it can.

use crate::{Problem, Rejection, correction};
use lockstep_core::change::{Status, StepRecord, StepStatus};
use lockstep_core::objects::listed;
use lockstep_core::release::{Declaration, Mark, ReleaseName};
use lockstep_presentation::{sentence, wording};
use lockstep_proto::view;

/// The changes among `needed` that have something to roll back, and that the previous release does not know.
///
/// A release need not declare the changes that it only uses. If the previous one seems to have left some out, this fails: they would
/// be rolled back under it.
pub fn own_changes(
    needed: Vec<view::ChangeSummary>,
    previous: &ReleaseName,
    Declaration { compatibility, .. }: &Declaration,
) -> Result<Vec<view::ChangeSummary>, Rejection> {
    let (known, mut own): (Vec<_>, Vec<_>) =
        needed.into_iter().partition(|change| compatibility.knows_all(&change.name, &change.files));
    own.retain(|change| change.steps_settled > 0 || !change.status.is_final());

    let shared = known.iter().filter(|change| compatibility.needs_any(&change.name, &change.files));
    let newest_shared = shared.map(|change| change.id).max();
    let is_one_upgrade = matches!(&own[..], [only] if !only.files.is_empty());
    let is_doubtful =
        |change: &&view::ChangeSummary| Some(change.id) < newest_shared || (known.is_empty() && !is_one_upgrade);
    let Some(oldest) = own.iter().rfind(is_doubtful) else { return Ok(own) };
    let problem = sentence!(UndeclaredChange { previous, change: oldest.name });
    Err(Rejection::new(Problem::CannotRollBack, problem)
        .hint(sentence!(DeclareWithFolder { previous }))
        .hint(wording::OR_ROLL_BACK_EACH))
}

/// A newer release may have the same files, or corrected ones under the same names.
pub fn refuse_if_needed_by(newer: &[view::Release], changes: &[view::Change]) -> Result<(), Rejection> {
    for release in newer.iter().filter(|release| release.mark != Some(Mark::Retired)) {
        let compatibility = &release.declaration.compatibility;
        let mut changes = changes.iter().map(|found| &found.change);
        if let Some(change) = changes.find(|change| compatibility.needs_any(&change.name, &change.files)) {
            let problem = sentence!(NeededByNewerRelease { release: release.name, change: change.name });
            return Err(Rejection::new(Problem::NeededByNewerRelease, problem)
                .hint(sentence!(RollBackNewerRelease { release: release.name })));
        }
    }
    Ok(())
}

/// Names all that the cluster would refuse half-way.
pub fn refuse_irreversible(release: &ReleaseName, changes: &[view::Change]) -> Result<(), Rejection> {
    let mut causes = Vec::new();
    for found in changes {
        let name = &found.change.name;
        let is_lost = |record: &&StepRecord| {
            let is_executed = match record.status {
                StepStatus::Settled { .. } => true,
                StepStatus::InFlight { .. } => {
                    found.in_flight.as_ref().is_some_and(|flight| flight.stage.is_confirmed())
                }
                _ => false,
            };
            is_executed && (record.step.blocks_rollback() || record.step.is_point_of_no_return)
        };
        let lost = found.change.steps.iter().filter(|record| !record.is_rollback()).filter(is_lost);
        causes.extend(lost.map(|record| sentence!(IrreversibleStep { name, step: record.step.name })));
        if found.status == Status::Accepted {
            causes.push(sentence!(StepWasAccepted { name }));
        }
        let is_foreign = |other: &&String| changes.iter().all(|own| own.change.name != **other);
        let foreign: Vec<&String> = found.dependents.iter().filter(is_foreign).collect();
        if !foreign.is_empty() {
            causes.push(sentence!(HasDependents { name, dependents: listed(foreign) }));
        }
    }
    if causes.is_empty() {
        return Ok(());
    }
    let problem = sentence!(CannotRollBack { release, causes: causes.join("\n  ") });
    let half_way = changes.iter().find(|found| correction::is_half_way(found) && found.dependents.is_empty());
    let way_on = half_way.map_or_else(|| wording::GO_FORWARD.to_owned(), correction::next_move);
    Err(Rejection::new(Problem::CannotRollBack, problem).hint(way_on))
}

/// False when a step that breaks the previous release is reverted only after a step that the new release needs: its own, or one of a
/// change that must be rolled back first.
pub fn has_meeting_point(found: &view::Change) -> bool {
    let change = &found.change;
    let settled = change.planned().filter(|index| change.settled_version(*index).is_some());
    let mut late =
        settled.map(|index| &change.steps[index]).skip_while(|record| !record.requires_understanding()).peekable();
    late.peek().is_none()
        || (found.dependents.is_empty() && !late.any(|record| record.step.is_needed_by_new_release()))
}

#[cfg(test)]
mod tests {
    use super::own_changes;
    use crate::sample;
    use lockstep_core::change::Status;
    use lockstep_core::release::{Declaration, ReleaseName};
    use lockstep_core::session::Compatibility;
    use lockstep_core::upgrade::UpgradeFile;
    use lockstep_core::{ChangeId, Source};
    use lockstep_proto::view::ChangeSummary;

    /// What is rolled back of `needed`, newest first, if the previous release needs `declared`. `up` is an upgrade of the file `c`.
    fn own(needed: &[&str], declared: &[&str]) -> String {
        let summary = |(age, name): (usize, &&str)| ChangeSummary {
            id: ChangeId(100 - age as u64),
            files: Vec::from_iter((*name == "up").then(|| UpgradeFile::new("c", Source::of("c.sql", b"")))),
            ..sample::summary(name, Status::Running)
        };
        let needs = declared.iter().map(|name| (*name).to_owned()).collect();
        let declaration = Declaration::new(Compatibility { needs, ..Compatibility::default() });
        let previous = ReleaseName { app: "shop".to_owned(), version: "1".to_owned() };
        match own_changes(needed.iter().enumerate().map(summary).collect(), &previous, &declaration) {
            Ok(own) => own.into_iter().map(|change| change.name).collect::<Vec<_>>().join(" "),
            Err(rejection) => rejection.message,
        }
    }

    #[test]
    fn only_changes_that_the_previous_release_cannot_be_using_are_rolled_back() {
        assert_eq!(own(&["up", "b", "a"], &["a", "b"]), "up");
        assert_eq!(own(&["up", "b", "a"], &["a"]), "up b");
        assert_eq!(own(&["up", "b", "a"], &["a", "b", "c"]), "");
        assert_eq!(own(&["up"], &[]), "up");

        let refused = "release shop 1 does not declare a, but may use it; nothing was changed";
        assert_eq!(own(&["up", "b", "a"], &[]), refused);
        assert_eq!(own(&["up", "b", "a"], &["b"]), refused);
        assert_eq!(own(&["a"], &[]), refused);
    }
}
