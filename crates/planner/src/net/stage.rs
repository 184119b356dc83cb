//! The operations that can move, and their ranks in the one order.

use super::change::Change;
use super::clause::Action;
use super::identity::{Id, Identities};
use super::operation::{Kind, Operation};
use lockstep_core::Engine;
use lockstep_sql::is_mysql;
use std::collections::BTreeSet;

/// The kinds of operations that can move.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    ColumnRename,
    TableRename,
    /// A view on new names, on MariaDB and MySQL.
    View,
    Widening,
    /// The end of a column, a unique key, a default or NULL, in a [crowded](Upgrade::crowded) table.
    Removal,
    /// A check of MariaDB or MySQL on a column that is replaced. The column could not be replaced under it.
    Check,
    /// A DELETE that follows a rename in its table. Before the rename, it could not wait for the old release.
    Delete,
}

impl Stage {
    /// Lower ranks come first. All follow the operations without a stage.
    pub(super) fn rank(self, engine: Engine) -> u8 {
        match self {
            // On MariaDB and MySQL, the new name is only a view until the finish.
            Self::TableRename if !is_mysql(engine) => 0,
            Self::ColumnRename => 1,
            Self::TableRename => 2,
            Self::View => 3,
            Self::Widening | Self::Removal | Self::Delete => 4,
            Self::Check => 5,
        }
    }

    /// One for each operation. `None`: it keeps its place.
    pub(super) fn of_all(engine: Engine, operations: &[Operation], identities: &Identities) -> Vec<Option<Self>> {
        let upgrade = Upgrade::of(engine, operations, identities);
        let stage = |(at, operation): (usize, &Operation)| match operation.kind {
            _ if !operation.statement.directives.is_empty() => None,
            Kind::Definition => upgrade.stage_of_definition(operation),
            Kind::Rows => upgrade.is_delete_after_rename(operation, &operations[..at]).then_some(Self::Delete),
            Kind::View => (is_mysql(engine) && mentions_any(operation, &upgrade.renamed)).then_some(Self::View),
            Kind::Code | Kind::Opaque => None,
        };
        operations.iter().enumerate().map(stage).collect()
    }
}

/// What the operations do to tables in use.
struct Upgrade<'a> {
    engine: Engine,
    identities: &'a Identities,
    /// The tables and columns that get another name.
    renamed: BTreeSet<Id>,
    /// The columns that get a copy, for another name or a wider type.
    replaced: BTreeSet<Id>,
    /// The tables with an operation that cannot run beside an unfinished removal.
    crowded: BTreeSet<Id>,
    /// SQLite's tables whose constraints change in place. The revert of a drop rebuilds the table as that drop has found it.
    edited: BTreeSet<Id>,
}

impl<'a> Upgrade<'a> {
    fn of(engine: Engine, operations: &[Operation], identities: &'a Identities) -> Self {
        let subjects = |is_meant: fn(&Action) -> bool| {
            let changes = operations.iter().flat_map(|operation| &operation.changes);
            changes.filter(move |change| is_meant(&change.action)).map(|change| change.subject)
        };
        let renames = operations.iter().filter_map(Operation::rename);
        let renamed = BTreeSet::from_iter(renames.map(|(id, _)| id).filter(|id| !identities[*id].is_new));
        let renamed_columns = renamed.iter().copied().filter(|id| identities[*id].table.is_some());
        let replaced = renamed_columns.chain(subjects(|action| *action == Action::Widen)).collect();

        let mut crowded = BTreeSet::from_iter(renamed.iter().map(|id| identities.table_of(*id)));
        if is_mysql(engine) {
            // A check takes a copy of the table, and the MODIFY that forbids NULL holds up a foreign key.
            crowded.extend(subjects(|action| matches!(action, Action::AddCheck | Action::AddForeignKey)));
        }
        let edited_table = |operation: &Operation| match &operation.changes[..] {
            [Change { subject, action: Action::AddCheck | Action::DropKey | Action::Loosen, .. }]
                if engine == Engine::Sqlite =>
            {
                Some(identities.table_of(*subject))
            }
            _ => None,
        };
        let edited = BTreeSet::from_iter(operations.iter().filter_map(edited_table));
        crowded.extend(&edited);
        Self { engine, identities, renamed, replaced, crowded, edited }
    }

    fn stage_of_definition(&self, operation: &Operation) -> Option<Stage> {
        let subject = operation.changes.first()?.subject;
        let table = self.identities.table_of(subject);
        let actions = Vec::from_iter(operation.changes.iter().map(|change| &change.action));
        let removes = |action: &Action| match action {
            // The rules of SQLite read the drop of a renamed column together with the statements before it.
            Action::Drop => subject != table && !self.renamed.contains(&subject),
            _ => matches!(action, Action::Restrict | Action::DropUniqueKey(_)),
        };
        match actions[..] {
            [Action::AddCheck] if is_mysql(self.engine) => {
                mentions_any(operation, &self.replaced).then_some(Stage::Check)
            }
            _ if !operation.is_plain() || self.identities[table].is_new => None,
            [Action::Rename(_)] if !self.renamed.contains(&subject) => None,
            [Action::Rename(_)] if subject == table => Some(Stage::TableRename),
            [Action::Rename(_)] => Some(Stage::ColumnRename),
            [Action::Loosen, Action::Drop] if self.edited.contains(&table) && removes(&Action::Drop) => {
                Some(Stage::Removal)
            }
            _ if !actions.iter().all(|action| **action == Action::Widen || removes(action)) => None,
            _ if actions.contains(&&Action::Widen) => Some(Stage::Widening),
            _ => self.crowded.contains(&table).then_some(Stage::Removal),
        }
    }

    fn is_delete_after_rename(&self, operation: &Operation, earlier: &[Operation]) -> bool {
        let is_in_its_table =
            |id: Id| self.identities[id].table.is_some_and(|table| operation.written.contains(&table));
        let mut renames = earlier.iter().filter_map(Operation::rename);
        operation.is_delete && renames.any(|(id, _)| self.renamed.contains(&id) && is_in_its_table(id))
    }
}

fn mentions_any(operation: &Operation, ids: &BTreeSet<Id>) -> bool {
    operation.mentions.certain.iter().any(|mention| ids.contains(&mention.id))
}
