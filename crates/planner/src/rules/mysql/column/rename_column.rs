//! RENAME COLUMN: both names work until every client uses the new one.

use crate::rules::mysql::algorithm::{self, Algorithm};
use crate::rules::mysql::column::shadow::{self, Shadow};
use crate::rules::mysql::column::{self, New, Position, types};
use crate::rules::mysql::dialect::refuse_taken;
use crate::rules::mysql::prelude::*;
use crate::rules::mysql::text::with_columns;
use crate::rules::mysql::{apply_clause, schema, sync};

pub(crate) fn plan(rule: &mut Rule<'_>, found: &Found, from: &str, to: &str) -> Planned {
    let there = found.column(from)?.clone();
    if same(from, to) {
        let clause = |from: &str, to: &str| rule.rename(found, "COLUMN", from, to);
        let name = format!("rename {}", found.shown(from));
        let step = found
            .ddl(&name, Phase::Expand, clause(&there.name, to), clause(to, &there.name))
            .why("Names of columns have no case: no client can tell.");
        schema::rename_column(rule.table_mut(found), from, to);
        return Ok(on(found, vec![step]));
    }
    refuse_taken(found, to)?;
    // The column's own check names it.
    let old = New::of(&there);
    let check = old.check.as_deref().map(|check| with_columns(check, "", |name| same(name, from).then(|| q(to))));
    let new = New { name: to.to_owned(), check, ..old };
    beside(rule, found, &there, &new, &q(&there.name), &q(to))
}

/// The second column `new` (as it is to be in the end), the switches, and the end of the first. `using` gives `new` and `back` gives
/// the old form, over the columns of the row.
pub(crate) fn beside(
    rule: &mut Rule<'_>,
    found: &Found,
    there: &Column,
    new: &New,
    using: &str,
    back: &str,
) -> Planned {
    shadow::check(rule, found, there)?;
    refuse_unseen(found, [using, back])?;
    refuse_default_of_moment(found, there, new)?;
    for column in [&New::of(there), new].into_iter().filter(|column| column.not_null) {
        algorithm::refuse_copied_not_null(rule.target, &found.shown(&column.name), &column.data_type)?;
    }
    let position = new.position.clone().or_else(|| Some(Position::After(there.name.clone())));
    let new = &New { position, ..new.clone() };
    let both = Both::of(found, there, new);
    let carried = shadow::carried(found, &there.name, &new.name, |name| shadow::own(found, name))?;
    let kept = shadow::carried(found, &there.name, &there.name, str::to_owned)?;
    let is_plain = using == q(&there.name) && back == q(&new.name) && there.data_type == new.data_type;
    let triggers = triggers(rule.target.engine, found, there, new, &both, [using, back], is_plain);
    let shadow = |new: &New, using: &str, carried| Shadow {
        found,
        shown: found.shown(&new.name),
        new: New { default: None, ..new.clone() },
        using: using.to_owned(),
        // Not those without a value only: before the triggers are there, a client gives the column its default.
        only_where: match is_plain {
            true => format!("NOT {}", equal(&q(&new.name), using, &there.data_type)),
            false => format!("NOT ({} <=> {using})", q(&new.name)),
        },
        default: new.default.clone(),
        triggers: &triggers,
        carried,
        moving: None,
    };
    let (come, mut go) = (shadow(&both.new, using, &carried), shadow(&both.old, back, &kept));
    go.moving = new.on_update.is_some().then(|| new.name.clone());
    let shown_new = found.shown(&new.name);
    let differs = format!("NOT ({} <=> {using})", q(&new.name));
    let same_values = format!("every row has the same in {} and {}", new.name, there.name);
    let mut built = shadow::build(rule, &come)?;
    built.add.require(same_default(found, there, &both, using)?);
    if types::is_timestamp(&there.data_type) != types::is_timestamp(&new.data_type) {
        // In the hour that comes twice a year, two moments have one text.
        let offset = |moment: &str| {
            format!("TIMESTAMPDIFF(SECOND, {moment}, CONVERT_TZ({moment}, @@GLOBAL.time_zone, '+00:00'))")
        };
        let (winter, summer) = (offset("'2024-01-15 12:00:00'"), offset("'2024-07-15 12:00:00'"));
        let query = format!("SELECT @@GLOBAL.time_zone AS time_zone FROM DUAL WHERE NOT ({winter} <=> {summer})");
        built.add.require([assertion("the server's time zone has the same offset all year", query)]);
    }
    let compare = shadow_column::compare(&shown_new, found.no_row(same_values, differs)).goes_through(found.rows);
    let mut steps = built.introduce(compare, &shown_new);
    steps.extend(settled(rule, found, there, new, &both));
    let renamed = shadow::renamed(rule, found, &carried, &kept);
    steps.extend(retirement(rule, go, &both.old, is_plain, renamed)?);
    let (engine, position) = (rule.target.engine, None);
    schema::change_column(rule.table_mut(found), engine, &there.name, &New { position, ..new.clone() });
    Ok(removal::of_name(found, found.shown(&there.name), steps)
        .with_hazard(hazard!(TwoFormsBreakInsert(shown_new)))
        .with_hazards(untold(found, there, new, &both))
        .of_columns(&[&there.name, &new.name]))
}

/// Makes the old column invisible, and drops it later. It keeps its name: its triggers could not follow a rename in the same moment.
fn retirement(
    rule: &Rule<'_>,
    mut go: Shadow<'_>,
    old: &New,
    is_copy: bool,
    last: Option<Draft>,
) -> Result<Vec<Draft>, Refused> {
    if old.invisible || !column::can_be_invisible(rule.target) {
        let mut retired = shadow::build(rule, &go)?.retire();
        retired.drop =
            retired.drop.why("It cannot be hidden first: a rollback has to fill it again from the new column.");
        return Ok(retired.steps(last).collect());
    }
    let [hide, show] = [true, false].map(|invisible| {
        rule.alter(go.found, New { invisible, ..old.clone() }.modifying(), algorithm::catalog_only(rule.target))
    });
    let hide = removal::hiding(go.found, &go.shown, hide, show)
        .why("SELECT * no longer shows it. Statements that name it work until it is dropped.");
    go.new.invisible = true;
    let retired = shadow::build(rule, &go)?.retire();
    let retired = if is_copy { retired.of_hidden_copy() } else { retired };
    Ok(std::iter::once(hide).chain(retired.steps(last).map(Draft::housekeeping)).collect())
}

/// What a foreign key writes by itself, triggers do not see: nothing may follow from it.
fn refuse_unseen(found: &Found, expressions: [&str; 2]) -> Result<(), Refused> {
    for (name, key) in schema::foreign_keys(&found.table) {
        let is_used = |column: &&String| expressions.iter().any(|text| mentions(text, column));
        if let Some(column) = key.columns.iter().find(is_used).filter(|_| key.updates_rows()) {
            return Err(refusal!(DirectiveUsesCascade(name, found.shown(column))));
        }
    }
    Ok(())
}

/// What the text of a moment means goes by the time zone of the session, so no trigger can tell whether a client gave the column.
fn refuse_default_of_moment(found: &Found, there: &Column, new: &New) -> Result<(), Refused> {
    let is_text = |default: &String| types::is_stable(Some(default)) && !types::is_now(default);
    let is_moment = types::is_timestamp(&new.data_type);
    if !is_moment || new.not_null || !there.nullable || !new.default.as_ref().is_some_and(is_text) {
        return Ok(());
    }
    let (table, column) = (found.sql(), q(&there.name));
    Err(refusal!(TimestampDefault(found.shown(&there.name), table, column)))
}

/// Two names of one value have one default: whoever writes the default of the one would be taken for somebody who left it out.
pub(crate) fn refuse_other_default(
    target: Target,
    found: &Found,
    there: &Column,
    new: &New,
) -> Result<(), Refused> {
    let made = apply_clause::in_place(target, found, there, new);
    let plain = |default: &Option<String>| {
        let text = default.as_deref().unwrap_or_default().to_lowercase();
        text.replace(['(', ')', ' '], "")
    };
    if plain(&made.default) == plain(&there.default) {
        return Ok(());
    }
    let (table, column) = (found.sql(), q(&there.name));
    let default = new.default.as_ref().map_or("DROP DEFAULT".to_owned(), |value| format!("SET DEFAULT {value}"));
    Err(refusal!(RenameWithNewDefault(found.shown(&there.name), table, column, default)))
}

/// A directive must make the new default of the old one: else a client that says the new one would be taken for somebody who left it out.
fn same_default(found: &Found, there: &Column, both: &Both, using: &str) -> Result<Option<Assertion>, Refused> {
    let Some(new) = both.new.default.as_ref().filter(|_| using != q(&there.name)) else { return Ok(None) };
    let is_other = |column: &&Column| !same(&column.name, &there.name) && mentions(using, &column.name);
    if let Some(other) = found.table.columns.iter().find(is_other) {
        return Err(refusal!(DefaultOfSeveralColumns(found.shown(&both.new.name), other.name)));
    }
    let old = there.default.clone().unwrap_or_else(|| "NULL".to_owned());
    let using = with_columns(using, "", |name| same(name, &there.name).then(|| old.clone()));
    let name = format!("the default of {} is what the directive makes of that of {}", both.new.name, there.name);
    Ok(Some(assertion(name, format!("SELECT {new} AS new_default FROM DUAL WHERE NOT ({using} <=> {new})"))))
}

/// What the triggers cannot tell apart while both columns are there.
fn untold(found: &Found, there: &Column, new: &New, both: &Both) -> Vec<Hazard> {
    let (old, new_shown) = (found.shown(&there.name), found.shown(&new.name));
    let mut hazards = vec![hazard!(InsertOfBothNames(there.name, new.name))];
    hazards.extend(shadow::implicit_defaults(found));
    hazards.extend((!there.nullable && there.default.is_none()).then(|| hazard!(InsertSelectNeedsName(old))));
    hazards.extend((!types::is_stable(new.default.as_deref())).then(|| hazard!(OldNameIgnored(old))));
    if there.nullable && there.default.is_some() && both.new.default.is_none() {
        hazards.push(hazard!(ExplicitNullLost(old, new_shown)));
    }
    if new.comment.is_none() {
        hazards.push(hazard!(CommentLost(old, q(&there.name), q(&new.name))));
    }
    if Attributes::of(there).on_update.is_some() {
        hazards.push(hazard!(TimestampMoves(old, new_shown)));
    }
    hazards
}

/// The two columns as they are while both are there.
struct Both {
    /// May be NULL. A default it has only where it tells a value that was left out from NULL.
    new: New,
    /// As `there`, and may be NULL too, so that it can be left out in the end.
    old: New,
}

impl Both {
    fn of(found: &Found, there: &Column, new: &New) -> Self {
        let is_stable = types::is_stable(new.default.as_deref());
        let old = New::of(there);
        let is_moved = new.position != Some(Position::After(there.name.clone()));
        let original = schema::position(&found.table, &there.name);
        let new = New {
            not_null: false,
            default: new.default.clone().filter(|_| is_stable && !new.not_null && there.nullable),
            on_update: None,
            unique: false,
            primary: false,
            ..new.clone()
        };
        let old = New {
            not_null: false,
            default: old.default.clone().filter(|_| types::is_stable(old.default.as_deref())),
            on_update: None,
            position: Some(if is_moved { original } else { Position::After(new.name.clone()) }),
            ..old
        };
        Self { new, old }
    }
}

/// What can stand on one of the two only, or can be so only when clients are off the old one: NOT NULL, defaults that are another for
/// every row, what the server writes by itself.
fn settled(rule: &Rule<'_>, found: &Found, there: &Column, new: &New, both: &Both) -> Option<Draft> {
    let clause = |new: &New, old: &New| format!("{}, {}", new.modifying(), old.modifying());
    let clauses = [clause(new, &both.old), clause(&both.new, &New::of(there))];
    if clauses[0] == clauses[1] {
        return None;
    }
    let is_catalog_only = !new.not_null && there.nullable;
    let algorithm = if is_catalog_only { algorithm::catalog_only(rule.target) } else { Algorithm::Inplace };
    let why = "No client is left that needs the old form: it may be left out from here on, and the new one is what it is to be.";
    let name = format!("settle {}", found.shown(&new.name));
    let draft = rule.altering(found, name, Phase::Contract, clauses, [algorithm; 2]);
    let mut draft = draft.goes_through(found.rows.filter(|_| !is_catalog_only)).role(Role::Hiding).why(why);
    draft.require(new.not_null.then(|| found.no_null(&new.name)));
    // No trigger can tell a volatile default from a value that a client gave.
    let is_stable = types::is_stable(new.default.as_deref());
    (draft.step.restores_at_once, draft.step.needs_approval) = (is_catalog_only && is_stable, !is_stable);
    Some(draft)
}

/// Whichever form a client writes, the other follows.
fn triggers(
    engine: Engine,
    found: &Found,
    there: &Column,
    last: &New,
    both: &Both,
    [using, back]: [&str; 2],
    is_plain: bool,
) -> sync::Triggers {
    let mut with = found.clone();
    with.table.columns.push(Column { name: both.new.name.clone(), ..there.clone() });
    let (old, new) = (format!("NEW.{}", q(&there.name)), format!("NEW.{}", q(&both.new.name)));
    let (using, back) = (sync::over_new(&with, using), sync::over_new(&with, back));
    let Initial { mut declaration, mut is_left_out } = Initial::of(&found.table, &both.new, "lockstep_default");
    if last.default != both.new.default && types::is_stable(last.default.as_deref()) {
        // The new column gets its default while clients can still name the old one.
        let [of_new, of_old] = [(last, "lockstep_new"), (&both.old, "lockstep_old")]
            .map(|(column, variable)| Initial::of(&found.table, column, variable));
        declaration = format!("{declaration}{}{}", of_new.declaration, of_old.declaration);
        is_left_out = format!(
            "{is_left_out} OR ({} AND {old} IS NOT NULL AND NOT ({}))",
            of_new.is_left_out, of_old.is_left_out
        );
    }
    let agree = equal(&new, &using, &both.new.data_type);
    let can_shift = sync::can_shift(engine, &there.data_type, &both.new.data_type);
    let (set_new, set_old) = (sync::assign(&new, &using, can_shift), sync::assign(&old, &back, can_shift));
    let on_insert = format!(
        "BEGIN {declaration}IF {is_left_out} THEN {set_new}; ELSEIF NOT {agree} THEN {set_old}; END IF; END"
    );
    let (old_before, new_before) = (format!("OLD.{}", q(&there.name)), format!("OLD.{}", q(&both.new.name)));
    let is_kept = |now: &str, before: &str, data_type| match can_shift {
        true => equal(&sync::moment(now), &sync::moment(before), data_type),
        false => equal(now, before, data_type),
    };
    let new_is_kept = is_kept(&new, &new_before, &both.new.data_type);
    let old_is_kept = is_kept(&old, &old_before, &there.data_type);
    // Rows that a backfill has not reached, and does not find again when their key changes; it goes either way. With a default, one that
    // is without a value may be so on purpose.
    let has_default = both.new.default.is_some() || both.old.default.is_some();
    let unfilled = if is_plain && !has_default {
        format!(
            " ELSEIF {new} IS NULL AND {old} IS NOT NULL THEN {set_new}; \
             ELSEIF {old} IS NULL AND {new} IS NOT NULL THEN {set_old};"
        )
    } else {
        String::new()
    };
    // A batch may have written the same local time, but another moment: then the column that it has read is right.
    let [after_new, after_old] = match can_shift {
        true => [[&set_new, &set_old], [&set_old, &set_new]]
            .map(|[again, other]| format!("IF {agree} THEN {again}; ELSE {other}; END IF")),
        false => [format!("IF NOT {agree} THEN {set_old}; END IF"), set_new],
    };
    let on_update = format!(
        "BEGIN IF NOT {new_is_kept} THEN {after_new}; ELSEIF NOT {old_is_kept} THEN {after_old};{unfilled} END IF; END"
    );
    sync::triggers(found, "sync", &there.name, &on_update, &on_insert)
}

/// What a trigger finds in a column that was left out. `0.1` is no value of a `float`, and 'é' has other bytes in other characters: only
/// a variable of the column's own type holds just what the column gets.
struct Initial {
    /// A condition on the row NEW.
    is_left_out: String,
    declaration: String,
}

impl Initial {
    fn of(table: &Table, column: &New, variable: &str) -> Self {
        let (written, data_type) = (format!("NEW.{}", q(&column.name)), &column.data_type);
        let Some(default) = &column.default else {
            // A column that is NOT NULL and was left out reads as NULL here, too.
            return Self { is_left_out: format!("{written} IS NULL"), declaration: String::new() };
        };
        let (name, digits, _) = types::parts(data_type);
        if types::is_now(default) && ["datetime", "timestamp"].contains(&name) {
            // The server gives it as many digits as the column has.
            let is_left_out = equal(&written, &format!("current_timestamp({digits})"), data_type);
            return Self { is_left_out, declaration: String::new() };
        }
        let collation = column.in_catalog(Engine::Mariadb, Options::of(table).collation);
        let collation = Attributes::of(&collation).collation.or_else(|| Options::of(table).collation);
        let charset = collation.filter(|_| types::is_text(data_type)).map(column::charset_of);
        let charset = charset.map(|charset| format!(" CHARACTER SET {charset}")).unwrap_or_default();
        let declaration = format!("DECLARE {variable} {data_type}{charset} DEFAULT {default}; ");
        Self { is_left_out: equal(&written, variable, data_type), declaration }
    }
}

/// True when two values are the same, to the byte where they are text.
fn equal(one: &str, other: &str, data_type: &str) -> String {
    if types::is_text(data_type) {
        format!("(CAST({one} AS BINARY) <=> CAST({other} AS BINARY))")
    } else {
        format!("({one} <=> {other})")
    }
}
