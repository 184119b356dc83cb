//! Steps that follow a deployment, and the answers to their [questions](crate::late_rows).

use super::Reply;
use crate::change::{Approval, Change, StepRecord, StepStatus};
use crate::event::Event;
use crate::ids::ChangeId;
use crate::in_flight::Stage;
use crate::late_rows::{Answer, Question};
use crate::message::{Action, Refusal, Situation};
use crate::release::ReleaseName;
use crate::session::Compatibility;
use crate::state::{Context, State};
use crate::step::ClientRequirement;

/// An answer can be changed until the step is confirmed: from then on, some node may have acted on it.
pub(super) fn answer(
    state: &mut State,
    context: &mut Context<'_>,
    name: &str,
    step: &str,
    answer: Answer,
) -> Result<Reply, Refusal> {
    let action = Action::AnswerLateRows { change: name.to_owned(), step: step.to_owned(), answer };
    context.require_operator(&action)?;
    let id = state.change_id(name)?;
    let steps = &state.changes[&id].steps;
    let Some(index) = steps.iter().rposition(|record| record.step.name == step) else {
        return Err(action.refused(Situation::UnknownStep));
    };
    let record = &steps[index];
    if record.answer == Some(answer) {
        return Ok(Reply::unchanged(Situation::AlreadySet, None));
    }
    let preparing = match record.status {
        StepStatus::InFlight { version } => {
            state.flight(version).filter(|flight| matches!(flight.stage, Stage::Preparing { .. })).map(|_| version)
        }
        _ => None,
    };
    match record.step.question.as_ref().filter(|_| record.has_not_started() || preparing.is_some()) {
        None => return Err(action.refused(Situation::NoOpenQuestion)),
        Some(question) if answer == Answer::Repeat && !question.is_repeatable => {
            return Err(action.refused(Situation::NotRepeatable));
        }
        Some(_) => {}
    }

    state.record_mut(id, index).answer = Some(answer);
    if let Some(flight) = preparing.and_then(|version| state.flights.get_mut(&version)) {
        flight.hurried_at = context.index;
    }
    context.record(state, action, "", Vec::new());
    context.events.push(Event::ChangeUpdated { change: id });
    Ok(Reply::Done)
}

/// An older release runs again. If its late rows were migrated already, the next step waits until an operator accepts that its new
/// writes are not.
pub(super) fn note_return(
    state: &mut State,
    context: &mut Context<'_>,
    name: &ReleaseName,
    release: &Compatibility,
) {
    let has_begun = |record: &StepRecord| {
        record.step.follows_deployment
            && record.step.requires == ClientRequirement::Upgraded
            && !record.has_not_started()
    };
    let is_missed = |change: &&Change| {
        change.steps.iter().any(has_begun)
            && !change.steps.iter().any(StepRecord::is_rollback)
            && !release.knows_all(&change.name, &change.files)
            && state.release_of(change).is_some_and(|own| own.app == name.app)
    };
    let open = state.open_changes.iter().map(|id| &state.changes[id]);
    for id in Vec::<ChangeId>::from_iter(open.filter(is_missed).map(|change| change.id)) {
        let mut left =
            Vec::from_iter(state.change_mut(id).steps.iter_mut().filter(|record| record.has_not_started()));
        let at = left.iter().position(|record| record.step.question.is_none()).or(left.len().checked_sub(1));
        let Some(record) = at.map(|at| &mut left[at]) else { continue };
        let question = Question::about_return(name, &record.step);
        (record.step.question, record.answer) = (Some(question.into()), None);
        context.events.push(Event::ChangeUpdated { change: id });
    }
}

/// A release that needs these changes has been deployed. That approves their steps which [wait for it](crate::Step::follows_deployment).
pub(super) fn note_deployment(state: &mut State, context: &mut Context<'_>, release: &Compatibility) {
    let needed = state.unfinished_changes().filter(|change| release.needs_any(&change.name, &change.files));
    for id in Vec::<ChangeId>::from_iter(needed.map(|change| change.id)) {
        let steps = state.change_mut(id).steps.iter_mut();
        for record in steps.filter(|record| record.step.follows_deployment && record.awaits_approval()) {
            record.approval = Some(Approval { by: context.actor.name.clone(), at: context.at, now: false });
            context.events.push(Event::ChangeUpdated { change: id });
        }
    }
}
