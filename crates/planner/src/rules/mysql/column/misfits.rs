//! These engines' statements that find [misfits](crate::rules::strategy::misfits), and that seal the old column against more of them.

use crate::draft::{Draft, Role};
use crate::name::backquote;
use crate::rules::mysql::column::{conversion, types};
use crate::rules::mysql::dialect::{Mysql, TableInfo};
use crate::rules::mysql::sync::{self, Triggers};
use crate::rules::strategy::{guard, misfits};
use lockstep_core::Engine;
use lockstep_core::schema::Column;
use lockstep_core::step::{Action, Assertion, Phase};

/// A server refuses a longer `MESSAGE_TEXT`.
const MESSAGE_CHARS_MAX: usize = 128;

/// The search for misfits, and the triggers that reject them. Clients can name the old column until it is dropped, also while it is
/// hidden, so these triggers stay until then.
pub(crate) struct Seal {
    /// Asserts that there is none.
    pub(crate) check: Assertion,
    triggers: Triggers,
}

impl Seal {
    /// `with_both` is the table while it has both columns. `using` and `back` give the new column and the old one.
    pub(crate) fn new(with_both: &TableInfo, [old, new]: [&Column; 2], [using, back]: [&str; 2]) -> Self {
        let (old_name, new_name) = (backquote(&old.name), backquote(&new.name));
        // A client may have written that NULL: then the old column has what `back` makes of it.
        let is_misfit =
            format!("CASE WHEN {new_name} IS NULL AND NOT ({old_name} <=> {back}) THEN ({using}) IS NOT NULL END");
        let message = format!("the value of {} does not fit into {}", old.name, new.name);
        Self {
            check: misfits::none(with_both, [old, new], &is_misfit),
            triggers: rejecting(with_both, &old.name, &sync::over_row("NEW", with_both, &is_misfit), &message),
        }
    }

    /// Begins the step with the seal and the search. Creating a trigger waits for the table's open transactions.
    pub(crate) fn apply(&self, draft: &mut Draft) {
        let Triggers { create, drop } = &self.triggers;
        guard::prepend(draft, [create.clone(), vec![guard::statement::<Mysql>(&self.check)]].concat());
        if let Some(Action::Statements { statements, .. }) = &mut draft.step.revert {
            statements.extend_from_slice(drop);
        }
    }

    /// Ends the step that drops the old column by dropping the triggers.
    pub(crate) fn remove(&self, draft: &mut Draft) {
        for (drop, create) in self.triggers.drop.iter().zip(&self.triggers.create) {
            draft.append(drop.clone(), create.clone());
        }
    }
}

/// The steps before and after the swap of a column `there` with the wider column `other`; `None` where the old type changes no value.
///
/// They are for a rollback. Between them a write fails if the old column would hold NULL or a rounded value for it. So what a rollback
/// compares stays true while it waits for the lock to swap the columns back.
pub(crate) fn around_swap(found: &TableInfo, there: &Column, other: &str) -> Option<[Draft; 2]> {
    let (old_type, shown) = (&there.data_type, found.display_name(&there.name));
    let [written, kept] = [&there.name, other].map(|column| format!("NEW.{}", backquote(column)));
    let rounds = types::is_integer(old_type)
        || ["decimal", "date", "datetime", "timestamp", "time"].contains(&types::parts(old_type).0);
    let is_misfit =
        if rounds { format!("NOT ({written} <=> {kept})") } else { conversion::not_of(old_type, &written)? };
    let message = format!("the value of {} does not fit into its old type, {old_type}", there.name);
    let Triggers { create, drop } = rejecting(found, &there.name, &is_misfit, &message);
    let seal = found
        .ddl(
            format!("reject values of {shown} that a rollback would lose"),
            Phase::Contract,
            create.clone(),
            drop.clone(),
        )
        .why(
            "No write can fail yet; during a rollback, \
             these triggers reject values that the old column would lose.",
        );
    let open = found
        .ddl(format!("allow wider values in {shown}"), Phase::Contract, drop, create)
        .why("The old column is kept only for a rollback, and may lose a value that it cannot hold.");
    Some([seal, open].map(|draft| draft.restored_at_once().unmerged().role(Role::Restricting)))
}

/// Triggers that fail a write of `column` with the `message` if `is_misfit` holds of the row NEW.
fn rejecting(found: &TableInfo, column: &str, is_misfit: &str, message: &str) -> Triggers {
    let message: String = message.chars().take(MESSAGE_CHARS_MAX).collect();
    let reject = format!(
        "IF {is_misfit} THEN SIGNAL SQLSTATE '22000' SET MESSAGE_TEXT = {}; END IF",
        lockstep_sql::literal(Engine::Mysql, &message)
    );
    // A row that has a misfit already can still be updated.
    let is_kept = format!("CAST(NEW.{0} AS BINARY) <=> CAST(OLD.{0} AS BINARY)", backquote(column));
    let on_update = format!("BEGIN {}IF NOT ({is_kept}) THEN {reject}; END IF; END", sync::OUTLIVES_COLUMN);
    let on_insert = format!("BEGIN {}{reject}; END", sync::OUTLIVES_COLUMN);
    sync::triggers(found, "seal", column, &on_update, &on_insert)
}
