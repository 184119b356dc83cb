//! Renames of columns, in the form and in the place that let later statements run before the deployment.

use super::alteration;
use super::interim::may_redefine;
use crate::catalog::Catalog;
use crate::catalog::table::Options;
use crate::fold::mysql::column::in_catalog;
use crate::fold::mysql::schema;
use crate::rules::mysql::column::shadow;
use crate::rules::rewrite;
use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_core::schema::Column;
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::mysql::text::{includes, quote, same, same_list};

/// Writes each CHANGE that repeats its column's definition as RENAME COLUMN, which other rewrites can move.
pub(super) fn spelled_out(
    engine: Engine,
    mut statements: Vec<ScriptStatement>,
    catalog: &Catalog,
) -> Vec<ScriptStatement> {
    for at in 0..statements.len() {
        if let Some(rename) = as_rename(engine, &statements[..=at], catalog) {
            statements[at] = rename;
        }
    }
    statements
}

/// For the last statement.
fn as_rename(engine: Engine, statements: &[ScriptStatement], catalog: &Catalog) -> Option<ScriptStatement> {
    let (last, earlier) = statements.split_last().filter(|(last, _)| last.directives.is_empty())?;
    let (name, [Clause::Change { from, new, if_exists: false }]) = alteration(last)? else { return None };
    let table = catalog.schema.tables.get(name)?;
    let old = schema::column(table, from)?;
    let only_renames = !same(from, &new.name)
        && Column { name: old.name.clone(), ..in_catalog(new, engine, Options::of(table).collation) } == *old
        && *new == new.without_keys()
        && new.comment.is_none()
        && new.position.is_none()
        && !earlier.iter().any(|statement| may_redefine(engine, statement, name, from));
    let sql = format!("ALTER TABLE {} RENAME COLUMN {} TO {}", quote(name), quote(from), quote(&new.name));
    only_renames.then(|| last.with_sql(engine, &sql))
}

/// Moves a new foreign key before the rename of its column, which carries the key along. Otherwise the key would come only in the
/// finish, and a key that it replaces would be absent until then.
pub(super) fn after_foreign_keys(
    engine: Engine,
    mut statements: Vec<ScriptStatement>,
    catalog: &Catalog,
) -> Vec<ScriptStatement> {
    for at in 1..statements.len() {
        let pair = &statements[at - 1..=at];
        let is_index_of_key = at > 1 && is_index_for(&statements[at - 2], &pair[0], &pair[1]);
        if (is_key_of_renamed(&pair[0], &pair[1], catalog) || is_index_of_key)
            && let Some(swapped) = rewrite::unblocked(engine, pair, true)
        {
            statements.splice(at - 1..=at, swapped);
            if is_index_of_key {
                match drop_of_former_index(&statements[..at], catalog) {
                    // The column always has an index then, so the former key can stay until the new one is there.
                    Some(drop) => statements[drop..at].rotate_left(1),
                    // The server then makes no index of its own for the key, which the rename would keep.
                    None => statements.swap(at - 2, at - 1),
                }
            }
        }
    }
    statements
}

/// True when the statements rename a column and give it a foreign key that the rename can carry along.
fn is_key_of_renamed(rename: &ScriptStatement, add: &ScriptStatement, catalog: &Catalog) -> bool {
    let (Some((table, [Clause::RenameColumn { from, to }])), Some((other, [Clause::AddForeignKey(key)]))) =
        (alteration(rename), alteration(add))
    else {
        return false;
    };
    let column = catalog.schema.tables.get(table).and_then(|known| schema::column(known, from));
    let is_carried = !key.updates_rows() || column.is_some_and(|column| shadow::can_follow(key, column));
    table == other && includes(&key.columns, to) && is_carried
}

/// True when `index` indexes the renamed column, which the foreign key has under its old name.
fn is_index_for(foreign_key: &ScriptStatement, rename: &ScriptStatement, index: &ScriptStatement) -> bool {
    match [foreign_key, rename, index].map(alteration) {
        [
            Some((child, [Clause::AddForeignKey(key)])),
            Some((table, [Clause::RenameColumn { from, to }])),
            Some((indexed, [Clause::AddKey(index)])),
        ] => [child, indexed] == [table; 2] && includes(&key.columns, from) && includes(&index.columns(), to),
        _ => false,
    }
}

/// The position of the statement that drops the plain index which the last one replaces, if only keys change in between.
fn drop_of_former_index(statements: &[ScriptStatement], catalog: &Catalog) -> Option<usize> {
    let (last, earlier) = statements.split_last()?;
    let (table, [Clause::AddKey(new)]) = alteration(last)? else { return None };
    let is_former = |name: &str| {
        let mut known = catalog.schema.tables.get(table).into_iter().flat_map(schema::keys);
        !new.name.is_empty()
            && !same(name, &new.name)
            && known
                .any(|old| same(&old.name, name) && !old.is_unique() && same_list(&old.columns(), &new.columns()))
    };
    for (at, statement) in earlier.iter().enumerate().rev() {
        match alteration(statement).filter(|_| statement.directives.is_empty())? {
            (other, [Clause::DropIndex { name, .. }]) if other == table && is_former(name) => return Some(at),
            (_, [Clause::DropIndex { .. } | Clause::DropForeignKey { .. } | Clause::AddForeignKey(_)]) => {}
            _ => return None,
        }
    }
    None
}
