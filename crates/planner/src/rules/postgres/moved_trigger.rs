//! A trigger is dropped, and its function replaced for other triggers. The new function may fail for the old trigger, so the statements
//! run in one transaction.

use crate::draft::{Drafts, Effect};
use crate::name;
use crate::rules::postgres::dialect::RuleContext;
use crate::rules::postgres::swap;
use crate::rules::postgres::trigger_functions::replaces_trigger_function;
use crate::rules::postgres::views_around::{PlanNext, planned, run_of};
use crate::script::ScriptStatement;
use crate::wording::hazard;
use lockstep_core::step::Phase;
use lockstep_sql::postgres as sql;

/// How many statements belong together, and their step. `None`, with the catalog unchanged, if they are planned one by one.
pub(super) fn plan(
    rule: &mut RuleContext<'_>,
    rest: &[ScriptStatement],
    plan_next: PlanNext,
) -> Option<(usize, Drafts)> {
    let drops =
        |statement: &ScriptStatement| matches!(statement.parsed(), Some(sql::Statement::DropTrigger { .. }));
    let creates =
        |statement: &ScriptStatement| matches!(statement.parsed(), Some(sql::Statement::CreateTrigger(_)));
    let (group, _) =
        run_of(rest, |statement| drops(statement) || creates(statement) || replaces_trigger_function(statement));
    if !drops(group.first()?) || !group.iter().any(replaces_trigger_function) {
        return None;
    }

    let mut catalog = rule.catalog.clone();
    let mut all: Drafts =
        planned(&mut RuleContext { catalog: &mut catalog, ..*rule }, group, plan_next)?.into_iter().collect();
    let made = || all.steps.iter().filter_map(|draft| draft.made());
    let functions =
        Vec::from_iter(made().filter(|made| made.kind == "function").map(|made| name::bare(&made.name)));
    let gone = all.steps.iter().find_map(|draft| {
        let Some(Effect::Drops(trigger)) = &draft.effect else { return None };
        let table = trigger.table.as_ref().filter(|_| made().all(|made| made != trigger))?;
        let definition = rule.catalog.schema.tables.get(table)?.triggers.get(&trigger.name)?;
        let calls_replaced = functions.iter().any(|function| name::has_word(definition, function));
        calls_replaced.then(|| hazard!(TriggersOff { triggers: trigger.name, table }))
    })?;

    let step = swap::fused(format!("replace the triggers of {}", functions[0]), Phase::Expand, &all.steps)?;
    all.steps = vec![step.why("The old trigger is dropped and its function replaced in one transaction.")];
    *rule.catalog = catalog;
    Some((group.len(), all.with_hazard(gone)))
}
