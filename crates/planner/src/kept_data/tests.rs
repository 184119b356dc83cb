use super::{Rollback, added, revert_drops_data};
use crate::catalog::Catalog;
use crate::draft::one_by_one;
use crate::plan::{Target, plan};
use lockstep_core::step::{Action, Phase};
use lockstep_core::{ChangeId, Engine, Step};

const ENGINES: [(Engine, u32); 3] = [(Engine::Postgres, 15), (Engine::Mysql, 804), (Engine::Sqlite, 3)];

fn steps(engine: Engine, version: u32, change: &str) -> Vec<Step> {
    let (target, mut catalog) = (Target { engine, version }, Catalog::of(Default::default(), Default::default()));
    let schema = "CREATE TABLE users (id integer PRIMARY KEY, age int NOT NULL DEFAULT 0)";
    crate::replay(target, "schema.sql", schema, &mut catalog).unwrap();
    plan(target, "change.sql", "change", change, &mut catalog).unwrap().change.steps
}

fn kept(engine: Engine, steps: &[Step]) -> String {
    Vec::from_iter(Rollback::of(engine, ChangeId(1), steps).kept.into_values().flatten()).join(", ")
}

#[test]
fn only_new_tables_and_columns_hold_data() {
    for (engine, version) in ENGINES {
        for (change, expected) in [
            ("CREATE TABLE teams (id int PRIMARY KEY)", "teams"),
            ("ALTER TABLE users ADD team int", "users.team"),
            ("CREATE INDEX by_age ON users (age)", ""),
            ("CREATE VIEW adults AS SELECT id FROM users", ""),
            ("ALTER TABLE users DROP COLUMN age", ""),
        ] {
            let steps = steps(engine, version, change);
            assert_eq!(kept(engine, &steps), expected, "{engine}: {change}");
            assert_eq!(steps.iter().any(|step| revert_drops_data(engine, step)), !expected.is_empty());
        }
    }
}

#[test]
fn a_renamed_column_has_its_values_under_the_old_name() {
    for (engine, version) in ENGINES {
        assert_eq!(kept(engine, &steps(engine, version, "ALTER TABLE users RENAME COLUMN age TO years")), "");
    }
}

#[test]
fn a_converted_column_is_kept_but_not_offered() {
    let change = "-- lockstep: as months using age * 12 back months / 12\nALTER TABLE users ALTER age TYPE bigint USING age * 12";
    let steps = steps(Engine::Postgres, 15, change);
    assert_eq!(kept(Engine::Postgres, &steps), "users.months");
    assert!(added(Engine::Postgres, &steps).is_empty());
}

#[test]
fn a_new_column_is_kept_although_a_copy_has_replaced_it() {
    let steps =
        steps(Engine::Postgres, 15, "ALTER TABLE users ADD code int; ALTER TABLE users ALTER code TYPE numeric");
    assert_eq!(kept(Engine::Postgres, &steps), "users.code");
}

#[test]
fn what_cannot_be_kept_is_named() {
    for (engine, revert, is_lost) in [
        (Engine::Postgres, "DO $$ BEGIN DROP TABLE IF EXISTS app.teams; END $$", true),
        (Engine::Postgres, "DO $$ BEGIN ALTER TABLE users DROP team; END $$", true),
        (Engine::Postgres, "DO $$ BEGIN EXECUTE format('ALTER TABLE %I DROP COLUMN team', 'users'); END $$", true),
        (Engine::Postgres, "DO $$ BEGIN EXECUTE 'DROP TABLE ' || current_user; END $$", true),
        (Engine::Postgres, "DROP SCHEMA app CASCADE", true),
        (Engine::Postgres, "DO $$ BEGIN ALTER TABLE users DROP CONSTRAINT adult; END $$", false),
        (Engine::Postgres, "DO $$ BEGIN DROP TABLE app.lockstep_copy; END $$", false),
        (Engine::Postgres, "COMMENT ON TABLE users IS 'drop table teams first'", false),
        (Engine::Postgres, "ALTER TYPE address DROP ATTRIBUTE floor", true),
        (Engine::Mysql, "ALTER TABLE events TRUNCATE PARTITION p2028", true),
        (Engine::Mariadb, "BEGIN NOT ATOMIC DROP TABLE teams; END", true),
        (Engine::Mysql, "PREPARE s FROM 'ALTER TABLE users DROP team'", true),
    ] {
        let step = Step::new("step", Phase::Expand, Action::Nothing, Some(one_by_one(vec![revert.to_owned()])));
        assert_eq!(revert_drops_data(engine, &step), is_lost, "{revert}");
        assert_eq!(!Rollback::of(engine, ChangeId(1), [&step]).lost.is_empty(), is_lost, "{revert}");
    }
}

#[test]
fn a_rebuild_holds_data_only_in_new_columns() {
    for (columns, expected) in [("age int", ""), ("age int, mail text UNIQUE", "users.mail")] {
        let rebuild = format!(
            "CREATE TABLE new (id integer PRIMARY KEY, {columns}); INSERT INTO new (id, age) SELECT id, age FROM users;
             DROP TABLE users; ALTER TABLE new RENAME TO users"
        );
        assert_eq!(kept(Engine::Sqlite, &steps(Engine::Sqlite, 3, &rebuild)), expected);
    }
}
