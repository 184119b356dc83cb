//! One attempt of `change apply` or `release prepare` among other changes: it waits for earlier ones, and notices when a colleague or
//! another pipeline gets ahead of it.

use super::{agent, cluster, housekeeping};
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::follow::{Follow, Shows, Target, awaits_clients};
use crate::view::{Plan, Rehearsal};
use lockstep_client::{Client, PageRequest, Submitted};
use lockstep_core::Footprint;
use lockstep_core::command::AS_WRITTEN_FORMAT;
use lockstep_planner::source::SourceChange;
use lockstep_presentation::wording;
use lockstep_proto::view::{Migrations, PlanOptions, SeenChanges};
use lockstep_rollout::driver::Submission;
use lockstep_rollout::known::{Known, file_names};
use lockstep_rollout::obstacles::postpone;
use lockstep_rollout::{Problem, Rejection};
use std::collections::BTreeSet;

pub(crate) struct Attempt<'a> {
    context: &'a Context,
    client: &'a Client,
    migrations: &'a Migrations,
    pub(crate) options: &'a PlanOptions,
    shows: Shows,
    seen: SeenChanges,
    is_outdated: bool,
    /// The changes of known files that were followed. The files of an upgrade share one.
    awaited: BTreeSet<String>,
    /// Earlier changes of the files that have not ended, with their footprints.
    unfinished: Vec<(String, Option<Footprint>)>,
}

impl<'a> Attempt<'a> {
    pub(crate) async fn begin(
        context: &'a Context,
        client: &'a Client,
        migrations: &'a Migrations,
        options: &'a PlanOptions,
        shows: Shows,
    ) -> Result<Self, Failure> {
        let newest = client.list_changes(&PageRequest { size: 1, token: None }).await?.items;
        let seen = SeenChanges { newest: newest.first().map(|change| change.id), own: Vec::new() };
        let (awaited, unfinished) = Default::default();
        Ok(Self { context, client, migrations, options, shows, seen, is_outdated: false, awaited, unfinished })
    }

    /// True when the attempt has failed because somebody else got ahead of it, so that another attempt should follow.
    pub(crate) async fn was_overtaken(&self, outcome: &Result<Exit, Failure>, files: &[SourceChange]) -> bool {
        let may_help = outcome.as_ref().is_err_and(|failure| failure.exit != Exit::NoQuorum);
        let was_overtaken = may_help && (self.is_outdated || self.has_lost_file(files).await);
        if was_overtaken {
            self.context.output.say("somebody else has changed the same objects meanwhile; planning again");
        }
        was_overtaken
    }

    /// True when somebody else has submitted one of the files since the attempt began.
    async fn has_lost_file(&self, files: &[SourceChange]) -> bool {
        let mut changes = cluster::changes(self.client).await.unwrap_or_default();
        changes.retain(|change| Some(change.id) > self.seen.newest && !self.seen.own.contains(&change.id));
        changes.iter().flat_map(file_names).any(|name| files.iter().any(|file| file.name == *name))
    }

    /// Follows a change that may have been submitted just now.
    pub(crate) async fn follow(&self, name: &str, target: Target) -> Result<Exit, Failure> {
        Follow { name, target, is_new: true, shows: self.shows }.run(self.context).await
    }

    /// Follows the change of a file that the cluster already has: later files may build on it.
    pub(crate) async fn await_known(&mut self, known: &Known, target: Target) -> Result<Exit, Failure> {
        if known.status.is_final() || !self.awaited.insert(known.change.clone()) {
            return Ok(Exit::Ok);
        }
        self.await_earlier(&known.change, target).await
    }

    /// Follows a change that later ones may conflict with.
    pub(super) async fn await_earlier(&mut self, name: &str, target: Target) -> Result<Exit, Failure> {
        let exit = self.follow(name, target).await?;
        if exit == Exit::Ok {
            let found = self.client.change(name).await?;
            self.unfinished.extend((!found.status.is_final()).then(|| (name.to_owned(), found.change.footprint)));
        }
        Ok(exit)
    }

    /// Follows the earlier changes that had not ended.
    pub(crate) async fn await_unfinished(&self, target: Target) -> Result<Exit, Failure> {
        for (name, _) in &self.unfinished {
            let exit = self.follow(name, target).await?;
            if exit != Exit::Ok {
                return Ok(exit);
            }
        }
        Ok(Exit::Ok)
    }

    /// The plans of exactly the `pending` files.
    pub(crate) async fn plan(&self, pending: &[SourceChange]) -> Result<Vec<Plan>, Failure> {
        self.plan_as_if_settled(pending, &[]).await
    }

    /// The plans that they would get once these changes have settled.
    pub(crate) async fn plan_as_if_settled(
        &self,
        pending: &[SourceChange],
        changes: &[String],
    ) -> Result<Vec<Plan>, Failure> {
        let options = PlanOptions { as_if_settled: changes.to_vec(), ..self.options.clone() };
        let plans = agent::plan(self.context, self.client, self.migrations, &options).await;
        if plans.is_err() && self.options.as_written {
            // An older agent ignores the option.
            cluster::refuse_older_format(self.client, "--as-written", AS_WRITTEN_FORMAT).await?;
        }
        let plans = plans?;
        if plans.iter().all(|plan| plan.preliminary.is_none()) && !cover(&plans, pending) {
            return Err(Failure::new(Exit::Conflict, "some of the files were submitted or rolled back meanwhile")
                .hint("repeat this command"));
        }
        Ok(plans)
    }

    /// Waits until the earlier changes have ended that touch the objects of this plan.
    pub(crate) async fn await_turn(&mut self, plan: &Plan) -> Result<Exit, Failure> {
        let (name, footprint) = (&plan.planned.change.name, plan.planned.change.footprint.as_ref());
        let conflicts =
            |(_, before): &mut (String, Option<Footprint>)| !Footprint::are_apart(before.as_ref(), footprint);
        for (before, touched) in self.unfinished.extract_if(.., conflicts).collect::<Vec<_>>() {
            let shared = touched.as_ref().zip(footprint).and_then(|(one, other)| one.meets(other));
            let shared =
                shared.map_or_else(|| "may touch the same objects".to_owned(), |one| format!("touch {one}"));
            let conflict = format!("{name} waits until {before} has settled, because both {shared}");
            // The older release would leave only after the new one has started.
            if self.options.must_overlap && awaits_clients(&self.client.change(&before).await?) {
                let problem = format!("{conflict}, and {before} waits for an older release");
                return Err(postpone(Rejection::new(Problem::UnfinishedChange, problem), plan).into());
            }
            self.context.output.say(&conflict);
            let exit = housekeeping::await_end(self.context, self.client, &before, name).await?;
            if exit != Exit::Ok {
                return Ok(exit);
            }
        }
        Ok(Exit::Ok)
    }

    /// Submits a plan, unless another change has outdated it. `approves_preparation` is for upgrades: see [`Client::submit_upgrade`].
    pub(crate) async fn submit(&mut self, plan: Plan, approves_preparation: bool) -> Result<Submitted, Failure> {
        match agent::submit(self.client, &plan, &self.seen, approves_preparation).await? {
            Submission::Accepted(change, revision) => {
                self.seen.own.push(change);
                Ok(Submitted { change, revision })
            }
            Submission::Outdated(message) => {
                self.is_outdated = true;
                Err(Failure::new(Exit::Conflict, message))
            }
            Submission::NotRehearsed(message) => {
                Err(Failure::new(Exit::Failed, message).hint(match plan.rehearsal {
                    None => "leave out --no-rehearsal".to_owned(),
                    Some(Rehearsal::Impossible { reason }) => format!("make the rehearsal possible: {reason}"),
                    Some(Rehearsal::Done { .. }) => wording::REHEARSE_AGAIN.to_owned(),
                }))
            }
        }
    }
}

/// As [`Attempt::follow`], and reports how the wait has ended.
pub(crate) async fn follow(name: &str, target: Target, context: &Context) -> Result<Exit, Failure> {
    Follow { name, target, is_new: true, shows: Shows::Progress }.run(context).await
}

/// True when the plans are those of exactly these files. The agent sorts the files later than this program has.
fn cover(plans: &[Plan], files: &[SourceChange]) -> bool {
    let names = plans.iter().flat_map(|plan| {
        let own = plan.files.is_empty().then_some(&plan.planned.change.name);
        own.into_iter().chain(plan.files.iter().map(|file| &file.name))
    });
    names.eq(files.iter().map(|file| &file.name))
}

#[cfg(test)]
mod tests {
    use super::cover;
    use crate::view::sample;
    use lockstep_planner::source::{self, File};

    #[test]
    fn plans_must_be_of_the_files_that_were_pending() {
        let file = |path: &str| File { path: path.to_owned(), shown: path.to_owned(), text: String::new() };
        let files = source::folder("sql", vec![file("0002_email.sql"), file("0003_b.sql")]).unwrap();
        for plan in
            [sample::file_plan("DROP TABLE fax"), sample::upgrade_plan(&[("0002_email", "DROP TABLE fax")])]
        {
            let plans = [plan];
            assert!(cover(&plans, &files[..1]));
            assert!(!cover(&plans, &files[1..]) && !cover(&plans, &files) && !cover(&[], &files));
        }
    }
}
