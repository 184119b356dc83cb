//! Which changes have nothing to do with each other, so that neither waits for the other.

use lockstep_core::footprint::{Footprint, Object, Seen};
use lockstep_core::{Engine, Schema};
use lockstep_planner::{Catalog, Target, plan, replay};
use std::sync::Arc;

const SCHEMA: &str = "CREATE TABLE users (id int PRIMARY KEY, mail text, name text, age int);
    CREATE TABLE orders (id int PRIMARY KEY, buyer int, total int, name text);
    CREATE INDEX orders_total ON orders (total);
    CREATE VIEW names AS SELECT name FROM users;";

const POSTGRES: &str = "CREATE TABLE events (id int, at int) PARTITION BY RANGE (at);
    CREATE TABLE events_1 PARTITION OF events FOR VALUES FROM (0) TO (9);
    CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.age := 1; RETURN NEW; END $$;
    CREATE TRIGGER touched BEFORE UPDATE ON users FOR EACH ROW EXECUTE FUNCTION touch();
    CREATE TABLE carts (id int PRIMARY KEY);
    CREATE TABLE sums (id int PRIMARY KEY, total int, bonus int);
    CREATE TABLE lines (id int PRIMARY KEY, cart int REFERENCES carts (id) ON DELETE CASCADE, amount int);
    CREATE FUNCTION tally() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN UPDATE sums SET total = total + 1; RETURN NULL; END $$;
    CREATE TRIGGER tallied AFTER UPDATE OR DELETE ON lines FOR EACH ROW EXECUTE FUNCTION tally();";

fn catalog(engine: Engine) -> (Target, Catalog) {
    let version = if engine == Engine::Mariadb { 1011 } else { 15 };
    let target = Target { engine, version };
    let mut catalog = Catalog::of(Schema::default(), [].into());
    let more = if engine == Engine::Postgres { POSTGRES } else { "" };
    replay(target, "schema.sql", &format!("{SCHEMA}{more}"), &mut catalog).unwrap();
    catalog.observed = Some(Arc::new(catalog.schema.clone()));
    (target, catalog)
}

fn footprint(engine: Engine, text: &str) -> Option<Footprint> {
    let (target, mut catalog) = catalog(engine);
    plan(target, "change.sql", "change", text, &mut catalog)
        .unwrap_or_else(|error| panic!("{error}"))
        .change
        .footprint
}

fn check(engine: Engine, is_free: bool, pairs: &[(&str, &str)]) {
    for (one, two) in pairs {
        let (first, second) = (footprint(engine, one), footprint(engine, two));
        let met = match (&first, &second) {
            (Some(first), Some(second)) => first.meets(second).map(ToString::to_string),
            _ => Some("anything".to_owned()),
        };
        assert_eq!(met.is_none(), is_free, "{engine}: `{one}` and `{two}` meet at {met:?}");
    }
}

const RENAME: &str = "ALTER TABLE users RENAME COLUMN mail TO email";

#[test]
fn changes_of_other_columns_and_tables_do_not_meet() {
    let pairs = [
        (RENAME, "ALTER TABLE users ADD COLUMN phone text"),
        (RENAME, "CREATE INDEX by_age ON users (age)"),
        (RENAME, "ALTER TABLE orders DROP COLUMN total"),
        (RENAME, "UPDATE users SET age = 1 WHERE age IS NULL"),
        (RENAME, "CREATE TABLE items (id int PRIMARY KEY, mail text)"),
        ("ALTER TABLE users ADD COLUMN phone text", "ALTER TABLE users ADD COLUMN fax text"),
        ("ALTER TABLE users ADD COLUMN phone text", "CREATE VIEW ages AS SELECT age FROM users"),
        ("CREATE TABLE items (id int PRIMARY KEY)", "CREATE TABLE parts (id int PRIMARY KEY)"),
    ];
    for engine in [Engine::Postgres, Engine::Mariadb] {
        check(engine, true, &pairs);
    }
    check(
        Engine::Postgres,
        true,
        &[
            (RENAME, "GRANT SELECT ON users TO reports"),
            (RENAME, "ALTER TABLE users ADD COLUMN buyer int REFERENCES orders (id)"),
            (RENAME, "COMMENT ON TABLE users IS 'people'"),
            ("GRANT SELECT ON users TO reports", "GRANT INSERT ON users TO reports"),
            ("CREATE VIEW a AS SELECT id, age FROM users", "CREATE VIEW b AS SELECT id FROM users"),
            ("ALTER TABLE users ALTER COLUMN age TYPE bigint", "UPDATE users SET mail = 'x' WHERE id < 10"),
            ("CREATE VIEW a AS SELECT id, mail FROM users", "UPDATE users SET mail = upper(mail) WHERE id < 10"),
            (
                RENAME,
                "-- lockstep: opaque\n-- lockstep: irreversible\n-- lockstep: touches orders\nCLUSTER orders",
            ),
        ],
    );
}

#[test]
fn changes_of_one_object_meet() {
    let pairs = [
        (RENAME, "CREATE INDEX by_mail ON users (mail)"),
        (RENAME, "ALTER TABLE users ADD COLUMN email text"),
        (RENAME, "ALTER TABLE users DROP COLUMN mail"),
        ("ALTER TABLE orders RENAME COLUMN name TO title", "DROP TABLE orders"),
        (RENAME, "UPDATE users SET mail = 'x'"),
        (RENAME, "CREATE VIEW mails AS SELECT mail FROM users"),
        (RENAME, "CREATE VIEW everybody AS SELECT * FROM users"),
        ("UPDATE users SET age = 1", "UPDATE users SET age = age + 1"),
        ("UPDATE users SET age = 1", "DELETE FROM users WHERE age = 1"),
        ("DROP VIEW names", "CREATE VIEW more AS SELECT name FROM names"),
        ("CREATE TABLE items (id int PRIMARY KEY)", "CREATE TABLE items (id int PRIMARY KEY, name text)"),
    ];
    for engine in [Engine::Postgres, Engine::Mariadb] {
        check(engine, false, &pairs);
    }
    check(
        Engine::Postgres,
        false,
        &[
            ("CREATE INDEX same ON users (age)", "CREATE INDEX same ON orders (total)"),
            (
                "ALTER TABLE users DROP CONSTRAINT users_pkey",
                "ALTER TABLE orders ADD FOREIGN KEY (buyer) REFERENCES users (id)",
            ),
            ("ALTER TABLE events ADD COLUMN kind text", "ALTER TABLE events_1 ALTER COLUMN id SET DEFAULT 1"),
            (
                "CREATE INDEX on_all ON events (id)",
                "CREATE TABLE events_2 PARTITION OF events FOR VALUES FROM (9) TO (19)",
            ),
            ("ALTER TABLE users REPLICA IDENTITY FULL", "ALTER TABLE users REPLICA IDENTITY DEFAULT"),
            (
                "-- lockstep: opaque\n-- lockstep: irreversible\nCLUSTER orders",
                "CREATE TABLE items (id int PRIMARY KEY)",
            ),
            (
                "-- lockstep: opaque\n-- lockstep: irreversible\n-- lockstep: touches orders\nCLUSTER orders",
                "ALTER TABLE orders ADD COLUMN fax text",
            ),
        ],
    );
}

#[test]
fn what_a_statement_uses_without_naming_it_counts() {
    let filled = "-- lockstep: backfill spent = (SELECT max(total + bonus) FROM sums)\nALTER TABLE carts ADD COLUMN spent int";
    let doubled = "UPDATE sums SET total = total * 2";
    let pairs = [
        (filled, doubled),
        (filled, "ALTER TABLE sums DROP COLUMN bonus"),
        ("UPDATE lines SET amount = 1", doubled),
        ("DELETE FROM carts", doubled),
        (
            RENAME,
            "-- lockstep: revert ALTER TABLE users ENABLE TRIGGER USER\nALTER TABLE users DISABLE TRIGGER USER",
        ),
        (RENAME, "CREATE TABLE archive (LIKE users INCLUDING ALL)"),
        (
            "ALTER TABLE carts ALTER COLUMN id TYPE bigint",
            "ALTER TABLE orders ADD FOREIGN KEY (buyer) REFERENCES carts",
        ),
    ];
    check(Engine::Postgres, false, &pairs);
    check(Engine::Postgres, true, &[("INSERT INTO carts (id) VALUES (1)", doubled)]);
}

#[test]
fn a_copied_table_is_claimed_as_a_whole() {
    let copied = "ALTER TABLE users MODIFY id bigint NOT NULL";
    check(Engine::Mariadb, false, &[(copied, "ALTER TABLE users ADD COLUMN phone text")]);
    check(Engine::Mariadb, true, &[(copied, "ALTER TABLE orders ADD COLUMN phone text")]);
    let renamed = "ALTER TABLE users RENAME TO people";
    check(
        Engine::Sqlite,
        false,
        &[
            (renamed, "ALTER TABLE users ADD COLUMN phone text"),
            (RENAME, "CREATE TRIGGER t AFTER INSERT ON users BEGIN SELECT new.mail; END"),
        ],
    );
}

#[test]
fn a_plan_knows_what_it_was_based_on() {
    let text = "CREATE INDEX by_mail ON users (mail)";
    let footprint = footprint(Engine::Postgres, text).unwrap();
    let (target, mut catalog) = catalog(Engine::Postgres);
    assert!(footprint.claims.iter().all(|claim| claim.seen.is_some()), "{footprint:?}");
    let made = footprint.claims.iter().find(|claim| claim.object.name == "by_mail").unwrap();
    assert_eq!((made.writes, &made.seen), (true, &Some(Seen::Absent)));
    assert!(footprint.outdated(&catalog.schema).is_empty());
    plan(target, "other.sql", "other", "ALTER TABLE users ADD COLUMN phone text", &mut catalog).unwrap();
    assert!(footprint.outdated(&catalog.schema).is_empty());
    plan(target, "other.sql", "other", "ALTER TABLE users ALTER COLUMN mail SET DEFAULT ''", &mut catalog)
        .unwrap();
    let outdated: Vec<String> = footprint.outdated(&catalog.schema).iter().map(ToString::to_string).collect();
    assert_eq!(outdated, ["column public.users.mail"]);
    // An object that an earlier change of the same folder alters has no hash.
    let next = plan(target, "next.sql", "next", text, &mut catalog).unwrap().change.footprint.unwrap();
    assert!(next.claims.iter().any(|claim| claim.object.name == "mail" && claim.seen.is_none()), "{next:?}");
}

/// Plans a change, and moves the catalog on.
fn applied(target: Target, catalog: &mut Catalog, text: &str) -> Footprint {
    plan(target, "change.sql", "change", text, catalog)
        .unwrap_or_else(|error| panic!("{error}"))
        .change
        .footprint
        .unwrap()
}

#[test]
fn a_plan_is_outdated_by_what_is_attached_to_its_column_later() {
    let footprint = footprint(Engine::Postgres, "ALTER TABLE orders ALTER buyer TYPE bigint").unwrap();
    for (other, is_outdated) in [
        ("CREATE UNIQUE INDEX one_each ON orders (buyer)", true),
        ("ALTER TABLE orders ADD CHECK (buyer > 0)", true),
        ("ALTER TABLE orders ADD FOREIGN KEY (buyer) REFERENCES users (id)", true),
        ("CREATE VIEW buyers AS SELECT buyer FROM orders", true),
        ("CREATE INDEX by_name ON orders (name)", false),
        ("CREATE TABLE bids (buyer int PRIMARY KEY)", false),
    ] {
        let (target, mut catalog) = catalog(Engine::Postgres);
        applied(target, &mut catalog, other);
        assert_eq!(!footprint.outdated(&catalog.schema).is_empty(), is_outdated, "{other}");
    }
}

#[test]
fn a_trigger_is_built_on_what_its_body_uses() {
    for (first, body) in [
        ("CREATE TABLE audit (number int)", "DELETE FROM audit"),
        ("ALTER TABLE users ADD COLUMN seen int", "NEW.seen := 1"),
        ("ALTER TABLE carts ADD COLUMN size int", "INSERT INTO carts VALUES (1, 2)"),
    ] {
        let (target, mut catalog) = catalog(Engine::Postgres);
        let second = format!(
            "CREATE OR REPLACE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN {body}; RETURN NEW; END $$"
        );
        let [first, second] = [first, &second].map(|text| applied(target, &mut catalog, text));
        assert!(first.meets(&second).is_some(), "{body}");
    }
}

#[test]
fn a_type_is_not_dropped_before_its_hidden_column() {
    let (target, mut catalog) = catalog(Engine::Postgres);
    applied(target, &mut catalog, "CREATE TYPE mood AS ENUM ('calm'); ALTER TABLE carts ADD feeling mood");
    let [column, kind] =
        ["ALTER TABLE carts DROP feeling", "DROP TYPE mood"].map(|text| applied(target, &mut catalog, text));
    assert!(column.meets(&kind).is_some());
}

#[test]
fn a_table_is_told_from_its_namesake_in_another_schema() {
    let target = Target { engine: Engine::Postgres, version: 15 };
    let schema = "CREATE SCHEMA a; CREATE SCHEMA b; CREATE TABLE a.c (id int PRIMARY KEY, v int); CREATE TABLE b.c (id int PRIMARY KEY, v int)";
    for (change, written) in [
        ("UPDATE b.c SET v = 2 WHERE id = 1", Object::part("data", "b.c", "v")),
        ("DELETE FROM \"b\".\"c\" WHERE id = 1", Object::part("rows", "b.c", "")),
        ("ALTER TABLE b.c SET (fillfactor = 70)", Object::part("options", "b.c", "")),
    ] {
        let mut catalog = Catalog::of(Schema::default(), [].into());
        replay(target, "schema.sql", schema, &mut catalog).unwrap();
        let footprint =
            plan(target, "change.sql", "change", change, &mut catalog).unwrap().change.footprint.unwrap();
        assert!(footprint.meets(&Footprint::of([].into(), [written].into())).is_some(), "{change}: {footprint:?}");
        assert!(footprint.claims.iter().all(|claim| claim.object.owner() != "a.c"), "{change}: {footprint:?}");
    }
}

/// True when the change claims to write the object. The schema also has a table `order items`, and one called `order`.
fn writes(engine: Engine, change: &str, object: &Object) -> bool {
    let (target, mut catalog) = catalog(engine);
    let quoted = |name| lockstep_sql::quote(engine, name);
    let create = |name| format!("CREATE TABLE {} (id int PRIMARY KEY, amount int);", quoted(name));
    replay(target, "more.sql", &(create("order") + &create("order items")), &mut catalog).unwrap();
    applied(target, &mut catalog, change).claims.iter().any(|claim| claim.writes && claim.object == *object)
}

#[test]
fn the_statement_says_which_rows_are_written() {
    let (data, rows) =
        (|table, column| Object::part("data", table, column), |table| Object::part("rows", table, ""));
    let moved = "WITH gone AS (DELETE FROM orders RETURNING id) INSERT INTO carts SELECT id FROM gone";
    let cases = [
        (Engine::Mariadb, "UPDATE `order items` SET amount = 1", data("order items", "amount"), true),
        (Engine::Mariadb, "UPDATE `order items` SET amount = 1", data("order", "amount"), false),
        (
            Engine::Mariadb,
            "UPDATE users JOIN orders ON buyer = users.id SET total = 0",
            data("orders", "total"),
            true,
        ),
        (Engine::Sqlite, "DELETE /* as for orders */ FROM users", rows("users"), true),
        (Engine::Sqlite, "DELETE /* as for orders */ FROM users", rows("orders"), false),
        (
            Engine::Postgres,
            "DO $$ BEGIN UPDATE orders SET total = 0; END $$",
            data("public.orders", "total"),
            true,
        ),
        (Engine::Postgres, moved, rows("public.orders"), true),
    ];
    for (engine, change, object, is_written) in cases {
        assert_eq!(writes(engine, change, &object), is_written, "{change}: {object}");
    }
}

#[test]
fn a_statement_that_needs_all_columns_meets_a_new_one() {
    let added = "ALTER TABLE carts ADD COLUMN size int";
    let pairs = [
        ("CREATE UNLOGGED TABLE copies (LIKE carts)", added),
        ("CREATE VIEW all_carts AS SELECT /* every column */ * FROM carts", added),
        ("CREATE VIEW all_carts AS TABLE carts", added),
        ("INSERT INTO carts AS cart VALUES (1)", added),
    ];
    check(Engine::Postgres, false, &pairs);
}
