//! What undoes a clause of ALTER TABLE, as clauses: for tables that nobody uses, where each is simply done.

use crate::catalog::column::Attributes;
use crate::catalog::table::Options;
use crate::fold::mysql::{clause, schema};
use crate::rules::mysql::column::as_restored;
use crate::rules::mysql::{column, constraint, index};
use crate::target::Target;
use lockstep_core::Engine;
use lockstep_core::schema::{Column, ConstraintKind, Table};
use lockstep_sql::Kind;
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::mysql::column::NewColumn;
use lockstep_sql::mysql::key::KeyKind;
use lockstep_sql::mysql::table_option::OptionKind;
use lockstep_sql::mysql::text::{self, quote};

/// What brings the table back from `clause` to `before`; `None` when that is not known.
pub(crate) fn clause(target: Target, name: &str, before: &Table, clause: &Clause) -> Option<Vec<String>> {
    let mut after = before.clone();
    clause::apply(target, name, &mut after, clause);
    let mut undone = match clause {
        Clause::AddColumn { new, .. } if schema::column(before, &new.name).is_none() => {
            vec![format!("DROP COLUMN {}", quote(&new.name))]
        }
        Clause::DropColumn { name, .. } => Vec::from_iter(back(before, name)),
        Clause::Change { from, new, .. } => {
            vec![old(before, schema::column(before, from)?, new).changing(&new.name)]
        }
        Clause::RenameColumn { from, to } => vec![format!("RENAME COLUMN {} TO {}", quote(to), quote(from))],
        Clause::RenameIndex { from, to } => vec![format!("RENAME INDEX {} TO {}", quote(to), quote(from))],
        Clause::Default { column, .. } => vec![default(target.engine, schema::column(before, column)?)],
        Clause::Visibility { column, .. } => vec![visibility(schema::column(before, column)?)],
        Clause::Convert(_) => vec![format!("CONVERT TO {}", column::with_charset(Options::of(before).collation?))],
        Clause::AddKey(key) if key.kind == KeyKind::Primary => {
            let columns = key.columns().into_iter().filter_map(|name| schema::column(before, &name));
            columns.filter(|column| column.nullable).map(|column| as_restored(column).modifying()).collect()
        }
        Clause::Option(changed) => option(before, changed.kind),
        Clause::Repartition { .. } | Clause::Partition(_) | Clause::Force | Clause::Unsupported(_) => return None,
        _ => Vec::new(),
    };
    // Keys and constraints that came or went.
    let is_drop = matches!(clause, Clause::DropColumn { .. });
    let is_rename = matches!(clause, Clause::RenameIndex { .. });
    for (index, known) in &after.indexes {
        let is_other = before.indexes.get(index).is_some_and(|old| old.definition != known.definition);
        let is_added = !before.indexes.contains_key(index) && !is_rename;
        if is_added && let Clause::AddKey(key) = clause {
            undone.extend(index::undone(name, &index::given_up(before, key), &key.named(index), false));
        } else if is_added || (is_other && is_drop) {
            undone.push(format!("DROP INDEX {}", quote(index)));
        }
    }
    let came = after.constraints.iter().filter(|(name, _)| !before.constraints.contains_key(*name));
    // The key goes with its column: an AUTO_INCREMENT column cannot exist without it.
    let is_key_column = matches!(clause, Clause::AddColumn { new, .. } if new.primary);
    let came = came.filter(|(_, known)| !is_key_column || known.kind != ConstraintKind::PrimaryKey);
    let dropped = came.map(|(name, known)| constraint::dropping(name, known.kind)).collect();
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
pub(crate) fn back(before: &Table, name: &str) -> Option<String> {
    let position = Some(schema::position(before, name));
    Some(NewColumn { name: name.to_owned(), position, ..as_restored(schema::column(before, name)?) }.adding())
}

/// A column as it is, with its position if `new` moves it.
pub(crate) fn old(table: &Table, column: &Column, new: &NewColumn) -> NewColumn {
    NewColumn {
        position: new.position.as_ref().map(|_| schema::position(table, &column.name)),
        ..as_restored(column)
    }
}

/// The clause that gives a column the default that it has in the catalog.
pub(crate) fn default(engine: Engine, column: &Column) -> String {
    let modify = || as_restored(column).modifying();
    match &column.default {
        // See `column::set_default`.
        Some(default) if default.starts_with(column::MYSQL_NOW) => modify(),
        // To MySQL's SET DEFAULT this is a plain literal: another default, and one that TEXT and JSON cannot have.
        Some(default) if engine == Engine::Mysql && is_bracketed_literal(default) => modify(),
        Some(default) => column::defaulting(&column.name, Some(&column::in_brackets(default))),
        None if engine == Engine::Mysql && column.nullable && column::is_blob(&column.data_type) => modify(),
        None => column::defaulting(&column.name, column.nullable.then_some("NULL")),
    }
}

/// The clause that makes a column as visible as it is in the catalog.
pub(crate) fn visibility(column: &Column) -> String {
    let word = if Attributes::of(column).invisible { "INVISIBLE" } else { "VISIBLE" };
    format!("ALTER COLUMN {} SET {word}", quote(&column.name))
}

/// True for an expression such as `(1)` or `('[]')`, which MySQL prints as `(_utf8mb4'[]')`.
fn is_bracketed_literal(default: &str) -> bool {
    let kinds: Vec<Kind> = text::tokens(default).iter().map(|token| token.kind).collect();
    default.starts_with('(')
        && matches!(kinds[..], [_, Kind::Text | Kind::Number, _] | [_, Kind::Word, Kind::Text, _])
}

/// The clauses that restore an option.
pub(crate) fn option(before: &Table, kind: OptionKind) -> Vec<String> {
    let name = kind.name();
    let Options { collation, engine, .. } = Options::of(before);
    let mut known = before.options.get("options").into_iter().flat_map(|options| options.split(' '));
    let old = known.find_map(|option| option.strip_prefix(&format!("{name}=")));
    Vec::from_iter(match kind {
        OptionKind::Charset | OptionKind::Collation => {
            collation.map(|collation| format!("DEFAULT {}", column::with_charset(collation)))
        }
        OptionKind::Engine => engine.map(|engine| format!("ENGINE={engine}")),
        OptionKind::RowFormat => Some(format!("{name}={}", old.unwrap_or("DEFAULT"))),
        OptionKind::KeyBlockSize => Some(format!("{name}={}", old.unwrap_or("0"))),
        _ => None,
    })
}
