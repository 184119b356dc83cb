//! Table constraints that say more than their kind and columns, such as `ON CONFLICT` or `DEFERRABLE`. The catalog keeps their text.

use super::column::{read_constraint, read_option};
use super::text::{render, tokens};
use crate::token::{Reader, Token};
use lockstep_core::schema::{Constraint, ConstraintKind, Table};

/// The table option that holds them, separated by semicolons.
pub const OPTION: &str = "clauses";

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Clause {
    pub sql: String,
    /// The foreign key, if the clause only spells out the default: that the key is checked at once.
    pub immediate_key: Option<Constraint>,
}

/// The clauses of a table.
pub fn of(table: &Table) -> Vec<Clause> {
    let tokens = table.options.get(OPTION).map(|text| tokens(text)).unwrap_or_default();
    let clause = |tokens: &[Token]| Clause { sql: render(tokens), immediate_key: immediate_key(tokens) };
    tokens.split(|token| token.is_symbol(";")).filter(|tokens| !tokens.is_empty()).map(clause).collect()
}

/// Replaces the clauses of a table.
pub fn set(table: &mut Table, clauses: impl IntoIterator<Item = String>) {
    table.options.remove(OPTION);
    for sql in clauses {
        add(table, sql);
    }
}

pub(super) fn add(table: &mut Table, sql: String) {
    let earlier = table.options.remove(OPTION);
    table.options.insert(OPTION.to_owned(), Vec::from_iter(earlier.into_iter().chain([sql])).join("; "));
}

fn immediate_key(tokens: &[Token]) -> Option<Constraint> {
    let (mut reader, mut table) = (Reader::new(tokens), Table::default());
    if reader.word("constraint") {
        reader.name()?;
    }
    read_constraint(&mut reader, None, &mut table)?;
    let is_immediate = read_option(&mut reader)? != "deferrable initially deferred" && reader.is_empty();
    table.constraints.into_values().find(|key| key.kind == ConstraintKind::ForeignKey && is_immediate)
}

#[cfg(test)]
mod tests {
    use crate::sqlite::column::read_table;
    use crate::sqlite::text::tokens;
    use crate::token::Reader;

    #[test]
    fn only_a_key_that_is_checked_at_once_is_immediate() {
        let tokens = tokens(
            "(a, b, CONSTRAINT k FOREIGN KEY (a) REFERENCES p (id) NOT DEFERRABLE INITIALLY IMMEDIATE,
              FOREIGN KEY (b) REFERENCES p DEFERRABLE INITIALLY DEFERRED, CHECK (a <> ';') ON CONFLICT FAIL,
              FOREIGN KEY (a, b) REFERENCES q DEFERRABLE, UNIQUE (b))",
        );
        let clauses = super::of(&read_table(Reader::new(&tokens)).unwrap());
        let keys =
            Vec::from_iter(clauses.into_iter().map(|one| one.immediate_key.map(|key| key.columns.join(","))));
        assert_eq!(keys, [Some("a".to_owned()), None, None, Some("a,b".to_owned())]);
    }
}
