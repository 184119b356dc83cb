//! Databases that a change or a rollback has not reached.

use crate::context::Context;
use lockstep_client::Client;

/// Warns of each database that no step has waited for.
pub(crate) async fn warn(context: &Context, client: &Client) {
    let Ok(status) = client.status().await else { return };
    for warning in status.warnings.iter().filter(|warning| warning.kind == "not_joined") {
        context.output.say(&format!("warning: {}", warning.message));
    }
    for node in status
        .members
        .iter()
        .map(|member| &member.node)
        .filter(|node| !node.counts() && node.position != status.settled)
    {
        let state = if node.parking.is_some() { "parked" } else { "catching up" };
        context.output.say(&format!("warning: {} is {state}, and has not run all steps yet", node.name));
    }
}
