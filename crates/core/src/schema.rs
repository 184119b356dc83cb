//! A schema, introspected and normalised: equal schemas are equal, whatever way they were made.
//!
//! Deliberately absent: Lockstep's own objects, the engine's own objects, owners and grants, comments, storage parameters,
//! tablespaces, statistics, row counts, the present value of a sequence.

use crate::drift::Difference;
use crate::footprint::Object;
use crate::node::Fingerprint;
use crate::objects::Objects;
use crate::sorted_maps::difference;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

/// A table with its parts, or another object: each definition by kind and name, e.g. `column users.email`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Definition(BTreeMap<String, String>);

impl Definition {
    #[must_use]
    pub fn fingerprint(&self) -> Fingerprint {
        Fingerprint::of(self.0.iter().flat_map(|(part, text)| [part, text]))
    }

    /// The parts that differ from `expected`; `owner` is the name of both.
    #[must_use]
    pub fn differences(&self, owner: &str, expected: &Self) -> Vec<Difference> {
        let parts: BTreeSet<&String> = self.0.keys().chain(expected.0.keys()).collect();
        let differing = parts.into_iter().filter(|part| self.0.get(*part) != expected.0.get(*part));
        let difference = |part: &String| Difference {
            owner: owner.to_owned(),
            object: part.clone(),
            found: self.0.get(part).cloned(),
            expected: expected.0.get(part).cloned(),
        };
        differing.map(difference).collect()
    }
}

/// Characters of an object's name that go into the log. Only the arguments of a function make it longer.
const NAME_CHARS_MAX: usize = 300;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Schema {
    /// By name; with its namespace before it where the engine has namespaces (`public.users`).
    pub tables: BTreeMap<String, Table>,
    /// Everything that is no table and belongs to none: by kind (`view`, `function`, `sequence`, `type`), then by name, its
    /// normalised definition.
    pub objects: BTreeMap<String, BTreeMap<String, String>>,
}

/// A table with what belongs to it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Table {
    /// In order.
    pub columns: Vec<Column>,
    /// By name; engines without names for a constraint have its content here.
    pub constraints: BTreeMap<String, Constraint>,
    /// By name. Those that only carry a constraint are left out.
    pub indexes: BTreeMap<String, Index>,
    /// By name, the normalised definition.
    pub triggers: BTreeMap<String, String>,
    /// What else the engine knows of a table, e.g. `strict`, `partition key`.
    pub options: BTreeMap<String, String>,
    /// Only the planner fills it in.
    #[serde(skip)]
    pub spelling: Spelling,
}

/// What SQLite keeps of a table's text beyond its schema. Migration tools read that text, so a rebuild must repeat it.
///
/// It is never compared, hashed, stored or sent: all spellings are equal.
#[derive(Clone, Debug, Default)]
pub struct Spelling {
    /// The declared types as written, by the column's name in lower case.
    pub types: BTreeMap<String, String>,
    /// The constraints that have a name, by that name.
    pub constraints: BTreeMap<String, Constraint>,
}

impl PartialEq for Spelling {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for Spelling {}

impl Spelling {
    /// Takes over the entries of `later`.
    pub fn extend(&mut self, later: &Self) {
        self.types.extend(later.types.clone());
        self.constraints.extend(later.constraints.clone());
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Column {
    pub name: String,
    /// As the engine prints it.
    pub data_type: String,
    /// True: may hold NULL.
    pub nullable: bool,
    /// The expression of its default.
    pub default: Option<String>,
    /// The expression from which the engine computes it, with how it is kept.
    pub generated: Option<String>,
    /// What else the engine knows of it: collation, identity.
    pub options: Vec<String>,
}

/// What a constraint is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ConstraintKind {
    /// Identifies the row.
    PrimaryKey,
    /// No two rows have the same.
    Unique,
    /// Points at another row.
    ForeignKey,
    /// A condition on the row.
    Check,
    /// No two rows overlap.
    Exclusion,
}

impl ConstraintKind {
    fn name(self) -> &'static str {
        match self {
            Self::PrimaryKey => "primary key",
            Self::Unique => "unique",
            Self::ForeignKey => "foreign key",
            Self::Check => "check",
            Self::Exclusion => "exclusion",
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Constraint {
    pub kind: ConstraintKind,
    /// Its columns, in order; empty where the engine does not tell.
    pub columns: Vec<String>,
    /// The normalised definition.
    pub definition: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Index {
    /// True: no two entries are equal.
    pub unique: bool,
    /// False: a build of it did not finish, the engine does not use it.
    pub valid: bool,
    /// The normalised definition.
    pub definition: String,
}

/// How large a table is, as its engine estimates. No part of a schema.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Size {
    /// Rows; 0 only when it is empty.
    pub rows: u64,
    /// Bytes, without indexes; `None` where the engine does not tell cheaply.
    pub bytes: Option<u64>,
}

impl Schema {
    /// One hash of everything.
    #[must_use]
    pub fn fingerprint(&self) -> Fingerprint {
        self.hashed().fingerprint()
    }

    /// Keeps the tables and other objects whose names are wanted.
    pub fn retain(&mut self, is_wanted: impl Fn(&str) -> bool) {
        self.tables.retain(|name, _| is_wanted(name));
        self.objects.values_mut().for_each(|objects| objects.retain(|name, _| is_wanted(name)));
    }

    /// The tables that `other` lacks, or has with another definition.
    pub fn tables_unlike<'a>(&'a self, other: &'a Self) -> impl Iterator<Item = (&'a String, &'a Table)> {
        difference(&self.tables, &other.tables)
    }

    /// The hash of each table and each other object.
    #[must_use]
    pub fn hashed(&self) -> Objects {
        Objects(self.by_owner().into_iter().map(|(name, definition)| (name, definition.fingerprint())).collect())
    }

    /// The definition of each table and each other object, by a name that is safe to print.
    #[must_use]
    pub fn by_owner(&self) -> BTreeMap<String, Definition> {
        let mut owners: BTreeMap<String, Definition> = BTreeMap::new();
        for (object, text) in self.definitions() {
            let escaped = crate::text::escape(object.owner(), false);
            let name = escaped.as_deref().unwrap_or(object.owner()).chars().take(NAME_CHARS_MAX).collect();
            owners.entry(name).or_default().0.insert(object.to_string(), text);
        }
        owners
    }

    /// What differs from `expected`, one line an object. Empty exactly when the two are equal.
    #[must_use]
    pub fn diff(&self, expected: &Self) -> Vec<String> {
        self.differences(expected).iter().map(ToString::to_string).collect()
    }

    /// What differs from `expected`, by object. Empty exactly when the two are equal.
    #[must_use]
    pub fn differences(&self, expected: &Self) -> Vec<Difference> {
        let (here, there, none) = (self.by_owner(), expected.by_owner(), Definition::default());
        let names: BTreeSet<&String> = here.keys().chain(there.keys()).collect();
        let of =
            |name: &String| here.get(name).unwrap_or(&none).differences(name, there.get(name).unwrap_or(&none));
        names.into_iter().flat_map(of).collect()
    }

    /// The canonical form: each object with its definition.
    #[must_use]
    pub fn definitions(&self) -> BTreeMap<Object, String> {
        let tables = self.tables.iter().flat_map(|(name, table)| table.definitions(name));
        let others = self.objects.iter().flat_map(|(kind, objects)| {
            objects.iter().map(|(name, definition)| (Object::whole(kind, name), definition.clone()))
        });
        tables.chain(others).collect()
    }

    /// The [definitions](Self::definitions) with this [owner](Object::owner).
    #[must_use]
    pub fn definitions_of(&self, owner: &str) -> BTreeMap<Object, String> {
        let table = self.tables.get(owner).into_iter().flat_map(|table| table.definitions(owner));
        let others = self
            .objects
            .iter()
            .filter_map(|(kind, objects)| Some((Object::whole(kind, owner), objects.get(owner)?.clone())));
        table.chain(others).collect()
    }
}

impl Table {
    /// True for a table whose rows are in its partitions.
    #[must_use]
    pub fn is_partitioned(&self) -> bool {
        self.options.contains_key("partition by")
    }

    /// True for a partition of another table.
    #[must_use]
    pub fn is_partition(&self) -> bool {
        self.options.contains_key("partition for")
    }

    /// The tables that it inherits from: of a partition, the whole.
    pub fn parents(&self) -> impl Iterator<Item = &str> {
        self.options.get("inherits").into_iter().flat_map(|parents| parents.split(", "))
    }

    /// The table itself, and each of its parts.
    fn definitions(&self, table: &str) -> Vec<(Object, String)> {
        let options: Vec<String> = self.options.iter().map(|(name, value)| format!("{name} {value}")).collect();
        let itself = format!("a table {}", options.join(", ")).trim_end().to_owned();
        let part = |kind, name: &str, definition| (Object::part(kind, table, name), definition);
        std::iter::once((Object::whole("table", table), itself))
            .chain(self.columns.iter().map(|column| part("column", &column.name, column.describe())))
            .chain(self.constraints.iter().map(|(name, known)| part("constraint", name, known.describe())))
            .chain(self.indexes.iter().map(|(name, known)| part("index", name, known.describe())))
            .chain(self.triggers.iter().map(|(name, definition)| part("trigger", name, definition.clone())))
            .collect()
    }
}

impl Column {
    fn describe(&self) -> String {
        // Where a column stands is left out: a dropped column that a revert brings back stands last, and no statement that names
        // its columns can tell.
        let mut text = format!("column {}", self.data_type);
        if !self.nullable {
            text.push_str(" not null");
        }
        if let Some(default) = &self.default {
            let _ = write!(text, " default {default}");
        }
        if let Some(generated) = &self.generated {
            let _ = write!(text, " generated {generated}");
        }
        for option in &self.options {
            let _ = write!(text, " {option}");
        }
        text
    }
}

impl Constraint {
    /// One line that says all of it.
    #[must_use]
    pub fn describe(&self) -> String {
        format!("{} ({}) {}", self.kind.name(), self.columns.join(", "), self.definition).trim_end().to_owned()
    }
}

impl Index {
    fn describe(&self) -> String {
        let unique = if self.unique { "unique " } else { "" };
        let invalid = if self.valid { "" } else { " invalid" };
        format!("{unique}{}{invalid}", self.definition)
    }
}
