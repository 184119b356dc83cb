//! What the planner knows of the database: the schema as it will be when a statement's turn comes, and how large it is.
//!
//! A plan is made without touching a database. The catalog starts as what was introspected (or as nothing, offline) and is then
//! moved on, statement by statement, by the file itself.
//!
//! A schema keeps definitions as text, because fingerprints are taken of it. The modules below read that text into types,
//! unless the server has reported the same as [`Facts`].

pub(crate) mod column;
pub(crate) mod default;
pub(crate) mod dependencies;
pub(crate) mod derive;
mod domain;
pub(crate) mod policy;
pub(crate) mod postgres;
pub(crate) mod table;
pub(crate) mod trigger;

use crate::catalog::dependencies::{Binding, Uses};
use crate::name::{bare, has_word, is_helper};
use lockstep_core::Schema;
use lockstep_core::drift::Ignored;
use lockstep_core::facts::{ColumnComment, Domain, Facts, MysqlServer, ObjectRef, WrittenDefault};
use lockstep_core::footprint::Object;
use lockstep_core::late_rows::Writers;
pub use lockstep_core::schema::Size;
use lockstep_core::schema::{Constraint, ConstraintKind, Table};
use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// What the planner knows.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Catalog {
    /// Tables and other objects, named as `lockstep-database` introspects them (`public.users` on PostgreSQL).
    pub schema: Schema,
    /// By table.
    pub sizes: BTreeMap<String, Size>,
    /// True: what is not in `schema` is not in the database. False: it may be (a plan without a cluster).
    pub is_complete: bool,
    /// The schema of the database that was looked at, before any change was planned. `None`: none was.
    pub observed: Option<Arc<Schema>>,
    /// What changes that have not ended are to make, alter or drop.
    pub coming: Vec<Object>,
    /// True: agents may keep triggers from firing when a column is copied into another form.
    pub silences_triggers: bool,
    /// True: the agent's role is a member of another role that owns tables.
    pub acts_for_owner: bool,
    /// The roles whose rights no known client can use.
    pub(crate) unused_roles: BTreeSet<String>,
    /// The default on other engines.
    pub mysql: MysqlServer,
    /// Why some node cannot copy a table by its binary log, although the settings ask for that.
    pub log_copy_obstacle: Option<String>,
    /// The objects that differ between nodes. `schema` has those of one node.
    pub ignored: Ignored,
    /// True: some node has [indexes of its own](lockstep_core::own_indexes).
    pub has_own_indexes: bool,
    /// True: the cluster is too old for a step that [stays after a rollback](lockstep_core::Step::stays_after_rollback).
    pub rollback_needs_reverts: bool,
    /// True: some node is a logical subscriber.
    pub has_subscribers: bool,
    /// True: short steps become [substeps](lockstep_core::substep) of one. Only for PostgreSQL.
    pub merges_steps: bool,
    /// True: a file of the upgrade runs as written, so nothing is known of the tables in which journals would be read later.
    pub(crate) has_no_journals: bool,
    /// Set if the releases around an upgrade have database users of their own.
    pub writers: Option<Writers>,
    /// True: all agents can build the indexes of a table copy after its rows.
    pub can_defer_indexes: bool,
    /// Tables that this change makes: empty, and nobody uses them yet.
    created: BTreeSet<String>,
    /// Columns that this change adds, with their tables: no client uses them yet.
    created_columns: BTreeSet<(String, String)>,
    /// Columns in use to which this upgrade has given their first default, with their tables: no running release relies on it.
    pub(crate) unknown_defaults: BTreeSet<(String, String)>,
    /// Objects that are no tables and that this change makes, by kind and name.
    created_objects: BTreeSet<(String, String)>,
    /// The views and functions in use that this change has dropped, without arguments. Running releases use whatever takes such a name.
    pub(crate) names_in_use: BTreeSet<String>,
    /// The new tables that share rows with tables in use. `None`: not worked out since the schema last changed.
    pub(crate) sharing_rows: Option<Vec<String>>,
    /// Tables that exist, but whose columns are unknown.
    formless: BTreeSet<String>,
    /// Keys that this change has dropped and that stay until their replacement is ready, with their tables.
    pub(crate) outgoing_keys: BTreeSet<(String, String)>,
    /// Columns and partitions that this change has dropped, and what is on them, with their tables: they stay until its last steps.
    pub(crate) outgoing: BTreeSet<(String, String)>,
    /// The DROP statements of this change whose objects it has not created again, and whose owners are noted.
    pub(crate) dropped: BTreeSet<String>,
    /// PostgreSQL's tables in which a planned change moves a column to the end. `schema` keeps the order that the statements give.
    pub(crate) reordered: BTreeSet<String>,
    /// The columns of PostgreSQL's NOT NULL constraints, by table and name, as far as statements have named them. A schema has no such names.
    pub(crate) not_null_names: BTreeMap<(String, String), String>,
    /// The names that `as` directives have given to columns, by table and written name.
    pub(crate) converted: BTreeMap<(String, String), String>,
    /// While the type of a column is planned: the views that stay until its swap, although their statement has dropped them.
    pub(crate) exchanged_views: Vec<String>,
    /// While a column is renamed: true if triggers go on using its old name, although their statement has replaced them.
    pub(crate) exchanges_triggers: bool,
    /// The tables that this change copies by the binary log, once for each copy.
    pub(crate) log_copies: Vec<String>,
    /// True while the folded statements have SQLite's `PRAGMA legacy_alter_table` on.
    pub(crate) legacy_alter_table: bool,
    /// The comments of MariaDB's and MySQL's columns, as literals, by table and by the column's name in lower case.
    column_comments: BTreeMap<(String, String), String>,
    /// What objects use; see [`dependencies`].
    bindings: BTreeMap<ObjectRef, Binding<Uses>>,
    /// Domains as the server has reported them.
    domains: BTreeMap<String, Binding<Domain>>,
    /// By table and column.
    written_defaults: BTreeMap<(String, String), Binding<String>>,
}

/// What is known of a table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Known<'a> {
    /// The present table.
    Table(&'a Table),
    /// It is not there.
    Absent,
    /// It may be there; nothing is known of it.
    Unknown,
}

impl Catalog {
    /// Of a database that was introspected.
    #[must_use]
    pub fn of(schema: Schema, sizes: BTreeMap<String, Size>) -> Self {
        Self { schema, sizes, is_complete: true, ..Self::default() }
    }

    /// With the facts that were read together with its schema.
    #[must_use]
    pub fn with_facts(mut self, facts: Facts) -> Self {
        let Facts { dependents, domains, written_defaults, written_tables, column_comments, unused_roles } = facts;
        self.unused_roles.extend(unused_roles);
        for ColumnComment { table, column, text } in column_comments {
            self.set_column_comment(&table, &column, Some(lockstep_sql::mysql::text::literal(&text)));
        }
        for (name, facts) in domains {
            if let Some(definition) = self.object("type", &name).cloned() {
                self.domains.insert(name, Binding { definition, facts });
            }
        }
        for WrittenDefault { table, column, sql } in written_defaults {
            let mut columns = self.schema.tables.get(&table).into_iter().flat_map(|known| &known.columns);
            if let Some(definition) =
                columns.find(|known| known.name == column).and_then(|known| known.default.clone())
            {
                self.written_defaults.insert((table, column), Binding { definition, facts: sql });
            }
        }
        for (name, sql) in written_tables {
            if let Some(table) = self.schema.tables.get_mut(&name) {
                table.spelling = lockstep_sql::sqlite::table::spelling(&sql).unwrap_or_default();
            }
        }
        dependents.into_iter().for_each(|dependent| self.bind_recorded(dependent));
        self
    }

    /// After a change that was not planned, with the schema that it has left.
    pub(crate) fn with_schema(mut self, schema: Schema, facts: Facts) -> Self {
        self.sizes.retain(|table, _| schema.tables.contains_key(table));
        let (bindings, domains, written_defaults, formless, column_comments) = Default::default();
        Self { schema, column_comments, bindings, domains, written_defaults, formless, ..self }.with_facts(facts)
    }

    /// As a literal.
    pub(crate) fn column_comment(&self, table: &str, column: &str) -> Option<&String> {
        self.column_comments.get(&(table.to_owned(), column.to_lowercase()))
    }

    pub(crate) fn set_column_comment(&mut self, table: &str, column: &str, literal: Option<String>) {
        let key = (table.to_owned(), column.to_lowercase());
        self.column_comments.remove(&key);
        self.column_comments.extend(literal.map(|literal| (key, literal)));
    }

    /// The table with its [written defaults](WrittenDefault), as far as no statement has changed them.
    pub(crate) fn as_written(&self, name: &str, mut table: Table) -> Table {
        for column in &mut table.columns {
            if let Some(written) = self.written_defaults.get(&(name.to_owned(), column.name.clone()))
                && column.default.as_ref() == Some(&written.definition)
            {
                column.default = Some(written.facts.clone());
            }
        }
        table
    }

    /// Of a database that nobody looked at.
    #[must_use]
    pub fn unknown() -> Self {
        Self::default()
    }

    /// What is known of a table.
    #[must_use]
    pub fn table(&self, name: &str) -> Known<'_> {
        match self.schema.tables.get(name) {
            Some(table) => Known::Table(table),
            None if self.is_complete && !self.formless.contains(name) => Known::Absent,
            None => Known::Unknown,
        }
    }

    /// True for a table that this change itself made: no client uses it, and it holds what the change put into it.
    pub(crate) fn is_created_here(&self, name: &str) -> bool {
        self.created.contains(name)
    }

    /// Notes that the change made a table.
    pub(crate) fn create_table(&mut self, name: &str, table: Table) {
        self.created.insert(name.to_owned());
        self.schema.tables.insert(name.to_owned(), table);
    }

    /// Notes that the change made a table whose columns its statement does not say.
    pub(crate) fn create_formless_table(&mut self, name: &str) {
        self.created.insert(name.to_owned());
        self.formless.insert(name.to_owned());
    }

    /// The tables that this change has made so far, also those whose form is not known.
    pub(crate) fn created_tables(&self) -> impl Iterator<Item = &String> {
        self.created.iter()
    }

    /// Notes that a table in use has become a partition of this one: it and its parents hold the applications' rows.
    pub(crate) fn put_in_use(&mut self, name: &str) {
        let parents = self.schema.tables.get(name).into_iter().flat_map(Table::parents).map(str::to_owned);
        let parents = Vec::from_iter(parents);
        if self.created.remove(name) {
            parents.iter().for_each(|parent| self.put_in_use(parent));
        }
    }

    /// Plans a write of rows. Meanwhile, a new table counts as in use if clients write it through a parent, or if a
    /// foreign key passes the write on to a table in use.
    pub(crate) fn while_writing<T>(&mut self, plan: impl FnOnce(&mut Self) -> T) -> T {
        let shared = match self.sharing_rows.take() {
            Some(shared) => shared,
            None => {
                std::iter::from_fn(|| self.table_that_shares_rows().inspect(|name| _ = self.created.remove(name)))
                    .collect()
            }
        };
        shared.iter().for_each(|name| _ = self.created.remove(name));
        let planned = plan(self);
        self.created.extend(shared.iter().cloned());
        self.sharing_rows = Some(shared);
        planned
    }

    fn table_that_shares_rows(&self) -> Option<String> {
        let in_use = self.schema.tables.iter().filter(|(name, _)| !self.is_created_here(name));
        let passes_on = |key: &&Constraint| {
            let has = |word| has_word(&key.definition, word);
            key.kind == ConstraintKind::ForeignKey && (has("cascade") || has("set"))
        };
        // Nothing is read until there is a new table to ask about.
        let keys = LazyCell::new(|| {
            Vec::from_iter(in_use.flat_map(|(_, table)| table.constraints.values()).filter(passes_on))
        });
        let shares_rows = |name: &&String| {
            let mut parents = self.schema.tables.get(*name).into_iter().flat_map(Table::parents);
            parents.any(|parent| !self.is_created_here(parent))
                || keys.iter().any(|key| has_word(&key.definition, bare(name)))
        };
        self.created.iter().find(shares_rows).cloned()
    }

    /// Notes that a table is gone.
    pub(crate) fn drop_table(&mut self, name: &str) -> Option<Table> {
        self.formless.remove(name);
        self.reordered.remove(name);
        self.schema.tables.remove(name)
    }

    /// Notes that the change added a column to a table that was there; its name folded as the engine compares names.
    pub(crate) fn create_column(&mut self, table: &str, column: &str) {
        self.created_columns.insert((table.to_owned(), column.to_owned()));
    }

    /// Notes that a column has another name. A new column stays new.
    pub(crate) fn rename_column(&mut self, table: &str, from: &str, to: &str) {
        self.created_columns.remove(&(table.to_owned(), to.to_owned()));
        self.unknown_defaults.remove(&(table.to_owned(), to.to_owned()));
        if self.created_columns.remove(&(table.to_owned(), from.to_owned())) {
            self.create_column(table, to);
        }
    }

    /// True for a column that this change itself added.
    pub(crate) fn is_column_created_here(&self, table: &str, column: &str) -> bool {
        self.created_columns.contains(&(table.to_owned(), column.to_owned()))
    }

    /// True when the running releases know no default of the column.
    pub(crate) fn is_default_unknown(&self, table: &str, column: &str) -> bool {
        self.is_column_created_here(table, column)
            || self.unknown_defaults.contains(&(table.to_owned(), column.to_owned()))
    }

    /// The columns that this change itself made, each after its table.
    pub(crate) fn created_columns(&self) -> impl Iterator<Item = &(String, String)> {
        self.created_columns.iter()
    }

    /// Notes that the change made an object that is no table.
    pub(crate) fn create_object(&mut self, kind: &str, name: &str) {
        self.created_objects.insert((kind.to_owned(), name.to_owned()));
    }

    /// True for an object that is no table and that this change itself made.
    pub(crate) fn is_object_created_here(&self, kind: &str, name: &str) -> bool {
        self.created_objects.contains(&(kind.to_owned(), name.to_owned()))
    }

    /// The names and definitions of all objects of a kind.
    pub(crate) fn objects(&self, kind: &str) -> impl Iterator<Item = (&String, &String)> + use<'_> {
        self.schema.objects.get(kind).into_iter().flatten()
    }

    /// The definition of an object that is no table.
    pub(crate) fn object(&self, kind: &str, name: &str) -> Option<&String> {
        self.schema.objects.get(kind)?.get(name)
    }

    /// Sets the definition of an object that is no table.
    pub(crate) fn put_object(&mut self, kind: &str, name: &str, definition: String) {
        self.schema.objects.entry(kind.to_owned()).or_default().insert(name.to_owned(), definition);
    }

    /// Notes that an object is gone, and returns its definition.
    pub(crate) fn drop_object(&mut self, kind: &str, name: &str) -> Option<String> {
        self.schema.objects.get_mut(kind)?.remove(name)
    }

    /// Moves a table to another name. Definitions that mention it are left to the caller.
    pub(crate) fn rename_table(&mut self, from: &str, to: &str) -> Option<&mut Table> {
        let table = self.schema.tables.remove(from)?;
        if self.is_created_here(from) {
            self.created.insert(to.to_owned());
        }
        if let Some(size) = self.sizes.remove(from) {
            self.sizes.insert(to.to_owned(), size);
        }
        if self.reordered.remove(from) {
            self.reordered.insert(to.to_owned());
        }
        for column in &table.columns {
            self.set_column_comment(to, &column.name, self.column_comment(from, &column.name).cloned());
        }
        let added = Vec::from_iter(self.created_columns.iter().filter(|(table, _)| table == from).cloned());
        self.created_columns.extend(added.into_iter().map(|(_, column)| (to.to_owned(), column)));
        self.schema.tables.insert(to.to_owned(), table);
        self.schema.tables.get_mut(to)
    }

    /// Rows of a table; `None` when nobody knows. A table that this change made has none.
    #[must_use]
    pub fn rows(&self, name: &str) -> Option<u64> {
        if self.is_created_here(name) { Some(0) } else { self.sizes.get(name).map(|size| size.rows) }
    }

    /// Without the triggers, functions and the like by which changes keep two columns or tables equal.
    #[must_use]
    pub fn without_helpers(mut self) -> Self {
        for table in self.schema.tables.values_mut() {
            table.triggers.retain(|name, _| !is_helper(name));
            table.constraints.retain(|name, _| !is_helper(name));
            table.indexes.retain(|name, _| !is_helper(name));
        }
        for objects in self.schema.objects.values_mut() {
            objects.retain(|name, _| !is_helper(name));
        }
        self
    }

    /// A new change begins: what the one before made is in use now.
    pub(crate) fn end_change(&mut self) {
        self.created.clear();
        self.sharing_rows = None;
        self.created_columns.clear();
        self.unknown_defaults.clear();
        self.created_objects.clear();
        self.names_in_use.clear();
        self.dropped.clear();
        self.converted.clear();
        self.outgoing.clear();
        self.log_copies.clear();
        self.legacy_alter_table = false;
    }
}
