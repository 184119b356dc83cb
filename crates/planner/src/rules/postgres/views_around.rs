//! Views that a file drops, only to change the type of a column and create them again. They are exchanged in the transaction of the
//! swap, so they are never missing.

use crate::draft::{Draft, Drafts, Effect, Object, Swap};
use crate::fold::postgres::syntax::lex;
use crate::rules::postgres::column::altered;
use crate::rules::postgres::dialect::RuleContext;
use crate::rules::postgres::swap::{self, AroundSwap};
use crate::rules::rule::Planned;
use crate::script::ScriptStatement;
use lockstep_core::step::{ClientRequirement, Phase};
use lockstep_sql::postgres::{self as sql, ColumnChange, ObjectChange, ObjectKind};
use lockstep_sql::token::Token;

/// Plans the first of some statements, and returns how many it has taken together.
pub(super) type PlanNext = fn(&mut RuleContext<'_>, &[ScriptStatement]) -> (usize, Planned);

/// How many statements belong together, and their steps. `None`, with the catalog unchanged, if they are planned one by one.
pub(super) fn plan(
    rule: &mut RuleContext<'_>,
    rest: &[ScriptStatement],
    plan_next: PlanNext,
) -> Option<(usize, Drafts)> {
    let (drops, rest) = run_of(rest, drops_views);
    let (alters, rest) =
        run_of(rest, |statement| matches!(statement.parsed(), Some(sql::Statement::AlterTable(_))));
    let (creates, _) = run_of(rest, defines_view);
    if drops.is_empty() || creates.is_empty() || !alters.iter().any(changes_type) {
        return None;
    }

    let mut catalog = rule.catalog.clone();
    let mut trial = RuleContext { catalog: &mut catalog, ..*rule };
    let dropping = planned(&mut trial, drops, plan_next)?;
    trial.catalog.exchanged_views = dropped(&dropping).into_iter().map(|view| view.name.clone()).collect();
    let altering = planned(&mut trial, alters, plan_next)?;
    trial.catalog.exchanged_views.clear();
    let creating = planned(&mut trial, creates, plan_next)?;

    // At a swap, `*` would include the hidden column.
    let is_catalog_only = steps_of(&altering).iter().all(|draft| matches!(draft.swap, None | Some(Swap::InPlace)));
    if !is_catalog_only && creates.iter().any(takes_all_columns) {
        return None;
    }
    let steps = steps(&dropping, &altering, &creating)?;
    *rule.catalog = catalog;
    let all: Drafts = dropping.into_iter().chain(altering).chain(creating).collect();
    Some((drops.len() + alters.len() + creates.len(), Drafts { steps, columns: None, ..all }))
}

pub(super) fn run_of(
    statements: &[ScriptStatement],
    belongs: impl Fn(&ScriptStatement) -> bool,
) -> (&[ScriptStatement], &[ScriptStatement]) {
    statements.split_at(statements.iter().take_while(|statement| belongs(statement)).count())
}

fn drops_views(statement: &ScriptStatement) -> bool {
    matches!(statement.parsed(), Some(sql::Statement::DropObjects(drop)) if drop.kind == ObjectKind::View)
}

fn changes_type(statement: &ScriptStatement) -> bool {
    let Some(sql::Statement::AlterTable(alter)) = statement.parsed() else { return false };
    alter.actions.iter().filter_map(altered).any(|(_, change)| matches!(change, ColumnChange::SetType { .. }))
}

fn takes_all_columns(statement: &ScriptStatement) -> bool {
    let may_precede_columns = |token: &Token| {
        ["select", "distinct", "all"].iter().any(|word| token.is_word(word))
            || [",", ".", ")"].iter().any(|one| token.is_symbol(one))
    };
    lex(&statement.sql).windows(2).any(|pair| may_precede_columns(&pair[0]) && pair[1].is_symbol("*"))
}

/// True for CREATE VIEW, and for what gives a view its owner, rights and comments.
fn defines_view(statement: &ScriptStatement) -> bool {
    match statement.parsed() {
        Some(sql::Statement::CreateObject(create)) => create.object.kind == ObjectKind::View,
        Some(sql::Statement::AlterObject(alter)) => {
            alter.object.kind == ObjectKind::View && matches!(alter.change, ObjectChange::SetOwner(_))
        }
        Some(sql::Statement::Privileges(_) | sql::Statement::Comment(_)) => true,
        _ => false,
    }
}

pub(super) fn planned(
    rule: &mut RuleContext<'_>,
    mut rest: &[ScriptStatement],
    plan_next: PlanNext,
) -> Option<Vec<Drafts>> {
    let mut all = Vec::new();
    while !rest.is_empty() {
        let (taken, drafts) = plan_next(rule, rest);
        all.push(drafts.ok()?);
        rest = &rest[taken..];
    }
    Some(all)
}

fn steps_of(drafts: &[Drafts]) -> Vec<Draft> {
    drafts.iter().flat_map(|drafts| drafts.steps.clone()).collect()
}

fn dropped(dropping: &[Drafts]) -> Vec<&Object> {
    let effects = dropping.iter().flat_map(|drafts| &drafts.steps).filter_map(|draft| draft.effect.as_ref());
    effects.filter_map(|effect| if let Effect::Drops(view) = effect { Some(view) } else { None }).collect()
}

fn steps(dropping: &[Drafts], altering: &[Drafts], creating: &[Drafts]) -> Option<Vec<Draft>> {
    let (drops, creates, views) = (steps_of(dropping), steps_of(creating), dropped(dropping));
    let are_all_back = views.iter().all(|view| creates.iter().any(|draft| draft.made() == Some(view)));
    let first = views.first().filter(|_| are_all_back && creates.iter().all(is_early))?;
    let more = if views.iter().all(|view| view == first) { "" } else { " and more" };
    let exchange = |verb: &str, phase, swaps: &[Draft]| {
        swap::fused(format!("{verb} {first}{more}"), phase, &[&drops[..], swaps, &creates[..]].concat())
    };

    let (mut early, mut in_place, mut replaced) = (Vec::new(), AroundSwap::default(), AroundSwap::default());
    for column in altering.iter().flat_map(|drafts| drafts.steps.chunk_by(|_, next| next.begins.is_none())) {
        match column.iter().find_map(|draft| draft.swap.as_ref()) {
            Some(Swap::InPlace) => in_place.add(column.to_vec())?,
            Some(_) => replaced.add(column.to_vec())?,
            None if column.iter().all(is_early) => {
                early.extend(column.iter().map(|draft| Draft { begins: None, ..draft.clone() }))
            }
            None => return None,
        }
    }
    // The new release needs the new views, and they work on the old columns if these only get more room.
    let only_widens = replaced.swaps.iter().all(|swap| swap.step.can_follow_release);
    if in_place.swaps.len() + replaced.swaps.len() == 0 || (!only_widens && !in_place.swaps.is_empty()) {
        return None;
    }

    let mut steps = early;
    if only_widens {
        let step = exchange("replace", Phase::Expand, &in_place.swaps)?;
        let step = step.why("The old views are dropped and the new views created in one transaction.");
        steps.push(step.awaits_approval("running releases must work with the new views"));
        steps.extend(in_place.after());
    }
    if !replaced.swaps.is_empty() {
        let mut step = exchange("swap the columns of", Phase::Contract, &replaced.swaps)?;
        step.step.can_follow_release = only_widens;
        steps.extend(replaced.before());
        steps.push(step.why("The views move to the new columns in the same transaction as the swap."));
        steps.extend(replaced.after());
    }
    Some(steps)
}

fn is_early(draft: &Draft) -> bool {
    draft.step.requires == ClientRequirement::Nothing && draft.step.phase < Phase::SwitchWrites
}
