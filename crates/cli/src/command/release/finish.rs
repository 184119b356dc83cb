//! `lockstep release finish`: the one approval for everything that follows a deployment.

use super::add::share_users;
use super::{Name, is_live, late_writes, lineage, needed_changes, older, refuse_request_id};
use crate::command::change::{approve, ask, job, missing};
use crate::command::left_out;
use crate::context::{Context, now};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::follow::{Follow, Shows, Target};
use crate::render;
use crate::view::{Finished, StepName};
use lockstep_client::Client;
use lockstep_core::change::{Change, Status};
use lockstep_core::in_flight::{ObstacleKind, Preparation, Stage};
use lockstep_core::objects::listed;
use lockstep_core::release::{Declaration, Liveness, Mark};
use lockstep_planner::steps_at_risk;
use lockstep_presentation::sentence;
use lockstep_proto::view::{ChangeSummary, Connections, Release};
use std::time::Duration;

/// Together, long enough for a node to check a small table again.
const RECHECK_LOOKS: u32 = 20;
const RECHECK_PAUSE: Duration = Duration::from_millis(200);

/// Retention and running clients still hold steps back: the command follows the steps up to there, and names what they wait for.
#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    #[command(flatten)]
    name: Name,
    /// Skip the retention time: old columns and tables are dropped as soon as no client uses them
    #[arg(long, requires = "reason")]
    now: bool,
    /// Reason for `--now`, for the audit log
    #[arg(long, value_name = "TEXT", requires = "now")]
    reason: Option<String>,
    /// Confirm that older releases have stopped everywhere, and retire them. One that is still connected, or marked as released, still blocks
    #[arg(long)]
    old_release_stopped: bool,
    /// What becomes of rows that a data statement has missed, and that either release may have written
    #[arg(long, value_name = "ANSWER")]
    late_rows: Option<late_writes::Answer>,
    /// Give the answer of `--late-rows` only to this step
    #[arg(long, value_name = "NAME", requires = "late_rows")]
    step: Option<String>,
    /// Ask nothing. This does not confirm that the old release has stopped: --old-release-stopped does
    #[arg(short, long)]
    yes: bool,
}

pub(crate) async fn run(arguments: &Arguments, context: &Context) -> Result<Exit, Failure> {
    refuse_request_id(context)?;
    let (name, client) = (arguments.name.release(context)?, context.client().await?);
    share_users(&client, context.project()?, &name.app).await?;
    let (releases, position) = lineage(&client, &name).await?;
    let release = &releases[position];
    if !is_live(release) {
        return Err(Failure::new(Exit::Failed, format!("release {name} is neither deployed nor running"))
            .hint(sentence!(RecordDeployment { name })));
    }
    let mut changes = needed_changes(&client, release).await?;
    // An approved step may hide a column that a job reads.
    let mut jobs = late_writes::catch_up_jobs(&client, &changes, &name, context).await?;
    changes.retain(|change| missing::is_unfinished(change) || keeps_journals(change));
    changes.reverse();
    changes.iter().filter(|change| !keeps_journals(change)).try_for_each(refuse_stopped)?;
    if let Some(answer) = arguments.late_rows {
        late_writes::answer(&client, &changes, answer, arguments.step.as_deref()).await?;
    }

    // Approvals come first: if they take a second person, the way back stays open.
    let mut approved = Vec::new();
    for ChangeSummary { name: change, .. } in &changes {
        for step in approve::waiting(&client.change(change).await?.change, arguments.now) {
            let ordered = client.approve_step(change, Some(step.to_owned()), arguments.reason.clone()).await?;
            if ordered.unchanged.is_none() {
                approved.push(StepName { change: change.clone(), step: step.to_owned() });
            }
        }
    }

    let has_shared_users =
        context.project()?.is_some_and(|project| project.app == name.app && !project.users.is_empty());
    let (stopped, unconfirmed) =
        confirm_stopped(arguments, &client, release, &releases[position + 1..], has_shared_users).await?;
    if unconfirmed.is_empty() && !arguments.yes {
        let left = job::offer_repeats(jobs.clone(), context).await?;
        for repeated in jobs.iter().filter(|job| !left.contains(job)) {
            job::settle_question(&client, repeated).await?;
        }
        jobs = left;
    }
    // A rollback may have begun meanwhile, and needs the older release.
    refuse_overtaken(&client, release, &changes).await?;
    // Nothing else protects a release whose connections no node has seen.
    let must_keep = unconfirmed.iter().any(|older| older.liveness == Some(Liveness::Kept));
    if release.declaration.keeps > 0 && !must_keep {
        client.add_release(&name, Declaration { keeps: 0, ..release.declaration.clone() }).await?;
    }
    let [retired, unconfirmed] =
        [stopped, unconfirmed].map(|releases| Vec::from_iter(releases.iter().map(|older| older.name.clone())));
    for older in &retired {
        client
            .mark_release(older, Mark::Retired, &format!("confirmed as stopped at the finish of {name}"))
            .await?;
    }

    let (mut waiting, mut at_risk, mut needs_repair) = (Vec::new(), Vec::new(), false);
    let mut late_rows = None;
    for ChangeSummary { name, .. } in &changes {
        await_recheck(&client, name).await?;
        let exit = Follow { name, target: Target::Parked, is_new: false, shows: Shows::OnlyProgress }
            .run(context)
            .await?;
        if exit != Exit::Ok {
            return Ok(exit);
        }
        let change = client.change(name).await?;
        let is_violated = change.in_flight.is_some_and(|flight| has_violations(&flight.stage));
        needs_repair |= is_violated;
        late_rows = late_rows.or(late_writes::outstanding(&change.change, is_violated));
        waiting.extend(change.gate.filter(|_| is_violated || change.status != Status::Settled));
        at_risk.extend(at_risk_in(&change.change));
    }
    refuse_overtaken(&client, release, &changes).await?;
    let connections = if waiting.is_empty() { Vec::new() } else { client.connections().await?.connections };
    let unknown = connections.into_iter().filter(Connections::are_unknown).map(|unknown| unknown.login).collect();
    let finished =
        Finished { release: name, approved, retired, unconfirmed, unknown, jobs, late_rows, at_risk, waiting };
    context.output.print(&finished, |look| render::finished(&finished, look, now()))?;
    left_out::warn(context, &client).await;
    Ok(if needs_repair || finished.late_rows.is_some() { Exit::Blocked } else { Exit::Ok })
}

/// True for a change that has settled, apart from the step that drops its journals.
fn keeps_journals(change: &ChangeSummary) -> bool {
    change.status == Status::Settled && change.steps_settled < change.steps_total
}

/// None if the change cannot be rolled back any more.
fn at_risk_in(change: &Change) -> Vec<StepName> {
    let step = |index: usize| &change.steps[index].step;
    let mut settled = change.planned().filter(|index| change.settled_version(*index).is_some()).map(step);
    if settled.any(|step| step.blocks_rollback() || step.is_point_of_no_return) {
        return Vec::new();
    }
    let steps = steps_at_risk(change.planned().map(step));
    steps.map(|step| StepName { change: change.name.clone(), step: step.name.clone() }).collect()
}

/// The `older` releases that somebody confirms as stopped, and those that block until somebody does.
async fn confirm_stopped<'a>(
    arguments: &Arguments,
    client: &Client,
    new: &Release,
    older: &'a [Release],
    has_shared_users: bool,
) -> Result<(Vec<&'a Release>, Vec<&'a Release>), Failure> {
    if arguments.old_release_stopped {
        return Ok((older::unmarked(older).collect(), Vec::new()));
    }
    let connections = client.connections().await?.connections;
    let is_beyond_proof = |release: &&Release| {
        older::is_beyond_proof(release, &new.name, &connections)
            || (has_shared_users && older::may_be_unseen(release, new))
    };
    let unproved = Vec::from_iter(older::unmarked(older).filter(is_beyond_proof));
    let question = format!("has {} stopped everywhere", listed(unproved.iter().map(|release| &release.name)));
    let is_confirmed = !unproved.is_empty() && !arguments.yes && ask(&question) == Some(true);
    Ok(if is_confirmed { (unproved, Vec::new()) } else { (Vec::new(), unproved) })
}

/// Violations that a node has reported earlier may just have been fixed, by hand or by a catch-up.
async fn await_recheck(client: &Client, change: &str) -> Result<(), Failure> {
    for _ in 0..RECHECK_LOOKS {
        if !client.change(change).await?.in_flight.is_some_and(|flight| has_violations(&flight.stage)) {
            break;
        }
        tokio::time::sleep(RECHECK_PAUSE).await;
    }
    Ok(())
}

/// True when rows or objects of a node block the step. No waiting repairs them.
fn has_violations(stage: &Stage) -> bool {
    let Stage::Preparing { reports, .. } = stage else { return false };
    reports.values().any(|report| {
        matches!(report, Preparation::NotReady { obstacles, .. } if obstacles.iter().any(|obstacle| obstacle.kind == ObstacleKind::Violations))
    })
}

/// Fails if one of these changes has been stopped or rolled back since the command began.
async fn refuse_overtaken(client: &Client, release: &Release, changes: &[ChangeSummary]) -> Result<(), Failure> {
    let is_overtaken =
        |now: &&ChangeSummary| now.status != Status::Settled && changes.iter().any(|change| change.id == now.id);
    needed_changes(client, release).await?.iter().filter(is_overtaken).try_for_each(refuse_stopped)
}

/// No approval moves a change that has failed, or that is being rolled back.
fn refuse_stopped(change: &ChangeSummary) -> Result<(), Failure> {
    if !change.status.is_final() && change.status != Status::Reverting {
        return Ok(());
    }
    let (name, status) = (&change.name, render::status_words(change.status, change.has_failed_rollback));
    Err(Failure::new(Exit::Failed, format!("the release needs {name}, which does not go on ({status})"))
        .hint(sentence!(ShowWhatToDo { name })))
}
