//! Removes guards of `lockstep-core` one at a time, and checks that the test of each one fails.
//!
//! The switches are written into a copy of the sources, so no program that is shipped can have them.

use crate::chore::{command, run};
use crate::release::root;
use anyhow::{Result, ensure};
use std::fs;
use std::path::Path;

const SWITCH: &str = "LOCKSTEP_MUTANT";

/// One row of `guards.txt`.
struct Guard {
    file: &'static str,
    condition: &'static str,
    /// The value of the condition once the guard is removed.
    without: &'static str,
    test: &'static str,
}

fn guards() -> impl Iterator<Item = Guard> {
    let rows = include_str!("guards.txt").lines().filter(|row| !row.starts_with('#'));
    rows.map(|row| match row.split(" ; ").collect::<Vec<_>>()[..] {
        [file, condition, without, test] => Guard { file, condition, without, test },
        _ => panic!("a row of guards.txt needs four columns: {row}"),
    })
}

pub(crate) fn check() -> Result<()> {
    let copy = root().join("target/mutants");
    copy_with_switches(&copy)?;
    let rules = |test: &str| {
        let mut cargo =
            command("cargo", &["test", "--package", "lockstep-core", "--test", "rules"], &["--", test]);
        cargo.current_dir(&copy).env("CARGO_TARGET_DIR", copy.join("target"));
        cargo
    };
    run(rules("--quiet").args(guards().map(|guard| guard.test)))?;
    let mut missed = 0;
    for (number, guard) in guards().enumerate() {
        let is_caught = !rules(guard.test).env(SWITCH, number.to_string()).output()?.status.success();
        missed += usize::from(!is_caught);
        let verdict = if is_caught { "caught" } else { "MISSED" };
        println!("{verdict}  {:<20} {:<66} {}", guard.file, guard.condition, guard.test);
    }
    ensure!(missed == 0, "{missed} tests pass without their guard");
    Ok(())
}

fn copy_with_switches(copy: &Path) -> Result<()> {
    fs::create_dir_all(copy)?;
    run(command("cp", &["-R", "Cargo.toml", "Cargo.lock", "crates", "tests", "docs"], &[]).arg(copy))?;
    for (number, Guard { file, condition, without, .. }) in guards().enumerate() {
        let path = copy.join("crates/core/src").join(file);
        let is_off = format!("std::env::var({SWITCH:?}).is_ok_and(|off| off == \"{number}\")");
        let switched = format!("bool::from(if {is_off} {{ {without} }} else {{ {condition} }})");
        fs::write(&path, fs::read_to_string(&path)?.replace(condition, &switched))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_guard_is_in_its_file_once() {
        for Guard { file, condition, .. } in guards() {
            let source = fs::read_to_string(root().join("crates/core/src").join(file)).unwrap();
            assert_eq!(source.matches(condition).count(), 1, "{file}: {condition}");
        }
    }
}
