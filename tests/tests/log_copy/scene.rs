//! A database whose steps a test executes one by one.

use lockstep_core::step::Action;
use lockstep_core::{Engine, Fence, Step, Version};
use lockstep_database::plain::Connection;
use lockstep_database::{Control, Database, Error, Job, Kind, Owner};
use lockstep_planner::{Catalog, Target};
use lockstep_rehearsal::local_mysql::chosen;
use lockstep_tests::shard::Shards;
use std::sync::Arc;

pub(crate) const PRIMARY: &str = "shard-1";

pub(crate) struct Scene {
    pub(crate) database: Arc<dyn Database>,
    pub(crate) administrator: Connection,
    pub(crate) shards: Shards,
    version: u64,
    _directory: tempfile::TempDir,
}

impl Scene {
    pub(crate) async fn start() -> Self {
        Self::on(chosen()).await
    }

    pub(crate) async fn on(engine: Engine) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let shards = Shards::start(engine, directory.path());
        shards.create(PRIMARY, 1).await;
        if engine != Engine::Postgres {
            shards.let_agent_read_log(PRIMARY).await;
        }
        let (database, administrator) = connect(&shards, PRIMARY).await;
        Self { database, administrator, shards, version: 0, _directory: directory }
    }

    pub(crate) async fn sql(&self, sql: &str) {
        self.administrator.batch(sql).await.unwrap();
    }

    pub(crate) async fn rows(&self, query: &str) -> String {
        format!("{:?}", self.administrator.query(query, &[]).await.unwrap())
    }

    pub(crate) async fn plan_with(&self, sql: &str, edit: impl Fn(&mut Catalog)) -> Vec<Step> {
        let sizes = self.database.sizes(None).await.unwrap();
        let mut catalog = Catalog::of(self.database.schema().await.unwrap(), sizes.tables);
        catalog.mysql = sizes.mysql;
        edit(&mut catalog);
        let target = Target { engine: self.shards.engine, version: sizes.engine_version };
        lockstep_planner::plan(target, "a.sql", "a", sql, &mut catalog)
            .unwrap_or_else(|error| panic!("{error}"))
            .change
            .steps
    }

    pub(crate) async fn plan(&self, sql: &str) -> Vec<Step> {
        self.plan_with(sql, |_| ()).await
    }

    /// The next version.
    pub(crate) fn job(&mut self, step: &Step, action: &Action) -> Job {
        self.version += 1;
        Job {
            version: Version(self.version),
            base: Version::BASELINE,
            hash: step.content_hash(),
            step_name: step.name.clone(),
            kind: Kind::Forward,
            action: action.clone(),
            targets: step.targets.clone(),
            part: None,
            substeps: Vec::new(),
            subscribers: Default::default(),
            as_written: None,
            scope: Default::default(),
            fence: Fence(self.version),
            patience: Default::default(),
        }
    }

    pub(crate) async fn execute(&self, job: &Job) -> Result<(), Error> {
        self.database.execute(job, &Default::default(), &Control::default()).await.map(drop)
    }

    pub(crate) async fn forward(&mut self, steps: &[Step]) {
        for step in steps {
            let job = self.job(step, &step.forward);
            self.execute(&job).await.unwrap_or_else(|error| panic!("{}: {error}", step.name));
        }
    }

    pub(crate) async fn back(&mut self, steps: &[Step]) {
        let undo = |step: &Step| Step { forward: step.revert.clone().unwrap(), ..step.clone() };
        self.forward(&Vec::from_iter(steps.iter().rev().map(undo))).await;
    }
}

pub(crate) async fn connect(shards: &Shards, node: &str) -> (Arc<dyn Database>, Connection) {
    let administrator = shards.connect(node).await;
    if shards.engine != Engine::Postgres {
        administrator.batch("SET GLOBAL log_bin_trust_function_creators = 0").await.unwrap();
    }
    let database = lockstep_database::connect(shards.engine, &shards.agent_dsn(node)).unwrap();
    database
        .claim(&Owner { cluster_id: "copy".to_owned(), node_id: None, node_name: node.to_owned() })
        .await
        .unwrap();
    (database, administrator)
}

pub(crate) fn is_swap(step: &Step) -> bool {
    matches!(&step.forward, Action::Statements { statements, .. } if statements.iter().any(|sql| sql.starts_with("CALL lockstep.swap_copy")))
}
