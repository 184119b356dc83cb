//! RENAME COLUMN: both names work until every client uses the new one.

use crate::catalog::Catalog;
use crate::catalog::column::Attributes;
use crate::catalog::postgres::Checking;
use crate::draft::{Draft, Finish, Role};
use crate::fold::postgres as fold;
use crate::fold::postgres::lookup::is_key;
use crate::name::{self, quote};
use crate::rules::postgres::column::shadow::{self, Carried, Flow, Misfit, Shadow};
use crate::rules::postgres::column::{key_swap, order, second_key};
use crate::rules::postgres::dialect::{NOTED_REACH, RuleContext, TableInfo};
use crate::rules::postgres::volatility::can_be_on_both;
use crate::rules::postgres::{constraint, dependents, sync, users};
use crate::rules::rule::{Planned, on};
use crate::rules::strategy::removal;
use crate::wording::{Refused, hazard, refusal};
use lockstep_core::schema::Column;
use lockstep_core::step::Phase;

pub(crate) fn plan(rule: &mut RuleContext<'_>, found: &TableInfo, from: &str, to: &str) -> Planned {
    let (from, to) = (from.to_owned(), to.to_owned());
    let there = found.column(&from)?.clone();
    found.refuse_taken(&to)?;
    let (forward, revert) = (found.name.rename_column(&from, &to), found.name.rename_column(&to, &from));
    let drafts = if found.is_new {
        removal::rename_new(found, format!("{} to {to}", found.display_name(&from)), forward, revert)
    } else if rule.catalog.is_column_created_here(&found.name.key(), &from) {
        let step =
            found.ddl(format!("rename {} to {to}", found.display_name(&from)), Phase::Expand, forward, revert);
        on(found, vec![step.why("The column is new, so no client uses the old name.")])
    } else {
        in_place(rule, found, &there, &to)?
    };
    fold::column::rename(rule.catalog, &found.name, NOTED_REACH, &from, &to);
    rule.catalog.rename_column(&found.name.key(), &from, &to);
    Ok(drafts)
}

/// The column itself stays, with everything that is on it and uses it: keys, indexes, views, policies, statistics, grants. While releases of both
/// kinds run, a second column has the other name.
fn in_place(rule: &RuleContext<'_>, found: &TableInfo, there: &Column, to: &str) -> Planned {
    let from = there.name.as_str();
    let functions = dependents::functions_that_say(rule, found, from, Some(to))?;
    check(rule, found, there)?;
    let second = |name: &str| Column {
        name: name.to_owned(),
        data_type: without_domain(rule.catalog, &there.data_type),
        nullable: true,
        default: there.default.clone().filter(|default| can_be_on_both(Some(default))),
        options: Vec::from_iter(Attributes::of(there).collation.map(|name| format!("collate {name}"))),
        ..there.clone()
    };
    let spare = found.name.own("old", from);
    let (coming, going, hidden) = (second(to), second(from), second(&spare));
    let first = |name: &str| Column { name: name.to_owned(), nullable: true, ..there.clone() };
    let (before, after) = (first(from), first(to));
    let syncs_first = rule.catalog.exchanges_triggers;
    let sync = |columns: [&Column; 2], flow| {
        let [own, other] = columns.map(|column| quote(&column.name));
        shadow::trigger(found, columns, [&own, &other], from, flow)
    };
    let forward = |columns| sync(columns, Flow::Forward(Misfit::Fails));
    // The table's own triggers read and write the column itself, between two of ours.
    let both = |columns| match (sync(columns, Flow::Both(Misfit::Fails)), syncs_first) {
        (both, true) => forward(columns).after(both),
        (both, false) => both,
    };
    let (trigger, exchanged) = (both([&before, &coming]), both([&after, &going]));
    let following = match forward([&after, &hidden]) {
        following if syncs_first => following.after(sync::Trigger::new(&found.name, "sync", from, "", "")),
        following => following,
    };
    let (shown, carried) = (found.display_name(to), &lookups(rule, found, from, to)?);
    let second =
        Shadow { original: from, there: &before, new: &coming, using: &quote(from), trigger: &trigger, carried };
    let mut built = shadow::build(rule, found, &shown, second)?;
    built.add.require((!syncs_first).then(|| dependents::no_trigger_uses(found, from)));
    second_key::await_decision(&mut built, second_key::likely_racing_upserts(found, found.column(from)?));
    let cast = if coming.data_type == there.data_type { String::new() } else { format!("::{}", coming.data_type) };
    let compare = shadow::proof(found, &shown, [to, from], &sync::differs(&quote(to), &(quote(from) + &cast)));
    let check = |copy, original| shadow::equality_check(found, from, copy, &(quote(original) + &cast));
    let ([add_check, drop_check], [restore_check, _]) = (check(to, from), check(from, to));
    built.add.extend(&[add_check], &[]);
    let mut steps = built.introduce(compare, &shown);
    steps.push(names_exchanged(found, [from, to], [trigger.replace(), exchanged.replace()]));
    let mut hide = shadow::hide(found, [from, &spare], [&exchanged, &following]);
    shadow::guard_unknown(rule, found, [from, from], &mut hide);
    hide.require(syncs_first.then(|| dependents::no_other_trigger_uses(found, from)));
    hide.append(drop_check, restore_check);
    steps.push(hide);
    let carried = &lookups(rule, found, from, &spare)?;
    let hidden =
        Shadow { original: from, there: &after, new: &hidden, using: &quote(to), trigger: &following, carried };
    let mut retired = shadow::build(rule, found, &found.display_name(from), hidden)?.retire();
    shadow::guard_unknown(rule, found, [from, &spare], &mut retired.drop);
    steps.extend(retired.of_hidden_copy().steps([]).map(Draft::housekeeping));
    steps.iter_mut().for_each(|draft| draft.finish = Some(Finish::OldColumnName));
    let loses_null = !can_be_on_both(there.default.as_deref()) && there.nullable;
    Ok(functions
        .note_in(removal::of_name(found, found.display_name(from), steps))
        .with_hazards([
            hazard!(TwoForms { table: found, column: shown }),
            hazard!(InsertOfBothNames { old: from, new: to }),
        ])
        .with_hazard(dependents::subscribers(found, &[to, &spare]))
        .with_hazards(order::hazards(rule, found).into_iter().chain(shadow::hazards(rule, found, from)))
        .with_hazards(loses_null.then(|| hazard!(NullBecomesDefault { column: shown })))
        .of_columns(&[from, to]))
}

/// The type of the second column. Adding one of a checked domain would rewrite the table; the trigger checks the values instead.
fn without_domain(catalog: &Catalog, data_type: &str) -> String {
    catalog
        .domain(data_type)
        .filter(|domain| domain.is_checked)
        .map_or_else(|| data_type.to_owned(), |domain| domain.base)
}

/// Refuses columns that cannot have a second one beside them.
fn check(rule: &RuleContext<'_>, found: &TableInfo, there: &Column) -> Result<(), Refused> {
    let shown = found.display_name(&there.name);
    if there.generated.is_some() {
        return Err(refusal!(RenameComputed { column: shown }));
    }
    if let Some(name) = users::trigger_on(rule.catalog, found, &there.name) {
        return Err(refusal!(TriggerMissesNewName { name, column: shown }));
    }
    // Triggers fire in the order of their names, byte by byte.
    let is_early = |name: &&String| rule.catalog.exchanges_triggers && name.trim_matches('"') < "!m";
    if let Some(early) = found.table.triggers.keys().filter(|name| !name::is_helper(name)).find(is_early) {
        return Err(refusal!(TriggerFiresLast {
            trigger: early,
            trigger_sql: quote(early),
            table_sql: found.sql()
        }));
    }
    shadow::refuse_within_partitions(rule, found, &there.name)?;
    // The server rejects a row without the column before a trigger can fill it.
    if rule.catalog.domain(&there.data_type).is_some_and(|domain| domain.not_null || domain.has_default) {
        dependents::refuse_domain(rule, found, there, &there.data_type)?;
    }
    dependents::refuse_whole_rows(rule, found)
}

/// Indexes by which clients find rows under the other name, and by which ON CONFLICT does.
fn lookups(rule: &RuleContext<'_>, found: &TableInfo, column: &str, other: &str) -> Result<Carried, Refused> {
    let Carried { mut indexes, constraints, .. } = shadow::carried(found, column, other, true)?;
    // An index checks at once, so that of a deferrable key cannot be unique.
    let lookup = |definition: &str, build: String| match Checking::of(definition).deferral {
        Some(_) => build.replacen("CREATE UNIQUE ", "CREATE ", 1),
        None => build,
    };
    for (name, key) in constraints.into_iter().filter(|(_, constraint)| is_key(constraint)) {
        let [build, _] = constraint::key_statements(found, &name, &name, &key.definition);
        indexes.push((name, lookup(&key.definition, build)));
    }
    if let Some(key) = key_swap::key(rule, found, column) {
        let (name, build) = key.index(found, "second_key", column, other);
        indexes.push((name, lookup(&key.definition, build)));
    }
    Ok(Carried { indexes, ..Carried::default() })
}

/// The column takes the new name, and the second one the old.
fn names_exchanged(found: &TableInfo, [from, to]: [&str; 2], [before, after]: [Vec<String>; 2]) -> Draft {
    let spare = found.name.own("renamed", from);
    let rename = |from: &str, to: &str| found.name.rename_column(from, to);
    let exchange = |one, other, trigger| {
        [vec![rename(one, &spare), rename(other, one), rename(&spare, other)], trigger].concat()
    };
    let name = format!("swap the names of {} and {to}", found.display_name(from));
    found
        .ddl(name, Phase::Contract, exchange(from, to, after), exchange(to, from, before))
        .why(
            "Both names still exist, with equal values. The original column, with its indexes and constraints, \
        now has the new name.",
        )
        .restored_at_once()
        .role(Role::Hiding)
}
