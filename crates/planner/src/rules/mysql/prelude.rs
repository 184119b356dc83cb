//! Imports of the rules that keep two forms of a column. Other rules import by name.

#![allow(unused_imports, reason = "each of those rules needs a part")]

pub(crate) use crate::name::backquote as q;
pub(crate) use crate::rules::mysql::column::{self, types};
pub(crate) use crate::rules::mysql::dialect::{RuleContext as Rule, TableInfo as Found, renaming, step};
pub(crate) use crate::rules::mysql::lock::{Algorithm, COPY, EXCLUSIVE, ONLINE, ROWS};
pub(crate) use crate::rules::mysql::schema;
pub(crate) use crate::rules::mysql::syntax::column::{NewColumn as New, Position};
pub(crate) use crate::rules::mysql::syntax::key::{ForeignKey, Key, KeyKind};
pub(crate) use crate::rules::mysql::syntax::text::{
    self, includes, literal, mentions, quoted_list as q_list, same,
};
pub(crate) use crate::rules::prelude::*;
pub(crate) use crate::rules::strategy::{backfill, opaque, removal, row_writes, shadow_column};
pub(crate) use lockstep_sql::Kind;
