//! Asks a framework which migrations it would run, to find those that nobody has captured.
//!
//! Deliberately absent: running the migrate command. In a pipeline, its settings may lead to a real database.

use crate::sandbox::{Ids, Server};
use crate::{Base, Command, Error, applied_migrations, folder};
use lockstep_planner::source::SourceChange;
use std::collections::BTreeSet;
use std::path::Path;

/// A command of a framework that only lists migrations.
struct Listing {
    /// The end of the program's path.
    program: &'static str,
    /// The ways in which a migrate command may end.
    migrate: &'static [&'static [&'static str]],
    /// The arguments that replace that ending.
    list: &'static [&'static str],
    /// The migration that a line of its output names.
    migration: fn(&str) -> Option<&str>,
    /// True: it names all migrations, newest first, and the tool's table has only the newest applied ones. False: it names the pending ones.
    lists_all: bool,
}

const LISTINGS: [Listing; 4] = [
    Listing {
        program: "manage.py",
        // With django-tenants, the shared schema's history has the migrations of all applications.
        migrate: &[&["migrate"], &["migrate_schemas", "--shared"], &["migrate_schemas"]],
        list: &["showmigrations", "--plan", "--skip-checks"],
        migration: |line| line.strip_prefix("[ ]")?.split_whitespace().next(),
        lists_all: false,
    },
    Listing {
        program: "alembic",
        migrate: &[&["upgrade", "head"], &["upgrade", "heads"]],
        list: &["history"],
        migration: |line| line.split_once(" -> ")?.1.split([' ', ',']).next(),
        lists_all: true,
    },
    Listing {
        program: "rails",
        migrate: &[&["db:migrate"]],
        list: &["db:migrate:status"],
        migration: |line| line.trim_start().strip_prefix("down ")?.split_whitespace().next(),
        lists_all: false,
    },
    Listing {
        program: "knex",
        migrate: &[&["migrate:latest"]],
        list: &["migrate:list"],
        migration: |line| Some(line.trim()).filter(|name| name.contains('.') && !name.contains(' ')),
        lists_all: false,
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
        directory: &Path,
        files: &[SourceChange],
    ) -> Result<Vec<String>, Error> {
        let mut server = Server::start(base).await?;
        let sandbox = server.sandbox(Ids::Usual).await?;
        let applied = applied_migrations(&sandbox, &sandbox.schema().await?).await?;
        let output = Command { words: &self.words, directory }.run(&sandbox.address).await?;
        Ok(self
            .pending(&output, &applied)
            .into_iter()
            .filter(|migration| !has_file(migration, files))
            .map(str::to_owned)
            .collect())
    }

    fn pending<'a>(&self, output: &'a str, applied: &BTreeSet<String>) -> Vec<&'a str> {
        let mut migrations = Vec::from_iter(output.lines().filter_map(self.listing.migration));
        if self.listing.lists_all && !applied.is_empty() {
            // If it names no applied one, a newer release has migrated the database.
            migrations.truncate(migrations.iter().position(|migration| applied.contains(*migration)).unwrap_or(0));
        }
        migrations.retain(|migration| !applied.contains(*migration));
        migrations
    }
}

/// A file that was written by hand may record the migration itself, Django's without its application.
fn has_file(migration: &str, files: &[SourceChange]) -> bool {
    let names = [migration, migration.split_once('.').map_or(migration, |(_, name)| name)];
    files.iter().any(|change| match folder::migration_of(change) {
        Some(captured) => captured == migration,
        None => names.iter().any(|name| change.file.text.contains(&format!("'{name}'"))),
    })
}

#[cfg(test)]
mod tests {
    use super::Question;

    #[test]
    fn a_question_never_migrates() {
        for (migrate, expected) in [
            ("python|manage.py|migrate|--noinput", Some("python|manage.py|showmigrations|--plan|--skip-checks")),
            ("env|A=1|alembic|-c|a.ini|upgrade|head", Some("env|A=1|alembic|-c|a.ini|history")),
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

    #[test]
    fn each_framework_names_its_pending_migrations() {
        let history = "b, x -> c (head) (mergepoint), merge\na -> b, a -> b in words\n<base> -> a, first";
        for (migrate, output, applied, expected) in [
            ("manage.py migrate", "[X]  shop.0001\n[ ]  shop.0002", "shop.0001", "shop.0002"),
            ("alembic upgrade head", history, "a", "c b"),
            ("alembic upgrade head", history, "c", ""),
            ("alembic upgrade head", history, "of a newer release", ""),
            ("rails db:migrate", " Status   Migration ID\n   up     1  A\n  down    2  B", "1", "2"),
            (
                "knex migrate:latest",
                "Found 1 Completed Migration file/files.\n1_a.js\n2_b.js\n",
                "1_a.js",
                "2_b.js",
            ),
        ] {
            let question = Question::for_command(&Vec::from_iter(migrate.split(' ').map(str::to_owned))).unwrap();
            assert_eq!(question.pending(output, &[applied.to_owned()].into()).join(" "), expected, "{migrate}");
        }
    }
}
