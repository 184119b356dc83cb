//! What can be wrong with a configuration.

use super::section::{flag, variable};
use std::fmt;
use std::path::PathBuf;

/// Where a value comes from, for people.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Origin {
    /// A line of the configuration file.
    File {
        path: PathBuf,
        /// The line, from 1.
        line: usize,
    },
    /// An environment variable.
    Environment {
        /// Name of the variable.
        variable: String,
    },
    /// The command line.
    Flag,
    Default,
}

impl Origin {
    /// True when both are the file, the environment, or the command line.
    pub(super) fn is_same_source(&self, other: &Self) -> bool {
        std::mem::discriminant(self) == std::mem::discriminant(other)
    }
}

impl fmt::Display for Origin {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::File { path, line } => write!(formatter, "{}:{line}", path.display()),
            Self::Environment { variable } => write!(formatter, "environment variable {variable}"),
            Self::Flag => formatter.write_str("command line"),
            Self::Default => formatter.write_str("default"),
        }
    }
}

/// Why a configuration cannot be used. Never retryable: somebody has to change it.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The file cannot be read.
    #[error("cannot read {what} {}: {reason}; check its path and permissions", path.display())]
    Unreadable {
        /// Which file, e.g. `the configuration`.
        what: String,
        path: PathBuf,
        /// What the system said.
        reason: String,
    },
    /// The file is not valid TOML.
    #[error("{origin}: {reason}; the configuration is TOML")]
    Syntax {
        origin: Origin,
        /// What the parser said.
        reason: String,
    },
    /// A key that does not exist.
    #[error("{origin}: there is no setting `{key}`; the nearest is `{nearest}`")]
    UnknownKey {
        origin: Origin,
        key: String,
        /// What may have been meant.
        nearest: String,
    },
    /// A value that its setting cannot have.
    #[error("{origin}: `{key}` {problem}")]
    InvalidValue {
        origin: Origin,
        key: String,
        /// What is wrong, and what to write.
        problem: String,
    },
    /// A required setting without a value.
    #[error(
        "`{key}` is not set; set it in the configuration file, with --{} or with {}",
        flag(key),
        variable(key)
    )]
    Missing { key: String },
    /// Settings that contradict each other.
    #[error("{problem}")]
    Contradiction {
        /// Which, why, and what to do.
        problem: String,
    },
}
