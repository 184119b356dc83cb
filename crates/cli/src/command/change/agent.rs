//! Sends files to an agent, which plans them, and hands the accepted plans back to it.
//!
//! The same driver runs here instead if the agent is too old for these calls, if the files exceed a request, or if this program is too old
//! for the answer.

use super::cluster::{Remote, in_turn, submission};
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use lockstep_client::{Client, Error, Kind};
use lockstep_proto::limits::{FOLDER_BYTES_MAX, PLANNING_TIMEOUT, REQUEST_BYTES_MAX, RETRY_PAUSE_MAX};
use lockstep_proto::view::{Migrations, PlanOptions, RehearsalMode, SeenChanges, printable};
use lockstep_rollout::driver::{self, Submission};
use lockstep_rollout::{Origin, Plan, answer, files};

/// Of the files or the plan in a request. The rest is room for its other fields.
const PAYLOAD_BYTES_MAX: usize = FOLDER_BYTES_MAX - REQUEST_BYTES_MAX;

/// The plans of the pending files. Changes nothing.
pub(super) async fn plan(
    context: &Context,
    client: &Client,
    migrations: &Migrations,
    options: &PlanOptions,
) -> Result<Vec<Plan>, Failure> {
    let rehearses = options.rehearsal != RehearsalMode::Never;
    if rehearses && super::is_interactive() {
        context.output.say("planning, and rehearsing on a copy of the schema");
    }
    let plans = async {
        if let Some(plans) = plan_on_agent(client, migrations, options).await? {
            return Ok(plans);
        }
        context.output.say(lockstep_presentation::wording::PLANNED_HERE);
        driver::plan(&Remote(client), files::changes(migrations)?, options).await
    };
    let timed_out = async {
        context.timed_out().await;
        // A call that is retried until the timeout ends just after it, and its error names the cause.
        tokio::time::sleep(if rehearses { RETRY_PAUSE_MAX } else { PLANNING_TIMEOUT }).await;
    };
    tokio::select! {
        plans = plans => plans,
        () = timed_out => Err(Failure::new(Exit::NotYet, "the plan or its rehearsal did not end within --timeout; nothing was submitted")),
    }
}

/// `None`: they must be planned here.
async fn plan_on_agent(
    client: &Client,
    migrations: &Migrations,
    options: &PlanOptions,
) -> Result<Option<Vec<Plan>>, Failure> {
    let files = migrations.paths.iter().flat_map(|path| &path.files);
    if files.map(|file| file.path.len() + file.text.len()).sum::<usize>() > PAYLOAD_BYTES_MAX {
        return Ok(None);
    }
    let answer = match in_turn(async || client.plan_files(migrations, options).await).await {
        Err(error) if may_lack_call(&error) => return Ok(None),
        answer => answer?,
    };
    let Ok(planned) = answer::read_file_plans(answer) else { return Ok(None) };
    Ok(planned?.into_iter().map(escaped).collect())
}

/// Escapes the texts that come from databases and applications, as the client does with other answers. SQL stays as it is.
fn escaped(mut plan: Plan) -> Option<Plan> {
    for hazard in &mut plan.assessed {
        hazard.standing = printable(hazard.standing.clone()).ok()?;
    }
    let (cluster, rehearsal, comparison, announced, usage) =
        printable((plan.cluster, plan.rehearsal, plan.comparison, plan.announced, plan.usage)).ok()?;
    Some(Plan { cluster, rehearsal, comparison, announced, usage, ..plan })
}

/// Submits one of the plans.
pub(super) async fn submit(
    client: &Client,
    plan: &Plan,
    seen: &SeenChanges,
    approves_preparation: bool,
) -> Result<Submission, Failure> {
    if let Origin::Agent { json } = &plan.origin
        && json.len() <= PAYLOAD_BYTES_MAX
    {
        let answer = client.submit_reviewed_plan(json, seen, approves_preparation).await;
        if !answer.as_ref().is_err_and(may_lack_call) {
            return submission(answer);
        }
    }
    driver::submit(&Remote(client), plan.clone(), seen, approves_preparation).await
}

/// An agent denies a method that it does not know. A caller who really lacks a right is denied the older calls too.
fn may_lack_call(error: &Error) -> bool {
    matches!(error.kind(), Kind::Denied | Kind::Unsupported)
}

#[cfg(test)]
mod tests {
    use super::escaped;
    use crate::view::{Rehearsal, sample};
    use lockstep_rollout::risks::Standing;

    #[test]
    fn texts_of_databases_are_escaped_and_sql_is_not() {
        let text = || "a\u{1b}[8m".to_owned();
        let mut plan = sample::file_plan("ALTER TABLE users ADD note text DEFAULT '\u{200e}'");
        plan.rehearsal = Some(Rehearsal::Impossible { reason: text() });
        plan.cluster.as_mut().unwrap().waits_for = vec![text()];
        plan.assessed[0].standing = Standing::Open { evidence: text() };

        let shown = escaped(plan.clone()).unwrap();
        assert!(!serde_json::to_string(&shown).unwrap().contains("\\u001b"));
        assert_eq!(shown.planned, plan.planned);
    }
}
