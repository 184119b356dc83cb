//! Has plans run on an empty copy of the schema, before anything is submitted.

use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::view::{Basis, Plan, Rehearsal};
use lockstep_client::Client;
use lockstep_core::change::Spec;
use lockstep_core::rehearsal::{Change, Outcome, Problem};
use lockstep_core::step::Prediction;
use std::collections::BTreeMap;

/// Rehearses the plans. Fails only when `--timeout` passes first.
pub(super) async fn rehearse(
    context: &Context,
    client: &Client,
    plans: &mut [Plan],
    sample_rows: u64,
) -> Result<(), Failure> {
    context.output.say("rehearsing on a copy of the schema");
    tokio::select! {
        () = add_outcome(client, plans, sample_rows) => Ok(()),
        () = context.timed_out() => Err(Failure::new(Exit::NotYet, "the rehearsal did not end within --timeout; nothing was submitted")),
    }
}

/// Adds to each plan what its rehearsal showed, and to each step what it will take if rows are to be copied. That a cluster cannot rehearse says
/// nothing against a plan.
async fn add_outcome(client: &Client, plans: &mut [Plan], sample_rows: u64) {
    let changes = plans.iter().map(|plan| Change {
        name: plan.planned.change.name.clone(),
        steps: plan.planned.change.steps.clone(),
        statements: plan.planned.plain_statements(),
    });
    match client.rehearse(changes.collect(), sample_rows).await {
        Err(error) => {
            let reason = error.problem().message.clone();
            plans
                .iter_mut()
                .for_each(|plan| plan.rehearsal = Some(Rehearsal::Impossible { reason: reason.clone() }));
        }
        Ok(Outcome { mut findings, predictions }) => {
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
                    (Some(failure), Basis::Database { is_complete: false, .. }) => Rehearsal::Impossible {
                        reason: format!("{failure}, without the effects of unfinished changes"),
                    },
                    _ => Rehearsal::Done { problems },
                });
                if plan.fails() {
                    // Those after it were not rehearsed.
                    return;
                }
            }
        }
    }
}
