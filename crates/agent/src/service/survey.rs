//! Asks every node which migrations its history lists, and what its schema has of them. Each agent looks at its own databases.

use super::Context;
use super::usage::{DATABASES_AT_ONCE, LOOK_TIME_MAX, ROUND_TRIP_MAX};
use futures_util::{StreamExt as _, future, stream};
use lockstep_core::drift::Ignored;
use lockstep_core::footprint::{Footprint, Object, Scope};
use lockstep_core::node::Node;
use lockstep_core::{AgentId, Schema};
use lockstep_database::Database;
use lockstep_planner::bookkeeping::{HistoryTable, history};
use lockstep_planner::name::Words;
use lockstep_rollout::ahead::Alike;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::sync::{Arc, PoisonError};
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// Schemas are read only after an accident, and then for every tenant.
const SCHEMAS_TIME_MAX: Duration = Duration::from_secs(120);

/// For each agent.
#[derive(Serialize, Deserialize)]
pub(super) struct Question {
    history_tables: BTreeSet<String>,
    /// Those that the files declare.
    #[serde(default)]
    declared: Vec<HistoryTable>,
    words: Option<Words>,
}

impl Question {
    fn time_max(&self) -> Duration {
        if self.words.is_some() { SCHEMAS_TIME_MAX } else { LOOK_TIME_MAX }
    }
}

/// See [`lockstep_rollout::driver::Host::survey`].
pub(super) async fn ask(context: &Context, declared: &[HistoryTable], words: Option<&Words>) -> Vec<Alike> {
    let (history_tables, agents) = context.consensus.with_state(|state| {
        let tables = state.objects().0.keys().filter(|name| history::is_read(name, declared));
        (
            BTreeSet::from_iter(tables.cloned()),
            Vec::from_iter(state.agents().values().map(|agent| (agent.id, agent.name.clone()))),
        )
    });
    if history_tables.is_empty() {
        return Vec::new();
    }
    let question = &Question { history_tables, declared: declared.to_vec(), words: words.cloned() };
    let of_agent = async |(id, name): (AgentId, String)| match name == context.own.agent_name {
        true => answer(context, question).await,
        false => context
            .consensus
            .ask_member(id.0, question, question.time_max() + ROUND_TRIP_MAX)
            .await
            .unwrap_or_default(),
    };
    let mut groups = future::join_all(agents.into_iter().map(of_agent)).await.concat();
    let nodes = context.consensus.with_state(|state| {
        let asked = state.nodes().values().filter(|node| node.is_active() && !node.is_partial());
        let silent = asked.filter(|node| groups.iter().all(|group| !group.nodes.contains(&node.name)));
        BTreeSet::from_iter(silent.map(|node| node.name.clone()))
    });
    groups.extend((!nodes.is_empty()).then(|| Alike { nodes, are_silent: true, ..Alike::default() }));
    groups
}

pub(super) async fn answer(context: &Context, question: &Question) -> Vec<Alike> {
    let (databases, deadline) = (context.databases(), Instant::now() + question.time_max());
    let Some(tables) = history_tables(context, question).await else { return Vec::new() };
    let nodes = context.consensus.with_state(|state| {
        let own = |(name, database): (String, Arc<dyn Database>)| {
            let node = state.node_named(&name).filter(|node| !node.is_partial())?;
            (state.agents()[&node.agent_id].name == context.own.agent_name).then(|| (node.clone(), database))
        };
        Vec::from_iter(databases.into_iter().filter_map(own))
    });
    let look = async |(node, database): (Node, Arc<dyn Database>)| {
        let found = timeout_at(deadline, of_node(context, question, &tables, &node, &*database));
        Some((node.name.clone(), found.await.ok()??))
    };
    let mut looks = stream::iter(Vec::from_iter(nodes.into_iter().map(look))).buffered(DATABASES_AT_ONCE);

    let mut groups: Vec<(Alike, BTreeSet<String>)> = Vec::new();
    while let Some(found) = looks.next().await {
        let Some((node, found)) = found else { continue };
        match groups.iter_mut().find(|(known, _)| *known == found) {
            Some((_, nodes)) => _ = nodes.insert(node),
            None => groups.push((found, [node].into())),
        }
    }
    let groups = Vec::from_iter(groups.into_iter().map(|(found, nodes)| Alike { nodes, ..found }));
    let differing = groups.iter().filter(|group| !group.differing.is_empty()).flat_map(|group| &group.nodes);
    *context.seen_differing.lock().unwrap_or_else(PoisonError::into_inner) = differing.cloned().collect();
    groups
}

/// Their definitions, which say whose tables they are.
async fn history_tables(context: &Context, question: &Question) -> Option<Schema> {
    let tables = question.history_tables.iter().map(|table| Object::whole("table", table));
    let scope = Scope::of(Some(&Footprint::of(BTreeSet::new(), tables.collect())));
    let mut schema = context.planning_node().ok()?.1.schema_within(&scope).await.ok()?;
    schema.retain(|name| question.history_tables.contains(name));
    Some(schema)
}

/// Without its name.
async fn of_node(
    context: &Context,
    question: &Question,
    history_tables: &Schema,
    node: &Node,
    database: &dyn Database,
) -> Option<Alike> {
    let (_visit, template) = (database.visit(), context.own.template_schema.as_deref());
    let mut found = Alike { are_schemas: node.tenant_schema.is_some(), ..Alike::default() };
    for query in history::queries_by_part(database.engine(), history_tables, template, &question.declared) {
        if node.covers(query.table()) {
            let sql = node.tenant_schema.as_ref().map_or(query.sql(), |own| own.qualify(&query.sql(), &node.name));
            found.histories.push(query.history(&database.text_rows(&sql).await.ok()?));
        }
    }

    if let Some(words) = &question.words {
        let mut schema = Ignored { patterns: context.own.ignored.clone() }.strip(database.schema().await.ok()?);
        schema.remove_indexes(&node.own_indexes.iter().filter(|index| !words.may_name(index)).cloned().collect());
        found.differing =
            context.consensus.with_state(|state| state.unexplained(&schema.hashed(), &node.position, &[]));
        let is_named = named_objects(&schema, words);
        found.differing.retain(|name, _| node.covers(name) && is_named(name));
        schema.retain(|name| is_named(name));
        found.schema = schema;
        let endpoint =
            context.consensus.with_state(|state| state.agents()[&node.agent_id].addresses.client.clone());
        found.endpoint = (!found.are_schemas).then_some(endpoint);
    }
    template.into_iter().for_each(|template| found.schema.set_template(template));
    Some(found)
}

/// The objects that the words name, the tables of the indexes that they name, and the sequences that such tables may have.
fn named_objects<'a>(schema: &Schema, words: &'a Words) -> impl Fn(&str) -> bool + use<'a> {
    let is_named = |name: &String| words.may_name(name);
    let tables = schema.tables.iter().filter(|(name, table)| is_named(name) || table.indexes.keys().any(is_named));
    let tables = Vec::from_iter(tables.map(|(name, _)| name));
    let sequences = schema.objects.get("sequence").into_iter().flat_map(|sequences| sequences.keys());
    let sequences = sequences.filter(|sequence| tables.iter().any(|table| sequence.starts_with(*table)));
    let implied = BTreeSet::from_iter(sequences.chain(tables.iter().copied()).cloned());
    move |name| implied.contains(name) || words.may_name(name.split('(').next().unwrap_or(name))
}
