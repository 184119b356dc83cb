//! The floor: which files of an upgrade run as written, and their trials.
//!
//! Each round plans the files up to the first one that lacks its trial. It ends with that trial, with one more file that cannot be
//! planned, or with the whole plan. Nothing is ever taken back, so the rounds end.

use crate::driver::{self, Host};
use crate::obstacles::{refuse_conflicts, refuse_too_large};
use crate::{Plan, Problem, Rehearsal, Rejection};
use lockstep_core::Step;
use lockstep_core::as_written::Trial;
use lockstep_core::comparison::{Difference, Release};
use lockstep_core::rehearsal::{self, Problem as Finding};
use lockstep_core::step::ClientRequirement;
use lockstep_core::text::cut;
use lockstep_core::upgrade::steps_before_deployment;
use lockstep_planner::name::Words;
use lockstep_planner::source::SourceChange;
use lockstep_presentation::sentence;
use lockstep_proto::view::{Grouping, PlanOptions, RehearsalMode};
use std::collections::BTreeSet;

/// Of the reason why a file cannot be planned, as its hazard repeats it.
const REASON_CHARS_MAX: usize = 300;

/// Files that cannot be planned, by the names that people see, and why.
struct Blame {
    files: BTreeSet<String>,
    reason: String,
}

/// Plans the pending files as one upgrade. Only `options` let a file run as written that does not ask for it.
pub(crate) async fn plan<H: Host>(
    host: &H,
    mut files: Vec<SourceChange>,
    options: &PlanOptions,
) -> Result<Plan, H::Error> {
    let options = &PlanOptions { grouping: Grouping::Upgrade, ..options.clone() };
    let mut can_try = options.rehearsal != RehearsalMode::Never;
    loop {
        let untried = files.iter().position(|file| can_try && file.runs_as_written() && file.trial.is_none());
        let so_far = files[..untried.map_or(files.len(), |position| position + 1)].to_vec();
        let mut plans = match driver::plan_statements(host, so_far, options).await? {
            Ok(plans) => plans,
            Err(rejection) if options.as_written && give_up(&mut files, of_rejection(&rejection)) => continue,
            Err(rejection) => return Err(rejection.into()),
        };
        if plans[0].planned.change.has_file_as_written() {
            // The trial must find the schema that the file's author expects.
            refuse_conflicts(&plans, false)?;
        }
        if options.as_written && give_up(&mut files, of_size(&plans[0])) {
            continue;
        }

        if let Some(position) = untried {
            refuse_too_large(&plans[0])?;
            match try_last_file(host, &plans[0], &files[position]).await? {
                Ok(Ok(trial)) => files[position].trial = Some(trial),
                Ok(Err(failure)) if options.as_written && give_up(&mut files, of_finding(&plans[0], &failure)) => {
                }
                Ok(Err(failure)) => return Err(failed(&plans[0], &failure).into()),
                Err(_) => can_try = false,
            }
            continue;
        }

        driver::assess(host, &mut plans, options).await;
        // What a rehearsal finds decides what there is to ask, and whether the old release must stop.
        let is_decisive = options.as_written
            && options.rehearsal != RehearsalMode::Never
            && refuse_conflicts(&plans, options.is_urgent).and_then(|()| refuse_too_large(&plans[0])).is_ok();
        if is_decisive || driver::needs_rehearsal(&plans, options) {
            driver::rehearse(host, &mut plans, options.sample_rows).await?;
        }
        let mut plan = plans.remove(0);
        if files.iter().all(SourceChange::runs_as_written) {
            forget_differences(&mut plan);
        }
        if !(options.as_written && give_up(&mut files, of_rehearsal(&plan))) {
            return Ok(plan);
        }
    }
}

/// Lets the blamed files run as written. False if all of them do already.
fn give_up(files: &mut [SourceChange], blame: Option<Blame>) -> bool {
    let Some(Blame { files: blamed, reason }) = blame else { return false };
    let mut has_changed = false;
    for file in files {
        if blamed.contains(&file.file.shown) && !file.runs_as_written() {
            file.unplannable = Some(cut(&reason, REASON_CHARS_MAX));
            has_changed = true;
        }
        // It was tried behind other steps.
        file.trial.take_if(|_| has_changed);
    }
    has_changed
}

fn of_rejection(rejection: &Rejection) -> Option<Blame> {
    let file = rejection.file.as_ref()?;
    let reason = match rejection.refusals.first() {
        Some(refusal) => format!("line {}: {}", refusal.line, refusal.reason),
        None => rejection.message.trim_start_matches(file).trim_start_matches([':', ' ']).to_owned(),
    };
    Some(Blame { files: [file.clone()].into(), reason })
}

fn of_size(plan: &Plan) -> Option<Blame> {
    refuse_too_large(plan).err()?;
    let (file, _) = plan.largest_file()?;
    Some(Blame { files: [file].into(), reason: "its steps are too large for one upgrade".to_owned() })
}

fn of_rehearsal(plan: &Plan) -> Option<Blame> {
    let Some(Rehearsal::Done { problems }) = &plan.rehearsal else { return None };
    let of_difference = |difference: &Difference| Blame {
        files: suspects(plan, difference.after_step.as_deref(), &difference.object),
        reason: format!("a test of those steps showed that {}", difference.summary()),
    };
    problems
        .iter()
        .find_map(|problem| of_finding(plan, problem))
        .or_else(|| plan.unannounced().next().map(of_difference))
}

fn of_finding(plan: &Plan, finding: &Finding) -> Option<Blame> {
    let files = match finding {
        Finding::StepFails { step, .. } | Finding::RevertFails { step, .. } => {
            files_of(plan, |own| own.name == *step)
        }
        Finding::EndsOtherwise { differences } | Finding::MissingAtMeetingPoint { differences } => {
            suspects(plan, None, differences.first()?)
        }
        Finding::RightsDiffer { .. } | Finding::LeavesTraces { .. } => return None,
    };
    Some(Blame { files, reason: format!("in the rehearsal, {finding}") })
}

/// The planned files of a step; or else those of the tables that a text names; or else all of them.
fn suspects(plan: &Plan, step: Option<&str>, text: &str) -> BTreeSet<String> {
    let words = Words::of([text]);
    let is_planned = |own: &Step| !own.is_as_written && !lockstep_planner::bookkeeping::only_records(own);
    let candidates = [
        files_of(plan, |own| is_planned(own) && Some(own.name.as_str()) == step),
        files_of(plan, |own| is_planned(own) && own.targets.iter().any(|table| words.may_name(table))),
        files_of(plan, is_planned),
    ];
    candidates.into_iter().find(|files| !files.is_empty()).unwrap_or_default()
}

fn files_of(plan: &Plan, is_meant: impl Fn(&Step) -> bool) -> BTreeSet<String> {
    let notes = plan.planned.change.steps.iter().zip(&plan.planned.notes).filter(|(step, _)| is_meant(step));
    notes.flat_map(|(_, note)| note.lines()).filter_map(|line| line.file).collect()
}

/// With no planned file, the steps are the specification, and only the twin can be wrong.
fn forget_differences(plan: &mut Plan) {
    if let Some(Rehearsal::Done { problems }) = &mut plan.rehearsal {
        problems.retain(Finding::is_failure);
    }
    plan.comparison.iter_mut().for_each(|comparison| comparison.differences.clear());
}

fn failed(plan: &Plan, failure: &Finding) -> Rejection {
    let name = &plan.planned.change.name;
    let rejection =
        Rejection::new(Problem::RehearsalFailed, format!("{}: {failure}", sentence!(RehearsalFailed { name })));
    if plan.is_planned_step(failure) { rejection.offering_as_written() } else { rejection }
}

/// Tries the last file of a plan as if it could run beside the old release. The outer text says why there is no copy.
async fn try_last_file<H: Host>(
    host: &H,
    plan: &Plan,
    file: &SourceChange,
) -> Result<Result<Result<Trial, Finding>, String>, H::Error> {
    let mut spec = plan.planned.change.clone();
    let is_of_file = |position: &usize| {
        let lines = plan.planned.notes[*position].lines();
        spec.steps[*position].is_as_written
            && lines.iter().any(|line| line.file.as_ref() == Some(&file.file.shown))
    };
    let steps = Vec::from_iter((0..spec.steps.len()).filter(is_of_file));
    steps.iter().for_each(|position| spec.steps[*position].requires = ClientRequirement::Nothing);
    let meeting_point = spec.step_between_releases().is_none().then(|| steps_before_deployment(&spec.steps));
    let change = rehearsal::Change { steps: spec.steps, meeting_point, ..plan.to_rehearse() };

    let mut tried = host.try_file(&change, &steps).await?;
    if let Ok(Ok(Trial { comparison, changed, .. })) = &mut tried {
        let targets = steps.iter().flat_map(|position| &change.steps[*position].targets);
        let touched = BTreeSet::from_iter(targets.chain(changed.iter().flatten()));
        // A hazard of an earlier file excuses nothing on this file's tables.
        let is_of_earlier_file = |difference: &Difference| {
            !touched.contains(&difference.object)
                && plan.analysis().is_some_and(|analysis| analysis.names(difference))
        };
        comparison.differences.retain(|one| one.release != Release::New && !is_of_earlier_file(one));
    }
    Ok(tried)
}
