//! A constraint as a message names it.

use lockstep_core::Engine;
use lockstep_core::schema::{Constraint, ConstraintKind};
use lockstep_sql::sqlite::text;

/// Its name, if the engine's catalog has one.
pub(crate) fn label(engine: Engine, name: &str, constraint: &Constraint) -> String {
    if engine == Engine::Sqlite { unnamed(constraint) } else { name.to_owned() }
}

/// SQLite's catalog has no names for constraints.
pub(crate) fn unnamed(constraint: &Constraint) -> String {
    let columns = constraint.columns.join(", ");
    match constraint.kind {
        ConstraintKind::PrimaryKey => format!("PRIMARY KEY ({columns})"),
        ConstraintKind::Unique => format!("UNIQUE ({columns})"),
        ConstraintKind::Check => format!("CHECK {}", text::executable(&constraint.definition)),
        _ => format!("the foreign key on {columns}"),
    }
}
