//! A migration that nobody has captured: the release would start without its schema.

use crate::command::change::capture_base;
use crate::context::Context;
use crate::failure::Failure;
use crate::project::Project;
use lockstep_capture::Question;
use lockstep_client::Client;
use lockstep_core::objects::listed;
use lockstep_planner::source::SourceChange;

/// Fails if the project's framework has such a migration. Only warns if the framework cannot be asked.
pub(super) async fn refuse(
    context: &Context,
    client: &Client,
    project: &Project,
    files: &[SourceChange],
) -> Result<(), Failure> {
    let asked = async {
        let question = Question::for_command(&project.migrate).ok_or_else(|| {
            format!(
                "Lockstep cannot list pending migrations with `{}`; `lockstep change capture --check` checks them",
                project.migrate.join(" ")
            )
        })?;
        // The cluster's database would hide a migration that somebody has run on it.
        let base = match capture_base::of_project(project).transpose() {
            Some(base) => base,
            None => capture_base::of_cluster(client).await,
        };
        let base = base.map_err(|failure| failure.message)?;
        question.uncaptured(&base, &project.root, files).await.map_err(|error| error.to_string())
    };
    match asked.await {
        Ok(migrations) if migrations.is_empty() => Ok(()),
        Ok(migrations) => {
            let folder = project.folder.display();
            Err(Failure::usage(format!(
                "{folder} has no file for {}, and nothing was changed",
                listed(migrations)
            ))
            .hint("run `lockstep change capture`, and commit the files"))
        }
        Err(reason) => {
            context.output.say(&format!("warning: not checked whether all migrations are captured: {reason}"));
            Ok(())
        }
    }
}
