//! Makes what a release consists of: the program, with its commit in `lockstep --version`, its man pages and completions, as an
//! archive with checksums.

use crate::chore::{command, run};
use anyhow::{Context, Result, bail};
use std::path::Path;
use std::process::Command;

/// What is in the archive beside the program.
const FILES: [&str; 5] = ["README.md", "CHANGELOG.md", "LICENSE-APACHE", "LICENSE-MIT", "deploy/systemd"];

/// Shells, and the file names under which they look for completions.
const COMPLETIONS: [(&str, &str); 3] =
    [("bash", "lockstep.bash"), ("fish", "lockstep.fish"), ("zsh", "_lockstep")];

/// `dry_run`: also from a tree with changes, and without a tag.
pub(crate) fn release(profile: &str, dry_run: bool) -> Result<()> {
    let changed = output("git", &["status", "--porcelain"])?;
    if !changed.is_empty() && !dry_run {
        bail!("commit these changes first:\n{changed}");
    }
    let version = env!("CARGO_PKG_VERSION");
    let changelog = std::fs::read_to_string(root().join("CHANGELOG.md"))?;
    if !changelog.contains(&format!("\n## {version}\n")) && !dry_run {
        bail!("CHANGELOG.md has no section \"## {version}\": rename \"## Unreleased\"");
    }
    let commit = output("git", &["rev-parse", "--short=12", "HEAD"])?;
    let build = ["build", "--locked", "--package", "lockstep-cli", "--profile", profile];
    run(command("cargo", &build, &[]).env("LOCKSTEP_VERSION", format!("{version} ({commit})")))?;

    let host = output("rustc", &["--print", "host-tuple"])?;
    let name = format!("lockstep-{version}-{host}");
    let folder = root().join("target/release-files").join(&name);
    // Nothing of an earlier attempt stays.
    let _ = std::fs::remove_dir_all(&folder);
    std::fs::create_dir_all(&folder)?;
    let built = root().join("target").join(if profile == "dev" { "debug" } else { profile }).join("lockstep");
    run(Command::new("install").args(["--strip", "--mode=755"]).arg(&built).arg(&folder))?;
    run(Command::new("cp").args(["--recursive"]).args(FILES).arg(&folder).current_dir(root()))?;
    add_manual(&folder)?;
    let files = folder.parent().context("it has a parent")?;
    let archive = format!("{name}.tar.gz");
    run(Command::new("tar").args(["--create", "--gzip", "--file", &archive, &name]).current_dir(files))?;
    let sums = output_in(files, "sha256sum", &[&archive])?;
    std::fs::write(files.join("SHA256SUMS"), format!("{sums}\n"))?;
    let shown = output_in(&folder, "./lockstep", &["--version"])?;
    if !shown.contains(&commit) {
        bail!("the program does not know its commit: {shown}");
    }
    if !dry_run {
        run(&mut command("git", &["tag", &format!("v{version}")], &[]))?;
    }
    println!("{shown}: {} and SHA256SUMS", files.join(archive).display());
    Ok(())
}

/// Has the program in `folder` write its man pages and completions beside itself.
fn add_manual(folder: &Path) -> Result<()> {
    output_in(folder, "./lockstep", &["manual", "man/man1"])?;
    let completions = folder.join("completions");
    std::fs::create_dir_all(&completions)?;
    for (shell, file) in COMPLETIONS {
        std::fs::write(completions.join(file), output_in(folder, "./lockstep", &["completions", shell])? + "\n")?;
    }
    Ok(())
}

pub(crate) fn root() -> &'static Path {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../.."))
}

fn output(program: &str, arguments: &[&str]) -> Result<String> {
    output_in(root(), program, arguments)
}

fn output_in(folder: &Path, program: &str, arguments: &[&str]) -> Result<String> {
    let output = Command::new(program).args(arguments).current_dir(folder).output();
    let output = output.with_context(|| format!("cannot start {program}"))?;
    if !output.status.success() {
        bail!("{program} {arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
    }
    Ok(String::from_utf8(output.stdout)?.trim().to_owned())
}
