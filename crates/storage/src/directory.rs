//! The layout of a data directory. Only its owner can read it.
//!
//! ```text
//! LOCK         held while the store is open
//! format       the format that a release must read to open anything below
//! CURRENT      which generation holds the data; written last when a store is created or rewritten
//! gen-NNNN/    one engine directory; a second one exists only while the live records are being rewritten
//! journal      the last batches, which the engine may not have on disk yet
//! watermark    the last acknowledged batch
//! identity     cluster and node
//! DAMAGED      written when damage was found: the finding outlives a restart
//! ```

use std::fs::{File, TryLockError};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use crate::barrier;
use crate::error::Error;
use crate::private;
use crate::sealed;

/// The newest format of a data directory that this release opens. It covers the payloads too: see [`crate::Store::raise_format`].
pub const FORMAT: u32 = 19;
/// The format of a new directory, which every release opens.
const FIRST_FORMAT: u32 = 1;
const LOCK_FILE: &str = "LOCK";
const FORMAT_FILE: &str = "format";
const CURRENT_FILE: &str = "CURRENT";
const DAMAGED_FILE: &str = "DAMAGED";
const GENERATION_PREFIX: &str = "gen-";

/// A locked data directory.
pub(crate) struct Directory {
    path: PathBuf,
    /// Held for its lock alone.
    _lock: File,
    /// The directory has at least this format. Locked while the format is raised, so that it never goes down.
    format_min: Mutex<u32>,
}

impl Directory {
    /// Creates the directory if need be and takes its lock.
    pub(crate) fn lock(path: &Path) -> Result<Self, Error> {
        private::create_directory(path)?;
        let path = path.canonicalize().map_err(|error| Error::io("find", path, error))?;
        private::tighten(&path);
        let lock_path = path.join(LOCK_FILE);
        let lock = private::open_file(&lock_path).map_err(|error| Error::io("open", &lock_path, error))?;
        match lock.try_lock() {
            Ok(()) => Ok(Self { path, _lock: lock, format_min: Mutex::new(FIRST_FORMAT) }),
            Err(TryLockError::WouldBlock) => Err(Error::InUse { directory: path }),
            Err(TryLockError::Error(error)) => Err(Error::io("lock", &lock_path, error)),
        }
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// The path of a generation.
    pub(crate) fn generation(&self, number: u64) -> PathBuf {
        self.path.join(format!("{GENERATION_PREFIX}{number:04}"))
    }

    /// Which generation holds the data; `None` when no store was ever completed here.
    pub(crate) fn current(&self) -> Result<Option<u64>, Error> {
        let Some(content) = sealed::read(&self.path, CURRENT_FILE)? else {
            return Ok(None);
        };
        let damaged = || Error::damage("file CURRENT names no generation", self.path.display().to_string());
        generation_number(content.trim_end()).map(Some).ok_or_else(damaged)
    }

    /// Makes a generation the one that holds the data, atomically.
    pub(crate) fn set_current(&self, number: u64) -> Result<(), Error> {
        sealed::write(&self.path, CURRENT_FILE, &format!("{GENERATION_PREFIX}{number:04}\n"))
    }

    /// Removes every generation but one: what an interrupted rewrite left behind.
    pub(crate) fn remove_other_generations(&self, keep: Option<u64>) -> Result<(), Error> {
        let list = std::fs::read_dir(&self.path).map_err(|error| Error::io("list", &self.path, error))?;
        for item in list {
            let item = item.map_err(|error| Error::io("list", &self.path, error))?;
            let number = item.file_name().to_str().and_then(generation_number);
            if number.is_some() && number != keep {
                std::fs::remove_dir_all(item.path()).map_err(|error| Error::io("remove", &item.path(), error))?;
            }
        }
        barrier::sync_directory(&self.path)
    }

    /// Reads the format. `None` when the directory is new.
    pub(crate) fn check_format(&self) -> Result<Option<u32>, Error> {
        let Some(content) = sealed::read(&self.path, FORMAT_FILE)? else {
            return Ok(None);
        };
        let number = content.trim_end().strip_prefix("lockstep-storage ").and_then(|number| number.parse().ok());
        let damaged = || Error::damage("file format names no format", self.path.display().to_string());
        let found: u32 = number.ok_or_else(damaged)?;
        if found > FORMAT {
            let what = format!("data directory {}", self.path.display());
            return Err(Error::NewerFormat { what, found, supported: FORMAT });
        }
        Ok(Some(found))
    }

    pub(crate) fn write_first_format(&self) -> Result<(), Error> {
        self.write_format(FIRST_FORMAT)
    }

    pub(crate) fn raise_format(&self, format: u32) -> Result<(), Error> {
        let mut format_min = self.format_min.lock().unwrap_or_else(PoisonError::into_inner);
        if format <= *format_min {
            return Ok(());
        }
        if self.check_format()?.is_none_or(|found| found < format) {
            self.write_format(format)?;
        }
        *format_min = format;
        Ok(())
    }

    fn write_format(&self, format: u32) -> Result<(), Error> {
        sealed::write(&self.path, FORMAT_FILE, &format!("lockstep-storage {format}\n"))
    }

    /// Fails when damage was found here earlier: the engine "repairs" what it opens, so a second look can seem fine.
    pub(crate) fn check_not_condemned(&self) -> Result<(), Error> {
        match std::fs::read_to_string(self.path.join(DAMAGED_FILE)) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(()),
            Err(error) => Err(Error::io("read", &self.path.join(DAMAGED_FILE), error)),
            Ok(finding) => {
                let location = self.path.join(DAMAGED_FILE).display().to_string();
                Err(Error::damage(format!("found at an earlier start: {}", finding.trim_end()), location))
            }
        }
    }

    /// Writes the finding down. Best effort: the caller has a worse error to return.
    pub(crate) fn condemn(&self, finding: &Error) {
        if let Err(error) = barrier::replace_file(&self.path, DAMAGED_FILE, format!("{finding}\n").as_bytes()) {
            tracing::error!(%error, "cannot write down that the store is damaged");
        }
    }
}

fn generation_number(name: &str) -> Option<u64> {
    name.strip_prefix(GENERATION_PREFIX)?.parse().ok()
}
