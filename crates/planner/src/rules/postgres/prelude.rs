//! What nearly every rule of PostgreSQL uses.

pub(crate) use crate::catalog::postgres::{Checking, IndexDefinition};
pub(crate) use crate::draft::{EVERYTHING, Effect, step};
pub(crate) use crate::name::{quote as q, quoted_list as q_list};
pub(crate) use crate::rules::postgres::dialect::{
    ACCESS_EXCLUSIVE, Found, Rule, SHARE_ROW_EXCLUSIVE, SHARE_UPDATE_EXCLUSIVE, children, clause, is_key, literal,
};
pub(crate) use crate::rules::postgres::syntax::{self, lex};
pub(crate) use crate::rules::postgres::table_name::{Name, as_printed};
pub(crate) use crate::rules::postgres::{references, sync};
pub(crate) use crate::rules::prelude::*;
pub(crate) use crate::rules::strategy::{backfill, opaque, removal, row_writes, shadow_column};
pub(crate) use sqlparser::ast::{
    AlterColumnOperation as ColumnOperation, AlterTableOperation as Operation, DataType, Expr, Ident, ObjectName,
    Statement as Ast, TableConstraint,
};
