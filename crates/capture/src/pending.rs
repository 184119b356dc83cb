//! Asks a framework which migrations it would run, to find those that nobody has captured.
//!
//! Deliberately absent: running the migrate command. In a pipeline, its settings may lead to a real database.

use crate::sandbox::{Ids, Server};
use crate::{Base, Command, Error, applied_migrations, folder};
use lockstep_planner::source::Change;
use std::collections::BTreeSet;

/// A command of a framework that only lists migrations.
struct Listing {
    /// The end of the migrate command's first word that is no interpreter, and the words behind it.
    program: &'static str,
    migrate: &'static [&'static [&'static str]],
    /// What takes the place of those words.
    list: &'static [&'static str],
    /// The migration that a line of its output names as not applied.
    pending: fn(&str) -> Option<&str>,
}

const LISTINGS: [Listing; 4] = [
    Listing {
        program: "manage.py",
        // With django-tenants, the shared schema's history has the migrations of all applications.
        migrate: &[&["migrate"], &["migrate_schemas", "--shared"], &["migrate_schemas"]],
        list: &["showmigrations", "--plan", "--skip-checks"],
        pending: |line| line.strip_prefix("[ ]")?.split_whitespace().next(),
    },
    Listing {
        program: "alembic",
        migrate: &[&["upgrade", "head"], &["upgrade", "heads"]],
        list: &["heads"],
        pending: |line| line.ends_with("(head)").then(|| line.split_whitespace().next())?,
    },
    Listing {
        program: "rails",
        migrate: &[&["db:migrate"]],
        list: &["db:migrate:status"],
        pending: |line| line.trim_start().strip_prefix("down ")?.split_whitespace().next(),
    },
    Listing {
        program: "knex",
        migrate: &[&["migrate:latest"]],
        list: &["migrate:list"],
        pending: |line| Some(line.trim()).filter(|name| name.contains('.') && !name.contains(' ')),
    },
];

/// Options of a migrate command that select no migrations.
const IGNORED_OPTIONS: [&str; 2] = ["--noinput", "--no-input"];

/// A migrate command, turned into one that only reads.
pub struct Question {
    words: Vec<String>,
    listing: &'static Listing,
}

impl Question {
    /// `None` for a command that is no known framework's, or that selects migrations in its own way.
    #[must_use]
    pub fn for_command(words: &[String]) -> Option<Self> {
        if let [shell, flag, script] = words
            && flag == "-c"
        {
            // Only its first command, and only if that is nothing but words.
            let first = script.split("&&").next()?;
            let is_plain = !first.contains([';', '|', '&', '`', '(', '\n']);
            let inner = Self::for_command(&Vec::from_iter(first.split_whitespace().map(str::to_owned)))
                .filter(|_| is_plain)?;
            return Some(Self { words: vec![shell.clone(), flag.clone(), inner.words.join(" ")], ..inner });
        }
        let words = Vec::from_iter(words.iter().filter(|word| !IGNORED_OPTIONS.contains(&word.as_str())).cloned());
        let mut forms =
            LISTINGS.iter().flat_map(|listing| listing.migrate.iter().map(move |migrate| (listing, *migrate)));
        forms.find_map(|(listing, migrate)| {
            let (start, end) = words.split_at(words.len().checked_sub(migrate.len())?);
            let fits = end == migrate && start.iter().any(|word| word.ends_with(listing.program));
            fits.then(|| Self {
                words: start.iter().cloned().chain(listing.list.iter().map(|word| (*word).to_owned())).collect(),
                listing,
            })
        })
    }

    /// The migrations that `base` lacks and that none of the `files` has. The command runs in `directory`, with a throwaway database.
    ///
    /// # Errors
    ///
    /// See [`Error`].
    pub async fn uncaptured(
        &self,
        base: &Base,
        directory: &std::path::Path,
        files: &[Change],
    ) -> Result<Vec<String>, Error> {
        let mut server = Server::start(base).await?;
        let sandbox = server.sandbox(Ids::Usual).await?;
        let mut known: BTreeSet<String> = applied_migrations(&sandbox, &sandbox.schema().await?).await?;
        known.extend(files.iter().filter_map(folder::migration_of).map(str::to_owned));

        let output = Command { words: &self.words, directory }.run(&sandbox.address).await?;
        // A file that was written by hand may record the migration itself.
        let is_recorded = |migration: &str| {
            let quoted = format!(
                "'{}'",
                migration
                    .split_once('.')
                    .filter(|_| self.listing.program == "manage.py")
                    .map_or(migration, |(_, name)| name)
            );
            files.iter().any(|change| folder::migration_of(change).is_none() && change.file.text.contains(&quoted))
        };
        let pending = output.lines().filter_map(self.listing.pending);
        Ok(pending
            .filter(|migration| !known.contains(*migration) && !is_recorded(migration))
            .map(str::to_owned)
            .collect())
    }
}

#[cfg(test)]
mod tests {
    use super::Question;

    #[test]
    fn a_question_never_migrates() {
        for (migrate, expected) in [
            ("python|manage.py|migrate|--noinput", Some("python|manage.py|showmigrations|--plan|--skip-checks")),
            ("env|A=1|alembic|-c|a.ini|upgrade|head", Some("env|A=1|alembic|-c|a.ini|heads")),
            ("bin/rails|db:migrate", Some("bin/rails|db:migrate:status")),
            ("npx|knex|migrate:latest", Some("npx|knex|migrate:list")),
            (
                "sh|-c|./manage.py migrate_schemas --shared && ./manage.py migrate_schemas -s base",
                Some("sh|-c|./manage.py showmigrations --plan --skip-checks"),
            ),
            ("sh|-c|flyway migrate; ./manage.py migrate", None),
            ("python|manage.py|migrate|shop", None),
            ("make|migrate", None),
        ] {
            let question = Question::for_command(&Vec::from_iter(migrate.split('|').map(str::to_owned)));
            assert_eq!(question.map(|question| question.words.join("|")).as_deref(), expected, "{migrate}");
        }
    }
}
