//! Keeps [`Node::own_indexes`] true.

use super::running::Running;
use crate::duty::Duty;
use lockstep_core::in_flight::{Obstacle, ObstacleKind};
use lockstep_core::node::Node;
use lockstep_core::objects::Delta;
use lockstep_core::{Command, Objects, Schema, Version};
use std::collections::BTreeSet;
use std::sync::Arc;

impl Running {
    /// True when the node's own indexes have changed, so that the schema must be compared again. Tables in `differing` are not as `expected`.
    pub(super) async fn report_own_indexes(
        &mut self,
        duty: &Duty,
        schema: &Schema,
        differing: &Delta,
        expected: &Objects,
    ) -> bool {
        let Some(node) = self.member() else { return false };
        let indexes = self.own_indexes(&node, schema, differing, expected);
        let is_known = indexes == node.own_indexes;
        let (report, source) =
            (Command::ReportOwnIndexes { node: node.id, indexes }, Arc::clone(&self.parts.source));
        !is_known
            && self.look(|state| state.can_log(&report))
            && self.report(duty, report).await.is_ok()
            && !matches!(self.while_owed(duty, source.catch_up()).await, Some(Err(_)))
    }

    fn own_indexes(
        &self,
        node: &Node,
        schema: &Schema,
        differing: &Delta,
        expected: &Objects,
    ) -> BTreeSet<String> {
        // On other nodes, a new index is drift: somebody may be creating it everywhere.
        let may_get_more = self.parts.settings.is_tenant || !node.counts();
        let mut own = BTreeSet::new();
        for (name, table) in &schema.tables {
            let known = BTreeSet::from_iter(
                table.indexes.keys().filter(|index| node.own_indexes.contains(*index)).cloned(),
            );
            let is_in_question = differing.contains_key(name) && (may_get_more || !known.is_empty());
            let extra = is_in_question.then(|| schema.extra_indexes(name, expected)).flatten().unwrap_or(known);
            if !extra.is_empty() && !self.is_drift_elsewhere(name, schema) {
                own.extend(extra);
            }
        }
        own
    }

    /// `node accept` adopts a table only if every node reports it as drift. Only older nodes count, or two would keep each other drifted.
    fn is_drift_elsewhere(&self, table: &str, schema: &Schema) -> bool {
        let hash = schema.hashed().0.remove(table);
        self.look(|state| {
            let others = state.nodes().values().filter(|other| other.id < self.parts.node);
            others.filter_map(|other| other.drift.as_ref()).any(|drift| drift.objects.get(table) == Some(&hash))
        })
    }

    /// A change that creates an index of the same name would fail here, and its revert would drop the node's own.
    pub(super) fn own_index_in_the_way(&self, version: Version) -> Option<Obstacle> {
        self.look(|state| {
            let change = &state.changes()[&state.entry(version)?.change];
            let own = &state.nodes().get(&self.parts.node).filter(|node| !change.is_behind(node))?.own_indexes;
            let index = change
                .footprint
                .as_ref()?
                .written()
                .find(|object| object.kind == "index" && own.contains(&object.name))?;
            Some(Obstacle {
                kind: ObstacleKind::Violations,
                message: format!(
                    "change {} creates index {}, and this database has its own index of that name",
                    change.name, index.name
                ),
                remedy: "rename or drop that index; the agent looks again by itself".to_owned(),
            })
        })
    }
}
