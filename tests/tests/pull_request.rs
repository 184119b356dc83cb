//! `change check` in a plain clone: no agent runs, and no token exists.

use crate::first_release::{copy_project, migrate, project_with};
use crate::project::{Shop, check};
use lockstep_core::Engine::{self, Postgres, Sqlite};
use lockstep_rehearsal::local_mysql::chosen;
use lockstep_tests::agent::program;
use std::fs;
use std::path::Path;
use std::process::Command;

const USERS: &str = "CREATE TABLE users (id integer PRIMARY KEY, mail varchar(99), fax varchar(9));";

fn git(root: &Path, line: &str) -> String {
    let mut command = Command::new("git");
    command.current_dir(root).args(["-c", "user.name=a", "-c", "user.email=a@example.com"]);
    check(command.args(line.split(' ')), 0, "")
}

pub(crate) fn commit_all(root: &Path) {
    for line in ["init --initial-branch main", "add .", "commit --allow-empty --message files"] {
        git(root, line);
    }
}

/// Its branch `feature` has left `main`.
struct Checkout {
    folder: tempfile::TempDir,
    engine: Engine,
}

impl Checkout {
    fn of(engine: Engine, base: &[(&str, &str)]) -> Self {
        let checkout = Self { folder: tempfile::tempdir().unwrap(), engine };
        base.iter().for_each(|(name, sql)| checkout.write(name, sql));
        commit_all(checkout.folder.path());
        git(checkout.folder.path(), "switch --create feature");
        checkout
    }

    fn write(&self, name: &str, sql: &str) {
        let folder = self.folder.path().join("db/migrations");
        fs::create_dir_all(&folder).unwrap();
        fs::write(folder.join(name), sql).unwrap();
    }

    fn remove(&self, name: &str) {
        fs::remove_file(self.folder.path().join("db/migrations").join(name)).unwrap();
    }

    #[track_caller]
    fn check(&self, flags: &str, code: i32, expected: &str) -> String {
        let mut command = Command::new(program().unwrap());
        command.current_dir(&self.folder).args(["change", "check", "--engine", self.engine.name()]);
        check(command.args(flags.split_whitespace()), code, expected)
    }
}

fn each_verdict_has_its_exit_code(engine: Engine) {
    let checkout = Checkout::of(engine, &[("0001_users.sql", USERS)]);
    checkout.check("", 0, "no migration is new since main");
    let fails = "-- lockstep: opaque\n-- lockstep: revert SELECT 1\nALTER TABLE nobody ADD COLUMN a integer;";
    for (sql, code, expected) in [
        ("CREATE TABLE tags (id integer PRIMARY KEY);", 0, "### ✅ No decision needed\n"),
        ("DROP TABLE users;", 0, "### ✅ No decision needed before the deployment. To review: 1 hazard"),
        ("CREATE UNIQUE INDEX by_mail ON users (mail);", 8, "### ⚠️ Needs a decision: `duplicates_fail`"),
        ("ALTER TABLE users DROP fax; ALTER TABLE users ADD fax integer;", 4, "### ❌ Blocked"),
        ("ALTER TABLE nobody ADD a integer;", 2, "### ❌ Refused"),
        (fails, 1, "fails on an empty copy of the schema"),
    ] {
        checkout.write("0002_new.sql", sql);
        checkout.check("--format markdown", code, expected);
    }

    checkout.write("0002_new.sql", "CREATE UNIQUE INDEX by_mail ON users (mail);");
    let said = checkout.check("--allow duplicates_fail", 0, "every step works, and so does the rollback");
    assert!(said.contains("Only `release prepare` can see"), "{said}");
    assert_eq!(git(checkout.folder.path(), "status --short"), "?? db/migrations/0002_new.sql\n");
}

#[test]
fn each_verdict_has_its_exit_code_on_postgres() {
    each_verdict_has_its_exit_code(Postgres);
}

#[test]
fn each_verdict_has_its_exit_code_on_mariadb_or_mysql() {
    each_verdict_has_its_exit_code(chosen());
}

#[test]
fn each_verdict_has_its_exit_code_on_sqlite() {
    each_verdict_has_its_exit_code(Sqlite);
}

#[test]
fn the_base_is_where_the_branch_began() {
    let checkout = Checkout::of(Sqlite, &[("0001_users.sql", USERS), ("0002_a.sql", "CREATE TABLE a (b);")]);
    let root = checkout.folder.path();
    git(root, "switch main");
    checkout.write("0004_later.sql", "DROP TABLE users;");
    commit_all(root);
    git(root, "switch feature");
    checkout.write("0003_index.sql", "CREATE INDEX by_mail ON users (mail);");
    commit_all(root);
    checkout.check("", 0, "planning 1 new file on the schema of main");
    fs::create_dir(root.join("docs")).unwrap();
    fs::write(root.join("docs/README.md"), "").unwrap();
    checkout.check("docs", 2, "docs has no migration");
    checkout.check("--base HEAD", 0, "no migration is new");
    checkout.check("--last 2", 0, "planning 2 new files on the schema of the files up to 0001_users");
    checkout.check("--base=--help", 2, "has no branch or commit --help");

    checkout.write("0002_a.sql", "CREATE TABLE a (c);");
    checkout.check("", 7, "0002_a.sql differs from its text in main");
    checkout.remove("0002_a.sql");
    checkout.check("--format markdown", 0, "`0002_a` is deleted, which does not undo its change");
    checkout.write("0005_a.sql", "CREATE TABLE a (b);");
    checkout.check("", 7, "0005_a.sql has the same text as 0002_a in main");

    fs::remove_dir_all(root.join(".git")).unwrap();
    checkout.check("", 2, "--last COUNT");
    checkout.check("--last 1", 0, "planning 1 new file");
}

#[test]
fn the_files_of_the_base_leave_the_schema_that_they_left_on_the_nodes() {
    let checkout = Checkout::of(
        Postgres,
        &[
            (
                "0001_dump.sql",
                "SET search_path = ''; CREATE TABLE public.t (id int PRIMARY KEY, a text, o int REFERENCES public.older);",
            ),
            (
                "0002_rights.sql",
                "CREATE EXTENSION pg_buffercache; CREATE POLICY p ON t TO web USING (true); ALTER TABLE t OWNER TO boss;",
            ),
            ("0003_alone.sql", "CREATE INDEX CONCURRENTLY i ON t (o); INSERT INTO t VALUES (1, 'a', 7);"),
            ("0004_joined.sql", "CREATE TEMP TABLE x (b int) ON COMMIT DROP; CREATE TABLE u (LIKE x);"),
            (
                "0005_as.sql",
                "-- lockstep: as n using a::int back n::text\nALTER TABLE t ALTER a TYPE int USING a::int;",
            ),
        ],
    );
    checkout.write(
        "0006_new.sql",
        "CREATE INDEX j ON t (n); CREATE INDEX k ON u (b); GRANT SELECT ON u TO reporting;",
    );
    checkout.check("", 2, "db/migrations/0001_dump.sql fails");
    fs::write(checkout.folder.path().join("older.sql"), "CREATE TABLE older (id int PRIMARY KEY)").unwrap();
    checkout.check("--setup older.sql", 0, "every step works");
    fs::write(checkout.folder.path().join("dump.sql"), "CREATE TABLE t (n int); CREATE TABLE u (b int)").unwrap();
    checkout.check("--schema dump.sql --no-rehearsal", 0, "no decision needed");
}

/// Without the framework's later migrations.
async fn django() -> (Shop, impl Fn(&Shop, &str)) {
    let mut shop = project_with(Sqlite, &["eu"]).await;
    copy_project(&shop, "django");
    for later in ["0002_orders", "0003_notes", "0004_lower", "0005_first_order"] {
        fs::remove_file(shop.root.join(format!("shop/migrations/{later}.py"))).unwrap();
    }
    shop.variables.push(("MIGRATIONS", "9".to_owned()));
    let add = |shop: &Shop, name: &str| {
        let path = format!("shop/migrations/{name}.py");
        shop.write(&path, &fs::read_to_string(crate::capture::project(&format!("django/{path}"))).unwrap());
    };
    (shop, add)
}

#[tokio::test]
async fn a_framework_needs_its_capture_and_gets_the_verdict_of_prepare() {
    let (shop, add) = django().await;
    migrate(&shop, "python manage.py migrate");
    shop.init(&["--release", "1"], 0, "");
    add(&shop, "0002_orders");
    shop.run("change capture", 0, "");
    shop.accepting("release prepare 2", 0);
    shop.run("release deployed 2", 0, "");
    shop.run("release finish 2 --now --reason test --old-release-stopped", 0, " is finished");
    commit_all(&shop.root);

    add(&shop, "0003_notes");
    shop.run("change check", 2, "0003_notes.py is new");
    shop.run("change capture", 0, "");
    let flags = |said: Vec<String>| said[0].lines().find_map(|line| Some(line.split_once("add: ")?.1.to_owned()));
    let checked = flags(shop.accepting("change check", 0));
    assert!(checked.is_some());
    assert_eq!(checked, flags(shop.accepting("release prepare 3", 0)));
}

#[tokio::test]
async fn a_framework_is_checked_before_init() {
    let (shop, add) = django().await;
    add(&shop, "0002_orders");
    let said = shop.run("change check --engine sqlite --last 2", 2, "sql-migrations has no file for");
    let (_, capture) = said.split_once("that is: lockstep ").unwrap();
    shop.run(capture, 0, "shop_0002_orders.sql");
    let said = shop.accepting("change check --engine sqlite --last 2", 0);
    assert!(said[0].contains("every step works"), "{said:?}");
}
