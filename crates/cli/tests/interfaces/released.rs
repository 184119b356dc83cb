//! The snapshots in `tests/released/interfaces/`: one fact a line, in sorted order, so that a removal shows in a diff.
//!
//! A line `SUBJECT ! CONDITION` is something that callers must cope with, such as a required flag or a key that may be null.

use std::collections::BTreeSet;
use std::path::Path;

pub(crate) type Facts = BTreeSet<String>;

/// Fails unless the file has exactly these facts. `LOCKSTEP_WRITE_REFERENCE=1` writes them instead.
pub(crate) fn check(interface: &str, current: &Facts) {
    assert!(!current.is_empty(), "found no facts about {interface}");
    let file = format!("tests/released/interfaces/{interface}.txt");
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(&file);
    if std::env::var_os("LOCKSTEP_WRITE_REFERENCE").is_some() {
        return std::fs::write(path, String::from_iter(current.iter().map(|fact| format!("{fact}\n")))).unwrap();
    }

    let text = std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("cannot read {file}: {error}"));
    let recorded: Facts = text.lines().map(str::to_owned).collect();
    let gone = recorded.difference(current).map(|fact| format!("\n- {fact}"));
    let differences =
        String::from_iter(gone.chain(current.difference(&recorded).map(|fact| format!("\n+ {fact}"))));
    assert!(
        differences.is_empty(),
        "{file} is outdated; see docs/compatibility.md, and run `cargo xtask fix`:{differences}"
    );
}
