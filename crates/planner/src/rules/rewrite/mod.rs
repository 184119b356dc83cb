//! Statements with the same effect as those that were written, and a better plan.

pub(crate) mod edit;
pub(crate) mod table_name;
mod temporary;
mod truncate;

use crate::catalog::Catalog;
use crate::rules::{mysql, postgres, sqlite};
use crate::script::{Directive, ScriptStatement};
use crate::target::Target;
use lockstep_core::Engine;

/// One action a statement, as far as [their order](crate::net) matters.
pub(crate) fn apart(target: Target, statements: &[ScriptStatement], catalog: &Catalog) -> Vec<ScriptStatement> {
    let engine = target.engine;
    let delete = |statement: &ScriptStatement| {
        truncate::as_delete(engine, statement, catalog).unwrap_or_else(|| statement.clone())
    };
    let statements = Vec::from_iter(temporary::made_ordinary(engine, statements, catalog).iter().map(delete));
    match engine {
        Engine::Postgres => postgres::rewrite::apart(&statements, catalog),
        Engine::Mariadb | Engine::Mysql => mysql::rewrite::apart(target, &statements, catalog),
        Engine::Sqlite => sqlite::rewrite::rearranged(target, statements, catalog),
    }
}

/// A statement for each moment at which a part of one takes effect.
pub(crate) fn by_moment(
    target: Target,
    statements: Vec<ScriptStatement>,
    catalog: &Catalog,
) -> Vec<ScriptStatement> {
    match target.engine {
        Engine::Mariadb | Engine::Mysql => mysql::rewrite::interim::loosened_first(target, statements, catalog),
        Engine::Postgres | Engine::Sqlite => statements,
    }
}

/// Statements that are in order, in the forms that an engine's rules plan best.
pub(crate) fn simplified(
    target: Target,
    mut statements: Vec<ScriptStatement>,
    catalog: &Catalog,
) -> Vec<ScriptStatement> {
    let mut simplified = match target.engine {
        Engine::Postgres => postgres::rewrite::simplified(statements, catalog),
        Engine::Mariadb | Engine::Mysql => {
            mysql::rewrite::implicit_index::kept(target.engine, statements, catalog)
        }
        Engine::Sqlite => {
            sqlite::cascade::mark(&mut statements);
            sqlite::rewrite::simplified(target, &statements, catalog).unwrap_or(statements)
        }
    };
    for statement in &mut simplified {
        statement.deletes_late =
            statement.is_of_upgrade() && !statement.says(&Directive::Compatible) && statement.moment().is_none();
    }
    simplified
}
