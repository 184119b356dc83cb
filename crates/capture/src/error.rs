//! Why a capture or a job has failed.

use crate::job::WRITERS_STOPPED;
use lockstep_core::objects::listed;
use lockstep_rehearsal::local_server;
use std::collections::BTreeSet;
use std::process::ExitStatus;

/// Why a capture or a job has failed. None is retryable.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// No server could be started.
    #[error(transparent)]
    Server(#[from] local_server::Error),
    /// The throwaway server failed, or the database of a job.
    #[error(transparent)]
    Database(#[from] lockstep_database::Error),
    /// The temporary folder cannot be used.
    #[error("cannot use the temporary folder: {0}")]
    TemporaryFolder(#[from] std::io::Error),
    /// A file or folder of the framework's migrations cannot be read.
    #[error("cannot read {}: {source}", path.display())]
    SourceUnreadable {
        /// From the working directory.
        path: std::path::PathBuf,
        source: std::io::Error,
    },
    /// The command may have missed a migration, or run an earlier text of it.
    #[error("{} is newer than the compiled migrations in {}", migration.display(), folder.display())]
    StaleBuild {
        /// Its source, within the project.
        migration: std::path::PathBuf,
        /// Within the project.
        folder: std::path::PathBuf,
    },
    /// The base lacks Prisma's own tables.
    #[error("the database has no signature of Prisma 8")]
    PrismaUnsigned,
    /// Prisma has named a migration that no folder of the project has.
    #[error("the project has no {}", .0.display())]
    PrismaMigrationMissing(std::path::PathBuf),
    /// A file or an answer of Prisma has an unknown form.
    #[error("cannot read {what} of Prisma: {source}")]
    PrismaUnreadable { what: String, source: serde_json::Error },
    /// The schema cannot be read as statements, or the server refuses one.
    #[error("the schema cannot be loaded: {0}")]
    Schema(String),
    /// The command could not be started.
    #[error("cannot run {program}: {source}")]
    NotStarted {
        /// Its first word.
        program: String,
        source: std::io::Error,
    },
    #[error("the command failed ({status}):\n{output}")]
    CommandFailed {
        status: ExitStatus,
        /// Its last lines.
        output: String,
    },
    /// The command has ended without running a job's migration.
    #[error("the command ended without starting Django, Alembic or Rails, so the job did not run")]
    NoRunner,
    /// The job has run, but not in the schema that it was given.
    #[error("only django-tenants can run a migration's code in a tenant's schema")]
    NoTenantRunner,
    /// A job was about to overwrite a value that had changed since the job started.
    #[error(
        "a client wrote {column} while the job ran, so the job stopped before writing that row\n\
         Its committed writes remain, and the next run starts from the beginning. If the conflict recurs, run the migration in one \
         transaction, or stop the table's writers and set {WRITERS_STOPPED}={job}"
    )]
    WriteConflict {
        /// With its table.
        column: String,
        /// Name of the job.
        job: String,
    },
    /// A job was about to overwrite values that it had neither locked nor could compare.
    #[error(
        "the job stopped before writing {column}, because it cannot check that column for concurrent writes\n\
         Its committed writes remain, and the next run starts from the beginning. Use a plain UPDATE, or one transaction, \
         or stop the table's writers and set {WRITERS_STOPPED}={job}"
    )]
    UncheckedWrite {
        /// With its table.
        column: String,
        /// Name of the job.
        job: String,
    },
    /// A catch-up has met a statement that it can neither narrow nor leave out.
    #[error("its code {0}, which may not be safe to repeat")]
    NoCatchUp(String),
    /// On the copy, a job has not sent what its part of the migration did.
    #[error("its code that uses rows cannot run apart from the rest of it")]
    JobDiffers,
    /// A node's data source name cannot be given to a framework.
    #[error("the address of the database is no URL with the name of a database")]
    NoUrl,
    /// The user, password or database of a node's URL cannot be given to a framework.
    #[error("the URL of the database has a percent-encoded part that is not UTF-8")]
    UrlNotUtf8,
    /// The migrate command is no known framework's, and the project has neither named a probe nor waived it.
    #[error("Lockstep cannot tell which database `{0}` would migrate, so it has not started that command")]
    NoProbe(String),
    /// The project's probe is a migrate command.
    #[error("the probe is a migrate command, but it must only read")]
    ProbeMigrates,
    /// The probe has failed.
    #[error(
        "the migrate command was not started, because `{probe}` did not pass on the throwaway database: {source}"
    )]
    ProbeFailed {
        /// Its words.
        probe: String,
        source: Box<Error>,
    },
    /// The probe used another database, or none.
    #[error("the migrate command was not started, because `{probe}` did not connect to the throwaway database")]
    ProbeNotConnected {
        /// Its words.
        probe: String,
        engine: lockstep_core::Engine,
    },
    /// This probe ran its framework without the file that refuses other databases.
    #[error("the migrate command was not started, because Lockstep cannot see which other databases `{0}` uses")]
    NotFenced(String),
    /// The framework was about to connect to this database.
    #[error(
        "the command tried to use the database {0}, which is not the throwaway database; Lockstep refused that connection"
    )]
    OtherDatabase(String),
    /// The command used another database, or none.
    #[error("the command did not connect to the throwaway database, so it may have migrated another one")]
    NotConnected(lockstep_core::Engine),
    /// The command sent something that a migration file cannot hold.
    #[error("a statement of the command cannot be written to a file: {0}")]
    Unreadable(String),
    /// The command sent bytes that a migration file cannot hold.
    #[error(
        "a statement of the command has bytes that are not UTF-8; write binary values as hexadecimal literals"
    )]
    NotUtf8,
    /// The command changed the database, and wrote no known tool's table. These are the tables that it wrote.
    #[error("the command changed the database, but recorded no migration in a history table that Lockstep knows{}", written(.0))]
    UnknownTool(BTreeSet<String>),
    /// The row that records this migration differs between two runs.
    #[error("the command records {migration} with other values on each run:\n  {}\n  {}", records[0], records[1])]
    RecordDiffers {
        /// The tool's name for it.
        migration: String,
        /// The statement of each run.
        records: [String; 2],
    },
    /// Two runs of the command applied different migrations.
    #[error("the command ran other migrations the second time, or ran them in another order")]
    NotRepeatable,
    /// The tenants would miss their migrations.
    #[error(
        "the command did not look at the schema {0}, and the copy has no tenants; with django-tenants, run: sh -c './manage.py migrate_schemas --shared && ./manage.py migrate_schemas --schema {0}'"
    )]
    TemplateNotMigrated(String),
    /// A person has edited a file, and its migration has changed too.
    #[error("{file} was edited, and its migration {migration} has changed as well")]
    Diverged {
        /// As shown to people.
        file: String,
        /// The tool's name for it.
        migration: String,
        /// The first line that says that the file is up to date.
        header: String,
    },
    /// A file's migration is neither applied nor pending.
    #[error("{file} was captured from the migration {migration}, which the command no longer runs")]
    Stale {
        /// As shown to people.
        file: String,
        /// The tool's name for it.
        migration: String,
    },
    /// A file fails on a fresh copy.
    #[error("{file} fails on a fresh copy of the schema: {reason}")]
    ReplayFailed {
        /// Within the folder.
        file: String,
        /// The server's reason.
        reason: String,
    },
    /// A file that the databases are taken to have fails on a throwaway one.
    #[error("the schema of the base cannot be built, because {file} fails: {reason}")]
    AppliedFileFails {
        /// As shown to people.
        file: String,
        /// The server's reason.
        reason: String,
    },
    /// The files do not do what the command does.
    #[error("the files and the command produce different schemas: {}", .0.join("; "))]
    ReplayDiffers(Vec<String>),
}

fn written(tables: &BTreeSet<String>) -> String {
    if tables.is_empty() { String::new() } else { format!("; it wrote to {}", listed(tables)) }
}
