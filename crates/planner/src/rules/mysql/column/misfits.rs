//! These engines' statements that find [misfits](crate::rules::strategy::misfits), and that seal the old column against more of them.

use crate::draft::Draft;
use crate::name::backquote;
use crate::rules::mysql::dialect::{Mysql, TableInfo};
use crate::rules::mysql::sync::{self, Triggers};
use crate::rules::strategy::{guard, misfits};
use lockstep_core::Engine;
use lockstep_core::schema::Column;
use lockstep_core::step::{Action, Assertion};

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
        let message: String = message.chars().take(MESSAGE_CHARS_MAX).collect();
        let reject = format!(
            "IF {} THEN SIGNAL SQLSTATE '22000' SET MESSAGE_TEXT = {}; END IF",
            sync::over_new(with_both, &is_misfit),
            lockstep_sql::literal(Engine::Mysql, &message)
        );
        // A row that has a misfit already can still be updated.
        let is_kept = format!("CAST(NEW.{old_name} AS BINARY) <=> CAST(OLD.{old_name} AS BINARY)");
        let on_update = format!("BEGIN {}IF NOT ({is_kept}) THEN {reject}; END IF; END", sync::OUTLIVES_COLUMN);
        let on_insert = format!("BEGIN {}{reject}; END", sync::OUTLIVES_COLUMN);
        Self {
            check: misfits::none(with_both, [old, new], &is_misfit),
            triggers: sync::triggers(with_both, "seal", &old.name, &on_update, &on_insert),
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
