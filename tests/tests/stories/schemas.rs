//! A database with a schema for each tenant. The shared schema has a table `users` too.

use super::fleet::{has, run, wait_blocker, wait_warning};
use lockstep_core::Engine;
use lockstep_core::change::{Spec, Status};
use lockstep_core::step::{Action, Phase, Step};
use lockstep_core::tenant_schema::Part;
use lockstep_database::plain::connect;
use lockstep_tests::cluster::{Cluster, node};
use lockstep_tests::fleet::TEMPLATE;
use lockstep_tests::wait;

const SCHEMA: &str = "
    CREATE TYPE mood AS ENUM ('ok');
    CREATE TABLE users (id int PRIMARY KEY, mail text, mood mood DEFAULT 'ok', visits int, agent bigint REFERENCES public.users);
    CREATE VIEW happy AS SELECT id FROM users WHERE mood = 'ok';
    COMMENT ON TABLE users IS 'old';
    REVOKE DELETE ON users FROM shop_app;
    INSERT INTO users (id, mail) VALUES (1, current_schema)";

async fn start() -> Cluster {
    let tables = toml::toml! {
        clients.interval = "200ms"
        clients.watch = false
    };
    let mut cluster = Cluster::start_configured(Engine::Postgres, 1, 10, tables).await;
    for schema in [TEMPLATE, "acme", "B-2"] {
        cluster.create_schema(schema, SCHEMA).await;
    }
    cluster.sql(&node(1), "SET ROLE shop_owner; CREATE VIEW mails AS SELECT mail FROM users").await;
    cluster.find_schemas(TEMPLATE).await;
    cluster.wait_active(3).await;
    cluster
}

async fn count(cluster: &Cluster, rows: &str) -> i64 {
    cluster.count(&node(1), &format!("SELECT count(*) FROM {rows}")).await
}

#[tokio::test(flavor = "multi_thread")]
async fn an_upgrade_changes_shared_tables_once_and_each_tenant_also_a_new_one() {
    let cluster = start().await;
    let folder = cluster.shards.directory().join("migrations");
    std::fs::create_dir(&folder).unwrap();
    let upgrade = "
        CREATE TABLE public.plans (id int PRIMARY KEY);
        INSERT INTO public.plans VALUES (1);
        ALTER TABLE users ADD plan int DEFAULT 1 REFERENCES plans;
        DO $$ BEGIN IF to_regclass('by_plan') IS NULL THEN CREATE INDEX by_plan ON users (plan); END IF; END $$;
        COMMENT ON TABLE users IS 'new';
        ALTER TABLE users RENAME mail TO email;";
    std::fs::write(folder.join("1_plans.sql"), upgrade).unwrap();
    run(&cluster, "release add shop 1", 0).await;
    run(&cluster, "release deployed shop 1", 0).await;
    let prepare = format!("release prepare shop 2 {} --waves canary,rest --canary-soak 0s", folder.display());
    let said = run(&cluster, &prepare, 8).await;
    let (_, flags) = said.lines().find_map(|line| line.split_once("to accept it, add: ")).expect(&said);
    run(&cluster, &format!("{prepare} {flags}"), 0).await;
    run(&cluster, "node create c --template shard-1", 0).await;
    assert!(run(&cluster, "node create shard-1", 1).await.contains("the database's own node"));
    assert!(run(&cluster, "node create public", 1).await.contains("is no tenant's"));

    let client = connect(Engine::Postgres, &cluster.shards.application_dsn(&node(1))).await.unwrap();
    for schema in ["acme", "B-2", "c"] {
        let both_releases =
            "INSERT INTO users (id, mail) VALUES (2, 'old'); INSERT INTO users (id, email) VALUES (3, 'new')";
        client.batch(&format!("SET search_path = \"{schema}\", public; {both_releases}")).await.unwrap();
        let rows =
            format!("\"{schema}\".users WHERE mail = email AND plan = 1 AND mail IN ('old', 'new', '{schema}')");
        assert_eq!(count(&cluster, &rows).await, 3);
        for table in ["users", "lockstep_ledger"] {
            let refusal = client.batch(&format!("DELETE FROM {table}")).await.unwrap_err().to_string();
            assert!(refusal.contains("permission denied"), "{refusal}");
        }
    }
    assert_eq!(count(&cluster, "pg_indexes WHERE indexname = 'by_plan' AND schemaname <> 'public'").await, 4);
    assert_eq!(count(&cluster, "pg_tables WHERE tablename = 'plans'").await, 1);

    run(&cluster, "release rollback shop 2 --yes --reason test", 0).await;
    assert_eq!(count(&cluster, "pg_attribute WHERE attname IN ('email', 'plan')").await, 0);
    assert_eq!(count(&cluster, "pg_description WHERE description = 'old'").await, 4);
    assert_eq!(count(&cluster, "c.users WHERE mail = 'new'").await, 1);
    cluster.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn leaving_removes_the_ledger_of_each_tenant() {
    let mut cluster = start().await;
    let own = "pg_class WHERE relname ~ '^lockstep'";
    assert!(count(&cluster, own).await > 0);
    cluster.kill(&node(1));
    cluster.sql(&node(1), &super::leaving::removal(Engine::Postgres)).await;
    assert_eq!(count(&cluster, own).await, 0);
    assert_eq!(count(&cluster, "pg_proc WHERE proname ~ 'lockstep'").await, 0);
    assert_eq!(count(&cluster, "acme.happy").await, 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_file_as_written_runs_its_shared_part_once_and_the_rest_for_each_tenant() {
    let cluster = start().await;
    let folder = cluster.shards.directory().join("migrations");
    std::fs::create_dir(&folder).unwrap();
    let prepare = async |sql: &str, expected| {
        std::fs::write(folder.join("1_plans.sql"), format!("-- lockstep: as-written\n{sql}")).unwrap();
        run(&cluster, &format!("release prepare shop 2 {} --yes --with-pause", folder.display()), expected).await
    };
    for (sql, exit, reason) in [
        (
            "DO $$ BEGIN CREATE TABLE IF NOT EXISTS public.plans (id int); END $$",
            2,
            "changes public.plans, which is shared",
        ),
        ("DO $$ BEGIN UPDATE public.users SET name = 'x'; END $$", 1, "once for each tenant"),
        ("SET search_path = acme; DELETE FROM users", 2, "the file would change it"),
    ] {
        let said = prepare(sql, exit).await;
        assert!(said.contains(reason), "{said}");
    }

    let file = "SET timezone = 'Asia/Tokyo'; SET search_path = public;
        CREATE TABLE plans AS SELECT 1 AS id; RESET search_path;
        CREATE TEMP TABLE kept ON COMMIT DROP AS SELECT id, mail FROM users;
        ALTER TABLE users DROP mail, ADD email text;
        UPDATE users SET email = mail || ' ' || current_setting('timezone') FROM kept WHERE kept.id = users.id;";
    prepare(file, 0).await;
    for schema in ["acme", "B-2"] {
        assert_eq!(count(&cluster, &format!("\"{schema}\".users WHERE email = '{schema} Asia/Tokyo'")).await, 1);
    }
    assert_eq!(count(&cluster, "pg_tables WHERE tablename = 'plans' AND tableowner = 'shop_owner'").await, 1);
    assert_eq!(count(&cluster, "public.users WHERE mail IS NOT NULL").await, 10);
    cluster.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_large_fleet_runs_short_steps_as_one_and_rolls_them_back() {
    let cluster = start().await;
    for number in 0..7 {
        cluster.create_schema(&format!("tenant_{number}"), SCHEMA).await;
    }
    // This tenant builds the index concurrently.
    cluster.sql(&node(1), "INSERT INTO acme.users (id) SELECT generate_series(2, 5000)").await;
    cluster.wait_active(10).await;
    let folder = cluster.shards.directory().join("migrations");
    std::fs::create_dir(&folder).unwrap();
    let upgrade = "
        CREATE TABLE teams (id int PRIMARY KEY);
        ALTER TABLE users ADD team int REFERENCES teams;
        CREATE UNIQUE INDEX by_team ON users (team);";
    std::fs::write(folder.join("1_teams.sql"), upgrade).unwrap();
    let made = async || {
        count(&cluster, "pg_class WHERE relname IN ('teams', 'by_team')").await
            + count(&cluster, "pg_constraint WHERE conname = 'users_team_fkey' AND convalidated").await
    };

    run(&cluster, "release add shop 1", 0).await;
    run(&cluster, "release deployed shop 1", 0).await;
    let prepare = format!("release prepare shop 2 {} --yes --allow prepared_select_all", folder.display());
    run(&cluster, &prepare, 0).await;
    assert_eq!((made().await, count(&cluster, "acme.lockstep_ledger").await), (30, 1));

    // A foreign key stops one tenant half-way, after the others have dropped their table.
    cluster.sql(&node(1), "CREATE TABLE acme.own (team int REFERENCES acme.teams)").await;
    run(&cluster, "change rollback upgrade-1_teams --reason test", 0).await;
    wait_blocker(&cluster, "cannot execute").await;
    assert!(run(&cluster, "change cancel upgrade-1_teams --reason test", 1).await.contains("has no revert"));
    cluster.sql(&node(1), "DROP TABLE acme.own").await;
    run(&cluster, "release rollback shop 2 --yes --reason test", 0).await;
    assert_eq!((made().await, count(&cluster, "acme.users").await), (0, 5000));
    cluster.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_template_may_be_called_like_a_column_or_a_value() {
    let schema = "
        CREATE TYPE kind AS ENUM ('template');
        CREATE TABLE pages (id serial PRIMARY KEY, template text DEFAULT 'template', file text DEFAULT 'a', kind kind);
        CREATE VIEW files AS SELECT file AS template FROM pages;
        INSERT INTO pages (file, kind) VALUES ('template.pages', 'template')";
    let mut cluster =
        Cluster::start_configured(Engine::Postgres, 1, 1, toml::toml! { clients.watch = false }).await;
    for name in ["template", "acme"] {
        cluster.create_schema(name, schema).await;
    }
    cluster.find_schemas("template").await;
    cluster.wait_active(2).await;
    run(&cluster, "node create early", 0).await;
    let change = "
        ALTER TABLE public.users ADD template text DEFAULT 'template';
        CREATE TABLE notes (id serial PRIMARY KEY, page int REFERENCES pages);
        ALTER TABLE pages ADD origin text DEFAULT 'template';
        CREATE INDEX ON pages (template) WHERE kind = 'template'";
    cluster.apply("1_notes", change, &[]).await;
    run(&cluster, "release add shop 1", 0).await;
    run(&cluster, "release deployed shop 1", 0).await;
    cluster.apply("2_layout", "ALTER TABLE pages RENAME template TO layout", &["--detach"]).await;
    wait_blocker(&cluster, "shop").await;
    run(&cluster, "node create late", 0).await;

    for tenant in ["acme", "early", "late"] {
        cluster.sql(&node(1), &format!("INSERT INTO {tenant}.pages DEFAULT VALUES")).await;
        let rows = format!(
            "{tenant}.pages WHERE template = 'template' AND layout = template AND origin = 'template'
             AND (id, file) IN ((1, 'template.pages'), (2, 'a'))"
        );
        assert_eq!(count(&cluster, &rows).await, 2, "{tenant}");
    }
    assert_eq!(count(&cluster, "pg_tables WHERE tablename = 'notes' AND tableowner = 'shop_owner'").await, 4);

    cluster.sql(&node(1), "COMMENT ON TABLE template.pages IS 'see template.html'").await;
    assert!(run(&cluster, "node create last", 1).await.contains("'see template.html'"));
    assert_eq!(count(&cluster, "pg_namespace WHERE nspname = 'last'").await, 0);
    cluster.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn tenants_differ_catch_up_and_leave() {
    let cluster = start().await;
    cluster.sql(&node(1), "INSERT INTO acme.users SELECT generate_series(2, 500); ANALYZE acme.users").await;
    assert!(cluster.client().await.catalog().await.unwrap().sizes["tenant_template.users"].rows >= 500);
    cluster.sql(&node(1), "ALTER TABLE public.users ADD by_hand int").await;
    let client = cluster.client().await;
    let accept = async || client.accept_drift(&node(1), "by hand").await.unwrap().1.unwrap();
    wait::until("the drift is accepted", async || accept().await.ok_or("none is known")).await;
    assert!(!accept().await);

    cluster.sql(&node(1), "ALTER TABLE acme.users ADD stray int").await;
    cluster
        .apply("1_shared", "SET search_path = public; CREATE TABLE a (b int); INSERT INTO a VALUES (1)", &[])
        .await;
    cluster.apply("2_phone", "ALTER TABLE users ADD phone text", &["--detach"]).await;
    wait_blocker(&cluster, "acme: ").await;
    wait_blocker(&cluster, "drift in").await;
    cluster
        .wait_status("the others are ready", |status| {
            status.gates.iter().all(|gate| gate.gate.blockers.len() == 1)
        })
        .await;
    cluster.sql(&node(1), r#"ALTER TABLE "B-2".users ADD stray int; DROP SCHEMA acme CASCADE"#).await;
    cluster
        .wait_status("the last look finds drift", |status| has(status, "B-2", |node| node.drift.is_some()))
        .await;
    cluster.sql(&node(1), r#"ALTER TABLE "B-2".users DROP stray"#).await;
    cluster.wait_for("2_phone", Status::Settled).await;

    for (schema, more) in [("old", ""), ("today", "ALTER TABLE users ADD phone text"), ("odd", "DROP VIEW happy")]
    {
        cluster.create_schema(schema, &format!("{SCHEMA}; {more}")).await;
    }
    cluster.wait_active(4).await;
    wait_warning(&cluster, "happy is missing").await;
    assert_eq!((count(&cluster, "old.users WHERE phone IS NULL").await, count(&cluster, "a").await), (1, 1));

    // All tenants set up the undo log at once.
    cluster.apply("2_remark", "COMMENT ON TABLE users IS 'new'", &[]).await;
    let applied = cluster.shards.directory().join("applied");
    std::fs::create_dir(&applied).unwrap();
    std::fs::write(applied.join("0_visits.sql"), "ALTER TABLE users ADD visits int").unwrap();
    run(&cluster, &format!("change baseline {}", applied.display()), 0).await;

    run(&cluster, "node park shard-1 --reason test", 0).await;
    cluster.apply("3_shared", "CREATE TABLE public.b (c int)", &["--detach"]).await;
    wait_blocker(&cluster, "its database shard-1 is not an active node").await;
    run(&cluster, "node unpark shard-1", 0).await;
    cluster.wait_for("3_shared", Status::Settled).await;

    let update =
        Action::Statements { statements: vec!["UPDATE users SET mail = NULL".to_owned()], transactional: true };
    cluster
        .submit(Spec::new(
            "4_unplanned",
            Engine::Postgres,
            vec![Step::new("update", Phase::Expand, update, Some(Action::Nothing))],
        ))
        .await;
    cluster.wait_for("4_unplanned", Status::Reverted).await;
    assert_eq!(count(&cluster, "users WHERE mail IS NULL").await, 0);
    cluster.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn shared_tables_are_safe_from_tenants_and_keep_what_a_late_one_needs() {
    let cluster = start().await;
    cluster.apply("1_rates", "SET search_path = public; CREATE TABLE rates (id int PRIMARY KEY, rate int); INSERT INTO rates VALUES (1, 7)", &[]).await;
    for (name, sql) in [
        ("2_update", "UPDATE rates SET rate = rate + 1"),
        ("2_code", "DO $$ BEGIN EXECUTE 'TRUNCATE rates'; END $$"),
    ] {
        let action = Action::Statements { statements: vec![sql.to_owned()], transactional: true };
        let part = Some(Part::Tenants { template: TEMPLATE.to_owned() });
        let step = Step { part, ..Step::new("write", Phase::Expand, action, Some(Action::Nothing)) };
        cluster.submit(Spec::new(name, Engine::Postgres, vec![step])).await;
        cluster.wait_for(name, Status::Reverted).await;
    }

    cluster.apply("2_view", "CREATE VIEW own_rates AS SELECT rate FROM rates", &[]).await;
    run(&cluster, "node park acme --reason test", 0).await;
    cluster.sql(&node(1), "ALTER TABLE acme.users ADD stray int").await;
    cluster
        .apply(
            "3_copy",
            "-- lockstep: revert SELECT 1\nUPDATE users SET visits = (SELECT rate FROM own_rates)",
            &[],
        )
        .await;
    cluster.apply("4_other", "ALTER TABLE public.rates ADD note text", &[]).await;
    cluster
        .apply("5_clear", "-- lockstep: revert SELECT 1\nUPDATE public.rates SET rate = 0", &["--detach"])
        .await;
    wait_blocker(&cluster, "tenant acme has not run step").await;
    cluster.sql(&node(1), "ALTER TABLE acme.users DROP stray").await;
    run(&cluster, "node unpark acme", 0).await;
    cluster.wait_for("5_clear", Status::Settled).await;
    assert_eq!(count(&cluster, "acme.users WHERE visits = 7").await, 1);

    let defaults = format!(
        "ALTER DEFAULT PRIVILEGES FOR ROLE lockstep IN SCHEMA {TEMPLATE} GRANT SELECT ON TABLES TO pg_monitor"
    );
    cluster.sql(&node(1), &defaults).await;
    cluster.create_schema("odd", &format!("{SCHEMA}; RESET ROLE; CREATE EXTENSION citext")).await;
    wait_warning(&cluster, "ALTER EXTENSION citext SET SCHEMA public").await;
    wait_warning(&cluster, "IN SCHEMA \"odd\" GRANT SELECT ON TABLES TO pg_monitor").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn tenants_share_connections_and_each_is_checked_for_itself() {
    const TENANTS: i64 = 60;
    const TABLE: &str = "CREATE TABLE notes (id int PRIMARY KEY)";
    let mut cluster =
        Cluster::start_configured(Engine::Postgres, 1, 1, toml::toml! { parallel_databases_max = 2 }).await;
    cluster.create_schema(TEMPLATE, TABLE).await;
    cluster.find_schemas(TEMPLATE).await;
    let sessions = "SELECT sessions FROM pg_stat_database WHERE datname = current_database()";
    let before = cluster.count(&node(1), sessions).await;
    let create = |number| format!("CREATE SCHEMA t{number} AUTHORIZATION shop_owner {TABLE};");
    cluster.sql(&node(1), &String::from_iter((0..TENANTS).map(create))).await;
    cluster.wait_active(TENANTS as usize + 1).await;
    cluster.apply("1_title", "ALTER TABLE notes ADD title text", &[]).await;
    let opened = cluster.count(&node(1), sessions).await - before;
    assert!(opened < TENANTS, "{opened} connections were opened");

    cluster
        .sql(&node(1), "CREATE POLICY own ON t37.notes USING (true); ALTER TABLE t52.notes OWNER TO postgres")
        .await;
    cluster.apply("2_body", "ALTER TABLE notes ADD body text", &["--detach"]).await;
    wait_warning(&cluster, "t37 has").await;
    wait_blocker(&cluster, "belongs to postgres").await;
    cluster.sql(&node(1), "DROP POLICY own ON t37.notes; ALTER TABLE t52.notes OWNER TO shop_owner").await;
    run(&cluster, "change wait 2_body", 0).await;
    assert_eq!(count(&cluster, "pg_attribute WHERE attname = 'body'").await, TENANTS + 1);
    cluster.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn blockers_name_an_old_snapshot_and_a_server_that_is_down_at_the_start() {
    let mut cluster = start().await;
    // A tiny table would not wait.
    cluster.sql(&node(1), "INSERT INTO acme.users (id) SELECT generate_series(2, 5000)").await;
    let report = cluster.shards.connect(&node(1)).await;
    report.batch("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1 AS yearly_report").await.unwrap();
    cluster.apply("1_index", "CREATE INDEX by_mail ON users (mail)", &["--detach"]).await;
    wait_blocker(&cluster, "SELECT ? AS yearly_report").await;

    cluster.kill(&node(1));
    cluster.shards.crash();
    cluster.start_agent(&node(1), &[]);
    wait_blocker(&cluster, "acme: has not executed yet: its agent has not listed the tenants").await;
    cluster.shards.server().restart().unwrap();
    run(&cluster, "change wait 1_index", 0).await;

    let invitation = run(&cluster, "cluster invite other 127.0.0.1", 0).await;
    for setting in [r#"template_schema = "tenant_template""#, r#"shared_schemas = ["public"]"#, r#"tenants = "*""#]
    {
        assert!(invitation.contains(setting), "{invitation}");
    }
    cluster.finish().await;
}
