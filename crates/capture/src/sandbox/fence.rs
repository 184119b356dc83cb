//! Keeps a command away from the other databases in its settings, such as a second entry of Django's `DATABASES`.
//!
//! Python, Ruby and Node.js load a file at their start, which refuses such a connection before it is opened. Each file leaves `installed`
//! in its folder once it has patched a framework, and `refused` with the name of the other database.
//!
//! Deliberately absent: connections that Python or Ruby code opens through a driver. A fence prevents accidents, and confines no program.

use crate::Error;
use crate::address::{Address, PYTHON_IMPORTS};
use std::fs::DirBuilder;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};

const PYTHON: [(&str, &str); 2] = [("sitecustomize.py", include_str!("sitecustomize.py")), PYTHON_IMPORTS];
const RUBY: [(&str, &str); 2] =
    [("fence.rb", include_str!("fence.rb")), ("without_schema_file.rb", include_str!("without_schema_file.rb"))];
const NODE: [(&str, &str); 1] = [("fence.cjs", include_str!("fence.cjs"))];

pub(super) struct Fence {
    folder: PathBuf,
}

impl Fence {
    /// Creates the private `folder`, and has every command that gets this address load its files.
    pub(super) fn create(folder: &Path, address: &mut Address) -> Result<Self, Error> {
        DirBuilder::new().mode(0o700).create(folder)?;
        for (name, text) in PYTHON.into_iter().chain(RUBY).chain(NODE) {
            std::fs::write(folder.join(name), text)?;
        }
        address.python_folders.push(folder.to_owned());
        address.ruby_files.extend(RUBY.map(|(name, _)| folder.join(name)));
        address.node_files.extend(NODE.map(|(name, _)| folder.join(name)));
        address.variables.push(("LOCKSTEP_CAPTURE_DATABASE", address.database.clone().into()));
        Ok(Self { folder: folder.to_owned() })
    }

    /// True when a framework has run behind it since the last call.
    pub(super) fn take_installed(&self) -> bool {
        std::fs::remove_file(self.folder.join("installed")).is_ok()
    }

    /// Fails if it has refused a connection since the last call, even if the command has ignored that.
    pub(super) fn check(&self) -> Result<(), Error> {
        let path = self.folder.join("refused");
        let Ok(database) = std::fs::read_to_string(&path) else { return Ok(()) };
        std::fs::remove_file(path)?;
        Err(Error::OtherDatabase(database))
    }
}
