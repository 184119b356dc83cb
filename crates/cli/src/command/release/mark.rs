//! `lockstep release deployed`, `released` and `retire`

use super::{Name, late_writes, lineage, needed_changes, older};
use crate::command::{left_out, took_effect};
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::render::{self, Look};
use lockstep_client::Client;
use lockstep_core::release::{Liveness, Mark, ReleaseName};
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
    if mark == Mark::Deployed {
        left_out::warn(context, &client).await;
    }
    took_effect(context, &mark.to_string(), format!("release {release}"), revision, &next)
}

/// The new release may fail on the rows that a job has missed, long before the finish. Returns advice for those that are left,
/// and for the late rows of data statements.
async fn catch_up(client: &Client, release: &ReleaseName, context: &Context) -> Result<String, Failure> {
    let (releases, position) = lineage(client, release).await?;
    let changes = needed_changes(client, &releases[position]).await?;
    let mut advice = render::missed_by_jobs(
        &late_writes::catch_up_jobs(client, &changes, release, context).await?,
        Look::PLAIN,
    );
    for older in older::unmarked(&releases[position + 1..]).filter(|older| older.liveness != Some(Liveness::Kept))
    {
        let Some(change) = older.blocks.first() else { continue };
        let has_late_rows = late_writes::outstanding(&client.change(change).await?.change, false).is_some();
        advice.extend(has_late_rows.then(|| sentence!(RetireForLateRows { older: older.name })));
    }
    Ok(advice.join("\n"))
}
