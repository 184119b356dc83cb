//! What nearly every rule uses. Each engine adds its own in its `prelude`.

pub(crate) use crate::catalog::column::Attributes;
pub(crate) use crate::catalog::table::Options;
pub(crate) use crate::catalog::{Catalog, Known};
pub(crate) use crate::draft::{
    Draft, Drafts, Mode, Revert, Role, Sql, add_missing, assertion, catalog_assertion, one_by_one, switch,
    together,
};
pub(crate) use crate::name::{self, joined, own};
pub(crate) use crate::plan::Target;
pub(crate) use crate::rules::dialect::Dialect;
pub(crate) use crate::rules::rule::{Planned, anywhere, nothing, nothing_at_all, on};
pub(crate) use crate::script::{Directive, Statement};
pub(crate) use crate::tokens::{Reader, Token, plain_words};
pub(crate) use crate::wording::Refused::{self, Unreadable};
pub(crate) use crate::wording::{Hazard, hazard, refusal};
pub(crate) use lockstep_core::Engine;
pub(crate) use lockstep_core::schema::{Column, Constraint, ConstraintKind, Index, Table};
pub(crate) use lockstep_core::step::{Action, Assertion, ClientRequirement, Phase, RowWrite};
pub(crate) use std::fmt::Display;
