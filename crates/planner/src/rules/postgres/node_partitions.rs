//! Indexes and constraints of a table whose partitions differ between nodes, such as those of a cron job. No statement names a
//! partition: each node reads its own from its catalog when a step runs.
//!
//! A partition that the plan knows gets the planned name for its part, so that nodes which have it in common stay equal.

use crate::catalog::Catalog;
use crate::fold::postgres::lookup::{children, is_key};
use crate::fold::postgres::name::Name;
use crate::fold::postgres::partitioned;
use crate::fold::postgres::syntax::literal;
use crate::name::{joined, quote};
use crate::rules::postgres::dialect::TableInfo;
use crate::rules::postgres::{constraint, sync};
use lockstep_core::schema::{Constraint, Table};
use lockstep_sql::generator;
use lockstep_sql::postgres::quote_if_needed;

/// Stands for the name of a part in a statement. No SQL contains a zero byte.
pub(crate) const PART: &str = "\0part";
const SCHEMA: &str = "\0schema";
const PARTITION: &str = "\0partition";

/// Stands for each partition in a statement.
pub(crate) fn partition() -> TableInfo {
    TableInfo::unknown(Name { schema: SCHEMA.to_owned(), name: PARTITION.to_owned() })
}

/// True for a table with one level of partitions, some of which `drift.ignore` may hide. The planning node need not have any.
pub(crate) fn may_differ(catalog: &Catalog, table: &Name) -> bool {
    let key = table.key();
    if !catalog.schema.tables.get(&key).is_some_and(Table::is_partitioned) || catalog.is_created_here(&key) {
        return false;
    }
    let (known, schema) = (children(catalog, &key), format!("{}.", quote_if_needed(&table.schema)));
    let reaches_schema = |pattern: &String| {
        pattern.starts_with(&schema) || pattern.split_once('*').is_some_and(|(start, _)| schema.starts_with(start))
    };
    known.iter().all(|(_, partition)| !partition.is_partitioned())
        && (catalog.ignored.patterns.iter().any(reaches_schema)
            || known.iter().any(|(name, _)| catalog.ignored.has(name)))
}

/// One index or constraint on each partition.
#[derive(Clone, Debug)]
pub(crate) struct Parts {
    whole: Name,
    /// The name of the whole table's index or constraint.
    name: String,
    /// False for a foreign key.
    has_index: bool,
    /// An expression for the name of a part, over the partition's row in `pg_class`.
    naming: String,
}

/// What a partition has, as conditions on the columns of [`Parts::source`].
const LACKS_PART: &str = "attached IS NULL";
const HAS_CONSTRAINT: &str = "EXISTS (SELECT FROM pg_catalog.pg_constraint WHERE conrelid = id AND conname = own)";

impl Parts {
    /// Of an index or a key. `planned` are partitions, each with the name of its part.
    pub(crate) fn of_index(whole: &Name, name: &str, planned: &[partitioned::Part]) -> Self {
        Self {
            whole: whole.clone(),
            name: name.to_owned(),
            has_index: true,
            naming: naming(planned, hashed("idx_", name)),
        }
    }

    /// Of indexes that only wait to become a key. The whole table has none.
    pub(crate) fn of_spare_index(whole: &Name, name: &str) -> Self {
        Self { naming: hashed("lockstep_", name), ..Self::of_index(whole, name, &[]) }
    }

    /// Of a key or a foreign key. `None` unless the partitions [may differ](may_differ).
    pub(crate) fn of_constraint(catalog: &Catalog, whole: &Name, name: &str, known: &Constraint) -> Option<Self> {
        if !partitioned::has_parts(catalog, whole, known) || !may_differ(catalog, whole) {
            return None;
        }
        let planned = partitioned::parts(catalog, whole, name, known);
        let parts = Self::of_index(whole, name, &planned);
        Some(if is_key(known) {
            parts
        } else {
            Self { has_index: false, naming: naming(&planned, literal(name)), ..parts }
        })
    }

    /// A generator of these statements for each partition whose part the whole table has not adopted. They must be safe to repeat.
    pub(crate) fn online(&self, statements: &[String]) -> String {
        generator::query(&self.source(LACKS_PART), &Vec::from_iter(statements.iter().map(|sql| expression(sql))))
    }

    /// The same within a transaction.
    pub(crate) fn at_once(&self, statement: &str) -> String {
        executing(&expression(statement), &self.source(LACKS_PART), "")
    }

    /// Adds the constraint to each partition, online.
    pub(crate) fn add(&self, known: &Constraint) -> String {
        let partition = partition();
        if self.has_index {
            return self.add_key(&constraint::key_statements(&partition, PART, PART, &known.definition));
        }
        self.online(&[
            partition.name.add_constraint(PART, format!("{} NOT VALID", known.definition)),
            partition.name.alter_part("VALIDATE CONSTRAINT", PART),
        ])
    }

    /// Builds an index, and makes it a key. The second statement cannot be repeated.
    pub(crate) fn add_key(&self, statements: &[String; 2]) -> String {
        let source = self.source(&format!("{LACKS_PART} AND NOT {HAS_CONSTRAINT}"));
        generator::query(&source, &statements.each_ref().map(|sql| expression(sql)))
    }

    /// Lets the whole table's index adopt the parts.
    pub(crate) fn attach(&self) -> String {
        let [whole, part] =
            [self.whole.beside(&self.name), partition().name.beside(PART)].map(|index| index.sql());
        self.online(&[format!("ALTER INDEX {whole} ATTACH PARTITION {part}")])
    }

    /// Drops the parts that the whole table has not adopted.
    pub(crate) fn drop_unattached(&self) -> Vec<String> {
        let partition = partition().name;
        let constraints = generator::query(
            &self.source(&format!("{LACKS_PART} AND {HAS_CONSTRAINT}")),
            &[expression(&partition.alter_part("DROP CONSTRAINT", PART))],
        );
        let indexes =
            || self.online(&[format!("DROP INDEX CONCURRENTLY IF EXISTS {}", partition.beside(PART).sql())]);
        [constraints].into_iter().chain(self.has_index.then(indexes)).collect()
    }

    /// Gives the adopted parts their names, within a transaction. A key has the name of its index.
    pub(crate) fn rename(&self) -> String {
        let rename = match self.has_index {
            true => "pg_catalog.format('ALTER INDEX %s.%I RENAME TO %I', place, attached, own)",
            false => {
                "pg_catalog.format('ALTER TABLE %s.%I RENAME CONSTRAINT %I TO %I', place, relname, attached, own)"
            }
        };
        executing(rename, &self.source("attached <> own"), "")
    }

    /// Drops the whole table's primary key, and makes these indexes those of the partitions, under the old keys' names.
    pub(crate) fn replace_primary_key(&self, key: &str) -> String {
        let add = "pg_catalog.format('ALTER TABLE %s.%I ADD CONSTRAINT %I PRIMARY KEY USING INDEX %I', place, relname, \
                   (SELECT conname FROM pg_catalog.pg_constraint WHERE conrelid = id AND contype = 'p'), own)";
        let is_built = "EXISTS (SELECT FROM pg_catalog.pg_index WHERE indisvalid \
                        AND indexrelid = pg_catalog.to_regclass(pg_catalog.format('%s.%I', place, own)))";
        executing(add, &self.source(is_built), &format!("  {};\n", self.whole.drop_constraint(key)))
    }

    /// The partitions that meet the condition: `id`, `place` and `relname`; the name `own` that the part should have; and the name of
    /// the part that is `attached` to the whole.
    fn source(&self, condition: &str) -> String {
        let whole = regclass(&self.whole);
        let attached = match self.has_index {
            true => format!(
                "SELECT built.relname FROM pg_catalog.pg_index JOIN pg_catalog.pg_class AS built ON built.oid = indexrelid \
                 JOIN pg_catalog.pg_inherits ON inhrelid = indexrelid WHERE indrelid = member.oid AND inhparent = {}",
                regclass(&self.whole.beside(&self.name))
            ),
            false => format!(
                "SELECT conname FROM pg_catalog.pg_constraint WHERE conrelid = member.oid AND conparentid = \
                 (SELECT oid FROM pg_catalog.pg_constraint WHERE conrelid = {whole} AND conname = {})",
                literal(&self.name)
            ),
        };
        format!(
            "SELECT * FROM (SELECT oid AS id, relnamespace::pg_catalog.regnamespace AS place, relname, ({})::name AS own, \
             ({attached}) AS attached FROM pg_catalog.pg_class AS member \
             WHERE oid IN (SELECT inhrelid FROM pg_catalog.pg_inherits WHERE inhparent = {whole})) AS members WHERE {condition}",
            self.naming
        )
    }
}

/// In a step with a generator, the agent skips a concurrent build on any table that is no partition, unless it is generated too.
pub(crate) fn generated(statement: &str) -> String {
    generator::query("SELECT", &[literal(statement)])
}

fn regclass(relation: &Name) -> String {
    format!("pg_catalog.to_regclass({})", literal(&relation.sql()))
}

/// The hash comes first in a name, which the server may cut.
fn hashed(prefix: &str, salt: &str) -> String {
    let hash = format!("pg_catalog.left(pg_catalog.md5(pg_catalog.concat(relname, {})), 8)", literal(salt));
    format!("pg_catalog.concat('{prefix}', {hash}, '_', relname)")
}

fn naming(planned: &[partitioned::Part], otherwise: String) -> String {
    if planned.is_empty() {
        return otherwise;
    }
    let cases =
        joined(planned, " ", |part| format!("WHEN {} THEN {}", regclass(&part.table), literal(&part.name)));
    format!("CASE oid {cases} ELSE {otherwise} END")
}

/// The statement for one row of [`Parts::source`].
fn expression(statement: &str) -> String {
    let placeholders = [(SCHEMA, "%1$s"), (PARTITION, "%2$I"), (PART, "%3$I")];
    let pattern =
        placeholders.iter().fold(statement.replace('%', "%%"), |text, (name, by)| text.replace(&quote(name), by));
    format!("pg_catalog.format({}, place, relname, own)", literal(&pattern))
}

/// A block that computes a statement for each row of `source`, runs `first`, and then those statements.
fn executing(statement: &str, source: &str, first: &str) -> String {
    sync::do_block(&format!(
        "\nDECLARE\n  commands text := (SELECT pg_catalog.string_agg({statement}, ';') FROM ({source}) AS part);\n\
         BEGIN\n{first}  EXECUTE pg_catalog.concat(commands);\nEND "
    ))
}
