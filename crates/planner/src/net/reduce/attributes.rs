//! The operations on the type, the default and the nullability of one column.

use super::statements;
use crate::catalog::Catalog;
use crate::catalog::default::normalized;
use crate::net::change::Change;
use crate::net::clause::{Action, Attribute, Binds};
use crate::net::identity::{Id, Identities};
use crate::net::operation::{Kind, Operation};
use lockstep_core::Engine;
use lockstep_core::schema::Column;

/// `after` is the catalog after all operations.
pub(in crate::net) fn reduce(
    engine: Engine,
    operations: &mut Vec<Operation>,
    identities: &Identities,
    after: &Catalog,
) {
    for at in (0..operations.len()).rev() {
        if is_superseded(engine, &operations[at..], identities) {
            operations.remove(at);
        }
    }

    let mut kept: Vec<Operation> = Vec::with_capacity(operations.len());
    for later in operations.drain(..) {
        let joined = partner(&kept, &later, identities)
            .and_then(|at| Some((at, statements::joined(engine, &kept[at].statement, &later.statement, after)?)));
        match joined {
            Some((at, sql)) => kept[at].absorb(engine, later, &sql),
            None => kept.push(later),
        }
    }
    *operations = kept;
}

/// True when the first operation only sets an attribute, and a later one sets it again or drops the column before anything can tell.
fn is_superseded(engine: Engine, operations: &[Operation], identities: &Identities) -> bool {
    let [first, later @ ..] = operations else { return false };
    let [own @ Change { subject: column, sets: Some(attribute), .. }] = &first.changes[..] else { return false };
    let sets_it = |one: &Operation| matches!(&one.changes[..], [next] if next.subject == *column && next.sets == Some(*attribute));
    let drops_it = |one: &Operation| one.dropped_column(identities) == Some(*column);
    let Some(end) = later.iter().position(|one| sets_it(one) || drops_it(one)) else { return false };

    let is_dropped = drops_it(&later[end]);
    let is_unneeded = match attribute {
        _ if is_dropped => own.action == Action::Restrict,
        // The old release's inserts need this default until the finish only if they would write a NULL that is forbidden.
        Attribute::Default
            if own.action != Action::Restrict && later[end].changes[0].action == Action::Restrict =>
        {
            let has_default =
                |old: &Column| old.default.as_ref().is_some_and(|default| normalized(engine, default) != "null");
            let mut changes = later.iter().flat_map(|one| &one.changes);
            let stays_nullable = !changes.any(|change| change.subject == *column && change.forbids_null());
            own.before.as_ref().is_some_and(|old| !old.nullable || has_default(old) || stays_nullable)
                && !identities[*column].is_new
        }
        Attribute::Default | Attribute::Nullability => true,
    };
    let can_tell = |between: &Operation| match between.kind {
        Kind::Definition => between.changes.iter().any(|change| depends_on(engine, change, own, identities)),
        // A trigger of an UPDATE may insert rows, whose values count unless the column goes.
        Kind::Rows => !(is_dropped && *attribute == Attribute::Default && between.is_update_without_defaults()),
        Kind::View => false,
        Kind::Code | Kind::Opaque => true,
    };
    is_unneeded && [first, &later[end]].iter().all(|one| one.is_plain()) && !later[..end].iter().any(can_tell)
}

/// True when `change` may work only with the attribute that `earlier` has set.
fn depends_on(engine: Engine, change: &Change, earlier: &Change, identities: &Identities) -> bool {
    match change.action {
        Action::Other => change.subject == identities.table_of(earlier.subject),
        // A default may use the sequence of that table.
        Action::Drop => identities[change.subject].table.is_none(),
        Action::Rename(_) => false,
        _ if change.subject != earlier.subject || change.sets.is_some() => false,
        // A default is not cast where the type is.
        Action::Redefine if engine == Engine::Postgres => {
            earlier.sets == Some(Attribute::Default) || !change.has_other_type()
        }
        // A MODIFY restates the attribute.
        _ => engine != Engine::Postgres,
    }
}

/// The position of the operation on the same column that `later` could become a part of.
fn partner(earlier: &[Operation], later: &Operation, identities: &Identities) -> Option<usize> {
    let column = only_column(later, identities)?;
    let names_no_column = later.changes.iter().all(|change| change.sets.is_some());
    // The joined statement has the table's name of the first one.
    let needs_name_of = |id: Id| {
        !later.is_plain()
            || later.needs_name_of(id, identities)
            || (identities[id].table.is_some() && later.may_use(id, identities))
    };
    let leaves_its_rows = |between: &Operation| between.written.is_empty() || between.is_plain_update();
    let is_passed = |between: &Operation| match between.rename() {
        Some((id, _)) if names_no_column || !needs_name_of(id) => true,
        _ => !between.may_use(column, identities) && leaves_its_rows(between) && between.rename().is_none(),
    };
    let at = earlier.iter().rposition(|between| !is_passed(between))?;
    let (first, between) = (&earlier[at], &earlier[at + 1..]);

    let is_added = first.changes.iter().any(|change| change.action == Action::Create);
    // Its expressions may need what a statement in between creates.
    let is_unneeded = |one: &Operation| {
        later.binds == Binds::Nothing
            && match one.kind {
                Kind::Definition | Kind::View => true,
                // A write through a view names no table.
                Kind::Rows => !one.written.is_empty(),
                Kind::Code | Kind::Opaque => false,
            }
    };
    let can_be_early = is_added || between.iter().all(is_unneeded);
    let has = |one: &Operation, action: Action| one.changes.iter().any(|change| change.action == action);
    // These can take effect before the deployment by themselves.
    let is_better_apart = (has(first, Action::Widen) && has(later, Action::Loosen))
        || (!is_added && [first, later].iter().any(|one| has(one, Action::Enlarge)));
    (only_column(first, identities) == Some(column) && can_be_early && !is_better_apart).then_some(at)
}

/// The column, if the operation changes nothing else.
fn only_column(operation: &Operation, identities: &Identities) -> Option<Id> {
    let column = operation.changes.first()?.subject;
    let is_alone = operation.changes.iter().all(|change| change.subject == column);
    (operation.kind == Kind::Definition && is_alone && identities[column].table.is_some()).then_some(column)
}
