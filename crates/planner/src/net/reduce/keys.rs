//! The operations on one index or constraint.
//!
//! Tools drop keys at the top of a file, change their columns, and add them again at its end. In between, duplicates and orphans would
//! get in, and deletes would not cascade. So a key that both schemas have, under whatever name, stays in force.

use super::{bring_together, statements};
use crate::net::change::Change;
use crate::net::clause::Action;
use crate::net::identity::Identities;
use crate::net::key::{Key, KeyKind};
use crate::net::operation::{Kind, Operation};
use lockstep_core::Engine;
use lockstep_sql::is_mysql;

pub(in crate::net) fn reduce(engine: Engine, operations: &mut Vec<Operation>, identities: &Identities) {
    let mut keys = Keys { engine, operations, identities };
    keys.at_each_drop(Keys::never_add);
    if is_mysql(engine) {
        keys.at_each_drop(Keys::keep_index_of_foreign_key);
    }
    // A foreign key can stay only if the key that it points at does.
    keys.at_each_drop(|keys, at, key| (key.kind != KeyKind::Foreign).then(|| keys.keep_in_force(at, key))?);
    keys.at_each_drop(|keys, at, key| (key.kind == KeyKind::Foreign).then(|| keys.keep_in_force(at, key))?);
    if is_mysql(engine) {
        keys.at_each_drop(Keys::keep_until_widened);
    }
    for at in (0..keys.operations.len()).rev() {
        keys.set_aside(at);
    }
}

struct Keys<'a> {
    engine: Engine,
    operations: &'a mut Vec<Operation>,
    identities: &'a Identities,
}

impl Keys<'_> {
    /// Calls `reduce` once for each operation that only drops a key of a table in use, with its position.
    fn at_each_drop(&mut self, reduce: fn(&mut Self, usize, &Key) -> Option<()>) {
        let drops = self.operations.iter().filter(|one| one.dropped_key().is_some());
        for number in Vec::from_iter(drops.map(|one| one.number)) {
            if let Some(at) = self.operations.iter().position(|one| one.number == number)
                && let Some(key) = self.operations[at].dropped_key().cloned()
                && !self.identities[key.table].is_new
            {
                reduce(self, at, &key);
            }
        }
    }

    /// Leaves out a key that is dropped before anything has used it.
    fn never_add(&mut self, drop: usize, key: &Key) -> Option<()> {
        let add = self.operations[..drop].iter().rposition(|one| self.names(one, key))?;
        let (adding, dropping) = (&self.operations[add], &self.operations[drop]);
        let is_alone = adding.added_key()?.is_same(key) && adding.added_keys.len() == 1;
        // Within one file, a constraint that comes and goes is there to check the rows.
        let has_values = key.columns.iter().any(|column| !self.identities[*column].is_new)
            || self.operations[..add].iter().any(|one| one.written.contains(&key.table));
        let checks_rows =
            key.kind != KeyKind::Plain && has_values && adding.statement.line.file == dropping.statement.line.file;
        let may_use_it = |between: &Operation| match between.kind {
            Kind::Definition => {
                between.actions_on(key.table).any(|action| *action == Action::Other)
                    || between
                        .added_keys
                        .iter()
                        .any(|other| other.kind == KeyKind::Foreign && other.is_about(key.table))
            }
            Kind::Rows => key.kind != KeyKind::Plain || between.mentions.tables.contains(&key.table),
            Kind::View => false,
            Kind::Code | Kind::Opaque => true,
        };
        let is_unused = !self.operations[add + 1..drop].iter().any(may_use_it);
        (is_alone && is_unused && !checks_rows && key.kind != KeyKind::Primary).then(|| self.remove([add, drop]))
    }

    /// MariaDB and MySQL need an index for each foreign key. If the files replace it while the key is gone, the new index comes first.
    fn keep_index_of_foreign_key(&mut self, drop: usize, index: &Key) -> Option<()> {
        let mut dropped = self.operations[..drop].iter().filter_map(Operation::dropped_key);
        let columns = &dropped.rfind(|key| self.operations[drop].takes_last_index_of(key))?.columns.clone();
        // The server gives up the index that it has made for a key as soon as there is another.
        let serves = |new: &Key| new.begins_with(columns);
        let (add, new) = self
            .next_added(drop, |adding, new| serves(new) && adding.added_keys.len() == 1)
            .or_else(|| self.next_added(drop, |_, new| serves(new)))?;
        self.operations[drop + 1..add].iter().all(|between| self.can_stay(index, between)).then_some(())?;

        if index.has_name_of(self.engine, &new) {
            return index.is_same(&new).then(|| match self.operations[add].added_keys.len() {
                1 => self.remove([drop, add]),
                _ => self.remove([drop]),
            });
        }
        if self.operations[add].added_key()?.kind == KeyKind::Foreign {
            // The server would make this index for the key.
            let creation = statements::index_like(self.engine, index, &new.name)?;
            let creation = self.operations[drop].other_statement(self.engine, &creation);
            self.operations[drop].remaining_keys.as_mut()?.push(new);
            self.operations.insert(drop, creation);
        } else {
            self.operations[drop].remaining_keys.as_mut()?.push(new);
            self.operations[drop..=add].rotate_left(1);
        }
        Some(())
    }

    /// The key stays until its successor takes over.
    fn keep_in_force(&mut self, drop: usize, old: &Key) -> Option<()> {
        let succeeds = |new: &Key| match old.kind {
            KeyKind::Foreign if new.kind == KeyKind::Foreign && new.table == old.table => {
                old.parent.is_some() && (old.has_columns_of(new) || old.has_name_of(self.engine, new))
            }
            KeyKind::Primary if is_mysql(self.engine) => new.kind == KeyKind::Primary && new.table == old.table,
            KeyKind::Plain | KeyKind::Unique | KeyKind::Primary => old.is_same(new),
            KeyKind::Foreign | KeyKind::Condition => false,
        };
        let (add, new) = self.next_added(drop, |_, new| succeeds(new))?;
        let (adding, between) = (&self.operations[add], &self.operations[drop + 1..add]);
        adding.added_key().filter(|own| own.name == new.name)?;
        let stays = between.iter().take_while(|one| self.can_stay_until(old, one, add)).count();
        let has_its_name = old.has_name_of(self.engine, &new);

        if stays == between.len() {
            // Otherwise the key is rebuilt, which may be the purpose of the file.
            let made_way = between.iter().flat_map(|one| &one.changes).any(|change| old.uses(change.subject));
            if has_its_name && old.is_same(&new) && (old.kind == KeyKind::Foreign || made_way) {
                self.remove([drop, add]);
                return Some(());
            }
            // A new name comes first, if it is free: the steps of a column name its keys.
            let is_free = !between.iter().any(|one| self.names(one, &new));
            let [kept, removed] =
                if is_free && self.engine == Engine::Postgres { [drop, add] } else { [add, drop] };
            let present = if kept == drop { old } else { &new };
            if let Some(sql) = statements::taking_over(self.engine, [old, &new], present, &adding.statement) {
                self.operations[kept] = self.operations[kept].other_statement(self.engine, &sql);
                self.remove([removed]);
                return Some(());
            }
        }

        let needed = between.iter().rposition(|one| !self.can_precede(add, &new, one)).map_or(0, |last| last + 1);
        (old.kind == KeyKind::Foreign && needed <= stays && adding.says_name_of(&new)).then_some(())?;
        let place = bring_together(self.operations, [drop, add], drop + needed);
        // Under one name, the rules exchange the two in one step.
        if !has_its_name {
            self.operations.swap(place, place + 1);
        }
        Some(())
    }

    /// MariaDB and MySQL replace no column under a foreign key. If only wider types need it gone, it stays until the finish, as they do.
    fn keep_until_widened(&mut self, drop: usize, old: &Key) -> Option<()> {
        let (add, _) = self.next_added(drop, |_, new| old.kind == KeyKind::Foreign && old.has_columns_of(new))?;
        let between = &self.operations[drop + 1..add];
        let first = between.iter().position(|one| !self.can_stay(old, one))?;
        let only_widens = |one: &Operation| {
            one.kind == Kind::Definition
                && one.statement.directives.is_empty()
                && one.changes.iter().all(|change| change.action == Action::Widen)
        };
        between.iter().all(|one| self.can_stay(old, one) || only_widens(one)).then_some(())?;

        self.operations[drop].statement.drops_key_late = self.operations[drop].statement.is_of_upgrade();
        self.operations[drop..=drop + first].rotate_left(1);
        Some(())
    }

    /// The old release's upserts need a unique key until the finish. If another key takes its name, it stays under a name of our own.
    fn set_aside(&mut self, drop: usize) {
        let (earlier, [dropping, ..]) = self.operations.split_at(drop) else { return };
        let is_reused = |old: &&Key| {
            let takes_name = |new: &Key| old.has_name_of(self.engine, new);
            let is_added = earlier.iter().any(|one| one.added_keys.iter().any(takes_name));
            // SQLite's rebuilds drop and create all indexes of their tables.
            let is_in_reach = |one: &&Operation| self.engine != Engine::Sqlite || one.kind != Kind::Opaque;
            let mut later = self.operations[drop..].iter().take_while(is_in_reach);
            let successor = later.find_map(|one| Some((one, one.added_keys.iter().find(|new| takes_name(new))?)));
            // The rules exchange these in one step.
            let is_apart = |(adding, new): (&Operation, &Key)| {
                let is_atomic = match self.engine {
                    Engine::Postgres => {
                        old.index.is_none() && new.index.is_none() && !adding.statement.is_of_upgrade()
                    }
                    _ => adding.number == dropping.number && old.columns == new.columns,
                };
                new.kind != KeyKind::Primary && !is_atomic
            };
            old.kind == KeyKind::Unique
                && !self.identities[old.table].is_new
                && !is_added
                && successor.is_some_and(is_apart)
        };
        let reused = Vec::from_iter(dropping.dropped_keys.iter().filter(is_reused));
        if !reused.is_empty()
            && dropping.statement.directives.is_empty()
            && let Some(texts) = statements::dropping_aside(self.engine, &reused, &dropping.statement)
        {
            let aside = Vec::from_iter(texts.iter().map(|sql| dropping.other_statement(self.engine, sql)));
            self.operations.splice(drop..=drop, aside);
        }
    }

    /// The first such key that an operation after this position adds, and the position of that operation.
    fn next_added(&self, at: usize, is_meant: impl Fn(&Operation, &Key) -> bool) -> Option<(usize, Key)> {
        let mut later = self.operations.iter().enumerate().skip(at + 1);
        later.find_map(|(add, one)| Some((add, one.added_keys.iter().find(|key| is_meant(one, key))?.clone())))
    }

    /// The positions are in ascending order.
    fn remove<const COUNT: usize>(&mut self, positions: [usize; COUNT]) {
        positions.into_iter().rev().for_each(|at| _ = self.operations.remove(at));
    }

    /// True when the operation may mean this key, or needs its name.
    fn names(&self, operation: &Operation, key: &Key) -> bool {
        let own = operation.added_keys.iter().chain(&operation.dropped_keys);
        let mut namesakes = own.filter(|other| other.name.eq_ignore_ascii_case(&key.name)).peekable();
        let Operation { mentions, taken, .. } = operation;
        match namesakes.peek() {
            Some(_) => namesakes.any(|other| other.has_name_of(self.engine, key)),
            None => {
                [&mentions.keys, &mentions.words, taken].iter().any(|all| all.contains(&key.name.to_lowercase()))
            }
        }
    }

    /// True when the operation has the same effect while the key is in force.
    fn can_stay(&self, key: &Key, operation: &Operation) -> bool {
        let needs_its_index = operation.dropped_keys.iter().any(|index| key.may_rely_on(self.engine, index))
            || operation.takes_last_index_of(key);
        // MariaDB and MySQL number an unnamed foreign key after those that the table has.
        let counts_it = is_mysql(self.engine)
            && key.kind == KeyKind::Foreign
            && operation.added_keys.iter().any(|other| {
                (other.kind, other.table) == (KeyKind::Foreign, key.table) && !operation.says_name_of(other)
            });
        !(self.names(operation, key) || needs_its_index || counts_it)
            && match operation.kind {
                Kind::Definition => operation.changes.iter().all(|change| self.is_spared_by(key, change)),
                Kind::Rows => key.kind == KeyKind::Plain || (key.kind != KeyKind::Foreign && operation.is_delete),
                Kind::View | Kind::Code => operation.written.is_empty(),
                Kind::Opaque => false,
            }
    }

    fn is_spared_by(&self, key: &Key, change: &Change) -> bool {
        let is_foreign = key.kind == KeyKind::Foreign;
        match change.action {
            Action::Create | Action::Drop | Action::Other if key.is_about(change.subject) => false,
            _ if !key.uses(change.subject) => true,
            Action::Create | Action::Drop => false,
            // There, a column cannot be replaced while a key points at it.
            Action::Rename(_) => {
                !(is_mysql(self.engine) && key.points_at(change.subject)) && !change.is_redefined()
            }
            Action::Widen | Action::Enlarge if self.engine == Engine::Postgres => true,
            Action::Redefine if self.engine == Engine::Postgres => change.sets.is_some(),
            // MariaDB changes no type under a foreign key, and MySQL only in place.
            _ if is_foreign && change.is_redefined() => {
                self.engine == Engine::Mysql && change.action == Action::Enlarge
            }
            _ => key.kind != KeyKind::Primary || !change.allows_null(),
        }
    }

    /// As [`Self::can_stay`], for a key that the operation at `add` brings back.
    fn can_stay_until(&self, key: &Key, operation: &Operation, add: usize) -> bool {
        let cannot_follow = is_mysql(self.engine) && self.needs_name_given_by(add, operation);
        !cannot_follow && (self.can_stay(key, operation) || self.only_replaces_nulls(key, operation, add))
    }

    /// True when the foreign key that the operation at `add` adds can be in force before `operation`.
    fn can_precede(&self, add: usize, key: &Key, operation: &Operation) -> bool {
        // `SET NULL` and `SET DEFAULT` need these, and both sides need one type.
        let prepares = |change: &Change| {
            key.uses(change.subject)
                && (change.allows_null()
                    || change.sets_default()
                    || (is_mysql(self.engine) && change.is_redefined()))
        };
        let is_needed = operation.changes.iter().any(prepares)
            || operation.added_keys.iter().any(|index| {
                key.may_rely_on(self.engine, index) || (is_mysql(self.engine) && index.begins_with(&key.columns))
            });
        key.parent.is_some()
            && !is_needed
            && !self.needs_name_given_by(add, operation)
            && self.can_stay_until(key, operation, add)
    }

    fn needs_name_given_by(&self, add: usize, operation: &Operation) -> bool {
        let mut renames = operation.changes.iter().filter(|change| matches!(change.action, Action::Rename(_)));
        renames.any(|rename| self.operations[add].needs_name_of(rename.subject, self.identities))
    }

    /// On MariaDB and MySQL, tools drop a foreign key to make its column NOT NULL. The UPDATE for the NULLs does not need it gone.
    fn only_replaces_nulls(&self, key: &Key, operation: &Operation, add: usize) -> bool {
        let later = self.operations[..add].iter().rev().take_while(|one| one.number != operation.number);
        let mut changes = later.flat_map(|one| &one.changes);
        is_mysql(self.engine)
            && key.kind == KeyKind::Foreign
            && operation.updated.as_ref().is_some_and(|columns| !columns.iter().any(|id| key.points_at(*id)))
            && changes.any(|change| key.uses(change.subject) && change.forbids_null())
    }
}
