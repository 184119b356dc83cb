//! What keeps a valid plan from being submitted now. `change plan` and `change apply` refuse alike.

use crate::exit::Exit;
use crate::failure::Failure;
use crate::view::Plan;

/// What another change is about to alter would not be what the plan is based on when its turn comes.
pub(super) fn refuse_conflicts(plans: &[Plan], is_urgent: bool) -> Result<(), Failure> {
    for plan in plans {
        let Some(conflict) = plan.conflict().filter(|conflict| conflict.has_begun || !is_urgent) else { continue };
        let (name, other) = (&plan.planned.change.name, &conflict.change);
        let state = if conflict.has_stopped { "stopped half-way" } else { "has not settled yet" };
        let problem = format!(
            "{name} cannot be submitted yet: change {other} also touches {}, and {state}",
            conflict.object
        );
        let failure = Failure::new(Exit::Blocked, problem);
        let failure = match conflict.has_stopped {
            true => failure
                .hint(format!("lockstep change rollback {other} --reason ..., or: lockstep change retry {other}")),
            false => finish_first(failure, other),
        };
        return Err(postpone(failure, name));
    }
    Ok(())
}

/// Adds the ways to get an unfinished change out of the way.
pub(super) fn finish_first(failure: Failure, other: &str) -> Failure {
    failure
        .hint(format!("wait for it; `lockstep cluster why` shows what it needs: lockstep change wait {other} --for settled"))
        .hint(format!("or skip its approvals and its retention time: lockstep change approve {other} --all --now --reason ..."))
}

/// Adds the way to go on without a change.
pub(super) fn postpone(failure: Failure, name: &str) -> Failure {
    failure.hint(format!(
        "to go on without {name}, take its file out of the folder for now; or pass --skip {name} to `change apply`, and \
         --understands {name} to `release add`"
    ))
}

/// The new release would wait for a step that waits until the new release has replaced the old one.
pub(super) fn refuse_gap(plan: &Plan) -> Result<(), Failure> {
    let (change, older) = (&plan.planned.change, plan.cluster.as_ref().and_then(|check| check.waits_for.first()));
    let Some((step, older)) = change.step_between_releases().zip(older) else { return Ok(()) };
    let problem = format!(
        "{} cannot become usable beside {older}: the new release needs step `{}`, which runs only after that is gone",
        change.name, step.name
    );
    Err(Failure::new(Exit::Blocked, problem)
        .hint("reorder or split the file; fill a new column with `-- lockstep: backfill`; give a new type a new name with `-- lockstep: as`")
        .hint(format!(
            "or, if the new release also works without that step: declare it with --understands {}, and apply with --detach",
            change.name
        ))
        .hint("or stop the old release before you start the new one, and leave out --until-usable"))
}

/// A change would wait for an earlier one of the same release, which waits until that release has replaced the old one.
pub(super) fn refuse_queue(plans: &[Plan]) -> Result<(), Failure> {
    let checked = || plans.iter().filter_map(|plan| Some((&plan.planned.change.name, plan.cluster.as_ref()?)));
    for (name, check) in checked() {
        let mut ahead = checked().filter(|(other, _)| check.queued_behind.contains(other));
        if let Some((other, older)) = ahead.find_map(|(other, check)| Some((other, check.waits_for.first()?))) {
            let problem = format!(
                "{name} cannot become usable: it waits until {other} has settled, and that waits for {older}"
            );
            return Err(postpone(Failure::new(Exit::Blocked, problem), name));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::{refuse_conflicts, refuse_queue};
    use crate::exit::Exit;
    use crate::view::{Conflict, sample};

    #[test]
    fn a_conflict_is_refused_with_the_ways_out_unless_the_other_change_gives_way() {
        let refusal = |gives_way| {
            let mut plan = sample::safe_plan();
            plan.cluster.as_mut().unwrap().conflict = Some(Conflict { gives_way, ..sample::conflict() });
            refuse_conflicts(&[plan], false).err()
        };
        assert_eq!(refusal(true), None);
        let failure = refusal(false).unwrap();
        assert_eq!(failure.exit, Exit::Blocked);
        for way in ["change wait 0002_email", "approve 0002_email --all --now", "--skip 0044_by_name"] {
            assert!(failure.text().contains(way), "{}", failure.text());
        }
    }

    #[test]
    fn a_release_cannot_need_a_change_that_waits_until_it_is_deployed() {
        let mut plans = [sample::explained_plan(), sample::safe_plan()];
        plans[1].cluster.as_mut().unwrap().queued_behind = vec!["0043_users_team".to_owned()];
        assert_eq!(refuse_queue(&plans), Ok(()));
        plans[0].cluster.as_mut().unwrap().waits_for = vec!["release shop 1".to_owned()];
        assert_eq!(refuse_queue(&plans).unwrap_err().exit, Exit::Blocked);
    }
}
