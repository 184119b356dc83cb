//! Recognises the statements that depend on the number and order of a table's columns.
//!
//! PostgreSQL counts a statement after it has filled in the columns, and keeps the first text that it saw. So `SELECT *` and an `INSERT`
//! without a list may be counted under a text that names the columns in the table's order.

use super::{Form, Naming, Statement};
use lockstep_core::footprint::Object;
use lockstep_sql::Kind;

/// Whether a statement depends on the positions of a table's columns.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ByPosition {
    No,
    /// Its text names the columns, but may stand for a statement that does not.
    Ambiguous,
    NotUnderstood,
    Yes,
}

/// The names of a table's columns, in their order.
pub(crate) type Layout = Vec<String>;

/// The keywords after an item of a result.
const ITEM_ENDS: &str = ", ) ; from into";

/// True when the names are the table's first columns. One of them may have been renamed since.
fn begins(layout: &Layout, names: &[&str]) -> bool {
    let mut others = names.iter().zip(layout).filter(|(name, column)| !name.eq_ignore_ascii_case(column));
    let is_gone = |name: &str| !layout.iter().any(|column| column.eq_ignore_ascii_case(name));
    names.len() <= layout.len() && others.next().is_none_or(|(name, _)| is_gone(name)) && others.next().is_none()
}

impl Statement {
    /// Whether it reads all columns of the table. Tables of one name, such as those of tenants, may have several `layouts`.
    pub(crate) fn reads_by_position(&self, table: &Object, layouts: &[Layout]) -> ByPosition {
        match &self.form {
            Form::NotUnderstood(_) => self.doubt_about(table),
            _ if self.names(table) == Naming::No => ByPosition::No,
            Form::Transfer if self.places_of_table(table).any(|at| self.is_any(at + 1, "to read")) => {
                ByPosition::Yes
            }
            Form::Query(_) if self.returns_all_columns() => ByPosition::Yes,
            Form::Query(_) if layouts.iter().any(|layout| self.returns_columns(layout)) => ByPosition::Ambiguous,
            _ => ByPosition::No,
        }
    }

    /// Whether it inserts into the table without a list of columns.
    pub(crate) fn inserts_by_position(&self, table: &Object, layouts: &[Layout]) -> ByPosition {
        let of_place = |at: usize| match self.form {
            Form::Transfer if self.loads_by_position(at) => ByPosition::Yes,
            Form::Query(_) => self.inserts_at(at, layouts),
            _ => ByPosition::No,
        };
        self.places_of_table(table).map(of_place).fold(self.doubt_about(table), ByPosition::max)
    }

    /// True for `SELECT * FROM function(...)`, which may return the rows of any table.
    pub(crate) fn returns_function_rows(&self) -> bool {
        let is_call =
            |name: usize| self.is_any(name + 1, "(") || (self.is_any(name + 1, ".") && self.is_any(name + 3, "("));
        self.returns_all_columns() && self.places("from").any(|at| is_call(at + 1))
    }

    fn doubt_about(&self, table: &Object) -> ByPosition {
        match &self.form {
            Form::NotUnderstood(text) if text.contains(&super::table_of(table).to_lowercase()) => {
                ByPosition::NotUnderstood
            }
            _ => ByPosition::No,
        }
    }

    /// The places of its query's words, without subqueries and lists in brackets.
    fn outermost(&self) -> impl Iterator<Item = usize> {
        let query = if let Form::Query(query) = &self.form { query.clone() } else { 0..0 };
        let (mut brackets, mut has_begun, mut inserts) = (Vec::new(), false, false);
        query.filter(move |at| {
            if self.is_any(*at, "(") {
                // A bracket around the first query is no subquery, nor is one around the rows of an INSERT.
                let has_rows = self.is_any(at + 1, "select with table") && std::mem::take(&mut inserts);
                brackets.push(has_begun && !has_rows);
            } else if self.is_any(*at, ")") {
                brackets.pop();
            } else {
                has_begun = true;
                inserts = self.is_any(*at, "insert") || (inserts && !self.is_any(*at, "select values"));
            }
            !brackets.contains(&true)
        })
    }

    fn ends_item(&self, at: usize) -> bool {
        at == self.words.len() || self.is_any(at, ITEM_ENDS)
    }

    /// True when its result has a `*`, or comes from `TABLE name`.
    fn returns_all_columns(&self) -> bool {
        self.outermost().any(|at| self.is_any(at, "table") || (self.is_any(at, "*") && self.ends_item(at + 1)))
    }

    /// True when its result has the table's columns in their order.
    fn returns_columns(&self, layout: &Layout) -> bool {
        let mut starts = self.outermost().filter(|at| self.is_any(*at, "select distinct all returning , )"));
        starts.any(|before| {
            let names = self.columns_from(before + 1);
            names.get(..layout.len()).is_some_and(|names| begins(layout, names))
        })
    }

    /// The list of columns that begins here, up to the first other expression. Without qualifiers and aliases.
    fn columns_from(&self, mut at: usize) -> Vec<&str> {
        let is_name =
            |at: usize| self.words.get(at).is_some_and(|word| matches!(word.kind, Kind::Word | Kind::Name));
        let mut names = Vec::new();
        loop {
            while self.is_any(at + 1, ".") {
                at += 2;
            }
            let alias = at + 1 + usize::from(self.is_any(at + 1, "as"));
            let end = if is_name(alias) && !self.ends_item(alias) { alias + 1 } else { at + 1 };
            if !is_name(at) || !self.ends_item(end) {
                return names;
            }
            names.push(self.words[at].text.as_str());
            if !self.is_any(end, ",") {
                return names;
            }
            at = end + 1;
        }
    }

    /// `table` is the place of the table's name. `LOAD XML` matches fields by their names.
    fn loads_by_position(&self, table: usize) -> bool {
        if self.is_any(0, "copy") {
            return self.is_any(table + 1, "from");
        }
        let assigns = |at: usize| self.is_any(at, "set") && !self.is_any(at - 1, "character char");
        let mut options = (self.after_target(table)..self.words.len()).take_while(|at| !assigns(*at));
        self.has(0, &["load", "data"])
            && self.follows(table, "table")
            && !options.any(|at| self.is_any(at, "(") && !self.is_any(at + 1, ")"))
    }

    fn inserts_at(&self, table: usize, layouts: &[Layout]) -> ByPosition {
        if !self.follows(table, "into insert replace ignore delayed low_priority high_priority only") {
            return ByPosition::No;
        }
        let verb =
            self.words[..table].iter().rfind(|word| word.is_any("insert replace merge select update delete"));
        match verb {
            Some(verb) if verb.is_any("merge") => {
                let inserts = (table..self.words.len()).filter(|at| self.has(*at, &["then", "insert"]));
                inserts.map(|then| self.rows_at(then + 2, layouts)).max().unwrap_or(ByPosition::No)
            }
            Some(verb) if verb.is_any("insert replace") => self.rows_at(self.after_target(table), layouts),
            _ => ByPosition::No,
        }
    }

    /// The place after a table's name, and after its alias or partitions.
    fn after_target(&self, table: usize) -> usize {
        if self.is_any(table + 1, "partition") {
            return (table..self.words.len()).find(|at| self.is_any(*at, ")")).map_or(table, |end| end + 1);
        }
        table + if self.is_any(table + 1, "as") { 3 } else { 1 }
    }

    /// `at` is where an INSERT has its list of columns, if it has one.
    fn rows_at(&self, at: usize, layouts: &[Layout]) -> ByPosition {
        if self.is_any(at, "set default") {
            return ByPosition::No;
        }
        let first = (at..self.words.len()).find(|at| !self.is_any(*at, "(")).unwrap_or(at);
        if self.is_any(first, "values select with table") || self.is_any(at, "value overriding") {
            return ByPosition::Yes;
        }
        let names = if first == at + 1 { self.columns_from(first) } else { Vec::new() };
        if names.is_empty() {
            ByPosition::NotUnderstood
        } else if layouts.iter().any(|layout| begins(layout, &names)) {
            ByPosition::Ambiguous
        } else {
            ByPosition::No
        }
    }
}
