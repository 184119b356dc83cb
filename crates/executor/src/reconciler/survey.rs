//! A tenant begins its turn with one [survey](lockstep_database::Database::survey), instead of asking for its ledger, its schema and its
//! obstacles one after another. The checks are the same, and ask the database for whatever the survey has left open.

use super::running::Running;
use crate::duty::{Duty, Lane};
use crate::ledger_view::LedgerView;
use lockstep_core::footprint::Scope;
use lockstep_core::{Schema, Version};
use lockstep_database::Survey;
use lockstep_database::ledger::State;
use std::sync::Arc;

/// The answers that the present duty has not used yet.
#[derive(Default)]
pub(super) struct Surveyed {
    pub(super) schema: Option<(Scope, Schema)>,
    /// True: the duty's step has no obstacle in the database.
    pub(super) is_ready: bool,
}

impl Surveyed {
    /// True when the duty is unlikely to need a connection.
    pub(super) fn suffices_for(&self, duty: &Duty) -> bool {
        match duty {
            Duty::Preflight { .. } => self.is_ready,
            Duty::ReportExecuted { .. } => self.schema.is_some(),
            _ => false,
        }
    }
}

impl Running {
    /// Reads the ledger, and fills [`Running::surveyed`]. `None`: the ledger has yet to be read.
    pub(super) async fn survey(&mut self, duty: &Duty) -> Option<()> {
        let (version, has_run) = self.subject_of_survey(duty)?;
        let is_schema = self.member().filter(|node| node.is_primary())?.tenant_schema.is_some();
        if self.ledger.is_none() || !*self.shared.is_claimed.try_lock().ok()? {
            return None;
        }
        // Schemas share one connection. Only the look before an execution waits for a slot, so that it is fresh.
        if is_schema && (duty.job().is_none() || self.has_just_executed) {
            self.slot = None;
        } else if !self.await_slot(duty).await {
            return None;
        }

        let parts = Arc::clone(&self.parts);
        let _permit = match self.slot {
            Some(_) => None,
            None => {
                self.show_if_queued(duty, &parts.slots.surveys);
                self.while_owed(duty, parts.slots.surveys.acquire()).await?.ok()
            }
        };
        // Boxed, because thousands of tenants wait above.
        Box::pin(self.read_survey(duty, version, has_run)).await
    }

    async fn read_survey(&mut self, duty: &Duty, version: Version, has_run: bool) -> Option<()> {
        let (database, known_floor) = (Arc::clone(&self.parts.database), self.ledger.as_ref()?.floor);
        let scope = self.look(|state| Some(state.scope_of(state.flight(version)?.change)))?;
        let step = if has_run { None } else { Some(self.step(version)?) };
        let survey = self.while_owed(duty, database.survey(known_floor, &scope, step.as_ref())).await??;
        let Survey { database_id, mut rows, schema, is_ready } = survey;
        let with =
            |state| rows.iter().filter(move |row| row.state == state).map(|row| (row.version, row.hash.as_str()));
        let floor = self.floor_of(with(State::Executed).max().unwrap_or_default(), with(State::Claimed).min());
        // A restore may have brought an older ledger, or that of another tenant.
        if floor < known_floor || database_id != self.member()?.database_id {
            return None;
        }
        rows.retain(|row| row.version > floor);
        self.note_ledger(LedgerView::new(floor, rows));

        match self.owed() {
            Duty::ReportExecuted { .. } => self.surveyed.schema = Some((scope, schema)),
            owed if owed == *duty && step.is_some() => {
                self.surveyed = Surveyed { schema: Some((scope, schema)), is_ready }
            }
            _ => {}
        }
        Some(())
    }

    /// The version to survey, and whether it has run. `None` for a duty that needs no survey.
    fn subject_of_survey(&self, duty: &Duty) -> Option<(Version, bool)> {
        let Lane::Step(version) = self.lane else { return None };
        let has_run = match duty {
            Duty::Preflight { .. } => false,
            Duty::Execute(_) => self.has_just_executed,
            _ => return None,
        };
        let changes_schema = self.look(|state| Some(state.step_of(state.flight(version)?).changes_schema()))?;
        (!has_run || changes_schema).then_some((version, has_run))
    }
}
