//! Finds rows that a table takes, by trying: the server judges its own constraints.

use super::ReleaseView;
use super::answer::attempt;
use super::definition::{Reference, bare, checks_of, constraints, references, relation_sql, unique_keys, words};
use super::value::{Values, Variant, hash};
use lockstep_core::Engine;
use lockstep_core::schema::{Column, ConstraintKind, Table};
use lockstep_database::Error;
use lockstep_database::plain::Connection;
use lockstep_sql::quote;
use std::collections::{BTreeMap, BTreeSet};

/// Inserts that are tried for one row.
const ATTEMPTS_MAX: usize = 40;

pub(super) const NULL: &str = "NULL";

/// A row that a table has taken.
#[derive(Clone, Default)]
pub(super) struct Row {
    /// As SQL, by column. The other columns are left out.
    pub(super) values: BTreeMap<String, String>,
    /// The inserts of the rows that it refers to, unless those are stored.
    pub(super) setup: Vec<String>,
}

/// For each column the values to try; `None` leaves it out.
type Candidates<'a> = Vec<(&'a Column, Vec<Option<String>>)>;

/// Generates rows for the schema of one release.
pub(super) struct Generator<'a> {
    release: ReleaseView<'a>,
    connection: &'a Connection,
    /// Tables that get no stored rows.
    excluded: &'a BTreeSet<String>,
    /// `None`: there is no such row, or it is being looked for.
    rows: BTreeMap<(String, Variant), Option<Row>>,
    /// By table and column, the candidate that worked last.
    choices: BTreeMap<(String, String), usize>,
    /// The inserts of the stored rows, in order.
    pub(super) stored: Vec<String>,
    /// By table, why the server rejected the first row.
    pub(super) rejections: BTreeMap<String, String>,
}

/// True when an INSERT may leave the column out.
pub(super) fn is_optional(column: &Column) -> bool {
    column.nullable || column.default.is_some() || is_numbered(column)
}

pub(super) fn is_numbered(column: &Column) -> bool {
    column.options.iter().any(|option| option.starts_with("identity") || option.starts_with("auto"))
}

/// The same, or its default is the next number of a sequence.
pub(super) fn takes_numbers(engine: Engine, column: &Column) -> bool {
    is_numbered(column)
        || column.default.as_ref().is_some_and(|default| words(engine, default).contains("nextval"))
}

/// The position of the column in which the server numbers the rows.
pub(super) fn row_number(engine: Engine, table: &Table) -> Option<usize> {
    let is_rowid = |column: &Column| {
        engine == Engine::Sqlite
            && column.data_type.eq_ignore_ascii_case("integer")
            && constraints(table, ConstraintKind::PrimaryKey).any(|key| key.columns == [column.name.as_str()])
    };
    table.columns.iter().position(|column| takes_numbers(engine, column) || is_rowid(column))
}

pub(super) fn insert(release: ReleaseView<'_>, table: &str, values: &BTreeMap<String, String>) -> String {
    let engine = release.engine();
    let name = relation_sql(engine, table);
    if values.is_empty() && !lockstep_sql::is_mysql(engine) {
        return format!("INSERT INTO {name} DEFAULT VALUES");
    }
    let overrides = |column: &Column| {
        values.contains_key(&column.name) && column.options.iter().any(|option| option == "identity always")
    };
    let overriding =
        if release.schema().tables[table].columns.iter().any(overrides) { " OVERRIDING SYSTEM VALUE" } else { "" };
    let columns = Vec::from_iter(values.keys().map(|column| quote(engine, column))).join(", ");
    let values = Vec::from_iter(values.values().cloned()).join(", ");
    format!("INSERT INTO {name} ({columns}){overriding} VALUES ({values})")
}

impl<'a> Generator<'a> {
    pub(super) fn new(
        release: ReleaseView<'a>,
        connection: &'a Connection,
        excluded: &'a BTreeSet<String>,
    ) -> Self {
        let (rows, choices, rejections) = Default::default();
        Self { release, connection, excluded, rows, choices, stored: Vec::new(), rejections }
    }

    /// Finds a row, after those that it refers to. A stored variant is committed.
    pub(super) async fn row(&mut self, name: &str, variant: Variant) -> Result<Option<Row>, Error> {
        let (key, is_stored) = ((name.to_owned(), variant), variant.is_stored());
        if let Some(known) = self.rows.get(&key) {
            return Ok(known.clone());
        }
        self.rows.insert(key.clone(), None);
        let (engine, schema) = (self.release.engine(), self.release.schema());
        let table = &schema.tables[name];
        if (is_stored && self.excluded.contains(name)) || !takes_rows(table) {
            return Ok(None);
        }

        let mut row = Row::default();
        for Reference { columns, parent, parent_columns } in references(engine, schema, table) {
            let Some(found) = Box::pin(self.row(parent, variant)).await? else { continue };
            let value = |(column, of): (&String, &String)| Some((column.clone(), found.values.get(of)?.clone()));
            row.values.extend(columns.iter().zip(&parent_columns).filter_map(value));
            let own = (!is_stored).then(|| insert(self.release, parent, &found.values));
            let missing =
                Vec::from_iter(found.setup.into_iter().chain(own).filter(|sql| !row.setup.contains(sql)));
            row.setup.extend(missing);
        }
        let candidates = self.candidates(name, table, variant, &row);
        let found = self.search(name, &candidates, row.setup, is_stored).await?;
        self.stored.extend(found.iter().filter(|_| is_stored).map(|row| insert(self.release, name, &row.values)));
        self.rows.insert(key, found.clone());
        Ok(found)
    }

    fn candidates(&self, table_name: &str, table: &'a Table, variant: Variant, referring: &Row) -> Candidates<'a> {
        let keys = unique_keys(self.release.engine(), table).concat();
        let foreign = Vec::from_iter(constraints(table, ConstraintKind::ForeignKey).flat_map(|key| &key.columns));
        let of_column = |column: &'a Column| {
            let values = Values { release: self.release, table_name, table, column };
            let is_key = keys.contains(&column.name);
            let mut all = match referring.values.get(&column.name) {
                Some(value) => vec![value.clone()],
                None if foreign.contains(&&column.name) && column.nullable => vec![NULL.to_owned()],
                None => values.candidates(variant),
            };
            let stays_nullable = column.nullable && values.counterpart().is_none_or(|other| other.column.nullable);
            if variant.is_sparse() && stays_nullable && !is_key {
                let typical = std::mem::replace(&mut all[0], NULL.to_owned());
                all.push(typical);
            }
            let omitted = (column.nullable || (is_optional(column) && !is_key)).then_some(None);
            (column, all.into_iter().map(Some).chain(omitted).collect())
        };
        table.columns.iter().filter(|column| column.generated.is_none()).map(of_column).collect()
    }

    /// After each rejection, the columns that the server complains of get other values.
    async fn search(
        &mut self,
        name: &str,
        candidates: &Candidates<'_>,
        setup: Vec<String>,
        is_stored: bool,
    ) -> Result<Option<Row>, Error> {
        let key = |column: &Column| (name.to_owned(), column.name.clone());
        for number in 0..ATTEMPTS_MAX {
            let chosen = |(column, all): &(&Column, Vec<Option<String>>)| {
                let choice = self.choices.get(&key(column)).map_or(0, |choice| *choice.min(&(all.len() - 1)));
                Some((column.name.clone(), all[choice].clone()?))
            };
            let values = candidates.iter().filter_map(chosen).collect();
            let sql = [&setup[..], &[insert(self.release, name, &values)]].concat().join("; ");
            let Err(message) = attempt(self.connection, self.release.engine(), &sql, is_stored).await? else {
                return Ok(Some(Row { values, setup }));
            };

            let is_suspect = |column: &Column| self.is_suspect(name, column, &message);
            let suspects =
                Vec::from_iter(candidates.iter().filter(|(column, all)| all.len() > 1 && is_suspect(column)));
            self.rejections.entry(name.to_owned()).or_insert(message);
            if suspects.is_empty() {
                let optional = candidates.iter().filter(|(_, all)| all.last() == Some(&None));
                let before = self.choices.clone();
                self.choices.extend(optional.map(|(column, _)| (key(column), usize::MAX)));
                if self.choices == before {
                    break;
                }
            }
            for (column, all) in &suspects {
                let choice = self.choices.entry(key(column)).or_default();
                // One column goes through its values in turn. Several are often meant to exclude each other.
                *choice = match (suspects.len(), hash((number, &column.name))) {
                    (1, _) => choice.wrapping_add(1) % all.len(),
                    (_, random) => [0, usize::MAX, random / 3 % all.len()][random % 3],
                };
            }
        }
        self.choices.retain(|(table, _), _| table != name);
        Ok(None)
    }

    /// True when the message names the column, its type, or a constraint on it.
    fn is_suspect(&self, table: &str, column: &Column, message: &str) -> bool {
        let (engine, table) = (self.release.engine(), &self.release.schema().tables[table]);
        let message = message.to_lowercase();
        let named = BTreeSet::from_iter(message.split(|letter: char| !letter.is_alphanumeric() && letter != '_'));
        let is_named = |name: &str| named.contains(name.to_lowercase().as_str());
        let checks = checks_of(engine, table, &column.name);
        let mut constraints = table.constraints.iter().filter(|(name, _)| is_named(name));
        let partition_key = table.options.get("partition by").filter(|_| is_named("partition"));
        is_named(&column.name)
            || partition_key.is_some_and(|key| words(engine, key).contains(&column.name.to_lowercase()))
            || is_named(&bare(engine, &column.data_type))
            || constraints.any(|(_, one)| one.columns.contains(&column.name) || checks.contains(&&one.definition))
    }
}

/// False for a table whose rows are elsewhere, or stay after a rollback.
pub(super) fn takes_rows(table: &Table) -> bool {
    !["definition", "virtual"].iter().any(|option| table.options.contains_key(*option))
        && table.options.get("engine").is_none_or(|engine| engine == "InnoDB")
}
