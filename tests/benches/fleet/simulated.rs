//! One step on many nodes behind 50 agents: what the real state machine computes, without Raft or databases.

use anyhow::{Result, ensure};
use lockstep_core::command::{Actor, FORMAT, Role};
use lockstep_core::in_flight::{Execution, Preparation};
use lockstep_core::node::{self, Addresses, Candidate, Fingerprint};
use lockstep_core::{AgentId, Command, Engine, LogIndex, NodeId, Objects, Stamped, State, Timestamp, Version};
use lockstep_tests::plan::add_column;
use std::time::Instant;

const AGENTS: u64 = 50;
const TABLES: usize = 50;
/// An agent batches more reports the more nodes it has.
const BATCHES_PER_AGENT: u64 = 10;

pub(crate) fn run(nodes: u64) -> Result<()> {
    let batch_size = nodes.div_ceil(AGENTS * BATCHES_PER_AGENT) as usize;
    let mut state = cluster(nodes)?;
    let spec = add_column("1_phone", Engine::Postgres, "phone");
    apply(&mut state, Role::Operator, Command::SubmitChange { spec, defaults: Default::default() })?;

    let (version, ids) = (Version(1), Vec::from_iter(state.nodes().keys().copied()));
    let execution = Execution {
        changed: [("table_0".to_owned(), Some(Fingerprint("1".repeat(16))))].into(),
        measurement: Default::default(),
    };
    let ready =
        ids.iter().map(|&node| Command::ReportPreparation { node, version, preparation: Preparation::Ready });
    let executed = ids.iter().map(|&node| Command::ReportExecuted { node, version, execution: execution.clone() });
    let begun = Instant::now();
    for reports in [Vec::from_iter(ready), Vec::from_iter(executed)] {
        for batch in reports.chunks(batch_size) {
            apply(&mut state, Role::Agent, Command::ReportBatch { reports: batch.to_vec() })?;
        }
    }
    ensure!(state.version() == version, "the step has not settled");
    println!("  one step, {batch_size} reports an entry: {:.1?}", begun.elapsed());

    let begun = Instant::now();
    apply(&mut state, Role::Agent, Command::AddNode { agent: AgentId(1), candidate: candidate("new") })?;
    let (join, begun) = (begun.elapsed(), Instant::now());
    let megabytes = serde_json::to_vec(&state)?.len() / 1_000_000;
    println!("  one join: {join:.0?}; a snapshot: {megabytes} MB, {:.0?}", begun.elapsed());
    Ok(())
}

/// The first node and its agent are copied in a snapshot: each real join looks at all nodes.
fn cluster(nodes: u64) -> Result<State> {
    let mut state = State::default();
    let (cluster_id, admin_token_hash) = ("fleet".to_owned(), "0".repeat(64));
    apply(
        &mut state,
        Role::Agent,
        Command::Bootstrap { cluster_id, node: NodeId(1), candidate: candidate("first"), admin_token_hash },
    )?;

    let mut snapshot = serde_json::to_value(&state)?;
    for id in 1..=nodes {
        let (name, agent_id) = (format!("tenant_{id}"), AgentId(id % AGENTS + 1));
        let node = node::Node {
            id: NodeId(id),
            name: name.clone(),
            database_id: format!("{id:036}"),
            agent_id,
            ..state.nodes()[&NodeId(1)].clone()
        };
        snapshot["nodes"][id.to_string()] = serde_json::to_value(node)?;
        snapshot["agents"][agent_id.to_string()] =
            serde_json::to_value(node::Agent { id: agent_id, name, ..state.agents()[&AgentId(1)].clone() })?;
    }
    snapshot["applied"] = nodes.into();
    Ok(serde_json::from_value(snapshot)?)
}

fn candidate(name: &str) -> Candidate {
    Candidate {
        name: name.to_owned(),
        engine: Engine::Postgres,
        role: node::Role::Primary,
        agent: name.to_owned(),
        addresses: Addresses { peer: "127.0.0.1:7401".to_owned(), client: "127.0.0.1:7400".to_owned() },
        database_id: name.to_owned(),
        version: Version::BASELINE,
        version_hash: String::new(),
        gaps: [].into(),
        claimed: Vec::new(),
        objects: Objects(
            (0..TABLES).map(|number| (format!("table_{number}"), Fingerprint("0".repeat(16)))).collect(),
        ),
        command_format: FORMAT,
        subscriber: None,
    }
}

fn apply(state: &mut State, role: Role, command: Command) -> Result<()> {
    let stamped =
        Stamped { at: Timestamp(1), actor: Actor { name: "benchmark".to_owned(), role }, request: None, command };
    Ok(state.apply(LogIndex(state.applied().0 + 1), &stamped).result.map(drop)?)
}
