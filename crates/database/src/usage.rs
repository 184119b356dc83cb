//! Answers [questions](Question) about the use of tables, from a database's catalog and statement statistics.
//!
//! Tables are matched without their schema, so that one database answers for the schemas of all its tenants.

use crate::statistics::{ByPosition, Layout, Naming, Statement};
use crate::{Database, Error};
use lockstep_core::Engine;
use lockstep_core::footprint::Object;
use lockstep_core::usage::{Finding, Question, Topic};
use std::collections::{BTreeMap, BTreeSet};

/// A statement that has run less often may be a person's, or a migration's.
const CALLS_MIN: u64 = 5;

/// One row for each consumer of the database's changes.
const SLOTS: &str = "SELECT 1 FROM pg_catalog.pg_replication_slots WHERE database = pg_catalog.current_database()";

/// Has a row if [`published_query`], which is costly to plan, may have one.
const MAY_PUBLISH: &str =
    "SELECT 1 FROM pg_catalog.pg_publication UNION ALL SELECT 1 FROM pg_catalog.pg_get_replication_slots()";

/// The agent's user, and whether the statistics have `COPY` and `DECLARE`.
const SETTINGS: &str =
    "SELECT session_user, pg_catalog.current_setting('pg_stat_statements.track_utility', true) = 'on'";

fn literals(tables: &[String]) -> String {
    Vec::from_iter(tables.iter().map(|table| lockstep_sql::literal(Engine::Postgres, table))).join(", ")
}

/// Each of the `tables`, with its columns as a JSON array.
fn layouts_query(tables: &[String]) -> String {
    format!(
        "SELECT DISTINCT relname::text, pg_catalog.json_agg(attname ORDER BY attnum)::text
         FROM pg_catalog.pg_class c JOIN pg_catalog.pg_attribute ON attrelid = c.oid AND attnum > 0 AND NOT attisdropped
         WHERE relname IN ({}) GROUP BY c.oid, relname",
        literals(tables)
    )
}

/// Each published table, also through its parents or children, with a publication. Then each slot that needs no publication, without
/// a table. Then, without a publication, those of the `tables` that do not exist yet, if the database publishes anything.
fn published_query(tables: &[String]) -> String {
    let tables = literals(tables);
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
    let statistics = Statistics::read(database, &tables(false), users).await?;

    let finding = |Question { topic, table }: &Question| match topic {
        Topic::Publication => publication(&published, &bare(engine, table)),
        Topic::SelectAll | Topic::InsertByPosition => statistics.finding(*topic, &bare(engine, table)),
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

/// What a database tells of the statements on some tables.
struct Statistics<'a> {
    engine: Engine,
    statements: Vec<Statement>,
    /// By the name of the table. Only PostgreSQL's are needed.
    layouts: BTreeMap<String, Vec<Layout>>,
    /// False when PostgreSQL leaves out all statements but queries.
    counts_copy: bool,
    /// Those of the running application.
    users: &'a BTreeSet<String>,
}

impl<'a> Statistics<'a> {
    async fn read(database: &dyn Database, tables: &[String], users: &'a BTreeSet<String>) -> Result<Self, Error> {
        let engine = database.engine();
        let mut statistics =
            Self { engine, statements: Vec::new(), layouts: BTreeMap::new(), counts_copy: false, users };
        if !tables.is_empty() {
            statistics.statements = database.statements(&[tables, &["*".to_owned()]].concat()).await?;
        }
        if engine != Engine::Postgres || statistics.statements.is_empty() {
            return Ok(statistics);
        }
        for row in database.text_rows(&layouts_query(tables)).await? {
            if let [Some(table), Some(columns)] = &row[..] {
                let layout = serde_json::from_str(columns).unwrap_or_default();
                statistics.layouts.entry(table.clone()).or_default().push(layout);
            }
        }
        if let [Some(agent), counts_copy] = &database.text_rows(SETTINGS).await?.concat()[..] {
            statistics.counts_copy = counts_copy.as_deref() == Some("t");
            // The steps of earlier changes say nothing about the application.
            statistics
                .statements
                .retain(|statement| statement.user.as_ref() != Some(agent) || users.contains(agent));
        }
        Ok(statistics)
    }

    fn finding(&self, topic: Topic, table: &str) -> Finding {
        let layouts = self.layouts.get(table).map_or(&[][..], Vec::as_slice);
        let table = Object::whole("table", table);
        let by_position = |statement: &Statement| match topic {
            Topic::SelectAll => statement.reads_by_position(&table, layouts),
            _ => statement.inserts_by_position(&table, layouts),
        };
        // MariaDB and MySQL name no user, and Lockstep's own checks select all columns.
        let is_of_application = |statement: &Statement| match &statement.user {
            Some(user) => self.users.contains(user),
            None => topic == Topic::InsertByPosition,
        };
        let is_usual = |statement: &Statement| is_of_application(statement) && statement.calls >= CALLS_MIN;
        let of_application = || self.statements.iter().filter(|statement| is_of_application(statement));

        let judged = self.statements.iter().map(|statement| (by_position(statement), statement));
        match judged.max_by_key(|(by_position, statement)| (*by_position, is_usual(statement))) {
            Some((ByPosition::Yes, statement)) if is_usual(statement) => {
                Finding::Present { evidence: statement.shown() }
            }
            Some((ByPosition::Yes, _)) => {
                Finding::unknown("such a statement has run, but perhaps not in the application")
            }
            _ if self.engine != Engine::Postgres => {
                Finding::unknown("the server keeps no statistics of prepared statements")
            }
            Some((ByPosition::NotUnderstood, statement)) => {
                Finding::unknown(format!("a statement is not understood: {}", statement.shown()))
            }
            Some((ByPosition::Ambiguous, statement)) => Finding::unknown(format!(
                "pg_stat_statements cannot tell this statement from one without a list of columns: {}",
                statement.shown()
            )),
            _ if of_application().all(|statement| statement.names(&table) == Naming::No) => {
                Finding::unknown("pg_stat_statements is off, or shows no queries on this table")
            }
            _ if topic == Topic::SelectAll && of_application().any(Statement::returns_function_rows) => {
                Finding::unknown("the application selects all columns of a function")
            }
            _ if !self.counts_copy => {
                Finding::unknown("pg_stat_statements.track_utility is off, so COPY is not recorded")
            }
            _ => Finding::Absent,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Engine, Finding, Statement, Statistics, Topic};

    const NAMED: &str = "SELECT id, count(*), 2 * id FROM users WHERE EXISTS (SELECT * FROM teams)";

    /// A text is that of the user `shop`, 100 times, unless it begins with `ann:` or `once:`. The table is `users (id, name, mail)`.
    fn check(engine: Engine, topic: Topic, texts: &[&str], expected: &str) {
        let of = |text: &&str| {
            let (mark, sql) = text.split_once(':').unwrap_or(("", text));
            let user = (engine == Engine::Postgres).then(|| if mark == "ann" { "ann" } else { "shop" }.to_owned());
            Statement::new(engine, String::new(), user, if mark == "once" { 1 } else { 100 }, sql, false)
        };
        let statistics = Statistics {
            engine,
            statements: texts.iter().map(of).collect(),
            layouts: [("users".to_owned(), vec![["id", "name", "mail"].map(str::to_owned).to_vec()])].into(),
            counts_copy: true,
            users: &["shop".to_owned()].into(),
        };
        let found = match statistics.finding(topic, "users") {
            Finding::Absent => "absent",
            Finding::Unknown { .. } => "unknown",
            Finding::Present { .. } => "present",
        };
        assert_eq!(found, expected, "{texts:?}");
    }

    #[test]
    fn a_select_of_all_columns_is_absent_only_beside_other_statements_of_the_table() {
        for (texts, expected) in [
            (&[NAMED, "SELECT * FROM teams"][..], "absent"),
            (&[NAMED, "SELECT * FROM users"], "present"),
            (&["SELECT t.id, u.* FROM teams t JOIN public.users u USING (id)"], "present"),
            (&["(SELECT DISTINCT ON (id) * FROM users) UNION (SELECT 1)"], "present"),
            (&["UPDATE users SET a = $1 RETURNING *"], "present"),
            (&["INSERT INTO archive (a, b, c) (SELECT * FROM users)"], "present"),
            (&["INSERT INTO log SELECT id FROM users WHERE EXISTS (SELECT * FROM teams)"], "absent"),
            (&["SELECT * INTO archive FROM ONLY users"], "present"),
            (&["COPY (TABLE users) TO STDOUT"], "present"),
            (&["COPY users (id, name, mail) TO STDOUT"], "absent"),
            (&["SELECT id, mail, name FROM users", "SELECT id, name FROM users"], "absent"),
            (&["SELECT t.id, u.id AS a, u.name b, u.mail FROM teams t, users u"], "unknown"),
            (&["DELETE FROM users RETURNING id, old_name, mail"], "unknown"),
            (&[], "unknown"),
            (&["ann:SELECT id FROM users"], "unknown"),
            (&[NAMED, "ann:SELECT * FROM users"], "unknown"),
            (&[NAMED, "once:SELECT * FROM users"], "unknown"),
            (&[NAMED, "SELECT * FROM app.active_people($1)"], "unknown"),
            (&[NAMED, "CALL export('users')"], "unknown"),
        ] {
            check(Engine::Postgres, Topic::SelectAll, texts, expected);
        }
        check(Engine::Mysql, Topic::SelectAll, &["SELECT `id` FROM `users`"], "unknown");
    }

    #[test]
    fn an_insert_by_position_has_no_list_of_columns() {
        for (text, expected) in [
            ("INSERT INTO users (name) VALUES ($1)", "absent"),
            ("INSERT INTO users AS u (id, mail) VALUES ($1, $2)", "absent"),
            ("INSERT INTO users DEFAULT VALUES", "absent"),
            ("INSERT INTO teams SELECT id FROM ONLY users", "absent"),
            ("ann:ALTER TABLE users ADD mail text", "absent"),
            ("INSERT INTO users (id, name) VALUES ($1, $2)", "unknown"),
            ("INSERT INTO users (tags[1]) VALUES ($1)", "unknown"),
            ("INSERT INTO public.users VALUES ($1)", "present"),
            ("INSERT INTO users ((SELECT 1))", "present"),
            ("COPY BINARY public.users FROM STDIN", "present"),
            ("MERGE INTO users u USING t ON a WHEN NOT MATCHED THEN INSERT (mail) VALUES ($1)", "absent"),
            ("MERGE INTO ONLY users u USING t ON a WHEN NOT MATCHED THEN INSERT VALUES ($1)", "present"),
        ] {
            check(Engine::Postgres, Topic::InsertByPosition, &[NAMED, text], expected);
        }
        for (text, expected) in [
            ("REPLACE INTO `users` VALUES (...)", "present"),
            ("INSERT INTO `users` PARTITION ( `a` , `b` ) VALUES (...)", "present"),
            ("INSERT INTO `users` ( `id` ) VALUES (?)", "unknown"),
            ("UPDATE IGNORE `users` SET `id` = ?", "unknown"),
            ("LOAD XML INFILE ? INTO TABLE `users`", "unknown"),
            ("LOAD DATA INFILE ? INTO TABLE `users` SET `id` = f ( ? )", "present"),
        ] {
            check(Engine::Mysql, Topic::InsertByPosition, &[text], expected);
        }
    }
}
