//! MODIFY and CHANGE COLUMN, and defaults: at once where the server only notes it or rewrites the table online;
//! what it would copy while writes wait goes another way.

use crate::catalog::column::Attributes;
use crate::draft::{Drafts, one_by_one, statements_of};
use crate::fold::mysql::column::{change_column, set_default, set_visibility};
use crate::fold::mysql::schema;
use crate::rules::mysql::column::redefinition::Redefinition;
use crate::rules::mysql::column::{self, change_type, charset_of, conversion, fill, rename_column, shadow, types};
use crate::rules::mysql::dialect::{RuleContext, TableInfo};
use crate::rules::mysql::lock::{Algorithm, COPY, EXCLUSIVE};
use crate::rules::mysql::table::charset;
use crate::rules::mysql::{constraint, index, revert_clause};
use crate::rules::precision;
use crate::rules::rule::{Planned, on};
use crate::rules::strategy::backfill;
use crate::wording::{Hazard, Refused, hazard, refusal};
use lockstep_core::schema::Column;
use lockstep_core::step::{ClientRequirement, Phase};
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::mysql::column::NewColumn;
use lockstep_sql::mysql::key::Key;
use lockstep_sql::mysql::text::{quote, same};

pub(crate) fn plan(rule: &mut RuleContext<'_>, found: &TableInfo, from: &str, new: &NewColumn) -> Planned {
    let there = found.column(from)?;
    let mut drafts = without_keys(rule, found, there, &new.without_keys())?;
    if Attributes::of(there).on_update.is_some() != new.on_update.is_some() {
        drafts.changes_on_update.push(found.name.clone());
    }
    if new.primary {
        return Err(refusal!(NotInPrimaryKey { column: found.display_name(&there.name) }));
    }
    for key in new.keys().filter(Key::is_unique) {
        drafts.append(index::add(rule, &rule.found(&found.name)?, &key)?);
    }
    Ok(drafts)
}

/// True for a MODIFY that only gives a column more room, by a second column, and can wait for the finish.
pub(crate) fn only_widens(rule: &RuleContext<'_>, found: &TableInfo, clause: &Clause) -> bool {
    let Clause::Change { from, new, .. } = clause else { return false };
    let Ok(there) = found.column(from) else { return false };
    let change = Redefinition::of(rule, found, there, new);
    let (old_type, new_type) = (&there.data_type, &change.made.data_type);
    *from == new.name
        && *new == new.without_keys()
        && new.position.is_none()
        && change.only_changes_type()
        && types::are_of_one_family(old_type, new_type)
        && !precision::grows(rule.target.engine, old_type, new_type)
        && needed(&change) == Ok(Algorithm::Copy)
        // Otherwise its old column limits the values, and cannot be kept for a rollback.
        && conversion::not_exactly(old_type, from).is_some()
        && shadow::check(&change).is_ok()
}

/// One swap for all clauses, if there are several and each [`only_widens`].
pub(crate) fn widened_together(
    rule: &mut RuleContext<'_>,
    found: &TableInfo,
    clauses: &[Clause],
) -> Option<Drafts> {
    let can_wait = rule.statement.directives.is_empty() && !rule.statement.widens_early;
    (can_wait && clauses.len() > 1 && clauses.iter().all(|clause| only_widens(rule, found, clause)))
        .then_some(())?;
    let columns = Vec::from_iter(clauses.iter().filter_map(|clause| match clause {
        Clause::Change { from, new, .. } => Some((found.column(from).ok()?, new)),
        _ => None,
    }));
    let changes = Vec::from_iter(columns.iter().map(|(there, new)| Redefinition::of(rule, found, there, new)));
    let drafts = change_type::swapped(&changes).ok()?;
    let engine = rule.target.engine;
    for (there, new) in columns {
        change_column(rule.table_mut(found), engine, &there.name, new);
        rule.catalog.set_column_comment(&found.name, &new.name, new.comment.clone());
    }
    Some(drafts)
}

/// MODIFY and CHANGE say the whole definition: what they leave out is gone, and writes of running releases may rely on it.
pub(crate) fn refuse_forgotten(change: &Redefinition<'_>) -> Result<(), Refused> {
    let Redefinition { found, there, made, shown, .. } = change;
    let (old, new) = (Attributes::of(there), Attributes::of(made));
    match &there.default {
        _ if old.auto_increment && !new.auto_increment => Err(refusal!(LosesAutoIncrement { column: shown })),
        _ if old.srid != new.srid => Err(refusal!(ChangesSrid { column: shown })),
        Some(default) if made.default.is_none() && !made.nullable && !new.auto_increment => {
            Err(refusal!(LosesDefault {
                column: shown,
                default,
                table_sql: found.sql(),
                quoted: quote(&there.name)
            }))
        }
        _ => Ok(()),
    }
}

fn without_keys(rule: &mut RuleContext<'_>, found: &TableInfo, there: &Column, new: &NewColumn) -> Planned {
    if let Some(conversion) = rule.statement.conversion_of(&there.name) {
        return rename_column::converted(rule, found, there, new, conversion.into());
    }
    let (change, engine) = (Redefinition::of(rule, found, there, new), rule.target.engine);
    let needed = needed(&change)?;
    let merging = conversion::keys_merge(found, there, schema::collation(&found.table, &change.made));
    if !same(&there.name, &new.name) {
        rename_column::refuse_other_default(&change)?;
        let drafts = rename_column::beside(rule, found, there, new, [quote(&there.name), quote(&new.name)])?;
        return Ok(drafts.with_hazards(merging));
    }
    let mut drafts =
        if needed == Algorithm::Copy { change_type::plan(&change) } else { modified(&change, needed) }?;
    // Older releases rely on what the server writes for them.
    let loses = |has: fn(&Column) -> bool| has(there) && !has(&change.made);
    let writes_less = loses(|one| one.default.is_some()) || loses(|one| Attributes::of(one).on_update.is_some());
    if (merging.is_some() || writes_less) && !found.is_new {
        drafts.steps[0].step.requires = ClientRequirement::Understands;
    }
    change_column(rule.table_mut(found), engine, &there.name, new);
    rule.catalog.set_column_comment(&found.name, &new.name, new.comment.clone());
    Ok(drafts.with_hazards(merging))
}

/// What the server needs to give the column its new definition; an error where no way is safe.
fn needed(change: &Redefinition<'_>) -> Result<Algorithm, Refused> {
    let Redefinition { rule, found, there, new, made, shown } = change;
    if there.generated.is_some() || made.generated.is_some() {
        let is_kept = made.generated == there.generated && made.data_type == there.data_type;
        return if is_kept { Ok(rule.catalog_only()) } else { Err(refusal!(ComputedColumn { column: shown })) };
    }
    if there.nullable && !made.nullable {
        rule.refuse_copied_not_null(shown, &made.data_type)?;
    }
    if rule.is_mysql() && Attributes::of(made).check != Attributes::of(there).check {
        return Err(refusal!(CheckCopies { table: found }));
    }
    let bytes = types::bytes_max(charset_of(change.collations()[1]));
    let keeps_values = there.data_type == made.data_type || is_widening(&there.data_type, &made.data_type, bytes);
    let needed = match of_collation(change) {
        _ if !rule.is_mysql() && new.is_json != column::is_json(there) => Algorithm::Copy,
        _ if !keeps_values || (new.auto_increment && !Attributes::of(there).auto_increment) => Algorithm::Copy,
        Algorithm::Instant if rule.is_mysql() => Algorithm::Inplace,
        needed => needed,
    };
    let rewrites = there.nullable != made.nullable || (needed == Algorithm::NoCopy && new.position.is_some());
    if rewrites && needed != Algorithm::Copy {
        rule.refuse_blocking_rewrite(found)?;
    }
    Ok(if rewrites { needed.max(Algorithm::Inplace) } else { needed })
}

/// True when every value is kept unchanged.
pub(crate) fn is_widening(old: &str, new: &str, bytes_per_character: u32) -> bool {
    let ((old, old_arguments, old_behind), (new, new_arguments, new_behind)) =
        (types::parts(old), types::parts(new));
    let number = |text: &str| text.parse::<u32>().ok();
    match old {
        _ if old != new || old_behind != new_behind => false,
        _ if types::is_integer(old) => old_behind != "zerofill",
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

fn of_collation(change: &Redefinition<'_>) -> Algorithm {
    let (Redefinition { rule, found, there, made, .. }, [old, new]) = (change, change.collations());
    if old == new || !types::is_text(&made.data_type) || !types::is_text(&there.data_type) {
        return Algorithm::Instant;
    }
    let keeps_bytes = !rule.is_mysql() && charset::keeps_bytes(&there.data_type, old, new);
    charset::in_place(&found.table, there).filter(|_| keeps_bytes).unwrap_or(Algorithm::Copy)
}

/// The server changes the column itself, in one statement.
fn modified(change: &Redefinition<'_>, algorithm: Algorithm) -> Planned {
    let Redefinition { rule, found, there, new, made, shown } = change;
    let (forbids_null, allows_null) = (there.nullable && !made.nullable, !there.nullable && made.nullable);
    let as_written = forbids_null.then(|| COPY.rewriting(found, found.rows));
    if forbids_null && let Some(expression) = rule.backfill_of(&there.name) {
        let steps = fill::steps(rule, found, new, expression, backfill::directed_revert(rule)?)?;
        return Ok(on(found, steps).instead_of(as_written).with_hazards(backfill::gaps(shown, expression)));
    }
    let (from, to) = (&there.data_type, &made.data_type);
    let differs_in_display_only = is_widening(from, to, 1) && is_widening(to, from, 1);
    let narrower = change.in_old_charset().or((from != to && !differs_in_display_only).then(|| from.clone()));
    let is_copied_back = allows_null && rule.copies_for_not_null(&there.data_type);
    let back = if narrower.is_some() || is_copied_back { Algorithm::Copy } else { algorithm };
    let phase = if forbids_null { Phase::Validate } else { Phase::Expand };
    let why = if algorithm == Algorithm::Instant {
        "Only the catalog changes."
    } else {
        "The column is changed online."
    };
    let clause = |from: &str, to: &NewColumn| if from == to.name { to.moving() } else { to.changing(from) };
    let old = column::with_comment(rule.catalog, found, revert_clause::old(&found.table, there, new));
    let clauses = [clause(&there.name, new), clause(&new.name, &old)];
    let name = match (from == to, allows_null, forbids_null) {
        (true, true, _) => format!("drop NOT NULL on {shown}"),
        (true, _, true) => format!("set NOT NULL on {shown}"),
        _ => format!("modify column {shown}"),
    };
    let mut step = rule.altering(found, name, phase, clauses, [algorithm, back]).why(why);
    // MySQL makes a column of a foreign key longer, but shorter only without checks. Its values stay, so no key can break.
    let is_of_foreign_key = rule.is_mysql()
        && (schema::foreign_keys_on(&found.table, &there.name).next().is_some()
            || shadow::pointing_at(rule, found, &there.name).is_some());
    if let Some([revert]) =
        step.step.revert.as_ref().map(statements_of).filter(|_| narrower.is_some() && is_of_foreign_key)
    {
        step.step.revert = Some(one_by_one(constraint::without_checks(rule.target.engine, revert.clone())));
    }
    step.step.can_follow_release = !conversion::is_needed(there, made);
    if let Some(hazard) = stays_wider(change) {
        return Ok(on(found, vec![step.staying()]).with_hazard(hazard).of_columns(&[&there.name]));
    }
    step.finish = fill::only_not_null(found, there, new, rule.target.engine);
    step.require(forbids_null.then(|| found.no_null(&there.name)));
    if let Some(check) = new.check.as_ref().filter(|_| Attributes::of(there).check != Attributes::of(made).check) {
        let name = format!("every row of {found} satisfies the check of {shown}");
        step.require([found.no_row(name, format!("NOT ({check})"))]);
    }
    let may_hold_null = forbids_null
        && rule.statement.is_of_upgrade()
        && !found.is_new
        && !rule.catalog.is_column_created_here(&found.name, &there.name);
    let steps = forbids_null.then(|| backfill::forbid_null(shown)).into_iter().chain([step]).collect();
    Ok(on(found, steps)
        .instead_of(as_written.filter(|_| algorithm != Algorithm::Instant))
        .with_hazards(
            narrower.map(|old_type| hazard!(RollbackCopiesNarrower { table: found, data_type: old_type })),
        )
        .with_hazards(is_copied_back.then(|| hazard!(RollbackCopies { table: found })))
        .with_hazards(may_hold_null.then(|| hazard!(RequiredLater { column: shown })))
        .with_hazards(allows_null.then(|| hazard!(UnexpectedNull { column: shown })))
        .of_columns(&[&there.name]))
}

/// A rollback leaves new labels and a greater length.
fn stays_wider(change: &Redefinition<'_>) -> Option<Hazard> {
    let Redefinition { there, made, shown, .. } = change;
    let hazard = match [*there, made].map(|column| types::parts(&column.data_type)) {
        [("enum", old, _), ("enum", new, _)] => {
            hazard!(LabelStays { name: shown, value: new.strip_prefix(old)?.strip_prefix(',')? })
        }
        [("varchar" | "varbinary", old, _), (_, new, _)] if old != new => {
            hazard!(LengthStays { column: shown, data_type: made.data_type })
        }
        _ => return None,
    };
    let only_has_other_type = *made == Column { data_type: made.data_type.clone(), ..(*there).clone() };
    (only_has_other_type && change.may_stay()).then_some(hazard)
}

/// ALTER COLUMN SET DEFAULT, DROP DEFAULT.
pub(crate) fn default(rule: &mut RuleContext<'_>, found: &TableInfo, name: &str, value: Option<&str>) -> Planned {
    let there = found.column(name)?;
    let shown = found.display_name(&there.name);
    if there.generated.is_some() {
        return Err(refusal!(DefaultOnComputed { column: shown }));
    }
    set_default(rule.target.engine, rule.table_mut(found), name, value);
    let clauses = [column::defaulting(&there.name, value), revert_clause::default(rule.target.engine, there)];
    let name = format!("{} the default of {shown}", if value.is_some() { "set" } else { "drop" });
    let why = "A default applies to new rows only: the table is not scanned.";
    let changed = rule.instant(found, name, Phase::Expand, clauses).why(why);
    let is_unused = there.nullable && rule.catalog.is_default_unknown(&found.name, &there.name);
    if value.is_some() || is_unused || there.default.is_none() {
        return Ok(on(found, vec![changed]));
    }
    // Clients that leave the column out would fail, or write NULL.
    let mut changed = changed.in_contract();
    changed.finish = (!there.nullable).then(|| fill::placeholder(found, &there.name));
    Ok(on(found, vec![fill::written(&shown), changed])
        .instead_of(EXCLUSIVE.on(found))
        .with_hazards((!there.nullable).then(|| hazard!(BreaksOmittingClients { column: shown })))
        .of_columns(&[&there.name]))
}

/// ALTER COLUMN SET VISIBLE, SET INVISIBLE. Unlike MODIFY, it keeps the column's comment.
pub(crate) fn visibility(rule: &mut RuleContext<'_>, found: &TableInfo, name: &str, is_visible: bool) -> Planned {
    set_visibility(rule.table_mut(found), name, is_visible);
    let clauses = [rule.found(&found.name)?.column(name)?, found.column(name)?].map(revert_clause::visibility);
    let step =
        rule.instant(found, format!("set the visibility of {}", found.display_name(name)), Phase::Expand, clauses);
    Ok(on(found, vec![step.why("Only the catalog changes.")]).with_hazard(hazard!(OtherColumns { table: found })))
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
