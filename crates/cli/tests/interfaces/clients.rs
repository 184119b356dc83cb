//! The public items of the clients for Python and TypeScript. A script of each client prints them; its tools are installed in `target`.

use crate::released::{self, Facts};
use std::path::{Path, PathBuf};
use std::process::Command;

#[test]
fn interface_snapshot_of_python_client() {
    let (client, tools) = folders("python");
    let python = || command(tools.join("bin/python"), &client);
    if !tools.join("bin/pip").exists() {
        lines(command("python3", &tools).args(["-m", "venv", "."]));
    }
    lines(python().args(["-m", "pip", "install", "--constraint", "requirements-test.txt", "griffelib"]));
    released::check("python", &lines(python().args(["-B", "tests/interface.py"])));
}

#[test]
fn interface_snapshot_of_typescript_client() {
    let (client, copy) = folders("typescript");
    lines(command("rm", &copy).args(["-rf", "src"]));
    let files =
        ["package.json", "package-lock.json", "tsconfig.json", "src", "test/tsconfig.json", "test/interface.ts"];
    lines(command("cp", &client).args(["--recursive", "--parents"]).args(files).arg(&copy));
    lines(command("npm", &copy).args(["ci", "--ignore-scripts", "--no-audit", "--no-fund", "--prefer-offline"]));
    lines(command("npx", &copy).args(["tsc", "--project", "test"]));
    released::check("typescript", &lines(command("node", &copy).arg("dist/test/interface.js")));
}

/// That of the client, and one to work in.
fn folders(language: &str) -> (PathBuf, PathBuf) {
    let work = Path::new(env!("CARGO_TARGET_TMPDIR")).join("interfaces").join(language);
    std::fs::create_dir_all(&work).unwrap();
    (Path::new(env!("CARGO_MANIFEST_DIR")).join("../../clients").join(language), work)
}

fn command(program: impl AsRef<Path>, folder: &Path) -> Command {
    let mut command = Command::new(program.as_ref());
    command.current_dir(folder);
    command
}

fn lines(command: &mut Command) -> Facts {
    let output = command.output().unwrap_or_else(|error| panic!("cannot start {command:?}: {error}"));
    let (printed, errors) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    assert!(output.status.success(), "{command:?} failed:\n{printed}{errors}");
    printed.lines().map(str::to_owned).collect()
}
