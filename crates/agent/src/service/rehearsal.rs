//! Runs steps and code on an empty copy of this agent's database. The caller holds the agent's one permit to rehearse.

use super::Context;
use super::caller::Caller;
use super::rehearsed::ActionsHash;
use lockstep_core::as_written::Trial;
use lockstep_core::change::Spec;
use lockstep_core::command::Role;
use lockstep_core::drift::Ignored;
use lockstep_core::rehearsal::{Change, Outcome, Problem, Recording, Schemas, Script};
use lockstep_core::{Engine, Step};
use lockstep_proto::view::Catalog;
use lockstep_proto::{limits, status};
use lockstep_rehearsal::{Impossible, Options};
use tonic::Status;

/// The outer error says that the call cannot be answered now. The inner one says why there is no copy to be had.
pub(super) type Attempt<T> = Result<Result<T, String>, Status>;

/// Rehearses changes, and remembers those that pass on the present schema. For `prelude`, see [`Options::prelude`].
pub(super) async fn rehearse(
    context: &Context,
    prelude: &[Step],
    changes: &[Change],
    sample_rows: u64,
) -> Attempt<Outcome> {
    let ((node, database), shadow) = (&context.planning_node()?, shadow(context).await?);
    let options = Options {
        sample_rows: sample_rows.min(limits::SAMPLE_ROWS_MAX),
        ..options(node, shadow.as_deref(), prelude)
    };
    let outcome = attempt(context, lockstep_rehearsal::rehearse(&**database, changes, options)).await?;
    Ok(outcome.map(|mut outcome| {
        let ignored = Ignored { patterns: context.own.ignored.clone() };
        let plain = outcome.schemas.take().map(|schemas| {
            let schemas = Schemas { plain: schemas.plain.map(|schema| ignored.strip(schema)), ..schemas };
            lockstep_planner::plain_schemas(database.engine(), &schemas, context.own.template_schema.as_deref())
        });
        if prelude.is_empty() {
            context.rehearsed.record(changes, &outcome, plain);
        }
        outcome
    }))
}

/// See [`lockstep_rollout::driver::Host::try_file`].
pub(super) async fn try_file(
    context: &Context,
    prelude: &[Step],
    change: &Change,
    steps: &[usize],
) -> Attempt<Result<Trial, Problem>> {
    let ((node, database), shadow) = (&context.planning_node()?, shadow(context).await?);
    let tried =
        lockstep_rehearsal::try_file(&**database, (change, steps), options(node, shadow.as_deref(), prelude));
    let lock_ms_max = u64::try_from(context.own.queue_wait_max.as_millis()).unwrap_or(u64::MAX);
    attempt(context, async { Ok(tried.await?.map(|trial| Trial { lock_ms_max, ..trial })) }).await
}

/// Finds out which statements the code of a script executes.
pub(super) async fn record(context: &Context, prelude: &[Step], script: &Script) -> Attempt<Vec<Recording>> {
    let ((node, database), shadow) = (&context.planning_node()?, shadow(context).await?);
    if database.engine() == Engine::Sqlite {
        return Ok(Err("code cannot be recorded on SQLite".to_owned()));
    }
    attempt(context, lockstep_rehearsal::record(&**database, script, options(node, shadow.as_deref(), prelude)))
        .await
}

/// The catalog as it will be after these steps. A copy may lack objects, so it gives only those that the steps change.
pub(super) async fn catalog_after(context: &Context, prelude: &[Step], mut catalog: Catalog) -> Attempt<Catalog> {
    let ((node, database), shadow) = (&context.planning_node()?, shadow(context).await?);
    let schemas = lockstep_rehearsal::schemas_around(&**database, options(node, shadow.as_deref(), prelude));
    Ok(attempt(context, schemas).await?.map(|([before, mut after], facts)| {
        let changed = after.hashed().delta_from(&before.hashed());
        after.retain(|name| changed.contains_key(name));
        catalog.schema.retain(|name| !changed.contains_key(name));
        catalog.schema.tables.extend(after.tables);
        for (kind, objects) in after.objects {
            catalog.schema.objects.entry(kind).or_default().extend(objects);
        }
        Catalog { facts, ..catalog }
    }))
}

/// Enforces `rehearsal.required`. The inner error says why the change is refused.
pub(super) async fn check_rehearsed(context: &Context, spec: &Spec) -> Result<Result<(), String>, Status> {
    if !context.own.requires_rehearsal || context.rehearsed.covers(spec) {
        return Ok(Ok(()));
    }
    // A repeated request must get the answer of the first one, which another agent may have accepted.
    context.read().await?;
    let is_repeated = context.consensus.with_state(|state| {
        // The name of a file may be free again, so it proves no repeat.
        let namesake = state.change_named(&spec.name).filter(|change| change.name == spec.name);
        let submitted = namesake.map(|change| change.steps.iter().map(|run| &run.step));
        submitted.is_some_and(|steps| ActionsHash::of(steps) == ActionsHash::of(&spec.steps))
    });
    if is_repeated {
        return Ok(Ok(()));
    }
    Ok(Err(format!(
        "change {} has not passed a rehearsal on agent {}, which has `rehearsal.required` on",
        spec.name, context.own.agent_name
    )))
}

/// Refuses a caller who may not rehearse on rows: unapproved SQL could put them into an error message.
pub(super) async fn check_sample(context: &Context, caller: &Caller, sample_rows: u64) -> Result<(), Status> {
    if sample_rows > 0 && caller.actor.role != Role::Admin {
        context.read().await?;
        if context.consensus.with_state(|state| state.requires_second_person()) {
            return Err(status::denied(
                "changes need a second person here, so only an administrator may rehearse on rows; leave out --sample",
            ));
        }
    }
    Ok(())
}

fn options<'a>(node: &'a str, shadow: Option<&'a str>, prelude: &'a [Step]) -> Options<'a> {
    Options { node, shadow, sample_rows: 0, prelude, duration_max: limits::REHEARSAL_TIMEOUT }
}

async fn shadow(context: &Context) -> Result<Option<String>, Status> {
    let Some(source) = &context.own.shadow else { return Ok(None) };
    let unavailable = |problem| status::database_unavailable(&format!("`shadow.dsn` is not available: {problem}"));
    source.current().await.map(Some).map_err(unavailable)
}

async fn attempt<T>(context: &Context, work: impl Future<Output = Result<T, Impossible>>) -> Attempt<T> {
    let work = async {
        match work.await {
            Err(error @ Impossible::OriginalUnavailable(_)) => {
                Err(status::database_unavailable(&error.to_string()))
            }
            // Not retryable: the change itself may have crashed the server.
            Err(error @ Impossible::Interrupted(_)) => Err(status::internal(&error.to_string())),
            outcome => Ok(outcome.map_err(|error| error.to_string())),
        }
    };
    context.until_stopping(work).await
}
