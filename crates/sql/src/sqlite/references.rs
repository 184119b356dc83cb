//! The `REFERENCES` clause of a foreign key.

use super::text::names_of;
use crate::token::{Reader, Token};
use lockstep_core::schema::Constraint;

/// What a foreign key points at.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct References {
    pub parent: String,
    /// None for the parent's primary key.
    pub columns: Vec<String>,
    /// In lower case, e.g. `set null`.
    pub on_update: String,
    pub on_delete: String,
}

impl References {
    /// Each clause REFERENCES of a statement.
    pub fn all_in(tokens: &[Token]) -> impl Iterator<Item = Self> {
        (0..tokens.len()).filter_map(|at| Self::read(&mut Reader::new(&tokens[at..])))
    }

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
        Some(Self { parent, columns, on_update: update.to_owned(), on_delete: delete.to_owned() })
    }

    /// As the catalog has it.
    pub fn definition(&self) -> String {
        let Self { parent, columns, on_update, on_delete } = self;
        format!(
            "references {parent} ({}) on update {on_update} on delete {on_delete} match none",
            columns.join(", ")
        )
    }

    /// `None` for a constraint of another kind. The catalog has the names without quotes, so this reads from the end, where only
    /// keywords stand.
    pub fn of(constraint: &Constraint) -> Option<Self> {
        let (head, actions) = constraint.definition.strip_prefix("references ")?.rsplit_once(") on update ")?;
        let (on_update, on_delete) = actions.rsplit_once(" match ")?.0.split_once(" on delete ")?;

        // The name of a column may have brackets of its own, and so may that of the parent.
        let is_balanced =
            |(at, _): &(usize, &str)| head[at + 2..].matches('(').count() == head[at + 2..].matches(')').count();
        let at = head.rmatch_indices(" (").find(is_balanced).map(|(at, _)| at).or_else(|| head.rfind(" ("))?;
        let (parent, columns) = (&head[..at], &head[at + 2..]);
        // Both sides have the same number of columns.
        let columns = columns.splitn(constraint.columns.len(), ", ").filter(|column| !column.is_empty());
        Some(Self {
            parent: parent.to_owned(),
            columns: columns.map(str::to_owned).collect(),
            on_update: on_update.to_owned(),
            on_delete: on_delete.to_owned(),
        })
    }
}
