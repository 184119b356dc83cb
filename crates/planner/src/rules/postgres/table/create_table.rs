//! CREATE TABLE: nobody uses it yet, so it is made just so.

use crate::catalog::Known;
use crate::draft::{Draft, Drafts, EVERYTHING, Sql, step};
use crate::fold::postgres as fold;
use crate::fold::postgres::lookup::is_key;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::syntax::literal;
use crate::rules::postgres::constraint::{self, foreign_key};
use crate::rules::postgres::dialect::{
    ACCESS_EXCLUSIVE, RuleContext, SHARE_ROW_EXCLUSIVE, SHARE_UPDATE_EXCLUSIVE, TableInfo,
};
use crate::rules::postgres::sync;
use crate::rules::postgres::table::partition;
use crate::rules::rule::{Planned, nothing, on};
use crate::wording::{Hazard, Refused, hazard, notice, refusal};
use lockstep_core::step::{Action, Phase};
use lockstep_sql::postgres::{CreateTable, CreateTableAs, Persistence};
use std::collections::BTreeSet;
use std::ops::ControlFlow;

pub(crate) fn plan(rule: &mut RuleContext<'_>, create: &CreateTable) -> Planned {
    let name = Name::of(&create.name);
    let mut drafts = match check_name(rule, &name, create.if_not_exists, create.persistence)? {
        ControlFlow::Continue(drafts) => drafts,
        ControlFlow::Break(skipped) => return Ok(skipped),
    };

    let parents = fold::create_table::parents(create).into_iter().map(|parent| rule.found(parent));
    let parents = parents.collect::<Result<Vec<_>, _>>()?;
    let step = locking(creating(&name, create.sql.clone()), &name, create, &parents);
    if create.copies_columns {
        return Ok(formless(rule, &name, drafts, step));
    }

    drafts.steps.push(match (&create.partition_of, parents.as_slice()) {
        (Some(_), [parent]) => partition::with_default(rule, parent, keeping_rows(&name, parent, step)),
        _ => step,
    });
    drafts.touches.extend(parents.iter().map(|parent| parent.name.key()));
    fold::create_table::put(rule.target, rule.catalog, create)?;
    parents.iter().filter(|_| create.partition_of.is_none()).for_each(|parent| claim_keys(rule, &name, parent));
    Ok(if parents.is_empty() { drafts.of_columns(&[]) } else { drafts })
}

/// The footprint of an heir lists its parent's keys under the heir's name, although the server gives it none of them.
fn claim_keys(rule: &mut RuleContext<'_>, heir: &Name, parent: &TableInfo) {
    for (name, key) in parent.table.constraints.iter().filter(|(_, key)| is_key(key)) {
        let own = name
            .strip_prefix(&parent.name.name)
            .map_or_else(|| name.clone(), |rest| format!("{}{rest}", heir.name));
        rule.table_mut(heir).constraints.entry(own).or_insert_with(|| key.clone());
    }
}

/// CREATE TABLE AS.
pub(crate) fn from_query(rule: &mut RuleContext<'_>, create: &CreateTableAs) -> Planned {
    let name = Name::of(&create.name);
    let drafts = match check_name(rule, &name, create.if_not_exists, create.persistence)? {
        ControlFlow::Continue(drafts) => drafts,
        ControlFlow::Break(skipped) => return Ok(skipped),
    };
    if create.writes_rows {
        return Err(Refused::CreateTableWrites);
    }

    let mut step = creating(&name, create.sql.clone());
    // Beside the lock of another step, its query would hold others up.
    step.impact.scans = true;
    Ok(formless(rule, &name, drafts, step).with_hazard(Hazard::LongTransaction))
}

/// The whole plan if IF NOT EXISTS skips the statement, and otherwise its beginning.
fn check_name(
    rule: &RuleContext<'_>,
    name: &Name,
    if_not_exists: bool,
    persistence: Persistence,
) -> Result<ControlFlow<Drafts, Drafts>, Refused> {
    if persistence == Persistence::Temporary {
        return Err(refusal!(Temporary { kind: "table" }));
    }
    if !fold::create_table::is_created(rule.catalog, name, if_not_exists, persistence)? {
        return Ok(ControlFlow::Break(nothing(name, notice!(Exists { kind: "table", name }))));
    }
    let may_exist = if_not_exists && rule.catalog.table(&name.key()) == Known::Unknown;
    Ok(ControlFlow::Continue(
        on(name, Vec::new()).with_hazards(may_exist.then(|| hazard!(IfNotExistsIgnored { name }))),
    ))
}

/// Clients of every release write to a new partition through its parent, so a revert drops it only while it is empty.
fn keeping_rows(name: &Name, parent: &TableInfo, mut step: Draft) -> Draft {
    if parent.is_new {
        return step;
    }
    let message =
        literal(&format!("partition {name} has rows, which a rollback would delete; move or delete them first"));
    let guard = sync::do_block(&format!(
        "BEGIN LOCK TABLE ONLY {}, {1}; IF EXISTS (SELECT FROM {1}) THEN RAISE EXCEPTION USING MESSAGE = {message}; END IF; END",
        parent.sql(),
        name.sql()
    ));
    if let Some(Action::Statements { statements, .. }) = &mut step.step.revert {
        statements.insert(0, guard);
    }
    step
}

/// A table whose columns the statement does not say: it is made as written, and nothing is known of its form.
fn formless(rule: &mut RuleContext<'_>, name: &Name, drafts: Drafts, step: Draft) -> Drafts {
    rule.catalog.create_formless_table(&name.key());
    Drafts { steps: vec![step], ..drafts }.touching([EVERYTHING])
}

fn creating(name: &Name, forward: impl Sql) -> Draft {
    let step = step(format!("create {name}"), Phase::Expand, forward, format!("DROP TABLE {}", name.sql()));
    step.why("No client uses a new table yet.").creates(&name.key())
}

/// Adds the locks on the tables that the new one references, or belongs to.
fn locking(step: Draft, name: &Name, create: &CreateTable, parents: &[TableInfo]) -> Draft {
    let referenced: BTreeSet<Name> = fold::create_table::constraints(create)
        .filter_map(constraint::parent)
        .filter(|parent| parent != name)
        .collect();
    let mut step = step.holds_all(referenced, SHARE_ROW_EXCLUSIVE);
    for parent in parents {
        let mode = if create.partition_of.is_some() { ACCESS_EXCLUSIVE } else { SHARE_UPDATE_EXCLUSIVE };
        step = step.holds(parent, mode).holds_all(foreign_key::targets(&parent.table), SHARE_ROW_EXCLUSIVE);
    }
    step
}
