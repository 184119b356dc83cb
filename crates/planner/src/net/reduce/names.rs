//! A table or column gets its last name at once, and a column that comes and goes is left out.

use crate::net::clause::{Action, Binds};
use crate::net::identity::{Id, Identities};
use crate::net::operation::{Kind, Operation};

pub(in crate::net) fn reduce(operations: &mut Vec<Operation>, identities: &mut Identities) {
    let mut kept: Vec<Operation> = Vec::with_capacity(operations.len());
    for mut operation in operations.drain(..) {
        let is_absorbed = match (operation.rename(), operation.dropped_column(identities)) {
            (Some((id, to)), _) => rename_earlier(&mut kept, &operation, (id, to), identities),
            (None, Some(column)) if !operation.may_name(column, identities) => {
                // The drop then frees the column's earlier name.
                operation
                    .freed
                    .extend(never_rename(&mut kept, column, identities).into_iter().flat_map(|one| one.freed));
                never_add(&mut kept, column, identities)
            }
            _ => false,
        };
        kept.extend((!is_absorbed).then_some(operation));
    }
    *operations = kept;
}

/// Gives the name `to` at once to a column that is added, or to a table or column that is renamed before. False if that cannot be done.
fn rename_earlier(
    earlier: &mut Vec<Operation>,
    rename: &Operation,
    (id, to): (Id, &str),
    identities: &mut Identities,
) -> bool {
    let gives_name = |action: &Action| matches!(action, Action::Create | Action::Rename(_));
    let Some(at) = earlier.iter().rposition(|operation| operation.actions_on(id).any(gives_name)) else {
        return false;
    };
    // A new table is renamed at once, and on SQLite it may stand for one in use.
    let is_new_table = identities[id].is_new && identities[id].table.is_none();
    if is_new_table || earlier[at + 1..].iter().any(|between| between.needs_name_of(id, identities)) {
        return false;
    }

    if earlier[at].rename().is_some() {
        let is_only_rename = !earlier[..at].iter().any(|operation| operation.actions_on(id).any(gives_name));
        if is_only_rename && identities[id].first_name == to {
            earlier.remove(at);
        } else {
            let naming = &mut earlier[at];
            naming.changes[0].action = Action::Rename(to.to_owned());
            naming.mentions.add_word(to.to_lowercase());
            naming.taken.insert(to.to_lowercase());
            naming.statement.allowed.extend_from_slice(&rename.statement.allowed);
            if let Some(name) = naming.tokens.last_mut() {
                *name = name.renamed(to);
            }
        }
        return true;
    }
    let can_be_spelled = earlier[at].mentions.has(id) && !earlier[at].needs_name_of(id, identities);
    let is_added = earlier[at].actions_on(id).eq([&Action::Create]);
    if can_be_spelled && is_added {
        to.clone_into(&mut identities[id].first_name);
    }
    can_be_spelled && is_added
}

/// Leaves out the last rename of a column that is dropped, unless an operation since needs either name. Returns that rename.
fn never_rename(earlier: &mut Vec<Operation>, column: Id, identities: &Identities) -> Option<Operation> {
    let renames_it =
        |operation: &Operation| operation.actions_on(column).any(|action| matches!(action, Action::Rename(_)));
    let at = earlier.iter().rposition(renames_it).filter(|at| earlier[*at].rename().is_some())?;
    let is_needed = earlier[at + 1..].iter().any(|between| between.needs_name_of(column, identities));
    (!is_needed).then(|| earlier.remove(at))
}

/// Leaves out a column that an upgrade drops before anything has used it. False if that cannot be done.
fn never_add(earlier: &mut Vec<Operation>, column: Id, identities: &Identities) -> bool {
    let is_own = |operation: &Operation| {
        operation.kind == Kind::Definition
            && operation.changes.iter().all(|change| change.subject == column)
            && operation.statement.directives.is_empty()
    };
    let adds_it = |operation: &Operation| operation.actions_on(column).eq([&Action::Create]);
    // The files of an upgrade add up to it by chance. In a single change, it is there for what its definition checks or computes.
    let Some(at) = earlier.iter().position(adds_it).filter(|at| earlier[*at].statement.is_of_upgrade()) else {
        return false;
    };
    // Later statements may name its keys and its sequence. A data statement may fire a trigger that takes whole rows.
    let is_unused = is_own(&earlier[at])
        && earlier[at..].iter().all(|operation| match is_own(operation) {
            true => operation.binds < Binds::All && (operation.is_plain() || !adds_it(operation)),
            false => !operation.may_use(column, identities) && operation.written.is_empty(),
        });
    if is_unused {
        earlier.retain(|operation| !is_own(operation));
    }
    is_unused
}
