//! Each thing takes effect at its moment of a release. The retention is the default one, 24 hours.

use crate::project::Shop;
use lockstep_core::Engine;
use lockstep_database::plain::Value;
use lockstep_rehearsal::local_mysql::chosen;

const NODES: [&str; 1] = ["eu"];

async fn shop(engine: Engine, schema: &str) -> Shop {
    let shop = Shop::new(engine, &NODES).await;
    shop.sql(&NODES, schema).await;
    shop.init(&["--release", "1"], 0, "");
    for administrator in ["postgres", "root"] {
        shop.run(&format!("connection ignore --user {administrator} --reason tests"), 0, "");
    }
    shop.write(
        "lockstep.toml",
        &(shop.read("lockstep.toml") + "\n[driver]\nnames_columns = true\nprepares_statements = false\n"),
    );
    shop
}

async fn number(shop: &Shop, query: &str) -> i64 {
    match shop.shards.connect("eu").await.query(query, &[]).await.unwrap().concat()[..] {
        [Value::Integer(number)] => number,
        ref other => panic!("{query}: {other:?}"),
    }
}

#[tokio::test]
async fn access_ends_in_prepare_unless_a_client_has_it() {
    const RIGHTS: &str = "SELECT count(*) FROM unnest(ARRAY['anon', 'web']) AS role WHERE has_table_privilege(role, 'users', 'SELECT')";
    const POLICIES: &str = "SELECT count(*) FROM pg_policy WHERE obj_description(oid, 'pg_policy') = 'why'";
    let schema = "CREATE ROLE anon; CREATE ROLE web; GRANT web TO shop_app; GRANT SELECT ON users TO anon, web;
        CREATE POLICY guests ON users FOR SELECT TO anon USING (name <> 'it''s'); CREATE POLICY everybody ON users USING (true);
        COMMENT ON POLICY guests ON users IS 'why'; COMMENT ON POLICY everybody ON users IS 'why'";
    let shop = shop(Engine::Postgres, schema).await;
    let left = async || [number(&shop, RIGHTS).await, number(&shop, POLICIES).await];

    shop.write("migrations/0001_close.sql", "REVOKE SELECT ON users FROM anon; DROP POLICY guests ON users;");
    shop.run("release prepare 2", 0, "no decision needed");
    assert_eq!(left().await, [1, 1]);
    shop.run("release rollback 2 --reason slow", 0, "are rolled back");
    assert_eq!(left().await, [2, 2]);

    let (revoke, drop) = ("REVOKE SELECT ON users FROM web;", "DROP POLICY everybody ON users;");
    shop.write("migrations/0001_close.sql", &format!("{revoke} {drop}"));
    let said = shop.run("release prepare 3", 8, "--allow access_stays\n");
    assert!(
        said.contains("SELECT of web") && said.contains("policy everybody") && said.contains("compatible"),
        "{said}"
    );

    shop.write("migrations/0001_close.sql", &format!("-- lockstep: compatible\n{revoke}\n{drop}"));
    shop.run("release prepare 3 --allow access_stays", 0, "may start");
    assert_eq!(left().await, [1, 2]);
    shop.run("release deployed 3", 0, "");
    shop.run("release finish 3 --old-release-stopped", 0, "is finished");
    assert_eq!(left().await, [1, 1]);
}

/// The drop of a column comes first in the file, and holds up nothing.
async fn the_finish_waits_only_with_names(engine: Engine, drop_key: &str) {
    let schema = "ALTER TABLE users ADD label varchar(9); CREATE UNIQUE INDEX one_label ON users (label)";
    let shop = shop(engine, schema).await;
    shop.write("migrations/0001_drops.sql", &format!("ALTER TABLE users DROP COLUMN mail;\n{drop_key};"));
    let said = shop.run("release prepare 2", 8, "unique_until_dropped");
    assert!(said.contains("`-- lockstep: as-written`"), "{said}");
    assert!(said.contains("-- lockstep: compatible"), "{said}");
    shop.run("release prepare 2 --allow unique_until_dropped", 0, "may start");
    shop.run("release deployed 2", 0, "");
    shop.run("release check shop --rollback", 0, "shop 1 may start");

    shop.run("release finish 2 --old-release-stopped", 0, "retention time");
    shop.sql(&NODES, "UPDATE users SET label = 'a'").await;
    number(&shop, "SELECT count(mail) FROM users").await;
    shop.run("release check shop 1", 4, "would break the release");
}

#[tokio::test]
async fn the_finish_waits_only_with_names_on_postgres() {
    the_finish_waits_only_with_names(Engine::Postgres, "DROP INDEX one_label").await;
}

#[tokio::test]
async fn the_finish_waits_only_with_names_on_mariadb_or_mysql() {
    the_finish_waits_only_with_names(chosen(), "DROP INDEX one_label ON users").await;
}

#[tokio::test]
async fn the_finish_waits_only_with_names_on_sqlite() {
    the_finish_waits_only_with_names(Engine::Sqlite, "DROP INDEX one_label").await;
}
