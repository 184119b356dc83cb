//! SQLite lets a file drop a table before the foreign keys, views and triggers that name it. Such a drop moves behind theirs.

use crate::catalog::Catalog;
use crate::fold::sqlite::lookup::{keys_to, named};
use crate::rules::sqlite::table::drop_table::user;
use crate::rules::sqlite::table::interim::acts_on_delete;
use crate::script::ScriptStatement;
use lockstep_sql::sqlite::text::uses;

/// Moves the first statement to the end, if it is such a drop and no later statement can tell.
pub(super) fn postpone(statements: &mut [ScriptStatement], catalog: &Catalog) -> bool {
    let Some((drop, later)) = statements.split_first() else { return false };
    let Some(name) = table_in_use(drop, catalog) else { return false };
    let table = &catalog.schema.tables[name];
    let mut freed = table.indexes.keys().chain(table.triggers.keys()).chain([name]);
    let is_name_used = freed.any(|name| later.iter().any(|one| one.job().is_some() || uses(&one.sql, name)));

    // With foreign keys on, the drop deletes or changes the children.
    let is_only_dropped = |child: &str| {
        let first = later.iter().find(|one| uses(&one.sql, child));
        first.is_some_and(|first| dropped(first).is_some()) && keys_to(catalog, child).next().is_none()
    };
    let changes_children = drop.cascades
        && keys_to(catalog, name)
            .any(|(child, key, _)| child != name && acts_on_delete(key) && !is_only_dropped(child));
    let can_wait =
        !is_name_used && !changes_children && later.iter().any(|other| table_in_use(other, catalog).is_none());
    if can_wait {
        statements.rotate_left(1);
    }
    can_wait
}

fn dropped(statement: &ScriptStatement) -> Option<&str> {
    statement.sqlite()?.dropped_table()
}

/// The table of a DROP TABLE, if something still names it.
fn table_in_use<'a>(statement: &ScriptStatement, catalog: &'a Catalog) -> Option<&'a String> {
    let (name, _) = named(&catalog.schema.tables, dropped(statement)?)?;
    user(catalog, name, &[]).map(|_| name)
}
