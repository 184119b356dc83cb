//! A second unique index rejects no legal write, or waits for a decision.

use super::ground;
use lockstep_core::Engine;
use lockstep_core::step::{Action, Phase};
use lockstep_planner::{Catalog, Target, plan, replay};
use lockstep_tests::golden::Golden;

const ITEMS: &str = "CREATE TABLE items (id int PRIMARY KEY, list int NOT NULL, pos int NOT NULL DEFAULT 0,
        UNIQUE (list, pos) DEFERRABLE INITIALLY DEFERRED);
    INSERT INTO items VALUES (1, 1, 1), (2, 1, 2);";

const EXCHANGE: &str =
    "BEGIN; UPDATE items SET pos = 3 - pos WHERE id = 1; UPDATE items SET pos = 3 - pos WHERE id = 2; COMMIT";

#[tokio::test(flavor = "multi_thread")]
async fn two_positions_can_be_exchanged_after_every_statement_of_a_change_and_its_rollback() {
    let ground = ground(Engine::Postgres).await;
    let golden = Golden::of("deferred", ITEMS, "ALTER TABLE items ALTER COLUMN pos TYPE bigint");
    let (mut stand, plan) = golden.stand(&ground, "deferred").await.unwrap();
    let client = stand.application().await.unwrap();
    let forward = plan.change.steps.iter().map(|step| &step.forward);
    let back = plan.change.steps.iter().rev().map(|step| step.revert.as_ref().unwrap());
    for action in forward.chain(back) {
        let parts = match action {
            Action::Statements { statements, transactional: false } => {
                let alone =
                    |sql: &String| Action::Statements { statements: vec![sql.clone()], transactional: false };
                statements.iter().map(alone).collect()
            }
            whole => vec![whole.clone()],
        };
        for part in parts {
            stand.execute("part", &part).await.unwrap();
            client.batch(EXCHANGE).await.unwrap_or_else(|error| panic!("after {part:?}: {error}"));
        }
    }
    assert!(client.batch("UPDATE items SET pos = 1").await.is_err(), "the key is gone");
}

#[test]
fn an_index_that_can_reject_legal_writes_needs_a_decision() {
    const RENAME: &str = "ALTER TABLE t RENAME COLUMN a TO b";
    const RETYPE: &str = "ALTER TABLE t ALTER COLUMN a TYPE bigint";
    for (key, change, expected) in [
        ("UNIQUE (a)", RENAME, Some("(23505) or a deadlock (40P01)")),
        ("PRIMARY KEY (a)", RETYPE, Some("(23505) or a deadlock (40P01)")),
        ("UNIQUE (a) DEFERRABLE", RETYPE, Some("SET CONSTRAINTS ALL DEFERRED")),
        ("UNIQUE NULLS NOT DISTINCT (a) DEFERRABLE INITIALLY DEFERRED", RETYPE, Some("is not deferred while")),
        ("UNIQUE (a) DEFERRABLE INITIALLY DEFERRED", RETYPE, None),
        ("UNIQUE (a) DEFERRABLE", RENAME, None),
        ("CHECK (a > 0)", RENAME, None),
        ("n serial PRIMARY KEY", "ALTER TABLE t ALTER COLUMN n TYPE bigint", None),
    ] {
        let schema = format!("CREATE TABLE t (id int NOT NULL UNIQUE, a int, {key})");
        let target = Target { engine: Engine::Postgres, version: 15 };
        let mut catalog = Catalog::of(Default::default(), Default::default());
        replay(target, "schema.sql", &schema, &mut catalog).unwrap();
        let steps = plan(target, "change.sql", "change", change, &mut catalog).unwrap().change.steps;
        let asking = steps.iter().find(|step| step.needs_approval && step.phase != Phase::Contract);
        let reason = asking.map(|step| step.approval_reason.as_str());
        assert_eq!(reason.is_some(), expected.is_some(), "{key}: {reason:?}");
        assert!(reason.unwrap_or_default().contains(expected.unwrap_or_default()), "{key}: {reason:?}");
    }
}
