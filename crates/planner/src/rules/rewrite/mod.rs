//! Statements with the same effect as those that were written, and a better plan.

pub(crate) mod edit;
pub(crate) mod new_columns;
mod renames;
pub(crate) mod replaced_key;
pub(crate) mod table_name;
mod truncate;

use crate::catalog::Catalog;
use crate::plan::Target;
use crate::rules::{mysql, postgres, sqlite};
use crate::script::{Directive, ScriptStatement};
use lockstep_core::Engine;

/// One action a statement, and without what a later statement takes back.
pub(crate) fn simplified(
    target: Target,
    statements: &[ScriptStatement],
    catalog: &Catalog,
) -> Vec<ScriptStatement> {
    let engine = target.engine;
    let delete = |statement: &ScriptStatement| {
        truncate::as_delete(engine, statement, catalog).unwrap_or_else(|| statement.clone())
    };
    let statements = &Vec::from_iter(statements.iter().map(delete));
    let mut simplified = match engine {
        Engine::Postgres => postgres::rewrite::simplified(statements, catalog),
        Engine::Mariadb | Engine::Mysql => {
            mysql::rewrite::simplified(engine, &new_columns::in_last_form(engine, statements, catalog), catalog)
        }
        Engine::Sqlite => {
            let mut marked = new_columns::in_last_form(engine, statements, catalog);
            sqlite::cascade::mark(&mut marked);
            sqlite::rewrite::simplified(target, &marked, catalog).unwrap_or(marked)
        }
    };
    for statement in &mut simplified {
        statement.deletes_late =
            statement.is_of_upgrade() && !statement.says(&Directive::Compatible) && statement.moment().is_none();
    }
    simplified
}

/// Statements that are further from the written ones, for when the [`simplified`] ones leave a gap. `None`: there are no others.
pub(crate) fn rearranged(
    target: Target,
    statements: &[ScriptStatement],
    catalog: &Catalog,
) -> Option<Vec<ScriptStatement>> {
    let rearranged = match target.engine {
        Engine::Sqlite => sqlite::rewrite::rearranged(target, statements, catalog),
        Engine::Postgres | Engine::Mariadb | Engine::Mysql => return None,
    };
    (!rearranged.iter().map(|one| &one.sql).eq(statements.iter().map(|one| &one.sql)))
        .then(|| simplified(target, &rearranged, catalog))
}

/// True when `later` does the same before a statement that only widens columns.
pub(crate) fn can_precede_widening(engine: Engine, widening: &ScriptStatement, later: &ScriptStatement) -> bool {
    matches!(engine, Engine::Mariadb | Engine::Mysql) && mysql::rewrite::can_precede_widening(widening, later)
}

/// Statements in which the last of these need not wait for the first. `passes_others`: it depends on none of those between.
pub(crate) fn unblocked(
    engine: Engine,
    statements: &[ScriptStatement],
    passes_others: bool,
) -> Option<Vec<ScriptStatement>> {
    match engine {
        Engine::Postgres => postgres::rewrite::unblocked(statements, passes_others),
        Engine::Mariadb | Engine::Mysql => mysql::rewrite::table_renamed_last(engine, statements),
        Engine::Sqlite => None,
    }
    .or_else(|| renames::unblocked(engine, statements, passes_others))
    .or_else(|| renames::before_drop(engine, statements).filter(|_| passes_others))
}
