//! Recipes of the book, shipped as they are printed while the releases send requests.

use crate::first_release::{project_with, texts};
use crate::project::Shop;
use lockstep_core::Engine::{self, Postgres};
use lockstep_database::plain;
use lockstep_rehearsal::local_mysql::chosen;
use lockstep_tests::wait;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;
use tokio::task::JoinHandle;

const NODES: [&str; 2] = ["eu", "us"];
const FINISH: &str = "release finish 2 --old-release-stopped";
const RECIPES: &str = include_str!("../../docs/write/recipes.md");

/// The files of a recipe.
fn recipe(heading: &str) -> Vec<&'static str> {
    let section = RECIPES.split("\n## ").find(|section| section.starts_with(heading)).unwrap();
    section.split("```sql\n").skip(1).map(|block| block.split_once("```").unwrap().0).collect()
}

/// Release 1 has these tables, and the folder has the `files` of release 2.
async fn shop(engine: Engine, tables: &str, files: &[&str]) -> Shop {
    let shop = project_with(engine, &NODES).await;
    if engine == Postgres {
        let rights = "GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA public TO shop_app;
            GRANT USAGE ON ALL SEQUENCES IN SCHEMA public TO shop_app";
        shop.sql(&NODES, &format!("SET ROLE shop_owner; {tables}; RESET ROLE; {rights}")).await;
    } else {
        shop.sql(&NODES, tables).await;
    }
    shop.init(&["--release", "1", "--user", "shop_app"], 0, "");
    for user in ["postgres", "root"] {
        shop.run(&format!("connection ignore --user {user} --reason tests"), 0, "");
    }
    for (file, number) in files.iter().zip(1..) {
        shop.write(&format!("migrations/000{number}_chore.sql"), file);
    }
    shop
}

/// A release that sends requests to the first node. None may fail.
struct Running {
    stop: Arc<AtomicBool>,
    served: Arc<AtomicU32>,
    task: JoinHandle<()>,
}

impl Running {
    /// In the `request`, `#` is a number that counts from `first`.
    async fn start(shop: &Shop, first: u32, request: &'static str) -> Self {
        let connection = plain::connect(shop.shards.engine, &shop.shards.application_dsn("eu")).await.unwrap();
        let (stop, served) = (Arc::new(AtomicBool::new(false)), Arc::new(AtomicU32::new(0)));
        let (is_stopped, count) = (Arc::clone(&stop), Arc::clone(&served));
        let task = tokio::spawn(async move {
            while !is_stopped.load(Ordering::Relaxed) {
                let number = first + count.load(Ordering::Relaxed);
                connection.batch(&request.replace('#', &number.to_string())).await.unwrap();
                count.fetch_add(1, Ordering::Relaxed);
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
        });
        let running = Self { stop, served, task };
        running.serves_more().await;
        running
    }

    async fn serves_more(&self) {
        let before = self.served.load(Ordering::Relaxed);
        let has_served = async || {
            assert!(!self.task.is_finished(), "a request has failed");
            (self.served.load(Ordering::Relaxed) > before + 2).then_some(()).ok_or("too few")
        };
        wait::until("the release serves requests", has_served).await;
    }

    /// Returns the number of its requests.
    async fn stop(self) -> usize {
        self.serves_more().await;
        self.stop.store(true, Ordering::Relaxed);
        self.task.await.unwrap();
        self.served.load(Ordering::Relaxed) as usize
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_status_is_renamed() {
    let tables = "CREATE TABLE orders (id int PRIMARY KEY, state text CONSTRAINT known_state CHECK (state IN ('open', 'closed')));
        INSERT INTO orders VALUES (1, 'open'), (2, 'closed')";
    let shop = shop(Postgres, tables, &recipe("Rename a status")).await;
    let old = Running::start(&shop, 10, "INSERT INTO orders VALUES (#, 'closed')").await;
    shop.accepting("release prepare 2", 0);
    let new = Running::start(&shop, 1_000_000, "INSERT INTO orders VALUES (#, 'done')").await;
    let of_old = old.stop().await;
    shop.run("release deployed 2", 0, "");
    shop.run(FINISH, 0, " is finished");

    let done = 1 + of_old + new.stop().await;
    let states = "SELECT state || ' ' || count(*) FROM orders GROUP BY state ORDER BY 1";
    assert_eq!(texts(&shop, "eu", states).await, [format!("done {done}"), "open 1".to_owned()]);
}

async fn a_name_is_split(engine: Engine, file: &str) {
    let shop = shop(engine, "UPDATE users SET name = 'Madonna' WHERE id = 1", &[file]).await;
    let old_request = "INSERT INTO users (id, name) VALUES (#, 'Ada Lovelace')";
    let old = Running::start(&shop, 10, old_request).await;
    shop.accepting("release prepare 2", 0);
    let new_request = "INSERT INTO users (id, first_name, last_name) VALUES (#, 'Marian', 'Evans');
        UPDATE users SET first_name = 'Mary Ann' WHERE id = #";
    let new = Running::start(&shop, 1_000_000, new_request).await;
    old.stop().await;
    new.stop().await;
    let names = "SELECT DISTINCT concat(name, '/', first_name, '/', last_name) FROM users WHERE id NOT IN (2, 3) ORDER BY 1";
    let expected = ["Ada Lovelace/Ada/Lovelace", "Madonna/Madonna/", "Mary Ann Evans/Mary Ann/Evans"];
    assert_eq!(texts(&shop, "eu", names).await, expected);

    shop.run("release deployed 2", 0, "");
    shop.run(FINISH, 0, "retention time");
    // The old column is kept for the retention time, and so is its value.
    shop.sql(&["eu"], &new_request.replace('#', "5")).await;
    assert_eq!(texts(&shop, "eu", names).await, expected);
    // That query names the old column, which holds the change back on a server that counts statements.
    shop.run("connection override upgrade-0001_chore --statements --reason test", 0, "");
    shop.run(&format!("{FINISH} --now --reason test"), 0, "hide ");
    shop.sql(&["eu"], &new_request.replace('#', "6")).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_name_is_split_on_postgres() {
    a_name_is_split(Postgres, recipe("Split a name")[0]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_name_is_split_on_mariadb_or_mysql() {
    let file = recipe("Split a name")[0]
        .replace("split_part", "substring_index")
        .replace("first_name || ' ' || last_name", "concat(first_name, ' ', last_name)");
    a_name_is_split(chosen(), &file).await;
}

const EVENTS: &str = "CREATE TABLE events (id bigserial PRIMARY KEY, day date NOT NULL, what text);
    INSERT INTO events (day) SELECT '2020-01-01' FROM generate_series(1, 1000)";

#[tokio::test(flavor = "multi_thread")]
async fn a_table_is_partitioned_and_no_row_is_copied() {
    let shop = shop(Postgres, EVENTS, &recipe("Partition a table")).await;
    let file = |table: &str| format!("SELECT pg_relation_filenode('{table}')::text");
    let before = texts(&shop, "eu", &file("events")).await;
    let request = "INSERT INTO events (day) VALUES ('2021-01-01'); UPDATE events SET what = '#' WHERE id = 1";
    let old = Running::start(&shop, 0, request).await;
    let said = shop.accepting("release prepare 2", 0).concat();
    assert!(said.contains("on_conflict_fails") && said.contains("events_pkey"), "{said}");
    let new = Running::start(&shop, 0, "INSERT INTO events (day) VALUES ('2040-06-01')").await;
    let of_old = old.stop().await;
    shop.run("release deployed 2", 0, "");
    shop.run(FINISH, 0, " is finished");

    let expected = [format!("events_2040 {}", new.stop().await), format!("events_old {}", 1000 + of_old)];
    let counts = "SELECT tableoid::regclass || ' ' || count(DISTINCT id) FROM events GROUP BY tableoid ORDER BY 1";
    assert_eq!(texts(&shop, "eu", counts).await, expected);
    assert_eq!(texts(&shop, "eu", &file("events_old")).await, before);
    shop.run("release check 2 --strict", 0, "");
}

#[tokio::test(flavor = "multi_thread")]
async fn nothing_may_stay_with_the_old_partition() {
    let tables = format!(
        "{EVENTS}; CREATE VIEW recent AS SELECT * FROM events; ALTER TABLE events ADD UNIQUE (what);
        GRANT TRUNCATE ON events TO shop_app;
        CREATE TABLE notes (id int PRIMARY KEY, what text CONSTRAINT about REFERENCES events (what))"
    );
    let [keys, swap] = recipe("Partition a table")[..] else { panic!("two files") };
    let shop = shop(Postgres, &tables, &[keys, swap]).await;
    let said = shop.accepting("release prepare 2", 2).concat();
    assert!(said.contains("lacks TRUNCATE for shop_app, foreign key about of notes, view recent"), "{said}");

    // A table that is only set aside has not kept its rows.
    let without_rows = Vec::from_iter(swap.lines().filter(|line| !line.contains("ATTACH"))).join("\n");
    shop.write("migrations/0002_chore.sql", &without_rows);
    let said = shop.accepting("release prepare 2", 4).concat();
    assert!(said.contains("drops or renames table public.events"), "{said}");
}

/// The backfill waits at a row that a client has locked, and is paused there.
async fn a_long_backfill_lets_a_new_column_through(engine: Engine) {
    let rows = Vec::from_iter((1..=3000).map(|id| format!("({id}, 100)"))).join(", ");
    let tables = format!("CREATE TABLE orders (id int PRIMARY KEY, cents int); INSERT INTO orders VALUES {rows}");
    let shop = shop(engine, &tables, &recipe("Run a long backfill")).await;
    let old = Running::start(&shop, 10_000, "INSERT INTO orders (id, cents) VALUES (#, 100)").await;
    shop.accepting("release prepare 2", 0);
    let new = Running::start(&shop, 1_000_000, "INSERT INTO orders (id, cents, euros) VALUES (#, 100, 1)").await;
    old.stop().await;
    shop.run("release deployed 2", 0, "");

    let holder = shop.shards.connect("us").await;
    holder.batch("BEGIN; UPDATE orders SET cents = 100 WHERE id = 1500").await.unwrap();
    let finishing = shop.command().args(FINISH.split(' ')).stdout(std::process::Stdio::null()).spawn().unwrap();
    let unfilled = "SELECT concat(count(*), '') FROM orders WHERE euros IS NULL";
    let has_run = async || {
        Some(texts(&shop, "eu", unfilled).await)
            .filter(|left| left != &["0"])
            .map_or(Ok(()), |left| Err(left.concat()))
    };
    wait::until("the first node has run the backfill", has_run).await;
    shop.run("change pause 0001_chore --reason test", 0, "");
    holder.batch("ROLLBACK").await.unwrap();
    let shows_progress = async || {
        let list = shop.run("release list", 0, "node us");
        if list.contains(" rows") && list.contains("paused") { Ok(()) } else { Err(list) }
    };
    wait::until("the list shows the progress", shows_progress).await;

    shop.write("migrations/0002_note.sql", "ALTER TABLE orders ADD COLUMN note varchar(9) DEFAULT 'none';");
    shop.accepting("release prepare 3", 0);
    assert_ne!(texts(&shop, "us", unfilled).await, ["0"]);
    shop.run("change resume 0001_chore", 0, "");
    assert!(finishing.wait_with_output().unwrap().status.success());

    new.stop().await;
    for node in NODES {
        assert_eq!(texts(&shop, node, "SELECT DISTINCT note FROM orders WHERE euros = 1").await, ["none"]);
        assert_eq!(texts(&shop, node, unfilled).await, ["0"]);
    }
    shop.run("release check 3 --strict", 0, "");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_long_backfill_lets_a_new_column_through_on_postgres() {
    a_long_backfill_lets_a_new_column_through(Postgres).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_long_backfill_lets_a_new_column_through_on_mariadb_or_mysql() {
    a_long_backfill_lets_a_new_column_through(chosen()).await;
}
