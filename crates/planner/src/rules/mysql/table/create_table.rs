//! CREATE TABLE: nobody uses it yet, so it is made just so.

use crate::catalog::Known;
use crate::fold::mysql::{schema, table};
use crate::rules::mysql::constraint;
use crate::rules::mysql::dialect::{RuleContext, step};
use crate::rules::mysql::lock::EXCLUSIVE;
use crate::rules::rule::{Planned, nothing, on};
use crate::wording::{hazard, notice, refusal};
use lockstep_core::step::Phase;
use lockstep_sql::mysql::Statement;
use lockstep_sql::mysql::table::CreateTable;
use lockstep_sql::mysql::text::quote;
use std::collections::BTreeSet;

pub(crate) fn plan(rule: &mut RuleContext<'_>, create: &CreateTable) -> Planned {
    let CreateTable { name, if_not_exists, text, .. } = create;
    let Some(table) = table::defined(rule.target, rule.catalog, create)? else {
        return Ok(nothing(name, notice!(Exists { kind: "table", name })));
    };
    let may_be_there = *if_not_exists && rule.catalog.table(name) == Known::Unknown;
    let targets = schema::foreign_keys(&table).map(|key| key.target);
    let targets: BTreeSet<String> =
        targets.filter(|target| table::keeps_foreign_keys(&table) && target != name).collect();
    // Dumps point at what is not there yet, with `foreign_key_checks = 0`.
    let to_come: Vec<String> = targets.iter().filter(|target| rule.lacks_table(target)).cloned().collect();
    let is_created_later = |target: &String| {
        rule.later
            .iter()
            .any(|later| matches!(later.mysql(), Some(Statement::CreateTable(create)) if create.name == *target))
    };
    if let Some(target) = to_come.iter().find(|target| !is_created_later(target)) {
        return Err(refusal!(NoParentTable { target }));
    }
    let checked = |statement: String, is_checked: bool| match is_checked {
        true => vec![statement],
        false => constraint::without_checks(rule.target.engine, statement),
    };
    // A table that is pointed at before it is there is gone again before those that point at it.
    let is_awaited = schema::foreign_keys_to(rule.catalog, name).next().is_some();
    let forward = checked(format!("CREATE TABLE {text}"), to_come.is_empty());
    let revert = checked(format!("DROP TABLE {}", quote(name)), !is_awaited);
    let is_in_use = |target: &&String| !rule.catalog.is_created_here(target) && !to_come.contains(target);
    let create = step(format!("create {name}"), Phase::Expand, forward, revert)
        .holds_all(targets.iter().filter(is_in_use), EXCLUSIVE)
        .why("No client uses a new table yet.")
        .creates(name);
    rule.catalog.create_table(name, table);
    Ok(on(name, vec![create])
        .touching(targets)
        .with_hazards(to_come.iter().map(|target| hazard!(ParentComesLater { name, target })))
        .with_hazards(may_be_there.then(|| hazard!(IfNotExistsIgnored { name }))))
}
