//! Chooses between changing a table in place, clause by clause, and one copy for all clauses that go through its rows.

use crate::draft::{Drafts, Role};
use crate::rules::mysql::dialect::{RuleContext, TableInfo};
use crate::rules::mysql::syntax::clause::Clause;
use crate::rules::mysql::syntax::key::KeyKind;
use crate::rules::mysql::syntax::table::AlterTable;
use crate::rules::mysql::syntax::table_option::OptionKind;
use crate::rules::mysql::syntax::text::same;
use crate::rules::mysql::syntax::{self, Statement};
use crate::rules::mysql::table::{alter_table, log_copy, rebuild};
use crate::rules::rule::Planned;
use crate::script::{self, Directive};
use crate::tokens::tokens;
use lockstep_core::step::Action;

/// A replica repeats a build of so many rows within about a second.
const SMALL_ROWS_MAX: u64 = 100_000;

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
    fills(drafts) || drafts.steps.iter().any(|draft| draft.impact.rows_estimate.is_some())
}

fn fills(drafts: &Drafts) -> bool {
    drafts.steps.iter().any(|draft| matches!(draft.step.forward, Action::Backfill(_)))
}

fn copies_by_log(drafts: &Drafts) -> bool {
    drafts.steps.iter().any(|draft| draft.role == Some(Role::TableCopy))
}

/// A copy by triggers has no way back, so it takes only the clauses that need it, unless the statement asks.
pub(super) fn plan(rule: &mut RuleContext<'_>, found: &TableInfo, clauses: Vec<Clause>) -> Planned {
    let with =
        |rule: &mut RuleContext<'_>, copying| alter_table::in_use(rule, &found.name, clauses.clone(), copying);
    if rule.statement.conversion().is_some() {
        return with(rule, Copying::None);
    } else if rule.statement.says(&Directive::Copy) {
        return with(rule, Copying::All);
    } else if !log_copy::suits(rule, found) {
        return with(rule, Copying::Unavoidable);
    }

    let before = rule.catalog.clone();
    let in_place = with(rule, Copying::Unavoidable)?;
    let burdens_replicas =
        rule.catalog.mysql.has_log_readers && found.rows.is_none_or(|rows| rows > SMALL_ROWS_MAX);
    let copying = match () {
        () if asks_for_copy(rule) => Copying::All,
        () if fills(&in_place) || burdens_replicas || rule.catalog.mysql.always_copies => Copying::Heavy,
        () => return Ok(in_place),
    };
    let after = std::mem::replace(rule.catalog, before);
    Ok(with(rule, copying).ok().filter(copies_by_log).unwrap_or_else(|| {
        *rule.catalog = after;
        in_place
    }))
}

/// `ALGORITHM [=] COPY`
fn asks_for_copy(rule: &RuleContext<'_>) -> bool {
    let mut words = tokens(rule.target.engine, &rule.statement.sql);
    words.retain(|token| !token.is_symbol("="));
    words.windows(2).any(|pair| pair[0].is_word("algorithm") && pair[1].is_word("copy"))
}

/// One copy by the log for this statement and the following ones on its table, and how many statements that covers.
pub(crate) fn with_following(rule: &mut RuleContext<'_>) -> Option<(usize, Drafts)> {
    let engine = rule.catalog.mysql.copies_by_log.then_some(rule.target.engine)?;
    let read = |statement: &script::Statement| match syntax::parse(engine, &statement.sql) {
        Ok(Statement::AlterTable(alter))
            if statement.directives.is_empty() && alter.clauses.iter().all(can_be_merged) =>
        {
            Some(alter)
        }
        _ => None,
    };
    let (mut all, mut taken): (AlterTable, _) = (read(rule.statement)?, 1);
    for next in rule.later.iter().map_while(read) {
        let is_changed =
            |column: &str| all.clauses.iter().filter_map(changed_column).any(|earlier| same(earlier, column));
        if next.name != all.name || next.clauses.iter().filter_map(changed_column).any(is_changed) {
            break;
        }
        all.clauses.extend(next.clauses);
        taken += 1;
    }
    let before = (taken > 1).then(|| rule.catalog.clone())?;
    let drafts = alter_table::plan(rule, all).ok().filter(copies_by_log);
    if drafts.is_none() {
        *rule.catalog = before;
    }
    Some((taken, drafts?))
}

/// Such clauses mean the same in one statement as in several, if each column is changed once.
fn can_be_merged(clause: &Clause) -> bool {
    changed_column(clause).is_some()
        || matches!(clause, Clause::AddKey(key) if key.kind != KeyKind::Primary && !key.if_not_exists)
}

fn changed_column(clause: &Clause) -> Option<&str> {
    match clause {
        Clause::Change { from, new, .. } if same(from, &new.name) && new.position.is_none() => Some(from),
        _ => None,
    }
}
