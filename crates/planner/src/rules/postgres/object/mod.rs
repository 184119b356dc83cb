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

use crate::catalog::Catalog;
use crate::catalog::table::DEFINITION;
use crate::draft::{Draft, Drafts, Revert, Sql, step};
use crate::name::{joined, quote};
use crate::rules::postgres::column::{conversion, types};
use crate::rules::postgres::dialect::{ACCESS_EXCLUSIVE, RuleContext};
use crate::rules::postgres::table_name::Name;
use crate::rules::postgres::undo_log;
use crate::rules::rule::{Planned, anywhere, nothing_at_all};
use crate::rules::strategy::removal;
use crate::wording::{Refused, hazard, notice, refusal};
use lockstep_core::facts::{self, ObjectRef};
use lockstep_core::schema::Table;
use lockstep_core::step::Phase;
use lockstep_sql::postgres::{ObjectKind, ObjectName, Signature, quote_if_needed};
use std::fmt::Display;

/// The statements that revert a step, if any do.
type Back = Option<Vec<String>>;

/// Why a step is harmless.
pub(crate) const NOTED: &str = "The server notes it in its catalog.";

/// An object that a statement names. It displays as in a message: `domain public.email`.
#[derive(Clone)]
pub(crate) struct Object {
    pub(crate) kind: ObjectKind,
    /// The statement says IF EXISTS, or IF NOT EXISTS.
    pub(crate) is_optional: bool,
    pub(crate) name: Name,
    /// Of a function or an aggregate: in brackets, if they are known.
    arguments: String,
}

impl Object {
    pub(crate) fn of(catalog: &Catalog, written: &ObjectName, is_optional: bool) -> Self {
        let name = Name::of(&written.name);
        let arguments = match (written.kind, &written.signature) {
            (ObjectKind::Aggregate, Some(signature)) => signature.sql.clone(),
            (_, Some(signature)) => known_signature(catalog, &name, printed_signature(catalog, signature)),
            (ObjectKind::Function | ObjectKind::Procedure | ObjectKind::Routine, None) => {
                known_arguments(catalog, &name)
            }
            (_, None) => String::new(),
        };
        Self { kind: written.kind, is_optional, name, arguments }
    }

    /// Its kind as the catalog has it.
    pub(crate) fn catalog_kind(&self) -> &'static str {
        match self.kind {
            ObjectKind::Aggregate => "aggregate",
            ObjectKind::Collation => "collation",
            ObjectKind::Domain | ObjectKind::Type => "type",
            ObjectKind::Extension => "extension",
            ObjectKind::ForeignTable | ObjectKind::MaterializedView | ObjectKind::Table => "table",
            ObjectKind::Function | ObjectKind::Procedure | ObjectKind::Routine => "function",
            ObjectKind::Index => "index",
            ObjectKind::Schema => "schema",
            ObjectKind::Sequence => "sequence",
            ObjectKind::Statistics => "statistics",
            ObjectKind::TextSearchConfiguration => "text search configuration",
            ObjectKind::TextSearchDictionary => "text search dictionary",
            ObjectKind::TextSearchParser => "text search parser",
            ObjectKind::TextSearchTemplate => "text search template",
            ObjectKind::View => "view",
        }
    }

    /// True when the catalog has it among its tables.
    pub(crate) fn is_table(&self) -> bool {
        self.catalog_kind() == "table"
    }

    pub(crate) fn is_view(&self) -> bool {
        matches!(self.kind, ObjectKind::View | ObjectKind::MaterializedView)
    }

    /// Its kind as a message has it.
    pub(crate) fn noun(&self) -> String {
        self.kind.keywords().to_lowercase()
    }

    /// Its name in the catalog.
    pub(crate) fn key(&self) -> String {
        match self.kind {
            ObjectKind::Extension => self.name.name.clone(),
            ObjectKind::Schema => quote_if_needed(&self.name.name),
            _ => self.name.key() + &self.arguments,
        }
    }

    /// As dependencies name it; `None` for a kind that they do not cover.
    pub(crate) fn reference(&self) -> Option<ObjectRef> {
        let kind = match self.kind {
            ObjectKind::ForeignTable | ObjectKind::MaterializedView | ObjectKind::Table | ObjectKind::View => {
                facts::ObjectKind::Relation
            }
            ObjectKind::Function | ObjectKind::Procedure | ObjectKind::Routine => facts::ObjectKind::Function,
            ObjectKind::Domain | ObjectKind::Type => facts::ObjectKind::Type,
            ObjectKind::Statistics => facts::ObjectKind::Statistics,
            _ => return None,
        };
        Some(ObjectRef::whole(kind, &self.key()))
    }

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
        let key = &self.key();
        rule.catalog.is_object_created_here(self.catalog_kind(), key)
            || (self.is_table() && rule.catalog.is_created_here(key))
    }

    /// True when this change made it, under a name that no running release uses.
    pub(crate) fn is_unused(&self, rule: &RuleContext<'_>) -> bool {
        self.is_new(rule) && !rule.catalog.names_in_use.contains(&self.name.key())
    }

    /// The plan, if IF EXISTS passes over it.
    pub(crate) fn skipped(&self, rule: &RuleContext<'_>) -> Option<Drafts> {
        let is_there = self.definition(rule).is_some() || (self.is_table() && rule.has_table(&self.name));
        let is_skipped = self.is_optional && !is_there && rule.catalog.is_complete;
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

impl Display for Object {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "{} {}", self.noun(), self.key())
    }
}

/// The types of a function's arguments, as `regprocedure` prints them.
fn printed_signature(catalog: &Catalog, signature: &Signature) -> String {
    // Lengths do not count.
    let without_length = |data_type| conversion::parts(&types::printed(catalog, data_type)).0;
    format!("({})", joined(&signature.input_types, ",", without_length))
}

/// The arguments of each function of this name.
fn overloads<'a>(catalog: &'a Catalog, name: &Name) -> Vec<&'a str> {
    let known = catalog.objects("function").filter_map(|(key, _)| key.strip_prefix(&name.key()));
    known.filter(|rest| rest.starts_with('(')).collect()
}

/// The signature as the catalog has it. The catalog lists no types of extensions, but qualifies them in signatures.
fn known_signature(catalog: &Catalog, name: &Name, printed: String) -> String {
    let unqualified = |arguments: &str| arguments.replace("(public.", "(").replace(",public.", ",");
    let overloads = overloads(catalog, name);
    let same = overloads.iter().find(|known| **known == printed);
    let known = same.or_else(|| overloads.iter().find(|known| unqualified(known) == unqualified(&printed)));
    known.map_or(printed, |known| (*known).to_owned())
}

/// Those of the only function of this name.
fn known_arguments(catalog: &Catalog, name: &Name) -> String {
    if let [only] = overloads(catalog, name)[..] { only.to_owned() } else { String::new() }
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
        step(format!("drop {what}"), Phase::Contract, forward, back).why("No client is left that needs it.");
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

/// Notes an object.
pub(crate) fn put(rule: &mut RuleContext<'_>, kind: &str, key: &str, definition: String) {
    if rule.catalog.is_complete && rule.object(kind, key).is_none() {
        rule.catalog.create_object(kind, key);
    }
    rule.catalog.put_object(kind, key, definition);
}

/// Notes a materialized view or a foreign table.
pub(crate) fn put_table(rule: &mut RuleContext<'_>, new: &Object, definition: String) {
    let options = [(DEFINITION.to_owned(), definition)].into();
    rule.catalog.create_table(&new.key(), Table { options, ..Table::default() });
}
