//! Looks for a plan in which the old and the new release can run side by side, and says why where there is none.
//!
//! The statements come [in order](crate::net), and their steps are ordered by their dependencies. They are planned again only if a
//! DELETE cannot wait for the old release, or if a dropped object has to meet its replacement.

use super::access::{ColumnEdit, Edit};
use super::candidate::Candidate;
use super::drafting::Refusals;
use super::graph::{Graph, STATEMENTS_MAX};
use super::operation::{Operation, waits_for_clients};
use super::schedule::{Schedule, Wait};
use super::{Gap, Target, arrange, compatible};
use crate::catalog::Catalog;
use crate::draft::{Draft, Drafted, Effect};
use crate::journal;
use crate::net;
use crate::rules::rewrite;
use crate::script::ScriptStatement;
use crate::wording::{
    DROP_KEY_EARLY, GapCause, Hazard, ONE_PRIMARY_KEY, REPEAT_FILL, message, one_label, refusal, split_after,
};
use lockstep_core::step::ClientRequirement;
use std::ops::RangeInclusive;

/// How often the statements are planned, at most.
const ATTEMPTS_MAX: usize = 24;

/// The plan with the fewest gaps.
pub(super) fn search(
    target: Target,
    written: &[ScriptStatement],
    catalog: &Catalog,
) -> Result<Candidate, Refusals> {
    if written.len() > STATEMENTS_MAX {
        return attempt(target, written, written, catalog).map(|(candidate, _)| candidate);
    }
    let as_written = || close_gaps(target, written, written.to_vec(), catalog);
    let in_order =
        |statements: &[_]| close_gaps(target, written, net::statements(target, statements, catalog), catalog);
    let rearranged = || in_order(&rewrite::rearranged(target, written, catalog)?).ok();
    let simplified = || match in_order(written) {
        Ok(candidate) if candidate.gaps.is_empty() => Ok(candidate),
        first => rearranged().filter(|other| other.gaps.is_empty()).map_or(first, Ok),
    };

    // A file by itself is simplified only to close a gap or to avoid a refusal. An upgrade always is: its written statements may
    // seem to have no gap, and yet leave the new release with old keys or values.
    let unchanged = match (!written.iter().any(ScriptStatement::is_of_upgrade)).then(as_written) {
        Some(Ok(candidate)) if candidate.gaps.is_empty() => return Ok(candidate),
        unchanged => unchanged,
    };
    simplified().or_else(|remaining| {
        // Those refusals that no rewrite avoids, unless a rewrite has caused them.
        unchanged
            .unwrap_or_else(as_written)
            .map_err(|all| if all.has_line(&remaining.first.0) { remaining } else { all })
    })
}

/// Rewrites `statements`, which have the same effect as the `written` ones, for as long as that may close a gap.
fn close_gaps(
    target: Target,
    written: &[ScriptStatement],
    statements: Vec<ScriptStatement>,
    catalog: &Catalog,
) -> Result<Candidate, Refusals> {
    let (mut best, mut next) = attempt(target, written, &statements, catalog)?;
    let mut tried = vec![statements];
    while tried.len() < ATTEMPTS_MAX && !tried.contains(&next) {
        let Ok((candidate, rewritten)) = attempt(target, written, &next, catalog) else { break };
        if candidate.gaps.len() <= best.gaps.len() {
            best = candidate;
        }
        tried.push(std::mem::replace(&mut next, rewritten));
    }
    Ok(best)
}

/// The plan of these statements, and the statements to try next.
fn attempt(
    target: Target,
    written: &[ScriptStatement],
    statements: &[ScriptStatement],
    before: &Catalog,
) -> Result<(Candidate, Vec<ScriptStatement>), Refusals> {
    let mut graph = Graph::of(target, statements, before)?;
    let schedule = graph.schedule();
    if let Some((function, Wait { blocker, blocked })) = schedule.function_replaced_too_late() {
        let refusal = refusal!(FunctionReplacedTooLate { function, line: statements[blocker].line });
        return Err((statements[blocked].line.clone(), refusal).into());
    }
    let (mut steps, gaps) = (schedule.steps(), gaps(&graph.drafted, &schedule, [before, &graph.after]));
    let rewritten = rewritten(statements, &schedule);
    journal::add(&mut steps, &mut graph.drafted);
    let first_job = start_of_jobs(&graph.drafted, &steps);
    let mut candidate = Candidate::new(target, written, graph, steps, before);
    // Where no step waits for the old release, all of them run before the deployment.
    if !gaps.is_empty() && !candidate.gaps.is_empty() {
        candidate.gaps = gaps;
        // The old release has to stop anyway. A job that waits for that misses none of its writes.
        if let Some(at) = first_job {
            candidate.steps[at].requires = ClientRequirement::Understands;
        }
    }
    Ok((candidate, rewritten))
}

/// The position of an upgrade's first job, or of the step that records the rows for it, if that does not wait for clients.
fn start_of_jobs(drafted: &Drafted<'_>, steps: &[Draft]) -> Option<usize> {
    let job = drafted.iter().position(|(statement, _)| statement.is_of_upgrade() && statement.job().is_some())?;
    let mut early = steps.iter().take_while(|draft| !waits_for_clients(draft));
    early.position(|draft| draft.statements.iter().eq([&job]))
}

/// The statements with all rewrites that may close a gap, as far as these do not get in each other's way.
fn rewritten(statements: &[ScriptStatement], schedule: &Schedule<'_>) -> Vec<ScriptStatement> {
    let needed_deletes = schedule.needed_deletes();
    if !needed_deletes.is_empty() {
        let mut rewritten = statements.to_vec();
        needed_deletes.into_iter().for_each(|at| rewritten[at].deletes_late = false);
        return rewritten;
    }

    let mut rewrites: Vec<(RangeInclusive<usize>, Vec<ScriptStatement>)> = Vec::new();
    for (needed, wait) in schedule.needed_too_late() {
        let Some(Wait { blocker, blocked }) = wait else { continue };
        if rewrites.iter().any(|(range, _)| blocker <= *range.end()) {
            continue;
        }
        let rewrite = |last: usize| {
            let (statements, operations) = (&statements[blocker..=last], &schedule.operations[blocker..=last]);
            Some((blocker..=last, with_exchange(statements, operations)?))
        };
        rewrites.extend(rewrite(needed).or_else(|| rewrite(blocked)));
    }

    let mut rewritten = statements.to_vec();
    for (range, replacement) in rewrites.into_iter().rev() {
        rewritten.splice(range, replacement);
    }
    rewritten
}

/// The statements, if the first drops an object that the last creates again: next to each other, the two become one exchange.
fn with_exchange(statements: &[ScriptStatement], operations: &[Operation<'_>]) -> Option<Vec<ScriptStatement>> {
    let [first, between @ .., last] = operations else { return None };
    let passes = |moved: &Operation<'_>| !between.iter().any(|other| moved.meets(other));

    let dropped = first.drafts.steps.iter().find_map(|draft| match &draft.effect {
        Some(Effect::Drops(object)) if draft.index.is_none() => Some(object),
        _ => None,
    });
    let is_exchange = dropped.is_some() && last.drafts.steps.iter().any(|draft| draft.made() == dropped);
    let mut moved = statements.to_vec();
    match is_exchange && !between.is_empty() {
        true if passes(first) => moved[..=between.len()].rotate_left(1),
        true if passes(last) => moved[1..].rotate_right(1),
        _ => return None,
    }
    Some(moved)
}

/// One for each cause.
fn gaps(drafted: &Drafted<'_>, schedule: &Schedule<'_>, catalogs: [&Catalog; 2]) -> Vec<Gap> {
    let (mut gaps, mut blockers) = (Vec::new(), Vec::new());
    for (at, wait) in schedule.needed_too_late() {
        let (at, cause) = match wait {
            None => (at, own_cause(&schedule.operations[at], catalogs)),
            Some(wait) if blockers.contains(&wait.blocker) => continue,
            Some(wait) => (wait.blocked, cause(drafted, schedule, wait)),
        };
        blockers.push(wait.map_or(at, |wait| wait.blocker));
        gaps.push(Gap::new(drafted[at].0.line.clone(), &cause));
    }
    gaps
}

fn own_cause(operation: &Operation<'_>, catalogs: [&Catalog; 2]) -> GapCause {
    let both_types = |edit: &ColumnEdit| {
        let [old, new] = catalogs.map(|catalog| {
            let columns = &catalog.schema.tables.get(&edit.table)?.columns;
            Some(&columns.iter().find(|column| column.name == edit.column)?.data_type)
        });
        old.zip(new)
            .filter(|(old, new)| !old.eq_ignore_ascii_case(new))
            .map(|(old, new)| format!(" ({old} and {new})"))
    };
    let redefined = operation.access.edits.iter().filter(|edit| edit.kind == Edit::Redefined);
    if let Some(edit) = redefined.min_by_key(|edit| both_types(edit).is_none()) {
        let column = format!("{}.{}", edit.table, edit.column);
        return message!(GapCause TypesDiffer { column, types: both_types(edit).unwrap_or_default() });
    }

    let label = operation.drafts.hazards.iter().find_map(|hazard| match hazard {
        Hazard::LabelChangesLater { from, to, .. } => Some(one_label(from, to)),
        _ => None,
    });
    let because = label.or(operation.access.changes_primary_key.then(|| ONE_PRIMARY_KEY.to_owned()));
    let needed = operation.late.iter().map(|placed| &placed.draft).find(|draft| arrange::is_needed(draft));
    message!(GapCause NeedsLateStep { step: needed.map_or("", |draft| &draft.step.name), because: because.unwrap_or_default() })
}

fn cause(drafted: &Drafted<'_>, schedule: &Schedule<'_>, Wait { blocker, blocked }: Wait) -> GapCause {
    let mut before =
        schedule.operations[..blocked].iter().enumerate().filter(|(_, earlier)| !earlier.late.is_empty());
    if let Some((name, at)) =
        before.find_map(|(at, earlier)| Some((schedule.operations[blocked].reused_name(earlier)?, at)))
    {
        let (line, absent) = (&drafted[at].0.line, Some(name).filter(|name| name.table.is_none()));
        let split = split_after(line, drafted[at].1.is_rebuild(), absent.or(schedule.absent_after(at)));
        return message!(GapCause NameStillInUse { name, line, split });
    }

    let [earlier, later] = [blocker, blocked].map(|at| &schedule.operations[at]);
    let [line, waiting] = [blocker, blocked].map(|at| &drafted[at].0.line);
    if earlier.access.footprint.is_none() {
        return message!(GapCause UnknownEffects { line, other: waiting });
    }
    if later.access.footprint.is_none() {
        return message!(GapCause UnknownEffects { line: waiting, other: line });
    }

    let edit = if compatible::only_drops_indexes(earlier.drafts) { DROP_KEY_EARLY } else { "" };
    let repeat = if earlier.keeps_filling() { REPEAT_FILL } else { "" };
    let split = split_after(line, earlier.drafts.is_rebuild(), schedule.absent_after(blocker));
    let earlier =
        if line == waiting { "an earlier part of the same line".to_owned() } else { format!("line {line}") };
    message!(GapCause DependsOnLateStep { earlier, edit, split, repeat })
}
