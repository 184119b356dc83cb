//! The last word is the node's: what happens between a step's preflight and its lock loses nothing.

mod misfits;
mod second_key;
mod unknown_objects;

use lockstep_core::{Engine, Step};
use lockstep_planner::Target;
use lockstep_tests::golden::{Ground, Stand};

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
