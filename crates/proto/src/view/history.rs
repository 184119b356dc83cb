//! What a migration tool has recorded in its own table.

use crate::v1;

/// The table of one migration tool. Migrations are identified as the tool does it: by name, version or time.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ToolHistory {
    /// The tool whose columns the table has, e.g. `prisma`.
    pub tool: String,
    /// As the catalog names it.
    pub table: String,
    /// The applied migrations. A repeatable one is followed by a space and its checksum.
    pub applied: Vec<String>,
    /// Every migration up to this version is applied too.
    pub applied_up_to: Option<String>,
    /// Migrations that have failed or are still running.
    pub failed: Vec<String>,
}

impl From<v1::ToolHistory> for ToolHistory {
    fn from(v1::ToolHistory { tool, table, applied, applied_up_to, failed }: v1::ToolHistory) -> Self {
        Self { tool, table, applied, applied_up_to, failed }
    }
}
