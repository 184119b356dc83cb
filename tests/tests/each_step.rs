//! The rehearsal finds harm between the steps, and in writes that stay until the end.

use lockstep_core::comparison::{Comparison, Effect, Release};
use lockstep_core::rehearsal::Change;
use lockstep_core::step::{Action, Phase};
use lockstep_core::upgrade::steps_before_deployment;
use lockstep_core::{Engine, Step};
use lockstep_planner::source::{self, File};
use lockstep_planner::{Catalog, Plan, Target, plan_upgrade};
use lockstep_rehearsal::Options;
use lockstep_rehearsal::local_mysql::chosen;
use lockstep_tests::golden::{Golden, Ground, REHEARSAL, Stand};
use std::time::Duration;

/// Steps as a faulty rule would plan them. Statements are separated by `;;`, and a step's revert follows `<>`.
#[derive(Clone, Copy)]
struct Faulty {
    before: &'static str,
    files: &'static str,
    prepare: &'static [&'static str],
    finish: &'static [&'static str],
}

type Expected = (Release, Effect, &'static str);

fn statements(sql: &str) -> Vec<String> {
    sql.split(";;").map(|one| one.trim().to_owned()).filter(|one| !one.is_empty()).collect()
}

impl Faulty {
    fn change(self) -> Change {
        let action = |sql: &str| match statements(sql) {
            statements if statements.is_empty() => Action::Nothing,
            statements => Action::Statements { statements, transactional: false },
        };
        let step = |(at, sql): (usize, &&str)| {
            let (forward, revert) = sql.split_once("<>").map_or((*sql, None), |(sql, revert)| (sql, Some(revert)));
            let phase = if at < self.prepare.len() { Phase::Expand } else { Phase::Contract };
            Step::new((at + 1).to_string(), phase, action(forward), revert.map(action))
        };
        let steps = self.prepare.iter().chain(self.finish).enumerate().map(step).collect();
        let meeting_point = Some(self.prepare.len());
        Change { name: "faulty".to_owned(), steps, statements: statements(self.files), meeting_point }
    }

    async fn compared(self, ground: &Ground, name: &str) -> Comparison {
        let outcome = ground.rehearse(&stand(ground, name, self.before).await, self.change()).await.unwrap();
        outcome.comparison.unwrap_or_else(|| panic!("{name}: {:?}", outcome.findings))
    }

    async fn is_found(self, ground: &Ground, name: &str, expected: Expected) {
        assert_has(name, &self.compared(ground, name).await, expected);
    }
}

async fn stand(ground: &Ground, name: &str, before: &str) -> Stand {
    Golden::of(name, before, "CREATE TABLE unused (id int PRIMARY KEY);").stand(ground, name).await.unwrap().0
}

fn assert_has(name: &str, found: &Comparison, (release, effect, text): Expected) {
    let mut fitting = found.differences.iter().filter(|one| (one.release, one.effect) == (release, effect));
    assert!(fitting.any(|one| one.to_string().contains(text)), "{name}: {found:#?}");
}

/// Plans a file as an upgrade, and rehearses the planner's own steps.
async fn rehearsed(ground: &Ground, name: &str, case: [&str; 2]) -> (Plan, Comparison) {
    rehearsed_with(ground, name, case, |step| step).await
}

/// The same with a `fault` in each step.
async fn rehearsed_with(
    ground: &Ground,
    name: &str,
    [before, sql]: [&str; 2],
    fault: fn(Step) -> Step,
) -> (Plan, Comparison) {
    let stand = stand(ground, name, before).await;
    let file = File { shown: "1.sql".to_owned(), path: "1_file.sql".to_owned(), text: sql.to_owned() };
    let (schema, facts) = stand.database().schema_with_facts().await.unwrap();
    let mut catalog = Catalog::of(schema, Default::default()).with_facts(facts);
    let changes = source::folder("migrations", vec![file]).unwrap();
    let version = stand.database().sizes(None).await.unwrap().engine_version;
    let target = Target { engine: stand.database().engine(), version };
    let plan = plan_upgrade(target, name, &changes, &mut catalog).unwrap();
    assert!(plan.gaps.is_empty(), "{name}: {:?}", plan.gaps);

    let (steps, statements) =
        (Vec::from_iter(plan.change.steps.iter().cloned().map(fault)), plan.plain_statements());
    let meeting_point = Some(steps_before_deployment(&steps));
    let outcome =
        ground.rehearse(&stand, Change { name: name.to_owned(), steps, statements, meeting_point }).await;
    let outcome = outcome.unwrap();
    (plan, outcome.comparison.unwrap_or_else(|| panic!("{name}: {:?}", outcome.findings)))
}

/// The rehearsal tries the tables, and finds nothing that the plan does not name.
async fn passes(ground: &Ground, name: &str, case: [&str; 2]) {
    let (plan, found) = rehearsed(ground, name, case).await;
    let unannounced = Vec::from_iter(found.differences.iter().filter(|one| !plan.announces(one)));
    assert!(found.tables > 0 && unannounced.is_empty(), "{name}: {unannounced:#?} {:?}", found.not_tried);
}

/// The rehearsal finds the harm in the planner's own steps. It stops the plan, unless the `hazard` of this code names it.
async fn is_not_unasked(ground: &Ground, name: &str, case: [&str; 2], harm: Expected, hazard: Option<&str>) {
    let (plan, found) = rehearsed(ground, name, case).await;
    assert_has(name, &found, harm);

    let unannounced = Vec::from_iter(found.differences.iter().filter(|one| !plan.announces(one)));
    let mut hazards = plan.statements.iter().flat_map(|statement| &statement.hazards);
    match hazard {
        Some(code) => {
            assert!(unannounced.is_empty() && hazards.any(|one| one.code() == code), "{name}: {unannounced:#?}")
        }
        None => assert!(unannounced.iter().any(|one| one.effect == harm.1), "{name}: {found:#?}"),
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn harm_between_steps_is_found_on_postgres() {
    let ground = &Ground::ready(Target { engine: Engine::Postgres, version: 15 }).await;
    let add = Faulty {
        before: "CREATE TABLE t (id int PRIMARY KEY, a int NOT NULL, b int, CONSTRAINT odd CHECK (a != b * b + 1000));",
        files: "ALTER TABLE t ADD c int",
        prepare: &[],
        finish: &[],
    };

    let prepare = &["ALTER TABLE t ADD c int ;; ALTER TABLE t RENAME a TO x", "ALTER TABLE t RENAME x TO a"];
    Faulty { prepare, ..add }.is_found(ground, "passing", (Release::Old, Effect::Fails, "after step `1`")).await;

    let prepare = &[
        "ALTER TABLE t ADD c int <> ALTER TABLE t DROP c ;; ALTER TABLE t DROP CONSTRAINT back",
        "SELECT FROM t <> ALTER TABLE t ADD CONSTRAINT back CHECK (false) NOT VALID",
    ];
    let expected = (Release::Old, Effect::Fails, "after the revert of step `2`");
    Faulty { prepare, ..add }.is_found(ground, "reverted", expected).await;

    let prepare = &[
        "ALTER TABLE t ADD c int, DROP CONSTRAINT odd",
        "ALTER TABLE t ADD CONSTRAINT odd CHECK (a != b * b + 1000)",
    ];
    Faulty { prepare, ..add }.is_found(ground, "check", (Release::Both, Effect::Definition, "1000")).await;

    // The table of the trigger is in neither the files nor the steps.
    let case = Faulty {
        before: "CREATE TABLE log (n int); CREATE TABLE t (id int PRIMARY KEY);
            CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM n FROM log; RETURN NEW; END $$;
            CREATE TRIGGER notes BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION note();",
        files: "ALTER TABLE log ADD m int",
        prepare: &["ALTER TABLE log ADD m int"],
        finish: &["ALTER TABLE log RENAME n TO x", "ALTER TABLE log RENAME x TO n"],
    };
    case.is_found(
        ground,
        "dependent",
        (Release::New, Effect::Fails, "after step `2`. Details: statement: INSERT INTO public.t "),
    )
    .await;

    let firm = [
        "CREATE TABLE firm (id int PRIMARY KEY); CREATE TABLE link (id int PRIMARY KEY, firm_id int);
        CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM FROM firm WHERE id = NEW.firm_id; RETURN NEW; END $$;
        CREATE TRIGGER f BEFORE INSERT ON link FOR EACH ROW EXECUTE FUNCTION f();",
        "ALTER TABLE firm RENAME TO biz; ALTER TABLE link RENAME firm_id TO biz_id;
        CREATE OR REPLACE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM FROM biz WHERE id = NEW.biz_id; RETURN NEW; END $$;",
    ];
    passes(ground, "function", firm).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn lost_writes_are_found_on_postgres() {
    let ground = &Ground::ready(Target { engine: Engine::Postgres, version: 15 }).await;
    let refill = Faulty {
        before: "CREATE TABLE cards (id int PRIMARY KEY, done boolean NOT NULL DEFAULT false, changed date NOT NULL);",
        files: "ALTER TABLE cards ADD archived date ;; UPDATE cards SET archived = changed WHERE done ;; ALTER TABLE cards DROP done",
        prepare: &["ALTER TABLE cards ADD archived date", "UPDATE cards SET archived = changed WHERE done"],
        finish: &[
            "UPDATE cards SET archived = changed WHERE archived IS NULL AND done",
            "ALTER TABLE cards DROP done",
        ],
    };
    refill.is_found(ground, "refill", (Release::New, Effect::WriteLost, "expected: archived = NULL")).await;

    let copy = Faulty {
        before: "CREATE TABLE t (id int PRIMARY KEY, a int);",
        files: "ALTER TABLE t ADD b int",
        prepare: &[
            "CREATE TABLE next (LIKE t INCLUDING ALL, b int) ;; INSERT INTO next SELECT * FROM t",
            "DROP TABLE t ;; ALTER TABLE next RENAME TO t ;; ALTER INDEX next_pkey RENAME TO t_pkey",
        ],
        finish: &[],
    };
    copy.is_found(ground, "copy", (Release::Old, Effect::WriteLost, "rows")).await;

    let cut = Faulty {
        before: "CREATE TABLE t (id int PRIMARY KEY, a varchar(9));",
        files: "ALTER TABLE t ALTER a TYPE varchar(30)",
        prepare: &["ALTER TABLE t ALTER a TYPE varchar(30)"],
        finish: &["UPDATE t SET a = a::varchar(9)"],
    };
    cut.is_found(ground, "cut", (Release::New, Effect::WriteLost, "actual: a = '111111111'")).await;

    let defaults = Faulty {
        before: "CREATE TABLE t (id int PRIMARY KEY, a int);",
        files: "ALTER TABLE t ADD b int DEFAULT 1 ;; ALTER TABLE t ALTER b DROP DEFAULT",
        prepare: &[
            "ALTER TABLE t ADD b int DEFAULT 1 ;; ALTER TABLE t ALTER b DROP DEFAULT",
            "UPDATE t SET a = a",
        ],
        finish: &[],
    };
    let outcome = ground.rehearse(&stand(ground, "defaults", defaults.before).await, defaults.change()).await;
    assert_eq!(outcome.unwrap().comparison.unwrap().differences, [], "a late row may get the final default");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rebuild_that_deletes_children_is_found_on_sqlite() {
    let ground = &Ground::ready(Target { engine: Engine::Sqlite, version: 3 }).await;
    let case = Faulty {
        before: "CREATE TABLE p (id integer PRIMARY KEY);
            CREATE TABLE c (id integer PRIMARY KEY, p_id integer REFERENCES p (id) ON DELETE CASCADE);",
        files: "ALTER TABLE p ADD a integer",
        prepare: &[
            "CREATE TABLE next (id integer PRIMARY KEY, a integer) ;; INSERT INTO next (id) SELECT id FROM p ;;
            DROP TABLE p ;; ALTER TABLE next RENAME TO p ;; UPDATE \"c\" SET p_id = NULL",
        ],
        finish: &[],
    };
    case.is_found(ground, "children", (Release::Old, Effect::ReadsDiffer, "p_id")).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn known_harms_are_stopped_or_asked_on_mariadb_or_mysql() {
    let ground = &Ground::ready(Target { engine: chosen(), version: 0 }).await;
    let late_key = [
        "CREATE TABLE h (id int PRIMARY KEY, name varchar(40) NOT NULL, n int) CHARSET utf8mb4;",
        "-- lockstep: compatible\nALTER TABLE h MODIFY name varchar(191) NOT NULL, ADD UNIQUE u (name);",
    ];
    is_not_unasked(ground, "late_key", late_key, (Release::New, Effect::Accepts, "Duplicate entry"), None).await;

    let family = "CREATE TABLE p (id int PRIMARY KEY);
        CREATE TABLE c (id int PRIMARY KEY, a int, CONSTRAINT fk FOREIGN KEY (a) REFERENCES p (id) ON DELETE CASCADE);";
    let orphan = (Release::Both, Effect::Accepts, "a foreign key constraint fails");
    let renamed =
        "ALTER TABLE c DROP FOREIGN KEY fk; ALTER TABLE c DROP INDEX fk; ALTER TABLE c RENAME COLUMN a TO b;
        ALTER TABLE c ADD CONSTRAINT fk2 FOREIGN KEY (b) REFERENCES p (id) ON DELETE CASCADE;";
    passes(ground, "renamed", [family, renamed]).await;

    let widened = "ALTER TABLE c DROP FOREIGN KEY fk; ALTER TABLE p MODIFY id bigint NOT NULL; ALTER TABLE c MODIFY a bigint;
        ALTER TABLE c ADD CONSTRAINT fk2 FOREIGN KEY (a) REFERENCES p (id) ON DELETE CASCADE;";
    is_not_unasked(ground, "widened", [family, widened], orphan, Some("key_gap")).await;

    let nullable = ["CREATE TABLE t (id int PRIMARY KEY, k text NOT NULL);", "ALTER TABLE t CHANGE k j text;"];
    is_not_unasked(ground, "nullable", nullable, (Release::New, Effect::Fails, "INSERT INTO"), None).await;

    let late_swap = Faulty {
        before: "CREATE TABLE t (id int PRIMARY KEY, a varchar(20)) CHARSET latin1;",
        files: "ALTER TABLE t CONVERT TO CHARACTER SET utf8mb4",
        prepare: &[],
        finish: &["ALTER TABLE t CONVERT TO CHARACTER SET utf8mb4"],
    };
    late_swap.is_found(ground, "late_swap", (Release::New, Effect::Fails, "Incorrect string value")).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_late_default_is_stopped_on_postgres() {
    let ground = &Ground::ready(Target { engine: Engine::Postgres, version: 15 }).await;
    let before = "CREATE TABLE t (id int PRIMARY KEY, c int NOT NULL DEFAULT 1, d int);";
    let widen = "ALTER TABLE t ALTER c TYPE bigint; ALTER TABLE t ALTER c SET DEFAULT 1000000;";
    is_not_unasked(ground, "other", [before, widen], (Release::New, Effect::Definition, "default of c"), None)
        .await;
    let widen = "ALTER TABLE t ALTER d TYPE bigint, ALTER d SET DEFAULT 3000000000;";
    is_not_unasked(ground, "first", [before, widen], (Release::New, Effect::Definition, "default of d"), None)
        .await;

    // The old type holds these.
    passes(ground, "next", [before, "ALTER TABLE t ALTER c TYPE bigint; ALTER TABLE t ALTER c SET DEFAULT 7;"])
        .await;
    passes(ground, "same", [before, "ALTER TABLE t ALTER d TYPE bigint, ALTER d SET DEFAULT 7;"]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_late_default_or_length_is_stopped_on_mariadb_or_mysql() {
    let ground = &Ground::ready(Target { engine: chosen(), version: 0 }).await;
    let before = "CREATE TABLE t (id int PRIMARY KEY, c decimal(8,2) NOT NULL DEFAULT 1);";
    passes(ground, "fitting", [before, "ALTER TABLE t MODIFY c decimal(12,2) NOT NULL DEFAULT 7;"]).await;
    let widen = [before, "ALTER TABLE t MODIFY c decimal(12,2) NOT NULL DEFAULT 7000000;"];
    is_not_unasked(ground, "other", widen, (Release::New, Effect::Definition, "default of c"), None).await;

    // MySQL makes the columns longer under the key. MariaDB cannot, and the plan says so.
    let in_place = [
        "CREATE TABLE p (code varchar(2) PRIMARY KEY);
        CREATE TABLE c (id int PRIMARY KEY, code varchar(2), CONSTRAINT fk FOREIGN KEY (code) REFERENCES p (code));",
        "ALTER TABLE c DROP FOREIGN KEY fk; ALTER TABLE p MODIFY code varchar(8) NOT NULL; ALTER TABLE c MODIFY code varchar(8);
        ALTER TABLE c ADD CONSTRAINT fk FOREIGN KEY (code) REFERENCES p (code);",
    ];
    let (plan, found) = rehearsed(ground, "in_place", in_place).await;
    let is_key_absent = found.differences.iter().any(|one| one.effect == Effect::Accepts);
    assert_eq!(is_key_absent, chosen() == Engine::Mariadb, "{found:#?}");
    assert!(found.differences.iter().all(|one| plan.announces(one)), "{found:#?}");

    let longer = [
        "CREATE TABLE p (code varchar(40) PRIMARY KEY) CHARSET utf8mb4;
        CREATE TABLE c (id int PRIMARY KEY, code varchar(40), CONSTRAINT fk FOREIGN KEY (code) REFERENCES p (code)) CHARSET utf8mb4;",
        "ALTER TABLE c DROP FOREIGN KEY fk; ALTER TABLE p MODIFY code varchar(100) NOT NULL; ALTER TABLE c MODIFY code varchar(100);
        ALTER TABLE c ADD CONSTRAINT fk FOREIGN KEY (code) REFERENCES p (code);",
    ];
    is_not_unasked(ground, "longer", longer, (Release::New, Effect::Fails, "Data too long"), None).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sequence_does_not_reach_the_generated_keys() {
    let ground = &Ground::ready(Target { engine: Engine::Postgres, version: 15 }).await;
    let indexes = String::from_iter((0..60).map(|number| format!("CREATE INDEX i{number} ON t (a);")));
    passes(ground, "indexes", ["CREATE TABLE t (id serial PRIMARY KEY, a int);", &indexes]).await;

    let recipe = [
        "CREATE TABLE users (id serial PRIMARY KEY);
        CREATE TABLE orders (id serial PRIMARY KEY, user_id int NOT NULL REFERENCES users);
        CREATE TABLE notes (id int GENERATED BY DEFAULT AS IDENTITY PRIMARY KEY, user_id int REFERENCES users);",
        "ALTER TABLE orders ALTER user_id TYPE bigint; ALTER TABLE notes ALTER user_id TYPE bigint;
        ALTER TABLE users ALTER id TYPE bigint; ALTER SEQUENCE users_id_seq AS bigint;",
    ];
    passes(ground, "recipe", recipe).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn materialized_views_are_populated_as_on_the_node() {
    let ground = &Ground::ready(Target { engine: Engine::Postgres, version: 15 }).await;
    let before = "CREATE TABLE t (id int PRIMARY KEY, a int);
        CREATE MATERIALIZED VIEW m AS SELECT id, a FROM t; CREATE UNIQUE INDEX ON m (id);
        CREATE MATERIALIZED VIEW a_total AS SELECT count(*) AS n FROM m; CREATE VIEW v AS SELECT n FROM a_total;";
    for (name, sql) in [
        ("refresh", "ALTER TABLE t ADD b int; REFRESH MATERIALIZED VIEW m;"),
        ("view", "ALTER TABLE t ADD b int; CREATE MATERIALIZED VIEW w AS SELECT id FROM m;"),
        ("table", "ALTER TABLE t ADD b int; CREATE TABLE u AS SELECT n FROM v;"),
    ] {
        passes(ground, name, [before, sql]).await;
    }

    let empty = Faulty {
        before: "CREATE MATERIALIZED VIEW m AS SELECT 1 AS id WITH NO DATA;",
        files: "",
        prepare: &["CREATE TABLE u AS SELECT id FROM m"],
        finish: &[],
    };
    let outcome = ground.rehearse(&stand(ground, "empty", empty.before).await, empty.change()).await.unwrap();
    assert!(format!("{:?}", outcome.findings).contains("has not been populated"), "{:?}", outcome.findings);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_value_is_not_forbidden_by_the_rows_that_the_files_insert_with_it() {
    let ground = &Ground::ready(Target { engine: Engine::Postgres, version: 15 }).await;
    const COPY: &str = "INSERT INTO t SELECT -id, owner, 'b' FROM t";
    let label = Faulty {
        before: "CREATE TYPE kind AS ENUM ('a');
            CREATE TABLE t (id int PRIMARY KEY, owner int NOT NULL, kind kind NOT NULL, UNIQUE (owner, kind));",
        files: "ALTER TYPE kind ADD VALUE 'b' ;; INSERT INTO t SELECT -id, owner, 'b' FROM t",
        prepare: &["ALTER TYPE kind ADD VALUE 'b'", COPY],
        finish: &[],
    };
    let check = Faulty {
        before: "CREATE TABLE t (id int PRIMARY KEY, owner int NOT NULL, kind text NOT NULL, UNIQUE (owner, kind),
            CONSTRAINT known CHECK (kind IN ('a')));",
        files: "ALTER TABLE t DROP CONSTRAINT known, ADD CONSTRAINT known CHECK (kind IN ('a', 'b')) ;;
            INSERT INTO t SELECT -id, owner, 'b' FROM t",
        prepare: &["ALTER TABLE t DROP CONSTRAINT known, ADD CONSTRAINT known CHECK (kind IN ('a', 'b'))", COPY],
        finish: &[],
    };
    for (name, case) in [("label", label), ("check", check)] {
        let found = case.compared(ground, name).await;
        let is_accepted = found.differences.iter().any(|one| one.effect == Effect::Accepts);
        assert!(found.tables == 1 && !is_accepted, "{name}: {found:#?}");
    }

    let unchecked = Faulty {
        before: "CREATE TABLE t (id int PRIMARY KEY, a int UNIQUE, CONSTRAINT positive CHECK (a > 0));",
        files: "ALTER TABLE t ADD b int, ALTER a SET DEFAULT 5",
        prepare: &[
            "ALTER TABLE t ADD b int, ALTER a SET DEFAULT 5, DROP CONSTRAINT positive",
            "ALTER TABLE t ADD CONSTRAINT positive CHECK (a > 0)",
        ],
        finish: &[],
    };
    unchecked.is_found(ground, "unchecked", (Release::Both, Effect::Accepts, "positive")).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_slow_rehearsal_names_the_steps_that_it_leaves_out() {
    let ground = &Ground::ready(Target { engine: Engine::Postgres, version: 15 }).await;
    let case = Faulty {
        before: "CREATE TABLE t (id int PRIMARY KEY, a int);",
        files: "ALTER TABLE t ADD b int",
        // Only a copy with rows is slow.
        prepare: &["SELECT pg_sleep(30) FROM t LIMIT 1", "ALTER TABLE t ADD b int DEFAULT 1"],
        finish: &["ALTER TABLE t ALTER b DROP DEFAULT"],
    };
    let options = Options { duration_max: Duration::from_secs(90), ..REHEARSAL };
    let stand = stand(ground, "slow", case.before).await;
    let found = lockstep_rehearsal::rehearse(stand.database(), &[case.change()], options)
        .await
        .unwrap()
        .comparison
        .unwrap();
    let left_out = "the releases between some steps, because the rehearsal reached its time limit. \
        Details: after step `1` and 1 more, up to step `3`";
    assert_eq!(found.not_tried, [left_out]);
    assert_has("slow", &found, (Release::New, Effect::ReadsDiffer, "b = "));
}

#[tokio::test(flavor = "multi_thread")]
async fn lost_writes_are_found_among_late_rows() {
    let ground = &Ground::ready(Target { engine: Engine::Sqlite, version: 3 }).await;
    let case = ["CREATE TABLE t (id int NOT NULL PRIMARY KEY, state text);", "UPDATE t SET state = 'new';"];
    passes(ground, "late", case).await;

    let finds_none = |step: Step| match step.name.starts_with("look for late rows") {
        true => Step { forward: Action::Nothing, ..step },
        false => step,
    };
    let (plan, found) = rehearsed_with(ground, "missed", case, finds_none).await;
    assert!(
        found.differences.iter().any(|one| one.effect == Effect::WriteLost && !plan.announces(one)),
        "{found:#?}"
    );
}
