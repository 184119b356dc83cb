//! `lockstep init` and the project file, used as a newcomer would.

use crate::project::{Shop, check};
use lockstep_core::Engine;
use lockstep_database::plain::{self, Value};
use lockstep_tests::agent::free_address;
use lockstep_tests::wait;
use std::fs;
use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt as _;
use std::process::{Command, Stdio};

const NODES: [&str; 3] = ["eu", "us", "asia"];

const GOOSE_TABLE: &str =
    "CREATE TABLE goose_db_version (id serial PRIMARY KEY, version_id bigint, is_applied boolean);
    INSERT INTO goose_db_version (version_id, is_applied) VALUES (0, TRUE), (1, TRUE)";

/// goose has applied the first file. The second only changes rows, so no comparison of schemas could tell that it is pending.
async fn goose_project(engine: Engine) -> Shop {
    let shop = Shop::new(engine, &NODES).await;
    shop.sql(&NODES, &GOOSE_TABLE.replace("serial", if engine == Engine::Sqlite { "integer" } else { "serial" }))
        .await;
    if engine == Engine::Postgres {
        shop.sql(&NODES, "ALTER TABLE goose_db_version OWNER TO shop_owner").await;
    }
    let users = "-- +goose Up\nCREATE TABLE users (id bigint PRIMARY KEY, name text NOT NULL, mail text);";
    shop.write("db/migrations/0001_users.sql", users);
    shop.write(
        "db/migrations/0002_admin.sql",
        "-- +goose Up\nINSERT INTO users (id, name) VALUES (100, 'admin');",
    );
    shop
}

async fn release_with_only_a_version(shop: &Shop) {
    assert_eq!(shop.changes(), "0001_users");
    shop.run("release prepare 2 --no-rehearsal", 0, "shop 2 may start");
    shop.run("release deployed 2", 0, "release shop 2 deployed");
    shop.run("release finish 2", 0, "shop 2 is finished");
    for node in NODES {
        let sql = "SELECT count(*) FROM users, goose_db_version WHERE name = 'admin' AND version_id = 2";
        assert_eq!(
            shop.shards.connect(node).await.query(sql, &[]).await.unwrap(),
            [[Value::Integer(1)]],
            "{node}"
        );
    }
}

#[tokio::test]
async fn from_urls_to_a_release_on_postgresql() {
    let mut shop = goose_project(Engine::Postgres).await;
    shop.sql(&["eu"], "CREATE ROLE newcomer LOGIN").await;
    shop.sql(&NODES, "DROP SCHEMA lockstep").await;
    shop.urls =
        shop.urls.iter().map(|url| url.replace("user=lockstep", "user=newcomer password=hunter2")).collect();
    let administrator = shop.shards.dsn("postgres");

    let output = shop.refuses(&[], 6, "GRANT shop_owner TO newcomer;");
    assert!(
        output.contains("CREATE SCHEMA lockstep AUTHORIZATION newcomer;") && !output.contains("hunter2"),
        "{output}"
    );
    shop.refuses(
        &["--admin-url", &administrator.replace("127.0.0.1", "localhost")],
        2,
        "no --admin-url is a valid URL",
    );
    shop.sql(&["us"], "ALTER TABLE users OWNER TO postgres").await;
    shop.refuses(&["--admin-url", &administrator], 6, "a superuser owns tables");
    shop.sql(&["us"], "ALTER TABLE users OWNER TO shop_owner").await;

    let output = shop.init(&["--admin-url", &administrator, "--release", "1"], 0, "lists 1 of the 2 migrations");
    assert!(output.contains("ON TABLES TO shop_app") && !output.contains("hunter2"), "{output}");
    assert!(!shop.read("lockstep.toml").contains("hunter2") && shop.read(".lockstep/eu.dsn").contains("hunter2"));
    release_with_only_a_version(&shop).await;

    // The owner can use a table that the agent creates.
    let agent = plain::connect(Engine::Postgres, &shop.urls[0]).await.unwrap();
    agent.batch("CREATE TABLE later (id serial)").await.unwrap();
    shop.sql(&["eu"], "SET ROLE shop_owner; INSERT INTO later DEFAULT VALUES").await;
}

#[tokio::test]
async fn from_urls_to_a_release_with_a_schema_for_each_tenant() {
    let shop = goose_project(Engine::Postgres).await;
    let flags = ["--template-schema", "tenant_template", "--release", "1"];
    shop.refuses(&flags, 1, "schema tenant_template does not exist");
    for node in NODES {
        for schema in ["tenant_template".to_owned(), format!("customer_in_{node}")] {
            let create = format!(
                "CREATE SCHEMA {schema} AUTHORIZATION shop_owner; SET ROLE shop_owner; SET search_path = {schema}"
            );
            shop.sql(
                &[node],
                &format!("{create}; CREATE TABLE users (LIKE public.users INCLUDING ALL); {GOOSE_TABLE}"),
            )
            .await;
        }
    }
    shop.init(&["--template-schema", "public"], 2, "such as tenant_template");
    shop.init(&flags, 0, "marked as applied");
    shop.init(&["--template-schema", "other_template"], 7, "another value for `database.template_schema`");
    let are_active = async || {
        Some(shop.run("node list", 0, ""))
            .filter(|nodes| nodes.matches(" active ").count() != 6)
            .map_or(Ok(()), Err)
    };
    wait::until("all tenants are active", are_active).await;
    shop.run("release prepare 2 --no-rehearsal", 0, "shop 2 may start");
    let applied = "SELECT max(version_id) FROM customer_in_us.goose_db_version UNION ALL SELECT max(version_id) FROM goose_db_version";
    assert_eq!(
        shop.shards.connect("us").await.query(applied, &[]).await.unwrap().concat(),
        [Value::Integer(2), Value::Integer(1)]
    );
}

#[tokio::test]
async fn from_urls_to_a_release_on_mariadb() {
    let shop = goose_project(Engine::Mariadb).await;
    shop.sql(&["eu"], "REVOKE PROCESS ON *.* FROM lockstep@'127.0.0.1'").await;
    shop.refuses(&[], 6, "GRANT PROCESS ON *.* TO `lockstep`@`127.0.0.1`;");
    shop.sql(&["eu"], "REVOKE ALL ON us.* FROM lockstep@'127.0.0.1'").await;
    shop.refuses(&[], 6, "GRANT ALL ON `us`.* TO `lockstep`@`127.0.0.1`;");
    let output =
        shop.init(&["--admin-url", &shop.shards.dsn("mysql"), "--release", "1"], 0, "lists 1 of the 2 migrations");
    assert!(
        output.contains("eu, us, asia: binlog_format is MIXED") && !output.contains("may not create triggers"),
        "{output}"
    );
    assert!(!shop.read(".lockstep/agent.toml").contains("by_log"));
    release_with_only_a_version(&shop).await;
}

#[tokio::test]
async fn copies_follow_the_log_while_every_node_allows_it_on_mariadb_or_mysql() {
    let mut shop = Shop::new(lockstep_rehearsal::local_mysql::chosen(), &["eu", "us"]).await;
    shop.shards.let_agent_read_log("eu").await;
    let other = "CREATE USER other@'127.0.0.1'; GRANT ALL ON us.* TO other@'127.0.0.1';
        GRANT PROCESS, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO other@'127.0.0.1';
        GRANT SELECT ON performance_schema.* TO other@'127.0.0.1'; SET GLOBAL log_bin_trust_function_creators = 0";
    shop.sql(&["us"], other).await;
    shop.urls[1] = shop.urls[1].replace("//lockstep@", "//other@");
    shop.init(&[], 0, "SET GLOBAL log_bin_trust_function_creators = 1");
    shop.run("cluster invite asia 127.0.0.1 --quiet", 0, "by_log = true");

    shop.write("migrations/1_copy.sql", "-- lockstep: copy\nALTER TABLE users FORCE");
    shop.run("change plan migrations -v", 0, "lockstep.swap_copy");
    shop.sql(&["us"], "REVOKE REPLICATION SLAVE ON *.* FROM other@'127.0.0.1'").await;
    let said = shop.run("change plan migrations -v", 0, "binary log: on us, the agent may not read");
    assert!(said.contains("CREATE TRIGGER"), "{said}");
}

/// As `checksum_with` in sqlx-core 0.9.0.
#[tokio::test]
async fn a_checksum_lacks_the_characters_that_sqlx_ignores() {
    let shop = Shop::new(Engine::Sqlite, &["eu"]).await;
    shop.sql(
        &["eu"],
        "CREATE TABLE _sqlx_migrations (version bigint, description, success, checksum, execution_time)",
    )
    .await;
    shop.init(&[], 0, "the agent runs on");
    shop.write("migrations/1_a.sql", "CREATE TABLE a (b int);\r\n");
    shop.write("sqlx.toml", "migrate.ignored-chars = ['ab']");
    shop.run("release prepare 2 --no-rehearsal", 2, "sqlx.toml");
    shop.write("sqlx.toml", r#"migrate.ignored-chars = [" ", "\r"]"#);
    shop.run("release prepare 2 --no-rehearsal", 0, "may start");
    let query = "SELECT substr(hex(checksum), 1, 16) FROM _sqlx_migrations";
    assert_eq!(
        shop.shards.connect("eu").await.query(query, &[]).await.unwrap(),
        [[Value::from("7226EAB9D882BAAB")]]
    );
}

#[tokio::test]
async fn repeating_init_starts_the_agent_and_changes_nothing_else() {
    let mut shop = goose_project(Engine::Sqlite).await;
    shop.init(&["--release", "1"], 0, "release shop 1 is recorded as deployed");
    for (path, expected) in [(".lockstep", 0o700), (".lockstep/eu.dsn", 0o600), (".lockstep/agent.toml", 0o600)] {
        assert_eq!(shop.root.join(path).metadata().unwrap().permissions().mode() & 0o777, expected, "{path}");
    }
    let git = |line: &str| check(Command::new("git").current_dir(&shop.root).args(line.split(' ')), 0, "");
    git("init --quiet");
    assert_eq!(git("status --porcelain"), "?? .dockerignore\n?? db/\n?? lockstep.toml\n");
    release_with_only_a_version(&shop).await;

    let files = || ["lockstep.toml", ".lockstep/agent.toml", ".lockstep/agent.pid"].map(|path| shop.read(path));
    let (before, changes) = (files(), shop.changes());
    shop.init(&["--release", "1"], 0, "no change: shop already has a deployed release");
    shop.init(&["--app", "desk"], 7, "another value for `app`");
    shop.init(&["--ignore", "users"], 7, "another value for `drift.ignore`");
    shop.init(&["--listen-client", &free_address().unwrap().to_string()], 7, "another value for `listen.client`");
    assert_eq!((files(), shop.changes()), (before, changes.clone()));
    shop.urls.pop();
    shop.init(&[], 7, "has other databases");

    shop.kill_agent();
    let has_ended = async || shop.addresses.iter().try_for_each(|address| TcpListener::bind(address).map(drop));
    wait::until("the agent has ended", has_ended).await;
    let squatter = TcpListener::bind(shop.addresses[1]).unwrap();
    shop.run("init", 1, "the agent has ended");
    drop(squatter);
    shop.run("init", 0, "the agent runs on");
    assert_eq!(shop.changes(), changes);

    // As in a fresh clone.
    shop.kill_agent();
    wait::until("the agent has ended", has_ended).await;
    fs::remove_dir_all(shop.root.join(".lockstep")).unwrap();
    shop.refuses(&[], 7, "is already node eu of cluster");
}

#[tokio::test]
async fn bad_input_is_named_and_changes_nothing() {
    let shop = goose_project(Engine::Sqlite).await;
    shop.run("init", 2, "name the databases");
    assert!(!shop.refuses(&["oracle://u:hunter2@db"], 2, "URL 4 must begin with").contains("hunter2"));
    shop.refuses(&["missing.db"], 2, "URL 4 is neither");
    shop.refuses(&[&shop.urls[0]], 2, "is named twice");
    shop.refuses(&[&format!("postgres://u@{}/shop", free_address().unwrap())], 2, "a cluster has one engine");
    shop.refuses(&["--app", "my shop"], 2, "1 to 63 letters");
    shop.refuses(&["--listen-peer", "127.0.0.1:0"], 2, "--listen-peer needs the address");
    shop.refuses(&["--listen-peer", &shop.addresses[0].to_string()], 2, "the agent cannot listen on");

    shop.write("lockstep.toml", "name = 'shard-1'");
    shop.refuses(&[], 7, "has no table [project]");
    shop.run("release deployed 2", 2, "name the application and its version");
    fs::remove_file(shop.root.join("lockstep.toml")).unwrap();

    shop.sql(&["eu"], "CREATE INDEX try_1 ON users (mail)").await;
    shop.refuses(&[], 7, "eu differs from us:\n    index try_1 of users is not expected");
    let ignore = ["--ignore", "users.try_*"];
    shop.sql(&["asia"], "INSERT INTO goose_db_version (version_id, is_applied) VALUES (2, TRUE)").await;
    shop.refuses(&ignore, 7, "goose_db_version lists different migrations on asia and eu: 2");
    shop.sql(&["asia"], "INSERT INTO goose_db_version (version_id, is_applied) VALUES (2, FALSE)").await;
    shop.sql(&NODES, "CREATE TABLE schema_migrations (version bigint, dirty boolean)").await;
    shop.sql(&NODES, "INSERT INTO schema_migrations VALUES (7, TRUE)").await;
    shop.refuses(&ignore, 7, "migration 7 has failed");
    shop.sql(&NODES, "DROP TABLE schema_migrations").await;
    fs::set_permissions(&shop.urls[2], fs::Permissions::from_mode(0o444)).unwrap();
    shop.refuses(&ignore, 6, "may not write");
    fs::set_permissions(&shop.urls[2], fs::Permissions::from_mode(0o644)).unwrap();

    shop.init(&ignore, 0, "they have the same schema");
}

#[tokio::test]
async fn only_a_person_rules_out_writes_by_position() {
    let shop = Shop::new(Engine::Postgres, &["eu"]).await;
    shop.sql(&["eu"], "ALTER TABLE users ADD age int, ADD visits int").await;
    shop.write("prisma/schema.prisma", "");
    shop.init(&["--release", "1"], 0, "");
    let project = shop.read("lockstep.toml");
    assert!(!project.contains("names_columns"), "{project}");

    shop.write("migrations/0001_age.sql", "ALTER TABLE users ALTER age TYPE bigint;");
    let asks = |driver: &str, expected: &str| {
        shop.write("lockstep.toml", &format!("{project}{driver}\n"));
        let said = shop.run("release prepare 2 --no-rehearsal", 8, expected);
        said.lines().any(|line| line.contains("to accept it") && line.contains("two_forms"))
    };
    assert!(asks("", ""));
    assert!(asks("names_columns = true", "`init` may have guessed it"));
    assert!(!asks("names_columns = true\nconfirmed = true", ""));
}

#[tokio::test]
async fn the_agents_secrets_are_left_out_of_images() {
    let mut shop = Shop::new(Engine::Sqlite, &["eu"]).await;
    shop.write(".dockerignore", "**/.lockstep\n!service");
    shop.write("service/.containerignore", "");
    shop.write("deploy/web.Dockerfile.dockerignore", "*.log\n");
    shop.root = shop.root.join("service");
    let files = [".dockerignore", ".containerignore", "../.dockerignore", "../deploy/web.Dockerfile.dockerignore"];

    shop.init(&[], 0, "added .lockstep to .dockerignore");
    let texts = files.map(|file| shop.read(file));
    assert!(texts.iter().all(|text| text.ends_with("\n**/.lockstep\n")), "{texts:?}");
    assert!(texts[2].starts_with("**/.lockstep\n!service\n#"), "{texts:?}");

    fs::remove_file(shop.root.join(files[0])).unwrap();
    shop.run("init", 0, "added .lockstep to .dockerignore");
    assert_eq!(files.map(|file| shop.read(file)), texts);
}

#[tokio::test]
async fn the_project_file_gives_defaults_and_flags_win() {
    let shop = Shop::new(Engine::Sqlite, &["eu"]).await;
    shop.write("manage.py", "");
    shop.init(&[], 0, "lockstep change capture");
    let project = shop.read("lockstep.toml");
    assert!(
        project.contains("folder = \"sql-migrations\"") && project.contains("\"manage.py\", \"migrate\"]"),
        "{project}"
    );

    shop.run("release add 1 --migrations sql-migrations", 0, "release shop 1 added");
    shop.run("release prepare 1", 0, "shop 1 may start");
    shop.write("sql-migrations/0001_tags.sql", "CREATE TABLE tags (id integer PRIMARY KEY);");
    shop.write("src/deep/file", "");
    let mut below = shop.command();
    check(below.current_dir(shop.root.join("src/deep")).args(["release", "prepare", "2"]), 0, "shop 2 may start");
    assert_eq!(shop.changes(), "upgrade-0001_tags");
    fs::remove_dir(shop.root.join(".git")).unwrap();
    check(&mut below, 2, "name the application and its version");
    shop.run("release check 2", 0, "shop 2 may start");
    shop.run("release prepare desk 7 sql-migrations", 0, "desk 7 may start");
    shop.run("release prepare 3 sql-migrations", 2, "names the folder of the application 3");
    shop.run("release deployed shop", 2, "shop is the application");

    shop.write(
        "sql-migrations/0002_tag.sql",
        "-- lockstep: revert DELETE FROM tags\nINSERT INTO tags VALUES (1);",
    );
    shop.run("release prepare 3", 8, "--allow revert_by_hand");
    shop.write("lockstep.toml", &project.replace("[project]\n", "[project]\nallow = ['revert_by_hand']\n"));
    shop.run("release prepare 3", 0, "shop 3 may start");
    fs::remove_dir_all(shop.root.join("sql-migrations")).unwrap();
    shop.run("release prepare 3", 2, "cannot read");

    // The agent's token is only for its own address. Here the same agent stands in for another cluster.
    let other = format!("localhost:{}", shop.addresses[0].port());
    shop.run(&format!("change list --endpoint {other}"), 6, "use another token");
    check(shop.command().env("LOCKSTEP_ENDPOINTS", &other).args(["change", "list"]), 6, "use another token");
    shop.write(".lockstep/agent.toml", "name = 'eu");
    shop.run("change list", 6, "agent.toml is not valid");
}

#[tokio::test]
async fn a_job_inherits_no_token() {
    let shop = Shop::new(Engine::Sqlite, &["eu"]).await;
    shop.init(&[], 0, "the agent runs on");
    shop.write("migrations/1_fill.sql", "-- lockstep: job fill\n");
    shop.run("release prepare 2 --allow job", 4, "waits for job fill");

    let token = shop.read(".lockstep/data/admin-token");
    let mut job = shop.command();
    job.envs(["LOCKSTEP_TOKEN", "LOCKSTEP_OPERATOR_TOKEN"].map(|name| (name, token.trim())));
    check(
        job.args(["change", "job", "fill", "--", "sh", "-c", "! env | grep -q '^LOCKSTEP_.*TOKEN'"]),
        0,
        "is done",
    );
}

#[tokio::test]
async fn another_agent_joins_with_an_invitation() {
    let mut shop = Shop::new(Engine::Sqlite, &["eu", "us"]).await;
    let second = shop.urls.pop().unwrap();
    shop.init(&[], 0, "the agent runs on");
    shop.run("cluster invite eu 127.0.0.1", 7, "already has an agent or node eu");
    shop.run("cluster invite us 127.0.0.1:7401", 2, "leave out the port");
    shop.run("cluster invite us us.invalid", 1, "us.invalid cannot reach the agent at 127.0.0.1");

    shop.write("other/agent.toml", &shop.run("cluster invite us 127.0.0.1 --quiet", 0, "join_token"));
    shop.write("other/dsn", &second);
    let mut agent = tokio::process::Command::from(shop.command());
    agent.args(["agent", "--config", "other/agent.toml", "--data-dir", "data"]).stderr(Stdio::null());
    for key in ["client", "peer", "management"] {
        agent.arg(format!("--listen-{key}={}", free_address().unwrap()));
    }
    let _agent = agent.kill_on_drop(true).spawn().unwrap();
    wait::until("us is active", async || {
        let output = shop.command().args(["node", "list"]).output().unwrap();
        let nodes = String::from_utf8_lossy(&output.stdout).into_owned();
        let is_active = nodes.lines().any(|line| line.split_whitespace().take(2).eq(["us", "active"]));
        if is_active { Ok(()) } else { Err(nodes) }
    })
    .await;
}

/// A tool's table with its rows, the files of the folder, and the changes that `change baseline` marks.
const TOOLS: [(&str, &str, &str); 9] = [
    (
        "_prisma_migrations (migration_name text, finished_at text, rolled_back_at text); \
         INSERT INTO _prisma_migrations VALUES ('11_a', 'then', NULL), ('12_b', NULL, 'then'), ('13_c', 'then', NULL)",
        "11_a/migration.sql 12_b/migration.sql 13_c/migration.sql",
        "11_a 13_c",
    ),
    (
        // The checksum of an empty file is 0.
        "flyway_schema_history (installed_rank int, version text, type text, script text, checksum int, success boolean); \
         INSERT INTO flyway_schema_history VALUES (1, '2.1', 'BASELINE', '', NULL, TRUE), (2, '2.10', 'SQL', '', 5, TRUE), \
         (3, '2.11', 'SQL', '', 5, TRUE), (4, '2.11', 'UNDO_SQL', '', 5, TRUE), (5, NULL, 'SQL', 'R__same.sql', 0, TRUE), \
         (6, NULL, 'SQL', 'R__edited.sql', 0, TRUE), (7, NULL, 'SQL', 'R__edited.sql', 5, TRUE)",
        "V2__a.sql V2.2__b.sql V2_10__c.sql V2.11__d.sql R__same.sql R__edited.sql",
        "V2__a V2_10__c repeatable-same-e3b0c442",
    ),
    (
        "schema_migrations (version bigint, dirty boolean); INSERT INTO schema_migrations VALUES (32, FALSE)",
        "031_a.up.sql 032_b.up.sql 033_c.up.sql",
        "031_a 032_b",
    ),
    (
        "schema_migrations (version text); INSERT INTO schema_migrations VALUES ('042')",
        "041_a.sql 042_b.sql",
        "042_b",
    ),
    (
        "_sqlx_migrations (version bigint, success boolean); INSERT INTO _sqlx_migrations VALUES (51, TRUE)",
        "51_a.sql 52_b.sql",
        "51_a",
    ),
    (
        "__diesel_schema_migrations (version text); INSERT INTO __diesel_schema_migrations VALUES ('20260101120000000a')",
        "2026-01-01-120000-000a_a/up.sql 2026-01-02-120000_b/up.sql",
        "2026-01-01-120000-000a_a",
    ),
    (
        "__drizzle_migrations (created_at numeric); INSERT INTO __drizzle_migrations VALUES (1700000000000)",
        "0000_a.sql 0001_b.sql meta/_journal.json",
        "0000_a",
    ),
    (
        // drizzle-orm 1.0.0-rc.6, before and after it has updated its table.
        "__drizzle_migrations (created_at numeric); INSERT INTO __drizzle_migrations VALUES (1700000000123)",
        "20231114221320_d/migration.sql 20231114221321_e/migration.sql",
        "20231114221320_d",
    ),
    (
        "__drizzle_migrations (created_at numeric, name text); INSERT INTO __drizzle_migrations VALUES (1767225600000, '20260101000000_g')",
        "20260101000000_f/migration.sql 20260101000000_g/migration.sql",
        "20260101000000_g",
    ),
];

const JOURNAL: &str = r#"{"entries": [{"idx": 0, "when": 1700000000000, "tag": "0000_a"}, {"idx": 1, "when": 1700000000001, "tag": "0001_b"}]}"#;

#[tokio::test]
async fn baseline_marks_what_the_tools_table_lists() {
    let shop = Shop::new(Engine::Sqlite, &["eu"]).await;
    shop.write("migrations/0001_first.sql", "-- first");
    let tools = ["_prisma_migrations", "flyway_schema_history", "schema_migrations", "_sqlx_migrations", "__d*"];
    shop.init(&tools.map(|table| ["--ignore", table]).concat(), 0, "lockstep change baseline");
    assert_eq!(shop.changes(), "", "without a tool's table, init does not guess");
    shop.run("change baseline", 0, "0001_first settled");

    for ((table, files, expected), number) in TOOLS.into_iter().zip(1..) {
        shop.sql(&["eu"], &format!("CREATE TABLE {table}")).await;
        for file in files.split(' ') {
            let text = match file {
                "meta/_journal.json" => JOURNAL.to_owned(),
                _ if file.starts_with("R__") => String::new(),
                _ => format!("-- migrate:up\n-- {file}"),
            };
            shop.write(&format!("{number}/{file}"), &text);
        }
        let (name, before) = (table.split(' ').next().unwrap(), shop.changes());
        shop.run(&format!("change baseline {number}"), 0, &format!("{name} lists"));
        assert_eq!(shop.changes(), format!("{before} {expected}"));
        shop.sql(&["eu"], &format!("DROP TABLE {name}")).await;
    }

    shop.sql(&["eu"], "CREATE TABLE _sqlx_migrations (version bigint, success boolean)").await;
    shop.write("other/61_a.sql", "-- other");
    shop.run("change baseline other", 0, "lists none of these migrations");
    shop.sql(&["eu"], "INSERT INTO _sqlx_migrations VALUES (51, TRUE), (52, FALSE)").await;
    shop.run("change baseline 5", 7, "migration 52 has failed");
    shop.run("change baseline 5 --to 52_b", 0, "52_b settled");
}
