//! What uses what, on PostgreSQL. Rules ask here, and need not know where an answer comes from.
//!
//! The uses of an object are *bound* when the server reports them, or when a statement creates the object. They then follow renames,
//! as on the server. A binding holds only while the object has the definition that it was made for: any other object's uses are
//! [derived](super::derive) from its definition. So code that replaces or drops an object cannot leave stale facts behind.

use crate::catalog::table::Options;
use crate::catalog::trigger::State;
use crate::catalog::{Catalog, derive, policy};
use lockstep_core::facts::{Dependent, ObjectKind, ObjectRef};
use lockstep_core::schema::{ConstraintKind, Table};
use std::borrow::Cow;
use std::collections::BTreeSet;

/// Relations, columns, functions and types. The type of a relation stands for its whole rows.
pub(crate) type Uses = BTreeSet<ObjectRef>;

/// What is known of an object, for as long as it has this definition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Binding<T> {
    pub(super) definition: String,
    pub(super) facts: T,
}

impl Catalog {
    /// What the object uses directly.
    pub(crate) fn uses(&self, object: &ObjectRef) -> Cow<'_, Uses> {
        let Some(definition) = self.definition(object) else { return Cow::default() };
        match self.bound_uses(object, definition) {
            Some(uses) => Cow::Borrowed(uses),
            None => Cow::Owned(derive::uses(self, object, definition)),
        }
    }

    /// The objects of these kinds that directly use `used` or a column of it, in the order of the kinds.
    pub(crate) fn users(&self, kinds: &[ObjectKind], used: &ObjectRef) -> Vec<ObjectRef> {
        let is_user = |user: &ObjectRef| {
            let Some(definition) = self.definition(user) else { return false };
            let has = |uses: &Uses| uses.iter().any(|one| one.is_within(used));
            match self.bound_uses(user, definition) {
                Some(uses) => has(uses),
                None => derive::may_use(user, definition, used) && has(&derive::uses(self, user, definition)),
            }
        };
        kinds.iter().flat_map(|kind| self.dependents(*kind)).filter(|user| user != used && is_user(user)).collect()
    }

    fn bound_uses(&self, object: &ObjectRef, definition: &str) -> Option<&Uses> {
        self.bindings.get(object).filter(|bound| bound.definition == definition).map(|bound| &bound.facts)
    }
}

impl Catalog {
    /// Takes over what the server has recorded.
    pub(super) fn bind_recorded(&mut self, Dependent { object, mut uses }: Dependent) {
        // The server records no use of a whole row. It prints one as `name.*`.
        if let Some(definition) = self.definition(&object).filter(|definition| definition.contains(".*")) {
            let derived = derive::uses(self, &object, definition).into_iter();
            uses.extend(derived.filter(|used| used.kind == ObjectKind::Type));
        }
        self.bind_to(object, uses);
    }

    /// Resolves the names in a definition that a statement has just given: `*` means the columns of this moment.
    pub(crate) fn bind(&mut self, object: ObjectRef) {
        self.bindings.remove(&object);
        let uses = self.uses(&object).into_owned();
        self.bind_to(object, uses);
    }

    /// Notes what an object uses under its present definition.
    pub(crate) fn bind_to(&mut self, object: ObjectRef, facts: Uses) {
        if let Some(definition) = self.definition(&object).map(str::to_owned) {
            self.bindings.insert(object, Binding { definition, facts });
        }
    }

    /// Renames an object: `edit` does it in the schema. Every object goes on using what it used, whatever its definition says afterwards.
    pub(crate) fn renaming(&mut self, from: &ObjectRef, to: &ObjectRef, edit: impl FnOnce(&mut Self)) {
        let with_uses = |object: ObjectRef| (self.uses(&object).into_owned(), object);
        let all: Vec<_> = KINDS.into_iter().flat_map(|kind| self.dependents(kind)).map(with_uses).collect();
        edit(self);

        self.bindings.clear();
        for (uses, object) in all {
            let uses = uses.into_iter().map(|used| renamed(used, from, to)).collect();
            self.bind_to(renamed(object, from, to), uses);
        }
    }
}

/// The object after `from` has become `to`. A relation takes its parts and the type of its rows along, and a column its default.
fn renamed(object: ObjectRef, from: &ObjectRef, to: &ObjectRef) -> ObjectRef {
    let is_twin = matches!(
        (from.kind, object.kind),
        (ObjectKind::Relation, ObjectKind::Type) | (ObjectKind::Column, ObjectKind::Default)
    );
    if (object.kind == from.kind || is_twin) && object.relation == from.relation && object.name == from.name {
        ObjectRef { kind: object.kind, ..to.clone() }
    } else if object.is_within(from) {
        ObjectRef { relation: Some(to.name.clone()), ..object }
    } else {
        object
    }
}

/// Every kind of object can use another.
pub(crate) const KINDS: [ObjectKind; 11] = [
    ObjectKind::Column,
    ObjectKind::Default,
    ObjectKind::Constraint,
    ObjectKind::Index,
    ObjectKind::Trigger,
    ObjectKind::Policy,
    ObjectKind::Rule,
    ObjectKind::Statistics,
    ObjectKind::Relation,
    ObjectKind::Function,
    ObjectKind::Type,
];

/// Where the schema keeps each kind.
impl Catalog {
    /// The objects of a kind that may use others. Keys are left out: they have nothing but columns, which the schema lists.
    fn dependents(&self, kind: ObjectKind) -> Vec<ObjectRef> {
        let whole = |listed_as| self.objects(listed_as).map(move |(name, _)| ObjectRef::whole(kind, name));
        let attached = |listed_as| self.objects(listed_as).filter_map(move |(key, _)| attached(kind, key));
        let tables = self.schema.tables.iter();
        let parts = tables.clone().flat_map(|(relation, table)| {
            part_names(kind, table).into_iter().map(move |name| ObjectRef::part(kind, relation, name))
        });
        match kind {
            ObjectKind::Relation => {
                let materialized = tables.filter(|(_, table)| Options::of(table).query.is_some());
                whole("view").chain(materialized.map(|(name, _)| ObjectRef::whole(kind, name))).collect()
            }
            ObjectKind::Function => whole("function").collect(),
            ObjectKind::Statistics => whole("statistics").collect(),
            ObjectKind::Type => whole("type").collect(),
            ObjectKind::Rule => attached("rule").collect(),
            ObjectKind::Trigger => parts.chain(attached("trigger")).collect(),
            _ => parts.collect(),
        }
    }

    /// The text from which an object's uses follow.
    fn definition(&self, object: &ObjectRef) -> Option<&str> {
        let ObjectRef { kind, relation, name } = object;
        let table = self.schema.tables.get(relation.as_ref().unwrap_or(name));
        let column = || table?.columns.iter().find(|column| column.name == *name);
        let attached = |listed_as| self.object(listed_as, &format!("{name} of {}", relation.as_ref()?));
        let definition = match kind {
            ObjectKind::Relation if table.is_some() => return Options::of(table?).query,
            ObjectKind::Relation => self.object("view", name),
            ObjectKind::Column => Some(&column()?.data_type),
            ObjectKind::Default => {
                column().and_then(|column| column.default.as_ref().or(column.generated.as_ref()))
            }
            ObjectKind::Constraint => Some(&table?.constraints.get(name)?.definition),
            ObjectKind::Index => Some(&table?.indexes.get(name)?.definition),
            ObjectKind::Trigger => {
                let marked = table.and_then(|table| table.triggers.get(name)).or_else(|| attached("trigger"))?;
                return Some(State::split(marked).0);
            }
            ObjectKind::Policy => table?.options.get(&policy::option(name)),
            ObjectKind::Rule => attached("rule"),
            ObjectKind::Statistics => self.object("statistics", name),
            ObjectKind::Function => self.object("function", name),
            ObjectKind::Type => self.object("type", name),
        };
        definition.map(String::as_str)
    }
}

fn part_names(kind: ObjectKind, table: &Table) -> Vec<&str> {
    let columns = table.columns.iter();
    let names: Vec<&String> = match kind {
        // Only built-in types are printed without a schema.
        ObjectKind::Column => {
            columns.filter(|column| column.data_type.contains('.')).map(|column| &column.name).collect()
        }
        ObjectKind::Default => {
            let computed = columns.filter(|column| column.default.is_some() || column.generated.is_some());
            computed.map(|column| &column.name).collect()
        }
        ObjectKind::Constraint => {
            let has_expressions = |kind| matches!(kind, ConstraintKind::Check | ConstraintKind::Exclusion);
            table
                .constraints
                .iter()
                .filter(|(_, known)| has_expressions(known.kind))
                .map(|(name, _)| name)
                .collect()
        }
        ObjectKind::Index => table.indexes.keys().collect(),
        ObjectKind::Trigger => table.triggers.keys().collect(),
        ObjectKind::Policy => return policy::names(table).collect(),
        _ => Vec::new(),
    };
    names.into_iter().map(String::as_str).collect()
}

/// A rule, or a trigger of a view, from its key `NAME of RELATION`. Only the relation is quoted there.
fn attached(kind: ObjectKind, key: &str) -> Option<ObjectRef> {
    const OF: &str = " of ";
    let is_outside_quotes = |at: &usize| key[*at..].matches('"').count().is_multiple_of(2);
    let at = key.rmatch_indices(OF).map(|(at, _)| at).find(is_outside_quotes)?;
    Some(ObjectRef::part(kind, &key[at + OF.len()..], &key[..at]))
}

#[cfg(test)]
mod tests {
    use crate::catalog::Catalog;
    use crate::target::Target;
    use crate::{plan, replay};
    use lockstep_core::Engine;
    use lockstep_core::facts::{Dependent, Facts, ObjectKind, ObjectRef};
    use lockstep_core::footprint::Object;

    const TARGET: Target = Target { engine: Engine::Postgres, version: 15 };

    /// The view's text says `a`, and the server says `b`.
    fn catalog() -> Catalog {
        let mut written = Catalog::of(Default::default(), Default::default());
        let schema = "CREATE TABLE t (id int PRIMARY KEY, a int, b int); CREATE VIEW v AS SELECT a FROM t";
        replay(TARGET, "schema.sql", schema, &mut written).unwrap();
        let view = Dependent {
            object: ObjectRef::whole(ObjectKind::Relation, "public.v"),
            uses: [ObjectRef::part(ObjectKind::Column, "public.t", "b")].into(),
        };
        Catalog::of(written.schema, Default::default())
            .with_facts(Facts { dependents: vec![view], ..Facts::default() })
    }

    fn is_refused(mut catalog: Catalog, change: &str) -> bool {
        let error =
            plan(TARGET, "change.sql", "change", change, &mut catalog).err().map(|error| error.to_string());
        error.inspect(|error| assert!(error.contains(" uses public."), "{error}")).is_some()
    }

    #[test]
    fn the_servers_facts_decide_and_follow_renames() {
        assert!(!is_refused(catalog(), "ALTER TABLE t DROP a"));
        for change in [
            "ALTER TABLE t DROP b",
            "ALTER TABLE t RENAME b TO c; ALTER TABLE t DROP c",
            "ALTER TABLE t RENAME a TO c; ALTER TABLE t DROP b",
            "ALTER TABLE t RENAME TO u; ALTER TABLE u DROP b",
            "ALTER VIEW v RENAME TO w; ALTER TABLE t DROP b",
        ] {
            assert!(is_refused(catalog(), change), "{change}");
        }
    }

    #[test]
    fn the_servers_facts_end_with_the_definition() {
        assert!(!is_refused(catalog(), "DROP VIEW v; ALTER TABLE t DROP b"));
        assert!(is_refused(catalog(), "DROP VIEW v; CREATE VIEW v AS SELECT a FROM t; ALTER TABLE t DROP a"));

        let mut replaced = catalog();
        replaced.put_object("view", "public.v", "SELECT a + 1 AS a FROM t".to_owned());
        assert!(is_refused(replaced, "ALTER TABLE t DROP a"));
    }

    #[test]
    fn a_function_may_be_dropped_behind_a_change_that_alters_its_caller() {
        let mut catalog = catalog();
        catalog.put_object("function", "public.f()", "CREATE FUNCTION f() RETURNS int RETURN 1".to_owned());
        catalog.put_object("view", "public.v", "SELECT f()".to_owned());
        assert!(is_refused(catalog.clone(), "DROP FUNCTION f()"));

        catalog.coming.push(Object::whole("view", "public.v"));
        assert!(!is_refused(catalog, "DROP FUNCTION f()"));
    }

    #[test]
    fn a_definition_that_does_not_parse_uses_all_that_it_names() {
        let mut catalog = catalog();
        catalog.put_object("view", "public.v", "SELECT a FROM public.t OF A LATER GRAMMAR".to_owned());
        assert!(is_refused(catalog.clone(), "ALTER TABLE t DROP a"));
        assert!(is_refused(catalog.clone(), "DROP TABLE t"));
        assert!(!is_refused(catalog, "ALTER TABLE t DROP b"));
    }
}
