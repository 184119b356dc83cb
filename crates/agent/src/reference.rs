//! For the pages of `docs/` that are generated from this crate. `cargo xtask fix` writes them.

use std::path::Path;

/// Fails unless the page has this text. `LOCKSTEP_WRITE_REFERENCE=1` writes it first.
pub(crate) fn check(page: &str, text: &str) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs").join(page);
    if std::env::var_os("LOCKSTEP_WRITE_REFERENCE").is_some() {
        std::fs::write(&path, text).unwrap();
    }
    let written = std::fs::read_to_string(&path).unwrap_or_default();
    assert!(written == text, "docs/{page} is out of date; run `cargo xtask fix`");
}
