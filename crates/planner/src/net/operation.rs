//! A statement in terms of identities: what it changes, and what it uses.

use super::clause::{self, Action, Binds, Clause, Form};
use super::derived_name;
use super::identity::{Id, Identities};
use super::mention::{Mentions, Resolver};
use crate::catalog::Catalog;
use crate::fold;
use crate::rules::outline::Outline;
use crate::script::{Directive, ScriptStatement};
use crate::target::Target;
use lockstep_core::Engine;
use lockstep_sql::token::{Reader, Token, tokens};
use std::collections::BTreeSet;

pub(super) struct Operation {
    pub(super) statement: ScriptStatement,
    pub(super) tokens: Vec<Token>,
    pub(super) kind: Kind,
    /// One for each clause of a definition.
    pub(super) changes: Vec<Change>,
    pub(super) mentions: Mentions,
    pub(super) binds: Binds,
    /// The tables whose rows it writes.
    pub(super) written: BTreeSet<Id>,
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

/// As [`Clause`]. The name in a rename has no schema.
pub(super) struct Change {
    /// The table or the column.
    pub(super) subject: Id,
    pub(super) action: Action,
}

impl Operation {
    /// One for each statement, and the catalog after them.
    pub(super) fn all(
        target: Target,
        mut statements: Vec<ScriptStatement>,
        before: &Catalog,
    ) -> (Vec<Self>, Identities, Catalog) {
        let (mut catalog, mut identities) = (before.clone(), Identities::new(target.engine));
        let mut operations = Vec::with_capacity(statements.len());
        for at in 0..statements.len() {
            let mut form = clause::read(target.engine, &statements[at..], &catalog);
            let mut operation = Self::of(target.engine, &statements[at], &form, &catalog, &mut identities);
            if let [clause] = form.clauses()
                && operation.binds_renamed_column(&identities)
                && let Some(named) = derived_name::spelled_out(target, &statements[at], &clause.table, &catalog)
            {
                statements[at] = named;
                form = clause::read(target.engine, &statements[at..], &catalog);
                operation = Self::of(target.engine, &statements[at], &form, &catalog, &mut identities);
            }
            let clauses = form.clauses();

            let keys = key_names(&catalog, clauses);
            // The rules will refuse it, in its place.
            if fold::apply(target, &operation.statement, &mut catalog).is_err() {
                operation.kind = Kind::Opaque;
            }
            if !clauses.iter().any(|clause| clause.column.is_none() && matches!(clause.action, Action::Rename(_)))
            {
                operation.freed.extend(keys.difference(&key_names(&catalog, clauses)).cloned());
            }
            operation.move_names(clauses, &mut identities);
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
        let written = mentions.tables.iter().copied().filter(is_written).collect();
        let binds = clauses.iter().map(|clause| clause.binds).max().unwrap_or_default();
        let (freed, taken) = Default::default();
        Self { statement: statement.clone(), tokens, kind, changes, mentions, binds, written, freed, taken }
    }

    /// True when it needs the name of a column that an earlier operation has renamed.
    fn binds_renamed_column(&self, identities: &Identities) -> bool {
        let mut mentioned = self.mentions.certain.iter().map(|mention| &identities[mention.id]);
        self.binds > Binds::Nothing && mentioned.any(|one| one.table.is_some() && one.names.len() > 1)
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
        let [Change { subject, action: Action::Rename(to) }] = &self.changes[..] else { return None };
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

    pub(super) fn is_delete(&self) -> bool {
        self.kind == Kind::Rows && self.tokens[0].is_word("delete")
    }

    /// The name of the view that it creates, in lower case.
    pub(super) fn view_name(&self) -> Option<String> {
        let mut head = Reader::new(&self.tokens);
        head.skip_past("view");
        head.word("if not exists");
        let name = head.name()?;
        Some(if head.symbol(".") { head.name()? } else { name }.to_lowercase())
    }

    /// Its actions on a table or a column.
    pub(super) fn actions_on(&self, id: Id) -> impl Iterator<Item = &Action> {
        self.changes.iter().filter(move |change| change.subject == id).map(|change| &change.action)
    }

    /// True when one of its words may mean this table or column.
    pub(super) fn may_name(&self, id: Id, identities: &Identities) -> bool {
        let identity = &identities[id];
        let is_in_scope = identity.table.is_none_or(|table| self.mentions.scope.contains(&table));
        match self.kind {
            Kind::Opaque => true,
            _ if self.rename().is_some_and(|(renamed, _)| renamed == id) => false,
            // The body of a trigger's function need not name its table.
            Kind::Code => !identity.names.is_disjoint(&self.mentions.words),
            Kind::Definition | Kind::Rows | Kind::View => {
                is_in_scope && !identity.names.is_disjoint(&self.mentions.words)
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

impl Change {
    fn of(clause: &Clause, catalog: &Catalog, identities: &mut Identities) -> Self {
        let table = identities.table(&clause.table);
        identities[table].is_new |= catalog.is_created_here(&clause.table);
        let subject = clause.column.as_ref().map_or(table, |column| identities.column(table, column));
        identities[subject].is_new |= clause.action == Action::Create || identities[table].is_new;
        let action = match &clause.action {
            Action::Rename(to) => Action::Rename(identities.own_name(identities[subject].table, to)),
            other => other.clone(),
        };
        Self { subject, action }
    }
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

/// The indexes and constraints of the tables that the clauses change, in lower case.
fn key_names(catalog: &Catalog, clauses: &[Clause]) -> BTreeSet<String> {
    let tables = clauses.iter().filter_map(|clause| catalog.schema.tables.get(&clause.table));
    tables
        .flat_map(|table| table.indexes.keys().chain(table.constraints.keys()))
        .map(|name| name.to_lowercase())
        .collect()
}
