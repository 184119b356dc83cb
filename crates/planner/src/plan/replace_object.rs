//! A file that drops an object and makes it again means to change it. Both happen together: in between, requests would fail, and what a
//! trigger or a constraint does would not be done.

use crate::draft::{Draft, Drafts, Effect, Object, Role, add_missing, one_by_one, statements_of};
use crate::name;
use crate::plan::Redefinition;
use crate::plan::arrange::merge;
use crate::plan::drafting::Refusals;
use crate::plan::exchanged_keys;
use crate::plan::narrowed_view::Narrowing;
use crate::script::{Directive, ScriptStatement};
use crate::wording::{hazard, refusal};
use lockstep_core::Engine;
use lockstep_core::step::{Action, ClientRequirement, Phase, Step};
use std::mem::take;

/// Makes one step of the steps that drop an object and those that make it again; names as a hazard what cannot be joined.
///
/// Refuses, with the line of the drop, to leave a table without a policy or trigger for as long as a Contract step waits.
pub(super) fn join(
    engine: Engine,
    drafted: &mut [(&ScriptStatement, Drafts)],
    narrowing: impl Fn(&Draft) -> Option<Narrowing>,
) -> Result<(), Refusals> {
    let mut steps: Vec<(usize, Draft)> = Vec::new();
    for number in 0..drafted.len() {
        for mut draft in take(&mut drafted[number].1.steps) {
            draft.statements.insert(number);
            let about = steps_about(drafted, &steps, &draft);
            if let Some(first) = about.first() {
                drafted[number].1.protects = Some(steps[*first].0);
            }
            match about.last().copied().filter(|at| can_host(&steps[*at..])) {
                Some(at) => merge(&mut steps[at].1, draft),
                None => steps.push((number, draft)),
            }
        }
    }
    exchanged_keys::excuse_successors(drafted, &steps);
    let mut at = 0;
    while at < steps.len() {
        let narrowing_among = |group: &[(usize, Draft)]| {
            let is_vouched_for = group.iter().any(|(number, _)| drafted[*number].0.says(&Directive::Compatible));
            group.iter().filter_map(|(_, draft)| narrowing(draft)).max().filter(|_| !is_vouched_for)
        };
        if let Some(end) = end(&steps[at..]) {
            let narrowing = narrowing_among(&steps[at..=at + end]);
            exchanged_keys::excuse(drafted, &steps[at..=at + end]);
            let made = steps[at..=at + end].iter().filter_map(|(_, draft)| draft.made());
            let redefined = Vec::from_iter(made.cloned());
            let (last, group) = (steps[at + end].0, steps.drain(at..=at + end).map(|(_, draft)| draft).collect());
            let mut exchange = exchanged(engine, group);
            if let Some(narrowing) = narrowing {
                narrowing.postpone(&mut exchange);
                // The new release reads the old query meanwhile. A rehearsal that finds other rows still stops the plan.
                let (statement, drafts) = &mut drafted[last];
                let shared = redefined.iter().filter(|_| statement.is_of_upgrade());
                shared.for_each(|what| drafts.warn(hazard!(DefinitionShared { what })));
            } else if exchange.step.needs_approval {
                drafted[last]
                    .1
                    .redefines
                    .extend(redefined.into_iter().map(|object| Redefinition::Code(object.name)));
            }
            steps.insert(at, (last, exchange));
        } else if let Some(narrowing) = narrowing_among(&steps[at..=at])
            && engine != Engine::Postgres
            && !steps[..at].iter().any(|(_, earlier)| dropped(earlier) == steps[at].1.made())
        {
            // Unlike PostgreSQL's, MySQL's CREATE OR REPLACE VIEW may take columns away.
            narrowing.postpone(&mut steps[at].1);
        } else if let Some(object) = dropped(&steps[at].1)
            && let Some(gap) = steps[at..].iter().position(|(_, draft)| succeeds(draft, &steps[at].1))
        {
            let waits = |draft: &Draft| draft.step.phase == Phase::Contract && draft.effect.is_none();
            let is_long = steps[at..at + gap].iter().skip(1).any(|(_, draft)| waits(draft));
            if is_long && ["policy", "trigger"].contains(&object.kind) {
                return Err((drafted[steps[at].0].0.line.clone(), refusal!(AbsentForDays { object })).into());
            }
            let hazard = hazard!(AbsentMeanwhile { object, line: drafted[steps[at + gap].0].0.line });
            // What would block the new view or function must not show only when the old one is gone.
            let mut needed = steps[at + gap].1.step.preconditions.clone();
            needed.retain(|_| ["view", "function"].contains(&object.kind));
            let draft = &mut steps[at].1;
            add_missing(&mut draft.step.preconditions, needed);
            if draft.step.forward != Action::Nothing {
                *draft = draft.clone().awaits_decision(hazard.clone());
            }
            add_missing(&mut drafted[steps[at].0].1.hazards, [hazard]);
        }
        at += 1;
    }
    for (number, draft) in steps {
        drafted[number].1.steps.push(draft);
    }
    Ok(())
}

/// For a step that protects a new object: the positions of the steps that create or change the object.
fn steps_about(drafted: &[(&ScriptStatement, Drafts)], steps: &[(usize, Draft)], draft: &Draft) -> Vec<usize> {
    let Some(Effect::Protects(name)) = &draft.effect else { return Vec::new() };
    let is_about = |(number, earlier): &(usize, Draft)| {
        drafted[*number].1.touches.contains(name) || earlier.made().is_some_and(|made| made.name == *name)
    };
    (0..steps.len()).filter(|at| is_about(&steps[*at])).collect()
}

/// True when a change of rights can overtake these steps, and join the first.
fn can_host(steps: &[(usize, Draft)]) -> bool {
    let may_bear_on_it = |role| matches!(role, Some(Role::Opaque | Role::SchemaRights));
    let Step { phase, forward, .. } = &steps[0].1.step;
    let fits = *phase == Phase::Expand && matches!(forward, Action::Statements { transactional: true, .. });
    fits && !steps.iter().any(|(_, later)| may_bear_on_it(later.role))
}

fn dropped(draft: &Draft) -> Option<&Object> {
    match &draft.effect {
        Some(Effect::Drops(object)) if !draft.is_of_own => Some(object),
        _ => None,
    }
}

/// True when a step creates the object. A function may come back with other parameters, and still serve the same calls.
fn recreates(draft: &Draft, old: &Object) -> bool {
    let called =
        |object: &Object| (object.kind == "function").then(|| object.name.split('(').next().map(str::to_owned));
    draft.made().is_some_and(|new| new == old || (called(old).is_some() && called(new) == called(old)))
}

/// True when a step creates what `drop` drops, or another foreign key between the same tables.
fn succeeds(draft: &Draft, drop: &Draft) -> bool {
    draft.made().zip(dropped(drop)).is_some_and(|(new, old)| {
        new == old || (drop.parent.is_some() && draft.parent == drop.parent && new.table == old.table)
    })
}

/// The last step of the exchange that begins here, if any. An exchange recreates all that it drops, and does nothing else.
fn end(steps: &[(usize, Draft)]) -> Option<usize> {
    let mut owed = vec![dropped(&steps.first()?.1)?];
    let is_attribute = |draft: &Draft| matches!(draft.role, Some(Role::Attribute | Role::SchemaRights));
    // All of its statements are transactional, or none.
    let mut mode = None;
    for (position, (_, draft)) in steps.iter().enumerate() {
        if let Some(object) = dropped(draft) {
            steps[position..].iter().find(|(_, draft)| recreates(draft, object))?;
            owed.push(object);
        }
        owed.retain(|object| !recreates(draft, object));
        let fits = match draft.step.forward {
            Action::Statements { transactional, .. } => *mode.get_or_insert(transactional) == transactional,
            _ => draft.step.forward == Action::Nothing,
        };
        if !fits || (draft.effect.is_none() && !is_attribute(draft)) {
            return None;
        }
        if owed.is_empty() {
            // Without the rights, indexes or rows that the file gives it next, requests would fail.
            let attributes = steps[position + 1..].iter().take_while(|(_, draft)| is_attribute(draft));
            return Some(position + attributes.count());
        }
    }
    None
}

fn exchanged(engine: Engine, mut group: Vec<Draft>) -> Draft {
    group.retain(|draft| draft.step.forward != Action::Nothing);
    let mut names: Vec<String> = group.iter().filter_map(Draft::made).map(Object::to_string).collect();
    names.dedup();
    // Requests of running releases may name a column, or expect a type, that it had before.
    let asks = |draft: &Draft| dropped(draft).is_some_and(|object| ["view", "function"].contains(&object.kind));
    let has_way_back = group.iter().all(|draft| draft.step.revert.is_some());
    let needs_approval = group.iter().any(|draft| draft.step.needs_approval && (asks(draft) || !has_way_back));
    if lockstep_sql::is_mysql(engine) {
        exchange_by_statement(engine, &mut group);
    }
    let mut drafts = group.into_iter();
    let mut joined = drafts.next().unwrap_or_else(|| Draft::new("", Phase::Expand, Action::Nothing, None));
    drafts.for_each(|draft| merge(&mut joined, draft));
    joined.approves.clear();
    let step = &mut joined.step;
    step.name = format!("replace {}", names[0]);
    if names.len() > 1 {
        step.name.push_str(&format!(" and {} more", names.len() - 1));
    }
    (step.phase, step.requires, step.needs_approval) = (Phase::Expand, ClientRequirement::Nothing, needs_approval);
    if needs_approval {
        "the running release must work with the new definition".clone_into(&mut step.approval_reason);
    }
    match &mut step.revert {
        revert if !has_way_back => *revert = None,
        Some(Action::Statements { statements, .. }) if engine != Engine::Sqlite => join_alter_table(statements),
        _ => {}
    }
    (joined.joins, joined.effect, joined.index, joined.finish) = (false, None, None, None);
    joined.ends_access = None;
    joined.why("The old object is dropped and the new object created in one step, so no client finds it missing.")
}

/// A constraint of PostgreSQL is exchanged in one statement, where a way back runs one statement after the other.
fn join_alter_table(statements: &mut Vec<String>) {
    let (drop, add) = (" DROP CONSTRAINT ", " ADD CONSTRAINT ");
    for at in (1..statements.len()).rev() {
        if let Some((before, _)) = statements[at - 1].split_once(drop)
            && let Some((after, added)) = statements[at].split_once(add)
            && before == after
            && before.starts_with("ALTER TABLE ")
        {
            statements[at - 1] = format!("{},{add}{added}", statements[at - 1]);
            statements.remove(at);
        }
    }
}

/// MariaDB and MySQL have no transactions for DDL: there one statement replaces an object, and a foreign key is never without a twin.
fn exchange_by_statement(engine: Engine, group: &mut [Draft]) {
    let none = || one_by_one(Vec::new());
    for from in 0..group.len() {
        let Some(object) = dropped(&group[from]).cloned() else { continue };
        let Some(to) = group.iter().position(|draft| draft.made() == Some(&object)) else { continue };
        let (drop, add) = (group[from].step.clone(), group[to].step.clone());
        if object.kind == "constraint" {
            let beside = |dropping: &Action, adding: &Action| keep_beside(&object, dropping, adding);
            let forward = beside(&drop.forward, &add.forward);
            let revert = add.revert.as_ref().zip(drop.revert.as_ref()).and_then(|(drop, add)| beside(drop, add));
            if let (Some(forward), Some(revert)) = (forward, revert) {
                (group[from].step.forward, group[to].step.forward) = (none(), forward);
                (group[from].step.revert, group[to].step.revert) = (Some(none()), Some(revert));
            }
        } else if engine == Engine::Mariadb || object.kind == "view" {
            (group[from].step.forward, group[to].step.forward) = (none(), replacing(add.forward));
            (group[from].step.revert, group[to].step.revert) = (drop.revert.map(replacing), Some(none()));
        }
    }
}

fn replacing(action: Action) -> Action {
    let Action::Statements { mut statements, transactional } = action else { return action };
    for statement in &mut statements {
        if !statement.to_uppercase().contains("CREATE OR REPLACE ") {
            *statement = statement.replacen("CREATE ", "CREATE OR REPLACE ", 1);
        }
    }
    Action::Statements { statements, transactional }
}

/// A twin of the new foreign key stays in force while the old key is dropped and the new one is added.
fn keep_beside(Object { name, .. }: &Object, drop: &Action, add: &Action) -> Option<Action> {
    let (drop, add) = (statements_of(drop), statements_of(add));
    let (own, beside) = (name::backquote(name), name::backquote(&format!("lockstep_{name}")));
    let renamed = |statements: &[String]| -> Vec<String> {
        statements.iter().map(|statement| statement.replacen(&own, &beside, 1)).collect()
    };
    let is_short = name.chars().count() + "lockstep_".len() <= 64;
    let statements = [&renamed(add), drop, add, &renamed(&drop[..1])].concat();
    is_short.then(|| one_by_one(statements))
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_function_gets_another_parameter_in_one_step() {
        let create =
            |more| format!("CREATE FUNCTION pay(a int{more}) RETURNS int LANGUAGE sql AS $$ SELECT a $$;");
        let change = format!("DROP FUNCTION pay(int); {}", create(", b int DEFAULT 0"));
        assert_eq!(crate::plan::postgres_steps(&create(""), &change).unwrap().len(), 1);
    }

    #[test]
    fn a_view_is_never_without_its_rights() {
        let change =
            "DROP VIEW v; CREATE VIEW v AS SELECT 2 AS a; COMMENT ON VIEW v IS 'x'; GRANT SELECT ON v TO shop";
        assert_eq!(crate::plan::postgres_steps("CREATE VIEW v AS SELECT 1 AS a", change).unwrap().len(), 1);
    }

    #[test]
    fn a_policy_is_exchanged_in_one_step_with_a_revert() {
        let schema = "CREATE TABLE users (id bigint PRIMARY KEY); CREATE POLICY own ON users USING (id > 0);";
        let change = "DROP POLICY own ON users; CREATE POLICY own ON users USING (id > 1);";
        let steps = crate::plan::postgres_steps(schema, change).unwrap();
        assert_eq!(steps.len(), 1);
        assert!(steps[0].revert.is_some());
    }
}
