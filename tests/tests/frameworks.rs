//! Real frameworks keep their connections while columns change on PostgreSQL. This is the table of docs/ship/prepared.md.

use crate::pgbouncer::Pooler;
use anyhow::{Context as _, Result, ensure};
use lockstep_core::Engine;
use lockstep_core::step::Phase;
use lockstep_planner::Target;
use lockstep_tests::golden::{Golden, Ground};
use std::process::Stdio;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader, Lines};
use tokio::process::{Child, ChildStdout, Command};

const PEOPLE: &str = "CREATE TABLE people (id serial PRIMARY KEY, name text, fax int);";

/// Each with the last phase that the old release lives to see.
const CHANGES: [(&str, Phase); 4] = [
    ("ALTER TABLE people ADD COLUMN mail text;", Phase::Contract),
    ("ALTER TABLE people DROP COLUMN fax;", Phase::Contract),
    ("ALTER TABLE people ALTER COLUMN fax TYPE bigint;", Phase::Contract),
    ("ALTER TABLE people RENAME COLUMN name TO full_name;", Phase::SwitchReads),
];

/// Command lines, and whether a request fails.
const APPLICATIONS: [(&str, bool); 7] = [
    ("python3 with_django.py", false),
    ("python3 with_django.py pooled", false),
    ("python3 with_psycopg.py", true),
    ("python3 with_psycopg.py unprepared pooled", false),
    ("ruby with_rails.rb", true),
    ("ruby with_rails.rb named", false),
    ("ruby with_rails.rb unprepared pooled", false),
];

const STALE_PLAN: &str = "cached plan must not change result type";

struct Application {
    process: Child,
    answers: Lines<BufReader<ChildStdout>>,
    errors: Vec<String>,
}

impl Application {
    fn start(command_line: &str, dsn: &str) -> Result<Self> {
        let (program, arguments) = command_line.split_once(' ').context("no script")?;
        let settings = dsn.split(' ').filter_map(|setting| setting.split_once('='));
        let variable = |key: &str| format!("PG{}", key.replace("dbname", "database").to_uppercase());
        // The system's interpreters have the libraries that `cargo xtask test` installs.
        let mut process = Command::new(format!("/usr/bin/{program}"))
            .args(arguments.split(' '))
            .current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/frameworks"))
            .envs(settings.map(|(key, value)| (variable(key), value)))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .kill_on_drop(true)
            .spawn()?;
        let answers = BufReader::new(process.stdout.take().context("no output")?).lines();
        Ok(Self { process, answers, errors: Vec::new() })
    }
}

async fn send_requests(applications: &mut [Application]) -> Result<()> {
    for Application { process, answers, errors } in applications {
        process.stdin.as_mut().context("no input")?.write_all(b"\n").await?;
        let answer = answers.next_line().await?.context("the application has ended")?;
        errors.extend((answer != "ok").then_some(answer));
    }
    Ok(())
}

async fn check(ground: &Ground, database: &str, change: &str, last: Phase) -> Result<()> {
    let (mut stand, plan) = Golden::of(database, PEOPLE, change).stand(ground, database).await?;
    let hazards = &plan.statements[0].hazards;
    ensure!(
        hazards.iter().any(|hazard| matches!(hazard, lockstep_planner::Hazard::PreparedSelectAll { .. })),
        "no warning: {hazards:?}"
    );

    let direct = stand.application_dsn();
    let pooler = Pooler::start(&direct, "pool_mode = transaction").await;
    let start = |(line, _): (&str, _)| {
        Application::start(line, if line.ends_with("pooled") { &pooler.dsn } else { &direct })
    };
    let mut applications = APPLICATIONS.into_iter().map(start).collect::<Result<Vec<_>>>()?;

    send_requests(&mut applications).await?;
    for step in plan.change.steps.iter().take_while(|step| step.phase <= last) {
        stand.execute(&step.name, &step.forward).await?;
        send_requests(&mut applications).await?;
    }
    for ((line, fails), Application { errors, .. }) in APPLICATIONS.into_iter().zip(&applications) {
        let is_known = errors.iter().all(|error| error.contains(STALE_PLAN));
        ensure!(is_known && errors.is_empty() != fails, "{line}: {errors:?}");
    }
    Ok(())
}

async fn start_server() -> Result<Ground> {
    let target = Target { engine: Engine::Postgres, version: 15 };
    tokio::task::spawn_blocking(move || Ground::start(target)).await?.of_own_version().await
}

#[tokio::test(flavor = "multi_thread")]
async fn the_plan_warns_of_prepared_statements_and_its_remedies_work() -> Result<()> {
    let ground = start_server().await?;
    for (number, (change, last)) in CHANGES.into_iter().enumerate() {
        check(&ground, &format!("shop_{number}"), change, last).await.context(change)?;
    }
    Ok(())
}

/// Starts an application for one request; its errors.
async fn serve_once(command_line: &str, pooler: &Pooler) -> Result<Vec<String>> {
    let mut application = [Application::start(command_line, &pooler.dsn)?];
    send_requests(&mut application).await?;
    let [Application { mut process, errors, .. }] = application;
    drop(process.stdin.take());
    ensure!(process.wait().await?.success(), "{command_line} failed");
    Ok(errors)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_statement_in_pgbouncer_outlives_a_restart_and_the_remedies_work() -> Result<()> {
    const UNPREPARED: &str = "python3 with_psycopg.py unprepared";
    let ground = start_server().await?;
    let (mut stand, plan) = Golden::of("pooled", PEOPLE, CHANGES[0].0).stand(&ground, "pooled").await?;
    let (prepared, setting) = if Pooler::prepares_statements() {
        ("python3 with_psycopg.py", "max_prepared_statements = 10")
    } else {
        ("python3 with_psycopg.py unprepared kept", "")
    };
    let (dsn, settings) = (
        stand.application_dsn(),
        format!("pool_mode = transaction\ndefault_pool_size = 1\nadmin_users = shop_app\n{setting}"),
    );
    // A pool each: a failed request may discard the statement.
    let (untouched, reconnected) = (Pooler::start(&dsn, &settings).await, Pooler::start(&dsn, &settings).await);
    for pooler in [&untouched, &reconnected] {
        assert_eq!(serve_once(prepared, pooler).await?, [""; 0]);
    }
    for step in &plan.change.steps {
        stand.execute(&step.name, &step.forward).await?;
    }

    assert_eq!(serve_once(UNPREPARED, &untouched).await?, [""; 0]);
    let errors = serve_once(prepared, &untouched).await?;
    assert!(matches!(&errors[..], [error] if error.contains(STALE_PLAN)), "{errors:?}");

    let console = reconnected.dsn.replace("dbname=shop", "dbname=pgbouncer");
    let reconnect =
        Command::new("psql").args(["--no-psqlrc", "--quiet", "--command=RECONNECT", &console]).status();
    assert!(reconnect.await?.success());
    assert_eq!(serve_once(prepared, &reconnected).await?, [""; 0]);
    Ok(())
}
