//! PostgreSQL's statements that find [misfits](crate::rules::strategy::misfits), and that seal the old column against more of them.

use crate::draft::{Draft, one_by_one, statements_of, together};
use crate::name::quote;
use crate::rules::postgres::dialect::{Postgres, TableInfo};
use crate::rules::postgres::sync::{self, Trigger};
use crate::rules::strategy::{guard, misfits};
use lockstep_core::schema::Column;
use lockstep_core::step::Assertion;

/// The errors of a conversion that mean that the value does not fit.
pub(crate) const ERRORS: &str = "data_exception OR integrity_constraint_violation";

/// The search for misfits. A query would fail at the first one, and could not name its row: a function catches the error.
pub(crate) struct Search {
    /// Asserts that there is none.
    pub(crate) check: Assertion,
    /// Creates the function, and a check that no write bypasses the trigger. Converted values cannot be compared instead.
    pub(crate) create: Vec<String>,
    pub(crate) drop: Vec<String>,
}

impl Search {
    /// `using` converts a value. `is_suspect` is false for a row whose NULL in the new column is known to be meant.
    pub(crate) fn new(
        found: &TableInfo,
        [old, new]: [&Column; 2],
        trigger: &Trigger,
        using: &str,
        is_suspect: &str,
    ) -> Self {
        let function = found.name.beside(&found.name.own("has_value", &old.name)).sql();
        let body = sync::dollar_quoted(&format!(
            "\n#variable_conflict use_column\nDECLARE\n  lockstep_made {};\nBEGIN\n  lockstep_made := {};\n  \
             RETURN pg_catalog.num_nonnulls(lockstep_made) = 1;\nEXCEPTION WHEN {ERRORS} THEN\n  RETURN true;\nEND ",
            new.data_type,
            sync::over_row("lockstep_row", &found.name, using)
        ));
        let (column, row) = (quote(&new.name), quote(&found.name.name));
        let is_misfit = format!("CASE WHEN {column} IS NULL AND {is_suspect} THEN {function}({row}.*) END");
        let [mut create, mut drop] = trigger.enabled_check();
        create.push(format!(
            "CREATE FUNCTION {function}(lockstep_row record) RETURNS boolean LANGUAGE plpgsql AS {body}"
        ));
        drop.push(format!("DROP FUNCTION {function}(record)"));
        Self { check: misfits::none(found, [old, new], &is_misfit), create, drop }
    }

    /// Makes three transactions of the step that renames the old `column` to `hidden`: the seal, the search, and the original step. Each
    /// can be run again, and the revert works after any of them. The trigger is `lenient` before the seal, and `sealed` after it.
    pub(crate) fn before(
        self,
        found: &TableInfo,
        hide: Draft,
        [column, hidden]: [&str; 2],
        [lenient, sealed]: [&Trigger; 2],
    ) -> Draft {
        let is_hidden = sync::has_column(&found.name, hidden);
        let rename = [statements_of(&hide.step.forward), &self.drop].concat();
        let forward = vec![
            sync::unless(&is_hidden, &seal(found, sealed)),
            guard::statement::<Postgres>(&self.check),
            sync::unless(&is_hidden, &rename),
        ];
        let show = [vec![found.name.rename_column(hidden, column)], self.create].concat();
        let revert = [vec![sync::unless(&format!("NOT {is_hidden}"), &show)], lenient.replace()].concat();
        let mut hide = hide.with_precondition(self.check).reverted_by(together(revert));
        hide.step.forward = one_by_one(forward);
        hide
    }
}

/// Replaces the trigger's function by a `strict` one. The lock waits for open transactions, which may have written under the other.
pub(crate) fn seal(found: &TableInfo, strict: &Trigger) -> Vec<String> {
    [vec![format!("LOCK TABLE {} IN SHARE MODE", found.sql())], strict.replace()].concat()
}
