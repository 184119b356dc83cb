//! Gives the rules the statements of an upgrade in a form and an order that they can plan, however the files spell them.
//!
//! Each statement becomes an [`Operation`] on tables, columns and [keys](key) with [identities](identity), which survive a rename. Operations that
//! cancel each other [are reduced](reduce). Those that wait for the old release [go last](order). In the end, each statement is spelled
//! with the names that are in force at its place.
//!
//! Deliberately absent: any other reordering. Additions and data statements keep their written order, apart from [fills].

mod change;
mod clause;
mod conflict;
mod derived_name;
mod fills;
mod identity;
mod key;
mod mention;
mod object;
mod operation;
mod order;
mod reduce;
mod spelling;
mod stage;
mod star;
#[cfg(test)]
mod tests;

use crate::catalog::Catalog;
use crate::fold;
use crate::rules::rewrite;
use crate::script::ScriptStatement;
use crate::target::Target;
use lockstep_core::Engine;
use operation::Operation;

/// Statements with the same effect as the written ones.
pub(crate) fn statements(target: Target, written: &[ScriptStatement], catalog: &Catalog) -> Vec<ScriptStatement> {
    let net = reduced(target, rewrite::apart(target, written, catalog), catalog);
    let ordered = in_order(target, rewrite::by_moment(target, net, catalog), catalog);
    rewrite::simplified(target, ordered, catalog)
}

/// The net effect on the attributes of columns, on keys and on other objects. Every rename keeps its place.
fn reduced(target: Target, statements: Vec<ScriptStatement>, catalog: &Catalog) -> Vec<ScriptStatement> {
    if !statements.iter().any(|statement| clause::may_move(target.engine, statement)) {
        return statements;
    }
    let (mut operations, identities, after) =
        Operation::all(target, statements, catalog, fold::apply_without_conversions);
    if let Some(without_copies) = reduce::copies::reduce(target.engine, &operations) {
        return reduced(target, without_copies, catalog);
    }
    reduce::objects::reduce(&mut operations, &identities);
    reduce::attributes::reduce(target.engine, &mut operations, &identities, &after);
    reduce::keys::reduce(target.engine, &mut operations, &identities);
    reduce::checks::reduce(&mut operations, &identities);
    spelling::statements(target.engine, operations, &identities, None)
}

fn in_order(target: Target, statements: Vec<ScriptStatement>, catalog: &Catalog) -> Vec<ScriptStatement> {
    if !statements.iter().any(|statement| clause::may_move(target.engine, statement)) {
        return statements;
    }
    let (mut operations, mut identities, after) = Operation::all(target, statements, catalog, fold::apply);
    reduce::names::reduce(&mut operations, &mut identities);
    let mut ordered = order::sorted(target.engine, operations, &identities, &after);
    if target.engine == Engine::Postgres {
        fills::gather(&mut ordered, &identities);
    }
    order::mark_early_types(&mut ordered, &identities);
    spelling::statements(target.engine, ordered, &identities, Some(&after))
}
