//! RENAME TABLE: a view under the new name, as good as the table for reading and writing rows, until every client uses it; then the
//! table takes the view's place in one statement.
//!
//! A table cannot be renamed and a view put under its old name in one statement, so the view comes first, and under the new name.
//! `RENAME TABLE` renames several tables and views in one moment: the table and the view change places without one in which a name
//! is missing.

use crate::catalog::column::Attributes;
use crate::draft::{Draft, Drafts, switch};
use crate::fold::mysql::table;
use crate::name::{self, joined};
use crate::rules::mysql::column::shadow;
use crate::rules::mysql::dialect::{RuleContext, TableInfo, renaming, step};
use crate::rules::mysql::lock::EXCLUSIVE;
use crate::rules::rule::{Planned, nothing};
use crate::rules::strategy::removal;
use crate::wording::{Hazard, notice, refusal};
use lockstep_core::step::Phase;
use lockstep_sql::mysql::table::{Rename, RenameTables};
use lockstep_sql::mysql::text::quote;

pub(crate) fn plan(rule: &mut RuleContext<'_>, RenameTables { renames, if_exists }: &RenameTables) -> Planned {
    let rename = |Rename { from, to }: &Rename| match *if_exists && rule.lacks_table(from) {
        true => Ok(nothing(from, notice!(Absent { kind: "table", name: from }))),
        false => one(rule, from, to),
    };
    renames.iter().map(rename).collect()
}

pub(crate) fn one(rule: &mut RuleContext<'_>, from: &str, to: &str) -> Planned {
    let found = rule.found(from)?;
    table::require_free(rule.catalog, to)?;
    if let Some(what) = shadow::used_by(rule, from, None) {
        return Err(refusal!(ChangeUsed { user: what, name: from }));
    }
    let drafts = match found.is_new {
        true => removal::rename_new(&found, from, renaming(from, to), renaming(to, from)),
        false => both_names(&found, to)?,
    };
    table::rename(rule.target, rule.catalog, from, to);
    Ok(Drafts { touches: vec![from.to_owned(), to.to_owned()], ..drafts })
}

fn view(name: &str, of: &str, columns: &str) -> String {
    format!("CREATE SQL SECURITY INVOKER VIEW {} AS SELECT {columns} FROM {}", quote(name), quote(of))
}

fn both_names(found: &TableInfo, to: &str) -> Planned {
    let from = &found.name;
    if found.table.columns.iter().any(|column| Attributes::of(column).invisible) {
        return Err(refusal!(RenameWithInvisible { table: from }));
    }
    let columns = joined(&found.table.columns, ", ", |column| quote(&column.name));
    let aside = name::own("renamed", &[from, to]);
    let second = name::own("second", &[from, to]);
    let drop = |name: &str| format!("DROP VIEW {}", quote(name));
    let introduced =
        step(format!("create view {to} for {from}"), Phase::Expand, view(to, from, &columns), drop(to))
            .holds(from, EXCLUSIVE)
            .why("Clients that use the new name read and write the same rows through a view.")
            .scaffolding();
    // The exchange is a step of its own: the revert of half a step must not run it.
    let prepared = found
        .ddl(
            format!("prepare a view for the old name {from}"),
            Phase::Contract,
            view(&aside, to, &columns),
            drop(&aside),
        )
        .why("The view takes over the old name when the table is renamed.");
    let rotate = |[first, second, third, last]: [&str; 4]| {
        format!(
            "RENAME TABLE {1} TO {0}, {2} TO {1}, {3} TO {2}",
            quote(first),
            quote(second),
            quote(third),
            quote(last)
        )
    };
    let (forward, revert) = (rotate([&second, to, from, &aside]), rotate([&aside, from, to, &second]));
    let renamed = found
        .ddl(format!("rename {from}"), Phase::Contract, forward, revert)
        .why("The table replaces the view in one atomic statement. No remaining client uses the old name.");
    let views = vec![view(from, to, &columns), view(&second, from, &columns)];
    let dropped =
        step(format!("drop the old name {from}"), Phase::Contract, vec![drop(&second), drop(from)], views)
            .holds(to, EXCLUSIVE)
            .why("Only views are dropped.");
    let mut steps = vec![introduced, switch(Phase::SwitchReads, format!("let clients use the name {to}"))];
    steps.extend([prepared.restored_at_once(), renamed, dropped.restored_at_once()].map(Draft::unmerged));
    Ok(removal::of_name(found, from, steps).with_hazard(Hazard::NewNameIsView))
}
