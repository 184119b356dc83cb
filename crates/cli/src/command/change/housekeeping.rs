//! A hidden copy of a column holds up nobody: when another change needs the column, the copy is dropped early.

use super::attempt::follow;
use super::confirm;
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::follow::Target;
use crate::view::Plan;
use lockstep_client::Client;
use lockstep_presentation::sentence;

/// Ends the housekeeping that these plans would wait for. True if there was any: the plans are outdated then.
pub(crate) async fn make_room(
    context: &Context,
    client: &Client,
    plans: &[Plan],
    yes: bool,
) -> Result<bool, Failure> {
    let is_submitted = |name: &&String| plans.iter().all(|plan| plan.planned.change.name != **name);
    let mut has_ended = false;
    for (next, check) in plans.iter().filter_map(|plan| Some((&plan.planned.change.name, plan.cluster.as_ref()?)))
    {
        for name in check.queued_behind.iter().filter(is_submitted) {
            let change = client.change(name).await?.change;
            // A request id is good for one request.
            if change.gives_way() && !context.has_request_id() {
                confirm(yes, &format!("drop the hidden copy that {name} keeps, to make room for {next}"))?;
                await_end(context, client, name, next).await?;
                has_ended = true;
            } else if change.awaits_housekeeping() {
                let problem = format!("{next}: change {name} keeps a hidden column or table that is in the way");
                let remedy = sentence!(DropHiddenNow { name });
                return Err(Failure::new(Exit::Blocked, problem).hint(remedy));
            }
        }
    }
    Ok(has_ended)
}

/// Follows the change `name` to its end, because `next` waits for it.
pub(super) async fn await_end(
    context: &Context,
    client: &Client,
    name: &str,
    next: &str,
) -> Result<Exit, Failure> {
    let exit = follow(name, Target::Applied, context).await?;
    let found = client.change(name).await?;
    if exit != Exit::Ok || found.status.is_final() {
        return Ok(exit);
    }
    if found.change.gives_way() && !context.has_request_id() {
        context.output.say(&format!("{next} needs the column: dropping its hidden copy now"));
        for record in found.change.left_before_journals() {
            client
                .approve_step(name, Some(record.step.name.clone()), Some(format!("makes room for {next}")))
                .await?;
        }
    }
    follow(name, Target::Settled, context).await
}
