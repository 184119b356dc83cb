//! The stage of the stories about releases.

use lockstep_client::view::Upgrade;
use lockstep_core::Engine;
use lockstep_core::release::ReleaseName;
use lockstep_database::plain::Value;
use lockstep_tests::cluster::{Cluster, node};

pub(super) const BLOCKED: i32 = 4;
pub(super) const NEEDS_DECISION: i32 = 8;

/// An application whose release 1 is deployed, and its folder of migrations.
pub(super) struct Shop {
    pub(super) cluster: Cluster,
    folder: tempfile::TempDir,
}

impl Shop {
    pub(super) async fn start(engine: Engine) -> Self {
        let cluster =
            Cluster::start_configured(engine, 3, 3, "change.retention = '24h'".parse().expect("TOML")).await;
        let shop = Self { cluster, folder: tempfile::tempdir().expect("there is room for temporary files") };
        shop.run("release add shop 1", 0).await;
        shop.run("release deployed shop 1", 0).await;
        shop
    }

    pub(super) fn write(&self, name: &str, sql: &str) {
        std::fs::write(self.folder.path().join(format!("{name}.sql")), sql).expect("the folder is ours");
    }

    /// The folder, as that of release 2.
    pub(super) fn upgrade(&self) -> Upgrade {
        let files = lockstep_client::read_migrations(self.folder.path()).expect("the folder is ours");
        Upgrade::new(ReleaseName { app: "shop".to_owned(), version: "2".to_owned() }, files)
    }

    /// Runs the program, checks its exit code, and returns what it has printed.
    pub(super) async fn run(&self, line: &str, expected: i32) -> String {
        let line = format!("{line} --timeout 60s").replace("FOLDER", &self.folder.path().display().to_string());
        let (code, said) = self.cluster.program(&line.split(' ').collect::<Vec<_>>()).await;
        assert_eq!(code, Some(expected), "{line}: {said}");
        said
    }

    /// Prepares a release, and accepts all that needs a decision.
    pub(super) async fn prepare(&self, version: &str) -> String {
        let plan = self.cluster.client().await.plan_upgrade(&self.upgrade()).await.expect("a plan");
        let allow = String::from_iter(plan.decisions.iter().map(|risk| format!(" --allow {}", risk.code)));
        self.run(&format!("release prepare shop {version} FOLDER{allow}"), 0).await
    }

    pub(super) async fn query(&self, sql: &str) -> Vec<Vec<Value>> {
        let rows = self.cluster.shards.connect(&node(1)).await.query(sql, &[]).await;
        rows.unwrap_or_else(|error| panic!("{sql}: {error}"))
    }

    pub(super) async fn assert_untouched(&self) {
        assert!(!self.run("change list", 0).await.contains("upgrade-"));
        assert!(!self.run("release list --all", 0).await.contains("shop 2"));
    }
}
