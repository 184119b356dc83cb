//! The packages of `cargo package --workspace`. Cargo would verify each with a build of its own; here one build verifies them all.

use super::{Release, VERSION, command_in, names_in, root};
use crate::chore::{PACKAGE, run};
use anyhow::Result;
use std::fs;
use std::path::PathBuf;

/// Packaged and built like the others, but of no use outside the checkout.
const UNPUBLISHED: [&str; 3] = ["lockstep-cases", "lockstep-tests", "xtask"];

/// Returns the program that was built from the unpacked packages.
pub(super) fn make_and_build(release: &Release<'_>) -> Result<PathBuf> {
    let clone = &release.source.clone;
    run(command_in(clone, "cargo").args(PACKAGE).args(["--target-dir", "target"]))?;

    let (packages, unpacked) = (clone.join("target/package"), release.scratch.join("packages"));
    fs::create_dir(&unpacked)?;
    let mut manifest = "[workspace]\nresolver = \"3\"\nmembers = [\"*-*\"]\n[patch.crates-io]\n".to_owned();
    for file in names_in(&packages)? {
        let Some(name) = file.strip_suffix(&format!("-{VERSION}.crate")) else { continue };
        // Packages have a fixed date, with which cargo would take an earlier build for current.
        run(command_in(&unpacked, "tar").args(["--extract", "--touch", "--file"]).arg(packages.join(&file)))?;
        manifest += &format!("{name} = {{ path = \"{name}-{VERSION}\" }}\n");
        if !UNPUBLISHED.contains(&name) {
            fs::copy(packages.join(&file), release.files.join(&file))?;
        }
    }
    fs::write(unpacked.join("Cargo.toml"), manifest)?;
    fs::copy(clone.join("Cargo.lock"), unpacked.join("Cargo.lock"))?;

    // As a configuration, the checkout's manifest gives its profiles and nothing else.
    let mut build = command_in(&unpacked, "cargo");
    build.args(["build", "--workspace", "--config"]).arg(clone.join("Cargo.toml"));
    run(release.sharing_builds(&mut build))?;

    let built = root().join("target").join(if release.profile == "dev" { "debug" } else { release.profile });
    let program = unpacked.join("lockstep");
    fs::copy(built.join("lockstep"), &program)?;
    Ok(program)
}
