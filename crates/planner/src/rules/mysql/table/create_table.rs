//! CREATE TABLE: nobody uses it yet, so it is made just so.

use crate::catalog::table::ENGINE;
use crate::rules::mysql::prelude::*;
use crate::rules::mysql::{apply_clause, constraint, refused};
use std::collections::BTreeSet;

pub(crate) fn plan(rule: &mut Rule<'_>, mut reader: Reader<'_>) -> Planned {
    let (if_not_exists, written) = (reader.word("if not exists"), reader.text());
    let name = &table_name(&mut reader)?;
    let may_be_there = match rule.catalog.table(name) {
        Known::Table(_) if if_not_exists => return Ok(nothing(name, hazard!(Exists("table", name)))),
        Known::Table(_) => return Err(refusal!(TableExists(name))),
        known => known == Known::Unknown && if_not_exists,
    };
    // `LIKE other` stands with or without brackets.
    let like = reader.clone().group().unwrap_or(reader).after("like").and_then(|mut rest| rest.name());
    let table = like.map_or_else(|| of_elements(rule.target.engine, name, reader), |like| of_like(rule, &like))?;
    // Engines other than InnoDB read foreign keys, and ignore them.
    let keeps_them = Options::of(&table).engine.is_none_or(|engine| same(engine, "InnoDB"));
    let targets = schema::foreign_keys(&table).map(|key| key.target);
    let targets: BTreeSet<String> = targets.filter(|target| keeps_them && target != name).collect();
    // Dumps point at what is not there yet, with `foreign_key_checks = 0`.
    let to_come: Vec<String> = targets.iter().filter(|target| rule.lacks_table(target)).cloned().collect();
    if let Some(target) = to_come.iter().find(|target| !rule.later.iter().any(|later| creates(later, target))) {
        return Err(refusal!(NoParentTable(target)));
    }
    let checked = |statement: String, is_checked: bool| match is_checked {
        true => vec![statement],
        false => constraint::without_checks(rule.target.engine, statement),
    };
    // A table that is pointed at before it is there is gone again before those that point at it.
    let is_awaited = schema::foreign_keys_to(rule.catalog, name).next().is_some();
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

/// True for `CREATE TABLE [IF NOT EXISTS] name`. The rest of a statement, which may be long, is not read.
fn creates(statement: &Statement, name: &str) -> bool {
    let pieces = lockstep_sql::tokens(Engine::Mysql, &statement.sql).take(6);
    let tokens: Vec<Token> = pieces.map(|piece| Token::new(Engine::Mysql, piece.kind, piece.text)).collect();
    let mut reader = Reader::new(&tokens);
    reader.one_of(&["create table if not exists", "create table"]).is_some()
        && reader.name().as_deref() == Some(name)
}

/// All of another table but its foreign keys.
fn of_like(rule: &Rule<'_>, other: &str) -> Result<Table, Refused> {
    let mut table = rule.found(other)?.table;
    table.triggers.clear();
    table.constraints.retain(|_, known| known.kind != ConstraintKind::ForeignKey);
    Ok(table)
}

fn of_elements(engine: Engine, name: &str, mut reader: Reader<'_>) -> Result<Table, Refused> {
    let group = reader.group().ok_or(Refused::CreateTableSelect)?;
    let mut table = Table::default();
    let mut clauses = options(reader, &mut table)?;
    let mut constraints = Vec::new();
    for mut item in group.items() {
        let whole = item;
        let unknown = || refused::clause(&whole.text());
        if let Some(constraint) = clause::constraint(&mut item) {
            constraints.push(item.is_empty().then_some(constraint).ok_or_else(unknown)?);
        } else {
            let new = New::read(engine, &mut item).ok_or_else(unknown)?;
            clauses.push(Clause::AddColumn { new: new.without_keys(), if_not_exists: false });
            clauses.extend(new.keys().map(Clause::AddKey));
            clauses.extend(new.references.filter(|_| engine == Engine::Mariadb).map(Clause::AddForeignKey));
        }
    }
    clauses.extend(constraints);
    clauses.sort_by_key(pass);
    clauses.iter().for_each(|clause| apply_clause::clause(engine, name, &mut table, clause));
    Ok(table)
}

/// The order in which the server takes the parts of a new table.
fn pass(clause: &Clause) -> u8 {
    match clause {
        // A collation says more than its character set.
        Clause::Option { name, .. } => u8::from(name == "collate"),
        Clause::AddColumn { .. } => 2,
        // Names that are given are taken before others are made up.
        Clause::AddKey(key) => 3 + u8::from(key.name.is_empty()),
        // A foreign key makes an index only where there is none.
        _ => 5,
    }
}

/// What stands behind the brackets.
fn options(mut reader: Reader<'_>, table: &mut Table) -> Result<Vec<Clause>, Refused> {
    let mut given = vec![Clause::Option { name: ENGINE.to_owned(), value: "InnoDB".to_owned() }];
    while !reader.is_empty() {
        reader.symbol(",");
        if reader.one_of(&["select", "as", "ignore", "replace"]).is_some() {
            return Err(Refused::CreateTableSelect);
        }
        let is_versioned = reader.is_word("with system");
        match clause::table_option(&mut reader) {
            Some(option @ (Clause::Option { .. } | Clause::Repartition { .. })) => given.push(option),
            _ if is_versioned => _ = table.options.insert("versioning".to_owned(), "system".to_owned()),
            _ => return Err(Unreadable),
        }
    }
    Ok(given)
}
