//! A migration that the project's folder lacks, or has in an older form: the release would start without its schema.
//!
//! Two checks complete each other. The record of the last capture needs no framework, and shows edits. The framework also knows the
//! migrations of installed packages.

use crate::command::change::capture_record::{self, CAPTURE_AND_COMMIT};
use crate::context::Context;
use crate::failure::Failure;
use crate::prisma;
use crate::project::Project;
use lockstep_capture::{Base, Difference, Input, Question, Sources};
use lockstep_core::objects::listed;
use lockstep_planner::source::SourceChange;

/// In the project's `allow`, it states that another part of the pipeline makes sure that the folder is complete.
const CHECKED_ELSEWHERE: &str = "sources_checked_elsewhere";

/// Fails if the project has such a migration, or if neither check can rule one out. The framework is asked on the schema `base`.
pub(crate) async fn refuse(
    context: &Context,
    project: &Project,
    files: &[SourceChange],
    base: impl AsyncFnOnce() -> Result<Base, Failure>,
) -> Result<(), Failure> {
    if project.allow.iter().any(|code| code == CHECKED_ELSEWHERE) {
        return Ok(());
    }
    if project.migrate.is_empty() {
        return prisma::refuse_version_8(&project.root, Some(&project.folder)).map_err(|failure| {
            failure.hint(format!("if {} has the SQL of each one, {}", project.folder.display(), state_it()))
        });
    }

    let record = capture_record::read(project)?;
    let present = capture_record::present(project)?.with_captured(files);
    if let Some(record) = &record {
        refuse_differences(project, &present, record)?;
    }
    let knows_migrations = record.as_ref().is_some_and(|record| record.has(Input::Migration));
    match ask_framework(project, files, base).await {
        Ok(migrations) if !migrations.is_empty() => {
            let (folder, migrations) = (project.folder.display(), listed(migrations));
            Err(Failure::usage(format!("{folder} has no file for {migrations}, and nothing was changed"))
                .hint(CAPTURE_AND_COMMIT))
        }
        Ok(_) => {
            if !knows_migrations && present.has(Input::Captured) {
                let remedy = if record.is_none() { CAPTURE_AND_COMMIT } else { NAME_SOURCES };
                context.output.say(&format!("warning: no record shows whether a migration was edited; {remedy}"));
            }
            Ok(())
        }
        Err(reason) => refuse_unless_recorded(&present, record.as_ref(), &reason),
    }
}

const NAME_SOURCES: &str =
    "name the folders of the migrations in lockstep.toml, as `sources = [\"FOLDER\"]`, and capture again";

fn state_it() -> String {
    format!("add \"{CHECKED_ELSEWHERE}\" to `allow` in lockstep.toml")
}

fn hint_at_check(failure: Failure) -> Failure {
    failure.hint(format!(
        "if your pipeline runs `lockstep change capture --check` on another machine, {}",
        state_it()
    ))
}

fn refuse_differences(project: &Project, present: &Sources, record: &Sources) -> Result<(), Failure> {
    let edits = present.differences(record, Input::Migration);
    if !edits.is_empty() {
        let problem = format!("since the last capture, {}; nothing was changed", listed(edits));
        let failure = Failure::usage(problem).hint(CAPTURE_AND_COMMIT);
        return Err(if present.has(Input::Migration) { failure } else { hint_at_check(failure) });
    }
    // A file that the record lacks was captured with another command, and does no harm.
    let mut outdated = present.differences(record, Input::Captured);
    outdated.retain(|difference| !matches!(difference, Difference::New(_)));
    if outdated.is_empty() {
        return Ok(());
    }
    let (folder, outdated) = (project.folder.display(), listed(outdated));
    Err(Failure::usage(format!(
        "{folder} does not have the files of the last capture: {outdated}; nothing was changed"
    ))
    .hint(CAPTURE_AND_COMMIT))
}

/// Without the framework, only a record that covers the migrations and the packages rules an uncaptured migration out.
fn refuse_unless_recorded(present: &Sources, record: Option<&Sources>, reason: &str) -> Result<(), Failure> {
    let (gap, remedy) = match record {
        None => (format!("there is no {}", capture_record::FILE), CAPTURE_AND_COMMIT),
        Some(record) if !record.has(Input::Migration) && !record.has(Input::Packages) => {
            ("the last capture found no migration in the project".to_owned(), NAME_SOURCES)
        }
        Some(record) => match present.differences(record, Input::Packages) {
            differences if differences.is_empty() => return Ok(()),
            differences => (format!("since the last capture, {}", listed(differences)), CAPTURE_AND_COMMIT),
        },
    };
    let problem = format!(
        "cannot tell whether all migrations are captured, and nothing was changed: {gap}, and the framework did not answer: {reason}"
    );
    Err(hint_at_check(Failure::usage(problem).hint(remedy)))
}

/// The migrations without a file, or why the framework cannot be asked.
async fn ask_framework(
    project: &Project,
    files: &[SourceChange],
    base: impl AsyncFnOnce() -> Result<Base, Failure>,
) -> Result<Vec<String>, String> {
    let question = Question::for_command(&project.migrate, &project.list)
        .ok_or_else(|| format!("Lockstep cannot list migrations with `{}`", project.migrate.join(" ")))?;
    let base = base().await.map_err(|failure| failure.message)?;
    question.uncaptured(&base, &project.root, files).await.map_err(|error| error.to_string())
}
