use super::{Role, examine};
use crate::catalog::Catalog;
use crate::source::{self, File};
use crate::target::Target;
use lockstep_core::Engine;

const OLD: &str = "CREATE TABLE t (id int PRIMARY KEY, a int, b int); CREATE INDEX by_b ON t (b);";
const TARGETS: [Target; 3] = [
    Target { engine: Engine::Postgres, version: 15 },
    Target { engine: Engine::Mariadb, version: 1011 },
    Target { engine: Engine::Sqlite, version: 3 },
];

fn evidence(target: Target, has_run: &str, text: &str) -> super::Evidence {
    let file = |text: &str| File { path: "1_a.sql".into(), shown: "1_a.sql".into(), text: text.into() };
    let mut catalog = Catalog::of(Default::default(), Default::default());
    crate::replay_all(target, [&file(&format!("{OLD}{has_run}"))], &mut catalog).unwrap();
    examine(target, &[source::file(file(text), None).unwrap()], &catalog.schema).unwrap()
}

#[test]
fn a_schema_shows_whether_a_file_has_run() {
    for text in [
        "ALTER TABLE t ADD c int",
        "ALTER TABLE t RENAME COLUMN a TO c",
        "ALTER TABLE t DROP COLUMN a",
        "CREATE INDEX by_a ON t (a)",
        "CREATE TABLE u (id int)",
        "DROP TABLE t",
        "ALTER TABLE t ADD c int; ALTER TABLE t RENAME COLUMN c TO d",
    ] {
        for target in TARGETS {
            assert_eq!(evidence(target, text, text).mismatches, [], "{target:?}: {text}");
            assert_ne!(evidence(target, "", text).mismatches, [], "{target:?}: {text}");
        }
    }
}

#[test]
fn a_half_applied_file_lacks_its_rest() {
    for target in TARGETS {
        let found =
            evidence(target, "ALTER TABLE t ADD c int", "ALTER TABLE t ADD c int; ALTER TABLE t ADD d int");
        assert_eq!(Vec::from_iter(found.mismatches.iter().map(|one| &one.object().name)), ["d"], "{target:?}");
    }
}

#[test]
fn only_named_keys_can_be_built_again() {
    let text = "CREATE INDEX by_a ON t (a); UPDATE t SET a = 1; ALTER TABLE t ADD c int;
        INSERT INTO schema_migrations (version) VALUES ('1')";
    for target in TARGETS {
        let roles = Vec::from_iter(evidence(target, text, text).statements.into_iter().map(|one| one.role));
        let is_right =
            matches!(&roles[..], [Role::Keys(keys), Role::Data, Role::Definition] if keys[0].name == "by_a");
        assert!(is_right, "{target:?}: {roles:?}");
    }
    for (text, is_key) in
        [("ALTER TABLE t ADD CONSTRAINT k UNIQUE (a)", true), ("ALTER TABLE t ADD UNIQUE (a)", false)]
    {
        assert_eq!(evidence(TARGETS[0], text, text).statements[0].role != Role::Definition, is_key, "{text}");
    }
}
