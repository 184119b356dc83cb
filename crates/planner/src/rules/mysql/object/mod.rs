//! Views, triggers, routines and events: what is no table and belongs to none, or hangs on one.

pub(crate) mod trigger;

use crate::draft::Drafts;
use crate::fold::mysql as fold;
use crate::rules::mysql::dialect::{RuleContext, step};
use crate::rules::mysql::lock::EXCLUSIVE;
use crate::rules::rule::{Planned, anywhere, nothing_at_all};
use crate::rules::strategy::removal;
use crate::wording::{hazard, notice, refusal};
use lockstep_core::Engine;
use lockstep_core::step::Phase;
use lockstep_sql::mysql::object::{CreateObject, CreateTrigger, DropObjects, ObjectKind};
use lockstep_sql::mysql::text::{self, quote};

/// Creates or replaces a view, routine, event or sequence.
pub(crate) fn create(rule: &mut RuleContext<'_>, object: &CreateObject) -> Planned {
    let (kind, name) = (object.kind.name(), &fold::object::resolve(rule.catalog, object.kind, &object.name));
    let old = rule.object(kind, name);
    let verb = if object.or_replace { "CREATE OR REPLACE" } else { "CREATE" };
    let revert = match &old {
        Some(_) if object.if_not_exists => return Ok(nothing_at_all(notice!(Exists { kind, name }))),
        Some(old) => Some(in_mode(rule.target.engine, old, again(rule, kind, old))),
        None if object.or_replace && !rule.catalog.is_complete => rule.revert_of(kind, name)?,
        None => Some(vec![dropping(kind, name)]),
    };
    fold::object::create(rule.catalog, object)?;
    let forward = format!("{verb} {}", object.definition);
    let draft = step(format!("create {kind} {name}"), Phase::Expand, forward.clone(), revert)
        .makes(kind, name, None)
        .defining_view((object.kind == ObjectKind::View).then_some(forward))
        .why("No client uses a new object yet. An existing object is replaced in one statement.");
    let had_definer = object.names_definer || old.is_some();
    let hazards = [
        had_definer.then(|| hazard!(AgentIsDefiner { kind, name })),
        (object.kind == ObjectKind::Event).then(|| hazard!(EventRuns { name })),
    ];
    Ok(anywhere(vec![draft]).with_hazards(hazards.into_iter().flatten()))
}

/// The statement that puts the catalog's object in the place of what is there.
fn again(rule: &RuleContext<'_>, kind: &str, definition: &str) -> String {
    let definition = text::executable(without_mode(definition));
    let replaces = kind == "view" || !rule.is_mysql();
    let lacks_it = replaces && !definition.to_uppercase().starts_with("CREATE OR REPLACE");
    if lacks_it { definition.replacen("CREATE ", "CREATE OR REPLACE ", 1) } else { definition }
}

fn dropping(kind: &str, name: &str) -> String {
    format!("DROP {} {}", kind.to_uppercase(), quote(name))
}

/// What the catalog says behind a definition that was not created in the default mode.
const MODE: &str = " (sql_mode ";

fn without_mode(definition: &str) -> &str {
    definition.split(MODE).next().unwrap_or(definition)
}

/// Runs `create` in the mode of the catalog's `definition`: an object keeps the mode in which it was created.
fn in_mode(engine: Engine, definition: &str, create: String) -> Vec<String> {
    let Some((_, mode)) = definition.rsplit_once(MODE) else { return vec![create] };
    let mode = text::literal(mode.trim_end_matches(')'));
    if engine == Engine::Mariadb {
        return vec![format!("SET STATEMENT sql_mode = {mode} FOR {create}")];
    }
    let set = format!("SET @lockstep_mode = @@sql_mode, sql_mode = {mode}");
    vec![set, create, "SET sql_mode = @lockstep_mode".to_owned()]
}

pub(crate) fn create_trigger(rule: &mut RuleContext<'_>, create: &CreateTrigger) -> Planned {
    let CreateTrigger { object, table, text, .. } = create;
    let name = &object.name;
    match fold::trigger::table_of(rule.catalog, name) {
        Some(_) if object.if_not_exists => return Ok(nothing_at_all(notice!(Exists { kind: "trigger", name }))),
        Some(_) => return Err(refusal!(TriggerTaken { name })),
        None => fold::trigger::create(rule.catalog, create)?,
    }
    let verb = if object.or_replace { "CREATE OR REPLACE" } else { "CREATE" };
    let forward = format!("{verb} TRIGGER {} {text}", quote(name));
    let draft =
        step(format!("create trigger {name} on {table}"), Phase::Expand, forward, dropping("trigger", name))
            .holds(table, EXCLUSIVE)
            .makes("trigger", name, Some(table))
            .why("Only the catalog changes; existing rows are not affected.");
    let is_in_use = rule.statement.is_of_upgrade() && !rule.catalog.is_created_here(table);
    Ok(anywhere(vec![draft])
        .with_hazards(is_in_use.then(|| hazard!(TriggerFiresForAll { table })))
        .with_hazards(object.names_definer.then(|| hazard!(AgentIsDefiner { kind: "trigger", name }))))
}

pub(crate) fn drop_all(
    rule: &mut RuleContext<'_>,
    DropObjects { kind, names, if_exists }: &DropObjects,
) -> Planned {
    let may_skip = *if_exists && rule.catalog.is_complete;
    let drop = |written: &String| {
        let name = &fold::object::resolve(rule.catalog, *kind, written);
        let known = match kind {
            ObjectKind::Trigger => fold::trigger::table_of(rule.catalog, name),
            _ => rule.object(kind.name(), name),
        };
        let drafts = match kind {
            _ if may_skip && known.is_none() => Ok(nothing_at_all(notice!(Absent { kind: kind.name(), name }))),
            ObjectKind::Trigger => drop_trigger(rule, name, known),
            _ => Ok(drop_one(rule, kind.name(), name, known)),
        };
        drafts.inspect(|_| fold::object::remove(rule.catalog, *kind, name))
    };
    names.iter().map(drop).collect()
}

fn drop_one(rule: &RuleContext<'_>, kind: &'static str, name: &str, old: Option<String>) -> Drafts {
    // The server's own print of an event says no more whether it was on.
    let old = old.filter(|old| kind != "event" || !old.contains(" ON COMPLETION "));
    let back = old.map(|old| in_mode(rule.target.engine, &old, text::executable(without_mode(&old))));
    let back = rule.statement.directed_revert().or(back);
    let is_lost = back.is_none();
    let dropped = step(format!("drop {kind} {name}"), Phase::Contract, dropping(kind, name), back);
    anywhere(vec![
        removal::do_without(format!("{kind} {name}")),
        dropped.why("No remaining client needs the object."),
    ])
    .drop_object(kind, name, None)
    .with_hazards((!is_lost && kind != "sequence").then(|| hazard!(AgentIsDefiner { kind, name })))
    .with_hazards(is_lost.then(|| hazard!(ObjectLost { object: format!("{kind} {name}") })))
}

fn drop_trigger(rule: &RuleContext<'_>, name: &str, table: Option<String>) -> Planned {
    let drop = dropping("trigger", name);
    let Some(table) = table else {
        let revert = rule.revert_of("trigger", name)?;
        let dropped = step(format!("drop trigger {name}"), Phase::Expand, drop, revert);
        return Ok(anywhere(vec![dropped.why("The trigger no longer fires.")]));
    };
    let back = trigger::restoring(rule.target.engine, &rule.catalog.schema.tables[&table], &table, name);
    let back = rule.statement.directed_revert().unwrap_or(back);
    let dropped = step(format!("drop trigger {name} of {table}"), Phase::Expand, drop, back)
        .holds(&table, EXCLUSIVE)
        .drops_object("trigger", name, Some(&table))
        .why("The trigger no longer fires; existing rows are not affected.");
    Ok(anywhere(vec![dropped]).with_hazard(hazard!(RollbackNeedsDefiner { name })))
}
