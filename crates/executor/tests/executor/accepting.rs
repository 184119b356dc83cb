//! A step that can be neither executed nor reverted, and an operator who accepts what there is of it.

use crate::cluster::Cluster;
use crate::commands::{statements, step};
use crate::fixing::drift as differences;
use crate::life::leave_a_trace;
use lockstep_core::change::Status;
use lockstep_core::in_flight::Stage;
use lockstep_core::step::Phase;
use lockstep_core::{Command, State, Step, Version};
use lockstep_database::ledger;

/// Fails where `effects` has a row, and its revert everywhere.
fn with_a_typo_in_its_revert() -> Step {
    let forward = statements(&[
        "ALTER TABLE users ADD COLUMN email TEXT",
        "CREATE TABLE fails AS SELECT abs(-9223372036854775807 - count(*)) AS n FROM effects",
        "DROP TABLE fails",
    ]);
    step("email", Phase::Expand, forward, Some(statements(&["ALTER TABLE users DROP COLUMN emial"])))
}

fn is_accepted(state: &State) -> bool {
    state.change_named("email").is_some_and(|change| change.status(false) == Status::Accepted)
}

/// Node 0 has executed and cannot revert. Node 1 could not execute, and has reported that it has nothing to revert: if that report
/// arrived after an acceptance, it would count for it, and the node's ledger would rightly say `Reverted`.
async fn stuck() -> Cluster {
    let cluster = Cluster::running(2).await;
    cluster.sql(1, "INSERT INTO effects VALUES ('by hand')").await;
    let (first, second) = (cluster.nodes[0].id, cluster.nodes[1].id);
    // Nobody hears of the failure: an operator cancels.
    cluster.swallow(move |report| matches!(report, Command::ReportExecuteFailed { .. }));
    cluster.submit("email", vec![with_a_typo_in_its_revert()]);
    cluster.until("node-0 has executed", |state| state.nodes()[&first].position.version == Version(1)).await;
    cluster.cancel("email");
    cluster.deliver();
    cluster
        .until("node-0 cannot revert, and node-1 has reverted", |state| {
            matches!(state.flights().next().map(|flight| &flight.stage),
                Some(Stage::Reverting { failures, reverted, .. })
                    if failures.contains_key(&first) && reverted.contains(&second))
        })
        .await;
    cluster
}

fn accept(cluster: &Cluster) {
    cluster.apply(Command::AcceptChange { change: "email".to_owned(), reason: "a typo".to_owned() });
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_is_left_of_a_step_that_cannot_be_reverted_is_named_and_work_goes_on_once_it_is_repaired() {
    let cluster = stuck().await;
    accept(&cluster);
    cluster.until("the step is accepted", is_accepted).await;
    for index in 0..2 {
        let ledger = cluster.ledger(index).await;
        assert_eq!((ledger.head, ledger.claimed), (Version::BASELINE, None));
        assert_eq!(cluster.ledger_row(index, Version(1)).await.state, ledger::State::Accepted);
    }
    let column = "column users.email is not expected (it is column text)".to_owned();
    cluster.until("the column is named", |state| differences(state, "node-0") == [column.clone()]).await;
    cluster.submit("next", vec![leave_a_trace("next")]);
    cluster.sql(0, "ALTER TABLE users DROP COLUMN email").await;
    cluster.settled(2).await;
    assert_eq!(cluster.schema(0).await, cluster.schema(1).await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_agent_that_was_down_when_a_step_was_accepted_ends_it_too() {
    let mut cluster = stuck().await;
    cluster.crash(0).await;
    accept(&cluster);
    let second = cluster.nodes[1].id;
    cluster
        .until("node-1 has written its ledger", |state| {
            matches!(state.flights().next().map(|flight| &flight.stage),
                Some(Stage::Reverting { reverted, .. }) if reverted.contains(&second))
        })
        .await;
    assert_eq!(cluster.ledger(0).await.head, Version(1));
    // It is killed again right after it has written its ledger.
    cluster.swallow(|report| matches!(report, Command::ReportReverted { .. }));
    cluster.start(0);
    cluster.swallowed().await;
    cluster.crash(0).await;
    cluster.deliver();
    cluster.start(0);
    cluster.until("the step is accepted", is_accepted).await;
    assert_eq!(cluster.ledger_row(0, Version(1)).await.state, ledger::State::Accepted);
    assert_eq!(cluster.ledger(0).await.head, Version::BASELINE);
}
