//! Code that comes and goes is left out. An object that is dropped and created again is never missing: next to each other, the two
//! statements become one step.

use super::bring_together;
use crate::net::change::Change;
use crate::net::clause::{Action, only_adds_code};
use crate::net::identity::Identities;
use crate::net::object::{ObjectChange, ObjectKind, Verb};
use crate::net::operation::{Kind, Operation};
use crate::rules::sqlite::table_rename;

pub(in crate::net) fn reduce(operations: &mut Vec<Operation>, identities: &Identities) {
    let mut at = 0;
    while at < operations.len() {
        let pair = earlier_of_pair(&operations[..=at]);
        match pair.zip(operations[at].object.as_ref().map(|object| object.verb)) {
            Some((creation, Verb::Drop)) if is_never_used(&operations[..at], creation) => {
                operations.remove(at);
                operations.remove(creation);
                at -= 1;
                continue;
            }
            Some((drop, Verb::Create)) => exchange(operations, [drop, at], identities),
            _ => {}
        }
        at += 1;
    }
}

/// The position of the operation that does the opposite to the object of the last one.
fn earlier_of_pair(operations: &[Operation]) -> Option<usize> {
    let (last, earlier) = operations.split_last()?;
    let own = last.object.as_ref()?;
    let at = earlier.iter().rposition(|one| one.object.as_ref().is_some_and(|other| other.is_same_object(own)))?;
    (earlier[at].object.as_ref()?.verb != own.verb).then_some(at)
}

/// True when no release knows the routine or trigger, and no other operation names or runs it.
fn is_never_used(operations: &[Operation], creation: usize) -> bool {
    let Some(object) = operations[creation].object.as_ref().filter(|object| object.is_new) else { return false };
    let runs_no_code = |one: &Operation| one.kind == Kind::Definition || one.object.is_some();
    matches!(object.kind, ObjectKind::Routine | ObjectKind::Trigger)
        && operations.iter().filter(|one| one.mentions.words.contains(&object.name)).count() == 1
        && operations[creation..].iter().all(runs_no_code)
}

/// Moves the drop down to the creation if the old object can stay until then, or else both to where the new one can be created.
fn exchange(operations: &mut [Operation], [drop, creation]: [usize; 2], identities: &Identities) {
    let (Some(old), Some(new)) = (&operations[drop].object, &operations[creation].object) else { return };
    let between = &operations[drop + 1..creation];
    let spared = match makes_way_for_rebuild(old, between) {
        true => between.len(),
        false => between.iter().take_while(|one| can_stay_beside(old, one, identities)).count(),
    };
    let needed = between.iter().rposition(|one| !can_precede(new, one, identities)).map_or(0, |last| last + 1);
    // Its rights and comments must come in the same step.
    let has_attributes = operations.get(creation + 1).is_some_and(|next| {
        next.kind == Kind::Code && next.object.is_none() && next.mentions.words.contains(&new.name)
    });
    if spared == between.len() || (needed <= spared && !has_attributes) {
        bring_together(operations, [drop, creation], drop + spared);
    }
}

/// A file of SQLite must drop a view before it rebuilds the view's table. The swap of a copy leaves views alone.
fn makes_way_for_rebuild(old: &ObjectChange, between: &[Operation]) -> bool {
    old.kind == ObjectKind::View
        && between.iter().any(|one| one.statement.sqlite().and_then(table_rename).is_some())
        && !between.iter().any(|one| one.mentions.words.contains(&old.name))
}

fn can_stay_beside(old: &ObjectChange, operation: &Operation, identities: &Identities) -> bool {
    let is_added = match operation.kind {
        Kind::View => true,
        Kind::Code => only_adds_code(&operation.statement),
        Kind::Definition | Kind::Rows | Kind::Opaque => operation.is_addition(),
    };
    let takes_no_room = operation.changes.iter().all(|change| change.action != Action::Enlarge);
    (is_added && takes_no_room && !operation.mentions.words.contains(&old.name))
        || can_precede(old, operation, identities)
}

/// True when the object means the same before the operation as after it, and does not change what the operation does.
fn can_precede(object: &ObjectChange, operation: &Operation, identities: &Identities) -> bool {
    let is_used = |Change { subject, action, .. }: &Change| {
        let is_named = |id| identities[id].names.iter().any(|name| object.may_name(name));
        let table = identities.table_of(*subject);
        match action {
            _ if table != *subject => {
                let is_in_scope = is_named(table) || object.kind == ObjectKind::Routine;
                (is_in_scope && is_named(*subject)) || (object.takes_all_columns && is_named(table))
            }
            Action::AddIndex | Action::AddForeignKey | Action::AddCheck | Action::DropKey => false,
            _ => is_named(table),
        }
    };
    !operation.mentions.words.contains(&object.name)
        && match (&operation.object, operation.kind) {
            (Some(other), _) => !object.may_name(&other.name),
            (None, Kind::Definition) => !operation.changes.iter().any(is_used),
            (None, Kind::Rows) => object.kind == ObjectKind::View,
            (None, Kind::View | Kind::Code | Kind::Opaque) => false,
        }
}
