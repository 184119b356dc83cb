//! `lockstep release add`

use super::Name;
use crate::command::change::{cluster, files, known};
use crate::command::took_effect;
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::project::Project;
use lockstep_client::Client;
use lockstep_core::connection::Login;
use lockstep_core::release::{Declaration, Mark};
use lockstep_core::session::Compatibility;
use lockstep_planner::source::{SourceChange, repeatable};
use lockstep_presentation::sentence;
use lockstep_rollout::NEEDS_MAX;
use lockstep_rollout::known::refuse_namesake;
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::Duration;

/// Adding a release again replaces what was declared before, apart from its users.
#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    #[command(flatten)]
    name: Name,
    /// The release's folder of migrations: it needs every change in there
    #[arg(long, value_name = "FOLDER")]
    migrations: Vec<PathBuf>,
    #[command(flatten)]
    flags: DeclarationFlags,
}

/// What a release declares beside its migrations.
#[derive(clap::Args, Debug)]
pub(super) struct DeclarationFlags {
    /// A change that it cannot run without
    #[arg(long, value_name = "CHANGE")]
    needs: Vec<String>,
    /// A change that it can run with and without
    #[arg(long, value_name = "CHANGE")]
    understands: Vec<String>,
    /// All tables and views that it uses, if it shares the database with other applications. Changes of other tables do not wait for it
    #[arg(long, value_name = "TABLE,...", value_delimiter = ',')]
    uses: Vec<String>,
    /// A database user that it connects as. Connections with the application name APP/VERSION need none
    #[arg(long, value_name = "USER")]
    pub(super) user: Vec<String>,
    /// How long no node may have seen it before it counts as gone, e.g. 2h for an hourly job [default: the agents' clients.gone_after, 15m]
    #[arg(long, value_name = "DURATION", value_parser = humantime::parse_duration)]
    gone_after: Option<Duration>,
    /// How many earlier releases must remain able to run while this is the newest one, for a rollback
    #[arg(long, value_name = "COUNT", default_value_t = 1)]
    keep: u32,
}

impl DeclarationFlags {
    /// The declaration of a release that has these files.
    pub(super) async fn declaration(
        &self,
        client: &Client,
        files: &[SourceChange],
    ) -> Result<Declaration, Failure> {
        let (needs, understands) =
            (self.needs.iter().cloned().collect(), self.understands.iter().cloned().collect());
        let compatibility = Compatibility { needs, understands, knows_up_to: None };
        let declared = Declaration {
            compatibility,
            logins: logins(&self.user),
            gone_after_ms: self.gone_after.map(|time| u64::try_from(time.as_millis()).unwrap_or(u64::MAX)),
            keeps: self.keep,
            uses: self.uses.iter().cloned().collect(),
        };
        let has_repeatable = files.iter().any(|file| repeatable(&file.name).is_some());
        let changes = if has_repeatable { cluster::changes(client).await? } else { Vec::new() };
        Ok(lockstep_rollout::declaration(files, &changes, declared))
    }
}

/// The patterns of all connections of these database users.
pub(crate) fn logins(users: &[String]) -> BTreeSet<Login> {
    users.iter().map(|user| Login::of_user(user)).collect()
}

pub(crate) async fn run(arguments: Arguments, context: &Context) -> Result<Exit, Failure> {
    let release = arguments.name.release(context)?;
    // The first release of a project has no captured files yet.
    let project = context
        .project()?
        .map(|project| &project.folder)
        .filter(|folder| folder.is_dir() && files::has_no_files(folder));
    let folders = Vec::from_iter(arguments.migrations.iter().filter(|folder| Some(*folder) != project).cloned());
    let (files, client) = (files::read(&folders, None)?, context.client().await?);
    for change in files.iter().rev().take(NEEDS_MAX) {
        refuse_namesake(change, known::namesake(&client, &change.name).await?.as_ref())?;
    }
    let revision = client.add_release(&release, arguments.flags.declaration(&client, &files).await?).await?;
    let next = sentence!(CheckRelease { release });
    took_effect(context, "added", format!("release {release}"), revision, &next)
}

/// Gives the project's users to each release of its application that has none and is not retired. If only the newest had them, the
/// connections of the older ones would count as its own.
pub(super) async fn share_users(client: &Client, project: Option<&Project>, app: &str) -> Result<(), Failure> {
    let Some(project) = project.filter(|project| project.app == app && !project.users.is_empty()) else {
        return Ok(());
    };
    let mut releases = super::releases(client).await?;
    releases.retain(|release| {
        release.name.app == app && release.declaration.logins.is_empty() && release.mark != Some(Mark::Retired)
    });
    // Oldest first, so that no connection belongs to the newest alone meanwhile.
    for release in releases.into_iter().rev() {
        client
            .add_release(&release.name, Declaration { logins: logins(&project.users), ..release.declaration })
            .await?;
    }
    Ok(())
}
