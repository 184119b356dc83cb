//! What statements of these engines hold, and what waits for it (MariaDB: "InnoDB Online DDL Operations"; MySQL: "Online DDL
//! Operations").
//!
//! Every ALTER TABLE needs the table's metadata lock for itself for a moment: with `ALGORITHM=INSTANT` once, with `INPLACE` and
//! `NOCOPY` at its begin and at its end. Whoever uses the table in an open transaction makes it wait, and others wait behind it: so
//! each waits for a short `lock_wait_timeout` only. What copies holds back writes for as long as it takes.

use crate::draft::{Mode, Stall};
use lockstep_core::Engine;

/// For a moment: `ALGORITHM=INSTANT`, `RENAME TABLE`, triggers, `DROP TABLE`.
pub(crate) const EXCLUSIVE: Mode =
    Mode { name: "EXCLUSIVE metadata lock", blocks: "reads and writes", stall: Stall::Throughout };

/// `ALGORITHM=INPLACE` or `NOCOPY` with `LOCK=NONE`: reads and writes go on in between.
pub(crate) const ONLINE: Mode = Mode {
    name: "EXCLUSIVE metadata lock (at begin and end only)",
    blocks: "reads and writes",
    stall: Stall::Briefly,
};

/// What copies the table.
pub(crate) const COPY: Mode =
    Mode { name: "SHARED NO WRITE metadata lock", blocks: "writes", stall: Stall::Throughout };

pub(crate) const ROWS: Mode =
    Mode { name: "row locks", blocks: "writes of the same rows", stall: Stall::Throughout };

/// What a clause needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Algorithm {
    /// Changes the server's catalog only.
    Instant,
    /// Builds or drops an index online; the table is not rewritten.
    NoCopy,
    /// Rewrites the table online.
    Inplace,
    /// Holds back writes while the table is rewritten. Never in what goes forward; a rollback may have no other way.
    Copy,
}

impl Algorithm {
    /// As written at the end of the statement.
    pub(crate) fn sql(self, engine: Engine) -> &'static str {
        match (self, engine) {
            (Self::Instant, _) => "ALGORITHM=INSTANT",
            (Self::NoCopy, Engine::Mariadb) => "ALGORITHM=NOCOPY, LOCK=NONE",
            (Self::NoCopy | Self::Inplace, _) => "ALGORITHM=INPLACE, LOCK=NONE",
            (Self::Copy, _) => "ALGORITHM=COPY",
        }
    }

    pub(crate) fn mode(self) -> Mode {
        match self {
            Self::Instant => EXCLUSIVE,
            Self::NoCopy | Self::Inplace => ONLINE,
            Self::Copy => COPY,
        }
    }
}
