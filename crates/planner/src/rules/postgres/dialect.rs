//! PostgreSQL as the shared strategies see it, its locks (manual, section 13.3.1), and how its rules look a table up.

use crate::catalog::Known;
use crate::catalog::table::Options;
use crate::draft::{Draft, Drafts, Mode, Stall, assertion};
use crate::fold::postgres::lookup::{Reach, primary_key, table_of_index};
use crate::fold::postgres::name::Name;
use crate::fold::postgres::syntax::{self, literal};
use crate::rules::dialect::Dialect;
use crate::rules::rule::{self, Planned, nothing_at_all};
use crate::script::ScriptStatement;
use crate::target::Target;
use crate::wording::Refused::{self, Unreadable};
use crate::wording::{notice, refusal};
use lockstep_core::Engine;
use lockstep_core::schema::{Constraint, Table};
use lockstep_core::step::Assertion;
use lockstep_sql::postgres::{TableObject, quote_if_needed};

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

pub(crate) const ROW_EXCLUSIVE: Mode =
    Mode { name: "ROW EXCLUSIVE", blocks: "schema changes", stall: Stall::Never };

/// Where the rules note a change of a column or a constraint. The server passes it on to partitions and heirs, but a footprint lists
/// every difference between two catalogs, and needs only the parent's.
pub(crate) const NOTED_REACH: Reach = Reach::Only;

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
        let why = "The statement rewrites the whole table, so it runs only where the table is empty.";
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
        let ScriptStatement { sql, kind, .. } = syntax::statement(sql).ok_or(Unreadable)?;
        self.plan_another(&ScriptStatement { sql, kind, ..self.statement.clone() })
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
        let table = Name::of(&object.table);
        if self.object("view", &table.key()).is_some() {
            return Err(refusal!(PartOfView { name: object.name, view: table }));
        }
        self.found(table)
    }

    /// The plan for `DROP ... IF EXISTS` of a trigger, a policy or a rule, if its table does not exist.
    pub(crate) fn without_table(&self, object: &TableObject) -> Option<Drafts> {
        let table = Name::of(&object.table);
        (self.lacks_table(&table) && self.object("view", &table.key()).is_none())
            .then(|| nothing_at_all(notice!(Absent { kind: "table", name: table })))
    }

    /// The table that has an index or a constraint of this name.
    pub(crate) fn table_of_index(&self, index: &Name) -> Option<TableInfo> {
        table_of_index(self.catalog, index).map(|table| self.assumed(table))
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

/// SQL for an index of the table; NULL if there is none of that name.
pub(crate) fn regclass(found: &TableInfo, index: &str) -> String {
    format!("pg_catalog.to_regclass({})", literal(&found.name.beside(index).sql()))
}
