//! Sample plans: steps written by hand, and steps made of DDL.

use super::PLAN;
use crate::view::{Basis, ClusterCheck, Conflict, Plan};
use lockstep_core::change::Spec;
use lockstep_core::step::{Action, Backfill, Phase, RowWrite, Step};
use lockstep_core::{Engine, Source, Version};
use lockstep_planner::Hazard;
use lockstep_planner::draft::{Impact, Lock, Stall};
use lockstep_planner::plan::{self, Explained, Note};
use lockstep_planner::script::LeftOut;
use lockstep_planner::source::{self, File};
use lockstep_planner::{Catalog, Target, plan_change};
use lockstep_rollout::{Grouping, PlanContext};

/// Steps written by hand, checked against a cluster.
pub(crate) fn plan() -> Plan {
    let shown = "plans/0042_users_email.toml".to_owned();
    let file = File { path: "0042_users_email.toml".to_owned(), shown: shown.clone(), text: PLAN.to_owned() };
    let change = source::file(file, None).unwrap();
    let target = Target { engine: Engine::Sqlite, version: 3 };
    let planned = plan_change(target, &change, &mut Catalog::unknown()).unwrap();
    Plan { cluster: Some(check(Engine::Sqlite)), ..Plan::of(shown, planned) }
}

/// A new index, planned by the real rules.
pub(crate) fn safe_plan() -> Plan {
    plan_of("0044_by_name.sql", "CREATE INDEX by_name ON users (name)")
}

/// A file for PostgreSQL, planned by the real rules.
pub(crate) fn plan_of(path: &str, sql: &str) -> Plan {
    let shown = format!("migrations/{path}");
    let change =
        source::file(File { path: path.to_owned(), shown: shown.clone(), text: sql.to_owned() }, None).unwrap();
    let target = Target { engine: Engine::Postgres, version: 15 };
    let planned = plan_change(target, &change, &mut Catalog::unknown()).unwrap();
    let cluster = Some(ClusterCheck { queued_behind: Vec::new(), ..check(Engine::Postgres) });
    Plan { basis: Basis::Nothing, engine_version: Some(15), cluster, ..Plan::of(shown, planned) }
}

/// An upgrade for PostgreSQL of files with these names and texts, planned by the real rules.
pub(crate) fn upgrade_plan(files: &[(&str, &str)]) -> Plan {
    planned(Engine::Postgres, files, Grouping::Upgrade)
}

/// The same for a single file.
pub(crate) fn file_plan(sql: &str) -> Plan {
    planned(Engine::Postgres, &[("0002_email", sql)], Grouping::ByFile)
}

pub(crate) fn planned(engine: Engine, files: &[(&str, &str)], grouping: Grouping) -> Plan {
    // An UPDATE of a tag's name has no journal, because it changes labels too.
    let schema =
        "CREATE TABLE users (id bigint PRIMARY KEY, mail text); CREATE TABLE teams (id bigint PRIMARY KEY);
        CREATE TABLE fax (id bigint PRIMARY KEY); CREATE TABLE tags (id bigint PRIMARY KEY, name text UNIQUE);
        CREATE TABLE labels (tag text, FOREIGN KEY (tag) REFERENCES tags (name) ON UPDATE CASCADE);";
    let change = |(name, text): &(&str, &str)| {
        let (path, shown) = (format!("{name}.sql"), format!("migrations/{name}.sql"));
        source::file(File { path, shown, text: (*text).to_owned() }, None).unwrap()
    };
    let changes: Vec<_> = files.iter().map(change).collect();
    let version = (engine == Engine::Postgres).then_some(15);
    let context = PlanContext::offline(Some(engine), version, Some(("schema.sql", schema))).unwrap();
    Plan { cluster: Some(check(engine)), ..context.plan(&changes, grouping).unwrap().remove(0) }
}

/// With a rename that is half-way.
pub(crate) fn conflict() -> Conflict {
    let (change, object) = ("0002_email".to_owned(), "column users.email".to_owned());
    Conflict { change, object, has_begun: true, has_stopped: false, gives_way: false }
}

fn check(engine: Engine) -> ClusterCheck {
    ClusterCheck {
        cluster_id: "c-7f3a".to_owned(),
        engine,
        is_engine_right: true,
        is_name_free: true,
        queued_behind: vec!["0041_orders_total".to_owned()],
        conflict: None,
        waits_for: Vec::new(),
        not_joined: Vec::new(),
        rails_selects_all: Vec::new(),
    }
}

const EXCLUSIVE: (&str, &str) = ("ACCESS EXCLUSIVE", "reads and writes");

fn lock((mode, blocks): (&'static str, &'static str)) -> Lock {
    Lock { table: "public.users".to_owned(), mode, blocks, stall: Stall::Throughout }
}

/// Steps made of DDL, planned against the database of a node: what rules could say, not what they say today.
pub(crate) fn explained_plan() -> Plan {
    let (steps, notes) = steps().into_iter().unzip();
    let source = Some(Source::of("0043_users_team/up.sql", b"..."));
    let change = Spec { source, ..Spec::new("0043_users_team", Engine::Postgres, steps) };
    let planned = plan::Plan {
        change,
        notes,
        statements: statements(),
        gaps: Vec::new(),
        left_out: left_out(),
        remarks: remarks(),
        skips: Vec::new(),
        subscriber_sql: None,
    };
    let basis = Basis::Database { node: "shard-a".to_owned(), version: Version(7), is_complete: true };
    let file = "migrations/0043_users_team/up.sql".to_owned();
    Plan { basis, engine_version: Some(15), cluster: Some(check(Engine::Postgres)), ..Plan::of(file, planned) }
}

/// A step with its note. Under a lock that stalls nobody, it scans the table.
fn noted(mut step: Step, lines: &[usize], lock: Option<Lock>, why: &str) -> (Step, Note) {
    step.targets.extend(lock.as_ref().map(|lock| lock.table.clone()));
    let scans = lock.as_ref().is_some_and(|lock| lock.stall == Stall::Never);
    let rows_estimate = scans.then_some(1_200_000);
    let impact = Impact { locks: Vec::from_iter(lock), scans, rewrites: false, rows_estimate };
    (
        step,
        Note {
            lines: lines.iter().map(|line| (*line).into()).collect(),
            files: Vec::new(),
            why: why.to_owned(),
            impact,
            is_opaque: false,
            approves: Vec::new(),
        },
    )
}

fn steps() -> Vec<(Step, Note)> {
    let run = |sql: &[&str], transactional| Action::Statements {
        statements: sql.iter().map(|&sql| sql.to_owned()).collect(),
        transactional,
    };
    let add = Step::new(
        "add users.team and orders",
        Phase::Expand,
        run(&["ALTER TABLE users ADD COLUMN team integer", "CREATE TABLE orders (id bigint)"], true),
        Some(run(&["DROP TABLE orders", "ALTER TABLE users DROP COLUMN team"], true)),
    );
    let fill = Action::Backfill(Backfill {
        table: "users".to_owned(),
        key: vec!["id".to_owned()],
        write: RowWrite::Set("team = 1".to_owned()),
        only_where: Some("team IS NULL".to_owned()),
        batch_rows_max: 1_000,
        script: None,
    });
    let fill = Step::new("fill users.team", Phase::Backfill, fill, Some(Action::Nothing));
    let validate = Step::new(
        "validate team",
        Phase::Validate,
        run(&["ALTER TABLE users VALIDATE CONSTRAINT users_team_not_null"], true),
        Some(run(&["ALTER TABLE users ALTER COLUMN team DROP NOT NULL"], true)),
    );
    let index = Step::new(
        "index users_team",
        Phase::Expand,
        run(&["CREATE INDEX CONCURRENTLY users_team ON users (team)"], false),
        Some(run(&["DROP INDEX CONCURRENTLY users_team"], false)),
    );
    let drop =
        Step::new("drop users.fax", Phase::Contract, run(&["ALTER TABLE users DROP COLUMN fax"], true), None);
    let weak = || Some(Lock { stall: Stall::Never, ..lock(("SHARE UPDATE EXCLUSIVE", "other schema changes")) });
    vec![
        noted(add, &[3, 9], Some(lock(EXCLUSIVE)), "A column without a default is only noted."),
        noted(fill, &[3], None, "Rows in small batches."),
        noted(validate, &[3], weak(), "Writes go on meanwhile."),
        noted(index, &[6], weak(), "Built beside the writes."),
        noted(drop, &[7], Some(lock(EXCLUSIVE)), "Only once nobody reads it."),
    ]
}

fn statements() -> Vec<Explained> {
    let explained = |line: usize, sql: &str, as_written: Option<Impact>, hazards: &[Hazard]| Explained {
        preamble: None,
        part: None,
        is_job: false,
        redefines: Vec::new(),
        tables: Vec::new(),
        directives: Vec::new(),
        line: line.into(),
        file: None,
        sql: sql.to_owned(),
        as_written,
        prevented: Vec::new(),
        hazards: hazards.to_vec(),
        code: None,
        allowed: Vec::new(),
        rows_estimate: None,
        notices: Vec::new(),
        messages: Vec::new(),
        follow_ups: Vec::new(),
    };
    let cost = |mode, rewrites, scans, rows_estimate| {
        Some(Impact { locks: vec![lock(mode)], scans, rewrites, rows_estimate })
    };
    vec![
        explained(
            3,
            "ALTER TABLE users\n  ADD COLUMN team integer NOT NULL DEFAULT next_team()",
            cost(EXCLUSIVE, true, true, Some(1_200_000)),
            &[Hazard::TwoForms { table: "users".into(), column: "users.team".into() }],
        ),
        explained(6, "CREATE INDEX users_team ON users (team)", cost(("SHARE", "writes"), false, true, None), &[]),
        explained(
            7,
            "ALTER TABLE users DROP COLUMN fax",
            cost(EXCLUSIVE, false, false, None),
            &[Hazard::ValuesLost { column: "users.fax".into() }],
        ),
        explained(9, "CREATE TABLE orders (id bigint)", None, &[]),
    ]
}

fn left_out() -> Vec<LeftOut> {
    let why = "each step has a transaction of its own".to_owned();
    vec![LeftOut { line: 1.into(), sql: "BEGIN".to_owned(), why }]
}

fn remarks() -> Vec<String> {
    vec!["migrations/0043_users_team/down.sql is not run: every step has a revert of its own".to_owned()]
}
