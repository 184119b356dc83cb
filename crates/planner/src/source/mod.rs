//! Files in, changes out: which files are a change, how it is called, and in which order the changes come.
//!
//! One file is one change, called like the file. A folder is a list of changes, in the layouts that migration tools use; see
//! [`LAYOUTS`]. Deliberately absent: reading the disk.

pub(crate) mod annotations;
mod journal;
pub(crate) mod layout;
mod stray;
mod tool;

pub use annotations::{UNDECIDED, UNDECIDED_ADVICE, undecided};
pub use layout::LAYOUTS;
pub(crate) use tool::FolderTool;
pub use tool::SQLX_SETTINGS;

use crate::script::limits::{Exceeded, FILE_BYTES_MAX};
use layout::{Part, Position};
use lockstep_core::Source;
use lockstep_core::as_written::Trial;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Files of one folder, without those that are ignored.
pub const FILES_MAX: usize = 20_000;

/// Begins the name of a repeatable migration. It sorts after the name of every version, as `knows_up_to` requires.
const REPEATABLE: &str = "repeatable-";

/// Digits of its hash that end the name of a repeatable migration.
const REVISION_DIGITS: usize = 8;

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
pub struct SourceChange {
    /// Its name: the file's or folder's, without what only says its kind; or the one that a plan file gives it.
    pub name: String,
    /// How it is written.
    pub language: Language,
    /// The file with what it does; of a file with sections, `text` lacks those that undo it.
    pub file: File,
    /// The file, or the section, that somebody wrote to undo it.
    pub down: Option<File>,
    /// What the cluster keeps of the file.
    pub source: Source,
    /// The statements that its code executes, by the position of that code in the file. See [`crate::Code`].
    pub recorded: BTreeMap<usize, Vec<String>>,
    /// Why it cannot be planned, if it is to run as written although it does not ask for that.
    pub unplannable: Option<String>,
    /// What it has done on a copy, if it runs as written.
    pub trial: Option<Trial>,
    /// Which of its statements are planned.
    pub selection: Selection,
    /// True when some nodes skip the steps of its statements, which must then not be merged with others.
    pub is_on_some_nodes: bool,
    pub(crate) in_folder: InFolder,
    /// The whole text of the file, unchanged.
    pub(crate) content: Arc<str>,
}

/// Some statements of a file, by their text. The file is split if its tool has run it, and some statements must run again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Selection {
    /// All others, and the row in the tool's history table.
    Except(BTreeSet<String>),
    Only(BTreeSet<String>),
}

impl Default for Selection {
    fn default() -> Self {
        Self::Except(BTreeSet::new())
    }
}

impl Selection {
    pub(crate) fn has(&self, sql: &str) -> bool {
        match self {
            Self::Except(texts) => !texts.contains(sql),
            Self::Only(texts) => texts.contains(sql),
        }
    }
}

/// What only its folder says of a change.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct InFolder {
    /// The path of the change before it.
    pub(crate) previous: Option<String>,
    /// Its time in Drizzle's journal.
    pub(crate) journal_time: Option<u64>,
    /// Set if the folder shows whose `migration.sql` it is.
    pub(crate) tool: Option<FolderTool>,
    /// Those that sqlx leaves out of its checksum.
    pub(crate) unhashed_characters: Vec<char>,
    /// True: the file only repeats the schema of the files before it, and its text is left out.
    pub(crate) is_checkpoint: bool,
}

impl SourceChange {
    /// True when it is not planned: it has the directive `as-written`, or is [unplannable](Self::unplannable).
    #[must_use]
    pub fn runs_as_written(&self) -> bool {
        self.language == Language::Sql
            && !matches!(self.selection, Selection::Only(_))
            && (self.unplannable.is_some() || crate::script::asks_to_run_as_written(&self.file.text))
    }

    /// True when `source` is this file, also if a checkout or an editor has changed its line endings or its byte order mark.
    #[must_use]
    pub fn is_made_of(&self, source: &Source) -> bool {
        if self.source.sha256 == source.sha256 {
            return true;
        }
        let text = normalized(&self.content);
        ["\n", "\r\n"].into_iter().map(|ending| text.replace('\n', ending)).any(|text| {
            ["", "\u{feff}"]
                .iter()
                .any(|mark| Source::of("", format!("{mark}{text}").as_bytes()).sha256 == source.sha256)
        })
    }
}

/// Each text of a repeatable migration is a change of its own. Returns the description that their names share, or `None` for the name
/// of another change.
#[must_use]
pub fn repeatable(name: &str) -> Option<&str> {
    let (description, revision) = name.strip_prefix(REPEATABLE)?.rsplit_once('-')?;
    (revision.len() == REVISION_DIGITS).then_some(description)
}

/// The number of the `nth` new file behind these changes, counted from 1.
#[must_use]
pub fn number_after(changes: &[SourceChange], nth: usize) -> String {
    let highest = changes.iter().filter_map(|change| layout::position(&change.name)?.leading_number()).max();
    format!("{:04}", highest.unwrap_or_default().saturating_add(nth as u128))
}

/// Files that are no list of changes.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The name of this file fits no layout.
    #[error("{0}: the name fits no layout. The layouts are:{LAYOUTS}")]
    NoLayout(String),
    /// This migration is a program.
    #[error(
        "{0} is code, and Lockstep runs SQL: \
         capture its SQL into a separate folder with `lockstep change capture sql/ -- {command}`",
        command = stray::migrate_command(.0)
    )]
    Code(String),
    /// The client may not have read this file.
    #[error("{0} has no text: write its extension in lower case")]
    Unread(String),
    /// Drizzle's journal or sqlx's settings are damaged, or do not fit the folder.
    #[error("{file}: {problem}")]
    Journal {
        file: String,
        /// What is wrong, and where.
        problem: String,
    },
    /// Two changes cannot be told apart or put in an order.
    #[error("{one} and {other} have the same {what}: rename one of them")]
    Twice {
        /// What is the same.
        what: &'static str,
        one: String,
        other: String,
    },
    /// This file undoes a change that does not exist.
    #[error("{0} undoes a change that does not exist: add that change next to it, or remove the file")]
    OnlyDown(String),
    /// Only this file was named, and it undoes a change.
    #[error("{0} undoes a change, and cannot be applied itself: name the file of that change instead")]
    Down(String),
    /// Sections in an order that cannot be meant.
    #[error("{file}: line {line}: {problem}")]
    Sections {
        file: String,
        /// Counted from 1.
        line: usize,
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
    #[error("{0} contains no change; the layouts are:{LAYOUTS}")]
    Empty(String),
}

/// The change that one file is. `parent` is the name of the folder that it lies in, which names a file called `up.sql` or
/// `migration.sql`.
///
/// # Errors
///
/// [`Error::Down`], [`Error::NoLayout`] for what is neither SQL nor TOML, [`Error::Sections`], [`Error::TooLarge`].
pub fn file(mut file: File, parent: Option<&str>) -> Result<SourceChange, Error> {
    let name = file.path.clone();
    let (stem, part) = layout::kind(&name).ok_or_else(|| Error::NoLayout(file.shown.clone()))?;
    if part == Part::Down {
        return Err(Error::Down(file.shown));
    }
    let folder = parent.filter(|parent| layout::is_named_by_folder(&name) && layout::position(parent).is_some());
    if let Some(folder) = folder {
        file.path = format!("{folder}/{name}");
    }
    change(folder.unwrap_or(stem), part, file, None)
}

/// The changes of a folder, in order. Files that cannot be migrations are ignored.
///
/// # Errors
///
/// See [`Error`]; never retryable.
pub fn folder(shown: &str, files: Vec<File>) -> Result<Vec<SourceChange>, Error> {
    let has_changelogs = files.iter().any(annotations::is_of_liquibase);
    let is_ignored = |file: &File| stray::is_ignored(file) && !(has_changelogs && stray::may_be_changelog(file));
    let (ignored, files): (Vec<_>, Vec<_>) = files.into_iter().partition(is_ignored);
    if files.len() > FILES_MAX {
        return Err(Error::TooManyFiles(shown.to_owned()));
    }
    if files.is_empty() {
        let code = ignored.into_iter().rfind(stray::is_code);
        return Err(code.map_or_else(|| Error::Empty(shown.to_owned()), |file| Error::Code(file.shown)));
    }

    let (tool, unhashed_characters) = (FolderTool::of(&ignored), tool::unhashed_characters(&ignored)?);
    let sorts_by_name = tool::sorts_by_name(tool, &files);
    let (mut ups, mut downs) = (BTreeMap::new(), BTreeMap::new());
    for file in files {
        let (position, name, part) = place(&file)?;
        let position = if sorts_by_name { Position::of_name(&plain(&name)) } else { position };
        let (other, placed) = (file.shown.clone(), if part == Part::Down { &mut downs } else { &mut ups });
        if let Some((first_name, _, first)) = placed.insert(position, (name.clone(), part, file)) {
            return Err(Error::Twice {
                what: if first_name == name { "name" } else { "number" },
                one: first.shown,
                other,
            });
        }
    }
    for (position, (name, _, down)) in &downs {
        if !ups.get(position).is_some_and(|(own, ..)| own == name || layout::is_of_flyway(&down.path)) {
            return Err(Error::OnlyDown(down.shown.clone()));
        }
    }

    let journal_times = journal::times(&ignored, &Vec::from_iter(ups.values().map(|(name, ..)| name)))?;
    let mut ordered: Vec<SourceChange> = Vec::with_capacity(ups.len());
    for (position, (mut name, part, file)) in ups {
        if let Position::Repeatable(description) = &position {
            let hash = Source::of("", normalized(&file.text).as_bytes()).sha256;
            name = format!("{REPEATABLE}{description}-{}", &hash[..REVISION_DIGITS]);
        }
        let mut change = change(&name, part, file, downs.remove(&position).map(|(_, _, down)| down))?;
        change.in_folder = InFolder {
            previous: ordered.last().map(|previous| previous.file.path.clone()),
            journal_time: journal_times.get(&name).copied(),
            tool,
            unhashed_characters: unhashed_characters.clone(),
            is_checkpoint: !ordered.is_empty() && annotations::is_checkpoint(&change.file),
        };
        if change.in_folder.is_checkpoint {
            change.file.text.clear();
        }
        ordered.push(change);
    }
    Ok(ordered)
}

fn place(file: &File) -> Result<(Position, String, Part), Error> {
    match layout::place(&file.path) {
        Some(_) if stray::is_unread(file) => Err(Error::Unread(file.shown.clone())),
        Some(place) => Ok(place),
        None if stray::is_code(file) => Err(Error::Code(file.shown.clone())),
        None => Err(Error::NoLayout(file.shown.clone())),
    }
}

fn change(name: &str, part: Part, mut file: File, mut down: Option<File>) -> Result<SourceChange, Error> {
    if file.text.len() > FILE_BYTES_MAX {
        return Err(Error::TooLarge(file.shown));
    }
    let (source, content) = (Source::of(&file.path, file.text.as_bytes()), file.text.as_str().into());
    let (name, language) = if part == Part::Toml {
        (crate::plan_file::name(&file.text).unwrap_or_else(|| plain(name)), Language::Toml)
    } else {
        file.text = crate::script::with_line_feeds(&file.text).into_owned();
        if let Some(text) = annotations::take_down_sections(&mut file)? {
            down.get_or_insert(File { text, ..file.clone() });
        }
        (plain(name), Language::Sql)
    };
    Ok(SourceChange {
        name,
        language,
        file,
        down,
        source,
        recorded: BTreeMap::new(),
        unplannable: None,
        trial: None,
        selection: Selection::default(),
        is_on_some_nodes: false,
        in_folder: InFolder::default(),
        content,
    })
}

/// With LF for CRLF, and without a byte order mark.
fn normalized(text: &str) -> String {
    text.trim_start_matches('\u{feff}').replace("\r\n", "\n")
}

/// The name of a file as a change may be called: spaces and what else has no place in a name become `_`.
fn plain(name: &str) -> String {
    let is_plain = |character: char| character.is_ascii_alphanumeric() || "_-.".contains(character);
    name.chars().map(|character| if is_plain(character) { character } else { '_' }).collect()
}

#[cfg(test)]
mod tests;
