//! The type affinities.

use lockstep_core::schema::Column;

/// What a column converts values to. SQLite's manual has the rules under "type affinity".
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Affinity {
    Integer,
    Text,
    Blob,
    Real,
    Numeric,
}

impl Affinity {
    /// That of its declared type.
    pub fn of(column: &Column) -> Self {
        Self::of_type(&column.data_type)
    }

    /// That of a declared type, which may be empty.
    pub fn of_type(name: &str) -> Self {
        let name = name.to_lowercase();
        let has = |words: &[&str]| words.iter().any(|word| name.contains(word));
        match () {
            () if has(&["int"]) => Self::Integer,
            () if has(&["char", "clob", "text"]) => Self::Text,
            () if has(&["blob"]) || name.is_empty() => Self::Blob,
            () if has(&["real", "floa", "doub"]) => Self::Real,
            () => Self::Numeric,
        }
    }

    /// The type that `CREATE TABLE ... AS` declares for it, as the catalog has it.
    pub fn declared_type(self) -> &'static str {
        match self {
            Self::Integer => "int",
            Self::Text => "text",
            Self::Blob => "",
            Self::Real => "real",
            Self::Numeric => "num",
        }
    }
}
