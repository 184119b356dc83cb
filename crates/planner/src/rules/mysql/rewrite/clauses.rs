//! Gives the clauses that wait for the old release statements of their own, in their plainest form.

use super::{Present, alteration};
use crate::catalog::Catalog;
use crate::catalog::table::Options;
use crate::fold::mysql::column::in_catalog;
use crate::fold::mysql::names::renamed;
use crate::fold::mysql::schema;
use crate::name::joined;
use crate::rules::mysql::table::alter_table::pass;
use crate::script::ScriptStatement;
use crate::target::Target;
use lockstep_core::Engine;
use lockstep_core::schema::Column;
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::mysql::column::NewColumn;
use lockstep_sql::mysql::key::KeyKind;
use lockstep_sql::mysql::text::{self, includes, quote, same};
use lockstep_sql::token::Reader;
use std::collections::BTreeSet;

/// Splits each ALTER TABLE that renames something beside other clauses, or that adds a unique key beside a MODIFY or a required column.
pub(super) fn split(engine: Engine, statements: Vec<ScriptStatement>) -> Vec<ScriptStatement> {
    statements.into_iter().flat_map(|one| parts(engine, &one).unwrap_or_else(|| vec![one])).collect()
}

/// In the order in which the rules take clauses. Those of one kind stay together, and can share a copy of the table.
fn parts(engine: Engine, statement: &ScriptStatement) -> Option<Vec<ScriptStatement>> {
    let (table, clauses) = alteration(statement).filter(|(_, clauses)| clauses.len() > 1)?;
    let is_rename = |clause: &Clause| renamed(clause).is_some() || matches!(clause, Clause::RenameTable { .. });
    let adds_unique_key = clauses.iter().any(|clause| matches!(clause, Clause::AddKey(key) if key.is_unique()));
    let modifies = clauses.iter().any(|clause| matches!(clause, Clause::Change { .. }));
    let has_reason = (clauses.iter().any(is_rename) || (adds_unique_key && modifies)) && are_independent(clauses);
    let is_for_keys = adds_required_column_to_key(clauses);

    let tokens = text::tokens(&statement.sql);
    let mut rest = Reader::new(&tokens).after("alter table")?;
    rest.name().filter(|name| name == table)?;
    let texts = rest.items();
    if !(has_reason || is_for_keys) || texts.len() != clauses.len() || !statement.directives.is_empty() {
        return None;
    }
    let mut sorted = Vec::from_iter(clauses.iter().zip(texts));
    // Keys that replace each other stay together.
    let pass = |clause: &Clause| if is_for_keys { u8::from(is_of_key(clause)) } else { pass(clause, clauses) };
    sorted.sort_by_key(|(clause, _)| pass(clause));
    let are_alike = |one: &Clause, next: &Clause| pass(one) == pass(next) && !is_rename(one) && !is_rename(next);
    let part = |alike: &[(&Clause, Reader<'_>)]| {
        let texts = joined(alike, ", ", |(_, text)| text.text());
        statement.with_sql(engine, &format!("ALTER TABLE {} {texts}", quote(table)))
    };
    Some(sorted.chunk_by(|one, next| are_alike(one.0, next.0)).map(part).collect())
}

/// True for new columns and changes of keys, if a unique key has a column whose placeholder lasts until the finish.
fn adds_required_column_to_key(clauses: &[Clause]) -> bool {
    let unique_columns = |clause: &Clause| match clause {
        Clause::AddKey(key) if matches!(key.kind, KeyKind::Unique | KeyKind::Primary) => key.columns(),
        _ => Vec::new(),
    };
    let in_keys = Vec::from_iter(clauses.iter().flat_map(unique_columns));
    let is_in_key = |new: &NewColumn| includes(&in_keys, &new.name);
    // A primary key makes its columns NOT NULL, and AUTO_INCREMENT needs its key at once.
    let can_be_apart = |clause: &Clause| match clause {
        Clause::AddColumn { new, .. } => !new.auto_increment && !new.primary && (new.not_null || !is_in_key(new)),
        _ => is_of_key(clause),
    };
    let is_required = |clause: &Clause| match clause {
        Clause::AddColumn { new, .. } => new.not_null && new.default.is_none() && is_in_key(new),
        _ => false,
    };
    clauses.iter().any(is_required) && clauses.iter().all(can_be_apart)
}

fn is_of_key(clause: &Clause) -> bool {
    matches!(clause, Clause::AddKey(_) | Clause::DropIndex { .. } | Clause::DropPrimaryKey)
}

/// True when the clauses mean the same one after the other: no two are about one name, and none needs another at the same moment.
fn are_independent(clauses: &[Clause]) -> bool {
    let (mut columns, mut keys) = (BTreeSet::new(), BTreeSet::new());
    let mut is_new_column = |name: &str| columns.insert(name.to_lowercase());
    let mut is_new_key = |name: &str| name.is_empty() || keys.insert(name.to_lowercase());
    let has_rename = clauses.iter().any(|clause| renamed(clause).is_some());
    clauses.iter().all(|clause| match clause {
        // A position may name a column as it is called afterwards.
        Clause::AddColumn { new, .. } | Clause::Change { new, .. }
            if new.auto_increment || new.primary || (new.position.is_some() && has_rename) =>
        {
            false
        }
        Clause::AddColumn { new, .. } => is_new_column(&new.name),
        Clause::Change { from, new, .. } => {
            is_new_column(from) && (same(from, &new.name) || is_new_column(&new.name))
        }
        Clause::RenameColumn { from, to } => is_new_column(from) && is_new_column(to),
        Clause::DropColumn { name, .. } | Clause::Default { column: name, .. } => is_new_column(name),
        Clause::AddKey(key) => key.kind != KeyKind::Primary && is_new_key(&key.name),
        Clause::DropIndex { name, .. } => is_new_key(name),
        Clause::AddForeignKey(_) | Clause::DropForeignKey { .. } | Clause::RenameTable { .. } => true,
        _ => false,
    })
}

/// Writes each CHANGE that repeats its column's definition as RENAME COLUMN, which can [move](crate::net).
pub(super) fn renames_spelled_out(
    target: Target,
    mut statements: Vec<ScriptStatement>,
    catalog: &Catalog,
) -> Vec<ScriptStatement> {
    let mut now = Present::of(target, catalog);
    for statement in &mut statements {
        if let Some(rename) = as_rename(target.engine, statement, &now) {
            *statement = rename;
        }
        now.follow(statement);
    }
    statements
}

fn as_rename(engine: Engine, statement: &ScriptStatement, now: &Present<'_>) -> Option<ScriptStatement> {
    let (name, [Clause::Change { from, new, if_exists: false }]) = alteration(statement)? else { return None };
    let table = now.table(name).filter(|_| statement.directives.is_empty())?;
    let old = schema::column(table, from)?;
    let only_renames = !same(from, &new.name)
        && Column { name: old.name.clone(), ..in_catalog(new, engine, Options::of(table).collation) } == *old
        && *new == new.without_keys()
        && new.comment.is_none()
        && new.storage.is_empty()
        && new.position.is_none();
    let sql = format!("ALTER TABLE {} RENAME COLUMN {} TO {}", quote(name), quote(from), quote(&new.name));
    only_renames.then(|| statement.with_sql(engine, &sql))
}
