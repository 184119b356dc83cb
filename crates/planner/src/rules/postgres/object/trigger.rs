//! Triggers of the application.

use crate::catalog::trigger::State;
use crate::draft::Drafts;
use crate::fold::postgres as fold;
use crate::name::quote;
use crate::rules::postgres::dialect::{ACCESS_EXCLUSIVE, RuleContext, SHARE_ROW_EXCLUSIVE, TableInfo};
use crate::rules::postgres::object::{NOTED, expand};
use crate::rules::rule::{Planned, anywhere, nothing_at_all, on};
use crate::wording::{hazard, notice, refusal};
use lockstep_core::step::Phase;
use lockstep_sql::postgres::{CreateTrigger, TableObject};

pub(crate) fn create(rule: &mut RuleContext<'_>, create: &CreateTrigger) -> Planned {
    let (trigger, found) = (&create.trigger.name, rule.table_of(&create.trigger)?);
    let revert = match found.table.triggers.get(trigger) {
        // From PostgreSQL 14 on.
        Some(old) if create.or_replace => {
            restored(&found, trigger, &format!("CREATE OR REPLACE{}", &old["CREATE".len()..]))
        }
        _ => vec![found.name.on_table("DROP TRIGGER", trigger)],
    };

    fold::trigger::put(rule.catalog, &found.name, create)?;
    let why = "From this step on, the trigger fires for the clients of every release.";
    let step = expand(format!("create trigger {trigger} on {found}"), create.sql.clone(), revert, why)
        .holds(&found, SHARE_ROW_EXCLUSIVE);
    Ok(anywhere(vec![step.makes("trigger", trigger, Some(&found.name.key()))])
        .with_hazards((!found.is_new).then(|| hazard!(TriggerFiresForAll { table: found }))))
}

pub(crate) fn drop(rule: &mut RuleContext<'_>, dropped: &TableObject, if_exists: bool) -> Planned {
    let (trigger, found) = (&dropped.name, rule.table_of(dropped)?);
    match found.table.triggers.get(trigger) {
        Some(_) => Ok(without(rule, &found, trigger)),
        None if if_exists => {
            Ok(nothing_at_all(notice!(Absent { kind: "trigger", name: format!("{trigger} of {found}") })))
        }
        None => Err(refusal!(NoTrigger { trigger, table: found })),
    }
}

/// The statements that create a trigger of the catalog, in its state.
fn restored(found: &TableInfo, trigger: &str, definition: &str) -> Vec<String> {
    let (create, state) = State::split(definition);
    let switch = found.name.alter_part(&format!("{} TRIGGER", state.keywords()), trigger);
    [create.to_owned()].into_iter().chain((state != State::Enabled).then_some(switch)).collect()
}

/// Takes away a trigger that is known.
pub(crate) fn without(rule: &mut RuleContext<'_>, found: &TableInfo, trigger: &str) -> Drafts {
    let revert =
        fold::trigger::remove(rule.catalog, &found.name, trigger).map(|old| restored(found, trigger, &old));
    let phase = if found.is_new { Phase::Expand } else { Phase::Contract };
    let drop = found.name.on_table("DROP TRIGGER", trigger);
    let step = found.ddl(format!("drop trigger {trigger} of {found}"), phase, drop, revert);
    let why = "The trigger no longer fires: clients must do its work themselves.";
    anywhere(vec![step.drops_object("trigger", trigger, Some(&found.name.key())).why(why)])
}

/// No client says a trigger's name.
pub(crate) fn rename(rule: &mut RuleContext<'_>, renamed: &TableObject, to: &str) -> Planned {
    let (from, found) = (&renamed.name, rule.table_of(renamed)?);
    fold::trigger::rename(rule.catalog, &found.name, from, to);
    let rename = |from: &str, to: &str| found.name.on_table("ALTER TRIGGER", from) + " RENAME TO " + &quote(to);
    let why = "No client statement names a trigger. Triggers fire in the order of their names.";
    let step = expand(format!("rename trigger {from} of {found}"), rename(from, to), rename(to, from), why);
    let lock = if found.is_new { SHARE_ROW_EXCLUSIVE } else { ACCESS_EXCLUSIVE };
    Ok(anywhere(vec![step.holds(&found, lock).can_follow_release()]))
}

/// ENABLE and DISABLE TRIGGER. `written` is its name, ALL or USER; the last two have no `name`.
pub(crate) fn switch(
    rule: &mut RuleContext<'_>,
    found: &TableInfo,
    name: Option<&str>,
    written: &str,
    after: State,
) -> Planned {
    let (trigger, table) = (name.unwrap_or(written), found.name.key());
    let say = |state: State| found.name.alter(format!("{} TRIGGER {written}", state.keywords()));
    let switched = found.table.triggers.iter().filter(|(own, _)| name.is_none_or(|name| name == *own));
    let mut revert = Vec::from_iter(switched.map(|(own, definition)| {
        found.name.alter_part(&format!("{} TRIGGER", State::split(definition).1.keywords()), own)
    }));
    fold::trigger::set_state(rule.catalog, &found.name, name, after);
    // The catalog lacks the triggers of foreign keys, which are taken to be enabled.
    match name {
        None => revert.insert(0, say(State::Enabled)),
        Some(_) if !revert.is_empty() => {}
        Some(_) => revert.push(say(if after == State::Enabled { State::Disabled } else { State::Enabled })),
    }
    let verb = after.keywords().to_lowercase();
    let step = expand(format!("{verb} trigger {written} of {found}"), say(after), revert, NOTED);
    let (fires, stops) =
        (hazard!(TriggerFiresForAll { table: found }), hazard!(TriggersOff { triggers: written, table: found }));
    let (step, hazard) = match after {
        State::Enabled => (step.makes("trigger", trigger, Some(&table)), fires),
        State::Disabled => (step.drops_object("trigger", trigger, Some(&table)), stops),
        State::Always => (step, fires),
        State::Replica => (step, stops),
    };
    Ok(on(found, vec![step.holds(found, SHARE_ROW_EXCLUSIVE)]).with_hazards((!found.is_new).then_some(hazard)))
}
