//! Could the step be executed here now?

use super::attempts;
use super::liveness::Liveness;
use super::running::{Next, Running};
use crate::duty::{Duty, Lane};
use crate::failpoint::{self, Failpoint};
use lockstep_core::footprint::Footprint;
use lockstep_core::in_flight::{Obstacle, ObstacleKind, Preparation, Stage};
use lockstep_core::node::Role;
use lockstep_core::progress::Activity;
use lockstep_core::{Command, Schema, Step, Timestamp, Version, text};
use lockstep_database::Error;
use std::sync::Arc;

impl Running {
    pub(super) async fn preflight(&mut self, duty: &Duty, version: Version) -> Next {
        if let Some(next) = self.await_standbys(version).await {
            return next;
        }
        self.show(Activity::Preflight, Some(version));
        let Some(mut obstacles) = self.obstacles_to(duty, version).await else { return Next::AtOnce };
        match self.schema_obstacle(duty, version).await {
            Ok(found) => obstacles.extend(found),
            Err(next) => return next,
        }
        self.conclude(duty, version, obstacles).await
    }

    /// Those of the database, of its host and of late tenants.
    async fn obstacles_to(&mut self, duty: &Duty, version: Version) -> Option<Vec<Obstacle>> {
        let step = self.step(version)?;
        let mut obstacles = self.obstacles(duty, &step).await?;
        obstacles.extend(self.host_obstacle(&step).or_else(|| self.late_tenant_obstacle(version)));
        Some(obstacles)
    }

    /// Answers from an [early preflight](super::early_preflight), if the duty has one.
    pub(super) async fn preflight_without_visit(&mut self, duty: &Duty) -> Option<Next> {
        let &Duty::Preflight { version } = duty else { return None };
        if !self.take_early_preflight(version) || self.switches_to_backfill(version) {
            return None;
        }
        self.show(Activity::Preflight, Some(version));
        let obstacle = self.host_obstacle(&self.step(version)?).or_else(|| self.own_index_in_the_way(version));
        Some(self.conclude(duty, version, Vec::from_iter(obstacle)).await)
    }

    /// Looks at the clients if the database has no obstacle, and answers.
    async fn conclude(&mut self, duty: &Duty, version: Version, mut obstacles: Vec<Obstacle>) -> Next {
        if obstacles.is_empty() {
            let Some(found) = self.clients_in_the_way(duty, version).await else { return Next::AtOnce };
            obstacles = found;
        }
        self.show_error(obstacles.first().map(|obstacle| obstacle.message.clone()));
        if obstacles.is_empty() {
            failpoint::reach(Failpoint::BeforeReportReady);
            return self.answer(duty, version, Preparation::Ready).await;
        }
        self.answer(duty, version, Preparation::NotReady { obstacles, since: Timestamp(0) }).await
    }

    /// Compares the schema with the expected one, and with the one that the change was planned on.
    async fn schema_obstacle(&mut self, duty: &Duty, version: Version) -> Result<Option<Obstacle>, Next> {
        let known = self.look(|state| {
            let change = &state.changes()[&state.flight(version)?.change];
            // A host compares the plan for its schemas.
            let has_dependents = state.nodes().get(&self.parts.node)?.tenant_schema.is_none()
                && !change.is_in_effect()
                && change.footprint.as_ref().is_none_or(Footprint::needs_whole_schema);
            Some((state.scope_of(change.id), has_dependents.then(|| state.objects().fingerprint())))
        });
        // `whole` is set if the plan depends on objects outside its scope.
        let (scope, whole) = known.ok_or(Next::AtOnce)?;
        if whole.as_ref().is_none_or(|expected| self.parts.slots.is_plan_current(version, expected))
            && let Some(part) = self.scope_if_in_order(duty, version, &scope).await
            && (whole.is_some() || self.outdated(version, &part).is_none())
        {
            return Ok(None);
        }
        let (schema, drift) = match self.inspect(duty).await.ok_or(Next::AtOnce)? {
            Ok(found) => found,
            Err(error) => return Ok(Some(out_of_reach(&error))),
        };
        self.report_drift(duty, &drift).await?;
        if drift.touches(&scope) {
            return Err(Next::After(attempts::jittered(self.parts.settings.recheck_interval)));
        }
        let outdated = self.outdated(version, &schema);
        if let Some(expected) = whole.filter(|_| outdated.is_none() && drift.objects.is_empty()) {
            self.parts.slots.note_current_plan(version, expected);
        }
        Ok(outdated.or_else(|| self.own_index_in_the_way(version)))
    }

    /// What the change in flight was planned on, and is another thing by now. Once it has begun, it is the change that moves things.
    fn outdated(&self, version: Version, schema: &Schema) -> Option<Obstacle> {
        self.look(|state| {
            let change = state.changes().get(&state.flight(version)?.change)?;
            let footprint = change.footprint.as_ref().filter(|_| !change.is_in_effect())?;
            // The plan has seen the shared objects too, so only a host can compare.
            state
                .nodes()
                .get(&self.parts.node)
                .filter(|node| node.tenant_schema.is_none() && !node.is_partial() && !change.is_behind(node))?;
            let outdated = footprint.outdated(schema).into_iter();
            let outdated = outdated.filter(|object| !self.parts.settings.ignored.has(object.owner()));
            let outdated: Vec<String> = outdated.map(ToString::to_string).collect();
            (!outdated.is_empty()).then(|| Obstacle {
                kind: ObstacleKind::Outdated,
                message: format!(
                    "since change {} was planned, another one has altered {}",
                    change.name,
                    outdated.join(", ")
                ),
                remedy: "submit it again under another name".to_owned(),
            })
        })
    }

    /// What the database finds in the way.
    pub(super) async fn obstacles(&mut self, duty: &Duty, step: &Step) -> Option<Vec<Obstacle>> {
        if std::mem::take(&mut self.surveyed.is_ready) {
            return Some(Vec::new());
        }
        self.visit(duty).await?;
        let is_replica = self.member().is_some_and(|node| node.role == Role::Replica);
        let (parts, shared) = (Arc::clone(&self.parts), Arc::clone(&self.shared));
        let liveness = self.liveness.clone();
        let preflight = async {
            let _permit = shared.preflights.acquire().await;
            let (database, limits) = (&parts.database, &parts.settings.limits);
            let look = if is_replica {
                database.replica_preflight(step, limits)
            } else {
                database.preflight(step, limits)
            };
            obstacles_unless_silent(&liveness, look).await
        };
        self.while_owed(duty, preflight).await
    }

    pub(super) async fn clients_in_the_way(&mut self, duty: &Duty, version: Version) -> Option<Vec<Obstacle>> {
        let (clients, liveness) = (Arc::clone(&self.parts.clients), self.liveness.clone());
        self.while_owed(duty, obstacles_unless_silent(&liveness, clients.obstacles(version))).await
    }

    /// Tells the answer if it is news.
    async fn answer(&mut self, duty: &Duty, version: Version, answer: Preparation) -> Next {
        let settings = &self.parts.settings;
        let pause = match answer {
            Preparation::Ready => settings.ready_recheck_interval,
            Preparation::NotReady { .. } => settings.recheck_interval,
        };
        // As the log will have it: otherwise it would always be news.
        let answer = text::escaped(&answer).ok().flatten().unwrap_or(answer);
        let known = self.reported_preparation(version);
        let is_news = self.told.is_news(version, &answer, known.as_ref(), settings);
        if is_news {
            let node = self.parts.node;
            let report = Command::ReportPreparation { node, version, preparation: answer.clone() };
            match self.report(duty, report).await {
                Ok(()) => self.told.prepared(version, answer),
                Err(next) => return next,
            }
        }
        Next::After(attempts::jittered(pause))
    }

    pub(super) fn reported_preparation(&self, version: Version) -> Option<Preparation> {
        let node = self.parts.node;
        self.look(|state| match &state.flight(version)?.stage {
            Stage::Preparing { reports } => reports.get(&node).cloned(),
            _ => None,
        })
    }

    /// While the step is being prepared, the others must see what this node waits for.
    pub(super) async fn tell_unreachable(&mut self, obstacle: Obstacle) {
        let Some(version) = self.preparing() else { return };
        let duty = self.owed();
        let answer = Preparation::NotReady { obstacles: vec![obstacle], since: Timestamp(0) };
        // Told again in the next turn if it could not be told now.
        let _ = self.answer(&duty, version, answer).await;
    }

    fn preparing(&self) -> Option<Version> {
        if !self.member().is_some_and(|node| node.is_active()) {
            return None;
        }
        let Lane::Step(version) = self.lane else { return None };
        self.look(|state| {
            let flight = state.flight(version)?;
            (!flight.stage.is_confirmed() && state.contender(flight).is_none()).then_some(version)
        })
    }
}

async fn obstacles_unless_silent(liveness: &Liveness, look: impl Future<Output = Vec<Obstacle>>) -> Vec<Obstacle> {
    liveness.call(async { Ok(look.await) }).await.unwrap_or_else(|error| vec![out_of_reach(&error)])
}

/// Why the database could not be asked, with what to do: not every database that cannot be used is down.
pub(super) fn out_of_reach(error: &Error) -> Obstacle {
    let (kind, remedy) = match error {
        Error::Unreachable { .. } | Error::ConnectionLost { .. } => (
            ObstacleKind::Unreachable,
            "start the database or fix the connection to it; the agent tries again by itself",
        ),
        Error::NoPermission { remedy, .. } | Error::ReadOnly { remedy, .. } => {
            (ObstacleKind::Permission, remedy.as_str())
        }
        _ => (ObstacleKind::Unreachable, "fix what it says; the agent tries again by itself"),
    };
    Obstacle { kind, message: error.to_string(), remedy: remedy.to_owned() }
}
