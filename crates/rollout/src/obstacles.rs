//! What keeps a valid plan from being submitted now. Planning and submitting refuse alike.

use crate::plan::json_bytes;
use crate::{Basis, Plan, Problem, Rehearsal, Rejection};
use lockstep_core::change::{COMMAND_BYTES_MAX, STEPS_MAX};
use lockstep_core::upgrade::FILES_MAX;
use lockstep_planner::ALREADY_MIGRATED;
use lockstep_presentation::{sentence, wording};
use lockstep_proto::view::PlanOptions;

/// What another change is about to alter would not be what the plan is based on when its turn comes.
pub fn refuse_conflicts(plans: &[Plan], is_urgent: bool) -> Result<(), Rejection> {
    for plan in plans {
        let Some(conflict) = plan.conflict().filter(|conflict| conflict.has_begun || !is_urgent) else { continue };
        let (name, other) = (&plan.planned.change.name, &conflict.change);
        let state = if conflict.has_stopped { "stopped half-way" } else { "has not settled yet" };
        let problem = sentence!(ConflictingChange { name, other, object: conflict.object, state });
        let rejection = Rejection::new(Problem::UnfinishedChange, problem);
        let rejection = match conflict.has_stopped {
            true => rejection.hint(sentence!(RollBackOrRetry { other })),
            false => finish_first(rejection, other),
        };
        return Err(postpone(rejection, plan));
    }
    Ok(())
}

/// Adds the ways to get an unfinished change out of the way.
pub(crate) fn finish_first(rejection: Rejection, other: &str) -> Rejection {
    rejection.hint(sentence!(WaitForOther { other })).hint(sentence!(ApproveOtherNow { other }))
}

/// Adds the way to go on without a plan.
pub fn postpone(rejection: Rejection, plan: &Plan) -> Rejection {
    if plan.files.is_empty() {
        return postpone_file(rejection, &plan.planned.change.name);
    }
    rejection.hint(wording::FINISH_EARLIER_RELEASE).hint(wording::POSTPONE_FILES)
}

/// Adds the way to go on without the change of a file.
pub(crate) fn postpone_file(rejection: Rejection, name: &str) -> Rejection {
    rejection.hint(sentence!(PostponeFile { name }))
}

/// The new release would wait for a step that waits until the new release has replaced the old one. Without a cluster, an old release is
/// assumed to run.
pub fn refuse_gap(plan: &Plan) -> Result<(), Rejection> {
    let older = match &plan.cluster {
        Some(check) => check.waits_for.first().map(String::as_str),
        None => Some("the old release"),
    };
    let Some(older) = older.filter(|_| plan.has_gap()) else { return Ok(()) };
    let mut rejection =
        Rejection::new(Problem::NoOverlap, sentence!(NoOverlap { older, causes: plan.gap_text() }));
    if plan.planned.gaps.is_empty() {
        rejection = rejection.hint(wording::REORDER_FILE);
    }
    if !plan.files.is_empty() {
        return Err(rejection.hint(wording::PREPARE_WITH_PAUSE));
    }
    let name = &plan.planned.change.name;
    Err(rejection.hint(sentence!(DeclareUnderstood { name })).hint(wording::APPLY_WITH_PAUSE))
}

/// True when all plans become usable while the old release runs.
pub(crate) fn can_overlap(plans: &[Plan]) -> bool {
    plans.iter().try_for_each(refuse_gap).and_then(|()| refuse_queue(plans)).is_ok()
}

/// A change would wait for an earlier one of the same release, which waits until that release has replaced the old one.
pub fn refuse_queue(plans: &[Plan]) -> Result<(), Rejection> {
    let checked = || plans.iter().filter_map(|plan| Some((&plan.planned.change.name, plan.cluster.as_ref()?)));
    for (name, check) in checked() {
        let mut ahead = checked().filter(|(other, _)| check.queued_behind.contains(other));
        if let Some((other, older)) = ahead.find_map(|(other, check)| Some((other, check.waits_for.first()?))) {
            let problem = sentence!(QueuedBehindOldRelease { name, other, older });
            return Err(postpone_file(Rejection::new(Problem::NoOverlap, problem), name));
        }
    }
    Ok(())
}

/// Fails for plans that cannot be submitted now, whatever their rehearsal shows.
pub fn refuse_unsubmittable(plans: &[Plan], options: &PlanOptions) -> Result<(), Rejection> {
    refuse_mismatch(plans)?;
    plans.iter().try_for_each(refuse_too_large)?;
    if options.must_overlap {
        plans.iter().try_for_each(refuse_gap)?;
    }
    refuse_conflicts(plans, options.is_urgent)
}

/// Fails for a plan that does not fit into one entry of the cluster's log.
pub fn refuse_too_large(plan: &Plan) -> Result<(), Rejection> {
    let bytes = json_bytes(&(&plan.planned.change, &plan.files));
    if bytes <= COMMAND_BYTES_MAX {
        return Ok(());
    }
    let (kib, kib_max) = (bytes.div_ceil(1024), COMMAND_BYTES_MAX / 1024);
    let largest = plan.largest_file();
    let share = largest.as_ref().map(|(file, bytes)| format!("; those of {file} have {} KiB", bytes / 1024));
    let problem = sentence!(PlanTooLarge { files: plan.file, kib, kib_max, share: share.unwrap_or_default() });
    let rejection = Rejection::new(Problem::InvalidFiles, problem).hint(wording::SPLIT_LARGE_PLAN);
    // Files that run as written travel in the same entry.
    let texts = Vec::from_iter(plan.planned.statements.iter().map(|statement| &statement.sql));
    if json_bytes(&(texts, &plan.files)) > COMMAND_BYTES_MAX {
        return Err(rejection.hint(wording::LOAD_ROWS_BY_JOB));
    }
    let has_planned_file = plan.basis != Basis::ByHand && (largest.is_some() || plan.files.is_empty());
    Err(if has_planned_file && plan.files.len() < STEPS_MAX { rejection.offering_as_written() } else { rejection })
}

/// Fails for more files than one upgrade may have.
pub(crate) fn refuse_too_many(files: usize) -> Result<(), Rejection> {
    if files <= FILES_MAX {
        return Ok(());
    }
    let problem = sentence!(TooManyFiles { files, files_max: FILES_MAX });
    Err(Rejection::new(Problem::InvalidFiles, problem).hint(wording::SPLIT_LARGE_PLAN))
}

/// Fails for plans that do not fit the cluster, or fail in their rehearsal.
pub fn refuse_unfit(plans: &[Plan]) -> Result<(), Rejection> {
    refuse_mismatch(plans)?;
    let Some(plan) = plans.iter().find(|plan| plan.fails()) else { return Ok(()) };
    let name = &plan.planned.change.name;
    let problem = sentence!(RehearsalFailed { name });
    let rejection = Rejection::new(Problem::RehearsalFailed, problem).hint(wording::SUBMIT_UNREHEARSED);
    Err(if plan.findings().iter().any(|finding| plan.is_planned_step(finding)) {
        rejection.offering_as_written()
    } else {
        rejection
    })
}

/// Fails for a plan with another engine than the cluster's, or with a name that is taken.
fn refuse_mismatch(plans: &[Plan]) -> Result<(), Rejection> {
    for (index, plan) in plans.iter().enumerate() {
        let change = &plan.planned.change;
        let name = &change.name;
        if plans[..index].iter().any(|before| &before.planned.change.name == name) {
            return Err(Rejection::new(Problem::NameTaken, sentence!(PlansShareName { name })));
        }
        let Some(check) = &plan.cluster else { continue };
        if !check.is_engine_right {
            return Err(Rejection::new(
                Problem::InvalidFiles,
                sentence!(ClusterHasOtherEngine {
                    name,
                    engine: change.engine,
                    cluster: check.cluster_id,
                    cluster_engine: check.engine
                }),
            ));
        }
        if !check.is_name_free {
            return Err(Rejection::new(Problem::NameTaken, sentence!(NameTaken { name }))
                .hint(sentence!(ShowNameHolder { name })));
        }
    }
    Ok(())
}

/// Fails for a plan that does something else than its statements: it may lose an object, or values.
pub fn refuse_differences(plans: &[Plan]) -> Result<(), Rejection> {
    if let Some((plan, first)) = plans.iter().find_map(|plan| Some((plan, plan.unannounced().next()?))) {
        let problem = sentence!(ReleasesDiffer { name: plan.planned.change.name, first: first.summary() });
        return Err(Rejection::new(Problem::RehearsalDiffers, problem)
            .hint(wording::ACCEPT_RELEASE_DIFFERENCES)
            .offering_as_written());
    }
    let Some(plan) = plans.iter().find(|plan| plan.differs()) else { return Ok(()) };
    let name = &plan.planned.change.name;
    let problem = sentence!(SchemaDiffers { name });
    Err(Rejection::new(Problem::RehearsalDiffers, problem)
        .hint(wording::ACCEPT_SCHEMA_DIFFERENCES)
        .offering_as_written())
}

/// Fails if nodes are [ahead](crate::ahead). Only `release prepare` asks about that, and goes through all stages.
pub fn refuse_nodes_ahead(plan: &Plan) -> Result<(), Rejection> {
    let named = plan.hazards().find(|hazard| hazard.code == ALREADY_MIGRATED).map(|hazard| hazard.text.as_str());
    let problem = named.or(plan.preliminary.as_ref().map(|_| wording::LATER_FILES_APPLIED));
    problem.map_or(Ok(()), |problem| {
        Err(Rejection::new(Problem::Refused, problem).hint(wording::PREPARE_AFTER_MIGRATE))
    })
}

/// Fails for a plan that could not be rehearsed.
pub fn refuse_unrehearsed(plan: &Plan) -> Result<(), Rejection> {
    let Some(Rehearsal::Impossible { reason }) = &plan.rehearsal else { return Ok(()) };
    Err(unrehearsed(reason))
}

/// Why there is no plan that has passed a rehearsal: there is no copy, for this reason.
#[must_use]
pub fn unrehearsed(reason: &str) -> Rejection {
    Rejection::new(Problem::NotRehearsed, sentence!(NotRehearsed { reason }))
}

/// Fails for a plan that would wait for another change, if only for its housekeeping.
pub fn refuse_waiting(plan: &Plan) -> Result<(), Rejection> {
    let Some(other) = plan.cluster.iter().flat_map(|check| &check.queued_behind).next() else { return Ok(()) };
    let problem = sentence!(WouldWait { name: plan.planned.change.name, other });
    Err(postpone(finish_first(Rejection::new(Problem::UnfinishedChange, problem), other), plan))
}

#[cfg(test)]
mod tests {
    use super::{refuse_conflicts, refuse_differences, refuse_queue, refuse_unfit, refuse_waiting};
    use crate::{ClusterCheck, Conflict, Grouping, Plan, Problem, Rehearsal, sample};
    use lockstep_core::rehearsal::Problem as Finding;

    fn rehearsed(problem: Finding) -> Vec<Plan> {
        vec![Plan { rehearsal: Some(Rehearsal::Done { problems: vec![problem] }), ..sample::safe_plan() }]
    }

    #[test]
    fn a_conflict_is_refused_with_the_ways_out_unless_the_other_change_gives_way() {
        let refusal = |gives_way| {
            let mut plan = sample::safe_plan();
            plan.cluster.as_mut().unwrap().conflict = Some(Conflict { gives_way, ..sample::conflict() });
            refuse_conflicts(&[plan], false).err()
        };
        assert_eq!(refusal(true), None);
        let rejection = refusal(false).unwrap();
        assert_eq!(rejection.problem, Problem::UnfinishedChange);
        for way in ["change wait 0002_email", "approve 0002_email --all --now", "--skip 0044_by_name"] {
            assert!(rejection.hints.concat().contains(way), "{rejection:?}");
        }
    }

    #[test]
    fn a_release_cannot_need_a_change_that_waits_until_it_is_deployed() {
        let mut plans =
            [sample::plan(&[("0043_fax.sql", "DROP TABLE fax")], Grouping::ByFile), sample::safe_plan()];
        plans[1].cluster.as_mut().unwrap().queued_behind = vec!["0043_fax".to_owned()];
        assert_eq!(refuse_queue(&plans), Ok(()));
        assert_eq!(plans.each_ref().map(|plan| refuse_waiting(plan).is_ok()), [true, false]);
        plans[0].cluster.as_mut().unwrap().waits_for = vec!["release shop 1".to_owned()];
        assert_eq!(refuse_queue(&plans).unwrap_err().problem, Problem::NoOverlap);
    }

    #[test]
    fn a_plan_must_fit_its_cluster_and_pass_its_rehearsal() {
        let check = sample::safe_plan().cluster.unwrap();
        let with = |check| vec![Plan { cluster: Some(check), ..sample::safe_plan() }];
        let (step, reason) = ("add".to_owned(), "no".to_owned());
        for (plans, expected) in [
            (rehearsed(Finding::StepFails { step, reason }), Some(Problem::RehearsalFailed)),
            (rehearsed(Finding::LeavesTraces { differences: vec!["a table".to_owned()] }), None),
            (vec![sample::safe_plan()], None),
            (vec![sample::safe_plan(); 2], Some(Problem::NameTaken)),
            (with(ClusterCheck { is_engine_right: false, ..check.clone() }), Some(Problem::InvalidFiles)),
            (with(ClusterCheck { is_name_free: false, ..check }), Some(Problem::NameTaken)),
        ] {
            assert_eq!(refuse_unfit(&plans).err().map(|rejection| rejection.problem), expected);
        }
    }

    #[test]
    fn another_schema_in_the_end_or_at_the_meeting_point_is_refused() {
        let differences = || vec!["VIEW names is missing".to_owned()];
        assert!(refuse_differences(&rehearsed(Finding::LeavesTraces { differences: differences() })).is_ok());
        for finding in [
            Finding::EndsOtherwise { differences: differences() },
            Finding::MissingAtMeetingPoint { differences: differences() },
        ] {
            assert_eq!(refuse_differences(&rehearsed(finding)).unwrap_err().problem, Problem::RehearsalDiffers);
        }
    }
}
