//! What a statement does to the catalog, as its server would do it. The rules say how to get there without harm.
//!
//! Deliberately absent: steps, hazards, and any refusal for the sake of clients. A statement fails here only if its server would reject
//! it, or if its effect is not known.

pub(crate) mod mysql;
pub(crate) mod postgres;
pub(crate) mod sqlite;

use crate::catalog::Catalog;
use crate::script::{Directive, ScriptStatement};
use crate::target::Target;
use crate::wording::{Notice, Refused};
use lockstep_core::Engine;

/// The notice says why `IF EXISTS` or `IF NOT EXISTS` skips the statement.
pub(crate) type Folded = Result<Option<Notice>, Refused>;

/// Moves the catalog on by one statement.
pub(crate) fn apply(target: Target, statement: &ScriptStatement, catalog: &mut Catalog) -> Result<(), Refused> {
    match target.engine {
        _ if statement.job().is_some() => Ok(()),
        Engine::Postgres => postgres::apply(target, statement, catalog),
        Engine::Mariadb | Engine::Mysql => mysql::apply(target, statement, catalog),
        Engine::Sqlite => sqlite::statement(catalog, statement).map(drop),
    }
}

/// The same, as if the statement had no `as` directive: each column keeps the name that the plain SQL gives it.
pub(crate) fn apply_without_conversions(
    target: Target,
    statement: &ScriptStatement,
    catalog: &mut Catalog,
) -> Result<(), Refused> {
    let mut plain = statement.clone();
    plain.directives.retain(|directive| !matches!(directive, Directive::As { .. }));
    apply(target, &plain, catalog)
}
