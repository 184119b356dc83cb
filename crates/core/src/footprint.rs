//! What a change writes and reads. Two changes whose footprints do not meet can run in any order, and be rolled back in any order.

use crate::schema::Schema;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// Objects that a footprint may name. A change of more counts as one that touches everything.
pub const CLAIMS_MAX: usize = 500;

/// Characters of a hash: enough to tell definitions of one object apart.
const HASH_CHARS: usize = 16;

const SIDE_EFFECT: &str = "definition";

/// In the name of everything that a change makes for some of its steps only.
const HELPER: &str = "lockstep_";

/// One named part of a schema.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Object {
    /// As SQL calls it: `table`, `column`, `index`, `view`.
    pub kind: String,
    /// Its name, which may begin with any character. Tables, views and the like have their namespace before it where the engine has namespaces (`public.users`).
    #[serde(rename = "identifier")]
    pub name: String,
    /// The table that it belongs to; `None` for what has a name of its own in the database.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub table: Option<String>,
}

impl Object {
    /// What has a name of its own: a table, a view, a function.
    #[must_use]
    pub fn whole(kind: &str, name: &str) -> Self {
        Self { kind: kind.to_owned(), name: name.to_owned(), table: None }
    }

    /// A part of a table: a column, an index, a constraint, a trigger.
    #[must_use]
    pub fn part(kind: &str, table: &str, name: &str) -> Self {
        Self { table: Some(table.to_owned()), ..Self::whole(kind, name) }
    }

    /// Stands for an object whose definition may change as a side effect, such as a view of a renamed column, or a helper table.
    #[must_use]
    pub fn side_effect(owner: &str) -> Self {
        Self::part(SIDE_EFFECT, owner, "")
    }

    /// The table that it belongs to, or itself. Two objects with names of their own never have the same name.
    #[must_use]
    pub fn owner(&self) -> &str {
        self.table.as_ref().unwrap_or(&self.name)
    }

    /// True when the two are one, or one is a part of the other.
    #[must_use]
    pub fn overlaps(&self, other: &Self) -> bool {
        self.owner() == other.owner() && (self.table.is_none() || other.table.is_none() || self == other)
    }
}

impl fmt::Display for Object {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (&self.table, self.kind.as_str()) {
            (Some(table), "column") => write!(formatter, "column {table}.{}", self.name),
            (Some(table), kind) if self.name.is_empty() => write!(formatter, "{kind} of {table}"),
            (Some(table), kind) => write!(formatter, "{kind} {} of {table}", self.name),
            (None, kind) => write!(formatter, "{kind} {}", self.name),
        }
    }
}

/// What a plan knew of an object.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Seen {
    Absent,
    /// Its definition had this hash. For an object that is written, it also covers the names of what depends on it.
    Hash(String),
}

/// An object that a change writes or reads.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Claim {
    pub object: Object,
    /// True: the change makes, alters or drops it. False: the change needs it to stay what it is.
    pub writes: bool,
    /// True: the name exists before the change, and not after it.
    #[serde(default, skip_serializing_if = "crate::change::is_false")]
    pub removes: bool,
    /// What the plan was based on. `None`: the database was not asked, or a change before this one was to alter it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seen: Option<Seen>,
}

impl Claim {
    /// True when the order of the two changes matters: both have to do with an object, and at least one writes it.
    #[must_use]
    pub fn conflicts_with(&self, other: &Self) -> bool {
        (self.writes || other.writes) && self.object.overlaps(&other.object)
    }

    /// True when its [`Seen::Hash`] also covers the objects that depend on it.
    fn covers_dependents(&self) -> bool {
        self.writes && (self.object.table.is_none() || self.object.kind == "column")
    }
}

/// What a change writes and reads.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Footprint {
    /// In order, each object once.
    pub claims: Vec<Claim>,
}

impl Footprint {
    /// Of objects that are written and read. What is written need not be read as well.
    #[must_use]
    pub fn of(writes: BTreeSet<Object>, reads: BTreeSet<Object>) -> Self {
        let reads = reads.into_iter().filter(|object| !writes.contains(object)).collect::<Vec<_>>();
        let claim = |writes| move |object| Claim { object, writes, removes: false, seen: None };
        Self { claims: writes.into_iter().map(claim(true)).chain(reads.into_iter().map(claim(false))).collect() }
    }

    /// The first object that one of the two writes and the other writes or reads.
    #[must_use]
    pub fn meets(&self, other: &Self) -> Option<&Object> {
        let is_shared = |one: &&Claim| other.claims.iter().any(|two| one.conflicts_with(two));
        self.claims.iter().find(is_shared).map(|claim| &claim.object)
    }

    /// True when two changes can run in any order. One of which nobody knows what it touches never can.
    #[must_use]
    pub fn are_apart(one: Option<&Self>, other: Option<&Self>) -> bool {
        one.zip(other).is_some_and(|(one, other)| one.meets(other).is_none())
    }

    /// Objects that it writes.
    pub fn written(&self) -> impl Iterator<Item = &Object> {
        self.claims.iter().filter(|claim| claim.writes).map(|claim| &claim.object)
    }

    /// The tables, views and columns that statements can no longer name afterwards.
    pub fn removed(&self) -> impl Iterator<Item = &Object> {
        let removed = self.claims.iter().filter(|claim| claim.removes).map(|claim| &claim.object);
        removed.filter(|object| ["table", "view", "column"].contains(&object.kind.as_str()))
    }

    /// True when it may insert, update or delete rows.
    pub(crate) fn writes_rows(&self) -> bool {
        self.written().any(|object| ["data", "rows", "object"].contains(&object.kind.as_str()))
    }

    /// True when it alters only other tables and views than these. Anybody may use a function or a type. A name without a schema
    /// stands for that table in every schema.
    pub(crate) fn spares(&self, used: &BTreeSet<String>) -> bool {
        const NAMED: [&str; 4] = ["table", "view", "sequence", "name"];
        self.written().all(|object| {
            let owner = folded(object.owner());
            let is_used = |name: &String| owner == folded(name) || owner.ends_with(&format!(".{}", folded(name)));
            let is_named = object.table.is_some() || NAMED.contains(&object.kind.as_str());
            (is_named || owner.contains(HELPER)) && !used.iter().any(is_used)
        })
    }

    /// Objects that it only reads.
    pub fn read(&self) -> impl Iterator<Item = &Object> {
        let read = self.claims.iter().filter(|claim| !claim.writes).map(|claim| &claim.object);
        read.filter(|object| object.kind != SIDE_EFFECT)
    }

    /// Notes what `schema` has of each object, apart from those that are not what they are in `planned`.
    pub fn note_seen(&mut self, schema: &Schema, planned: &Schema) {
        let (found, planned) = (Definitions::of(schema), Definitions::of(planned));
        for claim in &mut self.claims {
            let seen = found.seen(claim);
            claim.seen = (planned.seen(claim) == seen).then_some(seen);
        }
    }

    /// False when [`Footprint::outdated`] needs only the objects of its [`Scope`]. A dependent object can be anywhere.
    #[must_use]
    pub fn needs_whole_schema(&self) -> bool {
        self.claims.iter().any(|claim| claim.covers_dependents() && matches!(claim.seen, Some(Seen::Hash(_))))
    }

    /// Objects of which `schema` has something else than the plan was based on.
    #[must_use]
    pub fn outdated(&self, schema: &Schema) -> Vec<&Object> {
        let found = Definitions::of(schema);
        let is_other = |claim: &&Claim| claim.seen.as_ref().is_some_and(|seen| *seen != found.seen(claim));
        self.claims.iter().filter(is_other).map(|claim| &claim.object).collect()
    }
}

/// The tables and other objects that the steps of a change use: its footprint, coarsened to whole tables.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Scope {
    /// By [`folded`] name; true for those that a confirmed step has to itself. `None`: everything.
    objects: Option<BTreeMap<String, bool>>,
}

impl Scope {
    /// Of a change with this footprint. Without one, it has the whole schema to itself.
    #[must_use]
    pub fn of(footprint: Option<&Footprint>) -> Self {
        let Some(footprint) = footprint else { return Self::default() };
        let mut objects = BTreeMap::new();
        for Claim { object, writes, .. } in &footprint.claims {
            // A table that is only read is locked all the same. Functions and types are shared.
            *objects.entry(folded(object.owner())).or_default() |=
                *writes || object.table.is_some() || object.kind == "table";
        }
        Self { objects: Some(objects) }
    }

    /// The names of its objects, in lower case and without quotes or arguments. `None`: everything.
    #[must_use]
    pub fn names(&self) -> Option<Vec<&str>> {
        Some(self.objects.as_ref()?.keys().map(String::as_str).collect())
    }

    /// True for an object that the steps may change.
    #[must_use]
    pub fn owns(&self, name: &str) -> bool {
        self.objects.as_ref().is_none_or(|objects| objects.get(&folded(name)) == Some(&true))
    }

    /// True for an object that the steps may change, or depend on.
    #[must_use]
    pub fn uses(&self, name: &str) -> bool {
        self.objects.as_ref().is_none_or(|objects| objects.contains_key(&folded(name)))
    }

    /// True when one of the two may change an object that the other uses.
    #[must_use]
    pub fn overlaps(&self, other: &Self) -> bool {
        let (Some(one), Some(other)) = (&self.objects, &other.objects) else { return true };
        one.iter().any(|(name, owns)| other.get(name).is_some_and(|also| *owns || *also))
    }
}

/// A name without what people, planner and engine spell differently: case, quotes, the arguments of a function.
fn folded(name: &str) -> String {
    name.split('(').next().unwrap_or(name).replace(['"', '`'], "").to_lowercase()
}

/// True when a definition has the last part of a name as a word.
fn names(definition: &str, name: &str) -> bool {
    let (definition, name) = (definition.to_lowercase(), folded(name));
    let name = name.rsplit('.').next().unwrap_or_default();
    let is_letter = |character: char| character.is_alphanumeric() || character == '_';
    definition.match_indices(name).any(|(at, _)| {
        !definition[..at].ends_with(is_letter) && !definition[at + name.len()..].starts_with(is_letter)
    })
}

/// The definitions of a schema's objects.
struct Definitions<'s> {
    schema: &'s Schema,
    /// Printed only once dependents are looked for.
    all: OnceCell<BTreeMap<Object, String>>,
}

impl<'s> Definitions<'s> {
    fn of(schema: &'s Schema) -> Self {
        Self { schema, all: OnceCell::new() }
    }

    /// Indexes, constraints, views and the like that name an object. A plan carries over only those that it knew.
    fn dependents<'a>(&'a self, object: &'a Object) -> impl Iterator<Item = &'a Object> {
        let depends = move |(known, definition): &(&Object, &String)| {
            let is_plain_column =
                known.kind == "column" && object.kind == "column" && !names(definition, "generated");
            let is_scaffolding = known.name.contains(HELPER) || known.owner().contains(HELPER);
            !is_plain_column
                && !is_scaffolding
                && names(definition, &object.name)
                && (known.owner() == object.owner() || names(definition, object.owner()))
        };
        self.all.get_or_init(|| self.schema.definitions()).iter().filter(depends).map(|(known, _)| known)
    }

    fn seen(&self, claim: &Claim) -> Seen {
        let object = &claim.object;
        let mut hasher = Sha256::new();
        let mut is_absent = true;
        let is_meant = |(known, _): &(&Object, &String)| {
            *known == object || object.table.is_none() && known.table.as_ref() == Some(&object.name)
        };
        for (known, definition) in self.schema.definitions_of(object.owner()).iter().filter(is_meant) {
            is_absent = false;
            hasher.update(format!("{known}\n{definition}\n"));
        }
        if is_absent {
            return Seen::Absent;
        }
        if claim.covers_dependents() {
            self.dependents(object).for_each(|dependent| hasher.update(format!("{dependent}\n")));
        }
        let mut hash = crate::version::hex(&hasher.finalize());
        hash.truncate(HASH_CHARS);
        Seen::Hash(hash)
    }
}
