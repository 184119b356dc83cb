//! A column that an upgrade adds and then drops or renames is never added, or is added under its last name.

use super::edit::{ColumnEdit, Edit};
use crate::catalog::Catalog;
use crate::name::{has_word, is_same};
use crate::rules::outline::Outline;
use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_sql::token::{Reader, tokens, verbatim};

/// For MariaDB, MySQL and SQLite.
pub(super) fn in_last_form(
    engine: Engine,
    statements: &[ScriptStatement],
    catalog: &Catalog,
) -> Vec<ScriptStatement> {
    let mut kept = Vec::new();
    for statement in statements {
        match merged(engine, statement, &kept, catalog) {
            Some((at, add)) => _ = kept.splice(at..=at, add),
            None => kept.push(statement.clone()),
        }
    }
    kept
}

/// The position of the statement that adds the column, and what takes its place.
fn merged(
    engine: Engine,
    last: &ScriptStatement,
    earlier: &[ScriptStatement],
    catalog: &Catalog,
) -> Option<(usize, Option<ScriptStatement>)> {
    let Edit { table, change } = Edit::of(last)?;
    let (column, new_name) = match change {
        ColumnEdit::Add(_) => return None,
        ColumnEdit::Drop(column) => (column, None),
        ColumnEdit::Rename { from, to } => (from, Some(to)),
    };
    let names = Vec::from_iter(new_name.into_iter().chain([column]));
    let known = catalog.schema.tables.get(table)?;
    let may_use_column =
        |one: &ScriptStatement| has_word(&one.sql, table) && names.iter().any(|name| has_word(&one.sql, name));
    let at = earlier.iter().position(may_use_column)?;
    let (add, between) = earlier[at..].split_first()?;

    let is_new = matches!(Edit::of(add)?, Edit { table: other, change: ColumnEdit::Add(name) } if (other, name) == (table, column))
        && !known.columns.iter().any(|old| names.iter().any(|name| is_same(engine, &old.name, name)));
    let is_unseen =
        between.iter().all(|one| !may_use_column(one) && is_blind(engine, one, table, earlier, catalog));
    // MySQL names an inline key after its column, and numbers the other constraints.
    let has_constraint =
        ["check", "key", "references", "serial", "unique"].iter().any(|word| has_word(&add.sql, word));
    (is_new && is_unseen && (engine == Engine::Sqlite || !has_constraint)).then_some(())?;

    let Some(new_name) = new_name else { return Some((at, None)) };
    let mut tokens = tokens(engine, &add.sql);
    let [name] = &mut Vec::from_iter(tokens.iter_mut().filter(|token| token.names(column)))[..] else {
        return None;
    };
    **name = name.renamed(new_name);
    Some((at, Some(add.with_sql(engine, &verbatim(&tokens)))))
}

/// True for a statement that sees only those columns and indexes of the table that it names. `all` may create views and triggers.
pub(crate) fn is_blind(
    engine: Engine,
    statement: &ScriptStatement,
    table: &str,
    all: &[ScriptStatement],
    catalog: &Catalog,
) -> bool {
    let begins =
        |one: &ScriptStatement, phrases: &[&str]| Reader::new(&tokens(engine, &one.sql)).one_of(phrases).is_some();
    let is_plain =
        |one: &ScriptStatement| Edit::of(one).is_some() || begins(one, &["create index", "create unique index"]);
    let is_reached_by_code = || {
        let triggers = catalog.schema.tables.values().map(|table| &table.triggers);
        let mut code = catalog.schema.objects.values().chain(triggers).flat_map(|objects| objects.values());
        let creates_code =
            |one: &&ScriptStatement| begins(one, &["create"]) && !begins(one, &["create table"]) && !is_plain(one);
        code.any(|text| has_word(text, table))
            || all.iter().filter(creates_code).any(|one| has_word(&one.sql, table))
    };
    let runs_code = !Outline::of(engine, statement).writes.is_empty()
        || has_word(&statement.sql, "select")
        || begins(statement, &["call"]);
    let may_see_table = has_word(&statement.sql, table) || (runs_code && is_reached_by_code());
    statement.directives.is_empty() && (is_plain(statement) || !may_see_table)
}
