//! What an engine tells the shared strategies: how it spells things, and what its statements lock.

use crate::draft::{Draft, Mode, Revert, Sql};
use crate::name;
use crate::wording::{Refused, refusal};
use lockstep_core::Engine;
use lockstep_core::schema::{ConstraintKind, Table};
use lockstep_core::step::Phase;
use std::fmt::Display;

/// An engine, or a family of engines with one grammar.
pub(crate) trait Dialect: Clone {
    /// A table's name. It displays as the catalog has it.
    type Name: Clone + Display;
    /// Says how its SQL is read, and how names are quoted and compared.
    const ENGINE: Engine;
    /// The lock of DDL that only changes the server's catalog.
    const DDL_LOCK: Mode;
    /// The lock of statements that write rows.
    const ROW_LOCK: Mode;
    /// Rows in a batch at most: the executor starts smaller and goes by the time that a batch takes.
    const BATCH_ROWS_MAX: u32 = 10_000;

    /// A name, quoted.
    fn quote(name: &str) -> String {
        lockstep_sql::quote(Self::ENGINE, name)
    }

    /// A table's name as a statement writes it.
    fn table_sql(table: &Self::Name) -> String {
        Self::quote(&table.to_string())
    }

    /// A column's name as a message shows it.
    fn display_name(column: &str) -> String {
        column.to_owned()
    }

    /// True when the engine takes two column names for the same.
    fn same(one: &str, other: &str) -> bool {
        name::is_same(Self::ENGINE, one, other)
    }

    /// A step of DDL statements.
    fn ddl(name: impl Display, phase: Phase, forward: impl Sql, revert: impl Revert) -> Draft {
        crate::draft::step(name, phase, forward, revert)
    }

    /// Columns by which batches can go through a table: its primary key, or a unique key without NULL.
    fn batch_key(table: &Table) -> Option<Vec<String>> {
        let is_nullable =
            |name: &String| table.columns.iter().any(|one| one.nullable && Self::same(&one.name, name));
        let of = |kind| table.constraints.values().filter(move |constraint| constraint.kind == kind);
        let unique = of(ConstraintKind::Unique).filter(|unique| !unique.columns.iter().any(is_nullable));
        of(ConstraintKind::PrimaryKey).chain(unique).next().map(|key| key.columns.clone())
    }

    /// The refusal for a table without a [`Self::batch_key`].
    fn no_batch_key(table: &Self::Name) -> Refused {
        refusal!(NoUniqueKey { table })
    }
}
