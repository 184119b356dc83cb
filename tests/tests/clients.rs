//! The packages for other languages, built, installed and tested against real agents by `clients/check`.

use lockstep_tests::agent::program;
use std::path::Path;
use std::process::Command;

fn check(language: &str) {
    let mut check = Command::new(Path::new(env!("CARGO_MANIFEST_DIR")).join("../clients/check"));
    assert!(check.arg(language).env("LOCKSTEP_PROGRAM", program().unwrap()).status().unwrap().success());
}

#[test]
fn python() {
    check("python");
}

#[test]
fn typescript() {
    check("typescript");
}
