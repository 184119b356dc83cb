//! What both ways to replace a column have in common: the second column takes the name over, or has a name of its own.

use crate::draft::Draft;
use crate::rules::postgres::column::own_indexes::{Columns, OwnIndexes};
use crate::rules::postgres::column::shadow::{self, Shadow};
use crate::rules::postgres::column::{move_sequence, second_key};
use crate::rules::postgres::dialect::{RuleContext, TableInfo};
use crate::rules::strategy::shadow_column::{Retirement, ShadowColumn};
use crate::wording::Refused;
use lockstep_core::schema::Column;

/// How values are converted, as SQL over the columns of the row.
pub(crate) struct Ways {
    pub(crate) using: String,
    pub(crate) back: String,
    /// What becomes of a value that goes back and comes again. `None`: a directive says how values go, whatever is lost.
    pub(crate) again: Option<String>,
}

/// The column `there`, and what it is to become.
#[derive(Clone, Copy)]
pub(crate) struct Replacement<'a> {
    pub(crate) there: &'a Column,
    pub(crate) wanted: &'a Column,
    pub(crate) ways: &'a Ways,
    /// True: the statement leaves the default as it is.
    pub(crate) keeps_default: bool,
}

/// As [`ShadowColumn::introduce`], where the trigger gives NULL for a value that does not fit: NOT NULL waits for older releases to leave.
pub(super) fn accepting_misfits(mut built: ShadowColumn, mut compare: Draft, what: &str) -> Vec<Draft> {
    let not_null = built.not_null.take().map(|draft| draft.in_contract().restored_at_once());
    compare.require(not_null.iter().flat_map(|draft| draft.step.preconditions.clone()));
    built.introduce(compare, what).into_iter().chain(not_null).collect()
}

/// See [`second_key::await_decision`].
pub(super) fn await_decision(
    found: &TableInfo,
    Replacement { there, wanted, .. }: Replacement<'_>,
    built: &mut ShadowColumn,
) {
    let mut hazards = second_key::undeferred(found, &there.name, wanted);
    hazards.extend(second_key::likely_racing_upserts(found, there));
    second_key::await_decision(built, hazards);
}

/// The statements by which a default goes from one column to the other, if it is volatile: then only one of them can have it.
pub(super) fn move_default(found: &TableInfo, [from, to]: [&Column; 2], is_volatile: bool) -> Vec<String> {
    let set = to.default.as_ref().map(|default| found.name.set_default(&to.name, default));
    [found.name.drop_default(&from.name)].into_iter().chain(set).filter(|_| is_volatile).collect()
}

/// Takes the old column away, by the reverse of the steps that would build it. Its sequences go over to the other one.
pub(super) fn retire(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    shown: &str,
    old: Shadow<'_>,
) -> Result<Retirement, Refused> {
    let (column, going, staying) = (old.original, old.new, old.there);
    let mut built = shadow::build(rule, found, shown, old)?;
    let columns = Columns { indexed: &staying.name, other: &going.name };
    built.attach.splice(0..0, OwnIndexes { rule, found, column }.build(columns, shown));
    move_sequence::hand_over(rule, &found.name, (&going.name, &staying.name), &mut built.add);
    let mut retired = built.retire();
    shadow::guard_unknown(rule, found, [column, &going.name], &mut retired.drop);
    Ok(retired)
}
