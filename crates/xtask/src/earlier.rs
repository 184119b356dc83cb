//! The program of an earlier commit.

use crate::chore::{command, run};
use crate::release::root;
use anyhow::{Context, Result, ensure};
use std::path::PathBuf;

#[derive(Clone, Copy)]
pub(crate) enum Profile {
    Debug,
    Release,
}

/// Builds it once. Only the program is kept.
pub(crate) fn program(commit: &str, profile: Profile) -> Result<PathBuf> {
    let (profile_folder, flags): (_, &[&str]) = match profile {
        Profile::Debug => ("debug", &[]),
        Profile::Release => ("release", &["--release"]),
    };
    let folder = root().canonicalize()?.join("target/earlier").join(resolve(commit)?).join(profile_folder);
    let (program, source) = (folder.join("lockstep"), folder.join("source"));
    if program.is_file() {
        return Ok(program);
    }
    std::fs::create_dir_all(&source)?;
    let archive = source.join("source.tar");
    run(command("git", &["archive", commit, "--output"], &[]).arg(&archive))?;
    run(command("tar", &["--extract", "--file"], &[]).arg(&archive).current_dir(&source))?;
    let build = ["build", "--locked", "--package", "lockstep-cli", "--target-dir", "target"];
    run(command("cargo", &build, flags).current_dir(&source))?;
    std::fs::rename(source.join("target").join(profile_folder).join("lockstep"), &program)?;
    std::fs::remove_dir_all(&source)?;
    Ok(program)
}

/// The full hash of a commit: a branch or a tag may move.
fn resolve(commit: &str) -> Result<String> {
    let revision = format!("{commit}^{{commit}}");
    let arguments = ["rev-parse", "--verify", "--quiet", "--end-of-options", &revision];
    let output = command("git", &arguments, &[]).output().context("cannot start git")?;
    ensure!(
        output.status.success(),
        "this repository has no commit {commit}; in a shallow clone: git fetch --unshallow"
    );
    Ok(String::from_utf8(output.stdout)?.trim().to_owned())
}
