//! `lockstep node accept`

use crate::command::took_effect;
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;

#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    /// Name of a node with drift. The objects that are the same on all nodes are adopted
    #[arg(value_name = "NODE")]
    name: String,
    /// Reason, for the audit log
    #[arg(long, value_name = "TEXT")]
    reason: String,
}

pub(crate) async fn run(arguments: &Arguments, context: &Context) -> Result<Exit, Failure> {
    let Arguments { name, reason } = arguments;
    let client = context.client().await?;
    let showed_drift = client.node(name).await?.node.drift.is_some();
    let (revision, had_drift) = client.accept_drift(name, reason).await?;
    if !had_drift.unwrap_or(showed_drift) {
        let next =
            "the agents compare their schemas now; if you have just changed one by hand, repeat this command";
        return took_effect(context, "had no known drift", name, revision, next);
    }
    let Some(left) = client.node(name).await?.node.drift else {
        let next = "a node that is brought up from an older version needs the same change by hand";
        return took_effect(context, "accepted", name, revision, next);
    };
    context.output.say(&format!("warning: only a part was accepted; {name} still has {left}"));
    took_effect(
        context,
        "accepted",
        name,
        revision,
        &format!("repeat this command to learn why, or see: lockstep node repair {name}"),
    )
}
