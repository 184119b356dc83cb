//! ALTER SEQUENCE.

use crate::catalog::column::Attributes;
use crate::draft::{Role, step};
use crate::fold::postgres::name::Name;
use crate::fold::postgres::object::Object;
use crate::rules::postgres::dialect::RuleContext;
use crate::rules::rule::{Planned, anywhere};
use crate::wording::hazard;
use lockstep_core::step::Phase;
use lockstep_sql::postgres::SequenceOption;

/// What a sequence counts by, and to whom it belongs.
pub(crate) fn alter(
    rule: &mut RuleContext<'_>,
    sequence: &Object,
    options: &[SequenceOption],
    forward: String,
) -> Planned {
    let (key, is_restart) = (sequence.key(), options.contains(&SequenceOption::Restart));
    // Where it stands and to whom it belongs is not known.
    let known = rule.catalog.sequence(&key).filter(|_| !is_restart && !options.contains(&SequenceOption::Other));
    let back = known.map(|was| vec![sequence.alter(format!("AS {} {}", was.data_type, was.options()))]);
    let phase = if is_restart { Phase::Backfill } else { Phase::Expand };
    let step = step(format!("alter {sequence}"), phase, forward, rule.statement.directed_revert().or(back))
        .why("The change applies to values that the sequence issues from this step on.");
    let only_retypes = matches!(options, [SequenceOption::Type(_)]);
    Ok(anywhere(vec![if only_retypes { step.role(Role::SequenceType) } else { step }])
        .can_follow_release_if(only_retypes)
        .with_hazards(is_restart.then(|| hazard!(SequenceRestarts { name: key }))))
}

/// True for the sequence of a serial or identity column: inserts use it without naming it.
pub(crate) fn numbers_a_column(rule: &RuleContext<'_>, sequence: &Name) -> bool {
    rule.catalog.schema.tables.values().flat_map(|table| &table.columns).any(|column| match &column.default {
        Some(default) => default.contains(&format!("nextval('{sequence}'::")),
        None => {
            Attributes::of(column).identity.is_some() && sequence.name.ends_with(&format!("_{}_seq", column.name))
        }
    })
}
