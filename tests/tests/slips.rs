//! What happens to every team in its first weeks, and the way out that the messages offer.

use crate::capture::{project, tool};
use crate::project::{Shop, check};
use lockstep_core::Engine;
use lockstep_tests::shard::url;
use lockstep_tests::wait;
use std::fs;
use std::process::Stdio;
use tokio::io::AsyncWriteExt as _;
use tokio::process::Command;

const ALLOW: &str = "--allow prepared_select_all,two_forms,insert_of_both_names,approval";

fn prepare(shop: &Shop, version: u32) {
    shop.accepting(&format!("release prepare {version} --retention 1h"), 0);
}

#[tokio::test]
async fn a_forgotten_capture_stops_the_release_and_a_fresh_clone_can_make_it() {
    for engine in [Engine::Sqlite, Engine::Postgres] {
        let mut shop = Shop::new(engine, &["eu"]).await;
        let (python, manage) = (tool("python-frameworks/bin/python"), project("django/manage.py"));
        shop.variables = vec![("MIGRATIONS", "1".to_owned())];
        let mut migrate = std::process::Command::new(&python);
        migrate.args([&manage, "migrate"]).env("MIGRATIONS", "1").env("DATABASE_URL", url(engine, &shop.urls[0]));
        check(&mut migrate, 0, "Applying shop.0001_initial");
        shop.init(&["--release", "1", "--", &python, &manage, "migrate"], 0, "wrote lockstep-schema.sql");
        assert!(!shop.read("lockstep-schema.sql").contains("@Example.org"), "it has no rows of users");

        shop.variables = vec![("MIGRATIONS", "2".to_owned())];
        shop.run("release prepare 2", 2, "has no file for shop.0002_orders");
        let clone = shop.root.with_file_name("clone");
        fs::create_dir_all(clone.join(".git")).unwrap();
        for file in ["lockstep.toml", "lockstep-schema.sql"] {
            fs::copy(shop.root.join(file), clone.join(file)).unwrap();
        }
        check(shop.command().current_dir(&clone).args(["change", "capture"]), 0, "0001_shop_0002_orders.sql");
        fs::remove_dir_all(shop.root.join("sql-migrations")).unwrap();
        fs::rename(clone.join("sql-migrations"), shop.root.join("sql-migrations")).unwrap();
        shop.run("change capture --check", 0, "up to date");
        shop.run("change plan", 0, "0001_shop_0002_orders");
        prepare(&shop, 2);

        // Another branch has given its file the same number.
        shop.variables = vec![("MIGRATIONS", "3".to_owned())];
        shop.run("change capture", 0, "0003_shop_0003_notes.sql");
        let folder = shop.root.join("sql-migrations");
        let text = shop.read("sql-migrations/0003_shop_0003_notes.sql") + "-- edited\n";
        fs::remove_file(folder.join("0003_shop_0003_notes.sql")).unwrap();
        shop.write("sql-migrations/0001_a.sql", &text);
        shop.run("change capture --check", 1, "out of date");
        shop.run("change capture", 0, "renumbered 0001_a.sql");
        assert_eq!(shop.read("sql-migrations/0003_a.sql"), text);
        assert_eq!(fs::read_dir(folder).unwrap().count(), 3);

        shop.variables.clear();
        shop.run("release prepare 3 --no-rehearsal", 2, "cannot tell whether all migrations are captured");
    }
}

#[tokio::test]
async fn a_migration_that_somebody_has_run_before_its_capture_is_noticed_and_reaches_the_other_tenant() {
    let mut shop = Shop::new(Engine::Postgres, &["eu"]).await;
    shop.shards.create("tenant_us", 3).await;
    let (python, manage) = (tool("python-frameworks/bin/python"), project("django/manage.py"));
    let migrate = |shop: &Shop, node: &str, release: &str| {
        let mut migrate = std::process::Command::new(&python);
        migrate.args([&manage, "migrate"]).env("APP", "notes").env("MIGRATIONS", release);
        check(migrate.env("DATABASE_URL", url(Engine::Postgres, &shop.shards.agent_dsn(node))), 0, "");
    };
    ["eu", "tenant_us"].into_iter().for_each(|node| migrate(&shop, node, "1"));
    shop.variables = vec![("APP", "notes".to_owned()), ("MIGRATIONS", "2".to_owned())];
    shop.init(&["--release", "1", "--", &python, &manage, "migrate"], 0, "");
    shop.stop_agent().await;
    let settings = shop.read(".lockstep/agent.toml").replace("[[database]]", "[[database]]\ntenants = 'tenant_*'");
    shop.write(".lockstep/agent.toml", &settings);
    shop.init(&[], 0, "");
    let has_joined = async || {
        Some(shop.run("node list", 0, "")).filter(|list| list.matches("active").count() < 2).map_or(Ok(()), Err)
    };
    wait::until("the tenant has joined", has_joined).await;

    migrate(&shop, "eu", "2");
    shop.run("release prepare 2", 2, "has no file for notes.0002_heading");
    shop.run("change capture", 0, "0001_notes_0002_heading.sql");
    assert!(shop.accepting("release prepare 2", 0)[0].contains("the framework has applied"));
    shop.sql(&["tenant_us"], "SELECT title, heading, stars FROM notes_note").await;
}

#[tokio::test]
async fn a_finished_release_gives_way_only_by_its_own_decision() {
    let shop = Shop::new(Engine::Postgres, &["eu"]).await;
    shop.init(&["--release", "1"], 0, "");
    shop.run("connection ignore --user postgres --reason test", 0, "");
    shop.write("migrations/1_email.sql", "ALTER TABLE users RENAME mail TO email");
    prepare(&shop, 2);
    shop.run("release deployed 2", 0, "");
    shop.write("migrations/2_index.sql", "CREATE INDEX by_email ON users (email)");
    let said = shop.run("release prepare 3 --allow ends_retention", 4, "has not settled yet");
    assert!(!said.contains("ends_retention"), "release 1 is kept: {said}");

    shop.run("release finish 2 --old-release-stopped", 0, "");
    let said =
        shop.run(&format!("release prepare 3 --yes {ALLOW}"), 4, "to accept it, add: --allow ends_retention");
    assert!(
        said.contains("drops column public.users.mail") && said.contains("repeat this command after 20"),
        "{said}"
    );
    shop.sql(&["eu"], "SELECT mail FROM users").await;
    shop.run("release prepare 3 --allow ends_retention", 0, "shop 3 may start");
    shop.sql(&["eu"], "DROP INDEX by_email").await;
}

/// The files of the next release use what the earlier one has renamed, converted and dropped.
async fn a_retention_ends_only_for_a_plan_that_has_passed(engine: Engine) {
    let shop = Shop::new(engine, &["eu"]).await;
    shop.sql(&["eu"], "ALTER TABLE users ADD fax integer; ALTER TABLE users ADD visits integer").await;
    shop.init(&["--release", "1"], 0, "");
    for user in ["postgres", "root"] {
        shop.run(&format!("connection ignore --user {user} --reason test"), 0, "");
    }
    let convert = match engine {
        Engine::Postgres => "ALTER TABLE users ALTER visits TYPE bigint;",
        Engine::Sqlite => "",
        _ => "ALTER TABLE users MODIFY visits bigint;",
    };
    let sql =
        format!("ALTER TABLE users RENAME COLUMN mail TO email; ALTER TABLE users DROP COLUMN fax; {convert}");
    shop.write("migrations/1_email.sql", &sql);
    prepare(&shop, 2);
    shop.run("release deployed 2", 0, "");
    shop.run("release finish 2 --old-release-stopped", 0, "");

    // Only a server knows that there is no such function.
    let rename = "ALTER TABLE users RENAME COLUMN email TO address;";
    let fails = match engine {
        Engine::Postgres | Engine::Sqlite => "UPDATE users SET name = no_such_function(name)",
        _ => "CREATE VIEW broken AS SELECT no_such_function(1) AS a",
    };
    shop.write("migrations/2_next.sql", &format!("{rename} {fails};"));
    let said = shop.accepting("release prepare 3 --allow ends_retention", 1).concat();
    assert!(said.contains("fails on an empty copy") && said.contains("no_such_function"), "{said}");
    // A query would hold up the drop, where the server keeps statistics.
    shop.sql(&["eu"], "EXPLAIN SELECT mail, fax FROM users").await;

    shop.write("migrations/2_next.sql", rename);
    shop.accepting("release prepare 3 --allow ends_retention", 0);
    shop.sql(&["eu"], "SELECT address FROM users; ALTER TABLE users ADD mail text").await;
}

#[tokio::test]
async fn a_retention_ends_only_for_a_plan_that_has_passed_on_postgres() {
    a_retention_ends_only_for_a_plan_that_has_passed(Engine::Postgres).await;
}

#[tokio::test]
async fn a_retention_ends_only_for_a_plan_that_has_passed_on_sqlite() {
    a_retention_ends_only_for_a_plan_that_has_passed(Engine::Sqlite).await;
}

#[tokio::test]
async fn a_retention_ends_only_for_a_plan_that_has_passed_on_mariadb_or_mysql() {
    a_retention_ends_only_for_a_plan_that_has_passed(lockstep_rehearsal::local_mysql::chosen()).await;
}

#[tokio::test]
async fn a_finish_that_a_rollback_overtakes_fails_and_retires_nothing() {
    let shop = Shop::new(Engine::Postgres, &["eu"]).await;
    shop.init(&["--release", "1", "--user", "shop_app"], 0, "");
    shop.run("connection ignore --user postgres --reason test", 0, "");
    shop.write("migrations/1_email.sql", "ALTER TABLE users RENAME mail TO email");
    prepare(&shop, 2);
    shop.run("release deployed 2", 0, "");

    // The finish has looked at the release, and waits for an answer.
    let mut finish = Command::new("script");
    let lockstep = shop.command();
    finish.args(["--quiet", "--flush", "--return", "--command", "\"$PROGRAM\" release finish 2", "/dev/null"]);
    finish.envs(lockstep.get_envs().filter_map(|(name, value)| Some((name, value?))));
    finish.env("PROGRAM", lockstep.get_program()).env("SHELL", "/bin/sh").current_dir(&shop.root);
    let screen = fs::File::create(shop.root.join("screen")).unwrap();
    let mut finish = finish.stdin(Stdio::piped()).stdout(screen).kill_on_drop(true).spawn().unwrap();
    wait::until("the question", async || shop.read("screen").contains("stopped everywhere").ok_or("none")).await;

    shop.run("release rollback 2 --yes --reason slow", 4, "is not complete");
    let mut keyboard = finish.stdin.take().unwrap();
    keyboard.write_all(b"y\n").await.unwrap();
    assert_eq!(finish.wait().await.unwrap().code(), Some(1), "{}", shop.read("screen"));
    assert!(shop.read("screen").contains("which does not go on"), "{}", shop.read("screen"));
    assert!(!shop.run("release list --all", 0, "shop 1").contains("retired"));
}

#[tokio::test]
async fn a_whole_history_is_not_called_safe() {
    let shop = Shop::new(Engine::Sqlite, &[]).await;
    let create = "CREATE TABLE users (id int PRIMARY KEY, fax text, visits int);";
    shop.write("sql/1_users.sql", create);
    shop.write("sql/2_last.sql", "ALTER TABLE users DROP fax; ALTER TABLE users ALTER visits TYPE bigint;");
    for files in ["sql", "sql/1_users.sql sql/2_last.sql"] {
        shop.run(
            &format!("change plan {files} --engine postgres --as-upgrade"),
            2,
            "which of these files are new",
        );
    }
    let plan = "change plan --engine postgres --as-upgrade --detailed-exit-code --schema schema.sql";
    shop.write("schema.sql", create);
    shop.run(&format!("{plan} sql/2_last.sql"), 8, "needs a decision");
    shop.write("schema.sql", "");
    shop.run(&format!("{plan} sql"), 0, "");
}

#[tokio::test]
async fn a_plan_and_a_release_have_the_same_limits_and_offer_what_works() {
    let shop = Shop::new(Engine::Postgres, &["eu"]).await;
    let list = |count: usize, text: &str, separator: &str| {
        Vec::from_iter((0..count).map(|number| text.replace('#', &number.to_string()))).join(separator)
    };
    shop.sql(&["eu"], &format!("ALTER TABLE users {}", list(50, "ADD c# int", ", "))).await;
    shop.init(&[], 0, "");
    let refusal = |expected: &str| {
        shop.run("change plan --as-upgrade", 2, expected);
        shop.run("release prepare 2", 2, expected)
    };

    shop.write("migrations/0000_a.sql", &format!("ALTER TABLE users {}", list(50, "ALTER c# TYPE bigint", ", ")));
    let said = refusal("the limit is 960 KiB");
    assert!(said.contains("--as-written") && !said.contains("rows"), "{said}");

    let row = format!("(#, '{}')", "x".repeat(1_000));
    let load = format!("CREATE TABLE rows (id int, a text); INSERT INTO rows VALUES {}", list(1_000, &row, ", "));
    shop.write("migrations/0000_a.sql", &load);
    let said = refusal("the limit is 960 KiB");
    assert!(said.contains("with a job") && !said.contains("--as-written"), "{said}");

    for number in 0..1_800 {
        shop.write(&format!("migrations/{number:04}_a.sql"), &format!("CREATE TABLE t{number} (id int)"));
    }
    let said = refusal("1800 files are pending, and an upgrade may have 1000");
    assert!(said.contains("several releases") && !said.contains("--as-written"), "{said}");
}

#[tokio::test]
async fn a_release_rolls_back_to_one_that_was_declared_later() {
    let shop = Shop::new(Engine::Sqlite, &["eu"]).await;
    shop.init(&[], 0, "");
    shop.write("migrations/1_phone.sql", "ALTER TABLE users ADD phone text");
    prepare(&shop, 2);
    shop.run("release add shop 1", 0, "");
    shop.run("release deployed 1", 0, "");
    shop.run("release rollback 2 --yes --reason test", 0, "rolled back");
}

#[tokio::test]
async fn tables_that_the_application_creates_are_accepted() {
    let shop = Shop::new(Engine::Sqlite, &["eu", "us"]).await;
    shop.init(&[], 0, "");
    shop.sql(&["eu", "us"], "CREATE TABLE sessions (id int PRIMARY KEY, data text)").await;
    shop.sql(&["eu"], "CREATE TABLE locks (id int)").await;
    shop.run("node accept eu --reason compare", 0, "");
    for node in ["eu", "us"] {
        let has_drift = async || {
            let output = shop.command().args(["node", "repair", node]).output().unwrap();
            let said = String::from_utf8(output.stdout).unwrap();
            if said.contains("has new tables") && said.contains("node accept") { Ok(()) } else { Err(said) }
        };
        wait::until("the tables are named", has_drift).await;
    }
    shop.run("node accept eu --reason sessions", 0, "still has drift in locks: locks is a new table");
}

#[tokio::test]
async fn a_loop_over_rows_runs_for_each_tenant() {
    let mut shop = Shop::new(Engine::Postgres, &["eu"]).await;
    let manage = format!("{} {}", tool("python-frameworks/bin/python"), project("django/manage.py"));
    let migrate =
        |schema: &str| format!("{manage} migrate_schemas --shared && {manage} migrate_schemas --schema {schema}");
    let release = |migrations: &str| vec![("TENANTS", "1".to_owned()), ("MIGRATIONS", migrations.to_owned())];
    for schema in ["tenant_template", "acme", "zeta"] {
        shop.sql(&["eu"], &format!("CREATE SCHEMA {schema} AUTHORIZATION shop_owner")).await;
        let mut build = std::process::Command::new("sh");
        build.args(["-c", &migrate(schema)]).envs(release("3"));
        check(build.env("DATABASE_URL", url(Engine::Postgres, &shop.urls[0])), 0, "0003_notes");
    }
    let customers = ["acme", "zeta"]
        .map(|schema| format!("INSERT INTO {schema}.shop_customer (mail) VALUES ('Ann@{schema}')"));
    shop.sql(&["eu"], &customers.join("; ")).await;
    shop.variables = release("4");
    shop.variables.push(("LOCKSTEP_JOB_URL", url(Engine::Postgres, &shop.urls[0])));
    let administrator = shop.shards.dsn("postgres");
    let flags = ["--template-schema", "tenant_template", "--admin-url", &administrator, "--release", "1"];
    shop.init(&[&flags[..], &["--", "sh", "-c", &migrate("tenant_template")]].concat(), 0, "");
    let are_active = async || {
        Some(shop.run("node list", 0, ""))
            .filter(|nodes| nodes.matches(" active ").count() != 3)
            .map_or(Ok(()), Err)
    };
    wait::until("all tenants are active", are_active).await;

    shop.run("release prepare 2", 2, "has no file for shop.0004_lower");
    shop.run("change capture", 0, "runs the migration's code as a job");
    prepare(&shop, 2);
    let mails = "SELECT mail FROM acme.shop_customer UNION ALL SELECT mail FROM zeta.shop_customer";
    let mails = shop.shards.connect("eu").await.query(mails, &[]).await.unwrap().concat();
    assert_eq!(Vec::from_iter(mails.iter().filter_map(|mail| mail.as_text())), ["ann@acme", "ann@zeta"]);
}

#[tokio::test]
async fn a_table_with_a_long_check_is_created_renamed_and_dropped() {
    let shop = Shop::new(Engine::Sqlite, &["eu"]).await;
    shop.init(&[], 0, "");
    let zones = Vec::from_iter((0..130).map(|number| format!("'America/City_{number}'"))).join(", ");
    for (version, sql) in (1..).zip([
        &format!("CREATE TABLE places (id integer PRIMARY KEY, zone text CHECK (zone IN ({zones})))"),
        "ALTER TABLE places RENAME COLUMN zone TO time_zone",
        "ALTER TABLE places RENAME TO sites",
        "DROP TABLE sites",
    ]) {
        shop.write(&format!("migrations/{version}_places.sql"), sql);
        shop.accepting(&format!("release prepare {version}"), 0);
        shop.run(&format!("release deployed {version}"), 0, "");
        shop.run(&format!("release finish {version} --old-release-stopped --now --reason test"), 0, "");
    }
    shop.sql(&["eu"], "CREATE TABLE sites (id integer)").await;
}
