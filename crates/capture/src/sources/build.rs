//! A migrate command may run compiled copies of the migrations, such as those in `dist`. It misses a migration that was written or edited
//! after the last build.

use super::search::{self, extension};
use crate::{Capture, Error};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

const SOURCE_EXTENSIONS: [&str; 6] = ["ts", "cts", "mts", "js", "cjs", "mjs"];
const BUILT_EXTENSIONS: [&str; 3] = ["js", "cjs", "mjs"];

/// A shorter number in a file's name may be part of any timestamp.
const DIGITS_MIN: usize = 10;

/// Fails if one of the `edited` sources is newer than its compiled copy, or has none and is unknown to the command. `all` are the project's
/// migrations. The paths are relative to `root`.
pub(super) fn refuse_stale(root: &Path, all: &[&Path], edited: &[&Path], capture: &Capture) -> Result<(), Error> {
    let edited = Vec::from_iter(edited.iter().filter(|path| SOURCE_EXTENSIONS.contains(&extension(path))));
    if edited.is_empty() {
        return Ok(());
    }
    let mut built = search::with_generated(root)?;
    built.retain(|path| BUILT_EXTENSIONS.contains(&extension(path)) && !all.contains(&path.as_path()));
    let built = BTreeMap::from_iter(built.iter().map(|path| (module(path), path)));
    let modified = |path: &Path| root.join(path).metadata().and_then(|file| file.modified());

    for source in edited {
        let is_named = |migration: &String| identifies(source, migration);
        let is_pending = capture.files.iter().flat_map(|file| &file.migration).any(is_named);
        let stale = match built.get(&module(source)) {
            Some(copy) => {
                let [copied, written] =
                    [copy, *source].map(|path| modified(path).unwrap_or(SystemTime::UNIX_EPOCH));
                (is_pending && copied < written).then_some(copy)
            }
            None if is_pending || capture.applied.iter().any(is_named) || number(source).is_none() => None,
            None => all
                .iter()
                .filter(|other| other.parent() == source.parent())
                .find_map(|other| built.get(&module(other))),
        };
        if let Some(folder) = stale.and_then(|copy| copy.parent()) {
            return Err(Error::StaleBuild { migration: source.to_path_buf(), folder: folder.to_owned() });
        }
    }
    Ok(())
}

/// The name of a file's folder, and its own without the extension. A build keeps both.
fn module(path: &Path) -> PathBuf {
    PathBuf::from_iter(path.parent().and_then(Path::file_name).into_iter().chain(path.file_stem()))
}

/// The longest run of digits in a file's name. A helper beside the migrations has none.
fn number(source: &Path) -> Option<&str> {
    let numbers = source.file_stem()?.to_str()?.split(|character: char| !character.is_ascii_digit());
    numbers.max_by_key(|digits| digits.len()).filter(|digits| !digits.is_empty())
}

/// A tool names a migration after its file. TypeORM takes the name of its class, which ends with the file's timestamp.
fn identifies(source: &Path, migration: &str) -> bool {
    let has_timestamp =
        number(source).is_some_and(|digits| digits.len() >= DIGITS_MIN && migration.contains(digits));
    has_timestamp || Path::new(migration).file_stem() == source.file_stem()
}
