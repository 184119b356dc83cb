//! The twin of a deferred key rejects no write that the key accepts.

use super::ground;
use lockstep_core::Engine;
use lockstep_core::step::Action;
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
