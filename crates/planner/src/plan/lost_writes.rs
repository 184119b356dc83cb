//! A file that copies rows elsewhere and then drops where they came from loses what clients write in between.

use crate::catalog::Catalog;
use crate::draft::{Drafts, add_missing};
use crate::name;
use crate::script::{Line, Statement};
use crate::tokens::plain_words;
use crate::wording::{Hazard, hazard};
use lockstep_core::Engine;
use lockstep_sql::postgres;
use std::collections::{BTreeMap, BTreeSet};

/// Pairs of a table and a column; an empty column stands for the table itself.
pub(super) type Names = BTreeSet<(String, String)>;

/// Those of one table.
pub(super) fn of_table<'a>(names: &'a Names, table: &'a str) -> impl Iterator<Item = &'a (String, String)> {
    names.range((table.to_owned(), String::new())..).take_while(move |(other, _)| other == table)
}

/// The statements of a file that have copied rows so far.
pub(super) struct Copies {
    engine: Engine,
    /// The line of each, and what it read.
    read: Vec<(Line, Names)>,
    /// The tables that existed or were touched so far, by the word that names them.
    tables: BTreeMap<String, BTreeSet<String>>,
}

impl Copies {
    pub(super) fn new(engine: Engine, catalog: &Catalog) -> Self {
        let mut copies = Self { engine, read: Vec::new(), tables: BTreeMap::new() };
        copies.add_tables(catalog.schema.tables.keys());
        copies
    }

    fn add_tables<'a>(&mut self, tables: impl IntoIterator<Item = &'a String>) {
        for table in tables {
            self.tables.entry(name::bare(table).to_lowercase()).or_default().insert(table.clone());
        }
    }

    /// Notes what the statement copies from, and warns of it, if it copies rows of tables in use.
    pub(super) fn note(&mut self, statement: &Statement, names: &Names, catalog: &Catalog, drafts: &mut Drafts) {
        self.add_tables(&drafts.touches);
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
        let named: BTreeSet<&String> = words.iter().filter_map(|word| self.tables.get(word)).flatten().collect();
        let sources = named
            .into_iter()
            .filter(|table| !catalog.is_created_here(table) && (is_update || Some(*table) != written));
        let is_read =
            |(_, column): &&(String, String)| column.is_empty() || says(&column.to_lowercase()) || says("*");
        let read: Names = sources.flat_map(|table| of_table(names, table)).filter(is_read).cloned().collect();
        if !read.is_empty() {
            add_missing(&mut drafts.hazards, (!is_update).then_some(Hazard::InsertMissesWrites));
            self.read.push((statement.line.clone(), read));
        }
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
