//! INSERT, and what INSERT, UPDATE and DELETE have in common.

pub(crate) mod delete;
pub(crate) mod query;
pub(crate) mod update;

use crate::catalog::Known;
use crate::draft::{Drafts, together};
use crate::name;
use crate::rules::postgres::constraint::foreign_key::{self, ForeignKey};
use crate::rules::postgres::dialect::{Found, Rule, q_list};
use crate::rules::postgres::table_name::Name;
use crate::rules::postgres::{constraint, refused};
use crate::rules::rule::{Planned, on};
use crate::rules::strategy::row_writes;
use crate::wording::{Hazard, hazard};
use lockstep_core::schema::Table;
use lockstep_core::step::{Action, Phase};
use sqlparser::ast::{Expr, Ident, Insert, SetExpr, TableFactor, TableObject, TableWithJoins};

pub(crate) fn insert(rule: &mut Rule<'_>, insert: &Insert) -> Planned {
    let TableObject::TableName(written) = &insert.table else { return refused::without_rule(rule) };
    let mut found = rule.assumed(Name::of(written)?);
    found.is_new &= !has_parent_in_use(rule, &found.table);
    let sql = Insert { table: TableObject::TableName(found.name.object()), ..insert.clone() }.to_string();
    let Some(SetExpr::Values(values)) = insert.source.as_ref().map(|source| &*source.body) else {
        return Ok(row_writes::insert(rule, &found, sql, 0, None, Vec::new()).with_hazard(Hazard::LongTransaction));
    };
    let literal = |value: &Expr| matches!(value, Expr::Value(_)).then(|| value.to_string());
    let rows = values.rows.iter().map(|row| row.iter().map(literal).collect()).collect();
    let columns = insert.columns.iter().filter_map(|column| name::parts(column).pop());
    let columns = (!insert.columns.is_empty()).then(|| columns.collect());
    // With ON CONFLICT a row that was there before would be taken away too.
    let key = constraint::primary_key(Known::Table(&found.table)).filter(|_| insert.on.is_none());
    let keys = key.and_then(|key| row_writes::Keys::of(&found, &key, columns, &rows));
    Ok(row_writes::insert(rule, &found, sql, values.rows.len(), keys, cascades(rule, &found.name)))
}

fn cascades(rule: &Rule<'_>, parent: &Name) -> Vec<row_writes::Cascade> {
    let cascade = |(table, name): (String, String)| {
        let known = &rule.catalog.schema.tables[&table].constraints[&name];
        [" ON DELETE CASCADE", " ON DELETE SET "].iter().find(|action| known.definition.contains(*action))?;
        let parent_columns = ForeignKey::of(known)?.columns.to_owned();
        Some(row_writes::Cascade {
            table: Name::from_key(&table)?.sql(),
            columns: q_list(&known.columns),
            parent_columns,
        })
    };
    foreign_key::pointing_at(rule.catalog, parent, |_| true).filter_map(cascade).collect()
}

/// Clients write to a new partition through its parent: not all of its rows are the change's own.
fn has_parent_in_use(rule: &Rule<'_>, table: &Table) -> bool {
    table.parents().any(|parent| {
        !rule.catalog.is_created_here(parent)
            || rule.catalog.schema.tables.get(parent).is_some_and(|parent| has_parent_in_use(rule, parent))
    })
}

pub(crate) fn filter(condition: Option<&str>) -> String {
    condition.map(|condition| format!(" WHERE {condition}")).unwrap_or_default()
}

/// Rows that are written in one transaction, at most.
const ROWS_AT_ONCE_MAX: u64 = 1_000;

/// The statement as it stands, where the table is known to be small.
pub(crate) fn as_it_stands(rule: &Rule<'_>, found: &Found, verb: &str, revert: Option<Action>) -> Option<Drafts> {
    let rows = found.rows.filter(|rows| *rows <= ROWS_AT_ONCE_MAX)?;
    let step = found.dml(format!("{verb} {found}"), Phase::Backfill, together(rule.statement.sql.clone()));
    let why = "The table is small: its rows are written in one short transaction.";
    let step = step.reverted_by(revert).goes_through(found.rows).why(why);
    Some(on(found, vec![step]).with_hazard(hazard!(SmallTable(rows))))
}

/// A table whose rows are changed.
pub(crate) struct Target {
    pub(crate) name: Name,
    pub(crate) alias: Option<Ident>,
}

impl Target {
    /// `None` when it is more than a table.
    pub(crate) fn of(table: &TableWithJoins) -> Option<Self> {
        match (&table.relation, table.joins.as_slice()) {
            (TableFactor::Table { name, alias, args: None, .. }, []) => {
                Some(Self { name: Name::of(name).ok()?, alias: alias.as_ref().map(|alias| alias.name.clone()) })
            }
            _ => None,
        }
    }

    /// Which rows are meant, where each can also be named by its alias and is looked at beside other tables.
    pub(crate) fn condition(&self, others: &[String], condition: Option<&str>) -> Option<String> {
        let sources: Vec<String> = self.under_alias().into_iter().chain(others.iter().cloned()).collect();
        if sources.is_empty() || (condition.is_none() && others.is_empty()) {
            return condition.map(str::to_owned);
        }
        Some(format!("EXISTS (SELECT FROM {}{})", sources.join(", "), filter(condition)))
    }

    /// The row under its alias, for a query inside of a statement that says the table by its own name.
    pub(crate) fn under_alias(&self) -> Option<String> {
        let alias = self.alias.as_ref()?;
        Some(format!("(SELECT {}.*) AS {}", name::quote(&self.name.name), name::quote(&name::meant(alias))))
    }
}
