//! The offer of `release prepare` to restore what a rollback has kept of the tables and columns that the release adds again.

use crate::command::change::ask;
use crate::command::kept;
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::output::stderr_look;
use crate::render;
use lockstep_client::Client;
use lockstep_client::view::{KeptData, KeptList};
use lockstep_core::change::Spec;
use lockstep_core::kept::{Cause, RestoreMode};
use lockstep_core::objects::listed;
use lockstep_core::release::ReleaseName;
use lockstep_planner::kept_data;
use lockstep_presentation::wording;
use std::collections::BTreeSet;

#[derive(clap::ValueEnum, Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Answer {
    /// Move the values back before the release starts
    Restore,
    /// Start without them. They stay kept
    Leave,
}

pub(super) struct Offer {
    answer: Option<Answer>,
    /// True when a person answers.
    asks: bool,
    /// The tables and columns of the upgrade that this command submits.
    added: BTreeSet<String>,
}

impl Offer {
    pub(super) fn new(answer: Option<Answer>, asks: bool) -> Self {
        Self { answer, asks, added: BTreeSet::new() }
    }

    /// Gets the answer before an upgrade is submitted.
    pub(super) async fn decide(
        &mut self,
        context: &Context,
        client: &Client,
        upgrade: &Spec,
    ) -> Result<(), Failure> {
        if self.answer == Some(Answer::Leave) {
            return Ok(());
        }
        let mut kept = kept::list(client).await?.kept;
        if !kept.is_empty() {
            self.added = kept_data::added(upgrade.engine, &upgrade.steps);
            kept.retain(|one| self.added.contains(&one.object));
        }
        self.is_accepted(context, &newest(kept)).map(drop)
    }

    /// Restores the data once the release's steps have run. Fails if values of existing rows stay kept.
    pub(super) async fn carry_out(
        &mut self,
        context: &Context,
        client: &Client,
        release: &ReleaseName,
    ) -> Result<(), Failure> {
        if self.answer == Some(Answer::Leave) {
            return Ok(());
        }
        let KeptList { mut kept, silent_nodes } = kept::list(client).await?;
        if self.answer == Some(Answer::Restore) && !silent_nodes.is_empty() {
            let problem = format!(
                "{release} is prepared, but these nodes do not say what they have kept: {}",
                listed(&silent_nodes)
            );
            return Err(Failure::new(Exit::Blocked, problem).hint(wording::FIX_NODES_AND_REPEAT));
        }
        kept.retain(|one| self.added.contains(&one.object) || one.offered_to.as_ref() == Some(release));
        let kept = newest(kept);
        if !self.is_accepted(context, &kept)? {
            return Ok(());
        }
        let left = kept::restore(context, client, &kept, RestoreMode::Columns, false).await?;
        if left.kept.is_empty() {
            return Ok(());
        }
        context.output.say(&render::kept(&left, stderr_look()));
        // The old release has deleted these rows, so the new one misses nothing.
        if left.kept.iter().all(|one| one.causes.iter().eq([&Cause::RowGone])) {
            return Ok(());
        }
        let problem = format!("{release} is prepared, but some rows could not be restored, and stay kept");
        Err(Failure::new(Exit::NeedsDecision, problem).hint("to start without them, add: --kept-data leave"))
    }

    fn is_accepted(&mut self, context: &Context, kept: &[KeptData]) -> Result<bool, Failure> {
        if kept.is_empty() {
            return Ok(false);
        }
        if self.answer.is_none() {
            let objects = render::kept_objects(kept);
            let offer =
                format!("a rollback has kept values of what this release adds: {objects}. They may be stale");
            if !self.asks {
                return Err(Failure::new(Exit::NeedsDecision, offer)
                    .hint("to move them back before the release starts, add: --kept-data restore")
                    .hint("to start without them, add: --kept-data leave; they then stay kept"));
            }
            context.output.say(&offer);
            self.answer = Some(if ask("restore them") == Some(true) { Answer::Restore } else { Answer::Leave });
        }
        Ok(self.answer == Some(Answer::Restore))
    }
}

/// Of each object, only the copy of the last rollback.
fn newest(mut kept: Vec<KeptData>) -> Vec<KeptData> {
    let mut objects = BTreeSet::new();
    kept.retain(|one| objects.insert(one.object.clone()));
    kept
}
