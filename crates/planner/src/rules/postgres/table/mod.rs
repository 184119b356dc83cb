//! Tables: made, changed, dropped and renamed, with their partitions.

pub(crate) mod alter_table;
pub(crate) mod create_table;
pub(crate) mod drop_table;
mod only;
pub(crate) mod partition;
pub(crate) mod rename_table;
pub(crate) mod row_security;
pub(crate) mod table_option;
pub(crate) mod unknown_columns;
