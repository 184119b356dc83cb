//! `lockstep init`: from database URLs and a project's folder to a running cluster of one agent.
//!
//! Everything is checked before a file is written. Settings that exist are never rewritten, so a second run only completes the first:
//! it starts the agent if that is stopped, and marks what is not marked yet.

mod agent;
mod application;
mod copies;
mod databases;
mod framework;
mod grants;
mod images;
mod schemas;
mod settings;
mod url;

use super::change::probe::ProbeFlags;
use super::change::{baseline, capture_base, cluster, files, known};
use crate::context::{Context, collect};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::local_agent::LocalAgent;
use crate::project::{self, Project};
use crate::render;
use lockstep_agent::Config;
use lockstep_client::Client;
use lockstep_core::node::is_name;
use lockstep_core::release::{Declaration, Mark, ReleaseName};
use lockstep_core::session::Compatibility;
use lockstep_planner::source::SourceChange;
use lockstep_presentation::{sentence, wording};
use settings::{Chosen, Listen};
use std::path::{Path, PathBuf};

/// Run it in the project's top directory. Repeating it is safe; without URLs, it only starts the agent again.
#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    /// The databases, as the agent reaches them: postgres://..., mysql://..., or the paths of SQLite files
    #[arg(value_name = "URL")]
    urls: Vec<String>,
    /// An administrator's URL, one for each server, to run the missing grants. It is not stored
    #[arg(long, value_name = "URL", env = "LOCKSTEP_ADMIN_URL", hide_env_values = true)]
    admin_url: Vec<String>,
    /// Name of the application [default: that of the directory]
    #[arg(long, value_name = "APP", value_parser = release_part)]
    app: Option<String>,
    /// The version that runs today, e.g. 1.42. It is declared and recorded as deployed, so that you can roll back to it
    #[arg(long, value_name = "VERSION", value_parser = release_part)]
    release: Option<String>,
    /// A database user that the application connects as. Its connections count for the application's releases
    #[arg(long, value_name = "USER")]
    user: Vec<String>,
    /// The folder of SQL migrations [default: where the framework keeps them]
    #[arg(long, value_name = "FOLDER")]
    migrations: Option<PathBuf>,
    /// Objects that the databases need not have in common, e.g. 'public.events_p*'; the setting drift.ignore
    #[arg(long, value_name = "PATTERN")]
    ignore: Vec<String>,
    #[command(flatten)]
    schemas: schemas::Schemas,
    #[command(flatten)]
    listen: Listen,
    /// Run the grants without asking, and ask nothing about the application
    #[arg(short, long)]
    yes: bool,
    #[command(flatten)]
    probe: ProbeFlags,
    /// The framework's migrate command, if its migrations are code [default: that of the framework that it detects]
    #[arg(value_name = "COMMAND", last = true)]
    migrate: Vec<String>,
}

pub(crate) async fn run(arguments: &Arguments, context: &Context) -> Result<Exit, Failure> {
    super::release::refuse_request_id(context)?;
    let (root, output) = (Path::new(""), context.output);
    let local = LocalAgent::of(root);
    let (mut project, is_new_project) = match Project::read(root)? {
        Some(project) => (same_project(project, arguments)?, false),
        None => (new_project(arguments, context)?, true),
    };
    let files = files::read_if_any(&project.folder)?;

    let config = if local.settings().exists() {
        let config = settings::reuse(&local, arguments).await?;
        // The secrets exist already, and a stopped agent must start.
        if let Err(failure) = images::exclude_agent(output) {
            output.say(&format!("warning: {}", failure.message));
        }
        config
    } else {
        set_up(&local, &project, arguments, context).await?
    };
    let (endpoint, engine) = (agent::endpoint(&config), config.database[0].engine);
    if is_new_project {
        project.endpoints = vec![endpoint.clone()];
        if !arguments.yes {
            project.users = application::users(&project.users, engine);
            project.driver = application::driver(project.driver, engine);
        }
        settings::write_project(&project)?;
        output.say(&format!("wrote {}", project::FILE));
    } else if !project.endpoints.contains(&endpoint) {
        output.say(&format!(
            "warning: {} does not list this agent; reach it with --endpoint {endpoint}",
            project::FILE
        ));
    }

    let own = context.for_agent(endpoint, local.admin_token());
    let client = agent::ensure_running(&local, &config, &own, output).await?;
    let applied = mark_applied(&client, files, &project, &own, context).await?;
    if !project.migrate.is_empty() && !capture_base::path(&project).exists() {
        write_capture_base(&client, &project, context).await?;
    }
    let release = arguments.release.clone().map(|version| ReleaseName { app: project.app.clone(), version });
    match (release, &applied) {
        (Some(release), Some(applied)) => declare(&client, release, applied, &project.users, context).await?,
        (Some(release), None) => output.say(&sentence!(ReleaseNotDeclared { release })),
        (None, _) => {}
    }
    let next = render::NextSteps {
        project: &project,
        engine,
        needs_baseline: applied.is_none(),
        needs_release: !has_release(&client, &project.app).await?,
    };
    output.say(&format!("\n{}", render::next_steps(&next)));
    Ok(Exit::Ok)
}

/// A cluster is usable without the file, so a schema that cannot be read is only a warning.
async fn write_capture_base(client: &Client, project: &Project, context: &Context) -> Result<(), Failure> {
    let path = capture_base::path(project);
    match capture_base::of_cluster(client, Some(project)).await.and_then(|base| capture_base::text(&base)) {
        Ok(text) => {
            std::fs::write(&path, text).map_err(|error| settings::unwritable(&path, &error))?;
            context
                .output
                .say(&format!("wrote {}: commit it, so that a capture needs no cluster", path.display()));
        }
        Err(failure) => {
            context.output.say(&format!("warning: {} is not written: {}", path.display(), failure.message))
        }
    }
    Ok(())
}

/// Checks the databases, and writes the settings of their agent.
async fn set_up(
    local: &LocalAgent,
    project: &Project,
    arguments: &Arguments,
    context: &Context,
) -> Result<Config, Failure> {
    if arguments.urls.is_empty() {
        return Err(Failure::usage(wording::NAME_DATABASES));
    }
    let listen = arguments.listen.available()?;
    let nodes = databases::open(&arguments.urls, &arguments.schemas.options()).await?;
    databases::refuse_members(&nodes, false).await?;
    let ignored = databases::ignored(&nodes, &arguments.ignore, context.output).await?;
    grants::ensure(&nodes, &ignored, &arguments.admin_url, arguments.yes, context.output).await?;
    databases::refuse_members(&nodes, true).await?;
    databases::compare(&nodes, &ignored, project.history.as_slice(), context.output).await?;
    let copies_by_log = copies::choose(&nodes, context.output).await?;
    images::exclude_agent(context.output)?;
    let config = settings::write(local, &nodes, Chosen { listen, ignored, copies_by_log }, arguments)?;
    context.output.say(&format!("wrote {}, which is private and ignored by git", local.settings().display()));
    Ok(config)
}

fn new_project(arguments: &Arguments, context: &Context) -> Result<Project, Failure> {
    if Path::new(project::FILE).symlink_metadata().is_ok() {
        return Err(Failure::new(Exit::Conflict, format!("{} exists, and has no table [project]", project::FILE))
            .hint("if it holds an agent's settings, rename it, e.g. to agent.toml"));
    }
    let found = framework::find(Path::new("."), arguments.migrations.as_deref(), &arguments.migrate)?;
    context.output.say(&found.text());
    let directory = std::env::current_dir().unwrap_or_default();
    let app = arguments
        .app
        .clone()
        .unwrap_or_else(|| plain_name(&directory.file_name().unwrap_or_default().to_string_lossy()));
    Ok(Project {
        app,
        folder: found.folder,
        migrate: found.migrate,
        probe: arguments.probe.words(),
        migrate_is_safe: arguments.probe.migrate_is_safe,
        users: arguments.user.clone(),
        driver: framework::driver(Path::new(".")),
        ..Project::default()
    })
}

/// The project in the working directory, as far as its files show it. `folder` is that of its SQL files, if a person has named it.
pub(super) fn detected_project(folder: Option<&Path>) -> Result<Project, Failure> {
    let found = framework::find(Path::new("."), folder, &[])?;
    let driver = framework::driver(Path::new("."));
    Ok(Project { folder: found.folder, migrate: found.migrate, driver, ..Project::default() })
}

/// The file wins, so a flag that contradicts it would be lost.
fn same_project(project: Project, arguments: &Arguments) -> Result<Project, Failure> {
    let probe = arguments.probe.words();
    let differences = [
        ("app", arguments.app.as_ref().is_some_and(|app| *app != project.app)),
        ("folder", arguments.migrations.as_ref().is_some_and(|folder| *folder != project.folder)),
        ("users", !arguments.user.is_empty() && arguments.user != project.users),
        ("migrate", !arguments.migrate.is_empty() && arguments.migrate != project.migrate),
        ("probe", !probe.is_empty() && probe != project.probe),
        ("migrate_is_safe", arguments.probe.migrate_is_safe && !project.migrate_is_safe),
    ];
    match differences.iter().find(|(_, differs)| *differs) {
        Some((key, _)) => Err(settings::contradiction(Path::new(project::FILE), key)),
        None => Ok(project),
    }
}

/// Marks the files that the migration tool has applied. Returns all applied files; `None` if only a person can tell which those are.
async fn mark_applied(
    client: &Client,
    files: Vec<SourceChange>,
    project: &Project,
    own: &Context,
    context: &Context,
) -> Result<Option<Vec<SourceChange>>, Failure> {
    if files.is_empty() {
        return Ok(Some(files));
    }
    let Some(listed) = baseline::history::listed(client, &files).await? else {
        let is_known = !cluster::changes(client).await?.is_empty() || has_release(client, &project.app).await?;
        if is_known {
            return Ok(Some(submitted(client, files).await?));
        }
        return Ok(client.catalog().await?.schema.tables.is_empty().then(Vec::new));
    };

    let sorted = known::sort(client, listed.applied.clone()).await?;
    if !sorted.pending.is_empty() {
        // The tool's table decides. The comparison only knows a part of SQL, and the schema may have been changed by hand.
        if let Err(failure) = baseline::check(&listed.applied, &client.catalog().await?) {
            context.output.say(&format!("warning: {failure}"));
        }
        if baseline::mark(client, &sorted.pending, own).await? != Exit::Ok {
            return Err(
                Failure::new(Exit::Failed, "not all applied migrations were marked").hint("repeat the command")
            );
        }
    }
    context.output.say(&format!(
        "{} lists {} of the {} migrations in {}; they are marked as applied",
        listed.table,
        listed.applied.len(),
        files.len(),
        project.folder.display()
    ));
    Ok(Some(listed.applied))
}

/// The files that the cluster already has.
async fn submitted(client: &Client, files: Vec<SourceChange>) -> Result<Vec<SourceChange>, Failure> {
    let mut submitted = Vec::new();
    for file in files {
        submitted.extend(known::namesake(client, &file.name).await?.map(|_| file));
    }
    Ok(submitted)
}

/// Declares the first release. Later ones are the pipeline's: a repeated command must not bring an old one back.
async fn declare(
    client: &Client,
    release: ReleaseName,
    applied: &[SourceChange],
    users: &[String],
    context: &Context,
) -> Result<(), Failure> {
    if has_release(client, &release.app).await? {
        context.output.say(&format!("no change: {} already has a deployed release", release.app));
        return Ok(());
    }
    let changes = cluster::changes(client).await?;
    let declared =
        Declaration { logins: super::release::logins(users), ..Declaration::new(Compatibility::default()) };
    let declaration = lockstep_rollout::declaration(applied, &changes, declared);
    client.add_release(&release, declaration).await?;
    client.mark_release(&release, Mark::Deployed, "").await?;
    context.output.say(&format!("release {release} is recorded as deployed"));
    Ok(())
}

async fn has_release(client: &Client, app: &str) -> Result<bool, Failure> {
    let releases = collect(usize::MAX, |page| async move { client.list_releases(&page).await }).await?;
    Ok(releases.iter().any(|release| release.name.app == app && release.mark.is_some()))
}

/// The name of an application, or a version.
fn release_part(text: &str) -> Result<String, &'static str> {
    let is_valid = is_name(&text.replace('+', "_")) && !text.starts_with('-');
    is_valid.then(|| text.to_owned()).ok_or("use 1 to 63 letters, digits, `-`, `_`, `.` or `+`")
}

/// A valid name for an application or a node, with room for a number behind it.
fn plain_name(text: &str) -> String {
    let plain = |character: char| {
        if character.is_ascii_alphanumeric() || "_.".contains(character) { character } else { '-' }
    };
    let name: String = text.chars().map(plain).take(56).collect();
    Some(name.trim_matches('-')).filter(|name| !name.is_empty()).unwrap_or("default").to_owned()
}
