//! What nearly every rule of SQLite uses.

pub(crate) use crate::draft::step;
pub(crate) use crate::name::quote;
pub(crate) use crate::rules::prelude::*;
pub(crate) use crate::rules::sqlite::dialect::{Found, LOCK, Rule, cost, drafts};
pub(crate) use crate::rules::sqlite::text::{includes, quoted_list, render, tokens};
pub(crate) use crate::rules::strategy::{removal, row_writes};
