//! What steps take of copied rows, projected to all rows of the original.

use crate::copy::Copy;
use crate::stage::{Sample, Stage};
use crate::{Impossible, Options};
use lockstep_core::rehearsal::{Change, Finding, Predicted, Problem};
use lockstep_core::step::{Prediction, Step};
use lockstep_database::{Database, Volume};
use std::collections::{BTreeMap, BTreeSet};

/// What one step took.
#[derive(Default)]
struct Taken {
    rows: u64,
    volume: Volume,
}

/// What each step takes of the original; or the step that fails on its rows.
pub(crate) async fn predict(
    stage: &Stage,
    original: &dyn Database,
    changes: &[Change],
    options: &Options<'_>,
) -> Result<Result<Vec<Predicted>, Finding>, Impossible> {
    let sizes = original.sizes(None).await?.tables;
    let touched: BTreeSet<&String> = changes.iter().flat_map(steps).flat_map(|step| &step.targets).collect();
    let tables: Vec<String> = touched.into_iter().filter(|table| sizes.contains_key(*table)).cloned().collect();
    // What a step takes of tables without rows does not grow with them.
    let (empty, _) = run(stage, changes, None).await?;
    let sample = Sample { original, tables: &tables, rows_max: options.sample_rows };
    let (filled, copied) = run(stage, changes, Some(sample)).await?;
    let (empty, filled) = match (empty, filled) {
        (Ok(empty), Ok(filled)) => (empty, filled),
        (Err(finding), _) | (_, Err(finding)) => return Ok(Err(finding)),
    };
    let share = |table: &String| {
        let copied = copied.get(table).copied().filter(|rows| *rows > 0)?;
        Some(sizes.get(table)?.rows.max(copied) as f64 / copied as f64)
    };
    let largest = |tables: &[String]| tables.iter().filter_map(share).max_by(f64::total_cmp);
    let steps = changes.iter().flat_map(|change| steps(change).map(|step| (change.name.clone(), step)));
    let predicted = steps.zip(empty.iter().zip(&filled)).map(|((change, step), (empty, filled))| {
        // A copy that a step makes is in no table of the original.
        let times = largest(&step.targets).or_else(|| largest(&tables)).unwrap_or(1.0);
        let grown = |empty: u64, filled: u64| empty + (filled.saturating_sub(empty) as f64 * times) as u64;
        let prediction = Prediction {
            node: options.node.to_owned(),
            rows: grown(empty.rows, filled.rows),
            log_bytes: grown(empty.volume.log, filled.volume.log),
            disk_bytes: grown(empty.volume.disk, filled.volume.disk),
        };
        Predicted { change, step: step.name.clone(), prediction }
    });
    Ok(Ok(predicted.collect()))
}

fn steps(change: &Change) -> impl Iterator<Item = &Step> {
    change.steps.iter()
}

/// Runs all steps forward on a copy of its own; what each took, and the rows that were copied.
async fn run(
    stage: &Stage,
    changes: &[Change],
    sample: Option<Sample<'_>>,
) -> Result<(Result<Vec<Taken>, Finding>, BTreeMap<String, u64>), Impossible> {
    let (mut copy, copied) = Copy::with_rows(stage, sample).await?;
    let mut taken = Vec::new();
    for change in changes {
        for step in &change.steps {
            stage.settle().await?;
            let before = copy.volume().await?;
            match copy.execute(step, &step.forward).await? {
                Ok(rows) => taken.push(Taken { rows, volume: copy.volume().await?.since(before) }),
                Err(reason) => {
                    let reason = format!("{reason} (with rows of the database)");
                    let problem = Problem::StepFails { step: step.name.clone(), reason };
                    return Ok((Err(Finding { change: change.name.clone(), problem }), copied));
                }
            }
        }
    }
    Ok((Ok(taken), copied))
}
