//! MODIFY and CHANGE COLUMN, and defaults: at once where the server only notes it or rewrites the table online;
//! what it would copy while writes wait goes another way.

use crate::catalog::column::Attributes;
use crate::catalog::table::Options;
use crate::draft::{Draft, switch};
use crate::name::backquote as q;
use crate::plan::Target;
use crate::rules::mysql::algorithm::{self, Algorithm};
use crate::rules::mysql::apply_clause::{self, in_place};
use crate::rules::mysql::clause::Clause;
use crate::rules::mysql::column::{self, New, bytes_max, change_type, charset_of, fill, rename_column, types};
use crate::rules::mysql::dialect::{Found, Rule, bare, refuse_taken, step};
use crate::rules::mysql::index::key::{Key, KeyKind};
use crate::rules::mysql::lock::{COPY, EXCLUSIVE};
use crate::rules::mysql::table::charset;
use crate::rules::mysql::text::same;
use crate::rules::mysql::{constraint, index, revert_clause, schema};
use crate::rules::rule::{Planned, on};
use crate::rules::strategy::backfill;
use crate::wording::{Refused, hazard, refusal};
use lockstep_core::Engine;
use lockstep_core::schema::Column;
use lockstep_core::step::{ClientRequirement, Phase};

pub(crate) fn plan(rule: &mut Rule<'_>, found: &Found, from: &str, new: &New) -> Planned {
    let there = found.column(from)?.clone();
    let shown = found.shown(&there.name);
    if !same(from, &new.name) {
        refuse_taken(found, &new.name)?;
    }
    let keys = New { unique: false, primary: false, references: None, ..new.clone() };
    let mut drafts = without_keys(rule, found, &there, &keys)?;
    if new.primary && !schema::is_of_key(&found.table, from) {
        return Err(refusal!(NotInPrimaryKey(shown)));
    }
    if new.unique {
        let now = rule.found(&found.name)?;
        drafts.append(index::add(rule, &now, &Key::single(KeyKind::Unique, &new.name))?);
    }
    Ok(drafts)
}

/// MODIFY and CHANGE say the whole definition: what they leave out is gone, and writes of running releases may rely on it.
pub(crate) fn refuse_forgotten(target: Target, found: &Found, from: &str, new: &New) -> Result<(), Refused> {
    let there = found.column(from)?;
    let made = in_place(target, found, there, new);
    let shown = found.shown(from);
    if Attributes::of(there).auto_increment && !Attributes::of(&made).auto_increment {
        return Err(refusal!(LosesAutoIncrement(shown)));
    }
    match &there.default {
        Some(default) if made.default.is_none() && !made.nullable && !Attributes::of(&made).auto_increment => {
            Err(refusal!(LosesDefault(shown, default, found.sql(), q(from))))
        }
        _ => Ok(()),
    }
}

fn without_keys(rule: &mut Rule<'_>, found: &Found, there: &Column, new: &New) -> Planned {
    if let Some((called, using, back)) = rule.statement.conversion() {
        return change_type::called(rule, found, there, new, (bare(called), using, back));
    }
    let needed = needed(rule.target, found, there, new)?;
    if !there.name.eq(&new.name) && !same(&there.name, &new.name) {
        rename_column::refuse_other_default(rule.target, found, there, new)?;
        let plain = (q(&there.name), q(&new.name));
        return rename_column::beside(rule, found, there, new, &plain.0, &plain.1);
    }
    match needed {
        Algorithm::Copy => change_type::swapped(rule, found, there, new),
        algorithm => modified(rule, found, there, new, algorithm),
    }
}

/// What the server needs to give the column its new definition; an error where no way is safe.
fn needed(target: Target, found: &Found, there: &Column, new: &New) -> Result<Algorithm, Refused> {
    let made = in_place(target, found, there, new);
    let shown = found.shown(&there.name);
    if there.generated.is_some() || new.generated.is_some() {
        if made.generated == there.generated && made.data_type == there.data_type {
            return Ok(algorithm::catalog_only(target));
        }
        return Err(refusal!(ComputedColumn(shown)));
    }
    let mut needed = of_type(target, found, there, &made);
    needed = needed.max(of_collation(target, found, there, &made));
    if there.nullable && !made.nullable {
        algorithm::refuse_copied_not_null(target, &shown, &made.data_type)?;
    }
    if there.nullable != made.nullable {
        needed = needed.max(Algorithm::Inplace);
    }
    if needed == Algorithm::NoCopy && new.position.is_some() {
        needed = Algorithm::Inplace;
    }
    if Attributes::of(&made).auto_increment && !Attributes::of(there).auto_increment {
        needed = Algorithm::Copy;
    }
    if target.engine == Engine::Mysql && Attributes::of(&made).check != Attributes::of(there).check {
        return Err(constraint::add_check(target, found));
    }
    Ok(match (needed, target.engine) {
        (Algorithm::Instant, Engine::Mysql) => Algorithm::Inplace,
        (needed, _) => needed,
    })
}

fn of_type(target: Target, found: &Found, there: &Column, made: &Column) -> Algorithm {
    if there.data_type == made.data_type {
        return Algorithm::Instant;
    }
    let bytes = bytes_max(charset_of(collation(found, made)));
    if is_widening(&there.data_type, &made.data_type, bytes) {
        algorithm::catalog_only(target)
    } else {
        Algorithm::Copy
    }
}

/// True when every value is kept as it stands.
pub(crate) fn is_widening(old: &str, new: &str, bytes_per_character: u32) -> bool {
    let ((old, old_arguments, old_behind), (new, new_arguments, new_behind)) =
        (types::parts(old), types::parts(new));
    if old != new || old_behind != new_behind {
        return false;
    }
    let number = |text: &str| text.parse::<u32>().ok();
    match old {
        "tinyint" | "smallint" | "mediumint" | "int" | "bigint" => old_behind != "zerofill",
        "varchar" | "varbinary" => {
            let bytes = if old == "varchar" { bytes_per_character } else { 1 };
            let (Some(old), Some(new)) = (number(old_arguments), number(new_arguments)) else { return false };
            // The length of a value takes one byte up to 255, and two beyond.
            let is_short = |length: u32| length.saturating_mul(bytes) <= 255;
            new >= old && is_short(old) == is_short(new)
        }
        "enum" | "set" => {
            let (old_values, new_values) = (types::enum_values(old_arguments), types::enum_values(new_arguments));
            let bytes = |count: usize| if old == "enum" { usize::from(count > 255) } else { count.div_ceil(8) };
            new_values.starts_with(&old_values) && bytes(old_values.len()) == bytes(new_values.len())
        }
        _ => false,
    }
}

/// The collation that a column has in a table.
fn collation<'a>(found: &'a Found, column: &'a Column) -> &'a str {
    let own = Attributes::of(column).collation;
    own.or_else(|| Options::of(&found.table).collation).unwrap_or("utf8mb4_general_ci")
}

fn of_collation(target: Target, found: &Found, there: &Column, made: &Column) -> Algorithm {
    if !types::is_text(&made.data_type) || !types::is_text(&there.data_type) {
        return Algorithm::Instant;
    }
    let (old, new) = (collation(found, there), collation(found, made));
    if old == new {
        return Algorithm::Instant;
    }
    let (old, new) = (charset_of(old), charset_of(new));
    let widens = old == "utf8mb3" && new == "utf8mb4" && charset::same_length_bytes(&there.data_type);
    match target.engine {
        Engine::Mariadb if old == new || widens => {
            charset::in_place(&found.table, there).unwrap_or(Algorithm::Copy)
        }
        _ => Algorithm::Copy,
    }
}

/// One statement.
fn modified(rule: &mut Rule<'_>, found: &Found, there: &Column, new: &New, algorithm: Algorithm) -> Planned {
    let shown = found.shown(&there.name);
    let made = in_place(rule.target, found, there, new);
    let is_set_not_null = there.nullable && !made.nullable;
    if is_set_not_null && let Some(expression) = rule.backfill_of(&there.name).map(str::to_owned) {
        return filled(rule, found, there, new, &expression);
    }
    let mut step = change(rule, found, there, new, algorithm);
    let mut steps = Vec::new();
    if is_set_not_null {
        step.require([found.no_null(&there.name)]);
        step.step.phase = Phase::Validate;
        steps.push(backfill::forbid_null(&shown));
    }
    if let Some(check) = new.check.as_ref().filter(|_| Attributes::of(there).check != Attributes::of(&made).check)
    {
        let violations = format!("SELECT * FROM {} WHERE NOT ({check})", found.sql());
        step = step.only_if(&format!("every row of {found} fulfils the check of {shown}"), violations);
    }
    steps.push(step);
    let engine = rule.target.engine;
    schema::change_column(rule.table_mut(found), engine, &there.name, new);
    let mut drafts = on(found, steps);
    if algorithm != Algorithm::Instant {
        drafts.as_written = Some(COPY.rewriting(found, found.rows)).filter(|_| is_set_not_null);
    }
    if is_narrower(found, there, &made) {
        drafts.warn(hazard!(RollbackCopiesNarrower(found, shown_type(found, there, &made))));
    }
    if is_copied_back(rule.target, there, &made) {
        drafts.warn(hazard!(RollbackCopies(found)));
    }
    if !there.nullable && made.nullable {
        drafts.warn(hazard!(UnexpectedNull(shown)));
    }
    Ok(drafts.of_columns(&[&there.name]))
}

/// True when the server makes the column NOT NULL again in a copy only.
fn is_copied_back(target: Target, there: &Column, made: &Column) -> bool {
    !there.nullable && made.nullable && algorithm::copies_for_not_null(target, &there.data_type)
}

/// True when the way back is not open to every value.
fn is_narrower(found: &Found, there: &Column, made: &Column) -> bool {
    let is_other_charset = types::is_text(&there.data_type)
        && charset_of(collation(found, there)) != charset_of(collation(found, made));
    is_other_charset || (there.data_type != made.data_type && !same_width(there, made))
}

/// The type as a hazard names it, with its characters where they become others.
fn shown_type(found: &Found, there: &Column, made: &Column) -> String {
    let charset = charset_of(collation(found, there));
    if types::is_text(&there.data_type) && charset != charset_of(collation(found, made)) {
        return format!("{} in {charset}", there.data_type);
    }
    there.data_type.clone()
}

/// True when the two differ in how they are shown only.
fn same_width(one: &Column, other: &Column) -> bool {
    is_widening(&one.data_type, &other.data_type, 1) && is_widening(&other.data_type, &one.data_type, 1)
}

fn change(rule: &Rule<'_>, found: &Found, there: &Column, new: &New, algorithm: Algorithm) -> Draft {
    let shown = found.shown(&there.name);
    let made = in_place(rule.target, found, there, new);
    let place =
        if new.position.is_some() { revert_clause::place(&found.table, &there.name) } else { String::new() };
    let modify = |from: &str, to: &str, definition: &str, algorithm| {
        let head = if from == to { "MODIFY COLUMN".to_owned() } else { format!("CHANGE COLUMN {}", q(from)) };
        vec![rule.alter(found, format!("{head} {} {definition}", q(to)), algorithm)]
    };
    let is_narrower = is_narrower(found, there, &made);
    let back = if is_narrower || is_copied_back(rule.target, there, &made) { Algorithm::Copy } else { algorithm };
    let forward = modify(&there.name, &new.name, &format!("{}{}", new.definition(), new.place()), algorithm);
    let revert = modify(&new.name, &there.name, &format!("{}{place}", column::definition_of(there)), back);
    let why = match algorithm {
        Algorithm::Instant => "Changes the server's catalog only.",
        _ => "Done online.",
    };
    step(format!("change {shown}"), Phase::Expand, forward, revert)
        .holds(found, algorithm.mode())
        .goes_through(if algorithm == Algorithm::Instant { None } else { found.rows })
        .why(why)
}

/// NOT NULL, with values for the rows that have none.
fn filled(rule: &mut Rule<'_>, found: &Found, there: &Column, new: &New, expression: &str) -> Planned {
    let steps = fill::steps(rule, found, new, expression, backfill::directed_revert(rule)?)?;
    let engine = rule.target.engine;
    schema::change_column(rule.table_mut(found), engine, &there.name, new);
    Ok(on(found, steps).instead_of(COPY.rewriting(found, found.rows)))
}

/// ALTER COLUMN SET DEFAULT, DROP DEFAULT.
pub(crate) fn default(rule: &mut Rule<'_>, found: &Found, name: &str, value: Option<&str>) -> Planned {
    let there = found.column(name)?.clone();
    let shown = found.shown(&there.name);
    if there.generated.is_some() {
        return Err(refusal!(DefaultClauseOnComputed(shown)));
    }
    let clause = Clause::Default { column: name.to_owned(), value: value.map(str::to_owned) };
    apply_clause::clause(rule.target.engine, &found.name, rule.table_mut(found), &clause);
    let forward = rule.set_default(found, &there.name, value);
    let revert = rule.alter(found, revert_clause::default(rule.target.engine, &there), Algorithm::Instant);
    let verb = if value.is_some() { "default" } else { "no default" };
    let mut changed = found
        .ddl(format!("{verb} {shown}"), Phase::Expand, forward, revert)
        .why("A default counts for rows to come: no row is looked at.");
    if value.is_some() || there.nullable || there.default.is_none() {
        return Ok(on(found, vec![changed]));
    }
    // Clients that leave the column out would fail.
    changed.step.phase = Phase::Contract;
    changed.step.requires = ClientRequirement::Understands;
    let steps = vec![switch(Phase::SwitchWrites, format!("write {shown}")), changed];
    Ok(on(found, steps)
        .instead_of(EXCLUSIVE.on(found))
        .with_hazard(hazard!(BreaksOmittingClients(shown)))
        .of_columns(&[&there.name]))
}

#[cfg(test)]
mod tests {
    use super::is_widening;

    #[test]
    fn what_keeps_every_value_as_it_stands() {
        for (old, new, expected) in [
            ("varchar(50)", "varchar(63)", true),
            ("varchar(50)", "varchar(64)", false),
            ("varchar(64)", "varchar(500)", true),
            ("varchar(63)", "varchar(50)", false),
            ("varchar(50)", "text", false),
            ("enum('a','b')", "enum('a','b','c')", true),
            ("enum('a','b')", "enum('b','a')", false),
            ("int(11)", "int(5)", true),
            ("int(11)", "bigint(20)", false),
            ("int(11)", "int(10) unsigned", false),
            ("decimal(10,2)", "decimal(12,2)", false),
        ] {
            assert_eq!(is_widening(old, new, 4), expected, "{old} to {new}");
        }
    }
}
