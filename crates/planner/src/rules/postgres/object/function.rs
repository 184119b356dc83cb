//! Functions and triggers.

use crate::catalog::trigger::State;
use crate::rules::postgres::column::types;
use crate::rules::postgres::object::{self, expand};
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::references::calls;
use sqlparser::ast::{
    ArgMode, CreateFunction, CreateTrigger, DropBehavior, DropFunction, DropTrigger, FunctionDesc,
    OperateFunctionArg,
};

pub(crate) fn create(rule: &mut Rule<'_>, create: &CreateFunction) -> Planned {
    let name = Name::of(&create.name)?;
    let key = signature(rule, &name, create.args.as_deref().unwrap_or_default());
    let sql = object::qualified(&rule.statement.sql, "FUNCTION", &create.name, &name)?;
    let revert = match rule.object("function", &key) {
        Some(_) if !create.or_replace => return Err(refusal!(NeedsReplace("function", key))),
        Some(old) => Some(vec![old]),
        None if create.or_replace && !rule.catalog.is_complete => {
            rule.statement.revert_or(refusal!(UnknownPrevious("function", key)))?
        }
        None => Some(vec![drop_sql(&name, &key)]),
    };
    let again = if create.or_replace { sql.clone() } else { sql.replacen("CREATE", "CREATE OR REPLACE", 1) };
    object::put(rule, "function", &key, again);
    let why = "A function is looked up each time that it is called: the one before and this one must both suit every client.";
    Ok(anywhere(vec![expand(format!("function {key}"), sql, revert, why).makes("function", &key, None)]))
}

fn drop_sql(name: &Name, key: &str) -> String {
    let arguments = key.find('(').map_or("()", |at| &key[at..]);
    format!("DROP FUNCTION {}{arguments}", name.sql())
}

/// As `regprocedure` prints it.
fn signature(rule: &Rule<'_>, name: &Name, arguments: &[OperateFunctionArg]) -> String {
    let given = arguments.iter().filter(|argument| argument.mode != Some(ArgMode::Out));
    let types = given.map(|argument| {
        let printed = types::printed(rule.catalog, &argument.data_type);
        // Lengths do not count in a signature.
        printed.split('(').next().unwrap_or(&printed).to_owned()
    });
    format!("{name}({})", types.collect::<Vec<_>>().join(","))
}

/// The signature of a function that a statement names, with or without its arguments.
pub(crate) fn key(rule: &Rule<'_>, name: &Name, described: &FunctionDesc) -> String {
    described.args.as_ref().map_or_else(|| only_one(rule, name), |arguments| signature(rule, name, arguments))
}

pub(crate) fn drop(rule: &mut Rule<'_>, dropped: &DropFunction) -> Planned {
    let mut all = Drafts::default();
    for described in &dropped.func_desc {
        let name = Name::of(&described.name)?;
        let key = key(rule, &name, described);
        let old = rule.object("function", &key);
        if dropped.if_exists && old.is_none() && rule.catalog.is_complete {
            all.append(nothing_at_all(hazard!(Absent("function", key))));
            continue;
        }
        // A function with arguments is no trigger's.
        let triggers = if key.ends_with("()") { triggers_of(rule, &name) } else { Vec::new() };
        for (table, trigger) in triggers {
            let found = rule.found_named(table)?;
            if dropped.drop_behavior != Some(DropBehavior::Cascade) {
                return Err(refusal!(FunctionOfTrigger(trigger, found, key)));
            }
            all.append(without_trigger(rule, &found, &trigger));
        }
        let forward = drop_sql(&name, &key);
        let drafts = object::dropping(rule, &format!("function {key}"), forward, old.map(|old| vec![old]))
            .drop_object("function", &key, None);
        rule.catalog.drop_object("function", &key);
        all.append(drafts);
    }
    Ok(all)
}

/// Triggers that call a function: their tables and their names.
fn triggers_of(rule: &Rule<'_>, function: &Name) -> Vec<(Name, String)> {
    let tables = rule.catalog.schema.tables.iter().filter_map(|(key, table)| Some((Name::from_key(key)?, table)));
    let of_table = |(table, known): (Name, &Table)| {
        let triggers = known.triggers.iter().filter(|(_, definition)| calls(definition, function));
        triggers.map(|(trigger, _)| (table.clone(), trigger.clone())).collect::<Vec<_>>()
    };
    tables.flat_map(of_table).collect()
}

/// The signature of the only function of this name.
fn only_one(rule: &Rule<'_>, name: &Name) -> String {
    let head = format!("{name}(");
    let mut keys = rule.catalog.objects("function").map(|(key, _)| key);
    keys.find(|key| key.starts_with(&head)).cloned().unwrap_or_else(|| format!("{head})"))
}

pub(crate) fn create_trigger(rule: &mut Rule<'_>, create: &CreateTrigger) -> Planned {
    let found = rule.found(&create.table_name)?;
    let trigger = name::parts(&create.name).pop().unwrap_or_default();
    let sql = object::qualified(&rule.statement.sql, " ON ", &create.table_name, &found.name)
        .or_else(|_| object::qualified(&rule.statement.sql, "ON", &create.table_name, &found.name))?;
    let drop = format!("DROP TRIGGER {} ON {}", q(&trigger), found.sql());
    let revert = match found.table.triggers.get(&trigger) {
        // From PostgreSQL 14 on.
        Some(old) if create.or_replace => {
            restored(&found, &trigger, &old.replacen("CREATE TRIGGER", "CREATE OR REPLACE TRIGGER", 1))
        }
        Some(_) => return Err(refusal!(TriggerExists(trigger, found))),
        None => vec![drop],
    };
    let definition = sql.replacen("OR REPLACE ", "", 1);
    rule.table_mut(&found).triggers.insert(trigger.clone(), definition);
    let why = "From here on it fires for every client, whatever release it is of.";
    let step = expand(format!("trigger {trigger} of {found}"), sql, revert, why)
        .holds(&found, SHARE_ROW_EXCLUSIVE)
        .makes("trigger", &trigger, Some(&found.name.key()));
    Ok(anywhere(vec![step]).touching([&found]))
}

pub(crate) fn drop_trigger(rule: &mut Rule<'_>, dropped: &DropTrigger) -> Planned {
    let table =
        dropped.table_name.as_ref().ok_or_else(|| refusal!(TableOmitted("trigger", "DROP TRIGGER ... ON")))?;
    let found = rule.found(table)?;
    let trigger = name::parts(&dropped.trigger_name).pop().unwrap_or_default();
    match found.table.triggers.get(&trigger) {
        Some(_) => Ok(without_trigger(rule, &found, &trigger)),
        None if dropped.if_exists => Ok(nothing_at_all(hazard!(AbsentFrom("trigger", trigger, found)))),
        None => Err(refusal!(NoTrigger(trigger, found))),
    }
}

/// The statements that create a trigger of the catalog, in its state.
fn restored(found: &Found, trigger: &str, definition: &str) -> Vec<String> {
    let (create, state) = State::split(definition);
    let switch = found.name.alter_part(&format!("{} TRIGGER", state.keywords()), trigger);
    [create.to_owned()].into_iter().chain((state != State::Enabled).then_some(switch)).collect()
}

/// Takes away a trigger that is known.
fn without_trigger(rule: &mut Rule<'_>, found: &Found, trigger: &str) -> Drafts {
    let old = rule.table_mut(found).triggers.remove(trigger);
    let forward = vec![format!("DROP TRIGGER {} ON {}", q(trigger), found.sql())];
    let name = format!("drop trigger {trigger} of {found}");
    let phase = if found.is_new { Phase::Expand } else { Phase::Contract };
    let mut step = found
        .ddl(&name, phase, forward, old.map(|old| restored(found, trigger, &old)))
        .drops_object("trigger", trigger, Some(&found.name.key()))
        .why("From here on it fires for nobody: what it did, clients must do themselves.");
    step.step.needs_approval = !found.is_new;
    anywhere(vec![step]).touching([&found])
}
