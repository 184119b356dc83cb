//! The declarations of all types that the log, the state and the history digest are made of.
//!
//! Samples show that old data is still read. They miss a variant that no sample has, and a new field that is usually left out; either
//! can stop an agent of another release. So the declarations themselves are compared, without comments and wording.

use crate::golden;
use lockstep_core::command::FORMAT;
use std::collections::BTreeSet;
use std::path::Path;

/// Counts the changes within one format that no stored byte shows, such as a renamed Rust type.
const REVISION: u32 = 3;

/// An entry of the log, the state, and what the history digest covers.
const ROOTS: [&str; 3] = ["Stamped", "State", "Applied"];

#[test]
fn no_stored_type_has_changed() {
    let declared = stored_declarations();
    let content: String = declared.iter().map(|declaration| format!("{declaration}\n")).collect();
    let recorded = golden::text_or_new(&format!("types-{FORMAT}-{REVISION}.txt"), &content);
    let recorded: BTreeSet<String> = recorded.lines().map(str::to_owned).collect();
    let changed: BTreeSet<&str> = declared.symmetric_difference(&recorded).map(|text| name_of(text)).collect();
    assert!(
        changed.is_empty(),
        "these stored types have changed: {changed:?}. If their JSON can differ, follow src/command/format.rs; if not, raise \
         REVISION. Then write the new file with LOCKSTEP_WRITE_GOLDEN=1"
    );
}

/// Those that the roots reach. Of two types with the same name, both count.
fn stored_declarations() -> BTreeSet<String> {
    let mut unreached = declarations_in(&Path::new(env!("CARGO_MANIFEST_DIR")).join("src"));
    let mut wanted: Vec<String> = ROOTS.map(str::to_owned).into();
    let mut reached = BTreeSet::new();
    while let Some(name) = wanted.pop() {
        for declaration in unreached.extract_if(.., |declaration| name_of(declaration) == name) {
            wanted.extend(words(&declaration).map(str::to_owned));
            reached.insert(declaration);
        }
    }
    reached
}

fn declarations_in(path: &Path) -> Vec<String> {
    if path.is_dir() {
        let files = std::fs::read_dir(path).expect("the folder is readable");
        return files.flat_map(|file| declarations_in(&file.expect("the folder is readable").path())).collect();
    }
    let source = std::fs::read_to_string(path).expect("the file is readable");
    let derived = source.split("\n#[derive(").skip(1).filter_map(|item| item.split_once(")]\n"));
    derived.filter(|(traits, _)| traits.contains("Serialize")).map(|(_, rest)| declaration(rest)).collect()
}

/// The declaration that formatted source begins with, on one line. Of its attributes, only serde's are kept.
fn declaration(source: &str) -> String {
    let (mut kept, mut is_in_other_attribute) = (Vec::new(), false);
    for line in source.lines() {
        let code = line.trim();
        is_in_other_attribute |= code.starts_with("#[") && !code.starts_with("#[serde");
        if is_in_other_attribute {
            is_in_other_attribute = !code.ends_with(']');
        } else if !code.starts_with("//") {
            kept.extend(code.split_whitespace().filter(|word| *word != "pub" && !word.starts_with("pub(")));
            if line == "}" || line.ends_with(';') {
                break;
            }
        }
    }
    kept.join(" ").replace(", }", " }")
}

fn name_of(declaration: &str) -> &str {
    let mut from_keyword = words(declaration).skip_while(|word| !["struct", "enum"].contains(word));
    from_keyword.nth(1).unwrap_or_else(|| panic!("not a declaration: {declaration}"))
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_alphanumeric() && letter != '_').filter(|word| !word.is_empty())
}
