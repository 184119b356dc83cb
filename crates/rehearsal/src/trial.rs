//! Tries a file that is to run as written: what it leaves, what it locks, and whether the old release survives it.

use crate::copy::Copy;
use crate::releases::{self, Catalog, Upgrade, untried};
use crate::stage::Stage;
use crate::{Impossible, Options, as_they_stand, blame_copy, forward, stage_of};
use lockstep_core::as_written::Trial;
use lockstep_core::rehearsal::{Change, Problem};
use lockstep_core::step::Action;
use lockstep_database::Database;
use std::collections::BTreeSet;
use tokio::time::{Instant, timeout_at};

/// `change` is an upgrade that ends with the file, and `steps` are the positions of the steps that run it. The old release is tried
/// only if the change has a meeting point. The inner error names a step that fails.
///
/// # Errors
///
/// See [`Impossible`].
pub async fn try_file(
    original: &dyn Database,
    (change, steps): (&Change, &[usize]),
    options: Options<'_>,
) -> Result<Result<Trial, Problem>, Impossible> {
    let (deadline, mut change) = (Instant::now() + options.duration_max, change.clone());
    let run = timeout_at(deadline, async {
        let stage = stage_of(original, std::slice::from_ref(&change), &options).await?;
        let wanted = as_they_stand(&stage, std::slice::from_mut(&mut change)).await?.pop().flatten();
        let ran = run_steps(&stage, &change, steps).await?;
        Ok((stage, wanted.map(|wanted| wanted.left_out).unwrap_or_default(), ran))
    });
    let (stage, left_out, ran) = run.await.unwrap_or(Err(Impossible::Slow(options.duration_max)))?;
    let (catalogs, changed, untried) = match ran {
        Ok(ran) => ran,
        Err(failure) => return Ok(Err(failure)),
    };

    let (upgrade, mut trial) = (Upgrade::new(original.engine(), &change, &catalogs), Trial::default());
    if let Some(meeting_point) = change.meeting_point {
        trial.comparison = releases::compare(&stage, original, &upgrade, meeting_point, deadline).await?;
    }
    // The rehearsal of the whole upgrade judges what the planned steps before the file cause.
    let planned = change.steps.iter().take(steps.first().copied().unwrap_or(0)).filter(|step| !step.is_as_written);
    for step in planned {
        trial.comparison.differences.retain(|one| one.after_step.as_ref() != Some(&step.name));
    }
    trial.comparison.not_tried.extend(left_out.into_iter().chain(untried));
    releases::inspect(&stage, &upgrade, steps, deadline, &mut trial).await?;
    let [_, Catalog { schema, facts, .. }] = catalogs;
    Ok(Ok(Trial { schema, facts, changed, is_in_pause: change.meeting_point.is_none(), ..trial }))
}

/// The catalogs before and after a change, the objects that each of the file's steps changes, and what cannot be tried of these steps.
type Ran = ([Catalog; 2], Vec<BTreeSet<String>>, Vec<String>);

async fn run_steps(stage: &Stage, change: &Change, of_file: &[usize]) -> Result<Result<Ran, Problem>, Impossible> {
    let mut copy = Copy::of(stage).await?;
    let (old, mut changed, mut not_tried) = (Catalog::of(&copy).await?, Vec::new(), Vec::new());
    for (position, step) in change.steps.iter().enumerate() {
        let before = if of_file.contains(&position) { Some(Catalog::of(&copy).await?) } else { None };
        if let Some(failure) = forward(&mut copy, std::slice::from_ref(step)).await? {
            return blame_copy(stage, &copy, &failure).map(|()| Err(failure));
        }
        if let Some(before) = before {
            let after = Catalog::of(&copy).await?;
            not_tried.extend(untried::changes(&old, &before, &after));
            if let Action::Statements { statements, .. } = &step.forward {
                not_tried.extend(untried::of_rows(stage.engine(), statements, &old));
            }
            let differences = after.schema.differences(&before.schema);
            changed.push(differences.into_iter().map(|difference| difference.owner).collect());
        }
    }
    Ok(Ok(([old, Catalog::of(&copy).await?], changed, not_tried)))
}
