//! What a column's options say.

use lockstep_core::schema::Column;
use std::fmt::{self, Display};

const COLLATE: &str = "collate ";
const IDENTITY: &str = "identity ";

/// A column beyond its type, its default and NULL.
pub(crate) struct Attributes<'a> {
    /// Unless it is the usual one.
    pub(crate) collation: Option<&'a str>,
    /// The expression from which it is computed, and true when the result is stored.
    pub(crate) generated: Option<(&'a str, bool)>,
    /// PostgreSQL.
    pub(crate) identity: Option<Generation>,
    /// MariaDB, MySQL and SQLite.
    pub(crate) auto_increment: bool,
    /// MariaDB and MySQL: what the server writes into it on every update.
    pub(crate) on_update: Option<&'a str>,
    /// SQLite's action for a value that a constraint of the column rejects.
    pub(crate) on_conflict: Option<&'a str>,
    /// MariaDB: its own check, in brackets.
    pub(crate) check: Option<&'a str>,
    /// MariaDB and MySQL: `SELECT *` leaves it out.
    pub(crate) invisible: bool,
    /// MySQL: the spatial reference system of all its values.
    pub(crate) srid: Option<&'a str>,
}

impl<'a> Attributes<'a> {
    pub(crate) fn of(column: &'a Column) -> Self {
        let option =
            |name: &str| column.options.iter().find_map(|option| option.strip_prefix(name)).map(str::trim);
        let generated = column.generated.as_deref().and_then(|text| text.rsplit_once(' '));
        Self {
            collation: option(COLLATE),
            generated: generated.map(|(expression, kept)| (expression, kept == "stored")),
            identity: option(IDENTITY).and_then(Generation::read),
            auto_increment: option("auto_increment").or(option("autoincrement")).is_some(),
            on_update: option("on update"),
            on_conflict: option("on conflict"),
            check: option("check"),
            invisible: option("invisible").is_some(),
            srid: option("srid"),
        }
    }
}

/// When an identity gives its number. It displays as SQL.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Generation {
    /// Clients may not write the column.
    Always,
    ByDefault,
}

impl Generation {
    pub(crate) fn of(is_always: bool) -> Self {
        if is_always { Self::Always } else { Self::ByDefault }
    }

    pub(crate) fn read(text: &str) -> Option<Self> {
        [Self::Always, Self::ByDefault].into_iter().find(|known| text.eq_ignore_ascii_case(known.words()))
    }

    /// As the catalog and messages have it.
    pub(crate) fn words(self) -> &'static str {
        if self == Self::Always { "always" } else { "by default" }
    }
}

impl Display for Generation {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.words().to_uppercase())
    }
}

pub(crate) fn set_collation(column: &mut Column, collation: Option<&str>) {
    set(column, COLLATE, collation);
}

pub(crate) fn set_identity(column: &mut Column, identity: Option<Generation>) {
    set(column, IDENTITY, identity.map(Generation::words));
}

fn set(column: &mut Column, name: &str, value: Option<&str>) {
    column.options.retain(|option| !option.starts_with(name));
    column.options.extend(value.map(|value| format!("{name}{value}")));
}

/// The clause that defines a computed column.
pub(crate) fn generated_clause((expression, is_stored): (impl Display, bool)) -> String {
    format!("GENERATED ALWAYS AS ({expression}) {}", if is_stored { "STORED" } else { "VIRTUAL" })
}
