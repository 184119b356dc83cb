//! A migrate command whose settings lead to a real database must leave that database alone.

use super::{FAILED, USAGE, tool};
use crate::first_release::{copy_project, migrate, prepare_with_all_accepted, project_with, texts};
use crate::project::{Shop, check};
use lockstep_core::Engine::{self, Postgres, Sqlite};
use lockstep_core::Schema;
use lockstep_rehearsal::local_mysql::chosen;

const REFUSED: &str = "which is not the throwaway database";

async fn live_schema(shop: &Shop) -> Schema {
    let live = lockstep_database::connect(shop.shards.engine, &shop.shards.agent_dsn("live")).unwrap();
    live.schema().await.unwrap()
}

#[track_caller]
fn capture(shop: &Shop, flags: &[&str], command: &str, code: i32, expected: &str) {
    let words = match command.strip_prefix("sh -c ") {
        Some(script) => vec!["sh", "-c", script],
        None => command.split(' ').collect(),
    };
    let start = ["change", "capture", "sql", "--engine", shop.shards.engine.name()];
    check(shop.command().args(start).args(flags).arg("--").args(words), code, expected);
}

/// Django has applied the first of two migrations to the database `live`.
async fn django_project(engine: Engine) -> Shop {
    let mut shop = project_with(engine, &["live"]).await;
    copy_project(&shop, "django");
    migrate(&shop, "MIGRATIONS=1 python manage.py migrate");
    shop.variables.push(("MIGRATIONS", "2".to_owned()));
    shop
}

async fn django_with_its_own_database(engine: Engine) {
    let shop = django_project(engine).await;
    let before = live_schema(&shop).await;
    let command = format!("env DATABASE_URL={} python manage.py migrate", shop.urls[0]);
    capture(&shop, &["--check"], &command, FAILED, REFUSED);
    // Python ignores PYTHONPATH, so only the probe stands between the command and the database.
    capture(&shop, &[], &command.replace("python", "python -E"), FAILED, "did not connect");
    if engine == Postgres {
        capture(&shop, &[], "python -E manage.py migrate", USAGE, "cannot see which other databases");
    }
    assert_eq!(live_schema(&shop).await, before);
}

#[tokio::test]
async fn django_with_its_own_database_on_postgres() {
    django_with_its_own_database(Postgres).await;
}

#[tokio::test]
async fn django_with_its_own_database_on_mariadb_or_mysql() {
    django_with_its_own_database(chosen()).await;
}

#[tokio::test]
async fn django_with_its_own_database_on_sqlite() {
    django_with_its_own_database(Sqlite).await;
}

#[tokio::test]
async fn a_second_database_of_django_is_never_used() {
    const DROP_AND_IGNORE_ERRORS: &str = "
def drop(*_):
    try:
        __import__('django.db').db.connections['other'].cursor().execute('ALTER TABLE users DROP mail')
    except Exception:
        pass
Migration.operations = [*Migration.operations, migrations.RunPython(drop)]
";
    let mut shop = django_project(Sqlite).await;
    let before = live_schema(&shop).await;
    shop.variables.push(("OTHER_URL", shop.urls[0].clone()));
    capture(&shop, &[], "python manage.py migrate", 0, "shop_0002_orders.sql");

    let both = "sh -c python manage.py migrate && python manage.py migrate --database other";
    capture(&shop, &[], both, FAILED, "(alias other)");
    let path = "shop/migrations/0002_orders.py";
    shop.write(path, &(shop.read(path) + DROP_AND_IGNORE_ERRORS));
    capture(&shop, &[], "python manage.py migrate", FAILED, "(alias other)");
    assert_eq!(live_schema(&shop).await, before);
}

const RAKEFILE: &str = "require 'rails'
require 'active_record/railtie'
class App < Rails::Application
  config.root = __dir__
  config.eager_load = false
  config.logger = Logger.new(nil)
end
Rails.application.load_tasks
";

#[tokio::test]
async fn alembic_knex_and_rails_leave_their_own_database_alone() {
    let mut shop = project_with(Postgres, &["live"]).await;
    let (live, before) = (shop.urls[0].clone(), live_schema(&shop).await);
    let modules = tool("node-frameworks/node_modules");
    shop.variables.push(("NODE_PATH", modules.clone()));
    for name in ["alembic", "knex", "rails"] {
        copy_project(&shop, name);
    }
    shop.write("Rakefile", RAKEFILE);
    shop.write("config/environment.rb", "Rails.application.initialize!");
    let primary = "primary: { adapter: postgresql, migrations_paths: migrate }";
    shop.write("config/database.yml", &format!("development:\n  {primary}\n  cache: {{ url: '{live}' }}\n"));

    for command in [
        format!("alembic -x url={} upgrade head", live.replace("postgresql:", "postgresql+psycopg:")),
        format!("env DATABASE_URL={live} {modules}/.bin/knex migrate:latest"),
        "/usr/bin/rake db:migrate".to_owned(),
    ] {
        capture(&shop, &[], &command, FAILED, REFUSED);
    }
    capture(&shop, &[], "/usr/bin/rake db:migrate:primary", 0, "20260101000000.sql");
    assert_eq!(live_schema(&shop).await, before);
}

#[tokio::test]
async fn a_script_needs_a_probe_or_a_statement() {
    const SCRIPT: &str = "import sqlite3, sys
sql = 'SELECT 1' if sys.argv[2:] else \"CREATE TABLE schema_migrations (version); INSERT INTO schema_migrations (version) VALUES ('1')\"
sqlite3.connect(sys.argv[1]).executescript(sql)";
    let shop = Shop::new(Sqlite, &["live"]).await;
    let before = live_schema(&shop).await;
    shop.write("script.py", SCRIPT);
    let on_live = format!("python3 script.py {}", shop.urls[0]);
    capture(&shop, &[], &on_live, USAGE, "cannot tell which database");
    capture(&shop, &["--probe", &on_live], &on_live, USAGE, "it must only read");
    capture(&shop, &["--probe", &format!("{on_live} read")], &on_live, FAILED, "did not connect");
    capture(&shop, &["--probe", "false"], &on_live, FAILED, "did not pass");

    let (script, probe) = (["python3", "script.py", "{database}"], "python3 script.py {database} read");
    shop.init(&[&["--probe", probe, "--"], &script[..]].concat(), 0, "");
    shop.run("change capture --engine sqlite", 0, "0001_1.sql");
    let probed = shop.read("lockstep.toml");
    let line = probed.lines().find(|line| line.starts_with("probe = ")).unwrap();
    shop.write("lockstep.toml", &probed.replace(line, "migrate_is_safe = true"));
    shop.run("change capture --engine sqlite --check", 0, "up to date");
    capture(&shop, &[], &on_live, USAGE, "cannot tell which database");
    assert_eq!(live_schema(&shop).await.tables["users"], before.tables["users"]);
    assert!(!live_schema(&shop).await.tables.contains_key("schema_migrations"));
}

#[tokio::test]
async fn a_job_runs_only_on_the_database_of_its_node() {
    let mut shop = project_with(Sqlite, &["live", "us"]).await;
    copy_project(&shop, "django");
    migrate(&shop, "MIGRATIONS=3 python manage.py migrate");
    shop.variables.push(("MIGRATIONS", "4".to_owned()));
    shop.init(&["--release", "1"], 0, "");
    shop.run("change capture", 0, "as a job");
    shop.sql(&["us"], "INSERT INTO shop_customer (mail) VALUES ('Ann')").await;

    // As production settings may do.
    let settings = shop.read("manage.py");
    shop.write("manage.py", &settings.replace("config()", &format!("parse('{}')", shop.urls[0])));
    prepare_with_all_accepted(&shop, FAILED, "which is not this node");
    shop.write("manage.py", &settings);
    shop.run("release prepare 2", 0, "shop 2 may start");
    assert_eq!(texts(&shop, "us", "SELECT mail FROM shop_customer").await, ["ann"]);
}
