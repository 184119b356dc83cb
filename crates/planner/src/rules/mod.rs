//! The rule book: one folder an engine, one file a kind of DDL. What engines do alike is in [`strategy`], written once over a
//! [`dialect::Dialect`].

mod batchable;
mod calls;
mod dialect;
mod mysql;
mod postgres;
mod prelude;
mod reader;
mod rule;
mod sqlite;
mod strategy;
mod triggers;

use crate::draft::EVERYTHING;
use crate::plan::Refusal;
use crate::rules::prelude::*;

/// What to do for the first of the statements that are left, and how many it takes together: some engines write one thing in
/// several statements. The catalog is moved on to after them.
pub(crate) fn plan(target: Target, rest: &[Statement], catalog: &mut Catalog) -> (usize, Result<Drafts, Refusal>) {
    let (taken, planned) = by_engine(target, rest, catalog);
    let in_words = |refused: Refused| {
        let [reason, remedy] = refused.sentences();
        // The command line adds a hint to a refusal with a finding, so far for PostgreSQL only.
        Refusal { reason, remedy, finding: refused.finding().filter(|_| target.engine == Engine::Postgres) }
    };
    (taken, planned.map_err(in_words))
}

fn by_engine(target: Target, rest: &[Statement], catalog: &mut Catalog) -> (usize, Planned) {
    let first = name::first_word(&rest[0].sql);
    let writes_rows = ["insert", "update", "delete", "replace", "with"].contains(&first.as_str());
    if writes_rows && let Some(function) = asks_its_session(&rest[0].sql) {
        return (1, Err(refusal!(SessionFunction(function))));
    }
    let (taken, mut planned) = match target.engine {
        Engine::Postgres => postgres::plan(target, rest, catalog),
        Engine::Sqlite => sqlite::plan(target, rest, catalog),
        Engine::Mariadb | Engine::Mysql => (1, mysql::plan(target, rest, catalog)),
    };
    if let Ok(drafts) = &mut planned {
        if writes_rows {
            // What it reads must not be moved past it, whatever that is.
            drafts.touches.extend(reads_more(catalog, &rest[0].sql).then(|| EVERYTHING.to_owned()));
            triggers::name_fired(catalog, &rest[0].sql, drafts);
        } else {
            triggers::ask_before(target, catalog, drafts);
        }
        calls::ask_before(target.engine, catalog, &rest[..taken], drafts);
    }
    (taken, planned)
}

/// True when a written INSERT, UPDATE or DELETE may look at rows of other tables: by a query, a join or a function of the application.
fn reads_more(catalog: &Catalog, sql: &str) -> bool {
    let sql = sql.to_lowercase();
    let words = name::words_in(&sql);
    let joins = |at: usize| match words[at] {
        "select" | "using" | "join" | "table" => true,
        // That of DELETE names the table itself.
        "from" => at != 1,
        _ => false,
    };
    let functions = catalog.objects("function").map(|(name, _)| name);
    let mut names =
        functions.map(|name| name.split('(').next().unwrap_or(name).rsplit('.').next().unwrap_or(name));
    // A quoted name may consist of several words.
    let is_called =
        |name: &str| name::words_in(&name.to_lowercase()).iter().all(|part| words.iter().any(|word| word == part));
    (0..words.len()).any(joins) || names.any(is_called)
}

/// Functions of all engines whose answer depends on what the same session did before.
const OF_THE_SESSION: &str =
    "changes currval found_rows last_insert_id last_insert_rowid lastval row_count total_changes";

/// The first call of such a function. PostgreSQL's `currval` may follow a `nextval` of the same statement.
fn asks_its_session(sql: &str) -> Option<&'static str> {
    let sql = sql.to_lowercase();
    let is_called = |function: &&str| {
        let called = |(at, _): (usize, &str)| {
            let is_whole = !sql[..at].ends_with(|before: char| before.is_alphanumeric() || before == '_');
            let arguments = sql[at + function.len()..].trim_start().strip_prefix('(');
            // A table may be called so, and have its columns behind it.
            let is_call = |arguments: &str| *function == "currval" || arguments.trim_start().starts_with(')');
            is_whole && arguments.is_some_and(is_call)
        };
        sql.match_indices(*function).any(called) && !(*function == "currval" && sql.contains("nextval"))
    };
    OF_THE_SESSION.split(' ').find(is_called)
}

#[cfg(test)]
mod tests {
    use super::asks_its_session;

    #[test]
    fn calls_are_told_from_tables_of_the_same_name() {
        for (sql, expected) in [
            ("INSERT INTO users (team) VALUES (LAST_INSERT_ID( ))", Some("last_insert_id")),
            ("INSERT INTO users (team) VALUES (currval('teams_id_seq'))", Some("currval")),
            ("INSERT INTO changes (id) VALUES (1)", None),
            ("UPDATE users SET my_changes = 1", None),
        ] {
            assert_eq!(asks_its_session(sql), expected, "{sql}");
        }
    }
}
