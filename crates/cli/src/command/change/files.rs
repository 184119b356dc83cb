//! Reads changes from the disk.

use crate::failure::Failure;
use lockstep_client::{decode_migration, is_migration_text};
use lockstep_planner::script::limits::FILE_BYTES_MAX;
use lockstep_planner::source::{self, SQLX_SETTINGS, SourceChange};
use lockstep_proto::view::{MigrationFile, MigrationPath, Migrations};
use lockstep_rollout::files::{changes, of_path};
use std::io::Read as _;
use std::path::{Path, PathBuf};

/// How deep a folder of changes is looked through: one more than any layout has, so that what lies deeper is named.
const DEPTH_MAX: usize = 3;

/// The changes of files and folders, in the order in which they are named, and within a folder in the order of their numbers.
/// `name` is the name of the one change there is, instead of its file's.
pub(crate) fn read(paths: &[PathBuf], name: Option<&str>) -> Result<Vec<SourceChange>, Failure> {
    Ok(changes(&load(paths, name)?)?)
}

/// The texts of files and folders, as an agent takes them.
pub(crate) fn load(paths: &[PathBuf], name: Option<&str>) -> Result<Migrations, Failure> {
    let paths = paths.iter().map(|path| if path.is_dir() { folder(path) } else { single(path) });
    Ok(Migrations { paths: paths.collect::<Result<_, _>>()?, name: name.map(str::to_owned), skipped: Vec::new() })
}

/// The changes of a folder that may be empty, or may not exist yet.
pub(crate) fn read_if_any(path: &Path) -> Result<Vec<SourceChange>, Failure> {
    read_edited(path, |_| {})
}

/// The same, after `edit` has changed the files in memory.
pub(super) fn read_edited(
    path: &Path,
    edit: impl FnOnce(&mut [MigrationFile]),
) -> Result<Vec<SourceChange>, Failure> {
    if !path.exists() {
        return check_named(path).map(|()| Vec::new());
    }
    let mut found = folder(path)?;
    edit(&mut found.files);
    changes_if_any(&found)
}

/// The changes of a copy of a folder, whose messages name the `original`.
pub(super) fn read_copy(copy: &Path, original: &Path) -> Result<Vec<SourceChange>, Failure> {
    changes_if_any(&MigrationPath { shown: original.display().to_string(), ..folder(copy)? })
}

fn changes_if_any(found: &MigrationPath) -> Result<Vec<SourceChange>, Failure> {
    match of_path(found) {
        Err(source::Error::Empty(_)) => Ok(Vec::new()),
        found => found.map_err(|error| Failure::usage(error.to_string())),
    }
}

fn folder(path: &Path) -> Result<MigrationPath, Failure> {
    let mut files = Vec::new();
    check_named(path)?;
    let root = path.canonicalize().map_err(|error| unreadable(path, &error))?;
    collect(&root, path, "", 0, &mut files)?;
    if let Some(settings) = sqlx_settings_above(path).filter(|_| !files.is_empty()) {
        files.push(MigrationFile { path: SQLX_SETTINGS.to_owned(), text: text(&settings)? });
    }
    Ok(MigrationPath { shown: path.display().to_string(), files, parent: None })
}

/// The settings of the crate that a folder lies in, unless the folder has its own.
fn sqlx_settings_above(folder: &Path) -> Option<PathBuf> {
    let is_top = |top: &&Path| [SQLX_SETTINGS, "Cargo.toml", ".git"].iter().any(|name| top.join(name).exists());
    let top = folder.ancestors().find(is_top).filter(|top| *top != folder)?;
    Some(top.join(SQLX_SETTINGS)).filter(|settings| settings.is_file())
}

fn single(path: &Path) -> Result<MigrationPath, Failure> {
    let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
    let absolute = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    let parent = absolute.parent().and_then(Path::file_name).unwrap_or_default().to_string_lossy().into_owned();
    let files = vec![MigrationFile { path: name, text: text(path)? }];
    Ok(MigrationPath { shown: path.display().to_string(), files, parent: Some(parent) })
}

/// True for a folder that is missing, or has only hidden files such as `.gitkeep`.
pub(crate) fn has_no_files(folder: &Path) -> bool {
    match std::fs::read_dir(folder) {
        Ok(mut entries) => {
            entries.all(|entry| entry.is_ok_and(|entry| entry.file_name().as_encoded_bytes().starts_with(b".")))
        }
        Err(error) => error.kind() == std::io::ErrorKind::NotFound,
    }
}

/// The files below a folder. What no layout has is listed, but not read.
fn collect(
    root: &Path,
    folder: &Path,
    inside: &str,
    depth: usize,
    files: &mut Vec<MigrationFile>,
) -> Result<(), Failure> {
    let mut entries = std::fs::read_dir(folder)
        .and_then(|entries| entries.map(|entry| entry.map(|entry| entry.path())).collect::<Result<Vec<_>, _>>())
        .map_err(|error| unreadable(folder, &error))?;
    entries.sort();
    for entry in entries {
        let name = entry.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let path = if inside.is_empty() { name.clone() } else { format!("{inside}/{name}") };
        if name.starts_with('.') {
            continue;
        }
        check_link(&entry, root)?;
        if entry.is_dir() && depth + 1 < DEPTH_MAX {
            collect(root, &entry, &path, depth + 1, files)?;
            continue;
        }
        let text = if is_migration_text(&entry) { content(&entry)? } else { String::new() };
        files.push(MigrationFile { path, text });
    }
    Ok(())
}

fn unreadable(folder: &Path, error: &std::io::Error) -> Failure {
    Failure::usage(format!("cannot read the folder {}: {error}", folder.display()))
}

/// Refuses a link unless it is known to lead to a file or folder of its own kind below `root`, which is canonical. A pull request can
/// add links, and an error may quote the file and end up in a public comment.
fn check_link(path: &Path, root: &Path) -> Result<(), Failure> {
    if !path.is_symlink() {
        return Ok(());
    }
    let problem = match path.canonicalize() {
        Err(error) => format!("cannot be followed: {error}"),
        Ok(target) if !target.starts_with(root) => "leads out of the folder".to_owned(),
        // Such as `.git/config`, which may hold a token.
        Ok(target) if !target.is_dir() && target.extension() != path.extension() => {
            "leads to another kind of file".to_owned()
        }
        Ok(_) => return Ok(()),
    };
    Err(Failure::usage(format!("{} is a link that {problem}", path.display()))
        .hint("replace it with a copy, or name its target instead"))
}

/// Checks the links in a path of the command line, each against the folder that it lies in. Those on the way to an absolute path
/// outside the working directory belong to the machine, and so does `/dev/stdin`.
fn check_named(path: &Path) -> Result<(), Failure> {
    let here = std::env::current_dir().ok();
    let is_checked = |part: &&Path| {
        part.is_relative()
            || here.as_ref().is_some_and(|here| here.parent().is_some() && part.starts_with(here))
            || (*part == path && !["/dev/stdin", "/dev/fd", "/proc"].iter().any(|stream| part.starts_with(stream)))
    };
    // With a slash at its end, a path means the target of the link.
    let plain: PathBuf = path.components().collect();
    plain.ancestors().filter(is_checked).filter(|part| part.is_symlink()).try_for_each(|link| {
        let folder = Path::new(".").join(link.parent().unwrap_or(link));
        check_link(link, &folder.canonicalize().map_err(|error| unreadable(&folder, &error))?)
    })
}

/// The text of a file that the command line names.
pub(crate) fn text(path: &Path) -> Result<String, Failure> {
    check_named(path)?;
    content(path)
}

fn content(path: &Path) -> Result<String, Failure> {
    let shown = path.display();
    let mut bytes = Vec::new();
    std::fs::File::open(path)
        .and_then(|file| file.take(FILE_BYTES_MAX as u64 + 1).read_to_end(&mut bytes))
        .map_err(|error| Failure::usage(format!("cannot read the plan {shown}: {error}")))?;
    if bytes.len() > FILE_BYTES_MAX {
        return Err(Failure::usage(source::Error::TooLarge(shown.to_string()).to_string()));
    }
    decode_migration(bytes).map_err(|error| Failure::usage(format!("{shown} is {error}")))
}

#[cfg(test)]
mod tests {
    use super::read;
    use crate::exit::Exit;
    use std::path::{Path, PathBuf};

    fn folder(files: &[(&str, &[u8])]) -> tempfile::TempDir {
        let folder = tempfile::tempdir().unwrap();
        for (path, content) in files {
            let path = folder.path().join(path);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, content).unwrap();
        }
        folder
    }

    /// The names of the changes, or the error.
    fn shown(paths: &[PathBuf], name: Option<&str>) -> String {
        match read(paths, name) {
            Ok(changes) => changes.iter().map(|change| change.name.as_str()).collect::<Vec<_>>().join(" "),
            Err(failure) => {
                assert_eq!(failure.exit, Exit::Usage);
                failure.message
            }
        }
    }

    #[test]
    fn files_and_folders_are_read_in_order() {
        let folder = folder(&[
            ("m/0002_b.up.sql", b"SELECT 2"),
            ("m/0002_b.down.sql", b""),
            ("m/0001_a/up.sql", b"SELECT 1"),
            ("m/0003_c.toml", b"engine = 'sqlite'"),
            ("m/.git/config", b"\xff"),
            ("single.sql", b"SELECT 3"),
        ]);
        let path = |name: &str| folder.path().join(name);
        assert_eq!(shown(&[path("m")], None), "0001_a 0002_b 0003_c");
        assert_eq!(shown(&[path("single.sql"), path("m")], None), "single 0001_a 0002_b 0003_c");
        assert_eq!(shown(&[path("m/0001_a/up.sql")], None), "0001_a");
        assert_eq!(shown(&[path("single.sql")], Some("0004_d")), "0004_d");
        assert!(shown(&[path("m")], Some("x")).contains("--name is for one change, and there are 3"));
    }

    #[test]
    fn a_link_must_stay_within_the_folder() {
        let folder = folder(&[("m/.data/a.sql", b"SELECT 1"), ("secret", b"TOKEN=1")]);
        let migrations = [folder.path().join("m")];
        std::os::unix::fs::symlink(".data/a.sql", migrations[0].join("0001_a.sql")).unwrap();
        assert_eq!(shown(&migrations, None), "0001_a");
        std::os::unix::fs::symlink("../secret", migrations[0].join("0002_b.toml")).unwrap();
        assert!(shown(&migrations, None).ends_with("0002_b.toml is a link that leads out of the folder"));
    }

    #[test]
    fn a_link_that_is_named_must_stay_within_its_folder_too() {
        let folder = folder(&[
            ("repo/..1/0001_a.sql", b"SELECT 1"),
            ("repo/.git/config", b"TOKEN=1"),
            ("other/0001_a.sql", b"TOKEN=1"),
        ]);
        let path = |name: &str| folder.path().join("repo").join(name);
        for (link, target, expected) in [
            // As Kubernetes mounts a ConfigMap.
            ("..data", "..1", "0001_a"),
            ("0001_a.sql", "..data/0001_a.sql", "0001_a"),
            ("0002_b.sql", "../other/0001_a.sql", "is a link that leads out of the folder"),
            ("m", "../other", "is a link that leads out of the folder"),
            ("0003_c.sql", ".git/config", "is a link that leads to another kind of file"),
            ("0004_d.sql", "nothing.sql", "is a link that cannot be followed"),
        ] {
            std::os::unix::fs::symlink(target, path(link)).unwrap();
            let shown = shown(&[path(link)], None);
            assert!(if expected == "0001_a" { shown == expected } else { shown.contains(expected) }, "{shown}");
        }
        assert!(shown(&[path("m/")], None).ends_with("leads out of the folder"));
    }

    #[test]
    fn what_cannot_be_read_is_named() {
        assert!(
            shown(&["/nowhere/0001_x.toml".into()], None).contains("cannot read the plan /nowhere/0001_x.toml")
        );
        let folder =
            folder(&[("bytes/0001_a.sql", b"SELECT '\xff'"), ("deep/0001_a/b/c/d.sql", b""), ("none/.keep", b"")]);
        let path = |name: &str| folder.path().join(name);
        assert!(shown(&[path("bytes")], None).contains("0001_a.sql is not UTF-8 text: byte 8"));
        assert!(shown(&[path("deep")], None).contains("fits no layout"));
        assert!(shown(&[path("none")], None).contains("contains no change"));
        assert!(Path::new(&shown(&[path("gone")], None)).to_string_lossy().contains("cannot read the plan"));
    }
}
