//! Runs the steps that a change has left on an empty copy: to see the schema after them, or to prepare the new release's statements after each.

use crate::copy::Copy;
use crate::releases::rejection;
use crate::{Impossible, Options, stage_of};
use lockstep_core::Schema;
use lockstep_core::facts::Facts;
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

/// The schemas of a copy before and after [`Options::prelude`], and the facts of the second.
///
/// # Errors
///
/// See [`Impossible`].
pub async fn schemas_around(
    original: &dyn Database,
    options: Options<'_>,
) -> Result<([Schema; 2], Facts), Impossible> {
    let run = async {
        let stage = stage_of(original, &[], &Options { prelude: &[], ..options }).await?;
        let mut copy = Copy::of(&stage).await?;
        let before = copy.database().schema().await?;
        copy.run_prelude(options.prelude).await?;
        let (after, facts) = copy.database().schema_with_facts().await?;
        Ok(([before, after], facts))
    };
    tokio::time::timeout(options.duration_max, run).await.unwrap_or(Err(Impossible::Slow(options.duration_max)))
}

/// For each statement, the first step that breaks it. None is executed. A step that fails on the copy ends the trial.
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
