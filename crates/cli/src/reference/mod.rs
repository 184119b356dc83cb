//! Pages of `docs/reference/` that are generated from this crate. `cargo xtask fix` writes them.

mod commands;
mod errors;
mod interfaces;

use std::path::Path;

/// Fails unless the page has this text. `LOCKSTEP_WRITE_REFERENCE=1` writes it first.
fn check(page: &str, text: &str) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/reference").join(page);
    if std::env::var_os("LOCKSTEP_WRITE_REFERENCE").is_some() {
        std::fs::write(&path, text).unwrap();
    }
    let written = std::fs::read_to_string(&path).unwrap_or_default();
    assert!(written == text, "docs/reference/{page} is out of date; run `cargo xtask fix`");
}

/// One row of a Markdown table.
fn row(cells: &[&str]) -> String {
    let cells: Vec<String> = cells.iter().map(|cell| cell.replace('|', r"\|").replace('\n', " ")).collect();
    format!("| {} |\n", cells.join(" | "))
}
