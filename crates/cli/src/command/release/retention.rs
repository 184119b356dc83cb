//! An earlier release is finished, and only keeps its old columns and tables. A person may end that retention for a release that needs them gone.

use crate::command::change::attempt::{Attempt, follow};
use crate::command::change::{approve, ask};
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::follow::Target;
use crate::render::time::point;
use crate::view::Plan;
use lockstep_client::{Client, view};
use lockstep_core::Timestamp;
use lockstep_core::blocker::{CauseKind, Subject};
use lockstep_core::change::StepRecord;
use lockstep_core::objects::listed;
use lockstep_planner::ENDS_RETENTION;
use std::time::Duration;

/// Several times the interval at which a node looks at drift that blocks a change.
const DRIFT_TIMEOUT: Duration = Duration::from_secs(5);

/// A change in the way that waits for nothing but its retention time.
pub(super) struct Kept {
    change: lockstep_core::change::Change,
    until: Timestamp,
}

impl Kept {
    /// Of the changes that a plan must wait for, the first such one.
    pub(super) async fn in_the_way_of(
        attempt: &Attempt<'_>,
        client: &Client,
        plan: &Plan,
    ) -> Result<Option<Self>, Failure> {
        let queued_behind = plan.cluster.iter().flat_map(|check| &check.queued_behind);
        let later = plan.preliminary.iter().flat_map(|stage| &stage.awaited);
        for name in plan.conflict().map(|conflict| &conflict.change).into_iter().chain(queued_behind).chain(later)
        {
            let found = client.change(name).await?;
            let may_reach_retention = found.change.is_usable() && is_finished(&found.change);
            let mut kept = Self::of(found);
            if kept.is_none() && may_reach_retention {
                let_proceed(attempt, name).await;
                kept = Self::of(client.change(name).await?);
            }
            if kept.is_some() {
                return Ok(kept);
            }
        }
        Ok(None)
    }

    /// An older release that is live, kept or connected would be another blocker.
    fn of(view::Change { change, gate, .. }: view::Change) -> Option<Self> {
        // Drift still blocks the steps, and ends as soon as the nodes are level.
        let mut blockers = gate?.gate.blockers;
        blockers.retain(|blocker| blocker.cause != Some(CauseKind::Drifted));
        let [blocker] = &blockers[..] else { return None };
        let until = Timestamp(blocker.since.0.saturating_add(change.retention_ms));
        (is_finished(&change) && matches!(blocker.subject, Subject::Time(_)) && !change.gives_way())
            .then_some(Self { change, until })
    }

    /// The decision, for a screen.
    pub(super) fn text(&self) -> String {
        let removed = self.change.footprint.iter().flat_map(|footprint| footprint.removed());
        let dropped = listed(removed.filter(|object| ["table", "column"].contains(&object.kind.as_str())));
        let dropped = if dropped.is_empty() { "the old objects".to_owned() } else { dropped };
        format!(
            "{ENDS_RETENTION}: {name} blocks this release at least until {until}. Ending its retention time now drops {dropped}, and may prevent a rollback of {name}",
            name = self.change.name,
            until = point(self.until)
        )
    }

    pub(super) fn name(&self) -> &String {
        &self.change.name
    }

    /// Fails unless `--allow` or a person lets the retention end. `asks` is true if there is a person.
    pub(super) fn accept_end(&self, context: &Context, allow: &[String], asks: bool) -> Result<(), Failure> {
        let (name, is_allowed) = (&self.change.name, allow.iter().any(|code| code == ENDS_RETENTION));
        context.output.say(&self.text());
        if !(is_allowed || (asks && ask(&format!("end the retention of {name}")) == Some(true))) {
            return Err(Failure::new(
                Exit::Blocked,
                format!("nothing was changed; to accept it, add: --allow {ENDS_RETENTION}"),
            )
            .hint(format!("or repeat this command after {}", point(self.until))));
        }
        Ok(())
    }

    /// Drops what the change has kept.
    pub(super) async fn end(&self, context: &Context, client: &Client) -> Result<(), Failure> {
        let name = &self.change.name;
        let is_in_the_way = |step: &str| self.change.left_before_journals().any(|record| record.step.name == step);
        for step in approve::waiting(&self.change, true).into_iter().filter(|step| is_in_the_way(step)) {
            client
                .approve_step(name, Some(step.to_owned()), Some("a later release needs the room".to_owned()))
                .await?;
        }
        match follow(name, Target::Settled, context).await? {
            Exit::Ok => Ok(()),
            exit => Err(Failure::new(exit, format!("{name} has not settled"))),
        }
    }
}

/// The changes in the way of a plan that only keep a hidden copy.
pub(super) async fn giving_way(client: &Client, plan: &Plan) -> Result<Vec<String>, Failure> {
    let mut names = Vec::new();
    for name in plan.cluster.iter().flat_map(|check| &check.queued_behind) {
        names.extend(client.change(name).await?.change.gives_way().then(|| name.clone()));
    }
    Ok(names)
}

fn is_finished(change: &lockstep_core::change::Change) -> bool {
    !change.left_before_journals().any(StepRecord::awaits_approval)
}

/// Gives a change a moment to run the steps that it can. A node may not have noticed yet that its drift is gone.
pub(super) async fn let_proceed(attempt: &Attempt<'_>, name: &str) {
    let _ = tokio::time::timeout(DRIFT_TIMEOUT, attempt.follow(name, Target::Waiting)).await;
}
