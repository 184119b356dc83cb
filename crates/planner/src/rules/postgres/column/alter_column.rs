//! ALTER COLUMN: defaults and NOT NULL.

use crate::rules::postgres::column::alter_type::{self, NewDefault};
use crate::rules::postgres::column::{Identity, fill, identity, not_null, time_zone, types};
use crate::rules::postgres::dependents;
use crate::rules::postgres::prelude::*;
use sqlparser::ast::{AlterColumnOperation, AlterTableOperation};

pub(crate) fn plan(
    rule: &mut Rule<'_>,
    found: &Found,
    column: &Ident,
    operation: &AlterColumnOperation,
    all: &[AlterTableOperation],
) -> Planned {
    let column = name::meant(column);
    match operation {
        AlterColumnOperation::SetDefault { value } => set_default(rule, found, &column, Some(value)),
        AlterColumnOperation::DropDefault => set_default(rule, found, &column, None),
        AlterColumnOperation::SetNotNull => set_not_null(rule, found, &column),
        AlterColumnOperation::DropNotNull => drop_not_null(rule, found, &column),
        AlterColumnOperation::SetDataType { data_type, using, .. } => {
            let default = NewDefault::of(&column, all);
            let (mut drafts, takes_default_along) =
                alter_type::plan(rule, found, &column, data_type, using.as_ref(), default)?;
            let value = match default {
                NewDefault::Set(value) => Some(value),
                NewDefault::Dropped => None,
                NewDefault::Kept => return Ok(drafts),
            };
            if !takes_default_along {
                let now = Found { is_new: found.is_new, ..rule.found_named(found.name.clone())? };
                drafts.append(set_default(rule, &now, &column, value)?);
            }
            Ok(drafts)
        }
        AlterColumnOperation::AddGenerated { generated_as, sequence_options } => identity::add(
            rule,
            found,
            &column,
            &Identity::read(generated_as.as_ref(), sequence_options.as_deref()),
        ),
    }
}

fn set_default(rule: &mut Rule<'_>, found: &Found, column: &str, value: Option<&Expr>) -> Planned {
    let known = found.column(column)?.clone();
    if known.generated.is_some() {
        return Err(refusal!(DefaultOnComputed(found.shown(column))));
    }
    let after = value.and_then(|value| types::kept_default(value, &known.data_type));
    rule.edit_column(found, column, |mine| mine.default = after);
    let change = |default: Option<String>| match default {
        Some(default) => found.name.set_default(column, &default),
        None => found.name.alter_column(column, "DROP DEFAULT"),
    };
    let shown = found.shown(column);
    let verb = if value.is_some() { "default" } else { "no default" };
    let is_missed = value.is_none() && known.default.is_some() && !known.nullable && !found.is_new;
    let forward = change(value.map(ToString::to_string));
    let phase = if is_missed { Phase::Contract } else { Phase::Expand };
    let step = found
        .ddl(format!("{verb} {shown}"), phase, forward, change(known.default))
        .why("A default counts for rows to come: no row is looked at.");
    if !is_missed {
        return Ok(on(found, vec![step]));
    }
    // Whoever leaves the column out fails from then on.

    Ok(on(found, vec![switch(Phase::SwitchWrites, format!("write {shown}")), step.restored_at_once()]))
}

fn set_not_null(rule: &mut Rule<'_>, found: &Found, column: &str) -> Planned {
    let known = found.column(column)?.clone();
    if !known.nullable {
        return Ok(nothing(found, hazard!(Already(found.shown(column), "NOT NULL"))));
    }
    rule.edit_column(found, column, |mine| mine.nullable = false);
    if found.is_new {
        let [set, drop] = ["SET NOT NULL", "DROP NOT NULL"].map(|change| found.name.alter_column(column, change));
        let step = found.ddl(format!("not null {}", found.shown(column)), Phase::Expand, set, drop);
        return Ok(on(found, vec![step.why("The table is new: nobody waits for it.")]));
    }
    dependents::refuse_composite(rule, found, &known)?;
    let directive = rule.statement.backfill_of(column);
    time_zone::check(rule.catalog, &found.table.columns, directive, &known.data_type)?;
    let steps = match directive {
        // A rollback drops the column with its values.
        Some(expression) if rule.catalog.is_column_created_here(&found.name.key(), column) => {
            fill::steps(rule, found, column, expression, Some(Action::Nothing))?
        }
        Some(expression) => fill::steps(rule, found, column, expression, backfill::directed_revert(rule)?)?,
        None => vec![backfill::forbid_null(&found.shown(column)), not_null::step(found, column)],
    };
    let unfilled = match directive {
        Some(expression) => backfill::gaps(&found.shown(column), expression),
        None => Some(hazard!(NullStopsChange(found.shown(column), as_printed(column)))),
    };
    Ok(on(found, steps).instead_of(ACCESS_EXCLUSIVE.scanning(found, found.rows)).with_hazards(unfilled))
}

fn drop_not_null(rule: &mut Rule<'_>, found: &Found, column: &str) -> Planned {
    let known = found.column(column)?;
    if known.nullable {
        return Ok(nothing(found, hazard!(AlreadyNullable(found.shown(column)))));
    }
    rule.edit_column(found, column, |mine| mine.nullable = true);
    Ok(on(found, vec![not_null::drop(found, column)]).with_hazard(hazard!(UnexpectedNull(found.shown(column)))))
}
