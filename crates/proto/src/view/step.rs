//! The SQL of a step: what somebody who approves it must have seen.

use lockstep_core::Step;
use lockstep_core::ahead::Ahead;
use lockstep_core::objects::listed;
use lockstep_core::step::{Action, Assertion};

/// Everything that a step may run, unabridged.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StepSql {
    /// The queries of its preconditions.
    pub checks: Vec<String>,
    /// What makes the version.
    pub forward: Vec<String>,
    /// What reverts it; `None`: it is irreversible.
    pub revert: Option<Vec<String>>,
}

impl From<&Step> for StepSql {
    fn from(step: &Step) -> Self {
        Self {
            checks: queries(&step.preconditions),
            forward: texts(&step.forward)
                .into_iter()
                .chain(step.ahead.iter().flat_map(|one| instead(one)))
                .collect(),
            revert: step.revert.as_ref().map(texts),
        }
    }
}

fn instead(Ahead { nodes, action, .. }: &Ahead) -> Vec<String> {
    [vec![format!("-- instead, on {}:", listed(nodes))], texts(action)].concat()
}

fn queries(assertions: &[Assertion]) -> Vec<String> {
    assertions.iter().map(|one| format!("{} (must return no rows):\n{}", one.name, one.violations_query)).collect()
}

fn texts(action: &Action) -> Vec<String> {
    match action {
        Action::Nothing => Vec::new(),
        Action::Statements { statements, .. } => statements.clone(),
        // On one line, what follows a comment would look like a part of it.
        Action::Backfill(backfill) => vec![format!("{}\n(in batches)", backfill.statement(None))],
        Action::Assert { assertions } => queries(assertions),
    }
}
