//! The usual tools for breaking changes. They need the history and minutes of builds, so the tests have cheaper checks of their own.

use super::{command_in, output};
use crate::chore::run;
use anyhow::{Result, bail};
use std::path::Path;

/// The first commit whose interfaces are kept.
const FIRST_RELEASE: &str = "b42eec03";

const BUF: &str = "@bufbuild/buf@1.76.0";

/// Compares a clone with the newest tagged release. A dry run does without cargo-semver-checks if that is not installed.
pub(super) fn check(clone: &Path, dry_run: bool) -> Result<()> {
    let git = |arguments: &[&str]| output(command_in(clone, "git").args(arguments));
    let tags = git(&["tag", "--list", "v*", "--merged=HEAD", "--sort=-version:refname"])?;
    let previous = tags.lines().next().unwrap_or(FIRST_RELEASE);

    git(&["archive", "--output=.git/previous.tar", previous, "proto"])?;
    let against = ".git/previous.tar#strip_components=1";
    run(command_in(clone, "npx").args(["--yes", BUF, "breaking", "proto", "--against", against]))?;

    let semver_checks = |arguments: &[&str]| {
        let mut cargo = command_in(clone, "cargo");
        cargo.arg("semver-checks").args(arguments);
        cargo
    };
    if output(&mut semver_checks(&["--version"])).is_ok() {
        return run(&mut semver_checks(&[
            "-p",
            "lockstep-client",
            "--release-type=minor",
            "--baseline-rev",
            previous,
        ]));
    }
    let missing = "cargo-semver-checks is missing: cargo install --locked cargo-semver-checks";
    if !dry_run {
        bail!(missing);
    }
    eprintln!("warning: {missing}");
    Ok(())
}
