//! Runs `DO` blocks, function calls and dynamic SQL on an empty copy, to learn which statements they execute.

use crate::stage::Recorder;
use crate::{Impossible, Options, is_interruption, stage_of};
use lockstep_core::rehearsal::{Recording, Script};
use lockstep_database::Database;

/// Runs a script on a copy of a database. Returns a recording for each piece of its code, in order.
///
/// # Errors
///
/// See [`Impossible`].
pub async fn record(
    original: &dyn Database,
    script: &Script,
    options: Options<'_>,
) -> Result<Vec<Recording>, Impossible> {
    let recorded = tokio::time::timeout(options.duration_max, run(original, script, &options)).await;
    recorded.unwrap_or(Err(Impossible::Slow(options.duration_max)))
}

async fn run(
    original: &dyn Database,
    script: &Script,
    options: &Options<'_>,
) -> Result<Vec<Recording>, Impossible> {
    let stage = stage_of(original, &[], options).await?;
    if !stage.left_out().is_empty() {
        // The code might ask for just that.
        return Err(Impossible::Incomplete {
            failure: "code would run".to_owned(),
            left_out: stage.left_out().to_vec(),
        });
    }
    let recorder = Recorder::of(&stage).await?;

    let mut recordings = Vec::new();
    for (position, statement) in script.statements.iter().enumerate() {
        let outcome = match script.code.contains(&position) {
            true => recorder.record(statement).await.map(|recording| recordings.push(recording)),
            false => recorder.run(statement).await,
        };
        match outcome {
            // On a node it may do something else, so the schema after it is not known.
            Ok(()) if recordings.last() == Some(&Recording::UsesRows) => {
                recordings.resize(script.code.len(), Recording::UsesRows)
            }
            Ok(()) => continue,
            Err(error) if is_interruption(&error) => return Err(Impossible::Interrupted(error)),
            Err(error) => recordings.resize(script.code.len(), Recording::Failed { reason: error.to_string() }),
        }
        break;
    }
    Ok(recordings)
}
