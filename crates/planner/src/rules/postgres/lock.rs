//! The locks of PostgreSQL's statements, and what waits for them (manual, section 13.3.1).

use crate::draft::Mode;

/// Most forms of ALTER TABLE.
pub(crate) const ACCESS_EXCLUSIVE: Mode = Mode { name: "ACCESS EXCLUSIVE", blocks: "reads and writes" };

/// Foreign keys and triggers.
pub(crate) const SHARE_ROW_EXCLUSIVE: Mode = Mode { name: "SHARE ROW EXCLUSIVE", blocks: "writes" };

/// An index build that is not concurrent.
pub(crate) const SHARE: Mode = Mode { name: "SHARE", blocks: "writes" };

/// VALIDATE CONSTRAINT, concurrent index builds.
pub(crate) const SHARE_UPDATE_EXCLUSIVE: Mode =
    Mode { name: "SHARE UPDATE EXCLUSIVE", blocks: "other schema changes" };

/// Writing rows.
pub(crate) const ROW_EXCLUSIVE: Mode = Mode { name: "ROW EXCLUSIVE", blocks: "schema changes" };
