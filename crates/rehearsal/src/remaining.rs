//! Prepares the new release's statements on an empty copy, after each of the steps that a change has left. None is executed.

use crate::copy::Copy;
use crate::releases::rejection;
use crate::{Impossible, Options, stage_of};
use lockstep_core::step::Step;
use lockstep_database::Database;

/// A statement that works now, and no longer after a step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Broken {
    /// The step's name.
    pub step: String,
    /// What the server says.
    pub reason: String,
}

/// For each statement, the first step that breaks it. A step that fails on the copy ends the trial.
///
/// # Errors
///
/// See [`Impossible`].
pub async fn try_statements(
    original: &dyn Database,
    steps: &[Step],
    statements: &[String],
    options: Options<'_>,
) -> Result<Vec<Option<Broken>>, Impossible> {
    let tried = tokio::time::timeout(options.duration_max, run(original, steps, statements, &options)).await;
    tried.unwrap_or(Err(Impossible::Slow(options.duration_max)))
}

async fn run(
    original: &dyn Database,
    steps: &[Step],
    statements: &[String],
    options: &Options<'_>,
) -> Result<Vec<Option<Broken>>, Impossible> {
    let stage = stage_of(original, &[], options).await?;
    let mut copy = Copy::of(&stage).await?;
    let (mut working, mut broken) = (Vec::new(), vec![None; statements.len()]);
    for (position, sql) in statements.iter().enumerate() {
        working.extend(rejection(copy.connection().prepare(sql).await)?.ok().map(|()| position));
    }
    for step in steps {
        if copy.execute(step, &step.forward).await?.is_err() {
            break;
        }
        for position in std::mem::take(&mut working) {
            match rejection(copy.connection().prepare(&statements[position]).await)? {
                Ok(()) => working.push(position),
                Err(reason) => broken[position] = Some(Broken { step: step.name.clone(), reason }),
            }
        }
    }
    Ok(broken)
}
