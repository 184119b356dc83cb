//! Files in, changes out: which files are a change, how it is called, and in which order the changes come.
//!
//! One file is one change, called like the file. A folder is a list of changes, in the layouts that migration tools use; see
//! [`LAYOUTS`]. Deliberately absent: reading the disk.

mod layout;

pub use layout::LAYOUTS;

use crate::script::limits::{Exceeded, FILE_BYTES_MAX};
use layout::{Number, Part};
use lockstep_core::Source;
use std::collections::BTreeMap;

/// Files of one folder, without those that are ignored.
pub const FILES_MAX: usize = 20_000;

/// A file that was read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct File {
    /// Its path within the folder that was named, with `/` between the parts; of a single file, its name.
    pub path: String,
    /// As it is shown to people: with the path that they typed before it.
    pub shown: String,
    /// What stands in it.
    pub text: String,
}

/// How a change is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Language {
    /// Plain DDL, for [`crate::plan()`].
    Sql,
    /// Steps by hand, for [`crate::plan_file`].
    Toml,
}

/// A change, still to be planned.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change {
    /// Its name: the file's or folder's, without what only says its kind; or the one that a plan file gives it.
    pub name: String,
    /// How it is written.
    pub language: Language,
    /// The file with what it does; of a file with sections, `text` is what stands above the section that undoes it.
    pub file: File,
    /// The file, or the section, that somebody wrote to undo it.
    pub down: Option<File>,
    /// What the cluster keeps of the file.
    pub source: Source,
}

/// Files that are no list of changes.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The name of this file fits no layout.
    #[error("{0}: the name fits no layout. Those that there are:{LAYOUTS}")]
    NoLayout(String),
    /// Two changes cannot be told apart or put in an order.
    #[error("{one} and {other} have the same {what}: rename one of them")]
    Twice {
        /// What is the same.
        what: &'static str,
        /// A file.
        one: String,
        /// Another one.
        other: String,
    },
    /// This file undoes a change that does not exist.
    #[error("{0} undoes a change that is not there: write the change beside it, or take the file out")]
    OnlyDown(String),
    /// Only this file was named, and it undoes a change.
    #[error("{0} undoes a change, and is none itself: name the file beside it that does it")]
    Down(String),
    /// Sections in an order that cannot be meant.
    #[error("{file}: line {line}: {problem}")]
    Sections {
        /// The file.
        file: String,
        /// Counted from 1.
        line: usize,
        /// What is wrong.
        problem: &'static str,
    },
    /// This file has more than [`FILE_BYTES_MAX`].
    #[error("{0}: {limit}", limit = Exceeded::FileBytes)]
    TooLarge(String),
    /// This folder has more than [`FILES_MAX`].
    #[error(
        "{0} has more files than the limit of {FILES_MAX}: move those that every node has applied to another folder"
    )]
    TooManyFiles(String),
    /// This folder has no change.
    #[error("{0} has no change in it; the layouts that there are:{LAYOUTS}")]
    Empty(String),
}

/// The change that one file is. `parent` is the name of the folder that it lies in, which names a file called `up.sql` or
/// `migration.sql`.
///
/// # Errors
///
/// [`Error::Down`], [`Error::NoLayout`] for what is neither SQL nor TOML, [`Error::Sections`], [`Error::TooLarge`].
pub fn file(mut file: File, parent: Option<&str>) -> Result<Change, Error> {
    let name = file.path.clone();
    let (stem, part) = layout::kind(&name).ok_or_else(|| Error::NoLayout(file.shown.clone()))?;
    if part == Part::Down {
        return Err(Error::Down(file.shown));
    }
    let folder = parent.filter(|parent| layout::is_named_by_folder(&name) && layout::number(parent).is_some());
    if let Some(folder) = folder {
        file.path = format!("{folder}/{name}");
    }
    change(folder.unwrap_or(stem), part, file, None)
}

/// What does a change, and what undoes it.
type Parts = (Option<(Part, File)>, Option<File>);

/// The changes of a folder, in order. Files whose names begin with a dot are ignored.
///
/// # Errors
///
/// See [`Error`]; never retryable.
pub fn folder(shown: &str, mut files: Vec<File>) -> Result<Vec<Change>, Error> {
    files.retain(|file| !layout::is_ignored(&file.path));
    if files.len() > FILES_MAX {
        return Err(Error::TooManyFiles(shown.to_owned()));
    }
    let mut changes: BTreeMap<(Number, String), Parts> = BTreeMap::new();
    for file in files {
        let (number, name, part) = layout::place(&file.path).ok_or_else(|| Error::NoLayout(file.shown.clone()))?;
        let (up, down) = changes.entry((number, name)).or_default();
        let before = match part {
            Part::Down => down.replace(file.clone()),
            Part::Up | Part::Toml => up.replace((part, file.clone())).map(|(_, file)| file),
        };
        if let Some(before) = before {
            return Err(Error::Twice { what: "name", one: before.shown, other: file.shown });
        }
    }
    if changes.is_empty() {
        return Err(Error::Empty(shown.to_owned()));
    }
    let mut before: Option<(Number, String)> = None;
    let mut ordered = Vec::with_capacity(changes.len());
    for ((number, name), (up, down)) in changes {
        let Some((part, file)) = up else {
            return Err(Error::OnlyDown(down.map(|file| file.shown).unwrap_or_default()));
        };
        if let Some((_, one)) = before.take().filter(|(before, _)| *before == number) {
            return Err(Error::Twice { what: "number", one, other: file.shown });
        }
        before = Some((number, file.shown.clone()));
        ordered.push(change(&name, part, file, down)?);
    }
    Ok(ordered)
}

fn change(name: &str, part: Part, mut file: File, mut down: Option<File>) -> Result<Change, Error> {
    if file.text.len() > FILE_BYTES_MAX {
        return Err(Error::TooLarge(file.shown));
    }
    let source = Source::of(&file.path, file.text.as_bytes());
    if part == Part::Toml {
        let name = crate::plan_file::name(&file.text).unwrap_or_else(|| plain(name));
        return Ok(Change { name, language: Language::Toml, file, down, source });
    }
    if let Some(at) = down_section(&file)? {
        let text = file.text.split_off(at);
        down.get_or_insert(File { text, ..file.clone() });
    }
    Ok(Change { name: plain(name), language: Language::Sql, file, down, source })
}

/// Where the down section begins, in a file of goose, sql-migrate or dbmate. Run as one script, such a file would undo itself.
fn down_section(file: &File) -> Result<Option<usize>, Error> {
    let (mut down, mut at) = (None, 0);
    for (text, line) in file.text.split_inclusive('\n').zip(1..) {
        let misplaced = |problem| Err(Error::Sections { file: file.shown.clone(), line, problem });
        if is_heading(text, ["+goose down", "+migrate down", "migrate:down"]) && down.replace(at).is_some() {
            return misplaced("a second section undoes the change: keep one");
        }
        if is_heading(text, ["+goose up", "+migrate up", "migrate:up"]) && down.is_some() {
            return misplaced("what the change does stands below what undoes it: put it above");
        }
        at += text.len();
    }
    Ok(down)
}

fn is_heading(line: &str, headings: [&str; 3]) -> bool {
    let comment = line.trim().strip_prefix("--").unwrap_or_default().trim().to_ascii_lowercase();
    let mut rests = headings.iter().filter_map(|heading| comment.strip_prefix(heading));
    rests.any(|rest| rest.is_empty() || rest.starts_with(char::is_whitespace))
}

/// The name of a file as a change may be called: spaces and what else has no place in a name become `_`.
fn plain(name: &str) -> String {
    let is_plain = |character: char| character.is_ascii_alphanumeric() || "_-.".contains(character);
    name.chars().map(|character| if is_plain(character) { character } else { '_' }).collect()
}

#[cfg(test)]
mod tests;
