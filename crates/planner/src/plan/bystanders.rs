//! The tables that no statement can reach. Dependencies are worked out without them, so that a large schema costs no more than a small one.

use crate::catalog::Catalog;
use crate::name::is_of_word;
use crate::rules::outline::{KeyOutline, Outline, is_table};
use crate::script::ScriptStatement;
use lockstep_core::schema::Table;
use lockstep_core::{Engine, Schema};
use lockstep_sql::token::opened;
use std::collections::BTreeSet;

/// Tables that no statement, view, function or trigger names, and that no written row leads to.
pub(super) struct Bystanders(BTreeSet<String>);

impl Bystanders {
    pub(super) fn of(engine: Engine, statements: &[ScriptStatement], catalog: &Catalog) -> Self {
        let Schema { tables, objects } = &catalog.schema;
        let words = |texts: Vec<&String>| -> BTreeSet<String> {
            texts
                .into_iter()
                .flat_map(|text| opened(engine, text))
                .map(|token| token.value.to_lowercase())
                .collect()
        };
        // A name that is more than a word may be written in many ways.
        let is_among = |words: &BTreeSet<String>, name: &str| {
            let own =
                if engine == Engine::Postgres { name.split_once('.').map_or(name, |(_, own)| own) } else { name };
            let own = own.trim_matches('"');
            !own.chars().all(is_of_word) || words.contains(&own.to_lowercase())
        };

        let definitions = objects.iter().filter(|(kind, _)| *kind != "sequence").flat_map(|(_, all)| all.values());
        let triggers = tables.values().flat_map(|table| table.triggers.values());
        let in_code = words(definitions.chain(triggers).collect());
        let in_statements = words(statements.iter().map(|statement| &statement.sql).collect());
        let parents = BTreeSet::from_iter(tables.values().flat_map(Table::parents));
        // A statement that drops or renames an index need not name its table.
        let is_named = |name: &String, table: &Table| {
            let mut names = [name].into_iter().chain(table.indexes.keys()).chain(table.constraints.keys());
            names.any(|name| is_among(&in_statements, name))
                || is_among(&in_code, name)
                || parents.contains(name.as_str())
                || table.parents().next().is_some()
                || table.options.contains_key("virtual")
        };
        let mut others = BTreeSet::from_iter(
            tables.iter().filter(|(name, table)| !is_named(name, table)).map(|(name, _)| name),
        );

        let writes = Vec::from_iter(statements.iter().flat_map(|statement| Outline::of(engine, statement).writes));
        let is_written = |name: &&String| {
            writes.iter().any(|written| written.is_of(engine, name))
                || (!writes.is_empty() && is_among(&in_code, name))
        };
        let mut written = Vec::from_iter(tables.keys().filter(is_written));
        let mut keys = Vec::new();
        for (child, table) in tables.iter().filter(|_| !written.is_empty()) {
            let own = table.constraints.values().filter_map(|constraint| KeyOutline::of(engine, constraint));
            keys.extend(
                own.filter(|key| key.follows_deletes || key.follows_updates).map(|key| (child, key.parent)),
            );
        }
        while let Some(parent) = written.pop() {
            for (child, _) in keys.extract_if(.., |(_, target)| is_table(engine, target, parent)) {
                others.remove(child);
                written.push(child);
            }
        }
        Self(others.into_iter().cloned().collect())
    }

    /// The rest of the catalog, as far as a footprint needs it.
    pub(super) fn without(&self, catalog: &Catalog) -> Catalog {
        let tables = catalog.schema.tables.iter().filter(|(name, _)| !self.0.contains(*name));
        let tables = tables.map(|(name, table)| (name.clone(), table.clone())).collect();
        let mut rest = Catalog::of(Schema { tables, objects: catalog.schema.objects.clone() }, Default::default());
        rest.coming.clone_from(&catalog.coming);
        rest.not_null_names.clone_from(&catalog.not_null_names);
        rest
    }
}
