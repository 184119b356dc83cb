//! Short statements on a table, written from its name.

use crate::fold::postgres::lookup::Reach;
use crate::fold::postgres::name::Name;
use crate::name::quote;
use std::fmt::Display;

impl Name {
    pub(crate) fn alter(&self, change: impl Display) -> String {
        format!("ALTER TABLE {} {change}", self.sql())
    }

    pub(crate) fn alter_column(&self, column: &str, change: impl Display) -> String {
        self.alter(format!("ALTER COLUMN {} {change}", quote(column)))
    }

    /// With [`Reach::Only`], partitions and heirs stay as they are.
    pub(crate) fn alter_column_within(&self, reach: Reach, column: &str, change: impl Display) -> String {
        match reach {
            Reach::Descendants => self.alter_column(column, change),
            Reach::Only => format!("ALTER TABLE ONLY {} ALTER COLUMN {} {change}", self.sql(), quote(column)),
        }
    }

    pub(crate) fn set_default(&self, column: &str, default: &str) -> String {
        self.alter_column(column, format!("SET DEFAULT {default}"))
    }

    pub(crate) fn drop_default(&self, column: &str) -> String {
        self.alter_column(column, "DROP DEFAULT")
    }

    pub(crate) fn rename_column(&self, from: &str, to: &str) -> String {
        self.alter(format!("RENAME COLUMN {} TO {}", quote(from), quote(to)))
    }

    pub(crate) fn add_constraint(&self, name: &str, definition: impl Display) -> String {
        self.alter(format!("ADD CONSTRAINT {} {definition}", quote(name)))
    }

    pub(crate) fn drop_constraint(&self, name: &str) -> String {
        self.alter_part("DROP CONSTRAINT", name)
    }

    pub(crate) fn rename_constraint(&self, from: &str, to: &str) -> String {
        self.alter(format!("RENAME CONSTRAINT {} TO {}", quote(from), quote(to)))
    }

    /// Of the index of this name.
    pub(crate) fn rename_index(&self, to: &str) -> String {
        format!("ALTER INDEX {} RENAME TO {}", self.sql(), quote(to))
    }

    /// `words name ON table`, e.g. with `DROP TRIGGER`.
    pub(crate) fn on_table(&self, words: &str, name: &str) -> String {
        format!("{words} {} ON {}", quote(name), self.sql())
    }

    /// `ALTER TABLE ... words name`, e.g. with `DROP COLUMN`.
    pub(crate) fn alter_part(&self, words: &str, name: &str) -> String {
        self.alter(format!("{words} {}", quote(name)))
    }
}
