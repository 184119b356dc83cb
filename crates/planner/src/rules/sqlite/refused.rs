//! What is never planned.

use crate::draft::Drafts;
use crate::name;
use crate::rules::rule::{Planned, nothing_at_all};
use crate::wording::{hazard, notice, refusal};
use lockstep_sql::sqlite::Pragma;

/// Pragmas that matter to one connection or to statistics only are left out; the executor's own has foreign keys off, and checks them.
const OF_THE_CONNECTION: &str = "foreign_keys defer_foreign_keys foreign_key_check legacy_alter_table integrity_check \
    quick_check busy_timeout recursive_triggers ignore_check_constraints optimize";

/// True for a pragma that is left out.
pub(crate) fn is_of_connection(pragma: &Pragma) -> bool {
    name::is_listed(OF_THE_CONNECTION, &pragma.name)
}

/// The pragma `sql` is left out or refused.
pub(crate) fn pragma(pragma: &Pragma, sql: &str) -> Planned {
    match is_of_connection(pragma) {
        true => Ok(Drafts::default().with_hazard(hazard!(PragmaIgnored { sql }))),
        // The agent has set it.
        false if pragma.name == "journal_mode" && pragma.value == "wal" => {
            Ok(nothing_at_all(notice!(AlreadySet { name: pragma.name, state: "WAL" })))
        }
        false => Err(refusal!(Pragma { name: pragma.name })),
    }
}
