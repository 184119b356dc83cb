use super::Run;
use crate::Error;
use crate::draft::Draft;
use crate::recording::tests::recorded;
use lockstep_core::Engine::{self, Mariadb, Postgres, Sqlite};
use lockstep_planner::source::UNDECIDED_ADVICE;

const LOOK: &str = "SELECT version FROM schema_migrations";
const RECORD: &str = "INSERT INTO schema_migrations (version) VALUES ('1')";

/// The file of one migration without its record. In the second run, `7` is `8`.
fn body(engine: Engine, log: &str) -> String {
    let run = |log: &str| Run::of(engine, recorded(engine, &format!("{LOOK}|{log}|{RECORD}"))).unwrap();
    let draft = Draft::of(engine, &run(log).migrations[0], &run(&log.replace('7', "8")).migrations[0]);
    let body = draft.body.strip_suffix(&format!("{RECORD};\n")).unwrap();
    body.replace(&format!("{UNDECIDED_ADVICE}\n"), "")
        .trim_end()
        .replace("-- lockstep: undecided: the migration", "??")
}

#[test]
fn statements_that_hold_for_every_database_are_kept() {
    for (log, expected) in [
        ("INSERT INTO a VALUES ('returning') RETURNING id", "INSERT INTO a VALUES ('returning');"),
        (
            "-- note\n-- lockstep: irreversible\nDROP TABLE a -- old",
            "-- lockstep: irreversible\nDROP TABLE a -- old\n;",
        ),
        (
            "CREATE UNIQUE INDEX b|CREATE INDEX c|a|CREATE INDEX a",
            "CREATE INDEX c;\nCREATE UNIQUE INDEX b;\na;\nCREATE INDEX a;",
        ),
        ("SELECT 1 FROM django_content_type|a", "a;"),
        ("UPDATE knex_migrations_lock SET is_locked = 1|SELECT 1 FROM ar_internal_metadata|a", "a;"),
    ] {
        assert_eq!(body(Postgres, log), expected);
    }
}

#[test]
fn statements_that_may_depend_on_the_copy_are_not_run() {
    for (engine, log, expected) in [
        (
            Postgres,
            "DELETE FROM a|b|UPDATE a\nSET b = 2|SELECT 1 FROM a|SELECT 2 FROM a|c|DELETE FROM d",
            "DELETE FROM a;\nb;\n?? reads rows of a\n--   | UPDATE a\n--   | SET b = 2\n--   | a query of a\nc;\n\
             ?? writes rows after an undecided part\n--   | DELETE FROM d",
        ),
        // Whoever skips the query must not lose the rows of a table that is rebuilt.
        (
            Sqlite,
            "SELECT 1 FROM a|CREATE TABLE b (c)|INSERT INTO b SELECT c FROM a|DROP TABLE a",
            "?? reads rows of a\n--   | a query of a\nCREATE TABLE b (c);\nINSERT INTO b SELECT c FROM a;\nDROP TABLE a;",
        ),
        (Mariadb, r"UPDATE a SET b = '\xFF'", "?? sends binary data as text\n--   | UPDATE a SET b = '\\xFF'"),
        (
            Postgres,
            "INSERT INTO a VALUES (1) RETURNING id|INSERT INTO b VALUES (7, 'x')",
            "?? sends a value that differs from run to run, such as a generated id\n--   | INSERT INTO a VALUES (1)\n--   | INSERT INTO b VALUES (?, 'x')",
        ),
        (
            Postgres,
            "SELECT id FROM auth_permission|INSERT INTO a VALUES (3)",
            "?? may use the id of a content type or permission\n--   | a query of auth_permission\n--   | INSERT INTO a VALUES (3)",
        ),
        (
            Postgres,
            "DELETE FROM auth_permission WHERE id = 3",
            "?? may use the id of a content type or permission\n--   | DELETE FROM auth_permission WHERE id = 3",
        ),
        (Postgres, "SELECT nextval('s')", "?? calls nextval, and may use its result\n--   | SELECT nextval('s')"),
        (
            Sqlite,
            "INSERT INTO a VALUES ('x')|INSERT INTO b VALUES (1)",
            "?? may use the id of a row that it has inserted\n--   | INSERT INTO a VALUES ('x')\n--   | INSERT INTO b VALUES (1)",
        ),
        (
            Sqlite,
            "UPDATE a SET b = b + b|UPDATE a SET b = b + b",
            "?? repeats a statement, or fires a trigger: SQLite reports both alike\n--   | UPDATE a SET b = b + b",
        ),
    ] {
        assert_eq!(body(engine, log), expected);
    }
}

#[test]
fn statements_outside_of_migrations_are_named() {
    let log = format!("SELECT 1 FROM a|DELETE FROM b|c|{LOOK}|d|{RECORD}|SELECT 1 FROM e|DELETE FROM f|g");
    let run = Run::of(Postgres, recorded(Postgres, &log)).unwrap();
    assert_eq!(Vec::from_iter(&run.tables_written_outside), ["b", "f"]);
    assert_eq!(
        Draft::of(Postgres, &run.migrations[0], &run.migrations[0]).body,
        format!("c;\nd;\ng;\n{RECORD};\n")
    );

    let unknown = Run::of(Postgres, recorded(Postgres, "CREATE TABLE a ()|INSERT INTO migrations VALUES (1)"));
    assert!(matches!(unknown, Err(Error::UnknownTool(_))));
}

#[test]
fn a_post_deployment_migration_runs_its_long_work_after_the_deployment() {
    let log = "CREATE INDEX a|ALTER TABLE t ADD b int|UPDATE t SET b = 1|DELETE FROM t|CREATE UNIQUE INDEX c";
    let mut run = Run::of(Postgres, recorded(Postgres, &format!("{LOOK}|{log}|{RECORD}"))).unwrap();
    run.migrations[0].postpone(Postgres);
    let postponed =
        run.migrations[0].statements.iter().filter(|one| one.text.directives == ["lockstep: run after"]);
    assert_eq!(Vec::from_iter(postponed.map(|one| &one.text.sql)), ["CREATE INDEX a", "UPDATE t SET b = 1"]);
}
