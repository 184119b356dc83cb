//! One turn after the other: what is owed, do it, wait for what could change the answer.

use super::attempts::{self, Attempts};
use super::liveness::Liveness;
use super::preflight::out_of_reach;
use super::report::Told;
use super::slot::Slot;
use super::survey::Surveyed;
use super::{Reconciler, Shared};
use crate::duty::{Duty, Lane, detour, duty, presumed};
use crate::ledger_view::LedgerView;
use crate::monitor::Stops;
use crate::repeated::Repeated;
use crate::surroundings::look;
use lockstep_core::canary::Observation;
use lockstep_core::in_flight::{Measurement, Obstacle};
use lockstep_core::message::Cause;
use lockstep_core::node::{Node, Role};
use lockstep_core::progress::{Activity, Progress};
use lockstep_core::{LogIndex, State, Version};
use lockstep_database::{Database, Error, KeptSession, Ledger};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

/// The loop of one lane, with what it keeps between two turns. None of it counts: a loop that restarts comes to the same end.
/// Each of thousands of tenants has several, so large parts are boxed.
pub(super) struct Running {
    pub(super) parts: Arc<Reconciler>,
    pub(super) shared: Arc<Shared>,
    pub(super) lane: Lane,
    pub(super) shutdown: CancellationToken,
    applied: watch::Receiver<LogIndex>,
    applied_promptly: watch::Receiver<LogIndex>,
    /// Why forward work waits.
    pub(super) stops: watch::Receiver<Stops>,
    /// The ledger when it was last read.
    pub(super) ledger: Option<LedgerView>,
    /// True when a tenant has executed its step since then. That has checked the older rows, so only the newest are read.
    pub(super) has_just_executed: bool,
    /// Valid for one turn.
    pub(super) surveyed: Surveyed,
    /// The ledger is read again when the database has reconnected more often than this.
    reconnections: u64,
    /// Every call to the database goes through it.
    pub(super) liveness: Liveness,
    /// Up to where standbys must replay the database's log before this lane's switch.
    pub(super) replay_target: Option<u64>,
    /// The same duty is not begun again before the moment.
    held: Option<(Box<Duty>, Instant)>,
    /// The newest order of an operator to try at once, by log index.
    hurried_at: LogIndex,
    /// Why the database could not be asked, and when to ask again.
    out_of_reach: Option<(Obstacle, Instant)>,
    pub(super) attempts: Option<Box<Attempts>>,
    /// Why the database was last reported as not being what it must be, and when to log it again.
    pub(super) misfit_logged: (String, Repeated),
    /// What the newest execution cost.
    pub(super) measured: Option<(Version, Measurement)>,
    pub(super) told: Told,
    pub(super) kept_session: KeptSession,
    /// Its turn among the databases of the agent, until the duty is done or only has to be reported.
    pub(super) slot: Option<Slot>,
    /// What was observed during a soak.
    pub(super) observed: Option<(Box<Duty>, Observation)>,
    /// When an idle node last compared its schema; `None`: that is due.
    pub(super) drift_checked: Option<Instant>,
    progress: Progress,
}

/// Steps will ask again, and say so where everybody sees it.
async fn tell_missing_rights(database: &dyn Database, node: &str) {
    for right in database.missing_rights().await.unwrap_or_default() {
        tracing::warn!(
            node,
            missing = right.message,
            remedy = right.remedy,
            "the agent lacks a right in its database"
        );
    }
}

/// What comes after a turn.
pub(super) enum Next {
    /// Something changed: ask again what is owed.
    AtOnce,
    /// Unless the state asks for something else, ask again after this time.
    After(Duration),
    End,
}

impl Running {
    pub(super) fn new(
        parts: Arc<Reconciler>,
        shared: Arc<Shared>,
        lane: Lane,
        shutdown: CancellationToken,
    ) -> Self {
        Self {
            applied: parts.source.applied(),
            applied_promptly: parts.source.applied_promptly(),
            told: Told::new(&parts.settings),
            stops: shared.stops.subscribe(),
            reconnections: 0,
            liveness: Liveness::new(Arc::clone(&parts)),
            replay_target: None,
            parts,
            shared,
            lane,
            shutdown,
            observed: None,
            slot: None,
            ledger: None,
            has_just_executed: false,
            surveyed: Surveyed::default(),
            held: None,
            hurried_at: LogIndex::default(),
            out_of_reach: None,
            attempts: None,
            misfit_logged: Default::default(),
            measured: None,
            kept_session: KeptSession::default(),
            drift_checked: Some(Instant::now()),
            progress: Progress::default(),
        }
    }

    /// Returns its lane when it has ended. A future has room for its arguments twice, hence the box.
    pub(super) async fn run(mut self: Box<Self>) -> Lane {
        while !self.shutdown.is_cancelled() {
            self.applied.borrow_and_update();
            self.applied_promptly.borrow_and_update();
            // Boxed, because thousands of lanes wait for each one that works.
            let next = Box::pin(self.turn()).await;
            self.surveyed = Surveyed::default();
            match next {
                Next::AtOnce => {}
                Next::After(pause) => self.wait(pause).await,
                Next::End => break,
            }
        }
        self.tell_doing(None);
        self.update_progress(|progress| *progress = Progress::default());
        self.lane
    }

    /// Log index of an operator's newest order not to wait that concerns this lane.
    fn ordered_at(&self) -> LogIndex {
        self.look(|state| match self.lane {
            Lane::Node => state.schemas_asked_at(),
            Lane::Step(version) => state.flight(version).map(|flight| flight.hurried_at).unwrap_or_default(),
        })
    }

    async fn wait(&mut self, pause: Duration) {
        self.slot = None;
        // An order may have come while something else was awaited, and have woken only that.
        if self.ordered_at() > self.hurried_at {
            return;
        }
        let shutdown = self.shutdown.clone();
        let (mut reconnections, known) = (self.shared.reconnections.subscribe(), self.reconnections);
        tokio::select! {
            biased;
            () = self.state_moved() => {}
            _ = reconnections.wait_for(|count| *count != known) => {}
            () = tokio::time::sleep(pause) => {}
            () = shutdown.cancelled() => {}
        }
    }

    /// Returns when the local state has moved.
    pub(super) async fn state_moved(&mut self) {
        if self.applied.changed().await.is_err() {
            // Whoever applied is gone: nothing will move any more, and the shutdown is on its way.
            std::future::pending::<()>().await;
        }
    }

    /// An operator does not want to wait for the next attempt, or the next look at the schema: what is held back is begun at once.
    fn hurry(&mut self) {
        let ordered = self.ordered_at();
        if ordered > self.hurried_at {
            self.hurried_at = ordered;
            self.held = None;
            self.told.forget();
            self.drift_checked = None;
            self.out_of_reach = None;
            if let Some(attempts) = &mut self.attempts {
                attempts.begin_again(&self.parts.settings);
            }
        }
    }

    /// A new connection may lead to a promoted standby that lacks commits: the ledger is read at once.
    fn notice_reconnection(&mut self) {
        let reconnections = *self.shared.reconnections.borrow();
        if reconnections != self.reconnections {
            self.reconnections = reconnections;
            self.held = None;
            self.out_of_reach = None;
            self.replay_target = None;
            self.has_just_executed = false;
        }
    }

    /// Returns when the local state has moved, or the reasons to wait are others.
    pub(super) async fn state_or_stops_moved(&mut self) {
        let moved = tokio::select! {
            biased;
            moved = self.applied_promptly.changed() => moved,
            moved = self.stops.changed() => moved,
        };
        if moved.is_err() {
            // As above; and the monitor ends only together with the loop.
            std::future::pending::<()>().await;
        }
    }

    async fn turn(&mut self) -> Next {
        self.hurry();
        self.notice_reconnection();
        let is_tenant = self.parts.settings.is_tenant;
        if is_tenant && (self.lane == Lane::Node || self.ledger.is_none()) {
            self.ledger.clone_from(&self.shared.ledger());
        }
        let before = self.owed();
        if before == Duty::End {
            return Next::End;
        }
        if let Some(next) = self.still_out_of_reach().await {
            return next;
        }
        if let Some(rest) = self.held_for(&before) {
            return Next::After(rest);
        }
        if is_tenant && before.is_passive() && self.ledger.is_some() {
            return self.begin(before).await;
        }
        if let Some(next) = Box::pin(self.preflight_without_visit(&before)).await {
            return self.hold_back(before, next);
        }
        if !is_tenant || self.survey(&before).await.is_none() {
            if is_tenant && (self.owed() != before || !self.await_slot(&before).await) {
                return Next::AtOnce;
            }
            if let Err(error) = Box::pin(self.read_ledger()).await {
                return Box::pin(self.lost_the_database(&error)).await;
            }
        }
        self.out_of_reach = None;
        let duty = self.owed();
        // Another lane may have executed and reported a version since the ledger was read. It is lost only if it was due before, too.
        if matches!(duty, Duty::ReportLedgerMismatch { .. }) && duty != before {
            return Next::AtOnce;
        }
        if let Some(rest) = self.held_for(&duty) {
            return Next::After(rest);
        }
        self.begin(duty).await
    }

    async fn begin(&mut self, duty: Duty) -> Next {
        // What was held before says nothing any more: it is to be shown again, even if it is owed again at once.
        self.held = None;
        if !duty.needs_slot() {
            self.slot = None;
        } else if !self.surveyed.suffices_for(&duty) && !self.await_slot(&duty).await {
            return Next::AtOnce;
        }
        let next = Box::pin(self.perform(&duty)).await;
        if !self.parts.settings.is_tenant {
            self.slot = None;
        }
        self.hold_back(duty, next)
    }

    /// The duty is not begun again before its pause is over.
    fn hold_back(&mut self, duty: Duty, next: Next) -> Next {
        if let Next::After(pause) = next {
            self.held = Some((duty.into(), Instant::now() + pause));
        }
        next
    }

    /// How long the present duty is held back, by the ledger as last read.
    fn held_for(&mut self, owed: &Duty) -> Option<Duration> {
        let now = Instant::now();
        self.told.forget_unless(owed);
        match &self.held {
            Some((held, until)) if **held == *owed && *until > now => Some(*until - now),
            _ => None,
        }
    }

    /// What is owed, by the ledger as last read.
    pub(super) fn owed(&self) -> Duty {
        let (node, lane) = (self.parts.node, self.lane);
        self.look(|state| match &self.ledger {
            Some(ledger) => duty(state, node, lane, ledger),
            None => presumed(state, node, lane).unwrap_or_else(|| duty(state, node, lane, &LedgerView::default())),
        })
    }

    pub(super) fn look<T>(&self, at: impl FnOnce(&State) -> T) -> T {
        look(self.parts.source.as_ref(), at)
    }

    /// This node, as the state has it.
    pub(super) fn member(&self) -> Option<Node> {
        self.look(|state| state.nodes().get(&self.parts.node).cloned())
    }

    /// Reads only the rows that can matter: who holds a version holds all up to its base.
    async fn read_ledger(&mut self) -> Result<(), Error> {
        let floor = match (std::mem::take(&mut self.has_just_executed), &self.ledger) {
            (true, Some(known)) => known.floor,
            _ => self.read_floor().await?,
        };
        let ledger = self.ledger_above(floor).await?;
        self.note_ledger(ledger);
        Ok(())
    }

    pub(super) fn note_ledger(&mut self, ledger: LedgerView) {
        self.has_just_executed = false;
        self.ledger = Some(ledger);
        self.shared.ledger().clone_from(&self.ledger);
    }

    async fn read_floor(&self) -> Result<Version, Error> {
        let Ledger { head, head_hash, claimed, .. } = self.liveness.call(self.claim()).await?;
        Ok(self.floor_of((head, &head_hash), claimed.as_ref().map(|row| (row.version, row.hash.as_str()))))
    }

    /// The floor of a ledger, from its newest executed version and its oldest claimed one, each with its hash.
    pub(super) fn floor_of(&self, head: (Version, &str), claimed: Option<(Version, &str)>) -> Version {
        self.look(|state| {
            let base = |(version, hash): (Version, &str)| {
                state.entry(version).filter(|entry| entry.hash == hash).map(|entry| entry.base)
            };
            let oldest = claimed.map(base).into_iter().fold(base(head), Ord::min);
            detour::floor(state, oldest.unwrap_or(Version::BASELINE))
        })
    }

    pub(super) async fn ledger_above(&self, floor: Version) -> Result<LedgerView, Error> {
        Ok(LedgerView::new(floor, self.liveness.call(self.parts.database.ledger_rows(floor, u32::MAX)).await?))
    }

    /// The head of the ledger, of a database that this agent has claimed.
    async fn claim(&self) -> Result<Ledger, Error> {
        let (database, owner) = (&self.parts.database, &self.parts.owner);
        match self.member().map(|node| node.role) {
            // Each time: a replica that somebody made a primary must not be believed any more.
            Some(Role::Replica) => {
                *self.shared.is_claimed.lock().await = false;
                return self.own(database.follow(owner).await?);
            }
            Some(Role::Primary) => {
                let mut is_claimed = self.shared.is_claimed.lock().await;
                if !*is_claimed {
                    // A claim would keep the rightful node out.
                    if let Ok(ledger) = database.ledger().await {
                        self.own(ledger)?;
                    }
                    database.claim(owner).await?;
                    *is_claimed = true;
                    tell_missing_rights(database.as_ref(), &owner.node_name).await;
                }
            }
            None => {}
        }
        self.own(database.ledger().await?)
    }

    /// Refuses the database of another node: data source names were mixed up, or the wrong backup was restored.
    fn own(&self, ledger: Ledger) -> Result<Ledger, Error> {
        let other = self.look(|state| {
            state.nodes().get(&self.parts.node).filter(|node| node.database_id != ledger.database_id)?;
            Some(state.nodes_of_database(&ledger.database_id).next()?.name.clone())
        });
        other.map_or(Ok(ledger), |node| {
            Err(Error::OtherNode { database: self.parts.database.place().to_owned(), node })
        })
    }

    async fn still_out_of_reach(&mut self) -> Option<Next> {
        let (obstacle, until) = self.out_of_reach.clone()?;
        let rest = until.checked_duration_since(Instant::now()).filter(|rest| !rest.is_zero())?;
        Box::pin(self.tell_unreachable(obstacle)).await;
        Some(Next::After(rest))
    }

    pub(super) async fn lost_the_database(&mut self, error: &Error) -> Next {
        if matches!(error, Error::NoLedger { .. }) {
            // A backup from before the first claim was restored.
            *self.shared.is_claimed.lock().await = false;
        }
        let text = error.to_string();
        if self.progress.activity != Activity::Unreachable {
            tracing::warn!(node = %self.parts.owner.node_name, %error, "cannot use the database");
        }
        self.show(Activity::Unreachable, None);
        self.show_error(Some(text));
        let pause = attempts::jittered(self.parts.settings.recheck_interval);
        let obstacle = out_of_reach(error);
        self.out_of_reach = Some((obstacle.clone(), Instant::now() + pause));
        self.tell_unreachable(obstacle).await;
        // An agent that has started with a wrong configuration must not have a step reverted at once.
        match (self.ledger.is_some() || error.retryable()).then(|| self.owed()) {
            Some(duty @ (Duty::Execute(_) | Duty::Revert(_))) => self.could_not_begin(&duty, error, pause).await,
            _ => Next::After(pause),
        }
    }

    async fn could_not_begin(&mut self, duty: &Duty, error: &Error, pause: Duration) -> Next {
        if let Some(job) = duty.job() {
            self.count_attempt(job);
            self.failed(duty, job, error).await;
        }
        Next::After(pause)
    }

    async fn perform(&mut self, duty: &Duty) -> Next {
        if duty.job().is_none() {
            self.tell_doing(None);
        }
        if let Some(next) = self.await_subscription(duty).await {
            return next;
        }
        match duty {
            Duty::Preflight { version } => self.preflight(duty, *version).await,
            Duty::Observe { version, .. } => self.observe(duty, *version).await,
            Duty::Execute(job) | Duty::Revert(job) | Duty::CatchUp(job) => Box::pin(self.work(duty, job)).await,
            Duty::AwaitReplication { version, .. } => {
                self.show(Activity::AwaitingReplication, Some(*version));
                Next::After(attempts::jittered(self.parts.settings.replication_interval))
            }
            Duty::AwaitJob { version, name } => {
                self.show(Activity::CatchingUp, Some(*version));
                self.update_progress(|progress| {
                    progress.awaits_job = true;
                    progress.last_error = Some(Cause::Job { job: name.clone() }.to_string());
                });
                Next::After(self.parts.settings.drift_interval)
            }
            Duty::ReportExecuted { version } => self.report_executed(duty, *version).await,
            Duty::ReportReverted { version } => self.report_reverted(duty, *version).await,
            Duty::ReportCaughtUp { position } => self.report_caught_up(duty, position).await,
            Duty::CompareSchema(pace) => self.compare_schema(duty, *pace).await,
            Duty::ReportLedgerMismatch { reason } => self.report_mismatch(duty, reason).await,
            Duty::ForgetVersions { reason } => self.forget_versions(duty, reason).await,
            Duty::Stop { reason } => self.stop(duty, reason).await,
            Duty::End => Next::End,
            Duty::Idle => {
                self.update_progress(|progress| *progress = Progress::default());
                Next::After(self.parts.settings.drift_interval)
            }
        }
    }

    /// Believes that the ledger contradicts the log only once the log is complete here.
    pub(super) async fn stop(&mut self, duty: &Duty, reason: &str) -> Next {
        let source = Arc::clone(&self.parts.source);
        let pause = attempts::jittered(self.parts.settings.recheck_interval);
        match self.while_owed(duty, source.catch_up()).await {
            None => return Next::AtOnce,
            Some(Err(problem)) => {
                self.show(Activity::Stopped, None);
                self.show_error(Some(format!("{reason} (or this agent's log is incomplete: {problem})")));
                return Next::After(pause);
            }
            Some(Ok(())) if self.owed() != *duty => return Next::AtOnce,
            Some(Ok(())) => {}
        }
        if self.show(Activity::Stopped, None) {
            tracing::error!(node = %self.parts.owner.node_name, reason, "stopped: nothing is executed here");
        }
        self.show_error(Some(reason.to_owned()));
        if self.member().is_some_and(|node| node.is_active()) {
            return self.report_mismatch(duty, reason).await;
        }
        Next::After(pause)
    }

    /// Awaits while the duty stays the same; `None` once it is another one, or the loop is to end.
    pub(super) async fn while_owed<T>(&mut self, duty: &Duty, doing: impl Future<Output = T>) -> Option<T> {
        let shutdown = self.shutdown.clone();
        let mut doing = std::pin::pin!(doing);
        loop {
            tokio::select! {
                biased;
                done = &mut doing => return Some(done),
                () = shutdown.cancelled() => return None,
                () = self.state_moved() => {}
            }
            if self.owed() != *duty {
                return None;
            }
        }
    }

    /// Shows what the node is at; true when that is new.
    pub(super) fn show(&mut self, activity: Activity, version: Option<Version>) -> bool {
        let is_new = self.progress.activity != activity || self.progress.version != version;
        if is_new {
            self.update_progress(|progress| *progress = Progress { activity, version, ..Progress::default() });
        }
        is_new
    }

    pub(super) fn show_error(&mut self, error: Option<String>) {
        self.update_progress(|progress| progress.last_error = error);
    }

    pub(super) fn update_progress(&mut self, update: impl FnOnce(&mut Progress)) {
        let before = self.progress.clone();
        update(&mut self.progress);
        if self.progress != before {
            self.shared.show(self.parts.sink.as_ref(), self.lane, &self.progress);
        }
    }
}
