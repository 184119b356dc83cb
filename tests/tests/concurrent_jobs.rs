//! A client writes the last of the rows `a b c` while a captured job appends `!` to each. The migrations are in
//! `tests/capture/concurrent/`, with a function for each case. Only those whose names begin with `atomic` have a transaction.

use crate::first_release::{copy_project, migrate, prepare_with_all_accepted, project_with, texts};
use crate::project::{Shop, check};
use lockstep_core::Engine::{self, Postgres, Sqlite};
use lockstep_database::plain;
use lockstep_rehearsal::local_mysql::chosen;
use lockstep_tests::wait;
use std::fs;

use Client::{Inserts, WritesName, WritesOthers};
use Framework::{Alembic, Django, Rails};
use Outcome::{Blocks, Conflict, Passes, Unchecked};

const NODE: &str = "eu";

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Framework {
    Django,
    Alembic,
    Rails,
}

/// What the client does while the job pauses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Client {
    WritesName,
    WritesOthers,
    Inserts,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Outcome {
    /// The client cannot write until the job commits.
    Blocks,
    /// The client writes, and the job finishes without losing that write.
    Passes,
    /// The job stops at the client's row.
    Conflict,
    /// The job stops at a write that it cannot check.
    Unchecked,
}

/// A migration's function, the client's write, the outcome, and the names afterwards.
type Case = (&'static str, Client, Outcome, &'static str);

const WITHOUT_TRANSACTION: &[Case] = &[
    ("save", WritesName, Conflict, "a! b! late"),
    ("save_twice", WritesOthers, Passes, "a!! b!! c!!"),
    ("bulk", WritesName, Conflict, "a! b late"),
    ("target_read_late", WritesName, Conflict, "a b late"),
    ("one_by_one", Inserts, Passes, "a! b! c! late"),
    ("compared", WritesName, Passes, "a! b! late!"),
    ("relative", WritesOthers, Passes, "a b c"),
    ("upsert", WritesName, Unchecked, "a b c"),
    ("driver_write", WritesName, Unchecked, "a b late"),
];

/// The job takes no lock at first, and starts again with one.
const ON_SERVERS: &[Case] = &[
    ("atomic", WritesName, Passes, "a! b! late!"),
    ("atomic_upsert", WritesName, Blocks, "a! b! c!"),
    ("atomic_upsert", Inserts, Blocks, "a! b! c!"),
    AFTER_INSERT,
    ("atomic_writing_elsewhere", WritesName, Conflict, "a! b! late"),
];

/// SQLite has one writer at a time.
const ON_SQLITE: &[Case] = &[("atomic", WritesName, Blocks, "a! b! c!")];

const AFTER_INSERT: Case = ("atomic_after_insert", WritesOthers, Passes, "a! b! c! once!");
const COMMITS_EACH_ROW: Case = ("atomic_with_commit", WritesName, Conflict, "a! b! late");
const COMMITS_FIRST_ROW: Case = ("atomic_with_commit", WritesName, Conflict, "a! b late");
const DELETE: Case = ("delete", WritesName, Conflict, "a late");
const ATOMIC_DELETE: Case = ("atomic_delete", WritesName, Passes, "a");
const GAP: Case = ("gap", WritesName, Blocks, "a! b! c!");
const ENDLESS: Case = ("until_done", Inserts, Conflict, "a! b! c! late");
const VIEW: Case = ("view", WritesOthers, Passes, "a! b! c!");
const RETURNING: Case = ("returning", WritesName, Conflict, "a! b! late");
const RETURNING_BESIDE: Case = ("returning", WritesOthers, Passes, "a! b! c!");
const INTENTS: Case = ("intents", WritesName, Conflict, "a! b! late");
const FUNCTION: Case = ("function_write", WritesName, Unchecked, "a b late");

const POSTGRES_OBJECTS: &[&str] = &[
    "CREATE VIEW user_names AS SELECT id, name FROM users",
    "ALTER VIEW user_names OWNER TO lockstep",
    "CREATE FUNCTION set_name(int, text) RETURNS void LANGUAGE sql AS 'UPDATE users SET name = $2 WHERE id = $1'",
];

/// Captures the migration of a folder in `tests/capture/`, and returns the name of its job.
pub(crate) fn capture(shop: &Shop, framework: Framework, migrations: &str) -> &'static str {
    let url = match (framework, shop.shards.engine) {
        (Alembic, Postgres) => "postgresql+psycopg://{user}:{password}@{host}:{port}/{database}",
        (_, Postgres | Sqlite) => "{url}",
        (Rails, _) => "mysql2://{user}:{password}@{host}:{port}/{database}",
        _ => "mysql+pymysql://{user}:{password}@{host}:{port}/{database}",
    };
    let (folder, job, command) = match framework {
        Django => ("django", "shop.0002_mark", "env MIGRATIONS=2 python manage.py migrate".to_owned()),
        Alembic => ("alembic", "mark", format!("python -m alembic -x url={url} upgrade head")),
        Rails => ("rails", "20260102000000", format!("env DATABASE_URL={url} /usr/bin/ruby migrate.rb")),
    };
    copy_project(shop, folder);
    for own in ["shop/migrations", "versions", "migrate"] {
        let _ = fs::remove_dir_all(shop.root.join(own));
    }
    copy_project(shop, &format!("{migrations}/{folder}"));
    shop.write("pause.py", include_str!("../capture/concurrent/pause.py"));
    if framework == Django {
        migrate(shop, "MIGRATIONS=1 python manage.py migrate");
    }

    let flags = ["--release", "1"].into_iter().chain((framework == Rails).then_some("--migrate-is-safe"));
    shop.init(&Vec::from_iter(flags.chain(["--"]).chain(command.split(' '))), 0, "");
    shop.run("change capture", 0, "runs the migration's code as a job");
    job
}

/// A project whose job has run once.
struct Scene {
    shop: Shop,
    job: &'static str,
}

impl Scene {
    async fn start(framework: Framework, engine: Engine, setup: &[&str]) -> Self {
        let mut shop = project_with(engine, &[NODE]).await;
        let (json, time) = if engine == Postgres { ("jsonb", "timestamptz") } else { ("json", "datetime") };
        let keyword = if engine == Postgres { "\"order\"" } else { "`order`" };
        for (column, kind) in [
            ("is_active", "boolean"),
            ("settings", json),
            ("seen_at", time),
            ("updated_at", time),
            ("group_id", "integer"),
            (keyword, "integer"),
        ] {
            shop.sql(&[NODE], &format!("ALTER TABLE users ADD COLUMN {column} {kind}")).await;
        }
        for sql in setup {
            shop.sql(&[NODE], sql).await;
        }

        let job = capture(&shop, framework, "concurrent");
        shop.variables.push(("LOCKSTEP_JOB_WRITERS_STOPPED", job.to_owned()));
        prepare_with_all_accepted(&shop, 0, "shop 2 may start");
        shop.variables.pop();
        Self { shop, job }
    }

    async fn names(&self) -> String {
        texts(&self.shop, NODE, "SELECT name FROM users ORDER BY id").await.join(" ")
    }

    async fn reset(&self) {
        self.shop.sql(&[NODE], "DELETE FROM users WHERE id > 3").await;
        let missing = "SELECT * FROM (SELECT 2 AS id, 'b' AS name UNION SELECT 3, 'c') AS seeded WHERE id NOT IN (SELECT id FROM users)";
        self.shop.sql(&[NODE], &format!("INSERT INTO users (id, name) {missing}")).await;
        let values = r#"mail = NULL, group_id = 1, is_active = true, settings = '{"a": "é"}', seen_at = '2020-01-01 10:00:00'"#;
        let name = "CASE id WHEN 1 THEN 'a' WHEN 2 THEN 'b' ELSE 'c' END";
        let update = format!("UPDATE users SET name = {name}, updated_at = NULL, {values}");
        self.shop.sql(&[NODE], &update).await;
    }

    /// False if a lock keeps the client out.
    async fn client_writes(&self, sql: &str) -> bool {
        let shards = &self.shop.shards;
        let client = plain::connect(shards.engine, &shards.application_dsn(NODE)).await.unwrap();
        let timeout = match shards.engine {
            Postgres => "SET lock_timeout = '200ms'",
            Sqlite => "PRAGMA busy_timeout = 200",
            _ => "SET innodb_lock_wait_timeout = 1",
        };
        client.batch(timeout).await.unwrap();
        let written = client.batch(sql).await;
        written.inspect_err(|error| assert!(error.to_string().to_lowercase().contains("lock"), "{error}")).is_ok()
    }

    async fn check(&self, cases: &[Case]) {
        const OTHER_COLUMNS: &str = "mail = 'late', is_active = false, group_id = 7, settings = '[]', seen_at = NULL, \
                                     updated_at = '2021-01-01 10:00:00'";
        let shop = &self.shop;
        for &(case, client, outcome, names) in cases {
            println!("case {case}: {client:?}");
            self.reset().await;
            let _ = fs::remove_file(shop.root.join("paused"));
            shop.write("hold", "");
            let (code, expected) = match outcome {
                Conflict => (1, "while the job ran, so the job stopped"),
                Unchecked => (1, "cannot check that column for concurrent writes"),
                Blocks | Passes => (0, ""),
            };
            let mut command = shop.command();
            command.env("CASE", case).args(["change", "job", self.job, "--again"]);
            let running = tokio::task::spawn_blocking(move || check(&mut command, code, expected));

            let is_paused = || shop.root.join("paused").exists();
            let is_still = async || (is_paused() || running.is_finished()).ok_or("it runs");
            wait::until("the job pauses or ends", is_still).await;
            let write = match client {
                WritesName => "UPDATE users SET name = 'late' WHERE id = 3".to_owned(),
                WritesOthers => format!("UPDATE users SET {OTHER_COLUMNS} WHERE id = 3"),
                Inserts => "INSERT INTO users (id, name) VALUES (4, 'late')".to_owned(),
            };
            let has_written = is_paused() && self.client_writes(&write).await;
            fs::remove_file(shop.root.join("hold")).unwrap();
            running.await.unwrap();

            assert_eq!(self.names().await, names);
            assert!(is_paused() || outcome == Unchecked);
            assert_eq!(has_written, is_paused() && outcome != Blocks);
            if client == WritesOthers {
                let query = "SELECT mail FROM users WHERE NOT is_active AND seen_at IS NULL AND group_id >= 7";
                assert_eq!(texts(shop, NODE, query).await, ["late"]);
            }
        }
    }

    /// The operator's confirmation counts only for the job that it names.
    async fn check_with_writers_stopped(&self, case: &str) {
        self.reset().await;
        let remedy = format!("LOCKSTEP_JOB_WRITERS_STOPPED={}", self.job);
        for (named, code, expected) in [("another", 1, remedy.as_str()), (self.job, 0, "")] {
            let mut command = self.shop.command();
            command.env("CASE", case).env("LOCKSTEP_JOB_WRITERS_STOPPED", named);
            check(command.args(["change", "job", self.job, "--again"]), code, expected);
        }
        assert_eq!(self.names().await, "a! b! c!");
    }
}

async fn no_write_is_lost(framework: Framework, engine: Engine, own_cases: &[Case]) {
    let scene = Scene::start(framework, engine, if engine == Postgres { POSTGRES_OBJECTS } else { &[] }).await;
    scene.check(own_cases).await;
    scene.check(WITHOUT_TRANSACTION).await;
    scene.check(if engine == Sqlite { ON_SQLITE } else { ON_SERVERS }).await;
}

#[tokio::test]
async fn django_on_postgres() {
    no_write_is_lost(Django, Postgres, &[RETURNING, RETURNING_BESIDE, COMMITS_FIRST_ROW, DELETE, ATOMIC_DELETE])
        .await;
}

#[tokio::test]
async fn django_on_mariadb_or_mysql() {
    no_write_is_lost(Django, chosen(), &[COMMITS_FIRST_ROW, DELETE]).await;
}

#[tokio::test]
async fn django_on_sqlite() {
    no_write_is_lost(Django, Sqlite, &[RETURNING, RETURNING_BESIDE, COMMITS_EACH_ROW, DELETE]).await;
}

#[tokio::test]
async fn alembic_on_postgres() {
    no_write_is_lost(Alembic, Postgres, &[COMMITS_EACH_ROW, GAP, ENDLESS, VIEW, FUNCTION]).await;
}

#[tokio::test]
async fn alembic_on_mariadb_or_mysql() {
    let early_lock = ("atomic_reading_late", WritesName, Blocks, "a! b! c!");
    no_write_is_lost(Alembic, chosen(), &[COMMITS_EACH_ROW, GAP, early_lock]).await;
}

#[tokio::test]
async fn alembic_on_sqlite() {
    no_write_is_lost(Alembic, Sqlite, &[COMMITS_EACH_ROW, GAP]).await;
}

#[tokio::test]
async fn rails_on_postgres() {
    let cases = [INTENTS, RETURNING, DELETE, ATOMIC_DELETE, COMMITS_EACH_ROW, GAP, ENDLESS, VIEW, FUNCTION];
    no_write_is_lost(Rails, Postgres, &cases).await;
}

#[tokio::test]
async fn rails_on_mariadb_or_mysql() {
    no_write_is_lost(Rails, chosen(), &[DELETE, COMMITS_EACH_ROW, GAP]).await;
}

#[tokio::test]
async fn a_job_beside_a_myisam_table_does_not_start_over_on_mariadb_or_mysql() {
    for framework in [Django, Rails] {
        let scene =
            Scene::start(framework, chosen(), &["CREATE TABLE log (id int PRIMARY KEY) ENGINE = MyISAM"]).await;
        scene.check(&[("atomic", WritesName, Conflict, "a b late")]).await;
    }
}

#[tokio::test]
async fn a_job_on_a_myisam_table_needs_its_writers_stopped_on_mariadb_or_mysql() {
    for framework in [Alembic, Rails] {
        let scene = Scene::start(framework, chosen(), &["ALTER TABLE users ENGINE = MyISAM"]).await;
        scene.check(&[("atomic", WritesName, Unchecked, "a b c")]).await;
        scene.check_with_writers_stopped("atomic").await;
    }
}
