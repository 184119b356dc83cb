//! The definitions of the expected objects, in a file of the data directory: with it an agent can say how an object differs, even
//! after a restart. Nothing is decided by it, so a file that is lost, old or unreadable does no harm.

use lockstep_core::node::Fingerprint;
use lockstep_executor::{Definitions, SchemaMemory};
use std::collections::BTreeSet;
use std::fs::OpenOptions;
use std::io::Write as _;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

/// Shared by the databases of an agent: they have the same schema.
pub(super) struct Memory {
    file: PathBuf,
    /// The hashes in the file.
    written: Mutex<BTreeSet<Fingerprint>>,
}

impl Memory {
    pub(super) fn of(directory: &Path) -> Self {
        Self { file: directory.join("definitions.json"), written: Mutex::default() }
    }

    fn write(&self, definitions: &Definitions) -> std::io::Result<()> {
        let new = self.file.with_extension("new");
        // One that is left over from a crash may have another mode.
        let _ = std::fs::remove_file(&new);
        let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(&new)?;
        file.write_all(&serde_json::to_vec(definitions)?)?;
        std::fs::rename(new, &self.file)
    }
}

impl SchemaMemory for Memory {
    fn recall(&self) -> Definitions {
        let read = std::fs::read(&self.file).ok();
        read.and_then(|bytes| serde_json::from_slice(&bytes).ok()).unwrap_or_default()
    }

    fn keep(&self, definitions: &Definitions) {
        let mut written = self.written.lock().unwrap_or_else(PoisonError::into_inner);
        if definitions.keys().all(|hash| written.contains(hash)) {
            return;
        }
        *written = definitions.keys().cloned().collect();
        if let Err(error) = self.write(definitions) {
            tracing::warn!(file = %self.file.display(), %error, "the definitions are not kept; differences may go unnamed");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_was_kept_is_recalled_and_a_bad_file_is_nothing() {
        let directory = tempfile::tempdir().unwrap();
        let memory = Memory::of(directory.path());
        assert!(memory.recall().is_empty());
        let definitions = Definitions::from([Default::default()]);
        memory.keep(&definitions);
        assert_eq!(Memory::of(directory.path()).recall(), definitions);
        std::fs::write(&memory.file, "{").unwrap();
        assert!(memory.recall().is_empty());
    }
}
