//! PostgreSQL as the shared strategies see it, its locks (manual, section 13.3.1), and how its rules look a table up.

use crate::catalog::postgres::IndexDefinition;
use crate::catalog::table::Options;
use crate::catalog::{Catalog, Known};
use crate::draft::{Draft, Mode, Stall, assertion};
use crate::plan::Target;
use crate::rules::dialect::Dialect;
use crate::rules::postgres::syntax;
use crate::rules::postgres::table_name::Name;
use crate::rules::rule::{self, Planned};
use crate::script::Statement;
use crate::wording::Refused::{self, Unreadable};
use crate::wording::refusal;
use lockstep_core::Engine;
use lockstep_core::schema::{Constraint, ConstraintKind, Table};
use lockstep_core::step::Assertion;
use lockstep_sql::postgres::{TableObject, quote_if_needed};
use std::fmt::Display;

/// Most forms of ALTER TABLE.
pub(crate) const ACCESS_EXCLUSIVE: Mode =
    Mode { name: "ACCESS EXCLUSIVE", blocks: "reads and writes", stall: Stall::Throughout };

/// Foreign keys and triggers.
pub(crate) const SHARE_ROW_EXCLUSIVE: Mode =
    Mode { name: "SHARE ROW EXCLUSIVE", blocks: "writes", stall: Stall::Throughout };

/// An index build that is not concurrent.
pub(crate) const SHARE: Mode = Mode { name: "SHARE", blocks: "writes", stall: Stall::Throughout };

/// VALIDATE CONSTRAINT, concurrent index builds.
pub(crate) const SHARE_UPDATE_EXCLUSIVE: Mode =
    Mode { name: "SHARE UPDATE EXCLUSIVE", blocks: "other schema changes", stall: Stall::Never };

/// Writing rows.
pub(crate) const ROW_EXCLUSIVE: Mode =
    Mode { name: "ROW EXCLUSIVE", blocks: "schema changes", stall: Stall::Never };

/// The dialect.
#[derive(Clone)]
pub(crate) struct Postgres;

pub(crate) type RuleContext<'a> = rule::RuleContext<'a, Postgres>;
pub(crate) type TableInfo = rule::TableInfo<Postgres>;

impl Dialect for Postgres {
    type Name = Name;
    const ENGINE: Engine = Engine::Postgres;
    const DDL_LOCK: Mode = ACCESS_EXCLUSIVE;
    const ROW_LOCK: Mode = ROW_EXCLUSIVE;

    fn table_sql(table: &Name) -> String {
        table.sql()
    }

    fn display_name(column: &str) -> String {
        quote_if_needed(column)
    }
}

impl TableInfo {
    pub(crate) fn constraint(&self, name: &str) -> Result<&Constraint, Refused> {
        self.table.constraints.get(name).ok_or_else(|| refusal!(NoConstraint { table: self, name }))
    }

    /// The primary key with its name, if the column is part of it.
    pub(crate) fn primary_key_over(&self, column: &str) -> Option<(&String, &Constraint)> {
        primary_key(&self.table).filter(|(_, key)| key.columns.iter().any(|part| part == column))
    }

    /// True for a partitioned table, and for a partition.
    pub(crate) fn is_in_partition_tree(&self) -> bool {
        self.table.is_partitioned() || Options::of(&self.table).bound.is_some()
    }

    /// Asserts that it has no row.
    pub(crate) fn without_rows(&self) -> Assertion {
        assertion(format!("table {self} is empty"), format!("SELECT * FROM {}", self.sql()))
    }

    /// Lets a step that would rewrite the table run only where it has no row.
    pub(crate) fn while_empty(&self, step: Draft) -> Draft {
        let why = "It would rewrite the whole table, and is done only where the table is empty: then there is nothing to write.";
        step.with_precondition(self.without_rows()).why(why)
    }

    /// As [`Self::batch_key`], for rows that show whether they still need it: where they lie is key enough, from PostgreSQL 14 on.
    pub(crate) fn key_or_place(&self, target: Target) -> Result<Vec<String>, Refused> {
        match self.batch_key() {
            Err(_) if target.version >= 14 && !self.table.is_partitioned() => Ok(vec!["ctid".to_owned()]),
            key => key,
        }
    }
}

impl RuleContext<'_> {
    /// The statement as written.
    pub(crate) fn sql(&self) -> String {
        self.statement.sql.clone()
    }

    /// Plans a statement that this one consists of, under its directives.
    pub(crate) fn plan_text(&mut self, sql: &str) -> Planned {
        let Statement { sql, kind, .. } = syntax::statement(sql).ok_or(Unreadable)?;
        self.plan_another(&Statement { sql, kind, ..self.statement.clone() })
    }

    /// A table of which facts are needed.
    pub(crate) fn found(&self, name: Name) -> Result<TableInfo, Refused> {
        match self.catalog.table(&name.key()) {
            Known::Table(table) if Options::of(table).is_foreign => Err(refusal!(ForeignTable { name })),
            Known::Unknown if self.catalog.is_created_here(&name.key()) => Ok(self.assumed(name)),
            _ => self.known(name),
        }
    }

    /// The table of a trigger, a policy or a rule.
    pub(crate) fn table_of(&self, object: &TableObject) -> Result<TableInfo, Refused> {
        self.found(Name::of(&object.table))
    }

    /// The table that has an index or a constraint of this name.
    pub(crate) fn table_of_index(&self, index: &Name) -> Option<TableInfo> {
        let has_it =
            |table: &Table| table.indexes.contains_key(&index.name) || table.constraints.contains_key(&index.name);
        let tables = self.catalog.schema.tables.iter().filter(|(_, table)| has_it(table));
        let name = tables.filter_map(|(key, _)| Name::from_key(key)).find(|table| table.schema == index.schema)?;
        Some(self.assumed(name))
    }

    /// Gives an index or a constraint another name in the catalog.
    pub(crate) fn rename_index_or_constraint(&mut self, found: &TableInfo, from: &str, to: &str) {
        let table = self.table_mut(found);
        if let Some(constraint) = table.constraints.remove(from) {
            table.constraints.insert(to.to_owned(), constraint);
        } else if let Some(index) = table.indexes.remove(from) {
            let renamed = IndexDefinition::edited(&index, |index| index.name = quote_if_needed(to));
            table.indexes.insert(to.to_owned(), renamed);
        }
    }

    /// Sets the definition of a constraint in the catalog, if it exists.
    pub(crate) fn redefine_constraint(&mut self, found: &TableInfo, name: &str, definition: String) {
        self.table_mut(found).constraints.entry(name.to_owned()).and_modify(|known| known.definition = definition);
    }

    /// Plans for a table of which nothing is known, and leaves it unknown.
    pub(crate) fn on_unknown(
        &mut self,
        name: &Name,
        plan: impl FnOnce(&mut Self, &TableInfo) -> Planned,
    ) -> Planned {
        let found = TableInfo { is_new: false, ..self.assumed(name.clone()) };
        self.catalog.schema.tables.insert(name.key(), Table::default());
        let planned = plan(self, &found);
        self.catalog.schema.tables.remove(&name.key());
        planned
    }
}

/// The primary key with its name.
pub(crate) fn primary_key(table: &Table) -> Option<(&String, &Constraint)> {
    table.constraints.iter().find(|(_, constraint)| constraint.kind == ConstraintKind::PrimaryKey)
}

/// True for a primary key or a unique constraint.
pub(crate) fn is_key(constraint: &Constraint) -> bool {
    matches!(constraint.kind, ConstraintKind::PrimaryKey | ConstraintKind::Unique)
}

/// The partitions of a table, and the tables that inherit from it.
pub(crate) fn children<'a>(catalog: &'a Catalog, parent: &str) -> Vec<(&'a String, &'a Table)> {
    catalog.schema.tables.iter().filter(|(_, table)| table.parents().any(|key| key == parent)).collect()
}

/// A table, and its partitions and heirs at any depth: all that `LOCK TABLE` locks.
pub(crate) fn with_descendants(catalog: &Catalog, table: &str) -> Vec<String> {
    let descendants = children(catalog, table).into_iter().flat_map(|(child, _)| with_descendants(catalog, child));
    [table.to_owned()].into_iter().chain(descendants).collect()
}

/// ` KEYWORD value`, or nothing without a value.
pub(crate) fn clause(keyword: &str, value: Option<impl Display>) -> String {
    value.map(|value| format!(" {keyword} {value}")).unwrap_or_default()
}

/// A text as a statement writes it.
pub(crate) fn literal(text: &str) -> String {
    lockstep_sql::literal(Engine::Postgres, text)
}

/// SQL for an index of the table; NULL if there is none of that name.
pub(crate) fn regclass(found: &TableInfo, index: &str) -> String {
    format!("pg_catalog.to_regclass({})", literal(&found.name.beside(index).sql()))
}
