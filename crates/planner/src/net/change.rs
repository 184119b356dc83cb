//! What one clause does to a table or a column.

use super::clause::{Action, Attribute, Clause};
use super::identity::{Id, Identities};
use crate::catalog::Catalog;
use lockstep_core::schema::Column;

/// As [`Clause`]. The name in a rename has no schema.
pub(super) struct Change {
    /// The table or the column.
    pub(super) subject: Id,
    /// The name that the catalog has for the table at that moment.
    pub(super) table_name: String,
    /// That of the column among those of its table.
    pub(super) position: Option<usize>,
    pub(super) action: Action,
    pub(super) sets: Option<Attribute>,
    pub(super) has_options: bool,
    /// The column before the statement, and as the fold has left it.
    pub(super) before: Option<Column>,
    pub(super) after: Option<Column>,
}

impl Change {
    /// `catalog` is the one before the statement.
    pub(super) fn of(clause: &Clause, catalog: &Catalog, identities: &mut Identities) -> Self {
        let table = identities.table(&clause.table);
        identities[table].is_new |= catalog.is_created_here(&clause.table);
        let subject = clause.column.as_ref().map_or(table, |column| identities.column(table, column));
        identities[subject].is_new |= clause.action == Action::Create || identities[table].is_new;
        let action = match &clause.action {
            Action::Rename(to) => Action::Rename(identities.own_name(identities[subject].table, to)),
            other => other.clone(),
        };
        let before = identities.definition(subject, catalog).cloned();
        let mut columns = catalog.schema.tables.get(&clause.table).into_iter().flat_map(|known| &known.columns);
        let position = columns.position(|known| Some(known) == before.as_ref());
        Self {
            subject,
            position,
            table_name: clause.table.clone(),
            action,
            sets: clause.sets,
            has_options: clause.has_options,
            before,
            after: None,
        }
    }

    /// `catalog` is the one after the statement.
    pub(super) fn note_result(&mut self, catalog: &Catalog, identities: &Identities) {
        self.after = identities.definition(self.subject, catalog).cloned();
    }

    pub(super) fn has_other_type(&self) -> bool {
        self.is(|old, new| old.data_type != new.data_type)
    }

    /// True when it changes more than the column's name, default and nullability.
    pub(super) fn is_redefined(&self) -> bool {
        self.has_other_type() || self.is(|old, new| old.generated != new.generated || old.options != new.options)
    }

    pub(super) fn allows_null(&self) -> bool {
        self.is(|old, new| !old.nullable && new.nullable)
    }

    pub(super) fn forbids_null(&self) -> bool {
        self.is(|old, new| old.nullable && !new.nullable)
    }

    pub(super) fn sets_default(&self) -> bool {
        self.is(|old, new| new.default.is_some() && old.default != new.default)
    }

    fn is(&self, compare: impl Fn(&Column, &Column) -> bool) -> bool {
        self.before.as_ref().zip(self.after.as_ref()).is_some_and(|(old, new)| compare(old, new))
    }
}
