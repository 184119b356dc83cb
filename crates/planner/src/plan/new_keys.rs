//! Keys on tables and columns that the running release does not know. They reject none of its writes to their own table. But ORMs
//! cascade in code, so that release leaves the new rows behind when it deletes their parent.

use crate::catalog::Catalog;
use crate::draft::{Drafted, Drafts, EVERYTHING, NewKey, Role};
use crate::name::{has_word, is_same};
use crate::rules::outline::{KeyOutline, Outline, TableWrite, is_table};
use crate::script::Statement;
use crate::wording::{Hazard, hazard};
use lockstep_core::Engine;
use lockstep_core::schema::{Column, Constraint};
use lockstep_core::step::Action;
use lockstep_sql::Write;

/// Adds a note to each statement of an upgrade that creates a table with such a foreign key.
pub(super) fn warn(engine: Engine, drafted: &mut Drafted<'_>, before: &Catalog, after: &Catalog) {
    for (_, drafts) in drafted.iter_mut().filter(|(statement, _)| statement.is_of_upgrade()) {
        let Some(table) = drafts.steps.iter().find_map(|draft| draft.creates.clone()) else { continue };
        let is_in_use =
            |parent: &str| before.schema.tables.keys().any(|old| *old != table && is_table(engine, parent, old));
        let constraints = after.schema.tables.get(&table).into_iter().flat_map(|known| &known.constraints);
        drafts.hazards.extend(constraints.filter_map(|key| blocked_deletes(engine, &table, key, is_in_use)));
    }
}

/// Takes the hazard from each key whose columns are NULL in all rows that the running release writes. `after` still knows which
/// columns are new.
pub(super) fn excuse(engine: Engine, drafted: &mut Drafted<'_>, after: &Catalog) {
    for at in 0..drafted.len() {
        for NewKey { hazard, table, columns, checks } in std::mem::take(&mut drafted[at].1.new_keys) {
            let Some(known) = after.schema.tables.get(&table) else { continue };
            let stays_null = |name: &String| {
                let is_new =
                    [name, &name.to_lowercase()].iter().any(|name| after.is_column_created_here(&table, name));
                is_new
                    && known
                        .columns
                        .iter()
                        .any(|column| is_same(engine, &column.name, name) && is_optional(column))
            };
            let is_filled = || {
                drafted.iter().any(|(statement, drafts)| may_write(engine, statement, drafts, &table, &columns))
            };
            if !columns.iter().all(stays_null) || is_filled() {
                continue;
            }

            for draft in &mut drafted[at].1.steps {
                let own = &draft.step.preconditions;
                draft.only_checks_nulls |= !own.is_empty() && own.iter().all(|check| checks.contains(check));
            }
            let is_on_them = |(_, key): &(&String, &Constraint)| key.columns == columns;
            let notes = known.constraints.iter().filter(is_on_them);
            let notes = notes
                .filter_map(|key| blocked_deletes(engine, &table, key, |parent| !after.is_created_here(parent)));
            let notes = notes.filter(|_| matches!(hazard, Hazard::ViolationsFail { .. }));
            let hazards = &mut drafted[at].1.hazards;
            // Keys without names have equal hazards.
            if let Some(position) = hazards.iter().position(|other| *other == hazard) {
                hazards.splice(position..=position, notes);
            }
        }
    }
}

fn is_optional(column: &Column) -> bool {
    let has_default = column.default.as_ref().is_some_and(|default| !default.eq_ignore_ascii_case("null"));
    column.nullable && !has_default && column.generated.is_none()
}

/// True when a statement may give values to these columns of the table.
fn may_write(engine: Engine, statement: &Statement, drafts: &Drafts, table: &str, columns: &[String]) -> bool {
    let is_named = columns.iter().any(|column| has_word(&statement.sql, column));
    let fills = drafts.steps.iter().any(|draft| {
        (matches!(draft.step.forward, Action::Backfill(_)) && is_named && !drafts.is_rebuild())
            || draft.step.job.is_some()
            || draft.role == Some(Role::Opaque)
    });
    let fires_trigger = drafts.hazards.iter().any(|hazard| matches!(hazard, Hazard::WriteFiresTrigger { .. }));
    let reaches_them =
        |one: &TableWrite| is_named || fires_trigger || one.write == Write::Insert { lists_columns: false };
    (fills && drafts.touches.iter().any(|touched| touched == table || touched == EVERYTHING))
        || Outline::of(engine, statement).writes.iter().any(|one| one.is_of(engine, table) && reaches_them(one))
}

fn blocked_deletes(
    engine: Engine,
    table: &str,
    (name, constraint): (&String, &Constraint),
    is_in_use: impl Fn(&str) -> bool,
) -> Option<Hazard> {
    let key = KeyOutline::of(engine, constraint).filter(|key| is_in_use(&key.parent) && !key.follows_deletes)?;
    Some(hazard!(NewKeyBlocksDeletes { name, table, parent: key.parent }))
}
