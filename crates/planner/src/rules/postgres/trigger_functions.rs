//! A column that a trigger's function uses is renamed or dropped, and the next statements replace that function.
//!
//! For a drop, the function is replaced first. For a rename, it is replaced in the transaction that exchanges the two names.

use crate::draft::{Draft, Drafts, Role, statements_of};
use crate::fold::postgres::syntax::lex;
use crate::rules::postgres::dialect::RuleContext;
use crate::rules::postgres::swap;
use crate::rules::postgres::views_around::{PlanNext, planned, run_of};
use crate::script::ScriptStatement;
use crate::wording::hazard;
use lockstep_core::step::Phase;
use lockstep_sql::postgres::{self as sql, TableAction};
use lockstep_sql::token::Reader;

/// How many statements belong together, and their steps. `None`, with the catalog unchanged, if they are planned one by one.
pub(super) fn plan(
    rule: &mut RuleContext<'_>,
    rest: &[ScriptStatement],
    plan_next: PlanNext,
) -> Option<(usize, Drafts)> {
    let (column, later) = rest.split_at(1);
    let Some(sql::Statement::AlterTable(alter)) = column[0].parsed() else { return None };
    let renamed = match &alter.actions[..] {
        [TableAction::RenameColumn { from, .. }] => Some(from),
        actions if actions.iter().all(|action| matches!(action, TableAction::DropColumn { .. })) => None,
        _ => return None,
    };
    let (functions, _) = run_of(later, replaces_trigger_function);
    if functions.is_empty()
        || plan_next(&mut RuleContext { catalog: &mut rule.catalog.clone(), ..*rule }, rest).1.is_ok()
    {
        return None;
    }

    let mut catalog = rule.catalog.clone();
    let mut trial = RuleContext { catalog: &mut catalog, ..*rule };
    let mut replacing: Drafts = planned(&mut trial, functions, plan_next)?.into_iter().collect();
    trial.catalog.exchanges_triggers = renamed.is_some();
    let mut altering = plan_next(&mut trial, rest).1.ok()?;
    trial.catalog.exchanges_triggers = false;

    if let Some(column) = renamed {
        altering
            .replaces_late
            .extend(replacing.steps.iter().filter_map(Draft::made).map(|made| made.name.clone()));
        let replace = swap::fused(String::new(), Phase::Contract, &std::mem::take(&mut replacing.steps))?;
        let exchange = altering.steps.iter_mut().find(|draft| draft.role == Some(Role::Hiding))?;
        exchange.extend(statements_of(&replace.step.forward), statements_of(replace.step.revert.as_ref()?));
        exchange.require(replace.step.preconditions);
        altering.warn(hazard!(TriggerChangesLater { column }));
    }
    *rule.catalog = catalog;
    Some((1 + functions.len(), [replacing, altering].into_iter().collect()))
}

pub(super) fn replaces_trigger_function(statement: &ScriptStatement) -> bool {
    let is_replacement =
        matches!(statement.parsed(), Some(sql::Statement::CreateObject(create)) if create.or_replace);
    is_replacement && Reader::new(&lex(&statement.sql)).find(&["RETURNS trigger"]).is_some()
}
