//! Compares captured migrations with the files of the folder.
//!
//! A file's first line names its migration and a hash of the captured text. So a later capture can tell a changed migration from an edit of
//! the file, and never overwrites an edit.

use crate::draft::Draft;
use crate::{Error, job};
use lockstep_core::Source;
use lockstep_planner::source::{self, SourceChange};
use serde::Serialize;
use std::collections::BTreeSet;

const HEADER_START: &str = "-- Captured from the migration ";
const HEADER_END: &str = "). Keep this line.";
const HASH_DIGITS: usize = 12;

const PERMISSIONS_HEADER: &str =
    "-- Captured from Django: content types and permissions. A rollback keeps new ones, as Django does.";

/// Characters of a migration's name that go into the name of its file.
const NAME_CHARS_MAX: usize = 80;

/// A file that the folder should have.
#[derive(Clone, Debug, Serialize)]
pub struct File {
    /// Within the folder.
    pub path: String,
    /// The tool's name for the migration. `None` for Django's permissions.
    pub migration: Option<String>,
    /// How it compares with the folder.
    pub state: State,
    /// Why it cannot be applied until a person has edited it.
    pub undecided: Option<String>,
    /// The name of the job that runs the migration's code.
    pub job: Option<String>,
    #[serde(skip)]
    pub text: String,
    /// Its text, or the definitions of its migration while it is undecided.
    #[serde(skip)]
    pub(crate) replayed: String,
}

impl File {
    fn of_permissions(path: String, state: State, text: String) -> Self {
        Self { path, migration: None, state, undecided: None, job: None, replayed: text.clone(), text }
    }
}

/// How a file compares with the folder.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum State {
    /// The folder lacks it.
    New,
    /// Its migration has changed.
    Changed,
    /// The folder has it, as captured or edited.
    UpToDate,
}

/// The first line of a file.
struct Header<'a> {
    migration: &'a str,
    hash: &'a str,
}

impl<'a> Header<'a> {
    /// The header of a captured file, and the text below it.
    fn of(change: &'a SourceChange) -> Option<(Self, &'a str)> {
        let (line, body) = change.file.text.trim_start_matches('\u{feff}').split_once('\n')?;
        let inside = line.trim_end().strip_circumfix(HEADER_START, HEADER_END)?;
        let (migration, hash) = inside.rsplit_once(" (")?;
        Some((Self { migration, hash }, body))
    }

    fn line(&self) -> String {
        format!("{HEADER_START}{} ({}{HEADER_END}", self.migration, self.hash)
    }
}

/// The migration from which a file was captured.
pub(crate) fn migration_of(change: &SourceChange) -> Option<&str> {
    Header::of(change).map(|(header, _)| header.migration)
}

/// The same, with the hash of the text that the capture wrote.
pub(crate) fn migration_and_hash(change: &SourceChange) -> Option<(&str, &str)> {
    Header::of(change).map(|(header, _)| (header.migration, header.hash))
}

fn hash(body: &str) -> String {
    hash_of_bytes(body.as_bytes())
}

/// The same for any line endings.
pub(crate) fn hash_of_bytes(bytes: &[u8]) -> String {
    let kept = (0..bytes.len()).filter(|at| !bytes[*at..].starts_with(b"\r\n")).map(|at| bytes[at]);
    Source::of("", &Vec::from_iter(kept)).sha256[..HASH_DIGITS].to_owned()
}

/// The folder, and the files that were captured so far.
pub(crate) struct Folder<'a> {
    existing: &'a [SourceChange],
    /// Each with its position among the existing and the new files.
    files: Vec<(usize, File)>,
    added: usize,
}

impl<'a> Folder<'a> {
    pub(crate) fn new(existing: &'a [SourceChange]) -> Self {
        Self { existing, files: Vec::new(), added: 0 }
    }

    pub(crate) fn add_migration(&mut self, draft: Draft) -> Result<(), Error> {
        let body = draft.job.as_ref().map_or_else(|| draft.body.clone(), job::trial::Candidate::body);
        let (migration, captured_hash) = (draft.migration.replace(char::is_control, " "), hash(&body));
        let header = Header { migration: &migration, hash: &captured_hash }.line();
        let captured = format!("{header}\n{body}");
        let found = self.captured().find(|(_, _, own, _)| own.migration == migration);
        let (position, path, state, text) = match found {
            None => {
                let (position, path) = self.next_place(&migration);
                (position, path, State::New, captured)
            }
            // A person's decision stands, even if a job could now take its place.
            Some((at, change, own, below))
                if own.hash == captured_hash || (own.hash == hash(&draft.body) && own.hash != hash(below)) =>
            {
                (at, change.file.path.clone(), State::UpToDate, change.file.text.clone())
            }
            Some((at, change, own, below)) if own.hash == hash(below) && change.down.is_none() => {
                (at, change.file.path.clone(), State::Changed, captured)
            }
            Some((_, change, ..)) => {
                return Err(Error::Diverged { file: change.file.shown.clone(), migration, header });
            }
        };
        let undecided = source::undecided(&text);
        let replayed = if undecided.is_some() { draft.definitions } else { text.clone() };
        let job = job::name_in(&text, &migration);
        self.files
            .push((position, File { path, migration: Some(migration), state, undecided, job, text, replayed }));
        Ok(())
    }

    /// The text of the existing files with Django's permissions.
    pub(crate) fn captured_permissions(&self) -> String {
        let texts = self.existing.iter().map(|change| change.file.text.as_str());
        texts.filter(|text| text.contains(PERMISSIONS_HEADER)).collect()
    }

    pub(crate) fn add_permissions(&mut self, statements: &[String]) {
        self.add_pending_permissions();
        if statements.is_empty() {
            return;
        }
        let (position, path) = self.next_place("permissions");
        let text = format!("{PERMISSIONS_HEADER}\n\n{}\n", statements.join("\n\n"));
        self.files.push((position, File::of_permissions(path, State::New, text)));
    }

    /// The existing files with permissions that follow the file of a pending migration.
    fn add_pending_permissions(&mut self) {
        let first = self.files.iter().map(|(position, _)| *position).min().unwrap_or(usize::MAX);
        let later = self.existing.iter().enumerate().skip(first);
        for (position, SourceChange { file, .. }) in
            later.filter(|(_, change)| change.file.text.contains(PERMISSIONS_HEADER))
        {
            self.files
                .push((position, File::of_permissions(file.path.clone(), State::UpToDate, file.text.clone())));
        }
    }

    /// The files in the folder's order. `applied` are the migrations in the tool's table, which for Alembic are only the newest.
    pub(crate) fn finish(mut self, applied: &BTreeSet<String>) -> Result<Vec<File>, Error> {
        let pending = self.captured().rev().take_while(|(_, _, header, _)| !applied.contains(header.migration));
        let mut stale = pending.filter(|(at, ..)| self.files.iter().all(|(position, _)| position != at));
        if let Some((_, change, header, _)) = stale.next() {
            return Err(Error::Stale { file: change.file.shown.clone(), migration: header.migration.to_owned() });
        }
        self.files.sort_by_key(|(position, _)| *position);
        Ok(self.files.into_iter().map(|(_, file)| file).collect())
    }

    /// The captured ones among the existing files: position, change, header and body.
    fn captured(
        &self,
    ) -> impl DoubleEndedIterator<Item = (usize, &'a SourceChange, Header<'a>, &'a str)> + use<'a> {
        let files = self.existing.iter().enumerate();
        files.filter_map(|(at, change)| Header::of(change).map(|(header, body)| (at, change, header, body)))
    }

    /// The position and path of a new file.
    fn next_place(&mut self, name: &str) -> (usize, String) {
        self.added += 1;
        let plain = name.chars().map(|character| if character.is_ascii_alphanumeric() { character } else { '_' });
        let name = String::from_iter(plain.take(NAME_CHARS_MAX));
        let number = source::number_after(self.existing, self.added);
        (self.existing.len() + self.added, format!("{number}_{name}.sql"))
    }
}

#[cfg(test)]
mod tests {
    use super::{Draft, File, Folder};
    use lockstep_planner::source;

    /// Captures migrations, each a name and a body, into a folder in which `old` is applied.
    fn capture(existing: &[File], migrations: &[(&str, &str)], permissions: &[&str]) -> Result<Vec<File>, String> {
        let read = |file: &File| source::File {
            path: file.path.clone(),
            shown: file.path.clone(),
            text: file.text.clone(),
        };
        let existing = source::folder("m", existing.iter().map(read).collect()).unwrap_or_default();
        let mut folder = Folder::new(&existing);
        for (migration, body) in migrations {
            let draft = Draft { migration: (*migration).into(), body: format!("{body}\n"), ..Draft::default() };
            folder.add_migration(draft).map_err(|error| error.to_string())?;
        }
        folder.add_permissions(&Vec::from_iter(permissions.iter().map(ToString::to_string)));
        folder.finish(&["old".to_owned()].into()).map_err(|error| error.to_string())
    }

    fn shown(files: Result<Vec<File>, String>) -> String {
        let line = |file: &File| format!("{} {:?}", file.path, file.state);
        files.map_or_else(|error| error, |files| Vec::from_iter(files.iter().map(line)).join(", "))
    }

    #[test]
    fn a_later_capture_adds_and_replaces_files() {
        let files = capture(&[], &[("older", "a;"), ("old", "b;"), ("shop.0002 (x)", "c;")], &["p;"]).unwrap();
        assert_eq!(
            shown(capture(&files, &[("shop.0002 (x)", "c;")], &[])),
            "0003_shop_0002__x_.sql UpToDate, 0004_permissions.sql UpToDate"
        );
        assert_eq!(
            shown(capture(&files, &[("merged", "d;"), ("shop.0002 (x)", "e;")], &["q;"])),
            "0003_shop_0002__x_.sql Changed, 0004_permissions.sql UpToDate, 0005_merged.sql New, 0006_permissions.sql New"
        );
        assert!(shown(capture(&files, &[], &[])).starts_with("0003_shop_0002__x_.sql was captured from"));
    }

    #[test]
    fn an_edit_is_never_overwritten() {
        let mut files = capture(&[], &[("new", "a;")], &[]).unwrap();
        files[0].text = format!("\u{feff}{}", files[0].text.replace('\n', "\r\n"));
        assert_eq!(shown(capture(&files, &[("new", "b;")], &[])), "0001_new.sql Changed");

        files[0].text.push_str("c;");
        assert_eq!(capture(&files, &[("new", "a;")], &[]).unwrap()[0].text, files[0].text);
        assert!(shown(capture(&files, &[("new", "b;")], &[])).starts_with("0001_new.sql was edited, and"));
    }
}
