//! Disks that fill up.

use anyhow::{Result, ensure};
use std::fs::File;
use std::io::Write as _;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;

/// A file system of its own. Unmounted when dropped.
#[derive(Debug)]
pub struct SmallDisk {
    directory: PathBuf,
    size_bytes: usize,
}

impl SmallDisk {
    /// Mounts one of this size, which belongs to whom the folder around it belongs to.
    ///
    /// # Errors
    ///
    /// When this is not root.
    pub fn mount(directory: &Path, size_bytes: usize) -> Result<Self> {
        std::fs::create_dir_all(directory)?;
        let owner = std::fs::metadata(directory.join(".."))?;
        let options = format!("size={size_bytes},mode=700,uid={},gid={}", owner.uid(), owner.gid());
        let mount =
            Command::new("mount").args(["-t", "tmpfs", "-o", &options, "tmpfs"]).arg(directory).status()?;
        ensure!(mount.success(), "a disk that is full takes a file system of its own: run this as root");
        Ok(Self { directory: directory.to_owned(), size_bytes })
    }

    #[must_use]
    pub fn directory(&self) -> &Path {
        &self.directory
    }

    /// Leaves no space. Returns how many bytes were in use before.
    ///
    /// # Errors
    ///
    /// When the file that takes it cannot be made.
    pub fn fill(&self) -> Result<usize> {
        let mut file = File::create(self.filler())?;
        // In pages, so that the last one is taken too.
        while file.write_all(&[1; 4096]).is_ok() {}
        Ok(self.size_bytes - usize::try_from(file.metadata()?.len())?)
    }

    /// Frees what [`Self::fill`] took.
    ///
    /// # Errors
    ///
    /// When it took nothing.
    pub fn free(&self) -> Result<()> {
        // A removed file keeps its space while a process that another test starts holds it open.
        Ok(File::options().write(true).open(self.filler())?.set_len(0)?)
    }

    fn filler(&self) -> PathBuf {
        self.directory.join("others")
    }
}

impl Drop for SmallDisk {
    fn drop(&mut self) {
        // Lazily: somebody may still have files open on it.
        let _ = Command::new("umount").arg("-l").arg(&self.directory).status();
    }
}
