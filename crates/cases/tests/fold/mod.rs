//! The fold gives the structure that a server has, and the one that the rules leave. Each snapshot stores a server's catalog.

mod mysql;
mod postgres;
mod sqlite;

use lockstep_cases::snapshot::{self, Snapshot};
use lockstep_cases::{Case, Reading};
use lockstep_core::Engine;
use lockstep_planner::Target;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;

/// The lines that only the fold has (`+`), and those that it lacks (`-`).
fn differing_lines(folded: &BTreeSet<String>, expected: &BTreeSet<String>) -> Vec<String> {
    let surplus = folded.difference(expected).map(|line| format!("+ {line}"));
    surplus.chain(expected.difference(folded).map(|line| format!("- {line}"))).collect()
}

/// `compare` gives the differences of a case, or why it cannot be compared.
fn check_cases<Exclusion: Debug + Ord>(
    engines: &[Engine],
    compare: impl Fn(&Case, Target, &Reading) -> Result<Vec<String>, Exclusion>,
) {
    let (mut compared, mut excluded, mut problems) = (0, BTreeMap::<_, usize>::new(), Vec::new());
    let folders = snapshot::KINDS.into_iter().flat_map(|kind| engines.iter().map(move |engine| (kind, *engine)));
    for case in folders.flat_map(|(kind, engine)| Case::in_folder(kind, engine).unwrap()) {
        let reading = Snapshot::of(&case).unwrap().reading;
        match compare(&case, Target { engine: reading.engine, version: reading.version }, &reading) {
            Ok(lines) => {
                compared += 1;
                problems.extend(lines.iter().map(|line| format!("{}: {line}", case.path().unwrap().display())));
            }
            Err(exclusion) => *excluded.entry(exclusion).or_default() += 1,
        }
    }
    assert!(compared > 3 * excluded.values().sum::<usize>(), "{compared} compared, and excluded: {excluded:?}");
    assert!(problems.is_empty(), "{}", problems.join("\n"));
}
