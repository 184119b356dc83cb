//! `lockstep change capture`: the SQL of a framework's pending migrations, as files.

use super::probe::ProbeFlags;
use super::renumbering::Renumbering;
use super::{capture_base, capture_record, cluster, files};
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::project::Project;
use crate::{engine_version, render};
use lockstep_capture::{Base, Capture, Code, Command, Error, Input, Probe, Question, Sources, State};
use lockstep_core::Engine;
use lockstep_core::change::Status;
use lockstep_core::objects::listed;
use lockstep_planner::source::SourceChange;
use lockstep_presentation::wording;
use lockstep_rollout::known::file_names;
use std::collections::BTreeSet;
use std::io::Write as _;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

const PASS_ADDRESS: &str =
    "make its settings read DATABASE_URL, or pass {url} in an argument: `-- env MY_URL={url} COMMAND`";

const STATE_SAFETY: &str = "if the command uses no database but the one that Lockstep gives it, state that: \
                            --migrate-is-safe, or `migrate_is_safe = true` under [project] in lockstep.toml";

#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    /// Folder of the SQL files. It is created if it does not exist [default: the project's]
    #[arg(value_name = "FOLDER")]
    folder: Option<PathBuf>,
    /// Write nothing, and exit with 1 if a file is missing or out of date
    #[arg(long)]
    check: bool,
    /// Capture for this engine (postgres, mariadb, mysql, sqlite) without asking the cluster
    #[arg(long, value_name = "ENGINE")]
    engine: Option<Engine>,
    /// Version of PostgreSQL to use if it is installed, e.g. 15 [default: the newest one]
    #[arg(long, value_name = "VERSION", requires = "engine")]
    engine_version: Option<String>,
    /// SQL file with the present schema and the rows of the framework's own tables [default: an empty database]
    #[arg(long, value_name = "FILE", requires = "engine")]
    schema: Option<PathBuf>,
    /// Leave out the rows that the command's hooks write to this table, before or after its migrations. Without it, such a write exits
    /// with 8 [default: the project's `skip_hook_writes`]
    #[arg(long, value_name = "TABLE", value_delimiter = ',')]
    skip_hook_writes: Vec<String>,
    #[command(flatten)]
    probe: ProbeFlags,
    /// The framework's migrate command. It finds the database in DATABASE_URL or libpq's variables; in its arguments, {url}, {host},
    /// {port}, {user}, {password} and {database} are filled in [default: the project's]
    #[arg(value_name = "COMMAND", last = true)]
    command: Vec<String>,
}

pub(crate) async fn run(arguments: &Arguments, context: &Context) -> Result<Exit, Failure> {
    let (folder, command) = folder_and_command(arguments, context)?;
    let probe = probe(command, arguments, context)?;
    let (existing, renumbering) = existing_files(folder, arguments, context).await?;
    let base = base(arguments, context).await?;
    context.output.say(&format!("running `{}` on a throwaway copy of the schema", command.words.join(" ")));
    let project = context.project()?.filter(|own| own.migrate == command.words && own.has_folder(folder));
    // A migration that is edited during the capture must not count as captured.
    let sources = project.map(capture_record::present).transpose()?;
    let code = if project.is_some() { Code::Job } else { Code::Undecided };
    let capture = async |base: &Base| lockstep_capture::capture(base, command, &probe, code, &existing).await;
    let own_base = match project.filter(|_| arguments.engine.is_none()) {
        Some(project) if context.has_token()? => capture_base::of_project(project)?,
        _ => None,
    };
    let (mut captured, uncaptured) =
        tokio::join!(capture(&base), uncaptured(own_base.as_ref().zip(project), &existing));
    if let Some(own_base) = own_base.filter(|_| hides_migration(&captured, &uncaptured)) {
        context
            .output
            .say("the cluster's database has a migration that no file has; starting from the project's schema");
        captured = capture(&own_base).await;
    }
    let mut captured = captured.map_err(|error| failure(&error, arguments))?;
    refuse_hook_writes(&captured, arguments, context)?;
    if let Some((project, sources)) = project.zip(sources.as_ref()) {
        let record = capture_record::read(project).ok().flatten().unwrap_or_default();
        sources
            .refuse_stale_build(&project.root, &record, &captured)
            .map_err(|error| failure(&error, arguments))?;
    }
    let moves = renumbering.end(&mut captured.files);
    captured.warnings.iter().for_each(|warning| context.output.say(&format!("warning: {warning}")));

    let outdated = Vec::from_iter(captured.files.iter().filter(|file| file.state != State::UpToDate));
    if !arguments.check {
        // From the last one on, since a file may take the path of the next.
        for file in outdated.iter().rev() {
            if let Some(old) = moves.get(&file.path) {
                renumber(folder, old, &file.path)?;
                context.output.say(&format!("renumbered {old}: a file of another branch comes before it"));
            }
            write(&folder.join(&file.path), &file.text)?;
        }
    }
    context.output.print(&captured.files, |look| render::captured(folder, &captured.files, look))?;

    if arguments.check && !outdated.is_empty() {
        return Err(out_of_date(folder));
    }
    // Two applied files, or two that were written by hand, may still share a number.
    let written = files::read_if_any(folder)?;
    if let Some((project, sources)) = project.zip(sources) {
        let sources = sources.with_captured(&written);
        match arguments.check {
            true => check_record(project, &sources)?,
            false => write(&capture_record::path(project), &sources.to_string())?,
        }
    }
    if captured.files.iter().all(|file| file.undecided.is_none()) {
        return Ok(Exit::Ok);
    }
    context.output.say("needs a decision: replace each `-- lockstep: undecided` line with SQL, `-- lockstep: job NAME` or `-- lockstep: skip REASON`");
    Ok(Exit::NeedsDecision)
}

/// Hooks no longer run once Lockstep ships the migrations, so a person must say whether the databases can do without their rows.
fn refuse_hook_writes(capture: &Capture, arguments: &Arguments, context: &Context) -> Result<(), Failure> {
    let of_project = context.project()?.into_iter().flat_map(|project| &project.skip_hook_writes);
    let skipped = Vec::from_iter(arguments.skip_hook_writes.iter().chain(of_project));
    let is_open = |table: &&String| !skipped.iter().any(|name| name.eq_ignore_ascii_case(table));
    let tables = Vec::from_iter(capture.hook_tables.iter().filter(is_open));
    if tables.is_empty() {
        return Ok(());
    }
    let problem = format!(
        "a hook of the command writes to {}, outside of its migrations; no file was written",
        listed(&tables)
    );
    Err(Failure::new(Exit::NeedsDecision, problem)
        .hint("Lockstep runs no hooks: if your databases need those rows, write them in a migration")
        .hint(format!(
            "then add `skip_hook_writes = {tables:?}` under [project] in lockstep.toml, or pass --skip-hook-writes"
        )))
}

fn out_of_date(path: &Path) -> Failure {
    Failure::new(Exit::Failed, format!("{} is out of date", path.display()))
        .hint("run this command without --check, and commit the files")
}

/// Other packages alone fail no check: the capture has just shown that they bring no migration.
fn check_record(project: &Project, sources: &Sources) -> Result<(), Failure> {
    let differs = |record: Sources| {
        [Input::Migration, Input::Captured]
            .into_iter()
            .any(|input| !sources.differences(&record, input).is_empty())
    };
    match capture_record::read(project).map(|record| record.is_some_and(differs)) {
        Ok(false) => Ok(()),
        Ok(true) | Err(_) => Err(out_of_date(&capture_record::path(project))),
    }
}

/// The migrations that neither the base nor a file has, as far as the framework says.
async fn uncaptured(own: Option<(&Base, &Project)>, files: &[SourceChange]) -> Vec<String> {
    let Some((base, project)) = own else { return Vec::new() };
    let Some(question) = Question::for_command(&project.migrate, &project.list) else { return Vec::new() };
    question.uncaptured(base, &project.root, files).await.unwrap_or_default()
}

/// True when somebody may have run `migrate` on the database that the capture has copied.
fn hides_migration(captured: &Result<Capture, Error>, uncaptured: &[String]) -> bool {
    match captured {
        Ok(Capture { files, .. }) => {
            uncaptured.iter().any(|migration| files.iter().all(|file| file.migration.as_ref() != Some(migration)))
        }
        Err(error) => matches!(error, Error::Stale { .. }),
    }
}

/// The changes of the folder, with provisional numbers if two files share one.
async fn existing_files(
    folder: &Path,
    arguments: &Arguments,
    context: &Context,
) -> Result<(Vec<SourceChange>, Renumbering), Failure> {
    let mut renumbering = Renumbering::default();
    if let Ok(changes) = files::read_if_any(folder) {
        return Ok((changes, renumbering));
    }
    let mut submitted = BTreeSet::new();
    if arguments.engine.is_none()
        && context.has_token()?
        && let Ok(client) = context.client().await
    {
        let changes = cluster::changes(&client).await.unwrap_or_default();
        submitted.extend(
            changes.iter().filter(|change| change.status != Status::RolledBack).flat_map(file_names).cloned(),
        );
    }
    let changes = files::read_edited(folder, |files| renumbering = Renumbering::begin(files, &submitted))?;
    Ok((changes, renumbering))
}

/// The project's own command runs in the project's directory.
fn folder_and_command<'a>(
    arguments: &'a Arguments,
    context: &'a Context,
) -> Result<(&'a Path, Command<'a>), Failure> {
    let project = || {
        context.project()?.filter(|project| !project.migrate.is_empty()).ok_or_else(|| {
            Failure::usage("no project here has a migrate command").hint(wording::NAME_CAPTURE_COMMAND)
        })
    };
    let folder = match &arguments.folder {
        Some(folder) => folder,
        None => &project()?.folder,
    };
    let command = match &arguments.command[..] {
        [] => project().map(|project| Command { words: &project.migrate, directory: &project.root })?,
        words => Command { words, directory: Path::new("") },
    };
    Ok((folder, command))
}

/// The project's probe and statement hold only for the project's own command.
fn probe(command: Command<'_>, arguments: &Arguments, context: &Context) -> Result<Probe, Failure> {
    let (named, is_safe) = (arguments.probe.words(), arguments.probe.migrate_is_safe);
    let chosen = match context.project()?.filter(|project| project.migrate == command.words) {
        Some(project) if named.is_empty() && !is_safe => {
            Probe::choose(command.words, &project.probe, project.migrate_is_safe)
        }
        _ => Probe::choose(command.words, &named, is_safe),
    };
    chosen.map_err(|error| failure(&error, arguments))
}

async fn base(arguments: &Arguments, context: &Context) -> Result<Base, Failure> {
    let project = context.project()?;
    if let Some(engine) = arguments.engine {
        let version =
            arguments.engine_version.as_deref().map(|text| engine_version::read(engine, text)).transpose()?;
        return Ok(Base { version, ..capture_base::of_file(engine, arguments.schema.as_deref(), project)? });
    }
    let own = || project.map(capture_base::of_project).transpose().map(Option::flatten);
    if !context.has_token()?
        && let Some(base) = own()?
    {
        return Ok(base);
    }
    match async { capture_base::of_cluster(&context.client().await?, project).await }.await {
        // Only an administrator gets the rows of a described table.
        Err(failure) if failure.exit == Exit::Denied && project.is_some_and(|own| own.history.is_some()) => {
            own()?.ok_or(failure)
        }
        Err(failure) if matches!(failure.exit, Exit::NoQuorum | Exit::Denied) => {
            Err(failure.hint(wording::CAPTURE_WITHOUT_CLUSTER))
        }
        outcome => outcome,
    }
}

fn renumber(folder: &Path, old: &str, new: &str) -> Result<(), Failure> {
    let old = folder.join(old);
    std::fs::rename(&old, folder.join(new))
        .map_err(|error| Failure::new(Exit::Failed, format!("cannot rename {}: {error}", old.display())))
}

/// A file is either whole or unchanged.
fn write(path: &Path, text: &str) -> Result<(), Failure> {
    let folder = &Path::new(".").join(path.parent().unwrap_or(path));
    let write = || {
        std::fs::create_dir_all(folder)?;
        let permissions = std::fs::Permissions::from_mode(0o666);
        let mut temporary = tempfile::Builder::new().permissions(permissions).tempfile_in(folder)?;
        temporary.write_all(text.as_bytes())?;
        temporary.persist(path).map(drop).map_err(|error| error.error)
    };
    write().map_err(|error| Failure::new(Exit::Failed, format!("cannot write {}: {error}", path.display())))
}

fn failure(error: &Error, arguments: &Arguments) -> Failure {
    let failure = Failure::new(Exit::Failed, error.to_string());
    match error {
        Error::Schema(_) | Error::NotStarted { .. } | Error::ProbeMigrates => Failure::usage(failure.message),
        Error::NoProbe(_) => Failure::usage(failure.message)
            .hint("name a command that connects in the same way and only reads: --probe 'COMMAND', or `probe = [\"PROGRAM\", \"ARGUMENT\"]` under [project] in lockstep.toml")
            .hint(STATE_SAFETY),
        Error::NotFenced(_) => Failure::usage(failure.message)
            .hint("let the framework inherit PYTHONPATH, RUBYOPT and NODE_OPTIONS, through which Lockstep watches its connections")
            .hint(STATE_SAFETY),
        Error::OtherDatabase(_) => failure
            .hint(PASS_ADDRESS)
            .hint("with several databases, migrate only the one that Lockstep manages, as `bin/rails db:migrate:primary` does"),
        Error::CommandFailed { .. } if arguments.schema.is_some() => failure.hint(
            "if it repeats applied migrations, add the rows of the framework's own table to the schema file",
        ),
        Error::CommandFailed { .. } => failure.hint(
            "the throwaway database has none of your rows; if a migration needs some, add them to a dump, and pass --engine and --schema",
        ).hint("if it repeats applied migrations, describe its history table under [history] in lockstep.toml; then delete lockstep-schema.sql, and run `lockstep init` again"),
        Error::NotConnected(engine) | Error::ProbeNotConnected { engine, .. } => {
            let failure = failure.hint(PASS_ADDRESS);
            if *engine == Engine::Sqlite {
                failure.hint("on SQLite, only Python programs can be captured")
            } else {
                failure
            }
        }
        Error::UnknownTool(_) => failure
            .hint("describe the tool's history table in lockstep.toml: `[history]`, with `table = \"NAME\"` and `key = [\"COLUMN\"]`")
            .hint("then delete lockstep-schema.sql and run `lockstep init` again, so that the file has that table's rows"),
        Error::RecordDiffers { .. } => failure.hint(
            "give each such column a value under [history] in lockstep.toml, e.g. `computed = { duration = \"0\" }`",
        ),
        Error::Diverged { header, .. } => failure
            .hint("move the file away, capture again, and repeat your edit")
            .hint(format!("if the file is still right, make this its first line: {header}")),
        Error::StaleBuild { .. } => failure
            .hint("build the project, and capture again")
            .hint("if the build changes nothing, or the migrate command does not use it, delete that folder first"),
        Error::PrismaUnsigned => failure
            .hint("run `prisma db sign` on each database, or `prisma db migrate` on an empty one, before `lockstep init`")
            .hint("if lockstep-schema.sql is older than that, delete it, and run `lockstep init` again"),
        Error::Stale { .. } => failure.hint("if the migration was removed or renamed, delete the file"),
        Error::ReplayFailed { .. } | Error::ReplayDiffers(_) => failure
            .hint("if you have edited a file, make it agree with its migration, or delete it and capture again; on MariaDB and MySQL, a migration that ignores an error cannot be captured"),
        _ => failure,
    }
}
