//! `lockstep change wait`

use super::{files, missing};
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::follow::{Follow, Shows, Target, Verdict};
use std::path::PathBuf;

/// Ends with 0 when it is so, 1 when it cannot become so any more, 3 when `--timeout` is over, 4 when it is over and the step is BLOCKED,
/// 5 when the cluster cannot be asked.
#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    /// Name of the change
    #[arg(value_name = "CHANGE", required_unless_present = "migrations")]
    name: Option<String>,
    /// Wait for every change in this folder of migrations instead
    #[arg(long, value_name = "FOLDER", conflicts_with = "name")]
    migrations: Vec<PathBuf>,
    /// State to wait for
    #[arg(long = "for", value_name = "STATE", value_enum, default_value_t)]
    target: Target,
}

pub(crate) async fn run(arguments: &Arguments, context: &Context) -> Result<Exit, Failure> {
    let target = arguments.target;
    let wait = async |name: &str| Follow { name, target, is_new: false, shows: Shows::Nothing }.run(context).await;
    if let Some(name) = &arguments.name {
        return wait(name).await;
    }
    let changes = files::read(&arguments.migrations, None)?;
    let client = context.watching_client().await?;
    for name in missing::find(&client, &arguments.migrations, &changes).await? {
        missing::warn(context, &name);
    }
    for change in changes {
        // Most files of a folder are old: they need no watch, and no line of output.
        if target.verdict(&client.change(&change.name).await?) != Verdict::Reached {
            let exit = wait(&change.name).await?;
            if exit != Exit::Ok {
                return Ok(exit);
            }
        }
    }
    context.output.say(&format!("every change of the folder is {target}"));
    Ok(Exit::Ok)
}
