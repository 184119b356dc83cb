//! SQLite 3.35 and later.
//!
//! Rules match on the typed statements of [`lockstep_sql::sqlite`].
//! All that writes takes one lock, on the whole file; readers go on (WAL). Nothing can be built concurrently.

mod analyze;
pub(crate) mod cascade;
mod column;
mod constraint;
pub(super) mod dialect;
mod dml;
mod full_text;
pub(crate) mod index;
mod object;
pub(super) mod outline;
mod refused;
pub(super) mod rewrite;
mod table;
mod touched;

pub(crate) use table::definition::collation;
pub(super) use table::definition::placeholder;
pub(crate) use table::rebuild_script::{new_table, table_rename};

use crate::catalog::Catalog;
use crate::draft::Drafts;
use crate::fold::sqlite::{not_understood, unsupported};
use crate::rules::rule::Planned;
use crate::rules::sqlite::column::{add_column, drop_column, rename_column};
use crate::rules::sqlite::dialect::RuleContext;
use crate::rules::sqlite::table::{create_table, drop_table, rebuild_script, rename_table};
use crate::rules::sqlite::touched::touched;
use crate::rules::strategy::opaque;
use crate::script::{Directive, ScriptStatement};
use crate::target::Target;
use crate::wording::refusal;
use lockstep_sql::sqlite::Statement;
use lockstep_sql::sqlite::object::ObjectKind;
use lockstep_sql::sqlite::table::{AlterTable, Alteration};

/// What to do for the first of the statements that are left, and how many it takes together.
pub(crate) fn plan(target: Target, rest: &[ScriptStatement], catalog: &mut Catalog) -> (usize, Planned) {
    let plan = |rule: &mut RuleContext<'_>| of_statements(rule).1;
    of_statements(&mut RuleContext { target, statement: &rest[0], later: &rest[1..], catalog, plan })
}

fn of_statements(rule: &mut RuleContext<'_>) -> (usize, Planned) {
    let sql = &rule.statement.sql;
    if rule.statement.says(&Directive::Opaque) {
        return (1, opaque::plan(rule).map(|drafts| Drafts { touches: touched(rule.catalog, sql), ..drafts }));
    }
    let Some(statement) = rule.statement.sqlite().cloned() else { return (1, Err(not_understood(sql))) };
    rebuild_script::plan(rule, &statement).unwrap_or_else(|| dispatch(rule, statement))
}

fn dispatch(rule: &mut RuleContext<'_>, statement: Statement) -> (usize, Planned) {
    let planned = match statement {
        Statement::CreateTable(create) => create_table::plan(rule, &create),
        Statement::CreateTemporaryTable(_) => Err(refusal!(Temporary { kind: "table" })),
        Statement::CreateIndex(create) => index::create(rule, &create),
        Statement::CreateView(create) => object::create_view(rule, &create),
        Statement::CreateTrigger(create) => object::create_trigger(rule, &create),
        Statement::AlterTable(AlterTable { table, action }) => match action {
            Alteration::AddColumn(new) => add_column::plan(rule, &table, &new),
            Alteration::DropColumn(column) => {
                full_text::with_hazards(rule, |rule| drop_column::plan(rule, &table, &column))
            }
            Alteration::RenameColumn(rename) => return rename_column::plan(rule, &table, rename),
            Alteration::RenameTo(name) => return rename_table::plan(rule, &table, &name),
            Alteration::Constraint(change) => constraint::plan(rule, &table, &change),
        },
        Statement::Drop(object) => match object.kind {
            ObjectKind::Index => index::drop(rule, &object),
            ObjectKind::Table => full_text::with_hazards(rule, |rule| drop_table::plan(rule, &object)),
            ObjectKind::Trigger => object::drop_trigger(rule, &object),
            ObjectKind::View => object::drop_view(rule, &object),
        },
        Statement::WriteRows(write) => dml::plan(rule, write),
        Statement::Analyze(name) => analyze::plan(rule, name.as_deref()),
        Statement::Pragma(pragma) => refused::pragma(&pragma, &rule.statement.sql),
        Statement::Unsupported { first_words } => Err(unsupported(&first_words, &rule.statement.sql)),
    };
    (1, planned)
}
