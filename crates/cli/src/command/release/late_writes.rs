//! Data statements and jobs run before the deployment, and miss what the old release writes afterwards.

use crate::command::change::job;
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::view::{LateRows, StepName};
use lockstep_client::Client;
use lockstep_core::change::{Change, StepRecord, StepStatus};
use lockstep_core::late_rows;
use lockstep_core::release::ReleaseName;
use lockstep_proto::view::ChangeSummary;

#[derive(clap::ValueEnum, Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Answer {
    /// Repeat the statement for them, even if the new release wrote them
    Repeat,
    /// Leave them as they are
    Keep,
}

/// Fills what jobs can fill safely, and returns the release's other jobs, in their order. `changes` begin with the newest.
pub(super) async fn catch_up_jobs(
    client: &Client,
    changes: &[ChangeSummary],
    release: &ReleaseName,
    context: &Context,
) -> Result<Vec<String>, Failure> {
    let (mut jobs, release) = (Vec::new(), Some(release.to_string()));
    for summary in changes.iter().rev().filter(|summary| summary.release == release) {
        let change = client.change(&summary.name).await?.change;
        jobs.extend(job::fill_required(&change, client, context).await?);
    }
    Ok(jobs)
}

/// Answers the question of one step, or else each open question that allows this answer.
pub(super) async fn answer(
    client: &Client,
    changes: &[ChangeSummary],
    answer: Answer,
    step: Option<&str>,
) -> Result<(), Failure> {
    let answer = if answer == Answer::Repeat { late_rows::Answer::Repeat } else { late_rows::Answer::Keep };
    let is_meant = |record: &&StepRecord| match (step, record.pending_question()) {
        (Some(step), _) => record.step.name == step && record.step.question.is_some(),
        (None, Some(question)) => {
            record.answer.is_none() && (question.is_repeatable || answer == late_rows::Answer::Keep)
        }
        (None, None) => false,
    };
    let mut is_known = step.is_none();
    for ChangeSummary { name, .. } in changes {
        for record in client.change(name).await?.change.steps.iter().filter(is_meant) {
            is_known = true;
            match client.answer_late_rows(name, &record.step.name, answer).await {
                // It has found no such rows meanwhile.
                Err(_) if step.is_none() && has_begun(client, name, &record.step.name).await? => {}
                answered => drop(answered?),
            }
        }
    }
    match step.filter(|_| !is_known) {
        Some(step) => {
            Err(Failure::new(Exit::Failed, format!("no step `{step}` of this release asks about late rows")))
        }
        None => Ok(()),
    }
}

async fn has_begun(client: &Client, change: &str, step: &str) -> Result<bool, Failure> {
    let found = client.change(change).await?;
    let is_confirmed = found.in_flight.is_some_and(|flight| flight.stage.is_confirmed());
    let has_begun = |record: &StepRecord| match record.status {
        StepStatus::InFlight { .. } => is_confirmed,
        _ => !record.is_unfinished(),
    };
    Ok(found.change.steps.iter().any(|record| record.step.name == step && has_begun(record)))
}

/// `None` when no late row can be left. `has_violations` is true when rows hold up the step that is in flight.
pub(super) fn outstanding(change: &Change, has_violations: bool) -> Option<LateRows> {
    let is_due = |record: &&StepRecord| {
        !(record.answer.is_some() && record.pending_question().is_some_and(|question| question.is_about_return))
    };
    let (record, question) =
        change.steps.iter().filter(is_due).find_map(|record| Some((record, record.pending_question()?)))?;
    let is_in_flight = matches!(record.status, StepStatus::InFlight { .. });
    Some(LateRows {
        step: StepName { change: change.name.clone(), step: record.step.name.clone() },
        asks: record.answer.is_none() && ((is_in_flight && has_violations) || question.is_about_return),
        is_repeatable: question.is_repeatable,
    })
}
