//! The rule book: one folder an engine, one file a kind of DDL. What engines do alike is in [`strategy`], written once over a
//! [`dialect::Dialect`].

pub(crate) mod batchable;
pub(crate) mod calls;
pub(crate) mod copied_rows;
mod dialect;
mod job;
pub(crate) mod mysql;
pub(crate) mod outline;
mod pasted;
pub(crate) mod postgres;
pub(crate) mod precision;
mod refill;
pub(crate) mod repair;
pub(crate) mod rewrite;
mod rule;
pub(crate) mod sqlite;
pub(crate) mod strategy;
pub(crate) mod triggers;
pub(crate) mod usage;

pub(crate) use postgres::{before_row_security, has_replica_identity, set_up_undo_log, table_key};
pub(crate) use sqlite::cascade;

use crate::catalog::Catalog;
use crate::draft::EVERYTHING;
use crate::name;
use crate::rules::dialect::Dialect;
use crate::rules::outline::Outline;
use crate::rules::rule::Planned;
use crate::script::ScriptStatement;
use crate::target::Target;
use crate::wording::{Notice, refusal};
use lockstep_core::Engine;
use lockstep_core::schema::{Column, Table};
use lockstep_sql::token::{Token, tokens};
use lockstep_sql::{Kind, Piece, Write};
use std::collections::BTreeSet;

/// What to do for the first of the statements that are left, and how many it takes together: some engines write one thing in
/// several statements. The catalog is moved on to after them.
pub(crate) fn plan(target: Target, rest: &[ScriptStatement], catalog: &mut Catalog) -> (usize, Planned) {
    if let Some((name, tables)) = rest[0].job() {
        return (1, job::plan(target.engine, name, tables, catalog));
    }
    if target.engine != Engine::Postgres && selects_constant(target.engine, &rest[0]) {
        return (1, Ok(rule::nothing_at_all(Notice::ChangesNothing)));
    }
    let outline = Outline::of(target.engine, &rest[0]);
    let writes_rows = outline.writes.iter().any(|written| written.write != Write::Truncate);
    if writes_rows && let Some(function) = asks_its_session(target.engine, &rest[0].sql) {
        return (1, Err(refusal!(SessionFunction { function })));
    }
    let by_engine = |catalog: &mut Catalog| match target.engine {
        Engine::Postgres => postgres::plan(target, rest, catalog),
        Engine::Sqlite => sqlite::plan(target, rest, catalog),
        Engine::Mariadb | Engine::Mysql => mysql::plan(target, rest, catalog),
    };
    let (taken, mut planned) =
        if outline.writes.is_empty() { by_engine(catalog) } else { catalog.while_writing(by_engine) };
    if let Some(refused) = rest[..taken].iter().find_map(|one| pasted::refusal(target.engine, &one.sql)) {
        return (taken, Err(refused));
    }
    if let Some((name, _)) = rest[..taken].iter().find_map(ScriptStatement::job) {
        return (taken, Err(refusal!(JobInsideGroup { name })));
    }
    if outline.writes.is_empty() || outline.is_block {
        catalog.sharing_rows = None;
    }
    if let Ok(drafts) = &mut planned {
        if writes_rows {
            refill::add(target.engine, rest, &outline, catalog, drafts);
            // What it reads must not be moved past it, whatever that is.
            drafts
                .touches
                .extend(reads_more(target.engine, catalog, &outline, &rest[0]).then(|| EVERYTHING.to_owned()));
        }
        let only_converts = rest[0].only_converts && drafts.has_backfill();
        drafts.steps.iter_mut().for_each(|draft| draft.only_copies |= only_converts);
        if writes_rows && !only_converts {
            triggers::name_fired(target.engine, catalog, &outline, drafts);
        }
        if !writes_rows || outline.is_block || only_converts {
            triggers::silence_or_ask(target, catalog, drafts);
        }
        calls::ask_before(target.engine, catalog, &rest[..taken], drafts);
    }
    (taken, planned)
}

/// True for code that executes the same statements on a copy of the schema as on every node, and has no other effect.
pub(crate) fn is_self_contained(
    statement: &ScriptStatement,
    earlier: &[ScriptStatement],
    catalog: &Catalog,
) -> bool {
    postgres::is_self_contained(statement, earlier, catalog)
        || mysql::dynamic::is_self_contained(statement, earlier)
}

/// See [`Dialect::batch_key`].
pub(crate) fn batch_key(engine: Engine, table: &Table) -> Option<Vec<String>> {
    match engine {
        Engine::Postgres => postgres::dialect::Postgres::batch_key(table),
        Engine::Sqlite => sqlite::dialect::Sqlite::batch_key(table),
        Engine::Mariadb | Engine::Mysql => mysql::dialect::Mysql::batch_key(table),
    }
}

/// What a required column gets, as SQL, from a release that does not know it. `None`: it gets NULL, or has a default.
pub(crate) fn placeholder(engine: Engine, column: &Column) -> Option<String> {
    match engine {
        _ if column.nullable || column.default.is_some() => None,
        Engine::Postgres => None,
        Engine::Sqlite => sqlite::placeholder(column).map(str::to_owned),
        Engine::Mariadb | Engine::Mysql => mysql::placeholder(engine, column),
    }
}

/// `SELECT 1`, `SELECT 'done' AS note` or `DO 0`, which tools write where there is nothing to do.
fn selects_constant(engine: Engine, statement: &ScriptStatement) -> bool {
    let is = |piece: &Piece<'_>, word: &str| piece.text.eq_ignore_ascii_case(word);
    let first = Vec::from_iter(lockstep_sql::tokens(engine, &statement.sql).take(5));
    let [verb, value, alias @ ..] = &first[..] else { return false };
    (is(verb, "select") || (is(verb, "do") && engine != Engine::Sqlite))
        && matches!(value.kind, Kind::Number | Kind::Text)
        && (alias.is_empty() || matches!(alias, [keyword, _] if is(keyword, "as")))
}

/// True when a written INSERT, UPDATE or DELETE may look at rows of other tables: by a query, a join or a function of the application.
fn reads_more(engine: Engine, catalog: &Catalog, outline: &Outline, statement: &ScriptStatement) -> bool {
    let tokens = usage::code(engine, &statement.sql);
    let joins = |(at, token): (usize, &Token)| {
        // The FROM of a DELETE names the table itself.
        ["select", "using", "join", "table"].iter().any(|word| token.is_word(word))
            || (token.is_word("from") && at != 1)
    };
    let names: BTreeSet<String> = usage::names(&tokens).collect();
    outline.writes.iter().any(|written| written.table != outline.writes[0].table)
        || tokens.iter().enumerate().any(joins)
        || catalog.objects("function").any(|(function, _)| names.contains(&usage::own_name(engine, function)))
}

/// Functions of all engines whose answer depends on what the same session did before.
const OF_THE_SESSION: &str =
    "changes currval found_rows last_insert_id last_insert_rowid lastval row_count total_changes";

/// The first call of such a function. PostgreSQL's `currval` may follow a `nextval` of the same statement.
fn asks_its_session(engine: Engine, sql: &str) -> Option<String> {
    let tokens = tokens(engine, sql);
    // A table may be called so, and have its columns behind it.
    let is_call = |near: &&[Token]| match near[0].value.to_lowercase().as_str() {
        "currval" => near[1].is_symbol("(") && !tokens.iter().any(|token| token.names("nextval")),
        word => name::is_listed(OF_THE_SESSION, word) && near[1].is_symbol("(") && near[2].is_symbol(")"),
    };
    tokens.windows(3).find(is_call).map(|near| near[0].value.to_lowercase())
}

#[cfg(test)]
mod tests {
    use super::{Engine, asks_its_session};

    #[test]
    fn calls_are_told_from_tables_of_the_same_name() {
        let asks = |sql| asks_its_session(Engine::Mysql, sql);
        assert_eq!(asks("INSERT INTO users (team) VALUES (LAST_INSERT_ID( ))").unwrap(), "last_insert_id");
        assert_eq!(asks("INSERT INTO users (team) VALUES (currval('teams_id_seq'))").unwrap(), "currval");
        assert_eq!(asks("INSERT INTO changes (id) VALUES (1)"), None);
        assert_eq!(asks("UPDATE users SET my_changes = 1"), None);
    }
}
