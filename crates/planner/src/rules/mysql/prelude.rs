//! What nearly every rule of MariaDB and MySQL uses.

pub(crate) use crate::name::backquote as q;
pub(crate) use crate::rules::mysql::clause::{self, Clause};
pub(crate) use crate::rules::mysql::column::{self, New, Position, types};
pub(crate) use crate::rules::mysql::dialect::{Found, Rule, renaming, step, table_name, table_names};
pub(crate) use crate::rules::mysql::index::key::{ForeignKey, Key, KeyKind};
pub(crate) use crate::rules::mysql::lock::{Algorithm, COPY, EXCLUSIVE, ONLINE, ROWS};
pub(crate) use crate::rules::mysql::schema;
pub(crate) use crate::rules::mysql::text::{self, includes, literal, mentions, q_list, same};
pub(crate) use crate::rules::prelude::*;
pub(crate) use crate::rules::strategy::{backfill, opaque, removal, row_writes, shadow_column};
pub(crate) use lockstep_sql::Kind;
