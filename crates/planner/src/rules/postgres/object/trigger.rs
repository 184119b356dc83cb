//! Triggers of the application.

use crate::catalog::trigger::State;
use crate::rules::postgres::object::{NOTED, expand};
use crate::rules::postgres::prelude::*;

pub(crate) fn create(rule: &mut Rule<'_>, mut words: Reader<'_>) -> Planned {
    let (trigger, found) = rule.name_and_table(&mut words, "ON")?;
    let sql = syntax::qualified(&rule.statement.sql, "ON")?;
    let tokens = lex(&sql);
    let replacing = Reader::new(&tokens).after("CREATE OR REPLACE");
    let revert = match found.table.triggers.get(&trigger) {
        // From PostgreSQL 14 on.
        Some(old) if replacing.is_some() => {
            restored(&found, &trigger, &format!("CREATE OR REPLACE{}", &old["CREATE".len()..]))
        }
        Some(_) => return Err(refusal!(TriggerExists(trigger, found))),
        None => vec![found.name.on_table("DROP TRIGGER", &trigger)],
    };
    let definition = replacing.map_or_else(|| sql.clone(), |rest| format!("CREATE{}", rest.tail()));
    rule.table_mut(&found).triggers.insert(trigger.clone(), definition);
    let why = "From here on it fires for every client, whatever release it is of.";
    let step =
        expand(format!("trigger {trigger} of {found}"), sql, revert, why).holds(&found, SHARE_ROW_EXCLUSIVE);
    Ok(anywhere(vec![step.makes("trigger", &trigger, Some(&found.name.key()))])
        .with_hazards((!found.is_new).then(|| hazard!(TriggerFiresForAll(found)))))
}

pub(crate) fn drop(rule: &mut Rule<'_>, mut words: Reader<'_>) -> Planned {
    let if_exists = words.word("IF EXISTS");
    let (trigger, found) = rule.name_and_table(&mut words, "ON")?;
    words.cascade()?;
    match found.table.triggers.get(&trigger) {
        Some(_) => Ok(without(rule, &found, &trigger)),
        None if if_exists => Ok(nothing_at_all(hazard!(Absent("trigger", format!("{trigger} of {found}"))))),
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
pub(crate) fn without(rule: &mut Rule<'_>, found: &Found, trigger: &str) -> Drafts {
    let revert = rule.table_mut(found).triggers.remove(trigger).map(|old| restored(found, trigger, &old));
    let phase = if found.is_new { Phase::Expand } else { Phase::Contract };
    let drop = found.name.on_table("DROP TRIGGER", trigger);
    let step = found.ddl(format!("drop trigger {trigger} of {found}"), phase, drop, revert);
    let why = "From here on it fires for nobody: what it did, clients must do themselves.";
    anywhere(vec![step.drops_object("trigger", trigger, Some(&found.name.key())).why(why)])
}

/// No client says a trigger's name.
pub(crate) fn alter(rule: &mut Rule<'_>, mut words: Reader<'_>) -> Planned {
    let (from, found) = rule.name_and_table(&mut words, "ON")?;
    let to = words.after("RENAME TO").ok_or(Refused::UnknownAlterTrigger)?.last_name()?;
    let triggers = &mut rule.table_mut(&found).triggers;
    if let Some(definition) = triggers.remove(&from) {
        let head = |name: &str| format!("TRIGGER {} ", as_printed(name));
        triggers.insert(to.clone(), definition.replacen(&head(&from), &head(&to), 1));
    }
    let rename = |from: &str, to: &str| found.name.on_table("ALTER TRIGGER", from) + " RENAME TO " + &q(to);
    let why = "No client says a trigger's name. Triggers fire in the order of their names.";
    let step = expand(format!("rename trigger {from} of {found}"), rename(&from, &to), rename(&to, &from), why);
    let lock = if found.is_new { SHARE_ROW_EXCLUSIVE } else { ACCESS_EXCLUSIVE };
    Ok(anywhere(vec![step.holds(&found, lock).can_follow_release()]))
}

/// ENABLE and DISABLE TRIGGER.
pub(crate) fn switched(rule: &mut Rule<'_>, found: &Found, words: Reader<'_>, after: State) -> Planned {
    let (written, trigger, table) = (words.text(), words.last_name()?, found.name.key());
    let before = match rule.table_mut(found).triggers.get_mut(&trigger) {
        Some(definition) => State::split(&std::mem::replace(definition, after.mark(definition))).1,
        // ALL and USER.
        None if after == State::Enabled => State::Disabled,
        None => State::Enabled,
    };
    let say = |state: State| found.name.alter(format!("{} TRIGGER {written}", state.keywords()));
    let step = expand(format!("trigger {written} of {found}"), say(after), say(before), NOTED);
    let (fires, stops) = (hazard!(TriggerFiresForAll(found)), hazard!(TriggersOff(written, found)));
    let (step, hazard) = match after {
        State::Enabled => (step.makes("trigger", &trigger, Some(&table)), fires),
        State::Disabled => (step.drops_object("trigger", &trigger, Some(&table)), stops),
        State::Always => (step, fires),
        State::Replica => (step, stops),
    };
    Ok(on(found, vec![step.holds(found, SHARE_ROW_EXCLUSIVE)]).with_hazards((!found.is_new).then_some(hazard)))
}
