//! RENAME TO and RENAME COLUMN, with all that SQLite rewrites for them.

use super::column::{check_free, existing};
use super::lookup::{is_taken, known_table};
use crate::catalog::Catalog;
use crate::wording::{Refused, refusal};
use lockstep_core::schema::{Constraint, ConstraintKind, Table};
use lockstep_sql::sqlite::clauses::{self, Clause};
use lockstep_sql::sqlite::references::References;
use lockstep_sql::sqlite::text::{self, render, uses};
use lockstep_sql::token::{Reader, Token, is_syntax};

/// The catalog's name of the table, if it can get the new one.
pub(crate) fn check_table(catalog: &Catalog, from: &str, to: &str) -> Result<String, Refused> {
    let (from, _) = known_table(catalog, from)?;
    if is_taken(catalog, to) && !from.eq_ignore_ascii_case(to) {
        return Err(refusal!(TableExists { name: to }));
    }
    Ok(from)
}

/// Foreign keys, views and triggers follow the table. Under `legacy_alter_table` they keep the old name, and the table only takes its
/// own indexes and triggers along. That assumes `foreign_keys = OFF`, which is the default and the executor's setting.
pub(crate) fn table(catalog: &mut Catalog, from: &str, to: &str) -> Result<(), Refused> {
    let from = &check_table(catalog, from, to)?;
    // Before a list of columns, the name looks like a call.
    let is_table = |tokens: &[Token], at: usize| {
        !is_syntax(tokens, at) || (at > 0 && ["on", "into"].iter().any(|word| tokens[at - 1].is_word(word)))
    };
    let rename = |sql: &mut String| *sql = render(&text::renamed_where(sql, from, to, is_table));
    if let Some(table) = catalog.rename_table(from, to) {
        // In an index, the same name elsewhere is that of a column, unless it qualifies one.
        let is_indexed = |tokens: &[Token], at: usize| {
            tokens[..at].last().is_some_and(|before| before.is_word("on")) || text::is_qualifier(tokens, at)
        };
        for index in table.indexes.values_mut() {
            index.definition = render(&text::renamed_where(&index.definition, from, to, is_indexed));
        }
        for check in constraints_mut(table).filter(|one| one.kind == ConstraintKind::Check) {
            check.definition = text::for_table(&check.definition, to);
        }
    }
    if catalog.legacy_alter_table {
        let is_target = |tokens: &[Token], at: usize| {
            tokens
                .iter()
                .position(|token| token.is_word("on"))
                .is_some_and(|on| at == on + 1 || (at == on + 3 && tokens[on + 2].is_symbol(".")))
        };
        for trigger in catalog.schema.tables.get_mut(to).into_iter().flat_map(|table| table.triggers.values_mut())
        {
            *trigger = render(&text::renamed_where(trigger, from, to, is_target));
        }
        return Ok(());
    }
    for table in catalog.schema.tables.values_mut() {
        table.triggers.values_mut().filter(|text| uses(text, from)).for_each(rename);
        edit_keys_to(table, from, |key| to.clone_into(&mut key.parent));
    }
    let objects = catalog.schema.objects.values_mut().flat_map(|all| all.values_mut());
    objects.filter(|text| uses(text, from)).for_each(rename);
    Ok(())
}

/// A view of several tables keeps its text: without their scopes, the name could be another table's column.
pub(crate) fn column(catalog: &mut Catalog, table: &str, from: &str, to: &str) -> Result<(), Refused> {
    let (name, known) = known_table(catalog, table)?;
    let name = name.as_str();
    existing(name, known, from)?;
    if !from.eq_ignore_ascii_case(to) {
        check_free(name, known, to)?;
    }

    let rename = |sql: &mut String| *sql = text::renamed(sql, from, to);
    let views = catalog.schema.objects.get_mut("view").into_iter().flat_map(|views| views.values_mut());
    views.filter(|view| uses(view, name) && uses(view, from) && has_one_source(view, from)).for_each(|view| {
        let is_column = |tokens: &[Token], at: usize| {
            let is_in_query = tokens[..at].iter().any(|token| token.is_word("select"));
            is_in_query
                && !tokens[at - 1].is_word("as")
                && !is_syntax(tokens, at)
                && !text::is_qualifier(tokens, at)
        };
        *view = render(&text::renamed_where(view, from, to, is_column));
    });
    for (other, table) in &mut catalog.schema.tables {
        if other == name {
            rename_in_table(table, from, to);
        }
        table.triggers.values_mut().filter(|text| other == name || uses(text, name)).for_each(rename);
        edit_keys_to(table, name, |key| rename_in(&mut key.columns, from, to));
    }
    Ok(())
}

/// True for a view that reads one table, whose name is not that of the column.
pub(crate) fn has_one_source(view: &str, column: &str) -> bool {
    let tokens = text::tokens(view);
    let mut rest = Reader::new(&tokens);
    rest.take_until(&["from"]);
    matches!(rest.take_until(&["where", "group", "order"]).rest, [_, table] if !table.names(column))
        && tokens.iter().filter(|token| token.is_word("select")).count() == 1
}

/// Renames a column in a table's columns, indexes and constraints.
pub(crate) fn rename_in_table(table: &mut Table, from: &str, to: &str) {
    let rename = |sql: &mut String| *sql = text::renamed(sql, from, to);
    table.indexes.values_mut().for_each(|index| rename(&mut index.definition));
    rename_in_clauses(table, from, to);
    for column in &mut table.columns {
        rename_in(std::slice::from_mut(&mut column.name), from, to);
        column.generated.iter_mut().for_each(rename);
    }
    if let Some(written) = table.spelling.types.remove(&from.to_ascii_lowercase()) {
        table.spelling.types.insert(to.to_ascii_lowercase(), written);
    }
    for constraint in constraints_mut(table) {
        rename_in(&mut constraint.columns, from, to);
        if constraint.kind == ConstraintKind::Check {
            rename(&mut constraint.definition);
        }
    }
}

/// Those that have a name come twice.
fn constraints_mut(table: &mut Table) -> impl Iterator<Item = &mut Constraint> {
    table.constraints.values_mut().chain(table.spelling.constraints.values_mut())
}

pub(crate) fn rename_in(columns: &mut [String], from: &str, to: &str) {
    for column in columns.iter_mut().filter(|column| column.eq_ignore_ascii_case(from)) {
        to.clone_into(column);
    }
}

/// Renames one of the table's own columns in its clauses.
fn rename_in_clauses(table: &mut Table, from: &str, to: &str) {
    let renamed = |clause: Clause| {
        let is_own = |tokens: &[Token], at: usize| {
            tokens[..at].last().is_some_and(|last| last.is_symbol("(") || last.is_symbol(","))
                && !tokens[..at].iter().any(|token| token.is_word("references"))
        };
        text::render(&text::renamed_where(&clause.sql, from, to, is_own))
    };
    let all = clauses::of(table);
    clauses::set(table, all.into_iter().map(renamed));
}

/// Changes the table's foreign keys that point at `parent`. Every constraint is then listed under its new description.
pub(crate) fn edit_keys_to(table: &mut Table, parent: &str, edit: impl Fn(&mut References)) {
    for constraint in constraints_mut(table) {
        if let Some(mut key) = References::of(constraint).filter(|key| key.parent.eq_ignore_ascii_case(parent)) {
            edit(&mut key);
            constraint.definition = key.definition();
        }
    }
    table.constraints =
        std::mem::take(&mut table.constraints).into_values().map(|one| (one.describe(), one)).collect();
}
