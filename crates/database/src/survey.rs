//! All that a step reads of a tenant, in one call.

use crate::ledger::Row;
use lockstep_core::Schema;

/// See [`Database::survey`](crate::Database::survey).
#[derive(Debug)]
pub struct Survey {
    /// As in the [`Ledger`](crate::Ledger).
    pub database_id: String,
    /// The ledger's rows above the floor, and all claimed ones, in any order.
    pub rows: Vec<Row>,
    /// At least the objects of the scope.
    pub schema: Schema,
    /// True: the step has no obstacle. False: it takes a [preflight](crate::Database::preflight) to tell.
    pub is_ready: bool,
}
