//! A column in a form that the server would copy the table for: a second column, kept in step, that takes the name over.

use crate::draft::Draft;
use crate::name::own;
use crate::rules::mysql::column::redefinition::Redefinition;
use crate::rules::mysql::column::shadow::{self, Keys, Shadow};
use crate::rules::mysql::column::{conversion, misfits, second_key, types};
use crate::rules::mysql::dialect::Mysql;
use crate::rules::mysql::lock::{Algorithm, COPY};
use crate::rules::mysql::syntax::column::{NewColumn, Position};
use crate::rules::mysql::syntax::text::quote;
use crate::rules::mysql::{revert_clause, schema, sync};
use crate::rules::rule::{Planned, on};
use crate::rules::strategy::{guard, shadow_column};
use crate::wording::{Refused, hazard, refusal};
use lockstep_core::schema::Column;
use lockstep_core::step::{Assertion, Phase};

/// The new form takes the name over. Clients say one name all the time; the server converts what they write.
pub(crate) fn swapped(change: &Redefinition<'_>) -> Planned {
    let &Redefinition { rule, found, there, new, ref made, ref shown } = change;
    refuse(change)?;
    let (other, is_hidden) = (own("other", &[&found.name, &there.name]), rule.can_hide_columns());
    let beside = |form: &NewColumn| NewColumn {
        name: other.clone(),
        invisible: is_hidden,
        not_null: false,
        default: None,
        on_update: None,
        check: None,
        position: Some(Position::After(there.name.clone())),
        ..form.clone()
    };
    let (keys, name) = (Keys::of(found, &there.name, &other)?, quote(&there.name));
    let come = Shadow {
        new: beside(new),
        shown: format!("the new form of {shown}"),
        using: &name,
        // Also rows that were updated while an interrupted step had dropped a trigger.
        only_where: format!("NOT (CAST({} AS BINARY) <=> CAST({name} AS BINARY))", quote(&other)),
        triggers: &triggers(change, &other),
        keys: keys.twins(found),
        moving: new.on_update.is_some().then_some(&there.name),
    };
    let named = keys.named(rule, found);
    let go = Shadow {
        new: beside(&NewColumn::of(there)),
        shown: format!("the old form of {shown}"),
        keys: keys.clone(),
        ..come.clone()
    };
    let all_known = shadow::all_known(change, &there.name);
    let mut swap = swap(change, &come.new, &go.new);
    guard::protect::<Mysql>(&mut swap, &found.name, all_known.clone());
    let compare = shadow_column::compare(shown, are_equal(change, &quote(&other))).goes_through(found.rows);
    let mut built = come.build(rule, found)?;
    built.add.require([all_known]);
    second_key::await_decision(&mut built, &keys, shown);
    let mut steps = built.introduce(compare, &format!("{shown} as {}", new.data_type));
    // Nobody wrote the parts of a second that the server itself puts in.
    let is_set_by_server = new.on_update.is_some()
        || [&there.default, &new.default].into_iter().flatten().any(|default| types::is_now(default));
    let is_misfit = conversion::not_exactly(&there.data_type, &name).filter(|_| !is_set_by_server);
    let fits = is_misfit.map(|is_misfit| shadow_column::fits(found, &there.name, &there.data_type, &is_misfit));
    let came_back = came_back(change, &quote(&other), is_set_by_server);
    match misfits::around_swap(found, there, &other).filter(|_| !is_set_by_server) {
        // A rollback that cannot go on must stop before it makes writes fail.
        Some([seal, open]) => steps.extend([came_back.clone(), seal, swap, came_back.clone(), open, came_back]),
        None => steps.extend([came_back.clone(), swap, came_back]),
    }
    // The triggers do not keep new characters from the old column.
    let in_old_charset = change.in_old_charset();
    let holds_more = fits.is_some() && in_old_charset.is_none();
    let is_needed = conversion::is_needed(there, made);
    steps.iter_mut().for_each(|draft| draft.step.can_follow_release = !is_needed);
    steps.extend(is_needed.then(|| shadow_column::in_effect(shown)));
    let mut retired = go.build(rule, found)?.retire();
    let all_known = shadow::all_known(change, &other);
    guard::repeat_before_last::<Mysql>(&mut retired.drop, &all_known);
    guard::protect::<Mysql>(&mut retired.drop, &found.name, all_known);
    retired.release.extend(fits.clone());
    let last = retired.steps(named).chain(fits);
    // Otherwise applications notice the old column: it is visible, or limits their values.
    steps.extend(last.map(|draft| if is_hidden && holds_more { draft.housekeeping() } else { draft }));
    let from = in_old_charset.as_ref().unwrap_or(&there.data_type);
    let wider = if holds_more {
        hazard!(WiderAfterSwap { column: shown, data_type: from })
    } else {
        hazard!(WiderAfterDrop { column: shown, data_type: from })
    };
    Ok(on(found, steps)
        .instead_of(COPY.rewriting(found, found.rows))
        .with_hazards([wider].into_iter().chain(shadow::implicit_defaults(found)))
        .with_hazard(hazard!(BothTypes { column: shown, from, to: new.data_type }))
        .with_hazards((!is_hidden).then(|| hazard!(TwoFormsBreakInsert { column: shown })))
        .with_hazards(
            rule.catalog.mysql.has_log_readers.then(|| hazard!(ColumnSwapStopsConsumers { column: shown })),
        )
        .with_hazards(second_key::deadlocks(&keys, shown))
        .of_columns(&[&there.name]))
}

fn refuse(change: &Redefinition<'_>) -> Result<(), Refused> {
    let Redefinition { rule, found, there, new, made, shown } = change;
    shadow::check(change)?;
    if let Some(key) = schema::foreign_keys_on(&found.table, &there.name).next() {
        return Err(refusal!(ForeignKeyNeedsType { key: key.name, column: shown, parent: key.target }));
    }
    conversion::check(found, there, &found.table, made)?;
    if new.not_null {
        rule.refuse_copied_not_null(shown, &new.data_type)?;
    }
    if new.auto_increment { Err(refusal!(AutoIncrementCopies { column: shown })) } else { Ok(()) }
}

/// Both directions are the same text, and names stay where they are when the columns change places: the triggers are right before
/// that moment and after it. Before it, every value fits both. After it, the old form is only kept for a rollback, and gets NULL for a
/// value that it cannot hold.
fn triggers(Redefinition { rule, found, there, new, .. }: &Redefinition<'_>, other: &str) -> sync::Triggers {
    let written = format!("NEW.{}", quote(&there.name));
    let kept =
        conversion::not_of(&there.data_type, &written).map(|is_new| format!("IF({is_new}, NULL, {written})"));
    let can_shift = sync::can_shift(rule.target.engine, &there.data_type, &new.data_type);
    let body = sync::assign(&format!("NEW.{}", quote(other)), &kept.unwrap_or(written), can_shift);
    let body = if can_shift { format!("BEGIN {body}; END") } else { body };
    sync::triggers(found, "follow", &there.name, &body, &body)
}

/// Asserts that both forms hold the same, as far as the two can be compared.
fn are_equal(Redefinition { found, there, new, .. }: &Redefinition<'_>, other: &str) -> Assertion {
    let (name, one) = (&there.name, quote(&there.name));
    if types::are_comparable(&there.data_type, &new.data_type) {
        let differs = unequal(there, new, other, &one);
        return found.no_row(format!("every row has the same in both forms of {name}"), differs);
    }
    let differs = format!("({other} IS NULL) <> ({one} IS NULL)");
    found.no_row(format!("every row has a value in both forms of {name}, or in none"), differs)
}

/// A rollback goes on only if both forms have the same: before they change places, and after that.
fn came_back(change: &Redefinition<'_>, other: &str, is_set_by_server: bool) -> Draft {
    let (Redefinition { found, there, new, .. }, own) = (change, quote(&change.there.name));
    let kinds = [&there.data_type, &new.data_type].map(|data_type| types::parts(data_type).0);
    // A float is rounded when it is kept, and not yet when a trigger sees it. An integer must come back exactly.
    let is_inexact = kinds.iter().any(|kind| ["float", "double", "json"].contains(kind) || kind.ends_with("blob"));
    let differs = match (is_inexact && !types::is_integer(&there.data_type)) || is_set_by_server {
        true => format!("({own} IS NULL) <> ({other} IS NULL)"),
        false => unequal(there, new, &own, other),
    };
    shadow_column::came_back(found, &there.name, &differs)
        .why("Nothing is done; a rollback goes on from here only if both columns have every value.")
}

/// A condition that the two forms, `one` and `other` in any order, have different values.
fn unequal(there: &Column, new: &NewColumn, one: &str, other: &str) -> String {
    let members = types::same_members([&there.data_type, &new.data_type], one, other);
    format!("NOT ({})", members.unwrap_or_else(|| format!("{one} <=> {other}")))
}

/// The two columns change places in one statement.
fn swap(change: &Redefinition<'_>, coming: &NewColumn, going: &NewColumn) -> Draft {
    let Redefinition { rule, found, there, new, shown, .. } = change;
    let old =
        NewColumn { position: revert_clause::old(&found.table, there, new).position, ..NewColumn::of(there) };
    let clauses = [(*new, going), (&old, coming)].map(|(stays, leaves)| {
        let stays = NewColumn { name: old.name.clone(), ..stays.clone() }.changing(&leaves.name);
        format!("{}, {stays}", NewColumn { position: None, ..leaves.clone() }.changing(&old.name))
    });
    let is_catalog_only = !old.not_null && !new.not_null;
    let algorithm = if is_catalog_only { rule.catalog_only() } else { Algorithm::Inplace };
    let back = if old.not_null && rule.copies_for_not_null(&old.data_type) { Algorithm::Copy } else { algorithm };
    let name = format!("swap the forms of {shown}");
    let mut draft = rule.altering(found, name, Phase::Contract, clauses, [algorithm, back]);
    let no_null =
        found.no_row(format!("every row has a value in {shown}"), format!("{} IS NULL", quote(&coming.name)));
    draft.require(new.not_null.then_some(no_null));
    (draft.step.restores_at_once, draft.step.needs_approval) = (is_catalog_only, false);
    let why =
        "Both names move in the same moment; the triggers go on keeping the old form in step, for a way back.";
    draft.goes_through(found.rows.filter(|_| !is_catalog_only)).why(why)
}
