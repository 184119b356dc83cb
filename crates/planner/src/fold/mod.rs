//! What a statement does to the catalog, as its server would do it. The rules say how to get there without harm.
//!
//! Deliberately absent: steps, hazards, and any refusal for the sake of clients. A statement fails here only if its server would reject
//! it, or if its effect is not known.

pub(crate) mod mysql;
pub(crate) mod postgres;
pub(crate) mod sqlite;

use crate::catalog::Catalog;
use crate::plan::Target;
use crate::script::Statement;
use crate::wording::Refused;
use lockstep_core::Engine;

/// Moves the catalog on by the first statement. Returns how many statements it has taken.
pub(crate) fn apply(target: Target, rest: &[Statement], catalog: &mut Catalog) -> (usize, Result<(), Refused>) {
    match target.engine {
        _ if rest[0].job().is_some() => (1, Ok(())),
        Engine::Postgres => postgres::apply(target, rest, catalog),
        Engine::Mariadb | Engine::Mysql => mysql::apply(target, rest, catalog),
        Engine::Sqlite => sqlite::apply(target, rest, catalog),
    }
}
