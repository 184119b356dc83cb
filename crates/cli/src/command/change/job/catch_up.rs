//! A job runs while the old release still writes. `release deployed` and `release finish` see to the rows that it has missed.

use super::captured::Captured;
use super::{Arguments, early_steps, is_settled, run_with};
use crate::command::change::ask;
use crate::context::Context;
use crate::failure::Failure;
use lockstep_capture::NewColumn;
use lockstep_client::Client;
use lockstep_client::view::ClusterStatus;
use lockstep_core::change::Change;
use lockstep_core::objects::listed;
use lockstep_presentation::sentence;

/// Has the captured jobs of a change fill their required columns. Returns its other jobs that have run beside the old release.
pub(crate) async fn fill_required(
    change: &Change,
    client: &Client,
    context: &Context,
) -> Result<Vec<String>, Failure> {
    let mut others = Vec::new();
    for job in
        early_steps(change).filter(|record| is_settled(record)).filter_map(|record| record.step.job.as_ref())
    {
        let Some(captured) = find(job, context) else {
            others.push(job.clone());
            continue;
        };
        let status = client.status().await?;
        let mut columns = captured.new_columns(status.engine, change);
        columns.retain(NewColumn::becomes_required);
        if columns.is_empty() {
            others.push(job.clone());
        } else if !change.steps.iter().all(is_settled)
            && let Err(failure) = fill(job, &captured, &columns, &status, context).await
        {
            // A whole second run would replace the values that the new release already uses, so it is not offered.
            context.output.say(&sentence!(CatchUpFailed { columns: listed(&columns), problem: failure.message }));
        }
    }
    Ok(others)
}

/// Goes on after a failure, and returns the first one.
async fn fill(
    job: &str,
    captured: &Captured<'_>,
    columns: &[NewColumn],
    status: &ClusterStatus,
    context: &Context,
) -> Result<(), Failure> {
    let primaries = super::primaries(status);
    Arguments::of(job).check_nodes(&primaries, Some(captured))?;
    let mut outcome = Ok(());
    for node in primaries.iter().filter(|node| node.is_active()) {
        let announce = |missing: &[NewColumn]| {
            context.output.say(&sentence!(CatchingUp { job, node: node.name, columns: listed(missing) }))
        };
        outcome = outcome.and(captured.catch_up(status.engine, node, columns, announce).await);
    }
    outcome
}

/// In a terminal, offers to repeat each captured job. Returns the jobs that have not run again.
pub(crate) async fn offer_repeats(jobs: Vec<String>, context: &Context) -> Result<Vec<String>, Failure> {
    let mut left = Vec::new();
    for job in &jobs {
        match find(job, context) {
            Some(captured) if ask(&sentence!(OfferJobRepeat { job })) == Some(true) => {
                run_with(&Arguments { again: true, ..Arguments::of(job) }, Some(&captured), context).await?;
            }
            _ => left.push(job.clone()),
        }
    }
    Ok(left)
}

/// A pipeline may finish a release without readable migration files.
fn find<'a>(job: &'a str, context: &'a Context) -> Option<Captured<'a>> {
    Captured::find(job, context).ok().flatten()
}
