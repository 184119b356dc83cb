//! What undoes a clause of ALTER TABLE, as clauses: for tables that nobody uses, where each is simply done.

use crate::catalog::table::Options;
use crate::name::backquote as q;
use crate::rules::mysql::clause::Clause;
use crate::rules::mysql::column::{self, MYSQL_NOW, in_brackets};
use crate::rules::mysql::text::{self, Kind};
use crate::rules::mysql::{apply_clause, constraint, index, schema};
use lockstep_core::Engine;
use lockstep_core::schema::{Column, Table};

/// What brings the table back from `clause` to `before`; `None` when that is not known.
pub(crate) fn clause(engine: Engine, name: &str, before: &Table, clause: &Clause) -> Option<Vec<String>> {
    let mut after = before.clone();
    apply_clause::clause(engine, name, &mut after, clause);
    let mut undone = match clause {
        Clause::AddColumn { new, .. } if schema::column(before, &new.name).is_none() => {
            vec![format!("DROP COLUMN {}", q(&new.name))]
        }
        Clause::DropColumn { name, .. } => {
            schema::column(before, name).map(|_| vec![back(before, name)]).unwrap_or_default()
        }
        Clause::Change { from, new } => {
            let column = schema::column(before, from)?;
            let place = if new.position.is_some() { place(before, from) } else { String::new() };
            vec![format!(
                "CHANGE COLUMN {} {} {}{place}",
                q(&new.name),
                q(&column.name),
                column::definition_of(column)
            )]
        }
        Clause::RenameColumn { from, to } => vec![format!("RENAME COLUMN {} TO {}", q(to), q(from))],
        Clause::RenameIndex { from, to } => vec![format!("RENAME INDEX {} TO {}", q(to), q(from))],
        Clause::Default { column, .. } => vec![default(engine, schema::column(before, column)?)],
        Clause::Convert { .. } => vec![format!("CONVERT TO {}", charset_of(before)?)],
        Clause::Option { name, .. } => option(before, name),
        Clause::Partition(_) | Clause::Other(_) => return None,
        _ => Vec::new(),
    };
    // Keys and constraints that came or went.
    for (index, known) in &after.indexes {
        let is_other = before.indexes.get(index).is_some_and(|old| old.definition != known.definition);
        let is_added = !before.indexes.contains_key(index) && !matches!(clause, Clause::RenameIndex { .. });
        if is_added && let Clause::AddKey(key) = clause {
            // In a table that goes with the change, an index of the same form serves a foreign key as well as the server's own.
            let again = |own: &str| before.indexes[own].definition.replacen("KEY ", "KEY IF NOT EXISTS ", 1);
            let given_up = index::given_up(engine, before, key);
            undone.extend(given_up.into_iter().map(|(_, own)| format!("ADD {}", again(own))));
        }
        if is_added || (is_other && is_drop(clause)) {
            undone.push(format!("DROP INDEX {}", q(index)));
        }
    }
    let (mut dropped, mut added) = constraints(before, &after);
    if matches!(clause, Clause::AddColumn { new, .. } if new.primary) {
        // It goes with its column, and one that counts is not without it.
        dropped.retain(|clause| clause != "DROP PRIMARY KEY");
    }
    for (index, known) in &before.indexes {
        let is_back =
            after.indexes.get(index).is_none_or(|new| new.definition != known.definition && is_drop(clause));
        if is_back && !matches!(clause, Clause::RenameIndex { .. }) {
            added.push(format!("ADD {}", known.definition));
        }
    }
    // What depends goes first and comes last.
    dropped.extend(undone);
    dropped.extend(added);
    Some(dropped)
}

fn is_drop(clause: &Clause) -> bool {
    matches!(clause, Clause::DropColumn { .. })
}

/// Constraints that are to go, and those that are to come back.
fn constraints(before: &Table, after: &Table) -> (Vec<String>, Vec<String>) {
    let (mut dropped, mut added) = (Vec::new(), Vec::new());
    for (name, constraint) in &after.constraints {
        if !before.constraints.contains_key(name) {
            dropped.push(constraint::dropping(name, constraint.kind));
        }
    }
    for (name, constraint) in &before.constraints {
        if !after.constraints.contains_key(name) {
            added.push(constraint::adding(name, constraint));
        }
    }
    (dropped, added)
}

/// The clause that brings a column back to its place.
pub(crate) fn back(before: &Table, name: &str) -> String {
    let definition = schema::column(before, name).map(column::definition_of).unwrap_or_default();
    format!("ADD COLUMN {} {definition}{}", q(name), place(before, name))
}

/// Where a column stands.
pub(crate) fn place(table: &Table, name: &str) -> String {
    column::New { position: Some(schema::position(table, name)), ..Default::default() }.place()
}

/// The clause that gives a column the default that it has in the catalog.
pub(crate) fn default(engine: Engine, column: &Column) -> String {
    match &column.default {
        // See `column::set_default`.
        Some(default) if default.starts_with(MYSQL_NOW) => column::modify(column),
        // To MySQL's SET DEFAULT this is a plain literal: another default, and one that TEXT and JSON cannot have.
        Some(default) if engine == Engine::Mysql && is_bracketed_literal(default) => column::modify(column),
        Some(default) => format!("ALTER COLUMN {} SET DEFAULT {}", q(&column.name), in_brackets(default)),
        None if column.nullable => format!("ALTER COLUMN {} SET DEFAULT NULL", q(&column.name)),
        None => format!("ALTER COLUMN {} DROP DEFAULT", q(&column.name)),
    }
}

/// True for an expression such as `(1)` or `('[]')`, which MySQL prints as `(_utf8mb4'[]')`.
fn is_bracketed_literal(default: &str) -> bool {
    let kinds: Vec<Kind> = text::tokens(default).iter().map(|token| token.kind).collect();
    default.starts_with('(')
        && matches!(kinds[..], [_, Kind::Text | Kind::Number, _] | [_, Kind::Word, Kind::Text, _])
}

fn charset_of(table: &Table) -> Option<String> {
    let collation = Options::of(table).collation?;
    Some(format!("CHARACTER SET {} COLLATE {collation}", column::charset_of(collation)))
}

fn option(before: &Table, name: &str) -> Vec<String> {
    match name {
        "charset" | "collate" => charset_of(before).map(|text| format!("DEFAULT {text}")).into_iter().collect(),
        "engine" => Options::of(before).engine.map(|engine| format!("ENGINE={engine}")).into_iter().collect(),
        "row_format" | "key_block_size" => {
            let known = before.options.get("options").map(String::as_str).unwrap_or_default();
            let old = known.split(' ').find_map(|option| option.strip_prefix(&format!("{name}=")));
            let default = if name == "row_format" { "DEFAULT" } else { "0" };
            vec![format!("{name}={}", old.unwrap_or(default))]
        }
        _ => Vec::new(),
    }
}
