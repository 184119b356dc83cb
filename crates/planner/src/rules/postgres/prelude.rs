//! What nearly every rule of PostgreSQL uses.

pub(crate) use crate::catalog::postgres::{Checking, IndexDefinition};
pub(crate) use crate::draft::step;
pub(crate) use crate::name::quote as q;
pub(crate) use crate::rules::postgres::dialect::{
    ACCESS_EXCLUSIVE, Found, Rule, SHARE_UPDATE_EXCLUSIVE, children, clause, is_key, literal,
};
pub(crate) use crate::rules::postgres::syntax::lex;
pub(crate) use crate::rules::postgres::table_name::Name;
pub(crate) use crate::rules::postgres::{references, sync};
pub(crate) use crate::rules::prelude::*;
pub(crate) use crate::rules::strategy::{backfill, removal, shadow_column};
pub(crate) use lockstep_sql::postgres::quote_if_needed as as_printed;
