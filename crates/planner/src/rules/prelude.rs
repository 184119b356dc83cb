//! What the rules that all engines share use.

pub(crate) use crate::catalog::Catalog;
pub(crate) use crate::catalog::column::Attributes;
pub(crate) use crate::draft::{
    Draft, Drafts, Mode, Role, Sql, add_missing, assertion, catalog_assertion, switch, together,
};
pub(crate) use crate::name::{self, joined};
pub(crate) use crate::plan::Target;
pub(crate) use crate::rules::dialect::Dialect;
pub(crate) use crate::rules::rule::{Planned, anywhere, on};
pub(crate) use crate::script::{Directive, Statement};
pub(crate) use crate::tokens::{Token, plain_words};
pub(crate) use crate::wording::Refused;
pub(crate) use crate::wording::{Hazard, hazard, refusal};
pub(crate) use lockstep_core::Engine;
pub(crate) use lockstep_core::schema::{Column, ConstraintKind, Table};
pub(crate) use lockstep_core::step::{Action, Assertion, Phase, RowWrite};
pub(crate) use std::fmt::Display;
