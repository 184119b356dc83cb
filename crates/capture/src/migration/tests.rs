use super::Run;
use crate::Error;
use crate::doubt::Reruns;
use crate::draft::Draft;
use crate::recording::tests::recorded;
use crate::tools::Tools;
use lockstep_core::Engine::{self, Mariadb, Postgres, Sqlite};
use lockstep_core::Schema;
use lockstep_planner::bookkeeping::HistoryTable;
use lockstep_planner::source::UNDECIDED_ADVICE;

const LOOK: &str = "SELECT version FROM schema_migrations";
const RECORD: &str = "INSERT INTO schema_migrations (version) VALUES ('1')";

/// The project has described the table `steps`, and its database has one extension.
fn run_of(engine: Engine, log: &str) -> Result<Run, Error> {
    let described = HistoryTable {
        name: "steps".to_owned(),
        key: vec!["name".to_owned()],
        lock_table: Some("steps_lock".to_owned()),
        metadata_table: Some("views".to_owned()),
        ..HistoryTable::default()
    };
    let mut base = Schema::default();
    base.objects.entry("extension".to_owned()).or_default().insert("uuid-ossp".to_owned(), String::new());
    Run::of(engine, &Tools::of(Some(&described), &base), &base, recorded(engine, log))
}

/// The file of one migration without its record. In the second run, `7` is `8`.
fn body(engine: Engine, log: &str) -> String {
    body_with_rows(engine, log, log)
}

/// `with_rows` is the log of the run with raised counts.
fn body_with_rows(engine: Engine, log: &str, with_rows: &str) -> String {
    let run = |log: &str| run_of(engine, &format!("{LOOK}|{log}|{RECORD}")).unwrap();
    let [own, twin, with_rows] = [log, &log.replace('7', "8"), with_rows].map(|log| run(log).migrations.remove(0));
    let draft = Draft::of(engine, &own, Reruns { twins: &twin.statements, with_rows: &with_rows.statements });
    let body = draft.body.strip_suffix(&format!("{RECORD};\n")).unwrap();
    body.replace(&format!("{UNDECIDED_ADVICE}\n"), "")
        .trim_end()
        .replace("-- lockstep: undecided: the migration", "??")
}

/// The file of the first migration, if every run sends the same.
fn certain_body(run: &Run) -> String {
    let statements = &run.migrations[0].statements;
    Draft::of(Postgres, &run.migrations[0], Reruns { twins: statements, with_rows: statements }).body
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
        ("UPDATE a SET b = (SELECT c FROM d LIMIT 1)", "UPDATE a SET b = (SELECT c FROM d LIMIT 1);"),
        (
            "CREATE TABLE IF NOT EXISTS schema_migrations ()|CREATE TABLE IF NOT EXISTS schema_migrations ()",
            "CREATE TABLE IF NOT EXISTS schema_migrations ();",
        ),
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
        (
            Postgres,
            "SELECT setval('s', max(id)) FROM a",
            "?? reads rows of a\n--   | SELECT setval('s', max(id)) FROM a",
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
        (
            Postgres,
            "WITH r AS (SELECT id FROM a LIMIT 1000) UPDATE a SET b = 1 FROM r",
            "?? writes a limited number of rows, and may repeat that in a loop\n--   | WITH r AS (SELECT id FROM a LIMIT 1000) UPDATE a SET b = 1 FROM r",
        ),
        (
            Mariadb,
            "DELETE FROM a LIMIT 1",
            "?? writes a limited number of rows, and may repeat that in a loop\n--   | DELETE FROM a LIMIT 1",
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
fn a_write_whose_count_decides_what_follows_is_undecided() {
    const MARK: &str = "?? uses the number of rows that it has written, as a loop does\n--   | DELETE FROM a";
    for (log, with_rows, expected) in [
        ("b|DELETE FROM a|c", "b|DELETE FROM a|DELETE FROM a|c", format!("b;\n{MARK}\nc;")),
        ("DELETE FROM a", "DELETE FROM a|DELETE FROM a", MARK.to_owned()),
        ("DELETE FROM a|DELETE FROM c", "DELETE FROM a", format!("{MARK}\n--   | DELETE FROM c")),
        ("b|DELETE FROM a", "", format!("b;\n{MARK}")),
        ("b|c", "", "b;\nc;".to_owned()),
    ] {
        assert_eq!(body_with_rows(Postgres, log, with_rows), expected);
    }
}

#[test]
fn statements_outside_of_migrations_are_named() {
    let log = format!("SELECT 1 FROM a|DELETE FROM b|c|{LOOK}|d|{RECORD}|SELECT 1 FROM e|DELETE FROM f|g");
    let run = run_of(Postgres, &log).unwrap();
    assert_eq!(Vec::from_iter(&run.tables_written_outside), ["b", "f"]);
    assert_eq!(certain_body(&run), format!("c;\nd;\ng;\n{RECORD};\n"));
}

#[test]
fn a_change_without_a_known_history_table_fails() {
    for (log, expected) in [
        ("CREATE TABLE a ()", "that Lockstep knows"),
        ("SELECT * FROM done|UPDATE a SET b = 1|INSERT INTO done VALUES (1)", "it wrote to a, done"),
        ("SELECT nextval('s')", "that Lockstep knows"),
        ("SELECT * FROM steps|INSERT INTO steps (other) VALUES (1)", "it wrote to steps"),
    ] {
        let message = run_of(Postgres, log).err().map(|error| error.to_string()).unwrap_or_default();
        assert!(message.ends_with(expected), "{log}: {message}");
    }
    assert!(run_of(Postgres, "SELECT * FROM a|CREATE TABLE steps ()|UPDATE steps_lock SET a = 1").is_ok());
}

#[test]
fn a_tool_without_hooks_loses_no_statement() {
    const STEP: &str = "INSERT INTO steps (name) VALUES ('1')";
    for (log, expected) in [
        (
            format!("DELETE FROM a|SELECT * FROM steps|b|{STEP}|DELETE FROM c"),
            "DELETE FROM a;\nb;\nDELETE FROM c;",
        ),
        (
            format!("CREATE TABLE IF NOT EXISTS steps ()|a|CREATE TABLE IF NOT EXISTS steps ()|{STEP}"),
            "CREATE TABLE IF NOT EXISTS steps ();\na;",
        ),
        (
            format!("CREATE EXTENSION IF NOT EXISTS \"uuid-ossp\"|CREATE EXTENSION IF NOT EXISTS citext|{STEP}"),
            "CREATE EXTENSION IF NOT EXISTS citext;",
        ),
        (
            format!(
                "SELECT * FROM views|DELETE FROM views|INSERT INTO views (a, b, c) VALUES ('v', DEFAULT, 'SELECT 1')|{STEP}"
            ),
            "-- lockstep: compatible\nDELETE FROM views;\n-- lockstep: revert DELETE FROM views WHERE a = 'v'\n\
             INSERT INTO views (a, b, c) VALUES ('v', DEFAULT, 'SELECT 1');",
        ),
    ] {
        let body = certain_body(&run_of(Postgres, &log).unwrap());
        assert_eq!(body, format!("{expected}\n-- lockstep: history name\n{STEP};\n"));
    }
}

#[test]
fn a_post_deployment_migration_runs_its_long_work_after_the_deployment() {
    let log = "CREATE INDEX a|ALTER TABLE t ADD b int|UPDATE t SET b = 1|DELETE FROM t|CREATE UNIQUE INDEX c";
    let mut run = run_of(Postgres, &format!("{LOOK}|{log}|{RECORD}")).unwrap();
    run.migrations[0].postpone(Postgres);
    let postponed =
        run.migrations[0].statements.iter().filter(|one| one.text.directives == ["lockstep: run after"]);
    assert_eq!(Vec::from_iter(postponed.map(|one| &one.text.sql)), ["CREATE INDEX a", "UPDATE t SET b = 1"]);
}
