//! Indexes, constraints, types and sequences as PostgreSQL's introspection writes them.

use crate::catalog::Catalog;
use lockstep_core::schema::Index;
use std::fmt::{self, Display};

/// Where a text begins that is no part of a quoted name.
pub(crate) fn outside_quotes(text: &str, wanted: &str) -> Option<usize> {
    let is_outside = |at: &usize| text[..*at].matches('"').count().is_multiple_of(2);
    text.match_indices(wanted).map(|(at, _)| at).find(is_outside)
}

/// An index. It displays as its CREATE INDEX; names are quoted as they are there.
#[derive(Clone)]
pub(crate) struct IndexDefinition {
    pub(crate) unique: bool,
    pub(crate) name: String,
    /// True: of a partitioned table, without its partitions.
    pub(crate) is_only: bool,
    pub(crate) table: String,
    /// What follows USING: method, keys and condition.
    pub(crate) body: String,
}

impl IndexDefinition {
    pub(crate) fn of(index: &Index) -> Option<Self> {
        let (_, rest) = index.definition.split_once("INDEX ")?;
        let (name, rest) = rest.split_at(outside_quotes(rest, " ON ")?);
        let only = rest.strip_prefix(" ON ONLY ");
        let rest = only.or(rest.strip_prefix(" ON "))?;
        let (table, rest) = rest.split_at(outside_quotes(rest, " USING ")?);
        let [name, table, body] = [name, table, rest.strip_prefix(" USING ")?].map(str::to_owned);
        Some(Self { unique: index.unique, name, is_only: only.is_some(), table, body })
    }

    /// The index with a part of its definition changed. One that cannot be read stays as it is.
    pub(crate) fn edited(index: &Index, edit: impl FnOnce(&mut Self)) -> Index {
        let Some(mut read) = Self::of(index) else { return index.clone() };
        edit(&mut read);
        Index { definition: read.to_string(), ..*index }
    }

    /// True when two differ in their names and tables only.
    pub(crate) fn are_alike(one: &Index, other: &Index) -> bool {
        one.unique == other.unique && Self::of(one).map(|read| read.body) == Self::of(other).map(|read| read.body)
    }

    /// The names of its keys, up to the first that has brackets.
    pub(crate) fn columns(&self) -> impl Iterator<Item = &str> {
        let keys = self.body.split_once('(').map_or("", |(_, keys)| keys);
        keys.split(')').next().unwrap_or(keys).split(',').map(str::trim)
    }
}

impl Display for IndexDefinition {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (unique, only) = (if self.unique { "UNIQUE " } else { "" }, if self.is_only { "ONLY " } else { "" });
        write!(formatter, "CREATE {unique}INDEX {} ON {only}{} USING {}", self.name, self.table, self.body)
    }
}

/// Which rows a constraint checks, and when.
pub(crate) struct Checking<'a> {
    /// The definition without NOT VALID.
    pub(crate) validated: &'a str,
    /// False: rows that were there before it have not been checked.
    pub(crate) is_valid: bool,
    /// The definition from ` DEFERRABLE` on.
    pub(crate) deferral: Option<&'a str>,
}

impl<'a> Checking<'a> {
    pub(crate) fn of(definition: &'a str) -> Self {
        let validated = definition.trim_end_matches(" NOT VALID");
        let deferral = definition.find(" DEFERRABLE").map(|at| &definition[at..]);
        Self { validated, is_valid: validated == definition, deferral }
    }
}

/// What a domain adds to its base type.
pub(crate) struct Domain<'a> {
    pub(crate) base: &'a str,
    pub(crate) not_null: bool,
    /// By NOT NULL or a CHECK.
    pub(crate) is_checked: bool,
    pub(crate) has_default: bool,
}

impl Catalog {
    /// `None` for any other type.
    pub(crate) fn domain(&self, name: &str) -> Option<Domain<'_>> {
        let text = self.object("type", name)?.strip_prefix("domain ")?;
        let base = &text[..outside_quotes(text, " ").unwrap_or(text.len())];
        let not_null = text.to_lowercase().contains(" not null");
        let is_checked = not_null || text.contains(" CHECK ");
        Some(Domain { base, not_null, is_checked, has_default: text.contains(" default ") })
    }

    /// True for a composite type, and for that of a table's rows.
    pub(crate) fn is_composite(&self, name: &str) -> bool {
        self.object("type", name).is_some_and(|text| text.starts_with("composite "))
            || self.schema.tables.contains_key(name)
    }

    /// The values of an enum, quoted.
    pub(crate) fn labels(&self, name: &str) -> Option<Vec<&str>> {
        Some(self.object("type", name)?.strip_prefix("enum ")?.split(", ").collect())
    }

    /// `None` unless it is known how the sequence counts.
    pub(crate) fn sequence(&self, name: &str) -> Option<Sequence<'_>> {
        let words: Vec<&str> = self.object("sequence", name)?.split(' ').collect();
        let [data_type, "start", start, "by", by, "from", min, "to", max, "cache", cache, ..] = words[..] else {
            return None;
        };
        Some(Sequence { data_type, start, by, min, max, cache, cycles: words.ends_with(&["cycle"]) })
    }
}

/// How a sequence counts. It displays as the catalog has it.
#[derive(Clone, Copy)]
pub(crate) struct Sequence<'a> {
    pub(crate) data_type: &'a str,
    start: &'a str,
    by: &'a str,
    min: &'a str,
    max: &'a str,
    cache: &'a str,
    cycles: bool,
}

impl<'a> Sequence<'a> {
    /// Without any option.
    pub(crate) fn plain(data_type: &'a str) -> Self {
        Self { data_type, start: "1", by: "1", min: "1", max: bounds(data_type)[1], cache: "1", cycles: false }
    }

    /// As statements say it, without its type.
    pub(crate) fn options(self) -> String {
        let Self { start, by, min, max, cache, .. } = self;
        let cycle = if self.cycles { "CYCLE" } else { "NO CYCLE" };
        format!("START WITH {start} INCREMENT BY {by} MINVALUE {min} MAXVALUE {max} CACHE {cache} {cycle}")
    }

    /// Its definition after ALTER SEQUENCE with these words; `None` when they say something else.
    pub(crate) fn altered(self, change: &str) -> Option<String> {
        let change = change.to_lowercase();
        let mut after = self;
        let mut words = change.split_whitespace().filter(|word| *word != "with" && *word != "by");
        while let Some(word) = words.next() {
            match (word, if word == "cycle" { "" } else { words.next()? }) {
                ("as", "int" | "int4") => after.retype("integer"),
                ("as", "int8") => after.retype("bigint"),
                ("as", "int2") => after.retype("smallint"),
                ("as", data_type) => after.retype(data_type),
                // Below zero, other bounds are the usual ones.
                (_, value) if value.starts_with('-') => return None,
                ("start", value) => after.start = value,
                ("increment", value) => after.by = value,
                ("minvalue", value) => after.min = value,
                ("maxvalue", value) => after.max = value,
                ("cache", value) => after.cache = value,
                ("cycle", _) => after.cycles = true,
                ("no", "cycle") => after.cycles = false,
                ("no", "minvalue") => after.min = "1",
                ("no", "maxvalue") => after.max = bounds(after.data_type)[1],
                _ => return None,
            }
        }
        Some(after.to_string())
    }

    /// A bound that was the old type's becomes the new one's.
    fn retype(&mut self, data_type: &'a str) {
        if self.max == bounds(self.data_type)[1] {
            self.max = bounds(data_type)[1];
        }
        self.data_type = data_type;
    }
}

impl Display for Sequence<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { data_type, start, by, min, max, cache, cycles } = self;
        let cycle = if *cycles { " cycle" } else { "" };
        write!(formatter, "{data_type} start {start} by {by} from {min} to {max} cache {cache}{cycle}")
    }
}

/// The lowest and the highest value of an integer type, as SQL.
pub(crate) fn bounds(data_type: &str) -> [&'static str; 2] {
    match data_type {
        "smallint" => ["(-32768)", "32767"],
        "integer" => ["(-2147483648)", "2147483647"],
        _ => ["(-9223372036854775807 - 1)", "9223372036854775807"],
    }
}
