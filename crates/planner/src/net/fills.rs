//! The statements that fill one new column of PostgreSQL come next to each other. The rules can then merge them.

use super::change::Change;
use super::clause::{self, Action};
use super::identity::{Id, Identities};
use super::operation::{Kind, Operation};
use lockstep_sql::postgres::Statement;

/// Moves each later UPDATE of a new column up to the statement that has filled it before.
pub(super) fn gather(operations: &mut [Operation], identities: &Identities) {
    for at in 0..operations.len() {
        if let Some(earlier) = earlier_fill(&operations[..at], &operations[at], identities) {
            operations[earlier + 1..=at].rotate_right(1);
        }
    }
}

fn earlier_fill(earlier: &[Operation], update: &Operation, identities: &Identities) -> Option<usize> {
    let column = filled_column(update).filter(|column| identities[*column].is_new)?;
    // A query could read anything, and the rules merge no UPDATE that takes a default.
    let has = |word| update.tokens.iter().any(|token| token.is_word(word));
    let has_join = matches!(update.statement.parsed(), Some(Statement::Update(typed)) if !typed.from.is_empty());
    let is_of_own_row = !has_join && !has("select") && !has("default");
    let at = earlier.iter().rposition(|between| !can_precede(update, column, between, identities))?;

    let first = &earlier[at];
    let is_directed = first.actions_on(column).eq([&Action::Create])
        && first.statement.backfill_of(&identities[column].key).is_some();
    (is_of_own_row && (is_directed || filled_column(first) == Some(column))).then_some(at)
}

/// The column, if the operation is an UPDATE that only sets that.
fn filled_column(operation: &Operation) -> Option<Id> {
    let columns =
        operation.updated.as_ref().filter(|columns| operation.is_plain_update() && columns.len() == 1)?;
    columns.first().copied()
}

/// True when the UPDATE of `column` does the same before the operation.
fn can_precede(update: &Operation, column: Id, operation: &Operation, identities: &Identities) -> bool {
    let is_unnoticed = |change: &Change| match change.action {
        Action::Rename(_) | Action::Other => identities.table_of(change.subject) != identities.table_of(column),
        Action::Create | Action::Drop | Action::Widen | Action::Enlarge | Action::Redefine => {
            change.sets.is_some() || !update.may_use(change.subject, identities)
        }
        _ => true,
    };
    // The values may be allowed only without that key, or reach other rows through it.
    let changes_its_keys = operation.dropped_keys.iter().any(|key| key.uses(column))
        || operation.added_keys.iter().any(|key| key.points_at(column));
    operation.statement.directives.is_empty()
        && match operation.kind {
            Kind::Definition => operation.changes.iter().all(is_unnoticed) && !changes_its_keys,
            Kind::Code => clause::plain_types(&operation.statement)
                .is_some_and(|names| !names.iter().any(|name| update.mentions.words.contains(name))),
            Kind::Rows | Kind::View | Kind::Opaque => false,
        }
}
