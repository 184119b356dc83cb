//! Where a statement stands.

use serde::Serialize;
use std::fmt::{self, Display};
use std::sync::Arc;

/// A line of a file. It displays as `3`, or in an upgrade as `3 of migrations/0002_email.sql`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(transparent)]
pub struct Line {
    /// Counted from 1.
    pub number: usize,
    /// Set when several files are planned together.
    #[serde(skip)]
    pub file: Option<Arc<str>>,
}

impl From<usize> for Line {
    fn from(number: usize) -> Self {
        Self { number, file: None }
    }
}

impl Display for Line {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}", self.number)?;
        self.file.as_ref().map_or(Ok(()), |file| write!(formatter, " of {file}"))
    }
}
