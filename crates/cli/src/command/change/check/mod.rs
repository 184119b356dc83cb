//! `lockstep change check`: the verdict of `release prepare` on the files that a branch adds, without a cluster or a token.

mod branch;
mod host;

use super::{capture_base, files};
use crate::command::init;
use crate::command::release::uncaptured;
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::project::Project;
use crate::render::{self, Detail};
use crate::view::{Basis, Checked, Upgrade};
use crate::{engine_version, output};
use branch::Branch;
use host::Standalone;
use lockstep_capture::{Base, BaseDatabase};
use lockstep_core::Engine;
use lockstep_core::release::ReleaseName;
use lockstep_proto::limits::REHEARSAL_TIMEOUT;
use lockstep_proto::view::{PlanOptions, RehearsalMode, count};
use lockstep_rollout::{Grouping, Plan, driver, obstacles};
use std::path::PathBuf;

/// It exits as `release prepare` would: with 0, with 8 for a decision, with 4 if the releases cannot both run, and with 1, 2 or 7 for a
/// refusal.
#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    /// The folder of SQL migrations [default: the one in lockstep.toml, or where the framework keeps them]
    #[arg(value_name = "FOLDER")]
    folder: Option<PathBuf>,
    /// The branch or commit whose files the databases have [default: main or master]
    #[arg(long, value_name = "REVISION")]
    base: Option<String>,
    /// Take the folder's last files for new, instead of asking git
    #[arg(long, value_name = "COUNT", conflicts_with = "base")]
    last: Option<usize>,
    /// The engine of the databases: postgres, mariadb, mysql or sqlite [default: that of lockstep-schema.sql]
    #[arg(long, value_name = "ENGINE")]
    engine: Option<Engine>,
    /// Version of PostgreSQL to use if it is installed, e.g. 15 [default: the newest one]
    #[arg(long, value_name = "VERSION", requires = "engine")]
    engine_version: Option<String>,
    /// SQL file with the schema of the base, such as a dump. The base's files are then not run
    #[arg(long, value_name = "FILE", requires = "engine")]
    schema: Option<PathBuf>,
    /// SQL file with the objects that the folder's first file expects [default: lockstep-schema.sql, or an empty database]
    #[arg(long, value_name = "FILE", requires = "engine", conflicts_with = "schema")]
    setup: Option<PathBuf>,
    /// Accept the hazards with this code, as the same flag of `release prepare` will
    #[arg(long, value_name = "CODE", value_delimiter = ',')]
    allow: Vec<String>,
    /// Accept that the releases cannot both run, as the same flag of `release prepare` will
    #[arg(long)]
    with_pause: bool,
    /// Try the files that cannot be planned as they are written, as the same flag of `release prepare` will
    #[arg(long)]
    as_written: bool,
    /// Accept what the rehearsal finds to differ from the statements as written, as the same flag of `release prepare` will
    #[arg(long)]
    accept_differences: bool,
    /// Only plan the files, as the same flag of `release prepare` will
    #[arg(long, conflicts_with = "accept_differences")]
    no_rehearsal: bool,
    /// Also show the whole plan: what each step runs, its revert, and why. So does --verbose
    #[arg(long)]
    statements: bool,
}

pub(crate) async fn run(arguments: &Arguments, context: &Context) -> Result<Exit, Failure> {
    let mut checked = Checked::default();
    let verdict = check(arguments, context, &mut checked).await;
    match (&verdict, &checked.upgrade) {
        _ if context.output.is_markdown() => {
            output::write(&render::branch_review(&checked, verdict.as_ref().err()))?
        }
        (Err(Failure { refusal: Some(refusal), .. }), _) if !context.output.is_table() => {
            context.output.print(refusal, |_| String::new())?;
        }
        (Err(_), None) => {}
        (Ok(()), None) => {
            context.output.print(&checked, |_| format!("no migration is new since {}", checked.base))?
        }
        (_, Some(upgrade)) => {
            let detail =
                if arguments.statements || context.is_verbose() { Detail::Statements } else { Detail::Short };
            let release = ReleaseName { app: "the next".to_owned(), version: "release".to_owned() };
            context
                .output
                .print(&checked, |look| render::upgrade(&release, upgrade, &checked.allowed, detail, look))?;
        }
    }
    verdict?;
    if checked.undecided.is_empty() {
        return Ok(Exit::Ok);
    }
    let codes = checked.undecided.join(",");
    Err(Failure::new(
        Exit::NeedsDecision,
        format!("the upgrade needs a decision; to accept it, add: --allow {codes}"),
    )
    .hint("or accept it in the migration: write `-- lockstep: allow CODE` above the statement"))
}

/// Fills `checked` in as far as it comes. Fails where `release prepare` would, whatever is decided.
async fn check(arguments: &Arguments, context: &Context, checked: &mut Checked) -> Result<(), Failure> {
    let project = match context.project()? {
        Some(project) => project.clone(),
        None => init::detected_project(arguments.folder.as_deref())?,
    };
    let folder = arguments.folder.as_ref().unwrap_or(&project.folder);
    let base = base(arguments, &project)?;
    let files = files::read_if_any(folder)?;
    if project.has_folder(folder) {
        uncaptured::refuse(context, &project, &files, async || Ok(base.clone())).await.map_err(|failure| {
            match context.project() {
                Ok(None) if !project.migrate.is_empty() => failure.hint(format!(
                    "without a lockstep.toml, that is: lockstep change capture {} --engine {} -- {}",
                    folder.display(),
                    base.engine.name(),
                    project.migrate.join(" ")
                )),
                _ => failure,
            }
        })?;
    }
    // A mistyped name must not pass for a project without migrations.
    let may_be_empty = files::has_no_files(folder) && context.project()?.is_some_and(|own| own.has_folder(folder));
    if files.is_empty() && !may_be_empty {
        return Err(Failure::usage(format!("{} has no migration", folder.display()))
            .hint("name the folder of your SQL migrations: lockstep change check FOLDER"));
    }
    let mut branch = match arguments.last {
        _ if !folder.is_dir() => Branch::of_last(files, 0),
        Some(count) => Branch::of_last(files, count),
        None => Branch::since(folder, files, arguments.base.as_deref())?,
    };
    for name in &branch.removed {
        context.output.say(&format!("warning: {name} is deleted, which does not undo its change"));
    }
    checked.allowed = [&arguments.allow[..], &project.allow].concat();
    (checked.base, checked.removed) = (branch.base.clone(), branch.removed.clone());
    if branch.pending.is_empty() {
        return Ok(());
    }

    if arguments.schema.is_some() {
        branch.applied.clear();
    }
    let options = PlanOptions {
        grouping: Grouping::Upgrade,
        rehearsal: if arguments.no_rehearsal { RehearsalMode::Never } else { RehearsalMode::Always },
        as_written: arguments.as_written,
        driver: project.driver,
        ..PlanOptions::default()
    };
    let upgrade = checked.upgrade.insert(Upgrade::of(plan(context, &base, branch, &options).await?));
    checked.undecided = upgrade.undecided(&checked.allowed).into_iter().map(str::to_owned).collect();
    let plans = std::slice::from_ref(&upgrade.plan);
    obstacles::refuse_too_large(&upgrade.plan)?;
    if !arguments.with_pause {
        obstacles::refuse_gap(&upgrade.plan)?;
    }
    obstacles::refuse_unfit(plans)?;
    if !arguments.accept_differences {
        obstacles::refuse_differences(plans)?;
    }
    Ok(obstacles::refuse_unrehearsed(&upgrade.plan)?)
}

/// The schema on which the applied files run.
fn base(arguments: &Arguments, project: &Project) -> Result<Base, Failure> {
    let file = arguments.schema.as_deref().or(arguments.setup.as_deref());
    let of_project = capture_base::of_project(project)?.filter(|_| file.is_none());
    let mut base = match (of_project, arguments.engine) {
        (Some(base), Some(engine)) if base.engine != engine => {
            let path = capture_base::path(project);
            return Err(Failure::usage(format!("{} is of {}, not of {engine}", path.display(), base.engine)));
        }
        (Some(base), _) if base.template_schema.is_some() => {
            return Err(Failure::usage(
                "a project with a schema for each tenant cannot be checked without a cluster",
            )
            .hint("check it against one: lockstep change plan --as-upgrade --until-usable"));
        }
        (Some(base), _) => base,
        (None, Some(engine)) => capture_base::of_file(engine, file, Some(project))?,
        (None, None) => {
            return Err(Failure::usage("name the engine: --engine postgres, mariadb, mysql or sqlite"));
        }
    };
    let version = arguments.engine_version.as_deref().map(|text| engine_version::read(base.engine, text));
    base.version = version.transpose()?.or(base.version);
    Ok(base)
}

async fn plan(context: &Context, base: &Base, branch: Branch, options: &PlanOptions) -> Result<Plan, Failure> {
    let Branch { base: name, applied, pending, .. } = branch;
    context.output.say(&format!("planning {} on the schema of {name}", count(pending.len() as u64, "new file")));
    let built = BaseDatabase::build(base, &applied, &pending).await.map_err(|error| {
        let failure = Failure::usage(error.to_string());
        match error {
            lockstep_capture::Error::AppliedFileFails { .. } => failure
                .hint(format!("check that the files are written for {}", base.engine))
                .hint("if they need objects that none of them creates, pass a file that does with --setup")
                .hint("or pass a dump of the base's schema with --schema, so that they need not run"),
            lockstep_capture::Error::Schema(_) => failure,
            _ => Failure { exit: Exit::Failed, ..failure },
        }
    })?;
    built.refused.iter().for_each(|refused| context.output.say(&format!("warning: the copy lacks {refused}")));

    let host =
        Standalone { database: &*built.database, duration_max: context.patience().unwrap_or(REHEARSAL_TIMEOUT) };
    let plan = driver::plan(&host, pending, options).await?.remove(0);
    // Without a cluster, an old release is taken to run.
    Ok(Plan { cluster: None, basis: Basis::Branch { base: name }, ..plan })
}
