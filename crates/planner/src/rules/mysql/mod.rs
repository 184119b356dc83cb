//! MySQL 8 and MariaDB 10.5 and later.
//!
//! Rules match on the typed statements of [`lockstep_sql::mysql`]. Every ALTER TABLE says how it is to be
//! done (`ALGORITHM=INSTANT`, `INPLACE` or `NOCOPY` with `LOCK=NONE`), so that the server refuses instead of copying. No DDL can be
//! undone by a transaction here: a step of several statements is run one by one, and each of them leaves the database in a state in
//! which clients can work.

mod algorithm;
pub(crate) mod column;
mod constraint;
pub(super) mod dialect;
mod dml;
pub(super) mod dynamic;
mod index;
pub(crate) mod lock;
mod object;
pub(super) mod outline;
mod revert_clause;
pub(super) mod rewrite;
mod sync;
mod table;

pub(super) use column::placeholder;

use crate::catalog::Catalog;
use crate::draft::Drafts;
use crate::fold::mysql as fold;
use crate::rules::mysql::dialect::RuleContext;
use crate::rules::mysql::table::{alter_table, create_table, drop_table, rename_table};
use crate::rules::rule::Planned;
use crate::rules::strategy::opaque;
use crate::script::{Directive, ScriptStatement};
use crate::target::Target;
use crate::wording::Refused;
use lockstep_core::step::Action;
use lockstep_sql::mysql::Statement;

/// What to do for the first of the statements that are left, and how many that covers.
pub(crate) fn plan(target: Target, rest: &[ScriptStatement], catalog: &mut Catalog) -> (usize, Planned) {
    let mut rule = RuleContext { target, statement: &rest[0], later: &rest[1..], catalog, plan: of_statement };
    let together = column::rename_column::together(&mut rule).or_else(|| table::together::plan(&mut rule));
    let (taken, planned) =
        together.map_or_else(|| (1, of_statement(&mut rule)), |(taken, drafts)| (taken, Ok(drafts)));
    (taken, planned.map(|drafts| with_log_events(rule.catalog, drafts)))
}

/// Says what the consumers of the binary log will see of each backfill.
fn with_log_events(catalog: &Catalog, mut drafts: Drafts) -> Drafts {
    let fills = drafts.steps.iter_mut().filter(|draft| matches!(draft.step.forward, Action::Backfill(_)));
    for draft in fills.filter(|_| catalog.mysql.has_log_readers) {
        draft.why.push_str(
            " Readers of the binary log see one event for each row, with any `lockstep_` columns (docs/fleets/cdc.md).",
        );
    }
    drafts
}

fn of_statement(rule: &mut RuleContext<'_>) -> Planned {
    if rule.statement.says(&Directive::Opaque) {
        return opaque::plan(rule);
    }
    match fold::typed(rule.target, rule.statement)? {
        Statement::CreateTable(create) => create_table::plan(rule, &create),
        Statement::AlterTable(alter) => alter_table::plan(rule, alter),
        Statement::DropTables(drop) => drop_table::plan(rule, &drop),
        Statement::RenameTables(rename) => rename_table::plan(rule, &rename),
        Statement::Truncate { table } => dml::truncate(rule, &table).ok_or_else(dml::truncate_refusal),
        Statement::Insert(insert) => Ok(dml::insert(rule, insert)),
        Statement::ChangeRows(change) => dml::change_rows(rule, change),
        Statement::CreateObject(create) => object::create(rule, &create),
        Statement::CreateTrigger(create) => object::create_trigger(rule, &create),
        Statement::AlterView(view) => {
            fold::object::require_view(rule.catalog, &view.name)?;
            object::create(rule, &view)
        }
        Statement::DropObjects(drop) => object::drop_all(rule, &drop),
        Statement::Dynamic(_) => Err(Refused::DynamicSql),
        Statement::Unsupported(statement) => Err(fold::refused::statement(&statement, &rule.statement.sql)),
    }
}
