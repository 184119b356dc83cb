//! The `REFERENCES` clause of a foreign key.

use super::text::names_of;
use crate::tokens::Reader;
use lockstep_core::schema::Constraint;

/// What a foreign key points at.
pub(crate) struct References {
    pub(crate) parent: String,
    /// None for the parent's primary key.
    pub(crate) columns: Vec<String>,
    /// What follows `on update`.
    pub(crate) actions: String,
}

impl References {
    /// Reads the clause REFERENCES.
    pub(super) fn read(reader: &mut Reader<'_>) -> Option<Self> {
        reader.word("references").then_some(())?;
        let (parent, columns) = (reader.name()?, reader.group().map(names_of).unwrap_or_default());
        let (mut update, mut delete) = ("no action", "no action");
        while let Some(clause) = reader.one_of(&["on update", "on delete", "match"]) {
            match (clause, reader.one_of(&["set null", "set default", "no action", "cascade", "restrict"])) {
                ("on update", action) => update = action?,
                ("on delete", action) => delete = action?,
                // SQLite reads MATCH and ignores it.
                _ => drop(reader.name()?),
            }
        }
        Some(Self { parent, columns, actions: format!("{update} on delete {delete} match none") })
    }

    /// As the catalog has it.
    pub(crate) fn definition(&self) -> String {
        format!("references {} ({}) on update {}", self.parent, self.columns.join(", "), self.actions)
    }

    /// `None` for a constraint of another kind.
    pub(crate) fn of(constraint: &Constraint) -> Option<Self> {
        let (head, actions) = constraint.definition.strip_prefix("references ")?.rsplit_once(") on update ")?;
        let (parent, columns) = head.rsplit_once(" (")?;
        let columns = columns.split(", ").filter(|column| !column.is_empty()).map(str::to_owned).collect();
        Some(Self { parent: parent.to_owned(), columns, actions: actions.to_owned() })
    }
}
