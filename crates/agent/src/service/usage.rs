//! Asks every node how tables are used. Each agent looks at its own databases.

use super::{Context, kept, log_copy, survey};
use futures_util::{StreamExt as _, future, stream};
use lockstep_consensus::{Answerer, Asked};
use lockstep_core::AgentId;
use lockstep_core::connection::Attribution;
use lockstep_core::node::Node;
use lockstep_core::usage::{Finding, Question};
use lockstep_database::Database;
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// For all databases of one agent.
pub(super) const LOOK_TIME_MAX: Duration = Duration::from_secs(10);

/// For the way to another agent and back.
pub(super) const ROUND_TRIP_MAX: Duration = Duration::from_secs(2);

pub(super) const DATABASES_AT_ONCE: usize = 8;

/// One finding for each question, in their order.
pub(super) async fn look_up(context: &Context, questions: &[Question]) -> Vec<Finding> {
    let agents: BTreeMap<AgentId, String> = context.consensus.with_state(|state| {
        state.nodes().values().map(|node| (node.agent_id, state.agents()[&node.agent_id].name.clone())).collect()
    });
    let of_agent = async |(id, name): (AgentId, String)| {
        if name == context.own.agent_name {
            return of_own_nodes(context, questions).await;
        }
        let answer = context.consensus.ask_member(id.0, &questions, LOOK_TIME_MAX + ROUND_TRIP_MAX).await;
        let findings = answer.ok().filter(|findings: &Vec<Finding>| findings.len() == questions.len());
        findings.unwrap_or_else(|| {
            unknown(questions, format!("agent {name} does not answer, or is of an older release"))
        })
    };
    let of_agents = future::join_all(agents.into_iter().map(of_agent)).await;
    of_agents
        .into_iter()
        .reduce(greatest)
        .unwrap_or_else(|| unknown(questions, "the cluster has no node".to_owned()))
}

/// What one agent asks another.
#[derive(Deserialize)]
#[serde(untagged)]
enum Request {
    Usage(Vec<Question>),
    LogCopy(log_copy::Question),
    Survey(survey::Question),
    Kept(kept::Question),
}

/// For consensus, which hands the questions of other agents over.
pub(crate) fn answerer(context: &Arc<Context>) -> Answerer {
    // The context knows consensus: neither may keep the other alive.
    let context = Arc::downgrade(context);
    Arc::new(move |Asked { question, .. }| {
        let asked = context.upgrade().zip(serde_json::from_value::<Request>(question).ok());
        Box::pin(async move {
            let answer = match asked {
                Some((context, Request::Usage(questions))) => {
                    serde_json::to_value(of_own_nodes(&context, &questions).await)
                }
                Some((context, Request::LogCopy(question))) => {
                    serde_json::to_value(log_copy::answer(&context, question).await)
                }
                Some((context, Request::Survey(question))) => {
                    serde_json::to_value(survey::answer(&context, &question).await)
                }
                Some((context, Request::Kept(question))) => {
                    serde_json::to_value(kept::answer(&context, &question).await)
                }
                None => return serde_json::Value::Null,
            };
            answer.unwrap_or_default()
        })
    })
}

/// A database answers for the schemas of its tenants.
async fn of_own_nodes(context: &Context, questions: &[Question]) -> Vec<Finding> {
    let databases = context.databases();
    let (nodes, users) = context.consensus.with_state(|state| {
        let own =
            state.nodes().values().filter(|node| state.agents()[&node.agent_id].name == context.own.agent_name);
        let with_subscribers = |node: &Node| {
            // A parked one may have lost its slot.
            (node.name.clone(), state.subscribers_of(node).filter(|subscriber| subscriber.is_active()).count())
        };
        let nodes = Vec::from_iter(own.filter(|node| node.tenant_schema.is_none()).map(with_subscribers));
        let present = state.connections().iter().filter(|connections| !connections.is_quiet());
        let clients = present.filter(|connections| state.attribution(&connections.login) != Attribution::Ignored);
        (nodes, BTreeSet::from_iter(clients.map(|connections| connections.login.user.clone())))
    });

    let deadline = Instant::now() + LOOK_TIME_MAX;
    let looks = nodes.into_iter().map(|(node, subscribers)| {
        of_node(databases.get(&node).cloned(), node, subscribers, questions, &users, deadline)
    });
    let looks = stream::iter(Vec::from_iter(looks)).buffer_unordered(DATABASES_AT_ONCE);
    looks.fold(vec![Finding::Absent; questions.len()], |all, one| future::ready(greatest(all, one))).await
}

async fn of_node(
    database: Option<Arc<dyn Database>>,
    node: String,
    subscribers: usize,
    questions: &[Question],
    users: &BTreeSet<String>,
    deadline: Instant,
) -> Vec<Finding> {
    let look = async { lockstep_database::usage::look_up(&*database?, questions, users, subscribers).await.ok() };
    let findings = if Instant::now() < deadline { timeout_at(deadline, look).await.ok().flatten() } else { None };
    let Some(findings) = findings else { return unknown(questions, format!("{node} does not answer in time")) };
    let on_node = |finding| match finding {
        Finding::Present { evidence } => Finding::Present { evidence: format!("seen on node {node}: {evidence}") },
        other => other,
    };
    findings.into_iter().map(on_node).collect()
}

fn unknown(questions: &[Question], reason: String) -> Vec<Finding> {
    vec![Finding::unknown(reason); questions.len()]
}

fn greatest(one: Vec<Finding>, other: Vec<Finding>) -> Vec<Finding> {
    one.into_iter().zip(other).map(|(one, other)| one.max(other)).collect()
}
