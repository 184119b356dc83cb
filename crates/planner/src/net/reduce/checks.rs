//! A check that replaces NOT NULL is added first. Otherwise a client could write a row that both releases' schemas reject.

use crate::net::change::Change;
use crate::net::clause::Action;
use crate::net::identity::{Id, Identities};
use crate::net::operation::{Kind, Operation};

pub(in crate::net) fn reduce(operations: &mut [Operation], identities: &Identities) {
    for at in (0..operations.len()).rev() {
        if let Some(check) = check_for_null(operations, at, identities) {
            operations[at..=check].rotate_left(1);
        }
    }
}

/// If the operation at this position only allows NULL: the position of the last check on its column that it can follow.
fn check_for_null(operations: &[Operation], at: usize, identities: &Identities) -> Option<usize> {
    let (earlier, [loosening, later @ ..]) = operations.split_at(at) else { return None };
    let column = optional_column(loosening)?;
    let table = identities.table_of(column);
    // The new release needs NULL at once, so the check must not wait for the finish.
    let may_hold_up_check = |one: &Operation| one.mentions.tables.contains(&table) && !is_early(one);
    if identities[table].is_new || earlier.iter().any(may_hold_up_check) {
        return None;
    }

    // `ON DELETE SET NULL` needs the column to be optional.
    let needs_null = |one: &Operation| one.added_keys.iter().any(|key| key.parent.is_some() && key.uses(column));
    let passed =
        later.iter().take_while(|one| is_early(one) && !needs_null(one) && one.actions_on(column).count() == 0);
    let checks_it = |one: &Operation| one.actions_on(table).eq([&Action::AddCheck]) && one.mentions.has(column);
    Some(at + 1 + later[..passed.count()].iter().rposition(checks_it)?)
}

/// The column, if the operation allows NULL in it and leaves its type alone.
fn optional_column(operation: &Operation) -> Option<Id> {
    let [change] = &operation.changes[..] else { return None };
    (operation.is_plain() && change.allows_null() && !change.is_redefined()).then_some(change.subject)
}

/// True for a definition that leaves no step for the finish.
fn is_early(operation: &Operation) -> bool {
    let adds = |change: &Change| match change.action {
        Action::Create => change.after.as_ref().is_none_or(|column| column.nullable || column.default.is_some()),
        Action::AddIndex | Action::AddKey | Action::AddForeignKey | Action::AddCheck => true,
        _ => false,
    };
    let only_adds = operation.kind == Kind::Definition && operation.changes.iter().all(adds);
    (only_adds && operation.statement.directives.is_empty()) || optional_column(operation).is_some()
}
