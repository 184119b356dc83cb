//! TLS to database servers: what a data source name asks for, and the certificates that it names.
//!
//! Files are read for each connection, so that certificates can be renewed while the agent runs.

use crate::dsn::Taken;
use rustls::RootCertStore;
use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock};

/// How far a server must prove who it is. Each demands what those before it demand.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Mode {
    Off,
    /// TLS if the server offers it.
    Preferred,
    /// TLS, with any certificate.
    Required,
    /// A certificate from a CA that is trusted.
    VerifyCa,
    /// A certificate from there for the host's name.
    VerifyName,
}

/// Whom to trust.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Roots {
    /// The CAs that this machine trusts.
    System,
    /// Those in a file.
    File(PathBuf),
}

/// The names of the settings, and of the modes in the order of [`Mode`].
pub(crate) struct Names {
    pub(crate) mode: &'static str,
    pub(crate) roots: &'static str,
    pub(crate) certificate: &'static str,
    pub(crate) key: &'static str,
    pub(crate) modes: [&'static str; 5],
}

impl Names {
    pub(crate) fn all(&self) -> [&'static str; 4] {
        [self.mode, self.roots, self.certificate, self.key]
    }
}

/// What a data source name asks for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Settings {
    pub(crate) mode: Mode,
    pub(crate) roots: Option<Roots>,
    /// The client's certificate with its chain, and its key.
    pub(crate) identity: Option<(PathBuf, PathBuf)>,
}

impl Settings {
    /// Reads what was taken out of a data source name; an error says what is wrong, and repeats no more than the names of settings.
    pub(crate) fn read(taken: &Taken, names: &Names) -> Result<Self, String> {
        let roots = taken.get(names.roots).map(|value| match value.as_str() {
            "system" => Roots::System,
            path => Roots::File(path.into()),
        });
        let mode = match taken.get(names.mode) {
            None if roots == Some(Roots::System) => Mode::VerifyName,
            None if roots.is_some() => Mode::VerifyCa,
            None => Mode::Preferred,
            Some(text) => names.mode_of(text)?,
        };
        let identity = match (taken.get(names.certificate), taken.get(names.key)) {
            (Some(certificate), Some(key)) => Some((certificate.into(), key.into())),
            (None, None) => None,
            _ => return Err(format!("{} and {} belong together: set both", names.certificate, names.key)),
        };
        if mode >= Mode::VerifyCa && roots.is_none() {
            return Err(format!(
                "{mode}={value} needs to know whom to trust: set {roots} to the file of the CA's certificate, or to `system` for \
                 the CAs that this machine trusts",
                mode = names.mode,
                value = names.modes[mode as usize],
                roots = names.roots
            ));
        }
        if roots == Some(Roots::System) && mode < Mode::VerifyName {
            return Err(format!(
                "{}=system trusts every public CA, so the name must be checked, too: set {}={}",
                names.roots,
                names.mode,
                names.modes[Mode::VerifyName as usize]
            ));
        }
        let settings = Self { mode, roots, identity };
        if mode != Mode::Off {
            settings.root_certificates()?;
            settings.identity()?;
        }
        Ok(settings)
    }

    /// The certificates of the CAs to trust. Empty: none was named.
    pub(crate) fn root_certificates(&self) -> Result<Vec<CertificateDer<'static>>, String> {
        match &self.roots {
            None => Ok(Vec::new()),
            Some(Roots::File(path)) => certificates(path),
            Some(Roots::System) => {
                let found = rustls_native_certs::load_native_certs();
                if found.certs.is_empty() {
                    return Err("this machine trusts no CA: install the package ca-certificates".to_owned());
                }
                Ok(found.certs)
            }
        }
    }

    /// The client's certificate with its chain, and its key.
    pub(crate) fn identity(&self) -> Result<Option<Identity>, String> {
        let Some((certificate, key)) = &self.identity else { return Ok(None) };
        let private = PrivateKeyDer::from_pem_file(key);
        let private = private.map_err(|error| format!("cannot read a key from {}: {error}", key.display()))?;
        Ok(Some((certificates(certificate)?, private)))
    }
}

/// A certificate with its chain, and its key.
pub(crate) type Identity = (Vec<CertificateDer<'static>>, PrivateKeyDer<'static>);

impl Names {
    fn mode_of(&self, text: &str) -> Result<Mode, String> {
        const MODES: [Mode; 5] = [Mode::Off, Mode::Preferred, Mode::Required, Mode::VerifyCa, Mode::VerifyName];
        let position = self.modes.iter().position(|name| name.eq_ignore_ascii_case(text));
        position
            .map(|position| MODES[position])
            .ok_or_else(|| format!("{} must be one of {}", self.mode, self.modes.join(", ")))
    }
}

fn certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, String> {
    let failed = |reason: String| format!("cannot read certificates from {}: {reason}", path.display());
    let found = CertificateDer::pem_file_iter(path).and_then(Iterator::collect::<Result<Vec<_>, _>>);
    match found {
        Ok(found) if found.is_empty() => Err(failed("there is none in it".to_owned())),
        Ok(found) => Ok(found),
        Err(error) => Err(failed(error.to_string())),
    }
}

/// The certificates as a store.
pub(crate) fn store(certificates: &[CertificateDer<'static>]) -> RootCertStore {
    let mut store = RootCertStore::empty();
    // One of many that is not readable must not lock the others out.
    store.add_parsable_certificates(certificates.iter().cloned());
    store
}

/// The one implementation of cryptography that all connections use, also those of a driver that asks for the process's own.
#[allow(
    deprecated,
    reason = "ring offers no post-quantum key exchange; the alternative needs a C toolchain and cmake"
)]
pub(crate) fn provider() -> Arc<CryptoProvider> {
    static PROVIDER: LazyLock<Arc<CryptoProvider>> = LazyLock::new(|| {
        // Fails when there is one already.
        let _ = rustls::crypto::ring::default_provider().install_default();
        Arc::new(rustls::crypto::ring::default_provider())
    });
    Arc::clone(&PROVIDER)
}

#[cfg(test)]
mod tests {
    use super::*;

    const NAMES: Names = Names {
        mode: "mode",
        roots: "ca",
        certificate: "cert",
        key: "key",
        modes: ["off", "prefer", "require", "verify-ca", "verify-full"],
    };

    #[test]
    fn settings_that_would_prove_nothing_are_refused() {
        for (settings, wanted) in [
            ("", Ok(Mode::Preferred)),
            ("mode=REQUIRE", Ok(Mode::Required)),
            ("mode=verify-full", Err("set ca to the file")),
            ("mode=maybe", Err("must be one of off, prefer")),
            ("mode=require ca=system", Err("set mode=verify-full")),
            ("cert=/a", Err("belong together")),
            ("ca=/no/such/file", Err("cannot read certificates from /no/such/file")),
            ("mode=off ca=/no/such/file", Ok(Mode::Off)),
        ] {
            let (_, taken) = crate::dsn::take_from_pairs(settings, &NAMES.all());
            match (Settings::read(&taken, &NAMES), wanted) {
                (Ok(found), Ok(wanted)) => assert_eq!(found.mode, wanted, "{settings}"),
                (Err(found), Err(wanted)) => assert!(found.contains(wanted), "{settings}: {found}"),
                (found, _) => panic!("{settings}: {found:?}"),
            }
        }
    }
}
