//! A drop waits for the old release, and keeps its name from being used again. Some drops are not needed.

use super::rebuilding;
use crate::catalog::Catalog;
use crate::fold::sqlite::lookup::{column_of, find_index as find, keys_to, named};
use crate::name::{has_word, quote};
use crate::rules::outline::Outline;
use crate::rules::rewrite::edit::Edit;
use crate::rules::sqlite::table::copy::plain_values;
use crate::rules::sqlite::table::interim;
use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_sql::sqlite;
use lockstep_sql::sqlite::object::{Object, ObjectKind};
use lockstep_sql::sqlite::table::{CreateTable, TableBody};
use lockstep_sql::sqlite::text::uses;
use lockstep_sql::token::{Reader, tokens};

/// The statements without such drops.
pub(super) fn of(mut statements: Vec<ScriptStatement>, catalog: &Catalog) -> Vec<ScriptStatement> {
    let mut at = 0;
    while at < statements.len() {
        if let Some(creation) = unused_creation(&statements[..=at], catalog) {
            statements.remove(at);
            statements.remove(creation);
            at -= 1;
            continue;
        }
        if let Some(rebuild) = emptied_and_rebuilt(&statements, at, catalog) {
            statements.splice(at..at + 2, rebuild);
        }
        at += 1;
    }
    statements
}

/// The position of the statement that creates the index which the last one drops, if nothing in between can tell.
fn unused_creation(statements: &[ScriptStatement], catalog: &Catalog) -> Option<usize> {
    let (drop, earlier) = statements.split_last()?;
    let sqlite::Statement::Drop(Object { kind: ObjectKind::Index, name, .. }) = drop.sqlite()? else {
        return None;
    };
    let at = earlier.iter().rposition(|one| uses(&one.sql, name))?;
    let sqlite::Statement::CreateIndex(index) = earlier[at].sqlite()? else { return None };
    named(&catalog.schema.tables, &index.table)?;
    let may_exist = find(catalog, name).is_some() || earlier[..at].iter().any(|one| uses(&one.sql, name));
    let is_unseen = statements[at..].iter().all(|one| is_blind(one, &index.table, earlier, catalog));
    (index.object.name == *name && !(index.object.is_conditional && may_exist) && is_unseen).then_some(at)
}

/// `DROP TABLE` and `CREATE TABLE` of one name at this position, as a DELETE and a rebuild, if the new table takes the old release's rows.
/// AUTOINCREMENT goes on counting, so no id that the old release remembers comes back.
fn emptied_and_rebuilt(
    statements: &[ScriptStatement],
    at: usize,
    catalog: &Catalog,
) -> Option<Vec<ScriptStatement>> {
    let (earlier, [drop, create, later @ ..]) = statements.split_at(at) else { return None };
    let (name, old) = named(&catalog.schema.tables, drop.sqlite()?.dropped_table()?)?;
    let sqlite::Statement::CreateTable(CreateTable { object, body: TableBody::Columns(new), .. }) =
        create.sqlite()?
    else {
        return None;
    };
    interim::between(old, &new.table).filter(|_| object.name == *name && drop.is_of_upgrade())?;

    // Files that save the rows and insert them again do not mean to empty the table.
    let writes = later.iter().filter(|one| matches!(one.sqlite(), Some(sqlite::Statement::WriteRows(_))));
    let is_alone = !earlier.iter().chain(writes).any(|one| uses(&one.sql, name))
        && [drop, create].iter().all(|one| one.directives.is_empty())
        && old.triggers.is_empty()
        && keys_to(catalog, name).next().is_none();
    is_alone.then_some(())?;

    let mut values = plain_values(&new.table);
    values.retain(|value| column_of(old, &value.column).is_some());
    let delete = drop.with_sql(Engine::Sqlite, &format!("DELETE FROM {}", quote(name)));
    Some([vec![delete], rebuilding(create, name, &new.table, Some(&new.text), &values)?].concat())
}

/// True for a statement that sees only those columns and indexes of the table that it names. `all` may create views and triggers.
fn is_blind(statement: &ScriptStatement, table: &str, all: &[ScriptStatement], catalog: &Catalog) -> bool {
    let begins = |one: &ScriptStatement, phrases: &[&str]| {
        Reader::new(&tokens(Engine::Sqlite, &one.sql)).one_of(phrases).is_some()
    };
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
    let runs_code = !Outline::of(Engine::Sqlite, statement).writes.is_empty()
        || has_word(&statement.sql, "select")
        || begins(statement, &["call"]);
    let may_see_table = has_word(&statement.sql, table) || (runs_code && is_reached_by_code());
    statement.directives.is_empty() && (is_plain(statement) || !may_see_table)
}
