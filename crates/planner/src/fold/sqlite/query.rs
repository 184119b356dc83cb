//! The columns that `CREATE TABLE ... AS` takes from its query: a name and an affinity each.
//!
//! Deliberately absent: compound queries, `WITH`, and columns of subqueries and views. Their affinities depend on SQLite's version.

use super::lookup::{column_of, named};
use crate::catalog::Catalog;
use lockstep_core::schema::{Column, Table};
use lockstep_sql::sqlite::affinity::Affinity;
use lockstep_sql::sqlite::text::tokens;
use lockstep_sql::token::{Reader, Token};
use std::collections::BTreeSet;

const AFTER_SOURCES: [&str; 6] = ["where", "group by", "having", "window", "order by", "limit"];
const JOIN_WORDS: [&str; 7] = ["cross", "full", "inner", "join", "left", "outer", "right"];

/// A table after `FROM`.
struct Source<'a> {
    /// Its alias, if it has one.
    name: String,
    table: &'a Table,
}

/// `None` unless every column is certain.
pub(crate) fn table(catalog: &Catalog, query: &str) -> Option<Table> {
    let tokens = tokens(query);
    let mut rest = Reader::new(&tokens).after("select")?;
    if rest.find(&["union", "intersect", "except", "natural", "using"]).is_some() {
        return None;
    }
    rest.one_of(&["distinct", "all"]);
    let items = rest.take_until(&[&["from"], &AFTER_SOURCES[..]].concat()).items();
    let sources = if rest.word("from") { sources(catalog, rest.take_until(&AFTER_SOURCES))? } else { Vec::new() };

    let columns = items.into_iter().map(|item| columns(item.rest, &sources)).collect::<Option<Vec<_>>>()?.concat();
    // SQLite would number the namesakes.
    let names = BTreeSet::from_iter(columns.iter().map(|column| column.name.to_ascii_lowercase()));
    (names.len() == columns.len()).then(|| Table { columns, ..Table::default() })
}

fn sources<'a>(catalog: &'a Catalog, from: Reader<'_>) -> Option<Vec<Source<'a>>> {
    let mut sources = Vec::new();
    for mut joined in from.items() {
        while !joined.is_empty() {
            let mut source = joined.take_until(&[&["on"], &JOIN_WORDS[..]].concat());
            let name = source.name()?;
            let (_, table) = named(&catalog.schema.tables, &name)?;
            source.word("as");
            let name = source.name().unwrap_or(name);
            // A virtual table has no columns here, and in a strict one the type ANY has no affinity.
            let is_plain =
                !table.columns.is_empty() && table.columns.iter().all(|column| column.data_type != "any");
            (source.is_empty() && is_plain).then_some(())?;
            sources.push(Source { name, table });

            joined.take_until(&JOIN_WORDS);
            while joined.one_of(&JOIN_WORDS).is_some() {}
        }
    }
    Some(sources)
}

/// The columns of one item of the select list.
fn columns(item: &[Token], sources: &[Source<'_>]) -> Option<Vec<Column>> {
    let copy = |column: &Column| new_column(&column.name, Affinity::of(column));
    match item {
        [qualifier @ .., star] if star.is_symbol("*") => {
            Some(qualified(qualifier, sources)?.flat_map(|source| &source.table.columns).map(copy).collect())
        }
        [value @ .., keyword, alias] if keyword.is_word("as") => {
            Some(vec![new_column(&alias.name()?, affinity(value, sources)?)])
        }
        _ => Some(vec![copy(column(item, sources)?)]),
    }
}

/// `qualifier` is empty, or a name and a dot.
fn qualified<'s, 'a>(
    qualifier: &[Token],
    sources: &'s [Source<'a>],
) -> Option<impl Iterator<Item = &'s Source<'a>>> {
    let name = match qualifier {
        [] => None,
        [name, dot] if dot.is_symbol(".") => Some(name),
        _ => return None,
    };
    Some(sources.iter().filter(move |source| name.is_none_or(|name| name.names(&source.name))))
}

/// The column, if the expression is nothing else.
fn column<'a>(expression: &[Token], sources: &[Source<'a>]) -> Option<&'a Column> {
    let (name, qualifier) = expression.split_last()?;
    let name = name.name()?;
    qualified(qualifier, sources)?.find_map(|source| column_of(source.table, &name))
}

fn affinity(expression: &[Token], sources: &[Source<'_>]) -> Option<Affinity> {
    let mut rest = Reader::new(expression);
    let is_cast = rest.word("cast");
    match rest.group().filter(|_| rest.is_empty()) {
        Some(mut inside) if is_cast => inside.skip_past("as").then(|| Affinity::of_type(&inside.text())),
        // These pass on the affinity of what they hold.
        Some(_) => None,
        None if Reader::new(expression).find(&["collate"]).is_some() => None,
        None if let Some(column) = column(expression, sources) => Some(Affinity::of(column)),
        None if expression.last()?.names("rowid") => None,
        None => Some(Affinity::Blob),
    }
}

fn new_column(name: &str, affinity: Affinity) -> Column {
    let (name, data_type) = (name.to_owned(), affinity.declared_type().to_owned());
    Column { name, data_type, nullable: true, default: None, generated: None, options: Vec::new() }
}
