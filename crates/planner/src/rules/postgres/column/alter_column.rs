//! ALTER COLUMN: defaults and NOT NULL.

use crate::catalog::column::Generation;
use crate::draft::{Finish, switch};
use crate::fold::postgres::lookup::Reach;
use crate::fold::postgres::new_column::Identity;
use crate::fold::postgres::{self as fold, types};
use crate::rules::postgres::column::alter_type::{self, NewDefault, Retyping};
use crate::rules::postgres::column::column_option::{self, Collating, Setting};
use crate::rules::postgres::column::{fill, identity, not_null, time_zone};
use crate::rules::postgres::dialect::{ACCESS_EXCLUSIVE, NOTED_REACH, RuleContext, TableInfo};
use crate::rules::postgres::{dependents, set_sequence};
use crate::rules::rule::{Planned, nothing, on};
use crate::rules::strategy::backfill;
use crate::wording::Refused::Unreadable;
use crate::wording::{hazard, notice, refusal};
use lockstep_core::step::{Action, Phase};
use lockstep_sql::postgres::{ColumnChange, Expression, TableAction, quote_if_needed};

/// `all` has every action of the statement.
pub(crate) fn plan(
    rule: &mut RuleContext<'_>,
    found: &TableInfo,
    column: &str,
    change: &ColumnChange,
    all: &[TableAction],
    reach: Reach,
) -> Planned {
    let existing = found.column(column)?;
    match change {
        ColumnChange::SetDefault(value) => set_default(rule, found, column, Some(value), reach),
        ColumnChange::DropDefault => set_default(rule, found, column, None, reach),
        ColumnChange::SetNotNull => set_not_null(rule, found, column),
        ColumnChange::DropNotNull => drop_not_null(rule, found, column),
        ColumnChange::SetType { data_type, .. } if types::is_serial(data_type) => Err(Unreadable),
        ColumnChange::SetType { data_type, using } => {
            let (default, to) = (NewDefault::of(column, all), &types::printed(rule.catalog, data_type));
            let change = Retyping { found, existing, to, using: using.as_ref(), default };
            let (mut drafts, takes_default_along) = alter_type::plan(rule, change)?;
            if !takes_default_along && !matches!(default, NewDefault::Kept) {
                let value = if let NewDefault::Set(value) = default { Some(value) } else { None };
                drafts.append(set_default(rule, &rule.found(found.name.clone())?, column, value, reach)?);
            }
            Ok(drafts)
        }
        ColumnChange::SetCollatedType { data_type, collation, has_using, sql } => {
            let change = Collating {
                data_type: types::printed(rule.catalog, data_type),
                collation,
                has_using: *has_using,
                sql,
            };
            column_option::collate(rule, found, existing, change)
        }
        ColumnChange::AddIdentity(written) => identity::add(rule, found, column, &Identity::of(written)),
        ColumnChange::SetIdentity { is_always } => identity::set(rule, found, column, Generation::of(*is_always)),
        ColumnChange::DropIdentity { if_exists } => identity::drop(rule, found, column, *if_exists),
        ColumnChange::SetExpression(expression) => column_option::compute_as(rule, found, existing, expression),
        ColumnChange::DropExpression { if_exists: true } if existing.generated.is_none() => {
            Ok(nothing(found, notice!(AlreadySet { name: found.display_name(column), state: "a plain column" })))
        }
        ColumnChange::DropExpression { .. } => column_option::no_longer_computed(rule, found, column),
        ColumnChange::Statistics(sql) => {
            Ok(column_option::setting(rule, found, column, sql, Setting::Statistics, reach))
        }
        ColumnChange::Storage(sql) => {
            Ok(column_option::setting(rule, found, column, sql, Setting::Storage, reach))
        }
        ColumnChange::Parameters(sql) => {
            Ok(column_option::setting(rule, found, column, sql, Setting::Parameters, reach))
        }
    }
}

fn set_default(
    rule: &mut RuleContext<'_>,
    found: &TableInfo,
    column: &str,
    value: Option<&Expression>,
    reach: Reach,
) -> Planned {
    let known = found.column(column)?.clone();
    if known.generated.is_some() {
        return Err(refusal!(DefaultOnComputed { column: found.display_name(column) }));
    }
    fold::alter_column::set_default(rule.catalog, &found.name, NOTED_REACH, column, value);
    let change = |default: Option<String>| match default {
        Some(default) => found.name.alter_column_within(reach, column, format!("SET DEFAULT {default}")),
        None => found.name.alter_column_within(reach, column, "DROP DEFAULT"),
    };
    let shown = found.display_name(column);
    let verb = if value.is_some() { "set" } else { "drop" };
    let is_unused = found.is_new || (known.nullable && rule.catalog.is_default_unknown(&found.name.key(), column));
    let is_missed = value.is_none() && known.default.is_some() && !is_unused;
    let default = value.map(ToString::to_string);
    let catch_up = default.as_ref().and_then(|default| set_sequence::catch_up(rule, found, column, default));
    let forward = Vec::from_iter([change(default)].into_iter().chain(catch_up));
    let phase = if is_missed { Phase::Contract } else { Phase::Expand };
    let step = found
        .ddl(format!("{verb} the default of {shown}"), phase, forward, change(known.default))
        .why("A default applies to new rows only: the table is not scanned.");
    if !is_missed {
        return Ok(on(found, vec![step]));
    }
    // Whoever leaves the column out fails from then on, or writes NULL.
    let finish =
        Finish::NoDefault { table: found.to_string(), column: column.to_owned(), is_nullable: known.nullable };
    Ok(on(
        found,
        vec![
            switch(Phase::SwitchWrites, format!("wait until all clients write {shown}")),
            step.restored_at_once().finishes(finish),
        ],
    ))
}

pub(crate) fn set_not_null(rule: &mut RuleContext<'_>, found: &TableInfo, column: &str) -> Planned {
    let (known, shown) = (found.column(column)?, found.display_name(column));
    if !known.nullable {
        return Ok(nothing(found, notice!(AlreadySet { name: shown, state: "NOT NULL" })));
    }
    fold::not_null::set(rule.catalog, &found.name, NOTED_REACH, column, true);
    if found.is_new {
        let [set, drop] = ["SET NOT NULL", "DROP NOT NULL"].map(|change| found.name.alter_column(column, change));
        let step = found.ddl(format!("set NOT NULL on {shown}"), Phase::Expand, set, drop);
        return Ok(on(found, vec![step.why("The table is new, so no client is blocked.")]));
    }
    dependents::refuse_composite(rule, found, known)?;
    let directive = rule.statement.backfill_of(column);
    time_zone::check(rule.catalog, &found.table.columns, directive, &known.data_type)?;
    let (steps, unfilled) = if let Some(expression) = directive {
        // A rollback drops a new column with its values.
        let is_new = rule.catalog.is_column_created_here(&found.name.key(), column);
        let revert = if is_new { Some(Action::Nothing) } else { backfill::directed_revert(rule)? };
        (fill::steps(rule, found, column, expression, revert)?, backfill::gaps(&shown, expression))
    } else {
        let steps = vec![backfill::forbid_null(&shown), not_null::step(rule.target, found, column)];
        (steps, Some(hazard!(NullStopsChange { column: shown, name: quote_if_needed(column) })))
    };
    Ok(on(found, steps).instead_of(ACCESS_EXCLUSIVE.scanning(found, found.rows)).with_hazards(unfilled))
}

fn drop_not_null(rule: &mut RuleContext<'_>, found: &TableInfo, column: &str) -> Planned {
    let known = found.column(column)?;
    if known.nullable {
        return Ok(nothing(found, notice!(AlreadySet { name: found.display_name(column), state: "nullable" })));
    }
    fold::not_null::set(rule.catalog, &found.name, NOTED_REACH, column, false);
    Ok(on(found, vec![not_null::drop(rule.target, found, column)])
        .with_hazard(hazard!(UnexpectedNull { column: found.display_name(column) })))
}
