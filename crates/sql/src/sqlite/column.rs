//! Columns and constraints, read into the form in which the catalog has them.

use super::clauses;
use super::references::References;
use super::text::{includes, names_of, render};
use crate::Kind;
use crate::token::Reader;
use lockstep_core::schema::ConstraintKind::{Check, ForeignKey, PrimaryKey, Unique};
use lockstep_core::schema::{Column, Constraint, Table};

/// Words that end the type of a column.
const AFTER_TYPE: &str = "constraint primary not null unique check default collate references generated as on";

/// Reads what follows the name in CREATE TABLE.
pub(super) fn read_table(mut reader: Reader<'_>) -> Option<Table> {
    let mut table = Table::default();
    for item in reader.group()?.items() {
        if item.find(&["constraint", "primary", "unique", "check", "foreign"]) != Some(0) {
            read_column(item, &mut table)?;
            continue;
        }
        // Constraints need no comma between them.
        let (mut rest, mut has_option) = (item, false);
        while !rest.is_empty() {
            if read_option(&mut rest).is_some() {
                has_option = true;
            } else {
                read_constraint(&mut rest, None, &mut table)?;
            }
        }
        if has_option {
            clauses::add(&mut table, render(item.rest));
        }
    }
    table.options.extend(reader.items().iter().map(|option| (render(option.rest).to_lowercase(), String::new())));
    if table.options.contains_key("without rowid") {
        let key = primary_key(&table).cloned().unwrap_or_default();
        table.columns.iter_mut().for_each(|column| column.nullable &= !includes(&key, &column.name));
    }
    Some(table)
}

/// Adds a column to the table, with its own constraints, and returns it.
pub(super) fn read_column(mut reader: Reader<'_>, table: &mut Table) -> Option<Column> {
    let name = reader.name()?;
    let declared = reader.take_until(&Vec::from_iter(AFTER_TYPE.split(' ')));
    table.spelling.types.insert(name.to_ascii_lowercase(), declared.text());
    let data_type = render(declared.rest).to_lowercase();
    let mut column =
        Column { name, data_type, nullable: true, default: None, generated: None, options: Vec::new() };
    while !reader.is_empty() {
        if reader.word("not null") {
            column.nullable = false;
        } else if reader.word("default") {
            column.default = Some(read_expression(&mut reader).or_else(|| read_value(&mut reader))?);
        } else if reader.word("collate") {
            column.options.push(format!("collate {}", reader.name()?));
        } else if reader.word("generated always as") || reader.word("as") {
            let (expression, kept) = (read_expression(&mut reader)?, reader.one_of(&["stored", "virtual"]));
            column.generated = Some(format!("{expression} {}", kept.unwrap_or("virtual")));
        } else if let Some(option) = read_option(&mut reader) {
            column.options.push(option);
        } else {
            read_constraint(&mut reader, Some(&column.name), table)?;
        }
    }
    table.columns.push(column.clone());
    Some(column)
}

/// Adds a constraint to the table, or skips the name of another clause. `own` is the column in whose definition it stands.
pub(super) fn read_constraint(reader: &mut Reader<'_>, own: Option<&String>, table: &mut Table) -> Option<()> {
    let name = if reader.word("constraint") { Some(reader.name()?) } else { None };
    if name.is_some()
        && !["primary", "unique", "check", "foreign", "references"].iter().any(|word| reader.is_word(word))
    {
        return Some(());
    }

    let start = reader.rest;
    let columns =
        |reader: &mut Reader<'_>| own.map(|own| vec![own.clone()]).or_else(|| reader.group().map(names_of));
    let (kind, columns, definition) = match reader.one_of(&["primary key", "unique", "check", "foreign key"]) {
        Some("primary key") => (PrimaryKey, columns(reader)?, String::new()),
        Some("unique") => (Unique, columns(reader)?, String::new()),
        Some("check") => (Check, Vec::new(), read_expression(reader)?),
        _ => (ForeignKey, columns(reader)?, References::read(reader)?.definition()),
    };
    reader.one_of(&["asc", "desc"]);
    let written = &start[..start.len() - reader.rest.len()];
    let says = |word| written.windows(2).any(|pair| pair[0].kind != Kind::Symbol && pair[1].is_word(word));
    if matches!(kind, PrimaryKey | Unique) && (says("collate") || says("desc")) {
        clauses::add(table, render(written));
    }
    for column in table.columns.iter_mut().filter(|one| says("autoincrement") && includes(&columns, &one.name)) {
        column.options.push("autoincrement".to_owned());
    }
    let constraint = Constraint { kind, columns, definition };
    table.spelling.constraints.extend(name.map(|name| (name, constraint.clone())));
    table.constraints.insert(constraint.describe(), constraint);
    Some(())
}

pub(super) fn read_option(reader: &mut Reader<'_>) -> Option<String> {
    let option = reader.one_of(&["null", "autoincrement", "on conflict", "deferrable", "not deferrable"])?;
    let when = reader.one_of(&["initially deferred", "initially immediate"]);
    let detail = when.or_else(|| reader.one_of(&["rollback", "abort", "fail", "ignore", "replace"]));
    Some(detail.map_or_else(|| option.to_owned(), |detail| format!("{option} {detail}")))
}

/// An expression, with its brackets.
fn read_expression(reader: &mut Reader<'_>) -> Option<String> {
    Some(format!("({})", render(reader.group()?.rest)))
}

/// A literal or a word, with its sign.
pub fn read_value(reader: &mut Reader<'_>) -> Option<String> {
    let sign = ["-", "+"].into_iter().find(|sign| reader.symbol(sign)).unwrap_or_default();
    (!reader.is_empty()).then(|| format!("{sign}{}", render(reader.take(1).rest)))
}

/// The columns of a table's primary key.
pub fn primary_key(table: &Table) -> Option<&Vec<String>> {
    table.constraints.values().find(|key| key.kind == PrimaryKey).map(|key| &key.columns)
}
