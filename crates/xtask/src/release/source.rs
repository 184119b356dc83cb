//! The source of a release: a git repository with the working tree as its newest commit.

use super::{command_in, empty_folder, output, root};
use crate::chore::command;
use anyhow::Result;
use std::path::{Path, PathBuf};

pub(super) struct Source {
    /// What users would give to `cargo install --git`.
    pub(super) url: String,
    /// Its newest commit, shortened. That of the checkout, unless it has uncommitted changes.
    pub(super) commit: String,
    /// A fresh clone, without ignored files that could hide a missing one.
    pub(super) clone: PathBuf,
}

impl Source {
    /// Leaves the checkout's own repository and index as they are.
    pub(super) fn snapshot(scratch: &Path) -> Result<Self> {
        // Always the same path, because cargo keeps a copy of each URL.
        let repository = empty_folder("release-source.git")?;
        output(command("git", &["clone", "--bare", "."], &[]).arg(&repository))?;
        let git = |arguments: &[&str]| {
            let author = ["-c", "user.name=xtask", "-c", "user.email=xtask@localhost"];
            output(command("git", &author, arguments).env("GIT_DIR", &repository).env("GIT_WORK_TREE", root()))
        };
        git(&["read-tree", "HEAD"])?;
        git(&["add", "--all"])?;
        if !git(&["status", "--porcelain"])?.is_empty() {
            git(&["commit", "--no-verify", "--no-gpg-sign", "--message", "Uncommitted changes"])?;
        }
        let (url, clone) = (format!("file://{}", repository.display()), scratch.join("clone"));
        output(command_in(scratch, "git").args(["clone", &url]).arg(&clone))?;
        Ok(Self { url, commit: git(&["rev-parse", "--short=12", "HEAD"])?, clone })
    }
}
