//! Values for a column, as SQL. They are the same in every run.

use super::ReleaseView;
use super::definition::{checks_of, constants, strings_after, words};
use lockstep_core::Engine;
use lockstep_core::schema::{Column, Table};
use lockstep_sql::{Kind, literal, unquoted};
use std::hash::{DefaultHasher, Hash, Hasher as _};

/// Constants of one column's checks and type that are tried.
const CONSTANTS_MAX: usize = 12;

/// The longest text that is generated.
const TEXT_CHARS_MAX: usize = 2_000;

/// The highest number that a generated row has, apart from the limits of types and checks.
pub(super) const NUMBER_MAX: usize = 900;

/// Rows of [`Variant::Lasting`] that have different values.
pub(super) const LASTING_ROWS_MAX: usize = 750;

/// Which of the generated rows of a table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Variant {
    /// A release inserts it.
    Inserted,
    /// A release updates another row to its values.
    Updated,
    /// It exists before the upgrade, with the constants that the files look for.
    Matching,
    /// It exists before the upgrade.
    Ordinary,
    /// It exists before the upgrade, with NULL where both releases allow that.
    Sparse,
    /// A release inserts it between two steps, and commits.
    Lasting { number: usize, is_sparse: bool },
}

impl Variant {
    /// True for a row that is committed.
    pub(super) fn is_stored(self) -> bool {
        self >= Self::Matching
    }

    pub(super) fn is_sparse(self) -> bool {
        matches!(self, Self::Sparse | Self::Lasting { is_sparse: true, .. })
    }

    /// From 1 to 9.
    fn digit(self) -> usize {
        match self {
            Self::Inserted => 1,
            Self::Updated => 2,
            Self::Matching => 3,
            Self::Ordinary => 4,
            Self::Sparse => 5,
            Self::Lasting { number, .. } => number % 9 + 1,
        }
    }
}

pub(super) fn hash(value: impl Hash) -> usize {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish() as usize
}

/// A column in the schema of one release.
#[derive(Clone, Copy)]
pub(super) struct Values<'a> {
    pub(super) release: ReleaseView<'a>,
    pub(super) table_name: &'a str,
    pub(super) table: &'a Table,
    pub(super) column: &'a Column,
}

impl<'a> Values<'a> {
    /// The same column in the schema of the other release.
    pub(super) fn counterpart(self) -> Option<Self> {
        let release = self.release.other();
        let table = release.schema().tables.get(self.table_name)?;
        let column = table.columns.iter().find(|column| column.name == self.column.name)?;
        Some(Self { release, table, column, ..self })
    }

    fn engine(self) -> Engine {
        self.release.engine()
    }

    /// The definition of its type, if that is the user's; else the type's name.
    fn type_definition(self) -> &'a String {
        let types = self.release.schema().objects.get("type");
        types.and_then(|types| types.get(&self.column.data_type)).unwrap_or(&self.column.data_type)
    }

    fn base_type(self) -> &'a str {
        let mut name = &self.column.data_type;
        while let Some(domain) = self.release.facts().domains.get(name) {
            name = &domain.base;
        }
        name
    }

    fn labels(self) -> Vec<String> {
        let definition = self.type_definition();
        let is_enum = ["enum ", "enum(", "set("].iter().any(|start| definition.starts_with(start));
        if is_enum { constants(self.engine(), definition, Kind::Text) } else { Vec::new() }
    }

    fn is_text(self) -> bool {
        let name = self.base_type().to_lowercase();
        ["char", "text"].iter().any(|word| name.contains(word)) && !name.ends_with(']') && self.labels().is_empty()
    }

    fn is_json(self) -> bool {
        let is_checked = |check: &&String| words(self.engine(), check).contains("json_valid");
        matches!(self.base_type(), "json" | "jsonb")
            || checks_of(self.engine(), self.table, &self.column.name).iter().any(is_checked)
    }

    /// The numbers in the parentheses of its type.
    fn sizes(self) -> Vec<usize> {
        let numbers = constants(self.engine(), self.base_type(), Kind::Number);
        numbers.iter().filter_map(|number| number.parse().ok()).collect()
    }

    /// The first choice. Where the files convert a text to another type, it is a value of that type.
    pub(super) fn typical(self, variant: Variant) -> String {
        let counterpart = self.counterpart();
        if let Some(other) = counterpart.filter(|other| self.is_text() && !other.is_text()) {
            return other.of_own_type(variant);
        }
        let (labels, others) = (self.labels(), counterpart.map(Self::labels).unwrap_or_default());
        let shared = Vec::from_iter(labels.iter().filter(|label| others.contains(label)));
        let sought = || self.sought().into_iter().find(|one| self.is_text() || labels.contains(one));
        match (variant == Variant::Matching && !self.is_json()).then(sought).flatten() {
            Some(sought) => sought,
            None if shared.is_empty() => self.of_own_type(variant),
            None => shared[variant.digit() % shared.len()].clone(),
        }
    }

    /// The strings that the files compare it with, or look up in it.
    fn sought(self) -> Vec<String> {
        let statements = self.release.files().iter();
        Vec::from_iter(statements.flat_map(|sql| strings_after(self.engine(), sql, &self.column.name)))
    }

    fn of_own_type(self, variant: Variant) -> String {
        let (engine, small) = (self.engine(), variant.digit());
        let (name, labels, sizes) = (self.base_type().to_lowercase(), self.labels(), self.sizes());
        let first_word =
            name.split([' ', '(']).next().and_then(|word| word.rsplit('.').next()).unwrap_or_default();
        let (number, year) = match variant {
            Variant::Lasting { number, .. } => {
                let is_byte = matches!(first_word, "tinyint" | "inet" | "cidr" | "inet4");
                // Downward, because a counter goes on above the highest key.
                (if is_byte { 20 - number % 20 } else { NUMBER_MAX - number }, 2002 + number / 9 % 20)
            }
            // It fits the smallest integer, and differs between variants and between most columns.
            _ => (20 + 5 * (hash(&self.column.name) % 20) + small, 2001),
        };
        let text = match (first_word, &sizes[..]) {
            _ if !labels.is_empty() => return labels[small % labels.len()].clone(),
            _ if name.ends_with("[]") => "{}".to_owned(),
            _ if self.is_json() => self.json(number),
            ("boolean" | "bool", _) | ("tinyint", [1]) => return (small % 2 == 1).to_string(),
            ("bit", _) => return format!("b'{}'", small % 2),
            ("blob", _) if engine == Engine::Sqlite => return format!("x'3{small}'"),
            ("point" | "geometry", _) if lockstep_sql::is_mysql(engine) => return format!("POINT(1, {small})"),
            ("geometry" | "geography", _) => format!("POINT(1 {small})"),
            ("point", _) => format!("(1,{small})"),
            ("uuid", _) => format!("00000000-0000-4000-8000-{number:012}"),
            ("timestamp" | "datetime", _) => format!("{year}-02-0{small} 04:05:06"),
            ("date", _) => format!("{year}-02-0{small}"),
            ("time", _) => format!("04:05:0{small}"),
            ("year", _) => format!("200{small}"),
            ("inet" | "cidr" | "inet4", _) => format!("192.0.2.{number}"),
            ("macaddr", _) => format!("02:00:00:00:00:0{small}"),
            ("hstore", _) => format!("a=>{number}"),
            ("vector" | "halfvec", _) => {
                format!("[{}]", vec!["1"; sizes.first().map_or(1, |size| *size)].join(","))
            }
            ("numeric" | "decimal", [digits, scale]) if digits == scale => format!("0.{small}"),
            ("numeric" | "decimal", [digits, scale]) if *digits < scale + 3 => small.to_string(),
            (_, [..3]) if self.is_text() || first_word.ends_with("binary") => small.to_string(),
            _ if first_word.ends_with("range") => "empty".to_owned(),
            _ => number.to_string(),
        };
        literal(engine, &text)
    }

    fn json(self, number: usize) -> String {
        let mut keys = Vec::from_iter(self.sought().iter().map(|key| unquoted(key).replace("$.", "")));
        keys.retain(|key| key.chars().all(|letter| letter.is_alphanumeric() || letter == '_'));
        keys.push("a".to_owned());
        let members = Vec::from_iter(keys.iter().map(|key| format!("\"{key}\": \"{number}\"")));
        format!("{{{}}}", members.join(", "))
    }

    /// Values near the constants of its type, its checks and the bounds of its partitions.
    pub(super) fn boundaries(self) -> Vec<String> {
        let engine = self.engine();
        let mut definitions = checks_of(engine, self.table, &self.column.name);
        definitions.extend(Some(self.type_definition()).filter(|definition| definition.contains("CHECK")));
        let partition_key = self.table.options.get("partition by");
        if partition_key.is_some_and(|key| words(engine, key).contains(&self.column.name.to_lowercase())) {
            let tables = self.release.schema().tables.values();
            let partitions = tables.filter(|table| table.parents().any(|parent| parent == self.table_name));
            definitions
                .extend(partitions.filter_map(|table| table.options.get("partition for")).chain(partition_key));
        }

        let mut values = self.labels();
        for definition in definitions {
            values.extend(constants(engine, definition, Kind::Text));
            let numbers = constants(engine, definition, Kind::Number);
            for number in numbers.iter().filter_map(|number| number.parse::<i64>().ok()) {
                let near = [number, number.saturating_add(1), number.saturating_sub(1)];
                values.extend(near.into_iter().map(|number| match usize::try_from(number) {
                    Ok(length @ ..=TEXT_CHARS_MAX) if self.is_text() => literal(engine, &"a".repeat(length)),
                    _ => literal(engine, &number.to_string()),
                }));
            }
        }
        // The first and the last stay: labels are added at the end.
        if values.len() > CONSTANTS_MAX {
            values.drain(CONSTANTS_MAX / 2..values.len() - CONSTANTS_MAX / 2);
        }
        values
    }

    /// True when the other release's column holds other values: it has another type or character set.
    pub(super) fn is_retyped(self) -> bool {
        self.counterpart().is_some_and(|other| {
            self.base_type() != other.base_type() || (self.is_text() && self.collation() != other.collation())
        })
    }

    /// On MariaDB and MySQL, where it implies the character set.
    fn collation(self) -> Option<&'a str> {
        let own = self.column.options.iter().find_map(|option| option.strip_prefix("collate "));
        let of_table = self.table.options.get("collation").map(String::as_str);
        own.or(of_table).filter(|_| lockstep_sql::is_mysql(self.engine()))
    }

    /// Values that a narrower type or character set would not hold.
    pub(super) fn limits(self) -> Vec<String> {
        let (name, sizes) = (self.base_type().to_lowercase(), self.sizes());
        let of_counterpart =
            self.counterpart().filter(|other| other.is_text()).map(Self::sizes).unwrap_or_default();
        let mut values = match (&sizes[..], &of_counterpart[..]) {
            ([length @ ..=TEXT_CHARS_MAX], _) if self.is_text() => vec!["1".repeat(*length)],
            ([], [shorter @ ..TEXT_CHARS_MAX]) if self.is_text() => vec!["1".repeat(shorter + 1)],
            _ => Vec::from_iter(name.starts_with("bigint").then(|| "5000000000".to_owned())),
        };
        // SQLite's types limit nothing.
        if self.is_retyped() && self.engine() != Engine::Sqlite {
            values.extend(self.limit_of_type(&name, &sizes));
        }
        values.iter().map(|value| literal(self.engine(), value)).collect()
    }

    fn limit_of_type(self, name: &str, sizes: &[usize]) -> Option<String> {
        let largest = |bits: u32| ((1_u64 << (bits - u32::from(!name.contains("unsigned")))) - 1).to_string();
        Some(match (name.split([' ', '(']).next()?, sizes) {
            _ if self.is_text() && self.collation().is_some() => "\u{1F600}".to_owned(),
            _ if name.ends_with("[]") => return None,
            ("tinyint", [1]) => return None,
            ("tinyint", _) => largest(8),
            ("smallint", _) => largest(16),
            ("mediumint", _) => largest(24),
            ("int" | "integer", _) => largest(32),
            ("numeric" | "decimal", [digits, scale]) => {
                format!("0{}.{}", "1".repeat(digits.saturating_sub(*scale)), "1".repeat(*scale))
            }
            ("numeric" | "double", []) => "1.23456789012".to_owned(),
            ("timestamp" | "datetime", _) => "2001-02-03 04:05:06.123456".to_owned(),
            _ => return None,
        })
    }

    /// What is tried until the table takes the row, the likeliest first.
    pub(super) fn candidates(self, variant: Variant) -> Vec<String> {
        let (small, typical) = (variant.digit(), self.typical(variant));
        let word = format!("ab{}", char::from(b'a' + small as u8));
        let others = match self.base_type() {
            _ if self.is_json() => vec!["[]".to_owned()],
            _ if self.is_text() => {
                vec![word.to_uppercase(), format!("{word}@example.org"), format!("https://{word}.example"), word]
            }
            "inet" => vec![format!("192.0.2.{small}")],
            name if name.starts_with("timestamp") || name.starts_with("date") => vec![format!("2011-02-0{small}")],
            _ => Vec::from_iter(unquoted(&typical).parse::<u8>().ok().map(|_| small.to_string())),
        };
        let others = others.iter().map(|text| literal(self.engine(), text));
        self.listed(&typical, variant)
            .into_iter()
            .chain([typical])
            .chain(self.boundaries())
            .chain(others)
            .collect()
    }

    /// One of the strings of `CHECK (column IN (...))`, unless the typical value is among them. SQLite's error may name no column.
    fn listed(self, typical: &String, variant: Variant) -> Option<String> {
        let list_of = |values: Self| {
            let checks = checks_of(self.engine(), values.table, &self.column.name);
            let check = checks.into_iter().find(|check| words(self.engine(), check).contains("in"))?;
            Some(constants(self.engine(), check, Kind::Text))
        };
        let (mut list, other) =
            (list_of(self).filter(|_| self.engine() == Engine::Sqlite)?, self.counterpart().and_then(list_of));
        list.retain(|one| other.as_ref().is_none_or(|other| other.contains(one)));
        (!list.is_empty() && !list.contains(typical)).then(|| list[variant.digit() % list.len()].clone())
    }
}
