//! The journals of a DELETE: the rows that it removes, and those that its cascades remove or change.
//!
//! Each journal begins with the key of the deleted row, so that one batch of a rollback brings back a row with its children.

use super::Undo;
use super::clauses::Change;
use super::statement::{Because, DataStatement, column_pairs, keys_to};
use super::table::{BATCH, Field, Images, Journal, ROW, STATE, all, locking, update_from};
use super::triggers::Triggers;
use crate::catalog::Catalog;
use crate::catalog::trigger::Event;
use crate::name::{self, joined};
use crate::rules::outline::KeyOutline;
use lockstep_core::Engine;
use lockstep_core::schema::{Column, Table};
use lockstep_core::step::RowWrite;
use lockstep_sql::kept::is_same;
use lockstep_sql::quote;
use lockstep_sql::token::plain_words;

/// A DELETE that reaches more tables by cascades, or one table again and again, has no journal.
const TABLES_MAX: usize = 16;

/// The state of a deleted row that is back, while some of its children are not.
const RETURNED: u8 = 1;

/// A table whose rows the DELETE removes or changes.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Reached {
    table_sql: String,
    journal: Journal,
    /// The positions of its own key among the journal's values.
    key: Vec<usize>,
    /// The statement that notes its rows. `None` for the table of the DELETE.
    note: Option<String>,
    /// The positions of the columns that a cascade sets to NULL. Empty: the rows are deleted.
    nulled: Vec<usize>,
    /// A condition that the parents of a row of the journal exist.
    has_parents: String,
}

/// A DELETE and its journals.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Delete {
    /// Its own table first, and each other after its parent.
    reached: Vec<Reached>,
}

struct Walk<'a, 'b> {
    data: &'a DataStatement<'b>,
    before: &'a Catalog,
    origin: &'a str,
    key: Vec<Field>,
    reached: Vec<Reached>,
    triggers: Triggers,
}

impl Delete {
    /// Also returns its revert.
    pub(super) fn of(data: &DataStatement<'_>, before: &Catalog, origin: &str) -> Result<(Self, Undo), Because> {
        let table = &data.write().ok_or_else(Because::new)?.0;
        let key = data.key(table, stored_columns(data, before, table)?.0)?;
        let mut walk = Walk { data, before, origin, key, reached: Vec::new(), triggers: Triggers::default() };
        walk.visit(table, None)?;
        let delete = Self { reached: walk.reached };
        let undo = delete.undo(walk.triggers);
        Ok((delete, undo))
    }

    /// Each with its table, as SQL.
    pub(super) fn journals(&self) -> impl Iterator<Item = (&Journal, &String)> {
        self.reached.iter().map(|one| (&one.journal, &one.table_sql))
    }

    /// The statements that lock and note the rows of a batch.
    pub(super) fn notes(&self, change: &Change) -> Vec<String> {
        let Reached { table_sql, journal, .. } = &self.reached[0];
        let (from, row, rows) = match change.has_other_sources() || change.filter.has_with() {
            false => {
                (change.filter.from().to_owned(), &*change.target.row, format!("({})", change.filter.condition))
            }
            true => {
                let found = change.filter.select(&journal.key_of(&change.target.row), "1 = 1");
                (format!("{table_sql} AS {ROW}"), ROW, format!("({}) IN ({found})", journal.key_of(ROW)))
            }
        };
        let (key, values, lock) = (journal.key_of(row), journal.values_of(row), locking(journal.engine, false));
        let own = format!("SELECT {key}, 0{values} FROM {from} WHERE {BATCH} AND {rows}{lock}");
        let children = self.reached.iter().filter_map(|one| one.note.clone());
        [journal.upsert(&own, &journal.replacing())].into_iter().chain(children).collect()
    }

    /// The DELETE, for the noted rows only: a client may have written another one since.
    pub(super) fn restricted(&self, change: &Change) -> String {
        let (journal, row) = (&self.reached[0].journal, &change.target.row);
        let noted = format!("SELECT {} FROM {} WHERE {BATCH}", journal.key_list(), journal.sql());
        change.filter.restricted(&format!("{BATCH} AND ({}) IN ({noted})", journal.key_of(row)))
    }

    fn undo(&self, triggers: Triggers) -> Undo {
        let root = &self.reached[0].journal;
        let may_return = format!("{STATE} = 0 AND {}", self.reached[0].has_parents);
        // A row that has the key may be another one, which must not get these children.
        let mut writes = vec![self.reached[0].insert(&may_return), root.mark(RETURNED, &may_return)];
        let (mut cleanup, mut is_done) = (Vec::new(), vec![format!("{STATE} = {RETURNED}")]);
        for child in &self.reached[1..] {
            let journal = &child.journal;
            let is_due = format!(
                "{} AND {}",
                root.has(&journal.row(), &format!("{}.{STATE} = {RETURNED}", root.row())),
                child.has_parents
            );
            let exists = |more: &str| {
                format!("EXISTS (SELECT 1 FROM {} AS {ROW} WHERE {} AND {more})", child.table_sql, child.is_row())
            };
            let has_values = |positions: &[usize]| {
                all(positions
                    .iter()
                    .map(|at| is_same(journal.engine, &journal.values[*at].of_row(ROW), &journal.old(*at))))
            };
            if child.nulled.is_empty() {
                writes.push(child.insert(&format!("{is_due} AND NOT {}", exists("1 = 1"))));
                cleanup.push(journal.delete(&exists(&has_values(&Vec::from_iter(0..journal.values.len())))));
            } else {
                let fields = || child.nulled.iter().map(|at| (&journal.values[*at], journal.old(*at)));
                let sets = Vec::from_iter(fields().map(|(field, old)| (field.sql(), field.loaded(&old))));
                let is_null = all(fields().map(|(field, _)| format!("{} IS NULL", field.of_row(ROW))));
                let condition = format!("{} AND {is_null} AND {is_due}", child.is_row());
                writes.push(update_from(
                    journal.engine,
                    (&child.table_sql, ROW),
                    &sets,
                    &journal.batch(),
                    &condition,
                ));
                cleanup.push(journal.delete(&exists(&has_values(&child.nulled))));
            }
            is_done.push(format!(
                "NOT EXISTS (SELECT 1 FROM {} WHERE {})",
                journal.sql(),
                root.is_of(&journal.row())
            ));
        }
        cleanup.push(root.delete(&all(is_done)));
        let described = RowWrite::Insert {
            select: format!("INSERT INTO {} SELECT *", self.reached[0].table_sql),
            end: String::new(),
        };
        Undo { described, writes, cleanup, triggers }
    }
}

impl Reached {
    /// A condition that [`ROW`] has the key of the journal's row.
    fn is_row(&self) -> String {
        let journal = &self.journal;
        all(self.key.iter().map(|at| {
            format!("{} = {}", journal.values[*at].of_row(ROW), journal.values[*at].loaded(&journal.old(*at)))
        }))
    }

    /// Inserts the rows of a batch that meet a condition. A row that belongs to several deleted ones is inserted once.
    fn insert(&self, condition: &str) -> String {
        let journal = &self.journal;
        let overriding = if journal.engine == Engine::Postgres { " OVERRIDING SYSTEM VALUE" } else { "" };
        let own = Vec::from_iter(journal.key.iter().filter(|field| field.column.name.starts_with(OWN_KEY)));
        let is_first = match own.is_empty() {
            true => String::new(),
            false => format!(
                " AND ({key}) IN (SELECT {key} FROM (SELECT {key}, row_number() OVER (PARTITION BY {}) AS lockstep_number FROM {} WHERE {BATCH} AND {condition}) AS lockstep_numbered WHERE lockstep_number = 1)",
                joined(own, ", ", Field::sql),
                journal.sql(),
                key = journal.key_list()
            ),
        };
        format!(
            "INSERT INTO {} ({}){overriding} SELECT {} FROM {} WHERE {BATCH} AND {condition}{is_first}",
            self.table_sql,
            joined(&journal.values, ", ", Field::sql),
            joined(journal.values.iter().enumerate(), ", ", |(at, field)| field.loaded(&journal.old(at))),
            journal.sql()
        )
    }
}

/// Begins the names of a child's own key in its journal.
const OWN_KEY: &str = "lockstep_own_";

/// How a cascade reaches a table.
struct Way {
    /// The position of the parent among the reached tables.
    parent: usize,
    /// The columns of the foreign key, each with that of the parent.
    pairs: Vec<(String, String)>,
    sets_null: bool,
}

impl Walk<'_, '_> {
    fn visit(&mut self, table: &str, way: Option<Way>) -> Result<(), Because> {
        let (data, engine) = (self.data, self.data.engine);
        if self.reached.len() == TABLES_MAX {
            return Err("its cascades form a cycle, or reach too many tables".to_owned());
        }
        let (known, mut columns) = stored_columns(data, self.before, table)?;
        let own_key = data.key(table, known)?;
        let nulled = Vec::from_iter(
            way.iter().filter(|way| way.sets_null).flat_map(|way| &way.pairs).map(|(own, _)| own.clone()),
        );
        let is_key = |column: &Column| own_key.iter().any(|part| part.column.name == column.name);
        let is_nulled = |column: &Column| nulled.iter().any(|name| name::is_same(engine, name, &column.name));
        columns.retain(|column| nulled.is_empty() || is_key(column) || is_nulled(column));
        let event = if nulled.is_empty() { Event::Delete } else { Event::Update };
        self.triggers.add(Triggers::of(data, self.before, table, (event, &nulled))?);

        let own = own_key.iter().zip(1..).map(|(part, number)| part.clone().named(format!("{OWN_KEY}{number}")));
        let key = self.key.iter().cloned().chain(own.filter(|_| way.is_some())).collect();
        let values = columns.iter().map(|column| Field::of(engine, known, column)).collect();
        let parts = [table, self.origin, "delete", &self.reached.len().to_string()];
        let journal = Journal::new(engine, &parts, key, values, Images::Old);
        let positions = |is_meant: &dyn Fn(&Column) -> bool| {
            Vec::from_iter((0..columns.len()).filter(|at| is_meant(&columns[*at])))
        };
        let reached = Reached {
            table_sql: data.table_sql(table),
            key: positions(&is_key),
            nulled: positions(&is_nulled),
            note: way.as_ref().map(|way| self.note(table, (&journal, &own_key), way)).transpose()?,
            // The other servers check the parents of the table's own rows, after the whole batch.
            has_parents: all(self
                .has_parents(table, &journal)
                .filter(|_| way.is_some() || engine == Engine::Sqlite)),
            journal,
        };
        if reached.key.len() != own_key.len() {
            return Err(format!("the key of {table} is computed"));
        }
        let at = self.reached.len();
        self.reached.push(reached);
        if !nulled.is_empty() {
            return Ok(());
        }

        let mut ways = Vec::new();
        // A rollback drops the upgrade's own tables.
        let children = data
            .tables
            .iter()
            .chain(&self.before.schema.tables)
            .filter(|(name, _)| !data.new_tables.contains(*name));
        for (name, child) in children.filter(|(_, child)| !child.is_partition()) {
            for (key, outline) in keys_to(engine, child, table).filter(|(_, outline)| outline.follows_deletes) {
                let words = plain_words(engine, &key.definition);
                let action = words
                    .windows(4)
                    .find(|four| four[..3] == ["on", "delete", "set"])
                    .map(|four| four[3].as_str());
                if action == Some("default") {
                    return Err(format!("a foreign key of {name} sets defaults"));
                }
                let way = (name, column_pairs(key, &outline, known), action.is_some());
                crate::draft::add_missing(&mut ways, [way]);
            }
        }
        ways.into_iter()
            .try_for_each(|(name, pairs, sets_null)| self.visit(name, Some(Way { parent: at, pairs, sets_null })))
    }

    /// Locks and notes the children of the noted parents.
    fn note(&self, table: &str, (journal, own_key): (&Journal, &[Field]), way: &Way) -> Result<String, Because> {
        let (engine, parent) = (self.data.engine, &self.reached[way.parent].journal);
        let refers = |(own, of): &(String, String)| {
            let at = parent.values.iter().position(|field| name::is_same(engine, &field.column.name, of))?;
            Some(format!("{ROW}.{} = {}", quote(engine, own), parent.values[at].loaded(&parent.old(at))))
        };
        let refers: Vec<String> = way
            .pairs
            .iter()
            .map(refers)
            .collect::<Option<_>>()
            .ok_or_else(|| format!("a foreign key of {table} refers to a new column"))?;
        let lock = if engine == Engine::Postgres {
            format!(" FOR UPDATE OF {ROW}")
        } else {
            locking(engine, false).to_owned()
        };
        let query = format!(
            "SELECT {}, {}, 0{} FROM {}, {} AS {ROW} WHERE {}{lock}",
            joined(&self.key, ", ", |field| field.of_row(&parent.row())),
            joined(own_key, ", ", |field| field.of_row(ROW)),
            journal.values_of(ROW),
            parent.batch(),
            self.data.table_sql(table),
            all(refers)
        );
        Ok(journal.upsert(&query, &[]))
    }

    /// For each foreign key that the table had before the upgrade, a condition that a row of its journal meets it.
    fn has_parents(&self, table: &str, journal: &Journal) -> impl Iterator<Item = String> {
        let (engine, tables) = (self.data.engine, &self.before.schema.tables);
        tables[table].constraints.values().filter_map(move |key| {
            let outline = KeyOutline::of(engine, key)?;
            let (name, parent) = tables.iter().find(|(name, _)| name::is_same(engine, name, &outline.parent))?;
            let (mut is_null, mut refers) = (Vec::new(), Vec::new());
            for (own, of) in column_pairs(key, &outline, parent) {
                let at =
                    journal.values.iter().position(|field| name::is_same(engine, &field.column.name, &own))?;
                is_null.push(format!("{} IS NULL", journal.old(at)));
                refers.push(format!(
                    "lockstep_parent.{} = {}",
                    quote(engine, &of),
                    journal.values[at].loaded(&journal.old(at))
                ));
            }
            let parent = self.data.table_sql(name);
            Some(format!(
                "({} OR EXISTS (SELECT 1 FROM {parent} AS lockstep_parent WHERE {}))",
                is_null.join(" OR "),
                all(refers)
            ))
        })
    }
}

/// A table before the upgrade, and the columns that a row of the old release has in it. The files may have dropped some of them
/// already, but the steps do that only after the deployment. A new table is taken as it is now.
pub(super) fn stored_columns<'c>(
    data: &'c DataStatement<'_>,
    before: &'c Catalog,
    table: &str,
) -> Result<(&'c Table, Vec<Column>), Because> {
    let new = data.tables.get(table).filter(|_| data.new_tables.contains(table));
    let old = new
        .or_else(|| before.schema.tables.get(table))
        .ok_or_else(|| format!("an earlier statement renames {table}"))?;
    let as_it_is = |column: &Column| match data.tables.get(table).and_then(|now| data.column(now, &column.name)) {
        Some(now) if data.is_alike(now, column) => Ok(now.clone()),
        Some(_) if data.engine != Engine::Sqlite => {
            Err(format!("an earlier statement changes the type of {table}.{}", column.name))
        }
        _ => Ok(column.clone()),
    };
    let columns = old.columns.iter().filter(|column| column.generated.is_none()).map(as_it_is);
    Ok((old, columns.collect::<Result<_, _>>()?))
}
