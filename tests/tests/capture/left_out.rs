//! A capture that may have missed a statement does not exit with 0.

use super::{FAILED, NEEDS_DECISION, tool};
use crate::project::check;
use lockstep_core::Engine::{self, Postgres, Sqlite};
use lockstep_rehearsal::local_mysql::chosen;
use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, SystemTime};

/// A tool with Rails's history table. Its arguments are the database, the code of a migration, and the code of a hook.
const TOOL: &str = r#"
import sys, urllib.parse
url = urllib.parse.urlparse(sys.argv[1])
if url.scheme == "postgresql":
    import psycopg
    connection = psycopg.connect(sys.argv[1], autocommit=True)
elif url.scheme == "mysql":
    import pymysql
    connection = pymysql.connect(host=url.hostname, port=url.port, user=url.username, password=url.password, database=url.path[1:], autocommit=True)
else:
    import sqlite3
    connection = sqlite3.connect(url.path[1:], isolation_level=None)
def run(sql, *values):
    cursor = connection.cursor()
    cursor.execute(sql.replace("?", "?" if url.scheme == "sqlite" else "%s"), values)
    return cursor.rowcount
run("SELECT version FROM schema_migrations")
exec(sys.argv[2])
run("INSERT INTO schema_migrations (version) VALUES ('1')")
exec(sys.argv[3])
"#;

const SCHEMA: &str = "CREATE TABLE schema_migrations (version text); CREATE TABLE t (id int PRIMARY KEY, a int);
                      CREATE TABLE django_site (id int)";

fn lockstep(root: &Path) -> Command {
    let mut command = Command::new(lockstep_tests::agent::program().unwrap());
    command.current_dir(root).args(["change", "capture"]);
    command
}

fn capture(root: &Path, engine: Engine, flags: &[&str], migration: &str, hook: &str) -> Command {
    fs::write(root.join("schema.sql"), SCHEMA).unwrap();
    let _ = fs::remove_dir_all(root.join("sql"));
    let mut command = lockstep(root);
    command.args(["sql", "--migrate-is-safe", "--schema", "schema.sql", "--engine", engine.name()]).args(flags);
    command.args(["--", &tool("python-frameworks/bin/python"), "-c", TOOL, "{url}", migration, hook]);
    command
}

fn code_that_uses_a_count_is_undecided(engine: Engine) {
    const COUNTED: &str = "undecided: the migration uses the number of rows";
    let root = tempfile::tempdir().unwrap();
    for (migration, code, expected) in [
        ("print(run('UPDATE t SET a = ?', 1)); run('DELETE FROM t WHERE a = 2')", 0, "0001_1.sql"),
        ("while run('UPDATE t SET a = a - ? WHERE a > 9', 10): pass", NEEDS_DECISION, COUNTED),
        ("n = 0\nwhile run(f'DELETE FROM t WHERE id = {n}'): n += 1", NEEDS_DECISION, COUNTED),
        (
            "if not run('UPDATE t SET a = 1 WHERE id = 1'): run('INSERT INTO t VALUES (1, 1)')",
            NEEDS_DECISION,
            COUNTED,
        ),
        ("assert run('DELETE FROM t WHERE a IS NULL') == 0", NEEDS_DECISION, COUNTED),
    ] {
        check(&mut capture(root.path(), engine, &[], migration, ""), code, expected);
    }
}

#[test]
fn code_that_uses_a_count_is_undecided_on_postgres() {
    code_that_uses_a_count_is_undecided(Postgres);
}

#[test]
fn code_that_uses_a_count_is_undecided_on_mariadb_or_mysql() {
    code_that_uses_a_count_is_undecided(chosen());
}

#[test]
fn code_that_uses_a_count_is_undecided_on_sqlite() {
    code_that_uses_a_count_is_undecided(Sqlite);
}

#[test]
fn a_write_of_a_hook_needs_a_decision() {
    let root = tempfile::tempdir().unwrap();
    let with_hook = |flags: &[&str], table: &str| {
        capture(root.path(), Sqlite, flags, "", &format!("run('INSERT INTO {table} (id) VALUES (1)')"))
    };
    check(&mut with_hook(&[], "t"), NEEDS_DECISION, "skip_hook_writes = [\"t\"]");
    assert!(!root.path().join("sql").exists());
    check(&mut with_hook(&["--skip-hook-writes", "other"], "t"), NEEDS_DECISION, "writes to t,");
    check(&mut with_hook(&["--skip-hook-writes", "t"], "t"), 0, "0001_1.sql");
    check(&mut with_hook(&[], "django_site"), 0, "0001_1.sql");

    let project = "[project]\napp = 'shop'\nfolder = 'sql'\nskip_hook_writes = ['t']";
    fs::write(root.path().join("lockstep.toml"), project).unwrap();
    check(&mut with_hook(&[], "t"), 0, "0001_1.sql");
}

#[test]
fn a_post_deployment_migration_is_captured_as_sql() {
    let root = tempfile::tempdir().unwrap();
    fs::create_dir_all(root.path().join("db/post_migrate")).unwrap();
    fs::write(root.path().join("db/post_migrate/1_fill.rb"), "").unwrap();
    check(&mut capture(root.path(), Sqlite, &[], "run('UPDATE t SET a = id')", ""), 0, "0001_1.sql");
    let file = fs::read_to_string(root.path().join("sql/0001_1.sql")).unwrap();
    assert!(file.contains("-- lockstep: run after\nUPDATE t SET a = id;"), "{file}");
}

#[test]
fn an_old_build_of_the_migrations_fails_a_capture_on_mariadb_or_mysql() {
    let folder = tempfile::tempdir().unwrap();
    let root = folder.path();
    let write = |path: &str, text: &str, age: u64| {
        fs::create_dir_all(root.join(path).parent().unwrap()).unwrap();
        fs::write(root.join(path), text).unwrap();
        let file = fs::File::open(root.join(path)).unwrap();
        file.set_modified(SystemTime::now() - Duration::from_hours(age)).unwrap();
    };
    let migration = |path: &str, number: u32, code: &str, age: u64| {
        let class =
            format!("module.exports = class M176722560000{number} {{ async up(queryRunner) {{ {code} }} }};");
        write(&path.replace('#', &format!("176722560000{number}-M")), &class, age);
    };
    let (source, built) = ("src/migrations/#.ts", "dist/migrations/#.js");
    let capture = |code, expected| check(lockstep(root).args(["--engine", chosen().name()]), code, expected);
    std::os::unix::fs::symlink(tool("node-frameworks/node_modules"), root.join("node_modules")).unwrap();
    let settings = fs::read_to_string(super::project("typeorm/data-source.js")).unwrap();
    write("dist/data-source.js", &settings.replace("migrations/*", "dist/migrations/*"), 0);
    let migrate = "['node_modules/.bin/typeorm', 'migration:run', '-d', 'dist/data-source.js']";
    write("lockstep.toml", &format!("[project]\napp = 'shop'\nfolder = 'sql'\nmigrate = {migrate}"), 0);

    let create = "await queryRunner.query('CREATE TABLE t (id int PRIMARY KEY, a int)')";
    migration(source, 1, create, 90);
    migration(built, 1, create, 80);
    write("src/migrations/helper.ts", "", 0);
    let repeat = "while ((await queryRunner.query('UPDATE t SET a = a - 10 WHERE a > ?', [9])).changedRows);";
    migration(source, 2, repeat, 70);
    capture(FAILED, "src/migrations/1767225600002-M.ts is newer than the compiled migrations in dist/migrations");
    migration(built, 2, "", 75);
    capture(FAILED, "1767225600002-M.ts is newer");
    assert!(!root.join("lockstep.sum").exists());
    migration(built, 2, repeat, 60);
    capture(NEEDS_DECISION, "undecided: the migration uses the number of rows");
}
