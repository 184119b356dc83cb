//! A column in a form that the server would copy the table for: a second column, kept in step, that takes the name over.

use crate::rules::mysql::algorithm::{self, Algorithm};
use crate::rules::mysql::column::shadow::{self, Shadow};
use crate::rules::mysql::column::{self, New, Position, conversion, rename_column, types};
use crate::rules::mysql::dialect::refuse_taken;
use crate::rules::mysql::prelude::*;
use crate::rules::mysql::{apply_clause, revert_clause, schema, sync};

/// A directive says how values go to and fro, and what the new form is called.
pub(crate) fn called(
    rule: &mut Rule<'_>,
    found: &Found,
    there: &Column,
    new: &New,
    (called, using, back): (&str, &str, &str),
) -> Planned {
    if same(called, &there.name) {
        return Err(Refused::SameNameForBothForms);
    }
    refuse_taken(found, called)?;
    let named = New { name: called.to_owned(), ..new.clone() };
    Ok(rename_column::beside(rule, found, there, &named, &format!("({using})"), &format!("({back})"))?
        .instead_of(COPY.rewriting(found, found.rows))
        .with_hazard(hazard!(KeepsNewName(found.shown(called)))))
}

/// The new form takes the name over. Clients say one name all the time; the server converts what they write.
pub(crate) fn swapped(rule: &mut Rule<'_>, found: &Found, there: &Column, new: &New) -> Planned {
    shadow::check(rule, found, there)?;
    let shown = found.shown(&there.name);
    if let Some((name, key)) = schema::foreign_keys_on(&found.table, &there.name).next() {
        return Err(refusal!(ForeignKeyNeedsType(name, shown, key.target)));
    }
    let made = apply_clause::in_place(rule.target, found, there, new);
    conversion::check(found, there, &found.table, &made)?;
    if new.not_null {
        algorithm::refuse_copied_not_null(rule.target, &shown, &new.data_type)?;
    }
    if !Attributes::of(there).auto_increment && new.auto_increment {
        return Err(refusal!(AutoIncrementCopies(shown)));
    }
    let other = name::own("other", &[&found.name, &there.name]);
    // Both directions are the same text, and names stay where they are when the columns change places: the triggers are right before
    // that moment and after it.
    // Before it, every value fits both. After it, the old form is only kept for a rollback, and gets NULL for a value that it cannot hold.
    let written = format!("NEW.{}", q(&there.name));
    let kept = match conversion::not_of(&there.data_type, &written) {
        Some(is_new) => format!("IF({is_new}, NULL, {written})"),
        None => written,
    };
    let can_shift = sync::can_shift(rule.target.engine, &there.data_type, &new.data_type);
    let body = sync::assign(&format!("NEW.{}", q(&other)), &kept, can_shift);
    let body = if can_shift { format!("BEGIN {body}; END") } else { body };
    let is_needed = conversion::is_needed(there, &made);
    let triggers = sync::triggers(found, "follow", &there.name, &body, &body);
    let is_hidden = column::can_be_invisible(rule.target);
    let beside = |new: &New| New {
        name: other.clone(),
        invisible: is_hidden,
        not_null: false,
        default: None,
        on_update: None,
        check: None,
        position: Some(Position::After(there.name.clone())),
        ..new.clone()
    };
    let old = New::of(there);
    let (coming, going) = (beside(new), beside(&old));
    let carried = shadow::carried(found, &there.name, &other, |name| shadow::own(found, name))?;
    let kept = shadow::carried(found, &there.name, &other, str::to_owned)?;
    let moving = new.on_update.is_some().then(|| there.name.clone());
    let shadow = |new: &New, form: &str, carried| Shadow {
        found,
        new: new.clone(),
        shown: format!("the {form} form of {shown}"),
        using: q(&there.name),
        // Also rows that were updated while an interrupted step had dropped a trigger.
        only_where: format!("NOT (CAST({} AS BINARY) <=> CAST({} AS BINARY))", q(&other), q(&there.name)),
        default: None,
        triggers: &triggers,
        carried,
        moving: moving.clone(),
    };
    let (come, go) = (shadow(&coming, "new", &carried), shadow(&going, "old", &kept));
    let made = &new.data_type;
    let compare = shadow_column::compare(&shown, are_equal(found, there, new, &other)).goes_through(found.rows);
    let mut steps = shadow::build(rule, &come)?.introduce(compare, &format!("{shown} as {made}"));
    // Nobody wrote the parts of a second that the server itself puts in.
    let is_set_by_server = new.on_update.is_some()
        || [&there.default, &new.default].into_iter().flatten().any(|default| types::is_now(default));
    let misfits = conversion::not_exactly(&there.data_type, &q(&there.name)).filter(|_| !is_set_by_server);
    let fits = misfits.map(|misfits| shadow_column::fits(found, &there.name, &there.data_type, &misfits));
    let came_back = came_back(found, there, new, &other, is_set_by_server);
    steps.extend([came_back.clone(), swap(rule, found, [&old, new], [&coming, &going]), came_back]);
    steps.iter_mut().for_each(|draft| draft.step.can_follow_release = !is_needed);
    steps.extend(is_needed.then(|| shadow_column::in_effect(&shown)));
    let mut retired = shadow::build(rule, &go)?.retire();
    retired.release.extend(fits.clone());
    let holds_more = fits.is_some();
    let last = retired.steps(shadow::renamed(rule, found, &carried, &kept)).chain(fits);
    // Otherwise applications notice the old column: it is visible, or limits their values.
    steps.extend(last.map(|draft| if is_hidden && holds_more { draft.housekeeping() } else { draft }));
    let engine = rule.target.engine;
    schema::change_column(rule.table_mut(found), engine, &there.name, new);
    Ok(on(found, steps)
        .instead_of(COPY.rewriting(found, found.rows))
        .with_hazard(match holds_more {
            true => hazard!(WiderAfterSwap(shown, there.data_type)),
            false => hazard!(WiderAfterDrop(shown, there.data_type)),
        })
        .with_hazards(shadow::implicit_defaults(found))
        .with_hazard(hazard!(BothTypes(shown, there.data_type, made)))
        .with_hazards((!is_hidden).then(|| hazard!(TwoFormsBreakInsert(shown))))
        .of_columns(&[&there.name]))
}

/// A rollback goes on only if both forms have the same: before they change places, and after that.
fn came_back(found: &Found, there: &Column, new: &New, other: &str, is_set_by_server: bool) -> Draft {
    let (own, other) = (q(&there.name), q(other));
    let kinds = [&there.data_type, &new.data_type].map(|data_type| types::parts(data_type).0);
    // A float is rounded when it is kept, and not yet when a trigger sees it. An integer must come back exactly.
    let is_inexact = kinds.iter().any(|kind| ["float", "double", "json"].contains(kind) || kind.ends_with("blob"));
    let differs = match (is_inexact && !types::is_integer(&there.data_type)) || is_set_by_server {
        true => format!("({own} IS NULL) <> ({other} IS NULL)"),
        false => unequal(there, new, &own, &other),
    };
    shadow_column::came_back(found, &there.name, &differs)
        .why("Nothing is done; a rollback goes on from here only if both columns have every value.")
}

/// A condition that the two forms, `one` and `other` in any order, have different values.
fn unequal(there: &Column, new: &New, one: &str, other: &str) -> String {
    let members = types::same_members([&there.data_type, &new.data_type], one, other);
    format!("NOT ({})", members.unwrap_or_else(|| format!("{one} <=> {other}")))
}

/// The two columns change places in one statement.
fn swap(rule: &Rule<'_>, found: &Found, [old, new]: [&New; 2], [coming, going]: [&New; 2]) -> Draft {
    let (name, other) = (q(&old.name), q(&coming.name));
    let clause = |stays: &New, leaves: &New, place: String| {
        let (stays, leaves) = (stays.definition(), leaves.definition());
        format!("CHANGE COLUMN {name} {other} {leaves}, CHANGE COLUMN {other} {name} {stays}{place}")
    };
    let place = revert_clause::place(&found.table, &old.name, new);
    let clauses = [clause(new, going, new.place()), clause(old, coming, place)];
    let is_catalog_only = !old.not_null && !new.not_null;
    let algorithm = if is_catalog_only { algorithm::catalog_only(rule.target) } else { Algorithm::Inplace };
    let is_copied_back = old.not_null && algorithm::copies_for_not_null(rule.target, &old.data_type);
    let back = if is_copied_back { Algorithm::Copy } else { algorithm };
    let shown = found.shown(&old.name);
    let mut draft = rule
        .altering(found, format!("swap the forms of {shown}"), Phase::Contract, clauses, [algorithm, back])
        .goes_through(found.rows.filter(|_| !is_catalog_only))
        .why(
            "Both names move in the same moment; the triggers go on keeping the old form in step, for a way back.",
        );
    if new.not_null {
        draft.require([found.no_row(format!("every row has a value in {shown}"), format!("{other} IS NULL"))]);
    }
    (draft.step.restores_at_once, draft.step.needs_approval) = (is_catalog_only, false);
    draft
}

/// Asserts that both forms hold the same, as far as the two can be compared.
fn are_equal(found: &Found, there: &Column, new: &New, other: &str) -> Assertion {
    let (name, one, other) = (&there.name, q(&there.name), q(other));
    let are_both = |is: fn(&str) -> bool| is(&there.data_type) && is(&new.data_type);
    if are_both(types::is_text)
        || are_both(types::is_timestamp)
        || are_both(|kind| types::is_number(kind) && !types::is_float(kind))
    {
        let differs = unequal(there, new, &other, &one);
        return found.no_row(format!("every row has the same in both forms of {name}"), differs);
    }
    let differs = format!("({other} IS NULL) <> ({one} IS NULL)");
    found.no_row(format!("every row has a value in both forms of {name}, or in none"), differs)
}
