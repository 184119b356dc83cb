//! A column is copied into a new one of the same type, which takes its name. In effect, it only gets another default or nullability.

use super::statements;
use crate::net::clause::Action;
use crate::net::operation::Operation;
use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_core::schema::Column;

/// The statements, with each such group replaced. `None` if there is none.
pub(in crate::net) fn reduce(engine: Engine, mut operations: &[Operation]) -> Option<Vec<ScriptStatement>> {
    let (mut all, mut has_copy) = (Vec::new(), false);
    while let Some(first) = operations.first() {
        let copy = redefinition(engine, operations);
        has_copy |= copy.is_some();
        let (count, texts) = copy.unwrap_or_else(|| (1, vec![first.statement.sql.clone()]));
        all.extend(texts.iter().map(|sql| first.statement.with_sql(engine, sql)));
        operations = &operations[count..];
    }
    has_copy.then_some(all)
}

/// The length of the group that begins with the first operation, and the statements in its place.
fn redefinition(engine: Engine, operations: &[Operation]) -> Option<(usize, Vec<String>)> {
    // The UPDATE follows the new column, which may follow a rename of the old one.
    let at = operations.iter().take(3).position(|one| one.updated.is_some())?;
    let [target, source] = operations[at].copied_columns()?;
    let is_about_both = |one: &Operation| {
        one.is_plain()
            && one.added_keys.is_empty()
            && one.dropped_keys.is_empty()
            && one.changes.iter().all(|change| [target, source].contains(&change.subject))
    };
    let length = at + 1 + operations[at + 1..].iter().take_while(|one| is_about_both(one)).count();
    let changes = || operations[..length].iter().flat_map(|one| &one.changes);
    let old = changes().find(|change| change.subject == source)?.before.as_ref()?;
    let new = changes().rfind(|change| change.subject == target)?.after.as_ref()?;

    let has = |column, action| changes().any(|change| change.subject == column && change.action == action);
    let is_replaced =
        has(target, Action::Create) && has(source, Action::Drop) && operations[..at].iter().all(is_about_both);
    let keeps_values = changes().all(|change| !change.is_redefined())
        && *old == Column { nullable: old.nullable, default: old.default.clone(), ..new.clone() };
    let table = &operations[0].changes.first()?.table_name;
    (is_replaced && keeps_values)
        .then(|| statements::redefining(engine, table, [old, new]).map(|texts| (length, texts)))?
}
