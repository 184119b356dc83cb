//! What nearly every rule of MariaDB and MySQL uses.

pub(crate) use crate::name::backquote as q;
pub(crate) use crate::rules::mysql::dialect::{Found, Rule, step, table_name};
pub(crate) use crate::rules::mysql::lock::{COPY, EXCLUSIVE, ONLINE};
pub(crate) use crate::rules::mysql::text::{includes, literal, mentions, q_list, same};
pub(crate) use crate::rules::prelude::*;
pub(crate) use crate::rules::strategy::{backfill, removal, row_writes, shadow_column};
