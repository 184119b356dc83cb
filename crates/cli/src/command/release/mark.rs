//! `lockstep release deployed`, `released` and `retire`

use super::{Name, lineage, needed_changes};
use crate::command::change::job;
use crate::command::took_effect;
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use lockstep_client::Client;
use lockstep_core::release::{Mark, ReleaseName};
use lockstep_presentation::{sentence, wording};

#[derive(clap::Args, Debug)]
pub(crate) struct Retire {
    #[command(flatten)]
    pub(super) name: Name,
    /// Reason, for the audit log
    #[arg(long, value_name = "TEXT")]
    pub(super) reason: String,
}

pub(crate) async fn run(name: &Name, mark: Mark, reason: &str, context: &Context) -> Result<Exit, Failure> {
    let release = name.release(context)?;
    let client = context.client().await?;
    let revision = client.mark_release(&release, mark, reason).await?;
    let next = match mark {
        Mark::Retired => wording::RETIRED_MAY_STILL_BLOCK.to_owned(),
        // The mark is recorded, whether or not there is advice to give.
        Mark::Deployed => catch_up(&client, &release, context).await.unwrap_or_default(),
        Mark::Released => String::new(),
    };
    took_effect(context, &mark.to_string(), format!("release {release}"), revision, &next)
}

/// The new release may fail on the rows that a job has missed, long before the finish. Returns advice for the jobs that cannot catch up.
async fn catch_up(client: &Client, release: &ReleaseName, context: &Context) -> Result<String, Failure> {
    let (releases, position) = lineage(client, release).await?;
    let jobs =
        job::fill_required(client, &needed_changes(client, &releases[position]).await?, release, context).await?;
    let heading = jobs.first().map(|_| wording::JOBS_MISSED_WRITES.to_owned());
    Ok(Vec::from_iter(heading.into_iter().chain(jobs.iter().map(|job| sentence!(RepeatJob { job })))).join("\n"))
}
