//! No release knows a view or trigger that one change creates and drops, so its drop waits for nobody. PostgreSQL's rules see to that
//! themselves.

use super::arrange;
use crate::catalog::Catalog;
use crate::draft::{Draft, Drafts, Effect};
use lockstep_core::Engine;
use std::collections::BTreeSet;

/// The running release's tables, views, routines and triggers, in lower case.
pub(super) struct NamesInUse(BTreeSet<String>);

impl NamesInUse {
    /// Of the catalog before the change, if that has them all.
    pub(super) fn of(engine: Engine, catalog: &Catalog) -> Option<Self> {
        let tables = catalog.schema.tables.iter().flat_map(|(name, table)| table.triggers.keys().chain([name]));
        let names = tables.chain(catalog.schema.objects.values().flat_map(|objects| objects.keys()));
        (engine != Engine::Postgres && catalog.is_complete)
            .then(|| Self(names.map(|name| name.to_lowercase()).collect()))
    }

    /// Moves a statement before the deployment if it only drops a view or trigger with another name.
    pub(super) fn drop_others_at_once(&self, drafts: &mut Drafts) {
        let Some((drop, switches)) = drafts.steps.split_last() else { return };
        let Some(Effect::Drops(object)) = &drop.effect else { return };
        let is_own = ["view", "trigger"].contains(&object.kind) && !self.0.contains(&object.name.to_lowercase());
        if is_own && drop.step.revert.is_some() && switches.iter().all(arrange::is_switch) {
            drafts.steps = vec![Draft { effect: None, ..drop.clone() }.at_once()];
        }
    }
}
