//! Marks an `ADD COLUMN` of PostgreSQL as the copy of another column, so that a publication that lists the original lists the copy too.
//!
//! As with a [guard](crate::guard), the SQL itself has the mark, and the mark never changes.

use crate::quote;
use crate::token::tokens;
use lockstep_core::Engine;

const HEAD: &str = "/* lockstep copies ";

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ColumnCopy {
    /// The table with its schema, as SQL.
    pub table: String,
    /// Name of the existing column.
    pub source: String,
    /// Name of the new column.
    pub copy: String,
}

impl ColumnCopy {
    /// The statement with the mark. A name that would begin or end a comment gets none.
    #[must_use]
    pub fn mark(&self, statement: String) -> String {
        let [source, copy] = [&self.source, &self.copy].map(|name| quote(Engine::Postgres, name));
        let names = format!("{}.{source} to {copy}", self.table);
        if names.contains("/*") || names.contains("*/") {
            statement
        } else {
            format!("{statement} {HEAD}{names} */")
        }
    }

    /// The marks in a statement, including those inside a block.
    pub fn marked_in(sql: &str) -> impl Iterator<Item = Self> {
        sql.split(HEAD).skip(1).filter_map(|rest| {
            let names = tokens(Engine::Postgres, rest.split_once("*/")?.0);
            let [schema, _, table, _, source, _, copy] = &names[..] else { return None };
            Some(Self {
                table: format!("{}.{}", schema.text, table.text),
                source: source.name()?,
                copy: copy.name()?,
            })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::ColumnCopy;

    #[test]
    fn a_name_stays_inside_its_mark() {
        let of = |name: &str| ColumnCopy { table: r#""a"."b""#.into(), source: name.into(), copy: "to".into() };
        assert_eq!(Vec::from_iter(ColumnCopy::marked_in(&of("x\"; y").mark("SQL".into()))), [of("x\"; y")]);
        assert_eq!(of("*/ DROP").mark("SQL".into()), "SQL");
    }
}
