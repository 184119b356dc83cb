//! Logical subscribers. One reports a version only once it has copied the tables that the version publishes.

use super::attempts::jittered;
use super::preflight::out_of_reach;
use super::running::{Next, Running};
use crate::duty::Duty;
use lockstep_core::in_flight::Obstacle;
use lockstep_core::progress::Activity;
use lockstep_database::Subscribers;

impl Running {
    /// The subscribers of this node.
    pub(super) fn subscribers(&self) -> Subscribers {
        self.look(|state| {
            let all = state.nodes().get(&self.parts.node).into_iter().flat_map(|node| state.subscribers_of(node));
            let kinds =
                all.map(|node| if node.is_active() { Subscribers::AllActive } else { Subscribers::SomeInactive });
            kinds.max().unwrap_or_default()
        })
    }

    /// When to look again, while the subscription is in the way of a duty. `None`: the duty need not wait.
    pub(super) async fn await_subscription(&mut self, duty: &Duty) -> Option<Next> {
        let (version, is_caught_up) = match duty {
            Duty::AwaitReplication { version, .. } => (*version, false),
            Duty::ReportExecuted { version } | Duty::ReportReverted { version } => (*version, true),
            Duty::ReportCaughtUp { position } => (position.version, true),
            _ => return None,
        };
        self.look(|state| state.nodes().get(&self.parts.node)?.subscriber)?;

        let synced = self.liveness.call(self.parts.database.sync_subscription(is_caught_up)).await;
        let Some(Obstacle { message, remedy, .. }) = synced.unwrap_or_else(|error| Some(out_of_reach(&error)))
        else {
            self.show_error(None);
            return None;
        };
        self.show(Activity::AwaitingReplication, Some(version));
        self.show_error(Some(format!("{message}; {remedy}")));
        Some(Next::After(jittered(self.parts.settings.recheck_interval)))
    }
}
