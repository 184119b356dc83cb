//! Runs the code of one captured migration on a database: the framework's own command, with a runner that leaves out all DDL and all
//! other migrations.
//!
//! Code that reads a row and then updates it would overwrite what a client has written in between. The runner cannot know which reads
//! a value came from, so it looks only at the writes. It sends an UPDATE or a DELETE in three cases, and otherwise ends the job:
//!
//! * **No client can have written the columns**, because the upgrade has added them. Or the server computes the value in that statement.
//! * **The values are still those at the job's start.** A second connection keeps a snapshot of that moment. The runner locks the
//!   statement's rows, compares them with the snapshot, and writes, all in one transaction. A client's value stays if the job would only
//!   write back the old one, or if the client has inserted the row since the start.
//! * **The table has been locked since the start.** Where a comparison fails or is impossible, the runner adds the table to a list and
//!   exits, unless it has committed something. The next run begins by locking the listed tables.
//!
//! A job that has committed is never retried: only its author knows whether that part is safe to repeat. A catch-up needs no such
//! knowledge, because the runner narrows each UPDATE to the NULLs of required columns, and lets no other write through.
//!
//! All of this works on the SQL, not on models, so that saves, bulk updates and raw statements take the same path.

mod columns;
pub(crate) mod trial;

pub use columns::NewColumn;

use crate::address::{Address, PYTHON_IMPORTS};
use crate::effect::keywords_of_data;
use crate::tenant_schemas::END_OF_SHARED_PART;
use crate::{Command, Error, folder};
use lockstep_core::{Engine, Source};
use lockstep_planner::source::SourceChange;
use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;

const RUNNERS: [(&str, &str); 11] = [
    PYTHON_IMPORTS,
    ("catalog.sql", include_str!("catalog.sql")),
    ("sitecustomize.py", include_str!("runner.py")),
    ("lockstep_connection.py", include_str!("lockstep_connection.py")),
    ("lockstep_drivers.py", include_str!("lockstep_drivers.py")),
    ("lockstep_guard.py", include_str!("lockstep_guard.py")),
    ("lockstep_statement.py", include_str!("lockstep_statement.py")),
    ("runner.rb", include_str!("runner.rb")),
    ("connection.rb", include_str!("connection.rb")),
    ("guard.rb", include_str!("guard.rb")),
    ("statement.rb", include_str!("statement.rb")),
];

/// The operator sets it to the name of a job, to confirm that no client writes while that job runs.
pub(crate) const WRITERS_STOPPED: &str = "LOCKSTEP_JOB_WRITERS_STOPPED";

/// The command gets this name, and the runner puts the real one in its place. Without the runner, it would apply all migrations.
const NO_DATABASE: &str = "lockstep_job_without_its_runner";

/// The command gets this password, because every user of the machine can read a command line. The runner reads the real one from a variable.
const NO_PASSWORD: &str = "lockstep_job_password_stand_in";

/// Begins the comment above a job that a capture has written.
const COMMENT: &str = "-- This job runs the migration's own code, which";

/// The file that lists the tables that the next run locks, one a line.
const LOCKED_TABLES: &str = "locked";

const NAME_CHARS_MAX: usize = 63;
const HASH_DIGITS: usize = 8;

/// The job of a captured migration.
#[derive(Clone, Copy, Debug)]
pub struct Job<'a> {
    /// The tool's name for the migration.
    migration: &'a str,
    /// Its SQL file.
    text: &'a str,
}

/// What the runner does with the migration's writes.
#[derive(Clone, Copy)]
enum Guard<'a> {
    /// No client writes to the database.
    Off,
    /// Clients may write all columns but these.
    On(&'a [NewColumn]),
    /// Only the NULLs of these columns are filled.
    CatchUp(&'a [NewColumn]),
}

/// The name of a migration's job.
fn name(migration: &str) -> String {
    let is_plain = |character: &char| character.is_ascii_alphanumeric() || "_-.".contains(*character);
    if migration.len() <= NAME_CHARS_MAX && migration.chars().all(|character| is_plain(&character)) {
        return migration.to_owned();
    }
    let beginning = String::from_iter(migration.chars().filter(is_plain).take(NAME_CHARS_MAX - HASH_DIGITS - 1));
    format!("{beginning}-{}", &Source::of("", migration.as_bytes()).sha256[..HASH_DIGITS])
}

/// What a file has in the place of the code. `cause` completes the sentence "the migration ...".
pub(crate) fn directive(migration: &str, cause: &str) -> String {
    format!("{COMMENT} {cause}.\n-- lockstep: job {}", name(migration))
}

/// The name of the job that a capture has written into this file.
pub(crate) fn name_in(text: &str, migration: &str) -> Option<String> {
    let name = name(migration);
    let is_directive = |line: &str| line.split_whitespace().take(4).eq(["--", "lockstep:", "job", &name]);
    (text.contains(COMMENT) && text.lines().any(is_directive)).then_some(name)
}

impl<'a> Job<'a> {
    /// The job with this name, if a capture has written it into one of the files.
    #[must_use]
    pub fn find(files: &'a [SourceChange], name: &str) -> Option<Self> {
        files.iter().find_map(|change| {
            let (migration, text) = (folder::migration_of(change)?, change.file.text.as_str());
            (name_in(text, migration)? == name).then_some(Self { migration, text })
        })
    }

    /// The columns that the `upgrade`, which has the job's file, adds before the job.
    #[must_use]
    pub fn new_columns(self, engine: Engine, upgrade: &[&SourceChange]) -> Vec<NewColumn> {
        let texts = Vec::from_iter(upgrade.iter().map(|change| change.file.text.as_str()));
        let position = texts.iter().position(|text| *text == self.text);
        let Some((position, (head, tail))) =
            position.zip(self.text.find(COMMENT).map(|at| self.text.split_at(at)))
        else {
            return Vec::new();
        };
        columns::added(
            engine,
            &[&texts[..position], &[head]].concat(),
            &[&[tail], &texts[position + 1..]].concat(),
        )
    }

    /// True when it belongs to the tenants' schemas, and not to the shared ones.
    #[must_use]
    pub fn is_of_tenants(self) -> bool {
        self.text.split_once(COMMENT).is_some_and(|(before, _)| before.contains(END_OF_SHARED_PART))
    }

    /// Runs it on the database at `address`, in a tenant's `schema` or else where the command would. No client writes the `unused` columns.
    ///
    /// # Errors
    ///
    /// [`Error::NotStarted`], [`Error::CommandFailed`], [`Error::NoRunner`], [`Error::WriteConflict`], [`Error::UncheckedWrite`].
    pub async fn run(
        self,
        command: Command<'_>,
        address: &Address,
        schema: Option<&str>,
        unused: &[NewColumn],
    ) -> Result<(), Error> {
        let is_confirmed = std::env::var(WRITERS_STOPPED).is_ok_and(|job| job == name(self.migration));
        self.run_with(command, address, schema, if is_confirmed { Guard::Off } else { Guard::On(unused) }).await
    }

    /// Runs it again, and keeps only the values that it gives to the NULLs of these columns.
    ///
    /// # Errors
    ///
    /// [`Error::NotStarted`], [`Error::CommandFailed`], [`Error::NoRunner`], [`Error::NoCatchUp`].
    pub async fn catch_up(
        self,
        command: Command<'_>,
        address: &Address,
        schema: Option<&str>,
        columns: &[NewColumn],
    ) -> Result<(), Error> {
        self.run_with(command, address, schema, Guard::CatchUp(columns)).await
    }

    async fn run_with(
        self,
        command: Command<'_>,
        address: &Address,
        schema: Option<&str>,
        guard: Guard<'_>,
    ) -> Result<(), Error> {
        let (mode, columns) = match guard {
            Guard::Off => ("off", &[][..]),
            Guard::On(columns) => ("on", columns),
            Guard::CatchUp(columns) => ("catch_up", columns),
        };
        let columns = String::from_iter(columns.iter().map(|column| format!("{column}\n")));
        // On SQLite, the runner copies the database into this folder.
        let private = Permissions::from_mode(0o700);
        let folder = tempfile::Builder::new().prefix("lockstep-job-").permissions(private).tempdir()?;
        let inputs = [("migration.sql", self.text), ("columns", &columns), (LOCKED_TABLES, "")];
        for (name, text) in RUNNERS.into_iter().chain(inputs) {
            std::fs::write(folder.path().join(name), text)?;
        }
        let no_database = match address.engine {
            Engine::Sqlite => format!("/{NO_DATABASE}/none"),
            _ => NO_DATABASE.to_owned(),
        };
        let mut hidden = Address { database: no_database.clone(), ..address.clone() };
        hidden.python_folders.insert(0, folder.path().to_owned());
        hidden.ruby_files.push(folder.path().join("runner.rb"));
        hidden.hide_password(NO_PASSWORD);
        hidden.variables.extend([
            ("LOCKSTEP_JOB_MIGRATION", self.migration.into()),
            ("LOCKSTEP_JOB_GUARD", mode.into()),
            ("LOCKSTEP_JOB_KEYWORDS", Vec::from_iter(keywords_of_data()).join(" ").into()),
            ("LOCKSTEP_JOB_DATABASE", address.database.clone().into()),
            ("LOCKSTEP_JOB_NO_DATABASE", no_database.into()),
            ("LOCKSTEP_JOB_HOST", address.host.clone().into()),
            ("LOCKSTEP_JOB_PORT", address.port.to_string().into()),
            ("LOCKSTEP_JOB_PASSWORD", address.password.clone().into()),
            ("LOCKSTEP_JOB_NO_PASSWORD", NO_PASSWORD.into()),
        ]);
        hidden
            .variables
            .extend(self.is_of_tenants().then(|| ("LOCKSTEP_JOB_TENANT", schema.unwrap_or_default().into())));
        let locked_tables = || std::fs::read(folder.path().join(LOCKED_TABLES));
        let outcome = loop {
            let (before, outcome) = (locked_tables()?, command.run(&hidden).await.map(drop));
            if locked_tables()? == before {
                break outcome;
            }
        };
        if let Ok(column) = std::fs::read_to_string(folder.path().join("conflict")) {
            return Err(Error::WriteConflict { column, job: name(self.migration) });
        }
        if let Ok(column) = std::fs::read_to_string(folder.path().join("unchecked")) {
            return Err(Error::UncheckedWrite { column, job: name(self.migration) });
        }
        if let Ok(cause) = std::fs::read_to_string(folder.path().join("no_catch_up")) {
            return Err(Error::NoCatchUp(cause));
        }
        match outcome {
            Ok(()) if !folder.path().join("ran").exists() => Err(Error::NoRunner),
            Ok(()) if schema.is_some() && !folder.path().join("chose_schema").exists() => {
                Err(Error::NoTenantRunner)
            }
            Err(Error::CommandFailed { output, .. }) if output.contains(NO_DATABASE) => Err(Error::NoRunner),
            outcome => outcome,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{directive, name, name_in};

    #[test]
    fn only_the_job_of_a_capture_is_found() {
        let text = directive("shop.0004_lower", "reads rows of customers");
        assert_eq!(name_in(&text, "shop.0004_lower").as_deref(), Some("shop.0004_lower"));
        assert_eq!(name_in(&text.replace("job shop.0004_lower", "job mine"), "shop.0004_lower"), None);
        assert_eq!(name_in("-- lockstep: job shop.0004_lower", "shop.0004_lower"), None);

        let [one, other] = ["a", "b"].map(|end| name(&format!("{} {end}", "x".repeat(70))));
        assert!(one != other && one.len() == 63, "{one}");
    }
}
