//! Makes the files of a release, and tries each way of installing Lockstep from a folder outside the checkout.
//!
//! All ways share the checkout's target folder and one profile, so the dependencies are built once.

mod agent;
mod archive;
mod breaking;
mod clients;
mod packages;
mod source;

use crate::chore::{cargo_deny, command, run};
use agent::Agent;
use anyhow::{Context, Result, bail, ensure};
use source::Source;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// What the parts of a release are made from, and where they go.
struct Release<'a> {
    source: Source,
    profile: &'a str,
    /// A temporary folder outside the checkout.
    scratch: &'a Path,
    /// The folder of the files that are published.
    files: PathBuf,
}

/// `dry_run`: also from a tree with changes, and without a tag.
pub(crate) fn release(profile: &str, dry_run: bool) -> Result<()> {
    let changed = output(&mut command("git", &["status", "--porcelain"], &[]))?;
    if !changed.is_empty() && !dry_run {
        bail!("commit these changes first:\n{changed}");
    }
    let changelog = fs::read_to_string(root().join("CHANGELOG.md"))?;
    if !changelog.contains(&format!("\n## {VERSION}\n")) && !dry_run {
        bail!("CHANGELOG.md has no section \"## {VERSION}\": rename \"## Unreleased\"");
    }
    // Not in the gate: advisories need the network, and change without a commit.
    match cargo_deny(&["advisories"]) {
        Err(error) if dry_run => eprintln!("warning: a release would stop here: {error}"),
        outcome => outcome?,
    }
    let scratch = tempfile::Builder::new().prefix("lockstep-release-").tempdir()?;
    let (scratch, files) = (scratch.path(), empty_folder("release-files")?);
    let release = Release { source: Source::snapshot(scratch)?, profile, scratch, files };

    breaking::check(&release.source.clone, dry_run)?;
    let from_git = release.install_from_git()?;
    release.run_demo(&from_git)?;
    let from_archive = archive::make_and_unpack(&release, &from_git)?;
    release.run_demo(&from_archive)?;
    release.run_demo(&packages::make_and_build(&release)?)?;
    let agent = Agent::start(&from_archive, &scratch.join("agent"))?;
    clients::make_and_try_python(&release, &agent)?;
    clients::make_and_try_typescript(&release, &agent)?;

    let sums = output(command_in(&release.files, "sha256sum").args(names_in(&release.files)?))?;
    fs::write(release.files.join("SHA256SUMS"), format!("{sums}\n"))?;
    if !dry_run {
        run(&mut command("git", &["tag", &format!("v{VERSION}")], &[]))?;
    }
    println!("{}:\n{sums}", release.files.display());
    Ok(())
}

impl Release<'_> {
    /// Returns the installed program.
    fn install_from_git(&self) -> Result<PathBuf> {
        let (folder, commit) = (self.scratch.join("installed"), &self.source.commit);
        let mut install = command_in(self.scratch, "cargo");
        install.args(["install", "--locked", "--git", &self.source.url, "lockstep-cli", "--root"]).arg(&folder);
        run(self.sharing_builds(&mut install).env("LOCKSTEP_VERSION", format!("{VERSION} ({commit})")))?;

        let program = folder.join("bin/lockstep");
        let shown = output(Command::new(&program).arg("--version"))?;
        ensure!(shown.contains(commit), "the program does not know its commit: {shown}");
        Ok(program)
    }

    fn sharing_builds<'a>(&self, cargo: &'a mut Command) -> &'a mut Command {
        cargo.args(["--profile", self.profile, "--target-dir"]).arg(root().join("target"))
    }

    fn run_demo(&self, program: &Path) -> Result<()> {
        run(Command::new(program).args(["demo", "--rows", "1000"]).current_dir(self.scratch))
    }
}

pub(crate) fn root() -> &'static Path {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../.."))
}

/// A folder in `target` with nothing left of an earlier attempt.
fn empty_folder(name: &str) -> Result<PathBuf> {
    let folder = root().canonicalize()?.join("target").join(name);
    if folder.exists() {
        fs::remove_dir_all(&folder)?;
    }
    fs::create_dir_all(&folder)?;
    Ok(folder)
}

/// Sorted.
fn names_in(folder: &Path) -> Result<Vec<String>> {
    let names = fs::read_dir(folder)?.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned()));
    let mut names = names.collect::<Result<Vec<_>>>()?;
    names.sort();
    Ok(names)
}

fn command_in(folder: &Path, program: &str) -> Command {
    let mut command = command(program, &[], &[]);
    command.current_dir(folder);
    command
}

fn output(command: &mut Command) -> Result<String> {
    let program = command.get_program().display().to_string();
    let output = command.output().with_context(|| format!("cannot start {program}"))?;
    let arguments: Vec<_> = command.get_args().collect();
    ensure!(output.status.success(), "{program} {arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
    Ok(String::from_utf8(output.stdout)?.trim().to_owned())
}
