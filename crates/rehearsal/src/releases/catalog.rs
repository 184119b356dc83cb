//! Compares the catalog at the meeting point with those before and after the plain files.
//!
//! An object that the files do not change must stay the same. One that they change must have its old or its new definition, and a default
//! its new one. A view, function or type that only one release knows must exist. Whether a constraint of one release rejects the writes of the other, the probes show.

use super::Upgrade;
use super::answer::{Answer, read};
use super::default::is_replaced;
use super::definition::{bare, constants, constraints};
use crate::copy::Copy;
use lockstep_core::comparison::{Difference, Effect, Release};
use lockstep_core::facts::Facts;
use lockstep_core::footprint::{Footprint, Object, Scope};
use lockstep_core::schema::{Column, Constraint, ConstraintKind, Table};
use lockstep_core::{Engine, Schema};
use lockstep_database::Error;
use lockstep_sql::Kind;
use std::collections::{BTreeMap, BTreeSet};

/// What roles may do with tables, views and sequences, and whether that is because they own them.
const RIGHTS: &str = "
SELECT format('%s.%I', relnamespace::regnamespace, relname),
    'the right of ' || CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END || ' to ' || privilege_type,
    CASE grantee WHEN relowner THEN 'owner' END
FROM pg_class, aclexplode(coalesce(relacl, acldefault(CASE relkind WHEN 'S' THEN 's' ELSE 'r' END::\"char\", relowner)))
WHERE relkind NOT IN ('i', 'I', 't') AND oid >= 16384";

/// The kinds of objects that a statement can name.
const NAMED_KINDS: [&str; 5] = ["view", "function", "procedure", "type", "schema"];

/// What a database defines.
pub(crate) struct Catalog {
    pub(crate) schema: Schema,
    pub(crate) facts: Facts,
    /// By relation, each with whether its role is the owner. Only PostgreSQL's copies have the application's roles.
    pub(super) rights: BTreeMap<String, BTreeMap<String, bool>>,
}

impl Catalog {
    pub(crate) async fn of(copy: &Copy) -> Result<Self, Error> {
        let ((schema, facts), mut rights) = (copy.database().schema_with_facts().await?, BTreeMap::new());
        if copy.database().engine() == Engine::Postgres
            && let Answer::Rows(rows) = read(copy.connection(), RIGHTS).await?
        {
            for row in rows {
                let mut texts = row.into_iter().flatten();
                let of_relation = rights.entry(texts.next().unwrap_or_default()).or_insert_with(BTreeMap::new);
                of_relation.insert(texts.next().unwrap_or_default(), texts.next().is_some());
            }
        }
        Ok(Self { schema, facts, rights })
    }

    pub(super) fn object(&self, kind: &str, name: &str) -> Option<&String> {
        self.schema.objects.get(kind)?.get(name)
    }

    /// Where this catalog serves not both of the others.
    pub(super) fn differences(&self, engine: Engine, old: &Self, new: &Self) -> Vec<Difference> {
        let mut differences = Vec::new();
        for (release, own) in [(Release::Old, old), (Release::New, new)] {
            let lacking = self.lacks(own, new).into_iter();
            differences.extend(
                lacking.map(|(object, part)| difference(release, object, part, "an existing object", None)),
            );
        }
        for (name, before) in &old.schema.tables {
            let (Some(after), Some(found)) = (new.schema.tables.get(name), self.schema.tables.get(name)) else {
                continue;
            };
            differences.extend(late_defaults(engine, name, [before, after, found]));
            let [before, after, found] = [before, after, found].map(parts);
            for (part, first) in &before {
                let Some(second) = after.get(part) else { continue };
                // A constraint may have a helper's name for now.
                let is_there = |definition: &String| match part.starts_with("constraint") {
                    true => found.values().any(|other| other == definition),
                    false => found.get(part) == Some(definition),
                };
                let is_in_between = first != second && found.contains_key(part);
                if !(is_there(first) || is_there(second) || is_in_between) {
                    differences.push(difference(Release::Both, name, part.clone(), first, found.get(part)));
                }
            }
        }
        differences
    }

    /// The objects, labels and rights of another catalog that this one does not have, each with its owner. The plan decides when a
    /// right ends that `new` has lost.
    fn lacks<'a>(&self, other: &'a Self, new: &Self) -> Vec<(&'a String, String)> {
        let mut lacking = Vec::new();
        for kind in NAMED_KINDS {
            for (name, definition) in other.schema.objects.get(kind).into_iter().flatten() {
                let labels = |definition: &String| match kind == "type" && definition.starts_with("enum ") {
                    true => constants(Engine::Postgres, definition, Kind::Text),
                    false => Vec::new(),
                };
                match self.object(kind, name).map(labels) {
                    None if self.schema.tables.contains_key(name) => {}
                    None => lacking.push((name, format!("{kind} {name}"))),
                    // A domain stands in for an enum that is renamed.
                    Some(found) if found.is_empty() => {}
                    Some(found) => {
                        let missing = labels(definition).into_iter().filter(|label| !found.contains(label));
                        lacking.extend(missing.map(|label| (name, format!("label {label} of {name}"))));
                    }
                }
            }
        }
        for (relation, rights) in &other.rights {
            let is_there = self.schema.tables.contains_key(relation) || self.object("view", relation).is_some();
            let has = |right: &String| self.rights.get(relation).is_some_and(|found| found.contains_key(right));
            let is_revoked =
                |right: &String| new.rights.get(relation).is_some_and(|kept| !kept.contains_key(right));
            let missing = rights
                .iter()
                .filter(|(right, is_owner)| is_there && !**is_owner && !has(right) && !is_revoked(right));
            lacking.extend(missing.map(|(right, _)| (relation, format!("{right} on {relation}"))));
        }
        lacking
    }
}

/// The new defaults that a table of the copy still lacks. The new release's rows would keep the old ones for good.
fn late_defaults(engine: Engine, name: &str, [before, after, found]: [&Table; 3]) -> Vec<Difference> {
    let late = |new: &Column| {
        let [old, found] = [before, found].map(|table| table.columns.iter().find(|own| own.name == new.name));
        let (old, found, expected) = (old?, found?, new.default.as_ref()?);
        let part = format!("default of {}", new.name);
        (found.default == old.default && is_replaced(engine, old, new))
            .then(|| difference(Release::New, name, part, expected, found.default.as_ref()))
    };
    after.columns.iter().filter_map(late).collect()
}

/// The checks that both releases have and the copy lacks, in the tables among these words. Generated writes cannot violate every check.
pub(super) async fn absent_checks(
    copy: &Copy,
    upgrade: &Upgrade<'_>,
    words: &BTreeSet<String>,
) -> Result<Vec<Difference>, Error> {
    let [old, new] = upgrade.catalogs.each_ref().map(|catalog| &catalog.schema);
    let mut shared = Vec::new();
    for name in upgrade.touched.iter().filter(|name| words.contains(&bare(upgrade.engine, name))) {
        let [before, after] = [old, new].map(|schema| schema.tables.get(*name).map(checks).unwrap_or_default());
        shared.extend(before.intersection(&after).map(|check| (*name, check.clone())));
    }
    if shared.is_empty() {
        return Ok(Vec::new());
    }

    let tables = shared.iter().map(|(name, _)| Object::whole("table", name)).collect();
    let found = copy.database().schema_within(&Scope::of(Some(&Footprint::of(tables, BTreeSet::new())))).await?;
    shared.retain(|(name, check)| found.tables.get(*name).is_some_and(|table| !checks(table).contains(check)));
    let absent = |(name, check): (&String, _)| difference(Release::Both, name, check, "an existing object", None);
    Ok(shared.into_iter().map(absent).collect())
}

/// The definitions of a table's checks and exclusion constraints.
fn checks(table: &Table) -> BTreeSet<String> {
    let all = constraints(table, ConstraintKind::Check).chain(constraints(table, ConstraintKind::Exclusion));
    all.map(rule_of).collect()
}

/// A constraint holds for every write, also before it is validated.
fn rule_of(constraint: &Constraint) -> String {
    constraint.describe().trim_end_matches(" NOT VALID").to_owned()
}

/// What decides how a table is read and written, by kind and name. An index that is not unique does not.
fn parts(table: &Table) -> BTreeMap<String, String> {
    let of_column = |column: &Column| {
        let nullability = if column.nullable { "NULL" } else { "NOT NULL" };
        let default = column.default.as_deref().or(column.generated.as_deref()).unwrap_or("none");
        [("type", column.data_type.as_str()), ("nullability", nullability), ("default", default)]
            .map(|(what, text)| (format!("{what} of {}", column.name), text.to_owned()))
    };
    let constraints =
        table.constraints.iter().map(|(name, constraint)| (format!("constraint {name}"), rule_of(constraint)));
    let indexes = table.indexes.iter().filter(|(_, index)| index.unique);
    let policies = table.options.iter().filter(|(name, _)| name.starts_with("policy ") || *name == "row security");
    (table.columns.iter().flat_map(of_column))
        .chain(constraints)
        .chain(indexes.map(|(name, index)| (format!("constraint {name}"), key_of(&index.definition))))
        .chain(table.triggers.iter().map(|(name, trigger)| (format!("trigger {name}"), trigger.clone())))
        .chain(policies.map(|(name, policy)| (name.clone(), policy.clone())))
        .collect()
}

/// An index without its name and its table.
fn key_of(index: &str) -> String {
    format!("unique {}", &index[index.find('(').unwrap_or(0)..])
}

fn difference(release: Release, object: &str, part: String, expected: &str, found: Option<&String>) -> Difference {
    Difference {
        release,
        effect: Effect::Definition,
        object: object.to_owned(),
        statement: if part.ends_with(object) { part } else { format!("{part} in {object}") },
        expected: expected.to_owned(),
        found: found.map_or("nothing", String::as_str).to_owned(),
        is_of_rollback: false,
        after_step: None,
        redefined: Vec::new(),
    }
}
