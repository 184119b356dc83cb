//! CREATE TABLE: nobody uses it yet, so it is made just so.

use crate::catalog::table::{ENGINE, PARTITION_BY};
use crate::rules::mysql::clause::{self, Clause};
use crate::rules::mysql::column::{self, shadow};
use crate::rules::mysql::index::key::ForeignKey;
use crate::rules::mysql::prelude::*;
use crate::rules::mysql::text::{self, Reader};
use crate::rules::mysql::{apply_clause, constraint, refused, schema};
use std::collections::BTreeSet;

pub(crate) fn plan(rule: &mut Rule<'_>, mut reader: Reader<'_>) -> Planned {
    let if_not_exists = reader.words(&["if", "not", "exists"]);
    let written = reader.rest.first().map_or("", |first| &reader.sql[first.start..]);
    let name = &table_name(&mut reader)?;
    let known = rule.catalog.table(name);
    if let Known::Table(_) = known {
        return if if_not_exists {
            Ok(nothing(name, hazard!(Exists("table", name))))
        } else {
            Err(refusal!(TableExists(name)))
        };
    }
    let may_be_there = known == Known::Unknown && if_not_exists;
    let (table, foreign) =
        if let Some(like) = like(reader) { of_like(rule, &like) } else { of_elements(rule, name, reader) }?;
    let targets: BTreeSet<String> =
        foreign.into_iter().map(|key| key.target).filter(|target| target != name).collect();
    let to_come = to_come(rule, &targets)?;
    let checked = |statement: String, is_checked: bool| match is_checked {
        true => vec![statement],
        false => constraint::without_checks(rule.target.engine, statement),
    };
    // A table that is pointed at before it is there is gone again before those that point at it.
    let is_awaited = shadow::pointing_at(rule, name, None).is_some();
    let forward = checked(format!("CREATE TABLE {written}"), to_come.is_empty());
    let revert = checked(format!("DROP TABLE {}", q(name)), !is_awaited);
    let is_in_use = |target: &&String| !rule.catalog.is_created_here(target) && !to_come.contains(target);
    let create = step(format!("create {name}"), Phase::Expand, forward, revert)
        .holds_all(targets.iter().filter(is_in_use), EXCLUSIVE)
        .why("Nobody uses a table that was not there.")
        .creates(name);
    rule.catalog.create_table(name, table);
    Ok(on(name, vec![create])
        .touching(targets)
        .with_hazards(to_come.iter().map(|target| hazard!(ParentComesLater(name, target))))
        .with_hazards(may_be_there.then(|| hazard!(IfNotExistsIgnored(name)))))
}

/// What a new table points at that is not there yet, as dumps write it with `foreign_key_checks = 0`.
fn to_come(rule: &Rule<'_>, targets: &BTreeSet<String>) -> Result<Vec<String>, Refused> {
    let absent = targets.iter().filter(|target| rule.lacks_table(target));
    let to_come = absent.map(|target| match rule.later.iter().any(|statement| creates(statement, target)) {
        true => Ok(target.clone()),
        false => Err(refusal!(NoParentTable(target))),
    });
    to_come.collect()
}

fn creates(statement: &Statement, name: &str) -> bool {
    // CREATE TABLE IF NOT EXISTS name
    let tokens = text::first_tokens(&statement.sql, 6);
    let mut reader = Reader::over(&statement.sql, &tokens);
    let is_create = reader.words(&["create", "table"]);
    reader.words(&["if", "not", "exists"]);
    is_create && reader.name().is_some_and(|created| created == name)
}

/// `LIKE other`, with or without brackets.
fn like(mut reader: Reader<'_>) -> Option<String> {
    let mut inner = reader.group().unwrap_or(reader);
    inner.word("like").then(|| inner.name()).flatten()
}

/// All of another table but its foreign keys.
fn of_like(rule: &Rule<'_>, other: &str) -> Result<(Table, Vec<ForeignKey>), Refused> {
    let mut table = rule.found(other)?.table;
    table.triggers.clear();
    table.constraints.retain(|_, known| known.kind != lockstep_core::schema::ConstraintKind::ForeignKey);
    Ok((table, Vec::new()))
}

fn of_elements(rule: &Rule<'_>, name: &str, mut reader: Reader<'_>) -> Result<(Table, Vec<ForeignKey>), Refused> {
    let Some(group) = reader.group() else { return Err(Refused::CreateTableSelect) };
    let mut table = Table::default();
    table.options.insert(ENGINE.to_owned(), "InnoDB".to_owned());
    options(rule.target.engine, reader, &mut table)?;
    // Columns first, then keys, then foreign keys, which make an index only where there is none.
    let engine = rule.target.engine;
    let (mut keys, mut foreign, mut constraints) = (Vec::new(), Vec::new(), Vec::new());
    for mut item in group.items() {
        let unknown = refused::clause(item.text());
        if let Some(constraint) = clause::constraint(&mut item) {
            item.expect_end().or(Err(unknown))?;
            constraints.push(constraint);
        } else {
            let new = column::read(engine, &mut item).ok_or(unknown)?;
            apply_clause::add_column(engine, name, &mut table, &new.without_keys());
            keys.extend(new.keys());
            foreign.extend(new.references.filter(|_| engine == Engine::Mariadb));
        }
    }
    let mut checks = Vec::new();
    for constraint in constraints {
        match constraint {
            Clause::AddKey(key) => keys.push(key),
            Clause::AddForeignKey(key) => foreign.push(key),
            check => checks.push(check),
        }
    }
    // Names that are given are taken before others are made up.
    keys.sort_by_key(|key| key.name.is_none());
    keys.iter().for_each(|key| schema::put_key(&mut table, key));
    for key in &foreign {
        schema::put_foreign_key(&mut table, name, key);
    }
    checks.iter().for_each(|check| apply_clause::clause(engine, name, &mut table, check));
    // Engines other than InnoDB read foreign keys, and ignore them.
    let keeps_them = Options::of(&table).engine.is_none_or(|engine| same(engine, "InnoDB"));
    foreign.retain(|key| keeps_them && !key.target.is_empty());
    Ok((table, foreign))
}

/// What stands behind the brackets.
fn options(engine: Engine, mut reader: Reader<'_>, table: &mut Table) -> Result<(), Refused> {
    let mut given = Vec::new();
    while !reader.is_empty() {
        reader.symbol(",");
        if reader.one_of(&["select", "as", "ignore", "replace"]).is_some() {
            return Err(Refused::CreateTableSelect);
        }
        if reader.words(&["partition", "by"]) {
            table.options.insert(PARTITION_BY.to_owned(), reader.take_text());
            break;
        }
        match clause::table_option(&mut reader).ok_or(Unreadable)? {
            Clause::Option { name, value } => given.push((name, value)),
            Clause::Other(text) if text.starts_with("with system") => {
                table.options.insert("versioning".to_owned(), "system".to_owned());
            }
            _ => return Err(Unreadable),
        }
    }
    // A collation says more than its character set.
    given.sort_by_key(|(name, _)| name == "collate");
    for (name, value) in given {
        apply_clause::option(engine, table, &name, &value);
    }
    Ok(())
}
