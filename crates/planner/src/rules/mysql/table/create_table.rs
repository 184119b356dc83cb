//! CREATE TABLE: nobody uses it yet, so it is made just so.

use crate::catalog::Known;
use crate::catalog::table::{ENGINE, Options, PARTITION_BY};
use crate::name::backquote as q;
use crate::rules::mysql::clause::{self, Clause};
use crate::rules::mysql::column::{self, shadow};
use crate::rules::mysql::dialect::{Rule, step, table_name};
use crate::rules::mysql::index::key::{self, Constraint, ForeignKey, Key};
use crate::rules::mysql::lock::EXCLUSIVE;
use crate::rules::mysql::text::{self, Reader, same};
use crate::rules::mysql::{apply_clause, constraint, refused, schema};
use crate::rules::rule::{Planned, nothing, on};
use crate::script::Statement;
use crate::wording::Refused::{self, Unreadable};
use crate::wording::{hazard, refusal};
use lockstep_core::schema::Table;
use lockstep_core::step::Phase;

/// A column or what stands beside columns, read.
enum Element {
    Column(Box<column::New>),
    Constraint(Constraint),
}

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
    let mut targets: Vec<String> =
        foreign.into_iter().map(|key| key.target).filter(|target| target != name).collect();
    targets.sort();
    targets.dedup();
    let to_come = to_come(rule, &targets)?;
    let checked = |statement: String, is_checked: bool| match is_checked {
        true => vec![statement],
        false => constraint::without_checks(rule.target.engine, statement),
    };
    // A table that is pointed at before it is there is gone again before those that point at it.
    let is_awaited = shadow::pointing_at(rule, name, None).is_some();
    let create = step(
        format!("create {name}"),
        Phase::Expand,
        checked(format!("CREATE TABLE {written}"), to_come.is_empty()),
        checked(format!("DROP TABLE {}", q(name)), !is_awaited),
    )
    .why("Nobody uses a table that was not there.")
    .creates(name);
    let is_in_use = |target: &&String| !rule.catalog.is_created_here(target) && !to_come.contains(target);
    let create = create.holds_all(targets.iter().filter(is_in_use), EXCLUSIVE);
    rule.catalog.create_table(name, table);
    Ok(on(name, vec![create])
        .touching(targets)
        .with_hazards(to_come.iter().map(|target| hazard!(ParentComesLater(name, target))))
        .with_hazards(may_be_there.then(|| hazard!(IfNotExistsIgnored(name)))))
}

/// What a new table points at that is not there yet, as dumps write it with `foreign_key_checks = 0`.
fn to_come(rule: &Rule<'_>, targets: &[String]) -> Result<Vec<String>, Refused> {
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

type Made = Result<(Table, Vec<ForeignKey>), Refused>;

fn of_elements(rule: &Rule<'_>, name: &str, mut reader: Reader<'_>) -> Made {
    let Some(group) = reader.group() else { return Err(Refused::CreateTableSelect) };
    let mut table = Table::default();
    table.options.insert(ENGINE.to_owned(), "InnoDB".to_owned());
    options(reader, &mut table)?;
    let mut elements = Vec::new();
    for mut item in group.items() {
        let text = item.text();
        elements.push(element(rule, &mut item).filter(|_| item.is_empty()).ok_or_else(|| refused::clause(text))?);
    }
    Ok(filled(rule, name, table, elements))
}

fn element(rule: &Rule<'_>, item: &mut Reader<'_>) -> Option<Element> {
    let before = *item;
    if let Some(constraint) = key::read(item) {
        return Some(Element::Constraint(constraint));
    }
    *item = before;
    column::read(rule.target.engine, item).map(|new| Element::Column(Box::new(new)))
}

/// What stands behind the brackets.
fn options(mut reader: Reader<'_>, table: &mut Table) -> Result<(), Refused> {
    let mut given = Vec::new();
    while !reader.is_empty() {
        reader.symbol(",");
        if reader.is_word("select")
            || reader.is_word("as")
            || reader.is_word("ignore")
            || reader.is_word("replace")
        {
            return Err(Refused::CreateTableSelect);
        }
        if reader.words(&["partition", "by"]) {
            table.options.insert(PARTITION_BY.to_owned(), reader.take(reader.rest.len()).text().to_owned());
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
        apply_clause::option(table, &name, &value);
    }
    Ok(())
}

/// Columns first, then keys, then foreign keys, which make an index only where none is there.
fn filled(rule: &Rule<'_>, name: &str, mut table: Table, elements: Vec<Element>) -> (Table, Vec<ForeignKey>) {
    let engine = rule.target.engine;
    let mut foreign = Vec::new();
    let mut keys = Vec::new();
    for element in &elements {
        if let Element::Column(new) = element {
            let references = new.references.clone();
            let alone = column::New { references: None, unique: false, primary: false, ..(**new).clone() };
            apply_clause::add_column(engine, name, &mut table, &alone);
            if new.primary {
                keys.push(Key::single(key::KeyKind::Primary, &new.name));
            }
            if new.unique {
                keys.push(Key::single(key::KeyKind::Unique, &new.name));
            }
            foreign.extend(references.filter(|_| engine == lockstep_core::Engine::Mariadb));
        }
    }
    let mut checks = Vec::new();
    for element in elements {
        match element {
            Element::Constraint(Constraint::Key(key)) => keys.push(key),
            Element::Constraint(Constraint::ForeignKey(key)) => foreign.push(key),
            Element::Constraint(Constraint::Check { name, expression, .. }) => checks.push((name, expression)),
            Element::Column(_) => {}
        }
    }
    // Names that are given are taken before others are made up.
    let (named, unnamed): (Vec<_>, Vec<_>) = keys.into_iter().partition(|key| key.name.is_some());
    named.iter().chain(&unnamed).for_each(|key| schema::put_key(&mut table, key));
    for key in &foreign {
        schema::put_foreign_key(&mut table, name, key);
    }
    for (check, expression) in checks {
        schema::put_check(&mut table, engine, name, check.as_deref(), &expression);
    }
    // Other engines than InnoDB read them, and forget them.
    let keeps_them = Options::of(&table).engine.is_none_or(|engine| same(engine, "InnoDB"));
    foreign.retain(|key| keeps_them && !same(&key.target, ""));
    (table, foreign)
}
