//! The statements that add what a database lacks. Deliberately absent: statements that drop anything or change a type, which only a person can decide.

use crate::catalog::column::Attributes;
use crate::catalog::postgres::IndexDefinition;
use crate::name::{backquote, joined, quote};
use crate::rules::mysql::column::as_restored;
use lockstep_core::schema::{Column, Constraint, ConstraintKind, Index, Table};
use lockstep_core::{Engine, Schema};
use lockstep_sql::mysql::key::Key;

/// For the missing columns, indexes and constraints of the tables that `found` has. They are plain, and may lock their table.
#[must_use]
pub fn repair_statements(engine: Engine, found: &Schema, expected: &Schema) -> Vec<String> {
    let of_table =
        |(name, expected): (&String, &Table)| Some(Repair { engine, name }.of(found.tables.get(name)?, expected));
    expected.tables.iter().filter_map(of_table).flatten().collect()
}

/// For all that `found` lacks, also a plain table of PostgreSQL with its sequence. `None` if the two would still differ afterwards.
pub(crate) fn restoration(engine: Engine, found: &Schema, expected: &Schema) -> Option<Vec<String>> {
    let (mut found, mut statements) = (found.clone(), Vec::new());
    let sequences = expected.objects.get("sequence").into_iter().flatten();
    let mut sequences =
        sequences.filter(|(name, _)| found.definitions_of(name).is_empty()).collect::<Vec<_>>().into_iter();
    for (name, table) in expected.tables.iter().filter(|_| engine == Engine::Postgres) {
        let own = found.tables.entry(name.clone()).or_insert_with(|| {
            statements.push(format!("CREATE TABLE {name} ()"));
            Table::default()
        });
        for column in &table.columns {
            let is_serial = column.default.as_ref().is_some_and(|default| default.starts_with("nextval("));
            let identity = Attributes::of(column).identity;
            if (!is_serial && identity.is_none()) || own.columns.iter().any(|known| known.name == column.name) {
                continue;
            }
            let ((sequence, definition), quoted, data_type) =
                (sequences.next()?, quote(&column.name), &column.data_type);
            let add = format!("ALTER TABLE {name} ADD COLUMN {quoted} {data_type}");
            statements.extend(match identity {
                Some(when) => vec![format!("{add} GENERATED {when} AS IDENTITY (SEQUENCE NAME {sequence})")],
                None => vec![
                    format!("CREATE SEQUENCE {sequence} AS {data_type}"),
                    format!("{add} NOT NULL DEFAULT {}", column.default.as_ref()?),
                    format!("ALTER SEQUENCE {sequence} OWNED BY {name}.{quoted}"),
                ],
            });
            own.columns.push(column.clone());
            found.objects.entry("sequence".to_owned()).or_default().insert(sequence.clone(), definition.clone());
        }
    }
    let parts = repair_statements(engine, &found, expected);
    (parts.len() == found.differences(expected).len()).then(|| [statements, parts].concat())
}

struct Repair<'a> {
    engine: Engine,
    /// The table, as a schema names it.
    name: &'a str,
}

impl Repair<'_> {
    fn of(&self, found: &Table, expected: &Table) -> Vec<String> {
        let columns =
            expected.columns.iter().filter(|column| found.columns.iter().all(|own| own.name != column.name));
        let indexes = expected.indexes.iter().filter(|(name, _)| !found.indexes.contains_key(*name));
        let constraints = expected.constraints.iter().filter(|(name, _)| !found.constraints.contains_key(*name));
        columns
            .filter_map(|column| self.column(column))
            .chain(expected.columns.iter().filter_map(|column| self.not_null(found, column)))
            .chain(indexes.filter_map(|(_, index)| self.index(index)))
            .chain(constraints.filter_map(|(name, constraint)| self.constraint(name, constraint)))
            .collect()
    }

    fn column(&self, column: &Column) -> Option<String> {
        if lockstep_sql::is_mysql(self.engine) {
            return Some(self.alter(&as_restored(column).adding()));
        }
        let collation = Attributes::of(column).collation.map(|name| format!("COLLATE {name}"));
        let is_plain = column.generated.is_none() && column.options.len() == usize::from(collation.is_some());
        let parts = [
            Some(format!("ADD COLUMN {} {}", quote(&column.name), column.data_type)),
            collation,
            column.default.as_ref().map(|default| format!("DEFAULT {default}")),
            (!column.nullable).then(|| "NOT NULL".to_owned()),
        ];
        is_plain.then(|| self.alter(&joined(parts.into_iter().flatten(), " ", String::from)))
    }

    fn not_null(&self, found: &Table, column: &Column) -> Option<String> {
        (!column.nullable && found.columns.contains(&Column { nullable: true, ..column.clone() })).then_some(())?;
        match self.engine {
            Engine::Postgres => Some(self.alter(&format!("ALTER COLUMN {} SET NOT NULL", quote(&column.name)))),
            Engine::Mariadb | Engine::Mysql => Some(self.alter(&as_restored(column).modifying())),
            Engine::Sqlite => None,
        }
    }

    fn index(&self, index: &Index) -> Option<String> {
        match self.engine {
            Engine::Postgres => Some(IndexDefinition::edited(index, |index| index.is_only = false).definition),
            Engine::Mariadb | Engine::Mysql => Some(self.alter(&Key::of(index)?.adding())),
            Engine::Sqlite => None,
        }
    }

    fn constraint(&self, name: &str, Constraint { kind, definition, .. }: &Constraint) -> Option<String> {
        let name = match (self.engine, kind) {
            (Engine::Postgres, _) => quote(name),
            (Engine::Mariadb | Engine::Mysql, ConstraintKind::ForeignKey | ConstraintKind::Check) => {
                backquote(name)
            }
            _ => return None,
        };
        Some(self.alter(&format!("ADD CONSTRAINT {name} {definition}")))
    }

    fn alter(&self, clause: &str) -> String {
        let table = if self.engine == Engine::Postgres { self.name.to_owned() } else { backquote(self.name) };
        format!("ALTER TABLE {table} {clause}")
    }
}
