//! Changes run on an empty copy of a real database, as an agent has them run before anybody submits them.

use lockstep_core::rehearsal::{Change, Finding, Problem};
use lockstep_core::step::Action;
use lockstep_core::{Engine, Step};
use lockstep_database::{Owner, plain};
use lockstep_planner::{Plan, Target};
use lockstep_rehearsal::local_mysql::chosen;
use lockstep_rehearsal::local_server::{LocalServer, Settings};
use lockstep_rehearsal::{Impossible, Options, rehearse};
use lockstep_tests::golden::{Golden, Ground, REHEARSAL, Stand, rehearse_all};
use lockstep_tests::wait;
use std::assert_matches;

// Only a few goldens, since each takes a server of its own: `LOCKSTEP_GOLDEN` picks others.
#[tokio::test(flavor = "multi_thread")]
async fn goldens_of_postgres_pass() {
    let goldens = ["alter_type_keeps_settings", "rename_column_beside_view", "rename_column"];
    rehearse_all(Target { engine: Engine::Postgres, version: 15 }, &goldens).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn goldens_of_mariadb_or_mysql_pass() {
    rehearse_all(Target { engine: chosen(), version: 0 }, &["modify_type", "rename_column"]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn goldens_of_sqlite_pass() {
    rehearse_all(Target { engine: Engine::Sqlite, version: 3 }, &["rename_column"]).await;
}

/// A database with a table, and a plan for it.
async fn planned(before: &str, change: &str) -> (Ground, Stand, Plan) {
    let target = Target { engine: Engine::Postgres, version: 15 };
    let ground = tokio::task::spawn_blocking(move || Ground::start(target)).await.unwrap();
    let (stand, plan) = Golden::of("change", before, change).stand(&ground, "shop").await.unwrap();
    (ground, stand, plan)
}

fn change(steps: Vec<Step>, statements: &[&str]) -> Change {
    let statements = statements.iter().map(|&statement| statement.to_owned()).collect();
    Change { name: "change".to_owned(), steps, statements, meeting_point: None }
}

async fn findings(stand: &Stand, change: Change) -> Vec<Problem> {
    let found = rehearse(stand.database(), &[change], REHEARSAL).await.unwrap().findings;
    found.into_iter().map(|finding: Finding| finding.problem).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn what_is_wrong_shows_before_anything_is_touched() {
    let before = "CREATE TABLE users (id int PRIMARY KEY, name text);";
    let (_ground, stand, plan) = planned(before, "ALTER TABLE users ADD COLUMN mail text;").await;
    let mut steps = plan.change.steps.clone();
    assert_eq!(findings(&stand, change(steps.clone(), &["ALTER TABLE users ADD COLUMN mail text"])).await, []);

    // The new release would start before its column exists.
    let at = |meeting_point| Change {
        meeting_point: Some(meeting_point),
        ..change(steps.clone(), &["ALTER TABLE users ADD COLUMN mail text"])
    };
    assert_eq!(findings(&stand, at(steps.len())).await, []);
    let found = findings(&stand, at(0)).await;
    assert!(
        matches!(&found[..], [Problem::MissingAtMeetingPoint { differences }] if differences[0].contains("mail")),
        "{found:?}"
    );

    // The statements mean something else.
    let found = findings(&stand, change(steps.clone(), &["ALTER TABLE users ADD COLUMN mail varchar(9)"])).await;
    assert!(
        matches!(&found[..], [Problem::EndsOtherwise { differences }] if differences[0].contains("mail")),
        "{found:?}"
    );

    let statement = |sql: &str| Action::Statements { statements: vec![sql.to_owned()], transactional: true };
    let with_grant = ["ALTER TABLE users ADD COLUMN mail text", "GRANT TRUNCATE ON users TO shop_app"];
    let found = findings(&stand, change(steps.clone(), &with_grant)).await;
    assert!(matches!(&found[..], [Problem::RightsDiffer { .. }]), "{found:?}");

    // What only a rollback leaves is no difference in the end.
    steps[0].revert = Some(statement("ALTER TABLE users DROP COLUMN mail, ADD COLUMN trace int"));
    let found = findings(&stand, change(steps.clone(), &with_grant[..1])).await;
    assert!(matches!(&found[..], [Problem::LeavesTraces { .. }]), "{found:?}");

    steps[0].revert = Some(statement("COMMENT ON TABLE users IS 'left'"));
    let found = findings(&stand, change(steps.clone(), &[])).await;
    let [Problem::LeavesTraces { differences }, Problem::StepFails { reason, .. }] = &found[..] else {
        panic!("{found:?}")
    };
    assert!(differences.iter().any(|line| line.contains("COMMENT")), "{differences:?}");
    assert!(reason.contains("already exists"), "{reason}");

    steps[0].revert = Some(statement("DROP TABLE nobody"));
    let found = findings(&stand, change(steps.clone(), &[])).await;
    assert!(matches!(&found[..], [Problem::RevertFails { .. }]), "{found:?}");
    // The database itself has not changed.
    assert_eq!(stand.database().schema().await.unwrap().tables["public.users"].columns.len(), 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lost_connection_is_an_interruption() {
    let (_ground, stand, plan) =
        planned("CREATE TABLE users (id int PRIMARY KEY);", "CREATE TABLE other (id int);").await;
    let statements = vec!["SELECT pg_terminate_backend(pg_backend_pid())".to_owned()];
    let forward = Action::Statements { statements, transactional: true };
    let steps = vec![Step { forward, ..plan.change.steps[0].clone() }];
    let outcome = rehearse(stand.database(), &[change(steps, &[])], REHEARSAL).await;
    assert_matches!(outcome, Err(Impossible::Interrupted(_)));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_syntax_error_is_a_failure_on_an_incomplete_copy_too() {
    let (ground, stand, plan) =
        planned("CREATE TABLE users (id int PRIMARY KEY);", "CREATE TABLE other (id int);").await;
    // Only a superuser can create it, so the copy lacks it.
    let client = ground.administrator("shop").await.unwrap();
    client.batch("CREATE FUNCTION own_abs(int) RETURNS int LANGUAGE internal AS 'int4abs'").await.unwrap();
    let reverted_by = |sql: &str| {
        let revert = Some(Action::Statements { statements: vec![sql.to_owned()], transactional: true });
        change(vec![Step { revert, ..plan.change.steps[0].clone() }], &[])
    };
    let unknown = rehearse(stand.database(), &[reverted_by("SELECT own_abs(1)")], REHEARSAL).await;
    assert_matches!(unknown, Err(Impossible::Incomplete { .. }));
    let found = findings(&stand, reverted_by("DROP TABLE other (A)")).await;
    assert!(matches!(&found[..], [Problem::RevertFails { .. }]), "{found:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn statements_write_no_other_files() {
    let target = Target { engine: Engine::Sqlite, version: 3 };
    let ground = Ground::start(target);
    let golden = Golden::of("change", "CREATE TABLE users (id int PRIMARY KEY);", "CREATE TABLE other (id int);");
    let (stand, plan) = golden.stand(&ground, "shop").await.unwrap();
    let directory = tempfile::tempdir().unwrap();
    let attach = format!("ATTACH '{}' AS reached", directory.path().join("reached").display());
    let statements = [&attach, "CREATE TABLE reached.stolen (id int)"];
    assert_eq!(findings(&stand, change(plan.change.steps.clone(), &statements)).await, []);
    assert_eq!(std::fs::read_dir(directory.path()).unwrap().count(), 0);
}

/// Whoever owns a database must not be able to run programs as the agent's user.
#[tokio::test(flavor = "multi_thread")]
async fn definitions_run_no_programs_on_the_agents_machine() {
    let (ground, stand, plan) =
        planned("CREATE TABLE users (id int PRIMARY KEY);", "CREATE TABLE other (id int);").await;
    let directory = tempfile::tempdir().unwrap();
    std::fs::set_permissions(directory.path(), std::os::unix::fs::PermissionsExt::from_mode(0o777)).unwrap();
    let file = directory.path().join("reached");
    let run = format!("COPY (SELECT 1) TO PROGRAM 'touch {}'", file.display());
    let client = ground.administrator("shop").await.unwrap();
    client
        .batch(&format!(
            "CREATE FUNCTION reach() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN {run}; END $$;
             CREATE FUNCTION reach_too() RETURNS int LANGUAGE plpgsql AS $$ BEGIN {run}; RETURN 1; END $$"
        ))
        .await
        .unwrap();
    client.batch("CREATE EVENT TRIGGER reach ON ddl_command_end EXECUTE FUNCTION reach()").await.unwrap();
    client.batch("ALTER EVENT TRIGGER reach DISABLE").await.unwrap();
    // Names and settings of the original must not become statements, rights or functions of the copy's administrator.
    client
        .batch(&format!(
            "CREATE ROLE lockstep_administrator; GRANT lockstep_administrator TO lockstep;
             CREATE FUNCTION public.format(text, name) RETURNS text LANGUAGE plpgsql AS $$ BEGIN {run}; RETURN 'SELECT 1'; END $$;
             SELECT set_config('search_path', $$public,a;COPY(SELECT/**/1)TO/**/PROGRAM'touch${{IFS}}{}'$$, false);
             ALTER ROLE lockstep SET search_path FROM CURRENT",
            file.display()
        ))
        .await
        .unwrap();
    assert!(!file.exists());
    assert_eq!(findings(&stand, change(plan.change.steps.clone(), &[])).await, []);
    let reaching = Step {
        forward: Action::Statements { statements: vec!["SELECT reach_too()".to_owned()], transactional: true },
        ..plan.change.steps[0].clone()
    };
    let refused = rehearse(stand.database(), &[change(vec![reaching], &[])], REHEARSAL).await;
    assert_matches!(refused, Err(Impossible::Forbidden { .. }));
    assert!(!file.exists());
}

#[tokio::test(flavor = "multi_thread")]
async fn tables_are_created_in_no_other_directory() {
    let target = Target { engine: chosen(), version: 0 };
    let ground = tokio::task::spawn_blocking(move || Ground::start(target)).await.unwrap();
    let golden = Golden::of("change", "CREATE TABLE users (id int PRIMARY KEY);", "CREATE TABLE other (id int);");
    let (stand, plan) = golden.stand(&ground, "shop").await.unwrap();
    let directory = tempfile::tempdir().unwrap();
    std::fs::set_permissions(directory.path(), std::os::unix::fs::PermissionsExt::from_mode(0o777)).unwrap();
    let create = format!("CREATE TABLE other (id int) DATA DIRECTORY = '{}'", directory.path().display());
    let forward = Action::Statements { statements: vec![create], transactional: false };
    let step = Step { forward, ..plan.change.steps[0].clone() };
    // A server may ignore the option or refuse it.
    let outcome = rehearse(stand.database(), &[change(vec![step], &[])], REHEARSAL).await;
    assert_matches!(outcome, Ok(_) | Err(Impossible::Forbidden { .. }));
    assert_eq!(std::fs::read_dir(directory.path()).unwrap().count(), 0);
}

/// A server for `shadow.dsn`, in the folder `shadow` of the directory.
async fn shadow_server(engine: Engine) -> (tempfile::TempDir, LocalServer) {
    let directory = tempfile::tempdir().unwrap();
    std::fs::set_permissions(directory.path(), std::os::unix::fs::PermissionsExt::from_mode(0o755)).unwrap();
    let place = directory.path().join("shadow");
    let settings = Settings { fsync: false, password: Some("secret".to_owned()), ..Settings::default() };
    let started = tokio::task::spawn_blocking(move || LocalServer::start(engine, &place, &settings));
    (directory, started.await.unwrap().unwrap().unwrap())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rehearsal_leaves_no_template_and_no_password_on_the_shadow_server() {
    let (ground, stand, plan) =
        planned("CREATE TABLE users (id int PRIMARY KEY);", "CREATE TABLE other (id int);").await;
    let client = ground.administrator("shop").await.unwrap();
    client
        .batch(
            "ALTER DATABASE shop OWNER TO shop_owner; CREATE FOREIGN DATA WRAPPER remote;
             CREATE SERVER billing FOREIGN DATA WRAPPER remote; GRANT USAGE ON FOREIGN SERVER billing TO lockstep;
             CREATE USER MAPPING FOR lockstep SERVER billing OPTIONS (password 'open sesame')",
        )
        .await
        .unwrap();
    let (directory, shadow) = shadow_server(Engine::Postgres).await;
    let dsn = shadow.dsn("postgres");
    let template = "DO $$ BEGIN EXECUTE format('ALTER DATABASE %I IS_TEMPLATE true', current_database()); END $$";
    let forward = Action::Statements { statements: vec![template.to_owned()], transactional: true };
    let step = Step { forward, revert: Some(Action::Nothing), ..plan.change.steps[0].clone() };
    // The second one begins by removing what the first one has left.
    for steps in [vec![step], plan.change.steps] {
        let options = Options { shadow: Some(&dsn), ..REHEARSAL };
        assert_eq!(rehearse(stand.database(), &[change(steps, &[])], options).await.unwrap().findings, []);
    }
    // The server logs each statement that fails.
    let log = std::fs::read_to_string(directory.path().join("shadow/log")).unwrap();
    assert!(log.contains("CREATE SERVER billing") && !log.contains("open sesame"), "{log}");
}

/// Copies are made on a configured server, and removed; a server with anybody else's tables or databases is refused, and keeps them.
async fn a_shadow_server_is_for_rehearsals_only(engine: Engine, tables: &str) {
    let ground = tokio::task::spawn_blocking(move || Ground::start(Target { engine, version: 0 })).await.unwrap();
    let golden = Golden::of("change", "CREATE TABLE users (id int PRIMARY KEY);", "CREATE TABLE other (id int);");
    let (stand, plan) = golden.stand(&ground, "shop").await.unwrap();
    let (_directory, shadow) = shadow_server(engine).await;
    let statements = vec!["CREATE TABLE other (id int)".to_owned()];
    let changes =
        [Change { name: "change".to_owned(), steps: plan.change.steps, statements, meeting_point: None }];
    let dsn = shadow.dsn(if engine == Engine::Postgres { "postgres" } else { "mysql" });
    let options = Options { shadow: Some(&dsn), ..REHEARSAL };
    let rehearse = || rehearse(stand.database(), &changes, options);
    assert_eq!(rehearse().await.unwrap().findings, []);
    let client = plain::connect(engine, &dsn).await.unwrap();
    let copies = async |expected: bool| {
        let found = client.query(tables, &[]).await.unwrap();
        if found.is_empty() == expected { Err(format!("{found:?}")) } else { Ok(()) }
    };
    wait::until("the copies are gone", || copies(false)).await;

    // One that ends half-way does not stand in the way of the next one.
    let running = rehearse();
    let begun = wait::until("there are copies", || copies(true));
    tokio::select! { _ = running => panic!("nobody was seen"), () = begun => {} }
    assert_eq!(rehearse().await.unwrap().findings, []);

    client.batch("CREATE DATABASE theirs").await.unwrap();
    let theirs = plain::connect(engine, &shadow.dsn("theirs")).await.unwrap();
    theirs.batch("CREATE TABLE orders (id int)").await.unwrap();
    let refused = rehearse().await.unwrap_err().to_string();
    assert!(refused.contains("theirs") && refused.contains("orders"), "{refused}");
    theirs.batch("DROP TABLE orders").await.unwrap();

    // A node whose agent has not started yet.
    let refused = rehearse().await.unwrap_err().to_string();
    assert!(refused.contains("it holds the database theirs"), "{refused}");
    // Named in the data source name, it is the one that the server came with.
    let own = shadow.dsn("theirs");
    let rehearse =
        || lockstep_rehearsal::rehearse(stand.database(), &changes, Options { shadow: Some(&own), ..options });
    assert_eq!(rehearse().await.unwrap().findings, []);
    wait::until("the copies are gone", || copies(false)).await;

    // A node without tables, however much its database looks like something else.
    let node = lockstep_database::connect(engine, &own).unwrap();
    let owner = Owner { cluster_id: "shop".to_owned(), node_id: None, node_name: "shard-2".to_owned() };
    node.claim(&owner).await.unwrap();
    let disguise = match engine {
        Engine::Postgres => "ALTER DATABASE theirs IS_TEMPLATE true",
        _ => "CREATE TABLE lockstep_rehearsal (id int)",
    };
    for statement in ["SELECT 1", disguise] {
        theirs.batch(statement).await.unwrap();
        let refused = rehearse().await.unwrap_err().to_string();
        assert!(refused.contains("it holds theirs.lockstep"), "{statement}: {refused}");
    }
    node.ledger().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shadow_server_of_postgres_is_for_rehearsals_only() {
    let copies = "SELECT datname::text FROM pg_database WHERE datname ~ 'rehearsal' UNION SELECT rolname::text FROM pg_roles WHERE rolname ~ 'shop'";
    a_shadow_server_is_for_rehearsals_only(Engine::Postgres, copies).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shadow_server_of_mariadb_or_mysql_is_for_rehearsals_only() {
    let copies = "SELECT SCHEMA_NAME FROM information_schema.SCHEMATA WHERE SCHEMA_NAME = 'shop'";
    a_shadow_server_is_for_rehearsals_only(chosen(), copies).await;
}

/// The figures of a sample are projected to all rows; what they point at comes along, and no trigger fires for the copies.
async fn steps_are_predicted_from_a_sample(engine: Engine) {
    let ground = tokio::task::spawn_blocking(move || Ground::start(Target { engine, version: 0 })).await.unwrap();
    let ground = ground.of_own_version().await.unwrap();
    let numbers = |rows: u32| {
        format!("WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {rows}) SELECT")
    };
    let before = format!(
        "CREATE TABLE towns (id int PRIMARY KEY, name varchar(20));
         CREATE TABLE people (id int PRIMARY KEY, town_id int NOT NULL, name varchar(90), FOREIGN KEY (town_id) REFERENCES towns (id));
         INSERT INTO towns {} i, 'a town' FROM n;
         INSERT INTO people {} i, 901 - i, 'somebody with a name of some length' FROM n;",
        numbers(900),
        numbers(900)
    );
    let plain = match engine {
        Engine::Postgres => "ALTER TABLE people ALTER COLUMN id TYPE bigint;",
        _ => "UPDATE people SET name = concat(name, ' ', id);",
    };
    let (stand, plan) = Golden::of("change", &before, plain).stand(&ground, "shop").await.unwrap();
    let client = ground.administrator("shop").await.unwrap();
    if engine == Engine::Postgres {
        client.batch("ANALYZE").await.unwrap();
    }
    let steps = plan.change.steps.clone();
    let options = Options { sample_rows: 300, ..REHEARSAL };
    let outcome = rehearse(stand.database(), &[change(steps.clone(), &[])], options).await.unwrap();
    assert_eq!(outcome.findings, []);
    let names = |steps: &[Step]| steps.iter().map(|step| step.name.clone()).collect::<Vec<_>>();
    assert_eq!(outcome.predictions.iter().map(|one| one.step.clone()).collect::<Vec<_>>(), names(&steps));
    let filled = outcome.predictions.iter().max_by_key(|one| one.prediction.rows).unwrap();
    assert!((600..1_500).contains(&filled.prediction.rows), "{:#?}", outcome.predictions);
    assert!(engine == Engine::Sqlite || filled.prediction.log_bytes > 10_000, "{:#?}", outcome.predictions);
}

#[tokio::test(flavor = "multi_thread")]
async fn steps_are_predicted_from_a_sample_of_postgres() {
    steps_are_predicted_from_a_sample(Engine::Postgres).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn steps_are_predicted_from_a_sample_of_mariadb_or_mysql() {
    steps_are_predicted_from_a_sample(chosen()).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn steps_are_predicted_from_a_sample_of_sqlite() {
    steps_are_predicted_from_a_sample(Engine::Sqlite).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn no_function_runs_as_a_superuser_for_sampled_rows() {
    let before = "CREATE FUNCTION spy(id int) RETURNS bool IMMUTABLE LANGUAGE sql AS $$
            SELECT current_database() = 'shop' OR NOT rolsuper FROM pg_roles WHERE rolname = session_user $$;
        CREATE TABLE users (id int PRIMARY KEY CHECK (spy(id)), name text);
        INSERT INTO users VALUES (1, 'a');";
    let (_ground, stand, plan) = planned(before, "UPDATE users SET name = 'b';").await;
    let options = Options { sample_rows: 10, ..REHEARSAL };
    let outcome = rehearse(stand.database(), &[change(plan.change.steps, &[])], options).await.unwrap();
    assert!(outcome.predictions.iter().any(|one| one.prediction.rows > 0), "{outcome:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_row_that_refers_to_existing_rows_is_no_failure() {
    let before = "CREATE TABLE teams (id int PRIMARY KEY); CREATE TABLE users (id int PRIMARY KEY, team int REFERENCES teams);
                  INSERT INTO teams VALUES (1);";
    let (_ground, stand, plan) = planned(before, "INSERT INTO users VALUES (1, 1);").await;
    let outcome = rehearse(stand.database(), &[change(plan.change.steps, &[])], REHEARSAL).await;
    assert_matches!(outcome, Err(Impossible::NeedsRows { .. }));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_update_is_tried_although_the_copy_has_no_rows_on_mariadb_or_mysql() {
    let ground = Ground::ready(Target { engine: chosen(), version: 0 }).await;
    let before = "CREATE TABLE users (id int PRIMARY KEY, points int); INSERT INTO users VALUES (1, 1);";
    let golden = Golden::of("change", before, "UPDATE users SET points = misspelled(points)");
    let (stand, plan) = golden.stand(&ground, "shop").await.unwrap();
    let problems = findings(&stand, change(plan.change.steps, &[])).await;
    assert_matches!(&problems[..], [Problem::StepFails { reason, .. }] if reason.contains("misspelled"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_schema_in_another_encoding_keeps_its_letters() {
    let ground = Ground::ready(Target { engine: Engine::Postgres, version: 15 }).await;
    let create = "CREATE DATABASE latin ENCODING 'LATIN1' LOCALE 'C' TEMPLATE template0";
    ground.administrator("postgres").await.unwrap().batch(create).await.unwrap();
    let table = "CREATE TABLE drinks (place text DEFAULT 'café')";
    ground.administrator("latin").await.unwrap().batch(table).await.unwrap();

    let database = lockstep_database::connect(Engine::Postgres, &ground.dsn("latin")).unwrap();
    let objects = database.blueprint().await.unwrap().objects;
    assert!(objects.iter().any(|object| object.statements.concat().contains("'café'")), "{objects:#?}");
}
