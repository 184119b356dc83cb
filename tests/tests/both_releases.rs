//! The rehearsal alone finds what harms a release: these steps are written by hand, as a faulty rule would plan them.

use lockstep_core::comparison::{Comparison, Effect, Release};
use lockstep_core::rehearsal::{Change, Outcome};
use lockstep_core::step::{Action, Phase};
use lockstep_core::upgrade::steps_before_deployment;
use lockstep_core::{Engine, Step};
use lockstep_planner::Target;
use lockstep_rehearsal::local_mysql::chosen;
use lockstep_tests::golden::{Golden, Ground};

struct Case {
    before: &'static str,
    files: &'static [&'static str],
    /// What runs before the deployment.
    steps: &'static [&'static str],
}

async fn compare(ground: &Ground, name: &str, case: &Case) -> Comparison {
    let golden = Golden::of(name, case.before, "CREATE TABLE unused (id int PRIMARY KEY);");
    let (stand, _) = golden.stand(ground, name).await.unwrap();
    let step = |(number, sql): (usize, &&str)| {
        let forward = Action::Statements { statements: vec![(*sql).to_owned()], transactional: false };
        Step::new(format!("step {number}"), Phase::Expand, forward, None)
    };
    let steps = Vec::from_iter(case.steps.iter().enumerate().map(step));
    let statements = case.files.iter().map(|sql| (*sql).to_owned()).collect();
    let change = Change { name: name.to_owned(), meeting_point: Some(steps.len()), steps, statements };
    let outcome = ground.rehearse(&stand, change).await.unwrap();
    outcome.comparison.unwrap_or_else(|| panic!("{name}: {:?}", outcome.findings))
}

/// Rehearses the planner's own steps.
async fn rehearse_plan(ground: &Ground, name: &str, before: &str, sql: &str) -> anyhow::Result<Outcome> {
    let (stand, plan) = Golden::of(name, before, sql).stand(ground, name).await.unwrap();
    let (statements, steps) = (plan.plain_statements(), plan.change.steps);
    let meeting_point = Some(steps_before_deployment(&steps));
    ground.rehearse(&stand, Change { name: name.to_owned(), meeting_point, steps, statements }).await
}

async fn finds(ground: &Ground, name: &str, case: Case, (release, effect, text): (Release, Effect, &str)) {
    let found = compare(ground, name, &case).await;
    let mut fitting = found.differences.iter().filter(|one| (one.release, one.effect) == (release, effect));
    assert!(fitting.any(|one| one.to_string().contains(text)), "{name}: {found:#?}");
    // Where the steps are the files, only the old release can notice anything at the meeting point.
    let plain = compare(ground, &format!("{name}_plain"), &Case { steps: case.files, ..case }).await;
    let mut at_meeting_point = plain.differences.iter().filter(|one| one.after_step.is_none());
    assert!(at_meeting_point.all(|one| one.release == Release::Old), "{name}: {plain:#?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn harm_is_found_on_postgres() {
    let ground = &Ground::ready(Target { engine: Engine::Postgres, version: 15 }).await;
    let users =
        "CREATE TABLE users (id serial PRIMARY KEY, prefs jsonb NOT NULL, at timestamptz NOT NULL DEFAULT now());";

    const VERIFIED: [&str; 4] = [
        "ALTER TABLE users ADD verified boolean NOT NULL DEFAULT false",
        "UPDATE users SET verified = true",
        "CREATE FUNCTION fill() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.verified := true; RETURN NEW; END $$",
        "CREATE TRIGGER fill BEFORE INSERT ON users FOR EACH ROW EXECUTE FUNCTION fill()",
    ];
    let case = Case { before: users, files: &VERIFIED[..2], steps: &VERIFIED };
    finds(
        ground,
        "overwritten",
        case,
        (Release::New, Effect::WritesDiffer, "expected: verified = 'false'; actual: verified = 'true'"),
    )
    .await;

    const THEME: [&str; 4] = [
        "ALTER TABLE users ADD theme text",
        "UPDATE users SET theme = prefs ->> 'theme' WHERE prefs ? 'theme'",
        "CREATE FUNCTION follow() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
            IF NEW.theme = OLD.prefs ->> 'theme' THEN NEW.theme := NEW.prefs ->> 'theme'; END IF; RETURN NEW; END $$",
        "CREATE TRIGGER follow BEFORE UPDATE ON users FOR EACH ROW EXECUTE FUNCTION follow()",
    ];
    let case = Case { before: users, files: &THEME[..2], steps: &THEME };
    finds(ground, "followed", case, (Release::New, Effect::WritesDiffer, "theme = ")).await;

    let case = Case { before: users, files: &["DELETE FROM users"], steps: &["DELETE FROM users"] };
    finds(ground, "deleted", case, (Release::Old, Effect::ReadsDiffer, "expected: 3 rows; actual: 0 rows")).await;

    let case = Case {
        before: "CREATE TABLE t (id int PRIMARY KEY, a int); CREATE VIEW v AS SELECT id, a FROM t;",
        files: &["DROP VIEW v", "ALTER TABLE t DROP a", "CREATE VIEW v AS SELECT id FROM t"],
        steps: &["DROP VIEW v", "CREATE VIEW v AS SELECT id FROM t"],
    };
    finds(ground, "view", case, (Release::Old, Effect::Fails, "column t.a does not exist")).await;

    const KEY: [&str; 2] =
        ["ALTER TABLE tags ADD UNIQUE (space, name)", "ALTER TABLE tags DROP CONSTRAINT tags_name_key"];
    let before = "CREATE TABLE tags (id int PRIMARY KEY, space int NOT NULL, name text NOT NULL UNIQUE);";
    finds(
        ground,
        "key",
        Case { before, files: &KEY, steps: &KEY[..1] },
        (Release::New, Effect::Fails, "tags_name_key"),
    )
    .await;

    let case = Case {
        before: "CREATE TABLE users (id int PRIMARY KEY); GRANT UPDATE ON users TO shop_app;",
        files: &["ALTER TABLE users ADD a int"],
        steps: &["ALTER TABLE users ADD a int", "REVOKE UPDATE ON users FROM shop_app"],
    };
    finds(ground, "right", case, (Release::Old, Effect::Definition, "right of shop_app to UPDATE")).await;

    let case = Case {
        before: "CREATE TABLE teams (id int PRIMARY KEY);
            CREATE TABLE users (id int PRIMARY KEY, team_id int REFERENCES teams ON DELETE CASCADE);",
        files: &["ALTER TABLE users DROP team_id"],
        steps: &[],
    };
    finds(ground, "cascade", case, (Release::New, Effect::WritesDiffer, "DELETE FROM public.teams")).await;

    let case = Case {
        before: "CREATE TABLE t (id int PRIMARY KEY, a int, b int); CREATE VIEW v AS SELECT id, a, b FROM t;",
        files: &["DROP VIEW v", "CREATE VIEW v AS SELECT id, b * 100 AS b FROM t"],
        steps: &[],
    };
    finds(ground, "old_view", case, (Release::New, Effect::ReadsDiffer, "public.v")).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn values_from_changed_definitions_are_found_with_their_cause() {
    let ground = &Ground::ready(Target { engine: Engine::Postgres, version: 15 }).await;
    let before = "CREATE TABLE t (id int PRIMARY KEY, a int DEFAULT 1, b int DEFAULT 1, c int, at timestamptz DEFAULT now());
        CREATE VIEW v AS SELECT id, a, at FROM t;
        CREATE FUNCTION mark() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.c := 1; RETURN NEW; END $$;
        CREATE TRIGGER marks BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION mark();";
    let cases: [(&[&str], &[&str]); 5] = [
        (&["ALTER TABLE t ALTER a SET DEFAULT 2, ALTER b SET DEFAULT 2"], &["a, b", "a", "b"]),
        (&["DROP TRIGGER marks ON t"], &["marks"]),
        (&["CREATE OR REPLACE VIEW v AS SELECT id, a + 1 AS a, at FROM t"], &["public.v"]),
        (
            &[
                "ALTER TABLE t ADD d int",
                "CREATE OR REPLACE FUNCTION mark() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NEW; END $$",
            ],
            &["public.mark()"],
        ),
        (&["INSERT INTO t (id) VALUES (-1)"], &[]),
    ];
    for (number, (files, causes)) in cases.into_iter().enumerate() {
        let found = compare(ground, &format!("redefined_{number}"), &Case { before, files, steps: files }).await;
        assert_eq!(
            Vec::from_iter(found.differences.iter().map(|one| one.redefined.join(", "))),
            causes,
            "{found:#?}"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_old_check_is_found_on_sqlite() {
    let ground = &Ground::ready(Target { engine: Engine::Sqlite, version: 3 }).await;
    let case = Case {
        before: "CREATE TABLE jobs (id integer PRIMARY KEY, state text NOT NULL CHECK (state IN ('a')));",
        files: &[
            "CREATE TABLE new (id integer PRIMARY KEY, state text NOT NULL CHECK (state IN ('a', 'b')))",
            "INSERT INTO new SELECT * FROM jobs",
            "DROP TABLE jobs",
            "ALTER TABLE new RENAME TO jobs",
        ],
        steps: &[],
    };
    finds(ground, "check", case, (Release::New, Effect::Fails, "'b'")).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_absent_foreign_key_is_found_on_mariadb_or_mysql() {
    let ground = &Ground::ready(Target { engine: chosen(), version: 0 }).await;
    const FILES: [&str; 3] = [
        "ALTER TABLE users DROP FOREIGN KEY k",
        "ALTER TABLE users MODIFY team_id int NOT NULL",
        "ALTER TABLE users ADD CONSTRAINT k FOREIGN KEY (team_id) REFERENCES teams (id)",
    ];
    let before = "CREATE TABLE teams (id int PRIMARY KEY);
        CREATE TABLE users (id int PRIMARY KEY, team_id int, CONSTRAINT k FOREIGN KEY (team_id) REFERENCES teams (id));";
    finds(
        ground,
        "orphans",
        Case { before, files: &FILES, steps: &FILES[..1] },
        (Release::Both, Effect::Accepts, "team_id"),
    )
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn what_cannot_be_tried_is_listed_and_chance_is_no_difference() {
    let ground = &Ground::ready(Target { engine: Engine::Postgres, version: 15 }).await;
    const FILES: [&str; 4] = [
        "ALTER TABLE picky ADD a int",
        "ALTER TABLE either ADD token uuid NOT NULL DEFAULT gen_random_uuid(), ADD at timestamp(0) DEFAULT now()",
        "ALTER TABLE parts ADD a serial",
        "INSERT INTO either (id, mail, state) VALUES (1, 'a@b', 'open')",
    ];
    let before = "CREATE TABLE picky (id int PRIMARY KEY CHECK (id * id = 1369));
        CREATE TABLE either (id int PRIMARY KEY, mail text CHECK (mail LIKE '%@%'), phone text,
            state text NOT NULL CHECK (state IN ('open', 'shut')), CHECK (num_nonnulls(mail, phone) = 1));
        CREATE TABLE parts (day date NOT NULL, either_id int NOT NULL REFERENCES either) PARTITION BY RANGE (day);
        CREATE TABLE parts_2024 PARTITION OF parts FOR VALUES FROM ('2024-01-01') TO ('2025-01-01');";
    let found = compare(ground, "listed", &Case { before, files: &FILES, steps: &FILES }).await;
    assert_eq!((found.tables, &found.differences[..]), (2, &[][..]), "{found:#?}");
    assert!(
        matches!(&found.not_tried[..], [only] if only.starts_with("table public.picky, because")),
        "{found:#?}"
    );

    let before = "-- administrator: CREATE EXTENSION dblink
        CREATE TABLE t (id int PRIMARY KEY);
        CREATE FUNCTION tell() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NEW; END $$;
        CREATE TRIGGER tell AFTER INSERT ON t FOR EACH ROW EXECUTE FUNCTION tell();";
    const ADD: [&str; 1] = ["ALTER TABLE t ADD a int"];
    let found = compare(ground, "network", &Case { before, files: &ADD, steps: &ADD }).await;
    assert!(found.statements == 0 && found.not_tried[0].contains("dblink"), "{found:#?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_duplicate_of_a_random_value_is_no_difference() {
    let ground = &Ground::ready(Target { engine: Engine::Postgres, version: 15 }).await;
    let before = "CREATE TABLE t (id int PRIMARY KEY, token uuid UNIQUE);
        CREATE FUNCTION draw() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.token := gen_random_uuid(); RETURN NEW; END $$;
        CREATE TRIGGER draw BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION draw();";
    const ADD: [&str; 1] = ["ALTER TABLE t ADD a int"];
    assert_eq!(compare(ground, "drawn", &Case { before, files: &ADD, steps: &ADD }).await.differences, []);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_that_a_trigger_has_numbered_is_no_difference() {
    let ground = &Ground::ready(Target { engine: Engine::Postgres, version: 15 }).await;
    // Each rejected row takes a number, so `totals` has other keys in the first twin than in any later copy.
    let before = "CREATE TABLE posts (id int PRIMARY KEY, mail text NOT NULL CHECK (mail LIKE '%@%'));
        CREATE TABLE totals (id serial PRIMARY KEY, post int NOT NULL, votes bigint NOT NULL DEFAULT 0);
        CREATE FUNCTION count_it() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO totals (post) VALUES (NEW.id); RETURN NEW; END $$;
        CREATE TRIGGER counts BEFORE INSERT ON posts FOR EACH ROW EXECUTE FUNCTION count_it();";
    const FILES: [&str; 2] = ["ALTER TABLE posts ADD a int", "CREATE INDEX ON totals (votes)"];
    assert_eq!(compare(ground, "numbered", &Case { before, files: &FILES, steps: &FILES }).await.differences, []);
}

#[tokio::test(flavor = "multi_thread")]
async fn only_inserts_that_need_the_applications_rows_are_left_out() {
    let before = "CREATE TABLE roles (id int PRIMARY KEY, name varchar(9)); INSERT INTO roles VALUES (1, 'admin');
        CREATE TABLE rights (id int PRIMARY KEY, role_id int NOT NULL, FOREIGN KEY (role_id) REFERENCES roles (id));";
    let cases = [
        ("INSERT INTO rights (id, role_id) VALUES (1, 1); ALTER TABLE rights ADD note int", true),
        ("INSERT INTO rights (id, role_id) VALUES (1, (SELECT id FROM roles WHERE name = 'admin'))", true),
        ("INSERT INTO rights (id, role_id) VALUES (1, (SELECT id FROM roles WHERE title = 'admin'))", false),
        ("INSERT INTO rights (id, role_id) VALUES (1, NULL)", false),
        (
            "CREATE TABLE t (id int PRIMARY KEY, p int, FOREIGN KEY (p) REFERENCES t (id)); INSERT INTO t VALUES (1, 2)",
            false,
        ),
    ];
    for (engine, version) in [(Engine::Postgres, 15), (Engine::Sqlite, 3), (chosen(), 0)] {
        let ground = &Ground::ready(Target { engine, version }).await;
        for (number, (sql, is_left_out)) in cases.into_iter().enumerate() {
            let outcome = rehearse_plan(ground, &format!("seed_{number}"), before, sql).await;
            let listed =
                outcome.as_ref().ok().and_then(|outcome| Some(outcome.comparison.as_ref()?.not_tried.concat()));
            let expected =
                is_left_out.then_some("INSERT INTO rights: it refers to rows that the copy does not have");
            assert_eq!(listed.as_deref(), expected, "{engine}: {sql}: {outcome:?}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_fill_fires_triggers_on_the_copy_only_if_it_does_on_the_node() {
    let ground = &Ground::ready(Target { engine: Engine::Postgres, version: 15 }).await;
    let before = "CREATE TABLE t (id int PRIMARY KEY, a int, edits int NOT NULL);
        CREATE FUNCTION counts() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.edits := OLD.edits + 1; RETURN NEW; END $$;
        CREATE TRIGGER counts BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION counts();";
    for (name, fires) in [("revoked", true), ("granted", false), ("granted_again", false)] {
        let [verb, to] = if fires { ["REVOKE", "FROM"] } else { ["GRANT", "TO"] };
        let before =
            format!("-- administrator: {verb} SET ON PARAMETER session_replication_role {to} lockstep\n{before}");
        let found =
            rehearse_plan(ground, name, &before, "ALTER TABLE t RENAME a TO b").await.unwrap().comparison.unwrap();
        assert_eq!(!found.differences.is_empty(), fires, "{found:#?}");
    }
}

/// No statement names the other tables, so only their rows and counters show that a copy has used them.
#[tokio::test(flavor = "multi_thread")]
async fn each_copy_starts_clean_on_mariadb_or_mysql() {
    let ground = tokio::task::spawn_blocking(|| Ground::start(Target { engine: chosen(), version: 0 }));
    let ground = ground.await.unwrap().of_own_version().await.unwrap();
    let before = "CREATE TABLE items (id int PRIMARY KEY);
        CREATE TABLE written (item int PRIMARY KEY);
        CREATE TABLE counted (number int AUTO_INCREMENT PRIMARY KEY);
        CREATE TABLE first_numbers (number int, CHECK (number = 1));
        CREATE VIEW all_written AS SELECT item FROM written;
        CREATE TRIGGER note_item AFTER INSERT ON items FOR EACH ROW INSERT INTO written VALUES (NEW.id);
        CREATE TRIGGER count_item AFTER INSERT ON items FOR EACH ROW INSERT INTO counted VALUES ();
        CREATE TRIGGER check_count AFTER INSERT ON items FOR EACH ROW INSERT INTO first_numbers SELECT number FROM counted;
        CREATE TRIGGER forget_count AFTER INSERT ON items FOR EACH ROW DELETE FROM counted;";
    let (stand, _) =
        Golden::of("clean", before, "CREATE TABLE unused (id int);").stand(&ground, "clean").await.unwrap();
    let statements = vec!["INSERT INTO items VALUES (1)".to_owned()];
    let insert = Action::Statements { statements: statements.clone(), transactional: true };
    let steps = vec![Step::new("insert", Phase::Expand, insert, None)];
    let change = Change { name: "clean".to_owned(), meeting_point: None, steps, statements };
    assert_eq!(ground.rehearse(&stand, change).await.unwrap().findings, []);
}
