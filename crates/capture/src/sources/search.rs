//! Finds a project's migrations by their content, since each framework lets a project choose their folders.

use super::Input;
use crate::{Error, prisma};
use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// Folders of installed packages, by the ends of their paths. A Django application may be named `vendor`.
const PACKAGE_FOLDERS: [&str; 4] = ["node_modules", "site-packages", "dist-packages", "vendor/bundle"];

/// The same for generated files. A Django application may be named `build`.
const GENERATED_FOLDERS: [&str; 3] = ["__pycache__", "build/lib", "dist"];

/// Each marks a folder that is not the project's: a virtual environment, a conda environment, another project.
const FOREIGN_MARKS: [&str; 3] = ["pyvenv.cfg", "conda-meta", "lockstep.toml"];

/// Files with these extensions count if they lie beside or below a migration, which may load them.
const CODE_EXTENSIONS: [&str; 9] = ["py", "rb", "js", "cjs", "mjs", "ts", "cts", "mts", "sql"];

/// A migration of Knex, TypeORM, Sequelize, Kysely or MikroORM has one of these.
const NODE_MARKS: [&str; 8] = [
    "knex",
    "Knex",
    "exports.up",
    "queryRunner",
    "queryInterface",
    "Kysely",
    "function up(",
    "@mikro-orm/migrations",
];

const PACKAGE_LOCKS: [&str; 6] =
    ["uv.lock", "poetry.lock", "pdm.lock", "Pipfile.lock", "pylock.toml", "Gemfile.lock"];

/// The project's own files, relative to `root`.
pub(crate) fn files(root: &Path) -> Result<Vec<PathBuf>, Error> {
    let mut files = Vec::new();
    collect(&Path::new(".").join(root), Path::new(""), &GENERATED_FOLDERS, &mut files)?;
    Ok(files)
}

/// The inputs of a capture, relative to `root`. With `named` paths, their files are the migrations.
pub(super) fn inputs(root: &Path, named: &[PathBuf]) -> Result<Vec<(Input, PathBuf)>, Error> {
    let mut files = files(root)?;
    let packages = Vec::from_iter(files.iter().filter(|path| lists_packages(path)).cloned());

    if named.is_empty() {
        let mut migrations = BTreeSet::new();
        for path in &files {
            migrations.extend(is_migration(root, path)?.then(|| path.clone()));
        }
        let folders = BTreeSet::from_iter(migrations.iter().filter_map(|path| path.parent()));
        let is_with_migration = |path: &Path| {
            CODE_EXTENSIONS.contains(&extension(path))
                && path.ancestors().any(|folder| !folder.is_empty() && folders.contains(folder))
        };
        files.retain(|path| migrations.contains(path) || is_with_migration(path));
    } else {
        files.clear();
        for path in named {
            match root.join(path).is_file() {
                true => files.push(path.clone()),
                false => collect(root, path, &GENERATED_FOLDERS, &mut files)?,
            }
        }
    }

    let ignored = ignored_by_git(root);
    let inputs = files.into_iter().map(|path| (Input::Migration, path));
    let inputs = inputs.chain(packages.into_iter().map(|path| (Input::Packages, path)));
    // A project that names a path means it.
    let counts = |path: &Path| {
        !path.ancestors().any(|part| ignored.contains(part) && named.iter().all(|own| !own.starts_with(part)))
    };
    Ok(inputs.filter(|(_, path)| counts(path)).collect())
}

/// The project's files, and those that its build has made.
pub(super) fn with_generated(root: &Path) -> Result<Vec<PathBuf>, Error> {
    let mut files = Vec::new();
    collect(root, Path::new(""), &[], &mut files)?;
    Ok(files)
}

pub(super) fn read(path: &Path) -> Result<Vec<u8>, Error> {
    std::fs::read(path).map_err(|source| Error::SourceUnreadable { path: path.to_owned(), source })
}

/// Adds the files below `folder`. It follows no link to a folder, and skips one that this user may not read, such as a database's volume.
fn collect(root: &Path, folder: &Path, skipped: &[&str], files: &mut Vec<PathBuf>) -> Result<(), Error> {
    let unreadable = |source| Error::SourceUnreadable { path: root.join(folder), source };
    let entries = match std::fs::read_dir(root.join(folder)) {
        Err(error) if error.kind() == std::io::ErrorKind::PermissionDenied => return Ok(()),
        entries => entries.map_err(unreadable)?,
    };
    for entry in entries {
        let entry = entry.map_err(unreadable)?;
        let path = folder.join(entry.file_name());
        if entry.file_name().as_bytes().starts_with(b".") {
            continue;
        }
        if !entry.file_type().map_err(unreadable)?.is_dir() {
            files.extend(entry.path().is_file().then_some(path));
        } else if !PACKAGE_FOLDERS.iter().chain(skipped).any(|end| path.ends_with(end))
            && !FOREIGN_MARKS.iter().any(|mark| entry.path().join(mark).exists())
        {
            collect(root, &path, skipped, files)?;
        }
    }
    Ok(())
}

pub(super) fn extension(path: &Path) -> &str {
    path.extension().and_then(OsStr::to_str).unwrap_or_default()
}

fn is_migration(root: &Path, path: &Path) -> Result<bool, Error> {
    let has_number = |path: &Path| path.file_name().is_some_and(|name| name.as_bytes()[0].is_ascii_digit());
    let (is_numbered, is_numbered_folder) = (has_number(path), path.parent().is_some_and(has_number));
    let is_in_migrations = path.parent().is_some_and(|folder| folder.to_string_lossy().contains("migrat"));
    let is_mark: fn(&str) -> bool = match extension(path) {
        "py" => |line| {
            line.starts_with("class Migration(")
                || line.starts_with("down_revision")
                || line.starts_with("revision, down_revision")
        },
        "rb" if is_numbered => |line| line.contains("Migration"),
        "js" | "cjs" | "mjs" | "ts" | "cts" | "mts" if is_numbered || is_in_migrations => {
            |line| NODE_MARKS.iter().any(|mark| line.contains(mark))
        }
        "json" => return Ok(is_numbered_folder && path.ends_with(prisma::OPERATIONS)),
        "php" | "exs" if is_numbered => |line| line.contains("Migration"),
        _ => return Ok(false),
    };
    Ok(String::from_utf8_lossy(&read(&root.join(path))?).lines().any(is_mark))
}

/// Only the project's top directory has them, or its folder `requirements`.
fn lists_packages(path: &Path) -> bool {
    PACKAGE_LOCKS.iter().any(|name| path == Path::new(name))
        || (extension(path) == "txt" && path.as_os_str().as_bytes().starts_with(b"requirements"))
}

/// Another checkout lacks these files and folders. Empty without git, or outside a repository.
fn ignored_by_git(root: &Path) -> BTreeSet<PathBuf> {
    let mut git = Command::new("git");
    git.args(["ls-files", "-z", "--others", "--ignored", "--exclude-standard", "--directory"]);
    let listed = git.current_dir(root).stdin(Stdio::null()).output().map(|ended| ended.stdout).unwrap_or_default();
    let paths = listed.split(|byte| *byte == 0).filter(|path| !path.is_empty());
    paths.map(|path| PathBuf::from(OsStr::from_bytes(path))).collect()
}
