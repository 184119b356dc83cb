//! `lockstep release deployed`, `released` and `retire`

use super::Name;
use crate::command::took_effect;
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use lockstep_core::release::Mark;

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
    let revision = context.client().await?.mark_release(&release, mark, reason).await?;
    let next =
        if mark == Mark::Retired { "steps still wait for it while it is connected or has a session" } else { "" };
    took_effect(context, &mark.to_string(), format!("release {release}"), revision, next)
}
