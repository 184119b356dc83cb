//! What undoes a clause of ALTER TABLE, as clauses: for tables that nobody uses, where each is simply done.

use crate::rules::mysql::clause::Clause;
use crate::rules::mysql::column::{self, MYSQL_NOW, New, in_brackets};
use crate::rules::mysql::prelude::*;
use crate::rules::mysql::text::{self, Kind};
use crate::rules::mysql::{apply_clause, constraint, index, schema};

/// What brings the table back from `clause` to `before`; `None` when that is not known.
pub(crate) fn clause(engine: Engine, name: &str, before: &Table, clause: &Clause) -> Option<Vec<String>> {
    let mut after = before.clone();
    apply_clause::clause(engine, name, &mut after, clause);
    let mut undone = match clause {
        Clause::AddColumn { new, .. } if schema::column(before, &new.name).is_none() => {
            vec![format!("DROP COLUMN {}", q(&new.name))]
        }
        Clause::DropColumn { name, .. } => {
            Vec::from_iter(schema::column(before, name).map(|_| back(before, name)))
        }
        Clause::Change { from, new } => {
            let column = schema::column(before, from)?;
            let definition = column::definition_of(column) + &place(before, from, new);
            vec![format!("CHANGE COLUMN {} {} {definition}", q(&new.name), q(&column.name))]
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
    let is_drop = matches!(clause, Clause::DropColumn { .. });
    let is_rename = matches!(clause, Clause::RenameIndex { .. });
    for (index, known) in &after.indexes {
        let is_other = before.indexes.get(index).is_some_and(|old| old.definition != known.definition);
        let is_added = !before.indexes.contains_key(index) && !is_rename;
        if is_added && let Clause::AddKey(key) = clause {
            // In a table that goes with the change, an index of the same form serves a foreign key as well as the server's own.
            let again = |own: &str| before.indexes[own].definition.replacen("KEY ", "KEY IF NOT EXISTS ", 1);
            let given_up = index::given_up(engine, before, key);
            undone.extend(given_up.into_iter().map(|(_, own)| format!("ADD {}", again(own))));
        }
        if is_added || (is_other && is_drop) {
            undone.push(format!("DROP INDEX {}", q(index)));
        }
    }
    let came = after.constraints.iter().filter(|(name, _)| !before.constraints.contains_key(*name));
    let mut dropped: Vec<String> = came.map(|(name, known)| constraint::dropping(name, known.kind)).collect();
    if matches!(clause, Clause::AddColumn { new, .. } if new.primary) {
        // The key goes with its column: an AUTO_INCREMENT column cannot exist without it.
        dropped.retain(|clause| clause != "DROP PRIMARY KEY");
    }
    let went = before.constraints.iter().filter(|(name, _)| !after.constraints.contains_key(*name));
    let mut added: Vec<String> = went.map(|(name, known)| constraint::adding(name, known)).collect();
    for (index, known) in before.indexes.iter().filter(|_| !is_rename) {
        if after.indexes.get(index).is_none_or(|new| new.definition != known.definition && is_drop) {
            added.push(format!("ADD {}", known.definition));
        }
    }
    // Constraints go first, and come back last.
    Some([dropped, undone, added].concat())
}

/// The clause that brings a column back to its place.
pub(crate) fn back(before: &Table, name: &str) -> String {
    let definition = schema::column(before, name).map(column::definition_of).unwrap_or_default();
    format!("ADD COLUMN {} {definition}{}", q(name), schema::position(before, name).sql())
}

/// What puts a column back in its position, if `new` moves it.
pub(crate) fn place(table: &Table, name: &str, new: &New) -> String {
    if new.position.is_some() { schema::position(table, name).sql() } else { String::new() }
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

/// The table's character set and collation, as a statement writes them.
fn charset_of(table: &Table) -> Option<String> {
    let collation = Options::of(table).collation?;
    Some(format!("CHARACTER SET {} COLLATE {collation}", column::charset_of(collation)))
}

/// The clauses that restore an option.
pub(crate) fn option(before: &Table, name: &str) -> Vec<String> {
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
