//! Clients without a session: agents recognise them by their database connections, and by the server's statistics.

use lockstep_core::Engine;
use lockstep_core::change::Status;
use lockstep_database::plain::{Connection, connect};
use lockstep_rehearsal::local_mysql::chosen;
use lockstep_tests::cluster::Cluster;
use lockstep_tests::wait;

const NODE: &str = "shard-1";
const CHANGE: &str = "0001_email";
const OLD_QUERY: &str = "SELECT mail FROM users WHERE name <> 'a secret'";

struct Story {
    cluster: Cluster,
}

impl Story {
    async fn start(engine: Engine, has_statistics: bool, gone_after: &str) -> Self {
        Self { cluster: Cluster::start_watching(engine, has_statistics, 1, gone_after).await }
    }

    async fn exits(&self, code: i32, line: &str) -> String {
        let (exit, said) = self.cluster.program(&line.split(' ').collect::<Vec<_>>()).await;
        assert_eq!(exit, Some(code), "lockstep {line}: {said}");
        said
    }

    async fn run(&self, line: &str) -> String {
        self.exits(0, line).await
    }

    /// Waits until one line of a command's output has all these words.
    async fn shows(&self, line: &str, words: &[&str]) -> String {
        wait::until(&format!("lockstep {line} shows {words:?}"), async || {
            let (_, said) = self.cluster.program(&line.split(' ').collect::<Vec<_>>()).await;
            if said.lines().any(|line| words.iter().all(|word| line.contains(word))) {
                Ok(said)
            } else {
                Err(said)
            }
        })
        .await
    }

    fn migration(&self) -> String {
        let file = self.cluster.shards.directory().join(format!("{CHANGE}.sql"));
        std::fs::write(&file, "ALTER TABLE users RENAME COLUMN mail TO email;").unwrap();
        file.display().to_string()
    }

    /// Renames the column, as far as a new release needs it.
    async fn rename(&self) {
        self.run(&format!("change apply {} --yes --no-rehearsal --until-usable", self.migration())).await;
    }

    async fn approve(&self) {
        self.run(&format!("change approve {CHANGE} --all")).await;
    }

    async fn user(&self, name: &str) -> String {
        self.cluster.shards.add_user(NODE, name).await
    }

    async fn connect(&self, dsn: &str) -> Connection {
        connect(self.cluster.shards.engine, dsn).await.unwrap()
    }

    /// Waits until the agent has looked again, which shows by its seeing a new user.
    async fn look(&self, witness: &str) {
        self.run(&format!("connection ignore --user {witness} --reason witness")).await;
        let _connected = self.connect(&self.user(witness).await).await;
        self.shows("connection list", &[witness, NODE]).await;
    }

    async fn finish(self) {
        self.cluster.wait_for(CHANGE, Status::Settled).await;
        self.cluster.finish().await;
    }
}

async fn an_unknown_connection_is_shown_and_blocks(engine: Engine) {
    let mut story = Story::start(engine, false, "1h").await;
    let stranger = story.connect(&story.user("reports").await).await;
    story.shows("connection list", &["reports", "unknown", NODE]).await;
    let plan = story.run(&format!("change plan {}", story.migration())).await;
    assert!(plan.contains("would wait for: unknown connections of user reports"), "{plan}");
    story.rename().await;
    story.approve().await;
    story.shows("cluster why", &["connection of user reports", "no known release"]).await;
    stranger.query(OLD_QUERY, &[]).await.expect("the old column is still there");
    // It may come back within the hour, whatever the agent has forgotten.
    drop(stranger);
    story.cluster.kill(NODE);
    story.cluster.wait_back().await;
    story.shows("cluster why", &["connection of user reports"]).await;
    story.run(&format!("connection override {CHANGE} --reason harmless")).await;
    story.shows("cluster audit", &["pass unknown connections"]).await;
    story.finish().await;
}

/// Each release has a user of its own, and the server's counters prove that the old one is gone.
async fn a_release_is_recognised_by_its_user_and_kept_for_a_rollback(engine: Engine) {
    let story = Story::start(engine, true, "1s").await;
    story.run("release add shop 1 --user shop_1").await;
    story.run(&format!("release add shop 2 --user shop_2 --migrations {}", story.migration())).await;
    let (old, new) = (story.user("shop_1").await, story.user("shop_2").await);
    let old = story.connect(&old).await;
    story.shows("release list", &["shop 1", "running", NODE]).await;
    assert!(story.exits(4, "release check shop 2").await.contains("has not been submitted"));
    story.rename().await;
    story.approve().await;
    story.run("release check shop 2 --wait --hold 1h").await;
    story.shows("release list", &["shop 2", "reserved"]).await;
    let new = story.connect(&new).await;
    new.query("SELECT email FROM users", &[]).await.unwrap();
    story.shows("release list", &["shop 2", "running"]).await;
    story.shows("cluster why", &["release shop 1", "connected recently"]).await;
    old.query("SELECT 1", &[]).await.unwrap();
    drop(old);
    story.shows("cluster why", &["release shop 1", "kept as a rollback target"]).await;
    story.shows("release list", &["shop 1", "kept", CHANGE]).await;
    assert!(story.run("release check shop --rollback").await.contains("shop 1 may start"));
    story.run("release retire shop 1 --reason stable").await;
    story.cluster.wait_for(CHANGE, Status::Settled).await;
    assert!(story.exits(4, "release check shop 1 --rollback").await.contains("would break the release"));
    story.finish().await;
}

/// No look needs to see the job: its connection lasts for one statement.
async fn a_batch_job_is_waited_for_within_its_window(engine: Engine) {
    let story = Story::start(engine, true, "100ms").await;
    story.run("release add job 1 --user job --gone-after 1h").await;
    let job = story.user("job").await;
    let witness = story.connect(&story.user("witness").await).await;
    story.shows("connection list", &["witness"]).await;
    story.connect(&job).await.query(OLD_QUERY, &[]).await.unwrap();
    story.rename().await;
    story.approve().await;
    // Once the witness is gone, so would the job be, without a window of its own.
    drop(witness);
    wait::until("the witness is gone", async || {
        let listed = story.run("connection list").await;
        if listed.contains("witness") { Err(listed) } else { Ok(()) }
    })
    .await;
    story.shows("cluster why", &["release job 1", "connected recently"]).await;
    story.connect(&job).await.query(OLD_QUERY, &[]).await.expect("the next run works");
    story.run("connection ignore --user job --reason rewritten").await;
    story.run("release retire job 1 --reason rewritten").await;
    story.run(&format!("connection override {CHANGE} --statements --reason rewritten")).await;
    story.finish().await;
}

/// The release declares the change, but its model still has the old column.
async fn statements_that_name_the_old_column_block(engine: Engine) {
    let mut story = Story::start(engine, true, "1h").await;
    story.run(&format!("release add shop 2 --user shop --needs {CHANGE}")).await;
    let shop = story.connect(&story.user("shop").await).await;
    shop.batch("SELECT mail AS before_the_switch FROM users").await.unwrap();
    story
        .run(&format!("change apply {} --yes --no-rehearsal --retention 1h --until-usable", story.migration()))
        .await;
    story.shows("cluster why", &["retention time"]).await;
    // Two looks apart, so that the counts at the switch have been read.
    story.look("first").await;
    story.look("second").await;
    shop.batch("SELECT email FROM users").await.unwrap();
    shop.batch(OLD_QUERY).await.unwrap();
    shop.batch(OLD_QUERY).await.unwrap();
    story.run(&format!("change approve {CHANGE} --all --now --reason early")).await;
    let calls = if engine == Engine::Postgres { "calls by user shop: 2" } else { "calls: 2" };
    let why = story.shows("cluster why", &["names column", "users.mail", calls, "WHERE"]).await;
    assert!(!why.contains("secret") && !why.contains("before_the_switch"), "{why}");
    assert_eq!(why.contains("shop 2 declares"), engine == Engine::Postgres, "{why}");
    // An agent that has lost the counts does not take that for silence.
    story.cluster.kill(NODE);
    story.cluster.wait_back().await;
    story.shows("cluster why", &["before_the_switch"]).await;
    story.run(&format!("connection override {CHANGE} --statements --reason harmless")).await;
    story.finish().await;
}

/// The old release's statements are tried before the upgrade, and the new release's before its Contract steps.
async fn statements_are_tried_on_a_copy_through_a_view(engine: Engine) {
    let story = Story::start(engine, true, "1h").await;
    let folder = story.cluster.shards.directory().join("migrations");
    std::fs::create_dir(&folder).unwrap();
    let write = |name: &str, sql: &str| std::fs::write(folder.join(name), sql).unwrap();
    write("0001_view.sql", "CREATE VIEW people AS SELECT id, name AS nick FROM users;");
    story.run(&format!("change apply {} --yes --no-rehearsal", folder.display())).await;
    let shop = story.connect(&story.user("shop").await).await;
    let grant =
        format!("GRANT SELECT ON people TO shop{}", if engine == Engine::Postgres { "" } else { "@'127.0.0.1'" });
    story.cluster.shards.connect(NODE).await.batch(&grant).await.unwrap();
    const QUERY: &str = "SELECT nick FROM people WHERE nick = 'secret'";
    shop.batch(QUERY).await.unwrap();

    // The author is wrong, and only the application's own statement can tell.
    let files = "DROP VIEW people; CREATE VIEW people AS SELECT id FROM users;";
    let prepare =
        format!("release prepare shop 2 {} --yes --user shop --allow approval,agent_is_definer", folder.display());
    write("0002_narrow.sql", &format!("-- lockstep: compatible\n{files}"));
    let said = story.exits(1, &prepare).await;
    assert!(said.contains("cannot both run") && said.contains("SELECT nick FROM people WHERE nick = ?"), "{said}");
    assert!(said.contains("1 of your application's") && !said.contains("secret"), "{said}");

    write("0002_narrow.sql", files);
    assert!(story.exits(8, &prepare).await.contains("definition_shared"));
    story.run(&format!("{prepare},definition_shared --retention 1h")).await;
    story.run("release deployed shop 2").await;
    story.look("first").await;
    story.look("second").await;
    shop.batch(QUERY).await.unwrap();
    story.run("release finish shop 2 --now --reason early").await;
    let why = story.shows("cluster why", &["would fail after step", "SELECT nick FROM people"]).await;
    assert!(!why.contains("secret"), "{why}");
    shop.batch(QUERY).await.expect("the view still has the column");
    story.run("connection override 0002_narrow --statements --reason harmless").await;
    story.cluster.wait_for("0002_narrow", Status::Settled).await;
    story.cluster.finish().await;
}

/// On PostgreSQL, both statements have one entry in the statistics once the columns have exchanged their names.
async fn the_new_release_is_not_mistaken_for_the_old_one(engine: Engine) {
    let story = Story::start(engine, true, "1h").await;
    story.run(&format!("release add shop 2 --user shop --needs {CHANGE}")).await;
    let shop = story.connect(&story.user("shop").await).await;
    shop.batch("SELECT mail FROM users").await.unwrap();
    story.rename().await;
    story.cluster.wait_for(CHANGE, Status::AwaitingApproval).await;
    shop.batch("SELECT email FROM users").await.unwrap();
    story.approve().await;
    story.finish().await;
}

async fn a_release_that_connects_while_a_step_waits_for_its_lock_is_not_broken(engine: Engine) {
    let story = Story::start(engine, false, "1h").await;
    story.run("release add shop 1 --user shop").await;
    let (backup, late) = (story.user("backup").await, story.user("shop").await);
    story.run("connection ignore --user backup --reason harmless").await;
    let file = story.cluster.shards.directory().join(format!("{CHANGE}.sql"));
    std::fs::write(&file, "ALTER TABLE users DROP COLUMN mail;").unwrap();
    story.run(&format!("change apply {} --yes --no-rehearsal --detach", file.display())).await;
    story.cluster.wait_for(CHANGE, Status::AwaitingApproval).await;
    let backup = story.connect(&backup).await;
    backup.batch("BEGIN; SELECT count(*) FROM users").await.unwrap();
    story.approve().await;
    story.shows("cluster why", &[CHANGE, "executing"]).await;
    let late = story.connect(&late).await;
    story.shows("cluster why", &[NODE, "release shop 1", "connected recently"]).await;
    backup.batch("COMMIT").await.unwrap();
    late.query(OLD_QUERY, &[]).await.expect("the column is still there");
    story.run(&format!("change cancel {CHANGE} --reason late")).await;
    story.cluster.wait_for(CHANGE, Status::Reverted).await;
    story.cluster.finish().await;
}

macro_rules! on_servers {
    ($($story:ident),+) => {$(
        mod $story {
            #[tokio::test(flavor = "multi_thread")]
            async fn postgres() {
                super::$story(super::Engine::Postgres).await;
            }

            #[tokio::test(flavor = "multi_thread")]
            async fn mariadb_or_mysql() {
                super::$story(super::chosen()).await;
            }
        }
    )+};
}

on_servers!(
    an_unknown_connection_is_shown_and_blocks,
    a_release_is_recognised_by_its_user_and_kept_for_a_rollback,
    a_batch_job_is_waited_for_within_its_window,
    statements_that_name_the_old_column_block,
    statements_are_tried_on_a_copy_through_a_view,
    a_release_that_connects_while_a_step_waits_for_its_lock_is_not_broken,
    the_new_release_is_not_mistaken_for_the_old_one
);

#[tokio::test(flavor = "multi_thread")]
async fn a_release_is_recognised_by_its_application_name_and_confirmed_without_counters() {
    let story = Story::start(Engine::Postgres, false, "500ms").await;
    story.run("release add shop 1").await;
    let old = story.connect(&format!("{} application_name=shop/1", story.user("shop").await)).await;
    story.shows("release list", &["shop 1", "running"]).await;
    story.rename().await;
    story.approve().await;
    story.run("release retire shop 1 --reason mistaken").await;
    story.shows("cluster why", &["release shop 1", "connected recently"]).await;
    drop(old);
    story.shows("cluster why", &["release shop 1", "statistics cannot prove"]).await;
    story.run("release retire shop 1 --reason gone").await;
    story.finish().await;
}

/// The server checks a deferred foreign key as the table's owner, which is the user of the old release here.
#[tokio::test(flavor = "multi_thread")]
async fn the_owner_of_a_table_is_no_client_because_of_its_foreign_keys() {
    let story = Story::start(Engine::Postgres, true, "1h").await;
    story.run(&format!("release add shop 2 --user shop --needs {CHANGE}")).await;
    let shop = story.connect(&story.user("shop").await).await;
    story.run("release add shop 1 --user shop_owner").await;
    story.run("release retire shop 1 --reason gone").await;
    let file = story.cluster.shards.directory().join("0000_boss.sql");
    std::fs::write(&file, "ALTER TABLE users ADD boss bigint REFERENCES users DEFERRABLE INITIALLY DEFERRED;")
        .unwrap();
    story.run(&format!("change apply {} --yes --no-rehearsal", file.display())).await;
    shop.batch("UPDATE users SET boss = 1 WHERE id = 2").await.unwrap();
    story.look("first").await;
    story.look("second").await;
    let listed = story.run("connection list").await;
    assert!(!listed.lines().any(|line| line.starts_with("shop_owner")), "{listed}");
    story.rename().await;
    story.approve().await;
    story.finish().await;
}

/// One user for both releases. PostgreSQL counts `FROM people` under the text `FROM users`, which it has seen first.
#[tokio::test(flavor = "multi_thread")]
async fn after_a_table_is_renamed_only_statements_with_its_old_name_block() {
    let story = Story::start(Engine::Postgres, true, "1h").await;
    story.run(&format!("release add shop 2 --user shop --needs {CHANGE}")).await;
    let shop = story.connect(&story.user("shop").await).await;
    shop.batch("SELECT mail FROM users; SELECT name FROM users").await.unwrap();
    let file = story.cluster.shards.directory().join(format!("{CHANGE}.sql"));
    std::fs::write(&file, "ALTER TABLE users RENAME TO people;").unwrap();
    story.run(&format!("change apply {} --yes --no-rehearsal --retention 1h --detach", file.display())).await;
    story.cluster.wait_for(CHANGE, Status::AwaitingApproval).await;
    story.approve().await;
    story.shows("cluster why", &["retention time"]).await;
    story.look("first").await;
    story.look("second").await;
    shop.batch("SELECT mail FROM people; SELECT name FROM people; SELECT name FROM users").await.unwrap();
    story.run(&format!("change approve {CHANGE} --all --now --reason early")).await;
    let why = story.shows("cluster why", &["calls by user shop: 1", "SELECT name FROM users"]).await;
    assert_eq!(why.matches("a statement names").count(), 1, "{why}");
    story.run(&format!("connection override {CHANGE} --statements --reason harmless")).await;
    story.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_release_that_connects_after_the_confirmation_is_not_broken() {
    let story = Story { cluster: Cluster::start_watching(Engine::Postgres, false, 2, "1h").await };
    story.run("release add shop 1 --user shop").await;
    let file = story.cluster.shards.directory().join(format!("{CHANGE}.sql"));
    std::fs::write(&file, "ALTER TABLE users DROP COLUMN mail;").unwrap();
    story
        .run(&format!(
            "change apply {} --yes --no-rehearsal --detach --canary shard-2 --canary-soak 1h",
            file.display()
        ))
        .await;
    story.cluster.wait_for(CHANGE, Status::AwaitingApproval).await;
    story.run(&format!("change approve {CHANGE}")).await;
    story.shows("cluster why", &["shard-2", "is the canary"]).await;
    let late = story.connect(&story.user("shop").await).await;
    let step = "hide public.users.mail";
    let (code, said) = story
        .cluster
        .program(&["change", "approve", CHANGE, "--step", step, "--now", "--reason", "it does well"])
        .await;
    assert_eq!(code, Some(0), "{said}");
    story.shows("cluster why", &[NODE, "release shop 1", "connected recently"]).await;
    late.query(OLD_QUERY, &[]).await.expect("the column is still there");
    story.run(&format!("change cancel {CHANGE} --reason late")).await;
    story.cluster.wait_for(CHANGE, Status::Reverted).await;
    story.cluster.finish().await;
}

/// The pipeline would wait for the old release to leave, which leaves only when the pipeline has deployed the new one.
#[tokio::test(flavor = "multi_thread")]
async fn a_release_with_two_conflicting_changes_is_refused_with_the_conflict() {
    let story = Story::start(Engine::Postgres, false, "1h").await;
    story.run("release add shop 1").await;
    story.run("release deployed shop 1").await;
    let folder = tempfile::tempdir().unwrap();
    for (name, sql) in [(CHANGE, "RENAME COLUMN mail TO email"), ("0002_key", "ADD COLUMN mail integer")] {
        std::fs::write(folder.path().join(format!("{name}.sql")), format!("ALTER TABLE users {sql};")).unwrap();
    }
    let apply = format!("change apply {} --yes --no-rehearsal", folder.path().display());
    let said = story.exits(4, &format!("{apply} --until-usable")).await;
    assert!(said.contains("0002_key.sql: it reuses the name of column public.users.mail"), "{said}");
    story.run(&format!("{apply} --until-usable --skip 0002_key")).await;
    story.cluster.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_idle_connection_of_pgbouncer_is_no_client() {
    let mut story = Story::start(Engine::Postgres, false, "500ms").await;
    let pooler =
        crate::pgbouncer::Pooler::start(&story.cluster.shards.application_dsn(NODE), "pool_mode = transaction")
            .await;
    story.cluster.kill(NODE);
    story
        .cluster
        .start_agent(NODE, &[("LOCKSTEP_DATABASE_POOLER_DSN", &pooler.dsn.replace("=shop", "=pgbouncer"))]);
    let client = story.connect(&pooler.dsn).await;
    client.batch("SELECT mail FROM users").await.unwrap();
    story.shows("connection list", &["shop_app", NODE]).await;
    story.rename().await;
    story.approve().await;
    story.shows("cluster why", &["connection of user shop_app"]).await;
    drop(client);
    story.cluster.wait_for(CHANGE, Status::Settled).await;
    assert_eq!(
        story.cluster.count(NODE, "SELECT count(*) FROM pg_stat_activity WHERE usename = 'shop_app'").await,
        1
    );
    story.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn idle_clients_of_pgbouncer_are_seen_and_a_console_that_is_down_blocks() {
    let mut story = Story::start(Engine::Postgres, false, "500ms").await;
    story.run("release add shop 1").await;
    let pooler =
        crate::pgbouncer::Pooler::start(&story.cluster.shards.application_dsn(NODE), "pool_mode = transaction")
            .await;
    story.cluster.kill(NODE);
    story
        .cluster
        .start_agent(NODE, &[("LOCKSTEP_DATABASE_POOLER_DSN", &pooler.dsn.replace("=shop", "=pgbouncer"))]);
    // The server never hears this name: the client runs nothing.
    let idle = story.connect(&format!("{} application_name=shop/1", pooler.dsn)).await;
    story.shows("connection list", &["shop/1", "shop 1", NODE]).await;
    drop((idle, pooler));
    story.run("release retire shop 1 --reason gone").await;
    story.rename().await;
    story.approve().await;
    story.shows("cluster why", &["cannot tell who is connected"]).await;
    story.cluster.kill(NODE);
    story.cluster.start_agent(NODE, &[]);
    story.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restarted_agent_does_not_wait_for_its_own_statements_on_mariadb_or_mysql() {
    let mut story = Story::start(chosen(), true, "1h").await;
    let forget = "TRUNCATE performance_schema.events_statements_summary_by_digest";
    story.cluster.shards.connect(NODE).await.batch(forget).await.unwrap();
    story.rename().await;
    story.cluster.wait_for(CHANGE, Status::AwaitingApproval).await;
    story.cluster.kill(NODE);
    story.cluster.wait_back().await;
    story.run(&format!("connection override {CHANGE} --reason none")).await;
    story.approve().await;
    story.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn program_names_and_cut_statements_are_read_on_mariadb_or_mysql() {
    let story = Story::start(chosen(), true, "1h").await;
    let dsn = story.user("shop").await;
    let named = lockstep_database::connect(chosen(), &dsn).unwrap();
    assert!(named.health().await.reachable);
    story.shows("connection list", &["shop", "lockstep", "unknown"]).await;
    let long = format!("SELECT {}, mail FROM users", vec!["users.name"; 400].join(", "));
    story.connect(&dsn).await.batch(&long).await.unwrap();
    let agent = lockstep_database::connect(chosen(), &story.cluster.shards.agent_dsn(NODE)).unwrap();
    let column = lockstep_core::footprint::Object::part("column", "users", "mail");
    let statements = agent.statements(&["users".to_owned()]).await.unwrap();
    let cut = statements.iter().find(|statement| statement.shown().starts_with("SELECT users.name"));
    assert_eq!(
        cut.map(|statement| statement.names(&column)),
        Some(lockstep_database::statistics::Naming::Unknown)
    );
}
