//! `change capture` with real frameworks, whose projects are in `tests/capture/`. Each framework then judges the node by itself.

mod history_tables;
mod left_out;
mod other_databases;
mod prisma;
mod secrets;
mod sources;

use lockstep_core::Engine;
use lockstep_database::plain::Value;
use lockstep_tests::cluster::{Cluster, node};
use lockstep_tests::shard::url;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

const FAILED: i32 = 1;
const USAGE: i32 = 2;
const DENIED: i32 = 6;
const NEEDS_DECISION: i32 = 8;

#[tokio::test(flavor = "multi_thread")]
async fn django_on_postgres() {
    django(Engine::Postgres).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn django_on_mariadb_or_mysql() {
    django(lockstep_rehearsal::local_mysql::chosen()).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn django_on_sqlite() {
    django(Engine::Sqlite).await;
}

async fn django(engine: Engine) {
    let manage = |migrations: u32, command: &str| {
        format!(
            "env MIGRATIONS={migrations} {} {} {command}",
            tool("python-frameworks/bin/python"),
            project("django/manage.py")
        )
    };
    // Django has migrated the node itself so far. The ids of its content types are not those of a fresh database.
    let mut shop = Shop::start(engine).await;
    shop.cluster.kill(&node(1));
    shop.on_node(&manage(1, "migrate")).await;
    shop.execute("INSERT INTO django_content_type (app_label, model) VALUES ('gone', 'model')").await;
    shop.execute("INSERT INTO shop_customer (mail) VALUES ('Ann@Example.org')").await;
    shop.cluster.start_agent(&node(1), &[]);
    shop.cluster.accept_schema().await;

    let migrate = manage(5, "migrate");
    let said = shop.capture(&migrate, NEEDS_DECISION).await;
    assert!(said.contains("undecided: the migration reads rows of shop_customer"), "{said}");
    let files = shop.files();
    let names = [
        "0001_shop_0002_orders",
        "0002_shop_0003_notes",
        "0003_shop_0004_lower",
        "0004_shop_0005_first_order",
        "0005_permissions",
    ];
    assert_eq!(Vec::from_iter(files.keys()), names);
    let undecided =
        Vec::from_iter(files.iter().filter(|(_, text)| text.contains(UNDECIDED)).map(|(name, _)| name));
    assert_eq!(undecided, names[2..4], "{files:#?}");
    assert!(files[names[1]].contains("'call_customer'"), "a later migration may need it: {files:#?}");
    let said = shop.run("release prepare shop 2 FOLDER --yes", USAGE).await;
    assert!(said.contains("the capture has no SQL for this part"), "{said}");

    shop.decide(names[2], "UPDATE shop_customer SET mail = lower(mail);");
    shop.decide(names[3], "-- lockstep: skip only for demonstrations");
    std::fs::write(shop.path("0006_mistake"), "-- lockstep: skip not yet\n-- a comment\nDROP TABLE tags;")
        .unwrap();
    let said = shop.run("change plan FOLDER --as-upgrade", USAGE).await;
    assert!(said.contains("the statement below it would still run"), "{said}");
    std::fs::remove_file(shop.path("0006_mistake")).unwrap();
    // It finds the same hashes, so it has captured the same bytes.
    shop.run(&format!("change capture FOLDER --check -- {migrate}"), 0).await;
    let said = shop.run("change plan FOLDER --as-upgrade", 0).await;
    assert!(said.contains("skipped: only for demonstrations"), "{said}");
    shop.prepare(2).await;

    shop.on_node(&manage(5, "migrate --check")).await;
    assert_eq!(
        shop.texts("SELECT note FROM shop_customer WHERE mail = 'ann@example.org'").await,
        ["it's $1 \\ 🛒"]
    );
    let codenames = |model: &str| {
        format!(
            "SELECT codename FROM auth_permission JOIN django_content_type AS t ON t.id = content_type_id WHERE model = '{model}' ORDER BY 1"
        )
    };
    assert_eq!(shop.texts(&codenames("order")).await, ["add_order", "change_order", "delete_order", "view_order"]);
    assert!(
        shop.texts(&codenames("label")).await.contains(&"add_tag".to_owned()),
        "a renamed model keeps its permissions"
    );
    assert_eq!(shop.capture(&migrate, 0).await, "the command ran no migration\n");
    shop.cluster.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn django_tenants() {
    let manage = |migrations: u32, command: &str| {
        format!(
            "env TENANTS=1 MIGRATIONS={migrations} {} {} {command}",
            tool("python-frameworks/bin/python"),
            project("django/manage.py")
        )
    };
    let mut shop = Shop::start(Engine::Postgres).await;
    shop.on_node(&manage(1, "migrate_schemas --shared")).await;
    for schema in ["tenant_template", "acme"] {
        shop.cluster.create_schema(schema, "").await;
        shop.on_node(&manage(1, &format!("migrate_schemas --schema {schema}"))).await;
    }
    shop.cluster.find_schemas("tenant_template").await;
    shop.cluster.wait_active(2).await;

    let said = shop.capture(&manage(3, "migrate_schemas"), FAILED).await;
    assert!(said.contains("did not look at the schema tenant_template"), "{said}");
    let script = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(
        &script,
        ["--shared", "--schema tenant_template"]
            .map(|part| manage(3, &format!("migrate_schemas {part}")))
            .join(" && "),
    )
    .unwrap();
    let migrate = format!("sh {}", script.path().display());
    shop.capture(&migrate, 0).await;
    shop.run("release add shop 1", 0).await;
    shop.run("release deployed shop 1", 0).await;
    shop.prepare(2).await;
    shop.run("node create newcomer", 0).await;
    // Each release signs a customer up, whose first row follows as soon as the schema is built.
    for (schema, migrations) in [("built_by_new", 3), ("built_by_old", 1)] {
        shop.cluster.create_schema(schema, "").await;
        shop.on_node(&manage(migrations, &format!("migrate_schemas --schema {schema}"))).await;
        shop.execute(&format!("INSERT INTO {schema}.shop_customer (mail) VALUES ('a')")).await;
    }
    shop.cluster.wait_active(5).await;
    let notes = |schema: &str| format!("SELECT coalesce(note, 'none') FROM {schema}.shop_customer");
    assert_eq!(shop.texts(&notes("built_by_new")).await, ["none"], "the UPDATE has not run again");
    assert_eq!(shop.texts(&notes("built_by_old")).await, ["it's $1 \\ 🛒"]);

    assert_eq!(shop.capture(&migrate, 0).await, "the command ran no migration\n");
    for schema in ["acme", "newcomer", "built_by_new", "built_by_old"] {
        shop.on_node(&manage(3, &format!("migrate_schemas --schema {schema} --check"))).await;
        assert_eq!(
            shop.texts(&format!("SELECT name FROM {schema}.auth_permission WHERE codename = 'add_order'")).await,
            ["Can add order"]
        );
    }
    let schemas_with = |column: &str| {
        format!(
            "SELECT table_schema::text FROM information_schema.columns WHERE column_name = '{column}' ORDER BY 1"
        )
    };
    assert_eq!(
        shop.texts(&schemas_with("note")).await,
        ["acme", "built_by_new", "built_by_old", "newcomer", "tenant_template"]
    );
    assert_eq!(shop.texts(&schemas_with("paid_until")).await, ["public"]);
    shop.cluster.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn alembic_knex_and_rails_find_nothing_pending_afterwards() {
    let shop = Shop::start(Engine::Postgres).await;
    let alembic = format!(
        "{} -c {} -x url=postgresql+psycopg://{{user}}:{{password}}@{{host}}:{{port}}/{{database}} upgrade head",
        tool("python-frameworks/bin/alembic"),
        project("alembic/alembic.ini")
    );
    let modules = tool("node-frameworks/node_modules");
    let knex = format!(
        "env NODE_PATH={modules} {modules}/.bin/knex --knexfile {} migrate:latest",
        project("knex/knexfile.js")
    );
    let rails = format!("/usr/bin/ruby {}", project("rails/migrate.rb"));

    // A dump of a node also has the ledger's schema. Its files must equal those from the cluster.
    let dump = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&dump, "CREATE SCHEMA lockstep; ALTER SCHEMA lockstep OWNER TO lockstep;").unwrap();
    shop.run(
        &format!("change capture FOLDER --engine postgres --schema {} -- {alembic}", dump.path().display()),
        0,
    )
    .await;
    shop.run(&format!("change capture FOLDER --check -- {alembic}"), 0).await;

    for (release, (command, count)) in [(alembic, 4), (knex, 6), (rails, 7)].into_iter().enumerate() {
        shop.capture(&command, 0).await;
        assert_eq!(shop.files().len(), count, "{:#?}", shop.files());
        shop.prepare(release + 2).await;
        assert_eq!(shop.capture(&command, 0).await, "the command ran no migration\n");
    }
    assert_eq!(shop.texts("SELECT version_num FROM alembic_version").await, ["merged"]);
    assert_eq!(
        shop.texts("SELECT a FROM runs WHERE state IS NULL AND to_regclass('abandoned') IS NULL").await,
        ["two\nlines"]
    );
    assert_eq!(shop.texts("SELECT body FROM notes").await, ["first"]);
    assert_eq!(shop.texts("SELECT title FROM posts").await, ["Welcome"]);
    shop.cluster.finish().await;
}

#[test]
fn a_capture_that_fails_names_the_cause_and_writes_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let (schema, sql) = (folder.path().join("schema.sql"), folder.path().join("sql"));
    let capture = |check: &[&str], statements: &str, code: i32, expected: &str| {
        let script = "import sqlite3, sys; sqlite3.connect(sys.argv[1]).executescript(sys.argv[2])";
        let mut command = std::process::Command::new(lockstep_tests::agent::program().unwrap());
        command.args(["change", "capture", "--engine", "sqlite", "--schema"]).arg(&schema).arg(&sql).args(check);
        let ended = command
            .args(["--migrate-is-safe", "--", "python3", "-c", script, "{database}", statements])
            .output()
            .unwrap();
        let said = String::from_utf8_lossy(&[ended.stdout, ended.stderr].concat()).into_owned();
        assert!(ended.status.code() == Some(code) && said.contains(expected), "{statements}: {said}");
    };
    let migration = |sql: &str| {
        format!("SELECT * FROM schema_migrations; {sql}; INSERT INTO schema_migrations (version) VALUES ('2')")
    };

    std::fs::write(&schema, "CREATE INDEX i ON missing (a)").unwrap();
    capture(&[], "", USAGE, "the schema cannot be loaded: `CREATE INDEX i ON missing (a)`");
    std::fs::write(
        &schema,
        "CREATE TABLE schema_migrations (version text); INSERT INTO schema_migrations VALUES ('1')",
    )
    .unwrap();
    capture(&[], "", FAILED, "did not connect to the throwaway database");
    capture(&[], "DROP TABLE missing", FAILED, "no such table: missing");
    capture(&[], "CREATE TABLE a (b)", FAILED, "recorded no migration");
    capture(&["--check"], &migration("CREATE TABLE a (b)"), FAILED, "is out of date");
    assert!(!sql.exists());

    capture(&[], &migration("CREATE TABLE a (b)"), 0, "0001_2.sql");
    let file = sql.join("0001_2.sql");
    let edit = |old: &str, new: &str| {
        std::fs::write(&file, std::fs::read_to_string(&file).unwrap().replace(old, new)).unwrap()
    };
    edit("a (b)", "a (c)");
    capture(&[], &migration("CREATE TABLE a (b)"), FAILED, "the files and the command produce different schemas");
    edit("a (c)", "a (b b b,)");
    capture(&[], &migration("CREATE TABLE a (b)"), FAILED, "0001_2.sql fails on a fresh copy");
    capture(&[], &migration("CREATE TABLE a (d)"), FAILED, "was edited, and its migration 2 has changed");
    capture(&[], "SELECT * FROM schema_migrations", FAILED, "which the command no longer runs");
    assert!(std::fs::read_to_string(&file).unwrap().contains("a (b b b,)"));
}

#[test]
fn bytes_that_are_no_text_fail_a_capture_on_mariadb_or_mysql() {
    let script = r#"
import pymysql, sys
host, port, user, password, database = sys.argv[1:]
connection = pymysql.connect(host=host, port=int(port), user=user, password=password, database=database, autocommit=True)
for sql in (b"CREATE TABLE schema_migrations (version text)", b"CREATE TABLE salts (salt blob)",
            b"INSERT INTO salts VALUES (_binary'\xff\xfe')", b"INSERT INTO schema_migrations (version) VALUES ('1')"):
    connection.query(sql)
"#;
    let (folder, engine) = (tempfile::tempdir().unwrap(), lockstep_rehearsal::local_mysql::chosen());
    let mut command = std::process::Command::new(lockstep_tests::agent::program().unwrap());
    command.args(["change", "capture", "--migrate-is-safe", "--engine", engine.name()]).arg(folder.path());
    command.args(["--", &tool("python-frameworks/bin/python"), "-c", script]);
    command.args(["{host}", "{port}", "{user}", "{password}", "{database}"]);
    crate::project::check(&mut command, FAILED, "bytes that are not UTF-8");
}

const UNDECIDED: &str = "-- lockstep: undecided";

pub(crate) fn project(path: &str) -> String {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("capture").join(path).display().to_string()
}

/// `cargo xtask test` installs them.
pub(crate) fn tool(path: &str) -> String {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../target/tools").join(path).display().to_string()
}

/// A cluster of one node, and a folder for its SQL files.
struct Shop {
    engine: Engine,
    cluster: Cluster,
    folder: tempfile::TempDir,
}

impl Shop {
    async fn start(engine: Engine) -> Self {
        Self { engine, cluster: Cluster::start(engine, 1).await, folder: tempfile::tempdir().unwrap() }
    }

    async fn run(&self, line: &str, expected: i32) -> String {
        let folder = self.folder.path().display().to_string();
        let words = Vec::from_iter(line.split(' ').map(|word| if word == "FOLDER" { &folder } else { word }));
        let (code, said) = self.cluster.program(&words).await;
        assert_eq!(code, Some(expected), "{line}: {said}\n{:#?}", self.files());
        said
    }

    async fn capture(&self, command: &str, expected: i32) -> String {
        let is_script = ["sh ", "/usr/bin/ruby "].iter().any(|program| command.starts_with(program));
        let flag = if is_script { " --migrate-is-safe" } else { "" };
        self.run(&format!("change capture FOLDER{flag} -- {command}"), expected).await
    }

    /// Accepts all hazards.
    async fn prepare(&self, version: usize) {
        let (version, folder) = (version.to_string(), self.folder.path().display().to_string());
        let (_, said) = self.cluster.program(&["release", "prepare", "shop", &version, &folder]).await;
        let flags =
            said.lines().find_map(|line| line.split_once("to accept it, add: ")).map_or("", |(_, flags)| flags);
        self.run(format!("release prepare shop {version} FOLDER {flags}").trim_end(), 0).await;
    }

    /// Runs a command on the node's own database, as a role that may create tables.
    async fn on_node(&self, line: &str) {
        let url = url(self.engine, &self.cluster.shards.agent_dsn(&node(1)));
        let words = Vec::from_iter(line.split(' '));
        let ended = tokio::process::Command::new(words[0])
            .args(&words[1..])
            .env("DATABASE_URL", url)
            .output()
            .await
            .unwrap();
        assert!(ended.status.success(), "{line}: {}", String::from_utf8_lossy(&ended.stderr));
    }

    async fn execute(&self, sql: &str) {
        self.cluster.shards.connect(&node(1)).await.batch(sql).await.unwrap();
    }

    async fn texts(&self, query: &str) -> Vec<String> {
        let rows = self.cluster.shards.connect(&node(1)).await.query(query, &[]).await.unwrap();
        rows.concat().iter().filter_map(Value::as_text).map(str::to_owned).collect()
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(format!("{name}.sql"))
    }

    /// The texts by name.
    fn files(&self) -> BTreeMap<String, String> {
        let paths = std::fs::read_dir(self.folder.path()).unwrap().map(|entry| entry.unwrap().path());
        paths
            .map(|path| (path.file_stem().unwrap().display().to_string(), std::fs::read_to_string(path).unwrap()))
            .collect()
    }

    /// Replaces the line that asks for a decision.
    fn decide(&self, name: &str, decision: &str) {
        let text = &self.files()[name];
        let lines =
            Vec::from_iter(text.lines().map(|line| if line.starts_with(UNDECIDED) { decision } else { line }));
        std::fs::write(self.path(name), lines.join("\n")).unwrap();
    }
}
