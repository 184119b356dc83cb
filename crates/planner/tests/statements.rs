//! What the planner makes of single statements, where a table of inputs says more than a golden for each.

use lockstep_cases::{Case, Kind};
use lockstep_core::Engine;
use lockstep_planner::{Plan, Target, plan};

fn planned(target: Target, name: &str, golden: &str) -> Result<Plan, plan::Error> {
    Case::parse(Kind::Golden, name, golden.to_owned()).unwrap().plan_from_text(target)
}

#[test]
fn a_call_that_may_write_needs_approval() {
    const POSTGRES: &str = "CREATE TABLE users (id int PRIMARY KEY);
        CREATE FUNCTION wipe() RETURNS int LANGUAGE sql AS $$ DELETE FROM users; SELECT 1 $$;
        CREATE FUNCTION quoted() RETURNS int LANGUAGE sql AS 'DELETE FROM users; SELECT 1';
        CREATE FUNCTION wrapped() RETURNS int LANGUAGE sql STABLE AS $$ SELECT public.wipe() $$;
        CREATE FUNCTION hidden() RETURNS int LANGUAGE plpgsql STABLE AS 'BEGIN RETURN wipe(); END';
        CREATE FUNCTION spelled() RETURNS int LANGUAGE sql STABLE AS E'SELECT w\\x69pe()';
        CREATE FUNCTION plain() RETURNS text LANGUAGE sql AS $$ SELECT replace('delete', 'd', '') $$;
        CREATE FUNCTION fixed() RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT 1';
        CREATE VIEW wiping AS SELECT wipe() AS id;";
    const MARIADB: &str = "CREATE TABLE users (id int PRIMARY KEY);
        CREATE FUNCTION wipe() RETURNS int DETERMINISTIC BEGIN DELETE FROM users; RETURN 1; END;
        CREATE FUNCTION plain() RETURNS int RETURN 1;";
    let check = |engine, version, schema: &str, statement: &str, expected: bool| {
        let text = format!("{schema}\n-- change\nCREATE TABLE n (id int PRIMARY KEY);\n{statement};");
        let plan = planned(Target { engine, version }, "call", &text).unwrap();
        let asks =
            plan.change.steps.iter().any(|step| step.needs_approval && step.approval_reason.contains("may write"));
        let warns = plan.statements[1]
            .hazards
            .iter()
            .any(|hazard| matches!(hazard, lockstep_planner::Hazard::CallMayWrite { .. }));
        assert_eq!((asks, warns), (expected, expected), "{statement}");
    };
    for (statement, expected) in [
        ("INSERT INTO n VALUES (wipe())", true),
        ("INSERT INTO n VALUES (quoted())", true),
        ("INSERT INTO n VALUES (wrapped())", true),
        ("INSERT INTO n VALUES (hidden())", true),
        ("INSERT INTO n VALUES (spelled())", true),
        ("INSERT INTO n VALUES (length(query_to_xml('SELECT 1', true, true, '')::text))", true),
        ("INSERT INTO n SELECT id FROM wiping", true),
        ("ALTER TABLE users ADD COLUMN a int DEFAULT wipe()", true),
        ("ALTER TABLE users ADD CHECK (id > \"wipe\" ())", true),
        ("-- lockstep: backfill a = wipe()\nALTER TABLE users ADD COLUMN a int", true),
        ("INSERT INTO n VALUES (length(plain()) + fixed())", false),
        ("CREATE VIEW later AS SELECT wipe() AS id", false),
    ] {
        check(Engine::Postgres, 15, POSTGRES, statement, expected);
    }
    check(Engine::Mariadb, 1011, MARIADB, "INSERT INTO n VALUES (wipe())", true);
    check(Engine::Mariadb, 1011, MARIADB, "INSERT INTO n VALUES (plain())", false);
}

#[test]
fn what_reaches_rows_or_rights_in_use_is_never_called_safe() {
    const SCHEMA: &str = "CREATE TABLE users (id int PRIMARY KEY, team int);
        CREATE TABLE events (id int PRIMARY KEY) PARTITION BY RANGE (id);
        CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NEW; END $$;
        CREATE TRIGGER audit AFTER INSERT ON users FOR EACH ROW EXECUTE FUNCTION f();";
    const PARENT: &str = "CREATE TABLE n (id int, team int) PARTITION BY RANGE (id);
        ALTER TABLE n ATTACH PARTITION users FOR VALUES FROM (0) TO (9)";
    const PART: &str = "CREATE TABLE n PARTITION OF events DEFAULT";
    const PLAIN: &str = "CREATE TABLE n (id int PRIMARY KEY)";
    let cascade = format!("{PLAIN}; ALTER TABLE users ADD FOREIGN KEY (team) REFERENCES n ON DELETE CASCADE");
    let rule = format!("{PLAIN}; CREATE RULE r AS ON INSERT TO n DO ALSO DELETE FROM users");
    for (before, statement, is_safe) in [
        (PLAIN, "TRUNCATE n", true),
        (PLAIN, "DELETE FROM n", true),
        (PLAIN, "GRANT SELECT ON users TO shop", true),
        (PLAIN, "CREATE VIEW v WITH (security_barrier) AS SELECT id FROM users WITH CHECK OPTION", true),
        (PLAIN, "DO $$ BEGIN RAISE NOTICE 'costs $a$'; END $$", false),
        (PARENT, "TRUNCATE n", false),
        (PARENT, "DROP TABLE n", false),
        (PART, "DELETE FROM n", false),
        (&cascade, "DELETE FROM n", false),
        (&rule, "INSERT INTO n VALUES (1)", false),
        (PLAIN, "INSERT/**/INTO users VALUES (1, 1)", false),
        (PLAIN, "GRANT ALL ON users TO PUBLIC", false),
        (PLAIN, "GRANT ALL ON ALL TABLES IN SCHEMA lockstep TO shop", false),
        (PLAIN, "ALTER TABLE users DISABLE TRIGGER USER", false),
    ] {
        let target = Target { engine: Engine::Postgres, version: 15 };
        planned(target, "before", &format!("{SCHEMA}\n-- change\n{before}")).unwrap();
        let plan = planned(target, "all", &format!("{SCHEMA}\n-- change\n{before};\n{statement}"));
        let has_no_hazard = plan.is_ok_and(|plan| plan.statements.last().unwrap().hazards.is_empty());
        assert_eq!(has_no_hazard, is_safe, "{before}; {statement}");
    }
}

#[test]
fn a_change_of_a_full_text_index_meets_a_change_of_its_content() {
    const SCHEMA: &str = "CREATE TABLE docs (id INTEGER PRIMARY KEY, body TEXT);
        CREATE TABLE notes (id INTEGER PRIMARY KEY, body TEXT);
        CREATE VIRTUAL TABLE words USING fts5(body, content='docs');";
    let footprint = |change: &str| {
        let target = Target { engine: Engine::Sqlite, version: 3 };
        planned(target, "change", &format!("{SCHEMA}\n-- change\n{change}")).unwrap().change.footprint.unwrap()
    };
    let rebuild = footprint("INSERT INTO words (words) VALUES ('rebuild')");
    assert!(rebuild.meets(&footprint("UPDATE docs SET body = ''")).is_some());
    assert!(rebuild.meets(&footprint("UPDATE notes SET body = ''")).is_none());
}

#[test]
fn mysql_statements_keep_their_meaning() {
    const SCHEMA: &str = "CREATE TABLE users (id int PRIMARY KEY, age int) DEFAULT CHARSET=utf8mb4;";
    for (statement, expected) in [
        ("CREATE DEFINER = invoker@localhost VIEW v AS SELECT 1", "[\"CREATE VIEW v AS SELECT 1\"]"),
        (
            "CREATE DEFINER=`view`@'10.%' SQL SECURITY INVOKER VIEW v AS SELECT 1",
            "CREATE SQL SECURITY INVOKER VIEW v",
        ),
        ("CREATE DEFINER = a@127.0.0.1 FUNCTION f() RETURNS int RETURN 1", "[\"CREATE FUNCTION f() RETURNS"),
        ("CREATE DEFINER = CURRENT_USER() PROCEDURE p() DO 1", "[\"CREATE PROCEDURE p() DO 1\"]"),
        ("ALTER VIEW v AS SELECT 1", "there is no view v"),
        ("ALTER TABLE users MODIFY id int NOT NULL PRIMARY KEY", "already has a primary key"),
        ("ALTER TABLE users ADD a int CHECK (a > 0) CHECK (a < 9)", "does not understand"),
        ("DELETE FROM users WHERE age > 1 RETURNING id", "only_where: Some(\"age > 1\")"),
        ("UPDATE users SET age = 1 WHERE age > 1 ORDER BY id", "batches follow the key, not ORDER BY"),
        ("CREATE TABLE t (id int) PARTITION BY HASH (id) AS SELECT 1 AS other", "CREATE TABLE ... SELECT"),
    ] {
        let target = Target { engine: Engine::Mariadb, version: 1011 };
        let shown = match planned(target, "change", &format!("{SCHEMA}\n-- change\n{statement}")) {
            Ok(plan) => format!("{:?} {:?}", plan.change.steps, plan.notes),
            Err(error) => error.to_string(),
        };
        assert!(shown.contains(expected), "{statement}\n{shown}");
    }
}

/// Without declared releases, only the approval says that the old release has stopped writing.
#[test]
fn late_writes_are_compared_after_an_approval() {
    let file = "CREATE TABLE t (id int PRIMARY KEY, name text);\n-- change
        ALTER TABLE t ADD scratch int;
        CREATE TABLE u (id int PRIMARY KEY, scratch int, name text);
        INSERT INTO u SELECT id, scratch, name FROM t;
        ALTER TABLE t DROP scratch;
        ALTER TABLE t DROP name;";
    for (engine, version) in [(Engine::Postgres, 15), (Engine::Mariadb, 1011)] {
        let steps = planned(Target { engine, version }, "change", file).unwrap().change.steps;
        let comparison = steps.iter().find(|step| step.name.ends_with("match their checksums")).unwrap();
        assert!(comparison.needs_approval, "{engine}");
    }
}

#[test]
fn a_check_for_late_writes_names_the_filled_column() {
    let file = "CREATE TABLE t (id int PRIMARY KEY, weight numeric(12, 2));\n-- change
        ALTER TABLE t ADD grams int NOT NULL DEFAULT 0;
        UPDATE t SET grams = weight * 1000 WHERE weight > 0;
        -- lockstep: as weight using round(weight)::int back weight::numeric(12, 2)
        ALTER TABLE t ALTER weight TYPE int USING round(weight)::int;";
    let steps = planned(Target { engine: Engine::Postgres, version: 15 }, "change", file).unwrap().change.steps;
    let mut checks = steps.iter().flat_map(|step| &step.preconditions);
    assert!(checks.any(|check| check.name.contains("after it was copied to public.t.grams")), "{steps:#?}");
}

#[test]
fn a_pasted_character_outside_quotes_is_refused_by_name() {
    for (engine, version) in [(Engine::Postgres, 15), (Engine::Mariadb, 1011), (Engine::Sqlite, 3)] {
        let outcome = |statement: &str| {
            let text = format!("CREATE TABLE users (id int PRIMARY KEY);\n-- change\n{statement};");
            planned(Target { engine, version }, "pasted", &text).map(|_| ()).map_err(|error| error.to_string())
        };
        for (statement, expected) in [
            ("ALTER\u{a0}TABLE users ADD a int", "a no-break space in `ALTER<U+00A0>TABLE`"),
            ("ALTER TABLE users ADD \u{a0}a int", "a no-break space in `<U+00A0>a`"),
            ("ALTER TABLE users\u{200b} ADD a int", "an invisible character in `users<U+200B>`"),
            ("ALTER TABLE \u{201c}users\u{201d} ADD a int", "a typographic quote in `<U+201C>users"),
        ] {
            let error = outcome(statement).unwrap_err();
            assert!(error.contains(expected) && !error.contains("opaque"), "{engine}: {error}");
        }
        outcome("ALTER TABLE users ADD a varchar(9) DEFAULT '\u{a0}' /* \u{2013} */").unwrap();
    }
}
