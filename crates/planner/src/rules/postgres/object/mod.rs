//! What is common to objects that are no tables: views, functions, types, sequences, schemas, extensions.

pub(crate) mod alter_object;
pub(crate) mod comment;
pub(crate) mod create_object;
pub(crate) mod drop_object;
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

use crate::catalog::table::DEFINITION;
use crate::rules::postgres::column::{conversion, types};
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::undo_log;

/// Kinds of objects, as statements write them and as the catalog has them.
const KINDS: [(&str, &str); 21] = [
    ("AGGREGATE", "aggregate"),
    ("COLLATION", "collation"),
    ("DOMAIN", "type"),
    ("EXTENSION", "extension"),
    ("FOREIGN TABLE", "table"),
    ("FUNCTION", "function"),
    ("INDEX CONCURRENTLY", "index"),
    ("INDEX", "index"),
    ("MATERIALIZED VIEW", "table"),
    ("PROCEDURE", "function"),
    ("ROUTINE", "function"),
    ("SCHEMA", "schema"),
    ("SEQUENCE", "sequence"),
    ("STATISTICS", "statistics"),
    ("TABLE", "table"),
    ("TEXT SEARCH CONFIGURATION", "text search configuration"),
    ("TEXT SEARCH DICTIONARY", "text search dictionary"),
    ("TEXT SEARCH PARSER", "text search parser"),
    ("TEXT SEARCH TEMPLATE", "text search template"),
    ("TYPE", "type"),
    ("VIEW", "view"),
];

/// The statements that revert a step, if any do.
type Back = Option<Vec<String>>;

/// Why a step is harmless.
pub(crate) const NOTED: &str = "The server notes it in its catalog.";

/// An object that a statement names. It displays as in a message: `domain public.email`.
#[derive(Clone)]
pub(crate) struct Object {
    pub(crate) keywords: &'static str,
    /// As the catalog has it.
    pub(crate) kind: &'static str,
    /// The statement says IF EXISTS, or IF NOT EXISTS.
    pub(crate) is_optional: bool,
    pub(crate) name: Name,
    /// Of a function or an aggregate: in brackets, if they are known.
    arguments: String,
}

impl Object {
    /// Takes its kind and its name.
    pub(crate) fn read(catalog: &Catalog, words: &mut Reader<'_>) -> Result<Self, Refused> {
        let (keywords, kind) = KINDS.into_iter().find(|(keywords, _)| words.word(keywords)).ok_or(Unreadable)?;
        let is_optional = words.one_of(&["IF EXISTS", "IF NOT EXISTS"]).is_some();
        words.word("ONLY");
        Self { keywords, kind, is_optional, name: Name::new("", ""), arguments: String::new() }
            .next(catalog, words)
    }

    /// Takes the name of another one of the same kind.
    pub(crate) fn next(&self, catalog: &Catalog, words: &mut Reader<'_>) -> Result<Self, Refused> {
        let name = words.full_name()?;
        let arguments = match self.kind {
            "aggregate" => format!("({})", words.group().ok_or(Unreadable)?.on_one_line()),
            "function" => {
                words.group().map_or_else(|| known_arguments(catalog, &name), |list| signature(catalog, list))
            }
            _ => String::new(),
        };
        Ok(Self { name, arguments, ..*self })
    }

    /// Its name in the catalog.
    pub(crate) fn key(&self) -> String {
        match self.kind {
            "extension" => self.name.name.clone(),
            "schema" => as_printed(&self.name.name),
            _ => self.name.key() + &self.arguments,
        }
    }

    /// Its kind and its name, as a statement writes them.
    pub(crate) fn sql(&self) -> String {
        let name = if matches!(self.kind, "extension" | "schema") { q(&self.name.name) } else { self.name.sql() };
        format!("{} {name}{}", self.keywords, self.arguments)
    }

    pub(crate) fn alter(&self, change: impl Display) -> String {
        format!("ALTER {} {change}", self.sql())
    }

    pub(crate) fn drop(&self) -> String {
        format!("DROP {}", self.sql())
    }

    /// What the catalog has of it.
    pub(crate) fn definition(&self, rule: &Rule<'_>) -> Option<String> {
        rule.object(self.kind, &self.key())
    }

    /// Says that the step creates it. A materialized view counts as a view.
    pub(crate) fn made_by(&self, step: Draft) -> Draft {
        step.makes(if self.keywords.ends_with("VIEW") { "view" } else { self.kind }, &self.key(), None)
    }

    /// True when this change made it.
    pub(crate) fn is_new(&self, rule: &Rule<'_>) -> bool {
        let key = &self.key();
        rule.catalog.is_object_created_here(self.kind, key)
            || (self.kind == "table" && rule.catalog.is_created_here(key))
    }

    /// The plan, if IF EXISTS passes over it.
    pub(crate) fn skipped(&self, rule: &Rule<'_>) -> Option<Drafts> {
        let is_there = self.definition(rule).is_some() || (self.kind == "table" && rule.has_table(&self.name));
        let is_skipped = self.is_optional && !is_there && rule.catalog.is_complete;
        is_skipped.then(|| nothing_at_all(hazard!(Absent(self.keywords.to_lowercase(), self.key()))))
    }

    /// What CREATE OR REPLACE replaces, if that is known.
    pub(crate) fn replaced(&self, rule: &Rule<'_>, replaces: bool) -> Result<Option<String>, Refused> {
        match self.definition(rule) {
            Some(_) if !replaces => Err(refusal!(NeedsReplace(self.kind, self.key()))),
            old => Ok(old),
        }
    }

    /// What reverts its creation, where it replaces nothing that is known.
    pub(crate) fn unmade(&self, rule: &Rule<'_>, replaces: bool) -> Result<Back, Refused> {
        if replaces && !rule.catalog.is_complete {
            rule.revert_of(self.kind, self.key())
        } else {
            Ok(Some(vec![self.drop()]))
        }
    }
}

impl Display for Object {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "{} {}", self.keywords.to_lowercase(), self.key())
    }
}

/// The types of a function's arguments, as `regprocedure` prints them.
fn signature(catalog: &Catalog, list: Reader<'_>) -> String {
    let type_of = |mut argument: Reader<'_>| {
        argument.one_of(&["IN", "INOUT", "VARIADIC"]);
        let is_default = |token: &Token| token.is_word("DEFAULT") || token.is_symbol("=");
        let typed = argument.rest.split(is_default).next().unwrap_or_default();
        // It may have a name, and its mode behind that.
        let parsed = (0..typed.len().min(3)).find_map(|at| syntax::data_type(&Reader::new(&typed[at..]).text()));
        // Lengths do not count.
        parsed.map_or_else(
            || Reader::new(typed).on_one_line(),
            |parsed| conversion::parts(&types::printed(catalog, &parsed)).0,
        )
    };
    let given = list.items().into_iter().filter(|argument| argument.find(&["OUT"]).is_none());
    format!("({})", joined(given, ",", type_of))
}

/// Those of the only function of this name.
fn known_arguments(catalog: &Catalog, name: &Name) -> String {
    let mut known = catalog.objects("function").filter_map(|(key, _)| key.strip_prefix(&name.key()));
    known.find(|rest| rest.starts_with('(')).unwrap_or_default().to_owned()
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
pub(crate) fn dropping(rule: &mut Rule<'_>, what: impl Display, forward: String, back: Back) -> Drafts {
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
    anywhere(vec![removal::do_without(what), dropped]).with_hazards(is_lost.then_some(Hazard::ObjectLost))
}

/// As [`dropping`], for an object of the catalog: one that this change made goes at once.
pub(crate) fn dropping_known(rule: &mut Rule<'_>, kind: &str, key: &str, sql: String, back: Back) -> Drafts {
    let mut drafts = dropping(rule, format!("{kind} {key}"), sql, back);
    if rule.catalog.is_object_created_here(kind, key) {
        drafts.steps = drafts.steps.pop().into_iter().map(at_once).collect();
    }
    drafts
}

/// Adds a lock to the last step, which is the one that drops an object.
pub(crate) fn locking(mut dropping: Drafts, table: &Name) -> Drafts {
    let drop = dropping.steps.pop().map(|drop| drop.holds(table, ACCESS_EXCLUSIVE));
    dropping.steps.extend(drop);
    dropping
}

/// Nobody uses it: no client has to know.
pub(crate) fn at_once(mut draft: Draft) -> Draft {
    (draft.step.phase, draft.step.requires) = (Phase::Expand, ClientRequirement::Nothing);
    Draft { is_of_own: true, ..draft }.why("This change made it: nobody uses it yet.")
}

/// Notes an object.
pub(crate) fn put(rule: &mut Rule<'_>, kind: &str, key: &str, definition: String) {
    if rule.catalog.is_complete && rule.object(kind, key).is_none() {
        rule.catalog.create_object(kind, key);
    }
    rule.catalog.put_object(kind, key, definition);
}

/// Notes a materialized view or a foreign table.
pub(crate) fn put_table(rule: &mut Rule<'_>, new: &Object, definition: String) {
    let options = [(DEFINITION.to_owned(), definition)].into();
    rule.catalog.create_table(&new.key(), Table { options, ..Table::default() });
}
