//! A required column gets a wider type and becomes optional. The new release needs NULL at once, but the wider type can follow it.

use super::alteration;
use crate::catalog::Catalog;
use crate::name::has_word;
use crate::rules::mysql::column::{as_written, types};
use crate::rules::mysql::schema;
use crate::rules::outline::Outline;
use crate::script::Statement;
use lockstep_core::Engine;
use lockstep_sql::mysql;
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::mysql::column::NewColumn;
use lockstep_sql::mysql::key::KeyKind;
use lockstep_sql::mysql::text::{quote, same};

/// Allows NULL in a statement of its own, before the type changes.
pub(super) fn before_type_change(
    engine: Engine,
    mut statements: Vec<Statement>,
    catalog: &Catalog,
) -> Vec<Statement> {
    let mut at = 0;
    while at < statements.len() {
        if let Some(Split { parts, repeated_at }) = split(engine, &statements, at, catalog) {
            if let Some(repeated_at) = repeated_at {
                statements.remove(repeated_at);
            }
            statements.splice(at..=at, parts);
        }
        at += 1;
    }
    statements
}

/// The two statements that replace a MODIFY.
struct Split {
    parts: [Statement; 2],
    /// The later statement that allowed NULL, and has nothing left to do.
    repeated_at: Option<usize>,
}

fn split(engine: Engine, statements: &[Statement], at: usize, catalog: &Catalog) -> Option<Split> {
    let (table, new) = modified(&statements[at])?;
    let known = catalog.schema.tables.get(table)?;
    let old =
        schema::column(known, &new.name).filter(|old| !old.nullable && !schema::is_of_key(known, &old.name))?;
    let may_redefine = |statement: &Statement| may_redefine(engine, statement, table, &new.name);
    let is_retyped = old.data_type != new.data_type && types::are_of_one_family(&old.data_type, &new.data_type);
    if !is_retyped || statements[..at].iter().any(may_redefine) {
        return None;
    }

    let optional = NewColumn { not_null: false, ..new.clone() };
    let next = (at + 1..statements.len()).find(|next| may_redefine(&statements[*next]));
    let repeated_at = next.filter(|next| modified(&statements[*next]) == Some((table, &optional)));
    if new.not_null && repeated_at.is_none() {
        return None;
    }
    let modify = |column: NewColumn| {
        statements[at].with_sql(engine, &format!("ALTER TABLE {} {}", quote(table), column.moving()))
    };
    Some(Split { parts: [NewColumn { not_null: false, ..as_written(old) }, optional].map(modify), repeated_at })
}

/// The table and the new definition, if the statement is one plain MODIFY.
fn modified(statement: &Statement) -> Option<(&String, &NewColumn)> {
    let (table, [Clause::Change { from, new, .. }]) = alteration(statement)? else { return None };
    (*from == new.name && *new == new.without_keys() && statement.directives.is_empty()).then_some((table, new))
}

fn may_redefine(engine: Engine, statement: &Statement, table: &str, column: &str) -> bool {
    let is_of_other_column = |clause: &Clause| match clause {
        Clause::AddColumn { new, .. } => !same(&new.name, column),
        Clause::Change { from: other, .. } | Clause::Default { column: other, .. } => !same(other, column),
        Clause::AddForeignKey(_) | Clause::DropForeignKey { .. } | Clause::DropIndex { .. } => true,
        Clause::AddKey(key) => key.kind != KeyKind::Primary,
        _ => false,
    };
    has_word(&statement.sql, table)
        && match alteration(statement) {
            Some((_, clauses)) => !clauses.iter().all(is_of_other_column),
            None if matches!(statement.mysql(), Some(mysql::Statement::CreateTable(_))) => {
                has_word(&statement.sql, "like")
            }
            None => Outline::of(engine, statement).writes.is_empty(),
        }
}
