//! Has plans run on an empty copy of the schema, before anything is submitted.

use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::view::{Basis, Plan, Rehearsal};
use lockstep_client::{Client, Error, Kind, Submitted};
use lockstep_core::change::Spec;
use lockstep_core::rehearsal::{Change, Outcome, Problem};
use lockstep_core::step::Prediction;
use lockstep_proto::reason::Reason;
use std::collections::BTreeMap;
use std::time::Duration;

/// Before an agent that is busy with another rehearsal is asked again.
const BUSY_PAUSE: Duration = Duration::from_secs(1);

/// Rehearses the plans, and adds the results to them. That a cluster cannot rehearse says nothing against a plan; any other error
/// is a failure.
pub(super) async fn rehearse(
    context: &Context,
    client: &Client,
    plans: &mut [Plan],
    sample_rows: u64,
) -> Result<(), Failure> {
    context.output.say("rehearsing on a copy of the schema");
    let answer = tokio::select! {
        answer = ask(client, plans, sample_rows) => answer,
        () = context.timed_out() => {
            return Err(Failure::new(Exit::NotYet, "the rehearsal did not end within --timeout; nothing was submitted"));
        }
    };
    match answer {
        Ok(outcome) => add_outcome(plans, outcome),
        Err(error) if is_not_rehearsed(&error) => {
            for plan in plans {
                plan.rehearsal = Some(Rehearsal::Impossible { reason: error.problem().message.clone() });
            }
        }
        Err(error) => return Err(error.into()),
    }
    Ok(())
}

/// Submits a plan. An agent that requires a rehearsal knows only its own, since its last start: the plan is rehearsed there once more.
pub(super) async fn submit(
    context: &Context,
    client: &Client,
    mut plan: Plan,
    approves_preparation: bool,
) -> Result<Submitted, Failure> {
    let (spec, files) = (plan.planned.change.clone(), plan.files.clone());
    let send = async || match files.is_empty() {
        true => client.submit(spec.clone()).await,
        false => client.submit_upgrade(spec.clone(), files.clone(), approves_preparation).await,
    };
    let mut answer = send().await;
    if answer.as_ref().is_err_and(is_not_rehearsed) && matches!(plan.rehearsal, Some(Rehearsal::Done { .. })) {
        rehearse(context, client, std::slice::from_mut(&mut plan), 0).await?;
        answer = send().await;
    }
    answer.map_err(|error| {
        if !is_not_rehearsed(&error) {
            return error.into();
        }
        Failure::from(error).hint(match plan.rehearsal {
            None => "leave out --no-rehearsal".to_owned(),
            Some(Rehearsal::Impossible { reason }) => format!("make the rehearsal possible: {reason}"),
            Some(Rehearsal::Done { .. }) => "`lockstep change plan --rehearse` shows why it fails now".to_owned(),
        })
    })
}

fn is_not_rehearsed(error: &Error) -> bool {
    error.problem().reason == Reason::NotRehearsed.name()
}

/// An agent runs one rehearsal at a time: this waits for its turn.
async fn ask(client: &Client, plans: &[Plan], sample_rows: u64) -> Result<Outcome, Error> {
    let change = |plan: &Plan| Change {
        name: plan.planned.change.name.clone(),
        steps: plan.planned.change.steps.clone(),
        statements: plan.planned.plain_statements(),
    };
    loop {
        match client.rehearse(plans.iter().map(change).collect(), sample_rows).await {
            Err(error) if error.kind() == Kind::Overloaded => tokio::time::sleep(BUSY_PAUSE).await,
            answer => return answer,
        }
    }
}

/// Adds to each plan what its rehearsal showed, and to each step what it will take if rows were copied.
fn add_outcome(plans: &mut [Plan], Outcome { mut findings, predictions }: Outcome) {
    let mut predictions: BTreeMap<(String, String), Prediction> =
        predictions.into_iter().map(|one| ((one.change, one.step), one.prediction)).collect();
    for plan in plans {
        let Spec { name, steps, .. } = &mut plan.planned.change;
        for step in steps {
            step.prediction = predictions.remove(&(name.clone(), step.name.clone()));
        }
        let problems = findings.extract_if(.., |finding| finding.change == *name);
        let problems: Vec<Problem> = problems.map(|finding| finding.problem).collect();
        let failure = problems.iter().find(|problem| problem.is_failure()).cloned();
        plan.rehearsal = Some(match (failure, &plan.basis) {
            // It may need what they are about to make.
            (Some(failure), Basis::Database { is_complete: false, .. }) => {
                Rehearsal::Impossible { reason: format!("{failure}, without the effects of unfinished changes") }
            }
            _ => Rehearsal::Done { problems },
        });
        if plan.fails() {
            // Those after it were not rehearsed.
            return;
        }
    }
}
