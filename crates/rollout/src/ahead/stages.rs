//! The plan of each stage.

use super::findings::Findings;
use super::names;
use crate::context::free_name;
use crate::driver::{self, Host};
use crate::explanation::Line;
use crate::{Plan, Preliminary, Rejection};
use lockstep_core::ahead::Ahead;
use lockstep_core::change::Spec;
use lockstep_core::footprint::{Footprint, Scope};
use lockstep_core::objects::{Delta, listed};
use lockstep_core::step::{Action, ClientRequirement, Phase, Step};
use lockstep_planner::applied::drop_key;
use lockstep_planner::bookkeeping::{Recorded, only_records};
use lockstep_planner::plan::Note;
use lockstep_planner::source::{Selection, SourceChange};
use lockstep_presentation::{sentence, wording};
use lockstep_proto::view::PlanOptions;
use std::collections::BTreeSet;

/// Drops the keys that an unfinished change would otherwise lose with the column or table that it replaces.
pub(super) fn drop_keys(findings: &Findings) -> Option<Plan> {
    // Constraints sort before indexes, so no index is dropped while a constraint needs it.
    let steps = Vec::from_iter(findings.in_the_way.iter().map(|(key, nodes)| {
        let statements = vec![drop_key(findings.target.engine, key)];
        let action = Action::Statements { statements, transactional: true };
        Step {
            targets: vec![key.owner().to_owned()],
            part: findings.part_of(key),
            ahead: Some(Ahead { action, ..Ahead::skipping(nodes.clone()) }.into()),
            ..Step::new(format!("drop {key}"), Phase::Expand, Action::Nothing, None)
        }
    }));
    (!steps.is_empty())
        .then(|| preliminary(findings, &findings.name_for("make-room"), steps, wording::WHY_KEY_GOES))
}

/// Makes the objects that all nodes have the expected ones. A node that joins later runs the files as written.
pub(super) async fn adopt<H: Host>(host: &H, findings: &Findings) -> Result<Option<Plan>, H::Error> {
    let adopts = common_objects(findings)?;
    if findings.is_adopted() || (adopts.is_empty() && !findings.has_data()) {
        return Ok(None);
    }
    let as_written = |file: &SourceChange| {
        let mut file = file.clone();
        (file.selection, file.unplannable) = (Selection::Except(findings.repeated_in(&file)), Some(String::new()));
        file
    };
    let (target, files) = (findings.target, Vec::from_iter(findings.files.iter().map(as_written)));
    let mut catalog = lockstep_planner::Catalog::of(findings.catalog.schema.clone(), Default::default());
    let planned = host.compute(move || lockstep_planner::plan_upgrade(target, "adopt", &files, &mut catalog));
    let mut steps = planned.await?.map_err(|error| Rejection::from(&error))?.change.steps;

    for step in &mut steps {
        (step.requires, step.needs_approval) = (ClientRequirement::Nothing, false);
        step.name.push_str(" on later nodes");
        step.ahead = Some(Ahead::skipping(names(&findings.holders)).into());
    }
    prove_history(&mut steps);
    if let Some(ahead) = &mut steps[0].ahead {
        ahead.adopts = adopts;
    }
    Ok(Some(preliminary(findings, &findings.adoption(), steps, wording::WHY_ONLY_RECORDED)))
}

/// Fails unless all nodes differ from the expected schema in the same way.
fn common_objects(findings: &Findings) -> Result<Delta, Rejection> {
    let mut databases = findings.groups.iter().filter(|group| !group.are_schemas);
    let Some(first) = databases.next() else { return Ok(Delta::new()) };
    let Some(other) = databases.find(|other| other.differing != first.differing) else {
        return Ok(first.differing.clone());
    };
    let names = first.differing.keys().chain(other.differing.keys());
    let objects =
        BTreeSet::from_iter(names.filter(|name| first.differing.get(*name) != other.differing.get(*name)));
    let (objects, one, other) = (listed(objects), listed(&first.nodes), listed(&other.nodes));
    Err(findings
        .rejection(&sentence!(MigratedDifferently { objects, one, other }))
        .hint(wording::REPAIR_AND_REPEAT))
}

/// Plans the files for the nodes that lack them. `pending` ends with them, or with files that no tool records.
pub(super) async fn bring_level<H: Host>(
    host: &H,
    findings: &Findings,
    mut pending: Vec<SourceChange>,
    options: &PlanOptions,
) -> Result<Plan, H::Error> {
    findings.refuse_shared_line()?;
    refuse_without_model(findings)?;
    pending.iter_mut().for_each(|file| file.is_on_some_nodes = true);
    let mut plan = driver::plan_pending(host, pending, options).await?.remove(0);
    refuse_deadlock(findings, &plan)?;

    let is_applied = |line: &Line| {
        findings.files.iter().any(|file| line.file.as_ref() == Some(&file.file.shown))
            && !findings.is_repeated(line)
    };
    for (step, note) in plan.planned.change.steps.iter_mut().zip(&plan.planned.notes) {
        let (applied, others): (Vec<_>, Vec<_>) = note.lines().into_iter().partition(is_applied);
        if !only_records(step) && !others.is_empty() {
            if !applied.is_empty() {
                let problem = sentence!(StepHalfApplied { step: step.name });
                return Err(findings.rejection(&problem).hint(findings.migrate_others()).into());
            }
            continue;
        }
        let nodes = names(findings.holders.iter().filter(|holder| holder.has(step.part.as_ref())));
        step.ahead = (!nodes.is_empty()).then(|| Ahead::skipping(nodes).into());
    }
    prove_history(&mut plan.planned.change.steps);
    plan.assessed.splice(..0, findings.decisions());
    Ok(plan)
}

/// The plan needs a database whose schema is still the expected one.
fn refuse_without_model(findings: &Findings) -> Result<(), Rejection> {
    let mut models = findings.groups.iter().filter(|group| group.differing.is_empty());
    if models.clone().any(|group| group.nodes.contains(&findings.catalog.node_name)) {
        return Ok(());
    }
    let rejection = findings.rejection(wording::NO_MODEL_HERE);
    Err(match models.find_map(|group| group.endpoint.as_ref()) {
        Some(endpoint) => rejection.hint(sentence!(PlanOnOtherAgent { endpoint })),
        None => rejection.hint(findings.migrate_others()),
    })
}

/// The plan would wait for a change that waits until the nodes are level.
fn refuse_deadlock(findings: &Findings, plan: &Plan) -> Result<(), Rejection> {
    let awaited = Vec::from_iter(plan.cluster.iter().flat_map(|check| &check.queued_behind));
    for change in findings.unfinished().filter(|change| awaited.contains(&&change.name)) {
        let scope = Scope::of(change.footprint.as_ref());
        let mut differing = findings.groups.iter().flat_map(|group| group.differing.keys());
        if let Some(object) = differing.find(|name| scope.uses(name)) {
            let problem = sentence!(MigratedInScope { change: change.name, object });
            return Err(findings.rejection(&problem).hint(findings.migrate_others()));
        }
    }
    Ok(())
}

/// Instead of the first step of each part, the nodes that are ahead show that they still are.
fn prove_history(steps: &mut [Step]) {
    for part in BTreeSet::from_iter(steps.iter().map(|step| step.part.clone())) {
        let own = Vec::from_iter(steps.iter().filter(|step| step.part == part));
        let proof = Recorded::by(&own).and_then(|recorded| recorded.proof());
        let first = steps.iter_mut().filter(|step| step.part == part).find_map(|step| step.ahead.as_mut());
        if let Some((proof, ahead)) = proof.zip(first) {
            ahead.action = Action::Assert { assertions: vec![proof] };
        }
    }
}

/// Its footprint is empty: the drift that it ends must not block it, and nor must the changes that this drift blocks.
fn preliminary(findings: &Findings, name: &str, steps: Vec<Step>, why: &str) -> Plan {
    let (name, notes) = (free_name(name, &findings.cluster.changes), vec![Note::without_lines(why); steps.len()]);
    let change = Spec { footprint: Some(Footprint::default()), ..Spec::new(&name, findings.target.engine, steps) };
    Plan {
        assessed: findings.decisions(),
        preliminary: Some(Preliminary { awaited: Vec::from_iter(findings.awaited.clone()) }),
        ..Plan::of(name, lockstep_planner::Plan { notes, ..lockstep_planner::Plan::of(change) })
    }
}
