//! An upgrade in which some files run as written: the other files are planned in runs, and the plans are joined.
//!
//! Deliberately absent: any rule for a statement. What such a file does, only its [`Trial`] shows.

mod file;
mod foreign_keys;
mod refusal;
#[cfg(test)]
mod tests;
mod verdict;

pub(crate) use file::WrittenFile;
pub(crate) use refusal::first_refusal;

use crate::catalog::Catalog;
use crate::plan::{self, Error, Gap, Note, Plan, SubscriberSql, Target};
use crate::script::{Script, ScriptStatement};
use crate::wording::message;
use lockstep_core::as_written::Trial;
use lockstep_core::change::Spec;
use lockstep_core::footprint::{CLAIMS_MAX, Claim, Footprint};
use lockstep_core::step::ClientRequirement;
use lockstep_core::upgrade::steps_before_deployment;
use lockstep_core::{Engine, Step};

/// Plans the statements of an upgrade. `written` are those of its files that run as written.
pub(crate) fn plan(
    target: Target,
    name: &str,
    script: &Script,
    written: &[WrittenFile<'_>],
    catalog: &mut Catalog,
) -> Result<Plan, Error> {
    let file_of = |statement: &ScriptStatement| {
        written.iter().position(|file| statement.line.file.as_deref() == Some(file.change.file.shown.as_str()))
    };
    let (before, mut joined) = (catalog.clone(), Joined::new(name, target.engine));
    for statements in script.statements.chunk_by(|one, next| file_of(one) == file_of(next)) {
        match file_of(&statements[0]).map(|position| &written[position]) {
            Some(file) => {
                file.plans(target, statements, catalog)?.into_iter().for_each(|plan| joined.append(plan));
                file.change.trial.iter().for_each(|trial| move_on(catalog, trial));
            }
            None => joined.append(plan_statements(target, name, statements, catalog)?),
        }
    }
    if joined.plan.change.steps.is_empty() && joined.late.is_empty() {
        joined.append(plan_statements(target, name, &[], catalog)?);
    }

    let mut plan = Plan { left_out: script.left_out.clone(), skips: script.skips.clone(), ..joined.finish() };
    if target.engine == Engine::Postgres && written.iter().all(|file| file.change.trial.is_some()) {
        plan.subscriber_sql = SubscriberSql::of(&plan.change.steps, &plan.statements, &before, catalog);
    }
    plan.checked(name)
}

fn plan_statements(
    target: Target,
    name: &str,
    statements: &[ScriptStatement],
    catalog: &mut Catalog,
) -> Result<Plan, Error> {
    let script = Script { statements: statements.to_vec(), ..Script::default() };
    catalog.has_no_journals = true;
    let plan = plan::plan_script(target, name, name, &script, catalog);
    catalog.has_no_journals = false;
    plan
}

/// Gives the catalog the schema that a file has left on a copy.
fn move_on(catalog: &mut Catalog, trial: &Trial) {
    let template = catalog.schema.template().map(str::to_owned);
    *catalog = std::mem::take(catalog).with_schema(trial.schema.clone(), trial.facts.clone());
    template.iter().for_each(|template| catalog.schema.set_template(template));
}

/// Plans, one after the other. The steps that follow the deployment wait until the end, unless a later plan depends on them.
struct Joined {
    /// Without the `late` steps.
    plan: Plan,
    late: Vec<(Step, Note)>,
    /// Of the plans that those belong to.
    late_footprint: Option<Footprint>,
}

impl Joined {
    fn new(name: &str, engine: Engine) -> Self {
        let change = Spec { footprint: Some(Footprint::default()), ..Spec::new(name, engine, Vec::new()) };
        Self { plan: Plan::of(change), late: Vec::new(), late_footprint: Some(Footprint::default()) }
    }

    fn append(&mut self, Plan { change, notes, statements, mut gaps, .. }: Plan) {
        let mut early = Vec::from_iter(change.steps.iter().cloned().zip(notes));
        let late = early.split_off(steps_before_deployment(&change.steps));
        if let Some((_, first)) = early.first()
            && !Footprint::are_apart(self.late_footprint.as_ref(), change.footprint.as_ref())
        {
            let waiting = self.late.iter().find(|(step, _)| step.requires != ClientRequirement::Nothing);
            // After the file's own gap, which no directive closes.
            if let Some(((step, _), line)) = waiting.zip(first.lines.first()) {
                gaps.push(Gap::new(line.clone(), &message!(GapCause FollowsEarlierFiles { step: step.name })));
            }
            self.end_late_steps();
        }
        if !late.is_empty() {
            self.late_footprint = union(self.late_footprint.take(), change.footprint.clone());
        }
        self.extend(early);
        self.late.extend(late);
        self.plan.change.footprint = union(self.plan.change.footprint.take(), change.footprint);
        self.plan.statements.extend(statements);
        self.plan.gaps.extend(gaps);
    }

    fn end_late_steps(&mut self) {
        let late = std::mem::take(&mut self.late);
        self.extend(late);
        self.late_footprint = Some(Footprint::default());
    }

    fn extend(&mut self, steps: Vec<(Step, Note)>) {
        for (step, note) in steps {
            self.plan.change.steps.push(step);
            self.plan.notes.push(note);
        }
    }

    fn finish(mut self) -> Plan {
        self.end_late_steps();
        plan::settle_housekeeping(self.plan.change.steps.iter_mut());
        plan::settle_names(&mut self.plan.change.steps);
        self.plan
    }
}

/// The later plan was made against a copy, so it has seen nothing of the nodes.
fn union(earlier: Option<Footprint>, later: Option<Footprint>) -> Option<Footprint> {
    let (mut claims, later) = (earlier?.claims, later?);
    if claims.is_empty() {
        return Some(later);
    }
    for claim in later.claims {
        match claims.iter_mut().find(|known| known.object == claim.object) {
            Some(known) if claim.writes => {
                *known =
                    Claim { seen: known.seen.take().filter(|_| known.writes), removes: claim.removes, ..claim }
            }
            Some(_) => {}
            None => claims.push(Claim { seen: None, ..claim }),
        }
    }
    claims.sort_by(|one, other| (!one.writes, &one.object).cmp(&(!other.writes, &other.object)));
    (claims.len() <= CLAIMS_MAX).then_some(Footprint { claims })
}
