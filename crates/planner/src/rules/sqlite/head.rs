//! What a statement does and to what, read once for all rules.

use crate::name::quote;
use crate::rules::prelude::*;
use crate::rules::sqlite::text::{object_name, tokens};
use crate::tokens::verbatim;

/// A statement, or a definition in the catalog, read as far as the name of its object.
pub(crate) struct Head {
    pub(crate) verb: &'static str,
    /// `table`, `index`, `view` or `trigger`.
    pub(crate) kind: &'static str,
    pub(crate) name: String,
    /// What follows ON in the definition of an index or trigger. Empty for others.
    pub(crate) table: String,
    /// It has IF EXISTS, IF NOT EXISTS, or a conflict clause such as OR IGNORE.
    pub(crate) is_conditional: bool,
    /// The statement without IF NOT EXISTS: a revert must know that the object is the step's own.
    pub(crate) sql: String,
    rest: Vec<Token>,
}

impl Head {
    /// `None` for a kind of statement that has no rule.
    pub(crate) fn read(sql: &str) -> Option<Self> {
        let tokens = tokens(sql);
        let mut reader = Reader::new(&tokens);
        let creates = reader.one_of(&["create unique", "create virtual", "create"]);
        let verb =
            creates.or_else(|| reader.one_of(&["drop", "alter", "insert", "replace", "update", "delete"]))?;
        let on_conflict = matches!(verb, "insert" | "update") && reader.word("or") && reader.name().is_some();
        let kind = match verb {
            "update" => "table",
            "insert" | "replace" => reader.word("into").then_some("table")?,
            "delete" => reader.word("from").then_some("table")?,
            _ => reader.one_of(&["table", "index", "view", "trigger"])?,
        };
        let before = &tokens[..tokens.len() - reader.rest.len()];
        let if_not_exists = creates.is_some() && reader.word("if not exists");
        let sql = if if_not_exists { verbatim(&[before, reader.rest].concat()) } else { sql.to_owned() };
        let is_conditional = on_conflict || if_not_exists || (verb == "drop" && reader.word("if exists"));
        let name = object_name(&mut reader).filter(|_| verb != "drop" || reader.is_empty())?;
        let is_on_table = creates.is_some() && matches!(kind, "index" | "trigger") && reader.skip_past("on");
        let table = if is_on_table { object_name(&mut reader)? } else { String::new() };
        Some(Self { verb, kind, name, table, is_conditional, sql, rest: reader.rest.to_vec() })
    }

    /// What follows the head.
    pub(crate) fn reader(&self) -> Reader<'_> {
        Reader::new(&self.rest)
    }

    /// The statement that drops its object.
    pub(crate) fn drop_sql(&self) -> String {
        format!("DROP {} {}", self.kind.to_uppercase(), quote(&self.name))
    }

    /// Notes the index or trigger that it creates.
    pub(crate) fn add_to(&self, table: &mut Table) {
        let (name, definition) = (self.name.clone(), self.sql.clone());
        if self.kind == "trigger" {
            table.triggers.insert(name, definition);
        } else {
            table.indexes.insert(name, Index { unique: self.verb == "create unique", valid: true, definition });
        }
    }

    /// The outcome of a CREATE whose name is taken. `is_meant`: by such an object as the statement describes.
    pub(crate) fn name_taken(&self, is_meant: bool) -> Planned {
        let skipped = (self.is_conditional && is_meant).then(|| hazard!(Exists(self.kind, self.name)));
        skipped.map(nothing_at_all).ok_or_else(|| refusal!(NewNameExists(self.name, self.name)))
    }

    /// The outcome of a DROP of what does not exist.
    pub(crate) fn absent(&self) -> Planned {
        let skipped = self.is_conditional.then(|| hazard!(Absent(self.kind, self.name)));
        skipped.map(nothing_at_all).ok_or_else(|| refusal!(NoObject(self.kind, self.name)))
    }
}
