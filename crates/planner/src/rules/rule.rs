//! What the rules of every engine work with: the statement, the catalog, and the table that the statement is about.

use crate::catalog::{Catalog, Known};
use crate::draft::{Draft, Drafts, EVERYTHING, IndexWork, Revert, Role, Sql, assertion};
use crate::name::has_word;
use crate::rules::dialect::Dialect;
use crate::script::ScriptStatement;
use crate::target::Target;
use crate::wording::{Notice, Refused, refusal};
use lockstep_core::schema::{Column, Table};
use lockstep_core::step::{Action, Assertion, Backfill, Phase, RowWrite};
use std::collections::BTreeMap;
use std::fmt::{self, Display};

/// What a rule returns.
pub(crate) type Planned = Result<Drafts, Refused>;

/// The context of a rule.
pub(crate) struct RuleContext<'a, D> {
    pub(crate) target: Target,
    pub(crate) statement: &'a ScriptStatement,
    /// The statements that follow it in the change.
    pub(crate) later: &'a [ScriptStatement],
    pub(crate) catalog: &'a mut Catalog,
    /// The engine's dispatch: it plans a statement of any kind.
    pub(crate) plan: fn(&mut RuleContext<'_, D>) -> Planned,
}

impl<D: Dialect> RuleContext<'_, D> {
    /// Plans a statement that this one consists of.
    pub(crate) fn plan_another(&mut self, statement: &ScriptStatement) -> Planned {
        (self.plan)(&mut RuleContext { statement, catalog: self.catalog, ..*self })
    }

    /// What directives say undoes a change of something whose present state is not known.
    pub(crate) fn revert_of(&self, kind: &str, name: impl Display) -> Result<Option<Vec<String>>, Refused> {
        self.statement.revert_or(refusal!(UnknownPrevious { kind, name }))
    }

    /// A table as far as it is known. An unknown one has no columns.
    pub(crate) fn assumed(&self, name: D::Name) -> TableInfo<D> {
        let key = name.to_string();
        let known = self.catalog.schema.tables.get(&key).cloned();
        let (is_new, rows) = (self.catalog.is_created_here(&key), self.catalog.rows(&key));
        TableInfo { name, is_known: known.is_some(), table: known.unwrap_or_default(), is_new, rows }
    }

    /// A table of which facts are needed.
    pub(crate) fn known(&self, name: D::Name) -> Result<TableInfo<D>, Refused> {
        let table = name.to_string();
        match self.catalog.table(&table) {
            Known::Table(_) => Ok(self.assumed(name)),
            Known::Absent => Err(refusal!(NoTable { table })),
            Known::Unknown => Err(refusal!(UnknownTable { table })),
        }
    }

    /// True when the table is known to exist.
    pub(crate) fn has_table(&self, table: impl Display) -> bool {
        self.catalog.schema.tables.contains_key(&table.to_string())
    }

    /// True when the table is known not to exist.
    pub(crate) fn lacks_table(&self, table: impl Display) -> bool {
        self.catalog.table(&table.to_string()) == Known::Absent
    }

    /// The definition of an object that is no table.
    pub(crate) fn object(&self, kind: &str, name: &str) -> Option<String> {
        self.catalog.object(kind, name).cloned()
    }

    /// True when a rollback can leave a column with a wider type. It must not have to restore anything on that column: an index may no
    /// longer fit, and a view would get the new type.
    pub(crate) fn may_stay_wider(&self, found: &TableInfo<D>, column: &Column) -> bool {
        fn keeps<T: PartialEq>(
            before: &BTreeMap<String, T>,
            now: &BTreeMap<String, T>,
            counts: impl Fn(&T) -> bool,
        ) -> bool {
            before.iter().filter(|(_, part)| counts(part)).all(|(name, part)| now.get(name) == Some(part))
        }
        let names_it = |definition: &String| has_word(definition, &column.name);
        let Some(observed) = self.catalog.observed.as_deref() else { return false };
        let Some(before) = observed.tables.get(&found.to_string()) else { return false };
        let keeps_objects = observed.objects.iter().all(|(kind, objects)| {
            let mut users = objects.iter().filter(|(_, definition)| names_it(definition));
            users.all(|(name, definition)| self.catalog.object(kind, name) == Some(definition))
        });
        self.statement.is_of_upgrade()
            && !self.catalog.rollback_needs_reverts
            && before.columns.contains(column)
            && keeps(&before.constraints, &found.table.constraints, |key| names_it(&key.definition))
            && keeps(&before.indexes, &found.table.indexes, |index| names_it(&index.definition))
            && keeps(&before.triggers, &found.table.triggers, names_it)
            && keeps(&before.options, &found.table.options, |_| true)
            && keeps_objects
    }

    pub(crate) fn table_mut(&mut self, table: impl Display) -> &mut Table {
        self.catalog.schema.tables.entry(table.to_string()).or_default()
    }
}

/// A table at the time when the rule looked it up. It displays as its name.
#[derive(Clone)]
pub(crate) struct TableInfo<D: Dialect> {
    pub(crate) name: D::Name,
    pub(crate) table: Table,
    /// False: the catalog does not have it, and `table` is empty.
    pub(crate) is_known: bool,
    /// This change made it: nobody uses it.
    pub(crate) is_new: bool,
    /// On the node that was looked at.
    pub(crate) rows: Option<u64>,
}

impl<D: Dialect> Display for TableInfo<D> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.name.fmt(formatter)
    }
}

impl<D: Dialect> TableInfo<D> {
    /// A table of which only the name is known. It is taken to be in use.
    pub(crate) fn unknown(name: D::Name) -> Self {
        Self { name, table: Table::default(), is_known: false, is_new: false, rows: None }
    }

    pub(crate) fn column(&self, column: &str) -> Result<&Column, Refused> {
        let known = self.table.columns.iter().find(|known| D::same(&known.name, column));
        known.ok_or_else(|| refusal!(NoColumn { table: self, column }))
    }

    /// Refuses a name that one of its columns has.
    pub(crate) fn refuse_taken(&self, name: &str) -> Result<(), Refused> {
        self.column(name).map_or(Ok(()), |_| Err(refusal!(NewNameExists { shown: self.display_name(name), name })))
    }

    /// True when the node that was looked at has no row in it. Others may have rows, and clients may write some.
    pub(crate) fn is_empty_here(&self) -> bool {
        self.rows == Some(0)
    }

    /// See [`Dialect::batch_key`].
    pub(crate) fn batch_key(&self) -> Result<Vec<String>, Refused> {
        D::batch_key(&self.table).ok_or_else(|| D::no_batch_key(&self.name))
    }

    /// The build of one of its indexes. `None` when nobody uses the table.
    pub(crate) fn building(&self, index: &str, is_unique: bool) -> Option<IndexWork> {
        (!self.is_new).then(|| IndexWork {
            name: index.to_owned(),
            is_unique,
            is_redundant: false,
            is_drop: false,
        })
    }

    /// The same for a drop.
    pub(crate) fn dropping(&self, index: &str, is_unique: bool) -> Option<IndexWork> {
        self.building(index, is_unique).map(|work| IndexWork { is_drop: true, ..work })
    }

    /// Its name as a statement writes it.
    pub(crate) fn sql(&self) -> String {
        D::table_sql(&self.name)
    }

    /// One of its columns as a message shows it.
    pub(crate) fn display_name(&self, column: &str) -> String {
        format!("{self}.{}", D::display_name(column))
    }

    /// A step of DDL that locks it for a moment.
    pub(crate) fn ddl(&self, name: impl Display, phase: Phase, forward: impl Sql, revert: impl Revert) -> Draft {
        D::ddl(name, phase, forward, revert).holds(self, D::DDL_LOCK)
    }

    /// A step that writes its rows. It has no revert until it is given one.
    pub(crate) fn dml(&self, name: impl Display, phase: Phase, forward: Action) -> Draft {
        Draft::new(name, phase, forward, None).holds(self, D::ROW_LOCK).role(Role::RowWrite)
    }

    /// Writes its rows in batches, in the order of the key.
    pub(crate) fn batches(&self, key: Vec<String>, write: RowWrite, only_where: Option<String>) -> Action {
        Action::Backfill(Backfill {
            table: self.sql(),
            key,
            write,
            only_where,
            batch_rows_max: D::BATCH_ROWS_MAX,
            script: None,
        })
    }

    /// Asserts that no row meets the condition.
    pub(crate) fn no_row(&self, name: impl Display, condition: impl Display) -> Assertion {
        assertion(name, format!("SELECT * FROM {} WHERE {condition}", self.sql()))
    }

    /// Asserts that no row has NULL in the column.
    pub(crate) fn no_null(&self, column: &str) -> Assertion {
        let name = format!("every row has a value in {}", self.display_name(column));
        self.no_row(name, format!("{} IS NULL", D::quote(column)))
    }
}

/// Drafts that touch one table.
pub(crate) fn on(table: impl Display, steps: Vec<Draft>) -> Drafts {
    on_all([table], steps)
}

/// Drafts that touch several.
pub(crate) fn on_all(tables: impl IntoIterator<Item: Display>, steps: Vec<Draft>) -> Drafts {
    Drafts { steps, ..Drafts::default() }.touching(tables)
}

/// Drafts that may touch any table: no statement overtakes them.
pub(crate) fn anywhere(steps: Vec<Draft>) -> Drafts {
    on(EVERYTHING, steps)
}

/// Drafts that do nothing to a table, and say why.
pub(crate) fn nothing(table: impl Display, notice: Notice) -> Drafts {
    nothing_at_all(notice).touching([table])
}

/// The same, for what belongs to no table.
pub(crate) fn nothing_at_all(notice: Notice) -> Drafts {
    Drafts { notices: vec![notice], ..Drafts::default() }
}
