//! Databases that a change or a rollback has not reached.

use crate::context::Context;
use lockstep_client::Client;
use std::collections::BTreeSet;

/// Warns of each database that no step has waited for.
pub(crate) async fn warn(context: &Context, client: &Client) {
    warnings(client).await.iter().for_each(|warning| context.output.say(&format!("warning: {warning}")));
}

/// True when there is such a database.
pub(crate) async fn exists(client: &Client) -> bool {
    !warnings(client).await.is_empty()
}

/// The names of the databases that have not joined or are catching up. `None` if the cluster does not answer.
pub(crate) async fn names(client: &Client) -> Option<BTreeSet<String>> {
    let status = client.status().await.ok()?;
    let not_joined = status.warnings.into_iter().filter(|warning| warning.kind == "not_joined");
    let not_joined =
        not_joined.map(|warning| warning.remedies.first().map_or(warning.message, |remedy| remedy.target.clone()));
    let nodes = status.members.into_iter().map(|member| member.node);
    Some(
        not_joined
            .chain(nodes.filter(|node| !node.counts() && node.parking.is_none()).map(|node| node.name))
            .collect(),
    )
}

async fn warnings(client: &Client) -> Vec<String> {
    let Ok(status) = client.status().await else { return Vec::new() };
    let not_joined = status.warnings.iter().filter(|warning| warning.kind == "not_joined");
    let nodes = status.members.iter().map(|member| &member.node);
    let behind = nodes.filter(|node| !node.counts() && node.position != status.settled).map(|node| {
        let state = if node.parking.is_some() { "parked" } else { "catching up" };
        format!("{} is {state}, and has not run all steps yet", node.name)
    });
    not_joined.map(|warning| warning.message.clone()).chain(behind).collect()
}
