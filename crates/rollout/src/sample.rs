//! Values for tests.

use crate::{Cluster, ClusterCheck, Conflict, Grouping, Plan, PlanContext};
use lockstep_core::change::Status;
use lockstep_core::{ChangeId, Engine, Timestamp};
use lockstep_planner::source::{self, File, SourceChange};
use lockstep_proto::view::ChangeSummary;

const SCHEMA: &str = "CREATE TABLE users (id int PRIMARY KEY, name text); CREATE TABLE teams (id int PRIMARY KEY); CREATE TABLE fax (id int);
    CREATE TABLE tags (id int PRIMARY KEY, name varchar(9) UNIQUE);
    CREATE TABLE labels (tag varchar(9), FOREIGN KEY (tag) REFERENCES tags (name) ON UPDATE CASCADE)";

pub(crate) fn file(path: &str, text: &str) -> SourceChange {
    source::file(File { path: path.to_owned(), shown: path.to_owned(), text: text.to_owned() }, None).unwrap()
}

pub(crate) fn cluster(changes: Vec<ChangeSummary>) -> Cluster {
    Cluster {
        id: "c-1".to_owned(),
        format: lockstep_core::command::FORMAT,
        engine: Engine::Sqlite,
        warnings: Vec::new(),
        changes,
        node_count: 1,
        has_subscribers: false,
        has_own_indexes: false,
        giving_way: [].into(),
        releases: Vec::new(),
        connections: Vec::new(),
        catalog: None,
    }
}

/// A change on PostgreSQL that fits its cluster.
pub(crate) fn plan(files: &[(&str, &str)], grouping: Grouping) -> Plan {
    let context = PlanContext::offline(Some(Engine::Postgres), None, Some(("schema.sql", SCHEMA))).unwrap();
    let files = Vec::from_iter(files.iter().map(|(path, text)| file(path, text)));
    let check = ClusterCheck::of(&Cluster { engine: Engine::Postgres, ..cluster(Vec::new()) });
    Plan { cluster: Some(check), ..context.plan(&files, grouping).unwrap().remove(0) }
}

/// Without any concern.
pub(crate) fn safe_plan() -> Plan {
    plan(&[("0044_by_name.sql", "CREATE INDEX by_name ON users (name)")], Grouping::ByFile)
}

pub(crate) fn conflict() -> Conflict {
    Conflict {
        change: "0002_email".to_owned(),
        object: "users".to_owned(),
        has_begun: true,
        has_stopped: false,
        gives_way: false,
    }
}

/// A change that has settled its first step.
pub(crate) fn summary(name: &str, status: Status) -> ChangeSummary {
    ChangeSummary {
        id: ChangeId(1),
        name: name.to_owned(),
        description: String::new(),
        status,
        has_failed_rollback: false,
        is_held: false,
        steps_total: 2,
        steps_settled: 1,
        submitted_by: "ci".to_owned(),
        submitted_at: Timestamp(0),
        footprint: None,
        files: Vec::new(),
        release: None,
    }
}
