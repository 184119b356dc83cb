//! What is never planned.

use crate::rules::sqlite::prelude::*;
use crate::wording::statements;

/// Pragmas that matter to one connection only are left out; the executor's own has foreign keys off, and checks them.
const OF_THE_CONNECTION: &str = "foreign_keys defer_foreign_keys foreign_key_check legacy_alter_table integrity_check \
    quick_check busy_timeout recursive_triggers ignore_check_constraints";

/// A statement that is none of those that have rules.
pub(crate) fn plan(sql: &str) -> Planned {
    let tokens = tokens(sql);
    let mut reader = Reader::new(&tokens);
    if !reader.word("pragma") {
        return Err(statements::refusal(statements::SQLITE, |words| reader.is_word(words)).unwrap_or(Unreadable));
    }
    let name = text::object_name(&mut reader).unwrap_or_default().to_lowercase();
    let ignored = name::is_listed(OF_THE_CONNECTION, &name).then(|| hazard!(PragmaIgnored(sql)));
    ignored.map(nothing_at_all).ok_or_else(|| refusal!(Pragma(name)))
}
