//! A statement in terms of identities: what it changes, and what it uses.

use super::change::Change;
use super::clause::{self, Action, Binds, Clause, Form};
use super::identity::{Id, Identities};
use super::key::{Key, KeyKind, KeyReader};
use super::mention::{Mentions, Resolver};
use super::object::ObjectChange;
use super::{derived_name, star};
use crate::catalog::Catalog;
use crate::catalog::column::Attributes;
use crate::rules::outline::{Outline, TableWrite};
use crate::script::{Directive, ScriptStatement};
use crate::target::Target;
use crate::wording::Refused;
use lockstep_core::Engine;
use lockstep_core::schema::Table;
use lockstep_sql::token::{Token, tokens};
use lockstep_sql::{Write, is_mysql};
use std::collections::BTreeSet;

/// Moves the catalog on by one statement.
pub(super) type Fold = fn(Target, &ScriptStatement, &mut Catalog) -> Result<(), Refused>;

pub(super) struct Operation {
    /// Tells it from the others, wherever it moves.
    pub(super) number: usize,
    pub(super) statement: ScriptStatement,
    pub(super) tokens: Vec<Token>,
    pub(super) kind: Kind,
    /// One for each clause of a definition.
    pub(super) changes: Vec<Change>,
    pub(super) mentions: Mentions,
    pub(super) binds: Binds,
    /// The tables whose rows it writes.
    pub(super) written: BTreeSet<Id>,
    /// The columns that it assigns, if it is an UPDATE and nothing else.
    pub(super) updated: Option<BTreeSet<Id>>,
    /// True when its writes fire a trigger, or set a column `ON UPDATE`.
    has_side_effects: bool,
    /// True when it deletes rows, and writes no others.
    pub(super) is_delete: bool,
    pub(super) added_keys: Vec<Key>,
    pub(super) dropped_keys: Vec<Key>,
    /// The keys that its table has left, if it drops an index of MariaDB or MySQL.
    pub(super) remaining_keys: Option<Vec<Key>>,
    pub(super) object: Option<ObjectChange>,
    /// The names that it takes away from tables, columns, indexes and constraints, in lower case.
    pub(super) freed: BTreeSet<String>,
    /// The names that it gives to tables and columns, in lower case.
    pub(super) taken: BTreeSet<String>,
}

/// As [`Form`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Definition,
    Rows,
    View,
    Code,
    Opaque,
}

impl Operation {
    /// One for each statement, and the catalog after them.
    pub(super) fn all(
        target: Target,
        mut statements: Vec<ScriptStatement>,
        before: &Catalog,
        fold: Fold,
    ) -> (Vec<Self>, Identities, Catalog) {
        let (mut catalog, mut identities) = (before.clone(), Identities::new(target.engine));
        let mut operations = Vec::with_capacity(statements.len());
        for at in 0..statements.len() {
            let mut form = clause::read(target.engine, &statements[at..], &catalog);
            let mut operation = Self::of(target.engine, &statements[at], &form, &catalog, &mut identities);
            let spelled_out = match form.clauses() {
                [clause] if operation.binds_renamed_column(&identities) => {
                    derived_name::spelled_out(target, &statements[at], &clause.table, &catalog)
                }
                [] if target.engine != Engine::Sqlite
                    && operation.shows_all_columns_after(&operations, &identities) =>
                {
                    star::spelled_out(target.engine, &statements[at], &catalog)
                }
                _ => None,
            };
            if let Some(spelled_out) = spelled_out {
                statements[at] = spelled_out;
                form = clause::read(target.engine, &statements[at..], &catalog);
                operation = Self::of(target.engine, &statements[at], &form, &catalog, &mut identities);
            }
            let clauses = form.clauses();

            let before = tables_of(clauses, &catalog);
            // The rules will refuse it, in its place.
            if fold(target, &operation.statement, &mut catalog).is_err() {
                operation.kind = Kind::Opaque;
            }
            operation.number = at;
            operation.note_keys(target.engine, &before, &catalog, &mut identities);
            operation.move_names(clauses, &mut identities);
            operation.changes.iter_mut().for_each(|change| change.note_result(&catalog, &identities));
            if operation.kind == Kind::Opaque {
                identities.forget_all();
            }
            operations.push(operation);
        }
        (operations, identities, catalog)
    }

    fn of(
        engine: Engine,
        statement: &ScriptStatement,
        form: &Form,
        catalog: &Catalog,
        identities: &mut Identities,
    ) -> Self {
        let tokens = tokens(engine, &statement.sql);
        let resolver = Resolver::new(engine, catalog, &tokens);
        let clauses = form.clauses();
        let changes = Vec::from_iter(clauses.iter().map(|clause| Change::of(clause, catalog, identities)));
        let (mut kind, mut mentions) = match form {
            Form::Definition(clauses) if let Some(first) = clauses.first() => {
                let added = clauses.iter().filter(|clause| clause.action == Action::Create);
                let added = Vec::from_iter(added.filter_map(|clause| clause.column.as_deref()));
                (Kind::Definition, resolver.definition(&first.table, &added, identities))
            }
            Form::Rows => (Kind::Rows, resolver.query(false, identities)),
            Form::View => (Kind::View, resolver.query(true, identities)),
            Form::Code | Form::Definition(_) => (Kind::Code, resolver.code(&statement.sql, identities)),
            Form::Opaque => (Kind::Opaque, resolver.code(&statement.sql, identities)),
        };
        mentions.tables.extend(changes.iter().map(|change| identities.table_of(change.subject)));
        statement.directives.iter().flat_map(texts_of).for_each(|text| mentions.add_words(engine, text));

        // A partition has the columns of its parent under identities of its own.
        let mut tables = mentions.tables.iter().filter_map(|id| catalog.schema.tables.get(&identities[*id].key));
        if tables.any(|table| table.parents().next().is_some()) {
            kind = Kind::Opaque;
        }
        let writes = Outline::of(engine, statement).writes;
        let is_written = |id: &Id| writes.iter().any(|write| write.is_of(engine, &identities[*id].key));
        let written: BTreeSet<Id> = mentions.tables.iter().copied().filter(is_written).collect();
        let is_updated = |id: &Id| {
            let assigns = |write: &TableWrite| matches!(&write.write, Write::Update { columns } if columns.iter().any(|name| identities[*id].has_name(name)));
            identities[*id].table.is_some() && writes.iter().any(assigns)
        };
        let only =
            |is_meant: fn(&Write) -> bool| kind == Kind::Rows && writes.iter().all(|one| is_meant(&one.write));
        let updated = only(|write| matches!(write, Write::Update { .. }))
            .then(|| identities.columns_of(&written).filter(is_updated).collect());
        Self {
            changes,
            binds: clauses.iter().map(|clause| clause.binds).max().unwrap_or_default(),
            has_side_effects: written
                .iter()
                .filter_map(|id| catalog.schema.tables.get(&identities[*id].key))
                .any(has_side_effects),
            is_delete: only(|write| *write == Write::Delete),
            object: ObjectChange::of(engine, statement, catalog),
            kind,
            mentions,
            written,
            updated,
            ..Self::unread(engine, statement.clone())
        }
    }

    /// An operation that nothing may pass, and that keeps its text.
    fn unread(engine: Engine, statement: ScriptStatement) -> Self {
        let (changes, mentions, binds, written, freed, taken) = Default::default();
        let (added_keys, dropped_keys, remaining_keys) = Default::default();
        Self {
            number: usize::MAX,
            tokens: tokens(engine, &statement.sql),
            statement,
            kind: Kind::Opaque,
            changes,
            mentions,
            binds,
            written,
            updated: None,
            has_side_effects: true,
            is_delete: false,
            added_keys,
            dropped_keys,
            remaining_keys,
            object: None,
            freed,
            taken,
        }
    }

    /// Another statement about the same keys, for its place. It must be spelled with the names that are in force there.
    pub(super) fn other_statement(&self, engine: Engine, sql: &str) -> Self {
        let (added_keys, mentions) = (self.added_keys.clone(), self.mentions.without_tokens());
        Self {
            kind: self.kind,
            added_keys,
            mentions,
            ..Self::unread(engine, self.statement.with_sql(engine, sql))
        }
    }

    /// Becomes the statement `sql`, which also does what `later` does.
    pub(super) fn absorb(&mut self, engine: Engine, later: Self, sql: &str) {
        self.statement = self.statement.with_sql(engine, sql);
        self.statement.absorbed = Some(later.statement.position);
        self.statement.directives.extend(later.statement.directives);
        self.statement.allowed.extend(later.statement.allowed);
        self.tokens = tokens(engine, sql);
        self.mentions = self.mentions.without_tokens();
        self.changes.extend(later.changes);
    }

    /// Compares the keys of the tables that it defines, as they were `before` and as the fold has left them.
    fn note_keys(
        &mut self,
        engine: Engine,
        before: &[(String, Table)],
        after: &Catalog,
        identities: &mut Identities,
    ) {
        let renames = |change: &&Change| matches!(change.action, Action::Rename(_));
        let rename = self.changes.iter().find(renames).map(|change| &identities[change.subject]);
        if rename.is_some_and(|renamed| renamed.table.is_none()) {
            return;
        }
        // The rename of a column changes definitions, but no key.
        let is_by_name = rename.is_some();
        let lacks = |table: &Table, name: &str, definition: &str| {
            let index = table.indexes.get(name).map(|known| &known.definition);
            let constraint = table.constraints.get(name).map(|known| &known.definition);
            !index.into_iter().chain(constraint).any(|known| is_by_name || known == definition)
        };
        let none = Table::default();
        for (name, old) in before {
            let new = after.schema.tables.get(name).unwrap_or(&none);
            let [old_keys, new_keys] = [old, new].map(|table| KeyReader { engine, catalog: after, name, table });
            self.dropped_keys.extend(old_keys.keys(identities, |name, definition| lacks(new, name, definition)));
            self.added_keys.extend(new_keys.keys(identities, |name, definition| lacks(old, name, definition)));
            if is_mysql(engine) && self.dropped_keys.iter().any(|key| key.kind != KeyKind::Foreign) {
                self.remaining_keys = Some(new_keys.keys(identities, |_, _| true));
            }
        }
        let is_back = |old: &&Key| self.added_keys.iter().any(|new| new.name == old.name);
        self.freed.extend(self.dropped_keys.iter().filter(|key| !is_back(key)).map(|key| key.name.to_lowercase()));
    }

    /// True when it needs the name of a column that an earlier operation has renamed.
    fn binds_renamed_column(&self, identities: &Identities) -> bool {
        let mut mentioned = self.mentions.certain.iter().map(|mention| &identities[mention.id]);
        self.binds > Binds::Nothing && mentioned.any(|one| one.table.is_some() && one.names.len() > 1)
    }

    /// True for a view with `*`, if one of these operations leaves a second column in its tables until the finish.
    fn shows_all_columns_after(&self, earlier: &[Self], identities: &Identities) -> bool {
        let leaves_column = |change: &Change| {
            identities[change.subject].table.is_some_and(|table| self.mentions.tables.contains(&table))
                && matches!(change.action, Action::Drop | Action::Rename(_) | Action::Widen)
        };
        self.kind == Kind::View
            && self.mentions.takes_all_columns
            && earlier.iter().flat_map(|one| &one.changes).any(leaves_column)
    }

    /// Notes the names that it frees and takes, and moves the identities on.
    fn move_names(&mut self, clauses: &[Clause], identities: &mut Identities) {
        for (clause, change) in clauses.iter().zip(&self.changes) {
            let name = clause.column.clone().unwrap_or_else(|| identities.own_name(None, &clause.table));
            match (&clause.action, &change.action) {
                (Action::Create, _) => _ = self.taken.insert(name.to_lowercase()),
                (Action::Drop, _) => {
                    identities.forget(change.subject);
                    self.freed.insert(name.to_lowercase());
                }
                (Action::Rename(key), Action::Rename(to)) => {
                    identities.rename(change.subject, key);
                    self.freed.insert(name.to_lowercase());
                    self.taken.insert(to.to_lowercase());
                }
                _ => {}
            }
        }
    }

    /// The subject and the new name, if it is a rename and nothing else.
    pub(super) fn rename(&self) -> Option<(Id, &str)> {
        let [Change { subject, action: Action::Rename(to), .. }] = &self.changes[..] else { return None };
        self.is_plain().then_some((*subject, to))
    }

    /// The column, if it drops that and does nothing else.
    pub(super) fn dropped_column(&self, identities: &Identities) -> Option<Id> {
        let last = self.changes.last().filter(|last| last.action == Action::Drop && self.is_plain())?;
        let is_alone = self.changes.iter().all(|change| change.subject == last.subject);
        (is_alone && identities[last.subject].table.is_some()).then_some(last.subject)
    }

    /// True for a definition without a directive, which works under any name.
    pub(super) fn is_plain(&self) -> bool {
        self.kind == Kind::Definition && self.binds == Binds::Nothing && self.statement.directives.is_empty()
    }

    /// True for a definition that is complete before the deployment.
    pub(super) fn is_addition(&self) -> bool {
        let adds = |change: &Change| {
            use Action::{AddCheck, AddForeignKey, AddIndex, AddKey, Create, Enlarge, Loosen};
            matches!(change.action, Create | AddIndex | AddKey | AddForeignKey | AddCheck | Enlarge | Loosen)
        };
        self.is_plain() && self.changes.iter().all(adds)
    }

    /// The key, if it drops that and does nothing else.
    pub(super) fn dropped_key(&self) -> Option<&Key> {
        let ([key], []) = (&self.dropped_keys[..], &self.added_keys[..]) else { return None };
        self.is_only_about(key).then_some(key)
    }

    /// The key, if it adds that and does nothing else. A foreign key of MariaDB or MySQL may come with an index.
    pub(super) fn added_key(&self) -> Option<&Key> {
        self.added_keys.first().filter(|key| self.dropped_keys.is_empty() && self.is_only_about(key))
    }

    fn is_only_about(&self, key: &Key) -> bool {
        let is_of_key = |change: &Change| {
            change.subject == key.table
                && !change.has_options
                && !matches!(change.action, Action::Create | Action::Drop)
        };
        self.kind == Kind::Definition
            && self.statement.directives.is_empty()
            && matches!(&self.changes[..], [change] if is_of_key(change))
    }

    /// False when the server derives the name of this key.
    pub(super) fn says_name_of(&self, key: &Key) -> bool {
        self.mentions.keys.contains(&key.name.to_lowercase())
    }

    /// True when it leaves a foreign key of MariaDB or MySQL without the index that it needs.
    pub(super) fn takes_last_index_of(&self, key: &Key) -> bool {
        let serves = |index: &Key| index.begins_with(&key.columns);
        key.kind == KeyKind::Foreign
            && self.dropped_keys.iter().any(serves)
            && self.remaining_keys.as_ref().is_some_and(|keys| !keys.iter().any(serves))
    }

    /// The two columns, if it is `UPDATE table SET target = source` and has no other effect.
    pub(super) fn copied_columns(&self) -> Option<[Id; 2]> {
        let ([_, target, source], [.., set, _, equals, _]) = (&self.mentions.certain[..], &self.tokens[..]) else {
            return None;
        };
        (self.is_plain_update() && set.is_word("set") && equals.is_symbol("=")).then_some([target.id, source.id])
    }

    /// True for an UPDATE that does only what it says.
    pub(super) fn is_plain_update(&self) -> bool {
        self.updated.is_some() && self.statement.directives.is_empty() && !self.has_side_effects
    }

    pub(super) fn is_update_without_defaults(&self) -> bool {
        self.updated.is_some() && !self.tokens.iter().any(|token| token.is_word("default"))
    }

    /// Its actions on a table or a column.
    pub(super) fn actions_on(&self, id: Id) -> impl Iterator<Item = &Action> {
        self.changes.iter().filter(move |change| change.subject == id).map(|change| &change.action)
    }

    /// True when one of its words may mean this table or column.
    pub(super) fn may_name(&self, id: Id, identities: &Identities) -> bool {
        let identity = &identities[id];
        let is_in_scope = identity.table.is_some_and(|table| self.mentions.scope.contains(&table));
        match self.kind {
            Kind::Opaque => true,
            _ if self.rename().is_some_and(|(renamed, _)| renamed == id) => false,
            // The body of a trigger's function need not name its table.
            Kind::Code => !identity.names.is_disjoint(&self.mentions.words),
            _ if identity.table.is_none() => !identity.names.is_disjoint(&self.mentions.words),
            Kind::Definition | Kind::Rows | Kind::View => {
                is_in_scope && identity.names.iter().any(|name| self.mentions.may_have_column(name))
            }
        }
    }

    /// True when it may use this column without naming it.
    pub(super) fn takes_along(&self, column: Id, identities: &Identities) -> bool {
        let Some(table) = identities[column].table else { return false };
        let is_dropped = self.actions_on(table).any(|action| *action == Action::Drop);
        self.mentions.tables.contains(&table) && (self.mentions.takes_all_columns || is_dropped)
    }

    /// True when it changes the table of this column in a way that has no [`Action`] of its own.
    pub(super) fn may_affect(&self, column: Id, identities: &Identities) -> bool {
        self.actions_on(identities.table_of(column)).any(|action| *action == Action::Other)
    }

    /// True when it may use this table or column in any way.
    pub(super) fn may_use(&self, id: Id, identities: &Identities) -> bool {
        self.mentions.has(id)
            || self.may_name(id, identities)
            || self.takes_along(id, identities)
            || self.may_affect(id, identities)
    }

    /// True when it cannot be spelled with another name of this table or column.
    pub(super) fn needs_name_of(&self, id: Id, identities: &Identities) -> bool {
        let is_column = identities[id].table.is_some();
        let is_bound = self.binds >= if is_column { Binds::Columns } else { Binds::All };
        let is_in_scope = identities[id].table.is_none_or(|table| self.mentions.scope.contains(&table));
        let names = &identities[id].names;
        let is_own = |name: &String| {
            self.changes
                .iter()
                .all(|change| change.subject == id || !identities[change.subject].names.contains(name))
        };
        let moves_namesake =
            is_in_scope && self.freed.union(&self.taken).any(|name| names.contains(name) && !is_own(name));
        (is_bound && self.mentions.has(id))
            || (!is_column && !names.is_disjoint(&self.mentions.keys))
            || moves_namesake
            || self.may_name(id, identities)
            || self.takes_along(id, identities)
    }
}

fn has_side_effects(table: &Table) -> bool {
    !table.triggers.is_empty() || table.columns.iter().any(|column| Attributes::of(column).on_update.is_some())
}

/// The SQL and the names in a directive.
fn texts_of(directive: &Directive) -> Vec<&String> {
    match directive {
        Directive::Backfill { column, expression } => vec![column, expression],
        Directive::As { column, using, back } => vec![column, using, back],
        Directive::Revert { statement } => vec![statement],
        _ => Vec::new(),
    }
}

/// The tables that the clauses are about, by name. One that the catalog lacks is empty.
fn tables_of(clauses: &[Clause], catalog: &Catalog) -> Vec<(String, Table)> {
    let names = BTreeSet::from_iter(clauses.iter().map(|clause| &clause.table));
    let known = |name: &String| catalog.schema.tables.get(name).cloned().unwrap_or_default();
    names.into_iter().map(|name| (name.clone(), known(name))).collect()
}
