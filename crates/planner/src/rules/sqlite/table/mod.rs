//! Tables: made, dropped, renamed, and copied where the server cannot change them.

pub(crate) mod copy;
pub(crate) mod create_table;
pub(crate) mod definition;
pub(crate) mod drop_table;
pub(crate) mod implication;
pub(crate) mod interim;
pub(crate) mod key_clauses;
pub(crate) mod orphans;
pub(crate) mod rebuild_script;
pub(crate) mod redefine;
pub(crate) mod rename_table;
