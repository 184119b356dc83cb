//! Gives the rules the statements of an upgrade in a form and an order that they can plan, however the files spell them.
//!
//! Each statement becomes an [`Operation`] on tables and columns with [identities](identity), which survive a rename. Operations that
//! cancel each other [are reduced](reduce). Those that wait for the old release [go last](order). In the end, each statement is spelled
//! with the names that are in force at its place.
//!
//! Deliberately absent: any other reordering. Additions and data statements keep their written order.

mod clause;
mod conflict;
mod derived_name;
mod identity;
mod mention;
mod operation;
mod order;
mod reduce;
mod spelling;
mod stage;
#[cfg(test)]
mod tests;

use crate::catalog::Catalog;
use crate::rules::rewrite;
use crate::script::ScriptStatement;
use crate::target::Target;
use lockstep_sql::is_mysql;
use operation::Operation;

/// Statements with the same effect as the written ones.
pub(crate) fn statements(target: Target, written: &[ScriptStatement], catalog: &Catalog) -> Vec<ScriptStatement> {
    let ordered = in_order(target, rewrite::apart(target, written, catalog), catalog);
    let simplified = rewrite::simplified(target, ordered, catalog);
    // A MODIFY has now been split into what the new release needs and what can wait.
    if is_mysql(target.engine) { in_order(target, simplified, catalog) } else { simplified }
}

fn in_order(target: Target, statements: Vec<ScriptStatement>, catalog: &Catalog) -> Vec<ScriptStatement> {
    if !statements.iter().any(|statement| clause::may_move(target.engine, statement)) {
        return statements;
    }
    let (mut operations, mut identities, after) = Operation::all(target, statements, catalog);
    reduce::to_net_effect(&mut operations, &mut identities);
    let ordered = order::sorted(target.engine, operations, &identities);
    spelling::statements(target.engine, ordered, &identities, &after)
}
