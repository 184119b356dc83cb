//! The release archive: the program with its man pages and completions.

use super::{Release, VERSION, command_in, output};
use crate::chore::run;
use anyhow::Result;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// What is in the archive beside the program.
const FILES: [&str; 5] = ["README.md", "CHANGELOG.md", "LICENSE-APACHE", "LICENSE-MIT", "deploy/systemd"];

/// Shells, and the file names under which they look for completions.
const COMPLETIONS: [(&str, &str); 3] =
    [("bash", "lockstep.bash"), ("fish", "lockstep.fish"), ("zsh", "_lockstep")];

/// Returns the unpacked copy of `program`.
pub(super) fn make_and_unpack(release: &Release<'_>, program: &Path) -> Result<PathBuf> {
    let host = output(Command::new("rustc").args(["--print", "host-tuple"]))?;
    let name = format!("lockstep-{VERSION}-{host}");
    let staging = release.scratch.join("archive");
    let folder = staging.join(&name);
    fs::create_dir_all(&folder)?;
    run(Command::new("install").args(["--strip", "--mode=755"]).arg(program).arg(&folder))?;
    run(command_in(&release.source.clone, "cp").arg("--recursive").args(FILES).arg(&folder))?;
    add_manual(&folder)?;

    let archive = release.files.join(format!("{name}.tar.gz"));
    run(command_in(&staging, "tar").args(["--create", "--gzip", "--file"]).arg(&archive).arg(&name))?;
    run(command_in(release.scratch, "tar").args(["--extract", "--file"]).arg(&archive))?;
    Ok(release.scratch.join(name).join("lockstep"))
}

/// Has the program in `folder` write its man pages and completions beside itself.
fn add_manual(folder: &Path) -> Result<()> {
    let lockstep = |arguments: [&str; 2]| output(command_in(folder, "./lockstep").args(arguments));
    lockstep(["manual", "man/man1"])?;
    let completions = folder.join("completions");
    fs::create_dir_all(&completions)?;
    for (shell, file) in COMPLETIONS {
        fs::write(completions.join(file), lockstep(["completions", shell])? + "\n")?;
    }
    Ok(())
}
