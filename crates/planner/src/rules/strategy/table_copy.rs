//! A second table that triggers keep equal to the first, while batches copy the existing rows.

use crate::draft::Draft;

/// The steps that build the copy, by their roles.
pub(crate) struct TableCopy {
    /// Makes the empty copy and the triggers. It carries the preconditions.
    pub(crate) make: Draft,
    pub(crate) fill: Draft,
    /// What is added once the rows are there.
    pub(crate) attach: Vec<Draft>,
    /// Proves that both tables hold the same.
    pub(crate) compare: Draft,
}

impl TableCopy {
    /// In order.
    pub(crate) fn steps(self) -> Vec<Draft> {
        [vec![self.make.scaffolding(), self.fill], self.attach, vec![self.compare]].concat()
    }
}
