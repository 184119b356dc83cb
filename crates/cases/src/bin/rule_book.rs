//! Appends each engine's rules to its page in a folder: `rule-book FOLDER`. `cargo xtask book` calls it.

use anyhow::{Context as _, Result};
use lockstep_cases::{ENGINES, rule_book};
use std::fs::File;
use std::io::Write as _;
use std::path::PathBuf;

fn main() -> Result<()> {
    let folder = PathBuf::from(std::env::args_os().nth(1).context("usage: rule-book FOLDER")?);
    for engine in ENGINES {
        let path = folder.join(format!("{engine}.md"));
        let mut page = File::options().append(true).open(&path).with_context(|| path.display().to_string())?;
        page.write_all(rule_book::sections(engine)?.as_bytes())?;
    }
    Ok(())
}
