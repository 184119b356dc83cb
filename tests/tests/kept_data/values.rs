//! What one database keeps, and what comes back of it.

use super::{numbered, rows};
use lockstep_core::kept::RestoreMode;
use lockstep_core::step::Action;
use lockstep_core::{Engine, Step};
use lockstep_database::kept;
use lockstep_planner::Target;
use lockstep_planner::kept_data::{Rollback, shown};
use lockstep_rehearsal::local_mysql::chosen;
use lockstep_sql::kept::{Call, Keep, Restore};
use lockstep_tests::golden::{Golden, Ground, Stand};
use lockstep_tests::wait;
use std::time::Duration;

const USERS: &str = "CREATE TABLE users (id int PRIMARY KEY, name varchar(20)); INSERT INTO users VALUES (1, 'a'), (2, 'b'), (3, 'c');";

/// A change runs, clients write, and it is rolled back. Then its correction runs, and the data is restored.
#[derive(Clone, Copy)]
struct Case<'a> {
    /// Beside [`USERS`].
    schema: &'a str,
    change: &'a str,
    writes: &'a str,
    /// Each object, and its number of rows.
    kept: &'a str,
    /// Plain SQL, with the old release's writes before it. Empty: the change itself.
    correction: &'a str,
    mode: RestoreMode,
    /// An object that is not restored.
    stays: &'a str,
    /// As `kept`, with the causes.
    left: &'a str,
    query: &'a str,
    rows: &'a str,
}

pub(super) fn keeps(engine: Engine, rollback: &Rollback) -> Vec<Keep> {
    let statements = rollback.reverts.values().flat_map(|revert| match &revert.action {
        Action::Statements { statements, .. } => statements.as_slice(),
        _ => &[],
    });
    let mut keeps = Vec::from_iter(statements.filter_map(|sql| match Call::parse(engine, sql)? {
        Call::Keep(keep) => Some(keep),
        _ => None,
    }));
    keeps.sort_by(|one, other| one.object.cmp(&other.object));
    keeps.dedup_by(|one, other| one.kept == other.kept);
    keeps
}

pub(super) async fn contents(stand: &Stand, keeps: &[Keep]) -> String {
    let database = stand.database();
    let found =
        kept::contents(database, None, &keeps.iter().map(|keep| keep.kept.clone()).collect()).await.unwrap();
    let show = |keep: &Keep| {
        let kept::Content { rows, causes } = found.get(&keep.kept)?;
        let causes = String::from_iter(causes.iter().map(|cause| format!(" {}", cause.name())));
        Some(format!("{} {rows}{causes}", shown(database.engine(), &keep.object)))
    };
    Vec::from_iter(keeps.iter().filter_map(show)).join(", ")
}

pub(super) async fn execute(stand: &mut Stand, steps: &[Step]) {
    for step in steps {
        stand.execute(&step.name, &step.forward).await.unwrap();
    }
}

/// With `is_interrupted`, each attempt is dropped a little later than the one before.
async fn roll_back(stand: &mut Stand, steps: &[Step], rollback: &Rollback, is_interrupted: bool) {
    for step in steps.iter().rev() {
        let mut patience = if is_interrupted { Duration::from_millis(3) } else { Duration::from_secs(600) };
        let mut outcome = tokio::time::timeout(patience, stand.revert(step, rollback)).await;
        while outcome.is_err() {
            patience = patience.mul_f32(1.1);
            wait::until("the database is claimed again", async || {
                stand.claim().await.map_err(|error| error.to_string())
            })
            .await;
            outcome = tokio::time::timeout(patience, stand.resume_revert(step, rollback)).await;
        }
        outcome.unwrap().unwrap();
    }
}

async fn check(ground: &Ground, name: &str, case: Case<'_>, is_interrupted: bool) {
    let Case { schema, change, writes, kept, correction, mode, stays, left, query, rows: expected } = case;
    let (mut stand, plan) =
        Golden::of(name, &format!("{USERS}{schema}"), change).stand(ground, name).await.unwrap();
    let (engine, steps) = (stand.database().engine(), &plan.change.steps);
    let (before, client) = (stand.database().schema().await.unwrap(), stand.agent().await.unwrap());
    execute(&mut stand, steps).await;
    client.batch(writes).await.unwrap();

    let rollback = stand.rollback(steps);
    roll_back(&mut stand, steps, &rollback, is_interrupted).await;
    let keeps = keeps(engine, &rollback);
    assert_eq!(contents(&stand, &keeps).await, kept, "{name}");
    assert_eq!(stand.database().schema().await.unwrap().diff(&before), [""; 0], "{name}");

    if correction.is_empty() {
        execute(&mut stand, steps).await;
    } else {
        stand.agent().await.unwrap().batch(correction).await.unwrap();
    }
    let restore = |Keep { kept, object, .. }: &Keep| Restore {
        kept: kept.clone(),
        object: object.clone(),
        mode: (shown(engine, object) != stays).then_some(mode),
        fires_triggers: false,
    };
    let statements = vec![Call::Restore(keeps.iter().map(restore).collect()).sql(engine)];
    stand.execute("restore", &Action::Statements { statements, transactional: false }).await.unwrap();
    assert_eq!(contents(&stand, &keeps).await, left, "{name}");
    assert_eq!(rows(&stand.agent().await.unwrap(), query).await, expected, "{name}");
}

const NOTES: Case = Case {
    schema: "",
    change: "CREATE TABLE notes (id int PRIMARY KEY, title varchar(20))",
    writes: "INSERT INTO notes VALUES (1, 'x'), (2, 'long title'), (3, 'x')",
    kept: "notes 3",
    correction: "",
    mode: RestoreMode::Columns,
    stays: "",
    left: "",
    query: "SELECT id, title FROM notes ORDER BY id",
    rows: "1 x, 2 long title, 3 x",
};

/// A single change has no journal.
const FILLED: Case = Case {
    change: "ALTER TABLE users ADD nick varchar(20) DEFAULT 'none'; UPDATE users SET nick = name",
    writes: "UPDATE users SET nick = 'none' WHERE id = 2",
    kept: "users.nick 3",
    rows: "1 a, 2 none, 3 c",
    ..NICK
};

const NICK: Case = Case {
    change: "ALTER TABLE users ADD nick varchar(20) DEFAULT 'none'",
    writes: "UPDATE users SET nick = 'NONE' WHERE id = 1; UPDATE users SET nick = NULL WHERE id = 2",
    kept: "users.nick 2",
    query: "SELECT id, nick FROM users ORDER BY id",
    rows: "1 NONE, 2 null, 3 none",
    ..NOTES
};

/// The corrected release has given the first folder's key to another one.
const OTHER_PARENT: Case = Case {
    change: "CREATE TABLE folders (id int PRIMARY KEY, owner varchar(9));
        CREATE TABLE notes (id int PRIMARY KEY, folder int, FOREIGN KEY (folder) REFERENCES folders (id))",
    writes: "INSERT INTO folders VALUES (1, 'ann'), (2, 'eve'); INSERT INTO notes VALUES (1, 1), (2, 2), (3, NULL)",
    kept: "folders 2, notes 3",
    correction:
        "CREATE TABLE folders (id int PRIMARY KEY, owner varchar(9)); INSERT INTO folders VALUES (1, 'bob');
        CREATE TABLE notes (id int PRIMARY KEY, folder int, FOREIGN KEY (folder) REFERENCES folders (id))",
    left: "folders 1 other_values, notes 1 parent_gone",
    query: "SELECT notes.id, owner FROM notes LEFT JOIN folders ON folders.id = folder ORDER BY 1",
    rows: "2 eve, 3 null",
    ..NOTES
};

async fn on_all_engines(engine: Engine, own: &[(&str, Case<'_>)]) {
    let tree = format!(
        "CREATE TABLE posts (id {0}, parent int, FOREIGN KEY (parent) REFERENCES posts (id));
         CREATE TABLE likes (id {0}, post int, FOREIGN KEY (post) REFERENCES posts (id) ON DELETE CASCADE);
         INSERT INTO posts (id) VALUES (1);
         ALTER TABLE likes ADD stars int; ALTER TABLE posts ADD title varchar(20); ALTER TABLE posts RENAME COLUMN title TO heading",
        numbered(engine)
    );
    let tree = Case {
        change: &tree,
        writes: "INSERT INTO posts VALUES (4, 4, 'root'); INSERT INTO posts VALUES (3, 4, 'child'); INSERT INTO posts VALUES (2, 3, 'leaf');
            INSERT INTO likes VALUES (1, 1, 5), (2, 2, 4)",
        kept: "likes 2, posts 4",
        query: "SELECT posts.id, heading, stars FROM posts LEFT JOIN likes ON post = posts.id ORDER BY 1",
        rows: "1 null 5, 2 leaf 4, 3 child null, 4 root null",
        ..NOTES
    };
    let cases = [
        ("table", NOTES),
        ("column", NICK),
        ("tree", tree),
        ("other_parent", OTHER_PARENT),
        ("parent_stays", Case { stays: "folders", left: "folders 2, notes 2 parent_gone", rows: "3 null", ..OTHER_PARENT }),
        ("parent_overwritten", Case { mode: RestoreMode::Overwrite, left: "", rows: "1 ann, 2 eve, 3 null", ..OTHER_PARENT }),
        (
            "other_parent_in_own_table",
            Case {
                change: "CREATE TABLE notes (id int PRIMARY KEY, title varchar(9), up int, FOREIGN KEY (up) REFERENCES notes (id))",
                writes: "INSERT INTO notes VALUES (1, 'x', NULL); INSERT INTO notes VALUES (2, 'y', 1), (3, 'z', NULL)",
                correction: "CREATE TABLE notes (id int PRIMARY KEY, title varchar(9), up int, FOREIGN KEY (up) REFERENCES notes (id));
                    INSERT INTO notes VALUES (1, 'other', NULL)",
                left: "notes 2 parent_gone other_values",
                rows: "1 other, 3 z",
                ..NOTES
            },
        ),
        (
            "respelled",
            Case {
                writes: "UPDATE users SET nick = '007' WHERE id = 1; UPDATE users SET nick = '8' WHERE id = 2",
                correction: "ALTER TABLE users ADD nick int",
                left: "users.nick 1 definition_differs",
                query: "SELECT id FROM users WHERE nick IS NOT NULL",
                rows: "2",
                ..NICK
            },
        ),
        ("empty", Case { writes: "DELETE FROM notes", kept: "", rows: "", ..NOTES }),
        (
            "only_defaults",
            Case { writes: "UPDATE users SET nick = 'none'", kept: "", rows: "1 none, 2 none, 3 none", ..NICK },
        ),
        ("default_over_a_fill", Case { left: "users.nick 1 other_values", rows: "1 a, 2 b, 3 c", ..FILLED }),
        ("default_overwrites_a_fill", Case { mode: RestoreMode::Overwrite, ..FILLED }),
        (
            "row_gone",
            Case {
                correction: "DELETE FROM users WHERE id = 2; ALTER TABLE users ADD nick varchar(30) DEFAULT 'none'",
                left: "users.nick 1 row_gone",
                rows: "1 NONE, 3 none",
                ..NICK
            },
        ),
        (
            "new_key",
            Case {
                correction: "CREATE TABLE notes (id int PRIMARY KEY, title varchar(20) UNIQUE)",
                left: "notes 1 rejected",
                rows: "1 x, 2 long title",
                ..NOTES
            },
        ),
        (
            "seed_with_the_same_key",
            Case {
                correction: "CREATE TABLE notes (id int PRIMARY KEY, title varchar(20)); INSERT INTO notes VALUES (1, 'X'), (3, 'x')",
                left: "notes 1 other_values",
                rows: "1 X, 2 long title, 3 x",
                ..NOTES
            },
        ),
        (
            "column_missing",
            Case {
                correction: "CREATE TABLE notes (id int PRIMARY KEY)",
                left: "notes 3 definition_differs",
                query: "SELECT count(*) FROM notes",
                rows: "3",
                ..NOTES
            },
        ),
        (
            "equal_rows_without_a_key",
            Case {
                change: "CREATE TABLE notes (id int, title varchar(20))",
                writes: "INSERT INTO notes VALUES (1, 'x'), (1, 'x'), (2, NULL)",
                rows: "1 x, 1 x, 2 null",
                ..NOTES
            },
        ),
        (
            "column_without_a_key",
            Case {
                schema: "CREATE TABLE log (line int); INSERT INTO log VALUES (1), (2);",
                change: "ALTER TABLE log ADD level int",
                writes: "UPDATE log SET level = 3 WHERE line = 2",
                kept: "log.level 1",
                left: "log.level 1 no_key",
                query: "SELECT count(level) FROM log",
                rows: "0",
                ..NOTES
            },
        ),
    ];
    let ground = Ground::ready(Target { engine, version: 0 }).await;
    for (name, case) in cases.iter().chain(own) {
        check(&ground, name, *case, false).await;
    }
    check(&ground, "interrupted_tree", tree, true).await;
    check(&ground, "interrupted_column", NICK, true).await;
}

const TOO_SHORT: Case = Case {
    correction: "CREATE TABLE notes (id int PRIMARY KEY, title varchar(5))",
    left: "notes 1 definition_differs",
    rows: "1 x, 3 x",
    ..NOTES
};

const ROUNDED: Case = Case {
    change: "ALTER TABLE users ADD price decimal(9, 3); ALTER TABLE users ADD seen time(3)",
    writes: "UPDATE users SET price = 2.125, seen = '01:00:00' WHERE id = 1; UPDATE users SET price = 2.5, seen = '01:00:00.125' WHERE id = 2",
    kept: "users.price 2, users.seen 2",
    correction: "ALTER TABLE users ADD price decimal(9, 1); ALTER TABLE users ADD seen time(0)",
    left: "users.price 1 definition_differs, users.seen 1 definition_differs",
    query: "SELECT concat_ws('/', id, price, seen) FROM users ORDER BY id",
    rows: "1/01:00:00, 2/2.5, 3",
    ..NOTES
};

/// The application's trigger would change `name`.
const TRIGGERS: Case = Case {
    left: "users.nick 2 triggers",
    query: "SELECT name, nick FROM users ORDER BY id",
    rows: "a none, b none, c none",
    ..NICK
};

#[tokio::test(flavor = "multi_thread")]
async fn postgres() {
    let own_types = Case {
        change: "CREATE TYPE mood AS ENUM ('sad', 'ok'); CREATE TABLE days (id serial PRIMARY KEY, moods mood[], doc json, share float8);
            ALTER TABLE users ADD mood mood NOT NULL DEFAULT 'ok'",
        writes: r#"INSERT INTO days (moods, doc, share) VALUES ('{ok,sad}', '{"b": 1,  "a": 2}', 0.1::float8 + 0.2); UPDATE users SET mood = 'sad' WHERE id = 1"#,
        kept: "days 1, users.mood 1",
        query: "SELECT concat_ws(' ', moods, doc, share, mood, nextval('days_id_seq')) FROM days JOIN users USING (id)",
        rows: r#"{ok,sad} {"b": 1,  "a": 2} 0.30000000000000004 sad 2"#,
        ..NOTES
    };
    let partitions = Case {
        change: "CREATE TABLE notes (id int PRIMARY KEY, title varchar(20)) PARTITION BY RANGE (id);
            CREATE TABLE early PARTITION OF notes FOR VALUES FROM (0) TO (2); CREATE TABLE late PARTITION OF notes DEFAULT",
        ..NOTES
    };
    let partition = Case {
        schema: "CREATE TABLE notes (id int PRIMARY KEY, title varchar(20)) PARTITION BY RANGE (id);",
        change: "CREATE TABLE early PARTITION OF notes FOR VALUES FROM (0) TO (9)",
        kept: "early 3",
        ..NOTES
    };
    let volatile = Case {
        change: "ALTER TABLE users ADD nick text DEFAULT md5(random()::text)",
        kept: "users.nick 3",
        query: "SELECT id, nick FROM users WHERE id < 3 ORDER BY id",
        rows: "1 NONE, 2 null",
        ..NICK
    };
    let identity = Case {
        change: "CREATE TABLE notes (id int PRIMARY KEY, title varchar(20), n int GENERATED ALWAYS AS IDENTITY)",
        correction: "CREATE TABLE notes (id int PRIMARY KEY, title varchar(20), n int GENERATED ALWAYS AS IDENTITY); INSERT INTO notes VALUES (1, 'y')",
        mode: RestoreMode::Overwrite,
        ..NOTES
    };
    let cases = [
        ("too_short", TOO_SHORT),
        ("rounded", ROUNDED),
        ("identity", identity),
        ("own_types", own_types),
        ("partitions", partitions),
        ("partition", partition),
        ("volatile", volatile),
    ];
    on_all_engines(Engine::Postgres, &cases).await;
}

const PARTITIONS: Case = Case {
    schema: "CREATE TABLE notes (id int PRIMARY KEY, title varchar(20)) PARTITION BY RANGE (id) (PARTITION old VALUES LESS THAN (2));",
    change: "ALTER TABLE notes ADD PARTITION (PARTITION two VALUES LESS THAN (3));
        ALTER TABLE notes ADD PARTITION (PARTITION three VALUES LESS THAN (4), PARTITION `the rest` VALUES LESS THAN (9))",
    kept: "notes 2",
    ..NOTES
};

#[tokio::test(flavor = "multi_thread")]
async fn mariadb_or_mysql() {
    let own_types = Case {
        change: "CREATE TABLE days (id int AUTO_INCREMENT PRIMARY KEY, at datetime(6), raw varbinary(4), name varchar(5) CHARACTER SET latin1, doc json)",
        writes: "SET SESSION sql_mode = 'NO_AUTO_VALUE_ON_ZERO'; INSERT INTO days VALUES (0, '0000-00-00', x'00ff', 'é', '[1]')",
        kept: "days 1",
        query: "SELECT id, CAST(at AS char), HEX(raw), HEX(name), CAST(doc AS char) FROM days",
        rows: "0 0000-00-00 00:00:00.000000 00FF E9 [1]",
        ..NOTES
    };
    let touched = Case {
        schema: "ALTER TABLE users ADD changed datetime NOT NULL DEFAULT '2020-01-01' ON UPDATE CURRENT_TIMESTAMP;",
        writes: "UPDATE users SET nick = 'x', changed = changed WHERE id = 1",
        kept: "users.nick 1",
        query: "SELECT nick, CAST(changed AS char) FROM users WHERE id = 1",
        rows: "x 2020-01-01 00:00:00",
        ..NICK
    };
    let triggers = Case {
        correction: "ALTER TABLE users ADD nick varchar(20) DEFAULT 'none'; CREATE TRIGGER touch BEFORE UPDATE ON users FOR EACH ROW SET NEW.name = 'z'",
        ..TRIGGERS
    };
    let new_table = Case {
        change: "CREATE TABLE notes (id int PRIMARY KEY, title varchar(20)) PARTITION BY RANGE (id) (PARTITION early VALUES LESS THAN (2));
            ALTER TABLE notes ADD PARTITION (PARTITION late VALUES LESS THAN (9))",
        ..NOTES
    };
    check(
        &Ground::ready(Target { engine: chosen(), version: 0 }).await,
        "interrupted_partitions",
        PARTITIONS,
        true,
    )
    .await;
    on_all_engines(
        chosen(),
        &[
            ("partitions", PARTITIONS),
            ("partition_of_new_table", new_table),
            ("too_short", TOO_SHORT),
            ("rounded", ROUNDED),
            ("own_types", own_types),
            ("touched", touched),
            ("triggers", triggers),
        ],
    )
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn sqlite() {
    let own_types = Case {
        change: "CREATE TABLE days (id integer PRIMARY KEY, anything); CREATE VIRTUAL TABLE search USING fts5 (body)",
        writes: "INSERT INTO days VALUES (1, '01'), (2, 1.5), (3, x'00'); INSERT INTO search (rowid, body) VALUES (3, 'found')",
        kept: "days 3, search 1",
        query: "SELECT quote(anything), body FROM days LEFT JOIN search ON search.rowid = id ORDER BY id",
        rows: "'01' null, 1.5 null, X'00' found",
        ..NOTES
    };
    let rebuilt = Case {
        change: "CREATE TABLE new (id int PRIMARY KEY, name varchar(20), nick varchar(20) UNIQUE);
            INSERT INTO new (id, name) SELECT id, name FROM users; DROP TABLE users; ALTER TABLE new RENAME TO users",
        kept: "users.nick 1",
        rows: "1 NONE, 2 null, 3 null",
        ..NICK
    };
    let triggers = Case {
        correction: "ALTER TABLE users ADD nick varchar(20) DEFAULT 'none'; CREATE TRIGGER touch AFTER UPDATE ON users BEGIN UPDATE users SET name = 'z'; END",
        ..TRIGGERS
    };
    let reused_key = Case {
        schema: "CREATE TABLE items (id integer PRIMARY KEY, owner text); INSERT INTO items (owner) VALUES ('a'), ('b'), ('ann');",
        change: "ALTER TABLE items ADD secret text; ALTER TABLE items ADD size int",
        writes: "UPDATE items SET secret = 'of ' || owner, size = 1",
        kept: "items.secret 3, items.size 3",
        correction: "UPDATE items SET owner = 'A' WHERE id = 1; DELETE FROM items WHERE id = 3; INSERT INTO items (owner) VALUES ('bob');
            ALTER TABLE items ADD secret text; ALTER TABLE items ADD size int",
        left: "items.secret 1 other_values, items.size 1 other_values",
        query: "SELECT owner, secret FROM items ORDER BY id",
        rows: "A of a, b of b, bob null",
        ..NOTES
    };
    let real_number = Case {
        change: "ALTER TABLE users ADD anything DEFAULT 1",
        writes: "UPDATE users SET anything = 1.0 WHERE id = 1",
        kept: "users.anything 1",
        query: "SELECT typeof(anything) FROM users ORDER BY id",
        rows: "real, integer, integer",
        ..NOTES
    };
    let cases = [
        ("own_types", own_types),
        ("rebuilt", rebuilt),
        ("triggers", triggers),
        ("reused_key", reused_key),
        ("real_number", real_number),
    ];
    on_all_engines(Engine::Sqlite, &cases).await;
}
