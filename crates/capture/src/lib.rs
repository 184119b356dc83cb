//! Turns the migrations of a framework into SQL files: runs its own command on a throwaway database, and reads the server's log.
//!
//! A [`Probe`] shows first that the command will use that database. The command runs a second time with other generated ids, and if it
//! writes rows a third time with other counts of affected rows. A statement that differs between the runs, or that follows a read of
//! the application's rows, may be wrong for a real database: a job runs that code there. Where that cannot work, the file stays undecided
//! until a person has edited it. In the end, a fresh database replays the files, and must have the command's schema.
//!
//! Deliberately absent: reading or writing the folder of SQL files, and any knowledge of a cluster.

mod address;
mod base_database;
mod clock;
mod command;
mod database_name;
mod doubt;
mod draft;
mod effect;
mod error;
mod folder;
mod framework;
mod job;
mod migration;
mod pending;
mod permissions;
mod prisma;
mod probe;
mod recording;
mod sandbox;
mod sources;
mod syntax;
mod tenant_schemas;
mod tools;

pub use address::Address;
pub use base_database::BaseDatabase;
pub use command::{Command, TOKEN_VARIABLES};
pub use error::Error;
pub use folder::{File, State};
pub use job::{Job, NewColumn};
pub use pending::Question;
pub use probe::Probe;
pub use sources::{Difference, Input, Sources};

use doubt::Reruns;
use draft::{Draft, terminated};
use folder::Folder;
use framework::{Call, Framework};
use lockstep_core::{Engine, Schema};
use lockstep_planner::bookkeeping::HistoryTable;
use lockstep_planner::source::SourceChange;
use migration::Run;
use permissions::{Changes, Snapshot};
use sandbox::{Entry, Ids, Sandbox, Server};
use std::collections::BTreeSet;
use std::path::Path;
use std::time::SystemTime;
use tenant_schemas::Part;
use tools::Tools;

/// The schema on which the pending migrations run.
#[derive(Clone, Debug)]
pub struct Base {
    pub engine: Engine,
    /// PostgreSQL's major version. `None`, or not installed: the newest one on this machine.
    pub version: Option<u32>,
    /// SQL that creates the schema and the rows of the tool's tables. Each text may hold several statements.
    pub scripts: Vec<String>,
    /// True: a statement that the throwaway server refuses is a warning, not an error.
    pub may_be_incomplete: bool,
    /// Set for a PostgreSQL database with a schema for each tenant.
    pub template_schema: Option<String>,
    /// Set if the project describes its history table.
    pub history: Option<HistoryTable>,
}

/// What becomes of code that uses rows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Code {
    /// A [`Job`], if it passes its trial.
    Job,
    /// An undecided part. A job would not find the command again.
    Undecided,
}

/// The files that the folder should have.
#[derive(Clone, Debug, Default)]
pub struct Capture {
    /// One for each pending migration, in order, and one for Django's new permissions.
    pub files: Vec<File>,
    /// The migrations that the base has applied, by the tool's names.
    pub applied: BTreeSet<String>,
    /// The tables that hooks write before or after the migrations. No file has those writes.
    pub hook_tables: BTreeSet<String>,
    pub warnings: Vec<String>,
}

/// Captures the migrations that `command` runs on `base`, once `probe` has passed. `existing` are the changes of the folder.
///
/// # Errors
///
/// See [`Error`].
pub async fn capture(
    base: &Base,
    command: Command<'_>,
    probe: &Probe,
    code: Code,
    existing: &[SourceChange],
) -> Result<Capture, Error> {
    let mut server = Server::start(base).await?;
    probe.run(&mut server, command.directory).await?;
    if let Some([call @ Call { framework: Framework::Prisma, .. }]) = Call::all(command.words).as_deref() {
        return prisma::capture(&mut server, base, call, command.directory, existing).await;
    }
    let sandbox = server.sandbox(Ids::Usual).await?;
    let mut warnings = Vec::from_iter(sandbox.refused.iter().map(|refused| format!("the copy lacks {refused}")));
    let schema = sandbox.schema().await?;
    let applied = applied_migrations(&sandbox, base, &schema).await?;
    let parts = Part::all(base.template_schema.as_deref());
    let old_permissions = permissions(&sandbox, &schema, &parts).await?;

    let recording = Recording { command, parts: &parts, described: base.history.as_ref(), before: &schema };
    let (runs, wanted) = recording.run(&sandbox).await?;
    let new_permissions = permissions(&sandbox, &wanted, &parts).await?;
    let hook_tables = runs.iter().flat_map(|run| run.tables_written_outside.clone()).collect();

    let twins = match runs.iter().all(|run| run.migrations.is_empty()) {
        true => runs.clone(),
        false => recording.run(&server.sandbox(Ids::Shifted).await?).await?.0,
    };
    let runs_with_rows = match runs.iter().any(Run::has_writes) {
        true => recording.run_with_rows(server.sandbox(Ids::Usual).await?).await?,
        false => runs.clone(),
    };
    let (mut folder, mut drafts, mut last_writes) = (Folder::new(existing), Vec::new(), Vec::new());
    let post_deployment = post_deployment_migrations(command.directory);
    for (at, (run, twin)) in runs.into_iter().zip(twins).enumerate() {
        if !run.ids().eq(twin.ids()) {
            return Err(Error::NotRepeatable);
        }
        let mut permissions = Changes::between(base.engine, &old_permissions[at], &new_permissions[at]);
        let mut with_rows = runs_with_rows.get(at).into_iter().flat_map(|run| run.migrations.clone());
        for (mut migration, mut twin) in run.migrations.into_iter().zip(twin.migrations) {
            let mut with_rows = with_rows.next().unwrap_or_default();
            if migration.records != twin.records {
                let records = [&migration, &twin].map(|one| one.records.concat().replace('\n', " "));
                return Err(Error::RecordDiffers { migration: migration.id, records });
            }
            let writes = permissions.take_named(&migration.permission_words(base.engine));
            for one in [&mut migration, &mut twin, &mut with_rows] {
                one.replace_permission_writes(&writes);
                if post_deployment.contains(&one.id) {
                    one.postpone(base.engine);
                }
            }
            let reruns = Reruns { twins: &twin.statements, with_rows: &with_rows.statements };
            parts[at].add(&mut drafts, Draft::of(base.engine, &migration, reruns));
        }
        let writes = permissions.statements(&folder.captured_permissions());
        last_writes.extend(writes.iter().map(|text| parts[at].enclose(&terminated(base.engine, text))));
    }
    for draft in drafts.iter_mut().filter(|draft| !draft.is_decided) {
        let obstacle = match (code, &base.template_schema, &draft.job) {
            _ if !draft.has_jobs => "only the code of Django, Alembic and Rails can",
            (Code::Undecided, ..) => "the folder or the command is not that of lockstep.toml",
            (_, Some(_), None) => "it uses rows of a shared schema, or in several places",
            (.., None) => "it uses rows in several places, with DDL between them",
            _ => continue,
        };
        warnings.push(draft.give_up_job(obstacle));
    }
    if drafts.iter().any(|draft| draft.job.is_some()) {
        let (sandbox, part) = (server.sandbox(Ids::Usual).await?, parts[parts.len() - 1]);
        warnings.extend(
            job::trial::try_all(&sandbox, command, part, &Tools::of(base.history.as_ref(), &wanted), &mut drafts)
                .await?,
        );
    }
    drafts.into_iter().try_for_each(|draft| folder.add_migration(draft))?;
    folder.add_permissions(&last_writes);
    let files = folder.finish(&applied)?;
    if !files.is_empty() {
        replay(&server.sandbox(Ids::Usual).await?, &files, &wanted).await?;
    }
    Ok(Capture { files, applied, hook_tables, warnings })
}

/// The versions of the Rails migrations that are meant to run after the deployment.
fn post_deployment_migrations(project: &Path) -> BTreeSet<String> {
    let entries = std::fs::read_dir(project.join("db/post_migrate")).into_iter().flatten().flatten();
    entries.filter_map(|entry| Some(entry.file_name().to_str()?.split_once('_')?.0.to_owned())).collect()
}

/// What each run of the command has in common.
struct Recording<'a> {
    command: Command<'a>,
    parts: &'a [Part<'a>],
    described: Option<&'a HistoryTable>,
    before: &'a Schema,
}

impl Recording<'_> {
    /// Runs the command, and sorts its statements into the migrations of each part. Also returns the schema afterwards.
    async fn run(&self, sandbox: &Sandbox) -> Result<(Vec<Run>, Schema), Error> {
        let started = SystemTime::now();
        let log = sandbox.log_of(self.command.run(&sandbox.address)).await?;
        self.read(sandbox, &log, started).await
    }

    /// Runs the command with one affected row for each write that affects none. A migration may take that for an error, and the runs then
    /// end before it.
    async fn run_with_rows(&self, mut sandbox: Sandbox) -> Result<Vec<Run>, Error> {
        sandbox.raise_row_counts().await?;
        let started = SystemTime::now();
        let log = sandbox.log_of(async { Ok(self.command.run(&sandbox.address).await.ok()) }).await?;
        Ok(self.read(&sandbox, &log, started).await.map(|(runs, _)| runs).unwrap_or_default())
    }

    async fn read(
        &self,
        sandbox: &Sandbox,
        log: &[Entry],
        started: SystemTime,
    ) -> Result<(Vec<Run>, Schema), Error> {
        if log.is_empty() {
            return Err(Error::NotConnected(sandbox.address.engine));
        }
        let (engine, period) = (sandbox.address.engine, started..=SystemTime::now());
        let after = sandbox.schema().await?;
        let (tools, mut runs) = (Tools::of(self.described, &after), Vec::new());
        for part in self.parts {
            let mut statements = recording::read(engine, &part.entries_of(log)?, sandbox.names().await?)?;
            if let Part::Tenants { template } = part
                && statements.is_empty()
            {
                return Err(Error::TemplateNotMigrated((*template).to_owned()));
            }
            for statement in &mut statements {
                let writes_rows = statement.is_write();
                let sql = clock::without_current_times(engine, &statement.text.sql, &period);
                statement.text.sql = database_name::without(engine, &sql, &sandbox.address.database, writes_rows);
            }
            runs.push(Run::of(engine, &tools, self.before, statements)?);
        }
        Ok((runs, after))
    }
}

async fn permissions(sandbox: &Sandbox, schema: &Schema, parts: &[Part<'_>]) -> Result<Vec<Snapshot>, Error> {
    let mut snapshots = Vec::new();
    for part in parts {
        snapshots.push(Snapshot::read(sandbox, &part.tables_of(schema)).await?);
    }
    Ok(snapshots)
}

/// The migrations that the tools' tables list.
async fn applied_migrations(sandbox: &Sandbox, base: &Base, schema: &Schema) -> Result<BTreeSet<String>, Error> {
    let mut applied = BTreeSet::new();
    for history in Tools::of(base.history.as_ref(), schema).tables() {
        for (name, table) in history.tables_in(schema) {
            let query = format!("SELECT {} FROM {name}", history.key_in(base.engine, table).join(", "));
            applied.extend(sandbox.query(&query).await?.iter().map(|row| row.join(".")));
        }
    }
    Ok(applied)
}

/// Runs the files on a fresh sandbox, which must end with the schema `wanted`.
async fn replay(sandbox: &Sandbox, files: &[File], wanted: &Schema) -> Result<(), Error> {
    for file in files {
        let failed = |reason| Error::ReplayFailed { file: file.path.clone(), reason };
        sandbox.run(&file.replayed).await.map_err(failed)?;
    }
    let differences = sandbox.schema().await?.diff(wanted);
    if differences.is_empty() { Ok(()) } else { Err(Error::ReplayDiffers(differences)) }
}
