//! `node show`.

use super::look::{Look, Tone};
use super::{facts, status, time};
use lockstep_core::{Drift, Timestamp, node};
use lockstep_presentation::sentence;
use lockstep_proto::view::Member;

/// Everything that is known of one member.
pub(crate) fn node(member: &Member, look: Look, now: Timestamp) -> String {
    let node = &member.node;
    let (health_tone, health) = status::health(member);
    let role = match node.role {
        node::Role::Primary => "primary",
        node::Role::Replica if node.is_partial() => "partial subscriber: its schema is not compared",
        node::Role::Replica if node.subscriber.is_some() => "subscriber: receives DDL with its rows",
        node::Role::Replica => "replica: executes nothing, reports what reached it",
    };
    let mut lines = vec![
        ("node", look.paint(Tone::Strong, &node.name)),
        ("id", node.id.to_string()),
        ("state", state(node, look, now)),
        ("version", node.position.to_string()),
        ("schema", node.fingerprint.0.clone()),
        ("database", format!("{role}; database id {}", node.database_id)),
        ("raft", status::raft(member)),
        ("health", look.paint(health_tone, &health)),
        ("agents reach it at", member.agent.addresses.peer.clone()),
        ("clients reach it at", member.agent.addresses.client.clone()),
        ("joined", format!("{} ago ({})", time::age(node.joined_at, now), time::point(node.joined_at))),
    ];
    lines.extend(node.parking.iter().map(|parking| ("parked by", format!("{}: {}", parking.by, parking.reason))));
    lines.extend(node.tenant_schema.iter().map(|schema| ("schema in", schema.host.clone())));
    lines.extend(node.labels.iter().map(|label| ("label", label.clone())));
    lines.extend(node.own_indexes.iter().map(|index| ("own index", index.clone())));
    if let Some(drift) = &node.drift {
        lines.extend(differences(drift).into_iter().map(|line| ("differs", line)));
        lines.push(("what to do", sentence!(RepairNode { name: node.name })));
    }
    lines.extend(status::lag(member).map(|lag| ("replication", lag)));
    if let Some(age_ms) = member.last_seen_age_ms {
        lines.push(("last heard from", format!("{} ago", time::duration(age_ms))));
    }
    if let Some(index) = member.matched_index {
        lines.push(("log known up to", index.to_string()));
    }
    for report in &member.progress {
        lines.push(("at work", report.to_string()));
    }
    facts(&lines, look)
}

fn differences(drift: &Drift) -> Vec<String> {
    let more = (drift.left_out > 0).then(|| format!("and {} more", drift.left_out));
    drift.differences.iter().map(ToString::to_string).chain(more).collect()
}

fn state(node: &node::Node, look: Look, now: Timestamp) -> String {
    let (tone, name) = status::state(node);
    let since = match node.status {
        node::Status::Active => node.drift.as_ref().map(|drift| drift.since),
        node::Status::CatchingUp { since, .. } | node::Status::Quarantined { since, .. } => Some(since),
    };
    let rest = since.map(|since| format!(" for {}", time::age(since, now))).unwrap_or_default();
    format!("{}{rest}", look.paint(tone, name))
}
