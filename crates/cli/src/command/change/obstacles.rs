//! What keeps a valid plan from being submitted now. `change plan` and `change apply` refuse alike.

use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::render;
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
        return Err(postpone(failure, plan));
    }
    Ok(())
}

/// Adds the ways to get an unfinished change out of the way.
pub(super) fn finish_first(failure: Failure, other: &str) -> Failure {
    failure
        .hint(format!("wait for it; `lockstep cluster why` shows what it needs: lockstep change wait {other} --for settled"))
        .hint(format!("or skip its approvals and its retention time: lockstep change approve {other} --all --now --reason ..."))
}

/// Adds the way to go on without a plan.
pub(super) fn postpone(failure: Failure, plan: &Plan) -> Failure {
    if plan.files.is_empty() {
        return postpone_file(failure, &plan.planned.change.name);
    }
    failure
        .hint("if an earlier release has left it unfinished: lockstep release finish APP VERSION")
        .hint("or take the files that touch the same objects out of the folder for now")
}

/// Adds the way to go on without the change of a file.
pub(super) fn postpone_file(failure: Failure, name: &str) -> Failure {
    failure.hint(format!(
        "to go on without {name}, take its file out of the folder for now; or pass --skip {name} to `change apply`, and \
         --understands {name} to `release add`"
    ))
}

/// The new release would wait for a step that waits until the new release has replaced the old one. Without a cluster, an old release is
/// assumed to run.
pub(crate) fn refuse_gap(plan: &Plan) -> Result<(), Failure> {
    let older = match &plan.cluster {
        Some(check) => check.waits_for.first().map(String::as_str),
        None => Some("the old release"),
    };
    let Some(older) = older.filter(|_| plan.has_gap()) else { return Ok(()) };
    let name = &plan.planned.change.name;
    let mut failure =
        Failure::new(Exit::Blocked, format!("{name} cannot become usable beside {older}: {}", render::gaps(plan)));
    if plan.planned.gaps.is_empty() {
        failure = failure.hint("reorder or split the file");
    }
    if !plan.files.is_empty() {
        return Err(failure.hint(
            "or stop the old release before you start the new one, and run: lockstep change apply FOLDER --as-upgrade",
        ));
    }
    Err(failure
        .hint(format!(
            "or, if the new release also works without those steps: declare it with --understands {name}, and apply with --detach"
        ))
        .hint("or stop the old release before you start the new one, and leave out --until-usable"))
}

/// True when all plans become usable while the old release runs.
pub(super) fn can_overlap(plans: &[Plan]) -> bool {
    plans.iter().try_for_each(refuse_gap).and_then(|()| refuse_queue(plans)).is_ok()
}

/// Names the gaps of plans that may be submitted all the same.
pub(super) fn warn_of_gaps(context: &Context, plans: &[Plan]) {
    for plan in plans.iter().filter(|plan| !plan.planned.gaps.is_empty()) {
        let (name, gaps) = (&plan.planned.change.name, render::gaps(plan));
        context.output.say(&format!("warning: with {name}, the old and the new release cannot both run: {gaps}"));
    }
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
            return Err(postpone_file(Failure::new(Exit::Blocked, problem), name));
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
