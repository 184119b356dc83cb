//! A file that copies rows elsewhere and then drops where they came from loses what clients write in between.

use crate::catalog::Catalog;
use crate::draft::Drafts;
use crate::plan::Target;
use crate::script::Statement;
use crate::wording::hazard;
use lockstep_core::Engine;
use lockstep_sql::Kind;
use std::collections::BTreeSet;

/// Tables and columns, with their tables; the table itself has no column.
type Names = BTreeSet<(String, String)>;

/// Statements of a file that copied rows, with what they read.
#[derive(Default)]
pub(crate) struct Copies {
    /// By the lines of the statements.
    read: Vec<(usize, Names)>,
}

impl Copies {
    /// Notes what the statement copies from, if it copies rows of tables in use.
    pub(crate) fn note(
        &mut self,
        target: Target,
        statement: &Statement,
        names: &Names,
        catalog: &Catalog,
        drafts: &Drafts,
    ) {
        let words = words(target.engine, &statement.sql);
        let says = |word: &str| words.iter().any(|said| said == word);
        let first = words.first().map(String::as_str);
        let is_update = first == Some("update");
        let is_copy = match first {
            Some("insert" | "replace" | "create" | "with") => says("select") && !says("view") && !says("function"),
            _ => is_update,
        };
        if !is_copy {
            return;
        }
        let written = drafts.subject();
        let bare = |table: &str| table.rsplit('.').next().unwrap_or(table).trim_matches('"').to_lowercase();
        let is_read = |(table, column): &&(String, String)| {
            !catalog.is_created_here(table)
                && (is_update || Some(table) != written)
                && says(&bare(table))
                && (column.is_empty() || says(&column.to_lowercase()) || says("*"))
        };
        let read: Names = names.iter().filter(is_read).cloned().collect();
        if !read.is_empty() {
            self.read.push((statement.line, read));
        }
    }

    /// Says so where the statement drops what another one has copied.
    pub(crate) fn name_lost(&self, target: Target, statement: &Statement, gone: &Names, drafts: &mut Drafts) {
        if !words(target.engine, &statement.sql).iter().any(|word| word == "drop") {
            return;
        }
        let lost =
            self.read.iter().find_map(|(line, read)| gone.intersection(read).next().map(|name| (line, name)));
        let Some((line, (table, column))) = lost else { return };
        let what = if column.is_empty() { table.clone() } else { format!("{table}.{column}") };
        let hazard = hazard!(WritesAfterCopyLost(what, line));
        for step in drafts.steps.iter_mut().map(|draft| &mut draft.step).filter(|step| step.needs_approval) {
            step.approval_reason = hazard.to_string();
        }
        drafts.warn(hazard);
    }
}

/// Words, names and symbols, in lower case and without quotes; no texts.
fn words(engine: Engine, sql: &str) -> Vec<String> {
    let tokens = lockstep_sql::tokens(engine, sql).filter(|token| token.kind != Kind::Text);
    tokens.map(|token| lockstep_sql::unquoted(token.text).to_lowercase()).collect()
}
