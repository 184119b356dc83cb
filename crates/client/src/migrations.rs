//! Reads a folder of migrations for an agent, which knows the layouts.

use crate::view::MigrationFile;
use std::io::{Error, ErrorKind, Result};
use std::path::Path;

/// One more than any layout has, so that the agent can name what lies deeper.
const DEPTH_MAX: usize = 3;

/// The files of a folder, for [`crate::view::Upgrade`]. Names that begin with a dot are left out, and only [text files](is_migration_text) are read.
///
/// # Errors
///
/// When a file cannot be read, is not Unicode text, or is a link that leads out of the folder or to another kind of file.
pub fn read_migrations(folder: impl AsRef<Path>) -> Result<Vec<MigrationFile>> {
    let root = named(folder.as_ref(), folder.as_ref().canonicalize())?;
    let (mut files, mut folders) = (Vec::new(), vec![(root.clone(), Vec::new())]);
    while let Some((folder, parents)) = folders.pop() {
        for entry in named(&folder, std::fs::read_dir(&folder))? {
            let entry = named(&folder, entry)?;
            let (path, name) = (entry.path(), entry.file_name().to_string_lossy().into_owned());
            if name.starts_with('.') {
                continue;
            }
            let target = named(&path, path.canonicalize())?;
            if !target.starts_with(&root) || (!target.is_dir() && target.extension() != path.extension()) {
                return named(
                    &path,
                    Err(Error::other("the link leads out of the folder, or to another kind of file")),
                );
            }
            let parts: Vec<String> = parents.iter().cloned().chain([name]).collect();
            if target.is_dir() && parts.len() < DEPTH_MAX {
                folders.push((path, parts));
                continue;
            }
            let text = if is_migration_text(&path) {
                named(&path, std::fs::read(&path).and_then(decode_migration))?
            } else {
                String::new()
            };
            files.push(MigrationFile { path: parts.join("/"), text });
        }
    }
    Ok(files)
}

/// True for a file whose text matters to a plan: SQL, TOML, Flyway's settings of a migration, and Drizzle's journal.
#[must_use]
pub fn is_migration_text(path: &Path) -> bool {
    let name = path.to_string_lossy().to_ascii_lowercase();
    [".sql", ".toml", ".sql.conf", "_journal.json"].iter().any(|ending| name.ends_with(ending))
}

/// The text of a file, with its byte order mark. It is UTF-16 if that mark says so, and otherwise UTF-8.
///
/// # Errors
///
/// When the bytes are not valid in that encoding.
pub fn decode_migration(bytes: Vec<u8>) -> Result<String> {
    let invalid = |problem: &str| Error::new(ErrorKind::InvalidData, format!("{problem}; save it as UTF-8"));
    let unit = match bytes[..] {
        [0xff, 0xfe, ..] => u16::from_le_bytes,
        [0xfe, 0xff, ..] => u16::from_be_bytes,
        _ => {
            return String::from_utf8(bytes).map_err(|error| {
                invalid(&format!("not UTF-8 text: byte {} cannot be read", error.utf8_error().valid_up_to()))
            });
        }
    };
    let (pairs, rest) = bytes.as_chunks();
    let text = String::from_utf16(&Vec::from_iter(pairs.iter().copied().map(unit)));
    text.ok().filter(|_| rest.is_empty()).ok_or_else(|| invalid("damaged UTF-16 text"))
}

fn named<T>(path: &Path, result: Result<T>) -> Result<T> {
    result.map_err(|error| Error::new(error.kind(), format!("{}: {error}", path.display())))
}

#[cfg(test)]
mod tests {
    use super::{decode_migration, read_migrations};

    #[test]
    fn utf_16_is_read_in_both_byte_orders_unless_it_is_cut() {
        for bytes in [b"\xff\xfea\0\xfc\0", b"\xfe\xff\0a\0\xfc"] {
            assert_eq!(decode_migration(bytes.to_vec()).unwrap(), "\u{feff}aü");
            assert!(decode_migration(bytes[..5].to_vec()).is_err());
        }
    }

    #[test]
    fn files_are_read_whole_and_links_must_stay_inside() {
        let parent = tempfile::tempdir().unwrap();
        let folder = parent.path().join("migrations");
        std::fs::create_dir_all(folder.join("0001_a")).unwrap();
        std::fs::write(folder.join("0001_a/up.sql"), "\u{feff}SELECT 1\r\n").unwrap();
        std::fs::write(folder.join(".token"), "secret").unwrap();
        std::fs::write(parent.path().join("outside.sql"), "secret").unwrap();
        let files = read_migrations(&folder).unwrap();
        assert_eq!(
            Vec::from_iter(files.iter().map(|file| (&*file.path, &*file.text))),
            [("0001_a/up.sql", "\u{feff}SELECT 1\r\n")]
        );

        for target in ["../outside.sql", ".token"] {
            let link = folder.join("0002_b.sql");
            std::os::unix::fs::symlink(target, &link).unwrap();
            assert!(read_migrations(&folder).unwrap_err().to_string().contains("0002_b.sql: the link leads"));
            std::fs::remove_file(link).unwrap();
        }
    }
}
