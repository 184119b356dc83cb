//! Plans the statements so that the old and the new release can run side by side, and says why where they cannot.
//!
//! The statements come [in order](crate::net), and their steps are ordered by their dependencies. They are planned again only if a
//! DELETE cannot wait for the old release.

use super::access::{ColumnEdit, Edit};
use super::candidate::Candidate;
use super::drafting::Refusals;
use super::graph::{Graph, STATEMENTS_MAX};
use super::operation::{Operation, waits_for_clients};
use super::schedule::{Schedule, Wait};
use super::{Gap, Target, arrange, compatible};
use crate::catalog::Catalog;
use crate::draft::{Draft, Drafted, Drafts};
use crate::journal;
use crate::name::{backquote, has_word};
use crate::net;
use crate::rules::mysql::column::as_written;
use crate::script::ScriptStatement;
use crate::wording::{
    DROP_KEY_EARLY, GapCause, Hazard, ONE_PRIMARY_KEY, REPEAT_FILL, message, one_label, refusal, retype_instead,
    split_after,
};
use lockstep_core::Engine;
use lockstep_core::footprint::Object;
use lockstep_core::step::ClientRequirement;
use lockstep_sql::postgres::quote_if_needed;

/// Plans the statements in their [net form](net).
pub(super) fn plan(target: Target, written: &[ScriptStatement], catalog: &Catalog) -> Result<Candidate, Refusals> {
    let statements = match written.len() > STATEMENTS_MAX {
        true => written.to_vec(),
        false => net::statements(target, written, catalog),
    };
    with_deletes_in_time(target, written, statements, catalog)
}

/// A DELETE waits for the old release, unless the new release relies on a later statement that cannot run before it.
fn with_deletes_in_time(
    target: Target,
    written: &[ScriptStatement],
    mut statements: Vec<ScriptStatement>,
    catalog: &Catalog,
) -> Result<Candidate, Refusals> {
    loop {
        let graph = Graph::of(target, &statements, catalog)?;
        let needed = graph.schedule().needed_deletes();
        if !needed.iter().any(|at| statements[*at].deletes_late) {
            return candidate(target, written, &statements, graph, catalog);
        }
        needed.into_iter().for_each(|at| statements[at].deletes_late = false);
    }
}

fn candidate(
    target: Target,
    written: &[ScriptStatement],
    statements: &[ScriptStatement],
    mut graph: Graph<'_>,
    before: &Catalog,
) -> Result<Candidate, Refusals> {
    let schedule = graph.schedule();
    if let Some((function, Wait { blocker, blocked })) = schedule.function_replaced_too_late() {
        let refusal = refusal!(FunctionReplacedTooLate { function, line: statements[blocker].line });
        return Err((statements[blocked].line.clone(), refusal).into());
    }
    let (mut steps, gaps) =
        (schedule.steps(), gaps(target.engine, &graph.drafted, &schedule, [before, &graph.after]));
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
    Ok(candidate)
}

/// The position of an upgrade's first job, or of the step that records the rows for it, if that does not wait for clients.
fn start_of_jobs(drafted: &Drafted<'_>, steps: &[Draft]) -> Option<usize> {
    let job = drafted.iter().position(|(statement, _)| statement.is_of_upgrade() && statement.job().is_some())?;
    let mut early = steps.iter().take_while(|draft| !waits_for_clients(draft));
    early.position(|draft| draft.statements.iter().eq([&job]))
}

/// One for each cause.
fn gaps(engine: Engine, drafted: &Drafted<'_>, schedule: &Schedule<'_>, catalogs: [&Catalog; 2]) -> Vec<Gap> {
    let (mut gaps, mut blockers) = (Vec::new(), Vec::new());
    for (at, wait) in schedule.needed_too_late() {
        let (at, cause) = match wait {
            None => (at, own_cause(&schedule.operations[at], catalogs)),
            Some(wait) if blockers.contains(&wait.blocker) => continue,
            Some(wait) => (wait.blocked, cause(engine, drafted, schedule, wait, catalogs)),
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

fn cause(
    engine: Engine,
    drafted: &Drafted<'_>,
    schedule: &Schedule<'_>,
    Wait { blocker, blocked }: Wait,
    catalogs: [&Catalog; 2],
) -> GapCause {
    let mut before =
        schedule.operations[..blocked].iter().enumerate().filter(|(_, earlier)| !earlier.late.is_empty());
    if let Some((name, at)) =
        before.find_map(|(at, earlier)| Some((schedule.operations[blocked].reused_name(earlier)?, at)))
    {
        let (line, absent) = (&drafted[at].0.line, Some(name).filter(|name| name.table.is_none()));
        let split = split_after(line, drafted[at].1.is_rebuild(), absent.or(schedule.absent_after(at)));
        let is_read = |(statement, drafts): &(&ScriptStatement, Drafts)| {
            drafts.has_backfill() && has_word(&statement.sql, &name.name)
        };
        let retype =
            type_change(engine, name, catalogs).map(|sql| retype_instead(&sql, !drafted.iter().any(is_read)));
        return message!(GapCause NameStillInUse { name, line, retype: retype.unwrap_or_default(), split });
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

/// The statement that gives a column its new type, if it has another in the second catalog. SQLite has none.
fn type_change(engine: Engine, column: &Object, catalogs: [&Catalog; 2]) -> Option<String> {
    let table = column.table.as_ref().filter(|_| column.kind == "column")?;
    let [old, new] = catalogs
        .map(|catalog| catalog.schema.tables.get(table)?.columns.iter().find(|one| one.name == column.name));
    let (_, new) = old.zip(new).filter(|(old, new)| old.data_type != new.data_type)?;
    match engine {
        Engine::Postgres => {
            Some(format!("ALTER TABLE {table} ALTER {} TYPE {}", quote_if_needed(&new.name), new.data_type))
        }
        Engine::Mariadb | Engine::Mysql => {
            Some(format!("ALTER TABLE {} {}", backquote(table), as_written(new).modifying()))
        }
        Engine::Sqlite => None,
    }
}
