//! `lockstep change job`: runs a job for each database that waits for it, and records each success.

mod captured;
mod catch_up;

pub(crate) use catch_up::{fill_required, offer_repeats};

use crate::command::release::refuse_request_id;
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use captured::{Captured, URL_VARIABLE};
use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use lockstep_capture::{NewColumn, TOKEN_VARIABLES};
use lockstep_client::Client;
use lockstep_client::view::{ClusterStatus, Job, JobRun, JobStatus};
use lockstep_core::Engine;
use lockstep_core::change::{Change, StepRecord, StepStatus};
use lockstep_core::late_rows::Answer;
use lockstep_core::node::Node;
use lockstep_core::step::ClientRequirement;
use lockstep_presentation::{sentence, wording};
use std::collections::BTreeSet;
use std::num::NonZeroUsize;
use std::process::Stdio;
use std::time::Duration;

/// Between two looks at a job that is not due.
const PAUSE: Duration = Duration::from_millis(200);

/// A job usually settles within this many looks after its last run.
const SILENT_LOOKS: u32 = 15;

/// A migration file declares a job with `-- lockstep: job NAME`. Repeating this command skips the databases that are done.
/// A run that was interrupted starts again, so COMMAND must be safe to repeat.
#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    /// Name of the job
    #[arg(value_name = "JOB")]
    name: String,
    /// Run it only for this node
    #[arg(long, value_name = "NODE")]
    node: Vec<String>,
    /// Run it for this many databases at once
    #[arg(long, value_name = "COUNT", default_value_t = NonZeroUsize::MIN)]
    parallel: NonZeroUsize,
    /// Repeat a job that has settled, on every active database
    #[arg(long)]
    again: bool,
    /// The program and its arguments. {node} becomes the name of the node, and must select its database [default: the
    /// project's migrate command, for a job that `change capture` has written]
    #[arg(last = true, value_name = "COMMAND")]
    command: Vec<String>,
}

const NODE_PLACEHOLDER: &str = "{node}";

pub(crate) async fn run(arguments: &Arguments, context: &Context) -> Result<Exit, Failure> {
    refuse_request_id(context)?;
    let captured = if arguments.command.is_empty() { Captured::find(&arguments.name, context)? } else { None };
    if arguments.command.is_empty() && captured.is_none() {
        return Err(Failure::usage(format!("no captured migration here has the job {}", arguments.name))
            .hint(sentence!(NameJobCommand { job: arguments.name })));
    }
    run_with(arguments, captured.as_ref(), context).await
}

/// Runs the job if a capture has written it into the project here, and otherwise returns `None`.
pub(crate) async fn run_captured(name: &str, context: &Context) -> Result<Option<Exit>, Failure> {
    let Some(captured) = Captured::find(name, context)? else { return Ok(None) };
    run_with(&Arguments::of(name), Some(&captured), context).await.map(Some)
}

/// The steps that run beside the old release, before the new one may start.
pub(crate) fn early_steps(change: &Change) -> impl Iterator<Item = &StepRecord> {
    change.steps.iter().take_while(|record| record.step.requires == ClientRequirement::Nothing)
}

pub(crate) fn is_settled(record: &StepRecord) -> bool {
    matches!(record.status, StepStatus::Settled { .. })
}

fn primaries(status: &ClusterStatus) -> Vec<&Node> {
    status.members.iter().map(|member| &member.node).filter(|node| node.is_primary()).collect()
}

/// The columns that no client writes while the job runs: the new ones, until the new release starts.
async fn unused_columns(
    name: &str,
    captured: &Captured<'_>,
    engine: Engine,
    client: &Client,
) -> Result<Vec<NewColumn>, Failure> {
    let change = client.change(&client.job(name).await?.change).await?.change;
    let is_first_run =
        early_steps(&change).any(|record| record.step.job.as_deref() == Some(name) && !is_settled(record));
    Ok(if is_first_run { captured.new_columns(engine, &change) } else { Vec::new() })
}

async fn run_with(
    arguments: &Arguments,
    captured: Option<&Captured<'_>>,
    context: &Context,
) -> Result<Exit, Failure> {
    let (name, client) = (&arguments.name, context.client().await?);
    let status = client.status().await?;
    let (primaries, engine) = (primaries(&status), status.engine);
    arguments.check_nodes(&primaries, captured)?;
    let unused = match captured {
        Some(captured) => unused_columns(name, captured, engine, &client).await?,
        None => Vec::new(),
    };
    let mut runner = Runner { arguments, captured, unused: &unused, engine, context, client: &client, started: 0 };
    if arguments.again {
        return repeat(&runner, &client.job(name).await?, &primaries).await;
    }

    let mut looks = 0;
    loop {
        let Job { change, status, due } = runner.run_due().await?;
        let hint = sentence!(ShowWhy { change });
        match status {
            _ if !due.is_empty() && !arguments.node.is_empty() => {
                context.output.say(&format!("job {name} is done there; databases left: {}", due.len()));
                return Ok(Exit::Ok);
            }
            JobStatus::Settled if runner.started == 0 => {
                context.output.say(&format!("nothing ran: no database waits for job {name}; --again repeats it"));
                return Ok(Exit::Ok);
            }
            JobStatus::Settled => {
                context.output.say(&format!("job {name} is done"));
                return Ok(Exit::Ok);
            }
            JobStatus::Abandoned => {
                return Err(
                    Failure::new(Exit::Failed, format!("{change} no longer waits for job {name}")).hint(hint)
                );
            }
            JobStatus::Unfinished if looks == SILENT_LOOKS => {
                context.output.say(&format!("waiting for {change}; {hint}"));
            }
            JobStatus::Unfinished => {}
        }
        looks += 1;
        tokio::select! {
            () = tokio::time::sleep(PAUSE) => {}
            () = context.timed_out() => {
                return Err(Failure::new(Exit::NotYet, format!("job {name} has not settled")).hint(hint));
            }
        }
    }
}

/// The cluster waits for none of these runs, and records none. So a failure does not stop the others.
async fn repeat(runner: &Runner<'_>, job: &Job, primaries: &[&Node]) -> Result<Exit, Failure> {
    let Runner { arguments, context, .. } = *runner;
    let name = &arguments.name;
    if job.status != JobStatus::Settled {
        return Err(Failure::new(Exit::Failed, format!("job {name} is not in effect, so it cannot be repeated"))
            .hint("run it without --again"));
    }

    // An earlier run would miss the old release's last rows.
    let change = runner.client.change(&job.change).await?.change;
    let is_after_old_release = change.steps.iter().filter(|record| record.step.follows_deployment).all(is_settled);

    let runs = primaries.iter().filter(|node| arguments.selects(&node.name)).map(async |node| {
        if !node.is_active() {
            return Err(Failure::new(Exit::Failed, format!("{} is not active", node.name)));
        }
        context.output.say(&format!("job {name} on {}", node.name));
        runner.execute(&node.name).await
    });
    let ended: Vec<_> =
        futures_util::stream::iter(runs).buffer_unordered(arguments.parallel.get()).collect().await;
    let problems = Vec::from_iter(ended.into_iter().filter_map(Result::err).map(|failure| failure.message));
    if !problems.is_empty() {
        return Err(
            Failure::new(Exit::Failed, problems.join("\n")).hint("fix that, and repeat this command with --node")
        );
    }
    if is_after_old_release && arguments.node.is_empty() {
        settle_question(runner.client, name).await?;
    }
    context.output.say(&format!("job {name} is done"));
    Ok(Exit::Ok)
}

/// After a job has run again on every node, the finish need not ask about the rows that it had missed.
pub(crate) async fn settle_question(client: &Client, job: &str) -> Result<(), Failure> {
    let change = client.change(&client.job(job).await?.change).await?.change;
    let asks = |record: &&StepRecord| {
        record.answer.is_none()
            && record.pending_question().is_some_and(|question| question.job.as_deref() == Some(job))
    };
    for record in change.steps.iter().filter(asks) {
        client.answer_late_rows(&change.name, &record.step.name, Answer::Keep).await?;
    }
    Ok(())
}

impl Arguments {
    fn of(name: &str) -> Self {
        let (name, parallel) = (name.to_owned(), NonZeroUsize::MIN);
        Self { name, node: Vec::new(), parallel, again: false, command: Vec::new() }
    }

    fn selects(&self, node: &String) -> bool {
        self.node.is_empty() || self.node.contains(node)
    }

    /// A command that ignores the node would change one database again and again, and all would count as done.
    fn check_nodes(&self, primaries: &[&Node], captured: Option<&Captured<'_>>) -> Result<(), Failure> {
        if let Some(unknown) = self.node.iter().find(|name| primaries.iter().all(|node| node.name != **name)) {
            return Err(
                Failure::usage(format!("no primary node is named `{unknown}`")).hint(wording::LIST_ALL_NODES)
            );
        }

        let names_node = match captured {
            Some(captured) => captured.url().is_none_or(|url| url.contains(NODE_PLACEHOLDER)),
            None => self.command.iter().any(|word| word.contains(NODE_PLACEHOLDER)),
        };
        // The runner of a captured job finds a tenant's schema by itself.
        let selected = primaries.iter().filter(|node| self.selects(&node.name));
        let places =
            selected.map(|node| if captured.is_some() { captured::database_of(node) } else { &node.name });
        if !names_node && places.collect::<BTreeSet<_>>().len() > 1 {
            let (source, hint) = match captured {
                Some(_) => (URL_VARIABLE, "for example: postgres://USER@HOST/{node}"),
                None => (
                    "the command",
                    "pass {node} in an argument: `-- env DATABASE_URL=postgres://HOST/{node} COMMAND`",
                ),
            };
            return Err(Failure::usage(format!(
                "{source} has no {{node}}, so it would use the same database for every node"
            ))
            .hint(hint)
            .hint(wording::RUN_JOB_PER_NODE));
        }
        Ok(())
    }

    async fn execute(&self, node: &str) -> Result<(), Failure> {
        let mut words = self.command.iter().map(|word| word.replace(NODE_PLACEHOLDER, node));
        let program = words.next().unwrap_or_default();
        if program.split_once('=').is_some_and(|(name, _)| !name.contains('/')) {
            return Err(Failure::usage("the command begins with a variable: write `env` before it"));
        }
        let mut command = tokio::process::Command::new(&program);
        command.args(words).stdin(Stdio::null());
        for variable in TOKEN_VARIABLES {
            command.env_remove(variable);
        }

        let status =
            command.status().await.map_err(|error| Failure::usage(format!("cannot start {program}: {error}")))?;
        if !status.success() {
            return Err(Failure::new(Exit::Failed, format!("job {} failed on {node} ({status})", self.name)));
        }
        Ok(())
    }
}

#[derive(Clone, Copy)]
struct Runner<'a> {
    arguments: &'a Arguments,
    /// `None`: the arguments have the command.
    captured: Option<&'a Captured<'a>>,
    /// The columns that no client writes.
    unused: &'a [NewColumn],
    engine: Engine,
    context: &'a Context,
    client: &'a Client,
    /// Runs so far.
    started: usize,
}

impl Runner<'_> {
    /// Returns the job once it is due on no selected node. It asks before each run, so a pause or a cancellation stops it.
    async fn run_due(&mut self) -> Result<Job, Failure> {
        let Self { arguments, context, client, .. } = *self;
        let (mut running, mut in_progress) = (FuturesUnordered::new(), BTreeSet::new());
        let failure = loop {
            let job = match client.job(&arguments.name).await {
                Ok(job) => job,
                Err(error) => break error.into(),
            };
            let is_next = |run: &&JobRun| arguments.selects(&run.node) && !in_progress.contains(*run);
            let waiting = Vec::from_iter(job.due.iter().filter(is_next).cloned());
            let total = self.started + waiting.len();
            for run in waiting.into_iter().take(arguments.parallel.get() - running.len()) {
                self.started += 1;
                context
                    .output
                    .say(&format!("job {} on {} ({} of {total})", arguments.name, run.node, self.started));
                in_progress.insert(run.clone());
                running.push(self.run_one(run));
            }
            match running.next().await {
                None => return Ok(job),
                Some(Ok(run)) => in_progress.remove(&run),
                Some(Err(failure)) => break failure,
            };
        };

        // The other commands finish, and their work is recorded.
        while let Some(ended) = running.next().await {
            if let Err(other) = ended {
                context.output.say(&other.message);
            }
        }
        Err(failure)
    }

    async fn run_one(self, run: JobRun) -> Result<JobRun, Failure> {
        let hint = "fix that, and repeat this command: it skips the databases that are done";
        self.execute(&run.node).await.map_err(|failure| failure.hint(hint))?;
        self.client.record_job(&self.arguments.name, run.clone()).await?;
        Ok(run)
    }

    async fn execute(self, node: &str) -> Result<(), Failure> {
        match self.captured {
            Some(captured) => captured.run(self.engine, &self.client.node(node).await?.node, self.unused).await,
            None => self.arguments.execute(node).await,
        }
    }
}
