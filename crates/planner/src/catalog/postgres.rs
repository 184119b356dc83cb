//! Indexes, constraints, types and sequences as PostgreSQL's introspection writes them.

use crate::catalog::Catalog;
use lockstep_core::Engine;
use lockstep_core::schema::{Constraint, Index};
use lockstep_sql::postgres::{
    self as sql, BaseType, ConstraintRule, CreateIndex, Deferral, Key, SequenceOption, Statement, TableAction,
};
use lockstep_sql::token::{Reader, tokens};
use std::fmt::{self, Display};

/// Where a text begins that is no part of a quoted name.
pub(crate) fn outside_quotes(text: &str, wanted: &str) -> Option<usize> {
    let is_outside = |at: &usize| text[..*at].matches('"').count().is_multiple_of(2);
    text.match_indices(wanted).map(|(at, _)| at).find(is_outside)
}

/// True when two definitions differ at most in white space, in the case of keywords, and in quotes that are not needed.
pub(crate) fn is_same_sql(one: &str, other: &str) -> bool {
    let values = |text| tokens(Engine::Postgres, text).into_iter().map(|token| token.value);
    values(one).eq(values(other))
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
        let tokens = tokens(Engine::Postgres, &index.definition);
        let mut rest = Reader::new(&tokens);
        rest.one_of(&["create unique index", "create index"])?;
        let name = rest.take(1).text();
        let is_only = rest.one_of(&["on only", "on"])? == "on only";
        let table = rest.take_until(&["using"]).text();
        Some(Self { unique: index.unique, name, is_only, table, body: rest.after("using")?.text() })
    }

    /// The index with a part of its definition changed. One that cannot be read stays as it is.
    pub(crate) fn edited(index: &Index, edit: impl FnOnce(&mut Self)) -> Index {
        let Some(mut read) = Self::of(index) else { return index.clone() };
        edit(&mut read);
        Index { definition: read.to_string(), ..*index }
    }

    /// True when two differ in their names and tables only.
    pub(crate) fn are_alike(one: &Index, other: &Index) -> bool {
        let both = Self::of(one).zip(Self::of(other));
        one.unique == other.unique && both.is_some_and(|(one, other)| is_same_sql(&one.body, &other.body))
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
    /// The definition without NOT VALID, NOT ENFORCED and its deferral.
    pub(crate) bare: &'a str,
    /// False: rows that were there before it have not been checked.
    pub(crate) is_valid: bool,
    /// False: it checks no row.
    pub(crate) is_enforced: bool,
    /// ` DEFERRABLE` or ` DEFERRABLE INITIALLY DEFERRED`.
    pub(crate) deferral: Option<&'a str>,
}

impl<'a> Checking<'a> {
    /// The server prints these clauses last, and in this order.
    pub(crate) fn of(definition: &'a str) -> Self {
        let validated = definition.trim_end_matches(" NOT VALID");
        let enforced = validated.trim_end_matches(" NOT ENFORCED");
        let deferrals = [Deferral::InitiallyDeferred, Deferral::InitiallyImmediate].map(Deferral::sql);
        let deferral = deferrals.into_iter().find(|deferral| enforced.ends_with(deferral));
        let bare = &enforced[..enforced.len() - deferral.map_or(0, str::len)];
        Self { validated, bare, is_valid: enforced == definition, is_enforced: enforced == validated, deferral }
    }
}

/// A primary key or a unique constraint as a statement has it; `None` for another constraint.
pub(crate) fn typed_key(constraint: &Constraint) -> Option<Key> {
    let statement = sql::parse(&format!("ALTER TABLE t ADD {}", constraint.definition));
    let Ok(Statement::AlterTable(mut alter)) = statement else { return None };
    match alter.actions.pop()? {
        TableAction::AddConstraint(sql::Constraint { rule: ConstraintRule::Key(key), .. }) => Some(key),
        _ => None,
    }
}

/// An index as a statement has it.
pub(crate) fn typed_index(index: &Index) -> Option<CreateIndex> {
    if let Statement::CreateIndex(create) = sql::parse(&index.definition).ok()? { Some(*create) } else { None }
}

/// True for a key `WITHOUT OVERLAPS`. Its index is no unique B-tree, and cannot be built online.
pub(crate) fn is_temporal_key(definition: &str) -> bool {
    !definition.starts_with("CHECK") && outside_quotes(definition, " WITHOUT OVERLAPS)").is_some()
}

impl Catalog {
    /// False when some table may have indexes and constraints that the schema lacks.
    pub(crate) fn knows_all_tables(&self) -> bool {
        self.is_complete && self.formless.is_empty()
    }

    /// True for a composite type, and for that of a table's rows.
    pub(crate) fn is_composite(&self, name: &str) -> bool {
        self.object("type", name).is_some_and(|text| text.starts_with("composite "))
            || self.schema.tables.contains_key(name)
    }

    /// The values of an enum, quoted.
    pub(crate) fn labels(&self, name: &str) -> Option<Vec<&str>> {
        let list = lockstep_sql::tokens(Engine::Postgres, self.object("type", name)?.strip_prefix("enum ")?);
        Some(list.map(|token| token.text).filter(|text| *text != ",").collect())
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

    /// Its definition with these options; `None` when that is not known.
    pub(crate) fn altered(mut self, options: &'a [SequenceOption]) -> Option<String> {
        // Below zero, other bounds are the usual ones.
        let positive = |number: &'a String| Some(number.as_str()).filter(|number| !number.starts_with('-'));
        for option in options {
            match option {
                SequenceOption::Type(data_type) => {
                    let BaseType::BuiltIn(integer) = &data_type.base else { return None };
                    self = self.retyped(integer);
                }
                SequenceOption::Start(start) => self.start = positive(start)?,
                SequenceOption::Increment(by) => self.by = positive(by)?,
                SequenceOption::Minimum(Some(min)) => self.min = positive(min)?,
                SequenceOption::Minimum(None) => self.min = "1",
                SequenceOption::Maximum(Some(max)) => self.max = positive(max)?,
                SequenceOption::Maximum(None) => self.max = bounds(self.data_type)[1],
                SequenceOption::Cache(cache) => self.cache = positive(cache)?,
                SequenceOption::Cycle(cycles) => self.cycles = *cycles,
                SequenceOption::Restart | SequenceOption::Other => return None,
            }
        }
        Some(self.to_string())
    }

    /// A bound that was the old type's becomes the new one's.
    pub(crate) fn retyped(self, data_type: &'a str) -> Self {
        let max = if self.max == bounds(self.data_type)[1] { bounds(data_type)[1] } else { self.max };
        Self { data_type, max, ..self }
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
