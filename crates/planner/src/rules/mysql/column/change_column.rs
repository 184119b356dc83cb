//! MODIFY and CHANGE COLUMN, and defaults: at once where the server only notes it or rewrites the table online;
//! what it would copy while writes wait goes another way.

use crate::rules::mysql::algorithm::{self, Algorithm};
use crate::rules::mysql::apply_clause::{self, in_place};
use crate::rules::mysql::column::{
    self, New, bytes_max, change_type, charset_of, conversion, fill, rename_column, types,
};
use crate::rules::mysql::dialect::{bare, refuse_taken};
use crate::rules::mysql::index;
use crate::rules::mysql::index::key::{Key, KeyKind};
use crate::rules::mysql::prelude::*;
use crate::rules::mysql::table::charset;
use crate::rules::mysql::{constraint, revert_clause, schema};

pub(crate) fn plan(rule: &mut Rule<'_>, found: &Found, from: &str, new: &New) -> Planned {
    let there = found.column(from)?;
    if !same(from, &new.name) {
        refuse_taken(found, &new.name)?;
    }
    let mut drafts = without_keys(rule, found, there, &new.without_keys())?;
    if new.primary && !schema::is_of_key(&found.table, from) {
        return Err(refusal!(NotInPrimaryKey(found.shown(&there.name))));
    }
    if new.unique {
        drafts.append(index::add(rule, &rule.found(&found.name)?, &Key::single(KeyKind::Unique, &new.name))?);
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
    if Attributes::of(there).srid != Attributes::of(&made).srid {
        return Err(refusal!(ChangesSrid(shown)));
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
    if !same(&there.name, &new.name) {
        rename_column::refuse_other_default(rule.target, found, there, new)?;
        return rename_column::beside(rule, found, there, new, &q(&there.name), &q(&new.name));
    }
    if needed == Algorithm::Copy {
        return change_type::swapped(rule, found, there, new);
    }
    let (drafts, engine) = (modified(rule, found, there, new, needed)?, rule.target.engine);
    schema::change_column(rule.table_mut(found), engine, &there.name, new);
    Ok(drafts)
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
    let mut needed = of_type(target, found, there, &made).max(of_collation(target, found, there, &made));
    if there.nullable && !made.nullable {
        algorithm::refuse_copied_not_null(target, &shown, &made.data_type)?;
    }
    if there.nullable != made.nullable || (needed == Algorithm::NoCopy && new.position.is_some()) {
        needed = needed.max(Algorithm::Inplace);
    }
    if Attributes::of(&made).auto_increment && !Attributes::of(there).auto_increment {
        needed = Algorithm::Copy;
    }
    if target.engine == Engine::Mysql && Attributes::of(&made).check != Attributes::of(there).check {
        return Err(constraint::add_check(target, found));
    }
    Ok(if needed == Algorithm::Instant && target.engine == Engine::Mysql { Algorithm::Inplace } else { needed })
}

fn of_type(target: Target, found: &Found, there: &Column, made: &Column) -> Algorithm {
    let (old, new) = (&there.data_type, &made.data_type);
    if old == new {
        return Algorithm::Instant;
    }
    let bytes = bytes_max(charset_of(collation(found, made)));
    if is_widening(old, new, bytes) { algorithm::catalog_only(target) } else { Algorithm::Copy }
}

/// True when every value is kept unchanged.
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
    let (old, new) = (collation(found, there), collation(found, made));
    if old == new || !types::is_text(&made.data_type) || !types::is_text(&there.data_type) {
        return Algorithm::Instant;
    }
    let (old, new) = (charset_of(old), charset_of(new));
    let widens = old == "utf8mb3" && new == "utf8mb4" && charset::same_length_bytes(&there.data_type);
    let keeps_bytes = target.engine == Engine::Mariadb && (old == new || widens);
    charset::in_place(&found.table, there).filter(|_| keeps_bytes).unwrap_or(Algorithm::Copy)
}

/// The server changes the column itself, in one statement.
fn modified(rule: &Rule<'_>, found: &Found, there: &Column, new: &New, algorithm: Algorithm) -> Planned {
    let (shown, made) = (found.shown(&there.name), in_place(rule.target, found, there, new));
    let (forbids_null, allows_null) = (there.nullable && !made.nullable, !there.nullable && made.nullable);
    let as_written = forbids_null.then(|| COPY.rewriting(found, found.rows));
    if forbids_null && let Some(expression) = rule.backfill_of(&there.name) {
        let steps = fill::steps(rule, found, new, expression, backfill::directed_revert(rule)?)?;
        return Ok(on(found, steps).instead_of(as_written).with_hazards(backfill::gaps(&shown, expression)));
    }
    let narrower = narrower_type(found, there, &made);
    let is_copied_back = allows_null && algorithm::copies_for_not_null(rule.target, &there.data_type);
    let back = if narrower.is_some() || is_copied_back { Algorithm::Copy } else { algorithm };
    let phase = if forbids_null { Phase::Validate } else { Phase::Expand };
    let why = if algorithm == Algorithm::Instant { "Changes the server's catalog only." } else { "Done online." };
    let clauses = clauses(found, there, new);
    let mut step = rule.altering(found, format!("change {shown}"), phase, clauses, [algorithm, back]).why(why);
    step.step.can_follow_release = !conversion::is_needed(there, &made);
    step.require(forbids_null.then(|| found.no_null(&there.name)));
    if let Some(check) = &new.check
        && Attributes::of(there).check != Attributes::of(&made).check
    {
        let name = format!("every row of {found} fulfils the check of {shown}");
        step.require([found.no_row(name, format!("NOT ({check})"))]);
    }
    let steps = forbids_null.then(|| backfill::forbid_null(&shown)).into_iter().chain([step]).collect();
    Ok(on(found, steps)
        .instead_of(as_written.filter(|_| algorithm != Algorithm::Instant))
        .with_hazards(narrower.map(|old_type| hazard!(RollbackCopiesNarrower(found, old_type))))
        .with_hazards(is_copied_back.then(|| hazard!(RollbackCopies(found))))
        .with_hazards(allows_null.then(|| hazard!(UnexpectedNull(shown))))
        .of_columns(&[&there.name]))
}

/// The old type as a hazard names it, if it cannot hold every value of the new one.
fn narrower_type(found: &Found, there: &Column, made: &Column) -> Option<String> {
    let (old, new, charset) = (&there.data_type, &made.data_type, charset_of(collation(found, there)));
    if types::is_text(old) && charset != charset_of(collation(found, made)) {
        return Some(format!("{old} in {charset}"));
    }
    let differs_in_display_only = is_widening(old, new, 1) && is_widening(new, old, 1);
    (old != new && !differs_in_display_only).then(|| old.clone())
}

/// The clause that changes the column, and the one that changes it back.
fn clauses(found: &Found, there: &Column, new: &New) -> [String; 2] {
    let clause = |from: &str, to: &str, definition: String| match from == to {
        true => format!("MODIFY COLUMN {} {definition}", q(to)),
        false => format!("CHANGE COLUMN {} {} {definition}", q(from), q(to)),
    };
    let old = column::definition_of(there) + &revert_clause::place(&found.table, &there.name, new);
    [clause(&there.name, &new.name, new.definition() + &new.place()), clause(&new.name, &there.name, old)]
}

/// ALTER COLUMN SET DEFAULT, DROP DEFAULT.
pub(crate) fn default(rule: &mut Rule<'_>, found: &Found, name: &str, value: Option<&str>) -> Planned {
    let there = found.column(name)?.clone();
    let shown = found.shown(&there.name);
    if there.generated.is_some() {
        return Err(refusal!(DefaultClauseOnComputed(shown)));
    }
    apply_clause::set_default(rule.target.engine, rule.table_mut(found), name, value);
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
