//! What nearly every rule of PostgreSQL uses.

pub(crate) use crate::draft::step;
pub(crate) use crate::name::quote as q;
pub(crate) use crate::rules::postgres::dialect::{
    ACCESS_EXCLUSIVE, Found, Rule, SHARE_ROW_EXCLUSIVE, SHARE_UPDATE_EXCLUSIVE, clause, literal, q_list,
};
pub(crate) use crate::rules::postgres::table_name::{Name, as_printed};
pub(crate) use crate::rules::prelude::*;
pub(crate) use crate::rules::strategy::{backfill, removal, row_writes, shadow_column};
pub(crate) use sqlparser::ast::{Expr, Ident, ObjectName, Statement as Ast};
