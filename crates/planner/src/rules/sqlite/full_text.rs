//! Full-text indexes. Such a virtual table refers to the rows of other tables by their rowids, and SQLite records no dependency.

use crate::catalog::Catalog;
use crate::fold::sqlite::lookup::{column_of, named, view};
use crate::rules::rule::Planned;
use crate::rules::sqlite::dialect::RuleContext;
use crate::rules::sqlite::table::copy::ROWID_NAMES;
use crate::wording::hazard;
use lockstep_core::schema::Table;
use lockstep_sql::sqlite::table::ExternalContent;
use lockstep_sql::sqlite::text;
use std::collections::BTreeSet;

/// The tables and views whose rows `index` refers to: its content table, and those whose triggers fill it. Empty for a table that
/// is not virtual.
pub(crate) fn sources(catalog: &Catalog, index: &str) -> Vec<String> {
    let Some(definition) = catalog.schema.tables.get(index).and_then(virtual_definition) else {
        return Vec::new();
    };
    let fills = |table: &Table| table.triggers.values().any(|trigger| text::uses(trigger, index));
    let fillers = catalog.schema.tables.iter().filter(|(_, table)| fills(table)).map(|(name, _)| name.clone());
    let mut sources = Vec::from_iter(fillers);

    // A view leads on to what it reads.
    let mut pending = Vec::from_iter(ExternalContent::of(definition).map(|content| content.table));
    while let Some(written) = pending.pop() {
        let view = view(catalog, &written);
        let table = named(&catalog.schema.tables, &written).map(|(name, _)| name);
        let Some(name) = table.or(view.map(|(name, _)| name)).filter(|name| !sources.contains(name)) else {
            continue;
        };
        sources.push(name.clone());
        if let Some((_, query)) = view {
            pending
                .extend(text::tokens(query).into_iter().filter(|token| token.is_name()).map(|token| token.value));
        }
    }
    sources
}

/// A table or column that an index reads, and that does not exist.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct MissingContent {
    index: String,
    /// `table` or `table.column`.
    content: String,
}

/// All that indexes read and the catalog lacks.
fn missing_content(catalog: &Catalog) -> BTreeSet<MissingContent> {
    let mut missing = BTreeSet::new();
    for (index, definition) in
        catalog.schema.tables.iter().filter_map(|(name, table)| Some((name, virtual_definition(table)?)))
    {
        let Some(ExternalContent { table, columns }) = ExternalContent::of(definition) else { continue };
        let names = match named(&catalog.schema.tables, &table) {
            Some((_, known)) => {
                let is_rowid = |column: &str| ROWID_NAMES.iter().any(|rowid| rowid.eq_ignore_ascii_case(column));
                let lacking =
                    columns.iter().filter(|column| column_of(known, column).is_none() && !is_rowid(column));
                lacking.map(|column| format!("{table}.{column}")).collect()
            }
            None if view(catalog, &table).is_some() => Vec::new(),
            None => vec![table],
        };
        missing.extend(names.into_iter().map(|content| MissingContent { index: index.clone(), content }));
    }
    missing
}

/// Plans statements that may take away what an index reads. SQLite allows that, so it is a hazard, unless the file goes on to drop
/// the index.
pub(crate) fn with_hazards(
    rule: &mut RuleContext<'_>,
    plan: impl FnOnce(&mut RuleContext<'_>) -> Planned,
) -> Planned {
    let missing_before = missing_content(rule.catalog);
    let drafts = plan(rule)?;

    let is_dropped_later = |index: &str| {
        let mut dropped = rule.later.iter().filter_map(|later| later.sqlite()?.dropped_table());
        dropped.any(|table| table.eq_ignore_ascii_case(index))
    };
    let missing = missing_content(rule.catalog);
    let lost = missing.difference(&missing_before).filter(|lost| !is_dropped_later(&lost.index));
    Ok(drafts.with_hazards(
        lost.map(|lost| hazard!(FullTextIndexLosesContent { index: lost.index, content: lost.content })),
    ))
}

fn virtual_definition(table: &Table) -> Option<&String> {
    table.options.get("virtual")
}
