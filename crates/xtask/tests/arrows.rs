//! Holds the arrows between crates: who may depend on whom, and which crate alone may use which library. The planner's rules do
//! not import each other in a circle, and neither do the agent's notifications, views and soft state.

use cargo_metadata::{DependencyKind, Metadata, MetadataCommand};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

/// Each crate with the crates of the workspace that it may depend on.
const ARROWS: &[(&str, &[&str])] = &[
    ("lockstep-core", &[]),
    ("lockstep-sql", &["lockstep-core"]),
    ("lockstep-planner", &["lockstep-core", "lockstep-sql"]),
    ("lockstep-cases", &["lockstep-core", "lockstep-planner"]),
    ("lockstep-database", &["lockstep-core", "lockstep-sql"]),
    ("lockstep-executor", &["lockstep-core", "lockstep-database"]),
    ("lockstep-rehearsal", &["lockstep-core", "lockstep-database", "lockstep-sql"]),
    (
        "lockstep-capture",
        &["lockstep-core", "lockstep-database", "lockstep-planner", "lockstep-rehearsal", "lockstep-sql"],
    ),
    ("lockstep-proto", &["lockstep-core"]),
    ("lockstep-presentation", &["lockstep-core", "lockstep-proto"]),
    ("lockstep-rollout", &["lockstep-core", "lockstep-planner", "lockstep-presentation", "lockstep-proto"]),
    ("lockstep-dashboard", &["lockstep-core", "lockstep-presentation", "lockstep-proto"]),
    ("lockstep-storage", &["lockstep-core"]),
    ("lockstep-tls", &[]),
    ("lockstep-consensus", &["lockstep-core", "lockstep-storage", "lockstep-proto", "lockstep-tls"]),
    (
        "lockstep-agent",
        &[
            "lockstep-core",
            "lockstep-dashboard",
            "lockstep-database",
            "lockstep-executor",
            "lockstep-planner",
            "lockstep-presentation",
            "lockstep-proto",
            "lockstep-rehearsal",
            "lockstep-rollout",
            "lockstep-sql",
            "lockstep-storage",
            "lockstep-consensus",
            "lockstep-tls",
        ],
    ),
    (
        "lockstep-first-format",
        &["lockstep-agent", "lockstep-consensus", "lockstep-core", "lockstep-database", "lockstep-storage"],
    ),
    ("lockstep-client", &["lockstep-core", "lockstep-proto", "lockstep-tls"]),
    (
        "lockstep-cli",
        &[
            "lockstep-agent",
            "lockstep-capture",
            "lockstep-client",
            "lockstep-first-format",
            "lockstep-planner",
            "lockstep-core",
            "lockstep-presentation",
            "lockstep-proto",
            "lockstep-rollout",
            // The demo's traffic and its throw-away PostgreSQL servers.
            "lockstep-database",
            "lockstep-rehearsal",
        ],
    ),
    (
        "lockstep-tests",
        &[
            "lockstep-cases",
            "lockstep-client",
            "lockstep-core",
            "lockstep-database",
            "lockstep-executor",
            "lockstep-planner",
            // A benchmark renews leases without a client's own thread for each.
            "lockstep-proto",
            "lockstep-rehearsal",
            "lockstep-sql",
        ],
    ),
    ("xtask", &[]),
];

/// Libraries that one crate alone may use, so that they can be replaced there.
const OWNERS: [(&str, &str); 8] = [
    ("maud", "lockstep-dashboard"),
    ("sled", "lockstep-storage"),
    ("openraft", "lockstep-consensus"),
    ("rusqlite", "lockstep-database"),
    ("tokio-postgres", "lockstep-database"),
    ("tonic-prost", "lockstep-proto"),
    ("squawk-syntax", "lockstep-sql"),
    ("rcgen", "lockstep-tls"),
];

/// Crates that do no I/O and know no clock, with what would let them.
const PURE: [&str; 5] =
    ["lockstep-core", "lockstep-sql", "lockstep-planner", "lockstep-presentation", "lockstep-rollout"];
const IMPURE: [&str; 6] = ["tokio", "rand", "uuid", "tonic", "prost", "tracing"];

/// What a client's own program must not be made to carry.
const NOT_IN_CLIENT: [&str; 6] =
    ["lockstep-agent", "lockstep-consensus", "openraft", "sled", "rusqlite", "tokio-postgres"];

fn metadata() -> Metadata {
    MetadataCommand::new().exec().expect("cargo metadata works in this workspace")
}

/// Names of the normal and build dependencies of each member of the workspace.
fn dependencies(metadata: &Metadata) -> BTreeMap<String, BTreeSet<String>> {
    let members = metadata.workspace_packages();
    members
        .iter()
        .map(|package| {
            let named = package.dependencies.iter().filter(|d| d.kind != DependencyKind::Development);
            (package.name.to_string(), named.map(|d| d.name.clone()).collect())
        })
        .collect()
}

#[test]
fn crates_depend_only_on_what_the_design_allows() {
    let all = dependencies(&metadata());
    let names: BTreeSet<&String> = all.keys().collect();
    for (name, found) in &all {
        let allowed = ARROWS.iter().find(|(known, _)| known == name).map(|(_, allowed)| *allowed);
        let allowed = allowed.unwrap_or_else(|| panic!("{name} is not in ARROWS: say what it may depend on"));
        let wrong: Vec<_> = found.iter().filter(|d| names.contains(d) && !allowed.contains(&d.as_str())).collect();
        assert!(wrong.is_empty(), "{name} must not depend on {wrong:?}");
    }
}

#[test]
fn libraries_stay_with_their_owners() {
    for (name, found) in dependencies(&metadata()) {
        for (library, owner) in OWNERS {
            assert!(!found.contains(library) || name == owner, "{name} uses {library}, which belongs to {owner}");
        }
    }
}

#[test]
fn pure_crates_stay_pure() {
    let all = dependencies(&metadata());
    for name in PURE {
        let wrong: Vec<_> = IMPURE.iter().filter(|library| all[name].contains(**library)).collect();
        assert!(wrong.is_empty(), "{name} is pure and must not depend on {wrong:?}");
    }
}

#[test]
fn the_client_carries_no_server() {
    let metadata = metadata();
    let resolve = metadata.resolve.as_ref().expect("cargo metadata resolves the workspace");
    let names: BTreeMap<_, _> = metadata.packages.iter().map(|p| (&p.id, p.name.to_string())).collect();
    let client = names.iter().find(|(_, name)| *name == "lockstep-client").expect("the client is a member").0;
    let mut reached = BTreeSet::from([*client]);
    let mut open = vec![*client];
    while let Some(id) = open.pop() {
        let node = resolve.nodes.iter().find(|node| node.id == *id).expect("every package has a node");
        let is_normal =
            |dep: &&cargo_metadata::NodeDep| dep.dep_kinds.iter().any(|kind| kind.kind == DependencyKind::Normal);
        for dep in node.deps.iter().filter(is_normal) {
            if reached.insert(&dep.pkg) {
                open.push(&dep.pkg);
            }
        }
    }
    for id in reached {
        assert!(!NOT_IN_CLIENT.contains(&names[id].as_str()), "the client reaches {}", names[id]);
    }
}

/// Modules below a folder with what they import from `crate::rules`, each by its path there.
fn rules(folder: &Path, path: &str, found: &mut BTreeMap<String, Vec<String>>) {
    for entry in fs::read_dir(folder).expect("the folder of rules can be read") {
        let entry = entry.expect("its entries can be read").path();
        let name = entry.file_stem().expect("a file has a name").to_string_lossy().into_owned();
        let inner = if path.is_empty() { name.clone() } else { format!("{path}::{name}") };
        if entry.is_dir() {
            rules(&entry, &inner, found);
        } else if entry.extension().is_some_and(|extension| extension == "rs") {
            let text = fs::read_to_string(&entry).expect("a rule can be read");
            let text = text.split("#[cfg(test)]").next().unwrap_or_default();
            let uses = text.split("use crate::rules::").skip(1).filter_map(|rest| rest.split(';').next());
            let module = if name == "mod" { path.to_owned() } else { inner };
            found.insert(module, uses.flat_map(imported).collect());
        }
    }
}

/// The paths of `a::{b, c::{self, d}}`.
fn imported(tree: &str) -> Vec<String> {
    let tree = tree.trim();
    let Some((head, rest)) = tree.split_once('{') else {
        return vec![tree.trim_end_matches("::self").to_owned()];
    };
    let inside = rest.strip_suffix('}').expect("the import is formatted");
    let mut depth = 0;
    let parts = inside.split(|letter| {
        depth += i32::from(letter == '{') - i32::from(letter == '}');
        letter == ',' && depth == 0
    });
    let parts = parts.filter(|part| !part.trim().is_empty());
    parts.flat_map(|part| imported(&format!("{head}{}", part.trim()))).collect()
}

/// The first circle that is found from a module on.
fn circle(
    imports: &BTreeMap<String, BTreeSet<String>>,
    trail: &mut Vec<String>,
    done: &mut BTreeSet<String>,
) -> bool {
    let last = trail.last().expect("a trail begins somewhere").clone();
    for next in imports.get(&last).into_iter().flatten().filter(|next| !done.contains(*next)).collect::<Vec<_>>() {
        let is_closed = trail.contains(next);
        trail.push(next.clone());
        if is_closed || circle(imports, trail, done) {
            return true;
        }
        trail.pop();
    }
    done.insert(last);
    false
}

#[test]
fn rules_do_not_import_each_other_in_a_circle() {
    let mut found = BTreeMap::new();
    rules(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../planner/src/rules"), "", &mut found);
    assert!(found.len() > 100, "only {} rules were found", found.len());
    let module = |path: &String| {
        let mut path = path.as_str();
        while !found.contains_key(path) {
            path = path.rsplit_once("::").map_or("", |(outer, _)| outer);
        }
        path.to_owned()
    };
    let imports: BTreeMap<String, BTreeSet<String>> = found
        .iter()
        .map(|(name, uses)| (name.clone(), uses.iter().map(module).filter(|used| used != name).collect()))
        .collect();
    let mut done = BTreeSet::new();
    for name in imports.keys() {
        let mut trail = vec![name.clone()];
        assert!(done.contains(name) || !circle(&imports, &mut trail, &mut done), "{}", trail.join(" -> "));
    }
}

/// The text of a file, or of all files below a folder. Empty if there is neither.
fn source(path: &Path) -> String {
    match fs::read_dir(path) {
        Ok(entries) => entries.flatten().map(|entry| source(&entry.path())).collect(),
        Err(_) => fs::read_to_string(path).unwrap_or_default(),
    }
}

#[test]
fn the_agents_layers_import_only_those_below_them() {
    const LOWEST_FIRST: [&str; 4] = ["config", "soft", "view", "notify"];
    for (height, layer) in LOWEST_FIRST.iter().enumerate() {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../agent/src").join(layer);
        let text = source(&folder) + &source(&folder.with_extension("rs"));
        assert!(!text.is_empty(), "the agent has no module {layer}");

        let imports = text.split("use crate::").skip(1).filter_map(|rest| rest.split(';').next());
        let paths = imports.flat_map(imported).chain(text.split("crate::").skip(1).map(str::to_owned));
        for path in paths {
            let module = path.split("::").next().unwrap_or_default();
            assert!(!LOWEST_FIRST[height + 1..].contains(&module), "{layer} must not import {module}");
        }
    }
}
