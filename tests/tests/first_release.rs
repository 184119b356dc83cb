//! `init`, `capture`, `prepare`, `deployed` and `finish`, on servers with default settings and one user of the application.

use crate::project::{Shop, check};
use crate::prompts::converse;
use lockstep_core::Engine;
use lockstep_database::plain::{self, Value};
use lockstep_rehearsal::local_mysql::chosen;
use lockstep_tests::wait;
use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;

const NODES: [&str; 2] = ["eu", "us"];

/// Frameworks take no other form.
fn url(engine: Engine, dsn: &str) -> String {
    let pairs = BTreeMap::from_iter(dsn.split(' ').filter_map(|pair| pair.split_once('=')));
    match engine {
        Engine::Postgres => {
            format!("postgresql://{}@{}:{}/{}", pairs["user"], pairs["host"], pairs["port"], pairs["dbname"])
        }
        Engine::Sqlite => format!("sqlite:///{dsn}"),
        Engine::Mariadb | Engine::Mysql => dsn.to_owned(),
    }
}

async fn project(engine: Engine) -> Shop {
    project_with(engine, &NODES).await
}

pub(crate) async fn project_with(engine: Engine, nodes: &[&str]) -> Shop {
    let mut shop = Shop::new(engine, nodes).await;
    shop.urls = shop.urls.iter().map(|dsn| url(engine, dsn)).collect();
    let tools = Path::new(env!("CARGO_MANIFEST_DIR")).join("../target/tools/python-frameworks/bin");
    shop.variables.push(("PATH", format!("{}:{}", tools.display(), std::env::var("PATH").unwrap())));
    shop
}

/// The last line of a refused `release prepare` names the flag.
pub(crate) fn prepare_with_all_accepted(shop: &Shop, code: i32, expected: &str) -> String {
    let said = shop.run("release prepare 2", 8, "to accept it, add: ");
    let flag = said.lines().find_map(|line| line.split_once("to accept it, add: ")).unwrap().1;
    shop.run(&format!("release prepare 2 {flag}"), code, expected)
}

pub(crate) async fn texts(shop: &Shop, node: &str, query: &str) -> Vec<String> {
    let rows = shop.shards.connect(node).await.query(query, &[]).await.unwrap();
    rows.concat().iter().filter_map(Value::as_text).map(str::to_owned).collect()
}

async fn a_rename_ends(engine: Engine) {
    let shop = project(engine).await;
    let pool = shop.start_release_1().await;

    shop.write("migrations/0001_email.sql", "ALTER TABLE users RENAME COLUMN mail TO email;");
    prepare_with_all_accepted(&shop, 0, "shop 2 may start");
    pool.batch("UPDATE users SET mail = 'old' WHERE id = 1").await.unwrap();
    pool.batch("UPDATE users SET email = 'new' WHERE id = 2").await.unwrap();
    shop.run("release deployed 2", 0, "");

    shop.run("release finish 2 --now --reason done", 0, "waiting will not help");
    pool.query("SELECT mail FROM users", &[]).await.unwrap();
    shop.run("release finish 2 --now --reason done --old-release-stopped", 0, " is finished");
    assert_eq!(texts(&shop, "eu", "SELECT email FROM users WHERE id < 3 ORDER BY id").await, ["old", "new"]);
    assert!(pool.query("SELECT mail FROM users", &[]).await.is_err());
    shop.run("cluster audit", 0, "confirmed as stopped");
}

#[tokio::test]
async fn a_rename_ends_on_postgres() {
    a_rename_ends(Engine::Postgres).await;
}

#[tokio::test]
async fn a_rename_ends_on_mariadb_or_mysql() {
    a_rename_ends(chosen()).await;
}

#[tokio::test]
async fn a_finish_does_not_retire_a_release_that_is_marked_as_released() {
    let shop = project(Engine::Postgres).await;
    let pool = shop.start_release_1().await;
    shop.run("release released 1", 0, "");
    shop.write("migrations/0001_email.sql", "ALTER TABLE users RENAME COLUMN mail TO email;");
    prepare_with_all_accepted(&shop, 0, "shop 2 may start");
    shop.run("release deployed 2", 0, "");

    let said = shop.run("release finish 2 --now --reason done --old-release-stopped", 0, "shop 1");
    assert!(!said.contains("is retired"), "{said}");
    pool.query("SELECT mail FROM users", &[]).await.unwrap();
}

#[tokio::test]
async fn a_connected_release_blocks_although_it_is_said_to_have_stopped() {
    let shop = project(Engine::Postgres).await;
    shop.init(&[], 0, "");
    shop.run("release add 1 --user shop_app", 0, "");
    shop.run("release deployed 1", 0, "");
    let pool = plain::connect(Engine::Postgres, &shop.shards.application_dsn("eu")).await.unwrap();
    shop.write("migrations/0001_email.sql", "ALTER TABLE users RENAME COLUMN mail TO email;");
    prepare_with_all_accepted(&shop, 0, "shop 2 may start");
    shop.run("release deployed 2", 0, "");

    shop.run("release finish 2 --now --reason done --old-release-stopped", 0, "these blockers");
    pool.query("SELECT mail FROM users", &[]).await.unwrap();
}

#[tokio::test]
async fn a_stopped_release_stays_gone_if_its_user_is_seen_late_on_mariadb_or_mysql() {
    let shop = project(chosen()).await;
    shop.init(&["--release", "1", "--user", "shop_app"], 0, "");
    shop.run("connection ignore --user root --reason setup", 0, "");
    shop.write("migrations/0001_email.sql", "ALTER TABLE users RENAME COLUMN mail TO email;");
    prepare_with_all_accepted(&shop, 0, "shop 2 may start");
    shop.run("release deployed 2", 0, "");
    shop.run("release finish 2 --old-release-stopped", 0, "");

    let _new_release = plain::connect(chosen(), &shop.shards.application_dsn("eu")).await.unwrap();
    shop.run("release finish 2 --now --reason done", 0, " is finished");
}

#[tokio::test]
async fn a_user_that_is_named_late_belongs_to_both_releases() {
    let shop = project(Engine::Postgres).await;
    let _pool = plain::connect(Engine::Postgres, &shop.shards.application_dsn("eu")).await.unwrap();
    shop.init(&["--release", "1"], 0, "users = ");
    let is_seen = async || {
        Some(shop.run("connection list", 0, "")).filter(|list| !list.contains("shop_app")).map_or(Ok(()), Err)
    };
    wait::until("the connection is seen", is_seen).await;
    shop.write("migrations/0001_email.sql", "ALTER TABLE users RENAME COLUMN mail TO email;");
    prepare_with_all_accepted(&shop, 0, "shop 2 may start");
    shop.run("release deployed 2", 0, "");
    shop.run("release finish 2 --old-release-stopped", 0, "belong to no release, and block the finish");

    shop.write("lockstep.toml", &(shop.read("lockstep.toml") + "users = ['shop_app']\n"));
    shop.run("release finish 2 --now --reason done", 0, "cannot prove that shop 1 has stopped");
    shop.run("release finish 2 --now --reason done --old-release-stopped", 0, " is finished");
}

#[tokio::test]
async fn a_finished_release_is_shown_as_approved_during_its_retention() {
    let shop = project(Engine::Sqlite).await;
    shop.init(&[], 0, "");
    shop.write("migrations/0001_email.sql", "ALTER TABLE users RENAME COLUMN mail TO email;");
    prepare_with_all_accepted(&shop, 0, "shop 2 may start");
    shop.run("release deployed 2", 0, "");
    shop.run("change wait 0001_email --for awaiting-approval", 0, "");

    for said in [
        shop.run("release finish 2", 0, ""),
        shop.run("change show 0001_email", 0, ""),
        shop.run("change wait 0001_email --timeout 2s", 3, "not yet settled: shop 2 ("),
    ] {
        assert!(said.contains("approved, waiting") && !said.contains("awaiting approval"), "{said}");
    }
    shop.run("change show 0001_email -o json", 0, r#""status": "awaiting_approval""#);
}

/// Runs the framework's own command on every node, as the owner of the tables.
pub(crate) fn migrate(shop: &Shop, line: &str) {
    let words = Vec::from_iter(line.split(' '));
    for url in (0..shop.urls.len()).map(|node| owner_url(shop, node)) {
        let mut command = Command::new("env");
        command.envs(shop.variables.iter().cloned()).env("DATABASE_URL", url);
        check(command.args(&words).current_dir(&shop.root), 0, "");
    }
}

pub(crate) fn copy_project(shop: &Shop, name: &str) {
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("capture").join(name).join(".");
    check(Command::new("cp").arg("-r").arg(source).arg(&shop.root), 0, "");
}

/// The URL with which a framework migrates that node.
pub(crate) fn owner_url(shop: &Shop, node: usize) -> String {
    match shop.shards.engine {
        Engine::Postgres => shop.urls[node].replace("//lockstep@", "//shop_owner@"),
        _ => shop.urls[node].clone(),
    }
}

async fn django_code_becomes_jobs(engine: Engine) {
    let mut shop = project(engine).await;
    copy_project(&shop, "django");
    migrate(&shop, "MIGRATIONS=1 python manage.py migrate");
    shop.sql(&["us"], "INSERT INTO shop_customer (mail) VALUES ('Ann@Example.org')").await;
    shop.variables.push(("MIGRATIONS", "5".to_owned()));

    shop.init(&["--release", "1"], 0, "lockstep change capture");
    let said = shop.run("change capture", 0, "");
    assert_eq!(said.matches("runs the migration's code as a job").count(), 2, "{said}");
    shop.run("change capture --check", 0, "0005_permissions.sql");
    let said = prepare_with_all_accepted(&shop, 0, "shop 2 may start");
    assert!(said.contains("job shop.0004_lower on us"), "{said}");
    shop.run("release deployed 2", 0, "");
    shop.run("release finish 2 --old-release-stopped", 4, "(job shop.0004_lower) may have missed");
    shop.run("release finish 2 --late-rows keep", 0, " is finished");

    let customers = "SELECT mail FROM shop_customer ORDER BY id";
    assert_eq!(texts(&shop, "us", customers).await, ["ann@example.org", "shop@example.org"]);
    assert_eq!(texts(&shop, "eu", customers).await, ["shop@example.org"]);
    migrate(&shop, "python manage.py migrate --check");

    shop.sql(&["us"], "UPDATE shop_customer SET mail = upper(mail)").await;
    let write = "UPDATE shop_customer SET mail = 'Late@example.org' WHERE mail = 'SHOP@EXAMPLE.ORG'";
    if engine == Engine::Sqlite {
        shop.sql(&["us"], write).await;
        // The second job inserts a row, and is not safe to repeat.
        let answers = [("job shop.0004_lower has missed", "y"), ("job shop.0005_first_order has missed", "n")];
        converse(&shop, "release finish 2", &answers, 0).await;
    } else {
        repeat_job_during(&shop, "shop.0004_lower", write).await;
    }
    assert_eq!(texts(&shop, "us", customers).await, ["ann@example.org", "late@example.org"]);
}

/// The write commits only once the job waits for its row.
async fn repeat_job_during(shop: &Shop, job: &str, write: &str) {
    let (writer, watcher) = (shop.shards.connect("us").await, shop.shards.connect("us").await);
    writer.batch("BEGIN").await.unwrap();
    writer.batch(write).await.unwrap();
    let waiting = match shop.shards.engine {
        Engine::Postgres => "SELECT 1 FROM pg_locks WHERE NOT granted AND locktype = 'transactionid'",
        _ => "SHOW GLOBAL STATUS WHERE variable_name = 'Innodb_row_lock_current_waits' AND value > 0",
    };
    let mut command = shop.command();
    command.args(["change", "job", job, "--again", "--node", "us"]);
    let running = tokio::task::spawn_blocking(move || check(&mut command, 0, ""));
    let is_waiting = async || {
        watcher.query(waiting, &[]).await.unwrap().pop().map(drop).ok_or_else(|| "nobody waits".to_owned())
    };
    wait::until("the job waits for the row", is_waiting).await;
    writer.batch("COMMIT").await.unwrap();
    running.await.unwrap();
}

#[tokio::test]
async fn django_code_becomes_jobs_on_postgres() {
    django_code_becomes_jobs(Engine::Postgres).await;
}

#[tokio::test]
async fn django_code_becomes_jobs_on_mariadb_or_mysql() {
    django_code_becomes_jobs(chosen()).await;
}

#[tokio::test]
async fn django_code_becomes_jobs_on_sqlite() {
    django_code_becomes_jobs(Engine::Sqlite).await;
}

const ALEMBIC_LOOP: &str = r#"
import sqlalchemy as sa
from alembic import op

revision, down_revision = "slugs", None


def upgrade():
    op.add_column("users", sa.Column("slug", sa.Text))
    connection = op.get_bind()
    for key, name in connection.execute(sa.text("SELECT id, name FROM users")).all():
        connection.execute(sa.text("UPDATE users SET slug = :slug WHERE id = :key"), {"slug": name[::-1], "key": key})
        if name == "tenant":
            op.create_table(f"of_{key}", sa.Column("id", sa.Integer))
    op.create_index("users_slug", "users", ["slug"])
"#;

const RAILS_LOOP: &str = r#"
class Slugs < ActiveRecord::Migration[6.1]
  class User < ActiveRecord::Base; end

  def up
    add_column :users, :slug, :text
    User.find_each do |user|
      user.update!(slug: user.name.reverse)
      create_table "of_#{user.id}" if user.name == "tenant"
    end
    add_index :users, :slug
  end
end
"#;

/// The migration adds a column, fills it in a loop, and indexes it. For some rows it creates a table, which no capture sees.
async fn a_loop_between_ddl_becomes_a_job(shop: &Shop, command: &[&str]) {
    shop.sql(&["us"], "UPDATE users SET name = 'tenant' WHERE id = 2").await;
    shop.init(&[&["--release", "1", "--migrate-is-safe", "--"], command].concat(), 0, "lockstep change capture");
    shop.run("change capture", 0, "runs the migration's code as a job");
    assert!(!shop.run("init", 0, "").contains("change baseline"), "the captured file is pending");
    prepare_with_all_accepted(shop, 1, "the migration sends DDL that its file lacks");
    assert!(texts(shop, "us", "SELECT slug FROM users").await.is_empty());
    shop.sql(&["us"], "UPDATE users SET name = 'ann' WHERE id = 2").await;

    // Without the runner, the command would apply the whole migration.
    let project = shop.read("lockstep.toml");
    shop.write(
        "lockstep.toml",
        &project.replace("migrate = [", "migrate = ['env', '-u', 'PYTHONPATH', '-u', 'RUBYOPT', "),
    );
    shop.run("release prepare 2", 1, "ended without starting Django");
    shop.write("lockstep.toml", &project);

    shop.run("release prepare 2", 0, "shop 2 may start");
    for node in NODES {
        assert_eq!(texts(shop, node, "SELECT slug FROM users WHERE slug = reverse(name)").await.len(), 3);
    }
    shop.run("change capture", 0, "the command ran no migration");
    let said = shop.run("release deployed 2", 0, "--again");
    let job = said.split_once("lockstep change job ").and_then(|(_, rest)| rest.split(' ').next()).unwrap();
    shop.sql(&["us"], "UPDATE users SET slug = NULL").await;
    repeat_job_during(shop, job, "UPDATE users SET name = 'late', slug = 'etal' WHERE id = 3").await;
    assert_eq!(texts(shop, "us", "SELECT slug FROM users WHERE slug = reverse(name)").await.len(), 3);
    shop.run("release finish 2 --old-release-stopped", 4, "--again");
    shop.run("release finish 2 --late-rows keep", 0, "");
}

/// An application's own command, which goes on after Alembic.
const ALEMBIC_WRAPPER: &str = r#"
import sys
import sqlalchemy as sa
from alembic.config import main

main(["-x", f"url={sys.argv[1]}", "upgrade", "head"])
with sa.create_engine(sys.argv[1]).connect() as connection:
    connection.execute(sa.text("SELECT * FROM users"))
"#;

#[tokio::test]
async fn alembic_inside_another_command_ships_a_job_and_a_rename() {
    let shop = project(Engine::Postgres).await;
    copy_project(&shop, "alembic");
    std::fs::remove_dir_all(shop.root.join("versions")).unwrap();
    shop.write("versions/slugs.py", ALEMBIC_LOOP);
    shop.write("wrapper.py", ALEMBIC_WRAPPER);
    let url = "postgresql+psycopg://{user}:{password}@{host}:{port}/{database}";
    a_loop_between_ddl_becomes_a_job(&shop, &["python", "wrapper.py", url]).await;

    // The rehearsal's rollback restores the row of `alembic_version` while both releases run.
    shop.write(
        "versions/rename.py",
        "from alembic import op\nrevision, down_revision = 'rename', 'slugs'\n\
         def upgrade():\n    op.alter_column('users', 'slug', new_column_name='path')\n",
    );
    shop.run("change capture", 0, "");
    shop.write(
        "lockstep.toml",
        &(shop.read("lockstep.toml") + "[driver]\nnames_columns = true\nconfirmed = true\n"),
    );
    shop.run("release prepare 3 --allow version_replaced", 0, "shop 3 may start");
}

#[tokio::test]
async fn alembic_code_becomes_a_job() {
    let shop = project(Engine::Postgres).await;
    copy_project(&shop, "alembic");
    std::fs::remove_dir_all(shop.root.join("versions")).unwrap();
    shop.write("versions/slugs.py", ALEMBIC_LOOP);
    let url = "url=postgresql+psycopg://{user}:{password}@{host}:{port}/{database}";
    a_loop_between_ddl_becomes_a_job(&shop, &["alembic", "-x", url, "upgrade", "head"]).await;
}

#[tokio::test]
async fn a_job_that_has_committed_does_not_start_over() {
    let shop = project(Engine::Postgres).await;
    copy_project(&shop, "alembic");
    std::fs::remove_dir_all(shop.root.join("versions")).unwrap();
    let insert_first = r#".all():
        if key == 1:
            connection.execute(sa.text("INSERT INTO users (id, name) SELECT max(id) + 1, 'once' FROM users"))
            connection.connection.commit()"#;
    shop.write("versions/slugs.py", &ALEMBIC_LOOP.replace(".all():", insert_first));
    let url = "url=postgresql+psycopg://{user}:{password}@{host}:{port}/{database}";
    shop.init(&["--release", "1", "--", "alembic", "-x", url, "upgrade", "head"], 0, "");
    shop.run("change capture", 0, "runs the migration's code as a job");
    prepare_with_all_accepted(&shop, 0, "shop 2 may start");
    assert_eq!(texts(&shop, "us", "SELECT name FROM users WHERE slug IS NULL OR name = 'once'").await, ["once"]);
}

#[tokio::test]
async fn rails_code_becomes_a_job() {
    let shop = project(Engine::Postgres).await;
    copy_project(&shop, "rails");
    shop.write("migrate/20260102000000_slugs.rb", RAILS_LOOP);
    a_loop_between_ddl_becomes_a_job(&shop, &["/usr/bin/ruby", "migrate.rb"]).await;
}

#[tokio::test]
async fn code_that_cannot_run_by_itself_stays_undecided() {
    let shop = project(Engine::Postgres).await;
    copy_project(&shop, "alembic");
    std::fs::remove_dir_all(shop.root.join("versions")).unwrap();
    // The job would repeat this statement, which the file has too.
    let twice = "def upgrade():\n    op.execute(\"UPDATE users SET name = name || '!'\")";
    shop.write("versions/slugs.py", &ALEMBIC_LOOP.replace("def upgrade():", twice));
    let url = "url=postgresql+psycopg://{user}:{password}@{host}:{port}/{database}";
    shop.init(&["--", "alembic", "-x", url, "upgrade", "head"], 0, "");
    let said = shop.run(
        "change capture",
        8,
        "slugs cannot run as a job, because its code that uses rows cannot run apart",
    );
    assert!(said.contains("undecided: the migration reads rows of users"), "{said}");
}

#[tokio::test]
async fn an_undecided_migration_does_not_keep_a_later_one_from_becoming_a_job() {
    let mut shop = project_with(Engine::Sqlite, &["eu"]).await;
    copy_project(&shop, "django");
    migrate(&shop, "MIGRATIONS=1 python manage.py migrate");
    shop.variables.push(("MIGRATIONS", "5".to_owned()));
    let (path, loop_over_rows) = (
        "shop/migrations/0002_orders.py",
        "RunPython(lambda apps, _: list(apps.get_model('shop', 'Customer').objects.all()))",
    );
    let around = format!(
        "\nloop = migrations.{loop_over_rows}\nMigration.operations = [loop, *Migration.operations, loop]\n"
    );
    shop.write(path, &(shop.read(path) + &around));
    shop.init(&["--release", "1"], 0, "");
    let said = shop.run("change capture", 8, "undecided");
    assert_eq!(said.matches("runs the migration's code as a job").count(), 2, "{said}");
}

#[tokio::test]
async fn a_job_runs_in_the_pause_and_misses_no_write() {
    let shop = project(Engine::Sqlite).await;
    shop.init(&["--release", "1"], 0, "");
    shop.write(
        "migrations/0001_name.sql",
        "ALTER TABLE users ADD old_name text;\n-- lockstep: job keep_names touches users\n\
         ALTER TABLE users DROP name;\nALTER TABLE users ADD name blob;",
    );
    let said = shop.run("release prepare 2 --with-pause", 8, "");
    let unwrapped = Vec::from_iter(said.split_whitespace()).join(" ");
    assert!(unwrapped.contains("impossible after the downtime step `drop users.name`"), "{said}");
    let flag = said.lines().find_map(|line| line.split_once("to accept it, add: ")).unwrap().1;
    let said = shop.run(&format!("release prepare 2 --with-pause {flag}"), 4, "need downtime have not run");
    assert!(!said.contains("waits for job"), "{said}");

    shop.sql(&["us"], "UPDATE users SET name = 'late'").await;
    shop.run("release retire shop 1 --reason stopped", 0, "");
    shop.run("release prepare 2 --with-pause", 4, "waits for job");
    shop.run("change job keep_names -- echo {node}", 0, "");
    shop.run("release prepare 2 --with-pause", 0, "shop 2 may start");
    assert!(!shop.run("release deployed 2", 0, "").contains("--again"));
}

#[tokio::test]
async fn twenty_renames_fit_into_one_upgrade() {
    let shop = project_with(Engine::Postgres, &["eu"]).await;
    let for_each = |sql: &str| String::from_iter((0..20).map(|number| sql.replace('#', &number.to_string())));
    let owner =
        texts(&shop, "eu", "SELECT tableowner::text FROM pg_tables WHERE tablename = 'users'").await.remove(0);
    let tables = for_each("CREATE TABLE events_# (id int PRIMARY KEY, created_on timestamptz NOT NULL);");
    shop.sql(&["eu"], &(tables + &for_each(&format!("ALTER TABLE events_# OWNER TO {owner};")))).await;
    shop.init(&["--release", "1"], 0, "");
    shop.write("migrations/0001_times.sql", &for_each("ALTER TABLE events_# RENAME created_on TO created_at;"));
    prepare_with_all_accepted(&shop, 0, "shop 2 may start");
}

#[tokio::test]
async fn a_key_gets_another_sequence_without_a_duplicate() {
    let shop = Shop::new(Engine::Postgres, &["eu"]).await;
    shop.sql(&["eu"], "SET ROLE shop_owner; CREATE TABLE t (id serial PRIMARY KEY, a int); INSERT INTO t (a) VALUES (1), (2), (3)").await;
    shop.init(&["--release", "1"], 0, "");
    shop.write(
        "migrations/0001_s.sql",
        "CREATE SEQUENCE s OWNED BY public.t.id CACHE 1; ALTER TABLE t ALTER id SET DEFAULT nextval('s');
         CREATE UNIQUE INDEX by_a ON t (a); SELECT setval('s', (SELECT max(id) FROM t));",
    );
    shop.accepting("release prepare 2", 0);
    let shown = shop.run("change show upgrade-0001_s -v", 0, "");
    assert!(
        shown.split_once("CREATE UNIQUE INDEX").is_some_and(|(before, _)| before.contains("setval(")),
        "{shown}"
    );
    let linked = "SELECT relowner::regrole::text FROM pg_class JOIN pg_depend ON objid = oid AND deptype = 'a' WHERE relname = 's'";
    assert_eq!(texts(&shop, "eu", linked).await, ["shop_owner"]);
    shop.sql(&["eu"], "INSERT INTO t (a) VALUES (4)").await;

    // As Kysely's and MikroORM's migrators do.
    let sequences = "SET ROLE shop_owner; SELECT pg_get_serial_sequence(attrelid::regclass::text, attname) FROM pg_attribute \
        JOIN pg_class ON oid = attrelid WHERE relnamespace = 'lockstep'::regnamespace AND relkind = 'r' AND attnum = 1";
    shop.sql(&["eu"], sequences).await;
}

#[tokio::test]
async fn rows_that_got_large_objects_are_not_late() {
    let shop = Shop::new(Engine::Postgres, &["eu"]).await;
    shop.sql(
        &["eu"],
        "SET ROLE shop_owner; CREATE TABLE t (id int PRIMARY KEY, bytes bytea); INSERT INTO t VALUES (1, 'a')",
    )
    .await;
    shop.init(&["--release", "1"], 0, "");
    shop.run("connection ignore --user postgres --reason test", 0, "");
    shop.write(
        "migrations/0001_o.sql",
        "ALTER TABLE t ADD o oid; UPDATE t SET o = lo_from_bytea(0, bytes); ALTER TABLE t DROP bytes;",
    );
    shop.accepting("release prepare 2", 0);
    shop.run("release deployed 2", 0, "");
    shop.run("release finish 2 --now --reason test --old-release-stopped", 0, " is finished");
    assert_eq!(texts(&shop, "eu", "SELECT convert_from(lo_get(o), 'UTF8') FROM t").await, ["a"]);
}
