//! Looking at the schema: which objects are not what they must be?

use super::attempts::jittered;
use super::running::{Next, Running};
use crate::duty::{Duty, Pace, mismatch};
use crate::settings::SMALL_SCHEMA_OBJECTS_MAX;
use lockstep_core::footprint::Scope;
use lockstep_core::objects::Delta;
use lockstep_core::progress::Activity;
use lockstep_core::schema::Definition;
use lockstep_core::{Command, Drift, Objects, Schema, Version, drift};
use lockstep_database::Error;
use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Drift that blocks no change may stay for days: it is looked at so many times less often.
const DRIFTED_PACE: u32 = 5;

/// Between two looks at a large schema for which no change waits: reading 100,000 tables takes many seconds.
const PAUSE_PER_OBJECT: Duration = Duration::from_millis(10);

impl Running {
    /// True where reading the whole schema costs more than most steps.
    pub(super) fn reads_scope_only(&self) -> bool {
        self.parts.settings.is_tenant || self.look(|state| state.objects().0.len() > SMALL_SCHEMA_OBJECTS_MAX)
    }

    /// The schema as it is: at least the objects of `scope`. `None` when the duty is another one by now.
    pub(super) async fn schema(&mut self, duty: &Duty, scope: &Scope) -> Option<Result<Schema, Error>> {
        if let Some((_, schema)) = self.surveyed.schema.take_if(|(surveyed, _)| surveyed == scope) {
            return Some(Ok(self.parts.settings.ignored.strip(schema)));
        }
        self.visit(duty).await?;
        let (parts, shared) = (Arc::clone(&self.parts), Arc::clone(&self.shared));
        let liveness = self.liveness.clone();
        let reads_scope_only = self.reads_scope_only();
        let read = async {
            let _permit = shared.introspections.acquire().await;
            let read =
                if reads_scope_only { parts.database.schema_within(scope) } else { parts.database.schema() };
            liveness.introspection(read).await
        };
        Some(self.while_owed(duty, read).await?.map(|schema| parts.settings.ignored.strip(schema)))
    }

    /// A schema without the node's own indexes, and its hashes.
    pub(super) fn common_part(&self, mut schema: Schema) -> (Schema, Objects) {
        schema.remove_indexes(&self.member().map(|node| node.own_indexes).unwrap_or_default());
        let objects = self.remember(&schema);
        (schema, objects)
    }

    /// The objects of a scope, if a look at them alone finds them as expected. Otherwise it takes [`Running::inspect`] to say what differs.
    pub(super) async fn scope_if_in_order(
        &mut self,
        duty: &Duty,
        version: Version,
        scope: &Scope,
    ) -> Option<Schema> {
        if !self.reads_scope_only() || self.own_index_in_the_way(version).is_some() {
            return None;
        }
        let found = self.schema(duty, scope).await?.ok()?;
        let ((schema, objects), ledger) = (self.common_part(found), self.ledger.as_ref()?);
        let delta = self.look(|state| state.unexplained_within(scope, &objects, &ledger.position(state)));
        self.own_part(delta).is_empty().then_some(schema)
    }

    /// The schema, and what the ledger does not explain of it. Other lanes go on meanwhile, so the ledger is read before and after.
    pub(super) async fn inspect(&mut self, duty: &Duty) -> Option<Result<(Schema, Drift), Error>> {
        let before = self.ledger.clone()?;
        let whole = match self.schema(duty, &Scope::default()).await? {
            Ok(found) => found,
            Err(error) => return Some(Err(error)),
        };
        let (schema, objects) = self.common_part(whole.clone());
        let after = match self.ledger_above(before.floor).await {
            Ok(after) => after,
            Err(error) => return Some(Err(error)),
        };
        let (delta, expected) = self.look(|state| {
            let position = after.position(state);
            let delta = state.unexplained(&objects, &position, &after.unsteady_since(&before));
            let expected = if delta.is_empty() { Objects::default() } else { state.objects_at(&position) };
            // A replica's ledger can be ahead of its agent's log.
            mismatch::between(state, &after).is_none().then_some((delta, expected))
        })?;
        let delta = self.own_part(delta);
        if self.report_own_indexes(duty, &whole, &delta, &expected).await {
            return None;
        }
        let drift = self.explain(delta, &schema, &expected);
        Some(Ok((schema, drift)))
    }

    /// Hashes a schema, and keeps its definitions and the expected ones: to name what differs later.
    fn remember(&self, schema: &Schema) -> Objects {
        let (mut objects, mut is_new) = (Objects::default(), false);
        let found = schema.by_owner();
        let mut known = self.shared.definitions();
        for (name, definition) in found {
            let hash = definition.fingerprint();
            is_new |= known.insert(hash.clone(), definition).is_none();
            objects.0.insert(name, hash);
        }
        if is_new {
            self.look(|state| {
                let patches = state.flights().filter_map(|flight| state.patch(flight.version));
                let coming = patches.flat_map(|patch| patch.after.values().flatten());
                let wanted: HashSet<&str> = state
                    .objects()
                    .0
                    .values()
                    .chain(coming)
                    .chain(objects.0.values())
                    .map(|hash| hash.0.as_str())
                    .collect();
                known.retain(|hash, _| wanted.contains(hash.0.as_str()));
            });
            self.parts.memory.keep(&known);
        }
        objects
    }

    fn explain(&self, delta: Delta, schema: &Schema, expected: &Objects) -> Drift {
        if delta.is_empty() {
            return Drift::default();
        }
        let (known, found, none) = (self.shared.definitions(), schema.by_owner(), Definition::default());
        let differences = delta.keys().filter_map(|name| {
            let expected = expected.0.get(name).map_or(Some(&none), |hash| known.get(hash))?;
            Some(found.get(name).unwrap_or(&none).differences(name, expected))
        });
        let differences = differences.flatten().collect();
        let is_adoptable =
            |name: &&String| self.parts.settings.adopted.iter().any(|pattern| drift::matches(pattern, name));
        Drift { adoptable: delta.keys().filter(is_adoptable).cloned().collect(), ..Drift::new(delta, differences) }
    }

    /// Reports drift, or that there is none, unless the log knows.
    pub(super) async fn report_drift(&mut self, duty: &Duty, drift: &Drift) -> Result<(), Next> {
        let known = self.member().and_then(|node| node.drift).unwrap_or_default();
        let is_same = known.objects == drift.objects && drift.adoptable.is_subset(&known.adoptable);
        if is_same && known.differences.len() >= drift.differences.len() {
            return Ok(());
        }
        if !drift.objects.is_empty() {
            self.log_misfit(&drift.to_string());
        }
        self.report(duty, Command::ReportDrift { node: self.parts.node, drift: drift.clone() }).await
    }

    /// From time to time: is the schema still what it must be?
    pub(super) async fn compare_schema(&mut self, duty: &Duty, pace: Pace) -> Next {
        self.show(Activity::Idle, None);
        self.show_error(None);
        let settings = &self.parts.settings;
        let ledger_interval = settings.drift_interval.min(match pace {
            Pace::Routine => settings.drift_interval,
            Pace::Drifted => settings.recheck_interval * DRIFTED_PACE,
            Pace::Blocking => jittered(settings.recheck_interval),
        });
        let interval = match self.look(|state| state.objects().0.len()) {
            objects if objects > SMALL_SCHEMA_OBJECTS_MAX && pace != Pace::Blocking => {
                ledger_interval.max(PAUSE_PER_OBJECT * objects as u32)
            }
            _ => ledger_interval,
        };
        let since = self.drift_checked.map(|checked| checked.elapsed());
        if let Some(since) = since.filter(|since| *since < interval) {
            return Next::After(ledger_interval.min(interval - since));
        }
        match self.inspect(duty).await {
            None => return Next::AtOnce,
            Some(Err(error)) => self.show_error(Some(error.to_string())),
            Some(Ok((_, drift))) => {
                if let Err(next) = self.report_drift(duty, &drift).await {
                    return next;
                }
            }
        }
        self.drift_checked = Some(Instant::now());
        Next::After(ledger_interval)
    }
}
