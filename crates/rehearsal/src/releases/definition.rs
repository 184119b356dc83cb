//! The names and constants in printed definitions, which guide the choice of rows and statements.
//!
//! Deliberately absent: exactness. A wrong guess gives a statement that its twin rejects, and such a statement proves nothing.

use lockstep_core::schema::{Constraint, ConstraintKind, Table};
use lockstep_core::{Engine, Schema};
use lockstep_sql::{Kind, Piece, quote, tokens, unquoted};
use std::collections::BTreeSet;

/// A table or view as a statement names it. PostgreSQL's schema has it in that form.
pub(super) fn relation_sql(engine: Engine, name: &str) -> String {
    if engine == Engine::Postgres { name.to_owned() } else { quote(engine, name) }
}

/// The name without its schema and its quotes, in lower case.
pub(crate) fn bare(engine: Engine, name: &str) -> String {
    let last = tokens(engine, name).last().filter(|_| engine == Engine::Postgres);
    last.map_or_else(|| name.to_owned(), |piece| unquoted(piece.text)).to_lowercase()
}

/// All words and quoted names, in lower case.
pub(super) fn words(engine: Engine, text: &str) -> BTreeSet<String> {
    tokens(engine, text).filter_map(|piece| word(&piece)).collect()
}

/// The same, with the words in its strings, such as the body of a function.
pub(crate) fn loose_words(engine: Engine, text: &str) -> BTreeSet<String> {
    let inside = text.split(|letter: char| !letter.is_alphanumeric() && letter != '_').map(str::to_lowercase);
    words(engine, text).into_iter().chain(inside).filter(|word| !word.is_empty()).collect()
}

/// True for a query of the server's sessions, locks or statistics, whose rows no twin can predict.
pub(super) fn reads_server_state(engine: Engine, query: &str) -> bool {
    const SOURCES: [&str; 3] = ["information_schema", "performance_schema", "pg_locks"];
    words(engine, query).iter().any(|word| word.starts_with("pg_stat") || SOURCES.contains(&word.as_str()))
}

fn word(piece: &Piece<'_>) -> Option<String> {
    matches!(piece.kind, Kind::Word | Kind::Name).then(|| unquoted(piece.text).to_lowercase())
}

/// The strings or the numbers of a text, as written.
pub(super) fn constants(engine: Engine, text: &str, kind: Kind) -> Vec<String> {
    let is_wanted = |piece: &Piece<'_>| piece.kind == kind && !piece.text.starts_with('$');
    tokens(engine, text).filter(is_wanted).map(|piece| piece.text.to_owned()).collect()
}

/// The strings that closely follow the name of a column, as in `state = 'open'` and `settings ->> 'theme'`.
pub(super) fn strings_after(engine: Engine, text: &str, column: &str) -> Vec<String> {
    let (pieces, column) = (Vec::from_iter(tokens(engine, text)), column.to_lowercase());
    let string_after = |at: usize| {
        let is_operator = |piece: &&Piece<'_>| piece.kind == Kind::Symbol || piece.text.eq_ignore_ascii_case("in");
        let next = pieces[at + 1..].iter().find(|piece| !is_operator(piece))?;
        next.text.starts_with('\'').then(|| next.text.to_owned())
    };
    (0..pieces.len()).filter(|at| word(&pieces[*at]).as_ref() == Some(&column)).filter_map(string_after).collect()
}

/// The table's columns that the first parentheses of a text name, in that order.
fn listed_columns<'a>(pieces: impl Iterator<Item = Piece<'a>>, table: &Table) -> Vec<String> {
    let mut depth = 0;
    let inside = pieces.skip_while(|piece| piece.text != "(").take_while(|piece| {
        depth += i32::from(piece.text == "(") - i32::from(piece.text == ")");
        depth > 0
    });
    let column = |name: String| table.columns.iter().find(|column| column.name.to_lowercase() == name);
    inside.filter_map(|piece| Some(column(word(&piece)?)?.name.clone())).collect()
}

pub(super) fn constraints(table: &Table, kind: ConstraintKind) -> impl Iterator<Item = &Constraint> {
    table.constraints.values().filter(move |constraint| constraint.kind == kind)
}

/// The columns of each unique key, the primary key first.
pub(super) fn unique_keys(engine: Engine, table: &Table) -> Vec<Vec<String>> {
    let declared =
        constraints(table, ConstraintKind::PrimaryKey).chain(constraints(table, ConstraintKind::Unique));
    let indexes = table.indexes.values().filter(|index| index.unique);
    let indexed = indexes.map(|index| listed_columns(tokens(engine, &index.definition), table));
    declared.map(|key| key.columns.clone()).chain(indexed).filter(|key| !key.is_empty()).collect()
}

/// A foreign key.
pub(super) struct Reference<'a> {
    pub(super) columns: &'a [String],
    pub(super) parent: &'a str,
    pub(super) parent_columns: Vec<String>,
}

/// The foreign keys of a table whose parents are in the schema.
pub(super) fn references<'a>(engine: Engine, schema: &'a Schema, table: &'a Table) -> Vec<Reference<'a>> {
    let reference = |key: &'a Constraint| {
        let pieces = tokens(engine, &key.definition);
        let rest =
            Vec::from_iter(pieces.skip_while(|piece| !piece.text.eq_ignore_ascii_case("references")).skip(1));
        let written = String::from_iter(rest.iter().map(|piece| piece.text).take_while(|text| *text != "("));
        let name = if engine == Engine::Postgres { written } else { unquoted(&written) };
        let by_other_case = || schema.tables.iter().find(|(known, _)| known.eq_ignore_ascii_case(&name));
        let (parent, known) = schema.tables.get_key_value(&name).or_else(by_other_case)?;
        let listed = Some(listed_columns(rest.into_iter(), known)).filter(|listed| !listed.is_empty());
        let parent_columns = listed.or_else(|| unique_keys(engine, known).into_iter().next())?;
        Some(Reference { columns: &key.columns, parent, parent_columns })
    };
    constraints(table, ConstraintKind::ForeignKey).filter_map(reference).collect()
}

/// The checks of a table that name a column.
pub(super) fn checks_of<'a>(engine: Engine, table: &'a Table, column: &str) -> Vec<&'a String> {
    let options = table.columns.iter().flat_map(|column| &column.options);
    let checks = constraints(table, ConstraintKind::Check).map(|check| &check.definition);
    let all = checks.chain(options.filter(|option| option.starts_with("check")));
    all.filter(|check| words(engine, check).contains(&column.to_lowercase())).collect()
}
