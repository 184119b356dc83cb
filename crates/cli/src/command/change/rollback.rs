//! `lockstep change rollback`

use crate::command::ordered;
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::follow::{Follow, Shows, Target};
use lockstep_core::kept::LOSES_DATA;
use lockstep_core::message::Remedy;
use lockstep_presentation::sentence;

#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    /// Name of the change
    #[arg(value_name = "CHANGE")]
    name: String,
    /// Reason, for the audit log
    #[arg(long, value_name = "TEXT")]
    reason: String,
    /// Also if other changes are built on top of it, or some of its steps have no revert: those stay. Dropped columns and tables do not come back. For administrators
    #[arg(long)]
    force: bool,
    /// First roll back the changes that are built on top of it, newest first
    #[arg(long, conflicts_with = "force")]
    cascade: bool,
    /// With `--cascade`: do not ask
    #[arg(short, long)]
    yes: bool,
    #[command(flatten)]
    loss: Loss,
}

#[derive(clap::Args, Debug)]
pub(crate) struct Loss {
    /// With `loses_data`: also if the rollback drops values that it cannot keep
    #[arg(long, value_name = "CODE", value_delimiter = ',')]
    allow: Vec<String>,
}

impl Loss {
    pub(crate) fn is_accepted(&self) -> bool {
        self.allow.iter().any(|code| code == LOSES_DATA)
    }
}

pub(crate) async fn run(arguments: &Arguments, context: &Context) -> Result<Exit, Failure> {
    let Arguments { name, reason, force, cascade, yes, loss } = arguments;
    let client = context.client().await?;
    // The cluster refuses the name of an upgrade's file: nothing else may be rolled back for its sake.
    let found = if *cascade { Some(client.change(name).await?) } else { None };
    let dependents =
        found.filter(|found| found.change.name == *name).map(|found| found.dependents).unwrap_or_default();
    if !dependents.is_empty() {
        if context.has_request_id() {
            return Err(Failure::usage("--request-id is for one change, and --cascade means several"));
        }
        super::confirm(*yes, &format!("roll back {}, then {name}", dependents.join(", ")))?;
    }
    let last = name;
    for name in &dependents {
        client.rollback_accepting(name, reason, false, loss.is_accepted()).await?;
        let exit = Follow { name, target: Target::RolledBack, is_new: false, shows: Shows::Progress }
            .run(context)
            .await?;
        if exit != Exit::Ok {
            context.output.say(&format!("{last} is not rolled back yet: run this command again"));
            return Ok(exit);
        }
    }
    let ordered = client.rollback_accepting(name, reason, *force, loss.is_accepted()).await?;
    // The order stands even if this cannot be read.
    let holds = client.change(name).await.map(|view| view.change.holds).unwrap_or_default();
    let resume = holds.keys().map(|hold| Remedy::Resume { change: name, hold }.to_string());
    let next = match resume.collect::<Vec<_>>().join("; ") {
        none if none.is_empty() => sentence!(WatchRollback { name }),
        resume => format!("it is paused, so its rollback waits until you run: {resume}"),
    };
    ordered::tell(context, "is being rolled back", name, &ordered, &next)
}
