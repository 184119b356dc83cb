//! A client writes the last of the rows `a b c` while a captured job appends `!` to each. The migrations are in
//! `tests/capture/concurrent/`, with a function for each case. Only those whose names begin with `atomic` have a transaction.

use crate::first_release::{copy_project, migrate, prepare_with_all_accepted, project_with, texts};
use crate::project::{Shop, check};
use lockstep_core::Engine::{self, Postgres, Sqlite};
use lockstep_database::plain;
use lockstep_rehearsal::local_mysql::chosen;
use lockstep_tests::wait;
use std::fs;

use Framework::{Alembic, Django, Rails};
use Outcome::{Blocks, BlocksInsert, Conflict, MailConflict, MailStops, Merges, Passes, Stops, Unchecked};

const NODE: &str = "eu";

#[derive(Clone, Copy, PartialEq, Eq)]
enum Framework {
    Django,
    Alembic,
    Rails,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Outcome {
    /// The client cannot write the name until the job commits.
    Blocks,
    /// The client cannot insert a row until the job commits.
    BlocksInsert,
    /// The client writes the name, and the job stops at that row.
    Conflict,
    /// The client writes the other columns, and the job stops at that row.
    MailConflict,
    /// The client writes the name, and the job finishes without losing it.
    Passes,
    /// The client writes the other columns, and both writes last.
    Merges,
    /// The job stops before its first UPDATE.
    Unchecked,
    /// The client writes the name, and the job stops at a write that it cannot check.
    Stops,
    /// The same, but the client writes the other columns.
    MailStops,
}

/// A migration's function, its outcome, and the names afterwards.
type Case = (&'static str, Outcome, &'static str);

const WITHOUT_TRANSACTION: &[Case] = &[
    ("save", Conflict, "a! b! late"),
    ("save_twice", Merges, "a!! b!! c!!"),
    ("read_twice", Conflict, "a! b! late"),
    ("join", Conflict, "a! b! late"),
    ("bulk", Conflict, "a! b late"),
    ("bulk", Merges, "a! b! c!"),
    ("keys_only", Passes, "a! b! late!"),
    ("filtered", Unchecked, "a b c"),
    ("filtered_again", Passes, "x x late"),
    ("filtered_by_null", MailConflict, "a b c"),
    ("expression", Unchecked, "a b c"),
    ("copy", Passes, "a b late"),
    ("copy_expression", MailStops, "a b c"),
    ("driver_read", Stops, "a b late"),
    ("upsert", Unchecked, "a b c"),
];

const IN_ONE_TRANSACTION: &[Case] = &[
    ("atomic", Blocks, "a! b! c!"),
    ("atomic_with_join", Blocks, "a! b! c!"),
    ("atomic_with_expression", Blocks, "a! b! c!"),
];

/// SQLite has one writer at a time, and no row locks.
const ON_SERVERS: &[Case] =
    &[("atomic_writing_elsewhere", Conflict, "a! b! late"), ("lock_each", Passes, "a! b! late!")];

/// Django shares its guard with Alembic, and skips these.
const INDIRECT: &[Case] = &[
    ("view", Stops, "a b late"),
    ("driver_write", Stops, "a b late"),
    ("from_parent", MailStops, "a b c"),
    ("from_parent", Passes, "a b late"),
];

const INDIRECT_IN_ONE_TRANSACTION: &[Case] =
    &[("atomic_view", Blocks, "a! b! c!"), ("atomic_with_expression", BlocksInsert, "a! b! c!")];

/// One engine is enough for these.
const INDIRECT_ON_POSTGRES: &[Case] = &[
    ("function", Stops, "a b late"),
    ("function_write", Stops, "a b late"),
    ("returning", Stops, "a b late"),
    ("stale_after_lock", Conflict, "a! b! late"),
    ("join_filter", Stops, "a b late"),
    ("having", Stops, "a b late"),
    ("atomic_from_parent", Blocks, "a b c"),
    ("subquery", Passes, "x x late"),
];

const SOURCES: &[&str] = &[
    "CREATE VIEW user_names AS SELECT id, name FROM users",
    "CREATE TABLE teams (id int PRIMARY KEY, title text)",
    "INSERT INTO teams VALUES (1, 'x'), (2, 'y'), (3, 'z')",
];

const POSTGRES_SOURCES: &[&str] = &[
    "ALTER TABLE teams OWNER TO lockstep",
    "ALTER VIEW user_names OWNER TO lockstep",
    "CREATE FUNCTION name_of(int) RETURNS text LANGUAGE sql AS 'SELECT name FROM users WHERE id = $1'",
    "CREATE FUNCTION set_name(int, text) RETURNS void LANGUAGE sql AS 'UPDATE users SET name = $2 WHERE id = $1'",
];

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
            ("label", "varchar(9) DEFAULT '0%'"),
            (keyword, "integer"),
        ] {
            shop.sql(&[NODE], &format!("ALTER TABLE users ADD COLUMN {column} {kind}")).await;
        }
        for sql in setup {
            shop.sql(&[NODE], sql).await;
        }

        let url = match (framework, engine) {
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
        copy_project(&shop, folder);
        for migrations in ["shop/migrations", "versions", "migrate"] {
            let _ = fs::remove_dir_all(shop.root.join(migrations));
        }
        copy_project(&shop, &format!("concurrent/{folder}"));
        shop.write("pause.py", include_str!("../capture/concurrent/pause.py"));
        if framework == Django {
            migrate(&shop, "MIGRATIONS=1 python manage.py migrate");
        }

        shop.init(&Vec::from_iter(["--release", "1", "--"].into_iter().chain(command.split(' '))), 0, "");
        shop.run("change capture", 0, "runs the migration's code as a job");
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
        let values = r#"mail = NULL, is_active = true, settings = '{"a": "é"}', seen_at = '2020-01-01 10:00:00'"#;
        let name = "CASE id WHEN 1 THEN 'a' WHEN 2 THEN 'b' ELSE 'c' END";
        let update = format!("UPDATE users SET name = {name}, updated_at = NULL, label = '0%', {values}");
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
        const OTHER_COLUMNS: &str = "mail = 'late', is_active = false, settings = '[]', seen_at = NULL, \
                                     updated_at = '2021-01-01 10:00:00'";
        let shop = &self.shop;
        for &(case, outcome, names) in cases {
            println!("case {case}: {outcome:?}");
            self.reset().await;
            let _ = fs::remove_file(shop.root.join("paused"));
            shop.write("hold", "");
            let (code, expected) = match outcome {
                Conflict => (1, "users.name changed after the migration read it"),
                MailConflict => (1, "users.mail changed after the migration read it"),
                Unchecked | Stops | MailStops => (1, "cannot check that column for concurrent writes"),
                Blocks | BlocksInsert | Passes | Merges => (0, ""),
            };
            let mut command = shop.command();
            command.env("CASE", case).args(["change", "job", self.job, "--again"]);
            let running = tokio::task::spawn_blocking(move || check(&mut command, code, expected));

            let is_paused = || shop.root.join("paused").exists();
            let is_still = async || (is_paused() || running.is_finished()).then_some(()).ok_or("it runs");
            wait::until("the job pauses or ends", is_still).await;
            let writes_others = matches!(outcome, Merges | MailConflict | MailStops);
            let values = if writes_others { OTHER_COLUMNS } else { "name = 'late'" };
            let write = match outcome {
                BlocksInsert => "INSERT INTO users (id, name) VALUES (4, 'late')".to_owned(),
                _ => format!("UPDATE users SET {values} WHERE id = 3"),
            };
            let has_written = is_paused() && self.client_writes(&write).await;
            fs::remove_file(shop.root.join("hold")).unwrap();
            running.await.unwrap();

            assert_eq!(self.names().await, names);
            assert_eq!(is_paused(), outcome != Unchecked);
            assert_eq!(has_written, !matches!(outcome, Blocks | BlocksInsert | Unchecked));
            if writes_others {
                let query = "SELECT mail FROM users WHERE NOT is_active AND seen_at IS NULL";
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
    let setup = [SOURCES, if engine == Postgres { POSTGRES_SOURCES } else { &[] }].concat();
    let scene = Scene::start(framework, engine, &setup).await;
    let has_transactions = framework != Rails || engine == Postgres;
    scene.check(own_cases).await;
    scene.check(WITHOUT_TRANSACTION).await;
    if has_transactions {
        scene.check(IN_ONE_TRANSACTION).await;
    }
    if engine != Sqlite {
        scene.check(ON_SERVERS).await;
    }
    if framework != Django {
        scene.check(INDIRECT).await;
        if has_transactions {
            scene.check(INDIRECT_IN_ONE_TRANSACTION).await;
        }
        if engine == Postgres {
            scene.check(INDIRECT_ON_POSTGRES).await;
        }
    }
    scene.check_with_writers_stopped("expression").await;
}

const COMMITS_EACH_ROW: Case = ("atomic_with_commit", Conflict, "a! b! late");
const COMMITS_FIRST_ROW: Case = ("atomic_with_commit", Conflict, "a! b late");
const READS_ELSEWHERE: Case = ("atomic_reading_elsewhere", Conflict, "a b late");
const DELETE: Case = ("delete", Conflict, "a late");
const ATOMIC_DELETE: Case = ("atomic_delete", Blocks, "a");
const GAP: Case = ("gap", Blocks, "a! b! c!");

#[tokio::test]
async fn django_on_postgres() {
    let iterator = ("iterator", Conflict, "a! b! late");
    no_write_is_lost(Django, Postgres, &[COMMITS_FIRST_ROW, READS_ELSEWHERE, DELETE, ATOMIC_DELETE, iterator])
        .await;
}

#[tokio::test]
async fn django_on_mariadb_or_mysql() {
    no_write_is_lost(Django, chosen(), &[COMMITS_FIRST_ROW, READS_ELSEWHERE, DELETE]).await;
}

#[tokio::test]
async fn django_on_sqlite() {
    no_write_is_lost(Django, Sqlite, &[COMMITS_EACH_ROW, DELETE]).await;
}

#[tokio::test]
async fn alembic_on_postgres() {
    let two_passes = ("atomic_in_two_passes", Blocks, "a!! b!! c!!");
    no_write_is_lost(Alembic, Postgres, &[COMMITS_EACH_ROW, READS_ELSEWHERE, GAP, two_passes]).await;
}

#[tokio::test]
async fn alembic_on_mariadb_or_mysql() {
    let early_lock = ("atomic_reading_late", Blocks, "a! b! c!");
    no_write_is_lost(Alembic, chosen(), &[COMMITS_EACH_ROW, READS_ELSEWHERE, GAP, early_lock]).await;
}

#[tokio::test]
async fn alembic_on_sqlite() {
    let early_lock = ("atomic_reading_late", Blocks, "a! b! c!");
    no_write_is_lost(Alembic, Sqlite, &[COMMITS_EACH_ROW, GAP, early_lock]).await;
}

#[tokio::test]
async fn rails_on_postgres() {
    let two_passes = ("atomic_in_two_passes", Merges, "a!! b!! c!!");
    no_write_is_lost(
        Rails,
        Postgres,
        &[DELETE, ATOMIC_DELETE, COMMITS_EACH_ROW, READS_ELSEWHERE, GAP, two_passes],
    )
    .await;
}

#[tokio::test]
async fn rails_on_mariadb_or_mysql() {
    no_write_is_lost(Rails, chosen(), &[("atomic", Conflict, "a! b! late"), DELETE, GAP]).await;
}

#[tokio::test]
async fn a_job_beside_a_myisam_table_is_checked_on_mariadb_or_mysql() {
    let scene = Scene::start(Django, chosen(), &["CREATE TABLE log (id int PRIMARY KEY) ENGINE = MyISAM"]).await;
    scene.check(&[("atomic_after_insert", Conflict, "a b late")]).await;
    scene.check(&[("atomic_after_insert", Merges, "a! b! c! once")]).await;
}

#[tokio::test]
async fn a_job_on_a_myisam_table_needs_its_writers_stopped_on_mariadb_or_mysql() {
    for framework in [Alembic, Rails] {
        let scene = Scene::start(framework, chosen(), &["ALTER TABLE users ENGINE = MyISAM"]).await;
        scene.check(&[("atomic", Unchecked, "a b c")]).await;
        scene.check_with_writers_stopped("atomic").await;
    }
}
