//! A file that copies rows elsewhere and then drops where they came from loses what clients write in between.

use crate::catalog::Catalog;
use crate::draft::Drafts;
use crate::name;
use crate::script::Statement;
use crate::tokens::plain_words;
use crate::wording::hazard;
use lockstep_core::Engine;
use lockstep_sql::postgres;
use std::collections::BTreeSet;

/// Pairs of a table and a column; an empty column stands for the table itself.
pub(super) type Names = BTreeSet<(String, String)>;

/// The statements of a file that have copied rows so far.
pub(super) struct Copies {
    pub(super) engine: Engine,
    /// The line of each, and what it read.
    pub(super) read: Vec<(usize, Names)>,
}

impl Copies {
    /// Notes what the statement copies from, if it copies rows of tables in use.
    pub(super) fn note(&mut self, statement: &Statement, names: &Names, catalog: &Catalog, drafts: &Drafts) {
        let words = plain_words(self.engine, &statement.sql);
        let says = |word: &str| words.iter().any(|said| said == word);
        let first = words.first().map(String::as_str);
        let is_update = first == Some("update");
        let is_copy = match (statement.parsed(), first) {
            (Some(postgres::Statement::CreateTableAs(_) | postgres::Statement::Update(_)), _) => true,
            (Some(postgres::Statement::Insert(insert)), _) => insert.rows.is_none() || says("select"),
            (Some(postgres::Statement::Query(_)), Some("with")) => says("select"),
            (Some(_), _) => false,
            (None, Some("insert" | "replace" | "create" | "with")) => {
                says("select") && !says("view") && !says("function")
            }
            _ => is_update,
        };
        if !is_copy {
            return;
        }
        let written = drafts.subject();
        let is_read = |(table, column): &&(String, String)| {
            !catalog.is_created_here(table)
                && (is_update || Some(table) != written)
                && says(&name::bare(table).to_lowercase())
                && (column.is_empty() || says(&column.to_lowercase()) || says("*"))
        };
        self.read.push((statement.line, names.iter().filter(is_read).cloned().collect()));
    }

    /// Adds a hazard if the statement drops what an earlier one has copied. `now` has the names of the tables that it touches.
    pub(super) fn warn(&self, statement: &Statement, before: &Names, now: &Names, drafts: &mut Drafts) {
        if !plain_words(self.engine, &statement.sql).iter().any(|word| word == "drop") {
            return;
        }
        let is_gone = |name: &&(String, String)| drafts.touches.contains(&name.0) && !now.contains(*name);
        let lost =
            self.read.iter().find_map(|(line, read)| Some((line, read.intersection(before).find(is_gone)?)));
        let Some((line, (table, column))) = lost else { return };
        let what = if column.is_empty() { table.clone() } else { format!("{table}.{column}") };
        let hazard = hazard!(WritesAfterCopyLost { what, line });
        for step in drafts.steps.iter_mut().map(|draft| &mut draft.step).filter(|step| step.needs_approval) {
            step.approval_reason = hazard.to_string();
        }
        drafts.warn(hazard);
    }
}
