//! Plans for a database that nobody looked at: what needs no facts is planned the careful way, the rest is refused.

use lockstep_core::step::Action;
use lockstep_core::{Engine, Schema};
use lockstep_planner::{Catalog, Target, plan, replay};

/// What becomes of a file: the names of the steps, or the refusal.
fn check(text: &str, expected: &str) {
    check_on(Target { engine: Engine::Postgres, version: 13 }, text, expected);
}

fn check_on(target: Target, text: &str, expected: &str) {
    let shown = match plan(target, "change.sql", "change", text, &mut Catalog::unknown()) {
        Ok(plan) => plan.change.steps.iter().map(|step| step.name.as_str()).collect::<Vec<_>>().join("; "),
        Err(error) => error.to_string(),
    };
    assert!(shown.contains(expected), "{text}\n got {shown}");
}

#[test]
fn what_needs_no_facts_is_planned() {
    check("ALTER TABLE users ADD COLUMN age int", "add public.users.age");
    check("ALTER TABLE users ADD age int NOT NULL DEFAULT 0", "add public.users.age");
    check("CREATE INDEX users_by_age ON users (age)", "create index public.users_by_age");
    check(
        "ALTER TABLE users ADD CONSTRAINT old CHECK (age > 0)",
        "add constraint old as NOT VALID; validate constraint old",
    );
    check("ALTER TABLE users ADD CONSTRAINT mail_once UNIQUE (mail)", "add constraint mail_once to public.users");
    check("CREATE TABLE notes (id int PRIMARY KEY, text text)", "create public.notes");
    check("DROP TABLE users", "wait until no client uses public.users; hide public.users; drop public.users");
}

#[test]
fn what_needs_facts_is_refused_with_what_to_give() {
    for text in [
        "ALTER TABLE users ALTER COLUMN age SET NOT NULL",
        "ALTER TABLE users RENAME COLUMN age TO years",
        "ALTER TABLE users DROP COLUMN age",
        "ALTER TABLE users ALTER COLUMN age TYPE bigint",
        "ALTER TABLE users ALTER COLUMN age SET DEFAULT 1",
        "CREATE INDEX ON users (age)",
    ] {
        check(text, "the definition of table public.users is not known, and a safe plan depends on it");
    }
    // What the first statement said of it does not make the table known.
    check(
        "ALTER TABLE users ADD COLUMN age int; ALTER TABLE users RENAME COLUMN age TO years",
        "the definition of table public.users is not known",
    );
    check("ALTER TABLE users ADD COLUMN age int DEFAULT random()", "no primary key");
}

#[test]
fn mysql_and_mariadb_plan_without_a_catalog_too() {
    for target in
        [Target { engine: Engine::Mariadb, version: 1005 }, Target { engine: Engine::Mysql, version: 800 }]
    {
        let check = |text, expected| check_on(target, text, expected);
        check(
            "ALTER TABLE `users` ADD COLUMN `age` int NULL, ADD INDEX `by_age` (`age`)",
            "add users.age; create index by_age on users",
        );
        check(
            "ALTER TABLE users ADD score int NOT NULL",
            "add users.score; wait until all clients write users.score; drop the default of users.score",
        );
        check("CREATE UNIQUE INDEX mail_once ON users (mail(20))", "create index mail_once on users");
        check("CREATE TABLE notes (id int PRIMARY KEY, text text) ENGINE=InnoDB", "create notes");
        check("DROP TABLE users", "wait until no client uses users; hide users; drop users");
        check(
            "CREATE TRIGGER t BEFORE INSERT ON users FOR EACH ROW BEGIN SET NEW.a = 1; SET NEW.b = 2; END; INSERT INTO users VALUES (1)",
            "create trigger t on users; insert into users",
        );
        for text in [
            "ALTER TABLE users MODIFY age bigint",
            "ALTER TABLE users RENAME COLUMN age TO years",
            "ALTER TABLE users DROP COLUMN age",
            "RENAME TABLE users TO people",
            "UPDATE users SET age = 1",
        ] {
            check(text, "the definition of table users is not known, and a safe plan depends on it");
        }
    }
}

const POSTGRES: Target = Target { engine: Engine::Postgres, version: 15 };

/// The statements of all steps, and those of their reverts. An empty schema is an unknown one.
fn statements(target: Target, schema: &str, text: &str) -> (String, String) {
    let mut catalog =
        if schema.is_empty() { Catalog::unknown() } else { Catalog::of(Schema::default(), [].into()) };
    replay(target, "schema.sql", schema, &mut catalog).unwrap();
    let steps = plan(target, "change.sql", "change", text, &mut catalog).unwrap().change.steps;
    let sql = |action: &Action| match action {
        Action::Statements { statements, .. } => statements.join("; "),
        other => format!("{other:?}"),
    };
    (
        steps.iter().map(|step| sql(&step.forward)).collect(),
        steps.iter().flat_map(|step| &step.revert).map(sql).collect(),
    )
}

/// In double quotes, SQLite would take the misspelled name for a string, and the condition would hold for every row.
#[test]
fn a_name_keeps_its_quotes_on_sqlite() {
    let (sqlite, schema) =
        (Target { engine: Engine::Sqlite, version: 3 }, "CREATE TABLE t (id integer PRIMARY KEY, status text)");
    for (text, name) in
        [("DELETE FROM t WHERE `staus` <> 'keep'", "`staus`"), ("UPDATE t SET status = [staus]", "[staus]")]
    {
        let (forward, _) = statements(sqlite, schema, text);
        assert!(forward.contains(name), "{forward}");
    }
}

#[test]
fn a_rollback_drops_nothing_that_may_have_been_there() {
    for text in ["CREATE TABLE IF NOT EXISTS x (LIKE y)", "CREATE TABLE IF NOT EXISTS x AS SELECT 1 AS a"] {
        let (forward, _) = statements(POSTGRES, "", text);
        assert!(forward.contains("CREATE TABLE") && !forward.contains("IF NOT EXISTS"), "{forward}");
    }

    let schema =
        "CREATE TABLE t (n int); CREATE FUNCTION f(g public.geometry) RETURNS int LANGUAGE sql AS 'SELECT 1'";
    for text in [
        "CREATE COLLATION IF NOT EXISTS plain (locale = 'C')",
        "CREATE OR REPLACE FUNCTION f(g geometry) RETURNS int LANGUAGE sql AS 'SELECT 2'",
        "-- lockstep: irreversible\nCREATE OR REPLACE FUNCTION g(x t.n%TYPE) RETURNS int LANGUAGE sql AS 'SELECT 2'",
    ] {
        let (_, revert) = statements(POSTGRES, schema, text);
        assert!(!revert.contains("DROP"), "{text}: {revert}");
    }
}

/// The table may have had a row filter or a list of columns.
#[test]
fn a_rollback_does_not_publish_a_dropped_table_whole() {
    assert_eq!(statements(POSTGRES, "CREATE TABLE u (id int)", "ALTER PUBLICATION p DROP TABLE u").1, "");
}

#[test]
fn tables_are_read_as_mysql_and_mariadb_take_them() {
    check_on(
        Target { engine: Engine::Mariadb, version: 1011 },
        "CREATE TABLE n (id int) `PAGE_COMPRESSED`='ON'",
        "create n",
    );
    check_on(
        Target { engine: Engine::Mysql, version: 804 },
        "CREATE TABLE n (id int CHECK (id > 0) CHECK (id < 5))",
        "create n",
    );
}
