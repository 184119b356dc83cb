//! `lockstep release prepare`: declares a release, and runs its pending files as one upgrade until the release can start.
//!
//! The submission carries all approvals that the deployment waits for, so the upgrade goes on if this command is killed.

use super::add::{DeclarationFlags, logins, share_users};
use super::kept::{self, Offer};
use super::retention::{Kept, giving_way, let_proceed};
use super::{Name, check, refuse_request_id, releases, uncaptured};
use crate::command::change::attempt::Attempt;
use crate::command::change::flags::Flags;
use crate::command::change::{
    approve, capture_base, confirm, files, housekeeping, is_interactive, known, missing,
};
use crate::command::left_out;
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::follow::{Shows, Target};
use crate::output::{self, stderr_look, stdout_look};
use crate::project::Project;
use crate::render::{self, Detail};
use crate::view::{Plan, Prepared, Upgrade};
use lockstep_client::Client;
use lockstep_core::Step;
use lockstep_core::release::ReleaseName;
use lockstep_core::upgrade::steps_before_deployment;
use lockstep_core::usage::HazardKind;
use lockstep_planner::source::SourceChange;
use lockstep_planner::{ENDS_RETENTION, Onset};
use lockstep_presentation::{sentence, wording};
use lockstep_proto::view::{Migrations, PlanOptions, RehearsalMode};
use lockstep_rollout::risks::Assessed;
use lockstep_rollout::{Grouping, Preliminary, obstacles};
use std::path::PathBuf;
use std::time::{Duration, Instant};

/// For a tenant that is signing up just now.
const JOIN_TIMEOUT: Duration = Duration::from_secs(15);

/// Repeating the command is safe: it follows the same upgrade again.
#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    #[command(flatten)]
    name: Name,
    /// The release's folder of migrations: it needs every change in there [default: the one in lockstep.toml]
    #[arg(value_name = "FOLDER")]
    folder: Option<PathBuf>,
    /// Accept the hazards with this code, or with `approval` the steps that need one for another reason. Without a terminal or with --yes, any other
    /// decision before the deployment exits with 8
    #[arg(long, value_name = "CODE", value_delimiter = ',')]
    allow: Vec<String>,
    /// Do not ask. This accepts no hazard and no approval: --allow does
    #[arg(short, long)]
    yes: bool,
    /// If both releases cannot run, deploy with a pause: run what the old release allows, and exit with 4 until it has left and the rest
    /// has run. Steps within the pause skip the retention time
    #[arg(long)]
    with_pause: bool,
    /// Run the files that cannot be planned as they are written, without a rollback. That is the decision `as_written`. Unless the
    /// rehearsal shows that the old release survives such a file, it also needs --with-pause
    #[arg(long)]
    as_written: bool,
    /// What happens to values that a rollback has kept of the tables and columns that the release adds. Without a terminal or with --yes, such
    /// values make the command exit with 8 unless this is given
    #[arg(long, value_name = "ANSWER", value_enum, overrides_with = "kept_data")]
    kept_data: Option<kept::Answer>,
    /// Also show the whole plan: what each step runs, its revert, and why. So does --verbose
    #[arg(long)]
    statements: bool,
    /// Once it may start, let no step break it for this long, e.g. 30m, or until `release deployed`
    #[arg(long, value_name = "DURATION", value_parser = humantime::parse_duration)]
    hold: Option<Duration>,
    #[command(flatten)]
    declared: DeclarationFlags,
    #[command(flatten)]
    flags: Flags,
}

impl Arguments {
    /// True when a person makes the open decisions.
    fn asks(&self) -> bool {
        is_interactive() && !self.yes
    }

    fn options(&self, release: &ReleaseName, project: Option<&Project>) -> Result<PlanOptions, Failure> {
        let rehearsal = if self.asks() { RehearsalMode::IfSubmittable } else { RehearsalMode::IfDecided };
        Ok(PlanOptions {
            grouping: Grouping::Upgrade,
            must_overlap: !self.with_pause,
            as_written: self.as_written,
            allow: [&self.allow[..], project.map_or(&[], |project| &project.allow)].concat(),
            driver: project.map(|project| project.driver).unwrap_or_default(),
            release: Some(release.clone()),
            users: self.declared.user.clone(),
            ..self.flags.options(rehearsal)?
        })
    }
}

/// One run of the command.
struct Preparation<'a> {
    arguments: &'a Arguments,
    context: &'a Context,
    client: &'a Client,
    files: &'a [SourceChange],
    options: &'a PlanOptions,
    /// The project here, if it is that of the release's application.
    project: Option<&'a Project>,
    report: Prepared,
    /// The steps of the preliminary plans that this command has submitted.
    stages: &'a mut Vec<Vec<Step>>,
    kept_data: &'a mut Offer,
}

pub(crate) async fn run(arguments: &Arguments, context: &Context) -> Result<Exit, Failure> {
    refuse_request_id(context)?;
    let release = arguments.name.release(context)?;
    let (folder, migrations) = match &arguments.folder {
        Some(folder) => (folder.clone(), files::load(std::slice::from_ref(folder), None)?),
        None => project_files(&release, context)?,
    };
    let (files, client) = (&lockstep_rollout::files::changes(&migrations)?, &context.client().await?);
    for name in missing::find(client, std::slice::from_ref(&folder), files).await? {
        missing::warn(context, &name);
    }
    let project = context.project()?.filter(|project| project.app == release.app);
    if project.is_some_and(|project| project.has_unconfirmed_answer) {
        context.output.say(
            "`names_columns = true` in lockstep.toml rules nothing out yet, because `init` may have guessed it. If it also holds for \
             loaders and scripts, such as a `COPY`, add `confirmed = true` below it. Otherwise remove it",
        );
    }
    if let Some(project) = project.filter(|project| project.has_folder(&folder)) {
        // The cluster's database would hide a migration that somebody has run on it.
        let base = async || match capture_base::of_project(project)? {
            Some(base) => Ok(base),
            None => capture_base::of_cluster(client, Some(project)).await,
        };
        uncaptured::refuse(context, project, files, base).await?;
    }
    let options = &arguments.options(&release, project)?;
    let mut stages = Vec::new();
    let mut offer = Offer::new(arguments.kept_data, arguments.asks());
    loop {
        let stage_count = stages.len();
        let report = Prepared { release: release.clone(), can_start: false, blockers: Vec::new(), upgrade: None };
        let mut preparation = Preparation {
            arguments,
            context,
            client,
            files,
            options,
            project,
            report,
            stages: &mut stages,
            kept_data: &mut offer,
        };
        let mut attempt = Attempt::begin(context, client, &migrations, options, Shows::OnlyProgress).await?;
        let outcome = preparation.run(&mut attempt).await;
        let goes_on = preparation.stages.len() > stage_count && matches!(outcome, Ok(Exit::Ok));
        if goes_on || attempt.was_overtaken(&outcome, files).await {
            continue;
        }
        if !context.output.is_table() {
            match outcome.as_ref().err().and_then(|failure| failure.refusal.as_ref()) {
                Some(refusal) => context.output.print(refusal, |_| String::new())?,
                None => context.output.print(&preparation.report, |_| String::new())?,
            }
        }
        return outcome;
    }
}

/// The project's folder and its files. A release of a project that has no migrations yet needs none.
fn project_files(release: &ReleaseName, context: &Context) -> Result<(PathBuf, Migrations), Failure> {
    let Some(project) = context.project()?.filter(|project| project.app == release.app) else {
        return Err(Failure::usage(format!(
            "no lockstep.toml names the folder of the application {}",
            release.app
        ))
        .hint(wording::NAME_RELEASE_FOLDER));
    };
    let folder = &project.folder;
    let is_empty = folder.is_dir() && files::has_no_files(folder);
    Ok((
        folder.clone(),
        if is_empty { Migrations::default() } else { files::load(std::slice::from_ref(folder), None)? },
    ))
}

impl Preparation<'_> {
    async fn run(&mut self, attempt: &mut Attempt<'_>) -> Result<Exit, Failure> {
        let sorted = known::sort(self.client, self.files.to_vec()).await?;
        let ready = if self.arguments.with_pause { Target::Waiting } else { Target::Usable };
        let target = if sorted.pending.is_empty() { ready } else { Target::Plannable };
        for known in &sorted.known {
            if sorted.pending.is_empty() && !known.status.is_final() {
                self.shorten_pause(&known.change).await?;
            }
            let exit = attempt.await_known(known, target).await?;
            if exit != Exit::Ok {
                return Ok(exit);
            }
        }
        if sorted.pending.is_empty() {
            self.declare().await?;
            return self.check_start().await;
        }

        sorted.out_of_order.iter().for_each(|note| self.context.output.say(note));
        let plan = self.decide(attempt, &sorted.pending).await?;
        let exit = attempt.await_turn(&plan).await?;
        if exit != Exit::Ok {
            return Ok(exit);
        }
        let (name, is_upgrade) = (plan.planned.change.name.clone(), !plan.files.is_empty());
        let preliminary = plan.preliminary.clone();
        if preliminary.is_some() && self.stages.contains(&plan.planned.change.steps) {
            let problem = format!("{name} would repeat a change that has had no effect");
            return Err(Failure::new(Exit::Failed, problem).hint(wording::REPAIR_AND_REPEAT));
        }
        self.stages.extend(preliminary.as_ref().map(|_| plan.planned.change.steps.clone()));
        self.declare().await?;
        attempt.submit(plan, true).await?;
        self.shorten_pause(&name).await?;
        let mut exit = attempt.follow(&name, if is_upgrade { ready } else { Target::Settled }).await?;
        if let Some(Preliminary { awaited }) = preliminary {
            for name in &awaited {
                let_proceed(attempt, name).await;
            }
            return Ok(exit);
        }
        if exit == Exit::Ok {
            exit = attempt.await_unfinished(ready).await?;
        }
        if exit == Exit::Ok { self.check_start().await } else { Ok(exit) }
    }

    /// Nothing runs during a pause, so the steps that the new release waits for do not wait for the retention time.
    async fn shorten_pause(&self, name: &str) -> Result<(), Failure> {
        if !self.arguments.with_pause {
            return Ok(());
        }
        let change = self.client.change(name).await?.change;
        let steps = Vec::from_iter(change.steps.iter().map(|record| record.step.clone()));
        let needed = &steps[..steps_before_deployment(&steps)];
        for step in
            approve::waiting(&change, true).into_iter().filter(|name| needed.iter().any(|step| step.name == *name))
        {
            self.client
                .approve_step(name, Some(step.to_owned()), Some("deployed with a pause".to_owned()))
                .await?;
        }
        Ok(())
    }

    /// Plans, rehearses and shows the upgrade. Returns its plan once a person or the flags have accepted it.
    async fn decide(&mut self, attempt: &Attempt<'_>, pending: &[SourceChange]) -> Result<Plan, Failure> {
        let mut plans = self.plan(attempt, pending, &[]).await?;
        let (mut kept, mut ending, mut accepted) = (Vec::new(), Vec::new(), None);
        // The drift that a preliminary change ends would block the end of the retention.
        while !plans[0].files.is_empty()
            && let Some(one) = Kept::in_the_way_of(attempt, self.client, &plans[0]).await?
            && !ending.contains(one.name())
        {
            one.accept_end(self.context, &self.options.allow, self.arguments.asks())?;
            if self.options.rehearsal == RehearsalMode::Never {
                one.end(self.context, self.client).await?;
            } else {
                ending.extend(giving_way(self.client, &plans[0]).await?.into_iter().chain([one.name().clone()]));
                kept.push(one);
            }
            plans = self.plan(attempt, pending, &ending).await?;
        }
        // The way back of an earlier release goes only for a plan that has passed.
        if !kept.is_empty() {
            accepted = Some(self.accept(plans, None).await?);
            for one in &kept {
                one.end(self.context, self.client).await?;
            }
            plans = self.plan(attempt, pending, &[]).await?;
        }
        if housekeeping::make_room(self.context, self.client, &plans, self.arguments.yes).await? {
            plans = self.plan(attempt, pending, &[]).await?;
        }
        self.accept(plans, accepted.as_ref()).await
    }

    /// Shows the upgrade, and fails unless it has passed and is confirmed. Nobody is asked again about the steps that were `accepted`.
    async fn accept(&mut self, mut plans: Vec<Plan>, accepted: Option<&Plan>) -> Result<Plan, Failure> {
        obstacles::refuse_unsubmittable(&plans, self.options)?;
        let plan = plans.remove(0);
        let upgrade = Upgrade::of(plan.clone());
        let is_accepted = accepted.is_some_and(|accepted| {
            accepted.planned.change.steps == plan.planned.change.steps && accepted.hazards().eq(plan.hazards())
        });
        let verdict = self.arguments.flags.refuse_findings(std::slice::from_ref(&plan)).and_then(|()| {
            Ok(obstacles::refuse_unrehearsed(&plan)
                .map_err(|rejection| rejection.hint(wording::SUBMIT_WITHOUT_REHEARSAL))?)
        });
        if !is_accepted || verdict.is_err() {
            self.show(&upgrade);
        }
        self.report.upgrade = Some(upgrade);
        verdict?;
        self.kept_data.decide(self.context, self.client, &plan.planned.change).await?;
        confirm(self.arguments.yes || is_accepted, &format!("prepare {}", self.report.release))?;
        Ok(plan)
    }

    /// Plans the upgrade, which is the only item. Fails if the releases cannot overlap, or if it needs a decision that nobody can make.
    /// The changes in `ending` count as settled.
    async fn plan(
        &mut self,
        attempt: &Attempt<'_>,
        pending: &[SourceChange],
        ending: &[String],
    ) -> Result<Vec<Plan>, Failure> {
        let plans = attempt.plan_as_if_settled(pending, ending).await?;
        let upgrade = Upgrade::of(plans[0].clone());
        self.report.upgrade = Some(upgrade.clone());
        obstacles::refuse_too_large(&upgrade.plan)?;
        if !self.arguments.with_pause {
            obstacles::refuse_gap(&upgrade.plan)?;
        }

        let mut undecided = upgrade.undecided(&self.options.allow);
        if undecided.is_empty() || self.arguments.asks() {
            return Ok(plans);
        }
        self.show(&upgrade);
        if let Some(kept) = Kept::in_the_way_of(attempt, self.client, &upgrade.plan).await? {
            self.context.output.say(&kept.text());
            undecided.extend(
                Some(ENDS_RETENTION).filter(|code| self.options.allow.iter().all(|allowed| allowed != code)),
            );
        }
        let problem = format!(
            "the upgrade needs a decision, and nothing {}was changed; to accept it, add: --allow {}",
            if self.stages.is_empty() { "" } else { "more " },
            undecided.join(",")
        );
        let mut failure = Failure::new(Exit::NeedsDecision, problem)
            .hint("or accept it in the migration: write `-- lockstep: allow CODE` above the statement");
        let differs_from_file = |hazard: &Assessed| {
            hazard.kind == HazardKind::Effect
                && matches!(hazard.onset, Onset::Deployment | Onset::AnyStep)
                && undecided.contains(&hazard.code.as_str())
        };
        if !self.arguments.with_pause && upgrade.plan.hazards().any(differs_from_file) {
            failure = failure.hint(
                "if it would harm your application, run the plain file in a pause: write `-- lockstep: as-written` at its top, and add --with-pause",
            );
        }
        let depends_on_driver =
            |hazard: &Assessed| hazard.depends_on_driver && undecided.contains(&hazard.code.as_str());
        Err(match self.options.driver.names_columns.is_none() && upgrade.plan.hazards().any(depends_on_driver) {
            true => failure
                .hint("if no program, also no loader, uses `SELECT *`, writes without a list of columns or discovers columns at run time, set `names_columns = true` and `confirmed = true` under `[driver]` in lockstep.toml")
                .hint("if it uses no prepared statements, set `prepares_statements = false` there"),
            false => failure,
        })
    }

    fn show(&self, upgrade: &Upgrade) {
        let detail = if self.arguments.statements || self.context.is_verbose() {
            Detail::Statements
        } else {
            Detail::Short
        };
        self.context.output.say(&render::upgrade(
            &self.report.release,
            upgrade,
            &self.options.allow,
            detail,
            stderr_look(),
        ));
    }

    async fn declare(&self) -> Result<(), Failure> {
        let mut declaration = self.arguments.declared.declaration(self.client, self.files).await?;
        if declaration.logins.is_empty() {
            share_users(self.client, self.project, &self.report.release.app).await?;
            declaration.logins = logins(self.project.map_or(&[], |project| &project.users));
        }
        if self.report.upgrade.is_none() {
            let known = releases(self.client).await?.into_iter().find(|known| known.name == self.report.release);
            declaration = lockstep_rollout::repeated(declaration, known.map(|known| known.declaration).as_ref());
        }
        self.client.add_release(&self.report.release, declaration).await?;
        Ok(())
    }

    async fn check_start(&mut self) -> Result<Exit, Failure> {
        let (begun, mut awaited) = (Instant::now(), None);
        let start = loop {
            let start = check::check(self.client, &self.report.release, self.arguments.hold).await?;
            // Parking a node is the decision to go on without it.
            let left_out =
                start.warnings.iter().filter(|warning| ["not_joined", "catching_up"].contains(&&*warning.kind));
            let left_out = Vec::from_iter(left_out.map(|warning| warning.message.as_str()));
            if left_out.is_empty() || !start.blockers.is_empty() {
                break start;
            }
            // Customers keep signing up, so only the tenants of the first look are waited for.
            if let Some(names) = left_out::names(self.client).await.filter(|names| !names.is_empty())
                && names.is_disjoint(awaited.get_or_insert_with(|| names.clone()))
            {
                break start;
            }
            if begun.elapsed() >= JOIN_TIMEOUT {
                let problem = format!("{} is not prepared everywhere: {}", start.release, left_out.join("; "));
                return Err(Failure::new(Exit::Blocked, problem).hint(wording::FIX_NODES_AND_REPEAT));
            }
            tokio::time::sleep(check::PAUSE).await;
        };
        if start.blockers.is_empty() {
            self.kept_data.carry_out(self.context, self.client, &self.report.release).await?;
        }
        let awaits_pause = self.arguments.with_pause && !start.blockers.is_empty();
        if self.context.output.is_table() {
            let render = if awaits_pause { render::start_after_pause } else { render::start };
            output::write(&render(&start, stdout_look()))?;
        }
        if awaits_pause {
            let app = &self.report.release.app;
            self.context.output.say(&sentence!(BeginPause { app }));
        }
        (self.report.can_start, self.report.blockers) = (start.blockers.is_empty(), start.blockers);
        Ok(if self.report.can_start { Exit::Ok } else { Exit::Blocked })
    }
}
