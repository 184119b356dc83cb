//! CREATE TABLE: nobody uses it yet, so it is made just so.

use crate::catalog::Known;
use crate::catalog::table::{INHERITS, PARTITION_BY, PARTITION_FOR};
use crate::draft::{Draft, Drafts, EVERYTHING, Sql, step};
use crate::name::joined;
use crate::rules::postgres::column::{self, types};
use crate::rules::postgres::constraint::{self, foreign_key};
use crate::rules::postgres::dialect::{
    ACCESS_EXCLUSIVE, RuleContext, SHARE_ROW_EXCLUSIVE, SHARE_UPDATE_EXCLUSIVE, TableInfo, is_key, literal,
};
use crate::rules::postgres::sync;
use crate::rules::postgres::table::partition;
use crate::rules::postgres::table_name::Name;
use crate::rules::rule::{Planned, nothing, on};
use crate::wording::{Hazard, Refused, hazard, notice, refusal};
use lockstep_core::schema::{Column, Table};
use lockstep_core::step::{Action, Phase};
use lockstep_sql::postgres::{self as sql, ConstraintRule, CreateTable, CreateTableAs, Persistence};
use std::collections::BTreeSet;
use std::ops::ControlFlow;

pub(crate) fn plan(rule: &mut RuleContext<'_>, create: &CreateTable) -> Planned {
    let name = Name::of(&create.name);
    let mut drafts = match check_name(rule, &name, create.if_not_exists, create.persistence)? {
        ControlFlow::Continue(drafts) => drafts,
        ControlFlow::Break(skipped) => return Ok(skipped),
    };

    let parents = create.inherits.iter().chain(create.partition_of.iter().map(|(parent, _)| parent));
    let parents = parents.map(|parent| rule.found(Name::of(parent))).collect::<Result<Vec<_>, _>>()?;
    if create.copies_columns {
        let step = locking(creating(&name, create.sql.clone()), &name, create, &parents);
        return Ok(formless(rule, &name, drafts, step));
    }

    let table = in_catalog(rule, &name, create, &parents)?;
    let step = locking(creating(&name, create.sql.clone()), &name, create, &parents);
    drafts.steps.push(match (&create.partition_of, parents.as_slice()) {
        (Some(_), [parent]) => partition::with_default(rule, parent, keeping_rows(&name, parent, step)),
        _ => step,
    });
    drafts.touches.extend(parents.iter().map(|parent| parent.name.key()));
    rule.catalog.create_table(&name.key(), table);
    Ok(if parents.is_empty() { drafts.of_columns(&[]) } else { drafts })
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
    let drafts = on(name, Vec::new());
    match rule.catalog.table(&name.key()) {
        _ if persistence == Persistence::Temporary || name.schema == "pg_temp" => {
            Err(refusal!(Temporary { kind: "table" }))
        }
        Known::Table(_) if if_not_exists => {
            Ok(ControlFlow::Break(nothing(name, notice!(Exists { kind: "table", name }))))
        }
        Known::Table(_) => Err(refusal!(TableExists { name })),
        Known::Unknown if if_not_exists => {
            Ok(ControlFlow::Continue(drafts.with_hazard(hazard!(IfNotExistsIgnored { name }))))
        }
        Known::Absent | Known::Unknown => Ok(ControlFlow::Continue(drafts)),
    }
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

/// The table as it will be. Constraints are named as the server names them.
fn in_catalog(
    rule: &mut RuleContext<'_>,
    name: &Name,
    create: &CreateTable,
    bases: &[TableInfo],
) -> Result<Table, Refused> {
    let mut table = inherited(name, bases);
    // Columns first: a constraint may name one that comes after it.
    for written in &create.columns {
        if written.data_type.is_some() {
            let new =
                column::NewColumn { constraints: Vec::new(), ..column::read(rule.target, rule.catalog, written)? };
            column::put(rule.catalog, name, &mut table, &new)?;
            continue;
        }
        // A partition only adds to the column of its parent.
        let own = own_column(&mut table, name, &written.name)?;
        own.nullable &= !written.not_null;
        if let Some(default) = &written.default {
            own.default = types::kept_default(default, &own.data_type);
        }
    }

    // The server names checks first, then keys, then foreign keys.
    let mut all: Vec<_> = constraints(create).collect();
    all.sort_by_key(|written| match written.rule {
        ConstraintRule::Check { .. } => 0,
        ConstraintRule::ForeignKey(_) => 2,
        _ => 1,
    });
    all.retain(|written| !constraints(create).any(|primary| repeats_primary_key(written, primary)));
    for written in all {
        if let ConstraintRule::NotNull { column } = &written.rule {
            own_column(&mut table, name, column)?.nullable = false;
            rule.catalog
                .not_null_names
                .extend(written.name.iter().map(|own| ((name.key(), own.clone()), column.clone())));
            continue;
        }
        let made = constraint::read(rule.catalog, name, &table, written)?;
        constraint::put(&mut table, &made.name, made.in_catalog());
    }

    let options = [
        ("persistence", (create.persistence == Persistence::Unlogged).then(|| "unlogged".to_owned())),
        (PARTITION_BY, create.partition_by.clone()),
        (PARTITION_FOR, create.partition_of.as_ref().map(|(_, bound)| bound.sql.clone())),
        (INHERITS, (!bases.is_empty()).then(|| joined(bases, ", ", ToString::to_string))),
    ];
    table.options.extend(options.into_iter().filter_map(|(option, value)| Some((option.to_owned(), value?))));
    Ok(table)
}

/// True for a unique constraint that the server leaves out. One with a name would pass that name on to the primary key.
fn repeats_primary_key(unique: &sql::Constraint, primary: &sql::Constraint) -> bool {
    let (ConstraintRule::Key(own), ConstraintRule::Key(other)) = (&unique.rule, &primary.rule) else {
        return false;
    };
    !own.is_primary
        && *other == (sql::Key { is_primary: true, ..own.clone() })
        && unique.deferral == primary.deferral
        && (unique.name.is_none() || primary.name.is_some())
}

/// Columns and constraints of the parents, named as the server names them here.
fn inherited(name: &Name, parents: &[TableInfo]) -> Table {
    let mut table = Table::default();
    for parent in parents {
        table.columns.extend(parent.table.columns.iter().cloned());
        for (known, constraint) in &parent.table.constraints {
            let own = known.strip_prefix(&parent.name.name).filter(|_| is_key(constraint));
            let own = own.map_or_else(|| known.clone(), |rest| format!("{}{rest}", name.name));
            table.constraints.insert(own, constraint.clone());
        }
    }
    table
}

fn creating(name: &Name, forward: impl Sql) -> Draft {
    let step = step(format!("create {name}"), Phase::Expand, forward, format!("DROP TABLE {}", name.sql()));
    step.why("Nobody uses a table that was not there.").creates(&name.key())
}

/// Adds the locks on the tables that the new one references, or belongs to.
fn locking(step: Draft, name: &Name, create: &CreateTable, parents: &[TableInfo]) -> Draft {
    let referenced: BTreeSet<Name> =
        constraints(create).filter_map(constraint::parent).filter(|parent| parent != name).collect();
    let mut step = step.holds_all(referenced, SHARE_ROW_EXCLUSIVE);
    for parent in parents {
        let mode = if create.partition_of.is_some() { ACCESS_EXCLUSIVE } else { SHARE_UPDATE_EXCLUSIVE };
        step = step.holds(parent, mode).holds_all(foreign_key::targets(&parent.table), SHARE_ROW_EXCLUSIVE);
    }
    step
}

/// Those beside columns, and the others.
fn constraints(create: &CreateTable) -> impl Iterator<Item = &sql::Constraint> {
    create.columns.iter().flat_map(|column| &column.constraints).chain(&create.constraints)
}

fn own_column<'a>(table: &'a mut Table, name: &Name, column: &str) -> Result<&'a mut Column, Refused> {
    table
        .columns
        .iter_mut()
        .find(|own| own.name == column)
        .ok_or_else(|| refusal!(NoColumn { table: name, column }))
}
