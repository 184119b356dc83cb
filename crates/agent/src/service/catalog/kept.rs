//! The last whole reading of a large schema. The cluster's hashes show which of its objects are still current, so only the others are
//! read again; see ADR 16.

use lockstep_core::drift::Ignored;
use lockstep_core::facts::{Facts, ObjectRef};
use lockstep_core::footprint::{Footprint, Object, Scope};
use lockstep_core::{Objects, Schema};
use lockstep_database::CatalogMark;
use lockstep_planner::name::Words;
use std::collections::BTreeSet;

/// If more objects must be read again, the whole schema is.
const REREAD_OBJECTS_MAX: usize = 200;

pub(in crate::service) struct Kept {
    pub(super) node: String,
    /// From before the reading.
    pub(super) mark: CatalogMark,
    schema: Schema,
    facts: Facts,
    ignored: Ignored,
    /// Of the objects that are not ignored.
    hashes: Objects,
}

impl Kept {
    pub(super) fn new(node: String, mark: CatalogMark, schema: Schema, facts: Facts, ignored: Ignored) -> Self {
        Self { hashes: ignored.strip(schema.clone()).hashed(), node, mark, schema, facts, ignored }
    }

    /// The objects that the cluster has changed or the server has `written` since, and those that these words may name.
    /// `None` if they are too many.
    pub(super) fn to_reread(&self, agreed: &Objects, written: &[String], words: &Words) -> Option<Scope> {
        let changed = agreed.delta_from(&self.hashes);
        let names = agreed.0.keys().filter(|name| words.may_name(name)).chain(changed.keys()).chain(written);
        let objects = BTreeSet::from_iter(names.map(|name| Object::side_effect(name)));
        (objects.len() <= REREAD_OBJECTS_MAX).then(|| Scope::of(Some(&Footprint::of(objects, BTreeSet::new()))))
    }

    /// The schema with the objects of `scope` as in `part`. `None` unless those are as agreed.
    pub(super) fn updated(&self, agreed: &Objects, scope: &Scope, mut part: Schema) -> Option<(Schema, Facts)> {
        part.retain(|name| scope.uses(name));
        let found = self.ignored.strip(part.clone()).hashed();
        // Partitions come and go without a change.
        let has_partitions = part.tables.values().any(|table| table.options.contains_key("partition by"));
        if has_partitions || found != agreed.within(scope) {
            return None;
        }

        let mut schema = self.schema.clone();
        schema.retain(|name| !scope.uses(name));
        schema.tables.extend(part.tables);
        for (kind, objects) in part.objects {
            schema.objects.entry(kind).or_default().extend(objects);
        }
        Some((schema, self.current_facts(agreed, &found)))
    }

    /// The facts about the `wanted` objects that still hold. The planner derives the others from definitions.
    fn current_facts(&self, agreed: &Objects, wanted: &Objects) -> Facts {
        fn owner(object: &ObjectRef) -> &String {
            object.relation.as_ref().unwrap_or(&object.name)
        }
        let is_current =
            |name: &String| self.hashes.0.get(name).is_some_and(|hash| agreed.0.get(name) == Some(hash));
        let dependents = self.facts.dependents.iter().filter(|dependent| {
            let mut objects = dependent.uses.iter().chain([&dependent.object]);
            objects.any(|object| wanted.0.contains_key(owner(object))) && is_current(owner(&dependent.object))
        });
        let mut domains = self.facts.domains.clone();
        domains.retain(|name, _| is_current(name));
        Facts { dependents: dependents.cloned().collect(), domains, ..Facts::default() }
    }
}

#[cfg(test)]
mod tests {
    use super::{Facts, Ignored, Kept, Schema, Words};
    use lockstep_core::Engine;
    use lockstep_core::facts::Domain;
    use lockstep_planner::{Catalog, Target, replay};

    const FIRST: &str =
        "CREATE TABLE \"Users\" (id int); CREATE TABLE teams (id int); CREATE VIEW one AS SELECT 1;
        CREATE TABLE events (id int) PARTITION BY RANGE (id); CREATE DOMAIN amount AS int;";

    fn schema(changes: &str) -> Schema {
        let (target, mut catalog) =
            (Target { engine: Engine::Postgres, version: 15 }, Catalog::of(Schema::default(), [].into()));
        replay(target, "schema.sql", &format!("{FIRST}{changes}"), &mut catalog).unwrap();
        catalog.schema
    }

    /// For files with one word, after agreed changes and drift.
    fn updated(word: &str, changes: &str, drift: &str) -> Option<(Schema, Facts)> {
        let facts =
            Facts { domains: [("public.amount".to_owned(), Domain::default())].into(), ..Facts::default() };
        let (kept, agreed) = (
            Kept::new(String::new(), Default::default(), schema(""), facts, Ignored::default()),
            schema(changes).hashed(),
        );
        let scope = kept.to_reread(&agreed, &[], &Words::of([word]))?;
        kept.updated(&agreed, &scope, schema(&format!("{changes}{drift}")))
    }

    #[test]
    fn agreed_changes_are_read_again_without_being_named() {
        for changes in ["ALTER TABLE teams ADD size int", "ALTER TABLE teams RENAME TO crews", "DROP VIEW one"] {
            let (found, facts) = updated("users", changes, "").unwrap();
            assert_eq!((found.diff(&schema(changes)), facts.domains.len()), (Vec::new(), 1), "{changes}");
        }
        let (_, facts) = updated("users", "DROP DOMAIN amount; CREATE DOMAIN amount AS text", "").unwrap();
        assert!(facts.domains.is_empty(), "they were of the old definition");
    }

    #[test]
    fn a_named_table_with_drift_or_partitions_needs_the_whole_schema() {
        for drift in ["ALTER TABLE \"Users\" ADD mail text", "DROP TABLE \"Users\""] {
            assert!(updated("users", "", drift).is_none(), "{drift}");
            assert!(updated("teams", "", drift).is_some(), "{drift}");
        }
        assert!(updated("events", "", "").is_none());
    }
}
