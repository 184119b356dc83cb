//! The tables that a statement or definition has to do with, which decides what may run out of the file's order.

use crate::catalog::Catalog;
use crate::draft::add_missing;
use crate::fold::sqlite::lookup::named;
use crate::rules::sqlite::full_text;
use lockstep_sql::sqlite::text::tokens;
use lockstep_sql::token::Token;
use std::collections::BTreeSet;

/// What a text touches: the tables and views that it names, and the sources of the full-text indexes among them.
pub(crate) fn touched(catalog: &Catalog, sql: &str) -> Vec<String> {
    let names = BTreeSet::from_iter(tokens(sql).into_iter().filter(Token::is_name).map(|token| token.value));
    let tables: BTreeSet<&String> =
        names.iter().filter_map(|name| Some(named(&catalog.schema.tables, name)?.0)).collect();
    let view = |name: &String| Some(named(catalog.schema.objects.get("view")?, name)?.0);
    let views: BTreeSet<&String> = names.iter().filter_map(view).collect();
    let mut touched: Vec<String> = tables.into_iter().chain(views).cloned().collect();
    let sources: BTreeSet<String> = touched.iter().flat_map(|name| full_text::sources(catalog, name)).collect();
    add_missing(&mut touched, sources);
    touched
}
