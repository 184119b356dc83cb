//! A cluster whose first agent finds tenants on its server.

use crate::cluster::{Cluster, node};
use lockstep_client::view::ClusterStatus;
use lockstep_core::Engine;

/// The database that new tenants are copies of. It has one user.
pub const TEMPLATE: &str = "tenant_template";

impl Cluster {
    /// Creates the template, and has the first agent look after it and after all databases named `tenant_*`.
    ///
    /// # Panics
    ///
    /// When the server refuses.
    pub async fn find_tenants(&mut self) {
        self.shards.create(TEMPLATE, 1).await;
        if self.shards.engine == Engine::Postgres {
            self.sql(
                &node(1),
                &format!("ALTER ROLE lockstep CREATEDB; ALTER DATABASE {TEMPLATE} OWNER TO shop_owner"),
            )
            .await;
        }
        self.reload_with(toml::toml! {
            tenants = "tenant_*"
            tenant_template = TEMPLATE
        });
        self.wait_active(self.agents.len() + 1).await;
    }

    /// Restarts the first agent as the host of all other schemas in its database, and accepts the template, which must exist.
    ///
    /// # Panics
    ///
    /// When the server refuses.
    pub async fn find_schemas(&mut self, template: &str) {
        let grant =
            "DO $$ BEGIN EXECUTE format('GRANT CREATE ON DATABASE %I TO lockstep', current_database()); END $$";
        self.sql(&node(1), grant).await;
        self.configure_with(toml::toml! {
            tenants = "*"
            template_schema = template
        });
        self.kill(&node(1));
        self.start_agent(&node(1), &[]);
        self.accept_schema().await;
    }

    /// Makes the first node's schema the expected one.
    pub async fn accept_schema(&self) {
        let accept =
            async || match self.program(&["node", "accept", &node(1), "--reason", "migrated by hand"]).await {
                (Some(0), said) if said.contains("accepted") => Ok(()),
                (_, said) => Err(said),
            };
        crate::wait::until("the schema is accepted", accept).await;
    }

    /// Creates a schema in the first node's database, and runs statements there as the application's owner.
    pub async fn create_schema(&self, name: &str, sql: &str) {
        let sql = format!(
            r#"CREATE SCHEMA "{name}" AUTHORIZATION shop_owner; SET ROLE shop_owner; SET search_path = "{name}", public; {sql};
            GRANT USAGE ON SCHEMA "{name}" TO shop_app"#
        );
        self.sql(&node(1), &sql).await;
    }

    /// Has the first agent reload its settings, with these further keys for its database.
    ///
    /// # Panics
    ///
    /// When it does not run.
    pub fn reload_with(&mut self, keys: toml::Table) {
        self.configure_with(keys);
        self.agent(&node(1)).signal("HUP").expect("it runs");
    }

    /// Writes the settings of the first agent again, with these keys for its database.
    ///
    /// # Panics
    ///
    /// When they cannot be written.
    pub fn configure_with(&mut self, keys: toml::Table) {
        let mut database = self.shards.settings(&node(1));
        database.as_table_mut().expect("it is a table").extend(keys);
        self.configure_databases(&node(1), database);
    }

    /// Waits until the cluster has so many nodes, all active.
    pub async fn wait_active(&self, nodes: usize) -> ClusterStatus {
        let are_active = |status: &ClusterStatus| {
            status.members.len() == nodes && status.members.iter().all(|member| member.node.is_active())
        };
        self.wait_status(&format!("{nodes} nodes are active"), are_active).await
    }

    /// Runs statements in a node's database, as an administrator.
    ///
    /// # Panics
    ///
    /// When they fail.
    pub async fn sql(&self, node: &str, sql: &str) {
        self.shards.connect(node).await.batch(sql).await.unwrap_or_else(|error| panic!("{node}: {error}"));
    }

    /// The first value of a query in a node's database.
    ///
    /// # Panics
    ///
    /// When it is no number.
    pub async fn count(&self, node: &str, query: &str) -> i64 {
        let rows = self.shards.connect(node).await.query(query, &[]).await;
        rows.unwrap_or_else(|error| panic!("{node}: {error}"))[0][0].as_integer().expect("a number")
    }

    /// How many connections agents have to the databases whose names are `LIKE` this.
    pub async fn agent_connections(&self, databases: &str) -> i64 {
        let sessions = match self.shards.engine {
            Engine::Postgres => "pg_stat_activity WHERE usename = 'lockstep' AND datname",
            _ => "information_schema.PROCESSLIST WHERE USER = 'lockstep' AND DB",
        };
        self.count(&node(1), &format!("SELECT count(*) FROM {sessions} LIKE '{databases}'")).await
    }

    /// Runs `change apply` without a rehearsal on a file with this text. Returns what it said.
    ///
    /// # Panics
    ///
    /// When it fails.
    pub async fn apply(&self, name: &str, sql: &str, flags: &[&str]) -> String {
        let file = self.shards.directory().join(format!("{name}.sql"));
        std::fs::write(&file, sql).expect("the directory is ours");
        let (exit, said) = self
            .program(&[&["change", "apply", &file.to_string_lossy(), "--yes", "--no-rehearsal"], flags].concat())
            .await;
        assert_eq!(exit, Some(0), "{said}");
        said
    }
}
