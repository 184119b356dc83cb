//! A data statement of an upgrade, with what the catalog had when its turn came.

use super::table::{Field, is_user_type};
use super::volatile;
use crate::catalog::Catalog;
use crate::catalog::table::Options;
use crate::draft::{Draft, Drafts, Finish, Role};
use crate::name::{bare, has_word, joined};
use crate::plan::only_sets_defaults;
use crate::rules::outline::{KeyOutline, Outline};
use crate::rules::{batch_key, usage};
use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_core::schema::{Column, Constraint, ConstraintKind, Table};
use lockstep_core::step::Action;
use lockstep_sql::token::Token;
use lockstep_sql::{Write, is_mysql, quote};
use std::collections::{BTreeMap, BTreeSet};

/// Why a statement has no journal, for a message.
pub(super) type Because = String;

/// A statement that writes rows, or may.
pub(crate) struct DataStatement<'a> {
    pub(super) engine: Engine,
    /// Its position among the drafted statements.
    pub(super) at: usize,
    pub(super) statement: &'a ScriptStatement,
    pub(super) tokens: Vec<Token>,
    /// Each table that it may write, as the catalog names it. `None`: it is a job that may write any.
    pub(super) writes: Option<Vec<(String, Write)>>,
    /// True when it is one INSERT, UPDATE or DELETE, of one table.
    pub(super) is_plain: bool,
    /// The tables that it names, and those whose foreign keys lead to a table that it inserts into or deletes from.
    pub(super) tables: BTreeMap<String, Table>,
    /// Those that it names.
    pub(super) named: BTreeSet<String>,
    /// Of these, the ones that the upgrade has created, and the columns that it has added to the others, in lower case.
    pub(super) new_tables: BTreeSet<String>,
    new_columns: BTreeSet<(String, String)>,
    /// The sizes of these.
    pub(super) rows: BTreeMap<String, u64>,
    /// The kind, name and definition of each function, view, type and rule that it or a trigger of these tables names.
    pub(super) objects: Vec<(String, String, String)>,
    /// True when it names a table of the upgrade whose columns are not known.
    pub(super) reads_unknown_table: bool,
    /// True when it names a table of the upgrade that another attempt may fill with other values.
    pub(super) reads_random_rows: bool,
    /// True when it only assigns the constants that later rows get by default.
    pub(super) sets_defaults: bool,
    /// The new columns of its table, in lower case, by which it may refer to rows that the upgrade has inserted into a table in use.
    /// A rollback must take these references back before it can delete those rows.
    pub(super) referring: BTreeSet<String>,
    /// True when a table inherits from one that it writes, other than as a partition.
    has_heirs: bool,
}

impl<'a> DataStatement<'a> {
    /// `statements` are those that one rule has taken together. `None` if they write no rows of an upgrade.
    pub(crate) fn of(
        engine: Engine,
        (at, statements): (usize, &'a [ScriptStatement]),
        drafts: &Drafts,
        (catalog, earlier): (&Catalog, &[Self]),
    ) -> Option<Self> {
        let statement = statements.first().filter(|first| first.is_of_upgrade() && !drafts.is_rebuild())?;
        let outlines = Vec::from_iter(statements.iter().map(|one| Outline::of(engine, one)));
        let any_write = |table: &String| (table.clone(), Write::Truncate);
        let tokens = Vec::from_iter(statements.iter().flat_map(|one| usage::code(engine, &one.sql)));
        let words = BTreeSet::from_iter(usage::names(&tokens));
        let known = &catalog.schema.tables;
        let is_opaque_write = drafts.steps.iter().any(|draft| draft.role == Some(Role::Opaque))
            && ["delete", "insert", "merge", "update"].iter().any(|verb| words.contains(*verb))
            && ["do", "begin"].contains(&crate::name::first_word(&statement.sql).as_str());
        let writes = match drafts.job_tables() {
            Some([]) => None,
            Some(tables) => Some(tables.iter().map(any_write).collect()),
            None if is_opaque_write => Some(
                known
                    .keys()
                    .filter(|table| words.contains(&usage::own_name(engine, table)))
                    .map(any_write)
                    .collect(),
            ),
            None if outlines.iter().all(|outline| outline.writes.is_empty()) => return None,
            None => Some(written(engine, statements, &outlines, catalog)),
        };

        let relations = usage::relations(&tokens);
        let is_named = |table: &&String| {
            writes.iter().flatten().any(|(written, _)| written == *table)
                || (words.contains(&usage::own_name(engine, table))
                    && (is_mysql(engine)
                        || relations.iter().any(|relation| usage::may_be(engine, relation, table))))
        };
        let named = BTreeSet::from_iter(known.keys().filter(is_named).cloned());
        let mut unknown = catalog.created_tables().filter(|table| !known.contains_key(*table));
        let reads_unknown_table = unknown.any(|table| words.contains(&usage::own_name(engine, table)));
        let tables = with_dependents(engine, &named, writes.as_deref().unwrap_or_default(), catalog);

        let triggers = tables.values().flat_map(|table| table.triggers.values());
        let mut used =
            BTreeSet::from_iter(triggers.flat_map(|sql| Vec::from_iter(usage::names(&usage::code(engine, sql)))));
        used.extend(words);
        let mut objects = Vec::new();
        for (kind, all) in &catalog.schema.objects {
            let is_used = |(name, _): &(&String, &String)| match kind.as_str() {
                "rule" => tables.keys().any(|table| name.ends_with(&format!(" of {table}"))),
                _ => kind != "schema" && used.contains(&usage::own_name(engine, name)),
            };
            objects
                .extend(all.iter().filter(is_used).map(|(name, sql)| (kind.clone(), name.clone(), sql.clone())));
        }

        let is_heir = |table: &Table| {
            !table.is_partition()
                && table.parents().any(|parent| writes.iter().flatten().any(|(name, _)| name == parent))
        };
        let new_columns = catalog.created_columns().filter(|(table, _)| tables.contains_key(table));
        let mut data = Self {
            engine,
            at,
            statement,
            tokens,
            is_plain: statements.len() == 1
                && !outlines[0].is_block
                && !is_opaque_write
                && drafts.job_tables().is_none()
                && writes.as_ref().is_some_and(|writes| writes.len() == 1),
            reads_unknown_table,
            reads_random_rows: false,
            sets_defaults: writes
                .iter()
                .flatten()
                .any(|(table, _)| only_sets_defaults(engine, statement, catalog, table)),
            has_heirs: known.values().any(is_heir),
            new_tables: tables.keys().filter(|table| catalog.is_created_here(table)).cloned().collect(),
            new_columns: new_columns.map(|(table, column)| (table.clone(), column.to_lowercase())).collect(),
            rows: named.iter().filter_map(|table| Some((table.clone(), catalog.rows(table)?))).collect(),
            writes,
            tables,
            named,
            objects,
            referring: BTreeSet::new(),
        };
        data.referring = data.references_to_inserts(earlier).unwrap_or_default();
        data.reads_random_rows =
            data.named.intersection(&data.new_tables).any(|table| data.may_vary(table, earlier));
        Some(data)
    }

    /// True when chance, a clock or code decides the values that it reads in a table of the upgrade. A sequence starts again.
    fn may_vary(&self, table: &str, earlier: &[Self]) -> bool {
        let read = self.tables[table].columns.iter().filter(|column| self.names(&column.name));
        let mut defaults = read.filter_map(|column| column.default.as_deref());
        let mut writers = earlier.iter().filter(|other| other.may_write(table, |_| true));
        defaults.any(|default| !default.starts_with("nextval(") && volatile::is_in(self, default))
            || writers.any(|other| {
                !other.is_plain || other.reads_random_rows || volatile::is_in(other, &other.statement.sql)
            })
    }

    /// See [`Self::referring`].
    fn references_to_inserts(&self, earlier: &[Self]) -> Option<BTreeSet<String>> {
        let (table, write) = self.write()?;
        let parents = earlier.iter().filter_map(|other| match other.write()? {
            (parent, Write::Insert { .. }) if !other.new_tables.contains(parent) => Some(parent),
            _ => None,
        });
        let keys = parents.flat_map(|parent| keys_to(self.engine, &self.tables[table], parent));
        let is_written = |column: &&String| match write {
            Write::Insert { .. } => self.new_tables.contains(table),
            _ => {
                self.may_assign(table, column)
                    && (self.new_tables.contains(table) || self.is_new_column(table, column))
            }
        };
        Some(
            keys.flat_map(|(key, _)| &key.columns)
                .filter(is_written)
                .map(|column| column.to_lowercase())
                .collect(),
        )
    }

    /// The table of a [plain](Self::is_plain) statement, and what happens to it.
    pub(super) fn write(&self) -> Option<&(String, Write)> {
        self.writes.as_ref()?.first().filter(|(table, _)| self.is_plain && self.tables.contains_key(table))
    }

    /// The position of the step that runs a plain statement.
    pub(super) fn step_in(&self, drafts: &Drafts) -> Option<usize> {
        let runs_it = |draft: &Draft| match &draft.step.forward {
            Action::Backfill(_) => true,
            Action::Statements { statements, .. } => {
                matches!(&statements[..], [only] if crate::name::is_listed("delete insert update with", &crate::name::first_word(only)))
            }
            Action::Nothing | Action::Assert { .. } => false,
        };
        drafts.steps.iter().position(runs_it).filter(|at| drafts.steps[*at].finish != Some(Finish::DeleteRows))
    }

    pub(super) fn names(&self, name: &str) -> bool {
        self.tokens.iter().any(|token| token.is_name() && token.value.eq_ignore_ascii_case(name))
    }

    /// True when it may read columns without naming them: by `*`, or as in `to_jsonb(person)`.
    pub(super) fn reads_whole_rows(&self) -> bool {
        let is_column = |token: &Token| {
            self.named.iter().any(|table| self.column(&self.tables[table], &token.value).is_some())
        };
        let is_row = |three: &[Token]| {
            let [before, name, after] = three else { return false };
            (before.is_symbol("(") || before.is_symbol(",") || before.is_symbol("=") || before.is_word("select"))
                && name.is_name()
                && !usage::is_keyword(name, "case false not null select true")
                && !(after.is_symbol(".") || after.is_symbol("(") || is_column(name))
                && self.tokens.iter().filter(|token| token.is_name() && token.value == name.value).count() > 1
        };
        self.statement.job().is_some()
            || usage::reads_all_columns(&self.tokens)
            || (self.engine == Engine::Postgres && self.tokens.windows(3).any(is_row))
    }

    /// How often it names a table, other than before a column.
    pub(super) fn mentions_of(&self, table: &str) -> usize {
        let name = usage::own_name(self.engine, table);
        let is_it = |at: &usize| {
            let (token, next) = (&self.tokens[*at], self.tokens.get(at + 1));
            token.is_name() && token.value.to_lowercase() == name && !next.is_some_and(|next| next.is_symbol("."))
        };
        (0..self.tokens.len()).filter(is_it).count()
    }

    /// How many of the tables that it names are the upgrade's own.
    pub(super) fn new_named(&self) -> usize {
        self.named.intersection(&self.new_tables).count()
    }

    /// True when it may write something that `other` reads.
    pub(super) fn affects(&self, other: &Self) -> bool {
        let is_read = |(table, write): &(String, Write)| match write {
            _ if !other.named.contains(table) => false,
            Write::Update { columns } => other.reads_whole_rows() || columns.iter().any(|one| other.names(one)),
            Write::Insert { .. } | Write::Delete | Write::Truncate => true,
        };
        let cascades = |table: &String| self.may_change(table) && !self.may_write(table, |_| true);
        self.writes.as_ref().is_none_or(|writes| writes.iter().any(is_read)) || other.named.iter().any(cascades)
    }

    pub(super) fn may_assign(&self, table: &str, column: &str) -> bool {
        self.may_write(table, |write| {
            matches!(write, Write::Update { columns } if columns.iter().any(|one| one.eq_ignore_ascii_case(column)))
        })
    }

    /// True when it is an UPDATE of this column, of a table in use.
    pub(crate) fn updates(&self, table: &str, column: &str) -> bool {
        self.is_plain && !self.new_tables.contains(table) && self.may_assign(table, column)
    }

    /// By cascades, a DELETE may change any table that it reaches.
    pub(super) fn may_change(&self, table: &str) -> bool {
        let deletes = self.writes.iter().flatten().any(|(_, write)| *write == Write::Delete);
        self.may_write(table, |_| true) || (deletes && self.tables.contains_key(table))
    }

    pub(super) fn may_insert(&self, table: &str) -> bool {
        self.may_write(table, |write| matches!(write, Write::Insert { .. }))
    }

    fn may_write(&self, table: &str, is_meant: impl Fn(&Write) -> bool) -> bool {
        let is_it =
            |(name, write): &(String, Write)| name == table && (*write == Write::Truncate || is_meant(write));
        self.writes.as_ref().is_none_or(|writes| writes.iter().any(is_it))
    }

    /// True for two columns of the same name that hold the same kind of values.
    pub(super) fn is_alike(&self, one: &Column, other: &Column) -> bool {
        let is_text = |column: &Column| {
            ["varchar", "character varying", "text"].iter().any(|word| column.data_type.starts_with(word))
        };
        crate::name::is_same(self.engine, &one.name, &other.name)
            && (one.data_type.eq_ignore_ascii_case(&other.data_type) || (is_text(one) && is_text(other)))
    }

    pub(super) fn is_new_column(&self, table: &str, column: &str) -> bool {
        self.new_columns.contains(&(table.to_owned(), column.to_lowercase()))
    }

    pub(super) fn table_sql(&self, table: &str) -> String {
        if self.engine == Engine::Postgres { table.to_owned() } else { quote(self.engine, table) }
    }

    pub(super) fn column<'t>(&self, table: &'t Table, name: &str) -> Option<&'t Column> {
        table.columns.iter().find(|column| crate::name::is_same(self.engine, &column.name, name))
    }

    /// The key by which a journal finds the rows of a table.
    pub(super) fn key(&self, name: &str, table: &Table) -> Result<Vec<Field>, Because> {
        let attributes = Options::of(table);
        if self.has_heirs
            || attributes.is_virtual
            || attributes.is_versioned
            || attributes.engine.is_some_and(|one| one != "InnoDB")
        {
            return Err(format!("{name} is no plain table"));
        }
        let columns = batch_key(self.engine, table).ok_or_else(|| format!("{name} has no key"))?;
        let is_usable = |column: &&Column| match self.engine {
            // The journal would keep the type from being dropped.
            Engine::Postgres => !is_user_type(column) || column.data_type.ends_with("citext"),
            Engine::Mariadb | Engine::Mysql => {
                !["text", "blob", "float", "double", "set("].iter().any(|word| column.data_type.contains(word))
            }
            Engine::Sqlite => true,
        };
        let field = |column: &String| {
            Some(Field::of_key(self.engine, table, self.column(table, column).filter(is_usable)?))
        };
        columns
            .iter()
            .map(field)
            .collect::<Option<_>>()
            .ok_or_else(|| format!("a journal cannot have the key of {name}"))
    }

    /// What makes the names of its journals differ from those of all other statements. An edit of the file leaves it as it is, unless the
    /// statement then writes something else.
    pub(super) fn origin(&self, earlier: &[Self]) -> String {
        let (file, written) = (self.statement.line.file.as_deref().unwrap_or_default(), self.written());
        let is_alike =
            |other: &&Self| other.statement.line.file == self.statement.line.file && other.written() == written;
        // Prisma's files differ only in their folder.
        let mut path = file.rsplit('/');
        let name = path.next().unwrap_or_default();
        let folder =
            path.next().filter(|_| !name.contains(|letter: char| letter.is_ascii_digit())).unwrap_or_default();
        format!("{folder}/{name} {written} {}", earlier.iter().filter(is_alike).count())
    }

    /// Its writes, as a text that stays the same in later releases.
    fn written(&self) -> String {
        joined(self.writes.iter().flatten(), "; ", |(table, write)| match write {
            Write::Insert { .. } => format!("insert {table}"),
            Write::Update { columns } => format!("update {table} {}", columns.join(",").to_lowercase()),
            Write::Delete => format!("delete {table}"),
            Write::Truncate => format!("truncate {table}"),
        })
    }
}

/// The writes of the outlines, with the catalog's names. Of a join, MySQL's outline has every name with every column.
fn written(
    engine: Engine,
    statements: &[ScriptStatement],
    outlines: &[Outline],
    catalog: &Catalog,
) -> Vec<(String, Write)> {
    let mut writes = Vec::new();
    for (statement, outline) in statements.iter().zip(outlines) {
        for one in &outline.writes {
            let found = catalog.schema.tables.iter().find(|(name, _)| one.is_of(engine, name));
            let is_written = match (statement.mysql(), found, &one.write) {
                (Some(lockstep_sql::mysql::Statement::ChangeRows(_)), None, _) => false,
                (
                    Some(lockstep_sql::mysql::Statement::ChangeRows(change)),
                    Some((name, table)),
                    Write::Update { columns },
                ) => {
                    let has =
                        |column: &&String| table.columns.iter().any(|own| own.name.eq_ignore_ascii_case(column));
                    columns.iter().filter(has).any(|column| change.may_assign(name, column))
                }
                (Some(lockstep_sql::mysql::Statement::ChangeRows(_)), Some((name, _)), _) => {
                    let is_target =
                        |table: &str| super::clauses::Change::parse(engine, &statement.sql, table).is_some();
                    is_target(name) || !outline.writes.iter().any(|other| is_target(&other.table))
                }
                _ => true,
            };
            let write = (found.map_or(&one.table, |(name, _)| name).clone(), one.write.clone());
            writes.extend((is_written && !writes.contains(&write)).then_some(write));
        }
    }
    writes
}

/// The `named` tables, the partitions of the written ones, and the tables whose rows may depend on inserted or deleted ones.
fn with_dependents(
    engine: Engine,
    named: &BTreeSet<String>,
    writes: &[(String, Write)],
    catalog: &Catalog,
) -> BTreeMap<String, Table> {
    let known = &catalog.schema.tables;
    let mut tables = BTreeMap::from_iter(named.iter().map(|name| (name.clone(), known[name].clone())));
    let mut open = Vec::from_iter(writes.iter().map(|(table, write)| (table.clone(), write.clone())));
    let mut visited = BTreeSet::new();
    while let Some((parent, write)) = open.pop() {
        if !visited.insert(parent.clone()) {
            continue;
        }
        for (name, table) in known {
            let keys =
                Vec::from_iter(keys_to(engine, table, &parent).filter(|_| !matches!(write, Write::Update { .. })));
            let is_partition = table.parents().any(|own| own == parent);
            if is_partition || !keys.is_empty() {
                tables.entry(name.clone()).or_insert_with(|| table.clone());
            }
            if is_partition || (write == Write::Delete && keys.iter().any(|(_, key)| key.follows_deletes)) {
                open.push((name.clone(), write.clone()));
            }
        }
    }
    tables
}

/// The foreign keys of a table that point at `parent`.
pub(super) fn keys_to<'t>(
    engine: Engine,
    child: &'t Table,
    parent: &str,
) -> impl Iterator<Item = (&'t Constraint, KeyOutline)> {
    let may_point =
        |key: &&Constraint| key.kind == ConstraintKind::ForeignKey && has_word(&key.definition, bare(parent));
    let keys = child
        .constraints
        .values()
        .filter(may_point)
        .filter_map(move |key| Some((key, KeyOutline::of(engine, key)?)));
    keys.filter(move |(_, key)| crate::rules::outline::is_table(engine, &key.parent, parent))
}

/// The columns of a foreign key, each with that of its `parent`.
pub(super) fn column_pairs(key: &Constraint, outline: &KeyOutline, parent: &Table) -> Vec<(String, String)> {
    let primary = parent.constraints.values().find(|one| one.kind == ConstraintKind::PrimaryKey);
    let referenced = match primary {
        Some(primary) if outline.parent_columns.is_empty() => &primary.columns,
        _ => &outline.parent_columns,
    };
    key.columns.iter().cloned().zip(referenced.iter().cloned()).collect()
}
