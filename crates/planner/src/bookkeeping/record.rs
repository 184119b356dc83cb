//! For a capture: the write with which a tool ends a migration.

use super::history_table::{HistoryTable, known_by_name};
use super::written::{key_value, last_name, value_after};
use crate::name::{bare, joined};
use crate::script::ScriptStatement;
use lockstep_core::schema::Table;
use lockstep_core::{Engine, Schema};
use lockstep_sql::token::{Reader, tokens};
use lockstep_sql::unquoted;

/// The tables with this name, in any namespace.
pub fn tables_named<'a>(schema: &'a Schema, wanted: &'a str) -> impl Iterator<Item = (&'a String, &'a Table)> {
    schema.tables.iter().filter(move |(name, _)| bare(name).eq_ignore_ascii_case(wanted))
}

/// A tool's write to its history table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Record {
    /// The values of the identifying columns, with dots between them. `None` when Alembic removes one head of a merge.
    pub migration: Option<String>,
    /// The statement in a form that suits any database and any time, below its directive.
    pub sql: String,
}

/// The history table and the record, if the statement of a file is one.
pub(crate) fn record_in_file(engine: Engine, statement: &ScriptStatement) -> Option<(HistoryTable, Record)> {
    let mut tables = HistoryTable::declared_by(engine, statement).into_iter().chain(known_by_name().cloned());
    tables.find_map(|table| table.record(engine, &statement.sql).map(|record| (table, record)))
}

impl HistoryTable {
    /// `None` unless the statement records a migration in this table.
    #[must_use]
    pub fn record(&self, engine: Engine, sql: &str) -> Option<Record> {
        let tokens = tokens(engine, sql);
        let statement = Reader::new(&tokens).take_until(&["returning"]);
        let mut rest = statement;
        let verb = rest.one_of(&["insert into", "update", "delete from"])?;
        let mut from_name = rest;
        last_name(&mut rest).filter(|name| self.is_named(name))?;
        let migration = match verb {
            "insert into" => {
                return self.insertion(
                    engine,
                    &from_name.take(from_name.rest.len() - rest.rest.len()).text(),
                    rest,
                );
            }
            _ if !self.has_only_heads => return None,
            "update" => Some(unquoted(&value_after("set", self.key.first()?, &mut rest)?)),
            _ => None,
        };
        Some(Record { migration, sql: self.directive(&self.key) + &statement.text() })
    }

    /// Reads `(columns) VALUES (values)`. `name` is the table as written.
    fn insertion(&self, engine: Engine, name: &str, mut rest: Reader<'_>) -> Option<Record> {
        let columns = rest.group()?;
        rest = rest.after("values")?;
        let values = rest.group().filter(|_| rest.is_empty())?.items();
        let names = columns.items().into_iter().map(|mut column| column.name()).collect::<Option<Vec<_>>>()?;
        let row = Vec::from_iter(names.into_iter().zip(values));
        // Quotes stand only where they are needed.
        let spelled = |column: &String| {
            let is_plain = column.chars().all(|letter| letter.is_ascii_lowercase() || letter == '_');
            if is_plain { column.clone() } else { lockstep_sql::quote(engine, column) }
        };

        let of_key = |key: &String| {
            let (column, value) = row.iter().find(|(column, _)| column.eq_ignore_ascii_case(key))?;
            Some((spelled(column), unquoted(&key_value(*value)?)))
        };
        let (key, migration): (Vec<_>, Vec<_>) = self.key.iter().map(of_key).collect::<Option<_>>()?;
        let values = joined(&row, ", ", |(column, value)| {
            let computed = self.computed.iter().find(|(own, _)| own.eq_ignore_ascii_case(column));
            computed.map_or_else(|| value.text(), |(_, computed)| computed.sql(engine, name, &spelled(column)))
        });
        Some(Record {
            migration: Some(migration.join(".")),
            sql: format!("{}INSERT INTO {name} ({}) VALUES ({values})", self.directive(&key), columns.text()),
        })
    }

    /// With its line feed.
    fn directive(&self, key: &[String]) -> String {
        match (self.is_known_by_name, self.has_only_heads) {
            (true, _) => String::new(),
            (false, true) => format!("-- lockstep: history heads {}\n", key.join(", ")),
            (false, false) => format!("-- lockstep: history {}\n", key.join(", ")),
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::bookkeeping::BUILT_IN;
    use lockstep_core::Engine::Postgres;

    #[test]
    fn a_record_names_its_migration_and_holds_no_value_of_the_copy() {
        for (sql, expected) in [
            (
                "INSERT INTO django_migrations (app, name, applied) VALUES ('shop', '2_a', '2026-01-01'::timestamptz) RETURNING id",
                "shop.2_a: INSERT INTO django_migrations (app, name, applied) VALUES ('shop', '2_a', CURRENT_TIMESTAMP)",
            ),
            (
                "insert into s.knex_migrations (batch, name) values ('3', 'a.js')",
                "a.js: INSERT INTO s.knex_migrations (batch, name) VALUES ((SELECT batch FROM (SELECT coalesce(max(batch), 0) + 1 AS batch FROM s.knex_migrations) AS next_batch), 'a.js')",
            ),
            (
                "UPDATE alembic_version SET version_num='b' WHERE version_num = 'a'",
                "b: UPDATE alembic_version SET version_num='b' WHERE version_num = 'a'",
            ),
            (
                "DELETE FROM alembic_version WHERE version_num = 'a'",
                ": DELETE FROM alembic_version WHERE version_num = 'a'",
            ),
            (
                "INSERT INTO schema_migrations (version,inserted_at) VALUES (20260101,CURRENT_TIMESTAMP)",
                "20260101: INSERT INTO schema_migrations (version,inserted_at) VALUES (20260101, CURRENT_TIMESTAMP)",
            ),
            (
                "insert into \"migrations\" (\"migration\", \"batch\") values ('2026_a', '7')",
                "2026_a: -- lockstep: history migration\nINSERT INTO \"migrations\" (\"migration\", \"batch\") VALUES ('2026_a', (SELECT batch FROM (SELECT coalesce(max(batch), 0) + 1 AS batch FROM \"migrations\") AS next_batch))",
            ),
            (
                "INSERT INTO \"__EFMigrationsHistory\" (\"MigrationId\", \"ProductVersion\")\nVALUES ('2026_A', '10.0.0')",
                "2026_A: -- lockstep: history \"MigrationId\"\nINSERT INTO \"__EFMigrationsHistory\" (\"MigrationId\", \"ProductVersion\") VALUES ('2026_A', '10.0.0')",
            ),
            (
                "INSERT INTO public.databasechangelog (ID, AUTHOR, FILENAME, DEPLOYMENT_ID) VALUES ('1', 'ann', 'a.xml', '937')",
                "1.ann.a.xml: -- lockstep: history id, author, filename\nINSERT INTO public.databasechangelog (ID, AUTHOR, FILENAME, DEPLOYMENT_ID) VALUES ('1', 'ann', 'a.xml', 'lockstep')",
            ),
            ("DELETE FROM django_migrations WHERE name = 'a'", ""),
            ("INSERT INTO schema_migrations (version) VALUES ('1'), ('2')", ""),
            ("INSERT INTO versions (version) VALUES ('1')", ""),
        ] {
            let found = BUILT_IN.iter().find_map(|table| table.record(Postgres, sql));
            let found = found.map(|record| format!("{}: {}", record.migration.unwrap_or_default(), record.sql));
            assert_eq!(found.unwrap_or_default(), expected);
        }
    }
}
