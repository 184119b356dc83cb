//! `lockstep release rollback`: rolls back the changes that a release needs and the previous release does not know.
//!
//! The cluster reverts the late steps of a change first, and then waits until no client needs the change. That is the meeting point:
//! both releases work there, and the command stops so that the previous one can be deployed.

use super::{Name, is_live, lineage, needed_changes, refuse_request_id};
use crate::command::change::confirm;
use crate::context::{Context, now};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::follow::{Follow, Shows, Target};
use crate::render;
use crate::view::RolledBack;
use lockstep_client::{Client, Kind, view};
use lockstep_core::change::{Status, StepRecord, StepStatus};
use lockstep_core::objects::listed;
use lockstep_core::release::{Declaration, Liveness, Mark, ReleaseName};

/// While the release still runs, the command restores what the previous one needs, and exits with 4: deploy that one, and repeat the
/// command. Once the release is gone, it is retired.
#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    #[command(flatten)]
    name: Name,
    /// Reason, for the audit log
    #[arg(long, value_name = "TEXT")]
    reason: String,
    /// Do not ask
    #[arg(short, long)]
    yes: bool,
}

pub(crate) async fn run(arguments: &Arguments, context: &Context) -> Result<Exit, Failure> {
    refuse_request_id(context)?;
    let (name, client) = (arguments.name.release(), context.client().await?);
    let (releases, position) = lineage(&client, &name).await?;
    let (newer, release, older) = (&releases[..position], &releases[position], &releases[position + 1..]);
    let previous = previous(&client, &name, older).await?;

    let mut changes = Vec::new();
    for change in own_changes(needed_changes(&client, release).await?, &previous.name, &previous.declaration)? {
        changes.push(client.change(&change.name).await?);
    }
    refuse_if_needed_by(newer, &changes)?;
    refuse_irreversible(&name, &changes)?;

    let names: Vec<String> = changes.iter().map(|found| found.change.name.clone()).collect();
    if is_live(release) && !changes.iter().all(has_meeting_point) {
        context.output.say(&format!("warning: {} may be unable to start until {name} has stopped", previous.name));
    }
    if changes.iter().any(|found| found.status != Status::Reverting) {
        confirm(arguments.yes, &format!("roll back {}, to return to {}", names.join(", "), previous.name))?;
    }
    if !is_live(release) && release.mark != Some(Mark::Retired) {
        client.mark_release(&name, Mark::Retired, &arguments.reason).await?;
    }
    let exit = roll_back(&client, names.clone(), &arguments.reason, context).await?;
    if exit != Exit::Ok {
        return Ok(exit);
    }

    let mut left = Vec::new();
    for name in &names {
        left.push(client.change(name).await?);
    }
    left.retain(|found| found.change.is_in_effect() || !found.status.is_final());
    let report = RolledBack {
        release: name,
        previous: previous.name.clone(),
        changes: names,
        is_complete: left.is_empty(),
        previous_blockers: client.start_blockers(&previous.name).await?.blockers,
        waiting: left.into_iter().filter_map(|found| found.gate).collect(),
    };
    context.output.print(&report, |look| render::rolled_back(&report, look, now()))?;
    Ok(if report.is_complete { Exit::Ok } else { Exit::Blocked })
}

/// The release to go back to, among the `older` ones, newest first. A release that was added and never ran does not count.
async fn previous<'a>(
    client: &Client,
    name: &ReleaseName,
    older: &'a [view::Release],
) -> Result<&'a view::Release, Failure> {
    let deployed = older.iter().find(|release| release.mark == Some(Mark::Deployed));
    let has_run =
        |release: &&view::Release| release.liveness.is_some_and(|liveness| liveness != Liveness::Reserved);
    if let Some(release) = deployed.or_else(|| older.iter().find(has_run)) {
        return Ok(release);
    }
    // After `release finish`, no older release is kept. The cluster still knows which one ran before the newest.
    let ran_before =
        match client.start_blockers(&ReleaseName { app: name.app.clone(), version: String::new() }).await {
            Err(error) if error.kind() == Kind::NotFound => None,
            start => Some(start?.release),
        };
    older.iter().find(|release| Some(&release.name) == ran_before.as_ref()).ok_or_else(|| {
        Failure::new(
            Exit::Failed,
            format!("no release is known that ran before {name}, so its own changes are not known"),
        )
        .hint("roll them back one by one: lockstep change rollback CHANGE --reason ...")
    })
}

/// The changes among `needed` that have something to roll back, and that the previous release does not know.
///
/// A release need not declare the changes that it only uses. If the previous one seems to have left some out, this fails: they would
/// be rolled back under it.
fn own_changes(
    needed: Vec<view::ChangeSummary>,
    previous: &ReleaseName,
    Declaration { compatibility, .. }: &Declaration,
) -> Result<Vec<view::ChangeSummary>, Failure> {
    let (known, mut own): (Vec<_>, Vec<_>) =
        needed.into_iter().partition(|change| compatibility.knows_all(&change.name, &change.files));
    own.retain(|change| change.steps_settled > 0 || !change.status.is_final());

    let shared = known.iter().filter(|change| compatibility.needs_any(&change.name, &change.files));
    let newest_shared = shared.map(|change| change.id).max();
    let is_one_upgrade = matches!(&own[..], [only] if !only.files.is_empty());
    let is_doubtful =
        |change: &&view::ChangeSummary| Some(change.id) < newest_shared || (known.is_empty() && !is_one_upgrade);
    let Some(oldest) = own.iter().rfind(is_doubtful) else { return Ok(own) };
    let problem =
        format!("release {previous} does not declare {}, but may use it; nothing was changed", oldest.name);
    Err(Failure::new(Exit::Failed, problem)
        .hint(format!(
            "declare it with the folder of its own commit: lockstep release add {previous} --migrations FOLDER"
        ))
        .hint("or roll the changes back one by one: lockstep change rollback CHANGE --reason ..."))
}

/// A newer release may have the same files, or corrected ones under the same names.
fn refuse_if_needed_by(newer: &[view::Release], changes: &[view::Change]) -> Result<(), Failure> {
    for release in newer.iter().filter(|release| release.mark != Some(Mark::Retired)) {
        let compatibility = &release.declaration.compatibility;
        let mut changes = changes.iter().map(|found| &found.change);
        if let Some(change) = changes.find(|change| compatibility.needs_any(&change.name, &change.files)) {
            let problem =
                format!("the newer release {} needs {} too; nothing was changed", release.name, change.name);
            return Err(Failure::new(Exit::Blocked, problem).hint(format!(
                "go back from that release: lockstep release rollback {} --reason ...",
                release.name
            )));
        }
    }
    Ok(())
}

/// Names all that the cluster would refuse half-way.
fn refuse_irreversible(release: &ReleaseName, changes: &[view::Change]) -> Result<(), Failure> {
    let mut causes = Vec::new();
    for found in changes {
        let name = &found.change.name;
        let is_lost = |record: &&StepRecord| {
            let is_executed = match record.status {
                StepStatus::Settled { .. } => true,
                StepStatus::InFlight { .. } => {
                    found.in_flight.as_ref().is_some_and(|flight| flight.stage.is_confirmed())
                }
                _ => false,
            };
            is_executed && (record.step.revert.is_none() || record.step.is_point_of_no_return)
        };
        let lost = found.change.steps.iter().filter(is_lost);
        causes.extend(lost.map(|record| format!("{name}: step `{}` cannot be reverted", record.step.name)));
        if found.status == Status::Accepted {
            causes.push(format!("{name}: one of its steps was accepted as it is"));
        }
        let is_foreign = |other: &&String| changes.iter().all(|own| own.change.name != **other);
        let foreign: Vec<&String> = found.dependents.iter().filter(is_foreign).collect();
        if !foreign.is_empty() {
            causes.push(format!("{name}: other changes are built on top of it: {}", listed(foreign)));
        }
    }
    if causes.is_empty() {
        return Ok(());
    }
    let problem = format!("{release} cannot be rolled back, and nothing was changed:\n  {}", causes.join("\n  "));
    Err(Failure::new(Exit::Failed, problem)
        .hint("go forward instead: reverse it with a new migration in a new release"))
}

/// False when a step that breaks the previous release is reverted only after a step that the new release needs: its own, or one of a
/// change that must be rolled back first.
fn has_meeting_point(found: &view::Change) -> bool {
    let change = &found.change;
    let settled = change.planned().filter(|index| change.settled_version(*index).is_some());
    let mut late =
        settled.map(|index| &change.steps[index]).skip_while(|record| !record.requires_understanding()).peekable();
    late.peek().is_none()
        || (found.dependents.is_empty() && !late.any(|record| record.step.is_needed_by_new_release()))
}

/// Rolls each change back as far as it goes now. A change is left alone while another one is still built on top of it.
async fn roll_back(
    client: &Client,
    mut names: Vec<String>,
    reason: &str,
    context: &Context,
) -> Result<Exit, Failure> {
    let mut index = 0;
    while let Some(name) = names.get(index) {
        let found = client.change(name).await?;
        if !found.dependents.is_empty() {
            index += 1;
            continue;
        }
        if found.change.is_in_effect() {
            client.rollback(name, reason, false).await?;
        } else if !found.status.is_final() {
            client.cancel(name, reason).await?;
        }
        let follow = Follow { name, target: Target::RollbackParked, is_new: false, shows: Shows::Progress };
        let exit = follow.run(context).await?;
        if exit != Exit::Ok {
            return Ok(exit);
        }
        names.remove(index);
        index = 0;
    }
    Ok(Exit::Ok)
}

#[cfg(test)]
mod tests {
    use super::own_changes;
    use crate::view::sample;
    use lockstep_client::view::ChangeSummary;
    use lockstep_core::release::{Declaration, ReleaseName};
    use lockstep_core::session::Compatibility;
    use lockstep_core::upgrade::UpgradeFile;
    use lockstep_core::{ChangeId, Source};

    /// What is rolled back of `needed`, newest first, if the previous release needs `declared`. `up` is an upgrade of the file `c`.
    fn own(needed: &[&str], declared: &[&str]) -> String {
        let summary = |(age, name): (usize, &&str)| ChangeSummary {
            id: ChangeId(100 - age as u64),
            name: (*name).to_owned(),
            files: Vec::from_iter((*name == "up").then(|| UpgradeFile::new("c", Source::of("c.sql", b"")))),
            ..ChangeSummary::of(&sample::change_view().change, false)
        };
        let needs = declared.iter().map(|name| (*name).to_owned()).collect();
        let declaration = Declaration::new(Compatibility { needs, ..Compatibility::default() });
        let previous = ReleaseName { app: "shop".to_owned(), version: "1".to_owned() };
        match own_changes(needed.iter().enumerate().map(summary).collect(), &previous, &declaration) {
            Ok(own) => own.into_iter().map(|change| change.name).collect::<Vec<_>>().join(" "),
            Err(failure) => failure.message,
        }
    }

    #[test]
    fn only_changes_that_the_previous_release_cannot_be_using_are_rolled_back() {
        assert_eq!(own(&["up", "b", "a"], &["a", "b"]), "up");
        assert_eq!(own(&["up", "b", "a"], &["a"]), "up b");
        assert_eq!(own(&["up", "b", "a"], &["a", "b", "c"]), "");
        assert_eq!(own(&["up"], &[]), "up");

        let refused = "release shop 1 does not declare a, but may use it; nothing was changed";
        assert_eq!(own(&["up", "b", "a"], &[]), refused);
        assert_eq!(own(&["up", "b", "a"], &["b"]), refused);
        assert_eq!(own(&["a"], &[]), refused);
    }
}
