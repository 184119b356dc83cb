//! The last word is the node's: what happens between a step's preflight and its lock loses nothing.

mod misfits;
mod moments;
mod renames;
mod rollback;
mod second_key;
mod triggers;
mod unknown_objects;

use lockstep_core::{Engine, Step};
use lockstep_database::Error;
use lockstep_database::plain::Connection;
use lockstep_planner::Target;
use lockstep_tests::golden::{Ground, Stand};
use lockstep_tests::wait::until;

async fn ground(engine: Engine) -> Ground {
    Ground::ready(Target { engine, version: 0 }).await
}

/// The position of the last step whose name begins so.
fn position(steps: &[Step], name: &str) -> usize {
    steps.iter().rposition(|step| step.name.starts_with(name)).unwrap_or_else(|| panic!("no step `{name}`"))
}

async fn execute(stand: &mut Stand, steps: &[Step]) {
    for step in steps {
        stand.execute(&step.name, &step.forward).await.unwrap_or_else(|error| panic!("{}: {error:#}", step.name));
    }
}

async fn revert(stand: &mut Stand, steps: &[Step]) {
    for step in steps.iter().rev() {
        let reverted = stand.execute(&step.name, step.revert.as_ref().unwrap()).await;
        reverted.unwrap_or_else(|error| panic!("the revert of {}: {error:#}", step.name));
    }
}

/// Asserts that a step has ended as one that waits, with a problem that contains `expected`.
fn assert_blocked(ended: anyhow::Result<()>, expected: &str, case: &str) {
    let error = ended.err().unwrap_or_else(|| panic!("{case}: the step runs"));
    let names_it =
        matches!(error.downcast_ref(), Some(Error::Blocked { problem, .. }) if problem.contains(expected));
    assert!(names_it, "{case}: {error:#}");
}

/// Waits until a session of MariaDB or MySQL is in a state that is `LIKE` the pattern.
async fn until_session(watcher: &Connection, state: &str) {
    let query = format!("SELECT 1 FROM information_schema.PROCESSLIST WHERE STATE LIKE '{state}'");
    until(state, || async { watcher.query(&query, &[]).await.unwrap().pop().ok_or("no session is") }).await;
}
