//! SQLite lets a file drop a table before the foreign keys, views and triggers that name it. Such a drop moves behind theirs.

use crate::catalog::Catalog;
use crate::rules::sqlite::dialect::named;
use crate::rules::sqlite::table::drop_table::user;
use crate::script::Statement;
use lockstep_sql::sqlite::text::uses;

/// Moves the first statement to the end, if it is such a drop and no later statement uses a name that it frees.
pub(super) fn postpone(statements: &mut [Statement], catalog: &Catalog) -> bool {
    let Some((drop, later)) = statements.split_first() else { return false };
    let can_wait = is_early(drop, later, catalog) && later.iter().any(|other| !is_early(other, &[], catalog));
    if can_wait {
        statements.rotate_left(1);
    }
    can_wait
}

fn is_early(drop: &Statement, later: &[Statement], catalog: &Catalog) -> bool {
    let table = drop.sqlite().and_then(|typed| named(&catalog.schema.tables, typed.dropped_table()?));
    table.filter(|(name, _)| user(catalog, name, later).is_some()).is_some_and(|(name, table)| {
        let mut names = table.indexes.keys().chain(table.triggers.keys()).chain([name]);
        !names.any(|name| later.iter().any(|one| one.job().is_some() || uses(&one.sql, name)))
    })
}
