//! A table of the journal, and how each engine spells the statements on it.
//!
//! Its key has the names and types of the application's key, so that the condition of a batch fits both tables.

use crate::catalog::column::Attributes;
use crate::catalog::table::Options;
use crate::name::{self, joined};
use lockstep_core::Engine;
use lockstep_core::schema::{Column, Table};
use lockstep_core::step::{Backfill, RowWrite};
use lockstep_sql::kept::is_same;
use lockstep_sql::{is_mysql, quote};

/// Stands for the condition on the keys of a batch. No file has this character.
pub(super) const BATCH: &str = "\0";

const BATCH_ROWS_MAX: u32 = 10_000;

/// The column that says how far a row is. 0 unless a statement sets it.
pub(super) const STATE: &str = "lockstep_state";

/// What statements call a row of the application's table, where they are free to choose.
pub(super) const ROW: &str = "lockstep_row";

/// A column of the application, and its type in a journal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Field {
    engine: Engine,
    pub(super) column: Column,
    stored_type: String,
}

impl Field {
    /// For a value. It does not depend on a type that the files may drop, nor on a length that they may raise.
    pub(super) fn of(engine: Engine, table: &Table, column: &Column) -> Self {
        let stored_type = match engine {
            Engine::Postgres if is_user_type(column) => "text".to_owned(),
            Engine::Postgres => without_limit(&column.data_type),
            _ => return Self::of_key(engine, table, column),
        };
        Self { engine, column: column.clone(), stored_type }
    }

    /// For a part of the key, which must sort and compare like the column.
    pub(super) fn of_key(engine: Engine, table: &Table, column: &Column) -> Self {
        let is_text = ["char", "text", "enum(", "set("].iter().any(|word| column.data_type.contains(word));
        let of_table = Options::of(table).collation.filter(|_| is_mysql(engine) && is_text);
        let collation = Attributes::of(column).collation.or(of_table).map(|name| format!(" COLLATE {name}"));
        // Outside a strict table, SQLite gives `any` a numeric affinity.
        let data_type = if column.data_type.eq_ignore_ascii_case("any") { "" } else { &column.data_type };
        Self {
            engine,
            column: column.clone(),
            stored_type: format!("{data_type}{}", collation.unwrap_or_default()),
        }
    }

    /// The same under another name, for a key beside another one.
    pub(super) fn named(mut self, name: String) -> Self {
        self.column.name = name;
        self
    }

    /// For a digest.
    pub(super) fn digest(engine: Engine, name: &str) -> Self {
        let stored_type = if is_mysql(engine) { "binary(16)" } else { "text" }.to_owned();
        let (name, data_type) = (name.to_owned(), stored_type.clone());
        let column =
            Column { name, data_type, nullable: true, default: None, generated: None, options: Vec::new() };
        Self { engine, column, stored_type }
    }

    pub(super) fn sql(&self) -> String {
        quote(self.engine, &self.column.name)
    }

    /// The column of a row.
    pub(super) fn of_row(&self, row: &str) -> String {
        format!("{row}.{}", self.sql())
    }

    /// A value of the column, as the journal stores it.
    pub(super) fn stored(&self, value: &str) -> String {
        if self.is_stored_as_text() { format!("CAST({value} AS text)") } else { value.to_owned() }
    }

    /// The reverse.
    pub(super) fn loaded(&self, value: &str) -> String {
        if self.is_stored_as_text() {
            format!("CAST({value} AS {})", self.column.data_type)
        } else {
            value.to_owned()
        }
    }

    /// An expression as the column would take it. A cast to a text's length would cut what an assignment rejects.
    pub(super) fn assigned(&self, expression: &str) -> String {
        let data_type = &self.column.data_type;
        match self.engine {
            Engine::Postgres if data_type.starts_with("character varying") => {
                format!("CAST(({expression}) AS {})", without_limit(data_type))
            }
            Engine::Postgres => format!("CAST(({expression}) AS {data_type})"),
            _ => format!("({expression})"),
        }
    }

    fn is_stored_as_text(&self) -> bool {
        self.engine == Engine::Postgres && self.stored_type == "text" && is_user_type(&self.column)
    }
}

/// PostgreSQL's catalog has the schema before such a type.
pub(super) fn is_user_type(column: &Column) -> bool {
    column.data_type.contains('.')
}

/// `character` and `bit` would get a length of 1.
fn without_limit(data_type: &str) -> String {
    match data_type.split_once('(').and_then(|(name, rest)| Some((name, rest.split_once(')')?.1))) {
        Some((name, rest)) if !matches!(name, "character" | "bit") => format!("{name}{rest}"),
        _ => data_type.to_owned(),
    }
}

/// Which values of each column a journal has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Images {
    Old,
    New,
    Both,
}

/// Keys of rows, each with values of some columns from before a write, from after it, or both.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Journal {
    pub(super) engine: Engine,
    /// Without quotes and schema.
    pub(super) name: String,
    pub(super) key: Vec<Field>,
    pub(super) values: Vec<Field>,
    pub(super) images: Images,
}

impl Journal {
    /// `parts` make its name, which is the same whenever the same file is planned.
    pub(super) fn new(
        engine: Engine,
        parts: &[&str],
        key: Vec<Field>,
        values: Vec<Field>,
        images: Images,
    ) -> Self {
        // A journal that a rollback has left must fit the next attempt.
        let shape =
            joined(key.iter().chain(&values), ",", |field| format!("{} {}", field.sql(), field.stored_type));
        let full = name::own("kept_journal", &[parts, &[&shape, &format!("{images:?}")]].concat());
        let hash = full.rsplit('_').next().unwrap_or_default();
        let plain = |letter: char| if letter.is_ascii_alphanumeric() { letter.to_ascii_lowercase() } else { '_' };
        let table = String::from_iter(name::bare(parts[0]).chars().map(plain).take(30));
        Self { engine, name: format!("{}{table}_{hash}", lockstep_sql::kept::JOURNAL_PREFIX), key, values, images }
    }

    /// On PostgreSQL it lies in the agents' own schema. The adapter gives each tenant's schema its own.
    pub(super) fn sql(&self) -> String {
        if self.engine == Engine::Postgres { format!("lockstep.{}", self.row()) } else { self.row() }
    }

    /// What statements call its rows.
    pub(super) fn row(&self) -> String {
        quote(self.engine, &self.name)
    }

    pub(super) fn old(&self, at: usize) -> String {
        format!("{}.{}", self.row(), old(at))
    }

    pub(super) fn new_value(&self, at: usize) -> String {
        format!("{}.{}", self.row(), new(at))
    }

    /// The names of the columns that hold values, each with its field.
    fn value_columns(&self) -> Vec<(String, &Field)> {
        let images: &[fn(usize) -> String] = match self.images {
            Images::Old => &[old],
            Images::New => &[new],
            Images::Both => &[old, new],
        };
        let of_image = |image: &fn(usize) -> String| Vec::from_iter((0..).map(image).zip(&self.values));
        images.iter().flat_map(of_image).collect()
    }

    /// They can be repeated.
    pub(super) fn create(&self) -> Vec<String> {
        let key = joined(&self.key, "", |field| format!("{} {} NOT NULL, ", field.sql(), field.stored_type));
        let values =
            joined(self.value_columns(), "", |(name, field)| format!("{name} {} NULL, ", field.stored_type));
        let create = format!(
            "CREATE TABLE IF NOT EXISTS {} ({key}{STATE} smallint NOT NULL DEFAULT 0, {values}PRIMARY KEY ({}))",
            self.sql(),
            self.key_list()
        );
        match self.engine {
            // Default privileges must not show the values to others.
            Engine::Postgres => vec![create, format!("ALTER TABLE {} ENABLE ROW LEVEL SECURITY", self.sql())],
            Engine::Mariadb | Engine::Mysql => vec![format!("{create} ENGINE=InnoDB")],
            Engine::Sqlite => vec![format!("{create} WITHOUT ROWID")],
        }
    }

    /// False when MariaDB and MySQL would find its rows too large.
    pub(super) fn fits(&self) -> bool {
        const ROW_BYTES_MAX: usize = 60_000;
        let bytes = |field: &Field| {
            let length = field.stored_type.strip_prefix("var")?.split(['(', ')']).nth(1)?.parse::<usize>().ok()?;
            Some(length * if field.stored_type.contains("utf8") { 4 } else { 1 })
        };
        let fields = self.value_columns().into_iter().map(|(_, field)| field).chain(&self.key);
        !is_mysql(self.engine) || fields.filter_map(bytes).sum::<usize>() <= ROW_BYTES_MAX
    }

    /// The same table, for statements that leave its values NULL.
    pub(super) fn only_keys(&self) -> Self {
        Self { values: Vec::new(), ..self.clone() }
    }

    pub(super) fn key_list(&self) -> String {
        joined(&self.key, ", ", Field::sql)
    }

    /// The key of a row.
    pub(super) fn key_of(&self, row: &str) -> String {
        joined(&self.key, ", ", |field| field.of_row(row))
    }

    /// The values of a row, as they are stored.
    pub(super) fn values_of(&self, row: &str) -> String {
        joined(&self.values, "", |field| format!(", {}", field.stored(&field.of_row(row))))
    }

    /// A condition that its row has the key of `row`.
    pub(super) fn is_of(&self, row: &str) -> String {
        joined(&self.key, " AND ", |field| format!("{} = {}", field.of_row(&self.row()), field.of_row(row)))
    }

    /// A condition that it has a row with the key of `row`, which meets `more`.
    pub(super) fn has(&self, row: &str, more: &str) -> String {
        format!("EXISTS (SELECT 1 FROM {} WHERE {} AND {more})", self.sql(), self.is_of(row))
    }

    /// The same within a batch, so that the server need not look at its other rows.
    pub(super) fn has_in_batch(&self, row: &str, more: &str) -> String {
        self.has(row, &format!("{BATCH} AND {more}"))
    }

    /// Batches through its own rows.
    pub(super) fn batches(&self, write: RowWrite) -> Backfill {
        let key = self.key.iter().map(|field| field.column.name.clone()).collect();
        Backfill { table: self.sql(), key, write, only_where: None, batch_rows_max: BATCH_ROWS_MAX, script: None }
    }

    /// What a person is shown of batches that fill it from a table.
    pub(super) fn described(&self) -> RowWrite {
        RowWrite::Insert {
            select: format!("INSERT INTO {} SELECT {}", self.sql(), self.key_list()),
            end: String::new(),
        }
    }

    /// A condition that `row` still has the new values of these fields.
    pub(super) fn is_intact(&self, row: &str, positions: impl IntoIterator<Item = usize>) -> String {
        let same = |at: usize| is_same(self.engine, &self.values[at].of_row(row), &self.new_value(at));
        all(positions.into_iter().map(same))
    }

    /// The rows of a batch, as after `FROM`. They have the journal's name.
    pub(super) fn batch(&self) -> String {
        format!("(SELECT * FROM {} WHERE {BATCH}) AS {}", self.sql(), self.row())
    }

    /// Adds the rows of a query, which gives the key, the state, the old values and the new ones. `sets` are the assignments for a key
    /// that it has already, in which [`Self::offered`] is the query's row.
    pub(super) fn upsert(&self, query: &str, sets: &[(String, String)]) -> String {
        let values = joined(self.value_columns(), "", |(name, _)| format!(", {name}"));
        let insert = format!("INSERT INTO {} ({}, {STATE}{values}) {query}", self.sql(), self.key_list());
        let own = |column: &str| format!("{}.{column}", self.row());
        match (is_mysql(self.engine), sets) {
            (true, []) => format!("{insert} ON DUPLICATE KEY UPDATE {0} = {0}", own(STATE)),
            (true, _) => {
                let sets = joined(sets, ", ", |(column, value)| format!("{} = {value}", own(column)));
                format!("{insert} ON DUPLICATE KEY UPDATE {sets}")
            }
            (false, []) => format!("{insert} ON CONFLICT DO NOTHING"),
            (false, _) => {
                format!("{insert} ON CONFLICT ({}) DO UPDATE SET {}", self.key_list(), assignments(sets, ""))
            }
        }
    }

    /// The assignments by which an [upsert](Self::upsert) replaces the whole row.
    pub(super) fn replacing(&self) -> Vec<(String, String)> {
        let columns = self.value_columns().into_iter().map(|(name, _)| name).chain([STATE.to_owned()]);
        columns.map(|name| (name.clone(), self.offered(&name))).collect()
    }

    pub(super) fn offered(&self, column: &str) -> String {
        if is_mysql(self.engine) { format!("VALUES({column})") } else { format!("excluded.{column}") }
    }

    /// Deletes all its rows.
    pub(super) fn clear(&self) -> String {
        format!("DELETE FROM {}", self.sql())
    }

    /// Gives a state to the rows of a batch that meet a condition.
    pub(super) fn mark(&self, state: u8, condition: &str) -> String {
        format!("UPDATE {} SET {STATE} = {state} WHERE {BATCH} AND {condition}", self.sql())
    }

    /// Deletes the rows of a batch that meet a condition.
    pub(super) fn delete(&self, condition: &str) -> String {
        format!("DELETE FROM {} WHERE {BATCH} AND {condition}", self.sql())
    }
}

pub(super) fn old(at: usize) -> String {
    format!("lockstep_old_{}", at + 1)
}

pub(super) fn new(at: usize) -> String {
    format!("lockstep_new_{}", at + 1)
}

/// True for no conditions.
pub(super) fn all(conditions: impl IntoIterator<Item = String>) -> String {
    let conditions = Vec::from_iter(conditions);
    if conditions.is_empty() { "1 = 1".to_owned() } else { conditions.join(" AND ") }
}

fn assignments(sets: &[(String, String)], qualifier: &str) -> String {
    joined(sets, ", ", |(column, value)| format!("{qualifier}{column} = {value}"))
}

/// Updates the rows of `table`, which it calls `row`, from those of `source` that meet the condition with them.
pub(super) fn update_from(
    engine: Engine,
    (table, row): (&str, &str),
    sets: &[(String, String)],
    source: &str,
    condition: &str,
) -> String {
    match is_mysql(engine) {
        true => format!(
            "UPDATE {table} AS {row} JOIN {source} ON {condition} SET {}",
            assignments(sets, &format!("{row}."))
        ),
        false => format!("UPDATE {table} AS {row} SET {} FROM {source} WHERE {condition}", assignments(sets, "")),
    }
}

/// Ends a query whose rows must stay as they are until the commit. SQLite has only one writer.
pub(super) fn locking(engine: Engine, keeps_key: bool) -> &'static str {
    match engine {
        Engine::Postgres if keeps_key => " FOR NO KEY UPDATE",
        Engine::Postgres | Engine::Mariadb | Engine::Mysql => " FOR UPDATE",
        Engine::Sqlite => "",
    }
}

/// Ends a subquery that a server must not merge into the query around it.
pub(super) fn fence(engine: Engine) -> &'static str {
    match engine {
        Engine::Postgres => " OFFSET 0",
        Engine::Mariadb | Engine::Mysql => " LIMIT 18446744073709551615",
        Engine::Sqlite => "",
    }
}

/// A query whose results compare like these columns of `table`. On SQLite, a `CASE` has no affinity and no collation, but a compound
/// query takes them from its first part, unless it is merged into the query around it.
pub(super) fn typed_like(engine: Engine, table: &str, columns: &[String], query: String) -> String {
    match engine {
        Engine::Sqlite => {
            format!("SELECT {} FROM {table} WHERE 0 UNION ALL {query} LIMIT -1 OFFSET 0", columns.join(", "))
        }
        Engine::Postgres | Engine::Mariadb | Engine::Mysql => query,
    }
}
