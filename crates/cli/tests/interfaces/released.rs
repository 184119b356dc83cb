//! The files of `tests/released/interfaces/`: one fact a line, in sorted order. Lines are only ever added.
//!
//! A line `SUBJECT ! CONDITION` is something that callers must cope with, such as a required flag or a key that may be null. For these
//! the rule is reversed: a condition may be lifted, but a released subject must not get a new one.

use std::collections::BTreeSet;
use std::path::Path;

pub(crate) type Facts = BTreeSet<String>;

const CONDITION: &str = " ! ";

/// Fails unless the file has exactly these facts. `LOCKSTEP_WRITE_REFERENCE=1` adds the new ones first, unless something is broken.
pub(crate) fn check(interface: &str, current: &Facts) {
    assert!(!current.is_empty(), "found no facts about {interface}");
    let file = format!("tests/released/interfaces/{interface}.txt");
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(&file);
    let text = std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("cannot read {file}: {error}"));
    let recorded: Facts = text.lines().map(str::to_owned).collect();

    let broken = breaks(&recorded, current).join("\n");
    assert!(broken.is_empty(), "this breaks what {file} has released; see docs/compatibility.md:\n{broken}");

    if std::env::var_os("LOCKSTEP_WRITE_REFERENCE").is_some() {
        std::fs::write(path, String::from_iter(recorded.union(current).map(|fact| format!("{fact}\n")))).unwrap();
    } else {
        let added = String::from_iter(current.difference(&recorded).map(|fact| format!("\n+ {fact}")));
        assert!(added.is_empty(), "{file} lacks these additions; record them with `cargo xtask fix`:{added}");
    }
}

/// The facts that are gone, and the conditions that are new for a released subject.
fn breaks(recorded: &Facts, current: &Facts) -> Vec<String> {
    let is_released = |subject: &str| {
        recorded
            .iter()
            .filter_map(|fact| fact.strip_prefix(subject))
            .any(|rest| rest.is_empty() || rest.starts_with(' '))
    };
    let gone = recorded.difference(current).filter(|fact| !fact.contains(CONDITION));
    let imposed = current
        .difference(recorded)
        .filter(|fact| fact.split_once(CONDITION).is_some_and(|(subject, _)| is_released(subject)));
    gone.map(|fact| format!("- {fact}")).chain(imposed.map(|fact| format!("+ {fact}"))).collect()
}

#[test]
fn only_additions_are_allowed() {
    let facts = |text: &str| text.split(", ").map(str::to_owned).collect();
    for (recorded, current, expected) in [
        ("list", "list, list --all", ""),
        ("list, list --all", "list", "- list --all"),
        (".id integer", ".id string", "- .id integer"),
        ("list", "list, list ! requires --all", "+ list ! requires --all"),
        (".id integer", ".id integer, .id ! may be null", "+ .id ! may be null"),
        (".ids list", ".ids list, .id integer, .id ! may be null", ""),
        ("list, list ! requires --all", "list", ""),
    ] {
        assert_eq!(breaks(&facts(recorded), &facts(current)).join(", "), expected, "{recorded} -> {current}");
    }
}
