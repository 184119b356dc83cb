//! The page on leaving: its commands leave the schema that the plain files give, and the owner can migrate again.

use super::shop::Shop;
use lockstep_core::Engine;
use lockstep_core::change::Status;
use lockstep_database::plain::{self, Value};
use lockstep_tests::cluster::node;

const FILES: [(&str, &str); 2] = [
    ("0001_email", "ALTER TABLE users RENAME COLUMN mail TO email; CREATE INDEX by_id ON users (id);"),
    ("0002_names", "CREATE TABLE notes (id integer PRIMARY KEY); CREATE VIEW names AS SELECT id FROM notes;"),
];

/// The statements that the page has for an engine.
pub(super) fn removal(engine: Engine) -> String {
    let heading = match engine {
        Engine::Postgres => "### PostgreSQL",
        Engine::Mariadb | Engine::Mysql => "### MariaDB and MySQL",
        Engine::Sqlite => "### SQLite",
    };
    let page =
        std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/operate/leaving.md")).unwrap();
    let section = page.split_once(heading).unwrap().1;
    section.split("```").find_map(|block| block.strip_prefix("sql\n")).unwrap().to_owned()
}

/// Every object by name. Lockstep's own reading of a schema would leave out what it has left behind.
fn objects(engine: Engine) -> &'static str {
    match engine {
        Engine::Postgres => {
            "SELECT relname || '.' || coalesce(attname, '') FROM pg_class c
                LEFT JOIN pg_attribute ON attrelid = c.oid AND attnum > 0 AND NOT attisdropped
                WHERE c.oid >= 16384 AND relnamespace <> 'pg_toast'::regnamespace
            UNION ALL SELECT proname FROM pg_proc WHERE oid >= 16384 UNION ALL SELECT tgname FROM pg_trigger
            UNION ALL SELECT conname FROM pg_constraint WHERE oid >= 16384 AND contype <> 'n'
            UNION ALL SELECT nspname FROM pg_namespace WHERE nspname !~ '^pg_' ORDER BY 1"
        }
        Engine::Mariadb | Engine::Mysql => {
            "SELECT concat(table_name, '.', column_name) FROM information_schema.columns WHERE table_schema = database()
            UNION ALL SELECT index_name FROM information_schema.statistics WHERE table_schema = database()
            UNION ALL SELECT trigger_name FROM information_schema.triggers WHERE trigger_schema = database() ORDER BY 1"
        }
        Engine::Sqlite => {
            "SELECT m.name || '.' || coalesce(p.name, '') FROM sqlite_schema m LEFT JOIN pragma_table_xinfo(m.name) p ORDER BY 1"
        }
    }
}

pub(crate) async fn after_leaving_the_schema_is_the_twins_and_the_owner_migrates(engine: Engine) {
    let mut shop = Shop::start(engine).await;
    shop.cluster.shards.create("twin", 3).await;
    let twin = shop.cluster.shards.connect("twin").await;
    if engine == Engine::Postgres {
        // It comes with the agent's rights.
        twin.batch("DROP SCHEMA lockstep").await.unwrap();
    }
    for (name, sql) in FILES {
        shop.write(name, sql);
        twin.batch(sql).await.unwrap();
    }
    shop.prepare("2").await;
    shop.run("release deployed shop 2", 0).await;
    shop.run("release finish shop 2 --now --reason leaving", 0).await;
    shop.cluster.wait_for("0002_names", Status::Settled).await;
    (1..=3).for_each(|number| shop.cluster.kill(&node(number)));

    let shards = &shop.cluster.shards;
    let database = shards.connect(&node(1)).await;
    database.batch(&removal(engine)).await.unwrap();
    for query in [objects(engine), "SELECT id, name, email FROM users ORDER BY id"] {
        assert_eq!(database.query(query, &[]).await.unwrap(), twin.query(query, &[]).await.unwrap());
    }

    let dsn = shards.application_dsn(&node(1));
    let application = plain::connect(engine, &dsn).await.unwrap();
    assert_eq!(application.query("SELECT count(*) FROM names", &[]).await.unwrap(), [[Value::Integer(0)]]);
    let owner = plain::connect(engine, &dsn.replace("shop_app", "shop_owner")).await.unwrap();
    owner
        .batch("DROP VIEW names; ALTER TABLE notes ADD COLUMN body text; ALTER TABLE users DROP COLUMN email")
        .await
        .unwrap();
}
