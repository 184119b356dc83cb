//! The first administrator's token: made with the cluster, in a file that only its owner can read. Whoever can read it administers
//! the cluster; the cluster itself knows its hash only.

use crate::Error;
use lockstep_proto::token::{SECRET_PREFIX, Token};
use lockstep_tls::Fingerprint;
use std::fs::OpenOptions;
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;
use uuid::Uuid;

/// Its name in the data directory.
pub(super) const FILE: &str = "admin-token";

/// The secret's hash; the file is written if it does not exist. A start that was interrupted finds it again.
pub(crate) fn hash(directory: &Path) -> Result<String, Error> {
    let path = directory.join(FILE);
    let failed = |reason: String| Error::AdminToken { path: path.clone(), reason };
    let found = read(&path).map_err(|error| failed(error.to_string()))?;
    if let Some(token) = found {
        return Ok(lockstep_core::token::hash(&token.secret));
    }
    // Two random UUIDs: 244 bits from the system's generator.
    let secret = format!("{SECRET_PREFIX}{}{}", Uuid::new_v4().simple(), Uuid::new_v4().simple());
    let token = Token { secret, authority: None };
    write(directory, &token).map_err(|error| failed(error.to_string()))?;
    Ok(lockstep_core::token::hash(&token.secret))
}

/// Adds the fingerprint of the cluster's authority to the token, if the file still exists: then it can also be used from other machines.
pub(super) fn name_authority(directory: &Path, authority: Fingerprint) {
    let authority = Some(authority.to_string());
    let named = read(&directory.join(FILE)).and_then(|token| match token {
        Some(token) if token.authority != authority => write(directory, &Token { authority, ..token }),
        _ => Ok(()),
    });
    if let Err(error) = named {
        tracing::warn!(%error, "{FILE} works on this machine only: it does not name the cluster's authority");
    }
}

/// `None` when there is no file.
fn read(path: &Path) -> io::Result<Option<Token>> {
    match std::fs::read_to_string(path) {
        Ok(text) => text.parse().map(Some).map_err(io::Error::other),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
    }
}

/// Whole or not at all: a power cut must not leave half a secret.
fn write(directory: &Path, token: &Token) -> io::Result<()> {
    let path = directory.join(FILE);
    let new = path.with_extension("new");
    let _ = std::fs::remove_file(&new);
    let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(&new)?;
    writeln!(file, "{token}")?;
    file.sync_all()?;
    std::fs::rename(&new, &path)?;
    std::fs::File::open(directory)?.sync_all()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt;

    #[test]
    fn the_file_is_its_owners_and_found_again() {
        let directory = tempfile::tempdir().unwrap();
        let first = hash(directory.path()).unwrap();
        assert_eq!(hash(directory.path()).unwrap(), first);
        let mode = std::fs::metadata(directory.path().join(FILE)).unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o600);
    }

    #[test]
    fn the_token_names_the_authority_of_today_and_stays_the_same() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join(FILE);
        let first = hash(directory.path()).unwrap();
        for digit in ["a", "b"] {
            let authority = digit.repeat(64);
            name_authority(directory.path(), authority.parse().unwrap());
            assert_eq!(read(&path).unwrap().unwrap().authority, Some(authority));
            assert_eq!(hash(directory.path()).unwrap(), first);
        }
        // Whoever has deleted it does not get it back.
        std::fs::remove_file(&path).unwrap();
        name_authority(directory.path(), "c".repeat(64).parse().unwrap());
        assert!(!path.exists());
    }
}
