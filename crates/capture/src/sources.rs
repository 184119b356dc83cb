//! Hashes of the files that a capture was made from. They show a new or edited migration on a machine that lacks the framework.
//!
//! Deliberately absent: which SQL file came from which source. Any difference calls for a new capture, which finds that out.

mod build;
mod search;

pub(crate) use search::files;

use crate::{Capture, Error, folder};
use lockstep_planner::source::SourceChange;
use std::collections::BTreeMap;
use std::fmt;
use std::path::{Path, PathBuf};

const EXPLANATION: &str = "# Written by `lockstep change capture`, and checked by `lockstep release prepare`. Commit this file.\n\
                           # After a merge conflict, run `lockstep change capture`.";

/// What a line of the record is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Input {
    /// A file of the framework's migrations, by its path.
    Migration,
    /// A list of the project's packages, which may bring migrations of their own, by its path.
    Packages,
    /// A captured SQL file, by the name of its migration. Edits of the file keep its hash.
    Captured,
}

const KEYWORDS: [(Input, &str); 3] =
    [(Input::Migration, "migration"), (Input::Packages, "packages"), (Input::Captured, "captured")];

/// A hash for each input. As text, it is the record that a project commits.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sources(BTreeMap<(Input, String), String>);

/// How an input differs from the record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Difference<'a> {
    /// The record lacks it.
    New(&'a str),
    /// It has another hash.
    Changed(&'a str),
    /// Only the record has it.
    Missing(&'a str),
}

impl Sources {
    /// The sources of the project in `root`: all files in its `named` paths, or else the migrations that a search finds.
    ///
    /// # Errors
    ///
    /// [`Error::SourceUnreadable`].
    pub fn find(root: &Path, named: &[PathBuf]) -> Result<Self, Error> {
        let root = Path::new(".").join(root);
        let mut sources = Self::default();
        for (input, path) in search::inputs(&root, named)? {
            let hash = folder::hash_of_bytes(&search::read(&root.join(&path))?);
            sources.0.insert((input, path.to_string_lossy().replace(char::is_control, " ")), hash);
        }
        Ok(sources)
    }

    /// Adds the captured ones among these SQL files.
    #[must_use]
    pub fn with_captured(mut self, files: &[SourceChange]) -> Self {
        let captured = files.iter().filter_map(folder::migration_and_hash);
        self.0
            .extend(captured.map(|(migration, hash)| ((Input::Captured, migration.to_owned()), hash.to_owned())));
        self
    }

    /// Fails if the command of a `capture` may have run an old build of a migration that differs from the `record`.
    ///
    /// # Errors
    ///
    /// [`Error::StaleBuild`], [`Error::SourceUnreadable`].
    pub fn refuse_stale_build(&self, root: &Path, record: &Self, capture: &Capture) -> Result<(), Error> {
        let migrations = self.0.iter().filter(|((input, _), _)| *input == Input::Migration);
        let edited = migrations.clone().filter(|(key, hash)| record.0.get(key) != Some(hash));
        let all = Vec::from_iter(migrations.map(|((_, path), _)| Path::new(path)));
        let edited = Vec::from_iter(edited.map(|((_, path), _)| Path::new(path)));
        build::refuse_stale(&Path::new(".").join(root), &all, &edited, capture)
    }

    /// Reads a record.
    ///
    /// # Errors
    ///
    /// The number of the first line that is not valid, counted from 1.
    pub fn parse(text: &str) -> Result<Self, usize> {
        let entry = |line: &str| {
            let (keyword, rest) = line.split_once(' ')?;
            let (hash, name) = rest.split_once(' ')?;
            let (input, _) = KEYWORDS.into_iter().find(|(_, own)| *own == keyword)?;
            Some(((input, name.to_owned()), hash.to_owned()))
        };
        let lines = (1..).zip(text.trim_start_matches('\u{feff}').lines());
        let entries = lines.filter(|(_, line)| !line.is_empty() && !line.starts_with('#'));
        entries.map(|(number, line)| entry(line).ok_or(number)).collect::<Result<_, _>>().map(Self)
    }

    /// True when it has an input of this kind.
    #[must_use]
    pub fn has(&self, input: Input) -> bool {
        self.0.keys().any(|(own, _)| *own == input)
    }

    /// How its inputs of this kind differ from those of the `record`.
    #[must_use]
    pub fn differences<'a>(&'a self, record: &'a Self, input: Input) -> Vec<Difference<'a>> {
        let present = self.0.iter().filter(|((own, _), _)| *own == input).filter_map(|(key, hash)| {
            match record.0.get(key) {
                None => Some(Difference::New(&key.1)),
                Some(recorded) => (recorded != hash).then_some(Difference::Changed(&key.1)),
            }
        });
        let missing = record.0.keys().filter(|key| key.0 == input && !self.0.contains_key(key));
        present.chain(missing.map(|(_, name)| Difference::Missing(name))).collect()
    }
}

impl fmt::Display for Sources {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(formatter, "{EXPLANATION}")?;
        for (input, keyword) in KEYWORDS {
            for ((_, name), hash) in self.0.iter().filter(|((own, _), _)| *own == input) {
                writeln!(formatter, "{keyword} {hash} {name}")?;
            }
        }
        Ok(())
    }
}

impl fmt::Display for Difference<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::New(name) => write!(formatter, "{name} is new"),
            Self::Changed(name) => write!(formatter, "{name} has changed"),
            Self::Missing(name) => write!(formatter, "{name} is missing"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Input, Sources};
    use std::path::{Path, PathBuf};

    const DJANGO: &str = "from django.db import migrations\nclass Migration(migrations.Migration):\n";

    fn write(root: &Path, path: &str, text: &str) {
        std::fs::create_dir_all(root.join(path).parent().unwrap()).unwrap();
        std::fs::write(root.join(path), text).unwrap();
    }

    fn names(sources: &Sources) -> Vec<&str> {
        sources.0.keys().map(|(_, name)| name.as_str()).collect()
    }

    #[test]
    fn a_search_finds_each_frameworks_migrations_and_no_installed_ones() {
        let root = tempfile::tempdir().unwrap();
        let found = [
            ("build/migrations/0001_a.py", DJANGO),
            ("build/migrations/sql/view.sql", ""),
            ("db/cache_migrate/1_a.rb", "class A < ActiveRecord::Migration[8.1]"),
            ("db/changes/a.py", "revision, down_revision = 'a', None"),
            ("migrations/first.ts", "export async function up(knex: Knex) {}"),
            ("requirements/base.txt", ""),
            ("uv.lock", ""),
        ];
        let others = [
            ("build/models.py", "class Model:"),
            ("build/migrations/__pycache__/0001_a.pyc", ""),
            ("build/lib/shop/migrations/0001_a.py", DJANGO),
            ("env/pyvenv.cfg", ""),
            ("env/src/auth/migrations/0001_a.py", DJANGO),
            ("node_modules/a/migrations/1_a.js", "knex"),
            ("web/store/migrations/1_a.ts", "export const up = (state) => state"),
            ("other/lockstep.toml", "[project]"),
            ("other/migrations/0001_a.py", DJANGO),
            ("ignored/migrations/0001_a.py", DJANGO),
            (".gitignore", "ignored"),
        ];
        found.iter().chain(&others).for_each(|(path, text)| write(root.path(), path, text));
        assert!(
            std::process::Command::new("git").arg("init").current_dir(&root).output().unwrap().status.success()
        );

        assert_eq!(names(&Sources::find(root.path(), &[]).unwrap()), found.map(|(path, _)| path));
        let named = Sources::find(&root.path().join("other"), &[PathBuf::from("../web")]).unwrap();
        assert_eq!(names(&named), ["../web/store/migrations/1_a.ts"]);
    }

    #[test]
    fn a_record_shows_each_difference_but_those_of_line_endings() {
        let root = tempfile::tempdir().unwrap();
        ["m/a.py", "m/b c.py", "m/d.py"].iter().for_each(|path| write(root.path(), path, DJANGO));
        let text = Sources::find(root.path(), &[]).unwrap().to_string();
        let record = Sources::parse(&text.replace('\n', "\r\n")).unwrap();

        write(root.path(), "m/a.py", &DJANGO.replace('\n', "\r\n"));
        write(root.path(), "m/b c.py", &format!("{DJANGO}    atomic = False"));
        std::fs::rename(root.path().join("m/d.py"), root.path().join("m/e.py")).unwrap();
        let present = Sources::find(root.path(), &[]).unwrap();
        let differences =
            Vec::from_iter(present.differences(&record, Input::Migration).iter().map(ToString::to_string));
        assert_eq!(differences, ["m/b c.py has changed", "m/e.py is new", "m/d.py is missing"]);
        assert_eq!(Sources::parse(&format!("{text}<<<<<<< HEAD")), Err(6));
    }
}
