//! Tenants that the application builds with its own migrations, while its releases come and go.

use super::fleet::{run, wait_warning};
use lockstep_core::Engine;
use lockstep_database::plain::{Connection, connect};
use lockstep_tests::cluster::{Cluster, node};
use lockstep_tests::fleet::TEMPLATE;
use lockstep_tests::wait;

/// The migration of each release. The data statements show if they run twice.
const MIGRATIONS: [&str; 4] = [
    "CREATE TABLE {history} (app varchar(50) NOT NULL, name varchar(50) NOT NULL);
     CREATE TABLE notes (id int PRIMARY KEY, title varchar(50), fax varchar(50), visits int NOT NULL DEFAULT 0);
     CREATE INDEX by_title ON notes (title);
     CREATE TABLE drafts (id serial PRIMARY KEY, body varchar(50))",
    "ALTER TABLE notes RENAME COLUMN title TO heading;
     ALTER TABLE notes DROP COLUMN fax",
    "ALTER TABLE notes ADD COLUMN stars int DEFAULT 3 NOT NULL;
     ALTER TABLE notes ALTER COLUMN stars DROP DEFAULT;
     DROP TABLE drafts",
    "\n-- lockstep: revert UPDATE notes SET visits = visits - 1\nUPDATE notes SET visits = visits + 1",
];

/// How each release writes a note, given its id, and the column of the text.
const WRITES: [(&str, &str); 4] = [
    (
        "INSERT INTO drafts (body) VALUES ('d'); INSERT INTO notes (id, title, fax) VALUES ({id}, 'note {id}', 'f')",
        "title",
    ),
    (
        "INSERT INTO drafts (body) VALUES ('d'); INSERT INTO notes (id, heading) VALUES ({id}, 'note {id}')",
        "heading",
    ),
    ("INSERT INTO notes (id, heading, stars) VALUES ({id}, 'note {id}', 3)", "heading"),
    ("INSERT INTO notes (id, heading, stars) VALUES ({id}, 'note {id}', 3)", "heading"),
];

/// The table that records the migrations.
struct History {
    table: &'static str,
    /// Stands above each of its rows.
    directive: &'static str,
}

const OF_DJANGO: History = History { table: "django_migrations", directive: "" };

const OF_ANOTHER_TOOL: History = History { table: "applied_steps", directive: "-- lockstep: history app, name\n" };

struct Shop {
    cluster: Cluster,
    has_schemas: bool,
    migrations: [&'static str; 4],
    history: History,
    /// Each with the number of its notes.
    tenants: Vec<(String, i64)>,
}

impl Shop {
    /// Release 1 is deployed.
    async fn start(engine: Engine, has_schemas: bool) -> Self {
        Self::start_with(engine, has_schemas, OF_DJANGO).await
    }

    async fn start_with(engine: Engine, has_schemas: bool, history: History) -> Self {
        let tables = toml::toml! {
            clients.interval = "200ms"
            clients.watch = false
        };
        let mut cluster = Cluster::start_configured(engine, 1, 1, tables).await;
        if has_schemas {
            cluster.create_schema(TEMPLATE, "").await;
            cluster.find_schemas(TEMPLATE).await;
        } else {
            cluster.reload_with(toml::toml! { tenants = "tenant_*" });
        }
        let shop = Self { cluster, has_schemas, migrations: MIGRATIONS, history, tenants: Vec::new() };
        shop.prepare(1).await;
        run(&shop.cluster, "release deployed shop 1", 0).await;
        shop
    }

    fn migration(&self, release: usize) -> String {
        let can_restore_tables = self.cluster.shards.engine == Engine::Postgres;
        let sql = self.migrations[release - 1].replace(
            "DROP TABLE drafts",
            if can_restore_tables { "DROP TABLE drafts" } else { "CREATE INDEX by_stars ON notes (stars)" },
        );
        let History { table, directive } = self.history;
        let sql = sql.replace("{history}", table);
        format!("{sql};\n{directive}INSERT INTO {table} (app, name) VALUES ('shop', '000{release}');")
    }

    /// Accepts all hazards.
    async fn prepare(&self, release: usize) {
        let folder = self.cluster.shards.directory().join("migrations");
        std::fs::create_dir_all(&folder).unwrap();
        std::fs::write(folder.join(format!("{release}_shop.sql")), self.migration(release)).unwrap();
        let line = format!("release prepare shop {release} {} --retention 1h", folder.display());
        let (_, said) = self.cluster.program(&Vec::from_iter(line.split(' '))).await;
        let flags =
            said.lines().find_map(|line| line.split_once("to accept it, add: ")).map_or("", |(_, flags)| flags);
        run(&self.cluster, format!("{line} {flags}").trim_end(), 0).await;
    }

    async fn session(&self, tenant: &str, is_owner: bool) -> Connection {
        let (shards, database) =
            (&self.cluster.shards, if self.has_schemas { node(1) } else { tenant.to_owned() });
        let dsn = if is_owner || shards.engine != Engine::Postgres {
            shards.agent_dsn(&database)
        } else {
            shards.application_dsn(&database)
        };
        let session = connect(shards.engine, &dsn).await.unwrap();
        if shards.engine == Engine::Postgres {
            let schema = if self.has_schemas { tenant } else { "public" };
            session.batch(&format!("SET search_path = {schema}")).await.unwrap();
        }
        session
    }

    /// A release builds a tenant, and writes its first note at once.
    async fn build(&mut self, tenant: &str, release: usize) {
        match self.has_schemas {
            true => self.cluster.create_schema(tenant, "").await,
            false => self.cluster.shards.create(tenant, 1).await,
        }
        let owner = self.session(tenant, true).await;
        for migration in 1..=release {
            owner.batch(&self.migration(migration)).await.unwrap();
        }
        self.tenants.push((tenant.to_owned(), 0));
        self.write(self.tenants.len() - 1, release).await;
    }

    async fn write(&mut self, position: usize, release: usize) {
        self.tenants[position].1 += 1;
        let (tenant, id) = &self.tenants[position];
        let sql = WRITES[release - 1].0.replace("{id}", &id.to_string());
        let written = self.session(tenant, false).await.batch(&sql).await;
        written.unwrap_or_else(|error| panic!("release {release} on {tenant}: {error}"));
    }

    /// Once all tenants have joined, these releases can write on each, and read all its notes.
    async fn serves(&mut self, releases: &[usize]) {
        let status = self.cluster.wait_active(1 + self.tenants.len()).await;
        assert!(status.members.iter().all(|member| member.node.drift.is_none()), "{status:#?}");
        for position in 0..self.tenants.len() {
            for release in releases {
                self.write(position, *release).await;
                let ((tenant, notes), column) = (&self.tenants[position], WRITES[release - 1].1);
                assert_eq!(
                    self.count(tenant, &format!("notes WHERE {column} = concat('note ', id)")).await,
                    *notes,
                    "{tenant}"
                );
            }
        }
    }

    async fn count(&self, tenant: &str, rows: &str) -> i64 {
        let counted = self.session(tenant, false).await.query(&format!("SELECT count(*) FROM {rows}"), &[]).await;
        counted.unwrap()[0][0].as_integer().unwrap()
    }

    async fn deploy_and_finish(&self, release: usize, flags: &str) {
        run(&self.cluster, &format!("release deployed shop {release}"), 0).await;
        run(&self.cluster, &format!("release finish shop {release} --old-release-stopped{flags}"), 0).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn schemas() {
    tenants_of_either_release_join_at_any_time(Shop::start(Engine::Postgres, true).await).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn schemas_of_a_tool_that_the_files_describe() {
    tenants_of_either_release_join_at_any_time(Shop::start_with(Engine::Postgres, true, OF_ANOTHER_TOOL).await)
        .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn databases_of_postgres() {
    tenants_of_either_release_join_at_any_time(Shop::start(Engine::Postgres, false).await).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn databases_of_mariadb_or_mysql() {
    tenants_of_either_release_join_at_any_time(
        Shop::start(lockstep_rehearsal::local_mysql::chosen(), false).await,
    )
    .await;
}

async fn tenants_of_either_release_join_at_any_time(mut shop: Shop) {
    shop.prepare(2).await;
    shop.build("tenant_old", 1).await;
    shop.build("tenant_new", 2).await;
    shop.serves(&[1, 2]).await;

    shop.deploy_and_finish(2, "").await;
    shop.build("tenant_in_retention", 2).await;
    shop.serves(&[2]).await;
    run(&shop.cluster, "release finish shop 2 --now --reason test", 0).await;

    shop.prepare(3).await;
    shop.build("tenant_before_3", 2).await;
    shop.build("tenant_of_3", 3).await;
    shop.serves(&[2, 3]).await;

    run(&shop.cluster, "release rollback shop 3 --yes --reason test", 0).await;
    shop.build("tenant_after_rollback", 2).await;
    shop.serves(&[2]).await;
    shop.prepare(3).await;
    shop.deploy_and_finish(3, " --now --reason test").await;
    shop.serves(&[3]).await;

    // Only the history tells these two apart. The second has run the UPDATE before it had any note.
    shop.prepare(4).await;
    shop.build("tenant_before_4", 3).await;
    shop.build("tenant_of_4", 4).await;
    shop.cluster.wait_active(1 + shop.tenants.len()).await;
    run(&shop.cluster, "release deployed shop 4", 0).await;
    // No journal shows whether the UPDATE has counted that tenant's note.
    let said = run(&shop.cluster, "release finish shop 4 --old-release-stopped --late-rows repeat", 4).await;
    assert!(said.contains("tenant_of_4"), "{said}");
    shop.build("tenant_of_4_in_finish", 4).await;
    shop.cluster.wait_active(1 + shop.tenants.len()).await;
    run(&shop.cluster, "release finish shop 4 --late-rows keep", 0).await;
    for (tenant, notes) in &shop.tenants {
        let visits = i32::from(!tenant.starts_with("tenant_of_4"));
        assert_eq!(
            shop.count(tenant, &format!("notes WHERE stars = 3 AND visits = {visits}")).await,
            *notes,
            "{tenant}"
        );
        assert_eq!(shop.count(tenant, shop.history.table).await, 4, "{tenant}");
    }
    shop.cluster.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_tenant_waits_while_its_build_goes_on_and_while_it_matches_nothing() {
    let mut shop = Shop::start(Engine::Postgres, true).await;
    shop.prepare(2).await;
    shop.build("tenant_slow", 1).await;
    wait_warning(&shop.cluster, "its migrations may still be running").await;
    let owner = shop.session("tenant_slow", true).await;
    owner.batch(&format!("{}; CREATE TABLE extra (id int)", shop.migration(2))).await.unwrap();
    wait_warning(&shop.cluster, "those of no known release").await;

    let said = run(&shop.cluster, "release deployed shop 2", 0).await;
    assert!(said.contains("tenant_slow"), "{said}");
    owner.batch("DROP TABLE extra").await.unwrap();
    shop.serves(&[1, 2]).await;
    shop.cluster.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_tenant_joins_although_its_agent_is_killed_while_it_steps_back() {
    let mut shop = Shop::start(Engine::Postgres, true).await;
    shop.prepare(2).await;
    shop.deploy_and_finish(2, " --now --reason test").await;
    shop.prepare(3).await;
    shop.build("tenant_new", 3).await;
    let holder = shop.session("tenant_new", false).await;
    holder.batch("BEGIN; SELECT * FROM notes").await.unwrap();
    let has_begun = async || {
        let tables =
            shop.count("tenant_new", "pg_tables WHERE schemaname = 'tenant_new' AND tablename = 'drafts'").await;
        if tables == 1 { Ok(()) } else { Err(tables) }
    };
    wait::until("the dropped table is back", has_begun).await;
    shop.cluster.kill(&node(1));
    drop(holder);
    shop.cluster.start_agent(&node(1), &[]);
    shop.serves(&[2, 3]).await;
    shop.cluster.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_tenant_stays_out_rather_than_run_a_data_statement_twice() {
    let mut shop = Shop::start(Engine::Postgres, true).await;
    let delete =
        "\n-- lockstep: revert INSERT INTO notes (id) VALUES (9)\nDELETE FROM notes WHERE title LIKE 'note%'";
    shop.migrations[1] = delete;
    shop.prepare(2).await;
    shop.build("tenant_new", 1).await;
    shop.session("tenant_new", true).await.batch(&shop.migration(2)).await.unwrap();
    shop.write(0, 1).await;
    wait_warning(&shop.cluster, "which cannot be reverted").await;

    shop.deploy_and_finish(2, " --now --reason test").await;
    shop.cluster.wait_active(2).await;
    assert_eq!(shop.count("tenant_new", "notes").await, 1);
    shop.cluster.finish().await;
}
