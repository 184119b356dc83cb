//! Chooses between changing a table in place, clause by clause, and one copy for all clauses that go through its rows.

use crate::draft::{Drafts, Role};
use crate::rules::mysql::dialect::{RuleContext, TableInfo};
use crate::rules::mysql::table::{log_copy, rebuild};
use crate::rules::rule::Planned;
use crate::script::Directive;
use lockstep_core::step::Phase;
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::mysql::key::KeyKind;
use lockstep_sql::mysql::table_option::OptionKind;
use lockstep_sql::token::tokens;

/// Which clauses go into a copy of the table.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Copying {
    None,
    /// Those that cannot be done online in place.
    Unavoidable,
    /// Also those that go through all rows.
    Heavy,
    /// All that can.
    All,
}

impl Copying {
    /// True for a clause that goes into the copy although it could be done `in_place`.
    pub(super) fn prefers(self, found: &TableInfo, clause: &Clause, in_place: &Drafts) -> bool {
        let can_be_copied = match clause {
            Clause::AddKey(key) => key.kind != KeyKind::Primary,
            Clause::Option(option) => matches!(option.kind, OptionKind::RowFormat | OptionKind::KeyBlockSize),
            Clause::AddColumn { .. } if self != Self::All => false,
            _ => rebuild::can(found, &[], clause),
        };
        can_be_copied
            && ((self == Self::All && !in_place.steps.is_empty()) || (self == Self::Heavy && is_heavy(in_place)))
    }
}

fn is_heavy(drafts: &Drafts) -> bool {
    drafts.has_backfill() || drafts.steps.iter().any(|draft| draft.impact.rows_estimate.is_some())
}

pub(super) fn copies_by_log(drafts: &Drafts) -> bool {
    drafts.steps.iter().any(|draft| draft.role == Some(Role::TableCopy))
}

/// A copy by triggers has no way back, so it takes only the clauses that need it, unless the statement asks.
/// `with` plans the statement for one choice.
pub(super) fn plan(
    rule: &mut RuleContext<'_>,
    found: &TableInfo,
    with: impl Fn(&mut RuleContext<'_>, Copying) -> Planned,
) -> Planned {
    if rule.statement.conversions().next().is_some() {
        return with(rule, Copying::None);
    } else if rule.statement.says(&Directive::Copy) {
        return with(rule, Copying::All);
    } else if !log_copy::suits(rule, found) {
        return with(rule, Copying::Unavoidable);
    }

    let before = rule.catalog.clone();
    let in_place = with(rule, Copying::Unavoidable)?;
    let burdens_replicas = rule.catalog.mysql.has_log_readers && log_copy::is_large(found);
    let copying = match () {
        () if log_copy::asks_for_copy(rule) => Copying::All,
        () if in_place.has_backfill() || burdens_replicas || rule.catalog.mysql.always_copies => Copying::Heavy,
        () => return Ok(in_place),
    };
    let after = std::mem::replace(rule.catalog, before);
    // A swap that waits for the old release holds back all later statements on its table. A second column does not.
    let is_in_the_way = copying == Copying::Heavy && !copies_by_log(&in_place) && is_named_later(rule, found);
    let suits = |copy: &Drafts| copies_by_log(copy) && !(is_in_the_way && waits_for_clients(copy));
    Ok(with(rule, copying).ok().filter(suits).unwrap_or_else(|| {
        *rule.catalog = after;
        in_place
    }))
}

fn is_named_later(rule: &RuleContext<'_>, found: &TableInfo) -> bool {
    rule.later
        .iter()
        .any(|later| tokens(rule.target.engine, &later.sql).iter().any(|token| token.names(&found.name)))
}

fn waits_for_clients(drafts: &Drafts) -> bool {
    drafts.steps.iter().any(|draft| draft.step.phase == Phase::SwitchWrites)
}
