//! What a table or view depends on, so that it is tried when a step touches one of those objects.
//!
//! Deliberately absent: exactness. Names are matched as words, also inside function bodies. A wrong match only costs time.

use super::definition::{bare, loose_words, unique_keys};
use lockstep_core::schema::Table;
use lockstep_core::step::{Action, Step};
use lockstep_core::{Engine, Schema};
use lockstep_sql::tokens;
use std::collections::{BTreeMap, BTreeSet};

/// The objects of one schema, by their bare names.
pub(super) struct Objects<'a> {
    engine: Engine,
    schema: &'a Schema,
    /// The definitions of views, routines and types. A table has none here: using it runs none of its foreign keys.
    definitions: BTreeMap<String, Vec<&'a String>>,
}

impl<'a> Objects<'a> {
    pub(super) fn of(engine: Engine, schema: &'a Schema) -> Self {
        let mut definitions =
            BTreeMap::from_iter(schema.tables.keys().map(|name| (bare(engine, name), Vec::new())));
        let kinds = schema.objects.iter().filter(|(kind, _)| !["schema", "extension"].contains(&kind.as_str()));
        for (name, definition) in kinds.flat_map(|(_, objects)| objects) {
            let without_arguments = name.split('(').next().unwrap_or(name);
            definitions.entry(bare(engine, without_arguments)).or_default().push(definition);
        }
        Self { engine, schema, definitions }
    }

    /// The names of a table or view, and of all that its keys, defaults, triggers or query use.
    pub(super) fn used_by(&self, relation: &str) -> BTreeSet<String> {
        let mut used = match self.schema.tables.get(relation) {
            Some(table) => {
                let columns = table.columns.iter().flat_map(|column| {
                    [&column.data_type].into_iter().chain(&column.default).chain(&column.generated)
                });
                let constraints = table.constraints.values().map(|constraint| &constraint.definition);
                self.reached(
                    columns.chain(constraints).chain(table.triggers.values()).chain(table.options.values()),
                )
            }
            None => {
                self.reached(self.definitions.get(&bare(self.engine, relation)).into_iter().flatten().copied())
            }
        };
        used.insert(bare(self.engine, relation));
        used
    }

    /// The tables whose triggers use one of `touched`, or whose foreign keys refer to one of `parents`. Both have bare names.
    pub(super) fn dependents(&self, touched: &BTreeSet<String>, parents: &BTreeSet<String>) -> Vec<&'a String> {
        let depends = |table: &Table| {
            let mut keys = table.constraints.values().map(|key| loose_words(self.engine, &key.definition));
            !self.reached(table.triggers.values()).is_disjoint(touched)
                || (!parents.is_empty() && keys.any(|words| !words.is_disjoint(parents)))
        };
        self.schema.tables.iter().filter(|(_, table)| depends(table)).map(|(name, _)| name).collect()
    }

    /// The objects that these texts name, and those that their definitions name.
    fn reached(&self, texts: impl Iterator<Item = &'a String>) -> BTreeSet<String> {
        let (mut reached, mut unread) = (BTreeSet::new(), Vec::from_iter(texts));
        while let Some(text) = unread.pop() {
            for word in loose_words(self.engine, text) {
                if let Some(definitions) = self.definitions.get(&word).filter(|_| !reached.contains(&word)) {
                    unread.extend(definitions);
                    reached.insert(word);
                }
            }
        }
        reached
    }
}

/// The bare names of the tables whose children may notice the upgrade: the files change a key, or a step drops or renames the table.
pub(super) fn changed_parents(engine: Engine, [old, new]: [&Schema; 2], steps: &[Step]) -> BTreeSet<String> {
    let replaced = BTreeSet::from_iter(steps.iter().flat_map(|step| match &step.forward {
        Action::Statements { statements, .. } => Vec::from_iter(
            statements.iter().filter(|sql| takes_name(engine, sql)).flat_map(|sql| loose_words(engine, sql)),
        ),
        _ => Vec::new(),
    }));
    let keeps_keys = |before: &Table, after: &Table| {
        let keeps_column = |name: &String| {
            before
                .columns
                .iter()
                .filter(|column| column.name == *name)
                .all(|column| after.columns.contains(column))
        };
        let is_kept = |key: &Vec<String>| key.iter().all(keeps_column) && unique_keys(engine, after).contains(key);
        before == after || unique_keys(engine, before).iter().all(is_kept)
    };
    let is_changed = |(name, before): &(&String, &Table)| {
        replaced.contains(&bare(engine, name))
            || !new.tables.get(*name).is_some_and(|after| keeps_keys(before, after))
    };
    old.tables.iter().filter(is_changed).map(|(name, _)| bare(engine, name)).collect()
}

/// True for a statement that drops or renames a table.
fn takes_name(engine: Engine, sql: &str) -> bool {
    let words = Vec::from_iter(tokens(engine, sql).map(|piece| piece.text.to_lowercase()));
    words.windows(2).any(|pair| matches!([&*pair[0], &*pair[1]], ["drop" | "rename", "table"] | ["rename", "to"]))
}
