//! What depends on the version of the server.

use lockstep_core::Engine;
use lockstep_planner::{Catalog, Plan, Target, plan, replay};

fn planned(version: u32, change: &str) -> Plan {
    let target = Target { engine: Engine::Mysql, version };
    let mut catalog = Catalog::of(Default::default(), Default::default());
    let before = "CREATE TABLE users (id int PRIMARY KEY, name varchar(20), age int) DEFAULT CHARSET=utf8mb4;";
    replay(target, "before.sql", before, &mut catalog).unwrap();
    plan(target, "change.sql", "change", change, &mut catalog).unwrap()
}

/// Steps that ask the server for room.
fn asking(plan: &Plan) -> Vec<&str> {
    let asks = |step: &&lockstep_core::Step| {
        step.preconditions.iter().any(|assertion| assertion.violations_query.contains("TOTAL_ROW_VERSIONS"))
    };
    plan.change.steps.iter().filter(asks).map(|step| step.name.as_str()).collect()
}

#[test]
fn columns_come_and_go_at_once_only_where_there_is_room() {
    for (change, expected) in [
        ("ALTER TABLE users ADD COLUMN email varchar(50);", "add users.email"),
        ("ALTER TABLE users DROP COLUMN age;", "drop users.age"),
        ("ALTER TABLE users RENAME COLUMN age TO years;", "add users.years"),
    ] {
        assert_eq!(asking(&planned(804, change)), [expected], "{change}");
        let old = planned(800, change);
        assert!(asking(&old).is_empty(), "{change}: the server cannot be asked");
    }
    let hazards = planned(800, "ALTER TABLE users ADD COLUMN email varchar(50);").statements.remove(0).hazards;
    assert!(
        hazards.iter().any(|hazard| matches!(hazard, lockstep_planner::Hazard::RowVersions { .. })),
        "{hazards:?}"
    );
}

#[test]
fn a_table_with_row_security_is_renamed_only_where_a_view_can_act_as_its_caller() {
    let before = "CREATE TABLE staff (id int PRIMARY KEY); ALTER TABLE staff ENABLE ROW LEVEL SECURITY;";
    for change in ["ALTER TABLE staff RENAME TO people;", "CREATE SCHEMA hr; ALTER TABLE staff SET SCHEMA hr;"] {
        let [old, new] = [14, 15].map(|version| {
            let target = Target { engine: Engine::Postgres, version };
            let mut catalog = Catalog::of(Default::default(), Default::default());
            replay(target, "before.sql", before, &mut catalog).unwrap();
            plan(target, "change.sql", "change", change, &mut catalog)
        });
        assert!(old.unwrap_err().to_string().contains("would bypass its row policies"), "{change}");
        assert!(format!("{:?}", new.unwrap()).contains("security_invoker"), "{change}");
    }
}

#[test]
fn mysql_9_makes_a_foreign_key_of_a_column_with_references() {
    for version in [804, 901] {
        let added = planned(version, "ALTER TABLE users ADD boss int REFERENCES users (id)");
        assert_eq!(format!("{:?}", added.change.steps).contains("FOREIGN KEY"), version == 901);
        let created =
            planned(version, "CREATE TABLE notes (id int PRIMARY KEY, author int REFERENCES users (id))");
        assert_eq!(created.change.steps[0].targets.contains(&"users".to_owned()), version == 901);
    }
}

/// The steps of a change, or its refusal.
fn outcome(target: Target, before: &str, change: &str) -> String {
    let mut catalog = Catalog::of(Default::default(), Default::default());
    replay(target, "before.sql", before, &mut catalog).unwrap();
    let planned = plan(target, "change.sql", "change", change, &mut catalog);
    planned.map_or_else(|error| error.to_string(), |plan| format!("{:?}", plan.change.steps))
}

#[test]
fn mariadb_12_numbers_the_foreign_keys_of_each_table() {
    let before = "CREATE TABLE p (id int PRIMARY KEY);
        CREATE TABLE c (id int PRIMARY KEY, a int, b int, FOREIGN KEY (a) REFERENCES p (id),
            CONSTRAINT c_ibfk_7 FOREIGN KEY (id) REFERENCES p (id));
        RENAME TABLE c TO e;";
    for (version, change, expected) in [
        (1200, "ALTER TABLE e ADD FOREIGN KEY (b) REFERENCES p (id)", "DROP FOREIGN KEY `e_ibfk_8`"),
        (1201, "ALTER TABLE e ADD FOREIGN KEY (b) REFERENCES p (id)", "DROP FOREIGN KEY `2`"),
        (1201, "ALTER TABLE e DROP FOREIGN KEY `1`", "ADD CONSTRAINT `1` FOREIGN KEY (`a`)"),
        (1201, "ALTER TABLE e DROP FOREIGN KEY c_ibfk_7", "ADD CONSTRAINT `c_ibfk_7` FOREIGN KEY (`id`)"),
    ] {
        let said = outcome(Target { engine: Engine::Mariadb, version }, before, change);
        assert!(said.contains(expected), "{version}: {change}: {said}");
    }
}

#[test]
fn postgresql_19_enforces_a_check_without_a_scan_under_its_lock() {
    let before = "CREATE TABLE t (id int PRIMARY KEY, a int, CONSTRAINT loose CHECK (a > 0) NOT ENFORCED, CONSTRAINT firm CHECK (a < 9))";
    for (version, change, expected) in [
        (18, "ALTER TABLE t ALTER CONSTRAINT loose ENFORCED", &["needs PostgreSQL 19"][..]),
        (
            19,
            "ALTER TABLE t ALTER CONSTRAINT loose ENFORCED",
            &["satisfies loose", "NOT VALID", "VALIDATE CONSTRAINT"],
        ),
        (19, "ALTER TABLE t ALTER CONSTRAINT firm NOT ENFORCED", &["stop enforcing", "NOT VALID"]),
        (19, "REPACK (CONCURRENTLY) t", &["can see the table as empty"]),
    ] {
        let said = outcome(Target { engine: Engine::Postgres, version }, before, change);
        assert!(expected.iter().all(|part| said.contains(part)), "{version}: {change}: {said}");
    }
}

/// MariaDB 11.8.9 answers `ALGORITHM=NOCOPY` there with error 1845. Its `VECTOR INDEX` is introspected as a `KEY`.
#[test]
fn no_index_changes_in_place_beside_a_vector_index() {
    let target = Target { engine: Engine::Mariadb, version: 1108 };
    let before = "CREATE TABLE t (id int PRIMARY KEY, a int, b int, v vector(2) NOT NULL, KEY (b), KEY (v))";
    for (change, expected) in [
        ("CREATE INDEX i ON t (a)", "drop the original of t"),
        ("ALTER TABLE t MODIFY b bigint", "drop the original of t"),
        ("ALTER TABLE t ADD n int", "ALGORITHM=INSTANT"),
        ("DROP INDEX v ON t", "has the vector index v"),
        ("ALTER TABLE t DROP b", "has the vector index v"),
        ("ALTER TABLE t RENAME COLUMN b TO c", "has the vector index v"),
        ("ALTER TABLE t DROP INDEX b, ADD INDEX b (a)", "has the vector index v"),
    ] {
        let said = outcome(target, before, change);
        assert!(said.contains(expected), "{change}: {said}");
    }
}

#[test]
fn an_object_in_pg_temp_is_temporary() {
    for change in [
        "CREATE FUNCTION pg_temp.one() RETURNS int LANGUAGE sql SECURITY DEFINER AS 'SELECT 1';",
        "CREATE TABLE pg_temp.ids (id int);",
    ] {
        let mut catalog = Catalog::of(Default::default(), Default::default());
        let planned =
            plan(Target { engine: Engine::Postgres, version: 15 }, "change.sql", "change", change, &mut catalog);
        assert!(planned.unwrap_err().to_string().contains("disappears with the session"), "{change}");
    }
}
