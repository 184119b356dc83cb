use super::{Cluster, Grouping, PlanContext, Planned, free_name, has_stem, stem};
use crate::sample::{self, file};
use crate::{Basis, Concern, Problem, concerns};
use lockstep_core::change::Status;
use lockstep_core::footprint::{Footprint, Object};
use lockstep_core::schema::{Column, Schema, Size, Table};
use lockstep_core::{Engine, Version};
use lockstep_planner::Target;
use lockstep_proto::view::{self, ChangeSummary};

const OPAQUE: &str = "-- lockstep: opaque\n-- lockstep: revert SELECT 2\nSELECT 1";

const BY_HAND: &str = "engine = 'sqlite'\n[[step]]\nname = 'a'\nphase = 'expand'\n";

fn plan(context: &PlanContext, path: &str, text: &str) -> Planned {
    context.plan(&[file(path, text)], Grouping::ByFile)
}

fn offline(engine: Option<Engine>) -> PlanContext {
    PlanContext::offline(engine, None, None).unwrap()
}

fn of_cluster(catalog: view::Catalog, changes: Vec<ChangeSummary>) -> PlanContext {
    PlanContext::of_cluster(Cluster { catalog: Some(catalog), ..sample::cluster(changes) })
}

fn found() -> view::Catalog {
    let tables = ["users", "empty"].map(|name| (name.to_owned(), Table::default()));
    let size = |rows| Size { rows, bytes: None };
    view::Catalog {
        node_name: "shard-a".to_owned(),
        engine: Engine::Sqlite,
        engine_version: 3,
        version: Version(7),
        schema: Schema { tables: tables.into(), objects: [].into() },
        sizes: [("users".to_owned(), size(5)), ("empty".to_owned(), size(0))].into(),
        silences_triggers: false,
        acts_for_owner: false,
        mysql: Default::default(),
        ignored: Vec::new(),
        facts: Default::default(),
        rails_selects_all: Vec::new(),
    }
}

#[test]
fn a_plan_names_the_tables_that_it_alters_and_rails_selects_whole() {
    let context = of_cluster(view::Catalog { rails_selects_all: vec!["users".to_owned()], ..found() }, Vec::new());
    for (sql, is_named) in [
        ("ALTER TABLE users ADD COLUMN mail text", true),
        (OPAQUE, true),
        ("ALTER TABLE empty ADD COLUMN mail text", false),
        ("CREATE INDEX constant ON users ((1))", false),
    ] {
        let plan = plan(&context, "0002_next.sql", sql).unwrap().remove(0);
        assert_eq!(plan.cluster.as_ref().unwrap().rails_selects_all == ["users"], is_named, "{sql}");
    }
}

#[test]
fn what_the_database_tells_of_sizes_is_known() {
    let context = of_cluster(found(), Vec::new());
    assert_eq!(context.catalog.rows("users"), Some(5));
    assert_eq!(context.catalog.rows("empty"), Some(0));
    assert!(context.catalog.is_complete);
}

#[test]
fn what_changes_on_their_way_will_make_is_not_known() {
    let of = |writes| Some(Footprint::of([writes].into(), [].into()));
    let is_complete = |footprint| {
        let change = ChangeSummary { footprint, ..sample::summary("0001_a", Status::Running) };
        of_cluster(found(), vec![change]).catalog.is_complete
    };
    assert!(is_complete(of(Object::part("column", "users", "mail"))));
    assert!(!is_complete(of(Object::whole("table", "orders"))));
    assert!(!is_complete(None));
}

#[test]
fn sql_needs_an_engine_and_a_plan_file_has_one() {
    let rejection = plan(&offline(None), "a.sql", OPAQUE).unwrap_err();
    assert_eq!(rejection.problem, Problem::InvalidFiles);
    assert!(rejection.message.contains("Say --engine"), "{rejection:?}");
    let plans = plan(&offline(None), "a.toml", BY_HAND).unwrap();
    assert_eq!((plans[0].basis.clone(), plans[0].engine_version), (Basis::ByHand, None));
    let rejection = plan(&offline(Some(Engine::Postgres)), "a.toml", BY_HAND).unwrap_err();
    assert_eq!(rejection.message, "a.toml: it is for sqlite, not for postgres");
}

#[test]
fn a_refusal_names_the_file() {
    let rejection = plan(&offline(Some(Engine::Postgres)), "0001_a.sql", "VACUUM FULL users").unwrap_err();
    assert_eq!(rejection.problem, Problem::Refused);
    assert!(rejection.message.starts_with("0001_a.sql: line 1: "), "{rejection:?}");
}

/// `0001_r1`, which renames a column, in the middle of its work: with its trigger, and not all tables known.
fn while_renaming(status: Status) -> PlanContext {
    let mut found = found();
    let users = found.schema.tables.get_mut("users").unwrap();
    let column = |name: &str| Column {
        name: name.to_owned(),
        data_type: "text".to_owned(),
        nullable: true,
        default: None,
        generated: None,
        options: Vec::new(),
    };
    users.columns = ["name", "name1"].map(column).to_vec();
    users.triggers.insert("lockstep_back_update_users_1234".to_owned(), "create trigger".to_owned());
    let mut context = of_cluster(found, vec![sample::summary("0001_r1", Status::Running)]);
    context.cluster.as_mut().unwrap().changes[0].status = status;
    context
}

#[test]
fn a_change_that_is_half_way_is_waited_for_and_its_triggers_are_left_alone() {
    let rename = "ALTER TABLE users RENAME COLUMN name1 TO name2";
    let rejection = plan(&while_renaming(Status::Running), "0002_r2.sql", rename).unwrap_err();
    assert_eq!(rejection.problem, Problem::UnfinishedChange);
    assert!(rejection.message.ends_with("wait until change 0001_r1 has settled"), "{rejection:?}");
    assert!(rejection.hints[0].ends_with("lockstep change wait 0001_r1 --for settled"), "{rejection:?}");
    let rejection = plan(&while_renaming(Status::Cancelled), "0002_r2.sql", rename).unwrap_err();
    assert_eq!(rejection.hints, ["lockstep change rollback 0001_r1 --reason ..."]);
    // What can never be planned is no reason to wait.
    let never = "ALTER TABLE users ADD COLUMN at text UNIQUE";
    let rejection = plan(&while_renaming(Status::Running), "0002_r2.sql", never).unwrap_err();
    assert_eq!(rejection.problem, Problem::Refused);
    assert!(matches!(&rejection.hints[..], [only] if only.ends_with("--as-written")), "{rejection:?}");
}

#[test]
fn what_a_change_on_its_way_may_still_do_is_waited_for_as_well() {
    let rejection = plan(&while_partitioned(), "0003_i.sql", "CREATE INDEX by_name ON events (name)").unwrap_err();
    assert_eq!((rejection.problem, rejection.hints.len()), (Problem::UnfinishedChange, 3), "{rejection:?}");
    // It may be about to drop or rename that table.
    let rejection = plan(&while_partitioned(), "0003_e.sql", "CREATE TABLE events (id int)").unwrap_err();
    assert!(rejection.message.contains("already exists"), "{rejection:?}");
    assert_eq!((rejection.problem, rejection.hints.len()), (Problem::Refused, 1), "{rejection:?}");
}

/// PostgreSQL, with a table of partitions.
fn while_partitioned() -> PlanContext {
    let mut context = while_renaming(Status::Running);
    context.target = Some(Target { engine: Engine::Postgres, version: 15 });
    let mut events = context.catalog.schema.tables["users"].clone();
    events.options.insert("partition by".to_owned(), "RANGE (name)".to_owned());
    context.catalog.schema.tables.insert("public.events".to_owned(), events);
    context
}

#[test]
fn a_revert_that_was_written_by_hand_needs_a_decision() {
    let concerns = |sql: &str| concerns(&plan(&offline(Some(Engine::Postgres)), "0010_n.sql", sql).unwrap(), &[]);
    let create = "CREATE TABLE n (id int PRIMARY KEY);";
    assert_eq!(concerns(create), []);
    let reverted = format!("-- lockstep: revert DROP TABLE users CASCADE\n{create}");
    assert_eq!(concerns(&reverted), [Concern::RevertsByHand(1)]);
}

#[test]
fn an_upgrade_is_named_after_its_last_file() {
    let taken = ["upgrade-b", "upgrade-b-2"].map(|name| sample::summary(name, Status::Settled));
    let name = |file: &str| free_name(&stem("upgrade", file), &taken);
    assert_eq!([name("a"), name("b")], ["upgrade-a", "upgrade-b-3"]);
    assert!(name(&"a".repeat(200)).len() <= 200);
}

#[test]
fn the_adoption_of_a_file_with_a_longer_name_does_not_count() {
    let names = ["adopt-1_a", "adopt-1_a-2", "adopt-1_ab", "adopt-1_a2", "adopt-1_a-b", "adopt-1_ab-2"];
    let own = Vec::from_iter(names.into_iter().filter(|name| has_stem(name, &stem("adopt", "1_a"))));
    assert_eq!(own, ["adopt-1_a", "adopt-1_a-2"]);
}

#[test]
fn changes_of_one_name_are_noticed() {
    let context = PlanContext::of_cluster(sample::cluster(vec![sample::summary("a", Status::Running)]));
    assert!(!plan(&context, "a.toml", BY_HAND).unwrap()[0].cluster.as_ref().unwrap().is_name_free);
}

#[test]
fn only_additions_to_tables_that_were_read_are_planned_on_a_kept_catalog() {
    let schema = "CREATE TABLE users (id int PRIMARY KEY, name text); CREATE INDEX by_name ON users (name);
        CREATE TABLE unread (id int PRIMARY KEY)";
    let schema = PlanContext::offline(Some(Engine::Postgres), None, Some(("schema.sql", schema))).unwrap();
    let kept = view::Catalog {
        engine: Engine::Postgres,
        engine_version: 15,
        schema: schema.catalog.schema,
        sizes: [("public.users".to_owned(), Size { rows: 100_000, bytes: None })].into(),
        ignored: vec!["*scratch".to_owned()],
        ..found()
    };
    let context = of_cluster(kept, Vec::new());
    for (sql, is_certain) in [
        ("ALTER TABLE users ADD mail text", true),
        ("ALTER TABLE users ADD code text; CREATE UNIQUE INDEX by_code ON users (code)", true),
        ("CREATE TABLE notes (id serial PRIMARY KEY, author int REFERENCES users)", true),
        ("ALTER TABLE users ADD other int REFERENCES unread", false),
        ("ALTER TABLE users ADD score float DEFAULT random()", false),
        ("ALTER TABLE users DROP name", false),
        ("CREATE TABLE IF NOT EXISTS scratch (id int)", false),
        ("DROP INDEX by_name", false),
        ("DROP INDEX IF EXISTS made_by_hand", false),
        ("INSERT INTO users (id) VALUES (1)", false),
        (OPAQUE, false),
    ] {
        let files = [file("1_next.sql", sql)];
        context.plan(&files, Grouping::Upgrade).unwrap();
        assert_eq!(context.plan_additions(&files, Grouping::Upgrade).is_some(), is_certain, "{sql}");
    }
}
