//! Drift: what a database has that its version should not give it, object by object.
//!
//! Deliberately absent: how to fix it. What an object is worth, only a person knows.

use crate::footprint::{Object, Scope};
use crate::ids::Timestamp;
use crate::objects::{Delta, listed};
use crate::schema::Schema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fmt;

/// Differences that go into the log; how many more there are is only counted.
pub const DIFFERENCES_MAX: usize = 20;

/// Characters of a name or a definition that go into the log.
pub const TEXT_CHARS_MAX: usize = 200;

/// One object that is not as it must be: it is missing, it should not be there, or it is another one.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Difference {
    /// The table that it belongs to, or its own name.
    pub owner: String,
    /// Its kind and name, with the table that it belongs to: `column users.email`, `index by_mail of users`.
    pub object: String,
    /// Its definition in the database; `None`: it is missing there.
    pub found: Option<String>,
    /// As it must be; `None`: it must not be there.
    pub expected: Option<String>,
}

impl Difference {
    /// True for a whole table that the expected schema lacks.
    #[must_use]
    pub fn is_new_table(&self) -> bool {
        self.expected.is_none() && self.object == Object::whole("table", &self.owner).to_string()
    }
}

impl fmt::Display for Difference {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let object = &self.object;
        // Some objects, such as schemas, have an empty definition.
        match (self.found.as_deref(), self.expected.as_deref()) {
            (None, None | Some("")) => write!(formatter, "{object} is missing"),
            (None, Some(expected)) => write!(formatter, "{object} is missing (expected {expected})"),
            // Its definition is `a table`, and any options.
            (Some(found), None) if self.is_new_table() => {
                write!(formatter, "{} is a new {}", self.owner, found.trim_start_matches("a "))
            }
            (Some(""), None) => write!(formatter, "{object} is not expected"),
            (Some(found), None) => write!(formatter, "{object} is not expected (it is {found})"),
            (Some(""), Some(expected)) => write!(formatter, "{object} is not {expected}"),
            (Some(found), Some("")) => write!(formatter, "{object} is {found}, which is not expected"),
            (Some(found), Some(expected)) => write!(formatter, "{object} is {found}, expected {expected}"),
        }
    }
}

/// The objects of one database that differ from the expected schema.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Drift {
    /// As they are in the database.
    pub objects: Delta,
    /// How they differ, as far as the agent knows their expected definitions.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub differences: Vec<Difference>,
    /// How many more differences there are.
    #[serde(default)]
    pub left_out: u32,
    /// Those that the agent's configuration allows to adopt without an operator.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub adoptable: BTreeSet<String>,
    /// Since when the node has had drift without interruption; set when the report is applied.
    #[serde(default)]
    pub since: Timestamp,
}

impl Drift {
    /// With as many of the differences as go into the log. A new table is one difference.
    #[must_use]
    pub fn new(objects: Delta, mut differences: Vec<Difference>) -> Self {
        let new_tables: BTreeSet<String> =
            differences.iter().filter(|one| one.is_new_table()).map(|table| table.owner.clone()).collect();
        differences.retain(|one| one.is_new_table() || !new_tables.contains(&one.owner));
        let left_out = differences.len().saturating_sub(DIFFERENCES_MAX);
        differences.truncate(DIFFERENCES_MAX);
        for difference in &mut differences {
            shorten(&mut difference.object);
            difference.found.iter_mut().chain(&mut difference.expected).for_each(shorten);
        }
        let left_out = u32::try_from(left_out).unwrap_or(u32::MAX);
        Self { objects, differences, left_out, ..Self::default() }
    }

    /// How `found` differs from `expected`.
    #[must_use]
    pub fn of(found: &Schema, expected: &Schema) -> Self {
        Self::new(found.hashed().delta_from(&expected.hashed()), found.differences(expected))
    }

    /// True when it blocks the steps that have this scope.
    #[must_use]
    pub fn touches(&self, scope: &Scope) -> bool {
        self.objects.keys().any(|name| scope.uses(name))
    }

    /// False when the database is known to differ from `expected` by additions only.
    #[must_use]
    pub fn may_lack_any(&self, expected: &crate::Objects) -> bool {
        self.objects.keys().filter(|name| expected.0.contains_key(*name)).any(|name| {
            let mut parts = self.differences.iter().filter(|difference| difference.owner == *name).peekable();
            self.left_out > 0 || parts.peek().is_none() || parts.any(|part| part.expected.is_some())
        })
    }

    /// The part that concerns a scope.
    pub(crate) fn within(&self, scope: &Scope) -> Self {
        let mut part = self.clone();
        part.objects.retain(|name, _| scope.uses(name));
        part.differences.retain(|difference| scope.uses(&difference.owner));
        part
    }
}

impl fmt::Display for Drift {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        const SHOWN_MAX: usize = 5;
        let mut facts: Vec<String> = self.differences.iter().take(SHOWN_MAX).map(ToString::to_string).collect();
        facts.extend(self.differences.get(SHOWN_MAX).map(|_| "and more".to_owned()));
        let colon = if facts.is_empty() { "" } else { ": " };
        write!(formatter, "drift in {}{colon}{}", listed(self.objects.keys()), facts.join("; "))
    }
}

/// Objects that are no part of the schema that nodes must have in common: partitions that a job creates, indexes that somebody tries out.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Ignored {
    /// Names of tables and other objects, and of the indexes and triggers of a table (`public.users.try_*`); `*` stands for any text.
    pub patterns: Vec<String>,
}

impl Ignored {
    /// The schema without them.
    #[must_use]
    pub fn strip(&self, mut schema: Schema) -> Schema {
        if self.patterns.is_empty() {
            return schema;
        }
        schema.tables.retain(|name, _| !self.has(name));
        for (table, known) in &mut schema.tables {
            known.indexes.retain(|name, _| !self.has(&format!("{table}.{name}")));
            known.triggers.retain(|name, _| !self.has(&format!("{table}.{name}")));
        }
        for objects in schema.objects.values_mut() {
            objects.retain(|name, _| !self.has(name));
        }
        schema
    }

    /// True for the name of such an object.
    #[must_use]
    pub fn has(&self, name: &str) -> bool {
        self.patterns.iter().any(|pattern| matches(pattern, name))
    }
}

/// True when a name fits a pattern, in which `*` stands for any text.
#[must_use]
pub fn matches(pattern: &str, name: &str) -> bool {
    match pattern.split_once('*') {
        None => pattern == name,
        Some((before, rest)) => name.strip_prefix(before).is_some_and(|name| {
            name.char_indices().map(|(at, _)| at).chain([name.len()]).any(|at| matches(rest, &name[at..]))
        }),
    }
}

fn shorten(text: &mut String) {
    *text = crate::text::cut(text, TEXT_CHARS_MAX);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::schema::{Column, Index, Table};

    fn column(name: &str, data_type: &str) -> Column {
        let (name, data_type) = (name.to_owned(), data_type.to_owned());
        Column { name, data_type, nullable: true, default: None, generated: None, options: Vec::new() }
    }

    fn schema(columns: Vec<Column>, index: Option<&str>) -> Schema {
        let mut table = Table { columns, ..Table::default() };
        let by_mail = |definition: &str| Index { unique: false, valid: true, definition: definition.to_owned() };
        table.indexes.extend(index.map(|definition| ("by_mail".to_owned(), by_mail(definition))));
        Schema { tables: [("users".to_owned(), table)].into(), ..Schema::default() }
    }

    #[test]
    fn each_object_is_named_with_what_is_and_what_must_be() {
        let expected = schema(vec![column("id", "int"), column("mail", "text")], Some("(mail)"));
        let found = schema(vec![column("id", "bigint"), column("fax", "text")], None);
        let drift = Drift::of(&found, &expected);
        let lines: Vec<String> = drift.differences.iter().map(ToString::to_string).collect();
        assert_eq!(
            lines,
            [
                "column users.fax is not expected (it is column text)",
                "column users.id is column bigint, expected column int",
                "column users.mail is missing (expected column text)",
                "index by_mail of users is missing (expected (mail))",
            ]
        );
        assert_eq!((listed(drift.objects.keys()).as_str(), drift.left_out), ("users", 0));
    }

    #[test]
    fn a_new_table_is_one_difference() {
        let found = schema((0..30).map(|number| column(&format!("c{number}"), "int")).collect(), Some("(c1)"));
        assert_eq!(Drift::of(&found, &Schema::default()).to_string(), "drift in users: users is a new table");
    }

    #[test]
    fn what_is_ignored_makes_no_difference() {
        let ignored =
            Ignored { patterns: vec!["users.try_*".to_owned(), "events_p*".to_owned(), "*.tmp*x".to_owned()] };
        let plain = schema(vec![column("id", "int")], Some("(mail)"));
        let mut more = plain.clone();
        more.tables.insert("events_p2026".to_owned(), Table::default());
        let users = more.tables.get_mut("users").unwrap();
        let by_mail = users.indexes["by_mail"].clone();
        users.indexes.extend(["try_1", "tmp_x"].map(|name| (name.to_owned(), by_mail.clone())));
        assert_eq!(ignored.strip(more.clone()), plain);
        more.tables.insert("events".to_owned(), Table::default());
        assert_eq!(ignored.strip(more).differences(&plain).len(), 1);
    }

    #[test]
    fn only_known_additions_lack_nothing() {
        let expected = schema(vec![column("id", "int")], None);
        let may_lack = |drift: Drift| drift.may_lack_any(&expected.hashed());
        let with = |columns| Drift::of(&schema(columns, None), &expected);
        assert!(may_lack(with(Vec::new())));
        assert!(may_lack(with(vec![column("id", "text")])));

        let added = with(vec![column("id", "int"), column("more", "int")]);
        assert!(!may_lack(added.clone()));
        assert!(may_lack(Drift { left_out: 1, ..added.clone() }));
        assert!(may_lack(Drift { differences: Vec::new(), ..added }));

        let mut more = expected.clone();
        more.tables.extend((0..500).map(|number| (format!("events_{number}"), Table::default())));
        assert!(!may_lack(Drift::of(&more, &expected)));
    }

    #[test]
    fn an_empty_definition_leaves_no_gap_in_the_message() {
        for (found, expected, message) in [
            (None, Some(""), "schema a is missing"),
            (Some(""), None, "schema a is not expected"),
            (Some(""), Some("template of tenants"), "schema a is not template of tenants"),
            (Some("template of tenants"), Some(""), "schema a is template of tenants, which is not expected"),
        ] {
            let [found, expected] = [found, expected].map(|text| text.map(str::to_owned));
            let difference = super::Difference { owner: "a".into(), object: "schema a".into(), found, expected };
            assert_eq!(difference.to_string(), message);
        }
    }

    #[test]
    fn what_goes_into_the_log_is_bounded() {
        let many = |number: usize| column(&format!("{}{number}", "é".repeat(300)), &"x".repeat(1_000));
        let found = schema((0..500).map(many).collect(), None);
        let drift = Drift::of(&found, &schema(Vec::new(), None));
        assert_eq!(drift.differences.len() + drift.left_out as usize, 500);
        let texts = drift.differences.iter().flat_map(|each| [Some(&each.object), each.found.as_ref()]).flatten();
        assert!(texts.into_iter().all(|text| text.chars().count() <= TEXT_CHARS_MAX + 1));
    }
}
