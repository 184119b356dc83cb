//! CREATE TABLE: nobody uses it yet.

use crate::draft::{add_missing, step};
use crate::fold::sqlite::object as fold;
use crate::rules::rule::{Planned, nothing_at_all, on_all};
use crate::rules::sqlite::dialect::RuleContext;
use crate::rules::sqlite::full_text;
use crate::rules::sqlite::touched::touched;
use crate::wording::Refused;
use lockstep_core::step::Phase;
use lockstep_sql::sqlite::table::{CreateTable, TableBody};

/// `CREATE TABLE [IF NOT EXISTS] name (...)`, and `CREATE VIRTUAL TABLE [IF NOT EXISTS] name USING module (...)`.
pub(crate) fn plan(rule: &mut RuleContext<'_>, create: &CreateTable) -> Planned {
    let CreateTable { object, sql, .. } = create;
    let (name, mut touches) = (&object.name, touched(rule.catalog, sql));
    if let Some(notice) = fold::create_table(rule.catalog, create)? {
        return Ok(nothing_at_all(notice));
    }
    // The rows of a query need a statement of their own, which `rewrite::apart` gives them where it can.
    if matches!(create.body, TableBody::Query(_)) {
        return Err(Refused::CreateTableSelect);
    }
    add_missing(&mut touches, full_text::sources(rule.catalog, name));
    let create = step(format!("create {name}"), Phase::Expand, sql.clone(), object.drop_sql()).creates(name);
    Ok(on_all(touches, vec![create.why("No client uses a new table yet.")]).touching([name]))
}
