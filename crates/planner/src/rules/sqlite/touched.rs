//! The tables that a statement or definition has to do with, which decides what may run out of the file's order.

use crate::catalog::Catalog;
use crate::draft::add_missing;
use crate::rules::sqlite::full_text;
use crate::rules::sqlite::syntax::text::tokens;
use crate::tokens::Token;
use std::collections::BTreeSet;

/// What a text touches: the tables and views that it names, and the sources of the full-text indexes among them.
pub(crate) fn touched(catalog: &Catalog, sql: &str) -> Vec<String> {
    let mut names = Vec::from_iter(tokens(sql).into_iter().filter(Token::is_name).map(|token| token.value));
    names.sort_unstable();
    names.dedup();
    let is_named = |known: &&String| names.iter().any(|name| name.eq_ignore_ascii_case(known));
    let all = catalog.schema.tables.keys().chain(catalog.objects("view").map(|(name, _)| name));
    let mut touched: Vec<String> = all.filter(is_named).cloned().collect();
    let sources: BTreeSet<String> = touched.iter().flat_map(|name| full_text::sources(catalog, name)).collect();
    add_missing(&mut touched, sources);
    touched
}
