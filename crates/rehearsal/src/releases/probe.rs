//! The writes that a release may send to a table, generated from its schema.

use super::ReleaseView;
use super::answer::Rows;
use super::definition::{Reference, constraints, references, relation_sql, unique_keys};
use super::rows::{NULL, Row, insert, is_optional, takes_numbers};
use super::value::{Values, Variant};
use lockstep_core::Engine;
use lockstep_core::schema::{Column, ConstraintKind, Table};
use lockstep_sql::{literal, quote};
use std::collections::{BTreeMap, BTreeSet};

/// One write. It is always rolled back.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Probe {
    /// The inserts of the rows that it refers to.
    pub(super) setup: Vec<String>,
    pub(super) write: String,
    /// The columns to which it gives a value.
    pub(super) columns: Vec<String>,
    /// False for an INSERT of a new row.
    pub(super) needs_stored_rows: bool,
    pub(super) intent: Intent,
}

/// What a write tries. Two releases can try the same with other names and values.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Intent {
    /// It concerns whole rows.
    Ordinary,
    /// It inserts a row without a value in this column.
    Omit(String),
    /// It sets a column to this value.
    Value(String, String),
    /// It makes two rows equal in these columns.
    Duplicate(Vec<String>),
    /// It makes these columns refer to no row.
    Orphan(Vec<String>),
    /// It deletes the row that these columns refer to.
    DeleteParent(Vec<String>),
}

impl Intent {
    /// The one column that the write is about, if it concerns no key.
    pub(super) fn column(&self) -> Option<&String> {
        if let Self::Omit(column) | Self::Value(column, _) = self { Some(column) } else { None }
    }
}

/// `column = value` for each entry.
pub(super) fn equations(engine: Engine, values: &BTreeMap<String, String>, separator: &str) -> String {
    let equation = |(column, value): (&String, _)| format!("{} = {value}", quote(engine, column));
    Vec::from_iter(values.iter().map(equation)).join(separator)
}

/// What the writes to one table are made from.
pub(super) struct Writes<'a> {
    pub(super) release: ReleaseView<'a>,
    pub(super) name: &'a str,
    pub(super) table: &'a Table,
    /// What the twin holds, in the order of the table's columns.
    pub(super) stored: &'a Rows,
    pub(super) inserted: Option<Row>,
    pub(super) updated: Option<Row>,
}

impl Writes<'_> {
    pub(super) fn all(&self) -> Vec<Probe> {
        let mut probes = self.inserted.as_ref().map(|row| self.inserts(row)).unwrap_or_default();
        if let Some(first) = self.stored.first() {
            let this_row = self.condition(first);
            probes.extend(self.updates().into_iter().map(|(intent, row)| self.update(intent, row, &this_row)));
            probes.extend(self.upserts(first));
            probes.push(self.delete(self.name, &this_row));
            probes.extend(self.parent_deletions(first));
            probes.extend(self.former_parents().iter().map(|parent| self.delete(parent, "")));
        }
        let mut distinct = Vec::new();
        for probe in probes {
            if !distinct.contains(&probe) {
                distinct.push(probe);
            }
        }
        distinct
    }

    fn delete(&self, table: &str, condition: &str) -> Probe {
        let write = format!("DELETE FROM {}{condition}", relation_sql(self.release.engine(), table));
        Probe { setup: Vec::new(), write, columns: Vec::new(), needs_stored_rows: true, intent: Intent::Ordinary }
    }

    /// For each foreign key, the DELETE of the row that a stored row refers to.
    fn parent_deletions(&self, row: &[Option<String>]) -> Vec<Probe> {
        let engine = self.release.engine();
        let deletion = |key: Reference<'_>| {
            let own = self.stored_values(row, key.columns)?;
            let parent = key.parent_columns.into_iter().zip(key.columns.iter().map(|column| own[column].clone()));
            let condition = format!(" WHERE {}", equations(engine, &parent.collect(), " AND "));
            Some(Probe {
                intent: Intent::DeleteParent(key.columns.to_vec()),
                ..self.delete(key.parent, &condition)
            })
        };
        references(engine, self.release.schema(), self.table).into_iter().filter_map(deletion).collect()
    }

    /// The updates that write NULL into the columns which only this release has, in two of the stored rows.
    pub(super) fn nulls(&self) -> Vec<String> {
        let other = self.release.counterpart(self.name).into_iter().flat_map(|table| &table.columns);
        let shared = Vec::from_iter(other.map(|column| &column.name));
        let own = self.updated_columns().filter(|column| column.nullable && !shared.contains(&&column.name));
        let own = Vec::from_iter(own);
        let of_row = |row: &Vec<Option<String>>| {
            let write = |column: &&Column| {
                self.update(Intent::Ordinary, alone(column, NULL.to_owned()), &self.condition(row))
            };
            Vec::from_iter(own.iter().map(write).map(|probe| probe.write))
        };
        self.stored.iter().take(2).flat_map(of_row).collect()
    }

    /// For the new release, the tables that only the old release's foreign keys tie this one to.
    fn former_parents(&self) -> Vec<String> {
        let parents = |release: ReleaseView<'_>| {
            let (engine, schema) = (release.engine(), release.schema());
            let keys =
                schema.tables.get(self.name).into_iter().flat_map(|table| references(engine, schema, table));
            BTreeSet::from_iter(keys.map(|key| key.parent.to_owned()))
        };
        let former = &parents(self.release.upgrade.old()) - &parents(self.release);
        former.into_iter().filter(|parent| self.release.schema().tables.contains_key(parent)).collect()
    }

    /// The named columns that no foreign key of either release refers to: applications do not change those.
    fn updated_columns(&self) -> impl Iterator<Item = &Column> {
        self.named_columns().filter(|column| !self.is_referred(column))
    }

    fn is_referred(&self, column: &Column) -> bool {
        self.release.upgrade.referred.get(self.name).is_some_and(|columns| columns.contains(&column.name))
    }

    /// The columns that are tried one by one: those that the files name or give another type. A dependent table has none.
    fn named_columns(&self) -> impl Iterator<Item = &Column> {
        let is_named = |column: &Column| self.release.names(&column.name) || self.values(column).is_retyped();
        let columns = self.table.columns.iter().filter(|_| !self.release.upgrade.dependents.contains(self.name));
        columns.filter(move |column| column.generated.is_none() && is_named(column))
    }

    fn values<'v>(&'v self, column: &'v Column) -> Values<'v> {
        Values { release: self.release, table_name: self.name, table: self.table, column }
    }

    /// The table in the schemas of both releases, as far as they have it.
    fn both_tables(&self) -> impl Iterator<Item = &Table> {
        [self.table].into_iter().chain(self.release.other().schema().tables.get(self.name))
    }

    /// The stored values of some columns, as SQL. `None`: the table lacks one of them.
    fn stored_values(&self, row: &[Option<String>], columns: &[String]) -> Option<BTreeMap<String, String>> {
        let value = |name: &String| {
            let position = self.table.columns.iter().position(|column| column.name == *name)?;
            Some((name.clone(), literal(self.release.engine(), row[position].as_ref()?)))
        };
        columns.iter().map(value).collect()
    }

    /// The WHERE clause for a row. Without a key, all rows are written.
    fn condition(&self, row: &[Option<String>]) -> String {
        let keys = unique_keys(self.release.engine(), self.table);
        let key = keys.iter().find_map(|key| self.stored_values(row, key));
        key.map_or_else(String::new, |key| format!(" WHERE {}", equations(self.release.engine(), &key, " AND ")))
    }

    /// With all columns, with the required ones, and without each optional one or with NULL in it. Then with the limits of each retyped
    /// column that no UPDATE tries, unless a counter would go on from there.
    fn inserts(&self, row: &Row) -> Vec<Probe> {
        let mut required = row.values.clone();
        for column in self.table.columns.iter().filter(|column| is_optional(column)) {
            required.remove(&column.name);
        }
        let mut all = vec![(Intent::Ordinary, row.values.clone()), (Intent::Ordinary, required)];
        for column in self.named_columns().filter(|column| is_optional(column)) {
            let mut values = row.values.clone();
            values.remove(&column.name);
            all.push((Intent::Omit(column.name.clone()), values.clone()));
            if column.nullable && column.default.is_some() {
                values.insert(column.name.clone(), NULL.to_owned());
                all.push((Intent::Omit(column.name.clone()), values));
            }
        }
        for column in self.named_columns().filter(|column| self.is_referred(column)) {
            let own = self.values(column);
            let is_tried = own.is_retyped() && !takes_numbers(self.release.engine(), column);
            for limit in own.limits().into_iter().filter(|_| is_tried) {
                let mut values = row.values.clone();
                values.insert(column.name.clone(), limit.clone());
                all.push((Intent::Value(column.name.clone(), limit), values));
            }
        }
        let probe = |(intent, values): (Intent, BTreeMap<String, String>)| Probe {
            setup: row.setup.clone(),
            write: insert(self.release, self.name, &values),
            columns: values.into_keys().collect(),
            needs_stored_rows: false,
            intent,
        };
        all.into_iter().map(probe).collect()
    }

    /// All columns at once, then each named one, then what a constraint of either release may forbid.
    fn updates(&self) -> Vec<(Intent, Row)> {
        let (engine, mut rows) = (self.release.engine(), Vec::new());
        let foreign =
            Vec::from_iter(self.both_tables().flat_map(|table| constraints(table, ConstraintKind::ForeignKey)));
        if let Some(updated) = &self.updated {
            let key = unique_keys(engine, self.table).into_iter().next().unwrap_or_default();
            let mut others = updated.clone();
            others.values.retain(|column, _| !key.contains(column));
            rows.extend(Some((Intent::Ordinary, others)).filter(|(_, others)| !others.values.is_empty()));
            for column in self.updated_columns() {
                let is_foreign = foreign.iter().any(|key| key.columns.contains(&column.name));
                let setup = if is_foreign { updated.setup.clone() } else { Vec::new() };
                let set = updated.values.get(&column.name).map(|value| set(column, value.clone()));
                rows.extend(set.map(|(intent, row)| (intent, Row { setup, ..row })));
            }
        }

        for column in self.updated_columns() {
            let own = self.values(column);
            let of_both = [own].into_iter().chain(own.counterpart());
            let limits = of_both.flat_map(|values| values.boundaries().into_iter().chain(values.limits()));
            rows.extend(limits.chain([NULL.to_owned()]).map(|value| set(column, value)));
        }
        for key in foreign {
            let is_first =
                |column: &&Column| key.columns.first() == Some(&column.name) && column.generated.is_none();
            let orphan = |column| alone(column, self.values(column).typical(Variant::Updated));
            let row = self.table.columns.iter().find(is_first).map(orphan);
            rows.extend(row.map(|row| (Intent::Orphan(key.columns.clone()), row)));
        }
        if let Some(second) = self.stored.get(1) {
            for key in self.both_tables().flat_map(|table| unique_keys(engine, table)) {
                let row = self.stored_values(second, &key).map(|values| Row { values, setup: Vec::new() });
                rows.extend(row.map(|row| (Intent::Duplicate(key), row)));
            }
        }
        rows
    }

    fn update(&self, intent: Intent, Row { values, setup }: Row, condition: &str) -> Probe {
        let (engine, columns) = (self.release.engine(), values.keys().cloned().collect());
        let write = format!(
            "UPDATE {} SET {}{condition}",
            relation_sql(engine, self.name),
            equations(engine, &values, ", ")
        );
        Probe { setup, write, columns, needs_stored_rows: true, intent }
    }

    /// For each key, an INSERT that meets a stored row and updates it.
    fn upserts(&self, stored: &[Option<String>]) -> Vec<Probe> {
        let engine = self.release.engine();
        let keys = unique_keys(engine, self.table);
        let upsert = |key: &Vec<String>| {
            let Row { mut values, setup } = self.inserted.clone()?;
            let mut assigned = values.clone();
            assigned.retain(|column, _| !keys.iter().flatten().any(|part| part == column));
            if assigned.is_empty() {
                return None;
            }
            values.extend(self.stored_values(stored, key)?);
            let target = Vec::from_iter(key.iter().map(|column| quote(engine, column))).join(", ");
            let clause = match lockstep_sql::is_mysql(engine) {
                true => "ON DUPLICATE KEY UPDATE".to_owned(),
                false => format!("ON CONFLICT ({target}) DO UPDATE SET"),
            };
            let write = format!(
                "{} {clause} {}",
                insert(self.release, self.name, &values),
                equations(engine, &assigned, ", ")
            );
            let columns = assigned.into_keys().collect();
            Some(Probe { setup, write, columns, needs_stored_rows: true, intent: Intent::Ordinary })
        };
        // A table that becomes partitioned cannot keep a key without the partition's columns. The plan asks about that.
        let partitioned = self
            .release
            .counterpart(self.name)
            .filter(|other| other.is_partitioned() && !self.table.is_partitioned());
        let stays = |key: &&Vec<String>| partitioned.is_none_or(|other| unique_keys(engine, other).contains(key));
        keys.iter().filter(stays).filter_map(upsert).collect()
    }
}

fn set(column: &Column, value: String) -> (Intent, Row) {
    (Intent::Value(column.name.clone(), value.clone()), alone(column, value))
}

fn alone(column: &Column, value: String) -> Row {
    Row { values: BTreeMap::from([(column.name.clone(), value)]), setup: Vec::new() }
}
