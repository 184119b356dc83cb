//! Changes that are half way while another one is planned. What they have made so far must not be mistaken for the application's own: its
//! triggers would be dropped, and with them the change.

use crate::obstacles::{finish_first, postpone_file};
use crate::{Problem, Rejection};
use lockstep_core::change::Status;
use lockstep_planner::plan::Error;
use lockstep_planner::source::SourceChange;
use lockstep_planner::{Catalog, Plan};
use lockstep_presentation::sentence;
use lockstep_proto::view::ChangeSummary;

/// Names of changes that are half way, oldest first.
#[derive(Clone, Debug, Default)]
pub(crate) struct Unfinished {
    /// They go on.
    running: Vec<String>,
    /// They were cancelled or failed, and what had settled before is still there.
    stopped: Vec<String>,
}

impl Unfinished {
    /// `changes`: newest first, as the cluster lists them.
    pub(crate) fn of(changes: &[ChangeSummary]) -> Self {
        let names = |is_meant: fn(&ChangeSummary) -> bool| {
            changes.iter().rev().filter(|change| is_meant(change)).map(|change| change.name.clone()).collect()
        };
        Self {
            running: names(|change| !change.status.is_final()),
            stopped: names(|change| {
                matches!(change.status, Status::Cancelled | Status::Reverted) && change.steps_settled > 0
            }),
        }
    }

    /// What a refusal means when a change that is half way is the reason for it. `plan` planned `changes` against `before`.
    pub(crate) fn explain(
        &self,
        error: &Error,
        changes: &[SourceChange],
        before: Catalog,
        plan: impl Fn(&mut Catalog) -> Result<Plan, Error>,
    ) -> Option<Rejection> {
        let Error::Refused { file, line, refusal, .. } = error else { return None };
        let mut settled = before.without_helpers();
        settled.is_complete |= !self.running.is_empty();
        let is_their_doing = plan(&mut settled).err().as_ref() != Some(error);
        let rejection =
            |problem: String| Rejection::new(Problem::UnfinishedChange, format!("{file}: line {line}: {problem}"));
        let wait = |rejection| {
            let hint = |name: &String| sentence!(WaitUntilSettled { name });
            self.running.iter().map(hint).fold(rejection, Rejection::hint)
        };
        match (self.running.as_slice(), self.stopped.as_slice()) {
            ([_, ..], _) if is_their_doing => {
                let names = self.running.join(", ");
                let rejection = rejection(sentence!(CannotPlanYet { names }));
                let change = changes.iter().find(|change| change.file.shown == *file)?;
                Some(postpone_file(
                    self.running.iter().map(String::as_str).fold(rejection, finish_first),
                    &change.name,
                ))
            }
            // It may be what they are about to make or drop.
            ([_, ..], _) if refusal.finding.is_some() => Some(wait(Rejection::from(error))),
            ([], [_, ..]) if is_their_doing => {
                let hint = |name: &String| sentence!(RollBackChange { name });
                let problem = sentence!(StoppedHalfWay { names: self.stopped.join(", ") });
                Some(self.stopped.iter().map(hint).fold(rejection(problem), Rejection::hint))
            }
            _ => None,
        }
    }
}
