//! The columns of one table that get more room share one backfill, one comparison and one swap.

use crate::catalog::column::Attributes;
use crate::draft::Drafts;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::{self as fold, types};
use crate::rules::postgres::column::alter_type::{self, NewDefault, Retyping};
use crate::rules::postgres::column::replace_column;
use crate::rules::postgres::column::replacement::Replacement;
use crate::rules::postgres::column::{conversion, shadow};
use crate::rules::postgres::constraint::foreign_key;
use crate::rules::postgres::dialect::{RuleContext, TableInfo};
use crate::rules::postgres::object::statistics;
use crate::rules::postgres::table::alter_table::refuse_temporal_key;
use crate::rules::precision;
use crate::script::ScriptStatement;
use lockstep_core::schema::Column;
use lockstep_sql::postgres::{self as sql, ColumnChange, Expression, TableAction};

/// A statement that only widens a column.
struct Widening<'a> {
    existing: &'a Column,
    to: String,
    using: Option<&'a Expression>,
}

/// How many of the statements belong together, and their steps. `None`, with the catalog unchanged, if they are planned one by one.
pub(crate) fn plan(rule: &mut RuleContext<'_>, rest: &[ScriptStatement]) -> Option<(usize, Drafts)> {
    let [first, _, ..] = rest else { return None };
    let sql::Statement::AlterTable(alter) = first.parsed()? else { return None };
    let found = &rule.found(Name::of(&alter.table)).ok()?;
    if found.is_new || found.is_in_partition_tree() || rule.catalog.has_own_indexes {
        return None;
    }
    let mut widenings: Vec<Widening<'_>> = Vec::new();
    for statement in rest.iter().take_while(|statement| statement.allowed == first.allowed) {
        let is_apart =
            |new: &Widening<'_>| widenings.iter().all(|one| can_share(rule, found, one.existing, new.existing));
        let Some(widening) = Widening::of(rule, found, statement).filter(is_apart) else { break };
        widenings.push(widening);
    }
    if widenings.len() < 2 {
        return None;
    }

    let mut catalog = rule.catalog.clone();
    let trial = &mut RuleContext { catalog: &mut catalog, ..*rule };
    let mut results = Vec::new();
    for Widening { existing, to, using } in &widenings {
        fold::alter_column::retype_sequence(trial.catalog, &found.name, existing, to);
        shadow::refuse_used(trial, found, &existing.name).ok()?;
        let change = Retyping { found, existing, to, using: *using, default: NewDefault::Kept };
        let (_, ways) = alter_type::ways(trial, change).ok()?;
        results.push((Column { data_type: to.clone(), ..(*existing).clone() }, ways));
    }
    let changes = widenings.iter().zip(&results).map(|(widening, (wanted, ways))| Replacement {
        there: widening.existing,
        wanted,
        ways,
        keeps_default: true,
    });
    let drafts = replace_column::plan(trial, found, &Vec::from_iter(changes)).ok()?;
    *rule.catalog = catalog;
    Some((widenings.len(), drafts))
}

impl<'a> Widening<'a> {
    /// `None` also for a type that the server changes in place, or that comes before the deployment.
    fn of(rule: &RuleContext<'_>, found: &'a TableInfo, statement: &'a ScriptStatement) -> Option<Self> {
        let sql::Statement::AlterTable(alter) = statement.parsed()? else { return None };
        let [action @ TableAction::AlterColumn { column, change: ColumnChange::SetType { data_type, using } }] =
            &alter.actions[..]
        else {
            return None;
        };
        let (existing, to) = (found.column(column).ok()?, types::printed(rule.catalog, data_type));
        let from = &existing.data_type;
        let is_copied =
            *from != to && !conversion::is_widening(from, &to) && Attributes::of(existing).collation.is_none();
        let can_wait = !precision::grows(rule.target.engine, from, &to) && !statement.widens_early;
        // An empty table of a single change needs no copy.
        let needs_copy = statement.is_of_upgrade() || !found.is_empty_here();
        let is_plain = Name::of(&alter.table) == found.name && !alter.is_only && statement.directives.is_empty();
        let only_widens = !types::is_serial(data_type)
            && alter_type::only_widens(rule.catalog, existing, data_type, using.as_ref());
        (is_plain
            && only_widens
            && is_copied
            && can_wait
            && needs_copy
            && refuse_temporal_key(found, action).is_ok())
        .then_some(Self { existing, to, using: using.as_ref() })
    }
}

/// False if a foreign key that points at the table, or extended statistics, may have both columns.
fn can_share(rule: &RuleContext<'_>, found: &TableInfo, one: &Column, other: &Column) -> bool {
    let is_entangled = |[own, other]: [&String; 2]| {
        let mut pointing = foreign_key::pointing_at_column(rule.catalog, &found.name, own).into_iter();
        let has_both = |key: foreign_key::IncomingKey| {
            key.constraint.columns.len() > 1 || (key.of == found.name && key.constraint.columns.contains(other))
        };
        pointing.any(has_both) || !statistics::of(rule, found, own, [own, own]).is_ok_and(|all| all.is_empty())
    };
    one.name != other.name && !is_entangled([&one.name, &other.name]) && !is_entangled([&other.name, &one.name])
}
