//! The edges between operations: each [kind](Stage) that can move says which others it must not pass.

use super::change::Change;
use super::clause::{Action, Binds};
use super::identity::{Id, Identities};
use super::operation::{Kind, Operation};
use super::stage::Stage;
use lockstep_core::Engine;
use lockstep_sql::is_mysql;
use std::collections::BTreeSet;

/// An operation that can move, beside the others.
#[derive(Clone, Copy)]
pub(super) struct Movable<'a> {
    pub(super) engine: Engine,
    pub(super) identities: &'a Identities,
    pub(super) operation: &'a Operation,
    pub(super) stage: Stage,
}

impl Movable<'_> {
    /// True when the two must keep their written order.
    pub(super) fn conflicts_with(self, other: &Operation) -> bool {
        if other.kind == Kind::Opaque {
            return true;
        }
        match self.stage {
            Stage::View => return self.view_conflicts_with(other),
            Stage::Check => return self.check_conflicts_with(other),
            Stage::Delete => return self.delete_conflicts_with(other),
            _ => {}
        }
        let is_freed = |name: &String| self.operation.freed.contains(name);
        let may_be_column = |name: &String| other.taken.contains(name) || other.mentions.may_have_column(name);
        let takes_freed_name = match self.frees_shared_name() {
            true => other.mentions.words.iter().chain(&other.taken).chain(&other.mentions.keys).any(is_freed),
            false => self.shares_table(other) && self.operation.freed.iter().any(may_be_column),
        };
        takes_freed_name
            || self.operation.changes.iter().any(|Change { subject, action, .. }| match action {
                Action::Rename(_) => self.rename_conflicts_with(*subject, other),
                Action::Widen => self.widening_conflicts_with(*subject, other),
                Action::DropUniqueKey(columns) => self.key_drop_conflicts_with(*subject, columns, other),
                _ => self.removal_conflicts_with(*subject, other),
            })
    }

    /// True when `other` would have to wait for the old release to leave, if it came second.
    pub(super) fn holds_up(self, other: &Operation) -> bool {
        let has = |is_meant: fn(&Action) -> bool| other.changes.iter().any(|change| is_meant(&change.action));
        let is_mentioned = || self.operation.changes.iter().any(|change| other.mentions.has(change.subject));
        // There, foreign keys and their actions reach the table under its old name only.
        let reaches_others = self.stage == Stage::TableRename && is_mysql(self.engine);
        (self.shares_table(other) || (reaches_others && other.kind != Kind::Code))
            && match self.stage {
                // The table itself has the new name at once. Its old name is a view, which depends on the types.
                Stage::TableRename if self.engine == Engine::Postgres => has(|action| *action == Action::Enlarge),
                Stage::TableRename | Stage::Widening => true,
                // Rows can be written under both names. On SQLite, the table is a copy meanwhile.
                Stage::ColumnRename if other.kind == Kind::Rows => false,
                Stage::ColumnRename => {
                    self.engine == Engine::Sqlite
                        || (is_mysql(self.engine) && has(|action| *action == Action::AddCheck))
                        || is_mentioned()
                        || has(|action| matches!(action, Action::DropKey | Action::DropUniqueKey(_)))
                }
                Stage::View | Stage::Removal | Stage::Check | Stage::Delete => false,
            }
    }

    pub(super) fn shares_table(self, other: &Operation) -> bool {
        let subjects = self.operation.changes.iter().map(|change| self.identities.table_of(change.subject));
        match self.stage {
            Stage::View | Stage::Delete => !self.operation.mentions.tables.is_disjoint(&other.mentions.tables),
            _ => subjects.into_iter().any(|table| other.mentions.tables.contains(&table)),
        }
    }

    /// True when it frees a name that tables share: that of a table, an index or a key.
    fn frees_shared_name(self) -> bool {
        let is_of_column = |name: &String| {
            let mut subjects = self.operation.changes.iter().map(|change| &self.identities[change.subject]);
            subjects.any(|subject| subject.table.is_some() && subject.names.contains(name))
        };
        !self.operation.freed.iter().all(is_of_column)
    }

    fn rename_conflicts_with(self, id: Id, other: &Operation) -> bool {
        let gives_or_ends_name =
            |action: &Action| matches!(action, Action::Create | Action::Drop | Action::Rename(_));
        // There, a view keeps its names as text, and a column cannot be replaced while a key points at it.
        let keeps_names = is_mysql(self.engine)
            && ((other.kind == Kind::View && other.mentions.has(id)) || other.mentions.referenced.contains(&id));
        other.needs_name_of(id, self.identities) || other.actions_on(id).any(gives_or_ends_name) || keeps_names
    }

    fn widening_conflicts_with(self, column: Id, other: &Operation) -> bool {
        let (table, is_postgres) = (self.identities.table_of(column), self.engine == Engine::Postgres);
        // Code may be about the column's sequence.
        if other.kind == Kind::Code
            || other.may_name(column, self.identities)
            || other.takes_along(column, self.identities)
            || other.may_affect(column, self.identities)
            || (!is_postgres && other.mentions.referenced.contains(&column))
        {
            return true;
        }
        let needs_no_room = |change: &Change| match change.action {
            Action::Rename(_) => other.binds == Binds::Nothing,
            // Any other way to change a column restates its type.
            Action::Loosen | Action::Restrict => is_postgres,
            Action::AddForeignKey | Action::AddCheck => is_postgres,
            Action::Create => change.subject != column && (is_postgres || other.binds == Binds::Nothing),
            Action::AddIndex | Action::AddKey => true,
            _ => false,
        };
        let may_write_it = match &other.updated {
            Some(assigned) => assigned.contains(&column),
            None => other.written.contains(&table),
        };
        let computes = || other.tokens.iter().any(|token| ["+", "-", "*"].iter().any(|one| token.is_symbol(one)));
        other.mentions.has(column)
            && match other.kind {
                Kind::Definition => !other.changes.iter().all(needs_no_room),
                Kind::Rows => may_write_it || computes(),
                Kind::View | Kind::Code | Kind::Opaque => true,
            }
    }

    /// For the drop of a column or of its default, and for NOT NULL.
    fn removal_conflicts_with(self, column: Id, other: &Operation) -> bool {
        let changes_it = other.actions_on(column).any(|action| !matches!(action, Action::Rename(_)));
        let makes_use = other.mentions.has(column) && self.operation.actions_on(column).eq([&Action::Drop]);
        changes_it
            || makes_use
            || other.may_name(column, self.identities)
            || other.takes_along(column, self.identities)
            || self.may_see_removal(other)
    }

    fn key_drop_conflicts_with(self, table: Id, columns: &[String], other: &Operation) -> bool {
        let own = other.mentions.certain.iter().map(|mention| &self.identities[mention.id]);
        let used = BTreeSet::from_iter(own.filter(|one| one.table == Some(table)).map(|one| &one.names));
        let is_of_key =
            |names: &&BTreeSet<String>| columns.iter().any(|name| names.contains(&name.to_lowercase()));
        let depends_on_key = |change: &Change| match change.action {
            // The rules keep a key that returns under another name.
            Action::AddKey => used.len() == columns.len() && used.iter().all(is_of_key),
            Action::Rename(_) | Action::AddIndex | Action::AddCheck | Action::Loosen | Action::Restrict => false,
            Action::Create if self.identities[change.subject].table.is_some() => false,
            _ => true,
        };
        (self.shares_table(other) && other.changes.iter().any(depends_on_key))
            || (self.may_see_removal(other) && !other.is_delete)
    }

    /// True when `other` may work only after the removal: it writes rows, takes a name that is freed, or removes something itself.
    fn may_see_removal(self, other: &Operation) -> bool {
        let derives_name = other.binds > Binds::Nothing && self.frees_shared_name();
        let needs_nothing_gone =
            |change: &Change| !matches!(change.action, Action::Drop | Action::DropUniqueKey(_) | Action::Other);
        match other.kind {
            Kind::Definition => {
                (derives_name && self.shares_table(other)) || !other.changes.iter().all(needs_nothing_gone)
            }
            // Without keys and triggers, an UPDATE does not depend on the columns that it does not name.
            Kind::Rows if other.is_plain_update() && self.only_drops_column() => false,
            Kind::Rows => other.written.iter().any(|table| !self.identities[*table].is_new),
            Kind::View => false,
            Kind::Code | Kind::Opaque => true,
        }
    }

    fn only_drops_column(self) -> bool {
        self.operation.dropped_column(self.identities).is_some() && self.operation.dropped_keys.is_empty()
    }

    fn check_conflicts_with(self, other: &Operation) -> bool {
        let changes_its_terms = |change: &Change| {
            let is_renamed_table = self.identities[change.subject].table.is_none() && other.rename().is_some();
            self.operation.mentions.has(change.subject)
                && !is_renamed_table
                && matches!(
                    change.action,
                    Action::Create | Action::Drop | Action::Rename(_) | Action::Other | Action::AddCheck
                )
        };
        let writes_its_rows = match other.updated.as_ref().filter(|_| other.is_plain_update()) {
            Some(assigned) => assigned.iter().any(|column| self.operation.may_use(*column, self.identities)),
            None => !other.written.is_disjoint(&self.operation.mentions.tables),
        };
        writes_its_rows || other.kind == Kind::Code || other.changes.iter().any(changes_its_terms)
    }

    /// A DELETE passes only what does not depend on the rows.
    fn delete_conflicts_with(self, other: &Operation) -> bool {
        let needs_no_rows = |change: &Change| match change.action {
            Action::Create => {
                self.identities[change.subject].table.is_some()
                    && !self.operation.may_use(change.subject, self.identities)
            }
            _ => matches!(change.action, Action::AddIndex | Action::Rename(_)),
        };
        !(other.is_plain() && other.changes.iter().all(needs_no_rows))
    }

    /// A view passes only definitions that leave its tables and columns as they are, and their rows.
    fn view_conflicts_with(self, other: &Operation) -> bool {
        let view = self.operation;
        let is_used = |change: &Change| {
            use Action::{Create, Drop, Enlarge, Other, Redefine, Rename, Widen};
            view.may_use(change.subject, self.identities)
                && matches!(change.action, Create | Drop | Rename(_) | Widen | Enlarge | Redefine | Other)
        };
        let may_name_view = view.object.as_ref().is_none_or(|own| other.mentions.words.contains(&own.name));
        may_name_view || other.changes.iter().any(is_used) || matches!(other.kind, Kind::Code | Kind::View)
    }
}
