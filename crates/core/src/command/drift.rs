//! Drift: nodes report objects that differ from the expected schema, and the cluster adopts those that are equal on all nodes.
//!
//! The version log is not rewritten: a database that catches up from an older version lacks an adopted object, reports that as drift,
//! and gets the object by hand as well.

use super::Reply;
use crate::change::{Change, StepRecord, StepStatus};
use crate::drift::Drift;
use crate::event::Event;
use crate::ids::NodeId;
use crate::in_flight::InFlight;
use crate::message::{Action, Reason, Refusal, Situation};
use crate::node::Node;
use crate::objects::{Adoption, Delta};
use crate::state::{Context, State, require_reason};
use crate::version::Outcome;

pub(super) fn report(
    state: &mut State,
    context: &mut Context<'_>,
    id: NodeId,
    drift: &Drift,
) -> Result<Reply, Refusal> {
    context.require_agent(&Action::Report)?;
    let mut drift = drift.clone();
    // What an accepted step has left was reported with the step, maybe after this was read.
    if let Some(known) = &state.node(id)?.drift {
        for scope in state
            .flights()
            .filter(|flight| flight.stage.is_accepting())
            .map(|flight| state.scope_of(flight.change))
        {
            for (name, hash) in known.objects.iter().filter(|(name, _)| scope.owns(name)) {
                drift.objects.entry(name.clone()).or_insert_with(|| hash.clone());
            }
        }
    }
    set_drift(state, context, id, drift);
    Ok(Reply::Done)
}

/// Replaces what is known of a node's drift.
pub(super) fn set_drift(state: &mut State, context: &mut Context<'_>, id: NodeId, mut drift: Drift) {
    let Some(node) = state.nodes.get(&id) else { return };
    let position = node.position.clone();
    if node.is_active() {
        // It may have been adopted since the node looked.
        let expected = state.objects_at(&position);
        drift.objects.retain(|name, hash| expected.0.get(name) != hash.as_ref());
        drift.differences.retain(|difference| drift.objects.contains_key(&difference.owner));
    }
    drift.since = node.drift.as_ref().map_or(context.at, |known| known.since);
    state.forget_readiness(|scope| drift.touches(scope), |node| node == id);
    let drift = (!drift.objects.is_empty()).then_some(drift);
    if state.nodes[&id].drift != drift {
        context.events.push(if drift.is_some() {
            Event::NodeDrifted { node: id }
        } else {
            Event::NodeRepaired { node: id }
        });
        state.nodes.set_drift(id, drift);
    }
    state.set_position(context, id, position);
}

/// Replaces the part of a node's drift that concerns the objects of one step.
pub(super) fn set_drift_of_step(
    state: &mut State,
    context: &mut Context<'_>,
    id: NodeId,
    flight: &InFlight,
    found: Delta,
) {
    let scope = state.scope_of(flight.change);
    let mut drift = state.nodes.get(&id).and_then(|node| node.drift.clone()).unwrap_or_default();
    drift.objects.retain(|name, _| !scope.owns(name));
    drift.objects.extend(found);
    set_drift(state, context, id, drift);
}

pub(super) fn accept(
    state: &mut State,
    context: &mut Context<'_>,
    name: &str,
    reason: &str,
) -> Result<Reply, Refusal> {
    let action = Action::AcceptSchema { node: name.to_owned() };
    context.require_operator(&action)?;
    require_reason(reason, &action)?;
    let node = state.require_node(name)?;
    let refuse = |why: Situation| Err(action.refused(why));
    if let Some(late) =
        state.nodes.values().find(|other| !other.is_active() && (other.counts() || other.id == node.id))
    {
        return refuse(Situation::MustCatchUp { node: late.name.clone() });
    }
    let Some(drift) = &node.drift else {
        // The operator may know of a change that the agents have not seen yet.
        state.schemas_asked_at = context.index;
        return Ok(Reply::unchanged(Situation::NoDrift, None));
    };
    let common = state.common_drift();
    if common.is_empty() {
        if let Some(flight) = state.flight_on(drift) {
            return refuse(Situation::StepHalfWay { change: state.changes[&flight.change].name.clone() });
        }
        if let Some(change) = state.copier_of(drift) {
            return refuse(Situation::CopyLacksIt { change: change.name.clone(), node: name.to_owned() });
        }
        let differs = |other: &&Node| other.drift.as_ref().is_none_or(|its| its.objects != drift.objects);
        let others = state.nodes.values().filter(|other| other.is_active()).filter(differs);
        return refuse(Situation::DriftDiffers {
            node: name.to_owned(),
            objects: drift.objects.keys().cloned().collect(),
            others: others.map(|other| other.name.clone()).collect(),
        });
    }
    let action = Action::AcceptObjects { node: name.to_owned(), objects: common.keys().cloned().collect() };
    context.record(state, action, reason, Vec::new());
    adopt(state, context, common);
    Ok(Reply::Done)
}

/// Adopts the objects that every node's configuration allows to adopt without an operator.
pub(crate) fn adopt_where_allowed(state: &mut State, context: &mut Context<'_>) {
    let mut common = state.common_drift();
    common.retain(|name, _| {
        let nodes = state.nodes.values().filter(|node| node.counts() && node.covers(name));
        nodes.filter_map(|node| node.drift.as_ref()).all(|drift| drift.adoptable.contains(name))
    });
    if !common.is_empty() && !state.is_unproved {
        let action = Action::Adopt { objects: common.keys().cloned().collect() };
        context.record(state, action, Reason::AdoptedBySetting, Vec::new());
        adopt(state, context, common);
    }
}

/// What an accepted step has left on all nodes alike is expected from now on. The rest stays drift.
pub(crate) fn adopt_leftovers(state: &mut State, context: &mut Context<'_>, flight: &InFlight) {
    let (scope, mut common) = (state.scope_of(flight.change), state.common_drift());
    common.retain(|name, _| scope.owns(name));
    state.unrepaired.insert(flight.version);
    if !common.is_empty() {
        adopt(state, context, common);
    }
}

fn adopt(state: &mut State, context: &mut Context<'_>, objects: Delta) {
    // What is adopted of an accepted step stays for good.
    for version in state.unrepaired.clone() {
        let change = state.entry_mut(version).change;
        let scope = state.scope_of(change);
        if objects.keys().any(|name| scope.owns(name)) {
            state.unrepaired.remove(&version);
        }
    }
    let patch = state.objects.patch_to(objects);
    state.change_objects(context, &patch.after);
    state.adoptions.push(Adoption { index: context.index, version: state.version, patch });
    review_drift(state, context);
}

/// Forgets the drift that has become the expected schema.
pub(crate) fn review_drift(state: &mut State, context: &mut Context<'_>) {
    let drifts: Vec<_> = state.nodes.values().filter_map(|node| Some((node.id, node.drift.clone()?))).collect();
    drifts.into_iter().for_each(|(id, drift)| set_drift(state, context, id, drift));
}

/// Once every node has the objects from before, nothing is left of an accepted step.
pub(crate) fn note_repaired(state: &mut State) {
    for version in state.unrepaired.clone() {
        let change = state.entry_mut(version).change;
        let scope = state.scope_of(change);
        let is_repaired =
            |node: &Node| node.is_active() && !node.drift.as_ref().is_some_and(|drift| drift.touches(&scope));
        if state.nodes.values().filter(|node| node.counts()).all(is_repaired)
            && let Outcome::Accepted { in_part, .. } = &mut state.entry_mut(version).outcome
        {
            *in_part = false;
            state.unrepaired.remove(&version);
        }
    }
}

impl State {
    /// The objects that differ on all nodes in the same way, and that no confirmed step is changing.
    fn common_drift(&self) -> Delta {
        let nodes = || self.nodes.values().filter(|node| node.counts());
        let first = nodes().find(|node| node.tenant_schema.is_none() && !node.is_partial());
        let Some(first) = first.and_then(|node| node.drift.as_ref()) else { return Delta::new() };
        let mut common = first.objects.clone();
        for node in nodes() {
            let drift = node.drift.as_ref().filter(|_| node.is_active());
            common.retain(|name, hash| {
                !node.covers(name) || drift.is_some_and(|drift| drift.objects.get(name) == Some(hash))
            });
        }
        let busy = self.changing().map(|flight| flight.change).chain(self.copying().map(|change| change.id));
        for scope in busy.map(|change| self.scope_of(change)) {
            common.retain(|name, _| !scope.owns(name));
        }
        common
    }

    /// The confirmed step that keeps drift from being adopted.
    pub(crate) fn flight_on(&self, drift: &Drift) -> Option<&InFlight> {
        self.changing().find(|flight| {
            let scope = self.scope_of(flight.change);
            drift.objects.keys().any(|name| scope.owns(name))
        })
    }

    /// The change that would discard this drift if it were adopted.
    pub(crate) fn copier_of(&self, drift: &Drift) -> Option<&Change> {
        self.copying().find(|change| {
            let scope = self.scope_of(change.id);
            drift.objects.keys().any(|name| scope.owns(name))
        })
    }

    /// Changes that have made a copy of a column or table, and are yet to put it in the place of the original.
    fn copying(&self) -> impl Iterator<Item = &Change> {
        let is_copy = |record: &StepRecord| {
            record.step.is_scaffolding && matches!(record.status, StepStatus::Settled { .. })
        };
        let is_to_come = |record: &StepRecord| record.is_unfinished() && !record.is_rollback();
        let open = self.unfinished_changes().filter(|_| !self.is_unproved);
        open.filter(move |change| change.steps.iter().any(is_copy) && change.steps.iter().any(is_to_come))
    }

    /// Confirmed steps that change the schema. After a recovery, the databases may be far beyond any step.
    fn changing(&self) -> impl Iterator<Item = &InFlight> {
        self.flights().filter(|flight| {
            flight.stage.is_confirmed() && (self.step_of(flight).changes_schema() || self.is_unproved)
        })
    }
}
