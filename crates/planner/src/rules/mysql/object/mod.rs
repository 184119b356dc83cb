//! Views, triggers, routines and events: what is no table and belongs to none, or hangs on one.

pub(crate) mod trigger;

use crate::rules::mysql::prelude::*;
use crate::rules::mysql::refused;

const KINDS: [&str; 6] = ["view", "trigger", "procedure", "function", "event", "sequence"];

/// What is made: its kind, its name, and where its name and all behind it begin.
struct Made<'a> {
    kind: &'static str,
    name: String,
    or_replace: bool,
    if_not_exists: bool,
    names_definer: bool,
    rest: Reader<'a>,
    /// From the kind's word on.
    definition: String,
}

fn made<'a>(mut reader: Reader<'a>) -> Result<Made<'a>, Refused> {
    let or_replace = reader.word("or replace");
    // ALGORITHM, DEFINER, SQL SECURITY, AGGREGATE may stand before the kind.
    let before = reader.take_until(&KINDS);
    let kind = reader.one_of(&KINDS).ok_or(Unreadable)?;
    let if_not_exists = reader.word("if not exists");
    let definition = format!("{}{} {}", options(before), kind.to_uppercase(), reader.text());
    let (name, names_definer) = (table_name(&mut reader)?, before.find(&["definer"]).is_some());
    Ok(Made { kind, name, or_replace, if_not_exists, names_definer, rest: reader, definition })
}

/// What stands between CREATE and the kind, without the definer: whom an object belongs to is no part of a schema.
fn options(before: Reader<'_>) -> String {
    let words = before.text().to_lowercase();
    let has = |word: &str| words.contains(word);
    let options = [
        (has("algorithm") && has("merge"), "ALGORITHM=MERGE "),
        (has("algorithm") && has("temptable"), "ALGORITHM=TEMPTABLE "),
        (has("invoker"), "SQL SECURITY INVOKER "),
        (has("aggregate"), "AGGREGATE "),
    ];
    options.into_iter().filter_map(|(is_given, option)| is_given.then_some(option)).collect()
}

pub(crate) fn create(rule: &mut Rule<'_>, reader: Reader<'_>) -> Planned {
    match made(reader) {
        Err(Unreadable) => refused::of_server(reader.after("or replace").unwrap_or(reader), "CREATE"),
        Ok(made) if made.kind == "trigger" => trigger(rule, &made),
        made => of_kind(rule, &made?),
    }
}

fn of_kind(rule: &mut Rule<'_>, made: &Made<'_>) -> Planned {
    let Made { kind, name, .. } = made;
    let old = rule.object(kind, name);
    let verb = if made.or_replace { "CREATE OR REPLACE" } else { "CREATE" };
    let revert = match &old {
        Some(_) if made.if_not_exists => return Ok(nothing_at_all(hazard!(Exists(kind, name)))),
        Some(_) if !made.or_replace => return Err(refusal!(NeedsReplace(kind, name))),
        Some(old) => Some(in_mode(rule.target.engine, old, again(rule, kind, old))),
        None if made.or_replace && !rule.catalog.is_complete => rule.revert_of(kind, name)?,
        None => Some(vec![dropping(kind, name)]),
    };
    rule.catalog.put_object(kind, name, format!("CREATE {}", made.definition));
    let draft = step(format!("{kind} {name}"), Phase::Expand, format!("{verb} {}", made.definition), revert)
        .makes(kind, name, None)
        .why("Nobody uses what was not there; what takes the place of another is exchanged in one statement.");
    let had_definer = made.names_definer || old.is_some();
    let hazards = [
        had_definer.then(|| hazard!(AgentIsDefiner(kind, name))),
        (*kind == "event").then(|| hazard!(EventRuns(name))),
    ];
    Ok(anywhere(vec![draft]).with_hazards(hazards.into_iter().flatten()))
}

/// The statement that puts the catalog's object in the place of what is there.
fn again(rule: &Rule<'_>, kind: &str, definition: &str) -> String {
    let definition = text::executable(without_mode(definition));
    let replaces = kind == "view" || !rule.is_mysql();
    let lacks_it = replaces && !definition.to_uppercase().starts_with("CREATE OR REPLACE");
    if lacks_it { definition.replacen("CREATE ", "CREATE OR REPLACE ", 1) } else { definition }
}

fn dropping(kind: &str, name: &str) -> String {
    format!("DROP {} {}", kind.to_uppercase(), q(name))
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

fn trigger(rule: &mut Rule<'_>, made: &Made<'_>) -> Planned {
    let (name, mut rest) = (&made.name, made.rest);
    let timing = rest.one_of(&["BEFORE", "AFTER"]).ok_or(Unreadable)?;
    let event = rest.one_of(&["INSERT", "UPDATE", "DELETE"]).ok_or(Unreadable)?;
    let when = format!("{timing} {event}");
    rest.expect("on")?;
    let table = &table_name(&mut rest)?;
    rest.expect("for each row")?;
    match table_of_trigger(rule, name) {
        Some(_) if made.if_not_exists => return Ok(nothing_at_all(hazard!(Exists("trigger", name)))),
        Some(_) => return Err(refusal!(TriggerTaken(name))),
        None if rule.lacks_table(table) => return Err(refusal!(NoTable(table))),
        None if rule.has_table(table) => trigger::add(rule.table_mut(table), name, &when, rest),
        None => {}
    }
    let verb = if made.or_replace { "CREATE OR REPLACE" } else { "CREATE" };
    let create = format!("{verb} TRIGGER {} {}", q(name), made.rest.text());
    let draft = step(format!("trigger {name} of {table}"), Phase::Expand, create, dropping("trigger", name))
        .holds(table, EXCLUSIVE)
        .makes("trigger", name, Some(table))
        .why("The server notes it; rows that are there are not looked at.");
    Ok(anywhere(vec![draft]).with_hazards(made.names_definer.then(|| hazard!(AgentIsDefiner("trigger", name)))))
}

/// The table that has this trigger.
fn table_of_trigger(rule: &Rule<'_>, name: &str) -> Option<String> {
    let mut tables = rule.catalog.schema.tables.iter();
    tables.find(|(_, known)| known.triggers.contains_key(name)).map(|(table, _)| table.clone())
}

/// What is dropped, behind DROP.
pub(crate) fn dropped(rule: &mut Rule<'_>, mut reader: Reader<'_>) -> Planned {
    let Some(kind) = reader.one_of(&KINDS) else { return refused::of_server(reader, "DROP") };
    let may_skip = reader.word("if exists") && rule.catalog.is_complete;
    let drop = |name: &String| {
        let known = if kind == "trigger" { table_of_trigger(rule, name) } else { rule.object(kind, name) };
        match kind {
            _ if may_skip && known.is_none() => Ok(nothing_at_all(hazard!(Absent(kind, name)))),
            "trigger" => drop_trigger(rule, name, known),
            _ => Ok(drop_one(rule, kind, name, known)),
        }
    };
    table_names(&mut reader)?.iter().map(drop).collect()
}

fn drop_one(rule: &mut Rule<'_>, kind: &'static str, name: &str, old: Option<String>) -> Drafts {
    rule.catalog.drop_object(kind, name);
    // The server's own print of an event says no more whether it was on.
    let old = old.filter(|old| kind != "event" || !old.contains(" ON COMPLETION "));
    let back = old.map(|old| in_mode(rule.target.engine, &old, text::executable(without_mode(&old))));
    let back = rule.statement.directed_revert().or(back);
    let is_lost = back.is_none();
    let dropped = step(format!("drop {kind} {name}"), Phase::Contract, dropping(kind, name), back);
    anywhere(vec![removal::do_without(format!("{kind} {name}")), dropped.why("No client is left that needs it.")])
        .drop_object(kind, name, None)
        .with_hazards((!is_lost && kind != "sequence").then(|| hazard!(AgentIsDefiner(kind, name))))
        .with_hazards(is_lost.then_some(Hazard::ObjectLost))
}

fn drop_trigger(rule: &mut Rule<'_>, name: &str, table: Option<String>) -> Planned {
    let drop = dropping("trigger", name);
    let Some(table) = table else {
        let revert = rule.revert_of("trigger", name)?;
        let dropped = step(format!("drop trigger {name}"), Phase::Expand, drop, revert);
        return Ok(anywhere(vec![dropped.why("It does no more from here on.")]));
    };
    let back = trigger::remove(rule.target.engine, rule.table_mut(&table), &table, name);
    let back = rule.statement.directed_revert().unwrap_or(back);
    let dropped = step(format!("drop trigger {name} of {table}"), Phase::Expand, drop, back)
        .holds(&table, EXCLUSIVE)
        .drops_object("trigger", name, Some(&table))
        .why("It does no more from here on; rows that are there are not looked at.");
    Ok(anywhere(vec![dropped]).with_hazard(hazard!(RollbackNeedsDefiner(name))))
}

/// ALTER VIEW is CREATE OR REPLACE VIEW; others are refused.
pub(crate) fn alter(rule: &mut Rule<'_>, reader: Reader<'_>) -> Planned {
    match made(reader) {
        Ok(made) if made.kind == "view" => of_kind(rule, &Made { or_replace: true, ..made }),
        Ok(made) if made.kind != "trigger" => Err(refusal!(AlterRoutine(made.kind.to_uppercase()))),
        Ok(_) | Err(Unreadable) => refused::of_server(reader, "ALTER"),
        Err(refusal) => Err(refusal),
    }
}
