//! What `lockstep init` tells people to type next.

use crate::project::{FILE, Project};
use lockstep_core::Engine;
use lockstep_presentation::wording;

/// What is left to do after `lockstep init`.
pub(crate) struct NextSteps<'a> {
    pub(crate) project: &'a Project,
    pub(crate) engine: Engine,
    /// True: the databases have tables, and no tool's table says which files are applied.
    pub(crate) needs_baseline: bool,
    /// True: the cluster does not know the release that runs today.
    pub(crate) needs_release: bool,
}

pub(crate) fn next_steps(next: &NextSteps<'_>) -> String {
    let Project { app, folder, migrate, users, driver, .. } = next.project;
    let line = |command: &str, purpose: &str| format!("  {command:<36}# {purpose}");
    let mut lines = Vec::new();

    if next.needs_baseline || next.needs_release {
        lines.push("First:".to_owned());
    }
    if next.needs_baseline {
        let purpose = format!("mark the files in {} as applied; --to CHANGE if only some are", folder.display());
        lines.push(line(wording::CHANGE_BASELINE, &purpose));
    }
    if next.needs_release {
        lines.push(line(wording::INIT_RELEASE, "name the release that runs today, to be able to roll back to it"));
    }

    lines.push("For each release:".to_owned());
    if !migrate.is_empty() {
        lines.push(line(wording::CHANGE_CAPTURE, "write the SQL of new migrations, to review and commit"));
    }
    lines.push(line(wording::RELEASE_PREPARE, "then deploy it"));
    lines.push(line(wording::RELEASE_DEPLOYED, "once the deployment is complete"));
    lines.push(line(wording::RELEASE_FINISH, "once you will not roll back"));

    if next.engine != Engine::Sqlite {
        lines.push(
            "In a pipeline, pass --old-release-stopped to `release finish`: a server cannot always prove that a release has stopped."
                .to_owned(),
        );
    }
    let setting = match next.engine {
        Engine::Postgres => Some("application_name"),
        Engine::Mariadb | Engine::Mysql => Some("the attribute program_name"),
        Engine::Sqlite => None,
    };
    lines.extend(setting.filter(|_| users.is_empty()).map(|setting| {
        format!(
            "Unknown connections block the finish. Add `users = [\"USER\"]` to [project] in {FILE}, \
             or let each release connect with {setting} {app}/VERSION."
        )
    }));
    lines.push(match driver.names_columns {
        Some(_) => format!("Check [driver] in {FILE}: Lockstep relies on it where statement statistics are missing."),
        None => format!("If no program, also no loader, uses `SELECT *` or writes without a list of columns, add `names_columns = true` and `confirmed = true` below [driver] in {FILE}: `release prepare` then asks fewer questions."),
    });
    lines.join("\n")
}
