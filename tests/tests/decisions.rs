//! What `release prepare` asks, and what it looks up instead. The project's first database shows nothing: every node must be asked.

use crate::project::Shop;
use lockstep_core::Engine;
use lockstep_database::plain::{self, Value};

const NODES: [&str; 2] = ["eu", "us"];

const DRIVER: &str = "\n[driver]\nnames_columns = true\nprepares_statements = false\n";

fn answer_for_the_driver(shop: &Shop) {
    shop.write("lockstep.toml", &(shop.read("lockstep.toml") + DRIVER));
}

async fn a_harmless_release_asks_nothing(engine: Engine, more: &str) -> Shop {
    let shop = Shop::new(engine, &NODES).await;
    shop.init(&["--release", "1"], 0, "");
    answer_for_the_driver(&shop);
    shop.write(
        "migrations/0001_teams.sql",
        &format!(
            "CREATE TABLE teams (id bigint PRIMARY KEY, title varchar(20) NOT NULL);
            ALTER TABLE users ADD COLUMN phone varchar(20);
            CREATE INDEX users_phone ON users (phone);
            {more}"
        ),
    );
    let said = shop.run("release prepare 2", 0, "no decision needed");
    assert!(said.lines().count() <= 30, "{said}");
    shop
}

#[tokio::test]
async fn a_harmless_release_asks_nothing_on_sqlite() {
    a_harmless_release_asks_nothing(
        Engine::Sqlite,
        "PRAGMA foreign_keys = OFF; ALTER TABLE users ADD COLUMN team bigint REFERENCES teams (id);",
    )
    .await;
}

#[tokio::test]
async fn a_harmless_release_asks_nothing_on_mariadb_or_mysql() {
    let more =
        "ALTER TABLE users ADD COLUMN team bigint; ALTER TABLE users ADD FOREIGN KEY (team) REFERENCES teams (id);
        ALTER TABLE teams ADD mood enum('good') NOT NULL DEFAULT 'good';";
    let shop = a_harmless_release_asks_nothing(lockstep_rehearsal::local_mysql::chosen(), more).await;
    shop.run("release deployed 2", 0, "");

    let labels = |labels: &str| format!("ALTER TABLE teams MODIFY mood enum({labels}) NOT NULL DEFAULT 'good';");
    shop.write("migrations/0002_mood.sql", &(labels("'good', 'bad'") + &labels("'good', 'bad', 'odd'")));
    shop.run("release prepare 3", 8, "rollback_copies_narrower");
    shop.write("migrations/0002_mood.sql", &labels("'good', 'bad'"));
    shop.run("release prepare 3", 0, "no decision needed");
    shop.sql(&NODES, "INSERT INTO teams VALUES (1, 'a', 'bad')").await;
    shop.run("release rollback 3 --reason slow", 0, "the changes of shop 3 are rolled back");
    let rows =
        shop.shards.connect("us").await.query("SELECT id FROM teams WHERE mood = 'bad'", &[]).await.unwrap();
    assert_eq!(rows.concat(), [Value::Integer(1)]);
    shop.run("release prepare 4", 0, "shop 4 may start");
}

#[tokio::test]
async fn on_postgres_new_objects_are_the_owners_and_a_label_survives_a_rollback() {
    let more = "ALTER TABLE users ADD COLUMN team bigint REFERENCES teams, ADD COLUMN badge text UNIQUE;
        CREATE TYPE mood AS ENUM ('good'); CREATE SEQUENCE numbers;";
    let shop = a_harmless_release_asks_nothing(Engine::Postgres, more).await;
    let alter = "ALTER TABLE teams ADD a int; ALTER TYPE mood RENAME TO other; ALTER SEQUENCE numbers RESTART";
    shop.sql(&NODES, &format!("BEGIN; SET LOCAL ROLE shop_owner; {alter}; ROLLBACK")).await;
    shop.run("release deployed 2", 0, "");

    shop.write("migrations/0002_mood.sql", "ALTER TYPE mood ADD VALUE 'bad'; ALTER TABLE teams ADD mood mood;");
    shop.run("release prepare 3", 0, "no decision needed");
    shop.run("release rollback 3 --reason slow", 0, "the changes of shop 3 are rolled back");
    let left = "SELECT count(*) FROM pg_enum UNION ALL SELECT count(*) FROM pg_attribute WHERE attname = 'mood'";
    let rows = shop.shards.connect("us").await.query(left, &[]).await.unwrap();
    assert_eq!(rows.concat(), [Value::Integer(2), Value::Integer(0)]);
    shop.run("release prepare 4", 0, "shop 4 may start");
}

async fn a_longer_column_survives_a_rollback(engine: Engine, widen: &str, drop_index: &str) {
    let shop = a_harmless_release_asks_nothing(engine, "CREATE INDEX teams_title ON teams (title);").await;
    shop.run("release deployed 2", 0, "");

    // The index would come back on a column that may be too long for it.
    shop.write("migrations/0002_title.sql", &format!("{drop_index}; {widen}"));
    shop.run("release prepare 3", 8, "_narrower");
    shop.write("migrations/0002_title.sql", &format!("{widen}; ALTER TABLE teams ADD motto text"));
    shop.run("release prepare 3", 0, "no decision needed");
    let long = "x".repeat(30);
    shop.sql(&NODES, &format!("INSERT INTO teams (id, title) VALUES (1, '{long}')")).await;
    shop.run("release rollback 3 --reason slow", 0, "the changes of shop 3 are rolled back");
    let rows = shop.shards.connect("us").await.query("SELECT * FROM teams", &[]).await.unwrap();
    assert_eq!(rows.concat(), [Value::Integer(1), Value::Text(long)]);
    shop.run("release prepare 4", 0, "shop 4 may start");
}

#[tokio::test]
async fn a_longer_column_survives_a_rollback_on_postgres() {
    let widen = "ALTER TABLE teams ALTER title TYPE varchar(30)";
    a_longer_column_survives_a_rollback(Engine::Postgres, widen, "DROP INDEX teams_title").await;
}

#[tokio::test]
async fn a_longer_column_survives_a_rollback_on_mariadb_or_mysql() {
    let (engine, widen) =
        (lockstep_rehearsal::local_mysql::chosen(), "ALTER TABLE teams MODIFY title varchar(30) NOT NULL");
    a_longer_column_survives_a_rollback(engine, widen, "DROP INDEX teams_title ON teams").await;
}

#[tokio::test]
async fn a_risk_that_is_present_asks_and_names_its_evidence() {
    let shop = Shop::with(Engine::Postgres, &NODES, true).await;
    let _pool = shop.start_release_1().await;
    let send = async |node: &str, sql: &str| {
        let application = plain::connect(Engine::Postgres, &shop.shards.application_dsn(node)).await.unwrap();
        for _ in 0..5 {
            application.batch(sql).await.unwrap();
        }
    };
    let asks = |codes: &str, evidence: &str| {
        let said = shop.run("release prepare 2", 8, evidence);
        assert!(said.contains(&format!("add: --allow {codes}\n")), "{said}");
    };
    shop.write("migrations/0001_phone.sql", "ALTER TABLE users ADD COLUMN phone text;");

    send("eu", "SELECT name FROM users").await;
    asks("prepared_select_all", "cannot tell whether this affects you: pg_stat_statements is off");
    send("us", "SELECT * FROM users WHERE id = 1").await;
    asks("prepared_select_all", "SELECT * FROM users WHERE id = ");

    shop.sql(
        &["us"],
        "SELECT pg_stat_statements_reset(0, oid) FROM pg_database WHERE datname = current_database()",
    )
    .await;
    send("us", "SELECT name FROM users").await;
    shop.run("release prepare 2", 0, "no decision needed");

    answer_for_the_driver(&shop);
    shop.sql(&["us"], "CREATE PUBLICATION warehouse FOR ALL TABLES").await;
    shop.write("migrations/0002_name.sql", "ALTER TABLE users RENAME COLUMN name TO title;");
    asks("subscribers_need_columns", "node us: publication warehouse");
    shop.sql(&["us"], "DROP PUBLICATION warehouse").await;

    send("us", "INSERT INTO users VALUES (1, 'a', 'b') ON CONFLICT DO NOTHING").await;
    shop.write("migrations/0002_name.sql", "-- lockstep: allow values_lost\nALTER TABLE users DROP COLUMN name;");
    let said = shop.run("release prepare 3", 8, "INSERT INTO users VALUES");
    assert!(said.contains("values_lost (accepted in its file)"), "{said}");
}
