//! A server's empty data directory takes up to seconds to make, and is the same each time. So the first one is kept, before it has a password.
//!
//! It is kept as an archive: no server can start on that, and a cleaner of temporary files cannot remove a part of it.

use super::{Account, Error, own_user_id};
use std::fs::{self, DirBuilder, File};
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::io;
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _};
use std::path::{Path, PathBuf};
use std::process::Command;

/// What decides the content of an empty data directory.
pub(crate) struct Recipe<'a> {
    /// The server's program. An update changes its size or date.
    pub(crate) server: &'a Path,
    pub(crate) options: &'a [&'a str],
}

impl Recipe<'_> {
    /// Makes `data` in `directory`: from the kept archive, or else with `initialise`.
    pub(crate) fn make(
        &self,
        account: &Account,
        directory: &Path,
        initialise: impl FnOnce() -> Result<(), Error>,
    ) -> Result<(), Error> {
        self.make_with(&std::env::temp_dir(), account, directory, initialise)
    }

    fn make_with(
        &self,
        temporary: &Path,
        account: &Account,
        directory: &Path,
        initialise: impl FnOnce() -> Result<(), Error>,
    ) -> Result<(), Error> {
        let archive = self.archive(temporary);
        if archive.as_ref().is_ok_and(|archive| unpack(archive, account, directory).is_ok()) {
            return Ok(());
        }
        initialise()?;
        if let Err(error) = archive.and_then(|archive| pack(&archive, account, directory)) {
            tracing::warn!(%error, "the empty data directory is not kept, so the next server starts as slowly");
        }
        Ok(())
    }

    fn archive(&self, temporary: &Path) -> io::Result<PathBuf> {
        let (program, mut key) = (fs::metadata(self.server)?, DefaultHasher::new());
        (self.server, program.len(), program.modified()?, self.options, std::env::var_os("TZ")).hash(&mut key);
        Ok(private_folder(temporary)?.join(format!("{:016x}.tar", key.finish())))
    }
}

/// Whoever can write an archive decides what the next server runs.
fn private_folder(temporary: &Path) -> io::Result<PathBuf> {
    let folder = temporary.join(format!("lockstep-servers-{}", own_user_id()));
    DirBuilder::new().recursive(true).mode(0o700).create(&folder)?;
    let found = fs::symlink_metadata(&folder)?;
    if !found.is_dir() || found.uid() != own_user_id() || found.mode() & 0o077 != 0 {
        return Err(io::Error::other(format!("{} is not a folder of this user alone", folder.display())));
    }
    Ok(folder)
}

fn pack(archive: &Path, account: &Account, directory: &Path) -> io::Result<()> {
    let file = tempfile::NamedTempFile::new_in(archive.parent().unwrap_or(archive))?;
    // That file has MySQL's server id, which no two servers may share.
    run(tar(account, directory).args(["--exclude=auto.cnf", "-cf", "-", "data"]).stdout(file.reopen()?))?;
    file.as_file().sync_all()?;
    file.persist(archive)?;
    Ok(())
}

/// A failure leaves nothing behind.
fn unpack(archive: &Path, account: &Account, directory: &Path) -> io::Result<()> {
    let outcome = run(tar(account, directory).args(["-xf", "-", "data"]).stdin(File::open(archive)?));
    if outcome.is_err() {
        let _ = fs::remove_dir_all(directory.join("data"));
    }
    outcome
}

fn tar(account: &Account, directory: &Path) -> Command {
    let mut tar = account.command(Path::new("tar"));
    tar.arg("-C").arg(directory);
    tar
}

fn run(tar: &mut Command) -> io::Result<()> {
    let output = tar.output()?;
    if !output.status.success() {
        return Err(io::Error::other(String::from_utf8_lossy(&output.stderr).trim().to_owned()));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::{Account, Recipe, private_folder};
    use std::fs::{self, Permissions};
    use std::os::unix::fs::PermissionsExt as _;
    use std::path::Path;

    /// The text in a new data directory. It is `text` if that had to be initialised.
    fn made(temporary: &Path, options: &[&str], text: &str) -> String {
        let (directory, server) = (tempfile::tempdir().unwrap(), temporary.join("server"));
        let (account, data) = (Account { user: "nobody", ids: None, niceness: 0 }, directory.path().join("data"));
        let initialise = || {
            fs::create_dir(&data).unwrap();
            fs::write(data.join("file"), text.repeat(1000)).unwrap();
            Ok(())
        };
        Recipe { server: &server, options }.make_with(temporary, &account, directory.path(), initialise).unwrap();
        fs::read_to_string(data.join("file")).unwrap()[..1].to_owned()
    }

    fn with_one_archive() -> tempfile::TempDir {
        let temporary = tempfile::tempdir().unwrap();
        fs::write(temporary.path().join("server"), "1").unwrap();
        assert_eq!([made(temporary.path(), &[], "a"), made(temporary.path(), &[], "b")], ["a", "a"]);
        temporary
    }

    #[test]
    fn other_options_or_an_updated_server_get_a_new_data_directory() {
        let temporary = with_one_archive();
        assert_eq!(made(temporary.path(), &["--other"], "c"), "c");
        fs::write(temporary.path().join("server"), "1.1").unwrap();
        assert_eq!(made(temporary.path(), &[], "d"), "d");
    }

    #[test]
    fn a_damaged_archive_is_replaced() {
        let temporary = with_one_archive();
        let archive = fs::read_dir(private_folder(temporary.path()).unwrap()).unwrap().next().unwrap().unwrap();
        fs::OpenOptions::new().write(true).open(archive.path()).unwrap().set_len(1536).unwrap();
        assert_eq!([made(temporary.path(), &[], "c"), made(temporary.path(), &[], "d")], ["c", "c"]);
    }

    #[test]
    fn an_archive_that_another_user_could_write_is_refused() {
        let temporary = with_one_archive();
        let (folder, moved) = (private_folder(temporary.path()).unwrap(), temporary.path().join("moved"));
        fs::set_permissions(&folder, Permissions::from_mode(0o770)).unwrap();
        assert_eq!(made(temporary.path(), &[], "c"), "c");

        fs::set_permissions(&folder, Permissions::from_mode(0o700)).unwrap();
        fs::rename(&folder, &moved).unwrap();
        std::os::unix::fs::symlink(&moved, &folder).unwrap();
        assert_eq!(made(temporary.path(), &[], "d"), "d");

        fs::remove_file(&folder).unwrap();
        fs::rename(&moved, &folder).unwrap();
        assert_eq!(made(temporary.path(), &[], "e"), "a");
        // Only root can give a folder away.
        if std::os::unix::fs::chown(&folder, Some(65534), None).is_ok() {
            assert_eq!(made(temporary.path(), &[], "f"), "f");
        }
    }
}
