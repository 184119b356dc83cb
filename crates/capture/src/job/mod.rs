//! Runs the code of one captured migration on a database: the framework's own command, with a runner that leaves out all DDL and all
//! other migrations.
//!
//! Code that reads a row and then updates it would overwrite what a client has written in between. So the runner sends an UPDATE that
//! may depend on a read only in two cases, and otherwise ends the job:
//!
//! * **Locks have kept clients out since the read.** Locking every read would block the writers of tables that the code only reads. So
//!   at the first UPDATE that lacks a lock, the runner adds that lock to a list and exits, unless something has been committed. If the
//!   code has read only that table, with simple queries, the next run locks the rows that it reads. After any other read, the next run
//!   locks the table before the code starts, so the origin of a value does not matter. This protects one transaction on one connection.
//! * **The overwritten values are still those of the first read.** The runner keeps a digest of each fetched value, by primary key. It
//!   locks the rows of the UPDATE, compares them, and writes, all in one transaction. An unread value may be replaced only if it is
//!   NULL or the default, as in a new column. No check is possible after a read through a view, a routine or the driver.
//!
//! A DELETE counts as an UPDATE of all columns.
//!
//! Both work on the SQL, not on models, so that saves, bulk updates and raw statements take the same path. A conflict is never retried:
//! only the migration's author knows whether its committed part is safe to repeat.

pub(crate) mod trial;

use crate::address::{Address, ruby_requiring};
use crate::effect::keywords_of_data;
use crate::{Command, Error, folder};
use lockstep_core::{Engine, Source};
use lockstep_planner::source::Change;

const RUNNERS: [(&str, &str); 8] = [
    ("catalog.sql", include_str!("catalog.sql")),
    ("sitecustomize.py", include_str!("runner.py")),
    ("lockstep_drivers.py", include_str!("lockstep_drivers.py")),
    ("lockstep_guard.py", include_str!("lockstep_guard.py")),
    ("lockstep_statement.py", include_str!("lockstep_statement.py")),
    ("runner.rb", include_str!("runner.rb")),
    ("guard.rb", include_str!("guard.rb")),
    ("statement.rb", include_str!("statement.rb")),
];

/// The operator sets it to the name of a job, to confirm that no client writes while that job runs.
pub(crate) const WRITERS_STOPPED: &str = "LOCKSTEP_JOB_WRITERS_STOPPED";

/// The command gets this name, and the runner puts the real one in its place. Without the runner, it would apply all migrations.
const NO_DATABASE: &str = "lockstep_job_without_its_runner";

/// Begins the comment above a job that a capture has written.
const COMMENT: &str = "-- This job runs the migration's own code, which";

/// The file that lists the locks of the next run, one a line: `rows NAME` or `table NAME`.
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

/// Whether clients may write to the database while a job runs.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Writers {
    Running,
    Stopped,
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
    pub fn find(files: &'a [Change], name: &str) -> Option<Self> {
        files.iter().find_map(|change| {
            let (migration, text) = (folder::migration_of(change)?, change.file.text.as_str());
            (name_in(text, migration)? == name).then_some(Self { migration, text })
        })
    }

    /// Runs it on the database at `address`.
    ///
    /// # Errors
    ///
    /// [`Error::NotStarted`], [`Error::CommandFailed`], [`Error::NoRunner`], [`Error::WriteConflict`], [`Error::UncheckedWrite`].
    pub async fn run(self, command: Command<'_>, address: &Address) -> Result<(), Error> {
        let is_confirmed = std::env::var(WRITERS_STOPPED).is_ok_and(|job| job == name(self.migration));
        self.run_with(command, address, if is_confirmed { Writers::Stopped } else { Writers::Running }).await
    }

    async fn run_with(self, command: Command<'_>, address: &Address, writers: Writers) -> Result<(), Error> {
        let folder = tempfile::Builder::new().prefix("lockstep-job-").tempdir()?;
        for (name, text) in RUNNERS.into_iter().chain([("migration.sql", self.text), (LOCKED_TABLES, "")]) {
            std::fs::write(folder.path().join(name), text)?;
        }
        let no_database = match address.engine {
            Engine::Sqlite => format!("/{NO_DATABASE}/none"),
            _ => NO_DATABASE.to_owned(),
        };
        let mut hidden = Address { database: no_database.clone(), ..address.clone() };
        hidden.python_folders.insert(0, folder.path().to_owned());
        hidden.variables.extend([
            ruby_requiring(&folder.path().join("runner.rb")),
            // Rails's preloader would run the command in a process without the runner.
            ("DISABLE_SPRING", "1".into()),
            ("LOCKSTEP_JOB_MIGRATION", self.migration.into()),
            ("LOCKSTEP_JOB_GUARD", if writers == Writers::Stopped { "off" } else { "on" }.into()),
            ("LOCKSTEP_JOB_KEYWORDS", Vec::from_iter(keywords_of_data()).join(" ").into()),
            ("LOCKSTEP_JOB_DATABASE", address.database.clone().into()),
            ("LOCKSTEP_JOB_NO_DATABASE", no_database.into()),
        ]);
        let locked_tables = || std::fs::read(folder.path().join(LOCKED_TABLES));
        let outcome = loop {
            let (before, outcome) = (locked_tables()?, command.run(&hidden).await);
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
        match outcome {
            Ok(()) if !folder.path().join("ran").exists() => Err(Error::NoRunner),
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
