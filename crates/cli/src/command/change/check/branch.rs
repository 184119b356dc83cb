//! Which files of a folder a branch adds, as git knows it.

use crate::command::change::files;
use crate::exit::Exit;
use crate::failure::Failure;
use lockstep_planner::source::{SourceChange, repeatable};
use lockstep_presentation::wording;
use std::path::Path;
use std::process::{Command, Stdio};

/// The first of these that exists is the base, unless the command line names one.
const USUAL_BASES: [&str; 4] = ["origin/main", "origin/master", "main", "master"];

const FETCH_HISTORY: &str =
    "the clone needs that branch and the whole history; in a pipeline, set `fetch-depth: 0` or `GIT_DEPTH: 0`";

const NAME_DEPLOYED_COMMIT: &str = "if no database has that file yet, name the deployed commit with --base";

/// The files of a folder, by whether the databases are taken to have them.
pub(super) struct Branch {
    /// What it is compared with, for people.
    pub(super) base: String,
    pub(super) applied: Vec<SourceChange>,
    pub(super) pending: Vec<SourceChange>,
    /// The names of the applied files that the folder no longer has.
    pub(super) removed: Vec<String>,
}

impl Branch {
    /// The last `count` files are pending.
    pub(super) fn of_last(mut files: Vec<SourceChange>, count: usize) -> Self {
        let pending = files.split_off(files.len().saturating_sub(count));
        let base = files
            .last()
            .map_or_else(|| "an empty folder".to_owned(), |last| format!("the files up to {}", last.name));
        Self { base, applied: files, pending, removed: Vec::new() }
    }

    /// The `files` of `folder` are compared with those of the commit at which the branch has left `base`.
    pub(super) fn since(folder: &Path, files: Vec<SourceChange>, base: Option<&str>) -> Result<Self, Failure> {
        let repository = Repository::around(folder)?;
        let base = match base {
            Some(base) => base,
            None => USUAL_BASES.into_iter().find(|name| repository.commit(name).is_ok()).ok_or_else(|| {
                Failure::usage("the repository has no branch main or master")
                    .hint("name the branch that this one will be merged into: --base BRANCH")
                    .hint(FETCH_HISTORY)
            })?,
        };
        let applied = repository.files_at(&repository.fork_point(base)?, folder)?;

        let namesake = |file: &SourceChange| applied.iter().find(|old| old.name == file.name);
        let is_gone = |old: &&SourceChange| {
            repeatable(&old.name).is_none() && files.iter().all(|file| file.name != old.name)
        };
        let removed = Vec::from_iter(applied.iter().filter(is_gone));
        for file in &files {
            let shown = &file.file.shown;
            let conflict = |problem: String, hint| {
                Failure::new(Exit::Conflict, problem).hint(hint).hint(NAME_DEPLOYED_COMMIT)
            };
            match namesake(file) {
                Some(old) if !file.is_made_of(&old.source) => {
                    let problem =
                        format!("{shown} differs from its text in {base}, and the edit would reach no database");
                    return Err(conflict(problem, wording::RESTORE_TEXT));
                }
                None if let Some(old) = removed.iter().find(|old| file.is_made_of(&old.source)) => {
                    let problem =
                        format!("{shown} has the same text as {} in {base}, and would run again", old.name);
                    return Err(conflict(problem, wording::RESTORE_FILE_NAME));
                }
                _ => {}
            }
        }
        let removed = removed.into_iter().map(|old| old.name.clone()).collect();
        let pending = files.iter().filter(|file| namesake(file).is_none()).cloned().collect();
        Ok(Self { base: base.to_owned(), applied, pending, removed })
    }
}

/// A git repository, seen from a folder of it.
struct Repository<'a> {
    directory: &'a Path,
    /// The folder's path from the top.
    prefix: String,
}

impl<'a> Repository<'a> {
    fn around(folder: &'a Path) -> Result<Self, Failure> {
        let mut repository = Self { directory: folder, prefix: String::new() };
        repository.prefix = output(&mut repository.git(&["rev-parse", "--show-prefix"])).map_err(|reason| {
            Failure::usage(format!("git cannot say which files of {} are new: {reason}", folder.display()))
                .hint("without git, say how many of the last files are new: --last COUNT")
        })?;
        Ok(repository)
    }

    fn git(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new("git");
        command.arg("-C").arg(self.directory).args(arguments).stdin(Stdio::null());
        command
    }

    fn commit(&self, name: &str) -> Result<String, String> {
        output(&mut self.git(&["rev-parse", "--verify", "--end-of-options", &format!("{name}^{{commit}}")]))
    }

    fn fork_point(&self, base: &str) -> Result<String, Failure> {
        let unknown = |problem: String| Failure::usage(problem).hint(FETCH_HISTORY);
        let commit =
            self.commit(base).map_err(|_| unknown(format!("the repository has no branch or commit {base}")))?;
        output(&mut self.git(&["merge-base", "HEAD", &commit]))
            .map_err(|_| unknown(format!("the branch has no commit in common with {base}")))
    }

    /// The changes that the folder has in a commit. They keep the names under which people know the `folder`'s files.
    fn files_at(&self, commit: &str, folder: &Path) -> Result<Vec<SourceChange>, Failure> {
        let tree = format!("{commit}:{}", self.prefix);
        if output(&mut self.git(&["rev-parse", "--verify", &tree])).is_err() {
            return Ok(Vec::new());
        }
        // With an index and a work tree of its own, git changes nothing in the clone.
        let temporary = tempfile::tempdir().map_err(anyhow::Error::from)?;
        let copy = temporary.path().join("files");
        std::fs::create_dir(&copy).map_err(anyhow::Error::from)?;
        let mut checkout = self.git(&["-c", "core.sparseCheckout=false", "read-tree", "--reset", "-u", &tree]);
        checkout.env("GIT_INDEX_FILE", temporary.path().join("index")).env("GIT_WORK_TREE", &copy);
        output(&mut checkout).map_err(|reason| {
            Failure::new(Exit::Failed, format!("git cannot read {} at {commit}: {reason}", folder.display()))
        })?;
        files::read_copy(&copy, folder)
    }
}

/// The one line that git prints, or why it has failed.
fn output(git: &mut Command) -> Result<String, String> {
    let ended = git.output().map_err(|error| format!("cannot run git: {error}"))?;
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).trim_end_matches('\n').to_owned();
    if ended.status.success() { Ok(text(&ended.stdout)) } else { Err(text(&ended.stderr)) }
}
