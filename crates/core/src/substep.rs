//! A merged step consists of substeps. Each commits by itself, so their locks do not add up, but all share one gate and one version.
//!
//! The statements stay in the step's actions, where older programs find them. A substep only counts its share.

use crate::step::{Action, Step};
use serde::{Deserialize, Serialize};

/// One transaction of a merged step, or one statement with `CONCURRENTLY`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Substep {
    /// The number of its statements in [`Step::forward`].
    pub forward: u32,
    /// The number of its statements in [`Step::revert`], which begins with the last substep.
    pub revert: u32,
    /// The positions in [`Step::targets`] of the tables that it locks.
    pub targets: Vec<u32>,
}

impl Step {
    /// The substeps of a step that has this one's revert as its forward action.
    #[must_use]
    pub fn substeps_of_revert(&self) -> Vec<Substep> {
        let mirrored = |one: &Substep| Substep { forward: one.revert, revert: one.forward, ..one.clone() };
        self.substeps.iter().rev().map(mirrored).collect()
    }

    /// True when the substeps cover both actions, and name only targets that exist.
    pub(crate) fn substeps_fit(&self) -> bool {
        let cover = |action: Option<&Action>, count: fn(&Substep) -> u32| {
            let total: usize = self.substeps.iter().map(|substep| count(substep) as usize).sum();
            matches!(action, Some(Action::Statements { statements, transactional: false }) if statements.len() == total)
        };
        let mut targets = self.substeps.iter().flat_map(|substep| &substep.targets);
        cover(Some(&self.forward), |substep| substep.forward)
            && cover(self.revert.as_ref(), |substep| substep.revert)
            && targets.all(|target| (*target as usize) < self.targets.len())
    }
}

#[cfg(test)]
mod tests {
    use super::Substep;
    use crate::Engine::{Mysql, Postgres};
    use crate::change::Spec;
    use crate::step::{Action, Phase, Step};

    #[test]
    fn substeps_that_do_not_fit_their_step_are_refused() {
        let action = |count| Action::Statements { statements: vec!["a".to_owned(); count], transactional: false };
        for (engine, forward, revert, target, is_valid) in [
            (Postgres, 1, 2, 0, true),
            (Mysql, 1, 2, 0, false),
            (Postgres, 2, 2, 0, false),
            (Postgres, 1, 1, 0, false),
            (Postgres, 1, 2, 1, false),
        ] {
            let step = Step {
                substeps: vec![Substep { forward, revert, targets: vec![target] }; 2],
                targets: vec!["users".to_owned()],
                ..Step::new("a", Phase::Expand, action(2), Some(action(4)))
            };
            let spec = Spec::new("a", engine, vec![step]);
            assert_eq!(spec.problem().is_none(), is_valid, "{spec:?}");
        }
    }
}
