//! What is common to objects that are no tables: views, functions, types, sequences, schemas, extensions.

pub(crate) mod alter_object;
mod cascade;
pub(crate) mod comment;
pub(crate) mod create_object;
pub(crate) mod drop_object;
mod enum_labels;
pub(crate) mod function;
pub(crate) mod owner;
pub(crate) mod policy;
pub(crate) mod publication;
pub(crate) mod rewrite_rule;
pub(crate) mod rights;
pub(crate) mod sequence;
pub(crate) mod statistics;
pub(crate) mod trigger;
pub(crate) mod user_type;
pub(crate) mod view;

use crate::draft::{Draft, Drafts, Revert, Sql, step};
use crate::fold::postgres::name::Name;
use crate::fold::postgres::object::Object;
use crate::name::quote;
use crate::rules::postgres::dialect::{ACCESS_EXCLUSIVE, RuleContext};
use crate::rules::postgres::undo_log;
use crate::rules::rule::{Planned, anywhere, nothing_at_all};
use crate::rules::strategy::removal;
use crate::wording::{Refused, hazard, notice, refusal};
use lockstep_core::step::Phase;
use lockstep_sql::postgres::ObjectKind;
use std::fmt::Display;

/// The statements that revert a step, if any do.
type Back = Option<Vec<String>>;

/// Why a step is harmless.
pub(crate) const NOTED: &str = "Only the catalog changes.";

impl Object {
    /// Its kind and its name, as a statement writes them.
    pub(crate) fn sql(&self) -> String {
        let name = if matches!(self.kind, ObjectKind::Extension | ObjectKind::Schema) {
            quote(&self.name.name)
        } else {
            self.name.sql()
        };
        format!("{} {name}{}", self.kind.keywords(), self.arguments)
    }

    pub(crate) fn alter(&self, change: impl Display) -> String {
        format!("ALTER {} {change}", self.sql())
    }

    pub(crate) fn drop(&self) -> String {
        format!("DROP {}", self.sql())
    }

    /// What the catalog has of it.
    pub(crate) fn definition(&self, rule: &RuleContext<'_>) -> Option<String> {
        rule.object(self.catalog_kind(), &self.key())
    }

    /// Says that the step creates it. A materialized view counts as a view.
    pub(crate) fn made_by(&self, step: Draft) -> Draft {
        step.makes(if self.is_view() { "view" } else { self.catalog_kind() }, &self.key(), None)
    }

    /// True when this change made it.
    pub(crate) fn is_new(&self, rule: &RuleContext<'_>) -> bool {
        self.is_created_here(rule.catalog)
    }

    /// True when this change made it, under a name that no running release uses.
    pub(crate) fn is_unused(&self, rule: &RuleContext<'_>) -> bool {
        self.is_new(rule) && !rule.catalog.names_in_use.contains(&self.name.key())
    }

    /// The plan, if IF EXISTS passes over it.
    pub(crate) fn skipped(&self, rule: &RuleContext<'_>) -> Option<Drafts> {
        let is_skipped = self.is_optional && !self.exists(rule.catalog) && rule.catalog.is_complete;
        is_skipped.then(|| nothing_at_all(notice!(Absent { kind: self.noun(), name: self.key() })))
    }

    /// What CREATE OR REPLACE replaces, if that is known.
    pub(crate) fn replaced(&self, rule: &RuleContext<'_>, replaces: bool) -> Result<Option<String>, Refused> {
        match self.definition(rule) {
            Some(_) if !replaces => Err(refusal!(NeedsReplace { kind: self.catalog_kind(), name: self.key() })),
            old => Ok(old),
        }
    }

    /// What reverts its creation, where it replaces nothing that is known.
    pub(crate) fn unmade(&self, rule: &RuleContext<'_>, replaces: bool) -> Result<Back, Refused> {
        // Only the server knows which type `%TYPE` stands for.
        let may_exist = !rule.catalog.is_complete || self.arguments.to_ascii_lowercase().contains("%type");
        if replaces && may_exist {
            rule.revert_of(self.catalog_kind(), self.key())
        } else {
            Ok(Some(vec![self.drop()]))
        }
    }
}

/// One step that changes the server's catalog only.
pub(crate) fn expand(name: impl Display, forward: impl Sql, revert: impl Revert, why: &str) -> Draft {
    step(name, Phase::Expand, forward, revert).why(why)
}

/// The same as a whole plan, for an object that any table may use.
pub(crate) fn one_step(name: impl Display, forward: impl Sql, revert: impl Revert, why: &str) -> Planned {
    Ok(anywhere(vec![expand(name, forward, revert, why)]))
}

/// Nobody must need it, then it goes. `back` makes it again; without one nothing does.
pub(crate) fn dropping(rule: &mut RuleContext<'_>, what: impl Display, forward: String, back: Back) -> Drafts {
    match (rule.statement.directed_revert(), back) {
        (None, Some(back)) => {
            let (keep, back) = undo_log::keeping(rule, &forward, back);
            rule.catalog.dropped.insert(forward.clone());
            dropping_by(what, [keep, vec![forward]].concat(), Some(back))
        }
        (directed, _) => dropping_by(what, vec![forward], directed),
    }
}

/// As [`dropping`], with exactly these statements.
pub(crate) fn dropping_by(what: impl Display, forward: Vec<String>, back: Back) -> Drafts {
    let is_lost = back.is_none();
    let dropped =
        step(format!("drop {what}"), Phase::Contract, forward, back).why("No remaining client needs the object.");
    anywhere(vec![removal::do_without(&what), dropped])
        .with_hazards(is_lost.then(|| hazard!(ObjectLost { object: what })))
}

/// As [`dropping`], for an object of the catalog: an [unused](Object::is_unused) one goes at once.
pub(crate) fn dropping_known(
    rule: &mut RuleContext<'_>,
    kind: &str,
    key: &str,
    sql: String,
    back: Back,
) -> Drafts {
    let mut drafts = dropping(rule, format!("{kind} {key}"), sql, back);
    if rule.catalog.is_object_created_here(kind, key) && !rule.catalog.names_in_use.contains(key) {
        drafts.steps = drafts.steps.pop().into_iter().map(Draft::at_once).collect();
    }
    drafts
}

/// Adds a lock to the last step, which is the one that drops an object.
pub(crate) fn locking(mut dropping: Drafts, table: &Name) -> Drafts {
    let drop = dropping.steps.pop().map(|drop| drop.holds(table, ACCESS_EXCLUSIVE));
    dropping.steps.extend(drop);
    dropping
}
