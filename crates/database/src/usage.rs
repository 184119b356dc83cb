//! Answers [questions](Question) about the use of tables, from a database's catalog and statement statistics.
//!
//! Tables are matched without their schema, so that one database answers for the schemas of all its tenants.

use crate::statistics::{Naming, Statement};
use crate::{Database, Error};
use lockstep_core::Engine;
use lockstep_core::footprint::Object;
use lockstep_core::usage::{Finding, Question, Topic};
use std::collections::BTreeSet;

/// A statement that has run less often may be a person's, or a migration's.
const CALLS_MIN: u64 = 5;

/// One row for each consumer of the database's changes.
const SLOTS: &str = "SELECT 1 FROM pg_catalog.pg_replication_slots WHERE database = pg_catalog.current_database()";

/// Has a row if [`published_query`], which is costly to plan, may have one.
const MAY_PUBLISH: &str =
    "SELECT 1 FROM pg_catalog.pg_publication UNION ALL SELECT 1 FROM pg_catalog.pg_get_replication_slots()";

/// Each published table, also through its parents or children, with a publication. Then each slot that needs no publication, without
/// a table. Then, without a publication, those of the `tables` that do not exist yet, if the database publishes anything.
fn published_query(tables: &[String]) -> String {
    let tables =
        Vec::from_iter(tables.iter().map(|table| lockstep_sql::literal(Engine::Postgres, table))).join(", ");
    format!(
        "
WITH RECURSIVE family (pubname, member) AS (
    SELECT pubname, c.oid FROM pg_catalog.pg_publication_tables
        JOIN pg_catalog.pg_namespace n ON n.nspname = schemaname
        JOIN pg_catalog.pg_class c ON c.relnamespace = n.oid AND c.relname = tablename
    UNION
    SELECT pubname, CASE member WHEN inhrelid THEN inhparent ELSE inhrelid END
    FROM family JOIN pg_catalog.pg_inherits ON member IN (inhrelid, inhparent)
)
SELECT relname::text, min(pubname::text) FROM family JOIN pg_catalog.pg_class c ON c.oid = member GROUP BY relname
UNION ALL
SELECT NULL, slot_name::text FROM pg_catalog.pg_replication_slots
WHERE database = pg_catalog.current_database() AND plugin <> 'pgoutput'
UNION ALL
SELECT asked, NULL FROM pg_catalog.unnest(ARRAY[{tables}]::text[]) AS asked
WHERE EXISTS (SELECT FROM pg_catalog.pg_publication) AND NOT EXISTS (SELECT FROM pg_catalog.pg_class WHERE relname = asked)"
    )
}

/// One finding for each question, in their order. `users` are those whose statements are the running application's: the statistics
/// also keep those of people, and of releases that left long ago. `subscribers` counts the nodes that subscribe to the database.
///
/// # Errors
///
/// As [`Database::schema`].
pub async fn look_up(
    database: &dyn Database,
    questions: &[Question],
    users: &BTreeSet<String>,
    subscribers: usize,
) -> Result<Vec<Finding>, Error> {
    let engine = database.engine();
    let tables = |is_of_publication: bool| {
        let asked =
            questions.iter().filter(|question| (question.topic == Topic::Publication) == is_of_publication);
        Vec::from_iter(asked.map(|question| bare(engine, &question.table)))
    };
    let published = match tables(true) {
        tables if tables.is_empty() || engine != Engine::Postgres => Vec::new(),
        _ if database.text_rows(MAY_PUBLISH).await?.is_empty() => Vec::new(),
        _ if subscribers > 0 && database.text_rows(SLOTS).await?.len() <= subscribers => Vec::new(),
        tables => database.text_rows(&published_query(&tables)).await?,
    };
    let statements = match tables(false) {
        tables if tables.is_empty() => Vec::new(),
        tables => database.statements(&[tables, vec!["*".to_owned()]].concat()).await?,
    };

    let finding = |Question { topic, table }: &Question| match topic {
        Topic::Publication => publication(&published, &bare(engine, table)),
        Topic::SelectAll | Topic::InsertByPosition => {
            statement(engine, &statements, *topic, &Object::whole("table", &bare(engine, table)), users)
        }
    };
    Ok(questions.iter().map(finding).collect())
}

fn bare(engine: Engine, table: &str) -> String {
    match lockstep_sql::tokens(engine, table).last() {
        Some(name) if engine == Engine::Postgres && name.kind == lockstep_sql::Kind::Name => {
            lockstep_sql::unquoted(name.text)
        }
        Some(word) if engine == Engine::Postgres => word.text.to_owned(),
        _ => table.to_owned(),
    }
}

fn publication(published: &[Vec<Option<String>>], table: &str) -> Finding {
    let finding = |row: &Vec<Option<String>>| match &row[..] {
        [Some(member), Some(name)] if member == table => {
            Finding::Present { evidence: format!("publication {name}") }
        }
        [Some(missing), None] if missing == table => Finding::unknown("the table does not have this name yet"),
        [None, Some(slot)] => Finding::unknown(format!("replication slot {slot} needs no publication")),
        _ => Finding::Absent,
    };
    published.iter().map(finding).max().unwrap_or(Finding::Absent)
}

fn statement(
    engine: Engine,
    statements: &[Statement],
    topic: Topic,
    table: &Object,
    users: &BTreeSet<String>,
) -> Finding {
    let uses_table = |statement: &&Statement| statement.names(table) != Naming::No;
    let is_of_topic = |statement: &&Statement| match topic {
        Topic::SelectAll => statement.returns_all_columns(),
        _ => statement.inserts_by_position(table),
    };
    // MariaDB and MySQL name no user, and Lockstep's own checks select all columns.
    let is_of_application = |statement: &&Statement| match &statement.user {
        Some(user) => users.contains(user),
        None => topic == Topic::InsertByPosition,
    };
    let mut found = statements.iter().filter(uses_table).filter(is_of_topic).peekable();
    let is_found = found.peek().is_some();
    match found.filter(is_of_application).find(|statement| statement.calls >= CALLS_MIN) {
        Some(statement) => Finding::Present { evidence: statement.shown() },
        None if is_found => Finding::unknown("such a statement has run, but perhaps not in the application"),
        None if engine != Engine::Postgres => {
            Finding::unknown("the server keeps no statistics of prepared statements")
        }
        None if !statements.iter().filter(uses_table).any(|statement| is_of_application(&statement)) => {
            Finding::unknown("pg_stat_statements has no statement of the application on this table")
        }
        None if topic == Topic::SelectAll
            && statements.iter().filter(is_of_application).any(Statement::returns_function_rows) =>
        {
            Finding::unknown("the application selects all columns of a function")
        }
        None => Finding::Absent,
    }
}

#[cfg(test)]
mod tests {
    use super::{Engine, Finding, Object, Statement, Topic, statement};

    /// A text is that of the user `shop`, 100 times, unless it begins with `ann:` or `once:`.
    fn check(engine: Engine, topic: Topic, texts: &[&str], expected: &str) {
        let of = |text: &&str| {
            let (mark, sql) = text.split_once(':').unwrap_or(("", text));
            let user = (engine == Engine::Postgres).then(|| if mark == "ann" { "ann" } else { "shop" }.to_owned());
            Statement::new(engine, String::new(), user, if mark == "once" { 1 } else { 100 }, sql, false)
        };
        let statements = Vec::from_iter(texts.iter().map(of));
        let found = match statement(
            engine,
            &statements,
            topic,
            &Object::whole("table", "users"),
            &["shop".to_owned()].into(),
        ) {
            Finding::Absent => "absent",
            Finding::Unknown { .. } => "unknown",
            Finding::Present { .. } => "present",
        };
        assert_eq!(found, expected, "{texts:?}");
    }

    #[test]
    fn a_select_of_all_columns_is_absent_only_beside_other_statements_of_the_table() {
        const NAMED: &str = "SELECT id, count(*), 2 * id FROM users WHERE EXISTS (SELECT * FROM teams)";
        for (texts, expected) in [
            (&[NAMED, "SELECT * FROM teams"][..], "absent"),
            (&[NAMED, "SELECT * FROM users"], "present"),
            (&["SELECT t.id, u.* FROM teams t JOIN public.users u USING (id)"], "present"),
            (&["(SELECT DISTINCT ON (id) * FROM users) UNION (SELECT 1)"], "present"),
            (&["UPDATE users SET a = $1 RETURNING *"], "present"),
            (&[], "unknown"),
            (&["ann:SELECT id FROM users"], "unknown"),
            (&[NAMED, "ann:SELECT * FROM users"], "unknown"),
            (&[NAMED, "once:SELECT * FROM users"], "unknown"),
            (&[NAMED, "SELECT * FROM app.active_people($1)"], "unknown"),
        ] {
            check(Engine::Postgres, Topic::SelectAll, texts, expected);
        }
        check(Engine::Mysql, Topic::SelectAll, &["SELECT `id` FROM `users`"], "unknown");
    }

    #[test]
    fn an_insert_by_position_has_no_list_of_columns() {
        for (engine, text, expected) in [
            (Engine::Postgres, "INSERT INTO users (id) VALUES ($1)", "absent"),
            (Engine::Postgres, "INSERT INTO users AS u (id) VALUES ($1)", "absent"),
            (Engine::Postgres, "INSERT INTO teams SELECT id FROM users", "absent"),
            (Engine::Postgres, "INSERT INTO public.users VALUES ($1)", "present"),
            (Engine::Postgres, "INSERT INTO users (SELECT 1)", "present"),
            (Engine::Mysql, "REPLACE INTO `users` VALUES (...)", "present"),
            (Engine::Mysql, "INSERT INTO `users` ( `id` ) VALUES (?)", "unknown"),
        ] {
            check(engine, Topic::InsertByPosition, &[text], expected);
        }
    }
}
