//! Runs changes on empty copies of a database before anybody submits them: the statements as they stand on one copy, the steps on another,
//! forward, back and forward again. What a server refuses, what a revert leaves behind and what comes out otherwise shows here, and not
//! half-way on a cluster.
//!
//! An upgrade is also tried with generated rows and the statements of both releases. The user's rows are copied only to predict what steps take. What depends on them is found by a step's preconditions and by its comparison.

mod code;
mod copy;
pub mod local_mysql;
pub mod local_postgres;
pub mod local_server;
mod place;
mod releases;
mod remaining;
mod sample;
mod stage;
mod trial;

pub use code::record;
pub use remaining::{Broken, schemas_around, try_statements};
pub use stage::Refusal;
pub use trial::try_file;

use copy::{Copy, Look};
use futures_util::future::{MaybeDone, OptionFuture, maybe_done};
use lockstep_core::Schema;
use lockstep_core::comparison::Comparison;
use lockstep_core::rehearsal::{Change, Finding, Outcome, Problem, Schemas};
use lockstep_core::step::{Action, Assertion, Step};
use lockstep_database::{Database, Error};
use place::Place;
use releases::{Catalog, Upgrade, loose_words, seed};
use stage::Stage;
use std::collections::{BTreeMap, BTreeSet};
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// Nothing can be said about the changes.
#[derive(Debug, thiserror::Error)]
pub enum Impossible {
    /// There is no copy.
    #[error("there is no empty copy of the schema: {0}")]
    NoCopy(#[from] Refusal),
    /// A step failed, and the copy lacks something that it may need.
    #[error("{failure}, on a copy that lacks these objects: {}", left_out.join(", "))]
    Incomplete {
        failure: String,
        /// What the copy lacks.
        left_out: Vec<String>,
    },
    /// A step needs a right that nobody has on a copy.
    #[error("on the copy, nobody may do what `{step}` does: {reason}")]
    Forbidden {
        /// Name of the step.
        step: String,
        /// What the server says.
        reason: String,
    },
    /// A step writes rows that refer to others.
    #[error("step `{step}` refers to rows that the copy does not have")]
    NeedsRows {
        /// Name of the step.
        step: String,
    },
    /// It took too long.
    #[error("it had not finished after {} s", .0.as_secs())]
    Slow(Duration),
    /// The database that is to be copied does not answer.
    #[error("the schema cannot be read: {0}")]
    OriginalUnavailable(Error),
    /// The copy's server crashed or went away. Unlike the other causes, this one may be the fault of a change.
    #[error("the rehearsal was interrupted: {0}")]
    Interrupted(Error),
}

impl From<Error> for Impossible {
    fn from(error: Error) -> Self {
        if is_interruption(&error) { Self::Interrupted(error) } else { Self::NoCopy(error.into()) }
    }
}

impl Impossible {
    fn of_original(error: Error) -> Self {
        if is_interruption(&error) { Self::OriginalUnavailable(error) } else { error.into() }
    }
}

fn is_interruption(error: &Error) -> bool {
    matches!(error, Error::Unreachable { .. } | Error::ConnectionLost { .. } | Error::Unknown { .. })
}

/// How changes are rehearsed.
#[derive(Clone, Copy, Debug)]
pub struct Options<'a> {
    /// The name of the node whose database it is.
    pub node: &'a str,
    /// Data source name of the administrator of a server on which copies are made; `None`: one is started for them.
    pub shadow: Option<&'a str>,
    /// Rows to copy of each table that steps touch, to predict what they take; 0: nothing is predicted.
    pub sample_rows: u64,
    /// The remaining steps of earlier changes. Each copy runs them first.
    pub prelude: &'a [Step],
    /// How long it may take.
    pub duration_max: Duration,
}

/// Rehearses changes, each on top of the one before it. Stops at the first one that fails.
///
/// # Errors
///
/// See [`Impossible`].
pub async fn rehearse(
    original: &dyn Database,
    changes: &[Change],
    options: Options<'_>,
) -> Result<Outcome, Impossible> {
    let (deadline, slow) = (Instant::now() + options.duration_max, || Impossible::Slow(options.duration_max));
    let changes = &mut changes.to_vec()[..];
    let stage = timeout_at(deadline, stage_of(original, changes, &options)).await.map_err(|_| slow())??;
    let begin = async {
        let mut copy = pin!(maybe_done(Copy::of(&stage)));
        let wanted = as_they_stand(&stage, changes);
        let wanted = with_head_start(wanted, stage.holds_several_copies().then_some(copy.as_mut())).await?;
        Ok::<_, Impossible>((wanted, output_of(copy).await?))
    };
    let (wanted, copy) = timeout_at(deadline, begin).await.map_err(|_| slow())??;

    let mut comparison = pin!(maybe_done(compare_releases(&stage, original, changes, &wanted, deadline)));
    // A prediction measures the log of the whole server.
    let may_overlap = stage.holds_several_copies() && options.sample_rows == 0;
    let steps = timeout_at(deadline, run(&stage, copy, original, changes, &wanted, &options));
    let mut outcome =
        with_head_start(steps, may_overlap.then_some(comparison.as_mut())).await.map_err(|_| slow())??;
    if !outcome.findings.iter().any(|finding| finding.problem.is_failure()) {
        outcome.comparison = output_of(comparison).await?;
    }
    Ok(outcome)
}

/// Awaits `work`, and lets `next` get on meanwhile.
async fn with_head_start<T>(work: impl Future<Output = T>, next: Option<Pin<&mut MaybeDone<impl Future>>>) -> T {
    let head_start = async {
        OptionFuture::from(next).await;
        std::future::pending().await
    };
    tokio::select! {
        biased;
        output = work => output,
        never = head_start => never,
    }
}

async fn output_of<F: Future>(mut future: Pin<&mut MaybeDone<F>>) -> F::Output {
    future.as_mut().await;
    future.take_output().expect("it is done, and nobody else takes its output")
}

/// `None` unless the first change is an upgrade with a meeting point.
async fn compare_releases(
    stage: &Stage,
    original: &dyn Database,
    changes: &[Change],
    wanted: &[Option<Wanted>],
    deadline: Instant,
) -> Result<Option<Comparison>, Impossible> {
    let ([change, ..], [Some(Wanted { releases: Some(catalogs), left_out, .. }), ..]) = (changes, wanted) else {
        return Ok(None);
    };
    let Some(meeting_point) = change.meeting_point else { return Ok(None) };
    let upgrade = Upgrade::new(original.engine(), change, catalogs);
    let mut comparison = releases::compare(stage, original, &upgrade, meeting_point, deadline).await?;
    comparison.not_tried.extend(left_out.iter().cloned());
    Ok(Some(comparison))
}

/// `changes` are those that will run on more than one copy.
async fn stage_of(
    original: &dyn Database,
    changes: &[Change],
    options: &Options<'_>,
) -> Result<Stage, Impossible> {
    let folder = std::env::temp_dir();
    let place = Place::make(&folder)
        .map_err(|error| Error::Engine { database: folder.display().to_string(), reason: error.to_string() })?;
    let words_of = |sql: &String| loose_words(original.engine(), sql);
    let mut words = BTreeSet::new();
    for change in changes {
        words.extend(change.statements.iter().flat_map(words_of));
        for mut step in change.steps.iter().cloned() {
            words.extend(step.sql_mut().into_iter().flat_map(|sql| words_of(sql)));
        }
    }
    Stage::start(original, words, Arc::new(place), options).await
}

async fn run(
    stage: &Stage,
    mut copy: Copy,
    original: &dyn Database,
    changes: &[Change],
    wanted: &[Option<Wanted>],
    options: &Options<'_>,
) -> Result<Outcome, Impossible> {
    let (mut findings, mut schemas) = (Vec::new(), None);
    for (position, (change, wanted)) in changes.iter().zip(wanted).enumerate() {
        let releases = wanted.as_ref().and_then(|wanted| wanted.releases.as_ref());
        let mut drops = BTreeMap::new();
        let mut found = one(&mut copy, change, releases.map_or(&[], |catalogs| catalogs), &mut drops).await?;
        if let Some(catalogs) = releases.filter(|_| position == 0) {
            schemas = Some(Schemas { plain: catalogs.each_ref().map(|catalog| catalog.schema.clone()), drops });
        }
        if found.iter().any(|problem| matches!(problem, Problem::LeavesTraces { .. }))
            && !found.iter().any(Problem::is_failure)
        {
            // They would show in the end as well, although no node will have them.
            drop(copy);
            copy = Copy::of(stage).await?;
            for change in &changes[..=position] {
                found.extend(forward(&mut copy, &change.steps).await?);
            }
        }
        if let Some(wanted) = wanted.as_ref().filter(|_| !found.iter().any(Problem::is_failure)) {
            found.extend(copy.look().await?.problem(&wanted.end));
        }
        let failure = found.iter().find(|problem| problem.is_failure()).cloned();
        findings.extend(found.into_iter().map(|problem| Finding { change: change.name.clone(), problem }));
        let Some(failure) = failure else { continue };
        blame_copy(stage, &copy, &failure)?;
        return Ok(Outcome { findings, ..Outcome::default() });
    }
    if options.sample_rows == 0 {
        return Ok(Outcome { findings, schemas, ..Outcome::default() });
    }
    let predictions = match sample::predict(stage, original, changes, options).await? {
        Ok(predictions) => predictions,
        Err(finding) => {
            findings.push(finding);
            Vec::new()
        }
    };
    Ok(Outcome { findings, predictions, comparison: None, schemas })
}

/// Fails if a step may have failed only because the copy lacks something.
fn blame_copy(stage: &Stage, copy: &Copy, failure: &Problem) -> Result<(), Impossible> {
    if stage.left_out().is_empty() || copy.met_syntax_error {
        return Ok(());
    }
    Err(Impossible::Incomplete { failure: failure.to_string(), left_out: stage.left_out().to_vec() })
}

/// What a change's statements make of a copy.
struct Wanted {
    end: Look,
    /// The catalogs before and after them, if the change has a meeting point.
    releases: Option<[Catalog; 2]>,
    /// A line for each table whose INSERTs were taken out of the change: see [`seed`].
    left_out: BTreeSet<String>,
}

/// What each change's statements make of a copy. `None` from the first change on whose statements a server refuses: steps may do what they
/// cannot.
async fn as_they_stand(stage: &Stage, changes: &mut [Change]) -> Result<Vec<Option<Wanted>>, Impossible> {
    let copy = Copy::of(stage).await?;
    let mut seen = Vec::with_capacity(changes.len());
    for change in changes.iter_mut().take_while(|change| !change.statements.is_empty()) {
        let (mut releases, mut left_out) = (None, BTreeSet::new());
        if change.meeting_point.is_some() || change.steps.iter().any(|step| step.is_as_written) {
            let old = Catalog::of(&copy).await?;
            let Some(seeds) = seed::run_others(&copy, &old.schema, &change.statements).await? else { break };
            left_out = seed::leave_out(stage.engine(), change, &seeds);
            releases = change.meeting_point.and(Some([old, Catalog::of(&copy).await?]));
        } else if !copy.run(&change.statements).await {
            break;
        }
        seen.push(Some(Wanted { end: copy.look().await?, releases, left_out }));
    }
    seen.resize_with(changes.len(), || None);
    Ok(seen)
}

/// Forward as far as there is a way back, back, and forward to the end. The meeting point must have the schemas of the `releases`.
/// `drops` gets [`Schemas::drops`].
async fn one(
    copy: &mut Copy,
    change: &Change,
    releases: &[Catalog],
    drops: &mut BTreeMap<usize, [Schema; 2]>,
) -> Result<Vec<Problem>, Impossible> {
    let turn = change.steps.iter().position(Step::blocks_rollback).unwrap_or(change.steps.len());
    let (there_and_back, _) = change.steps.split_at(turn);
    // What a rollback leaves on purpose is no trace. Such a step fails here if it needs an earlier one, and then goes with that.
    for step in there_and_back.iter().filter(|step| step.stays_after_rollback && step.revert.is_none()) {
        drop(copy.execute(step, &step.forward).await?);
    }
    let before = copy.look().await?;
    let mut problems = Vec::new();
    if let Some(failure) = forward(copy, there_and_back).await? {
        return Ok(vec![failure]);
    }
    if let Some(failure) = around_staying_steps(copy, there_and_back).await? {
        return Ok(vec![failure]);
    }
    if let Some(failure) = back(copy, there_and_back).await? {
        return Ok(vec![failure]);
    }
    let stays = copy.look().await?.differences(&before);
    if !stays.is_empty() {
        problems.push(Problem::LeavesTraces { differences: stays });
    }
    let (prepare, finish) =
        change.steps.split_at(change.meeting_point.unwrap_or_default().min(change.steps.len()));
    if let Some(failure) = forward(copy, prepare).await? {
        problems.push(failure);
        return Ok(problems);
    }
    let missing = copy.missing(releases).await?;
    problems.extend((!missing.is_empty()).then_some(Problem::MissingAtMeetingPoint { differences: missing }));
    for (position, step) in (prepare.len()..).zip(finish) {
        let is_drop = !releases.is_empty() && step.revert.is_none() && step.changes_schema();
        let before = if is_drop { Some(copy.database().schema().await?) } else { None };
        if let Some(failure) = forward(copy, std::slice::from_ref(step)).await? {
            problems.push(failure);
            break;
        }
        if let Some(before) = before {
            drops.insert(position, differing([before, copy.database().schema().await?]));
        }
    }
    Ok(problems)
}

/// Reverts steps that have run, the last one first.
async fn back(copy: &mut Copy, steps: &[Step]) -> Result<Option<Problem>, Impossible> {
    for step in steps.iter().rev() {
        if let Err(reason) = copy.execute(step, step.revert.as_ref().unwrap_or(&Action::Nothing)).await? {
            return Ok(Some(Problem::RevertFails { step: step.name.clone(), reason }));
        }
    }
    Ok(None)
}

/// A rollback and a retry that pass the steps which [stay with others](Step::stays_with_others) must end where they began.
async fn around_staying_steps(copy: &mut Copy, steps: &[Step]) -> Result<Option<Problem>, Impossible> {
    let others = Vec::from_iter(steps.iter().filter(|step| !step.stays_with_others()).cloned());
    if others.len() == steps.len() {
        return Ok(None);
    }
    let before = copy.look().await?;
    if let Some(failure) = back(copy, &others).await? {
        return Ok(Some(failure));
    }
    if let Some(failure) = forward(copy, &others).await? {
        return Ok(Some(failure));
    }
    Ok(copy.look().await?.problem(&before))
}

/// Without the objects that are the same in both.
fn differing(mut schemas: [Schema; 2]) -> [Schema; 2] {
    let delta = schemas[0].hashed().delta_from(&schemas[1].hashed());
    schemas.iter_mut().for_each(|schema| schema.retain(|name| delta.contains_key(name)));
    schemas
}

/// Executes steps up to the first one that fails.
async fn forward(copy: &mut Copy, steps: &[Step]) -> Result<Option<Problem>, Impossible> {
    for step in steps {
        for action in early_guards(step).iter().chain([&step.forward]) {
            if let Err(reason) = copy.execute(step, action).await? {
                return Ok(Some(Problem::StepFails { step: step.name.clone(), reason }));
            }
        }
    }
    Ok(None)
}

/// The guards in the middle of a step that a node also checks before it. There they can wait forever for the step's own drops.
fn early_guards(step: &Step) -> Option<Action> {
    let Action::Statements { statements, .. } = &step.forward else { return None };
    let is_inside = |check: &&Assertion| {
        check.names_remedies && statements.iter().position(|sql| sql.contains(&check.violations_query)) > Some(0)
    };
    let assertions = Vec::from_iter(step.preconditions.iter().filter(is_inside).cloned());
    (!assertions.is_empty()).then_some(Action::Assert { assertions })
}
