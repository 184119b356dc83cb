//! Ways to change a schema online that several engines share. A strategy names and orders the steps; the engine's rule supplies the SQL.

pub(crate) mod backfill;
pub(crate) mod guard;
pub(crate) mod misfits;
pub(crate) mod opaque;
pub(crate) mod removal;
pub(crate) mod row_writes;
pub(crate) mod shadow_column;
pub(crate) mod table_copy;
pub(crate) mod unknown_objects;
