//! What the planner makes of [ordinary operations](lockstep_cases::ordinary). `lockstep-tests` runs a sample on real servers.

use lockstep_cases::ordinary::{self, Operation};
use lockstep_core::Engine;
use lockstep_core::step::{Action, ClientRequirement, Step};
use lockstep_planner::Target;
use proptest::prelude::*;
use proptest::sample::{select, subsequence};
use std::collections::BTreeSet;

const TARGETS: [Target; 4] = [
    Target { engine: Engine::Postgres, version: 15 },
    Target { engine: Engine::Mariadb, version: 1011 },
    Target { engine: Engine::Mysql, version: 804 },
    Target { engine: Engine::Sqlite, version: 3 },
];

/// The work beside the old release, and after it has left. Neighbouring steps may be merged, so each is taken apart again.
fn work(target: Target, operations: &[Operation]) -> Result<[BTreeSet<String>; 2], TestCaseError> {
    let upgrade = ordinary::upgrade("ordinary", operations);
    let plan = upgrade
        .plan_from_text(target)
        .map_err(|error| TestCaseError::fail(format!("{:#?}: {error}", upgrade.files)))?;
    prop_assert!(plan.gaps.is_empty(), "{:#?}: {:?}", upgrade.files, plan.gaps);

    // A step says the name that its table has at that moment.
    let parts = |step: &Step| {
        let name =
            step.name.split(" (").next().unwrap_or_default().replace("product", "item").replace("store.", "shop.");
        Vec::from_iter(name.split(", ").map(str::to_owned))
    };
    let early = plan.change.steps.iter().take_while(|step| step.requires == ClientRequirement::Nothing).count();
    let (before, after) = plan.change.steps.split_at(early);
    Ok([before, after]
        .map(|steps| steps.iter().filter(|step| step.forward != Action::Nothing).flat_map(parts).collect()))
}

fn two_orders() -> impl Strategy<Value = (Target, Vec<Operation>, Vec<Operation>)> {
    let with_operations = |target: Target| (Just(target), subsequence(ordinary::operations(target.engine), 2..=4));
    select(&TARGETS[..]).prop_flat_map(with_operations).prop_flat_map(|(target, operations)| {
        (Just(target), Just(operations.clone()).prop_shuffle(), Just(operations).prop_shuffle())
    })
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn every_order_gives_the_same_steps_and_no_gap((target, one, other) in two_orders()) {
        prop_assert_eq!(work(target, &one)?, work(target, &other)?);
    }
}
