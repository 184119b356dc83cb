//! Adds NOT NULL as a constraint of the table, from PostgreSQL 18 on.

use crate::draft::Draft;
use crate::fold::postgres as fold;
use crate::fold::postgres::not_null::SINCE;
use crate::name::quote;
use crate::rules::postgres::column::alter_column;
use crate::rules::postgres::constraint::not_null_constraint::{exists, naming};
use crate::rules::postgres::dialect::{NOTED_REACH, RuleContext, TableInfo};
use crate::rules::rule::{Planned, on};
use crate::rules::strategy::backfill;
use crate::wording::refusal;
use lockstep_core::step::Phase;
use lockstep_sql::postgres as sql;

/// `ADD [CONSTRAINT name] NOT NULL column [NOT VALID]`.
pub(crate) fn plan(
    rule: &mut RuleContext<'_>,
    found: &TableInfo,
    column: &str,
    written: &sql::Constraint,
) -> Planned {
    if rule.target.version < SINCE {
        return Err(refusal!(NotNullConstraint { version: SINCE, quoted: quote(column) }));
    }
    let (is_nullable, shown) = (found.column(column)?.nullable, found.display_name(column));
    let mut drafts = if written.not_valid && is_nullable {
        fold::not_null::set(rule.catalog, &found.name, NOTED_REACH, column, true);
        let forward = found.name.alter(format!("ADD NOT NULL {} NOT VALID", quote(column)));
        let step = found
            .ddl(
                format!("set NOT NULL on {shown} as NOT VALID"),
                Phase::Validate,
                forward,
                found.name.alter_column(column, "DROP NOT NULL"),
            )
            .can_follow_release()
            .why("From this step on, the server checks new writes; it does not scan existing rows.");
        let notify = (!found.is_new).then(|| backfill::forbid_null(&shown));
        on(found, notify.into_iter().chain([step]).collect())
    } else {
        alter_column::set_not_null(rule, found, column)?
    };

    if let Some(name) = &written.name {
        // The server does not rename the constraint of a column that is NOT NULL already: it rejects another name.
        let nothing_to_do = || {
            Draft::proof(format!("check constraint {name} of {found}"), vec![exists(found, name)])
                .why("The column is already NOT NULL.")
        };
        drafts.steps.push(if is_nullable { naming(found, column, name) } else { nothing_to_do() });
        fold::not_null::set_name(rule.catalog, &found.name, column, Some(name));
    }
    Ok(drafts)
}
