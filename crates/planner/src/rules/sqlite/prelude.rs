//! What nearly every rule of SQLite uses.

pub(crate) use crate::draft::step;
pub(crate) use crate::name::{quote, quoted_list};
pub(crate) use crate::rules::prelude::*;
pub(crate) use crate::rules::rule::on_all;
pub(crate) use crate::rules::sqlite::dialect::{Found, LOCK, Rule, named, touched, user_of};
pub(crate) use crate::rules::sqlite::head::Head;
pub(crate) use crate::rules::sqlite::table::definition::{self, References, write_table};
pub(crate) use crate::rules::sqlite::text::{self, includes, renaming, render, tokens, uses};
pub(crate) use crate::rules::strategy::{backfill, opaque, removal, row_writes, shadow_column};
pub(crate) use crate::tokens::{is_syntax, verbatim};
