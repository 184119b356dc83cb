//! `lockstep manual`

use crate::arguments::Cli;
use crate::exit::Exit;
use crate::failure::Failure;
use clap::CommandFactory;
use std::path::PathBuf;

#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    /// Where to write them, e.g. /usr/local/share/man/man1. Created if missing
    #[arg(value_name = "FOLDER")]
    folder: PathBuf,
}

pub(crate) fn run(Arguments { folder }: &Arguments) -> Result<Exit, Failure> {
    std::fs::create_dir_all(folder).and_then(|()| clap_mangen::generate_to(Cli::command(), folder)).map_err(
        |error| Failure::new(Exit::Failed, format!("cannot write man pages to {}: {error}", folder.display())),
    )?;
    Ok(Exit::Ok)
}

#[cfg(test)]
mod tests {
    use super::{Arguments, run};

    #[test]
    fn each_visible_command_gets_a_man_page_with_its_options() {
        let directory = tempfile::tempdir().unwrap();
        let folder = directory.path().join("man/man1");
        run(&Arguments { folder: folder.clone() }).unwrap();
        for (page, text) in [
            ("lockstep.1", "Exit codes"),
            ("lockstep-change-apply.1", r"\-\-until\-usable"),
            ("lockstep-cluster-why.1", "LOCKSTEP_ENDPOINTS"),
        ] {
            assert!(std::fs::read_to_string(folder.join(page)).unwrap().contains(text), "{page} lacks {text}");
        }
        assert!(!folder.join("lockstep-demo-app.1").exists());
    }
}
