//! Statements with the same effect as those that were written, and a better plan. Those of SQLite stay as they are.

use crate::catalog::Catalog;
use crate::rules::mysql;
use crate::rules::postgres::rewrite;
use crate::script::Statement;
use lockstep_core::Engine;

/// One action a statement, and without what a later statement takes back.
pub(crate) fn simplified(engine: Engine, statements: &[Statement], catalog: &Catalog) -> Vec<Statement> {
    match engine {
        Engine::Postgres => rewrite::simplified(statements, catalog),
        Engine::Mariadb | Engine::Mysql => mysql::rewrite::simplified(engine, statements),
        Engine::Sqlite => statements.to_vec(),
    }
}

/// Statements in which the last of these need not wait for the first. `passes_others`: it depends on none of those between.
pub(crate) fn unblocked(engine: Engine, statements: &[Statement], passes_others: bool) -> Option<Vec<Statement>> {
    match engine {
        Engine::Postgres => rewrite::unblocked(statements, passes_others),
        Engine::Mariadb | Engine::Mysql | Engine::Sqlite => None,
    }
}
