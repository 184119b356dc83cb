//! The names for which the server rejects an ALTER TABLE: those that are missing, and those that are taken.

use crate::catalog::table::Options;
use crate::fold::mysql::schema;
use crate::wording::{Notice, Refused, notice, refusal};
use lockstep_core::schema::{ConstraintKind, Table};
use lockstep_sql::mysql::clause::{Clause, adds};
use lockstep_sql::mysql::column::NewColumn;
use lockstep_sql::mysql::key::{ForeignKey, Key, KeyKind, PRIMARY};
use lockstep_sql::mysql::text::{same, same_list};

/// `table` is the one before the statement.
pub(super) fn check(name: &str, table: &Table, clauses: &[Clause]) -> Result<(), Refused> {
    let names = Names { name, table, clauses };
    clauses.iter().try_for_each(|clause| names.check_columns(clause).and_then(|()| names.check_keys(clause)))
}

/// The same for the columns of a clause that runs by itself.
pub(crate) fn check_columns(name: &str, table: &Table, clause: &Clause) -> Result<(), Refused> {
    Names { name, table, clauses: std::slice::from_ref(clause) }.check_columns(clause)
}

/// Why `IF EXISTS` or `IF NOT EXISTS` skips a clause that runs by itself.
pub(crate) fn skipped(table_name: &str, table: &Table, clause: &Clause) -> Option<Notice> {
    let has_column = |name| schema::column(table, name).is_some();
    let has_index = |name| schema::index(table, name).is_some();
    let kind_of = |name| schema::constraint(table, name).map(|(_, known)| known.kind);
    let (column, of_table) = (|name| format!("{table_name}.{name}"), |name| format!("{name} of {table_name}"));
    Some(match clause {
        Clause::AddColumn { new, if_not_exists: true } if has_column(&new.name) => {
            notice!(Exists { kind: "column", name: column(&new.name) })
        }
        Clause::DropColumn { name, if_exists: true } | Clause::Change { from: name, if_exists: true, .. }
            if !has_column(name) =>
        {
            notice!(Absent { kind: "column", name: column(name) })
        }
        Clause::AddForeignKey(ForeignKey { name, if_not_exists: true, .. })
            if kind_of(name) == Some(ConstraintKind::ForeignKey) =>
        {
            notice!(Exists { kind: "constraint", name: of_table(name) })
        }
        Clause::DropIndex { name, if_exists: true } if !has_index(name) => {
            notice!(Absent { kind: "index", name: of_table(name) })
        }
        Clause::DropForeignKey { name, if_exists: true } if kind_of(name) != Some(ConstraintKind::ForeignKey) => {
            notice!(Absent { kind: "constraint", name: of_table(name) })
        }
        Clause::DropConstraint { name, if_exists: true } if kind_of(name).is_none() && !has_index(name) => {
            notice!(Absent { kind: "constraint", name: of_table(name) })
        }
        _ => return None,
    })
}

struct Names<'a> {
    name: &'a str,
    table: &'a Table,
    clauses: &'a [Clause],
}

impl Names<'_> {
    fn check_columns(&self, clause: &Clause) -> Result<(), Refused> {
        match clause {
            Clause::AddColumn { new, if_not_exists: false } => self.require_free_column(&new.name),
            Clause::Change { from, if_exists: true, .. } if schema::column(self.table, from).is_none() => Ok(()),
            Clause::Change { from, new: NewColumn { name: to, .. }, .. } | Clause::RenameColumn { from, to } => {
                self.require_column(from)?;
                if same(from, to) { Ok(()) } else { self.require_free_column(to) }
            }
            Clause::DropColumn { name: column, if_exists: false }
            | Clause::Default { column, .. }
            | Clause::Visibility { column, .. } => self.require_column(column),
            _ => Ok(()),
        }
    }

    fn check_keys(&self, clause: &Clause) -> Result<(), Refused> {
        let has_index = |name| schema::index(self.table, name).is_some();
        let has_constraint = |name| schema::constraint(self.table, name).is_some();
        match clause {
            Clause::AddKey(key) if !key.if_not_exists && self.is_index_taken(key) => Err(match key.kind {
                KeyKind::Primary => refusal!(HasPrimaryKey { table: self.name }),
                _ => self.taken("index", &key.name),
            }),
            Clause::AddForeignKey(key) if key.if_not_exists => Ok(()),
            Clause::AddForeignKey(ForeignKey { name, .. }) | Clause::AddCheck { name, .. }
                if has_constraint(name) && !self.drops_key(name) =>
            {
                Err(self.taken("constraint", name))
            }

            // The replay makes up a table without an engine for one that is older than its files. That may have any column or key.
            _ if Options::of(self.table).engine.is_none() => Ok(()),
            Clause::AddKey(key) => self.require_key_columns(&key.columns()),
            Clause::AddForeignKey(key) => self.require_key_columns(&key.columns),
            Clause::DropIndex { name, if_exists: false } | Clause::RenameIndex { from: name, .. }
                if !has_index(name) && !has_constraint(name) =>
            {
                Err(refusal!(NoIndexOfTable { table: self.name, name }))
            }
            Clause::DropPrimaryKey if schema::primary_key(self.table).is_none() => {
                Err(refusal!(NoIndexOfTable { table: self.name, name: PRIMARY }))
            }
            Clause::DropForeignKey { name, if_exists: false } if !has_constraint(name) => {
                Err(refusal!(NoConstraint { table: self.name, name }))
            }
            Clause::DropConstraint { name, if_exists: false } if !has_constraint(name) && !has_index(name) => {
                Err(refusal!(NoConstraint { table: self.name, name }))
            }
            Clause::RenameIndex { to, .. } if has_index(to) && !self.drops_key(to) => Err(self.taken("index", to)),
            _ => Ok(()),
        }
    }

    /// MariaDB lets a clause change a column that the same statement adds.
    fn require_column(&self, column: &str) -> Result<(), Refused> {
        let exists = schema::column(self.table, column).is_some() || adds(self.clauses, column);
        if exists { Ok(()) } else { Err(refusal!(NoColumn { table: self.name, column })) }
    }

    fn require_key_columns(&self, columns: &[String]) -> Result<(), Refused> {
        let is_new_name = |column| self.clauses.iter().filter_map(renamed).any(|(_, to)| same(to, column));
        columns.iter().filter(|column| !is_new_name(column)).try_for_each(|column| self.require_column(column))
    }

    fn require_free_column(&self, name: &str) -> Result<(), Refused> {
        let frees = |clause: &Clause| match clause {
            Clause::DropColumn { name: dropped, .. } => same(dropped, name),
            _ => renamed(clause).is_some_and(|(from, _)| same(from, name)),
        };
        match schema::column(self.table, name).is_some() && !self.clauses.iter().any(frees) {
            true => Err(refusal!(NewNameExists { shown: format!("{}.{name}", self.name), name })),
            false => Ok(()),
        }
    }

    fn is_index_taken(&self, key: &Key) -> bool {
        let old = match key.kind {
            KeyKind::Primary => schema::primary_key(self.table).map(<[String]>::to_vec),
            _ => schema::index(self.table, &key.name).and_then(|(_, old)| Key::of(old)).map(|old| old.columns()),
        };
        let Some(old) = old.filter(|_| !self.drops_key(&key.name)) else { return false };
        let is_dropped = |column: &String| {
            self.clauses
                .iter()
                .any(|clause| matches!(clause, Clause::DropColumn { name, .. } if same(name, column)))
        };
        let goes_with_columns = !old.is_empty() && old.iter().all(is_dropped);
        // The server gives up an index that it made for a foreign key, and the catalog cannot tell who made one.
        let may_give_way = key.kind != KeyKind::Primary
            && key.columns().get(..old.len()).is_some_and(|first| same_list(first, &old))
            && schema::foreign_keys(self.table).any(|foreign| same_list(&foreign.columns, &old));
        !goes_with_columns && !may_give_way
    }

    /// True when the statement frees the name of an index or a constraint.
    fn drops_key(&self, key: &str) -> bool {
        self.clauses.iter().any(|clause| match clause {
            Clause::DropPrimaryKey => key == PRIMARY,
            Clause::DropIndex { name, .. }
            | Clause::DropForeignKey { name, .. }
            | Clause::DropConstraint { name, .. }
            | Clause::RenameIndex { from: name, .. } => same(name, key),
            _ => false,
        })
    }

    fn taken(&self, kind: &str, name: &str) -> Refused {
        refusal!(NewNameExists { shown: format!("{kind} {name} of {}", self.name), name })
    }
}

/// The old and the new name of a column.
pub(crate) fn renamed(clause: &Clause) -> Option<(&String, &String)> {
    match clause {
        Clause::RenameColumn { from, to } => Some((from, to)),
        Clause::Change { from, new, .. } => Some((from, &new.name)),
        _ => None,
    }
    .filter(|(from, to)| !same(from, to))
}
