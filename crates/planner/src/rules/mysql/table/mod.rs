//! Tables: made, changed, dropped, renamed, and copied where the server cannot change them while clients write.

pub(crate) mod alter_table;
mod cascades;
pub(crate) mod charset;
mod checksum;
pub(crate) mod copy;
pub(crate) mod create_table;
mod definition;
pub(crate) mod drop_table;
pub(super) mod log_copy;
pub(super) mod one_copy;
pub(crate) mod rebuild;
pub(crate) mod rename_table;
pub(crate) mod table_option;
pub(crate) mod together;
mod vector_index;
