//! CREATE TABLE: nobody uses it yet, so it is made just so.

use crate::catalog::table::{INHERITS, PARTITION_BY, PARTITION_FOR};
use crate::rules::postgres::column;
use crate::rules::postgres::constraint::{self, foreign_key};
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::table::partition;
use sqlparser::ast::{ColumnOption, CreateTable};
use std::collections::BTreeSet;

pub(crate) fn plan(rule: &mut Rule<'_>, mut words: Reader<'_>) -> Planned {
    let (if_not_exists, name) = (words.word("IF NOT EXISTS"), words.full_name()?);
    let mut drafts = on(&name, Vec::new());
    match rule.catalog.table(&name.key()) {
        Known::Table(_) if if_not_exists => return Ok(nothing(&name, hazard!(Exists("table", name)))),
        Known::Table(_) => return Err(refusal!(TableExists(name))),
        Known::Unknown if if_not_exists => drafts.warn(hazard!(IfNotExistsIgnored(name))),
        Known::Absent | Known::Unknown => {}
    }
    let is_write = |near: &[Token]| {
        near[0].is_symbol("(") && name::is_listed("delete insert merge update", &near[1].text.to_lowercase())
    };
    if words.find(&["AS"]).is_some() && words.rest.windows(2).any(is_write) {
        return Err(Refused::CreateTableWrites);
    }
    let is_tied = words.rest.iter().any(|word| word.is_word("REFERENCES") || word.is_word("INHERITS"));
    let create = &match syntax::tree(rule.statement)? {
        Some(Ast::CreateTable(create)) if create.query.is_none() && create.like.is_none() => create,
        Some(Ast::CreateTable(create)) => return Ok(as_written(rule, &name, drafts, create.query.is_some())),
        // What it points at, or belongs to, would be locked.
        _ if is_tied || words.is_word("PARTITION OF") => return Err(Unreadable),
        _ => return Ok(as_written(rule, &name, drafts, words.find(&["AS"]).is_some())),
    };
    let parents =
        create.inherits.iter().flatten().chain(&create.partition_of).map(|one| rule.found(Name::of(one)?));
    let parents = parents.collect::<Result<Vec<_>, _>>()?;
    let table = in_catalog(rule, &name, create, &parents)?;
    let step = created(&name, create, &parents, syntax::toast_settings(words.rest).map(|(_, toast)| toast))?;
    drafts.steps.push(match (&create.partition_of, parents.as_slice()) {
        (Some(_), [parent]) => partition::with_default(rule, parent, keeping_rows(&name, parent, step)),
        _ => step,
    });
    drafts.touches.extend(parents.iter().map(|parent| parent.name.key()));
    rule.catalog.create_table(&name.key(), table);
    Ok(if create.partition_of.is_none() && create.inherits.is_none() { drafts.of_columns(&[]) } else { drafts })
}

/// Clients of every release write to a new partition through its parent, so a revert drops it only while it is empty.
fn keeping_rows(name: &Name, parent: &Found, mut step: Draft) -> Draft {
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
fn as_written(rule: &mut Rule<'_>, name: &Name, drafts: Drafts, reads: bool) -> Drafts {
    let mut step = creating(name, rule.sql());
    // Beside the lock of another step, its query would hold others up.
    step.impact.scans = reads;
    rule.catalog.create_formless_table(&name.key());
    Drafts { steps: vec![step], ..drafts }
        .touching([EVERYTHING])
        .with_hazards(reads.then_some(Hazard::LongTransaction))
}

/// The table as it will be. Constraints are named as the server names them.
fn in_catalog(rule: &mut Rule<'_>, name: &Name, create: &CreateTable, bases: &[Found]) -> Result<Table, Refused> {
    let mut table = inherited(name, bases);
    // Columns first: a constraint may name one that comes after it.
    let mut of_columns: Vec<(String, TableConstraint)> = Vec::new();
    for written in &create.columns {
        let mut new = column::read(rule.target, rule.catalog, written)?;
        of_columns.extend(std::mem::take(&mut new.constraints).into_iter().map(|made| (new.name.clone(), made)));
        column::put(rule.catalog, name, &mut table, &new)?;
    }
    let of_columns = of_columns.iter().map(|(column, written)| (Some(column.as_str()), written));
    let mut all: Vec<_> = of_columns.chain(create.constraints.iter().map(|written| (None, written))).collect();
    // The server names checks first, then keys, then foreign keys.
    all.sort_by_key(|(_, written)| match written {
        TableConstraint::Check(_) => 0,
        TableConstraint::ForeignKey(_) => 2,
        _ => 1,
    });
    for (column, written) in all {
        let made = constraint::read(rule.catalog, name, &table, written, column)?;
        constraint::put(&mut table, &made.name, made.in_catalog());
    }
    let options = [
        ("persistence", create.unlogged.then(|| "unlogged".to_owned())),
        (PARTITION_BY, create.partition_by.as_ref().map(ToString::to_string)),
        (PARTITION_FOR, create.for_values.as_ref().map(ToString::to_string)),
        (INHERITS, (!bases.is_empty()).then(|| joined(bases, ", ", ToString::to_string))),
    ];
    table.options.extend(options.into_iter().filter_map(|(option, value)| Some((option.to_owned(), value?))));
    Ok(table)
}

/// Columns and constraints of the parents, named as the server names them here.
fn inherited(name: &Name, parents: &[Found]) -> Table {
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

fn created(name: &Name, create: &CreateTable, parents: &[Found], toast: Option<String>) -> Result<Draft, Refused> {
    let mut qualified = CreateTable { name: name.object(), if_not_exists: false, ..create.clone() };
    qualified.partition_of = create.partition_of.as_ref().map(Name::of).transpose()?.map(|parent| parent.object());
    qualified.inherits =
        create.inherits.as_ref().map(|_| parents.iter().map(|parent| parent.name.object()).collect());
    let mut referred = BTreeSet::new();
    for key in foreign_tables(&mut qualified) {
        let target = Name::of(key)?;
        *key = target.object();
        referred.insert(target);
    }
    let mut forward = vec![qualified.to_string()];
    forward.extend(toast.map(|settings| name.alter(format!("SET ({settings})"))));
    referred.remove(name);
    let mut step = creating(name, forward).holds_all(referred, SHARE_ROW_EXCLUSIVE);
    for parent in parents {
        let mode = if create.partition_of.is_some() { ACCESS_EXCLUSIVE } else { SHARE_UPDATE_EXCLUSIVE };
        step = step.holds(parent, mode).holds_all(foreign_key::targets(&parent.table), SHARE_ROW_EXCLUSIVE);
    }
    Ok(step)
}

fn foreign_tables(create: &mut CreateTable) -> Vec<&mut ObjectName> {
    let options = create.columns.iter_mut().flat_map(|column| &mut column.options);
    let of_columns = options.filter_map(|option| match &mut option.option {
        ColumnOption::ForeignKey(key) => Some(&mut key.foreign_table),
        _ => None,
    });
    let of_table = create.constraints.iter_mut().filter_map(|constraint| match constraint {
        TableConstraint::ForeignKey(key) => Some(&mut key.foreign_table),
        _ => None,
    });
    of_columns.chain(of_table).collect()
}
