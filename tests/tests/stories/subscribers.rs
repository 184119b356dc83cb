//! Logical subscribers of PostgreSQL, each on a server of its own.

use super::fleet::{has, run, wait_blocker};
use lockstep_client::view::{Change, Member};
use lockstep_core::Engine;
use lockstep_core::change::Status;
use lockstep_core::node::Node;
use lockstep_database::plain::connect;
use lockstep_tests::cluster::Cluster;
use lockstep_tests::{golden_subscribed, shard, wait};
use std::time::Duration;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

const PUBLISHER: &str = "shard-1";
const SUBSCRIBER: &str = "copy";

const FULL: [(&str, &str); 2] =
    [("LOCKSTEP_DATABASE_ROLE", "replica"), ("LOCKSTEP_DATABASE_SUBSCRIPTION", "shop")];
const PARTIAL: [(&str, &str); 3] = [FULL[0], FULL[1], ("LOCKSTEP_DATABASE_PARTIAL", "true")];

const SCHEMA: &str = "SET ROLE shop_owner;
    CREATE TABLE teams (id int PRIMARY KEY);
    CREATE TABLE items (id int PRIMARY KEY, hits int NOT NULL DEFAULT 0, size int NOT NULL DEFAULT random() * 99,
        mail text DEFAULT 'a@b', fax text DEFAULT 'none', secret text NOT NULL DEFAULT 'private', team int REFERENCES teams);
    INSERT INTO items (id, mail) SELECT id, 'mail ' || id FROM generate_series(1, 300) AS id";

/// Each leaves the statements of [`Requests`] working.
const CHANGES: [(&str, &str); 7] = [
    (
        "1_add",
        "ALTER TABLE items ADD added timestamptz NOT NULL DEFAULT now(); CREATE INDEX by_hits ON items (hits)",
    ),
    ("2_fill", "ALTER TABLE items ADD token uuid NOT NULL DEFAULT gen_random_uuid()"),
    ("3_rename", "ALTER TABLE items RENAME mail TO email"),
    ("4_retype", "ALTER TABLE items ALTER id TYPE bigint"),
    ("5_drop", "ALTER TABLE items DROP fax"),
    (
        "6_table",
        "CREATE TABLE tags (id int PRIMARY KEY, team int REFERENCES teams); INSERT INTO tags (id) VALUES (1), (2)",
    ),
    ("7_identity", "ALTER TABLE teams REPLICA IDENTITY FULL"),
];

#[tokio::test(flavor = "multi_thread")]
async fn every_golden_reaches_a_subscriber() {
    golden_subscribed::run_all().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn goldens_with_foreign_keys_reach_a_subscriber_of_one_table() {
    golden_subscribed::run_partial().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn each_kind_of_change_and_its_rollback_reach_a_subscriber_under_traffic() {
    let cluster = joined("ALL TABLES", "", &FULL).await;
    let plan = plan(&cluster, CHANGES[2].1).await.to_string();
    assert!(plan.contains("subscribers_need_columns"), "{plan}");
    assert!(!run(&cluster, &format!("change plan {}", file(&cluster)), 0).await.contains("subscribers stop"));

    for (name, sql) in CHANGES {
        let requests = Requests::start(&cluster).await;
        apply(&cluster, name, sql).await;
        requests.finish().await;
        assert_equal(&cluster, "items", "items").await;
    }
    assert_eq!(cluster.count(SUBSCRIBER, "SELECT count(*) FROM tags").await, 2);

    let requests = Requests::start(&cluster).await;
    for (name, _) in CHANGES.iter().rev().filter(|(name, _)| *name != "5_drop") {
        roll_back(&cluster, name).await;
    }
    requests.finish().await;
    assert_equal(&cluster, "items", "items").await;
    cluster.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn kept_data_is_neither_published_nor_readable_and_stops_no_subscriber() {
    let cluster = joined("ALL TABLES", "", &FULL).await;
    let add = "ALTER TABLE items ADD nick text";
    apply(&cluster, "1_add", add).await;
    cluster.sql(PUBLISHER, "UPDATE items SET nick = 'x' WHERE id < 3; GRANT pg_read_all_data TO shop_app").await;
    roll_back(&cluster, "1_add").await;
    let list: serde_json::Value = serde_json::from_str(&run(&cluster, "kept list -o json", 0).await).unwrap();
    let count = format!("SELECT count(*) FROM lockstep.{}", list["kept"][0]["table"].as_str().unwrap());
    assert_eq!((cluster.count(PUBLISHER, &count).await, cluster.count(SUBSCRIBER, &count).await), (2, 0));
    let application = connect(Engine::Postgres, &cluster.shards.application_dsn(PUBLISHER)).await.unwrap();
    assert_eq!(application.query(&count, &[]).await.unwrap()[0][0].as_integer(), Some(0));

    // A new table refreshes the subscription.
    apply(&cluster, "2_again", &format!("{add}; CREATE TABLE tags (id int PRIMARY KEY)")).await;
    run(&cluster, "kept restore 1_add", 0).await;
    assert_equal(&cluster, "items", "items").await;
    assert_eq!(cluster.count(SUBSCRIBER, "SELECT count(nick) FROM items").await, 2);
    cluster.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn data_statements_and_their_rollback_reach_a_subscriber() {
    let cluster = joined("ALL TABLES", "", &FULL).await;
    let folder = cluster.shards.directory().join("migrations");
    std::fs::create_dir(&folder).unwrap();
    std::fs::write(folder.join("1_hits.sql"), "UPDATE items SET hits = 7000 WHERE hits <> 7000;").unwrap();
    run(&cluster, "release add shop 1", 0).await;
    run(&cluster, "release deployed shop 1", 0).await;
    let prepare = format!("release prepare shop 2 {} --yes --allow update_of_column_in_use", folder.display());
    let migrated = async || cluster.count(SUBSCRIBER, "SELECT count(*) FROM items WHERE hits = 7000").await;

    run(&cluster, &prepare, 0).await;
    let rows = cluster.count(PUBLISHER, "SELECT count(*) FROM items").await;
    assert_eq!(migrated().await, rows);
    run(&cluster, "release rollback shop 2 --reason test --yes", 0).await;
    assert_eq!(migrated().await, 0);

    run(&cluster, &prepare, 0).await;
    cluster.sql(PUBLISHER, "UPDATE items SET hits = 1 WHERE id = 1").await;
    run(&cluster, "release deployed shop 2", 0).await;
    run(&cluster, "release finish shop 2 --old-release-stopped --late-rows repeat --now --reason test", 0).await;
    assert_equal(&cluster, "items", "items").await;
    assert_eq!(migrated().await, rows);
    cluster.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_file_as_written_reaches_a_subscriber_or_is_refused() {
    let cluster = joined("ALL TABLES", "", &FULL).await;
    let folder = cluster.shards.directory().join("migrations");
    std::fs::create_dir(&folder).unwrap();
    let prepare = async |sql: &str, expected| {
        std::fs::write(folder.join("1_carry.sql"), format!("-- lockstep: as-written\n{sql}")).unwrap();
        run(&cluster, &format!("release prepare shop 2 {} --yes --with-pause", folder.display()), expected).await
    };
    for sql in ["CREATE INDEX CONCURRENTLY ON items (hits)", "ALTER TABLE items ADD drawn float DEFAULT random()"]
    {
        let said = prepare(sql, 2).await;
        assert!(said.contains("which a logical subscriber cannot follow"), "{said}");
    }

    let file = "BEGIN; CREATE TEMP TABLE kept AS SELECT id, mail FROM items;
        ALTER TABLE items DROP mail; ALTER TABLE items ADD email text;
        UPDATE items SET email = upper(mail) FROM kept WHERE kept.id = items.id;
        ALTER TABLE items ALTER size TYPE text USING 'size ' || size;
        CREATE TABLE tags (id int PRIMARY KEY); INSERT INTO tags VALUES (1); DROP TABLE kept; COMMIT";
    prepare(file, 0).await;
    for table in ["items", "tags"] {
        assert_equal(&cluster, table, table).await;
    }
    assert_eq!(cluster.count(SUBSCRIBER, "SELECT count(*) FROM items WHERE email LIKE 'MAIL %'").await, 300);
    cluster.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_partial_subscriber_gets_only_the_listed_columns_and_filtered_rows() {
    let published = "TABLE lockstep.meta, lockstep.ledger, items (id, hits, mail, fax) WHERE (id > 100)";
    let narrow = "DROP TABLE teams, users CASCADE; ALTER TABLE items DROP secret, DROP team, DROP size";
    let cluster = joined(published, narrow, &PARTIAL).await;
    let requests = Requests::start(&cluster).await;
    let more = [
        ("8_private", "ALTER TABLE items RENAME secret TO code"),
        ("9_publish", "ALTER PUBLICATION shop ADD TABLE tags"),
    ];
    for (name, sql) in CHANGES.iter().chain(&more) {
        apply(&cluster, name, sql).await;
    }
    requests.finish().await;
    assert_equal(&cluster, "(SELECT id, hits, email FROM items WHERE id > 100)", "items").await;
    assert_equal(&cluster, "tags", "tags").await;

    let requests = Requests::start(&cluster).await;
    for name in ["9_publish", "8_private", "4_retype", "3_rename"] {
        roll_back(&cluster, name).await;
    }
    requests.finish().await;
    assert_equal(&cluster, "(SELECT id, hits, mail FROM items WHERE id > 100)", "items").await;

    submit(&cluster, "10_publish", more[1].1).await;
    wait_blocker(&cluster, "TRUNCATE public.tags").await;
    cluster.sql(SUBSCRIBER, "TRUNCATE tags").await;
    settle(&cluster, "10_publish").await;
    assert_equal(&cluster, "tags", "tags").await;

    run(&cluster, "node park copy --reason test", 0).await;
    cluster.sql(SUBSCRIBER, "ALTER SUBSCRIPTION shop DISABLE").await;
    roll_back(&cluster, "10_publish").await;
    apply(&cluster, "11_publish", more[1].1).await;
    cluster.sql(SUBSCRIBER, "ALTER SUBSCRIPTION shop ENABLE").await;
    wait_shown(&cluster, SUBSCRIBER, "has missed the writes to public.tags").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_subscriber_that_is_down_for_a_minute_blocks_until_it_is_parked_and_then_catches_up() {
    let mut cluster = joined("ALL TABLES", "", &FULL).await;
    let requests = Requests::of(&cluster, &[PUBLISHER]).await;
    let outage = tokio::time::sleep(Duration::from_secs(60));
    tokio::task::block_in_place(|| cluster.shards.replica(SUBSCRIBER).crash());
    submit(&cluster, CHANGES[0].0, CHANGES[0].1).await;
    wait_blocker(&cluster, "copy: ").await;

    run(&cluster, "node park copy --reason down", 0).await;
    settle(&cluster, CHANGES[0].0).await;
    for (name, sql) in &CHANGES[2..6] {
        apply(&cluster, name, sql).await;
    }
    outage.await;
    tokio::task::block_in_place(|| cluster.shards.replica(SUBSCRIBER).restart()).unwrap();
    run(&cluster, "node unpark copy", 0).await;
    cluster.wait_active(2).await;
    requests.finish().await;
    assert_equal(&cluster, "items", "items").await;
    assert_equal(&cluster, "tags", "tags").await;
    cluster.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_subscriber_takes_over_in_the_middle_of_a_rename_and_its_publisher_follows() {
    let mut cluster = joined("ALL TABLES", "", &FULL).await;
    run(&cluster, "release add shop 1", 0).await;
    run(&cluster, "release deployed shop 1", 0).await;
    cluster.apply(CHANGES[2].0, CHANGES[2].1, &["--until-usable"]).await;
    assert_equal(&cluster, "items", "items").await;
    let firing_for_replicas =
        "SELECT count(*) FROM pg_trigger WHERE tgrelid = 'items'::regclass AND tgenabled = 'A'";
    assert_eq!(cluster.count(SUBSCRIBER, firing_for_replicas).await, 0);

    cluster.sql(PUBLISHER, "ALTER DATABASE shard_1 SET default_transaction_read_only = on").await;
    cluster.sql(SUBSCRIBER, "CREATE PUBLICATION back FOR ALL TABLES").await;
    cluster.sql(SUBSCRIBER, "SELECT pg_create_logical_replication_slot('shop', 'pgoutput')").await;
    cluster.sql(SUBSCRIBER, "DROP SUBSCRIPTION shop").await;
    cluster.sql(SUBSCRIBER, "SET ROLE shop_app; INSERT INTO items (id, mail) VALUES (-1, 'early')").await;
    assert_eq!(cluster.count(SUBSCRIBER, "SELECT count(*) FROM items WHERE email = 'early'").await, 1);
    let has_taken_over = |node: &Node| node.is_primary() && node.is_active() && node.drift.is_none();
    cluster.wait_status("the subscriber is the primary", |status| has(status, SUBSCRIBER, has_taken_over)).await;
    assert_eq!(cluster.count(SUBSCRIBER, firing_for_replicas).await, 1);

    run(&cluster, "release retire shop 1 --reason replaced", 0).await;
    settle(&cluster, CHANGES[2].0).await;
    assert_eq!(
        cluster.count(SUBSCRIBER, "SELECT count(email) FROM items WHERE NOT to_jsonb(items) ? 'mail'").await,
        301
    );

    cluster
        .sql(PUBLISHER, "BEGIN READ WRITE; ALTER DATABASE shard_1 RESET default_transaction_read_only; COMMIT")
        .await;
    let subscribe = format!(
        "CREATE SUBSCRIPTION shop CONNECTION '{}' PUBLICATION back WITH (enabled = false, copy_data = false, create_slot = false)",
        cluster.shards.dsn(SUBSCRIBER)
    );
    cluster.sql(PUBLISHER, &subscribe).await;
    cluster.kill(PUBLISHER);
    cluster.start_agent(PUBLISHER, &FULL);
    wait_shown(&cluster, PUBLISHER, "ENABLE").await;
    cluster.sql(PUBLISHER, "ALTER SUBSCRIPTION shop ENABLE").await;
    cluster.wait_active(2).await;
    assert_equal(&cluster, "items", "items").await;
    cluster.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_step_that_would_stop_a_subscriber_or_lose_its_values_waits() {
    let cluster = joined("ALL TABLES", "", &PARTIAL).await;
    let read_only = "ALTER ROLE lockstep SET default_transaction_read_only";
    let cases = [
        (
            "ALTER TABLE items ADD a int",
            "already exists",
            "ALTER TABLE items DROP a",
            "ALTER TABLE items ADD a int",
        ),
        (
            "ALTER SUBSCRIPTION shop DISABLE",
            "is disabled",
            "ALTER SUBSCRIPTION shop ENABLE",
            "ALTER TABLE items ADD b int",
        ),
        (
            &format!("{read_only} = on"),
            "cannot run DDL",
            &format!("{read_only} = off"),
            "ALTER TABLE items ADD c int",
        ),
        (
            "INSERT INTO items (id, a) VALUES (-1, 7)",
            "every row has the same",
            "UPDATE items SET a = a WHERE id = -1",
            "ALTER TABLE items ALTER a TYPE bigint",
        ),
    ];
    for (number, (fault, blocker, repair, sql)) in cases.into_iter().enumerate() {
        let name = format!("{number}_change");
        cluster.sql(SUBSCRIBER, fault).await;
        submit(&cluster, &name, sql).await;
        wait_blocker(&cluster, blocker).await;
        cluster.sql(SUBSCRIBER, repair).await;
        settle(&cluster, &name).await;
    }
    cluster.client().await.rollback("3_change", "test", false).await.unwrap();
    wait_blocker(&cluster, "is in both columns").await;
    cluster.sql(SUBSCRIBER, "UPDATE items SET a = a + 1 WHERE id = -1").await;
    approve_until(&cluster, "3_change", |status| status == Status::RolledBack).await;

    let purge = "DO $$ BEGIN COMMENT ON TABLE items IS 'purged'; DELETE FROM items WHERE id < 0; END $$";
    apply(&cluster, "4_purge", &format!("-- lockstep: opaque\n-- lockstep: irreversible\n{purge};")).await;
    assert_eq!(cluster.count(SUBSCRIBER, "SELECT a FROM items WHERE id = -1").await, 8);

    let mixed = "DO $$ BEGIN ALTER TABLE items ADD d int; UPDATE items SET hits = hits + 1; END $$";
    for (name, sql, cause) in [
        ("8_mixed", mixed, "rows twice"),
        ("9_random", "ALTER TABLE items ADD d float DEFAULT random()", "other values"),
    ] {
        submit(
            &cluster,
            name,
            &format!("-- lockstep: opaque\n-- lockstep: revert ALTER TABLE items DROP d\n{sql};"),
        )
        .await;
        let ended = approve_until(&cluster, name, Status::is_final).await;
        assert!(ended.contains(cause), "{ended}");
    }
    assert_equal(&cluster, "items", "(SELECT * FROM items WHERE id > 0)").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_subscriber_keeps_its_own_table_that_has_the_name_of_an_unpublished_one() {
    let cluster = joined("TABLE lockstep.meta, lockstep.ledger, teams", "", &PARTIAL).await;
    cluster.sql(SUBSCRIBER, "ALTER TABLE items ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY").await;
    apply(&cluster, "1_empty", "ALTER TABLE items ADD phone text").await;
    cluster.sql(SUBSCRIBER, "INSERT INTO items (id, phone) VALUES (1, 'own')").await;

    submit(&cluster, "2_column", "ALTER TABLE items RENAME phone TO mobile").await;
    wait_blocker(&cluster, "public.items, whose rows did not come from the publisher").await;
    cluster.sql(SUBSCRIBER, "ALTER TABLE items RENAME TO own_items").await;
    settle(&cluster, "2_column").await;

    let slow_ddl = "ALTER TABLE own_items RENAME TO items; ALTER TABLE items DISABLE ROW LEVEL SECURITY;
        CREATE FUNCTION slow() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(2); END';
        CREATE EVENT TRIGGER slow ON ddl_command_end WHEN TAG IN ('ALTER TABLE') EXECUTE FUNCTION slow()";
    cluster.sql(SUBSCRIBER, slow_ddl).await;
    submit(&cluster, "3_slow", "ALTER TABLE items ADD pager text").await;
    wait_blocker(&cluster, "rename that table").await;
    cluster.client().await.cancel("3_slow", "test").await.unwrap();
    approve_until(&cluster, "3_slow", Status::is_final).await;

    run(&cluster, "node park copy --reason test", 0).await;
    submit(&cluster, "4_table", "DROP TABLE items").await;
    wait::until("the subscription stops", async || {
        cluster.program(&["change", "approve", "4_table"]).await;
        errors(&cluster).into_iter().find(|error| error.contains("rename that table")).ok_or("no such error")
    })
    .await;
    assert_eq!(cluster.count(SUBSCRIBER, "SELECT count(phone) FROM items").await, 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_table_that_was_published_does_not_become_the_subscribers_own() {
    let published = "TABLE lockstep.meta, lockstep.ledger, items WITH (publish_via_partition_root)";
    let cluster = joined(published, "", &PARTIAL).await;
    let create = "CREATE TABLE events (id int PRIMARY KEY) PARTITION BY RANGE (id);
        CREATE TABLE early PARTITION OF events FOR VALUES FROM (0) TO (9); ALTER PUBLICATION shop ADD TABLE events";
    apply(&cluster, "1_events", create).await;
    cluster.sql(PUBLISHER, "INSERT INTO events VALUES (1)").await;
    apply(&cluster, "2_detach", "ALTER TABLE events DETACH PARTITION early").await;
    apply(&cluster, "3_unpublish", "ALTER PUBLICATION shop DROP TABLE items").await;
    apply(&cluster, "4_add", "ALTER TABLE early ADD a int; ALTER TABLE items ADD a int").await;
    assert_equal(&cluster, "early", "early").await;
    assert_equal(&cluster, "items", "items").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_objects_of_an_unfinished_change_give_other_roles_no_rights() {
    let cluster = joined("ALL TABLES", "", &FULL).await;
    run(&cluster, "release add shop 1", 0).await;
    run(&cluster, "release deployed shop 1", 0).await;
    apply(&cluster, "1_comment", "COMMENT ON TABLE items IS 'noted in the undo log'").await;
    cluster.apply(CHANGES[2].0, CHANGES[2].1, &["--until-usable"]).await;
    assert_equal(&cluster, "items", "items").await;

    let open = "SELECT count(*) FROM (
            SELECT relowner, relacl FROM pg_class WHERE relnamespace = 'lockstep'::regnamespace
            UNION ALL SELECT proowner, coalesce(proacl, acldefault('f', proowner)) FROM pg_proc
            WHERE pronamespace = 'lockstep'::regnamespace OR prosecdef AND proname ^@ 'lockstep_'
        ) AS objects (owner, rights), aclexplode(rights) WHERE grantee <> owner AND privilege_type <> 'SELECT'";
    for node in [PUBLISHER, SUBSCRIBER] {
        assert_eq!(cluster.count(node, "SELECT count(*) FROM lockstep.changed").await, 1, "{node}");
        assert_eq!(cluster.count(node, open).await, 0, "{node}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_subscriber_cannot_restart_as_another_kind() {
    let mut cluster = joined("ALL TABLES", "", &PARTIAL).await;
    cluster.kill(SUBSCRIBER);
    cluster.start_agent(SUBSCRIBER, &FULL);
    wait::until("the agent refuses", || {
        let log = cluster.agent(SUBSCRIBER).log();
        std::future::ready(log.contains("joined with another `database.subscription`").ok_or(log))
    })
    .await;
    assert_eq!(cluster.count(SUBSCRIBER, "SELECT lockstep.is_partial()::int").await, 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_parked_subscriber_stops_before_it_loses_its_own_values() {
    let cluster = joined("ALL TABLES", "", &FULL).await;
    cluster.sql(SUBSCRIBER, "INSERT INTO items (id, size) VALUES (-1, 7)").await;
    run(&cluster, "node park copy --reason test", 0).await;
    cluster.apply("1_wider", "ALTER TABLE items ALTER size TYPE bigint", &["--until-usable"]).await;
    wait::until("the subscription stops", async || {
        errors(&cluster).into_iter().find(|error| error.contains("every row has the same")).ok_or("no such error")
    })
    .await;
    assert_eq!(cluster.count(SUBSCRIBER, "SELECT size FROM items WHERE id = -1").await, 7);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_subscriber_copies_a_partition_again_after_it_was_detached() {
    let cluster = joined("TABLE lockstep.meta, lockstep.ledger", "", &FULL).await;
    let create = "CREATE TABLE events (id int PRIMARY KEY) PARTITION BY RANGE (id);
        CREATE TABLE early PARTITION OF events FOR VALUES FROM (0) TO (9); ALTER PUBLICATION shop ADD TABLE events";
    apply(&cluster, "1_events", create).await;
    apply(&cluster, "2_detach", "ALTER TABLE events DETACH PARTITION early").await;
    cluster.sql(PUBLISHER, "INSERT INTO early VALUES (1)").await;
    roll_back(&cluster, "2_detach").await;
    assert_equal(&cluster, "events", "events").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn readers_of_a_subscriber_do_not_queue_behind_its_ddl() {
    let cluster = joined("ALL TABLES", "", &FULL).await;
    run(&cluster, "node park copy --reason test", 0).await;
    let holder = cluster.shards.connect(SUBSCRIBER).await;
    holder.batch("BEGIN; SELECT FROM items").await.unwrap();
    apply(&cluster, "1_add", "ALTER TABLE items ADD phone text").await;
    let is_behind = |member: &Member| member.replication_lag_ms > Some(2_000);
    cluster.wait_status("the DDL waits", |status| status.members.iter().any(is_behind)).await;

    cluster.sql(SUBSCRIBER, "SET lock_timeout = '1min'; SELECT FROM items").await;
    drop(holder);
    assert_equal(&cluster, "items", "items").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_subscription_that_keeps_restarting_is_named() {
    let cluster = joined("ALL TABLES", "", &PARTIAL).await;
    let fails_late = "CREATE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(3); RAISE ''no''; END';
        CREATE TRIGGER fail BEFORE INSERT ON teams FOR EACH ROW EXECUTE FUNCTION fail(); ALTER TABLE teams ENABLE REPLICA TRIGGER fail";
    cluster.sql(SUBSCRIBER, fails_late).await;
    cluster.sql(PUBLISHER, "INSERT INTO teams VALUES (1)").await;
    submit(&cluster, "1_add", "ALTER TABLE items ADD phone text").await;
    wait::until("the restarts are named", async || match cluster.program(&["cluster", "why"]).await {
        (_, why) if why.contains("subscription shop keeps restarting") && !why.contains("behind its") => Ok(()),
        (_, why) => Err(why),
    })
    .await;

    cluster.sql(SUBSCRIBER, "DROP FUNCTION fail CASCADE").await;
    cluster.wait_change("1_add", "it settles", |view| view.status == Status::Settled).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lagging_subscriber_throttles_its_publisher() {
    let cluster = joined("ALL TABLES", "", &FULL).await;
    let holder = cluster.shards.connect(SUBSCRIBER).await;
    holder.batch("BEGIN; LOCK TABLE teams IN SHARE MODE").await.unwrap();
    cluster.sql(PUBLISHER, "INSERT INTO teams VALUES (1)").await;
    let is_behind = |member: &Member| member.replication_lag_ms > Some(10_000);
    cluster.wait_status("the subscriber lags", |status| status.members.iter().any(is_behind)).await;

    submit(&cluster, "1_fill", "UPDATE items SET hits = 1").await;
    cluster.client().await.approve("1_fill").await.unwrap();
    wait_blocker(&cluster, "replication").await;
    assert_eq!(cluster.count(PUBLISHER, "SELECT sum(hits) FROM items").await, 0);
    drop(holder);
    settle(&cluster, "1_fill").await;
    assert_eq!(cluster.count(SUBSCRIBER, "SELECT sum(hits) FROM items").await, 300);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_database_without_its_subscription_or_the_ledger_cannot_join() {
    let mut cluster = subscribed("TABLE items", "").await;
    cluster.join_existing(SUBSCRIBER, &[FULL[0], (FULL[1].0, "other")]).await;
    cluster.wait_end(SUBSCRIBER).await;
    assert!(cluster.agent(SUBSCRIBER).log().contains("does not exist; create it"));

    cluster.start_agent(SUBSCRIBER, &FULL);
    cluster.wait_end(SUBSCRIBER).await;
    assert!(cluster.agent(SUBSCRIBER).log().contains("does not include lockstep.meta"));

    cluster.sql(SUBSCRIBER, "ALTER SUBSCRIPTION shop ADD PUBLICATION more WITH (refresh = false)").await;
    cluster.start_agent(SUBSCRIBER, &FULL);
    cluster.wait_end(SUBSCRIBER).await;
    assert!(cluster.agent(SUBSCRIBER).log().contains("has several publications"));
    assert_eq!(cluster.count(SUBSCRIBER, "SELECT count(*) FROM pg_proc WHERE proname = 'replay'").await, 0);
    cluster.wait_active(1).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_subscriber_without_an_agent_follows_by_the_printed_sql() {
    let cluster = subscribed("TABLE items", "").await;
    let sql = "CREATE TYPE mood AS ENUM ('good'); ALTER TABLE items ADD mood mood NOT NULL DEFAULT 'good';
        ALTER TABLE items RENAME secret TO code; ALTER TABLE items ALTER id TYPE bigint; ALTER TABLE items DROP fax";
    let plan = plan(&cluster, sql).await;
    let printed = run(&cluster, &format!("change plan {} -v", file(&cluster)), 0).await;
    let follow = async |when: &str| {
        for statement in
            plan[0]["subscriber_sql"][when].as_array().unwrap().iter().map(|sql| sql.as_str().unwrap())
        {
            assert!(printed.contains(statement), "{printed}");
            cluster.sql(SUBSCRIBER, statement).await;
        }
    };
    let requests = Requests::start(&cluster).await;
    cluster.sql(SUBSCRIBER, "INSERT INTO items (id, secret) VALUES (-1, 'own')").await;
    follow("before").await;
    apply(&cluster, "1_all", sql).await;
    requests.finish().await;
    assert_equal(&cluster, "(SELECT id, hits FROM items)", "(SELECT id, hits FROM items WHERE id > 0)").await;
    follow("after").await;
    assert_equal(&cluster, "items", "(SELECT * FROM items WHERE id > 0)").await;
    assert_eq!(cluster.count(SUBSCRIBER, "SELECT id FROM items WHERE code = 'own'").await, -1);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_column_list_keeps_helper_columns_from_a_subscriber_without_an_agent() {
    let cluster = subscribed("TABLE items (id, hits, size, mail)", "ALTER TABLE items ADD email text").await;
    let requests = Requests::start(&cluster).await;
    apply(&cluster, "1_both", "ALTER TABLE items ALTER size TYPE bigint; ALTER TABLE items RENAME mail TO email")
        .await;
    requests.finish().await;
    let listed = "(SELECT id, hits, size, email FROM items)";
    assert_equal(&cluster, listed, listed).await;

    roll_back(&cluster, "1_both").await;
    cluster.apply("2_hidden", "ALTER TABLE items DROP mail", &["--detach", "--retention", "1h"]).await;
    wait::until("the column is hidden", async || {
        cluster
            .program(&[
                "change",
                "approve",
                "2_hidden",
                "--step",
                "hide public.items.mail",
                "--now",
                "--reason",
                "test",
            ])
            .await;
        let listed = cluster.count(PUBLISHER, "SELECT cardinality(prattrs) FROM pg_publication_rel").await;
        (listed == 3).ok_or(listed)
    })
    .await;
    roll_back(&cluster, "2_hidden").await;
    cluster.sql(PUBLISHER, "UPDATE items SET mail = 'again', size = size + 1").await;
    let listed = "(SELECT id, hits, size, mail FROM items)";
    assert_equal(&cluster, listed, listed).await;
}

/// A cluster of one node, and a subscriber without an agent. The subscriber gets the node's schema, and then `adapt`.
async fn subscribed(published: &str, adapt: &str) -> Cluster {
    let mut cluster = Cluster::start_on_schema(Engine::Postgres, vec![SCHEMA.to_owned()]).await;
    cluster.shards.copy_schema(SUBSCRIBER, PUBLISHER).await;
    cluster.sql(SUBSCRIBER, adapt).await;
    cluster.sql(PUBLISHER, &format!("CREATE PUBLICATION shop FOR {published}")).await;
    if published != "ALL TABLES" {
        cluster
            .sql(
                PUBLISHER,
                "GRANT CREATE ON DATABASE shard_1 TO shop_owner; ALTER PUBLICATION shop OWNER TO shop_owner",
            )
            .await;
    }
    let dsn = cluster.shards.replication_dsn(PUBLISHER).await;
    cluster
        .sql(
            SUBSCRIBER,
            &format!("CREATE SUBSCRIPTION shop CONNECTION '{dsn}' PUBLICATION shop WITH (enabled = false)"),
        )
        .await;
    let hand_over = "ALTER ROLE lockstep SUPERUSER; ALTER SUBSCRIPTION shop OWNER TO lockstep; ALTER ROLE lockstep NOSUPERUSER;
        ALTER SUBSCRIPTION shop ENABLE";
    cluster.sql(SUBSCRIBER, hand_over).await;
    let copying = "SELECT count(*) FROM pg_subscription_rel WHERE srsubstate <> 'r'";
    wait::until("the tables are copied", async || match cluster.count(SUBSCRIBER, copying).await {
        0 => Ok(()),
        _ => Err(errors(&cluster).join("\n")),
    })
    .await;
    cluster
}

async fn joined(published: &str, adapt: &str, settings: &[(&str, &str)]) -> Cluster {
    let mut cluster = subscribed(published, adapt).await;
    cluster.join_existing(SUBSCRIBER, settings).await;
    cluster.wait_active(2).await;
    cluster
}

fn file(cluster: &Cluster) -> String {
    cluster.shards.directory().join("planned.sql").display().to_string()
}

async fn plan(cluster: &Cluster, sql: &str) -> serde_json::Value {
    std::fs::write(file(cluster), sql).unwrap();
    serde_json::from_str(&run(cluster, &format!("change plan {} --output json", file(cluster)), 0).await).unwrap()
}

async fn submit(cluster: &Cluster, name: &str, sql: &str) {
    cluster.apply(name, sql, &["--detach"]).await;
}

async fn apply(cluster: &Cluster, name: &str, sql: &str) {
    submit(cluster, name, sql).await;
    settle(cluster, name).await;
}

async fn roll_back(cluster: &Cluster, name: &str) {
    cluster.client().await.rollback(name, "test", false).await.unwrap();
    approve_until(cluster, name, |status| status == Status::RolledBack).await;
}

async fn settle(cluster: &Cluster, name: &str) {
    approve_until(cluster, name, |status| status == Status::Settled).await;
}

/// Returns the status of each step. Each step has its own deadline.
async fn approve_until(cluster: &Cluster, name: &str, is_wanted: fn(Status) -> bool) -> String {
    let statuses =
        |view: &Change| format!("{:?}", Vec::from_iter(view.change.steps.iter().map(|record| &record.status)));
    let mut seen = None;
    loop {
        let moves = |view: &Change| {
            assert_eq!(errors(cluster), [""; 0], "{name}");
            seen != Some((view.status, statuses(view)))
        };
        let view = cluster.wait_change(name, "it moves", moves).await;
        if is_wanted(view.status) && !view.change.steps.iter().any(|record| record.is_unfinished()) {
            return statuses(&view);
        }
        if view.status == Status::AwaitingApproval {
            cluster.client().await.approve(name).await.unwrap();
        }
        seen = Some((view.status, statuses(&view)));
    }
}

async fn wait_shown(cluster: &Cluster, node: &str, text: &str) {
    wait::until(text, async || match cluster.program(&["node", "show", node]).await {
        (_, shown) if shown.contains(text) => Ok(()),
        (_, shown) => Err(shown),
    })
    .await;
}

fn errors(cluster: &Cluster) -> Vec<String> {
    shard::replication_errors(&cluster.shards.directory().join(SUBSCRIBER))
}

/// Waits until two tables or subqueries have the same columns and rows.
async fn assert_equal(cluster: &Cluster, on_publisher: &str, on_subscriber: &str) {
    let rows = async |node: &str, source: &str| {
        let query = format!("SELECT to_jsonb(one)::text FROM {source} AS one ORDER BY id");
        cluster.shards.connect(node).await.query(&query, &[]).await.unwrap()
    };
    let wanted = rows(PUBLISHER, on_publisher).await;
    assert!(!wanted.is_empty());
    wait::until("the rows are equal", async || {
        let found = rows(SUBSCRIBER, on_subscriber).await;
        assert_eq!(errors(cluster), [""; 0]);
        (found == wanted).ok_or(format!("{:?}", found.iter().zip(&wanted).find(|(one, other)| one != other)))
    })
    .await;
}

/// The application writes to the publisher, and reads from the subscriber. No request may fail.
struct Requests {
    stop: CancellationToken,
    tasks: Vec<JoinHandle<()>>,
}

impl Requests {
    async fn start(cluster: &Cluster) -> Self {
        Self::of(cluster, &[PUBLISHER, SUBSCRIBER]).await
    }

    async fn of(cluster: &Cluster, nodes: &[&str]) -> Self {
        const WRITE: &str = "INSERT INTO items (id) SELECT max(id) + 1 FROM items;
            UPDATE items SET hits = hits + 1 WHERE id = (SELECT (random() * 150)::int);
            DELETE FROM items WHERE id > 300 AND id < (SELECT max(id) - 50 FROM items)";
        let (stop, mut tasks) = (CancellationToken::new(), Vec::new());
        for &node in nodes {
            let connection = connect(Engine::Postgres, &cluster.shards.application_dsn(node)).await.unwrap();
            let (sql, stop) =
                (if node == PUBLISHER { WRITE } else { "SELECT sum(hits) FROM items" }, stop.clone());
            tasks.push(tokio::spawn(async move {
                let mut pace = tokio::time::interval(Duration::from_millis(40));
                pace.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
                while stop.run_until_cancelled(pace.tick()).await.is_some() {
                    connection.batch(sql).await.unwrap();
                }
            }));
        }
        Self { stop, tasks }
    }

    async fn finish(self) {
        self.stop.cancel();
        for task in self.tasks {
            task.await.unwrap();
        }
    }
}
